//! Builds the incidents of a run. An incident is a fault together with the election that it caused,
//! and the commands that waited, failed or lost their replies because of it.

use super::elections::{Campaign, Election};
use super::faults::{Fault, Kind};
use super::{Summary, ranked};
use flotilla_frame::commands::Command;
use flotilla_frame::model::{Affected, FindingGroup, SummaryView};
use flotilla_redis::Family;
use flotilla_sim::World;
use flotilla_types::{Duration, Instant, NodeId};
use std::cmp::Reverse;

/// The lowest threshold above which a command counts as having waited. The threshold is
/// `MEDIAN_FACTOR` times the median, kept between this and three times this.
const MIN_WAIT_THRESHOLD: Duration = Duration::millis(50);
const MEDIAN_FACTOR: u64 = 5;
/// An election or a wait within this time after the end of a fault still belongs to it.
pub(super) const AFTERMATH: Duration = Duration::millis(500);
pub(super) const MAX_INCIDENTS: usize = 20;
pub(super) const FAILED: [Affected; 3] = [
    Affected::AppliedWithoutReply,
    Affected::NotApplied,
    Affected::Failed,
];
/// A fault that only costs redundancy ranks like a wait of its length divided by this.
const REDUNDANCY_DIVISOR: u64 = 10;

#[derive(Clone, Debug)]
pub(super) struct Incident {
    pub fault: Fault,
    /// The other servers that had the same fault at the same time, such as those of a site.
    pub also: Vec<NodeId>,
    /// The faults that a large command has caused.
    pub effects: Vec<Fault>,
    /// The other incidents with this cause, which were less bad.
    pub repeats: Vec<Incident>,
    pub election: Option<Election>,
    pub commands: Vec<(Affected, usize)>,
    /// The command that waited longest.
    pub slowest: Option<(Duration, usize)>,
}

impl Incident {
    pub fn of(fault: Fault) -> Incident {
        Incident {
            fault,
            also: Vec::new(),
            effects: Vec::new(),
            repeats: Vec::new(),
            election: None,
            commands: Vec::new(),
            slowest: None,
        }
    }

    pub fn occurrences(&self) -> impl Iterator<Item = &Incident> {
        [self].into_iter().chain(&self.repeats)
    }

    /// Returns the commands that were affected in this way, without those of the repeats.
    pub fn own(&self, how: Affected) -> impl Iterator<Item = usize> {
        let own = self
            .commands
            .iter()
            .filter(move |(affected, _)| *affected == how);
        own.map(|(_, id)| *id)
    }

    pub fn affected(&self, how: Affected) -> impl Iterator<Item = usize> {
        self.occurrences()
            .flat_map(move |occurrence| occurrence.own(how))
    }

    pub fn has_lost_majority(&self) -> bool {
        let Fault { kind, cluster, .. } = &self.fault;
        // If `cluster.cuts` describes the fault, don't also count its servers as out: a sole voter
        // keeps its majority even when it is cut off.
        let is_in_cuts = *kind == Kind::CutOff && !cluster.cuts.is_empty();
        let also_out = if is_in_cuts {
            Vec::new()
        } else {
            Vec::from_iter(self.servers())
        };
        kind.is_outage() && cluster.lacks_majority(&also_out)
    }

    /// Tells whether this incident can explain an election that was won in `campaign`.
    fn may_have_caused(&self, election: &Election, campaign: Campaign) -> bool {
        let fault = &self.fault;
        let Some(former) = election.former else {
            return false;
        };

        let can_cause_election = match fault.kind {
            // An outage explains only one election.
            kind if kind.is_outage() => self.election.is_none(),
            Kind::SlowDisk | Kind::SlowServer | Kind::LongStep | Kind::LargeCommand => true,
            Kind::Condition(condition) => condition.delays(),
            _ => false,
        };
        let is_of_leader =
            fault.server.is_none_or(|server| server == former) || self.also.contains(&former);
        let waited = campaign.waited.unwrap_or_default();

        can_cause_election
            && (is_of_leader || self.has_lost_majority())
            && fault.from <= election.time
            && fault
                .until
                .is_none_or(|until| campaign.began <= until + AFTERMATH + waited)
    }

