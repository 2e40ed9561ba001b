//! The check that every request passes first. A new leader holds back requests until a majority has
//! sent its status. Before that it does not know the time, so it could return a key that has
//! expired, or give a new one too short a life.
//!
//! A server that awaits the first raise (`status/first_raise.rs`) redirects every request.

use super::StatusHandler;
use crate::io::origin::{MAX_HELD, MAX_HELD_BYTES, RequestOrigin, command_size};
use crate::io::{Consistency, Effects, Request, RequestBody};
use flotilla_types::Instant;

/// The requests that wait, oldest first.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub(super) struct HeldRequests {
    requests: Vec<Request>,
    bytes: u64,
}

impl HeldRequests {
    pub(super) fn of(requests: Vec<Request>) -> HeldRequests {
        let bytes = requests.iter().map(size).sum();
        HeldRequests { requests, bytes }
    }

    pub(super) fn len(&self) -> usize {
        self.requests.len()
    }

    pub(super) fn into_requests(self) -> Vec<Request> {
        self.requests
    }
}

fn size(request: &Request) -> u64 {
    match &request.body {
        RequestBody::Command(command) => command_size(command),
        RequestBody::Read { query, .. } => query.size() as u64,
    }
}

impl StatusHandler<'_> {
    /// Returns the request, unless it must wait or go to the leader.
    pub(crate) fn hold_back(
        &mut self,
        now: Instant,
        request: Request,
        out: &mut Effects,
    ) -> Option<Request> {
        let leads = self.status.leads.is_some();
        if self.shared.awaits_first_raise() {
            self.shared.redirect(RequestOrigin::of(&request), out);
            return None;
        }

        let knows_time = match request.body {
            RequestBody::Read {
                consistency: Consistency::Stale,
                ..
            } => self.time.was_known(),
            // A change of members in this step may have made another majority necessary, so check
            // again that a majority has answered.
            _ if leads && self.shared.raft.membership_index() > self.shared.raft.commit() => {
                self.time.is_known() && self.status.may_know_time(self.shared, now)
            }
            _ => self.time.is_known(),
        };
        if self.shared.has_serving_level() && (knows_time || !self.time.has_calendar()) {
            return self.hold_raise(now, request);
        }

        let held = &mut self.status.held;
        if leads && held.len() < MAX_HELD && held.bytes < MAX_HELD_BYTES {
            held.bytes += size(&request);
            held.requests.push(request);
        } else {
            self.shared.redirect(RequestOrigin::of(&request), out);
        }
        None
    }
}
