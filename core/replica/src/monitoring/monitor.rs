//! Decides which alerts a server has. [`Replica::alerts`] sees only the present state of
//! one replica. This adds what came before, what the other servers report, and what only the host
//! knows.

use super::fallbacks::Fallbacks;
use super::health::{Connectivity, Health};
use crate::legacy::Rule;
use crate::monitoring::peer_report::PeerReport;
use crate::server::Replica;
use crate::telemetry::alert_table::{
    Alert, AlertKind, CERTIFICATE_DAYS, DiskUsage, EVICTION_MINUTES, NEARLY_FULL_PERCENT,
    SECOND_HISTORY_MINUTES,
};
use crate::telemetry::cache_bound::CacheBound;
use flotilla_cache::EvictionPolicy;
use flotilla_raft::{ClockJump, Progress, Role};
use flotilla_types::{CalendarTime, Duration, Index, Instant, NodeId};
use std::collections::BTreeMap;
use std::ops::Range;

/// What only the host knows.
#[derive(Clone, Debug, Default)]
pub struct HostFacts {
    pub calendar: CalendarTime,
    pub disk: Option<DiskUsage>,
    pub certificate_end: Option<CalendarTime>,
    pub renewal_failure: Option<String>,
    /// The servers that share no password with this one.
    pub without_common_password: Vec<NodeId>,
    /// See [`PeerReport::bootstraps_with`].
    pub bootstraps_with: Option<u32>,
    /// See [`Readiness::is_removed`](crate::Readiness::is_removed).
    pub is_removed: bool,
    pub connectivity: Connectivity,
    /// The servers that report from two addresses.
    pub duplicates: Vec<(NodeId, [String; 2])>,
}

/// Keeps a server's alerts up to date. A host has one for each run of its server.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    /// The server's health, which [`Monitor::cluster_alerts`] updates.
    pub health: Health,
    fallbacks: Fallbacks,
    /// When the start was complete, or last made progress.
    started: Instant,
    /// The committed entries from the disk that are not applied yet. Applying them belongs to the
    /// start.
    replay: Range<Index>,
    /// All alerts as of the last update.
    raised: Vec<Alert>,
    /// The latest result of `cluster_alerts`.
    of_cluster: Vec<Alert>,
    has_skipped_update: bool,
    /// When each follower last answered. Empty unless this server leads.
    contacts: BTreeMap<NodeId, Contact>,
    connected: BTreeMap<NodeId, Instant>,
    /// The latest report of each server. It stays when the server goes down, because that is when
    /// its settings matter.
    reports: BTreeMap<NodeId, (Instant, PeerReport)>,
    /// The conflicts that are over, as the time of each server's latest such stop.
    resolved_conflicts: BTreeMap<NodeId, Instant>,
    /// How many queues the cache had evicted at the last update.
    evicted_queues: u64,
    /// When the count last grew, and by how much since the alert began.
    recently_evicted: Option<(Instant, u64)>,
}

/// When a follower really last answered. Raft's own time won't do: if a jump of the clock restarts
/// its waits, it treats all followers as if they had just answered.
#[derive(Clone, Copy, Debug)]
struct Contact {
    round: u64,
    /// The time that Raft assumes: [`Progress::heard_at`].
    assumed: Instant,
    /// The time of the last answer, moved by the jumps since then.
    answered: Instant,
}

impl Monitor {
    pub(crate) const CERTIFICATE_NOTICE: Duration = Duration::secs(CERTIFICATE_DAYS * 86_400);
    /// How long the alert lasts after the last eviction of a queue.
    pub(crate) const EVICTION_NOTICE: Duration = Duration::secs(EVICTION_MINUTES * 60);

    /// How long an alert lasts after the last sign of a second history. Such a sign soon ends, as
    /// when one of two leaders steps down, but acknowledged writes may be lost for good.
    pub(crate) const SECOND_HISTORY_NOTICE: Duration = Duration::secs(SECOND_HISTORY_MINUTES * 60);

    /// Begins to watch a replica. `now` is after [`Replica::start`], which can take minutes.
    #[must_use]
    pub fn new(replica: &Replica, now: Instant) -> Monitor {
        Monitor {
            started: now,
            replay: replica.shared().applied.index..replica.shared().raft.commit(),
            evicted_queues: replica.shared().cache.evicted_queues(),
            ..Monitor::default()
        }
    }

    /// Notes that the host has a new connection to this server, which may have restarted.
    pub fn on_connected(&mut self, node: NodeId, now: Instant) {
        self.connected.insert(node, now);
    }

    pub fn on_report(&mut self, from: NodeId, report: &PeerReport, now: Instant) {
        self.reports.insert(from, (now, *report));
    }

