//! A disk that hangs reports no error, so a server measures how long its writes take.

use crate::shared::Shared;
use flotilla_types::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// A write that takes this long is stalled.
pub(crate) const STALL: Duration = Duration::secs(2);

/// How long the present writes of the log and of a snapshot have taken.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct DiskStall {
    log: WriteTime,
    snapshot: WriteTime,
}

/// A stopwatch for the writes of one disk queue.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct WriteTime {
    /// The number of the write in progress.
    number: Option<u64>,
    /// The time since that write began, or since the last one ended.
    lasting: Duration,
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

    fn in_progress(self) -> Option<Duration> {
        self.number.map(|_| self.lasting)
    }
}

impl DiskStall {
    /// Adds the time since the last step to the writes in progress. A server with a timer takes a
    /// step in each election timeout, so a longer span was a pause, and does not count in full.
    /// `snapshot_write` is the number of the write in progress to a snapshot file.
    pub(crate) fn measure(
        &mut self,
        shared: &mut Shared,
        snapshot_write: Option<u64>,
        now: Instant,
    ) {
        let span = now.since(shared.called_at);
        let span = match shared.raft.deadline() {
            Some(_) => span.min(shared.config.raft.election_timeout_max),
            None => span,
        };

        self.snapshot.advance(span, snapshot_write);
        self.log.advance(span, shared.log_queue.in_progress());

        let is_stalled = self.log.in_progress() >= Some(STALL);
        shared.raft.set_disk_stalled(is_stalled);
    }

    /// Returns how long the oldest write in progress has taken. A server without a timer takes no
    /// step while it waits, so the time since its last step is added.
    pub(crate) fn longest_write(&self, shared: &Shared, now: Instant) -> Option<Duration> {
        if shared.has_stopped() {
            return None;
        }
        let longest = self.log.in_progress().max(self.snapshot.in_progress())?;
        Some(match shared.raft.deadline() {
            Some(_) => longest,
            None => Duration(longest.0.saturating_add(now.since(shared.called_at).0)),
        })
    }

    /// Returns how long the write in progress to the log had taken at the last step.
    pub(crate) fn log_write(&self) -> Option<Duration> {
        self.log.in_progress()
    }
}
