//! Metrics, probes, alerts and the log.

use crate::common::{ask, fill, operate, servers, three, unstarted, wait_for_status};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{free_ports, wait_for};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::MetadataExt;
use std::process::Command;

pub fn get(port: u16, path: &str) -> Result<String> {
    let mut socket = TcpStream::connect(("127.0.0.1", port))?;
    let mut text = String::new();
    write!(socket, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
    socket.read_to_string(&mut text)?;
    Ok(text)
}

#[test]
fn a_server_without_a_majority_is_alive_and_not_ready_and_says_so_everywhere() -> Result<()> {
    let (mut cluster, _place) = three(&["log_format=json"])?;
    let port = free_ports(1)[0];
    let says = |path, words: &str| {
        wait_for(words, || {
            get(port, path).ok().filter(|text| text.contains(words))
        })
    };
    cluster.stop(1)?;
    cluster.start_with(1, &["--set", &format!("http=:{port}")])?;
    says("/readyz", "200 OK")?;
    operate(&cluster, 1, "transfer 1")?;
    cluster.signal(1, "HUP")?;
    ask(&cluster, 1, "GET absent")?;
    let metrics = says("/metrics", "flotilla_role{role=\"leader\"} 1")?;
    for line in [
        "flotilla_keyspace_misses_total 1",
        "flotilla_commands_total{command=\"get\"} 1",
        "flotilla_voters 3",
        "flotilla_follower_behind_entries{follower=\"n2\"}",
    ] {
        ensure!(metrics.contains(line), "no {line} in {metrics}");
    }
    for file in [
        include_str!("../../../deploy/prometheus/alerts.yml"),
        include_str!("../../../deploy/grafana/dashboard.json"),
    ] {
        let names = Vec::from_iter(
            file.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
                .filter(|word| word.starts_with("flotilla_")),
        );
        let missing = names.iter().find(|name| {
            ![' ', '{']
                .iter()
                .any(|end| metrics.contains(&format!("{name}{end}")))
        });
        ensure!(
            !names.is_empty() && missing.is_none(),
            "there is no metric {missing:?}"
        );
    }

    cluster.kill(2)?;
    cluster.kill(3)?;
    says("/readyz", "503 Service Unavailable")?;
    says("/readyz", "it has no leader")?;
    says("/livez", "200 OK")?;
    says(
        "/metrics",
        "flotilla_alert{alert=\"no-leader\",severity=\"critical\"} 1",
    )?;
    let status = operate(&cluster, 1, "status")?;
    ensure!(status.contains("n1, critical: no leader for"), "{status}");
    cluster.start(2)?;
    says("/readyz", "200 OK")?;
    cluster.wait_for_log(1, r#"resolved","node":"n1","alert":"no-leader"#)?;
    let log = cluster.log(1)?;
    let lines = log
        .lines()
        .map(serde_json::from_str)
        .collect::<Result<Vec<serde_json::Value>, _>>()?;
    ensure!(
        lines
            .iter()
            .any(|line| line["alert"] == "no-leader" && line["level"] == "ERROR"),
        "{log}"
    );
    for line in &lines {
        ensure!(line["node"] == "n1" && line["event"].is_string(), "{line}");
    }
    ensure!(lines.iter().any(|line| line["event"] == "alert-resolved"));
    ensure!(!log.contains("NodeId") && !log.contains("@t"), "{log}");
    Ok(())
}

#[test]
fn all_servers_stay_ready_during_a_long_script_and_beside_idle_connections() -> Result<()> {
    let (mut cluster, _place) = unstarted(3, &["cache.work_units=1000000000"])?;
    let ports = free_ports(3);
    for (node, port) in cluster.nodes().zip(&ports) {
        cluster.start_with(node, &["--set", &format!("http=127.0.0.1:{port}")])?;
    }
    let is_ready =
        |port: &u16| get(*port, "/readyz").is_ok_and(|response| response.contains("200 OK"));
    wait_for("readiness", || ports.iter().all(is_ready).then_some(()))?;
    let leader = cluster.wait_for_leader()?;
    let idle = (0..40).map(|_| TcpStream::connect(("127.0.0.1", ports[leader - 1])));
    let _idle = idle.collect::<Result<Vec<_>, _>>()?;

    let script = "while true do end";
    let mut client = cluster.client(leader)?;
    client.ask(&["SCRIPT", "LOAD", script])?;
    let running = std::thread::spawn(move || client.ask(&["EVAL_RO", script, "0"]));
    // Each INFO that the busy leader leaves unanswered takes a second.
    let is_busy = || cluster.info(leader, "raft_role").is_none();
    wait_for("the script", || is_busy().then_some(()))?;
    ensure!(is_ready(&ports[leader - 1]) && !running.is_finished());

    // The followers need some seconds to give up a silent leader.
    for _ in 0..3 {
        is_busy();
        ensure!(ports.iter().all(is_ready));
    }
    Ok(())
}

#[test]
fn the_bound_in_force_is_shown_and_a_full_cache_is_reported() -> Result<()> {
    let (cluster, _place) = servers(1, &["cache.capacity_bytes=64mb", "cache.policy=s3-fifo"])?;
    let says = |words| {
        cluster.wait_for_log(1, words)?;
        wait_for_status(&cluster, 1, words)
    };
    let set = |setting| {
        ask(&cluster, 1, &format!("CONFIG SET {setting}")).map(|reply| assert_eq!(reply, "OK"))
    };
    let bound = || {
        ["memory_bound_setting", "memory_bound_human"]
            .map(|name| cluster.info(1, name).unwrap_or_default())
    };
    says(
        "at most 64 MiB (cache.capacity_bytes), and at that limit the policy s3-fifo may evict any key",
    )?;
    set("maxmemory 4gb")?;
    says("`maxmemory` is 4 GiB, but `cache.capacity_bytes` limits keys and values to 64 MiB")?;
    assert_eq!(bound(), ["cache.capacity_bytes", "64.00M"]);
    set("maxmemory 2mb maxmemory-policy noeviction")?;
    let status =
        says("at most 2 MiB (maxmemory), and at that limit the policy noeviction refuses writes")?;
    ensure!(
        !status.contains("cache-nearly-full") && !status.contains("Warning"),
        "{status}"
    );
    assert_eq!(bound(), ["maxmemory", "2.00M"]);

    let mut client = cluster.client(1)?;
    let page = "x".repeat(1_000);
    fill(&mut client, 0..1_480, &page)?;
    says("a full one refuses writes with OOM")?;
    ensure!(!cluster.log(1)?.contains("eviction started"));
    set("maxmemory-policy lru")?;
    fill(&mut client, 2_000..2_500, &page)?;
    cluster.wait_for_log(1, "eviction started")?;
    cluster.wait_for_log(1, "resolved node=n1 alert=cache-nearly-full")?;
    ensure!(!cluster.log(1)?.contains("queue-evicted"));
    ask(&cluster, 1, "RPUSH jobs one")?;
    fill(&mut client, 3_000..5_000, &page)?;
    says("has evicted one list or stream without an expiry")?;
    assert_eq!(cluster.log(1)?.matches("eviction started").count(), 1);
    Ok(())
}

#[test]
fn the_read_mode_is_reported_and_reads_are_counted_by_path() -> Result<()> {
    let port = free_ports(1)[0];
    let (cluster, _place) = servers(1, &["reads=stale", &format!("http=127.0.0.1:{port}")])?;

    assert_eq!(ask(&cluster, 1, "CONFIG GET reads")?, "reads stale");
    assert_eq!(cluster.info(1, "read_mode").as_deref(), Some("stale"));
    ask(&cluster, 1, "GET absent")?;
    let metrics = get(port, "/metrics")?;
    ensure!(metrics.contains("{path=\"stale\"} 1\n"), "{metrics}");
    Ok(())
}

#[test]
fn lines_have_priorities_only_if_standard_error_is_the_journal() -> Result<()> {
    let place = tempfile::tempdir()?;
    let path = place.path().join("journal");
    for (inode_offset, start) in [(0, "<3>error: "), (1, "error: ")] {
        let journal = File::create(&path)?;
        let stat = journal.metadata()?;
        let stream = format!("{}:{}", stat.dev(), stat.ino() + inode_offset);
        Command::new(env!("CARGO_BIN_EXE_flotilla"))
            .args(["serve", "--set", "reads=never"])
            .env("JOURNAL_STREAM", stream)
            .stderr(journal)
            .status()?;

        let text = fs::read_to_string(&path)?;
        ensure!(text.starts_with(start), "{text}");
    }
    Ok(())
}