    /// Returns the alerts as of the last update.
    #[must_use]
    pub fn alerts(&self) -> &[Alert] {
        &self.raised
    }

    /// Works out the alerts anew. The host calls this after each [`PeerReport::PAUSE`].
    pub fn update(&mut self, replica: &Replica, now: Instant, host: &HostFacts) {
        // After a pause, all others seem silent until the replica has handled the inputs that wait.
        // So skip this update, but never two in a row.
        let late = replica.shared().raft.deadline().map(|due| now.since(due));
        self.has_skipped_update =
            !self.has_skipped_update && late > Some(replica.shared().config.raft.clock_jump_bound);
        if self.has_skipped_update {
            return;
        }

        let others = self.cluster_alerts(replica, now, host).to_vec();
        self.raised = if host.is_removed {
            Vec::new()
        } else {
            self.replica_alerts(replica, now, host.disk)
        };
        self.raised.extend(others);
    }

    /// Returns the members that a conflict of histories had stopped at the last update.
    pub fn stopped_by_conflict(&self) -> impl Iterator<Item = NodeId> {
        let conflicts = self.of_kind(AlertKind::HistoryConflict);
        conflicts.filter_map(|alert| alert.key().follower)
    }

    /// Updates and returns the alerts that change slowly: of the other servers, of the host and of
    /// the cache. A removed server has only one.
    pub fn cluster_alerts(
        &mut self,
        replica: &Replica,
        now: Instant,
        host: &HostFacts,
    ) -> &[Alert] {
        if host.is_removed {
            self.health = Health::default();
            self.of_cluster = vec![Alert::Removed];
            return &self.of_cluster;
        }

        self.health
            .update(replica, now, &host.connectivity, host.disk);
        let mut alerts = self.health.alerts(replica, &host.connectivity);
        let duplicates = host.duplicates.iter().cloned();
        alerts.extend(
            duplicates.map(|(server, addresses)| Alert::DuplicateServer { server, addresses }),
        );
        self.founding_alerts(replica, now, host, &mut alerts);
        self.conflict_alerts(replica, &mut alerts);
        for (at, alert) in replica.telemetry().second_histories() {
            if now.since(*at) < Monitor::SECOND_HISTORY_NOTICE {
                alerts.push(alert.clone());
            }
        }
        alerts.extend(self.missing_entry(replica, now));

        let alert = |(server, by, is_ahead)| Alert::WallClockDiffers {
            server,
            by,
            is_ahead,
        };
        match replica.time().differing_calendars(replica.shared(), now) {
            Some(differing) => alerts.extend(differing.into_iter().map(alert)),
            // The leader is asking for the clocks again, so the alerts so far stay.
            None if replica.shared().leads_in().is_some() => {
                alerts.extend(self.of_kind(AlertKind::WallClockDiffers).cloned());
            }
            None => {}
        }

        let end = host.certificate_end;
        alerts.extend(end.and_then(|end| Monitor::certificate_alert(end, host.calendar)));
        let failure = host.renewal_failure.clone();
        alerts.extend(failure.map(|why| Alert::RenewalFailed { why }));
        let strangers = host.without_common_password.iter();
        alerts.extend(strangers.map(|&server| Alert::NoCommonPassword { server }));
        self.cache_alerts(replica, now, &mut alerts);
        alerts.extend(self.fallbacks.update(replica, now, &host.connectivity));

        self.of_cluster = alerts;
        &self.of_cluster
    }

    #[must_use]
    pub fn certificate_alert(end: CalendarTime, now: CalendarTime) -> Option<Alert> {
        if now > end {
            return Some(Alert::CertificateEnded { end });
        }
        if end.since(now) <= Monitor::CERTIFICATE_NOTICE {
            return Some(Alert::CertificateEndsSoon { end });
        }
        None
    }

    /// Returns an alert if a server that may bootstrap lists only `listed` servers, and so lacks
    /// some members. An empty server can't know that, so the operator must hear of it while the
    /// data is there.
    #[must_use]
    pub fn unsafe_list_alert(server: NodeId, listed: u32, members: &[NodeId]) -> Option<Alert> {
        let unlisted = Vec::from_iter(members.iter().copied().filter(|node| node.0 > listed));
        if unlisted.is_empty() {
            return None;
        }
        Some(Alert::BootstrapUnsafe { server, unlisted })
    }

