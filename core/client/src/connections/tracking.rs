//! Client-side caching: a server tells its clients when keys that they have read change.
//!
//! Each server invalidates from the entries that it applies, so tracking is not replicated. No
//! invalidation is lost, because of three rules:
//!
//! 1. A read is registered when it begins. It sees at least the entries that this server has
//!    applied by then, even if the leader answers it, so each later change finds the registration.
//! 2. An invalidation waits for the reply to the read that it concerns. It is dropped only if that
//!    reply is known to include the change.
//! 3. If the server can't tell which keys have changed, it invalidates all. `freshness.rs` finds
//!    out whether it is missing entries.
//!
//! This file has what all connections share, `tracker.rs` one connection's part, and `commands.rs`
//! the subcommands of CLIENT.

mod commands;
mod freshness;
mod tracker;

pub(super) use commands::{changes_tracking, is_tracking};
pub(super) use tracker::Tracker;

use super::{ConnectionHost, ConnectionId, Connections, Waiter};
use crate::Asked;
use bytes::Bytes;
use flotilla_cache::internal::{ChangedKey, ChangedKeys};
use flotilla_cache::{Notice, Query, RedisCommand};
use flotilla_redis::Value;
use flotilla_types::{Index, Instant};
use freshness::Freshness;
use std::collections::{BTreeMap, BTreeSet};

/// The most memory for registered reads. At this bound, all keys are invalidated.
const MAX_BYTES: usize = 64 << 20;
/// What a registered read counts besides its key.
const READ_BYTES: usize = 128;

/// The tracking state that all connections of a server share.
#[derive(Clone, Debug, Default)]
pub(super) struct Tracking {
    /// See [`ConnectionsConfig::has_tracking`](super::ConnectionsConfig::has_tracking).
    is_supported: bool,
    /// All connections, because any may be the target of a redirect. A running command can't see
    /// `Connections::by_id`, which lends it its own connection.
    pub open: BTreeSet<ConnectionId>,
    clients: BTreeSet<ConnectionId>,
    /// Those of `clients` that have asked for BCAST.
    broadcast_clients: BTreeSet<ConnectionId>,
    /// The keys that each connection may have cached. The entries of a connection that no longer
    /// tracks stay until their keys change.
    reads: BTreeMap<(Bytes, ConnectionId), Registration>,
    bytes: usize,
    /// Whether `reads` was emptied at its bound, and the clients have not been told yet.
    has_overflowed: bool,
    /// The keys of the invalidations that are on their way from one connection to another.
    redirected: Vec<(ConnectionId, ConnectionId, Value)>,
    pub freshness: Freshness,
    overflows: u64,
    lag_resets: u64,
}

#[derive(Clone, Copy, Debug)]
struct Registration {
    /// The number of the command that has read the key last.
    number: u64,
    /// Whether the client has no other reply about this key.
    is_only_read: bool,
    /// The latest entry that has changed the key, if that read may have seen it.
    changed: Option<Index>,
}

/// What a server reports about client-side caching.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrackingStats {
    pub clients: usize,
    /// The pairs of a key and a connection that may have cached it.
    pub items: usize,
    pub bytes: usize,
    /// How often all keys were invalidated because `bytes` had reached its bound.
    pub overflows: u64,
    /// How often all keys were invalidated because the server was cut off or lagging.
    pub lag_resets: u64,
}

impl Tracking {
    pub fn new(is_supported: bool) -> Tracking {
        Tracking {
            is_supported,
            ..Tracking::default()
        }
    }

    pub fn deadline(&self) -> Option<Instant> {
        (!self.clients.is_empty()).then(|| self.freshness.deadline())
    }

    /// Registers that command `number` of a connection reads a key.
    fn add_read(&mut self, key: &[u8], reader: ConnectionId, number: u64) {
        // Copy the key, which would otherwise keep its command's buffer from being freed.
        let read = (Bytes::copy_from_slice(key), reader);
        let registration = self.reads.entry(read).or_insert_with(|| {
            self.bytes += READ_BYTES + key.len();
            Registration {
                number,
                is_only_read: true,
                changed: None,
            }
        });
        registration.is_only_read &= registration.number == number;
        registration.number = number;

        if self.bytes > MAX_BYTES {
            self.forget_reads();
            self.has_overflowed = true;
            self.overflows += 1;
        }
    }

    fn read_of(&mut self, key: &Bytes, reader: ConnectionId) -> Option<&mut Registration> {
        self.reads.get_mut(&(key.clone(), reader))
    }

