//! A cluster below [`Level::OLDEST`] raises itself, and keeps its data. The clusters are those of
//! `tests/released`, so these tests are not part of the published crate.
#![cfg(test)]
#![allow(
    clippy::disallowed_methods,
    reason = "the tests read stored directories"
)]

mod cluster;
mod new_defaults;

use cluster::{Cluster, MemoryDisk, NODES, TODAY, setup};
use flotilla_cache::{
    Answer, Apply, Cache, Command, Founding, Operation, Query, Raise, Refusal, Sequence, SessionId,
    StampedCommand, TimeToLive,
};
use flotilla_replica::{
    Config, Consistency, Event, NotReady, Outcome, Readiness, Replica, RequestBody, restore_disk,
};
use flotilla_types::{Duration, Index, Level, NodeId};
use std::fs;
use std::path::{Path, PathBuf};

const STORED_LEVELS: [Level; 3] = [Level::ONE, Level::FOUR, Level::NINE];

fn directory(level: Level) -> PathBuf {
    let clusters = "../../tests/released/0.10.0/clusters";
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{clusters}/level-{level}"))
}

/// Returns three servers that were killed under load. Their logs end in different entries.
fn stored(level: Level) -> Cluster {
    Cluster::new(|node| {
        let files = fs::read_dir(directory(level).join(node.to_string())).unwrap();
        let files = files.map(Result::unwrap).map(|file| {
            let name = file.file_name().into_string().unwrap();
            (name, fs::read(file.path()).unwrap().into())
        });
        MemoryDisk(files.collect())
    })
}

fn in_session(session: SessionId, sequence: u64, operation: Operation) -> Command {
    Command::Apply(Apply {
        session,
        sequence: Sequence(sequence),
        acknowledged: Sequence(sequence),
        operation,
    })
}

fn open_session(cluster: &mut Cluster) -> SessionId {
    let leader = cluster.leader().unwrap();
    match cluster.request(leader, RequestBody::Command(Command::OpenSession)) {
        Outcome::Applied {
            answer: Answer::SessionOpened(session),
            ..
        } => session,
        other => panic!("{other:?}"),
    }
}

/// Starts the servers that don't run, and checks that all reach one state through one raise.
fn assert_raised_once(cluster: &mut Cluster) {
    cluster.start_all();
    cluster.run_until(|cluster| cluster.is_raised() && cluster.leader().is_some());
    open_session(cluster);
    // The leader collects settings and compares digests once a second.
    cluster.run_for(Duration::millis(1_200));

    let states = NODES.map(|node| {
        let replica = &cluster.running[&node];
        assert_eq!(replica.level(), Level::OLDEST);
        assert!(replica.founding().is_some() && replica.is_confirmed());
        let cache = replica.cache();
        let digests = (replica.applied_digest(), cache.content_digest());
        (
            replica.applied(),
            replica.founding(),
            digests,
            cache.settings(),
        )
    });
    assert_eq!([&states[1], &states[2]], [&states[0]; 2]);
    assert_eq!(cluster.raises.len(), 1, "{:?}", cluster.raises);
}

fn assert_has_acknowledged_writes(cluster: &mut Cluster, level: Level) {
    let acknowledged = fs::read_to_string(directory(level).join("acknowledged.txt")).unwrap();
    let (reads, expected): (Vec<_>, Vec<_>) = (acknowledged.lines())
        .map(|line| line.split_once('\t').unwrap().1.split_once('\t').unwrap())
        .unzip();
    assert!(reads.len() > 200);
    assert_eq!(cluster.read(&reads), expected, "level {level}");
}

/// Lets the two other servers raise the level.
fn raise_without(cluster: &mut Cluster, dead: NodeId) {
    for node in NODES.into_iter().filter(|node| *node != dead) {
        cluster.start(node);
    }
    cluster.run_until(|cluster| cluster.is_raised() && cluster.leader().is_some());
    cluster.run_for(Duration::millis(1_200));
}

