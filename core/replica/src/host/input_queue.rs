//! The inputs that wait for the next step of a server.

use crate::io::{Envelope, Input};
use crate::server::Replica;
use flotilla_raft::Message;
use flotilla_types::{CalendarTime, Instant};
use std::collections::VecDeque;

/// How far the calendar clock may move from the monotonic one before the replica is told of it
/// again, in microseconds.
const CALENDAR_PRECISION: u64 = 500;

/// Gathers inputs for [`Replica::step_all`]. It holds back the pieces of a leader's snapshot while
/// the replica stores earlier ones, so that the snapshot is never whole in memory.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Inputs {
    ready: Vec<Input>,
    pieces: VecDeque<Envelope>,
    piece_taken_at: Instant,
}

impl Inputs {
    pub fn push(&mut self, input: Input) {
        match input {
            Input::Message(envelope) if is_piece(&envelope.message) => {
                self.pieces.push_back(envelope)
            }
            input => self.ready.push(input),
        }
    }

    /// Whether [`Inputs::take`] would return nothing.
    #[must_use]
    pub fn is_empty(&self, replica: &Replica) -> bool {
        self.ready.is_empty() && (self.pieces.is_empty() || replica.stores_snapshot())
    }

    /// Takes the inputs of the next step. At `now`, the calendar clock shows `calendar`.
    pub fn take(&mut self, replica: &Replica, now: Instant, calendar: CalendarTime) -> Vec<Input> {
        if !replica.stores_snapshot() {
            self.ready
                .extend(self.pieces.pop_front().map(Input::Message));
            self.piece_taken_at = now;
        } else if !self.pieces.is_empty() && self.is_disk_behind(replica, now) {
            self.ready.iter_mut().for_each(forget_round);
        }

        let expected = replica.own_calendar(now);
        if expected.is_none_or(|expected| expected.0.abs_diff(calendar.0) > CALENDAR_PRECISION) {
            self.ready.insert(0, Input::Calendar(calendar));
        }
        std::mem::take(&mut self.ready)
    }

    /// Whether the leader may soon take the waiting pieces for lost.
    fn is_disk_behind(&self, replica: &Replica, now: Instant) -> bool {
        now.since(self.piece_taken_at).times(2) >= replica.config().raft.election_timeout_min
    }
}

/// Clears the round of a heartbeat that overtakes waiting pieces. If its answer named the round,
/// the leader would send the pieces again, and the copies would fill the memory. So the answer
/// names round 0, from which a leader concludes nothing.
fn forget_round(input: &mut Input) {
    if let Input::Message(envelope) = input
        && let Message::SnapshotRequest(heartbeat) = &mut envelope.message
    {
        heartbeat.round = 0;
    }
}

fn is_piece(message: &Message) -> bool {
    matches!(message, Message::SnapshotRequest(piece) if !piece.data.is_empty())
}
