//! The flight recorder, `flotilla record save`, and what the playground makes of that file.

use crate::common::{
    Connection, ask, number, operate, output, program, refused, servers, three, wait_for_keys,
    write,
};
use anyhow::{Context, Result};
use flotilla_core::sim::{Action, Recording};
use flotilla_core::types::{Instant, NodeId};
use flotilla_core::view::{Frame, NodeStatus, Session};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

pub fn open(file: &Path) -> Result<Session> {
    Ok(Session::recorded(Recording::open(&fs::read(file)?.into())?))
}

/// Returns the frame at the end, with all servers and marks. It must be that of a whole replay.
pub fn replayed(session: &mut Session) -> Frame {
    session.seek(Instant(u64::MAX), u64::MAX);
    let frame = session.frame();
    assert_eq!(frame.violations, []);
    assert!(
        frame
            .events
            .iter()
            .any(|event| event.kind == "recording-ends"),
        "{:?}",
        frame.events.last()
    );
    frame
}

/// Kills a server whose steps so far are written, however busy the machine is.
pub fn kill_recorded(cluster: &mut Cluster, node: usize) -> Result<()> {
    ask(cluster, node, "FLOTILLA RECORD")?;
    cluster.kill(node)
}

/// Returns the size of a recording. A file that several parts keep counts once.
fn recorded_bytes(cluster: &Cluster, node: usize) -> Result<u64> {
    let files = fs::read_dir(cluster.folder(node).join("recording"))?.flatten();
    let sizes = files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        Some((
            name.split_once(".file.")
                .map_or(name.clone(), |(_, kept)| kept.into()),
            file.metadata().ok()?.len(),
        ))
    });
    Ok(BTreeMap::from_iter(sizes).values().sum())
}

#[test]
fn it_stays_within_its_size_and_replays_from_checkpoints_with_scripts_snapshots_and_a_kill()
-> Result<()> {
    let set = [
        "record_size=16mb",
        "storage.segment_bytes=200000",
        "snapshot.log_bytes=600000",
        "raft.trailing_entries=20",
    ];
    let (mut cluster, place) = three(&set)?;
    let value = "v".repeat(40_000);
    let load = |cluster: &Cluster, node: usize, rounds: u32| {
        let mut connection = Connection::to(cluster.port(node))?;
        for round in 0..rounds {
            connection.ask(&format!("SET big{} {value} EX 1000", round % 4))?;
            connection.ask("EVAL \"redis.call('set', 'drawn', math.random(1000)) return {redis.call('incr', 'count'), 'x'}\" 0")?;
            connection.ask("GET count")?;
            assert!(recorded_bytes(cluster, node)? <= 16 << 20);
        }
        anyhow::Ok(())
    };
    load(&cluster, 1, 500)?;
    let killed = cluster.wait_for_leader()?;
    kill_recorded(&mut cluster, killed)?;
    load(&cluster, killed % 3 + 1, 50)?;
    cluster.start(killed)?;
    cluster.wait_until_whole()?;
    write(&cluster, killed, "last", 3)?;
    wait_for_keys(&cluster, 9)?;
    assert!(
        !cluster
            .folder(killed % 3 + 1)
            .join("recording/00000001.steps")
            .exists()
    );

    let file = place.path().join("incident.flotilla");
    let applied = number(&cluster, killed, "raft_applied")?;
    let said = operate(&cluster, killed, &format!("record save {}", file.display()))?;
    assert!(
        said.contains("holds keys and values") && said.contains("Drop it on the playground"),
        "{said}"
    );
    assert_eq!(
        output(program().arg("replay").arg(&file))?
            .matches("has 9 keys")
            .count(),
        3
    );

    let mut session = open(&file)?;
    session.step_forward();
    assert!(
        session
            .frame()
            .events
            .iter()
            .any(|event| event.kind == "recording-begins")
    );
    let mut session = open(&file)?;
    let frame = replayed(&mut session);
    assert!(
        frame
            .nodes
            .iter()
            .all(|node| node.keys == 9 && node.applied >= applied),
        "{:?}",
        frame.nodes
    );
    for label in ["killed", "restarted", "installed a snapshot"] {
        assert!(
            frame
                .markers
                .iter()
                .any(|mark| mark.label == format!("n{killed} {label}")),
            "{label}: {:?}",
            frame.markers
        );
    }
    let count = |session: &Session, node| {
        session
            .cache_rows(node)
            .into_iter()
            .map(|row| row.entry)
            .find(|entry| entry.key == "count")
            .map(|entry| entry.value)
    };
    assert_eq!(count(&session, 1), Some(ask(&cluster, 1, "GET count")?));
    let query = flotilla_core::view::SentQuery {
        text: "last1".into(),
        limit: 9,
        ..flotilla_core::view::SentQuery::default()
    };
    assert_eq!(session.sent(&query).rows.len(), 1);

    // A simulated restart applies the scripts of the log again.
    for node in [1, 2, 3].map(NodeId) {
        session.act(Action::Kill { node })?;
        session.act(Action::Restart { node })?;
    }
    session.seek(Instant(frame.time + 2_000_000), u64::MAX);
    assert_eq!(session.frame().violations, []);
    assert_eq!(
        [1, 2, 3].map(|node| count(&session, node)),
        [(); 3].map(|()| ask(&cluster, 1, "GET count").ok())
    );
    Ok(())
}

