//! `cargo xtask test`: runs tests in stages, the quickest to fail first. `plan.rs` chooses them.

use std::env;
use std::num::NonZeroUsize;
use std::thread::available_parallelism;
use std::time::Instant;

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use crate::install::{self, Packages};
use crate::job::{self, Job};
use crate::plan::Plan;
use crate::site::{self, Core, NPM};
use crate::system::{self, C_COMPILER, CHROMIUM, FIREFOX, GO, NODE, Need, PROTOC, PYTHON, REDIS};
use crate::{RAFT_RS, browser, comments, lint, progress, runner, seed};

/// The number of the sweep's fixed seeds, which begin at 0. Each seed runs in every mode.
const FIXED_SEEDS: u64 = 50;
const NEW_SEEDS: u64 = 10;

/// Parts of the names of the native tests that the stage `long` runs in place of `native`.
const LONG_TESTS: &[&str] = &[
    // These simulate for long.
    "explore::",
    "crash_points::",
    "disk_use::",
    "a_long_run_uses_constant_memory",
    "every_known_bug_is_caught_by_its_stored_seed",
    "a_run_with_a_nemesis_replays_from_its_file",
    // These put real servers under heavy load.
    "on_a_million_keys",
    "maxmemory_counts_what_small_keys_cost",
    "clients_that_write_the_largest_values",
    "a_reply_that_is_too_large_to_pass_on",
    "it_stays_within_its_size_and_replays",
];

/// The test that the stage `wasm-long` runs in place of `wasm-node`.
const LONG_WASM_TEST: &str = "random_runs_pass_in_every_mode";

const COMPILING_AND_RUNNING: &str = "Compiling and running the tests";

/// The line before the closing table, which has a row for each stage.
const TABLE_HEADING: &str = "== These stages passed\n";

pub(crate) struct Stage {
    pub(crate) name: &'static str,
    about: &'static str,
    pub(crate) needs: &'static [&'static Need],
    /// Returns the number of passed tests, if the stage has a test runner.
    run: fn(&Shell, &Plan) -> Result<Option<usize>>,
}

/// All stages, in their order. The native ones use the build of a plain `cargo test`: a choice of
/// packages would compile the core again.
pub(crate) static STAGES: [Stage; 14] = [
    Stage {
        name: "fmt",
        about: "the format of the Rust code and its comments",
        needs: &[],
        run: |sh, _| {
            install::component(sh, "rustfmt")?;
            job::run("Checking the format", cmd!(sh, "cargo fmt --all --check"))?;
            comments::check_width(&sh.current_dir())?;
            Ok(None)
        },
    },
    Stage {
        name: "clippy",
        about: "the lints of the Rust code",
        needs: &[&C_COMPILER, &PROTOC],
        run: |sh, _| lint::clippy(sh).map(|()| None),
    },
    Stage {
        name: "doc",
        about: "the links in the Rust documentation",
        needs: &[&C_COMPILER],
        run: |sh, _| lint::rustdoc(sh).map(|()| None),
    },
    Stage {
        name: "native",
        about: "the core, the server and the tools",
        needs: &[&C_COMPILER],
        run: |sh, _| {
            let others = LONG_TESTS.iter().flat_map(|name| ["--skip", name]);
            let tests = native_tests(sh, &["--tests"], &Vec::from_iter(others))?;
            let doc = cmd!(sh, "cargo test --locked --doc");
            Ok(Some(tests + runner::run("Running the doctests", doc)?))
        },
    },
    Stage {
        name: "long",
        about: "model checking, long simulations, and real servers under heavy load",
        needs: &[&C_COMPILER],
        run: |sh, _| native_tests(sh, &["--tests"], LONG_TESTS).map(Some),
    },
    Stage {
        name: "external",
        about: "Redis, its client libraries, and other people's Rafts",
        needs: &[&C_COMPILER, &NODE, &PYTHON, &GO, &REDIS, &PROTOC],
        run: |sh, _| native_tests(sh, &["--test=external", RAFT_RS], &[]).map(Some),
    },
    Stage {
        name: "sweep",
        about: "random runs with faults",
        needs: &[&C_COMPILER],
        run: |sh, _| sweep(sh).map(|()| None),
    },
    Stage {
        name: "wasm-node",
        about: "WebAssembly in Node.js",
        needs: &[&NODE],
        run: |sh, _| wasm_tests(sh, &["--node", "tests"], &["--skip", LONG_WASM_TEST]).map(Some),
    },
    Stage {
        name: "wasm-long",
        about: "random runs in WebAssembly",
        needs: &[&NODE],
        run: |sh, _| wasm_tests(sh, &["--node", "tests"], &[LONG_WASM_TEST]).map(Some),
    },
    Stage {
        name: "wasm-browser",
        about: "the bindings in Chrome",
        needs: &[&CHROMIUM],
        run: |sh, _| {
            let driver = format!("--chromedriver={}", system::chromedriver()?.display());
            wasm_tests(sh, &["--headless", "--chrome", &driver, "web"], &[]).map(Some)
        },
    },
    Stage {
        name: "wasm-size",
        about: "the build for publishing, and its size",
        needs: &[&NODE],
        run: |sh, _| {
            site::build(sh)?;
            site::print_size(sh).map(|()| None)
        },
    },
    Stage {
        name: "page-check",
        about: "the types and lints of the page",
        needs: &[&NODE],
        run: |sh, plan| page_check(sh, plan).map(|()| None),
    },
    Stage {
        name: "page-main",
        about: "the page's main paths in a browser",
        needs: &[&NODE],
        run: |sh, _| page_main(sh).map(Some),
    },
    Stage {
        name: "page-e2e",
        about: "all tests of the published page, in Chromium and Firefox",
        needs: &[&C_COMPILER, &NODE, &CHROMIUM, &FIREFOX],
        run: |sh, plan| page_e2e(sh, plan).map(Some),
    },
];

