//! Packages the server with the built playground, installs it from the packages, and tries it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::server_process::{ServerProcess, ask, ask_redis, free_port};
use crate::{files, site};

const SERVER: &str = "flotilla";
/// The prefix of all published packages. On crates.io, `flotilla` and `flotilla-raft` belong to
/// other projects.
const PUBLISHED: &str = "flotilla-server";
const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The directory in which the server's build script looks for the playground.
const PAGE: &str = "server/page";

pub(super) fn run(sh: &Shell) -> Result<()> {
    let target = sh.current_dir().join(super::DIRECTORY);
    site::build(sh)?;
    let copy = target.join("source");
    let names = pack(sh, &copy, &target)?;
    let index = sh.read_file("dist/index.html")?;

    let outside = sh.create_temp_dir()?;
    let _inside = sh.push_dir(outside.path());
    let program = install(sh, &names, &target)?;
    try_dev(&program, outside.path())?;
    try_play(&program, &index)?;
    let count = names.len();
    let directory = target.join("package");
    println!(
        "Installed from the {count} packages in {}, `flotilla dev` answered SET and GET, and `flotilla play` served the page and the manual.",
        directory.display()
    );
    println!(
        "To upload them to crates.io, run these in order. If one is refused, continue with it later:\n"
    );
    let manifest = copy.join("Cargo.toml");
    for name in names {
        println!(
            "    cargo publish --allow-dirty --manifest-path \"{}\" -p {name}",
            manifest.display()
        );
    }
    Ok(())
}

/// Packs a copy of the workspace, in which the server has the built playground. Returns the names
/// of the packages.
fn pack(sh: &Shell, copy: &Path, target: &Path) -> Result<Vec<String>> {
    sh.remove_path(copy)?;
    for (from, to) in [("core", "core"), ("server", "server"), ("dist", PAGE)] {
        for file in files::below(&sh.current_dir().join(from))? {
            let content = sh.read_binary_file(format!("{from}/{file}"))?;
            sh.write_file(copy.join(to).join(file), content)?;
        }
    }
    for file in ["Cargo.lock", "Cargo.toml", "README.md"] {
        sh.copy_file(file, copy)?;
    }
    let _in_copy = sh.push_dir(copy);
    let members = "[workspace]\nresolver = \"3\"\nmembers = [\"server\"]\n";
    let workspace = replace_table(&sh.read_file("Cargo.toml")?, "[workspace]", members)?;
    sh.write_file("Cargo.toml", workspace)?;
    // Drop the dev-dependencies, which need the rest of the workspace. In their place, name the
    // program, which would otherwise be named after the renamed package.
    let program = format!("[[bin]]\nname = \"{SERVER}\"\npath = \"src/main.rs\"\n");
    let server = sh.read_file("server/Cargo.toml")?;
    let server = replace_table(&server, "[dev-dependencies]", &program)?;
    sh.write_file("server/Cargo.toml", server)?;
    for file in files::below(copy)? {
        if file.ends_with("Cargo.toml") {
            sh.write_file(&file, with_published_names(&sh.read_file(&file)?))?;
        }
    }
    // Enters the new names in the lock file. All other versions stay.
    cmd!(sh, "cargo update --workspace --quiet").run()?;

    let names = packages_in_publish_order(sh)?;
    let packages = names.iter().flat_map(|name| ["--package", name]);
    // `install` compiles the packages, so cargo need not.
    let flags = ["--locked", "--allow-dirty", "--no-verify", "--target-dir"];
    cmd!(sh, "cargo package {packages...} {flags...} {target}").run()?;
    Ok(names)
}

/// Gives a manifest's package, and those that the workspace lists, their published names. Libraries
/// keep theirs, so no source changes.
fn with_published_names(manifest: &str) -> String {
    let published = |name: &str| name.replacen(SERVER, PUBLISHED, 1);
    let mut text = String::new();
    let mut library = String::new();
    // Only tests need the package of features, which is not copied.
    let is_needed = |line: &&str| !line.starts_with("flotilla-features");
    for line in manifest.lines().filter(is_needed) {
        text += &match line.split_once(" = ") {
            Some(("name", name)) if name.contains(SERVER) && library.is_empty() => {
                library = format!("\n[lib]\nname = {}\n", name.replace('-', "_"));
                published(line)
            }
            Some((name, rest)) if name.starts_with(SERVER) && rest.starts_with("{ path") => {
                line.replacen('{', &format!("{{ package = \"{}\",", published(name)), 1)
            }
            _ => line.into(),
        };
        text += "\n";
    }
    text + &library
}

