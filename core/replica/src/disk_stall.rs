//! A disk that hangs reports no error. So a server measures how long its writes take, and a leader
//! hands over leadership if only its own disk is that slow.
//!
//! That a majority has stored more proves little: all disks may have become slow just after that
//! write. So the leader appends an entry, the *probe*, and measures how long its commit takes.

use super::event::{BugEffect, Event};
use super::io::Effects;
use super::server::Replica;
use flotilla_cache::internal::LogCommand;
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{Duration, Index, Instant, KnownBug};
use serde::{Deserialize, Serialize};

/// A write that takes this long is stalled. Two such waits fit into the 5 s that a hand-over may take.
pub(crate) const STALL: Duration = Duration::secs(2);

/// Disks count as equally slow unless one takes this many times as long.
const SLOWER: u64 = 4;

// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct DiskStall {
    log: WriteTime,
    snapshot: WriteTime,
    /// The newest of this server's leadership.
    probe: Option<Probe>,
    /// A probe has shown that a majority is much faster than the log's present write.
    is_slower: bool,
}

// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct WriteTime {
    /// Of the write in progress.
    number: Option<u64>,
    /// Since that write began, or since the last one ended.
    lasting: Duration,
}

// Checkpoints store its fields by position.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Probe {
    index: Index,
    /// The log's write when the probe was appended.
    during: WriteTime,
    is_committed: bool,
}

impl WriteTime {
    /// Returns whether a write has begun or ended.
    fn advance(&mut self, span: Duration, number: Option<u64>) -> bool {
        let has_changed = std::mem::replace(&mut self.number, number) != number;
        self.lasting = match has_changed {
            true => Duration::ZERO,
            false => Duration(self.lasting.0.saturating_add(span.0)),
        };
        has_changed
    }

    fn in_progress(self) -> Option<Duration> {
        self.number.map(|_| self.lasting)
    }
}

impl DiskStall {
    /// How long the oldest write in progress had taken at the last step.
    fn longest(&self) -> Option<Duration> {
        self.log.in_progress().max(self.snapshot.in_progress())
    }

    pub(crate) fn is_slower_than_majority(&self) -> bool {
        self.is_slower
    }

    /// `last` is the end of the log.
    fn needs_probe(&self, last: Index, holds_writes: bool) -> bool {
        if self.log.lasting < STALL || self.probe.is_some_and(|probe| !probe.is_committed) {
            return false;
        }
        match self.log.number {
            // On slow disks, storing one probe would otherwise cause the next.
            Some(write) => self.probe.is_none_or(|probe| {
                probe.index < last || probe.during.number.is_none_or(|during| during == write)
            }),
            // Writes that wait for a stalled snapshot leave the log idle.
            None => holds_writes,
        }
    }
}

impl Replica {
    /// At the end of a step. A server with a timer takes a step in each election timeout, so a longer span was a pause.
    pub(super) fn measure_writes(&mut self, now: Instant) {
        let (shared, stall) = (&self.shared, &mut self.disk_stall);
        let span = now.since(shared.called_at);
        let span = match shared.raft.deadline() {
            Some(_) => span.min(shared.config.raft.election_timeout_max),
            None => span,
        };
        stall
            .snapshot
            .advance(span, self.snapshots.write_in_progress());
        if stall.log.advance(span, shared.log_queue.in_progress()) {
            stall.is_slower = false;
        }
    }

    /// How long the oldest write in progress has taken. A server without a timer takes no step while it waits for that.
    pub(super) fn longest_write(&self, now: Instant) -> Option<Duration> {
        let longest = self
            .disk_stall
            .longest()
            .filter(|_| !self.shared.has_stopped())?;
        Some(match self.shared.raft.deadline() {
            Some(_) => longest,
            None => Duration(longest.0.saturating_add(now.since(self.shared.called_at).0)),
        })
    }

    pub(super) fn hand_over_if_stalled(&mut self, now: Instant, out: &mut Effects) {
        if self.shared.leads_in().is_none() || self.shared.shutdown.is_some() {
            self.disk_stall.probe = None;
            return;
        }
        // The write may have ended in this step.
        if self.disk_stall.log.number != self.shared.log_queue.in_progress() {
            return;
        }
        self.judge_probe(out);
        let shared = &mut self.shared;
        if self.disk_stall.is_slower {
            // A transfer that runs out of time is repeated before any write can make it longer. It is refused while one runs.
            let _ = shared.raft.begin_transfer(now, None, &mut shared.output);
            return;
        }
        let (last, holds_writes) = (
            shared.raft.log().last().index,
            self.snapshots.held_writes() > 0,
        );
        if self.disk_stall.needs_probe(last, holds_writes) {
            self.append_probe(now, out);
        }
    }

    fn append_probe(&mut self, now: Instant, out: &mut Effects) {
        let (during, mutant) = (self.disk_stall.log, KnownBug::HangingLeaderStays);
        let has_bug = self.shared.has_mutant(mutant);
        if has_bug || self.shared.release.has(FormerBehavior::HangingLeaderStays) {
            if has_bug && during.number.is_some() {
                out.events.push(Event::KnownBug {
                    mutant,
                    effect: BugEffect::StalledDiskIgnored,
                });
                // No commit reaches it, so this is reported once.
                let (index, is_committed) = (Index(u64::MAX), false);
                self.disk_stall.probe = Some(Probe {
                    index,
                    during,
                    is_committed,
                });
            }
            return;
        }
        if let Ok(at) = self.propose_entry(now, LogCommand::Advance) {
            let (index, is_committed) = (at.index, false);
            self.disk_stall.probe = Some(Probe {
                index,
                during,
                is_committed,
            });
            out.events.push(Event::DisksProbed {
                index,
                waited: during.lasting,
            });
        }
    }

    fn judge_probe(&mut self, out: &mut Effects) {
        let (stall, commit) = (&mut self.disk_stall, self.shared.raft.commit());
        let Some(probe) = stall
            .probe
            .as_mut()
            .filter(|it| !it.is_committed && it.index <= commit)
        else {
            return;
        };
        probe.is_committed = true;
        let Some(own) = stall
            .log
            .in_progress()
            .filter(|_| stall.log.number == probe.during.number)
        else {
            return;
        };
        let others = Duration(own.0 - probe.during.lasting.0);
        stall.is_slower = own.0 / SLOWER >= others.0;
        if stall.is_slower {
            out.events.push(Event::OwnDiskStalled {
                index: probe.index,
                own,
                others,
            });
        }
    }
}
