//! Draws the extra requests of a random run. Unlike the workloads, they cover every operation, on a
//! few keys.

use super::{pick, targeted_faults};
use crate::client::Client;
use crate::node::Node;
use crate::scenario::{Action, CommandLine, Operation, ReadPath};
use crate::world::World;
use flotilla_redis::{COMMANDS, Command, Family, Run, random_word};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, NodeId, Rng};

/// The number of counter keys. They are separate, because the cache refuses to add to a string.
const NUMBERS: u64 = 3;
const KEYS: u64 = 6;
/// The number of keys that are written together and expire together.
const EXPIRING: u64 = 10;

const OCCASIONAL_LOSS_PPM: u32 = 10_000;

/// A low value of `cache.found_bytes`. In runs that have it, clients try to read more than that.
pub(super) const SMALL_RESULT: u64 = 64 << 10;

pub(super) fn draw(world: &World, lease_reads: bool, rng: &mut Rng) -> Action {
    let clients = Vec::from_iter(typed_clients(world).map(Client::id));
    let client = pick(rng, &clients).unwrap_or(ClientId(1));
    operation(world, lease_reads, rng).asked_by(client)
}

/// Returns the clients that run no Redis applications.
pub(super) fn typed_clients(world: &World) -> impl Iterator<Item = &Client> {
    let clients = world.clients().iter();
    clients.filter(|client| client.uses_pool() || !world.has_connected(client.id()))
}

/// Returns a final write for each typed client. It must succeed, because all faults are over.
/// Applications have last reads of their own.
pub(super) fn last_writes(world: &World) -> impl Iterator<Item = Action> + '_ {
    typed_clients(world).map(|client| {
        let write = Operation::Put {
            key: "last".into(),
            value: client.id().to_string(),
            ttl: None,
        };
        write.asked_by(client.id())
    })
}

pub(super) fn client_without_queue(world: &World, rng: &mut Rng) -> Option<ClientId> {
    let idle = typed_clients(world).filter(|client| client.queued() == 0);
    pick(rng, &idle.map(Client::id).collect::<Vec<_>>())
}

/// Makes a client only read, for longer than its session lasts without a keep-alive.
pub(super) fn long_read(world: &World, rng: &mut Rng) -> Option<Action> {
    // Each lost message costs a timeout, so the reads could outlast the run.
    if world.scenario().network.loss_ppm > OCCASIONAL_LOSS_PPM {
        return None;
    }
    Some(Action::Read {
        client: client_without_queue(world, rng)?,
        keys: 600,
        prefix: "k".into(),
        first: 1,
        node: None,
        path: ReadPath::Quorum,
    })
}

/// Draws a read from a server that may not know the latest writes, or such a write, by a client
/// that has nothing queued.
pub(super) fn probe(
    world: &World,
    node: NodeId,
    path: ReadPath,
    key: String,
    rng: &mut Rng,
) -> Option<Action> {
    let operation = if rng.chance(250_000) {
        Operation::Put {
            key,
            value: format!("p{}", world.steps()),
            ttl: None,
        }
    } else {
        Operation::Get {
            key,
            node: Some(node),
            path,
        }
    };
    Some(operation.asked_by(client_without_queue(world, rng)?))
}