    /// Returns [`Replica::alerts`], corrected for starts, for pauses, and by the reports of
    /// others.
    pub fn replica_alerts(
        &mut self,
        replica: &Replica,
        now: Instant,
        disk: Option<DiskUsage>,
    ) -> Vec<Alert> {
        if !self.replay.is_empty() && replica.shared().applied.index > self.replay.start {
            self.started = now;
            self.replay.start = replica.shared().applied.index;
        }

        self.update_contacts(replica);
        let answered = |progress: &Progress| self.contacts[&progress.node].answered;
        let impaired = self.health.impaired(replica);
        let mut alerts = replica.alerts_by(now, disk, &answered, &impaired);
        alerts.retain(|alert| !self.is_caused_by_start(alert, replica, now));

        // These two would advise restarting or replacing a server that a conflict has stopped.
        alerts.retain(|alert| match alert {
            Alert::FollowerSilent { follower, .. } | Alert::FollowerBehind { follower, .. } => {
                !self.stopped_by_conflict().any(|server| server == *follower)
            }
            _ => true,
        });

        let has_vote = |node| {
            self.reports
                .get(&node)
                .is_some_and(|(_, report)| report.has_vote)
        };
        alerts.retain(|alert| {
            alert.kind() != AlertKind::TooManyVotesOnHold
                || replica.shared().leads_in().is_some()
                || replica
                    .shared()
                    .raft
                    .too_many_votes_on_hold_besides(&has_vote)
        });

        let is_raised = |kind| alerts.iter().any(|alert| alert.kind() == kind);
        if is_raised(AlertKind::NoLeader) && !is_raised(AlertKind::TooManyVotesOnHold) {
            alerts.extend(self.reported_data_loss(replica, now));
        }
        alerts
    }

    /// Returns an alert if so many voters report their own votes as on hold that the rest are no
    /// quorum. Raft can't detect this if all servers have lost data: none of them starts an
    /// election, so they exchange no Raft messages. A silent server is assumed to have its vote.
    fn reported_data_loss(&self, replica: &Replica, now: Instant) -> Option<Alert> {
        if !replica.raft().is_vote_on_hold() {
            return None;
        }

        let membership = replica.raft().membership();
        let mut on_hold = vec![replica.id()];
        for (peer, report) in self.valid_reports(replica, now) {
            // A server that still has its log knows the membership better. It starts elections,
            // and raises the alert itself if they can't succeed.
            if report.has_vote || report.leads {
                return None;
            }
            if report.is_vote_on_hold && membership.is_voter(peer) {
                on_hold.push(peer);
            }
        }
        on_hold.sort();

        let quorum = membership.quorum();
        if quorum.is_quorum(|node| !on_hold.contains(&node)) {
            return None;
        }
        let needed = quorum.min_size() as u64;
        Some(Alert::TooManyVotesOnHold { on_hold, needed })
    }

    /// Returns an alert if voters lack a committed entry that no electable server has, and the
    /// willing voters are no quorum without them.
    fn missing_entry(&self, replica: &Replica, now: Instant) -> Option<Alert> {
        (replica.telemetry()).no_leader_alert(replica.shared(), now)?;
        let mut running = BTreeMap::from_iter(self.valid_reports(replica, now));
        running.insert(replica.id(), PeerReport::of(replica));

        let lacked = running.values().filter_map(|report| report.lacked_commit);
        let missing = lacked.max_by_key(|reported| reported.entry)?;
        let is_willing = |report: &PeerReport| report.has_vote && report.lacked_commit.is_none();
        let has_holder = (running.values())
            .any(|report| is_willing(report) && report.last >= missing.entry.index);
        let quorum = replica.raft().membership().quorum();
        if has_holder || quorum.is_quorum(|node| running.get(&node).is_some_and(is_willing)) {
            return None;
        }

        running.retain(|_, report| report.lacked_commit.is_some());
        let lacking = running.into_keys().collect();
        Some(Alert::EntryMissing { missing, lacking })
    }

    /// Returns the recent reports of the servers that have this one's founding.
    fn valid_reports(
        &self,
        replica: &Replica,
        now: Instant,
    ) -> impl Iterator<Item = (NodeId, PeerReport)> {
        let reports = self.reports.iter();
        reports.filter_map(move |(&peer, &(at, report))| {
            let is_valid = now.since(at) < PeerReport::LIFE && !report.has_other_founding(replica);
            is_valid.then_some((peer, report))
        })
    }

    fn of_kind(&self, kind: AlertKind) -> impl Iterator<Item = &Alert> {
        self.of_cluster
            .iter()
            .filter(move |alert| alert.kind() == kind)
    }

