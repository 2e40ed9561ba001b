//! A disk that hangs reports no error, so a server measures how long its writes take.

use crate::server::Replica;
use flotilla_types::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// A write that takes this long is stalled.
pub(crate) const STALL: Duration = Duration::secs(2);

/// How long the present writes of the log and of a snapshot have taken.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct DiskStall {
    pub(crate) log: WriteTime,
    snapshot: WriteTime,
}

/// A stopwatch for the writes of one disk queue.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct WriteTime {
    /// The number of the write in progress.
    pub(crate) number: Option<u64>,
    /// The time since that write began, or since the last one ended.
    pub(crate) lasting: Duration,
}

impl WriteTime {
    /// Adds `span`, given the write that is now in progress.
    fn advance(&mut self, span: Duration, number: Option<u64>) {
        self.lasting = if self.number == number {
            Duration(self.lasting.0.saturating_add(span.0))
        } else {
            Duration::ZERO
        };
        self.number = number;
    }

    pub(crate) fn in_progress(self) -> Option<Duration> {
        self.number.map(|_| self.lasting)
    }
}

impl DiskStall {
    /// How long the oldest write in progress had taken at the last step.
    fn longest(&self) -> Option<Duration> {
        self.log.in_progress().max(self.snapshot.in_progress())
    }
}

impl Replica {
    /// Adds the time since the last step to the writes in progress. A server with a timer takes a
    /// step in each election timeout, so a longer span was a pause, and does not count in full.
    pub(crate) fn measure_writes(&mut self, now: Instant) {
        let shared = &self.shared;
        let stall = &mut self.disk_stall;
        let span = now.since(shared.called_at);
        let span = match shared.raft.deadline() {
            Some(_) => span.min(shared.config.raft.election_timeout_max),
            None => span,
        };

        stall
            .snapshot
            .advance(span, self.snapshots.write_in_progress());
        stall.log.advance(span, shared.log_queue.in_progress());

        let is_stalled = stall.log.in_progress() >= Some(STALL);
        self.shared.raft.set_disk_stalled(is_stalled);
    }

    /// Returns how long the oldest write in progress has taken. A server without a timer takes no
    /// step while it waits, so the time since its last step is added.
    pub(crate) fn longest_write(&self, now: Instant) -> Option<Duration> {
        if self.shared.has_stopped() {
            return None;
        }
        let longest = self.disk_stall.longest()?;
        Some(match self.shared.raft.deadline() {
            Some(_) => longest,
            None => Duration(longest.0.saturating_add(now.since(self.shared.called_at).0)),
        })
    }
}
