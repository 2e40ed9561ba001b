//! An episode of a random run that exercises three rarely needed safeguards: hiding expired keys
//! from reads, refusing late writes after a pause, and detecting an altered cache.

use super::Episode;
use crate::nemesis::pick;
use crate::scenario::{Action, Operation, ReadPath};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, NodeId};

/// How many keys expire at once in each of two databases. A log entry removes only one.
const EXPIRING: u64 = 6;
/// The database for Redis commands, all of whose keys expire. Typed operations use database 0.
const DATABASE: u32 = 3;
const TTL_MS: u64 = 60;

pub(super) fn exercise_all(episode: &mut Episode) {
    for _ in 0..10 {
        read_expired_keys(episode);
    }
    episode.wait_millis(1_000, 1_500);
    give_up_at_paused_server(episode);
    episode.wait_millis(1_000, 1_500);
    // Servers with an injected bug ignore being told that their cache differs, so alter none of
    // theirs.
    if !episode.world.scenario().mutants.any() {
        alter(episode);
    }
}

/// Returns one of the last three clients, which have no workload.
fn idle_client(episode: &Episode, index: u32) -> ClientId {
    ClientId(episode.world.scenario().clients.count - index)
}

/// Reads keys that have expired but are not removed yet. Slow disks delay the entry that advances
/// log time, and those that remove the keys.
fn read_expired_keys(episode: &mut Episode) {
    let typed = idle_client(episode, 0);
    let other = idle_client(episode, 1);

    let operations = (1..=EXPIRING).flat_map(expiring_writes).collect();
    episode.act(Operation::Batch { operations }.asked_by(other));

    episode.wait_millis(TTL_MS - 10, TTL_MS - 10);
    set_disks(episode, 100);
    episode.wait_millis(40, 60);
    for _ in 0..3 {
        // This key is removed last.
        let key = format!("gone{EXPIRING}");
        let reads = [
            (typed_read(episode, key.clone()), typed),
            (redis_read(episode, key), other),
        ];
        for (read, client) in reads {
            episode.act(read.asked_by(client));
        }
    }

    episode.wait_millis(200, 250);
    set_disks(episode, 1);
    episode.wait_millis(200, 250);
}

/// Writes a key that expires soon, in each of the two databases.
fn expiring_writes(number: u64) -> [Operation; 2] {
    let key = format!("gone{number}");
    let ttl = Some(Duration::millis(TTL_MS));
    let set = redis(format!("SET {key} 1 PX {TTL_MS}"), None, ReadPath::Quorum);
    [
        set,
        Operation::Put {
            key,
            value: "1".into(),
            ttl,
        },
    ]
}

fn set_disks(episode: &mut Episode, factor: u32) {
    for node in episode.servers() {
        episode.act(Action::SlowDisk { node, factor });
    }
}

fn redis(command: String, node: Option<NodeId>, path: ReadPath) -> Operation {
    Operation::Redis {
        command: command.into(),
        database: DATABASE,
        node,
        path,
    }
}

fn server_and_path(episode: &mut Episode) -> (Option<NodeId>, ReadPath) {
    let follower = episode.follower();
    let server = episode.chance_percent(30).then_some(follower);
    let paths = [ReadPath::Quorum, ReadPath::Lease, ReadPath::Stale];
    (server, pick(episode.rng, &paths).unwrap_or_default())
}

fn typed_read(episode: &mut Episode, key: String) -> Operation {
    let (node, path) = server_and_path(episode);
    let limit = pick(episode.rng, &[1, 5, 200]).unwrap_or(1);
    match episode.rng.below(8) {
        0 => Operation::Get { key, node, path },
        1 => Operation::GetMany {
            of: vec![key],
            node,
            path,
        },
        2 => Operation::GetExpiry { key },
        3 => Operation::Describe { of: vec![key] },
        4 => Operation::Count {},
        5 => Operation::List {
            prefix: "gone".into(),
            after: None,
            limit,
            node,
            path,
        },
        _ => Operation::Scan {
            cursor: episode.rng.below(10),
            limit,
        },
    }
}

fn redis_read(episode: &mut Episode, key: String) -> Operation {
    let commands = [
        "GET {}",
        "EXISTS {}",
        "PTTL {}",
        "KEYS *",
        "DBSIZE",
        "RANDOMKEY",
    ];
    match pick(episode.rng, &commands) {
        Some(command) if episode.chance_percent(85) => {
            let (node, path) = server_and_path(episode);
            redis(command.replace("{}", &key), node, path)
        }
        _ => Operation::Watch {
            of: vec![key],
            database: DATABASE,
        },
    }
}

/// Sends writes to a paused server, and closes the connections before it resumes. The client can't
/// know whether its write has happened, and may repeat it elsewhere.
fn give_up_at_paused_server(episode: &mut Episode) {
    let node = if episode.chance_percent(60) {
        episode.leader
    } else {
        episode.follower()
    };
    let client = idle_client(episode, 2);
    let send = |connection, line: &str| Action::Send {
        client,
        lines: vec!["SELECT 1".into(), line.into()],
        connection,
        node: Some(node),
    };

    episode.act(send(1, "SET order new"));
    episode.wait_millis(300, 500);

    episode.act(Action::Pause { node });
    // Connection 1 was open before the pause, and connection 2 opens during it.
    for connection in [1, 2] {
        episode.wait_millis(100, 500);
        episode.act(send(connection, "SET order paid"));
        episode.wait_millis(500, 1_000);
        episode.act(Action::Close {
            client,
            connection,
            only_sending: true,
        });
    }
    episode.act(Action::Resume { node });
}

/// Flips a bit in one server's cache, so that a read through the log has another result there.
fn alter(episode: &mut Episode) {
    let servers = episode.servers();
    let node = pick(episode.rng, &servers).unwrap_or(episode.leader);
    let client = idle_client(episode, 0);
    let key = String::from("altered");

    let write = Operation::Put {
        key: key.clone(),
        value: "right".into(),
        ttl: None,
    };
    episode.act(write.asked_by(client));
    episode.wait_millis(500, 600);

    episode.act(Action::AlterState {
        node,
        key: key.clone(),
    });
    episode.wait_millis(0, 500);

    let read = Operation::Get {
        key,
        node: None,
        path: ReadPath::Log,
    };
    episode.act(read.asked_by(client));
}