/// The leader's checkpoint then has the follower's window, and a snapshot in flight that is not its
/// newest.
#[test]
fn a_recording_that_begins_during_a_catch_up_replays() -> Result<()> {
    let (mut cluster, place) = three(&[
        "record_size=16mb",
        "storage.segment_bytes=200000",
        "snapshot.log_bytes=600000",
        "raft.trailing_entries=0",
        "raft.snapshot_chunk_bytes=500",
        "raft.snapshot_bytes_per_second=5000",
    ])?;
    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    let value = "v".repeat(100_000);
    let mut connection = Connection::to(cluster.port(leader))?;
    let mut load = |rounds: u32| {
        (0..rounds).try_for_each(|round| {
            connection
                .ask(&format!("SET big{} {value}", round % 4))
                .map(drop)
        })
    };
    cluster.wipe(follower)?;
    load(50)?;
    cluster.start(follower)?;
    load(200)?;
    assert!(
        !cluster
            .folder(leader)
            .join("recording/00000001.steps")
            .exists()
    );
    assert_eq!(
        number(&cluster, follower, "cache_keys")?,
        0,
        "it still catches up"
    );

    let file = place.path().join("catch-up.flotilla");
    operate(&cluster, leader, &format!("record save {}", file.display()))?;
    let mut session = open(&file)?;
    assert_eq!(replayed(&mut session).nodes[leader - 1].keys, 4);
    Ok(())
}

#[test]
fn a_server_that_does_not_answer_is_read_from_its_folder_or_shown_as_missing() -> Result<()> {
    let (mut cluster, place) = three(&["record_size=16mb"])?;
    write(&cluster, 1, "key", 5)?;
    wait_for_keys(&cluster, 5)?;
    kill_recorded(&mut cluster, 3)?;
    write(&cluster, 1, "later", 2)?;
    let file = place.path().join("incident.flotilla");
    let folder = cluster.folder(3);
    let save = format!("record save {} --replace", file.display());
    let third = |cluster: &Cluster, more: &str| {
        let said = operate(cluster, 1, &format!("{save}{more}"))?;
        anyhow::Ok((
            replayed(&mut open(&file)?)
                .nodes
                .pop()
                .context("it has servers")?
                .status,
            said.contains("n3 is missing"),
        ))
    };
    assert_eq!(third(&cluster, "")?, (NodeStatus::Unrecorded, true));
    assert_eq!(
        third(&cluster, &format!(" --folder {}", folder.display()))?,
        (NodeStatus::Down, false)
    );

    // After a power failure, a part may end with zeros.
    cluster.kill(1)?;
    cluster.kill(2)?;
    let steps = folder.join("recording/00000001.steps");
    fs::write(&steps, [fs::read(&steps)?, vec![0; 4096]].concat())?;
    refused(operate(&cluster, 1, &save), "--folder");
    let all = String::from_iter(
        cluster
            .nodes()
            .map(|node| format!(" --folder {}", cluster.folder(node).display())),
    );
    assert_eq!(third(&cluster, &all)?, (NodeStatus::Down, false));
    Ok(())
}

#[test]
fn it_needs_the_setting_enough_room_and_the_operators_password() -> Result<()> {
    let (mut cluster, place) = servers(1, &[])?;
    let save = format!(
        "record save {}",
        place.path().join("incident.flotilla").display()
    );
    refused(operate(&cluster, 1, &save), "set `record_size`");

    let value = "v".repeat(1_000_000);
    (0..9).try_for_each(|key| ask(&cluster, 1, &format!("SET {key} {value}")).map(drop))?;
    cluster.stop(1)?;
    cluster.start_with(
        1,
        &[
            "--set",
            "record_size=16mb",
            "--set",
            "password=all",
            "--set",
            "password_write=some",
        ],
    )?;
    cluster.wait_for_log(1, "more than half of `record_size`: set record_size=")?;

    let mut connection = wait_for("the server", || Connection::to(cluster.port(1)).ok())?;
    connection.ask("AUTH some")?;
    assert!(connection.text("FLOTILLA RECORD")?.contains("NOPERM"));
    connection.ask("AUTH all")?;

    // Each of these leads to another checkpoint.
    for _ in 0..4 {
        connection.ask(&format!("SET 0 {value}"))?;
    }
    assert_eq!(cluster.log(1)?.matches("set record_size=").count(), 1);

    assert!(
        connection
            .text("FLOTILLA RECORD ../servers 0 9")?
            .contains("can't read")
    );

    let address = format!("127.0.0.1:{}", cluster.port(1));
    refused(
        output(
            program()
                .args(save.split(' '))
                .args(["--address", &address])
                .env("FLOTILLA_PASSWORD", "all"),
        ),
        "no checkpoint",
    );
    Ok(())
}