fn replace_table(manifest: &str, header: &str, with: &str) -> Result<String> {
    let parts = manifest.split_once(header);
    let (before, rest) = parts.with_context(|| format!("a manifest lacks {header}"))?;
    let after = rest.find("\n[").map_or("", |next| &rest[next..]);
    Ok(format!("{before}{with}{after}"))
}

/// Lists the server and the crates of the workspace that it needs, each after its dependencies.
fn packages_in_publish_order(sh: &Shell) -> Result<Vec<String>> {
    let flags = [
        "--edges",
        "normal,build",
        "--prefix",
        "depth",
        "--no-dedupe",
    ];
    let tree = cmd!(sh, "cargo tree --locked --package {PUBLISHED} {flags...}").read()?;
    Ok(deepest_first(&tree))
}

/// Orders the workspace's packages in the output of `cargo tree` by their greatest depth.
fn deepest_first(tree: &str) -> Vec<String> {
    let mut found = Vec::from_iter(tree.lines().filter_map(|line| {
        let (depth, package) = line.split_at(line.find(SERVER)?);
        Some((depth.parse::<u32>().ok()?, package.split(' ').next()?))
    }));
    found.sort_unstable();

    let mut seen = BTreeSet::new();
    let names = found.into_iter().rev().map(|(_, name)| name);
    names
        .filter(|name| seen.insert(*name))
        .map(String::from)
        .collect()
}

/// Unpacks the packages into the current directory, where they stand in for those of crates.io.
fn install(sh: &Shell, names: &[String], target: &Path) -> Result<PathBuf> {
    let mut config = "[patch.crates-io]\n".to_owned();
    for name in names {
        let directory = format!("{name}-{VERSION}");
        let package = target.join(format!("package/{directory}.crate"));
        // Without -m, all files have one fixed date, and cargo would not notice a change.
        cmd!(sh, "tar -xmzf {package}").run()?;
        for file in ["README.md", "LICENSE-MIT", "LICENSE-APACHE"] {
            let has_it = sh.path_exists(Path::new(&directory).join(file));
            ensure!(has_it, "the package {name} lacks {file}");
        }
        if name != PUBLISHED {
            config += &format!("{name} = {{ path = \"{directory}\" }}\n");
        }
    }
    sh.write_file(".cargo/config.toml", config)?;

    let server = format!("{PUBLISHED}-{VERSION}");
    // Enters the unpacked crates in the lock file. All other versions stay as they were packaged.
    cmd!(
        sh,
        "cargo update --workspace --manifest-path {server}/Cargo.toml"
    )
    .run()?;

    let flags = ["--locked", "--debug", "--root", ".", "--target-dir"];
    cmd!(sh, "cargo install --path {server} {flags...} {target}").run()?;
    Ok(sh.current_dir().join("bin").join(SERVER))
}

/// Writes through the first server and reads through the last.
fn try_dev(program: &Path, directory: &Path) -> Result<()> {
    let port = free_port()?;
    let mut command = Command::new(program);
    command.args(["dev", "--port", &port.to_string()]);
    command.current_dir(directory);
    let dev = ServerProcess::start(command)?;
    dev.wait_for("servers are ready")?;
    ask_redis(port, "SET color blue", "+OK")?;
    ask_redis(port + 2, "GET color", "$4\r\nblue")
}

fn try_play(program: &Path, index: &str) -> Result<()> {
    let port = free_port()?;
    let mut command = Command::new(program);
    command.args(["play", "--no-open", "--port", &port.to_string()]);
    let play = ServerProcess::start(command)?;
    play.wait_for("The page is at")?;
    ask(port, "GET /docs/ HTTP/1.0\r\n\r\n", "</html>\n")?;
    ask(port, "GET / HTTP/1.0\r\n\r\n", index)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_package_is_uploaded_after_its_dependencies() {
        let tree = "0flotilla v1\n1flotilla-a v1\n1flotilla-b v1\n2flotilla-a v1\n3bytes v1";
        assert_eq!(
            super::deepest_first(tree),
            ["flotilla-a", "flotilla-b", "flotilla"]
        );
    }
}
