//! Runs Clippy and other linters. Each version of Rust adds lints, so warnings are errors only on
//! one.

use anyhow::Result;
use xshell::{Cmd, Shell, cmd};

use crate::install::{self, WASM_TARGET};
use crate::site::Core;
use crate::{RAFT_RS, job, progress};

/// The version that the workflows and `.ci/run` use.
const PINNED_RUST: &str = "1.100.1";

/// Runs Clippy. The core is checked twice: natively without the feature `typescript`, and for
/// WebAssembly with it.
pub(crate) fn clippy(sh: &Shell) -> Result<()> {
    install::component(sh, "clippy")?;
    let flags = flags(sh)?;
    let wasm = format!("--target={WASM_TARGET}");
    // In this profile, it shares the compiled macros with the stage `wasm-node`.
    let profile = format!("--profile={}", Core::Unoptimized.profile());

    for (what, options) in [
        ("the native code", &["--all-targets", RAFT_RS][..]),
        ("the external tests", &["--test=external", RAFT_RS]),
        (
            "the WebAssembly",
            &[
                &wasm,
                &profile,
                "--package=flotilla-web",
                "--package=flotilla-tests",
                "--all-targets",
            ],
        ),
        // Check storage alone, to cover the code without the features `mutants` and `directory`.
        // Only this crate and `flotilla-types` depend on them.
        (
            "storage without its features",
            &[&wasm, &profile, "--package=flotilla-storage"],
        ),
    ] {
        check(
            what,
            cmd!(sh, "cargo clippy --locked {options...} -- {flags...}"),
        )?;
    }
    Ok(())
}

/// Runs rustdoc's lints on the public documentation.
pub(crate) fn doc(sh: &Shell) -> Result<()> {
    let doc = cmd!(sh, "cargo doc --locked --no-deps --workspace");
    let doc = doc.env("RUSTDOCFLAGS", flags(sh)?.join(" "));
    check("the documentation", doc)
}

/// Returns the compiler's flags for the installed version of Rust.
pub(crate) fn flags(sh: &Shell) -> Result<&'static [&'static str]> {
    if is_pinned(&cmd!(sh, "rustc --version").read()?) {
        return Ok(&["-D", "warnings"]);
    }
    progress::say(&format!(
        "note: warnings are errors only on Rust {PINNED_RUST}"
    ));
    Ok(&[])
}

fn is_pinned(version: &str) -> bool {
    version.split(' ').nth(1) == Some(PINNED_RUST)
}

/// Runs a linter, and prints its output from the first warning on.
pub(crate) fn check(what: &str, linter: Cmd<'_>) -> Result<()> {
    let linter = linter.env("CARGO_TERM_COLOR", "never");
    let output = job::run(&format!("Checking {what}"), linter)?;
    let warnings = output
        .lines()
        .skip_while(|line| !line.starts_with("warning"));
    progress::say_unless_verbose(&Vec::from_iter(warnings).join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{PINNED_RUST, is_pinned};

    #[test]
    fn warnings_are_errors_only_on_the_rust_of_continuous_integration() {
        for workflow in [
            include_str!("../../.github/workflows/release.yml"),
            include_str!("../../.github/workflows/sweep.yml"),
            include_str!("../../.github/workflows/test.yml"),
        ] {
            assert!(workflow.contains(&format!("\n  RUSTUP_TOOLCHAIN: {PINNED_RUST}\n")));
        }
        assert!(include_str!("../../.ci/run").contains(&format!("\nrust={PINNED_RUST}\n")));

        assert!(is_pinned(&format!(
            "rustc {PINNED_RUST} (59807616e 2026-04-14)"
        )));
        assert!(!is_pinned(&format!("rustc {PINNED_RUST}-nightly")));
        assert!(!is_pinned("rustc 1.90.0"));
    }
}
