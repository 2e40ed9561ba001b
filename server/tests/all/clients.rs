//! The clients that people use. `cargo xtask test` installs those that are not Rust crates.

use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::Cluster;
use flotilla_soak::jobs::{self, Failure, Plan};
use redis::{Commands, ExistenceCheck, SetExpiry, SetOptions};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A cluster and its folder.
fn cluster() -> Result<(Cluster, tempfile::TempDir)> {
    let place = tempfile::tempdir()?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    let mut cluster = Cluster::new(program, place.path(), 3, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    Ok((cluster, place))
}

/// Where `cargo xtask test` installs clients.
fn tools() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools")
}

fn script(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/clients")
        .join(name)
}

/// Returns what the program prints.
fn run(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| {
        format!("{command:?} can't start. Install the clients: cargo xtask test --only native")
    })?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {text}{errors}");
    Ok(text)
}

#[test]
fn redis_py() -> Result<()> {
    let (cluster, _place) = cluster()?;
    for (node, protocol) in [(1, "2"), (2, "3"), (3, "3")] {
        let mut python = Command::new(tools().join("python/bin/python"));
        python.arg(script("redis_py.py"));
        python.args([&cluster.port(node).to_string(), protocol]);
        println!("{}", run(&mut python)?);
    }
    Ok(())
}

#[test]
fn ioredis() -> Result<()> {
    let (cluster, _place) = cluster()?;
    for node in cluster.nodes() {
        let mut script_of_node = Command::new("node");
        script_of_node.env("NODE_MODULES", tools().join("node/node_modules"));
        script_of_node.arg(script("ioredis.mjs"));
        script_of_node.arg(cluster.port(node).to_string());
        println!("{}", run(&mut script_of_node)?);
    }
    Ok(())
}

/// Runs a program of Python or Node.js with the ports of a new cluster.
fn with_all_servers(file: &str) -> Result<()> {
    let (cluster, _place) = cluster()?;
    with_cluster(file, &cluster)
}

fn with_cluster(file: &str, cluster: &Cluster) -> Result<()> {
    let python = tools().join("python/bin/python");
    let mut command = Command::new(if file.ends_with(".py") {
        python
    } else {
        "node".into()
    });
    command.env("NODE_MODULES", tools().join("node/node_modules"));
    // Celery's worker imports its file, and Python would leave a compiled copy beside it.
    command
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .arg(script(file));
    run(command.args(cluster.ports().iter().map(u16::to_string))).map(drop)
}

#[test]
fn libraries_for_locks_caches_and_rate_limits() -> Result<()> {
    with_all_servers("libraries.py")?;
    with_all_servers("libraries.mjs")
}

#[test]
fn node_redis() -> Result<()> {
    with_all_servers("node_redis.mjs")
}

#[test]
fn socket_io() -> Result<()> {
    with_all_servers("socket_io.mjs")
}

#[test]
fn celery() -> Result<()> {
    with_all_servers("celery_tasks.py")
}

#[test]
fn rq() -> Result<()> {
    with_all_servers("rq_jobs.py")
}

#[test]
fn taskiq() -> Result<()> {
    with_all_servers("taskiq_tasks.py")
}

#[test]
fn bullmq() -> Result<()> {
    with_all_servers("bullmq.mjs")
}

/// An unoptimized server on a busy machine is slow with so much data.
const PATIENT: &[&str] = &[
    "request_timeout=100s",
    "raft.election_timeout_min=1s",
    "raft.election_timeout_max=2s",
];

#[test]
fn bullmq_loses_no_job_in_a_full_cache_and_adds_a_large_flow() -> Result<()> {
    let (cluster, _place) = crate::common::servers(1, PATIENT)?;
    with_cluster("bullmq_limits.mjs", &cluster)
}

#[test]
fn the_default_limits_lie_above_what_applications_send() -> Result<()> {
    let (cluster, _place) = crate::common::three(PATIENT)?;
    with_cluster("large_uses.py", &cluster)
}

/// A short form of `cargo xtask soak --jobs`.
#[test]
fn every_acknowledged_job_is_done_while_leaders_are_killed() -> Result<()> {
    let plan = Plan {
        jobs: 600,
        failures: 2,
        failure: Failure::Kill,
    };
    let (mut cluster, _place) = cluster()?;
    let outcome = jobs::run(&mut cluster, plan)?;
    assert_eq!((outcome.acknowledged, outcome.lost), (600, 0), "{outcome}");
    Ok(())
}

#[test]
fn redis_rs() -> Result<()> {
    let (cluster, _place) = cluster()?;
    for (node, protocol) in [(1, "resp2"), (2, "resp3"), (3, "resp2")] {
        let port = cluster.port(node);
        let client = redis::Client::open(format!("redis://127.0.0.1:{port}/?protocol={protocol}"))?;
        let mut connection = client.get_connection()?;
        let () = connection.set("rs:color", "blue")?;
        assert_eq!(connection.get::<_, String>("rs:color")?, "blue");
        assert_eq!(connection.get::<_, Option<String>>("rs:missing")?, None);
        let options = SetOptions::default()
            .conditional_set(ExistenceCheck::XX)
            .with_expiration(SetExpiry::EX(100));
        let set: Option<String> = connection.set_options("rs:missing", "red", options.clone())?;
        assert_eq!(set, None);
        let set: Option<String> = connection.set_options("rs:color", "red", options)?;
        assert_eq!(set.as_deref(), Some("OK"));
        assert_eq!(connection.ttl::<_, i64>("rs:color")?, 100);
        let () = connection.del("rs:counter")?;
        assert_eq!(connection.incr::<_, _, i64>("rs:counter", 5)?, 5);
        let mut pipeline = redis::pipe();
        let pipeline = pipeline.set("rs:a", 1).ignore().incr("rs:a", 1).get("rs:a");
        assert_eq!(
            pipeline.query::<(i64, String)>(&mut connection)?,
            (2, "2".into())
        );
    }
    Ok(())
}

#[test]
fn redis_cli() -> Result<()> {
    let (cluster, _place) = cluster()?;
    let ask = |node, line: &str| {
        let mut cli = Command::new("redis-cli");
        cli.args(["-p", &cluster.port(node).to_string()]);
        run(cli.args(line.split(' ')))
    };
    assert_eq!(ask(1, "set color blue")?, "OK\n");
    assert_eq!(ask(2, "get color")?, "blue\n");
    assert_eq!(ask(3, "-3 get color")?, "blue\n");
    assert_eq!(ask(3, "-3 get missing")?, "\n");
    ensure!(ask(1, "geopos a b")?.starts_with("ERR unknown command 'geopos'"));
    ensure!(ask(1, "info")?.contains("raft_leader:n"));
    let help = ask(1, "help set")?;
    ensure!(
        help.contains("key value [NX|XX] [GET] [EX seconds|") && help.contains("Sets a value"),
        "{help}"
    );
    Ok(())
}

#[test]
fn redis_benchmark() -> Result<()> {
    let (cluster, _place) = cluster()?;
    for pipeline in ["1", "16"] {
        let mut benchmark = Command::new("redis-benchmark");
        benchmark.args([
            "-p",
            &cluster.port(1).to_string(),
            "-t",
            "ping,set,get,incr,mset",
        ]);
        benchmark.args([
            "-n", "2000", "-c", "20", "-r", "1000", "--csv", "-P", pipeline,
        ]);
        let table = run(&mut benchmark)?;
        // One line for the names, and two kinds of PING.
        assert_eq!(table.lines().count(), 7, "{table}");
        println!("{table}");
    }
    Ok(())
}