fn operation(world: &World, lease_reads: bool, rng: &mut Rng) -> Operation {
    let paths = [
        ReadPath::Quorum,
        ReadPath::Log,
        ReadPath::Lease,
        ReadPath::Stale,
    ];
    let path = pick(rng, &paths).unwrap_or_default();
    let path = match path {
        ReadPath::Lease if !lease_reads => ReadPath::Quorum,
        path => path,
    };

    // A chosen server may be a leader that was deposed and does not know it, or a follower.
    let node = match rng.below(10) {
        0..=4 => {
            let leaders = targeted_faults::leaders(world).map(|(node, ..)| node);
            pick(rng, &leaders.collect::<Vec<_>>())
        }
        5 | 6 => {
            let servers: Vec<NodeId> = world.nodes().iter().map(Node::id).collect();
            pick(rng, &servers)
        }
        _ => None,
    };

    match rng.below(23) {
        19.. => string_command(world, rng),
        18 => transaction(world, rng),
        17 => Operation::Describe {
            of: vec![any_key(rng), text_key(rng)],
        },
        16 => {
            if rng.chance(500_000) {
                Operation::Count {}
            } else {
                Operation::Scan {
                    cursor: rng.below(20),
                    limit: pick(rng, &[1, 3, 10]).unwrap_or(10),
                }
            }
        }
        15 => Operation::GetExpiry { key: text_key(rng) },
        14 => expiring(rng),
        0..=7 => write(world, rng),
        8 if is_result_small(world) => large_batch(world, rng),
        8 | 9 => Operation::Batch {
            operations: (0..rng.between(2, 4)).map(|_| part(world, rng)).collect(),
        },
        10 => Operation::GetMany {
            of: vec![text_key(rng), number_key(rng)],
            node,
            path,
        },
        11 => Operation::List {
            prefix: listed_prefix(world, rng).into(),
            after: rng.chance(300_000).then(|| text_key(rng)),
            limit: pick(rng, &[1, 3, 10]).unwrap_or(10),
            node,
            path,
        },
        _ => Operation::Get {
            key: any_key(rng),
            node,
            path,
        },
    }
}

/// Draws any string, counter or expiry command, with any of its options.
fn string_command(world: &World, rng: &mut Rng) -> Operation {
    let is_drawn = |row: &&Command| match row.family {
        // The checks lack its meaning, so they would stop judging its key.
        Family::String => row.name != "incrbyfloat",
        Family::Generic => [
            "expire", "ttl", "persist", "del", "unlink", "exists", "touch",
        ]
        .iter()
        .any(|name| row.name.contains(name)),
        _ => false,
    };
    let rows = COMMANDS.iter().filter(is_drawn);
    let rows = rows.filter(|row| matches!(row.run, Run::Read(_) | Run::Write(_)));
    let row = pick(rng, &Vec::from_iter(rows)).expect("the table has such commands");

    let words = row.random(rng, &mut |name, rng| match name {
        "key" => any_key(rng),
        "unix-seconds" => (1 + calendar_time(world, rng).0 / 1_000_000).to_string(),
        "unix-milliseconds" => (1 + calendar_time(world, rng).0 / 1_000).to_string(),
        _ => random_word(name, rng),
    });
    Operation::redis(CommandLine::of(words.into()))
}

/// Draws the prefix of the keys to list. It never covers the keys of applications.
fn listed_prefix(world: &World, rng: &mut Rng) -> &'static str {
    let prefix = pick(rng, &["n", "k", ""]).unwrap_or_default();
    let has_applications = typed_clients(world).count() < world.clients().len();
    if has_applications { "k" } else { prefix }
}

/// Draws a batch that expects a key's current version, as a transaction after WATCH does.
fn transaction(world: &World, rng: &mut Rng) -> Operation {
    let key = any_key(rng);
    let version = version_of(world, &key);
    Operation::Batch {
        operations: vec![
            Operation::Expect { key, version },
            part(world, rng),
            write(world, rng),
        ],
    }
}

/// Returns a key's version on the first running server, which is sometimes outdated.
fn version_of(world: &World, key: &str) -> Option<u64> {
    let mut running = world.nodes().iter().filter_map(Node::replica);
    Some(running.next()?.cache().get(key.as_bytes())?.version)
}

/// Writes several keys that expire together, more than one entry of the log may remove.
fn expiring(rng: &mut Rng) -> Operation {
    let ttl = Duration::millis(rng.between(20, 500));
    let put = |key| Operation::Put {
        key: format!("e{key}"),
        value: "1".into(),
        ttl: Some(ttl),
    };
    Operation::Batch {
        operations: (1..=EXPIRING).map(put).collect(),
    }
}

