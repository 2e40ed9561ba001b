//! Divides the native tests among the stages. All stages share the build of a plain `cargo test`,
//! but `native` compiles only a part of it.

use std::num::NonZeroUsize;
use std::thread::available_parallelism;

use anyhow::Result;
use xshell::{Cmd, Shell, cmd};

use crate::{RAFT_RS, install, runner, seed};

/// The packages of which the stage `native` runs all tests.
const MAIN_PACKAGES: [&str; 7] = [
    "flotilla-types",
    "flotilla-raft",
    "flotilla-storage",
    "flotilla-cache",
    "flotilla-redis",
    "flotilla-replica",
    "flotilla-client",
];

/// The packages whose test program `all` has the [`MAIN_MODULES`].
const CLUSTER_PACKAGES: [&str; 2] = ["flotilla-tests", "flotilla"];

/// The tests of whole clusters that the stage `native` runs.
const MAIN_MODULES: &[&str] = &[
    // These simulate.
    "bootstrap::",
    "golden::",
    "rolling_restart::",
    // These start real servers.
    "catch_up::",
    "faults::",
    "identity::",
    "killed::",
    "recovery::",
];

/// Parts of the names of the native tests that only the stage `long` runs.
pub(crate) const LONG_TESTS: &[&str] = &[
    // These simulate for long.
    "explore::",
    "crash_points::",
    "disk_use::",
    "a_long_run_uses_constant_memory",
    "every_injected_bug_is_caught_by_its_stored_seed",
    "a_run_with_a_nemesis_replays_from_its_file",
    // These put real servers under heavy load.
    "on_a_million_keys",
    "maxmemory_counts_what_small_keys_cost",
    "clients_that_write_the_largest_values",
    "a_reply_that_is_too_large_to_pass_on",
    "it_stays_within_its_size_and_replays",
];

/// Parts of the names of the tests that read the manual or the playground's code. Only the stage
/// `documents` runs them, so that a change there repeats no other native test.
pub(crate) const DOCUMENT_TESTS: &[&str] = &[
    "documents::",
    "manual_links::",
    "quotations::",
    "tutorial::",
    "all_that_the_page_offers_names_the_newest_level_and_release",
    "each_rule_fits_the_page_and_has_a_title_there",
    "no_command_grows_faster_than_redis_documents",
    "no_name_or_import_of_the_project_depends_on_case",
    "the_manual_has_every_name_that_can_be_left_out",
    "the_patterns_in_the_documents_work",
];

/// Runs the stage `native`, and returns the number of passed tests.
pub(crate) fn main(sh: &Shell) -> Result<usize> {
    let crates = command(sh)?.args(select(&MAIN_PACKAGES));
    let crates = crates.args(["--tests", "--"]).args(skip_other_stages());
    let passed = runner::run("Compiling and running the tests of the crates", crates)?;

    let clusters = command(sh)?.args(select(&CLUSTER_PACKAGES));
    let clusters = clusters.args(["--test=all", "--"]).args(MAIN_MODULES);
    let clusters = clusters.args(skip_other_stages());
    Ok(passed + runner::run("Compiling and running the tests of clusters", clusters)?)
}

/// Runs the tests that no other stage has, and the doctests. Without nextest, it repeats those of
/// [`main`], because Cargo's own filters can't name a package.
pub(crate) fn rest(sh: &Shell) -> Result<usize> {
    let filter = install::nextest(sh).map(|_| format!("--filterset=not ({})", main_filterset()));
    let tests = command(sh)?.args(filter).args(["--tests", "--"]);
    let passed = runner::run(runner::PHASE, tests.args(skip_other_stages()))?;

    let doctests = cmd!(sh, "cargo test --locked --doc");
    Ok(passed + runner::run("Running the doctests", doctests)?)
}

/// Runs the tests whose names contain one of `names`.
pub(crate) fn named(sh: &Shell, names: &[&str]) -> Result<usize> {
    let tests = command(sh)?.args(["--tests", "--"]).args(names);
    runner::run(runner::PHASE, tests)
}

pub(crate) fn external(sh: &Shell) -> Result<usize> {
    let tests = command(sh)?.args(["--test=external", RAFT_RS]);
    runner::run(runner::PHASE, tests)
}

/// Returns the command of nextest, which lists the slowest tests, or else that of Cargo.
fn command(sh: &Shell) -> Result<Cmd<'_>> {
    // Allow two threads for each processor. `.config/nextest.toml` says how many a test counts for.
    let threads = (2 * available_parallelism().map_or(1, NonZeroUsize::get)).to_string();
    let test = match install::nextest(sh) {
        Some(nextest) => cmd!(sh, "{nextest} nextest run --test-threads {threads}"),
        None => cmd!(sh, "cargo test --no-fail-fast"),
    };
    let seed = seed::of_core(sh)?.to_string();
    Ok(test.arg("--locked").env("PROPTEST_RNG_SEED", seed))
}

fn select<'a>(packages: &[&'a str]) -> Vec<&'a str> {
    Vec::from_iter(packages.iter().flat_map(|name| ["--package", name]))
}

fn skip_other_stages() -> impl Iterator<Item = &'static str> {
    let names = LONG_TESTS.iter().chain(DOCUMENT_TESTS);
    names.flat_map(|name| ["--skip", name])
}

/// Describes the tests of [`main`] in nextest's filter language.
fn main_filterset() -> String {
    let any = |terms: &[&str], term: fn(&&str) -> String| {
        Vec::from_iter(terms.iter().map(term)).join(" | ")
    };
    let packages = any(&MAIN_PACKAGES, |name| format!("package(={name})"));
    let programs = any(&CLUSTER_PACKAGES, |name| format!("binary_id(={name}::all)"));
    let modules = any(MAIN_MODULES, |name| format!("test(~{name})"));
    format!("{packages} | (({programs}) & ({modules}))")
}

// Other systems have further dependencies, whose features may differ.
#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::collections::BTreeSet;

    use super::{CLUSTER_PACKAGES, MAIN_PACKAGES, Result, Shell, cmd, select};

    /// Lists each package that the tests of `packages` compile, with its features.
    fn build_of(sh: &Shell, packages: &[&str]) -> Result<BTreeSet<String>> {
        let options = ["--locked", "--prefix=none", "--format={p} {f}"];
        let tree = cmd!(sh, "cargo tree {options...}").args(select(packages));
        let tree = tree.read()?.replace(" (*)", "");
        let lines = tree.lines().filter(|line| !line.is_empty());
        Ok(lines.map(str::to_owned).collect())
    }

    #[test]
    fn a_choice_of_packages_reuses_the_build_of_the_workspace() -> Result<()> {
        let sh = crate::project_shell()?;
        let workspace = build_of(&sh, &[])?;

        let others = [
            "flotilla-sim",
            "flotilla-check",
            "flotilla-trace",
            "flotilla-frame",
            "flotilla-walkthrough",
            "flotilla-analysis",
            "flotilla-view",
        ];
        let singles = MAIN_PACKAGES.chunks(1).chain(others.chunks(1));
        for packages in singles.chain([&CLUSTER_PACKAGES[..]]) {
            let build = build_of(&sh, packages)?;
            let differing = Vec::from_iter(build.difference(&workspace));
            assert!(
                differing.is_empty(),
                "for {packages:?}, enable the missing features in tests/features: {differing:#?}"
            );
        }
        Ok(())
    }
}