    pub fn longest_wait(&self) -> Duration {
        let waits = self
            .occurrences()
            .filter_map(|occurrence| occurrence.slowest);
        waits.max().map_or(Duration::ZERO, |(wait, _)| wait)
    }

    fn is_significant(&self, wait_threshold: Duration) -> bool {
        let has_effects = !self.commands.is_empty()
            || self
                .election
                .is_some_and(|election| election.former.is_some());
        match self.fault.kind {
            Kind::Waits => {
                self.longest_wait().0 >= 2 * wait_threshold.0
                    || self
                        .commands
                        .iter()
                        .any(|(how, _)| *how != Affected::Waited)
            }
            Kind::LargeCommand => has_effects || !self.effects.is_empty(),
            Kind::Election => has_effects,
            Kind::SlowDisk | Kind::LongStep => {
                has_effects || self.fault.total.0 >= 4 * MIN_WAIT_THRESHOLD.0
            }
            _ => true,
        }
    }

    /// Packs how bad the incident is into one number for sorting. Lost replies count most, then the
    /// errors of a fault, then other errors, and then the longest wait.
    fn severity(&self, now: Instant) -> u64 {
        let [applied, not_applied, failed] = FAILED.map(|how| self.affected(how).count() as u64);
        let Fault {
            kind, from, until, ..
        } = self.fault;
        let (rank, count) = match (applied + not_applied, failed) {
            (0, 0) => (0, 0),
            (0, failed) => (if kind == Kind::Errors { 1 } else { 2 }, failed),
            (lost, _) => (3, lost),
        };

        let without_leader = self
            .election
            .map_or(0, |election| election.time.since(from).0);
        let length = until.unwrap_or(now).since(from).0;
        let outage = match kind {
            // Count the whole pause as a wait, because the server's clients waited unmeasured in
            // their sockets.
            Kind::Paused | Kind::StoodStill if until.is_some() => length,
            Kind::NoWinner => length,
            Kind::HungDisk | Kind::FullLink | Kind::CatchUp | Kind::Snapshot => {
                length / REDUNDANCY_DIVISOR
            }
            _ if kind.is_outage() => 1 + without_leader,
            _ => 0,
        };

        let time = self.longest_wait().0.max(outage);
        (rank << 60) + (count.min((1 << 20) - 1) << 40) + time.min((1 << 40) - 1)
    }
}

/// Tells whether a command's error is the cluster's fault, and not its own.
fn is_refused_by_cluster(command: &Command) -> bool {
    matches!(command.code(), Some(b"CLUSTERDOWN" | b"UNCERTAIN"))
}

/// Tells whether a command got an error that matters. Client libraries expect some errors: they
/// probe commands about a connection or a server, load a script when it is missing, and create a
/// group that may exist.
pub(crate) fn has_failed(command: &Command) -> bool {
    let is_probe = |family| matches!(family, Family::Connection | Family::Server);
    match command.code() {
        None | Some(b"NOSCRIPT" | b"BUSYGROUP" | b"EXECABORT") => false,
        Some(_) if is_refused_by_cluster(command) => true,
        Some(_) => {
            !command.words.is_empty() && !command.row().is_some_and(|row| is_probe(row.family))
        }
    }
}

impl Summary {
    /// Finds the incidents and builds the summary. `end` is the latest moment that was played.
    pub fn view(
        &mut self,
        world: &World,
        end: Instant,
        findings: Vec<FindingGroup>,
    ) -> SummaryView {
        let timed = self
            .commands
            .all
            .iter()
            .zip(0..)
            .filter(|(command, _)| !command.blocks);
        let by_time = ranked(
            timed
                .map(|(command, id)| (command.took(self.now).0, id))
                .collect(),
        );
        let median = by_time
            .get(by_time.len().saturating_sub(1) / 2)
            .map(|id| self.commands.all[*id].took(self.now));
        // Cap the threshold, or a run in which most commands are slow would report no waits.
        self.wait_threshold = Duration(
            (MEDIAN_FACTOR * median.map_or(0, |median| median.0))
                .clamp(MIN_WAIT_THRESHOLD.0, 3 * MIN_WAIT_THRESHOLD.0),
        );

        let mut faults = self.faults.found(world, self.now);
        faults.extend(self.full_caches.all.iter().cloned());
        let mut incidents = self.with_elections(self.merged(faults));
        self.add_commands(&mut incidents);
        incidents.retain(|incident| incident.is_significant(self.wait_threshold));
        self.incidents = self.worst_first(self.with_repeats(self.worst_first(incidents)));
        SummaryView {
            title: self.title(end, &findings),
            findings,
            alerts: self.alerts.iter().map(|(_, row)| row.clone()).collect(),
            about: self.about(median),
            lacks: self.lacks(world),
            end: end.0,
            bars: self.bars(end),
            incidents: self
                .incidents
                .iter()
                .take(MAX_INCIDENTS)
                .map(|incident| self.incident_view(incident, world))
                .collect(),
            more: self.incidents.len().saturating_sub(MAX_INCIDENTS),
            failures: self.failures(),
        }
    }