/// Draws a write to the expired key that the leader will remove last.
pub(super) fn write_to_expired(world: &World, rng: &mut Rng) -> Option<Action> {
    let cache = world.node(world.leader()?).replica()?.cache();
    if cache.next_expiry()? > cache.time() {
        return None;
    }

    let entries = cache.iter();
    let expired = entries.filter(|(_, cached)| cached.is_expired(cache.time()));
    let expired = expired.filter(|(_, cached)| is_typed_key(cached.key()));
    let (_, cached) = expired.max_by_key(|(entry, cached)| (cached.expires, *entry))?;
    let key = String::from_utf8(cached.key().to_vec()).ok()?;

    let ttl = Some(Duration::secs(1));
    let value = String::from("2");
    let operation = match rng.below(6) {
        0 => Operation::Touch { key, ttl },
        1 => Operation::Increment { key, add: 1 },
        2 => Operation::Append { key, value },
        3 => Operation::Delete { key },
        _ => Operation::CompareAndSwap {
            key,
            expected: rng.chance(500_000).then_some(cached.version),
            value,
            ttl,
        },
    };
    Some(operation.asked_by(client_without_queue(world, rng)?))
}

/// Tells whether a key is one of the typed clients, such as `k7`, and not an application's.
fn is_typed_key(key: &[u8]) -> bool {
    matches!(key, [b'e' | b'k' | b'n', number @ ..] if number.iter().all(u8::is_ascii_digit))
}

fn is_result_small(world: &World) -> bool {
    world.scenario().server.cache.found_bytes == SMALL_RESULT
}

/// Draws a batch whose reads together may exceed the limit for results.
fn large_batch(world: &World, rng: &mut Rng) -> Operation {
    let key = text_key(rng);
    let read = Operation::GetMany {
        of: vec![key; rng.between(10, 30) as usize],
        node: None,
        path: ReadPath::default(),
    };
    Operation::Batch {
        operations: vec![write(world, rng), read.clone(), read],
    }
}

/// Draws one operation of a batch.
fn part(world: &World, rng: &mut Rng) -> Operation {
    if rng.chance(200_000) {
        Operation::Get {
            key: any_key(rng),
            node: None,
            path: ReadPath::default(),
        }
    } else {
        write(world, rng)
    }
}

pub(super) fn text_key(rng: &mut Rng) -> String {
    format!("k{}", 1 + rng.below(KEYS))
}

fn number_key(rng: &mut Rng) -> String {
    format!("n{}", 1 + rng.below(NUMBERS))
}

fn any_key(rng: &mut Rng) -> String {
    if rng.chance(500_000) {
        text_key(rng)
    } else {
        number_key(rng)
    }
}

/// Draws a write. Some fail: an outdated version, a string instead of a number, or a number that
/// becomes too large.
fn write(world: &World, rng: &mut Rng) -> Operation {
    let key = text_key(rng);
    let ttl = rng
        .chance(250_000)
        .then(|| Duration::millis(rng.between(20, 5_000)));
    let padding = if is_result_small(world) && rng.chance(500_000) {
        2_000
    } else {
        0
    };
    let value = format!("x{:0padding$}", world.steps());

    match rng.below(15) {
        0..=2 => Operation::Increment {
            key: number_key(rng),
            add: rng.between(1, 9) as i64 - 3,
        },
        3 => Operation::Increment {
            key: any_key(rng),
            add: pick(rng, &[i64::MAX, i64::MIN, 1]).unwrap_or(1),
        },
        4 => Operation::Touch {
            key: any_key(rng),
            ttl,
        },
        5 => Operation::CompareAndSwap {
            key,
            expected: None,
            value,
            ttl,
        },
        6 | 7 => Operation::CompareAndSwap {
            expected: version_of(world, &key),
            key,
            value,
            ttl,
        },
        12 | 13 => Operation::PutWhen {
            key,
            value,
            exists: pick(rng, &[None, Some(true), Some(false)]).flatten(),
            ttl,
            at_time: (ttl.is_none() && rng.chance(300_000)).then(|| calendar_time(world, rng)),
        },
        14 => Operation::ExpireAt {
            key,
            time: calendar_time(world, rng),
        },
        8 => Operation::Delete { key: any_key(rng) },
        9 => Operation::Append { key, value },
        _ => Operation::Put { key, value, ttl },
    }
}

/// Draws an expiry time, which is mostly soon and sometimes in the past.
fn calendar_time(world: &World, rng: &mut Rng) -> Duration {
    Duration((world.now().0 + rng.below(3_000_000)).saturating_sub(300_000))
}
