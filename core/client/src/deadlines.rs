//! When a command's time is over. Every queue and every request asks this module.
//!
//! A command's time counts from its arrival, or from the reply to its connection's previous command
//! if that is later. Other modules call that moment `since`, and carry it along however often the
//! command waits or is asked again. Each attempt of a blocking command starts anew.
//!
//! [Long steps](LONG_STEP) don't count, up to [`MAX_BUSY`] in total. The cluster has not failed
//! then, and giving up on a pop would lose its element. That holds for the steps of every server: a
//! follower runs a script after its leader, and meanwhile it acknowledges none of the leader's
//! entries.

use flotilla_replica::{LONG_STEP, MAX_BUSY};
use flotilla_types::{Duration, Instant};
use std::collections::VecDeque;

/// How far long steps extend the wait of a write that is not sent yet. The rest of [`MAX_BUSY`] is
/// left for its reply, and suffices for one command within the default work limit.
const MAX_BUSY_UNSENT: Duration = Duration::secs(20);

/// A write needs one part in so many of its timeout to be sent.
const RESERVED_PART: u64 = 8;

/// The deadlines of one client. A later `since` never has an earlier deadline, so a queue in that
/// order times out from its front.
#[derive(Clone, Debug)]
pub(crate) struct Deadlines {
    timeout: Duration,
    /// The recent periods in which some server was in a long step, oldest first. They don't
    /// overlap.
    busy: VecDeque<Period>,
}

#[derive(Clone, Copy, Debug)]
struct Period {
    began: Instant,
    ended: Instant,
}

impl Deadlines {
    pub(crate) fn new(timeout: Duration) -> Deadlines {
        Deadlines {
            timeout,
            busy: VecDeque::new(),
        }
    }

    /// Notes a step of any server that has lasted from `began` until `now`, and may go on.
    pub(crate) fn on_step(&mut self, mut began: Instant, now: Instant) {
        if now.since(began) < LONG_STEP {
            return;
        }
        while let Some(joined) = self.busy.pop_back_if(|period| period.ended >= began) {
            began = began.min(joined.began);
        }
        self.busy.push_back(Period { began, ended: now });

        // Forget the periods that only commands past their deadline can have waited for.
        let longest = self.timeout + MAX_BUSY;
        self.busy.retain(|period| period.ended + longest > began);
    }

    /// Returns when a command fails if it has no answer.
    pub(crate) fn reply_by(&self, since: Instant) -> Instant {
        since + self.timeout + self.busy_after(since).min(MAX_BUSY)
    }

    /// Returns from when a write is no longer sent, because its outcome would probably be unknown
    /// at its deadline. A caller that expects a slow reply passes a `reserve` for it.
    pub(crate) fn send_by(&self, since: Instant, reserve: Duration) -> Instant {
        let reserve = reserve.0.max(self.timeout.0 / RESERVED_PART);
        let wait = Duration(self.timeout.0.saturating_sub(reserve));
        since + wait + self.busy_after(since).min(MAX_BUSY_UNSENT)
    }

    /// Tells whether a command would have failed by now without the long steps. Its client may have
    /// given up then.
    pub(crate) fn is_extended(&self, since: Instant, now: Instant) -> bool {
        since + self.timeout <= now
    }

    fn busy_after(&self, since: Instant) -> Duration {
        let newest_first = self.busy.iter().rev();
        let periods = newest_first.take_while(|period| period.ended > since);
        let parts = periods.map(|period| period.ended.since(period.began.max(since)).0);
        Duration(parts.sum())
    }
}

#[cfg(test)]
mod tests {
    use super::{Deadlines, Duration, Instant};

    #[test]
    fn long_steps_extend_a_deadline_once_each_and_within_a_bound() {
        // The command arrives at 10 s, with a timeout of 4 s.
        for (steps, send_by, reply_by) in [
            (&[][..], 13_500, 14_000),
            (&[(11_000, 11_200)], 13_500, 14_000),
            (&[(1_000, 9_000)], 13_500, 14_000),
            (&[(9_000, 11_000), (12_000, 13_000)], 15_500, 16_000),
            (&[(12_000, 12_250), (11_000, 20_000)], 22_500, 23_000),
            (&[(11_000, 30_000), (31_000, 50_000)], 33_500, 44_000),
        ] {
            let at = |ms: u64| Instant(ms * 1_000);
            let mut deadlines = Deadlines::new(Duration::secs(4));
            for (began, ended) in steps {
                deadlines.on_step(at(*began), at(*ended));
            }
            assert_eq!(deadlines.send_by(at(10_000), Duration::ZERO), at(send_by));
            assert_eq!(deadlines.reply_by(at(10_000)), at(reply_by), "{steps:?}");
        }
    }
}
