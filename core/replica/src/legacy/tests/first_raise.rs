//! A cluster below [`Level::OLDEST`] raises itself, and keeps its data.

use super::{NODES, TODAY, directory, empty, in_session, stored};
use crate::testing::cluster::TestCluster;
use crate::{
    Config, Consistency, Event, Input, NotReady, OperatorCommand, Outcome, Readiness, Replica,
    RequestBody, restore_disk,
};
use flotilla_cache::{
    Cache, Command, Found, Founding, Operation, Query, RedisCommand, Refusal, SessionId,
    StampedCommand, TimeToLive,
};
use flotilla_redis::Value;
use flotilla_storage::{Disk, MemoryDisk};
use flotilla_types::{Duration, Index, Level, NodeId};
use std::collections::BTreeSet;
use std::fs;

const STORED_LEVELS: [Level; 3] = [Level::ONE, Level::FOUR, Level::NINE];

/// Tells whether every running server has applied the raise.
fn is_raised(cluster: &TestCluster) -> bool {
    let mut running = cluster.running();
    running.all(|replica| replica.cache().level() >= Level::OLDEST)
}

/// Returns the indexes at which any server has applied an entry that raises to [`Level::OLDEST`].
fn raises(cluster: &TestCluster) -> BTreeSet<Index> {
    let raises = cluster.events().filter_map(|event| match event {
        Event::Applied {
            index,
            command: Command::Found(founding),
            ..
        } if founding.level == Level::OLDEST => Some(*index),
        _ => None,
    });
    raises.collect()
}

fn announcements(cluster: &TestCluster) -> Vec<Event> {
    let announces = |event: &&Event| matches!(event, Event::FirstRaiseBegan { .. });
    cluster.events().filter(announces).cloned().collect()
}

/// Lets each running server begin a snapshot of what it has applied.
fn take_snapshots(cluster: &mut TestCluster) {
    for NodeId(node) in Vec::from_iter(cluster.running().map(Replica::id)) {
        let command = Input::Operator(OperatorCommand::TakeSnapshot);
        cluster.server(node).inputs.push(command);
    }
}

/// Returns the leader's replies to read-only commands, whose words are separated by spaces.
fn read(cluster: &mut TestCluster, lines: &[&str]) -> Vec<String> {
    let command = |line: &&str| {
        RedisCommand::new(line.split(' ').map(|word| word.to_owned().into()).collect())
    };
    let read = RequestBody::Read {
        query: Query::Redis(lines.iter().map(command).collect()),
        consistency: Consistency::Quorum,
    };

    let outcome = cluster.request_in_steps(cluster.leader(), read);
    let Outcome::Read {
        found: Found::Replies(replies),
        ..
    } = outcome
    else {
        panic!("{outcome:?}");
    };
    let decoded = replies
        .iter()
        .map(|reply| Value::decode(&mut &reply.concat()[..]));
    decoded
        .map(|reply| reply.expect("it is RESP").to_string())
        .collect()
}

