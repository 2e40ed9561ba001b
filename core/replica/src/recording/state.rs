//! The changes of a server's state in a step, which a recording shows with or without a replay.

use crate::Replica;
use crate::monitoring::RoleKind as Role;
use flotilla_raft::Entry;
use flotilla_types::{Index, Term};
use serde::{Deserialize, Serialize};

/// A server's term, role and indexes. It is a stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub term: Term,
    pub role: Role,
    pub commit: Index,
    pub applied: Index,
}

/// What a step has changed, as far as its inputs don't tell. It is a stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// The status after the step, or `None` if it is the same as before.
    pub status: Option<Status>,
    /// The entries that the server has appended as a leader.
    pub appended: Vec<Entry>,
}

/// Follows a running replica, to find the [`Changes`] of each step.
#[derive(Debug, Default)]
pub struct ChangeTracker {
    status: Option<Status>,
    is_status_due: bool,
    /// The last entry of the log after the previous step.
    last: Index,
}

impl ChangeTracker {
    /// Makes the next changes include the status, for a reader that begins at a checkpoint.
    pub fn repeat_status(&mut self) {
        self.is_status_due = true;
    }

    /// Returns what has changed since the last call.
    pub fn changes(&mut self, replica: &Replica) -> Changes {
        let state = replica.state();
        let status = Status {
            term: state.term,
            role: state.role,
            commit: state.commit,
            applied: state.applied.index,
        };
        let before = self.status.replace(status);
        let last = state.log.last().index;
        let last_before = std::mem::replace(&mut self.last, last);

        // A leader may step down in the step that appends its last entries.
        let leads = |status: &Status| status.role == Role::Leader;
        let led_term = [Some(status), before].into_iter().flatten().find(leads);
        let is_own = |entry: &&Entry| led_term.is_some_and(|led| entry.position.term == led.term);
        let appended = state.log.range(last_before, last).filter(is_own);
        let is_status_due = std::mem::take(&mut self.is_status_due) || before != Some(status);
        Changes {
            status: is_status_due.then_some(status),
            appended: appended.cloned().collect(),
        }
    }
}
