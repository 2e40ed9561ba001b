//! Host names, wall clocks and disks as machines really have them. `tests/mock_system.c` supplies
//! them.

use crate::common::{ask, operate, output, program, refused, three, unstarted, wait_for_status};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

/// Returns a shell's command that loads the mock. Further variables may follow.
pub fn mock(place: &Path) -> Result<String> {
    let library = place.join("mock.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mock_system.c");
    output(
        Command::new("cc")
            .args(["-shared", "-fPIC", source, "-ldl", "-o"])
            .arg(&library),
    )?;
    Ok(format!("export LD_PRELOAD='{}'", library.display()))
}

fn start_named(cluster: &mut Cluster, node: usize, hosts: &[&str], mock: &str) -> Result<()> {
    let address = |(node, host)| format!("{host}:{}", cluster.peer_port(node));
    let servers = Vec::from_iter((1..).zip(hosts).map(address)).join(",");
    cluster.start_after(
        node,
        &format!("{mock}; set -- \"$@\" --set servers={servers}"),
    )
}

#[test]
fn servers_connect_although_each_lookup_takes_longer_than_an_attempt() -> Result<()> {
    let (mut cluster, place) = unstarted(2, &["open_to_anyone=true"])?;
    let mock = mock(place.path())? + " MOCK_LOOKUP_SECONDS=3";
    for node in cluster.nodes() {
        start_named(&mut cluster, node, &["db1.test", "db2.test"], &mock)?;
    }
    cluster.wait_until_whole()?;
    cluster.wait_for_log(1, "DNS lookup of db2.test took")
}

#[test]
fn names_with_only_ipv6_addresses_work_and_an_unknown_name_is_reported() -> Result<()> {
    let has_ipv6 = TcpListener::bind("[::1]:0").is_ok();
    if !has_ipv6 {
        eprintln!("this machine has no IPv6, so the names get IPv4 addresses");
    }

    let (mut cluster, place) = unstarted(3, &["open_to_anyone=true"])?;
    let mock = format!("{} MOCK_IPV6={}", mock(place.path())?, u8::from(has_ipv6));
    for node in [1, 2] {
        start_named(
            &mut cluster,
            node,
            &["db1.test", "db2.test", "typo.test"],
            &mock,
        )?;
    }
    cluster.wait_for_leader()?;

    let why = "can't be reached: DNS lookup failed";
    wait_for_status(&cluster, 1, why)?;
    cluster.kill(2)?;
    cluster.wait_for_log(1, "can't be reached: Connection refused")?;
    assert_eq!(cluster.log(1)?.matches(why).count(), 1);
    Ok(())
}

#[test]
fn the_second_address_of_a_name_is_tried_if_the_first_is_another_member() -> Result<()> {
    let (mut cluster, place) = unstarted(3, &["open_to_anyone=true"])?;
    let mock = mock(place.path())?;
    let hosts = ["db1.test", "db-moved.test", "db3.test"];
    let outdated = format!("peer_listen=127.0.0.2:{}", cluster.peer_port(2));
    cluster.start_with(3, &["--set", &outdated])?;
    cluster.wait_for_log(3, "serves Redis clients")?;
    for node in [1, 2] {
        start_named(&mut cluster, node, &hosts, &mock)?;
    }
    cluster.wait_for_log(3, "wants to reach n2, but this is n3")?;
    cluster.wait_for_log(1, "connected peer=n2")
}

#[test]
fn a_new_member_whose_name_the_certificate_lacks_is_refused_with_the_cause() -> Result<()> {
    let dir = tempfile::tempdir()?;
    let certs = |hosts: &[&str]| {
        output(
            program()
                .args(["certs", "--dir"])
                .arg(dir.path())
                .args(hosts),
        )
    };

    let hosts = ["db1.test", "db2.test"];
    certs(&hosts[..1])?;
    let tls = format!("tls.dir={}", dir.path().display());
    let (mut cluster, place) = unstarted(1, &[&tls, "tls.clients=false"])?;
    let mock = mock(place.path())?;
    start_named(&mut cluster, 1, &hosts[..1], &mock)?;
    cluster.wait_until_whole()?;

    cluster.grow();
    start_named(&mut cluster, 2, &hosts, &mock)?;
    let why = "the certificate lacks the name db2.test";
    cluster.wait_for_log(2, why)?;
    wait_for_status(&cluster, 1, why)?;
    refused(operate(&cluster, 1, "member add 2"), why);

    certs(&hosts)?;
    wait_for("the renewal", || {
        operate(&cluster, 1, "status")
            .ok()
            .filter(|text| !text.contains(why))
    })?;
    ensure!(operate(&cluster, 1, "member add 2")?.contains("The members are n1, n2."));
    Ok(())
}

#[test]
fn a_wall_clock_that_is_a_day_wrong_is_reported_also_if_its_server_leads() -> Result<()> {
    let (mut cluster, place) = three(&[])?;
    let mock = mock(place.path())?;
    for (seconds, leader, how) in [(86_400, 1, "ahead of"), (-86_400, 2, "behind")] {
        cluster.stop(1)?;
        cluster.start_after(1, &format!("{mock} MOCK_CLOCK_SECONDS={seconds}"))?;
        let warning = format!("n{leader}, warning: the wall clock of n1 is 24 hours {how}");
        wait_for(&warning, || {
            operate(&cluster, 3, &format!("transfer {leader}")).ok()?;
            operate(&cluster, 3, "status")
                .ok()
                .filter(|text| text.contains(&warning))
        })?;
    }
    Ok(())
}

#[test]
fn a_leader_whose_syncs_never_return_hands_over() -> Result<()> {
    let (mut cluster, place) = unstarted(3, &["request_timeout=30s"])?;
    let mock = mock(place.path())?;
    let dir = place.path().display();
    for node in cluster.nodes() {
        cluster.start_after(
            node,
            &format!("{mock} MOCK_DISK_HANGS='{dir}/hangs-{node}'"),
        )?;
    }
    cluster.wait_until_whole()?;

    let leader = cluster.wait_for_leader()?;
    let other = leader % 3 + 1;
    let switch = place.path().join(format!("hangs-{leader}"));
    fs::write(&switch, "")?;
    assert_eq!(ask(&cluster, other, "INCR writes")?, "1");
    wait_for("another leader", || {
        cluster.leader().filter(|node| *node != leader)
    })?;
    assert_eq!(ask(&cluster, other, "INCR writes")?, "2");

    let is_reported = |row: &str| {
        let cells = Vec::from_iter(row.split_whitespace());
        row.starts_with(&format!("n{leader} ")) && cells[3] == "no" && row.contains("disk-stalled")
    };
    wait_for("the alert", || {
        let status = operate(&cluster, other, "status").ok()?;
        status.lines().any(is_reported).then_some(())
    })?;
    cluster.wait_for_log(leader, "a disk write has been stalled for")?;

    fs::remove_file(switch)?;
    cluster.wait_until_whole()
}
