//! `cargo xtask COMMAND`: everything that people and continuous integration run.

mod address;
mod browser;
#[cfg(test)]
mod comments;
mod files;
mod install;
mod interface;
mod job;
mod lint;
#[cfg(test)]
mod names;
mod package;
mod plan;
mod play;
mod progress;
mod release;
mod runner;
mod running;
mod seed;
mod site;
mod system;
mod test;
mod upgrade;
mod windows;

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode, exit};

use anyhow::{Context, Result, bail, ensure};
use pico_args::Arguments;
use xshell::{Shell, cmd};

use plan::Plan;
use system::{C_COMPILER, CHROMIUM, ETCD, MICROMAMBA, MINGW, NODE, Need, PROTOC, REDIS, WINE};

const USAGE: &str = "\
Usage: cargo xtask COMMAND

  play            Build the page, serve it on this machine and open it in the browser
    --port N        Serve on port N (without it: 7878, or the next free port)
    --real          Start three real servers, and print the address of a page that shows them.
                    --port N is then the first server's
    --no-open       Print the address, open no browser
    --fast          Use only the unoptimized core, which checks assertions. Without it, the
                    optimized core follows in the background
    --verbose       Print all output of the compilers and tools
  test            Run the native tests, WebAssembly in Node.js, and the page's main paths
    --all           Also the lints, other people's programs, long simulations and all tests of
                    the page; `upgrade`, `package`, `windows`, `soak` and `fuzz` are apart
    --rest          Only the stages that --all adds
    --quick         All stages that need no browser and no build for publishing
    --only STAGE    Run only this stage; repeat it for more than one: fmt, clippy, doc, native,
                    long, external, sweep, wasm-node, wasm-long, wasm-browser, wasm-size,
                    page-check, page-main, page-e2e
    --shard I/N     All stages, but of page-e2e only part I of N
    --verbose       Print all output, which otherwise only a failure does
  packages        Print the Debian or Ubuntu packages that `test --all` needs and this machine lacks
  build           Write the page and the manual for publishing to dist/
    --if-changed    Do nothing if dist/ was built from the same source
  address REPOSITORY
                  Set where the project is published, such as https://github.com/OWNER/NAME
    --site ADDRESS  Where its site is (without it: on GitHub Pages)

  run FILE        Run a scenario file and print what happens
  sweep           Try random runs until a check fails, then shrink that run
  mutants         Try random runs with each injected bug until a check catches it
  long            Run one cluster for days of simulated time
  soak            Kill, pause and wipe real servers under load, and check every answer.
                  With --lasting: faults that last, such as a disk that hangs
  upgrade         Replace the servers of each earlier release one by one under load, and
                  check every answer. Also runs `interface`
  interface       Compare the public Rust interface of the libraries with each release from
                  0.2.0 on, and compile the programs of 0.3.0 with today's core
    --against NAME  Only with this release
  package         Package the server with the page, install it outside the checkout, and try
                  `flotilla dev` and `flotilla play`
  windows         On Linux, build the server and the tools for Windows, and try them under Wine
  inspect DIR     Print what a server's data directory contains, without changing it
  check-history FILE
                  Say whether a history of any key-value store is linearizable
  logs FILE       Say whether Raft can produce some logs, who can win, and which entries are safe
  summary FILE    Print the incidents of a recording or a scenario
  compare FILE    Run a scenario or an incident with two settings, and print what differs
  grade EXERCISE FOLDER
                  Replay the students' answers to an exercise, and print their points
  test-raft -- PROGRAM
                  Run your own Raft as a cluster with faults, and shrink its first failure
  bench           Measure what a write costs, the simulation and the page
  bench consensus Measure consensus beside raft-rs
  bench reads     Measure each kind of read
  bench simulation
                  Measure the simulation, native and in WebAssembly
  bench hit-ratio Measure eviction policies
  bench server    Measure three servers beside etcd and Redis
    --work          Only their processor time, messages and failover
    --against PROGRAM
                    Only the loads, in turn with another build of the server, or with `redis`.
                    With `unrecorded`, servers that record are compared with servers that don't
    --against single-redis
                    Only one server and one Redis, without pipelines
    --against replicated-redis
                    Only the disk's limit, and Valkey 9.1 with two replicas and WAITAOF
    --only TEXT     Of those loads, only the rows that contain TEXT
  bench scale     Measure a million keys and ten million, beside Redis. It needs 16 GB of memory
  bench catch-up  Measure how an empty server catches up behind a slow link, under writes
    --megabytes N   The size of the data (without it: 100)
    --mbits LIST    The bandwidths in Mbit/s (without it: 8,50)
    --round-trips LIST
                    In milliseconds (without it: 0,100)
    --writes N      Values of 10 kB in a second (without it: 10)
  bench overload  Count successes, errors and lost writes while clients fill the links or the processor
    --loads LIST    Of requests, replies and scripts (without it: all)
    --clients LIST  How many (without it: 3,30,100)
    --at LIST       Their server (without it: leader,follower)
    --seconds N     For each row (without it: 10)
    --turns N       Of the loop in a script (without it: 10000000)
    --kill          Kill the leader in the middle of each row
    --program PATH  Another build of the server
  bench types     Measure large hashes, lists, sets, sorted sets and streams, beside Redis
    --members N     Only with N members (without it: 100,000 and a million)
  bench trace FILE
                  Replay a trace through real servers, beside Redis
  bench page      Measure the page in a browser
    --minutes N     Watch its memory for N minutes (without it: 1)
    --only NAME     Run only the measurements with NAME in their title
  fuzz [TARGET]   Give generated input to one or all of the targets in fuzz/fuzz_targets
    --seconds N     Seconds for each target (without it: 30)

  bless           Record the expected results and the generated tables again
  shots           Take the pictures in docs/ again

