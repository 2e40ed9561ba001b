//! Runs rustdoc: for its lints, and for the JSON that `interface` reads.

use std::fs;
use std::path::PathBuf;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::files::{self, Digests};
use crate::lint;
use crate::records::Inputs;

/// The name of the directory for today's code. A release's has its version.
const CURRENT: &str = "current";

/// Returns Cargo's target directory for these builds. All releases can use it, because their
/// packages have different versions.
pub(crate) fn target() -> Result<PathBuf> {
    Ok(files::cargo_target()?.join("interface/target"))
}

/// Runs rustdoc's lints on the public documentation.
pub(crate) fn lint(sh: &Shell) -> Result<()> {
    let doc = cmd!(sh, "cargo doc --locked --no-deps --workspace");
    let doc = doc.env("RUSTDOCFLAGS", lint::flags(sh)?.join(" "));
    lint::check("the documentation", doc)
}

/// Documents today's libraries, unless they are unchanged, and returns the directory of the JSON
/// files.
pub(crate) fn current(sh: &Shell, packages: &[&str]) -> Result<PathBuf> {
    let source = Digests::read(sh)?.of(|file| Inputs::Rust.contain(file));
    document(sh, CURRENT, &source, packages)
}

/// Documents libraries of an unpacked release, unless that is done, and returns the directory of
/// the JSON files.
pub(crate) fn released(release: &Shell, name: &str, packages: &[&str]) -> Result<PathBuf> {
    document(release, name, &packages.join(" "), packages)
}

/// Writes the directory `name`, unless this compiler has already made it from this `source`.
fn document(workspace: &Shell, name: &str, source: &str, packages: &[&str]) -> Result<PathBuf> {
    let target = target()?;
    let directory = target.with_file_name(name);
    let digest = cmd!(workspace, "rustc --version").read()? + source;
    if files::is_made_from(workspace, &directory, &digest) {
        return Ok(directory);
    }

    // Together, the packages switch on every other feature but `page`, which adds nothing to a
    // library.
    let options = [
        "--locked",
        "--lib",
        "--no-deps",
        "--features=flotilla-core/directory",
    ];
    let selection = packages.iter().flat_map(|name| ["--package", name]);
    let json = "-Z unstable-options --output-format=json \
                --document-private-items --document-hidden-items";
    let doc = cmd!(workspace, "cargo doc {options...} {selection...}")
        .env("CARGO_TARGET_DIR", &target)
        // Stable Rust writes JSON only with this.
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTDOCFLAGS", format!("{json} --cap-lints=allow"));
    workspace.remove_path(&directory)?;
    workspace.remove_path(target.join("doc"))?;
    lint::check("the documentation", doc)?;

    fs::rename(target.join("doc"), &directory)?;
    files::mark_made_from(workspace, &directory, &digest)?;
    Ok(directory)
}