/// Starts the servers that don't run, and checks that all reach one state through one raise.
fn assert_raised_once(cluster: &mut TestCluster) {
    cluster.start_all();
    cluster.step_until(|cluster| is_raised(cluster) && cluster.find_leader().is_some());
    cluster.open_session();
    // The leader collects settings and compares digests once a second.
    cluster.step_for(Duration::millis(1_200));

    let states = NODES.map(|node| {
        let replica = cluster.replica(node);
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
    let raises = raises(cluster);
    assert_eq!(raises.len(), 1, "{raises:?}");
}

fn assert_has_acknowledged_writes(cluster: &mut TestCluster, level: Level) {
    let acknowledged = fs::read_to_string(directory(level).join("acknowledged.txt")).unwrap();
    let (reads, expected): (Vec<_>, Vec<_>) = (acknowledged.lines())
        .map(|line| line.split_once('\t').unwrap().1.split_once('\t').unwrap())
        .unzip();
    assert!(reads.len() > 200);
    assert_eq!(read(cluster, &reads), expected, "level {level}");
}

/// Lets the two other servers raise the level.
fn raise_without(cluster: &mut TestCluster, dead: u32) {
    for node in NODES.into_iter().filter(|node| *node != dead) {
        cluster.start(node);
    }
    cluster.step_until(|cluster| is_raised(cluster) && cluster.find_leader().is_some());
    cluster.step_for(Duration::millis(1_200));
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
        while !is_raised(&cluster) {
            let node = cluster.step();
            let replica = cluster.replica(node);
            if replica.cache().level() == Level::OLDEST {
                continue;
            }
            reasons.push(Readiness::default().not_ready(replica, cluster.now));
            for request in &requests {
                let outcome = cluster.clone().request_in_steps(node, request.clone());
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
        assert_eq!(announcements(&cluster), [began]);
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
            cluster.config_mut().raft.trailing_entries = 0;
            cluster.start(1);
            cluster.start(2);
            cluster.step_until(|cluster| !announcements(cluster).is_empty());
            if is_old {
                // The raise can't be committed until n3 has the snapshot.
                let leads = cluster.find_leader() == Some(1);
                cluster.kill(if leads { 2 } else { 1 });
            } else {
                cluster.step_for(Duration::millis(100));
            }
            take_snapshots(&mut cluster);
            cluster.step_until(|cluster| {
                let leader = cluster.replica(cluster.leader()).raft();
                leader.log().base().term == leader.term()
            });

            cluster.snapshots_sent.clear();
            cluster.start(3);
            cluster.step_until(is_raised);
            assert_raised_once(&mut cluster);
            let raises = raises(&cluster);
            let (sent, raise) = (cluster.snapshots_sent.first(), raises.first());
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
    let stages = |cluster: &TestCluster| Vec::from_iter(cluster.running().map(stage));
    let is_writing = |replica: &Replica| replica.writes_pending() > 0;
    let mut repeated_proposals = 0;

    while !is_raised(&cluster) || cluster.running().any(is_writing) {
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
        one_stays_away.step_until(is_raised);

        for mut crashed in [all_restart, one_restarts, one_stays_away] {
            assert_raised_once(&mut crashed);
            assert_has_acknowledged_writes(&mut crashed, level);
            repeated_proposals += usize::from(announcements(&crashed).len() > 1);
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
        cluster.step_until(|cluster| !announcements(cluster).is_empty());
        let leader = cluster.leader();
        for follower in NODES.into_iter().filter(|node| *node != leader) {
            cluster.kill(follower);
        }
        cluster.step_for(Duration::millis(50));
        cluster.kill(leader);

        raise_without(&mut cluster, leader);
        cluster.start(leader);
        assert_eq!(cluster.replica(leader).level_in_log(), Level::OLDEST);
        assert_raised_once(&mut cluster);
        assert_has_acknowledged_writes(&mut cluster, level);
        assert_eq!(announcements(&cluster).len(), 2);
    }
}

#[test]
fn leaving_level_1_activates_maxmemory_only_if_the_keys_fit() {
    for (configured, in_force) in [(1 << 20, 1 << 20), (10_000, 0)] {
        let mut cluster = stored(Level::ONE);
        cluster.config_mut().cache.maxmemory = configured;
        raise_without(&mut cluster, 3);
        assert_raised_once(&mut cluster);

        // Nor does a restart with the same settings activate it.
        NODES.into_iter().for_each(|node| cluster.kill(node));
        assert_raised_once(&mut cluster);
        assert_has_acknowledged_writes(&mut cluster, Level::ONE);
        let cache = cluster.replica(1).cache();
        assert_eq!(cache.config().maxmemory, in_force);
        let began = Event::FirstRaiseBegan {
            from: Level::ONE,
            to: Level::OLDEST,
            disables_maxmemory: in_force == 0,
        };
        assert_eq!(announcements(&cluster), [began]);
    }
}

/// Returns servers that were restored from a backup at `level`. Its key lives for an hour.
fn restored(level: Level) -> TestCluster {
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

    let mut cluster = empty();
    for node in NODES {
        let mut disk = MemoryDisk::default();
        restore_disk(&cache, Index(3), &cluster.setup_of(node), &mut disk, |_| {}).unwrap();
        cluster.replace_disk(node, disk);
    }
    cluster
}

#[test]
fn a_backup_of_every_old_level_is_raised_and_its_keys_keep_their_lifetimes() {
    for level in (1..Level::OLDEST.number()).filter_map(Level::new) {
        let mut cluster = restored(level);
        raise_without(&mut cluster, 3);
        assert_raised_once(&mut cluster);

        let replies = read(&mut cluster, &["GET color", "TTL color"]);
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
        cluster.config_mut().raft.trailing_entries = 0;
        raise_without(&mut cluster, 3);
        take_snapshots(&mut cluster);
        cluster.step_for(Duration::millis(100));

        cluster.start(3);
        cluster.step_for(Duration::secs(1));
        let late = cluster.replica(3);
        assert!(late.raft().log().base().index > Index(3));
        assert_eq!(late.quarantine().bytes(), 0, "level {level}");
    }
}

/// n3 has the latest entries, and reports them once. Then only n1 and n2 run, from old disks.
#[test]
fn a_reported_committed_entry_still_binds_after_another_start() {
    let mut cluster = restored(Level::NEWEST);
    let [n1, n2, n3] = NODES;
    cluster.start_all();
    cluster.step_for(Duration::secs(1));
    let copies = [n1, n2].map(|node| (node, cluster.disk(node).clone()));
    cluster.open_session();
    cluster.step_for(Duration::secs(1));

    for (node, copy) in copies {
        cluster.replace_disk(node, copy);
    }
    cluster.step_for(Duration::secs(1));
    cluster.start_all();
    cluster.step_for(Duration::millis(1));
    NODES.into_iter().for_each(|node| cluster.kill(node));

    cluster.start(n1);
    cluster.start(n2);
    cluster.step_for(Duration::secs(8));
    assert_eq!(cluster.find_leader(), None);

    cluster.start(n3);
    cluster.step_for(Duration::secs(2));
    assert_eq!(cluster.find_leader(), Some(n3));
    let mut files = NODES.iter().flat_map(|node| cluster.disk(*node).list());
    assert!(!files.any(|file| file.name.starts_with("reported-")));
}

#[test]
fn a_cluster_at_the_oldest_level_rises_only_on_request_and_with_all_members() {
    let mut cluster = stored(Level::OLDEST);
    raise_without(&mut cluster, 3);
    assert_eq!(announcements(&cluster), []);

    let session = cluster.open_session();
    let raise = RequestBody::Command(in_session(session, 1, Operation::RaiseLevel(Level::NEWEST)));
    let leader = cluster.leader();
    let refusal = Refusal::MemberBelowLevel { member: NodeId(3) };
    assert_eq!(
        cluster.request_in_steps(leader, raise.clone()),
        Outcome::Refused(refusal)
    );

    cluster.start_all();
    cluster.request_in_steps(leader, raise);
    assert_eq!(cluster.replica(leader).level(), Level::NEWEST);
}

#[test]
fn a_new_cluster_with_an_old_level_in_its_settings_begins_at_the_oldest() {
    let mut cluster = empty();
    cluster.config_mut().level = Level::ONE;
    assert_raised_once(&mut cluster);
    assert_eq!(raises(&cluster).first(), Some(&Index(1)));
    assert_eq!(announcements(&cluster), []);
}
