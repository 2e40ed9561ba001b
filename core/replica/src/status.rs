//! The leader asks each member for its status once a second: its calendar clock, its settings and
//! its digest. It also asks before it raises the level: at an operator's request in
//! `level_upgrade.rs`, and by itself in `first_raise.rs`.
//!
//! Statuses carry what other parts of different servers tell each other, and `server/statuses.rs`
//! hands that to them. Start with `encoding.rs`, which has the messages, and `rounds.rs`, the
//! leader's side. `request_hold.rs` keeps requests waiting until the answers have told the time,
//! and `replicated_settings.rs` compares the settings in them. In `conflicts.rs`, a server tells
//! the others why it stops.

pub(crate) mod conflicts;
pub(crate) mod encoding;
mod first_raise;
mod level_upgrade;
pub(crate) mod replicated_settings;
mod request_hold;
mod rounds;

use crate::config::settings_version::versioned;
use crate::consistency_check::ConsistencyCheck;
use crate::io::origin::RequestOrigin;
use crate::io::{Effects, Request};
use crate::legacy::FOUNDED;
use crate::shared::Shared;
use crate::time::{ANSWER_LASTS, Time};
use encoding::{Answer, StatusRequest};
use flotilla_cache::ReportedSettings;
use flotilla_types::{CalendarTime, Duration, Index, Instant, Level, NodeId, SmallMap, Term};
use replicated_settings::{report_own_settings, started_with};
use request_hold::HeldRequests;
use std::sync::Arc;

const INTERVAL: Duration = Duration::secs(1);

/// The latest answer of a member.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
struct Heard {
    at: Instant,
    /// Whether the answer took too long to tell the time.
    was_slow: bool,
    highest_level: Level,
    settings: Arc<ReportedSettings>,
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
    own_settings: Option<Arc<ReportedSettings>>,
    /// When this is applied, the server compares its settings with the cluster's.
    report_settings_at: Option<Index>,
    /// The term that this server leads. The rest is only for a leader.
    leads: Option<Term>,
    /// Counts the times that earlier answers became void.
    period: u64,
    next_round: Instant,
    heard: SmallMap<NodeId, Heard>,
    /// Whether answers came that the leader has not compared with the log yet.
    has_news: bool,
    proposed: Index,
    held: HeldRequests,
    /// Requests to raise the level, and when they fail.
    raising: Option<(Instant, Vec<Request>)>,
}

/// Does the leader's work in the exchange of statuses, with the parts that it borrows for that.
pub(crate) struct StatusHandler<'a> {
    pub(crate) status: &'a mut Statuses,
    pub(crate) shared: &'a mut Shared,
    pub(crate) time: &'a mut Time,
    pub(crate) consistency: &'a mut ConsistencyCheck,
}

impl Statuses {
    /// The term that this server leads, as of the last [`Statuses::follow_leadership`].
    pub(crate) fn leads(&self) -> Option<Term> {
        self.leads
    }

    /// Returns whether this server has begun or ceased to lead since the last call.
    pub(crate) fn follow_leadership(&mut self, shared: &Shared) -> bool {
        let leads = shared.leads_in();
        let has_changed = std::mem::replace(&mut self.leads, leads) != leads;
        if has_changed {
            self.proposed = Index::ZERO;
        }
        has_changed
    }

    /// The newest entry that the leader has proposed on its own behalf.
    pub(crate) fn proposed(&self) -> Index {
        self.proposed
    }

    pub(crate) fn note_proposed(&mut self, index: Index) {
        self.proposed = index;
    }

    /// Tells whether an entry that the leader has proposed on its own behalf is not applied yet.
    pub(crate) fn awaits_own_entry(&self, shared: &Shared) -> bool {
        self.proposed > shared.applied.index
    }

    /// Answers the leader's request. `calendar` is what this server's calendar clock shows.
    pub(crate) fn answer(
        &mut self,
        shared: &Shared,
        request: &StatusRequest,
        calendar: Option<CalendarTime>,
    ) -> Answer {
        Answer {
            asked: request.asked,
            highest_level: request.level.unwrap_or(FOUNDED).min(Level::NEWEST),
            calendar,
            settings: self.own_settings(shared).clone(),
        }
    }

    fn own_settings(&mut self, shared: &Shared) -> &ReportedSettings {
        let make = || Arc::new(versioned(shared.level(), started_with(shared)));
        self.own_settings.get_or_insert_with(make)
    }

    /// Lets the server compare its settings with the cluster's once it has applied `index`.
    pub(crate) fn report_settings_at(&mut self, index: Index) {
        self.report_settings_at = Some(index);
    }

    pub(crate) fn report_settings_if_due(&mut self, shared: &Shared, out: &mut Effects) {
        let due = self
            .report_settings_at
            .take_if(|at| *at <= shared.applied.index);
        if due.is_some() {
            report_own_settings(shared, out);
        }
    }

    /// Drops the settings that this server reports, because the level or the founding has changed.
    pub(crate) fn forget_own_settings(&mut self) {
        self.own_settings = None;
    }

    /// Returns the settings that the leader `own`, and the members that answered, were started
    /// with.
    pub(crate) fn settings(
        &self,
        own: NodeId,
    ) -> impl Iterator<Item = (NodeId, &ReportedSettings)> {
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

    /// Takes the requests that have waited for the time, oldest first.
    pub(crate) fn take_held(&mut self) -> Vec<Request> {
        std::mem::take(&mut self.held).into_requests()
    }

    pub(crate) fn redirect_waiting(&mut self, shared: &Shared, out: &mut Effects) {
        for request in self.take_waiting() {
            shared.redirect(RequestOrigin::of(&request), out);
        }
    }

    fn take_waiting(&mut self) -> Vec<Request> {
        let mut waiting = self.take_held();
        waiting.extend(self.raising.take().into_iter().flat_map(|(_, all)| all));
        waiting
    }
}
