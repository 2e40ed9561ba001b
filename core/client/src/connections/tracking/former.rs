//! The tracking of release 0.9.0, whose scenarios depend on the time and order of its messages. See
//! [`FormerBehavior::UnorderedInvalidations`](flotilla_types::FormerBehavior).

use super::Tracking;
use super::messages::Invalidation;
use super::questions::{Arrived, Declared, declared_by};
use super::tracker::{Mode, Tracker};
use crate::connections::connection::Connection;
use crate::connections::pending_command::{PendingCommand, Purpose, commands_in};
use crate::connections::{ConnectionHost, Connections, Waiter};
use bytes::Bytes;
use flotilla_cache::{AccessKind, ChangedKeys, KeyAccess, Notice};
use flotilla_types::Index;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

#[derive(Clone, Debug, Default)]
pub(super) struct FormerTracker {
    reads: BTreeMap<Bytes, Registration>,
    /// The number of the latest command that has begun, asks the cluster, and does not block.
    pub last_begun: u64,
    /// For NOLOOP, the entries and positions of answered writes that this server has not applied.
    own_writes: Vec<(Index, Range<usize>)>,
    /// The unsent invalidations, by the command whose reply must precede them.
    queued: BTreeMap<u64, Vec<Queued>>,
}

#[derive(Clone, Copy, Debug)]
struct Registration {
    /// The number of the command that has read the key last.
    number: u64,
    is_only_read: bool,
    /// The latest entry that has changed the key, if that read may have seen it.
    changed: Option<Index>,
}

#[derive(Clone, Debug)]
enum Queued {
    Key(Bytes),
    /// The reply to the key's only read may include the change, so the read stays registered.
    UnlessSeen(Bytes),
    All,
}

fn declared_in(command: &PendingCommand) -> impl Iterator<Item = Declared> {
    commands_in(command.operations()).flat_map(declared_by)
}

impl FormerTracker {
    pub fn on_begin(&mut self, command: &PendingCommand) {
        if !matches!(command.purpose, Purpose::Reply | Purpose::Exec(_)) {
            return;
        }
        let number = command.number;
        self.last_begun = number;

        for declared in declared_in(command).filter(|_| command.is_tracked) {
            if let Declared::Read(key) = declared {
                let read = self.reads.entry(key).or_insert(Registration {
                    number,
                    is_only_read: true,
                    changed: None,
                });
                read.is_only_read &= read.number == number;
                read.number = number;
            }
        }
    }

    fn queue(&mut self, after: u64, queued: Queued) {
        self.queued.entry(after).or_default().push(queued);
    }

    fn invalidate_all(&mut self) {
        self.reads.clear();
        self.own_writes.clear();
        self.queue(self.last_begun, Queued::All);
    }

    pub fn invalidate_all_at_once(&mut self) {
        self.invalidate_all();
        self.queue(0, Queued::All);
    }

    /// Drops the invalidations for changes that a read has seen, because it ran after `entry`.
    fn on_read_answered(&mut self, number: u64, entry: Index) {
        let is_seen = |read: &mut Registration| read.changed.take_if(|at| *at <= entry).is_some();
        if let Some(queued) = self.queued.get_mut(&number) {
            queued.retain(|queued| match queued {
                Queued::UnlessSeen(key) => !self.reads.get_mut(key).is_some_and(is_seen),
                Queued::Key(_) | Queued::All => true,
            });
        }
    }

    /// Takes the keys that wait for no reply from `first_open` on. `None` stands for all.
    fn take_due(&mut self, first_open: u64) -> Option<BTreeSet<Bytes>> {
        let mut keys = BTreeSet::new();
        let mut has_all = false;
        let later = self.queued.split_off(&first_open);
        for (after, due) in std::mem::replace(&mut self.queued, later) {
            for queued in due {
                match queued {
                    Queued::All => has_all = true,
                    Queued::Key(key) => drop(keys.insert(key)),
                    Queued::UnlessSeen(key) => {
                        if (self.reads.get(&key)).is_some_and(|read| read.number == after) {
                            self.reads.remove(&key);
                        }
                        keys.insert(key);
                    }
                }
            }
        }
        (!has_all).then_some(keys)
    }
}

