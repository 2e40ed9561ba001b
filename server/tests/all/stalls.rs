//! Processes that stand still without failing, or are very busy.

use crate::common::{ask, number, three};
use anyhow::{Result, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, wait_for};
use rustix::process::{Pid, Signal, kill_process};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

fn connect(port: u16) -> Result<TcpStream> {
    let socket = TcpStream::connect(("127.0.0.1", port))?;
    socket.set_read_timeout(Some(PATIENCE))?;
    Ok(socket)
}

/// Ends the input. The thread returns the first word of each reply.
fn send_last(mut socket: TcpStream, input: &str) -> Result<JoinHandle<Result<Vec<String>>>> {
    socket.write_all(input.as_bytes())?;
    socket.shutdown(Shutdown::Write)?;
    Ok(thread::spawn(move || {
        let mut replies = String::new();
        socket.read_to_string(&mut replies)?;
        let first_word = |line: &str| line.split(' ').take(1).collect();
        Ok(replies.lines().map(first_word).collect())
    }))
}

fn replies(thread: JoinHandle<Result<Vec<String>>>) -> Result<Vec<String>> {
    thread.join().expect("it does not panic")
}

#[test]
fn a_server_that_wakes_applies_no_write_that_its_client_has_given_up() -> Result<()> {
    let (mut cluster, _place) = three(&["request_timeout=30s"])?;
    let paused = cluster.wait_for_leader()?;
    let port = cluster.port(paused);
    let other = paused % 3 + 1;
    let mut open = connect(port)?;
    let mut patient = cluster.client(paused)?;
    open.write_all(b"PING\r\n")?;
    open.read_exact(&mut [0; 7])?;
    patient.ask(&["PING"])?;
    let mut worker = cluster.client(paused)?;
    worker.send(&["BLPOP", "jobs", "0"])?;
    wait_for("the pop to wait", || {
        (cluster.info(paused, "blocked_clients")? == "1").then_some(())
    })?;

    cluster.signal(paused, "STOP")?;
    wait_for("the pause", || {
        cluster.info(paused, "raft_role").is_none().then_some(())
    })?;
    open.write_all(b"SET order paid\r\n")?;
    drop((open, worker));
    let short = send_last(connect(port)?, "PING\r\nSET order paid\r\nPING\r\n")?;
    // More commands than a connection passes on at once.
    let long = send_last(connect(port)?, &"SET order paid\r\n".repeat(2_000))?;
    patient.send(&["INCR", "patient"])?;
    assert_eq!(ask(&cluster, other, "SET order shipped")?, "OK");
    assert_eq!(ask(&cluster, other, "RPUSH jobs a")?, "1");
    // With the second for which INFO has waited.
    thread::sleep(Duration::from_millis(200));
    cluster.signal(paused, "CONT")?;

    assert_eq!(replies(short)?, ["+PONG", "-CLUSTERDOWN", "-CLUSTERDOWN"]);
    ensure!(replies(long)? == ["-CLUSTERDOWN"; 2_000]);
    assert_eq!(patient.receive()?, Reply::Integer(1));
    let later = send_last(connect(port)?, "SET later 1\r\nGET order\r\nLLEN jobs\r\n")?;
    assert_eq!(replies(later)?, ["+OK", "$7", "shipped", ":1"]);
    cluster.wait_for_log(paused, "rejected writes")
}

#[test]
fn servers_that_run_only_now_and_then_elect_a_leader() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let leader = cluster.wait_for_leader()?;
    let others = Vec::from_iter(cluster.nodes().filter(|node| *node != leader));
    let mut processes = Vec::new();
    for node in &others {
        processes.push(Pid::from_child(cluster.process(*node)?));
    }
    let signal = |signal| {
        processes
            .iter()
            .try_for_each(|process| kill_process(*process, signal))
    };

    signal(Signal::STOP)?;
    cluster.kill(leader)?;
    let elections = || {
        let logs = others.iter().flat_map(|node| cluster.log(*node));
        String::from_iter(logs).matches("became leader").count()
    };

    let before = elections();
    wait_for("an election", || {
        thread::sleep(Duration::from_millis(240));
        signal(Signal::CONT).ok()?;
        thread::sleep(Duration::from_millis(75));
        signal(Signal::STOP).ok()?;
        (elections() > before).then_some(())
    })
}

#[test]
fn clients_that_write_the_largest_values_without_a_pause_depose_no_leader() -> Result<()> {
    let (cluster, _place) = three(&["request_timeout=120s"])?;
    let leader = cluster.wait_for_leader()?;
    let term = number(&cluster, leader, "raft_term")?;
    let value = "x".repeat(16 << 20);
    let port = cluster.port(leader);

    let write = || -> Result<()> {
        let mut client = Client::connect(port, 4 * PATIENCE)?;
        for _ in 0..2 {
            let reply = client.ask(&["SET", "large", &value])?;
            ensure!(reply == Reply::Status("OK".into()), "{reply:?}");
        }
        Ok(())
    };

    thread::scope(|scope| {
        let writers = Vec::from_iter((0..12).map(|_| scope.spawn(write)));
        writers
            .into_iter()
            .try_for_each(|writer| writer.join().expect("it does not panic"))
    })?;

    let logs = String::from_iter(cluster.nodes().flat_map(|node| cluster.log(node)));
    ensure!(number(&cluster, leader, "raft_term")? == term, "{logs}");
    Ok(())
}

#[test]
fn a_slow_script_at_the_start_of_a_term_deposes_no_leader() -> Result<()> {
    // It runs for several election timeouts.
    const SLOW: &str = "for i = 1, 30000000 do end return redis.call('INCR', 'runs')";
    let (mut cluster, _place) = three(&["request_timeout=60s"])?;
    let killed = cluster.wait_for_leader()?;
    let survivors = [killed % 3 + 1, (killed + 1) % 3 + 1];
    let mut client = cluster.client(survivors[0])?;
    client.ask(&["SET", "runs", "0"])?;

    let stored = |node| number(&cluster, node, "raft_last").ok();
    let before = stored(survivors[0]);
    client.send(&["EVAL", SLOW, "0"])?;
    wait_for("the script's entry", || {
        (stored(survivors[0]) > before).then_some(())
    })?;
    cluster.kill(killed)?;

    assert_eq!(client.receive()?, Reply::Integer(1));
    assert_eq!(client.ask(&["INCR", "runs"])?, Reply::Integer(2));
    let logs = cluster.log(survivors[0])? + &cluster.log(survivors[1])?;
    assert_eq!(logs.matches("event=became-leader").count(), 1, "{logs}");
    Ok(())
}

#[test]
fn writes_wait_for_a_script_that_outlasts_their_timeout() -> Result<()> {
    let (cluster, _place) = three(&["request_timeout=1s", "cache.work_units=1000000000"])?;
    let leader = cluster.wait_for_leader()?;
    let mut at_follower = cluster.client(leader % 3 + 1)?;

    // The script grows until it is long enough on this machine.
    let mut turns = 500_000;
    let mut took = Duration::ZERO;
    while took < Duration::from_millis(1_200) {
        let script = format!("local x for i = 1, {turns} do x = i ^ 0.37 % 1.3 end return 1");
        turns *= 2;

        // A follower waits for its leader's step, and the leader for those of its followers.
        let began = Instant::now();
        assert_eq!(at_follower.ask(&["EVAL", &script, "0"])?, Reply::Integer(1));
        took = began.elapsed();
        assert_eq!(ask(&cluster, leader, "SET after 1")?, "OK");
    }
    Ok(())
}