    fn worst_first(&self, incidents: Vec<Incident>) -> Vec<Incident> {
        let ranks = incidents
            .iter()
            .map(|incident| Reverse(incident.severity(self.now)));
        let order = ranked(ranks.zip(0..).collect());
        let mut incidents = Vec::from_iter(incidents.into_iter().map(Some));
        order
            .into_iter()
            .filter_map(|at| incidents[at].take())
            .collect()
    }

    /// Attaches each election to the incident that may have caused it, or makes it an incident of
    /// its own.
    fn with_elections(&self, mut incidents: Vec<Incident>) -> Vec<Incident> {
        let mut previous_election = Instant::ZERO;
        for election in &self.faults.elections {
            let campaign = election.campaign.unwrap_or(Campaign {
                began: election.time,
                waited: None,
            });
            let cause = incidents
                .iter_mut()
                .filter(|incident| incident.may_have_caused(election, campaign))
                .max_by_key(|incident| (incident.fault.kind.is_outage(), incident.fault.from));

            match cause {
                Some(cause) => _ = cause.election.get_or_insert(*election),
                None => {
                    let waited = campaign.waited.unwrap_or_default();
                    let from =
                        Instant(campaign.began.0.saturating_sub(waited.0)).max(previous_election);
                    let fault = Fault {
                        led: true,
                        until: Some(election.time),
                        ..Fault::new(Kind::Election, election.former, from)
                    };
                    incidents.push(Incident {
                        election: Some(*election),
                        ..Incident::of(fault)
                    });
                }
            }
            previous_election = election.time;
        }
        incidents
    }

    /// Assigns each command that waited, failed or lost its reply to the incident that explains it
    /// best.
    fn add_commands(&self, incidents: &mut Vec<Incident>) {
        for (id, command) in self.commands.all.iter().enumerate() {
            let took = command.took(self.now);
            let waited =
                (!command.blocks && took > self.wait_threshold).then_some(Affected::Waited);
            let lost = match command.entry {
                _ if !command.writes || !command.is_uncertain() => None,
                Some(_) => Some(Affected::AppliedWithoutReply),
                None => (!command.blocks).then_some(Affected::NotApplied),
            };
            let mut failed = None;
            if lost.is_none() && has_failed(command) {
                if is_refused_by_cluster(command) {
                    failed = Some(Affected::Failed);
                } else {
                    let at = self.cause_of_error(incidents, id);
                    incidents[at].commands.push((Affected::Failed, id));
                }
            }
            if waited.or(lost).or(failed).is_none() {
                continue;
            }

            let best = incidents
                .iter()
                .map(|incident| self.blame(incident, command))
                .zip(0..)
                .max()
                .filter(|(blame, _)| *blame > 0);
            let at = match best {
                Some((_, at)) => at,
                // No reply, no long wait and no fault: the client has just disconnected, which is
                // no incident.
                None if waited.is_none() && command.reply.is_none() => continue,
                None => unexplained(incidents, command.sent, command.sent + took),
            };
            incidents[at].commands.extend(
                waited
                    .into_iter()
                    .chain(lost)
                    .chain(failed)
                    .map(|how| (how, id)),
            );
            if waited.is_some() {
                incidents[at].slowest = incidents[at].slowest.max(Some((took, id)));
            }
        }
    }

