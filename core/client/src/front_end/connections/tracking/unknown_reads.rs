//! Finds out which keys a tracked command has read, if its words don't tell. A script may read any
//! key, and only a server that runs it knows which.
//!
//! If another server has run it as a read, it is repeated in the log. If its reply is sent before
//! this server has applied its entry, it is *late*, and its keys are registered with that entry.
//! That misses no change, because later entries are applied later. If the keys never become known,
//! the client gets an invalidation without keys.

use super::messages::Invalidation;
use super::submissions::{Arrived, Own};
use super::tracker::Tracker;
use crate::front_end::connections::connection::Connection;
use crate::front_end::connections::host::ConnectionHost;
use crate::front_end::connections::read_attempts::is_error;
use crate::front_end::connections::{Connections, Shared};
use flotilla_cache::{Answer, ChangedKeys};
use flotilla_types::Index;
use std::collections::BTreeMap;

/// A command whose reply is sent, and whose entry this server has not applied yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct LateRead {
    entry: Index,
    /// Its position in the series of that entry.
    position: usize,
    number: u64,
}

/// Tells whether an answer leaves the client nothing to cache.
fn has_failed(answer: &Answer) -> bool {
    is_error(answer) || matches!(answer, Answer::Refused(_) | Answer::BatchNotDone { .. })
}

impl Tracker {
    /// Invalidates everything if a late read in the entries up to `last` is still unknown.
    pub(super) fn give_up_late_reads(&mut self, last: Index) {
        for late in self.late_reads.extract_if(.., |late| late.entry <= last) {
            self.queue.push(late.number, Invalidation::All);
        }
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Handles the commands in flight whose keys are still unknown, before they get their answers.
    pub(super) fn track_unknown_reads(&mut self, arrived: &Arrived, shared: &mut Shared) {
        let (Some(tracker), Ok(answers)) = (&mut self.tracker, &arrived.answers) else {
            return;
        };
        let unknown = tracker.submission.unknown_reads(arrived.index);
        let entry = arrived.index;

        let commands = self.pending.iter_mut().zip(answers);
        for ((command, answer), position) in commands.zip(arrived.positions()) {
            let number = command.number;
            if !unknown.contains(&number) || has_failed(answer) {
                continue;
            }
            if !tracker.submission.is_in_log {
                command.has_unknown_reads = true;
            } else if entry > shared.applied {
                tracker.late_reads.push(LateRead {
                    entry,
                    position,
                    number,
                });
                shared.tracking.late_readers.insert(self.id);
            } else {
                tracker.queue.push(number, Invalidation::All);
            }
        }
    }
}

impl<H: ConnectionHost> Connections<H> {
    /// Takes the late reads whose keys an entry shows, by their positions in its series.
    pub(super) fn take_late_reads(&mut self, changes: &ChangedKeys) -> BTreeMap<usize, Own> {
        let mut reads = BTreeMap::new();
        if changes.executed().is_none() || !changes.has_all_reads() {
            return reads;
        }

        for connection in self.shared.tracking.late_readers.clone() {
            self.change_tracker(connection, |tracker, _| {
                let is_shown = |late: &mut LateRead| late.entry == changes.index;
                for late in tracker.late_reads.extract_if(.., is_shown) {
                    let own = Own {
                        connection,
                        number: late.number,
                        is_tracked: true,
                    };
                    reads.insert(late.position, own);
                }
            });
        }
        reads
    }

    /// Gives up the late reads whose entries were applied without showing their keys, as the entry
    /// of a repeated request is.
    pub(in crate::front_end::connections) fn give_up_late_reads(&mut self) {
        let applied = self.shared.applied;
        for id in std::mem::take(&mut self.shared.tracking.late_readers) {
            self.change(id, |connection, shared| {
                if let Some(tracker) = &mut connection.tracker {
                    tracker.give_up_late_reads(applied);
                    if !tracker.late_reads.is_empty() {
                        shared.tracking.late_readers.insert(id);
                    }
                }
            });
        }
    }
}
