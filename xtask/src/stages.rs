//! The stages of `cargo xtask test`, and what each one runs.

use std::env::consts::EXE_EXTENSION;

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use crate::install::{self, Packages, WASM_TARGET};
use crate::plan::Plan;
use crate::records::Inputs;
use crate::site::{self, Core, NPM};
use crate::system::{self, C_COMPILER, CHROMIUM, FIREFOX, GO, NODE, Need, PROTOC, PYTHON, REDIS};
use crate::{browser, comments, files, job, lint, native, progress, runner, seed};

/// The number of the sweep's fixed seeds, which begin at 0. Each seed runs in every mode.
const FIXED_SEEDS: u64 = 50;
const NEW_SEEDS: u64 = 10;
/// The number of fixed seeds in the mode `swarm`, which has the most combinations.
const SWARM_SEEDS: u64 = 250;

/// The common beginning of the three tests of which the stage `wasm-long` draws one.
const LONG_WASM_TESTS: &str = "random_runs_pass_in_third_";

pub(crate) struct Stage {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) inputs: Inputs,
    pub(crate) needs: &'static [&'static Need],
    /// Returns the number of passed tests, if the stage has a test runner.
    pub(crate) run: fn(&Shell, &Plan) -> Result<Option<usize>>,
}

impl Stage {
    /// Tells whether the stage opens the playground, in the browser that `browser.rs` chooses.
    pub(crate) fn opens_playground(&self) -> bool {
        ["page-main", "page-e2e"].contains(&self.name)
    }
}

/// All stages in their order, the quickest to fail first.
pub(crate) static STAGES: [Stage; 18] = [
    Stage {
        name: "fmt",
        about: "the format of the Rust code and its comments",
        inputs: Inputs::Rust,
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
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER, &PROTOC],
        run: |sh, _| lint::clippy(sh).map(|()| None),
    },
    Stage {
        name: "doc",
        about: "the links in the Rust documentation",
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER],
        run: |sh, _| lint::doc(sh).map(|()| None),
    },
    Stage {
        name: "page-check",
        about: "the types and lints of the playground",
        inputs: Inputs::All,
        needs: &[&NODE],
        run: |sh, _| page_check(sh).map(|()| None),
    },
    Stage {
        name: "data",
        about: "storage, the cache, and Redis's commands",
        inputs: Inputs::Data,
        needs: &[&C_COMPILER],
        run: |sh, _| native::quick(sh, native::DATA_PACKAGES, Inputs::Data).map(Some),
    },
    Stage {
        name: "consensus",
        about: "Raft, the replica, and the client",
        inputs: Inputs::ServerCore,
        needs: &[&C_COMPILER],
        run: |sh, _| native::quick(sh, native::CONSENSUS_PACKAGES, Inputs::ServerCore).map(Some),
    },
    Stage {
        name: "servers",
        about: "real servers under faults",
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER],
        run: |sh, _| native::servers(sh).map(Some),
    },
    Stage {
        name: "wasm-node",
        about: "simulated clusters, in WebAssembly in Node.js",
        inputs: Inputs::Rust,
        needs: &[&NODE],
        run: |sh, _| node_tests(sh, &["--skip", LONG_WASM_TESTS]).map(Some),
    },
    Stage {
        name: "page-main",
        about: "the playground's main flows in a browser",
        inputs: Inputs::All,
        needs: &[&NODE],
        run: |sh, _| page_main(sh).map(Some),
    },
    Stage {
        name: "documents",
        about: "the manual and the playground, compared with the Rust code",
        inputs: Inputs::All,
        needs: &[&C_COMPILER],
        run: |sh, _| native::named(sh, native::DOCUMENT_TESTS).map(Some),
    },
    Stage {
        name: "native-rest",
        about: "the simulator, the view, the tools, the rest of the server, and slow tests",
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER],
        run: |sh, _| native::rest(sh).map(Some),
    },
    Stage {
        name: "long",
        about: "model checking, long simulations, and real servers under heavy load",
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER],
        run: |sh, _| native::named(sh, native::LONG_TESTS).map(Some),
    },
    Stage {
        name: "external",
        about: "Redis, its client libraries, and other people's Rafts",
        inputs: Inputs::RustAndManual,
        needs: &[&C_COMPILER, &NODE, &PYTHON, &GO, &REDIS, &PROTOC],
        run: |sh, _| native::external(sh).map(Some),
    },
    Stage {
        name: "sweep",
        about: "random runs with faults",
        inputs: Inputs::Rust,
        needs: &[&C_COMPILER],
        run: |sh, _| sweep(sh).map(|()| None),
    },
    Stage {
        name: "wasm-long",
        about: "random runs in WebAssembly",
        inputs: Inputs::Rust,
        needs: &[&NODE],
        run: |sh, _| wasm_long(sh).map(Some),
    },
    Stage {
        name: "wasm-browser",
        about: "the bindings in Chrome",
        inputs: Inputs::Rust,
        needs: &[&CHROMIUM],
        run: |sh, _| wasm_browser(sh).map(Some),
    },
    Stage {
        name: "wasm-size",
        about: "the build for publishing, and its size",
        inputs: Inputs::All,
        needs: &[&NODE],
        run: |sh, _| {
            site::build(sh)?;
            site::print_size(sh).map(|()| None)
        },
    },
    Stage {
        name: "page-e2e",
        about: "all tests of the published playground, in Chromium and Firefox",
        inputs: Inputs::All,
        needs: &[&C_COMPILER, &NODE, &FIREFOX],
        run: |sh, plan| page_e2e(sh, plan).map(Some),
    },
];

