//! Timeouts count only the time for which a server has certainly run.
//!
//! A server whose timer is late was paused, or its clock jumped. It can't tell which, so the span
//! since its last input counts as zero. What it had counted before stays. So it still sticks to its
//! leader until it has run for `election_timeout_min`, and leases are safe.
//!
//! A throttled server may never run for a whole election timeout at once. So after a late timer it
//! sets short ones for a while: each that is on time adds to the count.

use crate::{ClockJump, Event, LeaderStickiness, Output, Raft, Role, StickinessReason};
use flotilla_types::{Duration, InjectedBug, Instant};

/// How many short timers fit into `election_timeout_min`. With each pause, the server fails to
/// count at most one of them as running time.
const SHORT_TIMERS: u64 = 16;

impl Raft {
    /// Whether waits continue after this jump. Otherwise they begin again.
    #[must_use]
    pub fn continues_waits_after(&self, jump: ClockJump) -> bool {
        matches!(jump, ClockJump::Forward { .. }) && !self.has_bug(InjectedBug::LateTimerRestarts)
    }

    /// Adjusts all timeouts after a jump of the clock. `before` is the time of the last input
    /// before the jump.
    pub(crate) fn correct_waits(&mut self, before: Instant, jump: ClockJump, out: &mut Output) {
        let now = self.latest;
        if !self.continues_waits_after(jump) {
            self.report_restarted_timers(jump, out);
            self.short_timers_until = None;
            self.move_waits(|_| now);
            return self.reset_election_timer(now);
        }

        // Every timeout moves by the time that the server may not have run.
        let skipped = now.since(before);
        self.short_timers_until = Some(now + self.config.election_timeout_max);
        self.move_waits(|began| began + skipped);
        self.vote_times.skip(skipped);
        if let Some(timer) = self.timer_mut() {
            timer.set_at = timer.set_at + skipped;
            timer.fires_at = timer.fires_at + skipped;
        }
        out.events.push(Event::TimersContinued {
            skipped,
            sticks_for: self.stickiness.until.since(now),
        });
    }

    /// Moves the start of each timeout of a fixed length. `moved` maps an old start to the new one.
    fn move_waits(&mut self, moved: impl Fn(Instant) -> Instant) {
        let moved_end = |end: Instant, length: Duration| moved(end - length) + length;
        self.stickiness = LeaderStickiness {
            until: moved_end(self.stickiness.until, self.config.election_timeout_min),
            why: StickinessReason::ClockJumped,
        };
        if let Some(promise) = &mut self.earlier_promise {
            promise.until = moved_end(promise.until, promise.wait);
        }
        if let Some(check) = &mut self.start_check {
            check.move_waits(&moved);
        }
        let abstention = self.abstention();
        self.abstains_until = self
            .abstains_until
            .map(|until| moved_end(until, abstention));

        match &mut self.role {
            Role::Leader(leader) => {
                if let Some(hand_over) = &mut leader.hand_over {
                    hand_over.until = moved_end(hand_over.until, self.config.transfer_timeout);
                }
                for progress in &mut leader.progress {
                    progress.heard_at = moved(progress.heard_at);
                    progress.removed_at = progress.removed_at.map(&moved);
                }
            }
            Role::Follower(follower) => follower.reads.move_timeouts(moved),
            Role::PreCandidate(_) | Role::Candidate(_) => {}
        }
    }

    /// Returns the end of the next short timer, if a timer was late recently. Nothing happens at
    /// this deadline, except that the server sees that it still runs.
    pub(crate) fn short_timer(&self) -> Option<Instant> {
        let span = Duration(self.config.election_timeout_min.0 / SHORT_TIMERS);
        let until = self.short_timers_until?;
        Some(self.latest + span).filter(|at| *at <= until)
    }
}