/// The groups of stages that run beside the native stages, which often leave a processor idle.
/// Their output is printed when their turn comes.
const BACKGROUND_STAGES: [&[&str]; 2] = [&["wasm-node", "wasm-long"], &["wasm-size", "page-check"]];

pub(crate) fn run(sh: &Shell, plan: &Plan) -> Result<()> {
    system::require(sh, &plan.needs())?;
    install::wasm_target(sh)?;
    let mut background = start_background(plan)?;
    // Installing is mostly downloading, so it overlaps well with the builds in the background.
    install_programs(sh, plan)?;
    let browser_error = match plan.has("page-main").then(|| browser::choose(sh)) {
        Some(Err(error)) if plan.is_default() && env::var_os("CI").is_none() => Some(error),
        Some(Err(error)) => return Err(error.context("the page can't be tested")),
        Some(Ok(())) | None => None,
    };

    let mut table = String::new();
    for stage in plan.stages() {
        let name = stage.name;
        if name == "page-main" && browser_error.is_some() {
            continue;
        }
        match background
            .iter_mut()
            .find(|(stages, _)| stages.contains(&name))
        {
            // A group's first stage takes the job, and reports the others too.
            Some((_, job)) => {
                if let Some(job) = job.take() {
                    progress::say(&format!(
                        "\nWaiting for {name}, which runs in the background"
                    ));
                    table += &finish_background(job)?;
                }
            }
            None => table += &run_stage(sh, plan, stage)?,
        }
    }

    progress::say(&format!("\n{TABLE_HEADING}{table}"));
    if let Some(error) = browser_error {
        eprintln!("== The page was not tested\nThe reason: {error}.");
        eprintln!("Then run: cargo xtask test --only page-main\n");
    }
    print_left_out(plan);
    Ok(())
}

/// Runs a stage, and returns its row of the closing table.
fn run_stage(sh: &Shell, plan: &Plan, stage: &Stage) -> Result<String> {
    let Stage { name, about, .. } = stage;
    progress::say(&format!("\n== {name}"));
    let start = Instant::now();
    let tests = (stage.run)(sh, plan).with_context(|| {
        format!("stage {name} failed; run it alone: cargo xtask test --only {name}")
    })?;

    let seconds = start.elapsed().as_secs();
    let tests = match tests {
        None => String::new(),
        Some(1) => "1 test ".into(),
        Some(count) => format!("{count} tests"),
    };
    Ok(format!("{name:<14}{seconds:>5} s {tests:>11}  {about}\n"))
}

/// Waits for stages in the background, prints their messages, and returns their rows of the table.
fn finish_background(job: Job) -> Result<String> {
    let output = progress::messages(&job.finish(progress::show)?);
    let (messages, rows) = output
        .rsplit_once(TABLE_HEADING)
        .context("its table is missing")?;
    progress::say_unless_verbose(messages.trim());
    Ok(format!("{}\n", rows.trim_end()))
}

/// Starts the plan's [`BACKGROUND_STAGES`], and returns each group with its job.
fn start_background(plan: &Plan) -> Result<Vec<(Vec<&'static str>, Option<Job>)>> {
    let has_native_stage = plan.has("native") || plan.has("external");
    let mut started = Vec::new();
    for group in BACKGROUND_STAGES {
        let stages = Vec::from_iter(group.iter().copied().filter(|stage| plan.has(stage)));
        if has_native_stage && !stages.is_empty() {
            let mut args = vec!["test"];
            args.extend(stages.iter().flat_map(|stage| ["--only", stage]));
            if progress::is_verbose() {
                args.push("--verbose");
            }
            started.push((stages, Some(Job::in_background(&args)?)));
        }
    }
    Ok(started)
}

fn install_programs(sh: &Shell, plan: &Plan) -> Result<()> {
    if plan.has("page-check") || plan.has("page-main") {
        install::npm_packages(sh, Packages::All)?;
    }
    if plan.has("external") {
        install::redis_clients(sh)?;
        install::other_rafts(sh)?;
        match install::redis_servers(sh) {
            Err(error) if !plan.all => {
                progress::say(&format!("note: some comparisons are left out: {error}"));
            }
            installed => installed?,
        }
    }
    Ok(())
}