`run`, `summary`, `compare`, `sweep`, `mutants`, `long`, `soak`, `inspect`, `check-history`, `logs`, `grade`, `test-raft` and `bench hit-ratio` explain their options with --help.
";

// Makes Cargo rebuild this program in a moved or copied clone, because it has the clone's path.
const _: Option<&str> = option_env!("FLOTILLA_CLONE");

/// The option that adds raft-rs to `tests/bench` and `tests/own`.
const RAFT_RS: &str = "--features=raft-rs";

type Task = Box<dyn FnOnce(&Shell) -> Result<()>>;

fn main() -> ExitCode {
    clear_package_variables();
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            progress::say(&format!("\nerror: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Removes the environment variables in which `cargo run` describes this package. The build script
/// of `ring` watches them, so the server would be compiled again whenever `cargo xtask` and a plain
/// `cargo test` take turns.
#[allow(unsafe_code, reason = "there is no other way to remove a variable")]
fn clear_package_variables() {
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            // SAFETY: no other thread has started.
            unsafe { env::remove_var(name) };
        }
    }
}

fn run() -> Result<()> {
    let mut args = Arguments::from_env();
    let command = args.subcommand()?.unwrap_or_default();
    let task: Task = match command.as_str() {
        "run" | "summary" | "compare" | "inspect" | "check-history" | "logs" | "grade"
        | "test-raft" => {
            return delegate("flotilla-tools", "quick", Some(command), args);
        }
        // These run for long, so the fastest code pays for its build.
        "sweep" | "mutants" | "long" => {
            return delegate("flotilla-tools", "release", Some(command), args);
        }
        "soak" => {
            if env::args().any(|arg| arg == "--sentinel") {
                require(&[&REDIS])?
            } else {
                build_server()?
            }
            return delegate("flotilla-soak", "release", None, args);
        }
        "bench" => match args.subcommand()? {
            Some(benchmark) if benchmark == "server" => {
                require_for_server_bench()?;
                build_server()?;
                return delegate("flotilla-bench", "release", Some(benchmark), args);
            }
            Some(benchmark) if benchmark == "catch-up" || benchmark == "overload" => {
                require(&[&C_COMPILER])?;
                build_server()?;
                return delegate("flotilla-bench", "release", Some(benchmark), args);
            }
            Some(benchmark) if ["scale", "trace", "types"].contains(&&*benchmark) => {
                require(&[&C_COMPILER, &REDIS])?;
                build_server()?;
                return delegate("flotilla-bench", "release", Some(benchmark), args);
            }
            Some(benchmark) if benchmark == "page" => {
                let minutes: u32 = args.opt_value_from_str("--minutes")?.unwrap_or(1);
                let only: Option<String> = args.opt_value_from_str("--only")?;
                let grep = only.map(|name| format!("--grep={name}"));
                Box::new(move |sh| {
                    require(&[&C_COMPILER, &NODE, &CHROMIUM])?;
                    site::build(sh)?;
                    build_server()?;
                    let bench = browser::script(sh, "bench")?;
                    Ok(bench
                        .env(
                            "FLOTILLA_PROGRAM",
                            env::current_exe()?.with_file_name("../release/flotilla"),
                        )
                        .env("BENCH_MINUTES", minutes.to_string())
                        .arg("--")
                        .args(grep)
                        .run()?)
                })
            }
            None => Box::new(bench),
            other => return delegate("flotilla-bench", "release", other, args),
        },
        "play" => {
            progress::set_verbose(args.contains(["-v", "--verbose"]));
            let options = play::Options {
                port: args.opt_value_from_str("--port")?,
                open: !args.contains("--no-open"),
                fast: args.contains("--fast"),
            };
            if args.contains("--real") {
                Box::new(move |sh| {
                    require(&[&C_COMPILER, &NODE])?;
                    play::run_real(sh, &options)
                })
            } else {
                Box::new(move |sh| {
                    require(&[&NODE])?;
                    play::run(sh, &options)
                })
            }
        }
        "test" => {
            progress::set_verbose(args.contains(["-v", "--verbose"]));
            let plan = Plan::parse(&mut args)?;
            Box::new(move |sh| test::run(sh, &plan))
        }
        "packages" => Box::new(|sh| {
            system::print_missing(sh, &Plan::all().needs());
            Ok(())
        }),
        "build" => {
            let build = if args.contains("--if-changed") {
                site::build_if_changed
            } else {
                site::build
            };
            Box::new(move |sh| {
                require(&[&NODE])?;
                build(sh)
            })
        }
        "address" => {
            let site: Option<String> = args.opt_value_from_str("--site")?;
            let repository: Option<String> = args.opt_free_from_str()?;
            match repository {
                Some(flag) if flag == "-h" || flag == "--help" => Box::new(help),
                Some(to) => Box::new(move |sh| address::run(sh, &to, site.as_deref())),
                None => bail!("name the repository, as in https://github.com/OWNER/NAME"),
            }
        }
        "fuzz" => {
            let seconds: u32 = args.opt_value_from_str("--seconds")?.unwrap_or(30);
            let target: Option<String> = args.opt_free_from_str()?;
            Box::new(move |sh| fuzz(sh, target, seconds))
        }
        "upgrade" => Box::new(upgrade::run),
        "interface" => {
            let only: Option<String> = args.opt_value_from_str("--against")?;
            Box::new(move |sh| interface::run(sh, only.as_deref()))
        }
        "package" => Box::new(|sh| {
            require(&[&C_COMPILER, &NODE])?;
            package::run(sh)
        }),
        "windows" => Box::new(|sh| {
            require(&[&C_COMPILER, &MINGW, &WINE, &MICROMAMBA])?;
            windows::run(sh)
        }),
        "bless" => Box::new(bless),
        "shots" => Box::new(|sh| {
            require(&[&NODE, &CHROMIUM])?;
            site::build(sh)?;
            Ok(browser::script(sh, "shots")?.run()?)
        }),
        "" | "help" => Box::new(help),
        unknown => bail!("there is no command `{unknown}`; `cargo xtask help` lists them"),
    };

    let task = if args.contains(["-h", "--help"]) {
        Box::new(help)
    } else {
        task
    };
    let rest = args.finish();
    ensure!(
        rest.is_empty(),
        "`{command}` does not take {rest:?}; see `cargo xtask help`"
    );
    task(&project_shell()?)
}

fn project_shell() -> Result<Shell> {
    let sh = Shell::new()?;
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent();
    sh.change_dir(root.context("xtask is a folder of the project")?);
    Ok(sh)
}

fn require(needs: &[&Need]) -> Result<()> {
    system::require(&Shell::new()?, needs)
}

fn require_for_server_bench() -> Result<()> {
    let has = |word| env::args().any(|arg| arg == word);
    require(&[&REDIS])?;
    if has("--work") || has("single-redis") || has("replicated-redis") {
        return Ok(());
    }
    if !has("--against") {
        require(&[&ETCD])?;
    }
    // One load runs jobs of BullMQ, which is installed with the Redis clients.
    require(&[&NODE, &system::PYTHON])?;
    install::redis_clients(&project_shell()?)
}

/// Builds the optimized server, for the benchmarks and soak tests that start it.
fn build_server() -> Result<()> {
    require(&[&C_COMPILER])?;
    let build = ["build", "--release", "--locked", "--package", "flotilla"];
    let status = Command::new("cargo").args(build).status()?;
    ensure!(status.success(), "the server does not compile");
    Ok(())
}

/// Runs another program of the workspace in the caller's directory, and ends with its exit code.
fn delegate(package: &str, profile: &str, command: Option<String>, args: Arguments) -> Result<()> {
    require(&[&C_COMPILER])?;
    let needs_raft_rs = command.as_deref() == Some("consensus");
    if needs_raft_rs {
        require(&[&PROTOC])?;
    }

    let status = Command::new("cargo")
        .args(["run", "--locked", "--profile", profile])
        .args(needs_raft_rs.then_some(RAFT_RS))
        .args(["--package", package, "--"])
        .args(command)
        .args(args.finish())
        // This makes the program suggest `cargo xtask` commands, and link to the local playground.
        .env("FLOTILLA_XTASK", "1")
        .status()?;
    exit(status.code().unwrap_or(1))
}

fn help(_: &Shell) -> Result<()> {
    print!("{USAGE}");
    Ok(())
}

/// Runs the default benchmarks. It builds first, so that the figures follow each other.
fn bench(sh: &Shell) -> Result<()> {
    require(&[&C_COMPILER, &NODE, &CHROMIUM, &REDIS, &PROTOC])?;
    site::build(sh)?;
    build_server()?;
    let page = browser::script(sh, "bench")?;
    let steps = ["test", "--locked", "-p", "flotilla", "--test", "steps"];
    let counted = cmd!(sh, "cargo {steps...} -- --nocapture").read()?;
    for part in [&["consensus"][..], &["simulation"], &["server", "--work"]] {
        cmd!(
            sh,
            "cargo run --release --locked -p flotilla-bench {RAFT_RS} -- {part...}"
        )
        .run()?;
    }
    let allocations = counted.lines().find(|line| line.contains("allocations"));
    println!(
        "\n{}",
        allocations.context("the test `steps` counts allocations")?
    );
    Ok(page.args(["--", "--grep=size of the core|seeking"]).run()?)
}

/// Records the tests' expected results and the generated parts of the manual again.
fn bless(sh: &Shell) -> Result<()> {
    let tests = ["--test", "all", "--lib"];
    let modules = [
        "golden::",
        "consensus::",
        "documents::",
        "mutants::",
        "quotations::",
    ];
    cmd!(sh, "cargo test --locked {tests...} -- {modules...}")
        .env("UPDATE_EXPECT", "1")
        .env("UPDATE_GOLDENFILES", "1")
        .run()?;
    eprintln!("\nRead each change before you commit it, and record only what you can explain:");
    Ok(cmd!(sh, "git status --short").run()?)
}

/// Gives generated input to the targets, starting from what their last run found.
fn fuzz(sh: &Shell, target: Option<String>, seconds: u32) -> Result<()> {
    install::cargo_fuzz(sh)?;
    let targets = match target {
        Some(target) => target,
        None => cmd!(sh, "cargo fuzz list").read()?,
    };
    for target in targets.lines() {
        let corpus = format!("fuzz/corpus/{target}");
        let generated_corpus = format!("fuzz/target/corpus/{target}");
        sh.create_dir(&generated_corpus)?;
        let limits = ["-max_len=16384", "-timeout=10"];
        // Stable Rust has no sanitizers, and the core has no unsafe code that they could check.
        cmd!(
            sh,
            "cargo fuzz run --sanitizer none {target} {generated_corpus} {corpus} -- {limits...}"
        )
        .arg(format!("-max_total_time={seconds}"))
        .env("RUSTC_BOOTSTRAP", "1")
        // Lua checks its own invariants, and each call of its interface.
        .env("CFLAGS", "-DLUA_USE_APICHECK -Dlua_assert=assert")
        .run()
        .with_context(|| format!("move the input from fuzz/artifacts to {corpus} as a test"))?;
    }
    Ok(())
}
