//! How a message enters a server, and the checks that it passes before Raft sees it. In a healthy
//! cluster, every message passes them all: it is for this server, from a cluster with the same
//! founding (`log_identity/founding.rs`), and from a sender that knows no later incarnation of it.

use super::Replica;
use crate::consistency_check::history_proof::compare_then_pass;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::io::{Effects, Envelope};
use crate::leadership::stale_timeout_now::may_transfer_be_late;
use crate::log_identity::history_name::HistoryName;
use crate::shared::Shared;
use flotilla_raft::Message;
use flotilla_types::{Address, InjectedBug, Instant};

impl Replica {
    /// Handles a message from another server.
    pub(super) fn on_message(&mut self, now: Instant, envelope: Envelope, out: &mut Effects) {
        let member = &self.shared.member;
        let name = match HistoryName::decode(envelope.history, member.cluster) {
            Some(name) if envelope.to == member.node => name,
            _ => {
                let from = envelope.from;
                let cluster = envelope.history.foreign_cluster();
                let refused = Event::ForeignMessageRefused { from, cluster };
                return out.events.push(refused);
            }
        };
        self.shared.last_sender = Some(envelope.from);
        let shared = &mut self.shared;
        if envelope.message.is_report() && shared.is_bound_apart_from(name) {
            let Envelope { from, message, .. } = envelope;
            return (shared.raft).on_foreign_report(from, &message, &mut shared.output);
        }
        if !shared.check_founding(name, &envelope, out) {
            return;
        }

        self.snapshots.note_refusal(&self.shared, &envelope);
        let Envelope {
            from: node,
            from_incarnation: incarnation,
            to_incarnation,
            message,
            ..
        } = envelope;

        // The sender knows a later incarnation of this server, so this disk is outdated.
        let checks_incarnation = !self.shared.has_bug(InjectedBug::RecoveryClampsCommit);
        if to_incarnation > self.shared.raft.incarnation() && checks_incarnation {
            self.shared.superseded = Some(to_incarnation);
            let by = to_incarnation;
            out.events.push(Event::Superseded { by });
            return;
        }

        if matches!(message, Message::TimeoutNow(_))
            && may_transfer_be_late(&self.shared, self.telemetry.clock_jump(), now)
        {
            return out.events.push(Event::LateTransferIgnored { leader: node });
        }

        self.stalls.on_message(node, &message);
        self.telemetry.on_message(now, node, &message);
        let from = Address { node, incarnation };
        if message.is_status() {
            self.on_status(now, from, message, out);
        } else {
            self.shared.raft.set_addressed_as(Some(to_incarnation));
            compare_then_pass(
                &mut self.shared,
                &mut self.confirmation,
                now,
                from,
                name,
                message,
                out,
            );
            self.shared.raft.set_addressed_as(None);
        }
    }
}

impl Shared {
    /// Tells whether one founding binds this server, and another one the sender of a message.
    fn is_bound_apart_from(&self, name: HistoryName) -> bool {
        match (self.founding(), name) {
            (Some(own), HistoryName::Founding { id, binds }) => binds && id != own.0,
            _ => false,
        }
    }

    /// Compares the sender's founding with this server's, and returns whether Raft may see the
    /// message. Stops the server if a majority has another founding.
    fn check_founding(
        &mut self,
        name: HistoryName,
        envelope: &Envelope,
        out: &mut Effects,
    ) -> bool {
        if !self.has_guards() {
            return true;
        }

        self.update_log_founding();
        let message = &envelope.message;
        let first_foreign = self.first_foreign(name);
        let is_from_leader = matches!(
            message,
            Message::AppendRequest(_) | Message::SnapshotRequest(_)
        );
        let is_current = message.term() >= self.raft.term();

        // Nothing that is committed here belongs to another founding than the sender's.
        if first_foreign.is_none_or(|from| from > self.raft.commit()) {
            return true;
        }

        // The sender lacks the founding that binds this server. If another one binds the sender,
        // the two have different histories.
        if name.is_bound() {
            if is_from_leader {
                let leader = envelope.from;
                self.stop(StopError::OtherFounding { leader }, out);
            }
            return false;
        }

        // The sender may only be behind. Pass on its requests only if Raft is sure to refuse them,
        // for an outdated log or term. Other messages pass.
        let last = self.raft.log().last();
        match message {
            Message::PreVoteRequest(request) => request.last < last,
            Message::VoteRequest(request) => request.last < last,
            Message::AppendRequest(_) | Message::SnapshotRequest(_) | Message::TimeoutNow(_) => {
                !is_current
            }
            _ => true,
        }
    }
}
