//! `cargo xtask test`: every test, in stages, the quickest to fail first.

use std::env;
use std::num::NonZeroUsize;
use std::thread::available_parallelism;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::background::Background;
use crate::site::NPM;
use crate::system::{self, Need};
use crate::{install, seed, site};

/// The sweep runs each of its seeds in every mode. The fixed ones begin at 0.
const FIXED_SEEDS: u64 = 50;
const NEW_SEEDS: u64 = 10;

/// Cargo builds one thing at a time in a target folder, so WebAssembly's tests have their own.
const WASM_TARGET: &str = "target/wasm-tests";

type Stage = (&'static str, fn(&Shell, &Plan) -> Result<()>);

/// The native stages use the build of a plain `cargo test`: other packages or features would compile the core again.
const STAGES: [Stage; 11] = [
    (
        "fmt",
        |sh, _| Ok(cmd!(sh, "cargo fmt --all --check").run()?),
    ),
    ("clippy", |sh, _| clippy(sh)),
    ("doc", |sh, _| {
        let doc = cmd!(sh, "cargo doc --locked --workspace --no-deps");
        Ok(doc.env("RUSTDOCFLAGS", "-D warnings").run()?)
    }),
    ("native", |sh, _| {
        nextest(sh, &[])?;
        Ok(cmd!(sh, "cargo test --locked --doc").run()?)
    }),
    ("external", |sh, _| nextest(sh, &["--test", "external"])),
    ("sweep", |sh, _| sweep(sh)),
    ("wasm-node", |sh, _| {
        Ok(wasm_pack(sh)?.args(["--node", "tests", "--locked"]).run()?)
    }),
    ("wasm-browser", |sh, _| wasm_browser(sh)),
    ("wasm-size", |sh, _| {
        site::build(sh, "page")?;
        site::print_size(sh)
    }),
    ("page-check", |sh, plan| {
        if !plan.has("wasm-size") {
            // The types are the same in every profile.
            site::bindings(sh, if plan.quick { "play" } else { "page" })?;
        }
        cmd!(sh, "{NPM} --prefix www run check").run()?;
        Ok(cmd!(sh, "{NPM} --prefix www run lint").run()?)
    }),
    ("page-e2e", |sh, plan| {
        if !plan.has("wasm-size") {
            site::build(sh, "page")?;
        }
        // Some tests record real servers.
        build_programs(sh)?;
        let shard = plan.shard.as_ref().map(|shard| format!("--shard={shard}"));
        let test = site::in_browser(sh, "test:e2e")?.arg("--").args(shard);
        Ok(test.env("FIREFOX_PATH", system::firefox()?).run()?)
    }),
];

/// These need a browser or the build for publishing.
const SLOW_STAGES: [&str; 3] = ["wasm-browser", "wasm-size", "page-e2e"];

/// These run beside the native stages, much of which leaves a processor idle. Their output follows in their turn.
const BACKGROUND_STAGES: [&[&str]; 2] = [&["wasm-node"], &["wasm-size", "page-check"]];

/// The system's programs, each with the stages that need it.
const NEEDS: [(&Need, &[&str]); 7] = [
    (
        &system::C_COMPILER,
        &["clippy", "doc", "native", "external", "sweep", "page-e2e"],
    ),
    (
        &system::NODE,
        &[
            "external",
            "wasm-node",
            "wasm-size",
            "page-check",
            "page-e2e",
        ],
    ),
    (&system::PYTHON, &["external"]),
    (&system::GO, &["external"]),
    (&system::REDIS, &["external"]),
    (&system::CHROMIUM, &["wasm-browser", "page-e2e"]),
    (&system::FIREFOX, &["page-e2e"]),
];

#[derive(Default)]
pub(crate) struct Plan {
    /// Names of stages; empty for all.
    pub(crate) only: Vec<String>,
    /// Leaves out the [`SLOW_STAGES`], unless `only` names them.
    pub(crate) quick: bool,
    /// The part of the page's tests to run, like `1/2`.
    pub(crate) shard: Option<String>,
}

impl Plan {
    pub(crate) fn needs(&self) -> Vec<&'static Need> {
        let is_run = |stages: &[&str]| stages.iter().any(|stage| self.has(stage));
        let needed = NEEDS.into_iter().filter(|(_, stages)| is_run(stages));
        needed.map(|(need, _)| need).collect()
    }

    fn has(&self, stage: &str) -> bool {
        if self.only.is_empty() {
            return !(self.quick && SLOW_STAGES.contains(&stage));
        }
        self.only.iter().any(|only| only == stage)
    }
}

