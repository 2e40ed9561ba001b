//! Disk, memory and open files stay within their bounds. The settings are smaller than the
//! defaults, and so are the bounds.

use crate::common::{ask, fill, number, servers, three, write};
use anyhow::{Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, wait_for};
use flotilla_soak::usage::Usage;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::thread;

const MB: u64 = 1 << 20;

fn overwrite(mut client: Client, keys: u32, times: u32, bytes: usize) -> Result<()> {
    let value = "x".repeat(bytes);
    for number in 0..times {
        let reply = client.ask(&["SET", &(number % keys).to_string(), &value])?;
        // On a busy machine, a write may be slowed beyond its timeout.
        ensure!(
            !matches!(&reply, Reply::Error(error) if error.starts_with("ERR")),
            "{reply:?}"
        );
    }
    Ok(())
}

/// Returns the most that any server used while several clients wrote.
fn peak_under_load(cluster: &mut Cluster, keys: u32, times: u32, bytes: usize) -> Result<Usage> {
    let clients = (0..4)
        .map(|_| cluster.client(1))
        .collect::<Result<Vec<_>>>()?;
    let writers = clients
        .into_iter()
        .map(|client| thread::spawn(move || overwrite(client, keys, times, bytes)));
    let writers = writers.collect::<Vec<_>>();
    let mut most = Usage::default();
    while !writers.iter().all(|writer| writer.is_finished()) {
        most = most.max(Usage::of_all(cluster)?);
        thread::sleep(std::time::Duration::from_millis(10));
    }
    for writer in writers {
        writer.join().expect("it does not panic")?;
    }
    Ok(most)
}

#[test]
fn writers_are_slowed_so_that_the_folder_stays_small() -> Result<()> {
    let slow_snapshots = ["snapshot.piece_bytes=16384", "snapshot.sync_bytes=0"];
    let small_log = ["snapshot.log_bytes=1000000", "storage.segment_bytes=400000"];
    let (mut cluster, _place) = three(&[slow_snapshots, small_log].concat())?;
    let most = peak_under_load(&mut cluster, 40, 100, 100_000)?;
    ensure!(
        most.largest_snapshot > MB && most.folder < 5 * most.largest_snapshot + 8 * MB,
        "{most:?}"
    );
    Ok(())
}

#[test]
fn a_start_reads_a_long_log_in_parts() -> Result<()> {
    let (mut cluster, _place) = servers(
        1,
        &[
            "snapshot.log_bytes=1000000000",
            "storage.segment_bytes=4000000",
        ],
    )?;
    overwrite(cluster.client(1)?, 2, 150, 1_000_000)?;
    write(&cluster, 1, "small", 3)?;

    cluster.kill(1)?;
    cluster.start(1)?;

    assert_eq!(ask(&cluster, 1, "DBSIZE")?, "5");
    assert_eq!(ask(&cluster, 1, "STRLEN 1")?, "1000000");
    let usage = Usage::of(&mut cluster, 1)?;
    ensure!(
        usage.folder > 140 * MB && usage.peak_memory < 100 * MB,
        "{usage:?}"
    );
    Ok(())
}

#[test]
fn maxmemory_counts_what_small_keys_cost() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["maxmemory=20mb", "maxmemory-policy=s3-fifo"])?;
    let before = Usage::of(&mut cluster, 1)?.memory;
    fill(&mut cluster.client(1)?, 0..300_000, "0123456789")?;
    let counted = number(&cluster, 1, "used_memory")?;
    let grown = Usage::of(&mut cluster, 1)?.peak_memory - before;
    ensure!((19 * MB..21 * MB).contains(&counted), "{counted}");
    // The log has 8 MB in memory.
    ensure!(grown < 45 * MB, "{grown}");
    Ok(())
}

fn connect(cluster: &Cluster) -> Result<TcpStream> {
    let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, cluster.port(1)))?;
    socket.set_read_timeout(Some(PATIENCE))?;
    Ok(socket)
}

fn last_words(mut socket: TcpStream) -> Result<String> {
    let mut text = String::new();
    socket.read_to_string(&mut text)?;
    Ok(text)
}