fn print_left_out(plan: &Plan) {
    if cfg!(windows) && plan.has("native") {
        eprintln!(
            "== These tests need Unix's signals or shell, and were left out\n\
             server/tests/all, which stops and pauses real servers\n\
             tools/tests/all/test_raft.rs\n\
             `scripts` and `processes` in tests/own/tests/all/bad_programs.rs\n"
        );
    }
    if plan.is_default() {
        eprintln!("== Only `cargo xtask test --all` runs these stages");
        for stage in STAGES.iter().filter(|stage| !plan.has(stage.name)) {
            eprintln!("{:<14}{}", stage.name, stage.about);
        }
    }
}

/// Runs native tests with nextest, which lists the slowest ones, or else with Cargo.
fn native_tests(sh: &Shell, targets: &[&str], filters: &[&str]) -> Result<usize> {
    // Allow two threads for each processor. `.config/nextest.toml` says how many a test counts for.
    let threads = (2 * available_parallelism().map_or(1, NonZeroUsize::get)).to_string();
    let test = match install::nextest(sh) {
        Some(nextest) => cmd!(sh, "{nextest} nextest run --test-threads {threads}"),
        None => cmd!(sh, "cargo test --no-fail-fast"),
    };
    let test = test.arg("--locked").args(targets).arg("--").args(filters);
    let test = test.env("PROPTEST_RNG_SEED", new_seed(sh)?.to_string());
    runner::run(COMPILING_AND_RUNNING, test)
}

fn new_seed(sh: &Shell) -> Result<u64> {
    Ok(seed::of(&sh.current_dir().join("core"))?)
}

/// Builds the server and the tools, as the native tests use them: with assertions and overflow
/// checks.
fn build_programs(sh: &Shell) -> Result<()> {
    let build = cmd!(sh, "cargo build --locked --test all");
    job::run("Compiling the server and the tools", build).map(drop)
}

fn sweep(sh: &Shell) -> Result<()> {
    build_programs(sh)?;
    // This program is target/debug/xtask, wherever `target` is.
    let program = env::current_exe()?.with_file_name("flotilla-tools");
    let fixed = format!("0..{FIXED_SEEDS}");
    let also = ["failed", "rare"].map(|name| format!("--also=tests/seeds/{name}.txt"));
    let run = cmd!(
        sh,
        "{program} sweep --seeds {fixed} {also...} --require-coverage"
    );
    let report = job::run(&format!("Running the fixed seeds: {fixed}"), run)?;
    progress::say_unless_verbose(&report);

    let first = new_seed(sh)?;
    let new = format!("{first}..{}", first + NEW_SEEDS);
    let phase = format!("Running new seeds, from the content of core: {new}");
    let report = job::run(&phase, cmd!(sh, "{program} sweep --seeds {new}"));
    let report = report.with_context(|| {
        format!(
            "any change in core gives other seeds, so copy the shrunk scenario to tests/seeds/failed; \
             `cargo xtask sweep --seeds {new}` repeats it"
        )
    })?;
    progress::say_unless_verbose(report.trim_end());
    Ok(())
}

/// Runs `wasm-pack test` with the build of the core that `cargo xtask play` serves first. An
/// optimized build would take several times as long as the tests.
fn wasm_tests(sh: &Shell, args: &[&str], filters: &[&str]) -> Result<usize> {
    let test = install::wasm_pack(sh, args)?;
    let test = test.args(["--profile", Core::Unoptimized.profile()]);
    runner::run(COMPILING_AND_RUNNING, test.arg("--").args(filters))
}

fn page_check(sh: &Shell, plan: &Plan) -> Result<()> {
    // Both cores have the same types, so this takes one that is compiled anyway.
    let core = if plan.has("wasm-size") || plan.has("page-e2e") {
        Core::Published
    } else {
        Core::Unoptimized
    };
    let _bindings = site::bindings(sh, core)?;
    job::run(
        "Checking the types",
        cmd!(sh, "{NPM} --prefix www run check"),
    )?;
    job::run("Running Biome", cmd!(sh, "{NPM} --prefix www run lint")).map(drop)
}

/// Runs the browser tests that have the tag `@main`, with the unoptimized core.
fn page_main(sh: &Shell) -> Result<usize> {
    let directory = "target/sites/test";
    site::build_into(sh, Core::Unoptimized, directory)?;
    let test = browser::script(sh, "test:main")?;
    runner::run(
        "Running the tests",
        test.env(site::DIRECTORY_VARIABLE, directory),
    )
}

fn page_e2e(sh: &Shell, plan: &Plan) -> Result<usize> {
    site::build_if_changed(sh)?;
    // Some tests record real servers, and some import the bindings.
    build_programs(sh)?;
    let _bindings = site::bindings(sh, Core::Published)?;

    let shard = plan.shard.as_ref().map(|shard| format!("--shard={shard}"));
    let test = browser::script(sh, "test:e2e")?.arg("--").args(shard);
    let test = test.env("FIREFOX_PATH", system::firefox()?);
    runner::run("Running the tests", test)
}
