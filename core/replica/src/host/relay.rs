//! Decides what a host says for its server while that is busy, or a large entry fills its
//! connection.
//!
//! Some steps take longer than an election timeout: a script, or a new policy for millions of keys.
//! The other servers would take that for a failure. So a second thread of the host, the *relay*,
//! repeats the latest heartbeats, or the answers to them. A network may duplicate any message, so
//! the copies break no rule. They have old rounds, and extend no lease.
//!
//! A term may begin with a long step, before there is anything to repeat. So the relay also says
//! that the server is busy, which `core/raft/src/extensions/busy_peers.rs` handles.
//!
//! A step can't block, because the core does no I/O. A loop that stands outside its steps may be
//! blocked, so it gets only the patience that any leader without progress gets.

use crate::io::Envelope;
use crate::leadership::stall_detector::PATIENCE;
use crate::server::Replica;
use flotilla_raft::{AppendOutcome, Message};
use flotilla_types::{Duration, Instant, NodeId, SmallMap, Term};

/// A step that takes longer is a *long step*. The relay announces it, and it doesn't count toward
/// the deadlines of commands.
pub const LONG_STEP: Duration = Duration::millis(250);

/// The longest time for which others wait for long steps. An election would not shorten them,
/// because the next leader must apply the same entries. But a loop that is busy for longer may
/// never continue.
pub const MAX_BUSY: Duration = Duration::secs(30);

/// What a server's loop has last told its relay.
#[derive(Clone, Debug, Default)]
pub struct Relay {
    /// When the loop last let its sockets run. It does so at least once per heartbeat interval.
    turn: Instant,
    /// When its latest step began or ended.
    moved_at: Instant,
    is_in_step: bool,
    leader: (Term, Option<NodeId>),
    copies: SmallMap<NodeId, Repeatable>,
}

/// A heartbeat or an answer to one, which may overtake all other messages.
#[derive(Clone, Debug)]
pub struct Repeatable {
    pub envelope: Envelope,
    /// Whether the original waits behind other messages, so that the copy is due even if the loop
    /// is not busy.
    pub is_due: bool,
}

/// What the relay must send now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relayed {
    pub copies: Vec<Envelope>,
    /// Whether to tell all servers that this one is too busy to answer in time. Their hosts pass
    /// that on as [`Input::PeerBusy`](crate::Input::PeerBusy).
    pub is_busy: bool,
    /// Whether to tell them that the present step has taken more than [`LONG_STEP`].
    pub is_in_long_step: bool,
    /// How long the relay may sleep.
    pub pause: Duration,
}

impl Repeatable {
    /// Returns what the relay may repeat of a message that the replica sends. `is_congested` says
    /// whether much waits in the connection to its receiver.
    #[must_use]
    pub fn of(replica: &Replica, sent: &Envelope, is_congested: bool) -> Option<Repeatable> {
        match &sent.message {
            Message::AppendRequest(request) if request.entries.is_empty() => Some(Repeatable {
                envelope: replica.repeatable_heartbeat(sent.to)?,
                is_due: is_congested || replica.raft().is_heartbeat_delayed(sent.to),
            }),
            Message::AppendResponse(response)
                if !matches!(response.outcome, AppendOutcome::Rejected(_)) =>
            {
                Some(Repeatable {
                    envelope: sent.clone(),
                    is_due: is_congested,
                })
            }
            _ => None,
        }
    }
}

impl Relay {
    /// Notes that the loop has let its sockets send.
    pub fn on_turn(&mut self, now: Instant) {
        self.turn = now;
    }

    pub fn begin_step(&mut self, now: Instant) {
        self.moved_at = now;
        self.is_in_step = true;
    }

    /// Notes the end of a step. A new term or leader discards the stored copies.
    pub fn end_step(&mut self, now: Instant, replica: &Replica) {
        self.moved_at = now;
        self.is_in_step = false;

        let leader = (replica.raft().term(), replica.raft().leader());
        if self.leader != leader {
            self.leader = leader;
            self.copies = SmallMap::new();
        }
    }

    /// Replaces the message to repeat for its receiver.
    pub fn keep(&mut self, mut copy: Repeatable) {
        let to = copy.envelope.to;
        copy.is_due |= self.copies.get(&to).is_some_and(|earlier| earlier.is_due);
        self.copies.insert(to, copy);
    }

    /// Returns what to send now, for a server with this heartbeat `interval`.
    pub fn take_due(&mut self, now: Instant, interval: Duration) -> Relayed {
        // `busy` is how long the sockets have not run, and `standing` how long no step has begun or
        // ended either. Heartbeats are repeated once they are half an interval overdue.
        let busy = now.since(self.turn);
        let standing = busy.min(now.since(self.moved_at));
        let late = Duration(interval.0 * 3 / 2);
        let may_continue = busy < MAX_BUSY && (self.is_in_step || standing < PATIENCE);
        let is_busy = may_continue && busy >= late;

        let mut copies = Vec::new();
        for copy in self.copies.values_mut() {
            let was_due = std::mem::take(&mut copy.is_due);
            if was_due || is_busy {
                copies.push(copy.envelope.clone());
            }
        }

        // Each notice of a long step accounts for the last `LONG_STEP`, so they must overlap.
        let longest_pause = interval.min(Duration(LONG_STEP.0 / 2));
        let until_late = (busy < late).then(|| (self.turn + late).since(now));
        Relayed {
            copies,
            is_busy,
            is_in_long_step: may_continue && self.is_in_step && standing > LONG_STEP,
            pause: until_late.map_or(longest_pause, |time| time.min(longest_pause)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Instant, Relay};

    #[test]
    fn only_a_loop_in_a_step_is_vouched_for_beyond_the_patience() {
        for (ms, is_in_step, is_busy, is_in_long_step) in [
            (20, true, false, false),
            (200, true, true, false),
            (1_000, false, true, false),
            (4_000, false, false, false),
            (29_000, true, true, true),
            (30_000, true, false, false),
        ] {
            let mut relay = Relay::default();
            if is_in_step {
                relay.begin_step(Instant::ZERO);
            }
            let due = relay.take_due(Instant(ms * 1_000), Duration::millis(20));
            assert_eq!(
                (due.is_busy, due.is_in_long_step),
                (is_busy, is_in_long_step),
                "{ms} ms"
            );
        }
    }
}
