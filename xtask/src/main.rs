//! `cargo xtask COMMAND`: everything that people and continuous integration run.

mod address;
mod browser;
#[cfg(test)]
mod case_collisions;
mod comments;
mod files;
mod install;
mod job;
mod lint;
mod native;
mod package;
mod plan;
mod play;
mod process_tree;
mod progress;
mod records;
mod release;
mod runner;
mod seed;
mod server_process;
mod site;
mod stages;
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
use system::{C_COMPILER, ETCD, MICROMAMBA, MINGW, NODE, Need, PROTOC, REDIS, WINE};

const USAGE: &str = "\
Usage: cargo xtask COMMAND

Build and test:
  play            Build the playground, serve it locally and open it in a browser
    --port N        Listen on port N [default: 7878, or the next free port]
    --host ADDRESS  Listen on this address, such as 0.0.0.0 in a container [default: 127.0.0.1]
    --real          Start three real servers and print the URL of their live view.
                    --port then sets the first server's port
    --no-open       Print the URL without opening a browser
    --fast          Use only the unoptimized core, which has debug assertions, and skip the
                    optimized build that otherwise runs in the background
    --verbose       Show all compiler and tool output
  test            Run the main native tests, the WebAssembly tests and the playground's main flows.
                  A stage that has passed is skipped until its inputs change
    --force         Run the stages even if they have passed with the same inputs
    --all           Also run lints, all native tests, third-party compatibility tests and all
                    playground tests, but not `upgrade`, `package`, `windows`, `soak` or `fuzz`
    --rest          Run only the stages that --all adds
    --quick         Run all stages that need neither a browser nor a production build
    --only STAGE    Run only this stage (repeatable): fmt, clippy, doc, page-check, data,
                    consensus, servers, wasm-node, page-main, documents, native-rest, long,
                    external, sweep, wasm-long, wasm-browser, wasm-size, page-e2e
    --shard I/N     Run all stages, but only shard I of N of page-e2e
    --verbose       Show the output of passing stages too
  packages        List the missing Debian or Ubuntu packages that `test --all` needs
  build           Write a production build of the playground and the manual to dist/
    --if-changed    Skip the build if dist/ is up to date
  bless           Regenerate the expected test results and the manual's generated tables
  shots           Retake the screenshots in docs/

Simulate and analyze:
  run FILE        Simulate a scenario file and print its events
  summary FILE    List the incidents in a recording or a scenario
  compare FILE    Compare two variants of a scenario or a recorded incident
  sweep           Run randomized simulations until an invariant is violated, then shrink that run
  mutants         Verify that the invariants catch each injected bug
  long            Run one cluster for days of simulated time
  inspect DIR     Show the contents of a server's data directory, without modifying it
  check-history FILE
                  Check whether a history from any key-value store is linearizable
  logs FILE       Analyze Raft logs: whether they can occur, who can win, and which entries are safe
  grade EXERCISE DIR
                  Grade students' submissions by replaying them
  test-raft -- PROGRAM
                  Test your own Raft under injected faults, and shrink its first failure