impl Tracker {
    /// Queues an invalidation if the client may have cached the key. Returns whether it did.
    fn invalidate_as_formerly(&mut self, key: &Bytes, entry: Index, is_own: bool) -> bool {
        let has_prefix = self.prefix_of(key).is_some();
        let Some(former) = self.former.as_mut().filter(|_| !(is_own && self.no_loop)) else {
            return false;
        };
        if has_prefix {
            former.queue(former.last_begun, Queued::Key(key.clone()));
            return true;
        }
        let Some(read) = former.reads.get_mut(key) else {
            return false;
        };

        let after = if is_own {
            former.last_begun
        } else {
            read.number
        };
        if read.is_only_read && after == read.number {
            let is_first = read.changed.is_none();
            read.changed = read.changed.max(Some(entry));
            if is_first {
                former.queue(after, Queued::UnlessSeen(key.clone()));
            }
        } else {
            former.reads.remove(key);
            former.queue(after, Queued::Key(key.clone()));
        }
        true
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Notes answers before they become replies. Writes invalidate their declared keys at once.
    pub(super) fn track_as_formerly(&mut self, arrived: &Arrived, applied: Index) {
        let (Some(tracker), Some(first)) = (&mut self.tracker, self.pending.front()) else {
            return;
        };
        let Some(former) = &mut tracker.former else {
            return;
        };

        let index = arrived.index;
        let answered = self.pending.iter().take(arrived.positions().len());
        if !first.writes {
            answered.for_each(|read| former.on_read_answered(read.number, index));
        } else if index > applied && tracker.no_loop {
            former.own_writes.retain(|(entry, _)| *entry > applied);
            former.own_writes.push((index, arrived.positions()));
        } else if index > applied {
            for declared in answered.flat_map(declared_in) {
                if let Declared::Write(key) = declared {
                    tracker.invalidate_as_formerly(&key, index, true);
                }
            }
        }
    }

    /// Sends the invalidations that wait for no reply.
    pub(in crate::connections) fn release_as_formerly(&mut self, tracking: &mut Tracking) {
        let first_open = self.first_open();
        let Some(tracker) = &mut self.tracker else {
            return;
        };
        let Some(former) = &mut tracker.former else {
            return;
        };
        let Some(keys) = former.take_due(first_open) else {
            return self.send_invalidation(Invalidation::All, tracking);
        };

        let keys = Vec::from_iter(keys.iter().map(|key| &key[..]));
        let per_message = if tracker.mode == Mode::Broadcast {
            usize::MAX
        } else {
            1
        };
        for keys in keys.chunks(per_message) {
            self.send_invalidation(Invalidation::of(keys), tracking);
        }
    }
}

impl<H: ConnectionHost> Connections<H> {
    pub(super) fn invalidate_as_formerly(&mut self, notice: &Notice) {
        let is_flush = |access: &KeyAccess| access.kind == AccessKind::Flush;
        match notice {
            Notice::Changed(changes)
                if changes.has_all_changes() && !changes.accesses.iter().any(is_flush) =>
            {
                let accesses = changes.accesses.iter();
                for access in accesses.filter(|access| access.kind != AccessKind::Read) {
                    self.invalidate_key_as_formerly(access, changes);
                }
            }
            Notice::Changed(_) | Notice::Skipped => self.change_all_trackers(|tracker, _| {
                (tracker.former.iter_mut()).for_each(|former| former.invalidate_all());
            }),
            _ => {}
        }
    }

    fn invalidate_key_as_formerly(&mut self, access: &KeyAccess, changes: &ChangedKeys) {
        let is_at =
            |positions: &Range<usize>| access.operation.is_some_and(|at| positions.contains(&at));
        let writer = changes.executed().and_then(|request| {
            let mut writers = self.shared.calls.writers_of(request);
            match writers.find(|(positions, _)| is_at(positions))? {
                (_, Waiter::Connection(id)) => Some(*id),
                _ => None,
            }
        });

        for id in self.shared.tracking.clients.clone() {
            let connection = self.by_id.get_mut(&id);
            let Some(tracker) = connection.and_then(|own| own.tracker.as_mut()) else {
                continue;
            };
            let is_own = writer == Some(id)
                || (tracker.former.iter().flat_map(|former| &former.own_writes))
                    .any(|(entry, positions)| *entry == changes.index && is_at(positions));
            if tracker.invalidate_as_formerly(&access.key, changes.index, is_own) {
                self.change(id, |_, _| {});
            }
        }
    }
}