#[test]
fn a_server_serves_no_client_and_is_not_ready_until_it_has_applied_the_raise() {
    let read = |consistency| RequestBody::Read {
        query: Query::Get {
            key: "key:1".into(),
        },
        consistency,
    };
    let requests = [
        RequestBody::Command(Command::OpenSession),
        read(Consistency::Quorum),
        read(Consistency::Lease),
        read(Consistency::Stale),
    ];

    for level in STORED_LEVELS {
        let mut cluster = stored(level);
        let mut reasons = Vec::new();
        cluster.start_all();
        while !cluster.is_raised() {
            let node = cluster.step();
            let replica = &cluster.running[&node];
            if replica.cache().level() == Level::OLDEST {
                continue;
            }
            reasons.push(Readiness::default().not_ready(replica, cluster.now));
            for request in &requests {
                let outcome = cluster.clone().request(node, request.clone());
                assert!(matches!(outcome, Outcome::NotLeader { .. }), "{outcome:?}");
            }
        }

        assert!(reasons.contains(&Some(NotReady::LevelTooOld)) && !reasons.contains(&None));
        assert_raised_once(&mut cluster);
        assert_has_acknowledged_writes(&mut cluster, level);
        let began = Event::FirstRaiseBegan {
            from: level,
            to: Level::OLDEST,
            disables_maxmemory: false,
        };
        assert_eq!(cluster.announcements, [began]);
    }
}

#[test]
fn a_majority_raises_the_level_and_the_dead_server_catches_up() {
    for level in STORED_LEVELS {
        for dead in NODES {
            let mut cluster = stored(level);
            raise_without(&mut cluster, dead);
            assert_has_acknowledged_writes(&mut cluster, level);

            assert_raised_once(&mut cluster);
        }
    }
}

#[test]
fn a_lagging_server_catches_up_from_a_snapshot_from_before_or_after_the_raise() {
    for level in STORED_LEVELS {
        for is_old in [true, false] {
            let mut cluster = stored(level);
            cluster.config.raft.trailing_entries = 0;
            cluster.start(NodeId(1));
            cluster.start(NodeId(2));
            cluster.run_until(|cluster| !cluster.announcements.is_empty());
            if is_old {
                // The raise can't be committed until n3 has the snapshot.
                let leads = cluster.leader() == Some(NodeId(1));
                cluster.kill(NodeId(if leads { 2 } else { 1 }));
            } else {
                cluster.run_for(Duration::millis(100));
            }
            cluster.take_snapshots();
            cluster.run_until(|cluster| {
                let leader = cluster.running[&cluster.leader().unwrap()].raft();
                leader.log().base().term == leader.term()
            });

            cluster.snapshots_sent.clear();
            cluster.start(NodeId(3));
            cluster.run_until(Cluster::is_raised);
            assert_raised_once(&mut cluster);
            let (sent, raise) = (cluster.snapshots_sent.first(), cluster.raises.first());
            assert!(sent.is_some(), "level {level}");
            assert_eq!(sent < raise, is_old, "level {level}: {sent:?} {raise:?}");
        }
    }
}

/// Returns what a crash can interrupt. A step that changes none of it leads to no new case.
fn stage(replica: &Replica) -> impl PartialEq + use<> {
    let raft = replica.raft();
    let log = (raft.log().last(), raft.durable_last(), raft.commit());
    let disk = replica.writes_pending();
    (raft.term(), raft.leader(), log, replica.applied(), disk)
}

