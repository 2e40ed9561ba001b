//! Policies that refuse writes, and the learned policy with its model.

use crate::common::{ask, fill, number, output, restart, servers, three};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, free_ports, wait_for};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Child, Command, Stdio};
use std::thread;

#[test]
fn with_noeviction_a_lock_stays_and_a_write_gets_oom() -> Result<()> {
    let (mut cluster, _place) = three(&[
        "maxmemory=100kb",
        "maxmemory-policy=noeviction",
        "snapshot.entries=3",
    ])?;
    assert_eq!(ask(&cluster, 1, "SET lock a EX 600")?, "OK");

    let refusal = fill(&mut cluster.client(2)?, 0..1_000, "1").expect_err("they don't fit");
    ensure!(refusal.to_string().starts_with("OOM "), "{refusal}");
    // Nothing of the last MSET stays.
    assert_eq!(ask(&cluster, 3, "DBSIZE")?, "401");

    assert_eq!(ask(&cluster, 1, "CONFIG SET maxmemory 10kb")?, "OK");
    restart(&mut cluster, 3, &[])?;
    ensure!(ask(&cluster, 3, "SET more 1")?.starts_with("OOM "));
    assert_eq!(ask(&cluster, 3, "SET lock b XX GET KEEPTTL")?, "a");

    assert_eq!(
        ask(&cluster, 1, "CONFIG SET maxmemory-policy allkeys-lru")?,
        "OK"
    );
    assert_eq!(
        ask(&cluster, 1, "CONFIG GET maxmemory*")?,
        "maxmemory-clients 536870912 maxmemory 10240 maxmemory-policy lru"
    );
    ensure!(ask(&cluster, 3, "DBSIZE")?.parse::<u32>()? < 50);
    Ok(())
}

#[test]
fn volatile_ttl_evicts_the_key_that_expires_first_and_none_without_an_expiry() -> Result<()> {
    let (cluster, _place) = servers(
        1,
        &["cache.capacity_bytes=1024", "cache.policy=volatile-ttl"],
    )?;
    let set = |key: &str, options: &str| {
        ask(
            &cluster,
            1,
            &format!("SET {key} {}{options}", "x".repeat(300)),
        )
    };

    for (key, options) in [
        ("stays", ""),
        ("late", " EX 900"),
        ("soon", " EX 600"),
        ("fourth", ""),
    ] {
        assert_eq!(set(key, options)?, "OK");
    }

    assert_eq!(ask(&cluster, 1, "EXISTS soon")?, "0");
    assert_eq!(ask(&cluster, 1, "EXISTS stays late fourth")?, "3");
    assert_eq!(set("fifth", "")?, "OK");
    ensure!(set("sixth", "")?.starts_with("OOM "));
    Ok(())
}

const LEARNED: [&str; 4] = [
    "cache.policy=learned",
    "maxmemory=200kb",
    "model.warm_up=10",
    "model.pause=50ms",
];

/// Writes new keys, which must all succeed, until a number of INFO has grown.
fn write_until_more(cluster: &Cluster, next: &mut u32, name: &str) -> Result<()> {
    let before = number(cluster, 1, name)?;
    let mut client = cluster.client(1)?;
    wait_for(name, || {
        *next += 100;
        let now =
            fill(&mut client, *next..*next + 100, "1").and_then(|()| number(cluster, 1, name));
        now.map(|now| (now > before).then_some(())).transpose()
    })??;
    ensure!(number(cluster, 1, "used_memory")? < 220 << 10);
    Ok(())
}

#[test]
fn without_a_service_it_holds_as_many_keys_as_s3_fifo_and_can_still_score_them() -> Result<()> {
    let (cluster, _place) = servers(1, &LEARNED)?;

    let mut held = Vec::new();
    for (policy, parameters) in [("s3-fifo", None), ("learned", Some("plain S3-FIFO"))] {
        assert_eq!(
            ask(
                &cluster,
                1,
                &format!("CONFIG SET maxmemory-policy {policy}")
            )?,
            "OK"
        );
        assert_eq!(ask(&cluster, 1, "FLUSHALL")?, "OK");
        fill(&mut cluster.client(1)?, 0..5_000, "1")?;
        assert_eq!(
            cluster.info(1, "eviction_parameters").as_deref(),
            parameters
        );
        held.push(number(&cluster, 1, "cache_keys")?);
    }
    ensure!(held[0] > 500 && held[1] >= held[0] * 95 / 100, "{held:?}");

    assert_eq!(
        ask(&cluster, 1, "CONFIG SET cache.model_scores true")?,
        "OK"
    );
    write_until_more(&cluster, &mut 0, "model_keys_chosen")
}