/// Builds the server and the tools, as the native tests use them: with assertions and overflow
/// checks.
fn build_programs(sh: &Shell) -> Result<()> {
    let build = cmd!(sh, "cargo build --locked --profile test --test all");
    job::run("Compiling the server and the tools", build).map(drop)
}

fn sweep(sh: &Shell) -> Result<()> {
    build_programs(sh)?;
    let program = files::cargo_target()?.join("debug/flotilla-tools");
    let fixed = format!("0..{FIXED_SEEDS}");
    let run = cmd!(
        sh,
        "{program} sweep --seeds {fixed} --also tests/seeds/rare.txt --require-coverage"
    );
    let report = job::run(&format!("Running the fixed seeds: {fixed}"), run)?;
    progress::say_unless_verbose(&report);

    let further = format!("{FIXED_SEEDS}..{SWARM_SEEDS}");
    let run = cmd!(sh, "{program} sweep --mode swarm --seeds {further}");
    job::run(&format!("Running further seeds of swarm: {further}"), run)?;

    let first = seed::of_core(sh, Inputs::Rust)?;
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

/// Runs the WebAssembly tests in Node.js. They use the build of the core that `cargo xtask play`
/// serves first, because an optimized build would take several times as long as the tests.
fn node_tests(sh: &Shell, filters: &[&str]) -> Result<usize> {
    // wasm-pack only calls Cargo here, which isn't worth minutes of compiling it.
    let test = match install::prebuilt_wasm_pack(sh) {
        Some(wasm_pack) => cmd!(sh, "{wasm_pack} test --mode no-install --node tests"),
        None => cmd!(sh, "cargo test -p flotilla-tests --target {WASM_TARGET}"),
    };
    let test = install::with_wasm_runner(sh, test)?;
    runner::run(runner::PHASE, test.arg("--").args(filters))
}

fn wasm_long(sh: &Shell) -> Result<usize> {
    let seed = seed::of_core(sh, Inputs::Rust)?;
    let test = format!("{LONG_WASM_TESTS}{}", seed % 3 + 1);
    progress::say(&format!("The seed {seed} has drawn the modes of `{test}`"));
    node_tests(sh, &[&test])
}

fn wasm_browser(sh: &Shell) -> Result<usize> {
    let wasm_pack = install::wasm_pack(sh)?;
    let driver = format!("--chromedriver={}", system::chromedriver()?.display());
    let test = cmd!(
        sh,
        "{wasm_pack} test --mode no-install --headless --chrome {driver} web"
    );
    runner::run(runner::PHASE, install::with_wasm_runner(sh, test)?)
}

fn page_check(sh: &Shell) -> Result<()> {
    install::npm_packages(sh, Packages::All)?;
    // Both cores have the same types, and this one compiles sooner.
    let _bindings = site::bindings(sh, Core::Unoptimized)?;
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
    let server = files::cargo_target()?.join("debug/flotilla");
    let test = test.env("FLOTILLA_PROGRAM", server.with_extension(EXE_EXTENSION));
    runner::run("Running the tests", test)
}
