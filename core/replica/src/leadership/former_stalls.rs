//! How a leader of release 0.4.0 gives up leadership when it stalls
//! ([`FormerBehavior::StallsByCause`]). `stall_detector.rs` has today's rule.
//!
//! If its log's write takes long, the leader appends an entry, the *probe*, and measures how long
//! its commit takes. It transfers leadership if only its own disk is that slow. It also steps down
//! if it is far from all others.

use super::disk_stall::{DiskStall, STALL, WriteTime};
use crate::io::Effects;
use crate::io::event::{BugEffect, Event};
use crate::server::Replica;
use flotilla_cache::Command;
use flotilla_types::{Duration, FormerBehavior, Index, Instant, KnownBug};
use serde::{Deserialize, Serialize};

/// Disks count as equally slow unless one takes this many times as long.
const SLOW_DISK_FACTOR: u64 = 4;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Probing {
    /// The newest probe since this server began to lead.
    probe: Option<Probe>,
    /// A probe has shown that a majority is much faster than the log's present write.
    pub(crate) is_slower: bool,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Probe {
    index: Index,
    /// The log's write when the probe was appended.
    during: WriteTime,
    is_committed: bool,
}

impl DiskStall {
    /// Tells whether the leader should append a probe. `last` is the end of the log.
    fn needs_probe(&self, last: Index, holds_writes: bool) -> bool {
        if self.log.lasting < STALL || self.former.probe.is_some_and(|probe| !probe.is_committed) {
            return false;
        }
        match self.log.number {
            // Don't probe if the slow write only stores the previous probe. Otherwise, on slow
            // disks, each probe would cause the next.
            Some(write) => self.former.probe.is_none_or(|probe| {
                probe.index < last || probe.during.number.is_none_or(|during| during == write)
            }),
            // Writes that wait for a stalled snapshot leave the log idle.
            None => holds_writes,
        }
    }
}

impl Replica {
    /// Lets a leader that does not know the time step down if it is far from all others. Returns
    /// whether it no longer leads.
    pub(crate) fn steps_down_if_far(&mut self, now: Instant) -> bool {
        let shared = &mut self.shared;
        if shared.release.has(FormerBehavior::StallsByCause) {
            shared.raft.step_down_if_far(now, &mut shared.output);
        }
        shared.leads_in().is_none()
    }

    pub(crate) fn transfer_if_disk_stalled(&mut self, now: Instant, out: &mut Effects) {
        if self.shared.leads_in().is_none() || self.shared.shutdown.is_some() {
            self.disk_stall.former.probe = None;
            return;
        }
        // The write may have ended in this step.
        if self.disk_stall.log.number != self.shared.log_queue.in_progress() {
            return;
        }

        self.judge_probe(out);
        let shared = &mut self.shared;
        if self.disk_stall.former.is_slower {
            // Try in every step, so that a transfer that timed out begins again before new writes
            // are accepted. The refusal while one is in progress is harmless.
            let _ = shared
                .raft
                .transfer_leadership(now, None, &mut shared.output);
            return;
        }

        let last = shared.raft.log().last().index;
        let holds_writes = self.snapshots.held_writes() > 0;
        if self.disk_stall.needs_probe(last, holds_writes) {
            self.append_probe(now, out);
        }
    }

    fn append_probe(&mut self, now: Instant, out: &mut Effects) {
        let during = self.disk_stall.log;
        let mutant = KnownBug::HangingLeaderStays;
        let has_bug = self.shared.has_mutant(mutant);
        if has_bug || self.shared.release.has(FormerBehavior::HangingLeaderStays) {
            if has_bug && during.number.is_some() {
                out.events.push(Event::KnownBug {
                    mutant,
                    effect: BugEffect::StalledDiskIgnored,
                });
                // Record a probe that is never committed, so that the bug is reported only once.
                let index = Index(u64::MAX);
                let is_committed = false;
                self.disk_stall.former.probe = Some(Probe {
                    index,
                    during,
                    is_committed,
                });
            }
            return;
        }

        if let Ok(at) = self.propose_entry(now, Command::Advance) {
            let index = at.index;
            let is_committed = false;
            self.disk_stall.former.probe = Some(Probe {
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

    /// Once the probe is committed, compares the time that this took with the leader's own write.
    fn judge_probe(&mut self, out: &mut Effects) {
        let stall = &mut self.disk_stall;
        let commit = self.shared.raft.commit();
        let Some(probe) = stall
            .former
            .probe
            .as_mut()
            .filter(|probe| !probe.is_committed && probe.index <= commit)
        else {
            return;
        };
        probe.is_committed = true;

        if stall.log.number != probe.during.number {
            return;
        }
        let Some(own) = stall.log.in_progress() else {
            return;
        };
        let others = Duration(own.0 - probe.during.lasting.0);
        stall.former.is_slower = own.0 / SLOW_DISK_FACTOR >= others.0;
        if stall.former.is_slower {
            out.events.push(Event::OwnDiskStalled {
                index: probe.index,
                own,
                others,
            });
        }
    }
}
