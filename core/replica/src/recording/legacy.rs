//! Reads what releases up to 0.10.0 have stored in recordings.
//!
//! Their checkpoints are the working structs of those releases, encoded by position, and then the
//! cache. `layout.rs` describes those structs just enough to skip them.

mod layout;

use super::checkpoint::{Checkpoint, Head};
use super::{Record, Role, ScriptRun, Step};
use crate::codec::take;
use flotilla_raft::Membership;
use flotilla_types::{Index, NodeId};
use std::sync::Arc;

/// The key of a [`ScriptRun`] that is no script, but carries notes.
const NOTES: u64 = 0;

/// Converts a stored step. One without inputs may only carry notes, as the reply of a script.
#[must_use]
pub fn record_of_step(step: Step) -> Record {
    let carrier = step.scripts.first().filter(|run| run.key() == NOTES);
    match carrier.and_then(ScriptRun::reply) {
        Some(encoded) if step.inputs.is_empty() => Record::Notes {
            at: step.at,
            encoded: encoded.clone(),
        },
        _ => Record::Step(step),
    }
}

/// Takes the term, the role, the log and the cache out of a checkpoint.
pub(super) fn checkpoint(mut bytes: &[u8]) -> Option<Checkpoint<'_>> {
    let rest = &mut bytes;
    let id: NodeId = take(rest)?;
    layout::INCARNATIONS.skip(rest)?;
    let mut memberships: Vec<(Index, Arc<Membership>)> = take(rest)?;
    layout::RANDOMNESS.skip(rest)?;
    let (term, _vote): (_, Option<NodeId>) = take(rest)?;
    let (terms, _last, disk_only, entries, _bytes): (_, Index, _, _, u64) = take(rest)?;
    let commit = take(rest)?;
    layout::SNAPSHOT.skip(rest)?;

    // The role begins with its variant, and a follower continues with its leader.
    let mut role_bytes = *rest;
    let role = take(&mut role_bytes)?;
    let leader = match role {
        Role::Follower => take(&mut role_bytes)?,
        Role::PreCandidate | Role::Candidate => None,
        Role::Leader => Some(id),
    };
    layout::ROLE.skip(rest)?;
    layout::BEFORE_APPLIED.skip(rest)?;
    let applied = take(rest)?;
    layout::AFTER_APPLIED.skip(rest)?;

    for (mark, shape) in layout::ADDITIONS {
        if let Some(addition) = rest.strip_prefix(&mark) {
            *rest = addition;
            shape.skip(rest)?;
        }
    }

    let head = Head {
        term,
        role,
        leader,
        membership: memberships.pop()?.1,
        commit,
        applied,
        terms,
        disk_only,
        entries,
    };
    Some(Checkpoint {
        head,
        internals: &[],
        cache: bytes,
    })
}
