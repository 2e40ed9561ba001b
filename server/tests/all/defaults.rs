//! With default settings a server evicts nothing, and a raise to level 11 brings those defaults.

use crate::common::{
    Connection, ask, level_one, operate, restart, servers, three, unstarted, wait_for_status,
};
use anyhow::{Result, bail, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::collections::BTreeMap;

const LARGEST: &str = "1099511627776";
const GIB: &str = "1073741824";

fn setting(cluster: &Cluster, name: &str) -> Result<String> {
    let reply = ask(cluster, 1, &format!("CONFIG GET {name}"))?;
    Ok(reply.trim_start_matches(name).trim().into())
}

/// Changes settings, and waits until n1 has applied the change.
fn configure(cluster: &Cluster, pairs: &str) -> Result<()> {
    assert_eq!(ask(cluster, 1, &format!("CONFIG SET {pairs}"))?, "OK");
    cluster.wait_until_whole()
}

#[test]
fn a_full_cache_refuses_writes_keeps_its_keys_and_says_what_to_do() -> Result<()> {
    let (cluster, _place) = servers(1, &["maxmemory=2mb"])?;
    let mut client = Connection::to(cluster.port(1))?;
    for line in ["SET lock me NX EX 600", "INCR counter", "RPUSH jobs a"] {
        client.ask(line)?;
    }

    let mut refusals = 0;
    for key in 0..100 {
        let reply = client.text(&format!("SETRANGE filler{key} 50000 x"))?;
        refusals += u32::from(reply.starts_with("OOM"));
    }

    ensure!(refusals > 50, "{refusals} refusals");

    // The first transaction may still use the room that is left, and go beyond it.
    let mut transaction = |key: &str| {
        for line in ["MULTI", "GET lock", &format!("SETRANGE {key} 100000 x")] {
            client.ask(line)?;
        }
        client.text("EXEC")
    };
    transaction("first")?;
    let undone = transaction("second")?;
    ensure!(undone.starts_with("OOM command 2 failed"), "{undone}");
    assert_eq!(client.text("EXISTS lock counter jobs filler0")?, "4");
    let advice = "run CONFIG SET maxmemory <size>. To evict keys instead, run CONFIG SET";
    wait_for_status(&cluster, 1, advice)?;
    cluster.wait_for_log(1, advice)
}

#[test]
fn removing_the_policy_from_the_settings_never_turns_eviction_on() -> Result<()> {
    let (mut cluster, _place) = servers(1, &[])?;
    for (set, policy) in [(&["maxmemory-policy=lru"][..], "lru"), (&[], "noeviction")] {
        restart(&mut cluster, 1, set)?;
        wait_for(policy, || {
            (setting(&cluster, "maxmemory-policy").ok()? == policy).then_some(())
        })?;
    }
    Ok(())
}

#[test]
fn the_raise_brings_the_new_defaults_before_it_replies() -> Result<()> {
    for level in [1, 10] {
        let (mut cluster, _place) = unstarted(3, &["level=10"])?;
        if level == 1 {
            level_one::write_logs(&cluster, &[])?;
        }
        cluster.start_all()?;
        cluster.wait_until_whole()?;
        wait_for_status(&cluster, 1, "a full cache evicts keys by default")?;

        assert_eq!(ask(&cluster, 2, "CONFIG SET level 11")?, "OK");

        assert_eq!(
            setting(&cluster, "maxmemory-policy")?,
            "noeviction",
            "{level}"
        );
        assert_eq!(setting(&cluster, "cache.batch_operations")?, "1000000");
        assert_eq!(setting(&cluster, "cache.work_units")?, "200000000");
        assert_eq!(setting(&cluster, "cache.capacity_bytes")?, GIB);

        // The defaults arrive once. A new value in all settings shows that restarts were noticed.
        configure(&cluster, "maxmemory-policy s3-fifo")?;
        for node in cluster.nodes() {
            restart(&mut cluster, node, &["cache.page_keys=7"])?;
        }
        wait_for("the edit", || {
            (setting(&cluster, "cache.page_keys").ok()? == "7").then_some(())
        })?;
        assert_eq!(setting(&cluster, "maxmemory-policy")?, "s3-fifo");
        ensure!(!operate(&cluster, 1, "status")?.contains("by default"));
    }
    Ok(())
}

#[test]
fn the_raise_keeps_what_a_client_or_one_voter_has_chosen() -> Result<()> {
    let (mut cluster, _place) = three(&["level=10"])?;
    configure(&cluster, "maxmemory-policy lru")?;
    restart(&mut cluster, 3, &["cache.batch_operations=200000"])?;

    wait_for("the raise", || {
        (ask(&cluster, 1, "CONFIG SET level 11").ok()? == "OK").then_some(())
    })?;

    assert_eq!(setting(&cluster, "cache.work_units")?, "200000000");
    assert_eq!(setting(&cluster, "maxmemory-policy")?, "lru");
    assert_eq!(setting(&cluster, "cache.batch_operations")?, "200000");
    Ok(())
}

#[test]
fn maxmemory_0_lifts_the_capacity_unless_one_was_chosen() -> Result<()> {
    let (cluster, _place) = servers(1, &["maxmemory=4gb"])?;
    for (pairs, capacity) in [
        ("maxmemory 0", LARGEST),
        ("maxmemory 0 cache.capacity_bytes 1gb", GIB),
        ("maxmemory 0mb", GIB),
        ("cache.capacity_bytes auto maxmemory 4gb", "4294967296"),
        ("cache.maxmemory 0gb", LARGEST),
    ] {
        configure(&cluster, pairs)?;
        assert_eq!(
            setting(&cluster, "cache.capacity_bytes")?,
            capacity,
            "{pairs}"
        );
    }

    for (set, capacity) in [
        (&[][..], GIB),
        (&["maxmemory=0"], LARGEST),
        (&["maxmemory=0", "cache.capacity_bytes=auto"], LARGEST),
        (&["maxmemory=0", "cache.capacity_bytes=1gb"], GIB),
        (&["maxmemory=0", "level=10"], GIB),
    ] {
        let (cluster, _place) = servers(1, set)?;
        assert_eq!(
            setting(&cluster, "cache.capacity_bytes")?,
            capacity,
            "{set:?}"
        );
    }
    Ok(())
}

/// Returns the values of all settings that CONFIG GET lists.
fn all_settings(client: &mut Connection) -> Result<BTreeMap<String, String>> {
    let Value::Array(all) = client.ask("CONFIG GET *")? else {
        bail!("CONFIG GET returns an array");
    };
    let text = |word: &Value| word.to_string().trim_matches('"').to_owned();
    let pairs = all.as_chunks().0.iter();
    Ok(pairs
        .map(|[name, value]| (text(name), text(value)))
        .collect())
}

#[test]
fn every_setting_reads_as_it_is_in_force_and_can_be_written_back() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    for (pairs, maxmemory) in [
        ("timeout 0", GIB),
        ("maxmemory 0 cache.capacity_bytes 1024gb", "0"),
        ("maxmemory 4gb cache.capacity_bytes auto", "4294967296"),
        ("cache.capacity_bytes 1gb", GIB),
        ("maxmemory 1mb", "1048576"),
        ("maxmemory 0", GIB),
    ] {
        configure(&cluster, pairs)?;
        let before = all_settings(&mut client)?;
        assert_eq!(before["maxmemory"], maxmemory, "{pairs}");
        assert_eq!(cluster.info(1, "maxmemory").as_deref(), Some(maxmemory));

        let mut fixed = Vec::new();
        for (name, value) in &before {
            let words = ["CONFIG", "SET", name, value].map(|word| word.to_owned().into());
            if client.ask_words(&words)? != Value::OK {
                fixed.push(name.as_str());
            }
            assert_eq!(all_settings(&mut client)?, before, "{pairs}, then {name}");
        }
        assert_eq!(
            fixed.join(" "),
            "appendfsync appendonly bind databases maxclients maxmemory-clients port reads save"
        );
    }

    configure(&cluster, "slowlog-max-len 20000")?;
    assert_eq!(setting(&cluster, "slowlog-max-len")?, "10000");
    Ok(())
}

#[test]
fn one_command_deletes_a_quarter_of_a_million_keys() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = Connection::to(cluster.port(1))?;
    client.ask("MSET 0 a 249999 b")?;
    let keys = (0..250_000).map(|key: u32| key.to_string().into());
    let command = Vec::from_iter(["DEL".into()].into_iter().chain(keys));

    assert_eq!(client.ask_words(&command)?.to_string(), "2");
    Ok(())
}