struct Service(Child);

impl Service {
    fn start(port: u16) -> Result<Service> {
        let mut command = Command::new(env!("CARGO_BIN_EXE_flotilla"));
        command.args(["model", "--listen", &format!("127.0.0.1:{port}")]);
        Ok(Service(command.stderr(Stdio::null()).spawn()?))
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn no_write_waits_for_a_model_service_that_stalls_ends_or_lies() -> Result<()> {
    let port = free_ports(1)[0];
    let next = &mut 0;
    let url = format!("model.url=http://127.0.0.1:{port}/");
    let service = Service::start(port)?;
    let (cluster, _place) = servers(1, &[&LEARNED[..], &[&url]].concat())?;
    write_until_more(&cluster, next, "model_keys_chosen")?;

    Command::new("sh")
        .args(["-c", &format!("kill -STOP {}", service.0.id())])
        .status()?;
    write_until_more(&cluster, next, "model_answers_unusable")?;
    cluster.wait_for_log(1, "no response within")?;
    drop(service);
    write_until_more(&cluster, next, "model_answers_unusable")?;

    let chosen = number(&cluster, 1, "model_keys_chosen")?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    let liar = thread::spawn(move || -> Result<()> {
        for body in [
            r#"{"scores":[{"entry":0,"score":7}]}"#,
            r#"{"scores":[]}"#,
            "<html>",
        ] {
            let (mut socket, _) = listener.accept()?;
            ensure!(socket.read(&mut [0; 64])? > 0);
            write!(
                socket,
                "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )?;
            // The server may reset the connection.
            let _ = socket.read_to_end(&mut Vec::new());
        }
        Ok(())
    });
    while !liar.is_finished() {
        write_until_more(&cluster, next, "model_answers_unusable")?;
    }
    liar.join().expect("it does not panic")?;
    cluster.wait_for_log(1, "invalid JSON")?;
    cluster.wait_for_log(1, "falling back to S3-FIFO")?;
    assert_eq!(number(&cluster, 1, "model_keys_chosen")?, chosen);

    let _service = Service::start(port)?;
    write_until_more(&cluster, next, "model_keys_chosen")
}

#[test]
fn a_policy_that_runs_as_another_is_named_by_check_and_in_the_log() -> Result<()> {
    let lru = "runs as volatile-lru, which evicts the least recently used";
    for (name, running, said) in [
        ("allkeys-lfu", "s3-fifo", Some("runs as s3-fifo")),
        ("Volatile-LRU", "volatile-lru", None),
        ("volatile-random", "volatile-lru", Some(lru)),
    ] {
        let (cluster, place) = servers(1, &[&format!("maxmemory-policy={name}")])?;
        let in_force = || ask(&cluster, 1, "CONFIG GET maxmemory-policy");
        assert_eq!(in_force()?, format!("maxmemory-policy {running}"));
        cluster.wait_for_log(1, &format!("the policy {running}"))?;

        let empty = format!("dir={}", place.path().join("empty").display());
        let checked = output(cluster.command("check", 1).args(["--set", &empty]))?;
        match said {
            Some(said) => {
                ensure!(checked.contains(said), "{checked}");
                cluster.wait_for_log(1, said)?;
            }
            None => ensure!(!(checked + &cluster.log(1)?).contains("runs as")),
        }

        let reply = ask(&cluster, 1, "CONFIG SET maxmemory-policy volatile-lfu")?;
        assert_eq!(reply, "OK");
        assert_eq!(in_force()?, "maxmemory-policy volatile-lru");
        cluster.wait_for_log(1, &format!("CONFIG SET: `volatile-lfu` {lru}"))?;
    }
    Ok(())
}
