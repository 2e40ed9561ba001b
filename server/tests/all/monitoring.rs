//! Metrics, probes, alerts and the log.

use crate::common::{ask, operate, three};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{free_ports, wait_for};
use std::io::{Read, Write};
use std::net::TcpStream;

fn get(port: u16, path: &str) -> Result<String> {
    let (mut socket, mut text) = (TcpStream::connect(("127.0.0.1", port))?, String::new());
    write!(socket, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
    socket.read_to_string(&mut text)?;
    Ok(text)
}

#[test]
fn a_server_without_a_majority_is_alive_and_not_ready_and_says_so_everywhere() -> Result<()> {
    let ((mut cluster, _place), port) = (three(&["log_format=json"])?, free_ports(1)[0]);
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

    cluster.kill(2).and(cluster.kill(3))?;
    says("/readyz", "503 Service Unavailable")
        .and(says("/readyz", "it has no leader"))
        .and(says("/livez", "200 OK"))?;
    says(
        "/metrics",
        "flotilla_alert{alert=\"no-leader\",severity=\"critical\"} 1",
    )?;
    let status = operate(&cluster, 1, "status")?;
    ensure!(
        status.contains("n1, critical: this server has had no leader"),
        "{status}"
    );
    cluster.start(2)?;
    says("/readyz", "200 OK")
        .and(cluster.wait_for_log(1, "this is over: this server has had no leader"))?;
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
    ensure!(!log.contains("NodeId") && !log.contains("@t"), "{log}");
    Ok(())
}
