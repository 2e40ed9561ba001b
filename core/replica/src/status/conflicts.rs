//! A server that stops because its history conflicts with another one first tells all members, and
//! the leader, which its own log may not list. They raise an alert, so that the operator doesn't
//! take it for a failed server.

use super::encoding::Statement;
use crate::io::Effects;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::server::Replica;
use crate::shared::sending::envelope;
use flotilla_raft::Message;
use flotilla_types::{Index, Instant, NodeId};
use std::collections::BTreeSet;

impl Replica {
    /// Sends the notices, if a conflict has stopped this server.
    pub(crate) fn announce_conflict(&self, out: &mut Effects) {
        let shared = &self.shared;
        let index = match &shared.failed {
            Some(StopError::Conflict(conflict)) => conflict.sent.index,
            Some(StopError::SnapshotConflict { index, .. } | StopError::OtherEntries { index }) => {
                *index
            }
            _ => return,
        };

        let notice = Message::StatusResponse(Statement::Conflict(index).encode(self.term()));
        let mut told = BTreeSet::from_iter(shared.raft.membership().members());
        told.extend(shared.raft.leader().into_iter().chain(shared.last_sender));
        for member in told.into_iter().filter(|member| *member != self.id()) {
            out.messages.push(envelope(shared, member, notice.clone()));
        }
    }

    pub(super) fn on_conflict(
        &mut self,
        now: Instant,
        server: NodeId,
        index: Index,
        out: &mut Effects,
    ) {
        self.telemetry.note_conflict(now, server, index);
        out.events.push(Event::ConflictReported { server, index });
    }
}
