//! A server that stops because its history conflicts with another one first tells all members, and
//! the leader, which its own log may not list. They raise an alert, so that the operator doesn't
//! take it for a failed server.

use super::encoding::Statement;
use crate::io::Effects;
use crate::io::error::StopError;
use crate::shared::Shared;
use flotilla_raft::Message;
use std::collections::BTreeSet;

/// Sends the notices, if a conflict has stopped this server.
pub(crate) fn announce_conflict(shared: &Shared, out: &mut Effects) {
    let index = match &shared.failed {
        Some(StopError::Conflict(conflict)) => conflict.sent.index,
        Some(StopError::SnapshotConflict { index, .. } | StopError::OtherEntries { index }) => {
            *index
        }
        _ => return,
    };

    let notice = Message::StatusResponse(Statement::Conflict(index).encode(shared.raft.term()));
    let mut told = BTreeSet::from_iter(shared.raft.membership().members());
    told.extend(shared.raft.leader().into_iter().chain(shared.last_sender));
    for member in told
        .into_iter()
        .filter(|member| *member != shared.member.node)
    {
        out.messages.push(shared.envelope(member, notice.clone()));
    }
}
