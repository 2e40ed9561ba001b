//! Followers answer reads, and a silent connection to one is replaced.

use crate::common::{ask, number, restart, three, wait_for_keys, write};
use anyhow::{Result, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{free_ports, wait_for};
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;

#[test]
fn a_stale_read_sees_the_writes_of_its_connection_and_needs_no_leader() -> Result<()> {
    let (mut cluster, _place) = three(&["reads=stale"])?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    let mut client = cluster.client(follower)?;

    for number in 1..=50 {
        assert_eq!(client.ask(&["INCR", "counter"])?, Reply::Integer(number));
        assert_eq!(
            client.ask(&["GET", "counter"])?,
            Reply::Bulk(number.to_string().into())
        );
    }
    cluster.wait_until_whole()?;
    assert_eq!(ask(&cluster, follower, "GET counter")?, "50");

    cluster
        .nodes()
        .filter(|node| *node != follower)
        .try_for_each(|node| cluster.kill(node))?;
    assert_eq!(ask(&cluster, follower, "GET counter")?, "50");
    Ok(())
}

#[test]
fn a_follower_answers_reads_from_its_own_data() -> Result<()> {
    for reads in ["reads=quorum", "reads=lease", "reads=stale"] {
        let (cluster, _place) = three(&[reads])?;
        let follower = cluster.wait_for_leader()? % 3 + 1;
        for value in 1..=20 {
            assert_eq!(
                ask(&cluster, follower % 3 + 1, "INCR counter")?,
                value.to_string()
            );
            let found = ask(&cluster, follower, "GET counter")?;
            ensure!(
                found == value.to_string() || reads == "reads=stale",
                "{reads}: {found} after {value}"
            );
        }
        // On a busy machine, some go to the leader.
        wait_for("a read at the follower", || {
            ask(&cluster, follower, "GET counter").ok()?;
            number(&cluster, follower, "reads_answered")
                .ok()
                .filter(|reads| *reads > 0)
        })?;
    }
    Ok(())
}

#[test]
fn a_key_that_only_a_follower_reads_is_not_evicted() -> Result<()> {
    let (cluster, _place) = three(&[
        "reads=stale",
        "cache.policy=lru",
        "cache.capacity_bytes=1024",
        "digest.keys_per_entry=1",
    ])?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    assert_eq!(ask(&cluster, follower, "MSET hot 1 cold 1")?, "OK");
    cluster.wait_until_whole()?;

    for number in 0..150 {
        assert_eq!(ask(&cluster, follower, "GET hot")?, "1");
        write(&cluster, follower, &format!("other-{number}-"), 1)?;
    }

    cluster.wait_until_whole()?;
    assert_eq!(ask(&cluster, follower, "MGET hot cold")?, "1 (nil)");
    Ok(())
}

/// Passes connections on to a port. When `epoch` grows, the earlier ones stay open and carry
/// nothing more.
fn proxy(listener: TcpListener, to: u16, epoch: Arc<AtomicU32>) -> io::Result<()> {
    for client in listener.incoming() {
        let client = client?;
        let Ok(server) = TcpStream::connect((Ipv4Addr::LOCALHOST, to)) else {
            continue;
        };
        let own = epoch.load(Ordering::Relaxed);
        for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
            let epoch = Arc::clone(&epoch);
            let mut bytes = [0; 4_096];
            thread::spawn(move || -> io::Result<()> {
                while let read @ 1.. = from.read(&mut bytes)? {
                    if epoch.load(Ordering::Relaxed) == own {
                        to.write_all(&bytes[..read])?;
                    }
                }
                Ok(())
            });
        }
    }
    Ok(())
}

#[test]
fn a_silent_connection_is_replaced() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let port = free_ports(1)[0];
    let epoch = Arc::new(AtomicU32::new(0));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    let to = cluster.peer_port(3);
    let shared = Arc::clone(&epoch);
    thread::spawn(move || proxy(listener, to, shared));

    let servers = format!(
        "servers=127.0.0.1:{},127.0.0.1:{},127.0.0.1:{port}",
        cluster.peer_port(1),
        cluster.peer_port(2)
    );
    for node in [1, 2] {
        restart(&mut cluster, node, &[&servers])?;
    }

    epoch.fetch_add(1, Ordering::Relaxed);
    ensure!(ask(&cluster, 1, "SET after 1")? == "OK");
    wait_for_keys(&cluster, 1)
}