    /// Finds or adds the incident for an error that a full cache or the command itself has caused,
    /// and returns its index.
    fn cause_of_error(&self, incidents: &mut Vec<Incident>, id: usize) -> usize {
        let command = &self.commands.all[id];
        let ended = self.ended(id);
        let is_full = |incident: &Incident| {
            incident.fault.kind == Kind::FullCache && incident.fault.from <= ended
        };
        if command.has_met_full_cache()
            && let Some(at) = incidents.iter().rposition(is_full)
        {
            return at;
        }

        let is_alike = |first: &Command| {
            let name = |command: &Command| command.row().map(|row| row.name);
            first.code() == command.code() && name(first) == name(command)
        };
        let existing = incidents.iter().rposition(|incident| {
            incident.fault.kind == Kind::Errors
                && is_alike(&self.commands.all[incident.fault.suspects[0]])
        });
        let at = existing.unwrap_or_else(|| {
            incidents.push(Incident::of(Fault {
                suspects: vec![id],
                ..Fault::new(Kind::Errors, None, ended)
            }));
            incidents.len() - 1
        });

        incidents[at].fault.until = incidents[at].fault.until.max(Some(ended));
        at
    }

    /// Scores how well an incident explains what happened to a command: their overlap in time,
    /// weighted by the kind of fault.
    fn blame(&self, incident: &Incident, command: &Command) -> u64 {
        let fault = &incident.fault;
        let ended = command.ended.unwrap_or(self.now);
        let asked_server = self.commands.connections[command.connection].server;
        let is_on_asked_server = asked_server.is_some_and(|asked| {
            fault.server == Some(asked)
                || (fault.kind == Kind::Stopped && incident.also.contains(&asked))
        });
        let until = fault.until.unwrap_or(self.now);
        let elected = incident.election.map(|election| election.time);

        // The weights rank how directly a fault delays a command: outages highest, another server's
        // catch-up lowest.
        let (weight, until) = match fault.kind {
            Kind::Stopped | Kind::RecordingEnds if is_on_asked_server && ended == fault.from => {
                return u64::MAX;
            }
            Kind::Waits | Kind::FullCache | Kind::Errors => return 0,
            Kind::FullLink => (if is_on_asked_server { 4 } else { 2 }, until),
            Kind::CatchUp | Kind::Snapshot => (if is_on_asked_server { 4 } else { 1 }, until),
            Kind::Condition(condition) if !condition.delays() => return 0,
            Kind::NoWinner => (9, until),
            Kind::SlowDisk | Kind::SlowServer | Kind::Condition(_) => (3, until),
            Kind::LongStep | Kind::LargeCommand | Kind::Election => (6, until),
            _ if is_on_asked_server || fault.server.is_none() || incident.has_lost_majority() => {
                (8, until.max(elected.unwrap_or(until)))
            }
            _ if fault.led => (8, elected.unwrap_or(until)),
            // A simulated client without a connection may have asked the server that is out, so
            // that gets a little blame.
            _ if asked_server.is_none() => (1, until),
            _ => return 0,
        };

        // Extend the fault past the election, because clients pause before they try again.
        let until = if elected.is_some() {
            until + MIN_WAIT_THRESHOLD
        } else {
            until
        };
        // Add a microsecond, so that a command that was refused at once still overlaps the fault.
        let ended = ended + Duration(1);
        let overlap = ended.min(until).since(command.sent.max(fault.from)).0;
        // Without an election, the fault must cover a quarter of the wait.
        if elected.is_some() || 4 * overlap >= command.took(self.now).0 {
            weight * overlap
        } else {
            0
        }
    }
}

/// Finds or adds the incident for a wait without a known cause, and returns its index.
fn unexplained(incidents: &mut Vec<Incident>, from: Instant, until: Instant) -> usize {
    let last = incidents
        .iter()
        .rposition(|incident| incident.fault.kind == Kind::Waits);
    let is_recent = |at: &usize| {
        incidents[*at]
            .fault
            .until
            .is_some_and(|end| from <= end + AFTERMATH)
    };
    let at = last.filter(is_recent).unwrap_or(incidents.len());
    if at == incidents.len() {
        incidents.push(Incident::of(Fault::new(Kind::Waits, None, from)));
    }
    incidents[at].fault.until = incidents[at].fault.until.max(Some(until));
    at
}
