//! Dashboards and alerting rules refer to metrics by name, so released names must stay.

use super::release;
use crate::common::{ask, unstarted};
use crate::monitoring::get;
use anyhow::{Context, Result};
use flotilla_soak::cluster::{free_ports, wait_for};
use std::collections::BTreeSet;
use std::fs;

/// Lists each metric of a scrape as `NAME TYPE`, and each of its labels as `NAME{LABEL}`.
fn names(scrape: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for line in scrape.lines() {
        if let Some(name_and_type) = line.strip_prefix("# TYPE ") {
            names.insert(name_and_type.to_owned());
        } else if let Some((name, labels)) = line.split_once('{') {
            let labels = labels.split(',').filter_map(|pair| pair.split_once('='));
            names.extend(labels.map(|(label, _)| format!("{name}{{{label}}}")));
        }
    }
    names
}

#[test]
fn every_metric_keeps_its_name_type_and_labels() -> Result<()> {
    let (mut cluster, _place) = unstarted(2, &[])?;
    let ports = free_ports(2);
    for (node, port) in cluster.nodes().zip(&ports) {
        cluster.start_with(node, &["--set", &format!("http=127.0.0.1:{port}")])?;
    }
    let leader = cluster.wait_for_leader()?;
    ask(&cluster, leader, "SET color blue")?;

    // Some series exist only on the leader, which may change, so both servers are scraped.
    let mut released = String::new();
    for version in ["0.7.0", "0.8.0", "0.9.0", "0.10.0"] {
        released += &fs::read_to_string(release(version).join("metrics.txt"))?;
    }
    let mut missing = BTreeSet::from_iter(released.lines());
    wait_for("the released metrics", || {
        for port in &ports {
            let found = names(&get(*port, "/metrics").ok()?);
            missing.retain(|name| !found.contains(*name));
        }
        missing.is_empty().then_some(())
    })
    .with_context(|| format!("no server exports {missing:?}"))
}