/// Goes through the raise until its last write, and crashes copies of the cluster after each step.
fn crash_after_each_step(level: Level) {
    let mut cluster = stored(level);
    cluster.start_all();
    let stages = |cluster: &Cluster| Vec::from_iter(cluster.running.values().map(stage));
    let is_writing = |replica: &Replica| replica.writes_pending() > 0;
    let mut repeated_proposals = 0;

    while !cluster.is_raised() || cluster.running.values().any(is_writing) {
        let before = stages(&cluster);
        let node = cluster.step();
        if stages(&cluster) == before {
            continue;
        }

        let mut all_restart = cluster.clone();
        NODES.into_iter().for_each(|node| all_restart.kill(node));
        let mut one_restarts = cluster.clone();
        one_restarts.kill(node);
        let mut one_stays_away = one_restarts.clone();
        one_stays_away.run_until(Cluster::is_raised);

        for mut crashed in [all_restart, one_restarts, one_stays_away] {
            assert_raised_once(&mut crashed);
            assert_has_acknowledged_writes(&mut crashed, level);
            repeated_proposals += usize::from(crashed.announcements.len() > 1);
        }
    }
    assert!(repeated_proposals > 0, "no crash has lost a proposed raise");
}

#[test]
fn the_raise_from_level_1_survives_a_crash_after_each_step() {
    crash_after_each_step(Level::ONE);
}

#[test]
fn the_raise_from_level_4_survives_a_crash_after_each_step() {
    crash_after_each_step(Level::FOUR);
}

#[test]
fn the_raise_from_level_9_survives_a_crash_after_each_step() {
    crash_after_each_step(Level::NINE);
}

#[test]
fn a_raise_that_only_a_dead_leader_has_stored_is_replaced() {
    for level in STORED_LEVELS {
        let mut cluster = stored(level);
        cluster.start_all();
        cluster.run_until(|cluster| !cluster.announcements.is_empty());
        let leader = cluster.leader().unwrap();
        for follower in NODES.into_iter().filter(|node| *node != leader) {
            cluster.kill(follower);
        }
        cluster.run_for(Duration::millis(50));
        cluster.kill(leader);

        raise_without(&mut cluster, leader);
        cluster.start(leader);
        assert_eq!(cluster.running[&leader].level_in_log(), Level::OLDEST);
        assert_raised_once(&mut cluster);
        assert_has_acknowledged_writes(&mut cluster, level);
        assert_eq!(cluster.announcements.len(), 2);
    }
}

#[test]
fn leaving_level_1_activates_maxmemory_only_if_the_keys_fit() {
    for (configured, in_force) in [(1 << 20, 1 << 20), (10_000, 0)] {
        let mut cluster = stored(Level::ONE);
        cluster.config.cache.maxmemory = configured;
        raise_without(&mut cluster, NodeId(3));
        assert_raised_once(&mut cluster);

        // Nor does a restart with the same settings activate it.
        NODES.into_iter().for_each(|node| cluster.kill(node));
        assert_raised_once(&mut cluster);
        assert_has_acknowledged_writes(&mut cluster, Level::ONE);
        let cache = cluster.running[&NodeId(1)].cache();
        assert_eq!(cache.config().maxmemory, in_force);
        let began = Event::FirstRaiseBegan {
            from: Level::ONE,
            to: Level::OLDEST,
            disables_maxmemory: in_force == 0,
        };
        assert_eq!(cluster.announcements, [began]);
    }
}

/// Returns servers that were restored from a backup at `level`. Its key lives for an hour.
fn restored(level: Level) -> Cluster {
    let config = Config::for_servers();
    let mut cache = Cache::new(config.cache.clone());
    if level > Level::ONE {
        let mut founding = Founding::new(2, TODAY, &config.cache);
        founding.level = level;
        cache.apply(Index(1), &founding.into());
    }
    let put = Operation::Put {
        key: "color".into(),
        value: "blue".into(),
        ttl: Some(TimeToLive(Duration::secs(3_600).0)),
    };
    for (index, command) in [
        (2, Command::OpenSession),
        (3, in_session(SessionId(2), 1, put)),
    ] {
        cache.apply(Index(index), &StampedCommand::without_stamp(command));
    }

    Cluster::new(|node| {
        let mut disk = MemoryDisk::default();
        restore_disk(
            &cache,
            Index(3),
            &setup(&config, node, 0),
            &mut disk,
            |_| {},
        )
        .unwrap();
        disk
    })
}

