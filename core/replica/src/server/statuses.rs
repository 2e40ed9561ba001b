//! Connects the parts to the exchange of statuses (`status/`), through which those of different
//! servers talk to each other. `status_leader.rs` has the leader's side, and `status_member.rs` a
//! member's.

use super::Replica;
use crate::io::Effects;
use crate::io::event::{Event, SnapshotReason};
use crate::io::progress::Work;
use crate::status::StatusHandler;
use crate::status::encoding::{Statement, StatusRequest};
use crate::time::Source;
use flotilla_raft::Message;
use flotilla_types::{Address, Index, Instant};

impl Replica {
    pub(super) fn on_status(
        &mut self,
        now: Instant,
        from: Address,
        message: Message,
        out: &mut Effects,
    ) {
        self.note_leadership();
        if from.incarnation < self.shared.raft.incarnation_of(from.node) {
            return;
        }

        let leads = self.status.leads();
        match message {
            Message::StatusRequest(status) if status.term >= self.term() && leads.is_none() => {
                if let Some(request) = StatusRequest::decode(&status.content) {
                    self.on_status_request(now, from.node, status.term, &request, out);
                }
            }
            Message::StatusResponse(status) => match Statement::decode(&status.content) {
                Some(Statement::Report(report, added)) if Some(status.term) == leads => {
                    self.on_report(now, from.node, report, added, out);
                }
                Some(Statement::Conflict(index)) => {
                    let server = from.node;
                    self.telemetry.note_conflict(now, server, index);
                    out.events.push(Event::ConflictReported { server, index });
                }
                Some(Statement::Report(..)) | None => {}
            },
            _ => {}
        }
    }

    /// Asks, reports and proposes what is due, at the end of a step. It needs no deadline of its
    /// own, because heartbeats cause steps more often.
    pub(super) fn advance_status(&mut self, now: Instant, out: &mut Effects) {
        self.note_leadership();
        let is_leading = self.status.leads().is_some() && self.shared.shutdown.is_none();
        if !is_leading || self.shared.awaits_first_raise() {
            self.status.redirect_waiting(&self.shared, out);
        }
        if is_leading {
            self.lead_status(now, out);
            self.flush_reads_if_due(now, out);
        }
        if let (None, Some(leader)) = (self.status.leads(), self.shared.raft.leader()) {
            self.report(now, leader, self.term(), None);
        }

        self.status.report_settings_if_due(&self.shared, out);
        if self.consistency.prepare_repair(&mut self.shared, now) {
            self.snapshots
                .take(&mut self.shared, SnapshotReason::ServerDiffers, out);
        }
    }

    /// Resets the leader's state if this server has begun or ceased to lead.
    pub(super) fn note_leadership(&mut self) {
        if self.status.follow_leadership(&self.shared) {
            self.forget_time();
            self.consistency.forget_collected();
            self.eviction.forget_shadows();
        }
    }

    /// Notes that this server now knows the time. `commit` is the leader's commit index.
    pub(super) fn learn_time(&mut self, source: Source, commit: Index) {
        if !self.time.was_known() {
            self.status.report_settings_at(commit);
        }
        self.time.learn(source);
        self.stalls.on_progress(Work::LearningTime);
    }

    /// Voids all answers and measured times, after a pause or a change of leadership.
    pub(super) fn forget_time(&mut self) {
        self.status.forget_answers();
        self.time.forget();
    }

    pub(super) fn status_handler(&mut self) -> StatusHandler<'_> {
        StatusHandler {
            status: &mut self.status,
            shared: &mut self.shared,
            time: &mut self.time,
            consistency: &mut self.consistency,
        }
    }
}
