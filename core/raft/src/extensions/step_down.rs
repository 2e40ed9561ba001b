//! A leader steps down at the request of its host.
//!
//! A leader may reach a majority and still get nothing done, for example because its disk hangs.
//! Only the host can tell. The former leader then **abstains**: it starts no election for a while,
//! so that another server wins.

use crate::{Event, Output, Raft, Role};
use flotilla_types::{Duration, Instant};

/// For how many of the longest election timeouts a leader that has stepped down starts no election.
const ABSTENTION_TIMEOUTS: u64 = 5;

impl Raft {
    /// Ends this leadership, and lets the others elect a successor. The server still votes. Later
    /// it campaigns again, because its log may be the only one that can win.
    ///
    /// Its lease ends at once. Its followers still refuse to vote for the usual election timeout.
    pub fn step_down(&mut self, now: Instant, out: &mut Output) {
        if let Role::Leader(_) = self.role {
            let term = self.term;
            let abstains_for = self.abstention();
            self.become_follower_of(now, term, None, out);
            self.abstains_until = Some(now + abstains_for);
            out.events.push(Event::SteppedDown { term, abstains_for });
        }
    }

    /// Returns for how long a former leader starts no election.
    pub(crate) fn abstention(&self) -> Duration {
        self.config.election_timeout_max.times(ABSTENTION_TIMEOUTS)
    }
}
