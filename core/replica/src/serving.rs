//! Keeps clients' requests while they wait, runs their commands, and answers them.
//!
//! This module doesn't decide when a request may continue: `server/requests.rs` and
//! `server/applying.rs` lead it through the parts. Start with `pending_requests.rs`, which has the
//! writes and reads that wait. `redis_commands.rs` runs commands against the cache, `wakeups.rs`
//! collects what blocked clients wait for, and `membership_request.rs` checks an operator's order.

pub(crate) mod injected_bugs;
pub(crate) mod membership_request;
pub(crate) mod pending_requests;
pub(crate) mod redis_commands;
pub(crate) mod wakeups;

use crate::io::origin::RequestOrigin;
use crate::io::{Consistency, Effects, Outcome, Request, RequestBody, Staleness};
use crate::shared::Shared;
use flotilla_cache::Refusal;
use flotilla_raft::Role;
use flotilla_types::{Index, Instant, Level};

/// Answers a request that needs a higher level. A follower redirects it, because its log may
/// not have reached the cluster's level yet. But a stale read can't go to the leader.
pub(crate) fn refuse_for_level(
    shared: &Shared,
    request: &Request,
    needed: Level,
    out: &mut Effects,
) {
    let origin = RequestOrigin::of(request);
    let is_stale = matches!(
        request.body,
        RequestBody::Read {
            consistency: Consistency::Stale,
            ..
        }
    );
    if shared.leads_in().is_some() || is_stale {
        let refused = Outcome::Refused(Refusal::Level { needed });
        out.answers.push(origin.response(refused));
    } else {
        shared.redirect(origin, out);
    }
}

/// How outdated this server's state may be.
pub(crate) fn staleness(shared: &Shared, now: Instant) -> Staleness {
    Staleness {
        entries: shared.raft.commit().since(shared.applied.index),
        contact: shared.raft.last_contact(now),
    }
}

/// How many servers have the entry on their disks. `None` unless this one leads.
pub(crate) fn copies(shared: &Shared, entry: Index) -> Option<u64> {
    let Role::Leader(leader) = shared.raft.role() else {
        return None;
    };
    let stored = leader
        .progress
        .iter()
        .map(|follower| follower.matched)
        .chain([shared.raft.durable_last()]);
    Some(stored.filter(|last| *last >= entry).count() as u64)
}

#[cfg(test)]
mod tests;
