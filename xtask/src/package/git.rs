//! Builds and runs the manual's Rust examples, with the crates as git dependencies.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use super::DIRECTORY;
use crate::{address, job};

/// The pages that have a manifest and a program, each with a part of that program's output.
const EXAMPLES: [(&str, &str); 2] = [
    ("docs/libraries/rust.md", "n3: "),
    ("docs/contribute/host.md", "BecameLeader"),
];

pub(super) fn run(sh: &Shell) -> Result<()> {
    let target = sh.current_dir().join(DIRECTORY);
    let url = commit_working_tree(sh, &target.join("flotilla.git"))?;
    let documented = address::git_dependency(env!("CARGO_PKG_REPOSITORY"));
    let local = address::git_dependency(&url);

    for (page, expected) in EXAMPLES {
        let manifest = code_block(sh, page, "toml")?;
        let program = code_block(sh, page, "rust")?;
        ensure!(manifest.contains(&documented), "{page} lacks {documented}");

        let outside = sh.create_temp_dir()?;
        let _in_project = sh.push_dir(outside.path());
        sh.write_file("Cargo.toml", manifest.replace(&documented, &local))?;
        sh.write_file("src/main.rs", program)?;
        let run = cmd!(sh, "cargo run --target-dir {target}").env("CARGO_PROFILE_DEV_DEBUG", "0");
        let output = job::run(&format!("Running the example of {page}"), run)?;
        ensure!(output.contains(expected), "it printed:\n{output}");
    }
    println!("The crates work as git dependencies.\n");
    Ok(())
}

/// Commits the working tree to a new repository, and returns its URL. The clone's own repository
/// would lack uncommitted changes.
fn commit_working_tree(sh: &Shell, repository: &Path) -> Result<String> {
    sh.remove_path(repository)?;
    cmd!(sh, "git init --quiet --bare {repository}")
        .quiet()
        .run()?;

    let git = || cmd!(sh, "git --git-dir {repository} --work-tree .").quiet();
    git().args(["add", "--all"]).run()?;
    git()
        .args(["-c", "user.name=xtask", "-c", "user.email=xtask@localhost"])
        .args(["commit", "--quiet", "--no-gpg-sign", "--no-verify"])
        .arg("--message=Copy the working tree")
        .run()?;

    let to_url = "url.pathToFileURL(process.argv[1]).href";
    Ok(cmd!(sh, "node --print {to_url} {repository}").read()?)
}

/// Returns the first code block of a page in the given language.
fn code_block(sh: &Shell, page: &str, language: &str) -> Result<String> {
    let text = sh.read_file(page)?;
    let mut blocks = text.split("```");
    let block = blocks.find_map(|block| block.strip_prefix(language));
    Ok(block
        .with_context(|| format!("{page} has no {language} block"))?
        .into())
}
