use super::{Client, SHORT_LOG, skip_entries, wait_for_blocked};
use crate::common::{ask, number, servers, three};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::wait_for;
use std::collections::BTreeSet;
use std::net::Shutdown;
use std::thread;

#[test]
fn waiting_writes_nothing_to_the_log_and_one_element_one_attempt() -> Result<()> {
    let (cluster, _place) = three(&["cache.session_timeout=3600s"])?;
    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    let entries = || number(&cluster, leader, "raft_applied");
    for node in cluster.nodes() {
        ensure!(ask(&cluster, node, "SET opens-a-session 1")? == "OK");
    }
    let before = entries()?;
    let term = number(&cluster, leader, "raft_term")?;

    let mut idle = Vec::new();
    for _ in 0..50 {
        idle.push(Client::to(cluster.port(follower))?);
        idle.last_mut()
            .expect("it was added")
            .send("BLPOP jobs 0")?;
        wait_for_blocked(cluster.port(follower), idle.len())?;
    }

    for node in cluster.nodes().flat_map(|node| [node; 5]) {
        assert_eq!(ask(&cluster, node, "BRPOP a b 0.01")?, "(nil)");
        assert_eq!(ask(&cluster, node, "XREAD BLOCK 10 STREAMS s $")?, "(nil)");
    }
    for (job, oldest) in idle.iter_mut().take(3).enumerate() {
        assert_eq!(ask(&cluster, leader, &format!("RPUSH jobs {job}"))?, "1");
        assert_eq!(oldest.receive()?, format!("[jobs {job}]"));
    }
    wait_for_blocked(cluster.port(follower), 47)?;

    // On a busy machine, an election adds its entry and repeats a request.
    let elections = number(&cluster, leader, "raft_term")? - term;
    let written = entries()? - before;
    ensure!(
        (6..=6 + 2 * elections).contains(&written),
        "{written} entries"
    );
    assert_eq!(
        ask(&cluster, follower, "SLOWLOG GET -1")?
            .matches("BLPOP")
            .count(),
        0
    );
    Ok(())
}

#[test]
fn a_wait_ends_with_its_client_and_by_an_operator() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["cache.batch_operations=10000"])?;
    let port = cluster.port(1);
    let blocked = |behind: &str| -> Result<(Client, String)> {
        let mut client = Client::to(port)?;
        let id = client.ask("CLIENT ID")?;
        client.send(&format!("BLPOP jobs 0{behind}"))?;
        wait_for_blocked(port, 1).map(|()| (client, id))
    };

    let (mut client, _) = blocked(&"; PING".repeat(20_000))?;
    client.socket.shutdown(Shutdown::Write)?;
    assert_eq!(client.receive()?, "closed");
    drop(blocked("")?);
    wait_for_blocked(port, 0)?;

    for (command, reply) in [
        ("KILL ID #", "closed"),
        ("UNBLOCK #", "nil"),
        ("UNBLOCK # ERROR", "UNBLOCKED"),
    ] {
        let (mut client, id) = blocked("")?;
        assert!(ask(&cluster, 1, &format!("CLIENT LIST ID {id}"))?.contains(" flags=b "));
        assert_eq!(
            ask(
                &cluster,
                1,
                &format!("CLIENT {}", command.replace('#', &id))
            )?,
            "1"
        );
        assert!(client.receive()?.contains(reply), "{command}");
        assert_eq!(ask(&cluster, 1, &format!("CLIENT UNBLOCK {id}"))?, "0");
    }

    for command in ["BLPOP", "UNSUBSCRIBE"] {
        let refused = ask(&cluster, 1, &format!("{command}{} 0", " k".repeat(10_001)))?;
        assert!(refused.contains("at most 10000"), "{refused}");
    }
    assert_eq!(ask(&cluster, 1, "RPUSH jobs 1")?, "1");
    assert_eq!(ask(&cluster, 1, "LPOP jobs")?, "1");

    let (mut client, _) = blocked("")?;
    cluster.stop(1)?;
    assert_eq!(client.receive()?, "closed");
    Ok(())
}

#[test]
fn a_pop_that_waits_for_a_leader_is_withdrawn_when_its_client_leaves() -> Result<()> {
    let (mut cluster, _place) = three(&["request_timeout=60s"])?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    assert_eq!(ask(&cluster, follower, "RPUSH jobs 1")?, "1");
    cluster.wait_until_whole()?;
    let others = Vec::from_iter(cluster.nodes().filter(|node| *node != follower));
    others.iter().try_for_each(|node| cluster.kill(*node))?;
    let mut client = Client::to(cluster.port(follower))?;
    client.send("BLPOP jobs 0")?;
    wait_for_blocked(cluster.port(follower), 1)?;
    client.socket.shutdown(Shutdown::Write)?;
    others.iter().try_for_each(|node| cluster.start(*node))?;
    assert_eq!(client.receive()?, "closed");
    assert_eq!(ask(&cluster, follower, "LLEN jobs")?, "1");
    Ok(())
}

#[test]
fn an_element_that_comes_by_a_snapshot_ends_a_wait() -> Result<()> {
    let (mut cluster, _place) = three(&SHORT_LOG)?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    let mut client = Client::to(cluster.port(follower))?;
    // After the first wait, the server has been in touch with the leader.
    assert_eq!(client.ask("BLPOP jobs 0.01; BLPOP jobs 0")?, "nil");
    wait_for_blocked(cluster.port(follower), 1)?;
    skip_entries(&mut cluster, follower, "RPUSH jobs 1")?;
    assert_eq!(client.receive()?, "[jobs 1]");
    cluster.wait_for_log(follower, "installed the leader's snapshot")
}

#[test]
fn each_element_goes_to_one_client_while_leaders_change() -> Result<()> {
    const JOBS: usize = 300;
    let (mut cluster, _place) = three(&["request_timeout=60s"])?;
    let work = |port: u16| -> Result<Vec<String>> {
        let mut client = Client::to(port)?;
        let mut taken = Vec::new();
        loop {
            match client.ask("BLMOVE jobs done LEFT RIGHT 0")? {
                end if end == "end" => return Ok(taken),
                job => taken.push(job),
            }
        }
    };

    let ports = cluster.ports().repeat(2);
    let workers = Vec::from_iter(
        ports
            .iter()
            .copied()
            .map(|port| thread::spawn(move || work(port))),
    );

    for round in 0..3 {
        let leader = cluster.wait_for_leader()?;
        let mut producer = Client::to(cluster.port(leader % 3 + 1))?;
        for job in round * JOBS / 3..(round + 1) * JOBS / 3 {
            producer.ask(&format!("RPUSH jobs {job}"))?.parse::<u64>()?;
            if job % (JOBS / 3) == JOBS / 6 {
                cluster.signal(leader, "STOP")?;
            }
        }
        cluster.signal(leader, "CONT")?;
        wait_for("the former leader to follow", || {
            cluster.leader().filter(|node| *node != leader)
        })?;
    }

    Client::to(ports[0])?.ask(&format!("RPUSH jobs{}", " end".repeat(ports.len())))?;
    let mut taken = Vec::new();
    for worker in workers {
        taken.extend(worker.join().expect("no worker panics")?);
    }

    assert_eq!(taken.len(), JOBS);
    let expected = BTreeSet::from_iter((0..JOBS).map(|job| job.to_string()));
    assert_eq!(BTreeSet::from_iter(taken), expected);
    assert_eq!(
        ask(&cluster, 1, "LLEN done")?,
        (JOBS + ports.len()).to_string()
    );
    Ok(())
}
