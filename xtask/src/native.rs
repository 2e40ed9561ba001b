//! Divides the native tests among the stages.
//!
//! The stages `data`, `consensus` and `servers` use the unoptimized profile `dev`, because
//! optimizing takes longer than their tests. All others share the build of a plain `cargo test`.

use std::num::NonZeroUsize;
use std::thread::available_parallelism;

use anyhow::Result;
use xshell::{Cmd, Shell, cmd};

use crate::records::Inputs;
use crate::{RAFT_RS, install, runner, seed};

const UNOPTIMIZED: &str = "dev";
const OPTIMIZED: &str = "test";

/// The packages of the stage `data`, which don't depend on Raft.
pub(crate) const DATA_PACKAGES: &[&str] = &[
    "flotilla-types",
    "flotilla-storage",
    "flotilla-cache",
    "flotilla-redis",
];

pub(crate) const CONSENSUS_PACKAGES: &[&str] =
    &["flotilla-raft", "flotilla-replica", "flotilla-client"];

/// The packages of `data` and `consensus` that leave some of their tests to later stages.
const MIXED_PACKAGES: [&str; 2] = ["flotilla-redis", "flotilla-replica"];

/// The tests in the server's program `all` that the stage `servers` runs.
const SERVER_TESTS: &[&str] = &[
    "catch_up::",
    "faults::bits_that_flip",
    "identity::",
    "killed::",
    "recovery::",
];

/// Parts of the names of the tests that the unoptimized stages leave to `native-rest`, because
/// they would take over five seconds.
const SLOW_TESTS: &[&str] = &[
    "every_type_takes_about_what_it_counts",
    "released_levels_keep_their_results_and_counts",
    "learning::tests::",
    "survives_a_crash_after_each_step",
    "every_acknowledged_write_survives_every_kill",
];

/// Parts of the names of the native tests that only the stage `long` runs.
pub(crate) const LONG_TESTS: &[&str] = &[
    // These simulate for long.
    "explore::",
    "crash_points::",
    "disk_use::",
    "a_long_run_uses_constant_memory",
    "every_injected_bug_fails_its_recorded_check",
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

/// Runs the quick tests of these packages, and returns the number of those that passed.
pub(crate) fn quick(sh: &Shell, packages: &[&str], inputs: Inputs) -> Result<usize> {
    let tests = command(sh, UNOPTIMIZED, inputs)?.args(each("--package", packages));
    let tests = tests.args(["--tests", "--"]).args(skip_later_stages());
    runner::run(runner::PHASE, tests)
}

pub(crate) fn servers(sh: &Shell) -> Result<usize> {
    let tests = command(sh, UNOPTIMIZED, Inputs::Rust)?;
    let tests = tests.args(["--package=flotilla", "--test=all", "--"]);
    let tests = tests.args(SERVER_TESTS).args(skip_later_stages());
    runner::run(runner::PHASE, tests)
}

/// Runs the tests that no other stage has, and the doctests. Without nextest, it repeats some of
/// [`quick`] and [`servers`], because Cargo's own filters can't name a package.
pub(crate) fn rest(sh: &Shell) -> Result<usize> {
    let filter = install::nextest(sh).map(|_| format!("--filterset={}", rest_filterset()));
    let skipped = each("--skip", &[LONG_TESTS, DOCUMENT_TESTS].concat());
    let tests = optimized_tests(sh)?.args(filter).arg("--").args(skipped);
    let passed = runner::run(runner::PHASE, tests)?;

    let doctests = cmd!(sh, "cargo test --locked --doc");
    Ok(passed + runner::run("Running the doctests", doctests)?)
}

/// Runs the tests whose names contain one of `names`.
pub(crate) fn named(sh: &Shell, names: &[&str]) -> Result<usize> {
    runner::run(runner::PHASE, optimized_tests(sh)?.arg("--").args(names))
}

pub(crate) fn external(sh: &Shell) -> Result<usize> {
    let tests = command(sh, OPTIMIZED, Inputs::Rust)?;
    runner::run(runner::PHASE, tests.args(["--test=external", RAFT_RS]))
}

/// Returns the command for the tests of a plain `cargo test`, without the [`quick_packages`].
fn optimized_tests(sh: &Shell) -> Result<Cmd<'_>> {
    let tests = command(sh, OPTIMIZED, Inputs::Rust)?;
    let tests = tests.args(["--tests", "--workspace", "--exclude=flotilla-web"]);
    Ok(tests.args(each("--exclude", &quick_packages())))
}

