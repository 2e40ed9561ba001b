//! Checks that a client finds no expired key: not before an entry has advanced log time, and not
//! while the key waits to be removed. The keys `gone…` are written only by batches, and database 3
//! has no others.

use super::health::{Link, times};
use crate::string_commands::Reply;
use bytes::Bytes;
use flotilla_cache::{Answer, Found, Seen};
use flotilla_sim::{
    Answered, ClientEvent, Node, Operation, OperationResult, SimEventKind, Step, World,
};
use flotilla_types::{Duration, Instant, NodeId};

const DATABASE: u32 = 3;
const PREFIX: &str = "gone";
/// Replies in RESP2 that name no key.
const EMPTY_REPLIES: [&[u8]; 5] = [
    b"$-1\r\n",
    b"*0\r\n",
    b"*1\r\n$-1\r\n",
    b":0\r\n",
    b":-2\r\n",
];

#[derive(Clone, Debug, Default)]
pub(super) struct Expired {
    /// By when all these keys have expired. `None` while a batch is in progress.
    expired_by: Option<Instant>,
    /// The number of replies to requests that began after that.
    pub(super) compared: u64,
}

impl Expired {
    /// Describes a read of this step that finds an expired key, if there is one.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        step.events.iter().find_map(|event| match &event.kind {
            SimEventKind::Client(ClientEvent::Invoked(operation)) => {
                if time_to_live(operation).is_some() {
                    self.expired_by = None;
                }
                None
            }
            SimEventKind::Client(ClientEvent::Answered(answered)) => {
                if let Some(ttl) = time_to_live(&answered.operation) {
                    self.expired_by = Some(step.time + ttl + tolerance(world));
                }
                let expired = self.expired_by.filter(|at| *at < answered.invoked_at)?;
                self.compared += 1;
                if !finds_key(world, answered) {
                    return None;
                }
                Some(format!(
                    "\"{}\" finds a key that had expired by {expired}",
                    answered.operation
                ))
            }
            _ => None,
        })
    }
}

/// Returns how late a key may expire. A follower answers a stale read by the time that it has from
/// its leader.
fn tolerance(world: &World) -> Duration {
    let delay = Link::of(world, NodeId(1), NodeId(2)).delay;
    world.scenario().server.log_time.resolution + times(2, delay)
}

fn time_to_live(operation: &Operation) -> Option<Duration> {
    let Operation::Batch { operations } = operation else {
        return None;
    };
    let of_one = |operation: &Operation| match operation {
        Operation::Redis { command, .. } => Some(Duration::millis(
            command.split_once(" PX ")?.1.parse().ok()?,
        )),
        _ => None,
    };
    operations.iter().filter_map(of_one).max()
}

fn finds_key(world: &World, answered: &Answered) -> bool {
    let lists_one = |keys: &[Bytes]| keys.iter().any(|key| key.starts_with(PREFIX.as_bytes()));
    let reads_only_expiring = match &*answered.operation {
        Operation::Describe { of } => of.iter().all(|key| key.starts_with(PREFIX)),
        Operation::Redis {
            command,
            database: 0,
            ..
        } => match &command.words()[1..] {
            [] => return counts_too_many(world, answered),
            keys => keys.iter().all(|key| key.starts_with(PREFIX.as_bytes())),
        },
        Operation::Redis { database, .. } | Operation::Watch { database, .. } => {
            *database == DATABASE
        }
        _ => false,
    };

    match &answered.result {
        OperationResult::Listed { keys, .. } => lists_one(keys),
        OperationResult::Applied {
            answer: Answer::Reply(reply),
            ..
        } => reads_only_expiring && !EMPTY_REPLIES.contains(&&reply[..]),
        OperationResult::Applied {
            answer: Answer::Found(found),
            ..
        } => match found {
            Found::Scanned { keys, .. } => lists_one(keys),
            Found::Described(all) => reads_only_expiring && all.iter().any(Option::is_some),
            Found::Watched(all) => {
                reads_only_expiring && all.iter().any(|key| matches!(key, Seen::Version(_)))
            }
            _ => false,
        },
        _ => false,
    }
}

/// Tells whether the reply to a `DBSIZE` of database 0 includes a key that expires.
fn counts_too_many(world: &World, answered: &Answered) -> bool {
    let reply = answered.result.reply().map(Reply::decode);
    matches!(reply, Some(Reply::Integer(keys)) if keys.unsigned_abs() > persistent_keys(world))
}

/// Counts the keys of database 0 that never expire. No client removes one.
fn persistent_keys(world: &World) -> u64 {
    let caches = world
        .nodes()
        .iter()
        .filter_map(Node::replica)
        .map(|replica| replica.cache());
    let counts = caches.map(|cache| {
        cache
            .iter()
            .filter(|(_, cached)| cached.database() == 0 && cached.expires.is_none())
            .count()
    });
    counts.max().unwrap_or(0) as u64
}
