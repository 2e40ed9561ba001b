//! Each fault once, under load. `cargo xtask soak` repeats them for as long as wanted, and also
//! limits the time without answers: that depends on the machine, so no test does.

use crate::common::{number, unstarted};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_soak::faults::{Fault, round};
use flotilla_soak::judge::judge;
use flotilla_soak::load::{Clock, Load};
use flotilla_soak::lock::Lockers;
use flotilla_soak::relay::Relay;
use std::path::Path;

#[test]
fn nothing_acknowledged_is_lost() -> Result<()> {
    let place = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    let mut cluster = Cluster::new(program, place.path(), 3, &[])?;
    cluster.start_all()?;
    let lockers = Lockers::start(cluster.ports());
    for fault in Fault::ALL {
        println!("{}", round(&mut cluster, fault, &format!("{fault:?}"))?);
    }
    assert!(lockers.finish(&mut cluster.client(1)?)? > 0);
    Ok(())
}

/// `FLOTILLA_FLIPS` sets how many flipped bits the servers must notice.
#[test]
fn bits_that_flip_between_servers_change_no_answer_and_stop_no_server() -> Result<()> {
    let flips = std::env::var("FLOTILLA_FLIPS").map_or(Ok(40), |count| count.parse())?;
    let (mut cluster, _place) = unstarted(3, &[])?;
    let mut relays = Vec::new();
    for node in cluster.nodes() {
        let relay = Relay::listen(cluster.peer_port(node), 1)?;
        cluster.start_with(node, &["--set", &relay.setting()])?;
        relays.push(relay);
    }
    cluster.wait_until_whole()?;
    let damage = |one_in| {
        relays
            .iter()
            .for_each(|relay| relay.route_from(1).set_damage(one_in))
    };

    let load = Load::start(cluster.ports(), 6, "flips", Clock::start());
    damage(Some(30));
    let counted = |node| number(&cluster, node, "checksum_mismatches").ok();
    for flip in 1..=flips {
        wait_for("a checksum that does not match", || {
            let sum: Option<u64> = cluster.nodes().map(counted).sum();
            sum.filter(|sum| *sum >= flip)
        })?;
    }
    damage(None);

    cluster.wait_until_whole()?;
    let verdict = judge(&load.finish());
    verdict.ensure_linearizable()?;
    println!("{} answers, {} unknown", verdict.answers, verdict.unknown);
    let logs = String::from_iter(cluster.nodes().flat_map(|node| cluster.log(node)));
    ensure!(
        logs.contains("a checksum does not match") && !logs.contains("too old"),
        "{logs}"
    );
    cluster.nodes().try_for_each(|node| cluster.kill(node))
}