/// Returns the command of nextest, which lists the slowest tests, or else that of Cargo.
fn command<'a>(sh: &'a Shell, profile: &str, inputs: Inputs) -> Result<Cmd<'a>> {
    // Allow two threads for each processor. `.config/nextest.toml` says how many a test counts for.
    let threads = (2 * available_parallelism().map_or(1, NonZeroUsize::get)).to_string();
    let test = match install::nextest(sh) {
        Some(nextest) => cmd!(
            sh,
            "{nextest} nextest run --cargo-profile {profile} --test-threads {threads}"
        ),
        None => cmd!(sh, "cargo test --profile {profile} --no-fail-fast"),
    };
    let seed = seed::of_core(sh, inputs)?.to_string();
    Ok(test.arg("--locked").env("PROPTEST_RNG_SEED", seed))
}

/// Returns the packages of which [`quick`] runs every test. No later stage compiles their tests.
fn quick_packages() -> Vec<&'static str> {
    let mut packages = [DATA_PACKAGES, CONSENSUS_PACKAGES].concat();
    packages.retain(|name| !MIXED_PACKAGES.contains(name));
    packages
}

/// Repeats an option for each of its values.
fn each<'a>(option: &'a str, values: &[&'a str]) -> Vec<&'a str> {
    Vec::from_iter(values.iter().flat_map(|value| [option, value]))
}

fn skip_later_stages() -> Vec<&'static str> {
    each("--skip", &[SLOW_TESTS, LONG_TESTS, DOCUMENT_TESTS].concat())
}

/// Describes what [`quick`] and [`servers`] leave out, in nextest's filter language.
fn rest_filterset() -> String {
    let any = |terms: &[&str], term: fn(&&str) -> String| {
        Vec::from_iter(terms.iter().map(term)).join(" | ")
    };
    let packages = any(&MIXED_PACKAGES, |name| format!("package(={name})"));
    let servers = any(SERVER_TESTS, |name| format!("test(~{name})"));
    let slow = any(SLOW_TESTS, |name| format!("test(~{name})"));
    format!("not ({packages} | (binary_id(=flotilla::all) & ({servers}))) | {slow}")
}

// Other systems have further dependencies, whose features may differ.
#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::collections::BTreeSet;

    use super::{CONSENSUS_PACKAGES, DATA_PACKAGES, DOCUMENT_TESTS, LONG_TESTS, SLOW_TESTS};
    use super::{Result, Shell, cmd, each, quick_packages};
    use crate::files;

    #[test]
    fn no_test_of_a_quick_package_is_left_to_a_stage_that_does_not_compile_it() -> Result<()> {
        let sh = crate::project_shell()?;
        for package in quick_packages() {
            let directory = sh.current_dir().join(package.replace("flotilla-", "core/"));
            for file in files::below(&directory)? {
                let source = sh.read_file(directory.join(&file))?;
                for name in [SLOW_TESTS, LONG_TESTS, DOCUMENT_TESTS].concat() {
                    let item = match name.split_once("::") {
                        Some((module, _)) => format!("mod {module}"),
                        None => name.into(),
                    };
                    assert!(!source.contains(&item), "{package} has `{item}`");
                }
            }
        }
        Ok(())
    }

    /// Lists each package that the tests of `packages` compile, with its features.
    fn build_of(sh: &Shell, packages: &[&str]) -> Result<BTreeSet<String>> {
        let options = ["--locked", "--prefix=none", "--format={p} {f}"];
        let tree = cmd!(sh, "cargo tree {options...}").args(each("--package", packages));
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
            "flotilla",
        ];
        let crates = [DATA_PACKAGES, CONSENSUS_PACKAGES].concat();
        let singles = crates.chunks(1).chain(others.chunks(1));
        for packages in singles {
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