    fn remove_read(&mut self, key: &Bytes, reader: ConnectionId) {
        if self.reads.remove(&(key.clone(), reader)).is_some() {
            self.bytes -= READ_BYTES + key.len();
        }
    }

    fn forget_reads(&mut self) {
        self.reads.clear();
        self.bytes = 0;
    }

    /// Returns the connections that may need an invalidation for this key.
    fn interested_in(&self, key: &Bytes) -> BTreeSet<ConnectionId> {
        let [first, last] = [i64::MIN, i64::MAX].map(|id| (key.clone(), ConnectionId(id)));
        let readers = self.reads.range(first..=last).map(|((_, id), _)| id);
        readers.chain(&self.broadcast_clients).copied().collect()
    }

    /// Ends a connection's tracking.
    pub fn stop(&mut self, id: ConnectionId) {
        self.broadcast_clients.remove(&id);
        if self.clients.remove(&id) && self.clients.is_empty() {
            self.forget_reads();
        }
    }
}

impl<H: ConnectionHost> Connections<H> {
    #[doc(hidden)]
    #[must_use]
    pub fn tracking_stats(&self) -> TrackingStats {
        let tracking = &self.shared.tracking;
        TrackingStats {
            clients: tracking.clients.len(),
            items: tracking.reads.len(),
            bytes: tracking.bytes,
            overflows: tracking.overflows,
            lag_resets: tracking.lag_resets,
        }
    }

    /// Queues the invalidations for a notice of this server's replica.
    pub(super) fn invalidate_for(&mut self, notice: &Notice) {
        match notice {
            Notice::Changed(changes) => match &changes.keys {
                Some(keys) => keys.iter().for_each(|key| self.invalidate(key, changes)),
                None => self.invalidate_all(Tracker::invalidate_all),
            },
            Notice::Skipped => self.invalidate_all(Tracker::invalidate_all),
            _ => {}
        }
    }

    fn invalidate(&mut self, changed: &ChangedKey, changes: &ChangedKeys) {
        let ChangedKey { key, operation } = changed;
        for id in self.shared.tracking.interested_in(key) {
            let connection = self.by_id.get_mut(&id);
            let Some(tracker) = connection.and_then(|connection| connection.tracker.as_mut())
            else {
                self.shared.tracking.remove_read(key, id);
                continue;
            };

            // A connection's own write is either in flight, or the leader has answered it already.
            let is_own = operation.is_some_and(|position| {
                let calls = &self.shared.calls;
                let writer = (changes.request).and_then(|sent| calls.writer_of(sent, position));
                matches!(writer, Some(Waiter::Connection(writer)) if *writer == id)
                    || tracker.has_written(changes.index, position)
            });
            if tracker.invalidate(key, changes.index, is_own, &mut self.shared.tracking) {
                self.change(id, |_, _| {});
            }
        }
    }

    fn invalidate_all(&mut self, tell: fn(&mut Tracker)) {
        self.shared.tracking.forget_reads();
        for id in self.shared.tracking.clients.clone() {
            self.change(id, |connection, _| {
                connection
                    .tracker
                    .iter_mut()
                    .for_each(|tracker| tell(tracker));
            });
        }
    }

    /// Checks whether this server keeps up with the log, while any client tracks keys.
    pub(super) fn check_freshness(&mut self) {
        let shared = &mut self.shared;
        if shared.tracking.clients.is_empty() {
            return;
        }

        let freshness = &mut shared.tracking.freshness;
        let is_overdue = freshness.is_overdue(shared.now, shared.applied);
        if freshness.begins_probe(shared.now) && !self.is_shutting_down && !shared.has_stopped {
            // No server has applied the last possible entry, so this is never a stale read.
            let ping = Query::Redis(vec![RedisCommand::new(vec!["PING".into()])]);
            shared.ask(Index(u64::MAX), Asked::Read(vec![ping]), Waiter::Freshness);
        }
        if is_overdue {
            shared.tracking.lag_resets += 1;
            self.invalidate_all(Tracker::invalidate_all_at_once);
        }
    }

    /// Carries out what one connection has caused for others: an overflow, or a redirect.
    pub(super) fn advance_tracking(&mut self) {
        if std::mem::take(&mut self.shared.tracking.has_overflowed) {
            self.invalidate_all(Tracker::invalidate_all);
        }
        for (from, to, keys) in std::mem::take(&mut self.shared.tracking.redirected) {
            if self.by_id.contains_key(&to) {
                self.change(to, |target, _| target.send_redirected(keys));
            } else {
                self.change(from, |source, _| source.on_broken_redirect(to));
            }
        }
    }
}