Prepare a release:
  soak            Kill, pause and wipe real servers under load, and verify every reply
    --lasting       Inject persistent faults, such as a hung disk
  fuzz [TARGET]   Fuzz one of the targets in fuzz/fuzz_targets [default: all]
    --seconds N     Duration per target [default: 30]
  upgrade         Test an upgrade from each earlier release under load
  package         Build the server's crates and the npm tarball, install them outside the checkout,
                  and test them and the manual's library examples
    --only PART     Build and test only this part: server, npm, or git (the Rust git dependency)
  windows         Cross-compile the server and the tools on Linux, and test them under Wine
  address REPOSITORY
                  Set the project's repository URL, such as https://github.com/OWNER/NAME
    --site URL      The URL of the published site [default: the repository's GitHub Pages]

Benchmark:
  bench           Measure the cost of a write, the simulator and the playground
  bench consensus Compare the Raft core with raft-rs
  bench reads     Compare the read modes
  bench simulation
                  Measure simulation speed, natively and in WebAssembly
  bench hit-ratio Compare the hit ratios of the eviction policies
  bench server    Compare a three-server cluster with etcd and Redis
    --work          Measure only CPU time, message counts and failover time
    --against PROGRAM
                    Run only the workloads, alternating with another server binary or with `redis`
    --against unrecorded
                    Compare servers with recording enabled and disabled
    --against single-redis
                    Compare a single server with a single Redis, without pipelining
    --against replicated-redis
                    Measure the disk's limit, and compare with Valkey 9.1 (two replicas, WAITAOF)
    --only TEXT     With --against, run only the workloads whose name contains TEXT
  bench scale     Compare with Redis at one million and ten million keys (needs 16 GB of memory)
  bench stalls    Measure write latency during snapshots and with large values (needs Valkey)
    --against PATH  Also benchmark another server binary
    --with NAME=VALUE
                    Also benchmark this build with a setting (repeatable)
    --rounds N      Runs of 5 s for each server [default: 5]
  bench catch-up  Measure how fast an empty server catches up over a slow link, under write load
    --megabytes N   Dataset size [default: 100]
    --mbits LIST    Link bandwidths in Mbit/s [default: 8,50]
    --round-trips LIST
                    Round-trip times in milliseconds [default: 0,100]
    --writes N      Writes of 10 kB per second [default: 10]
  bench overload  Count successes, errors and lost writes under network, CPU or disk overload
    --loads LIST    Workloads [default: requests,replies,mixed-jobs,scripts,replies-and-cheap,
                    one-slow-script]
                    Also available: scripts-and-cheap, bursts, disk-stalls, slow-disks
    --clients LIST  Client counts [default: 3,30,100]
    --at LIST       The server that the clients connect to [default: leader,follower]
    --seconds N     Duration of each run [default: 10]
    --turns N       Loop iterations in each slow script [default: 10000000]
    --kill          Kill the leader halfway through each run
    --program PATH  Benchmark another server binary
  bench memory    Compare the memory per key with Valkey, for strings and small collections
    --keys N        Number of keys [default: 400000]
    --program PATH  Benchmark another server binary
  bench commands  Compare the CPU time of every family of commands with Valkey
    --sizes LIST    Members in each collection [default: 10,1000]
    --load COMMANDS Run this load instead of the built-in ones (repeatable)
    --program PATH  Benchmark another server binary
  bench types     Compare the memory and the stalls of large collections with Redis
    --members N     Collection size [default: both 100000 and 1000000]
  bench trace [FILE]
                  Replay a cache trace, or a read-mostly workload, on real servers and Redis
  bench page      Measure the playground in a browser
    --minutes N     How long to track its memory usage [default: 1]
    --only NAME     Run only the benchmarks whose title contains NAME

The simulation and analysis commands, `soak` and `bench hit-ratio` list their options with --help.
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
            Some(benchmark)
                if ["catch-up", "commands", "memory", "overload"].contains(&&*benchmark) =>
            {
                require(&[&C_COMPILER])?;
                build_server()?;
                return delegate("flotilla-bench", "release", Some(benchmark), args);
            }
            Some(benchmark) if ["scale", "stalls", "trace", "types"].contains(&&*benchmark) => {
                require(&[&C_COMPILER, &REDIS])?;
                build_server()?;
                return delegate("flotilla-bench", "release", Some(benchmark), args);
            }
            Some(benchmark) if benchmark == "page" => {
                let minutes: u32 = args.opt_value_from_str("--minutes")?.unwrap_or(1);
                let only: Option<String> = args.opt_value_from_str("--only")?;
                let grep = only.map(|name| format!("--grep={name}"));
                Box::new(move |sh| {
                    require(&[&C_COMPILER, &NODE])?;
                    site::build(sh)?;
                    build_server()?;
                    let bench = browser::script(sh, "bench")?;
                    Ok(bench
                        .env(
                            "FLOTILLA_PROGRAM",
                            files::cargo_target()?.join("release/flotilla"),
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
                host: args.opt_value_from_str("--host")?,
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
            let plan = Plan::all();
            system::print_missing(sh, &plan.needs(&Vec::from_iter(plan.stages())));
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
        "package" => {
            let only: Option<String> = args.opt_value_from_str("--only")?;
            Box::new(move |sh| {
                require(&[&C_COMPILER, &NODE])?;
                package::run(sh, only.as_deref())
            })
        }
        "windows" => Box::new(|sh| {
            require(&[&C_COMPILER, &MINGW, &WINE, &MICROMAMBA])?;
            windows::run(sh)
        }),
        "bless" => Box::new(bless),
        "shots" => Box::new(|sh| {
            require(&[&NODE])?;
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
    sh.change_dir(root.context("xtask is a directory in the project")?);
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
    require(&[&C_COMPILER, &NODE, &REDIS, &PROTOC])?;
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
    let tests = ["--test=all", "--test=transcripts", "--lib"];
    let modules = [
        "golden::",
        "every_script_names_its_source",
        "documents::",
        "every_injected_bug_fails_its_recorded_check",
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
