//! `cargo xtask address`: sets the addresses at which the project is published.
//!
//! Packages, programs, the playground and the manual read them from the workspace's manifest.
//! Markdown on GitHub can't, so its links and commands are rewritten.

use anyhow::{Context, Result, ensure};
use xshell::Shell;

use crate::files;

/// The placeholder in the README for the links to the site.
const PLACEHOLDER: &str = "<!-- address -->";

/// The URLs of the repository and the site. Until they are set, the repository is empty, and the
/// site is where `cargo xtask play` serves it.
struct Address {
    repository: String,
    site: String,
}

pub(crate) fn run(sh: &Shell, repository: &str, site: Option<&str>) -> Result<()> {
    let new = Address::parse(repository, site)?;
    let old = Address {
        repository: env!("CARGO_PKG_REPOSITORY").into(),
        site: env!("CARGO_PKG_HOMEPAGE").into(),
    };

    for file in files::sources(&sh.current_dir())? {
        let is_history = file == "CHANGELOG.md" || file.starts_with("tests/released/");
        if file == "Cargo.toml" || (file.ends_with(".md") && !is_history) {
            let text = sh.read_file(&file)?;
            let rewritten = new.replace(&old, &text);
            if rewritten != text {
                sh.write_file(&file, rewritten)?;
                println!("Changed {file}");
            }
        }
    }

    println!(
        "The site will be at {}. Run `cargo xtask bless`, and commit the changes.",
        new.site
    );
    Ok(())
}

impl Address {
    fn parse(repository: &str, site: Option<&str>) -> Result<Address> {
        let repository = validated(repository)?.trim_end_matches(".git");
        let site = match site {
            Some(site) => format!("{}/", validated(site)?),
            None => github_pages(repository).with_context(|| {
                format!(
                    "{repository} is not like https://github.com/OWNER/NAME; \
                     for another host, give the site's address with --site"
                )
            })?,
        };
        let repository = repository.into();
        Ok(Address { repository, site })
    }

    /// Each way in which a file names this address.
    fn mentions(&self) -> [String; 6] {
        let Address { repository, site } = self;
        let install = |directory, package| {
            if repository.is_empty() {
                format!("cargo install --locked --path {directory}")
            } else {
                format!("cargo install --locked --git {repository} {package}")
            }
        };
        [
            format!("\nrepository = \"{repository}\""),
            format!("\nhomepage = \"{site}\""),
            // The tools come first, because the server's name is a prefix of theirs.
            install("tools", "flotilla-tools"),
            install("server", "flotilla"),
            format!("]({site}"),
            git_dependency(repository),
        ]
    }

    fn replace(&self, old: &Address, text: &str) -> String {
        let site = &self.site;
        let mut text = text.to_owned();
        for (from, to) in old.mentions().iter().zip(self.mentions()) {
            text = text.replace(from, &to);
        }
        let links = format!("**[Open the playground]({site})** · [Read the manual]({site}docs/)");
        text.replace(&format!("\n{PLACEHOLDER}"), &format!("\n{links}"))
    }
}

/// Returns the end of a dependency's line in the manual's manifests.
pub(crate) fn git_dependency(repository: &str) -> String {
    if repository.is_empty() {
        r#"git = "https://github.com/OWNER/NAME" } # placeholder URL"#.into()
    } else {
        format!(r#"git = "{repository}" }}"#)
    }
}

/// Returns the address without a trailing slash. Refuses one that would need escaping in TOML,
/// Markdown or a shell.
fn validated(address: &str) -> Result<&str> {
    let trimmed = address.trim_end_matches('/');
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~/:".contains(c);
    ensure!(
        trimmed.starts_with("https://") && trimmed.chars().all(is_plain),
        "{address:?} must begin with https://, and have only letters, digits and - . _ ~ / :"
    );
    Ok(trimmed)
}

fn github_pages(repository: &str) -> Option<String> {
    let path = repository.strip_prefix("https://github.com/")?;
    let (owner, name) = path.split_once('/')?;
    if owner.is_empty() || name.is_empty() || name.contains('/') {
        return None;
    }
    let host = format!("{}.github.io", owner.to_lowercase());
    Some(if name.eq_ignore_ascii_case(&host) {
        format!("https://{host}/")
    } else {
        format!("https://{host}/{name}/")
    })
}

#[cfg(test)]
mod tests {
    use super::{Address, Result};

    #[test]
    fn the_site_follows_from_the_repository() {
        for (repository, site) in [
            ("https://github.com/A/b.git", Some("https://a.github.io/b/")),
            (
                "https://github.com/a/a.github.io/",
                Some("https://a.github.io/"),
            ),
            ("https://github.com/a", None),
            ("https://github.com/a/b/tree/main", None),
            ("https://github.com/a/b\"", None),
            ("https://example.org/a/b", None),
            ("git@github.com:a/b.git", None),
        ] {
            let found = Address::parse(repository, None)
                .map(|address| address.site)
                .ok();
            assert_eq!(found.as_deref(), site, "{repository}");
        }
    }

    #[test]
    fn a_second_address_replaces_the_first() -> Result<()> {
        let unset = r#"
repository = ""
homepage = "http://localhost:7878/"
<!-- address -->
cargo install --locked --path server --features page
cargo install --locked --path tools
flotilla-core = { git = "https://github.com/OWNER/NAME" } # placeholder URL
[Home](http://localhost:7878/?home), served at http://localhost:7878/"#;
        let expected = r#"
repository = "https://example.org/b"
homepage = "https://example.com/"
**[Open the playground](https://example.com/)** · [Read the manual](https://example.com/docs/)
cargo install --locked --git https://example.org/b flotilla --features page
cargo install --locked --git https://example.org/b flotilla-tools
flotilla-core = { git = "https://example.org/b" }
[Home](https://example.com/?home), served at http://localhost:7878/"#;

        let first = Address::parse("https://github.com/a/b", None)?;
        let second = Address::parse("https://example.org/b", Some("https://example.com"))?;
        let local = Address {
            repository: String::new(),
            site: "http://localhost:7878/".into(),
        };

        let text = first.replace(&local, unset);
        assert_eq!(second.replace(&first, &text), expected);
        Ok(())
    }
}
