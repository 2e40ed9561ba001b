//! The leader asks each member for its status once a second: its calendar clock, its settings and
//! its digest. It also asks before it raises the level: at an operator's request in
//! `level_upgrade.rs`, and by itself in `first_raise.rs`.
//!
//! Statuses connect the parts of different servers, so these files implement [`Replica`]. Start
//! with [`Replica::advance_status`]. `encoding.rs` has the messages, `rounds.rs` the leader's side
//! and `answering.rs` a member's. In `conflicts.rs`, a server tells the others why it stops.

mod answering;
mod conflicts;
mod encoding;
mod first_raise;
mod level_upgrade;
mod request_hold;
mod rounds;

use crate::config::replicated_settings::marked;
use crate::io::event::SnapshotReason;
use crate::io::origin::RequestOrigin;
use crate::io::progress::Work;
use crate::io::{Effects, Request};
use crate::server::Replica;
use crate::time::{ANSWER_LASTS, Source};
use encoding::{Statement, StatusRequest};
use flotilla_cache::NamedSettings;
use flotilla_raft::Message;
use flotilla_types::{Address, Duration, Index, Instant, Level, NodeId, SmallMap, Term};
use request_hold::HeldRequests;
use std::sync::Arc;

const INTERVAL: Duration = Duration::secs(1);

/// The latest answer of a member.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct Heard {
    pub(crate) at: Instant,
    /// Whether the answer took too long to tell the time.
    pub(crate) was_slow: bool,
    pub(crate) highest_level: Level,
    pub(crate) settings: Arc<NamedSettings>,
}

impl Heard {
    fn tells_time(&self, now: Instant) -> bool {
        !self.was_slow && now.since(self.at) <= ANSWER_LASTS
    }
}

/// A server's state in the exchange of statuses.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct Statuses {
    /// The settings that this server reports. They are made when first needed, and again at a new
    /// level.
    pub(crate) own_settings: Option<Arc<NamedSettings>>,
    /// When this is applied, the server compares its settings with the cluster's.
    pub(crate) report_settings_at: Option<Index>,
    /// The term that this server leads. The rest is only for a leader.
    pub(crate) leads: Option<Term>,
    /// Counts the times that earlier answers became void.
    pub(crate) period: u64,
    pub(crate) next_round: Instant,
    pub(crate) heard: SmallMap<NodeId, Heard>,
    /// Whether answers came that the leader has not compared with the log yet.
    pub(crate) has_news: bool,
    /// The newest entry that the leader has proposed on its own behalf.
    pub(crate) proposed: Index,
    pub(crate) held: HeldRequests,
    /// Requests to raise the level, and when they fail.
    pub(crate) raising: Option<(Instant, Vec<Request>)>,
}

impl Statuses {
    /// Drops the settings that this server reports, because the level or the founding has changed.
    pub(crate) fn forget_own_settings(&mut self) {
        self.own_settings = None;
    }

    /// Returns the settings that the leader `own`, and the members that answered, were started
    /// with.
    pub(crate) fn settings(&self, own: NodeId) -> impl Iterator<Item = (NodeId, &NamedSettings)> {
        let others = self
            .heard
            .iter()
            .map(|(node, heard)| (*node, &*heard.settings));
        let own = self.own_settings.as_deref().map(|settings| (own, settings));
        own.into_iter().chain(others)
    }

    /// Counts the requests that wait here.
    pub(crate) fn waiting(&self) -> u64 {
        let raising = self.raising.as_ref().map_or(0, |(_, all)| all.len());
        (self.held.len() + raising) as u64
    }

    fn take_waiting(&mut self) -> Vec<Request> {
        let mut waiting = std::mem::take(&mut self.held).into_requests();
        waiting.extend(self.raising.take().into_iter().flat_map(|(_, all)| all));
        waiting
    }
}

impl Replica {
    /// Voids all answers and measured times, after a pause or a change of leadership.
    pub(crate) fn forget_time(&mut self) {
        self.status.period += 1;
        self.status.heard.clear();
        self.status.next_round = Instant::ZERO;
        self.time.forget();
    }

    fn own_settings(&mut self) -> &NamedSettings {
        let known = self.status.own_settings.take();
        let own = known.unwrap_or_else(|| Arc::new(marked(self.level(), self.started_with())));
        self.status.own_settings.insert(own)
    }

    /// Resets the leader's state if this server has begun or ceased to lead.
    pub(crate) fn note_leadership(&mut self) {
        let leads = self.shared.leads_in();
        if std::mem::replace(&mut self.status.leads, leads) != leads {
            self.forget_time();
            self.status.proposed = Index::ZERO;
            self.consistency.forget_collected();
            self.eviction.forget_shadows();
        }
    }

    pub(crate) fn on_status(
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

        match message {
            Message::StatusRequest(status) if status.term >= self.term() => {
                if let (Some(question), None) =
                    (StatusRequest::decode(&status.content), self.status.leads)
                {
                    self.on_question(now, from.node, status.term, &question, out);
                }
            }
            Message::StatusResponse(status) => match Statement::decode(&status.content) {
                Some(Statement::Report(report, added))
                    if Some(status.term) == self.status.leads =>
                {
                    self.on_report(now, from.node, report);
                    if let Some((addition, assurances)) = added {
                        self.on_addition(now, from.node, &addition, &assurances, out);
                    }
                }
                Some(Statement::Conflict(index)) => self.on_conflict(now, from.node, index, out),
                Some(Statement::Report(..)) | None => {}
            },
            _ => {}
        }
    }

    /// Notes that this server now knows the time. `commit` is the leader's commit index.
    fn learn_time(&mut self, source: Source, commit: Index) {
        if !self.time.was_known() {
            self.status.report_settings_at = Some(commit);
        }
        self.time.learn(source);
        self.stalls.on_progress(Work::LearningTime);
    }

    /// Asks, reports and proposes what is due, at the end of a step. It needs no deadline of its
    /// own, because heartbeats cause steps more often.
    pub(crate) fn advance_status(&mut self, now: Instant, out: &mut Effects) {
        self.note_leadership();
        let is_leading = self.status.leads.is_some() && self.shared.shutdown.is_none();
        if !is_leading || self.shared.awaits_first_raise() {
            for request in self.status.take_waiting() {
                self.shared.redirect(RequestOrigin::of(&request), out);
            }
        }
        if is_leading {
            self.lead_status(now, out);
            self.flush_reads_if_due(now, out);
        }
        if let (None, Some(leader)) = (self.status.leads, self.shared.raft.leader()) {
            self.report(now, leader, self.term(), None);
        }

        let applied = self.shared.applied.index;
        if self
            .status
            .report_settings_at
            .take_if(|at| *at <= applied)
            .is_some()
        {
            self.report_own_settings(out);
        }

        if self.consistency.prepare_repair(&mut self.shared, now) {
            self.snapshots
                .take(&mut self.shared, SnapshotReason::ServerDiffers, out);
        }
    }
}