pub(crate) fn run(sh: &Shell, plan: &Plan) -> Result<()> {
    let names = STAGES.map(|(name, _)| name);
    for name in &plan.only {
        ensure!(
            names.contains(&name.as_str()),
            "there is no stage `{name}`, only {names:?}"
        );
    }

    system::require(sh, &plan.needs())?;
    install::toolchain(sh)?;
    let mut background = Vec::new();
    for stages in BACKGROUND_STAGES {
        if plan.has("native") && stages.iter().all(|stage| plan.has(stage)) {
            background.push(Background::start(stages)?);
        }
    }
    // Mostly downloads, while the processors compile.
    install_programs(sh, plan)?;
    let mut times = String::new();
    for (name, stage) in STAGES.into_iter().filter(|(name, _)| plan.has(name)) {
        let start = Instant::now();
        match background.iter_mut().find(|it| it.stages.contains(&name)) {
            Some(background) => background.finish()?,
            None => {
                eprintln!("\n== {name}");
                stage(sh, plan).with_context(|| {
                    format!("stage {name} failed; run it alone: cargo xtask test --only {name}")
                })?;
            }
        }
        times += &format!("{name:<14}{:>6} s\n", start.elapsed().as_secs());
    }
    eprintln!("\n== These stages passed\n{times}");
    Ok(())
}

fn install_programs(sh: &Shell, plan: &Plan) -> Result<()> {
    if plan.has("page-e2e") {
        install::page_browser(sh)?;
    }
    if plan.has("external") {
        install::redis_clients(sh)?;
        install::redis_oracle(sh);
        install::newer_servers(sh);
        install::other_rafts(sh)?;
    }
    Ok(())
}

/// The core is checked twice: natively without the feature `typescript`, and for WebAssembly with it.
fn clippy(sh: &Shell) -> Result<()> {
    let wasm = "--target=wasm32-unknown-unknown";
    let folder = format!("--target-dir={WASM_TARGET}");
    for options in [
        &["--all-targets"][..],
        &["--test=external"],
        &[
            wasm,
            &folder,
            "--package=flotilla-web",
            "--package=flotilla-tests",
            "--all-targets",
        ],
        // Without `mutants` and `directory`, which only this crate and `flotilla-types` look at.
        &[wasm, &folder, "--package=flotilla-storage"],
    ] {
        cmd!(sh, "cargo clippy --locked {options...} -- -D warnings").run()?;
    }
    Ok(())
}

/// `.config/nextest.toml` says how many of the threads a test takes.
fn nextest(sh: &Shell, targets: &[&str]) -> Result<()> {
    let program = install::nextest(sh)?;
    let threads = (2 * available_parallelism().map_or(1, NonZeroUsize::get)).to_string();
    let test = cmd!(
        sh,
        "{program} nextest run --locked --test-threads {threads} {targets...}"
    );
    Ok(test
        .env("PROPTEST_RNG_SEED", new_seed(sh)?.to_string())
        .run()?)
}

fn new_seed(sh: &Shell) -> Result<u64> {
    Ok(seed::of(&sh.current_dir().join("core"))?)
}

/// The server and the tools, as the native tests use them: with assertions and overflow checks.
fn build_programs(sh: &Shell) -> Result<()> {
    Ok(cmd!(sh, "cargo build --locked --test all").run()?)
}

fn sweep(sh: &Shell) -> Result<()> {
    build_programs(sh)?;
    // This program is target/debug/xtask, wherever `target` is.
    let program = env::current_exe()?.with_file_name("flotilla-tools");
    let fixed = format!("0..{FIXED_SEEDS}");
    let also = ["failed", "rare"].map(|name| format!("--also=tests/seeds/{name}.txt"));
    cmd!(
        sh,
        "{program} sweep --seeds {fixed} {also...} --require-coverage"
    )
    .run()?;
    let first = new_seed(sh)?;
    let new = format!("{first}..{}", first + NEW_SEEDS);
    eprintln!("\nNew seeds, from the content of core: {new}");
    let run = cmd!(sh, "{program} sweep --seeds {new}").run();
    run.with_context(|| {
        format!(
            "any change in core gives other seeds, so add the run that failed to tests/seeds/failed.txt; \
             `cargo xtask sweep --seeds {new}` repeats it"
        )
    })
}

fn wasm_pack(sh: &Shell) -> Result<Cmd<'_>> {
    let target = sh.current_dir().join(WASM_TARGET);
    Ok(install::wasm_pack(sh)?.env("CARGO_TARGET_DIR", target))
}

fn wasm_browser(sh: &Shell) -> Result<()> {
    let test = wasm_pack(sh)?.args(["--headless", "--chrome", "--chromedriver"]);
    let test = test.arg(system::chromedriver()?).args(["web", "--locked"]);
    Ok(test.run()?)
}
