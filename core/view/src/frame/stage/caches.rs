//! Shows the same few keys in every server's cache. Each value is compared with that of the server
//! that has applied the most entries.

use super::Recent;
use crate::cluster::key::Key;
use crate::explain::cache::removal_text;
use crate::explain::span;
use crate::frame::cache::value_text;
use crate::model::{StageCache, StageValue, ValueState};
use flotilla_cache::Entry;
use flotilla_replica::Replica;
use flotilla_sim::{Node, World};
use flotilla_types::{Duration, Instant, LogTime};

/// A value counts as new for about as long as a message takes.
const NEW_FOR: Duration = Duration::millis(10);

/// Tells whether the cache is ahead of the log, which only an injected bug allows.
fn skips_entries(replica: &Replica) -> bool {
    replica.applied().index > replica.raft().log().last().index
}

/// Tells whether the server has applied an uncommitted entry of its log, which only an injected bug
/// allows.
fn has_applied_uncommitted(replica: &Replica) -> bool {
    replica.applied().index > replica.raft().commit() && !skips_entries(replica)
}

/// Returns the running server with the highest applied index, preferring those that have applied
/// only committed entries.
pub(crate) fn newest(world: &World) -> Option<&Replica> {
    let running = world.nodes().iter().filter_map(Node::replica);
    running.max_by_key(|replica| {
        (
            !skips_entries(replica),
            !has_applied_uncommitted(replica),
            replica.applied().index,
            world.leader() == Some(replica.raft().id()),
        )
    })
}

pub(crate) struct Caches<'a> {
    pub recent: &'a Recent,
    pub newest: &'a Replica,
    pub now: Instant,
    pub has_failed_check: bool,
}

impl Caches<'_> {
    /// Returns a server's values for `keys`, or `None` while it is down.
    pub fn view<'k>(&self, node: &Node, keys: impl Iterator<Item = &'k Key>) -> Option<StageCache> {
        let replica = node.replica()?;
        let applied = replica.applied().index.0;
        let log_time = replica.log_time(node.clock().at(self.now));
        let title = match applied {
            _ if skips_entries(replica) => format!("claims entry {applied}"),
            _ if has_applied_uncommitted(replica) => "cache, not committed".into(),
            0 => "cache, empty".into(),
            _ => format!("cache at entry {applied}"),
        };
        let values = keys.map(|key| self.value(replica, key, log_time));
        Some(StageCache {
            server: node.id().0,
            title,
            values: values.collect(),
            keys: replica.cache().len(),
        })
    }

    fn value(&self, replica: &Replica, key: &Key, log_time: LogTime) -> StageValue {
        let held = key.get(replica.cache());
        let applied = replica.applied().index;
        let change = self.recent.keys.iter().find(|change| change.key == *key);
        let applied_change = change.filter(|change| change.is_applied_by(replica));
        // The index of the entry that last wrote or removed the key on this server.
        let changed_by = held
            .map(|entry| entry.version)
            .or(applied_change.map(|change| change.index.0));
        let advance = self.recent.applied.get(&replica.raft().id());
        let is_new = advance.is_some_and(|advance| {
            changed_by > Some(advance.from.0) && self.now.since(advance.time) < NEW_FOR
        });

        let contents = |entry: &Entry| (entry.version, value_text(entry));
        let matches_newest = held.map(contents) == key.get(self.newest.cache()).map(contents);
        let state =
            if has_applied_uncommitted(replica) && changed_by > Some(replica.raft().commit().0) {
                ValueState::Uncommitted
            } else if matches_newest && is_new {
                ValueState::New
            } else if matches_newest {
                ValueState::Current
            } else if self.has_failed_check && applied >= self.newest.applied().index {
                ValueState::Wrong
            } else {
                ValueState::Behind
            };

        let absent = applied_change
            .and_then(|change| change.removed)
            .map_or("no key", removal_text);
        // When the expiry was set, or 0 if that is no longer known.
        let since = change
            .and_then(|change| change.expiry)
            .map_or(0, |expiry| expiry.set_at.0);
        let percent_left = held.and_then(|entry| entry.expires).map(|end| {
            let left = end.0.saturating_sub(log_time.0);
            let ttl = end.0.saturating_sub(since);
            left.div_ceil((ttl / 100).max(1)).min(100)
        });
        StageValue {
            text: held.map_or(absent.into(), value_text),
            exists: held.is_some(),
            written_by: changed_by,
            state,
            percent_left,
            time_left: held
                .and_then(|entry| entry.expires)
                .map(|end| span(Duration::micros(end.0.saturating_sub(log_time.0)))),
        }
    }
}
