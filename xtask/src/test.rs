//! `cargo xtask test`: every test, in stages, the quickest to fail first.

use std::fs::File;
use std::hash::{BuildHasher, RandomState};
use std::process::{Child, Command};
use std::time::Instant;
use std::{env, io};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::site::NPM;
use crate::system::{self, Need};
use crate::{install, site};

/// Every native test uses the build of these options: other packages or features would compile the core again.
/// `flotilla-bindgen` has no tests, and its large dependencies would be compiled a second time.
pub(crate) const BUILD: [&str; 4] = [
    "--locked",
    "--workspace",
    "--exclude=flotilla-bindgen",
    "--all-features",
];

/// The sweep runs each of its seeds in every mode. The fixed ones begin at 0.
const FIXED_SEEDS: u64 = 50;
const FRESH_SEEDS: u64 = 10;

type Stage = (&'static str, fn(&Shell, &Plan) -> Result<()>);

const STAGES: [Stage; 10] = [
    (
        "fmt",
        |sh, _| Ok(cmd!(sh, "cargo fmt --all --check").run()?),
    ),
    ("clippy", |sh, _| clippy(sh)),
    ("doc", |sh, _| {
        let doc = cmd!(sh, "cargo doc {BUILD...} --no-deps");
        Ok(doc.env("RUSTDOCFLAGS", "-D warnings").run()?)
    }),
    ("native", |sh, _| {
        Ok(cmd!(sh, "cargo test {BUILD...}").run()?)
    }),
    ("sweep", |sh, _| sweep(sh)),
    ("wasm-node", |sh, _| {
        let test = install::wasm_pack(sh)?.args(["--node", "tests"]);
        Ok(test.args(["--locked", "--test", "node"]).run()?)
    }),
    ("wasm-browser", |sh, _| wasm_browser(sh)),
    ("wasm-size", |sh, _| site::check_size(sh)),
    ("page-check", |sh, plan| {
        // The types are the same in every profile.
        site::bindings(sh, if plan.quick { "play" } else { "page" })?;
        cmd!(sh, "{NPM} --prefix www run check").run()?;
        Ok(cmd!(sh, "{NPM} --prefix www run lint").run()?)
    }),
    ("page-e2e", |sh, _| {
        site::build(sh, "page")?;
        // Some tests record real servers.
        cmd!(sh, "cargo build {BUILD...} --test all").run()?;
        let firefox = system::firefox()?;
        let test = site::in_browser(sh, "test:e2e")?;
        Ok(test.env("FIREFOX_PATH", firefox).run()?)
    }),
];

/// These need a browser or the build for publishing.
const SLOW_STAGES: [&str; 3] = ["wasm-browser", "wasm-size", "page-e2e"];

/// These run beside the native stages, much of which leaves a processor idle. Their output follows in their turn.
const BACKGROUND_STAGES: [&[&str]; 2] = [&["wasm-node"], &["wasm-size", "page-check"]];

/// The system's programs, each with the stages that need it.
const NEEDS: [(&Need, &[&str]); 6] = [
    (
        &system::C_COMPILER,
        &["clippy", "doc", "native", "sweep", "page-e2e"],
    ),
    (
        &system::NODE,
        &["native", "wasm-node", "wasm-size", "page-check", "page-e2e"],
    ),
    (&system::PYTHON, &["native"]),
    (&system::REDIS, &["native"]),
    (&system::CHROMIUM, &["wasm-browser", "page-e2e"]),
    (&system::FIREFOX, &["page-e2e"]),
];

#[derive(Default)]
pub(crate) struct Plan {
    /// Names of stages; empty for all.
    pub(crate) only: Vec<String>,
    /// Leaves out the [`SLOW_STAGES`], unless `only` names them.
    pub(crate) quick: bool,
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
    if plan.has("native") {
        install::redis_clients(sh)?;
        install::redis_oracle(sh);
        install::newer_servers(sh);
    }
    Ok(())
}

/// Stages that another process of this program runs. It gives way to the tests if the system can.
struct Background {
    stages: &'static [&'static str],
    child: Child,
    output: File,
}

impl Background {
    fn start(stages: &'static [&'static str]) -> Result<Background> {
        let program = env::current_exe()?;
        let path = program.with_file_name(format!("{}.log", stages[0]));
        let log = File::create(&path)?;
        let mut command = Command::new(install::on_path(&["nice"]).unwrap_or(program.clone()));
        if command.get_program() != program {
            command.arg(program);
        }
        command.arg("test");
        command.args(stages.iter().flat_map(|stage| ["--only", stage]));
        Ok(Background {
            stages,
            output: File::open(path)?,
            child: command.stdout(log.try_clone()?).stderr(log).spawn()?,
        })
    }

    /// Waits for its end, and prints its output once.
    fn finish(&mut self) -> Result<()> {
        let status = self.child.wait()?;
        io::copy(&mut self.output, &mut io::stderr())?;
        ensure!(status.success(), "{} failed", self.stages.join(" or "));
        Ok(())
    }
}

/// It ends with a stage that fails, or it would write the same files as the next attempt.
impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

fn clippy(sh: &Shell) -> Result<()> {
    let all = ["--all-targets", "--all-features"];
    let wasm = ["--target", "wasm32-unknown-unknown"];
    let strict = ["--", "-D", "warnings"];
    cmd!(sh, "cargo clippy {BUILD...} --all-targets {strict...}").run()?;
    cmd!(sh, "cargo clippy --locked -p flotilla-bindgen {strict...}").run()?;
    let web = ["-p", "flotilla-web", "-p", "flotilla-tests"];
    cmd!(
        sh,
        "cargo clippy --locked {web...} {all...} {wasm...} {strict...}"
    )
    .run()?;
    // Without its features, which all other packages switch on.
    Ok(cmd!(
        sh,
        "cargo clippy --locked -p flotilla-core {wasm...} {strict...}"
    )
    .run()?)
}

/// Runs the program that the stage `native` has built for its tests, with assertions and overflow checks.
fn sweep(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo build {BUILD...} --test all").run()?;
    // This program is target/debug/xtask, wherever `target` is.
    let program = env::current_exe()?.with_file_name("flotilla-tools");
    let fixed = format!("0..{FIXED_SEEDS}");
    let also = ["failed", "rare"].map(|name| format!("--also=tests/seeds/{name}.txt"));
    cmd!(
        sh,
        "{program} sweep --seeds {fixed} {also...} --require-coverage"
    )
    .run()?;
    // 40 random bits: a scenario's seed has at most 53.
    let first = RandomState::new().hash_one(()) >> 24;
    let fresh = format!("{first}..{}", first + FRESH_SEEDS);
    eprintln!("\nFresh seeds: {fresh}");
    let run = cmd!(sh, "{program} sweep --seeds {fresh}").run();
    run.with_context(|| {
        format!(
            "the next test draws other seeds, so add the run that failed to tests/seeds/failed.txt; \
             `cargo xtask sweep --seeds {fresh}` repeats it"
        )
    })
}

fn wasm_browser(sh: &Shell) -> Result<()> {
    let driver = system::chromedriver()?;
    let test = install::wasm_pack(sh)?.args(["--headless", "--chrome", "--chromedriver"]);
    // The limits, in seconds, are for a busy machine with two cores.
    let test = test.env("WASM_BINDGEN_TEST_TIMEOUT", "300");
    let test = test.env("WASM_BINDGEN_TEST_DRIVER_TIMEOUT", "60");
    let test = test.arg(driver).arg("web");
    Ok(test.args(["--locked", "--test", "browser"]).run()?)
}
