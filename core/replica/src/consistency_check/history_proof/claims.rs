//! Exposes a leader whose log is only a prefix of a follower's, which no append can show. The
//! follower sends a [`Claim`] in a status, and the leader compares that with its own history.
//!
//! A leader with a nonce has an entry that no other history has, so this ends at level 11.

use crate::io::Effects;
use crate::io::event::Event;
use crate::log_identity::term_history::Mark;
use crate::shared::Shared;
use flotilla_types::{Index, NodeId};
use serde::{Deserialize, Serialize};

/// A follower's statement of what it has applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub(crate) applied: Index,
    /// The newest mark of its history of terms.
    mark: Mark,
}

/// The leader's answer to a claim.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum Ruling {
    Confirmed(Claim),
    Refuted(Claim),
}

/// Compares a follower's claim with this leader's history. Returns `None` if the leader can't tell
/// yet, or no longer remembers that term. The follower then claims again.
pub(crate) fn rule_on(
    shared: &Shared,
    follower: NodeId,
    claim: Claim,
    out: &mut Effects,
) -> Option<Ruling> {
    // A leader's log has all that any server has committed in its term or an earlier one.
    let index = claim.applied;
    let is_same = index <= shared.raft.log().last().index && claim_at(shared, index)? == claim;
    if is_same || !shared.has_guards() {
        return Some(Ruling::Confirmed(claim));
    }
    out.events.push(Event::HistoryRefuted { follower, index });
    Some(Ruling::Refuted(claim))
}

/// Returns what this server would claim for an entry, or `None` if it has not applied that, or the
/// entry has a nonce.
pub(crate) fn claim_at(shared: &Shared, applied: Index) -> Option<Claim> {
    let mark = shared.bootstrap_state.as_ref()?.terms.mark_at(applied)?;
    let has_mark = applied <= shared.applied.index && !shared.has_nonce_at(applied);
    has_mark.then_some(Claim { applied, mark })
}