    /// Updates when each follower last answered.
    fn update_contacts(&mut self, replica: &Replica) {
        let Role::Leader(leader) = replica.shared().raft.role() else {
            return self.contacts.clear();
        };

        for progress in &leader.progress {
            let fresh = Contact {
                round: progress.round,
                assumed: progress.heard_at,
                answered: progress.heard_at,
            };
            let known = self.contacts.entry(progress.node).or_insert(fresh);
            let jump = replica.telemetry().clock_jump();
            // A new round proves an answer. If only a jump of the clock has changed Raft's time,
            // move the last real answer by that jump.
            let answered = match jump.filter(|(at, _)| *at == fresh.assumed) {
                _ if known.round != fresh.round => fresh.answered,
                _ if known.assumed == fresh.assumed => known.answered,
                Some((_, ClockJump::Forward { late })) => known.answered + late,
                Some((_, ClockJump::Back { by })) => Instant(known.answered.0.saturating_sub(by.0)),
                None => fresh.answered,
            };
            *known = Contact { answered, ..fresh };
        }
    }

    /// Tells whether an alert is false, and comes only from a start of this server or of a
    /// follower.
    fn is_caused_by_start(&self, alert: &Alert, replica: &Replica, now: Instant) -> bool {
        let running = now.since(self.started);
        let config = &replica.shared().config;
        match alert {
            Alert::NoLeader { limit, .. } => running < *limit,
            Alert::ApplyStalled { .. } => running < config.alerts.apply_stall,
            Alert::ClockJumped {
                jump: ClockJump::Forward { late },
                ago,
            } => running < *ago + *late,
            // A follower's clock restarts with it. That spoils the measurement of one window, which
            // is shown during the next one. Each lasts a little longer than the setting, so ignore
            // the alert for three windows after a new connection.
            Alert::ClockBeyondBound { follower, .. } => {
                self.connected.get(follower).is_some_and(|at| {
                    self.contacts[follower].answered.since(*at).0 < 3 * config.raft.clock_window.0
                })
            }
            _ => false,
        }
    }

    fn founding_alerts(
        &self,
        replica: &Replica,
        now: Instant,
        host: &HostFacts,
        alerts: &mut Vec<Alert>,
    ) {
        for (&server, (at, report)) in &self.reports {
            if now.since(*at) < PeerReport::LIFE && report.has_other_founding(replica) {
                alerts.push(Alert::OtherFounding { server });
            }
        }

        let members = replica.shared().raft.membership().members();
        for &server in &members {
            let listed = match self.reports.get(&server) {
                _ if server == replica.id() => host.bootstraps_with,
                report => report.and_then(|(_, report)| report.bootstraps_with),
            };
            alerts.extend(
                listed.and_then(|listed| Monitor::unsafe_list_alert(server, listed, &members)),
            );
        }
    }

    /// Names the members that a conflict has stopped. A supervisor restarts such a server, which
    /// stops again at once. So the alert ends only once that server has run for a while.
    fn conflict_alerts(&mut self, replica: &Replica, alerts: &mut Vec<Alert>) {
        let members = replica.raft().membership().members();
        for (&server, &(at, index)) in replica.telemetry().conflicts().iter() {
            if self.health.has_run_since(server, at) || !members.contains(&server) {
                self.resolved_conflicts.insert(server, at);
            }
            if self.resolved_conflicts.get(&server) != Some(&at) {
                alerts.push(Alert::HistoryConflict { server, index });
            }
        }
    }

    fn cache_alerts(&mut self, replica: &Replica, now: Instant, alerts: &mut Vec<Alert>) {
        let cache = &replica.shared().cache;
        let before = std::mem::replace(&mut self.evicted_queues, cache.evicted_queues());
        let recent = &mut self.recently_evicted;
        recent.take_if(|(at, _)| now.since(*at) >= Monitor::EVICTION_NOTICE);
        if self.evicted_queues > before {
            let earlier = recent.map_or(0, |(_, keys)| keys);
            *recent = Some((now, earlier + self.evicted_queues - before));
        }
        alerts.extend(recent.map(|(_, keys)| Alert::QueueEvicted { keys }));

        // The alert ends 5 points lower, so that a cache near this share does not raise it again
        // and again.
        let threshold = match self.of_kind(AlertKind::CacheNearlyFull).next() {
            Some(_) => NEARLY_FULL_PERCENT - 5,
            None => NEARLY_FULL_PERCENT,
        };
        // The policy is in force only once the cluster is founded.
        let refuses =
            Rule::Founded.holds_at(cache.level()) && cache.policy() == EvictionPolicy::NoEviction;
        let bound = CacheBound::of(cache);
        if refuses && bound.percent() >= threshold {
            alerts.push(Alert::CacheNearlyFull(bound));
        }
    }
}

#[cfg(test)]
mod tests;
