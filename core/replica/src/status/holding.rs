//! A new leader holds back requests until a majority has answered. Before that it does not know the time,
//! so it could return a key that has expired, or give a new one too short a life.

use crate::io::{Consistency, Effects, Request, RequestBody};
use crate::requests::RequestOrigin;
use crate::server::Replica;
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{Instant, Level};

/// Further requests are refused, and their clients ask again.
const MAX_HELD: usize = 10_000;

impl Replica {
    /// Returns the request, unless it must wait or go to the leader.
    pub(crate) fn hold_back(
        &mut self,
        now: Instant,
        request: Request,
        out: &mut Effects,
    ) -> Option<Request> {
        self.note_leadership();
        let leads = self.status.leads.is_some();
        if self.level() == Level::ONE {
            return self.hold_raise(now, request);
        }
        let knows_time = match request.body {
            RequestBody::Read {
                consistency: Consistency::Stale,
                ..
            } => self.time.was_known(),
            // A change of members in this step may have made another majority necessary.
            _ if leads
                && !(self.shared.release.has(FormerBehavior::WritesDuringChange)
                    && self.level() < Level::THREE)
                && self.shared.raft.membership_index() > self.shared.raft.commit() =>
            {
                self.time.is_known() && self.may_know_time(now)
            }
            _ => self.time.is_known(),
        };
        if knows_time || (!self.time.has_calendar() && self.shared.founded.is_some()) {
            return self.hold_raise(now, request);
        }
        if leads && self.status.held.len() < MAX_HELD {
            self.status.held.push(request);
        } else {
            self.shared.redirect(RequestOrigin::of(&request), out);
        }
        None
    }
}