#[test]
fn the_client_that_needs_most_memory_is_closed_first() -> Result<()> {
    let (cluster, _place) = servers(1, &["maxmemory-clients=32mb"])?;

    let mut sockets = Vec::new();
    for megabytes in [8, 20, 9] {
        let mut socket = connect(&cluster)?;
        write!(
            socket,
            "*2\r\n$4\r\nECHO\r\n${}\r\nunfinished",
            megabytes * MB
        )?;
        sockets.push(socket);
    }

    let said = last_words(sockets.remove(1))?;
    ensure!(
        said.starts_with("-ERR") && said.contains("`maxmemory-clients` allows (33554432 bytes)"),
        "{said}"
    );
    let is_left = |bytes: &u64| (17 * MB..18 * MB).contains(bytes);
    wait_for("the others to stay", || {
        number(&cluster, 1, "mem_clients_normal")
            .ok()
            .filter(is_left)
    })
    .map(drop)
}

#[test]
fn clients_that_read_no_replies_share_the_budget() -> Result<()> {
    let (mut cluster, _place) =
        servers(1, &["maxmemory-clients=32mb", "cache.found_bytes=4000000"])?;
    overwrite(cluster.client(1)?, 1, 1, 1_000_000)?;
    let mut sockets = Vec::new();
    for _ in 0..100 {
        let mut socket = connect(&cluster)?;
        socket.write_all("GET 0\r\n".repeat(100).as_bytes())?;
        sockets.push(socket);
    }
    cluster.wait_for_log(1, "maxmemory-clients")?;
    assert_eq!(ask(&cluster, 1, "STRLEN 0")?, "1000000");
    ensure!(number(&cluster, 1, "mem_clients_normal")? <= 32 * MB);
    ensure!(Usage::of(&mut cluster, 1)?.peak_memory < 200 * MB);
    Ok(())
}

/// Unlike a long value, short elements are copied into each reply.
#[test]
fn replies_count_before_more_are_built() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["maxmemory-clients=32mb", "request_timeout=100s"])?;
    let mut client = cluster.client(1)?;
    let element = "x".repeat(500);
    client.ask(&[&["RPUSH", "list"][..], &[element.as_str(); 10_000]].concat())?;
    let sockets = (0..80).map(|_| cluster.client(1));
    let mut sockets = sockets.collect::<Result<Vec<_>>>()?;
    let before = Usage::of(&mut cluster, 1)?.peak_memory;

    // So that all arrive at once.
    cluster.signal(1, "STOP")?;
    for socket in &mut sockets {
        socket.send(&["LRANGE", "list", "0", "-1"])?;
    }
    cluster.signal(1, "CONT")?;
    wait_for("all replies to be built", || {
        let counts = ask(&cluster, 1, "INFO commandstats").ok()?;
        counts.contains("lrange:calls=80,").then_some(())
    })?;

    let after = Usage::of(&mut cluster, 1)?.peak_memory;
    ensure!(after < before + 150 * MB, "from {before} to {after} bytes");
    Ok(())
}

#[test]
fn clients_leave_open_files_for_snapshots() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["snapshot.entries=5"])?;
    cluster.stop(1)?;
    // A process can raise the second limit up to the first.
    cluster.start_after(1, "ulimit -n 100; ulimit -S -n 30")?;
    let mut client = wait_for("the server", || cluster.client(1).ok())?;

    let mut idle = (0..120)
        .map(|_| connect(&cluster))
        .collect::<Result<Vec<_>>>()?;
    assert_eq!(
        last_words(idle.remove(119))?,
        "-ERR max number of clients reached\r\n"
    );
    assert_eq!(client.info("connected_clients")?, "37");

    fill(&mut client, 0..2_000, "1")?;
    wait_for("a snapshot", || {
        Usage::of(&mut cluster, 1)
            .ok()
            .filter(|usage| usage.largest_snapshot > 0)
    })?;

    drop(idle);
    wait_for("room for clients", || {
        ask(&cluster, 1, "DBSIZE")
            .ok()
            .filter(|keys| keys == "2000")
    })
    .map(drop)
}

#[test]
fn what_a_transaction_replaces_is_freed_before_its_end() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["request_timeout=100s"])?;
    let mut client = cluster.client(1)?;
    let members = Vec::from_iter((0..10_000).map(|number| format!("{number:0500}")));
    client.ask(&Vec::from_iter(
        ["SADD", "s"]
            .into_iter()
            .chain(members.iter().map(String::as_str)),
    ))?;

    let before = Usage::of_all(&mut cluster)?.peak_memory;
    client.ask(&["MULTI"])?;
    for _ in 0..40 {
        client.ask(&["ZUNIONSTORE", "d", "1", "s"])?;
    }
    assert_eq!(
        client.ask(&["EXEC"])?,
        Reply::Array(vec![Reply::Integer(10_000); 40])
    );

    let after = Usage::of_all(&mut cluster)?.peak_memory;
    ensure!(after < before + 80 * MB, "from {before} to {after} bytes");
    Ok(())
}
