//! Idle and vanished clients, and the switches of a connection.

use crate::common::{Connection, ask, number, output, program, refused, servers, unstarted};
use anyhow::{Result, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::wait_for;

#[test]
fn timeout_closes_an_idle_client_and_none_that_waits() -> Result<()> {
    let (cluster, _place) = servers(1, &["timeout=900"])?;
    let mut waiting = Vec::new();
    for words in [
        &["BLPOP", "jobs", "0"][..],
        &["SUBSCRIBE", "news"],
        &["MONITOR"],
    ] {
        let mut client = cluster.client(1)?;
        client.send(words)?;
        waiting.push(client);
    }

    let has = |words: &[&str]| {
        let list = ask(&cluster, 1, "CLIENT LIST").ok()?;
        Some(words.iter().all(|word| list.contains(word)))
    };
    let all_wait = || has(&["flags=b", "flags=P", "flags=O"])?.then_some(());
    wait_for("three that wait", all_wait)?;

    let mut idle = Connection::to(cluster.port(1))?;
    let refusal = idle.text("CONFIG SET timeout 5 tcp-keepalive -1")?;
    ensure!(
        refusal.contains("tcp-keepalive") && refusal.contains("32767"),
        "{refusal}"
    );
    assert_eq!(
        idle.text("CONFIG GET timeout tcp-*")?,
        r#"["timeout" "900" "tcp-keepalive" "300"]"#
    );

    idle.ask("CLIENT SETNAME unused")?;
    assert_eq!(
        ask(&cluster, 1, "CONFIG SET TIMEOUT 1 slowlog-max-len 5")?,
        "OK"
    );
    wait_for("the idle one to be closed", || {
        (!has(&["unused"])?).then_some(())
    })?;
    wait_for("the others to be there still", all_wait)
}

/// A machine can't vanish on loopback, so this reads the kernel's timer. `deploy/check/cluster.py`
/// lets one vanish.
#[cfg(target_os = "linux")]
#[test]
fn the_kernel_probes_a_silent_client() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    for (expected, next) in [(200..=300, "9000"), (8_900..=9_000, "0"), (0..=0, "0")] {
        let client = std::net::TcpStream::connect(("127.0.0.1", cluster.port(1)))?;
        // Connections are accepted in their order, so the change comes too late for this one.
        assert_eq!(
            ask(&cluster, 1, &format!("CONFIG SET tcp-keepalive {next}"))?,
            "OK"
        );
        let ends = format!(
            ":{:04X} 0100007F:{:04X} 01",
            cluster.port(1),
            client.local_addr()?.port()
        );
        let seconds = wait_for("its row", || {
            let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
            let timer = table.split_once(&ends)?.1.split_whitespace().nth(1)?;
            Some(u64::from_str_radix(timer.split_once(':')?.1, 16).ok()? / 100)
        })?;
        ensure!(expected.contains(&seconds), "{seconds} s");
    }
    Ok(())
}

#[test]
fn a_full_server_tells_its_status_for_a_password_and_does_nothing_else() -> Result<()> {
    let (mut cluster, _place) = unstarted(1, &["password=secret", "maxclients=1"])?;
    cluster.start(1)?;
    let _only = wait_for("the server", || cluster.client(1).ok())?;
    let address = format!("--address=127.0.0.1:{}", cluster.port(1));
    let run = |password| {
        output(
            program()
                .args(["status", &address])
                .env("FLOTILLA_PASSWORD", password),
        )
    };

    ensure!(run("secret")?.contains("n1"));
    refused(run(""), "needs a password");
    refused(run("wrong"), "WRONGPASS");
    let mut client = Connection::to(cluster.port(1))?;
    client.ask("AUTH secret")?;
    ensure!(client.text("GET color")?.contains("max number of clients"));
    Ok(())
}

#[test]
fn commands_without_replies_run_and_are_counted_until_resetstat() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = cluster.client(1)?;
    client.send(&["CLIENT", "REPLY", "OFF"])?;
    // More than may be without a reply.
    client.send_all(&[["INCR", "n"]; 1_500])?;
    assert_eq!(
        client.ask(&["CLIENT", "REPLY", "ON"])?,
        Reply::Status("OK".into())
    );
    assert_eq!(client.ask(&["GET", "n"])?, Reply::Bulk("1500".into()));

    let counts = || -> Result<_> {
        let has_calls = ask(&cluster, 1, "INFO commandstats")?.contains("incr:calls=1500");
        Ok((has_calls, number(&cluster, 1, "keyspace_hits")?))
    };
    assert_eq!(counts()?, (true, 1));
    assert_eq!(ask(&cluster, 1, "CONFIG RESETSTAT")?, "OK");
    assert_eq!(counts()?, (false, 0));
    Ok(())
}

#[test]
fn with_no_touch_only_touch_keeps_a_key_from_eviction() -> Result<()> {
    let (mut cluster, _place) = servers(1, &["cache.policy=lru", "cache.capacity_bytes=1024"])?;
    let mut client = Connection::to(cluster.port(1))?;
    for line in [
        "CLIENT NO-TOUCH on",
        "CLIENT NO-EVICT on",
        "MSET read 1 logged 1 touched 1",
    ] {
        assert_eq!(client.text(line)?, "OK");
    }

    for number in 0..30 {
        let write = format!("SET {number:0100} 1");
        for line in [
            "GET read",
            "TOUCH touched",
            "MULTI",
            "GET logged",
            &write,
            "EXEC",
        ] {
            client.ask(line)?;
        }
    }

    ensure!(client.text("CLIENT INFO")?.contains("flags=eT"));
    client.ask("RESET")?;
    ensure!(client.text("CLIENT INFO")?.contains("flags=N"));
    cluster.kill(1)?;
    cluster.start(1)?;
    assert_eq!(
        ask(&cluster, 1, "MGET read logged touched")?,
        "(nil) (nil) 1"
    );
    Ok(())
}

#[test]
fn a_hello_that_fails_changes_nothing() -> Result<()> {
    let (mut cluster, _place) = servers(1, &[])?;
    cluster.stop(1)?;
    cluster.start_with(1, &["--set=password=right"])?;
    let mut client = wait_for("the server", || Connection::to(cluster.port(1)).ok())?;

    for options in [
        "SETNAME a",
        "SETNAME a AUTH default wrong",
        "AUTH default right BOGUS",
    ] {
        client.ask(&format!("HELLO 3 {options}"))?;
        ensure!(client.text("PING")?.starts_with("NOAUTH"), "{options}");
    }
    client.ask("HELLO 3 AUTH default right")?;
    assert_eq!(client.text("CLIENT GETNAME")?, "nil");
    Ok(())
}
