//! Client-side caching: a server tells its clients when keys that they have read change.
//!
//! Each server invalidates from the entries that it applies, so tracking is not replicated. A
//! client sees the order of the log, as if Redis had run it, because of these rules:
//!
//! 1. A read outside the log is registered when it is asked. It sees at least the entries that this
//!    server has applied by then, so each later change finds the registration. The entry that the
//!    answer names tells which of those changes the reply includes.
//! 2. A read in the log is registered when this server applies it, in order with the changes around
//!    it. An answer that depends on its entry waits until then (`submissions.rs`). A script that
//!    another server has run is repeated in the log (`unknown_reads.rs`).
//! 3. An invalidation follows the reply that it makes stale, or that of the connection's own write,
//!    and precedes all later replies (`messages.rs`).
//! 4. If the server can't tell which keys have changed, it names all tracked keys. `freshness.rs`
//!    finds out whether it is missing entries.
//!
//! This file turns applied entries into invalidations. `tracker.rs` has one connection's keys,
//! `readers.rs` and `broadcast.rs` find the connections that a key concerns, and `commands.rs` has
//! the subcommands of CLIENT.

mod broadcast;
mod commands;
mod expiry;
mod freshness;
mod messages;
mod readers;
mod submissions;
mod tracker;
mod unknown_reads;

pub(super) use commands::{changes_tracking, is_tracking, waits_for_replies};
pub(super) use submissions::Arrived;
pub(super) use tracker::Tracker;

use super::{Closing, ConnectionHost, ConnectionId, Connections, ConnectionsConfig, Waiter};
use crate::Asked;
use broadcast::{Batch, Prefixes};
use expiry::Expiry;
use flotilla_cache::{AccessKind, ChangedKeys, Notice, Query, RedisCommand};
use flotilla_types::{Index, Instant};
use freshness::Freshness;
use messages::Invalidation;
use readers::Readers;
use std::collections::BTreeSet;
use submissions::{Held, Own};
use tracker::Mode;

const CHANGES_MISSED: &str =
    "it tracks keys with BCAST, and this server can't name all that have changed";

/// The tracking state that all connections of a server share.
#[derive(Clone, Debug, Default)]
pub(super) struct Tracking {
    /// See [`ConnectionsConfig::has_tracking`].
    is_supported: bool,
    /// All connections, because any may be the target of a redirect. A running command can't see
    /// `Connections::by_id`, which lends it its own connection.
    pub open: BTreeSet<ConnectionId>,
    clients: BTreeSet<ConnectionId>,
    readers: Readers,
    prefixes: Prefixes,
    pub held: Held,
    /// The connections that may have [late reads](unknown_reads::LateRead).
    late_readers: BTreeSet<ConnectionId>,
    expiry: Expiry,
    /// The invalidations that are on their way from one connection to another.
    redirected: Vec<(ConnectionId, ConnectionId, Invalidation)>,
    pub freshness: Freshness,
    overflows: u64,
    lag_resets: u64,
    gap_resets: u64,
}

/// What a server reports about client-side caching.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrackingStats {
    pub clients: usize,
    pub keys: usize,
    /// The pairs of a key and a connection that may have cached it.
    pub items: usize,
    pub prefixes: usize,
    pub bytes: usize,
    /// How often some keys were invalidated because `bytes` had reached its bound.
    pub overflows: u64,
    /// How often all keys were invalidated because the server was cut off or lagging.
    pub lag_resets: u64,
    /// How often all keys were invalidated after a snapshot or an entry with too many keys.
    pub gap_resets: u64,
}

impl Tracking {
    pub fn new(config: &ConnectionsConfig) -> Tracking {
        Tracking {
            is_supported: config.has_tracking,
            ..Tracking::default()
        }
    }

    pub fn deadline(&self) -> Option<Instant> {
        let probe = (!self.clients.is_empty()).then(|| self.freshness.deadline());
        let deadlines = [probe, self.held.deadline(), self.expiry.deadline()];
        deadlines.into_iter().flatten().min()
    }
}

/// Returns a read that makes this server catch up with the leader's commit index. Ask it after
/// [`EVERY_ENTRY`], so that it is never a stale read.
fn probe() -> Asked {
    Asked::Read(vec![Query::Redis(vec![RedisCommand::new(vec![
        "PING".into(),
    ])])])
}

/// The last possible entry, which no server has applied and no reply includes.
const EVERY_ENTRY: Index = Index(u64::MAX);

impl<H: ConnectionHost> Connections<H> {
    #[must_use]
    pub fn tracking_stats(&self) -> TrackingStats {
        let tracking = &self.shared.tracking;
        TrackingStats {
            clients: tracking.clients.len(),
            keys: tracking.readers.keys(),
            items: tracking.readers.items(),
            prefixes: tracking.prefixes.len(),
            bytes: tracking.readers.bytes(),
            overflows: tracking.overflows,
            lag_resets: tracking.lag_resets,
            gap_resets: tracking.gap_resets,
        }
    }

