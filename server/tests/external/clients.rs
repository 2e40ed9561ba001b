//! The clients that people use. `cargo xtask test --all` installs them.

use crate::common::{Connection, servers, three};
use crate::programs::tools;
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::Cluster;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

fn script(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/clients")
        .join(name)
}

/// Returns what the program prints.
fn run(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| {
        format!("{command:?} can't start. Install the clients: cargo xtask test --only external")
    })?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {text}{errors}");
    Ok(text)
}

#[test]
fn redis_py() -> Result<()> {
    let (cluster, _place) = three(&[])?;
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
    let (cluster, _place) = three(&[])?;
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
    let (cluster, _place) = three(&[])?;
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
fn node_redis_caches_at_a_follower_while_the_leader_is_killed() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let leader = cluster.wait_for_leader()?;
    let mut node = Command::new("node");
    node.env("NODE_MODULES", tools().join("node/node_modules"));
    node.arg(script("node_redis_cache.mjs"));
    for follower in cluster.nodes().filter(|node| *node != leader) {
        node.arg(cluster.port(follower).to_string());
    }
    run(node.arg(cluster.process(leader)?.id().to_string())).map(drop)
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
    let (cluster, _place) = servers(1, PATIENT)?;
    with_cluster("bullmq_limits.mjs", &cluster)
}

#[test]
fn the_default_limits_lie_above_what_applications_send() -> Result<()> {
    let (cluster, _place) = three(PATIENT)?;
    with_cluster("large_uses.py", &cluster)
}

#[test]
fn redis_cli() -> Result<()> {
    let (cluster, _place) = three(&[])?;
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
    let (cluster, _place) = three(&[])?;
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

#[test]
fn redis_cli_finds_the_largest_key_and_counts_all() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    for line in [
        "MSET a 1 b 22",
        "SETRANGE large 999 x",
        "SELECT 1",
        "SET other 1 EX 1000",
        "GET other",
        "GET none",
    ] {
        client.ask(line)?;
    }

    let cli = |flag: &str| {
        let mut cli = Command::new("redis-cli");
        cli.args(["-p", &cluster.port(1).to_string(), flag])
            .args(if flag == "--stat" {
                &["-i", "0.01"][..]
            } else {
                &[]
            })
            .stdout(Stdio::piped())
            .spawn()
    };

    for (flag, bytes) in [("--bigkeys", 1_000), ("--memkeys", 200 + 1_005 * 9 / 8)] {
        let text = String::from_utf8(cli(flag)?.wait_with_output()?.stdout)?;
        ensure!(
            text.contains("Sampled 3 keys") && text.contains(&format!("has {bytes} bytes")),
            "{text}"
        );
    }

    let mut stat = cli("--stat")?;
    let row = BufReader::new(stat.stdout.take().context("piped")?)
        .lines()
        .nth(2);
    stat.kill().and_then(|()| stat.wait())?;
    let row = row.context("a row follows the heading")??;
    // Keys, memory, clients, blocked ones, requests.
    let columns = Vec::from_iter(row.split_whitespace());
    ensure!(
        columns[0] == "4"
            && columns[1].ends_with('K')
            && columns[3] == "0"
            && columns[4].parse::<u32>()? > 6,
        "{row}"
    );

    let info = client.text("INFO keyspace STATS")?;
    for field in [
        "db0:keys=3,expires=0",
        "db1:keys=1,expires=1",
        "keyspace_misses:1\r",
    ] {
        ensure!(info.contains(field) && !info.contains("# Server"), "{info}");
    }
    ensure!(
        client
            .text("INFO")?
            .starts_with("# Server\r\nredis_version:7.2.0\r\nflotilla_version:")
    );
    assert_eq!(
        client.text("CONFIG GET data* maxmemory-p*")?,
        r#"["databases" "16" "maxmemory-policy" "noeviction"]"#
    );
    Ok(())
}