#[test]
fn a_backup_of_every_old_level_is_raised_and_its_keys_keep_their_lifetimes() {
    for level in (1..Level::OLDEST.number()).filter_map(Level::new) {
        let mut cluster = restored(level);
        raise_without(&mut cluster, NodeId(3));
        assert_raised_once(&mut cluster);

        let replies = cluster.read(&["GET color", "TTL color"]);
        assert_eq!(replies[0], "\"blue\"", "level {level}");
        let seconds: u64 = replies[1].parse().unwrap();
        assert!(
            (3_590..3_600).contains(&seconds),
            "{seconds} s at level {level}"
        );
    }
}

#[test]
fn a_restored_server_that_starts_after_a_compaction_keeps_its_files_out_of_quarantine() {
    for level in [Level::OLDEST, Level::NEWEST] {
        let mut cluster = restored(level);
        cluster.config.raft.trailing_entries = 0;
        raise_without(&mut cluster, NodeId(3));
        cluster.take_snapshots();
        cluster.run_for(Duration::millis(100));

        cluster.start(NodeId(3));
        cluster.run_for(Duration::secs(1));
        let late = &cluster.running[&NodeId(3)];
        assert!(late.raft().log().base().index > Index(3));
        assert_eq!(late.quarantine().bytes(), 0, "level {level}");
    }
}

/// n3 has the latest entries, and reports them once. Then only n1 and n2 run, from old disks.
#[test]
fn a_reported_committed_entry_still_binds_after_another_start() {
    let mut cluster = restored(Level::NEWEST);
    let [n1, n2, n3] = [1, 2, 3].map(NodeId);
    cluster.start_all();
    cluster.run_for(Duration::secs(1));
    let copies = cluster.disks.clone();
    open_session(&mut cluster);
    cluster.run_for(Duration::secs(1));

    for node in [n1, n2] {
        cluster.kill(node);
        cluster.disks.insert(node, copies[&node].clone());
    }
    cluster.run_for(Duration::secs(1));
    cluster.start_all();
    cluster.run_for(Duration::millis(1));
    NODES.into_iter().for_each(|node| cluster.kill(node));

    cluster.start(n1);
    cluster.start(n2);
    cluster.run_for(Duration::secs(8));
    assert_eq!(cluster.leader(), None);

    cluster.start(n3);
    cluster.run_for(Duration::secs(2));
    assert_eq!(cluster.leader(), Some(n3));
    let mut files = cluster.disks.values().flat_map(|disk| disk.0.keys());
    assert!(!files.any(|name| name.starts_with("reported-")));
}

#[test]
fn a_cluster_at_the_oldest_level_rises_only_on_request_and_with_all_members() {
    let mut cluster = stored(Level::OLDEST);
    raise_without(&mut cluster, NodeId(3));
    assert_eq!(cluster.announcements, []);

    let session = open_session(&mut cluster);
    let raise = RequestBody::Command(in_session(session, 1, Raise(Level::NEWEST).into()));
    let leader = cluster.leader().unwrap();
    let refusal = Refusal::MemberBelowLevel { member: NodeId(3) };
    assert_eq!(
        cluster.request(leader, raise.clone()),
        Outcome::Refused(refusal)
    );

    cluster.start_all();
    cluster.request(leader, raise);
    assert_eq!(cluster.running[&leader].level(), Level::NEWEST);
}

#[test]
fn a_new_cluster_with_an_old_level_in_its_settings_begins_at_the_oldest() {
    let mut cluster = Cluster::new(|_| MemoryDisk::default());
    cluster.config.level = Level::ONE;
    assert_raised_once(&mut cluster);
    assert_eq!(cluster.raises.first(), Some(&Index(1)));
    assert_eq!(cluster.announcements, []);
}