    /// Queues the invalidations for a notice of this server's replica, which has applied the entry
    /// `applied` by now.
    pub(super) fn invalidate_for(&mut self, notice: &Notice, applied: Index) {
        match notice {
            _ if self.shared.tracking.clients.is_empty() => {}
            Notice::Changed(changes) => self.follow_entry(changes),
            Notice::ScriptsRead(reads) => self.follow_scripts(reads),
            Notice::Skipped => self.on_gap(applied, |_| true),
            _ => {}
        }
    }

    /// Registers the reads of an entry and invalidates its changes, in their order.
    fn follow_entry(&mut self, changes: &ChangedKeys) {
        let entry = changes.index;
        let own_commands = self.own_commands(changes);
        let late_reads = self.take_late_reads(changes);
        let mut batch = Batch::default();
        for access in &changes.accesses {
            let key = &access.key;
            let own = (access.operation).and_then(|position| own_commands.get(&position).copied());
            match access.kind {
                AccessKind::Read => {
                    let late = || late_reads.get(&access.operation?).copied();
                    if let Some(own) = own.or_else(late).filter(|own| own.is_tracked) {
                        self.change_tracker(own.connection, |tracker, readers| {
                            tracker.add(key, own.number, Index::ZERO, readers);
                        });
                    }
                }
                AccessKind::Expiry(deadline) if self.shared.tracking.expiry.has_named(deadline) => {
                }
                AccessKind::Change | AccessKind::Expiry(_) => {
                    self.invalidate(key, entry, own);
                    batch.add(&self.shared.tracking.prefixes, key, own);
                }
                AccessKind::Flush => self.change_all_trackers(|tracker, readers| {
                    tracker.on_flush(entry, own, readers);
                }),
            }
        }

        if !changes.has_all_changes() {
            let is_missed = |prefix: &[u8]| changes.may_omit(prefix);
            self.on_gap(entry, is_missed);
            batch.remove_prefixes(is_missed);
        }
        self.broadcast(batch);
    }

    /// Invalidates a key for the connections that have read it before `entry`.
    fn invalidate(&mut self, key: &[u8], entry: Index, own: Option<Own>) {
        for id in self.shared.tracking.readers.of(key).to_vec() {
            self.change_tracker(id, |tracker, readers| {
                tracker.on_change(key, entry, own, readers);
            });
        }
    }

    /// Handles changes up to `entry` whose keys this server will never know. `is_missed` tells
    /// whether one of them may begin with a prefix.
    fn on_gap(&mut self, entry: Index, is_missed: impl Fn(&[u8]) -> bool) {
        self.shared.tracking.gap_resets += 1;
        let missing = self.shared.tracking.prefixes.clients(is_missed);
        self.change_all_trackers(|tracker, readers| {
            if tracker.mode != Mode::Broadcast || missing.contains(&tracker.id) {
                tracker.invalidate_all(entry, readers);
            }
        });
        for id in missing {
            self.change(id, |connection, _| {
                connection
                    .closing
                    .get_or_insert(Closing::CutOff(CHANGES_MISSED));
            });
        }
    }

    fn change_tracker(
        &mut self,
        id: ConnectionId,
        change: impl FnOnce(&mut Tracker, &mut Readers),
    ) {
        self.change(id, |connection, shared| {
            if let Some(tracker) = &mut connection.tracker {
                change(tracker, &mut shared.tracking.readers);
            }
        });
    }

    fn change_all_trackers(&mut self, change: impl Fn(&mut Tracker, &mut Readers)) {
        for id in self.shared.tracking.clients.clone() {
            self.change_tracker(id, &change);
        }
    }

    /// Checks whether this server keeps up with the log, while any client tracks keys.
    pub(super) fn check_freshness(&mut self) {
        let shared = &mut self.shared;
        if shared.tracking.clients.is_empty() {
            return;
        }

        let applied = shared.applied;
        let freshness = &mut shared.tracking.freshness;
        let is_overdue = freshness.is_overdue(shared.now, applied);
        if freshness.begins_probe(shared.now) && !self.is_shutting_down && !shared.has_stopped {
            shared.ask(shared.now, EVERY_ENTRY, probe(), Waiter::Freshness);
        }
        if is_overdue {
            shared.tracking.lag_resets += 1;
            self.change_all_trackers(|tracker, readers| tracker.invalidate_all(applied, readers));
        }
    }

    /// Carries out what one connection has caused for others: an overflow, or a redirect.
    pub(super) fn advance_tracking(&mut self) {
        if self.shared.tracking.readers.is_full() {
            self.shared.tracking.overflows += 1;
            while let Some((key, ids)) = self.shared.tracking.readers.evict() {
                for id in ids.iter() {
                    self.change_tracker(*id, |tracker, readers| {
                        tracker.on_change(&key, EVERY_ENTRY, None, readers);
                    });
                }
            }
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
