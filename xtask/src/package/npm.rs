//! Builds the npm tarball from `www/library`, installs it, and runs the manual's examples with it.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::DIRECTORY;
use crate::install::{self, Packages};
use crate::site::{self, Core, NPM};
use crate::{browser, job};

const NAME: &str = "flotilla-sim";

pub(super) fn run(sh: &Shell) -> Result<()> {
    let tarball = pack(sh)?;

    let outside = sh.create_temp_dir()?;
    let project = outside.path();
    install_with_examples(sh, &tarball, project)?;
    try_in_node(sh, project)?;
    try_lock_test(sh, project)?;
    check_types(sh, project)?;
    let test = browser::script(sh, "test:library")?.env("FLOTILLA_PROJECT", project);
    job::run("Opening the example page, with and without Vite", test)?;

    println!(
        "The npm package works. To upload it, run:\n\n    npm publish \"{}\"\n",
        tarball.display()
    );
    Ok(())
}

/// Builds the tarball, and returns its path.
fn pack(sh: &Shell) -> Result<PathBuf> {
    install::npm_packages(sh, Packages::All)?;
    let _bindings = site::bindings(sh, Core::Published)?;
    let build = cmd!(sh, "{NPM} --prefix www run build:library");
    job::run("Building the npm package", build)?;

    let _in_directory = sh.push_dir(DIRECTORY);
    let name = cmd!(sh, "{NPM} pack --loglevel=error ./npm").read()?;
    Ok(sh.current_dir().join(name))
}

fn install_with_examples(sh: &Shell, tarball: &Path, project: &Path) -> Result<()> {
    for example in sh.read_dir("www/library/examples")? {
        sh.copy_file(example, project)?;
    }

    let _in_project = sh.push_dir(project);
    sh.write_file("package.json", "{}")?;
    let install = cmd!(sh, "{NPM} install --no-audit --no-fund {tarball}");
    job::run("Installing it outside the clone", install)?;
    for file in ["README.md", "LICENSE-MIT", "LICENSE-APACHE"] {
        let is_installed = sh.path_exists(format!("node_modules/{NAME}/{file}"));
        ensure!(is_installed, "the package {NAME} lacks {file}");
    }
    Ok(())
}

fn try_in_node(sh: &Shell, project: &Path) -> Result<()> {
    let _in_project = sh.push_dir(project);
    let output = cmd!(sh, "node failover.mjs").read()?;
    let expected = concat!("OK\nblue\n", env!("CARGO_PKG_HOMEPAGE"), "#s1=");
    ensure!(
        output.starts_with(expected),
        "failover.mjs printed:\n{output}"
    );
    Ok(())
}

/// Runs the manual's test of a lock, which must pass, and then fail with the manual's injected bug.
fn try_lock_test(sh: &Shell, project: &Path) -> Result<()> {
    let _in_project = sh.push_dir(project);
    let test = || cmd!(sh, "node --test lock.test.mjs");
    job::run("Running the manual's test", test().env_remove("BUG"))?;

    let with_bug = test().env("BUG", "answers-before-commit");
    let output = with_bug.ignore_status().output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let link = concat!(env!("CARGO_PKG_HOMEPAGE"), "#s1=");
    ensure!(
        !output.status.success() && printed.contains(link),
        "lock.test.mjs did not report the injected bug with a link:\n{printed}"
    );
    Ok(())
}

/// Checks the examples and the package's declarations with `tsc --strict`.
fn check_types(sh: &Shell, project: &Path) -> Result<()> {
    let tsc = sh.current_dir().join("www/node_modules/typescript/bin/tsc");
    let _in_project = sh.push_dir(project);
    let check = cmd!(sh, "node {tsc} --strict --noEmit --allowJs --checkJs")
        .args(["--module", "nodenext", "--target", "es2022"])
        .args(["failover.mjs", "race.mjs", "recipes.mjs", "draw.mjs"]);
    job::run("Checking the examples' types", check).map(drop)
}
