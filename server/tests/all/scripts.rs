//! Scripts on real servers: all get the same result, and keep them.

use crate::common::{Connection, number, restart, three, wait_for_keys};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};

/// Returns each server's reply from its own data.
fn local(cluster: &Cluster, line: &str) -> Result<Vec<String>> {
    let commit = number(cluster, cluster.wait_for_leader()?, "raft_commit")?;
    let ask = |node| {
        wait_for("the entry", || {
            (number(cluster, node, "raft_applied").ok()? >= commit).then_some(())
        })?;
        Connection::to(cluster.port(node))?.text(line)
    };
    cluster.nodes().map(ask).collect()
}

/// A script whose results would differ between processes in plain Lua.
const UNSTEADY: &str = "local seen, keys = {}, {} \
    for n = 1, 50 do keys[{}] = n keys['k' .. n] = n keys[function() end] = n end \
    for _, n in pairs(keys) do seen[#seen + 1] = n end \
    redis.call('set', KEYS[1], table.concat({table.concat(seen, ' '), tostring({}), tostring(redis.call), math.random(1e9), \
    table.concat(redis.call('time')), redis.call('randomkey') or '', collectgarbage('count')}, ' '))";

#[test]
fn no_script_makes_servers_differ() -> Result<()> {
    let (mut cluster, _place) = three(&["reads=stale"])?;
    for (key, node) in ["first", "second", "third"].into_iter().zip(1..) {
        Connection::to(cluster.port(1))?.ask(&format!("EVAL \"{UNSTEADY}\" 1 {key}"))?;
        // It runs the script again from its log, or gets a snapshot; either way, with a new engine.
        restart(&mut cluster, node, &[])?;
        let values = local(&cluster, &format!("GET {key}"))?;
        ensure!(
            values[0].len() > 400 && values.iter().all(|value| *value == values[0]),
            "{values:?}"
        );
    }
    Ok(())
}

#[test]
fn an_error_keeps_a_scripts_writes_and_a_limit_undoes_them() -> Result<()> {
    let (cluster, _place) = three(&[
        "reads=stale",
        "request_timeout=60s",
        "cache.script_bytes=64mb",
    ])?;
    let mut client = Connection::to(cluster.port(1))?;
    let term = number(&cluster, 1, "raft_term")?;
    let mut run = |key: &str, rest: &str| {
        client.text(&format!("EVAL \"redis.call('set', '{key}', 1) {rest}\" 0"))
    };

    ensure!(run("kept", "error('on purpose')")?.contains("on purpose"));
    for (rest, limit) in [
        (
            "redis.call('setrange', 'long', 999, 'x') while true do pcall(redis.call, 'lcs', 'long', 'long') end",
            "units of work",
        ),
        (
            "local all = {} while true do pcall(function() all[#all + 1] = string.rep('x', 1e6) .. #all end) end",
            "bytes of memory",
        ),
    ] {
        let reply = run("undone", rest)?;
        ensure!(
            reply.contains("stopped and undone") && reply.contains(limit),
            "{reply}"
        );
    }

    assert_eq!(local(&cluster, "KEYS *")?, ["[\"kept\"]"; 3]);
    assert_eq!(number(&cluster, 1, "raft_term")?, term);
    Ok(())
}

#[test]
fn loaded_scripts_survive_a_new_leader_a_restart_and_a_lost_disk() -> Result<()> {
    let (mut cluster, _place) = three(&["snapshot.entries=5", "raft.trailing_entries=0"])?;
    let mut client = Connection::to(cluster.port(1))?;
    let sha1 =
        client.text("SCRIPT LOAD \"redis.call('select', 3) return redis.call('incr', 'runs')\"")?;
    for runs in 1..=20 {
        assert_eq!(client.text(&format!("EVALSHA {sha1} 0"))?, runs.to_string());
    }

    let leader = cluster.wait_for_leader()?;
    cluster.kill(leader)?;
    std::fs::remove_dir_all(cluster.folder(leader))?;
    cluster.start(leader)?;
    cluster.wait_until_whole()?;
    for node in cluster.nodes().filter(|node| *node != leader) {
        restart(&mut cluster, node, &[])?;
    }

    for node in cluster.nodes() {
        let reply = Connection::to(cluster.port(node))?.text(&format!("EVALSHA {sha1} 0"))?;
        assert_eq!(reply, (20 + node).to_string());
    }
    wait_for_keys(&cluster, 1)
}

/// In `docs/use/patterns.md`, a line that begins with `>` is a command, and the next one is its
/// reply.
#[test]
fn the_patterns_in_the_documents_work() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    let mut client = Connection::to(cluster.port(2))?;

    let mut count = 0;
    let mut lines = include_str!("../../../docs/use/patterns.md").lines();
    while let Some(line) = lines.next() {
        if let Some(command) = line.strip_prefix("> ") {
            assert_eq!(
                Some(&*client.ask(command)?.to_string()),
                lines
                    .next()
                    .map(|reply| reply.trim_start_matches("(integer) "))
                    .map(|reply| if reply == "(nil)" { "nil" } else { reply }),
                "{command}"
            );
            count += 1;
        }
    }
    ensure!(count > 10, "{count} commands");
    Ok(())
}

#[cfg(target_os = "linux")]
#[test]
fn a_script_takes_only_the_memory_that_it_uses_and_never_sees_a_lack_of_it() -> Result<()> {
    let (mut cluster, _place) = crate::common::unstarted(1, &[])?;
    cluster.start_after(1, "ulimit -c 0; ulimit -d 400000")?;
    cluster.wait_until_whole()?;
    cluster.wait_for_log(1, "`ulimit -d`, or LimitDATA")?;
    ensure!(!cluster.log(1)?.contains("ulimit -v"));

    let mut client = Connection::to(cluster.port(1))?;
    // It makes strings of this many MiB in all.
    let mut run = |mib: u32| {
        client.text(&format!(
            "EVAL \"local s = string.rep('x', 2^20) \
             return tostring(pcall(function() for n = 1, {mib} do local _ = n .. s end end))\" 0"
        ))
    };

    assert_eq!(run(10)?, "true");
    let reply = run(450);
    ensure!(reply.is_err(), "{reply:?}");
    cluster.wait_for_log(1, "of memory for a script")
}
