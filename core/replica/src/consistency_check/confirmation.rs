//! A follower answers from its own state only once its history has matched that of its present
//! leader. Until then, it passes reads on, and repeats no session's reply.
//!
//! While a server is away, the others may return from old copies of their disks, and use a term
//! again. Equal terms then prove nothing. So a follower needs a new match after its start, after an
//! election timeout without a leader, and with each new leader.
//!
//! An append that ends with the follower's last entry is such a match. Below level 11, so is the
//! leader's ruling on a [`Claim`].
//!
//! With an injected bug, the same messages are sent, so that a run differs only where the bug
//! shows. But nothing waits for them, and every claim is confirmed.

use super::history_proof::claims::{Claim, Ruling, claim_at};
use crate::io::Effects;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::legacy::Rule;
use crate::shared::Shared;
use flotilla_types::{Duration, Index, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

/// The [work](flotilla_cache::MAX_WORK) from which a step counts as long: about 10 ms.
const LONG_STEP_WORK: u64 = 1_000_000;

/// How long a follower waits for a ruling before it sends its claim again.
const RETRY_AFTER: Duration = Duration::millis(250);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Confirmation {
    /// The end of the log with which the server has returned, until that is confirmed. Entries that
    /// it has not applied yet may be from a lost history too.
    returned_with: Option<Index>,
    /// When the server last heard from a leader, or led a majority.
    heard_at: Instant,
    /// The term of the last leader that it knew.
    led_term: Term,
    /// Whether the latest step was long.
    was_busy: bool,
    /// When it may send a claim without being asked.
    next_claim: Instant,
    times: MatchTimes,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct MatchTimes {
    /// When the server last led, or heard from a leader that it had matched. `None` until then.
    matched_at: Option<Instant>,
    /// When it last began to need a new match.
    returned_at: Instant,
}

impl Confirmation {
    pub(crate) fn at_start(shared: &Shared) -> Confirmation {
        Confirmation {
            returned_with: Some(shared.raft.log().last().index),
            heard_at: shared.called_at,
            times: MatchTimes {
                matched_at: None,
                returned_at: shared.called_at,
            },
            ..Confirmation::default()
        }
    }

    pub(crate) fn is_confirmed(&self, shared: &Shared) -> bool {
        !self.is_waiting(shared) || !shared.has_guards()
    }

    fn is_waiting(&self, shared: &Shared) -> bool {
        let needs_match = self.returned_with.is_some() || self.has_new_leader(shared);
        needs_match && is_required(shared) && shared.leads_in().is_none()
    }

    fn has_new_leader(&self, shared: &Shared) -> bool {
        shared.raft.leader().is_some() && shared.raft.term() != self.led_term
    }

    /// Tells whether the server has been without a match since its start, or for too long to be
    /// ready. The time before `busy_until`, the end of its latest long step, doesn't count.
    pub(crate) fn is_overdue(&self, shared: &Shared, now: Instant, busy_until: Instant) -> bool {
        let limit = shared.config.raft.election_timeout_max;
        let is_recent = |at: Instant| now.since(at.max(busy_until)) <= limit;
        let is_excused = self.times.matched_at.is_some_and(is_recent);
        !self.is_confirmed(shared) && !is_excused
    }

    /// Notes that an append has shown the leader to have all of this server's log.
    pub(crate) fn on_match(&mut self, shared: &Shared, leader: NodeId, out: &mut Effects) {
        self.led_term = shared.raft.term();
        if self.returned_with.take().is_some() {
            let index = shared.raft.log().last().index;
            out.events.push(Event::HistoryConfirmed { leader, index });
        }
    }

    /// Asks for a new confirmation if the server was without a leader. Call it before a step.
    pub(crate) fn note_silence(&mut self, shared: &Shared, now: Instant) {
        // The leader's messages have only waited for the server's own long command.
        if std::mem::take(&mut self.was_busy) {
            self.heard_at = self.heard_at + now.since(shared.called_at);
        }

        // The clock may have jumped back.
        self.heard_at = self.heard_at.min(now);
        self.next_claim = self.next_claim.min(now + RETRY_AFTER);
        self.times.returned_at = self.times.returned_at.min(now);
        self.times.matched_at = self.times.matched_at.map(|at| at.min(now));

        if !self.is_silent(shared, now) {
            return;
        }
        self.returned_with = Some(shared.raft.log().last().index);
        self.times.returned_at = now;

        // Only the start of a silence makes a claim due. A server that gets rulings but no appends,
        // as after its removal, would otherwise answer each ruling with a new claim.
        let was_silent = self.is_silent(shared, shared.called_at);
        if !was_silent {
            self.next_claim = now;
        }
    }

    /// Notes the contact with a leader. Call it after a step.
    pub(crate) fn note_contact(&mut self, shared: &Shared) {
        self.was_busy = shared.step_work >= LONG_STEP_WORK;
        self.heard_at = shared.raft.heard_at().unwrap_or(self.heard_at);

        // A server that returns with the lost history can depose the restored leader, and win
        // before any follower's timeout.
        if shared.raft.leader().is_some() {
            let is_new = self.has_new_leader(shared) || shared.raft.term() > self.led_term.next();
            self.led_term = shared.raft.term();
            if is_new && is_required(shared) {
                let last = shared.raft.log().last().index;
                self.returned_with.get_or_insert(last);
                self.times.returned_at = shared.called_at;
            }
        }

        // A follower that has caught up before its level requires a match needs none then.
        let is_exempt = !is_required(shared) && self.suffices(shared, shared.applied.index);
        if is_exempt || shared.leads_in().is_some() {
            self.returned_with = None;
        }
        if shared.leads_in().is_some() {
            self.times.matched_at = Some(shared.called_at);
        } else if self.returned_with.is_none() {
            self.times.matched_at = self.times.matched_at.max(Some(self.heard_at));
        }
    }

    fn is_silent(&self, shared: &Shared, now: Instant) -> bool {
        now.since(self.heard_at) > shared.config.raft.election_timeout_min
    }

    /// Tells whether a ruling of the leader of `term` answers a claim of the present return. The
    /// claim was sent at `asked`.
    pub(crate) fn is_ruling_current(&self, term: Term, asked: Instant) -> bool {
        term == self.led_term && asked >= self.times.returned_at
    }

    /// Tells whether a claim up to `applied` covers all that is left of the log at the return.
    fn suffices(&self, shared: &Shared, applied: Index) -> bool {
        let last = shared.raft.log().last().index;
        self.returned_with
            .is_some_and(|returned_with| applied >= returned_with.min(last))
    }

    /// Returns the claim to send now, if any. Each answer to the leader's request has one. A claim
    /// travels alone once the leader can confirm it, which it can if it has committed in its term.
    pub(crate) fn claim(&mut self, shared: &Shared, now: Instant, is_asked: bool) -> Option<Claim> {
        if !self.is_waiting(shared) {
            return None;
        }
        let applied = shared.applied;
        let suffices = self.suffices(shared, applied.index);
        let is_due = suffices && applied.term == shared.raft.term() && self.next_claim <= now;
        if !is_asked && !is_due {
            return None;
        }

        if suffices {
            self.next_claim = now + RETRY_AFTER;
        }
        claim_at(shared, applied.index)
    }

    /// Follows the leader's answer, unless it is about a history that this server doesn't have.
    pub(crate) fn on_ruling(
        &mut self,
        shared: &mut Shared,
        leader: NodeId,
        ruling: Ruling,
        out: &mut Effects,
    ) {
        let (Ruling::Confirmed(claim) | Ruling::Refuted(claim)) = ruling;
        let index = claim.applied;
        if claim_at(shared, index) != Some(claim) {
            return;
        }

        match ruling {
            Ruling::Refuted(_) => shared.stop(StopError::OtherEntries { index }, out),
            Ruling::Confirmed(_) if self.suffices(shared, index) => {
                self.returned_with = None;
                out.events.push(Event::HistoryConfirmed { leader, index });
            }
            Ruling::Confirmed(_) => {}
        }
    }
}

fn is_required(shared: &Shared) -> bool {
    Rule::Confirmation.holds_at(shared.level())
}

#[cfg(test)]
mod tests;
