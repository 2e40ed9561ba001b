//! Shows the same few keys in every server's cache. Each value is compared with that of the server
//! that has applied the most entries.

use super::Recent;
use crate::cluster::key::Key;
use crate::explain::cache::removal_text;
use crate::explain::span;
use crate::frame::cache::value_text;
use crate::model::{StageCache, StageValue, ValueState};
use flotilla_cache::CachedKey;
use flotilla_replica::Replica;
use flotilla_replica::recording::ServerState;
use flotilla_sim::{Node, World};
use flotilla_types::{Duration, Instant, LogTime};

/// A value counts as new for about as long as a message takes.
const NEW_FOR: Duration = Duration::millis(10);

/// Tells whether the cache is ahead of the log, which only an injected bug allows.
fn skips_entries(server: &ServerState<'_>) -> bool {
    server.applied.index > server.log.last().index
}

/// Tells whether the server has applied an uncommitted entry of its log, which only an injected bug
/// allows.
fn has_applied_uncommitted(server: &ServerState<'_>) -> bool {
    server.applied.index > server.commit && !skips_entries(server)
}

/// Returns the running server with the highest applied index, preferring those that have applied
/// only committed entries.
pub fn newest_state(world: &World) -> Option<ServerState<'_>> {
    let running = world.nodes().iter().filter_map(Node::state);
    running.max_by_key(|server| {
        (
            !skips_entries(server),
            !has_applied_uncommitted(server),
            server.applied.index,
            world.leader() == Some(server.id),
        )
    })
}

/// Returns the replica of [`newest_state`], which an observed server lacks.
pub fn newest(world: &World) -> Option<&Replica> {
    world.node(newest_state(world)?.id).replica()
}

/// Returns a running server's log time. An observed one has only that of its latest entry.
pub fn log_time(node: &Node, server: &ServerState<'_>, now: Instant) -> LogTime {
    let ticking = |replica: &Replica| replica.log_time(node.clock().at(now));
    node.replica().map_or(server.cache.time(), ticking)
}

pub struct Caches<'a> {
    pub recent: &'a Recent,
    pub newest: ServerState<'a>,
    pub now: Instant,
    pub has_failed_check: bool,
}

impl Caches<'_> {
    /// Returns a server's values for `keys`, or `None` while it is down.
    pub fn view<'k>(&self, node: &Node, keys: impl Iterator<Item = &'k Key>) -> Option<StageCache> {
        let server = &node.state()?;
        let applied = server.applied.index.0;
        let log_time = log_time(node, server, self.now);
        let unknown = node.observed().map(|observed| observed.unknown());
        let title = match applied {
            _ if unknown.is_some_and(|unknown| unknown.next_to_apply.is_some()) => {
                format!("recorded to entry {applied}")
            }
            _ if skips_entries(server) => format!("claims entry {applied}"),
            _ if has_applied_uncommitted(server) => "cache, not committed".into(),
            0 => "cache, empty".into(),
            _ => format!("cache at entry {applied}"),
        };
        let values = keys.map(|key| self.value(server, key, log_time));
        Some(StageCache {
            server: node.id().0,
            title,
            values: values.collect(),
            keys: server.cache.len(),
        })
    }

    fn value(&self, server: &ServerState<'_>, key: &Key, log_time: LogTime) -> StageValue {
        let held = key.get(server.cache);
        let applied = server.applied.index;
        let change = self.recent.keys.iter().find(|change| change.key == *key);
        let applied_change = change.filter(|change| change.is_applied_by(server));
        // The index of the entry that last wrote or removed the key on this server.
        let changed_by = held
            .map(|cached| cached.version)
            .or(applied_change.map(|change| change.index.0));
        let advance = self.recent.applied.get(&server.id);
        let is_new = advance.is_some_and(|advance| {
            changed_by > Some(advance.from.0) && self.now.since(advance.time) < NEW_FOR
        });

        let contents = |cached: &CachedKey| (cached.version, value_text(cached));
        let matches_newest = held.map(contents) == key.get(self.newest.cache).map(contents);
        let state = if has_applied_uncommitted(server) && changed_by > Some(server.commit.0) {
            ValueState::Uncommitted
        } else if matches_newest && is_new {
            ValueState::New
        } else if matches_newest {
            ValueState::Current
        } else if self.has_failed_check && applied >= self.newest.applied.index {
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
        let percent_left = held.and_then(|cached| cached.expires).map(|end| {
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
                .and_then(|cached| cached.expires)
                .map(|end| span(Duration::micros(end.0.saturating_sub(log_time.0)))),
        }
    }
}
