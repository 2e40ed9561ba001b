//! Joins faults, elections and the commands that waited or lost their replies.

use super::faults::{Election, Fault, Kind};
use super::{Summary, ranked};
use crate::journal::commands::Command;
use crate::model::{Affected, SummaryBar, SummaryView};
use flotilla_sim::World;
use flotilla_types::{Duration, Instant, NodeId};

/// A command has waited if it took this long, and so many times the median.
const LEAST_PATIENCE: Duration = Duration::millis(50);
const TIMES_MEDIAN: u64 = 5;
/// An election or a wait that comes so soon after the end of something still belongs to it.
const AFTERMATH: Duration = Duration::millis(500);
const BARS: u64 = 120;
const MAX_INCIDENTS: usize = 20;

#[derive(Clone, Debug)]
pub(super) struct Incident {
    pub fault: Fault,
    /// The other servers whose disks were slow, or that stood still, at the same time.
    pub also: Vec<NodeId>,
    pub election: Option<Election>,
    pub commands: Vec<(Affected, usize)>,
    /// The command that waited longest.
    pub slowest: Option<(Duration, usize)>,
}

impl Incident {
    fn of(fault: Fault) -> Incident {
        Incident {
            fault,
            also: Vec::new(),
            election: None,
            commands: Vec::new(),
            slowest: None,
        }
    }

    pub fn affected(&self, how: Affected) -> impl Iterator<Item = usize> {
        self.commands
            .iter()
            .filter(move |it| it.0 == how)
            .map(|it| it.1)
    }

    pub fn has_lost_majority(&self, voters: usize) -> bool {
        self.fault.kind.is_outage()
            && 2 * (self.fault.others_out.len() + self.also.len() + 1) >= voters.max(1)
    }

    pub fn longest_wait(&self) -> Duration {
        self.slowest.map_or(Duration::ZERO, |it| it.0)
    }

    fn is_worth_telling(&self, patience: Duration) -> bool {
        let has_effects =
            !self.commands.is_empty() || self.election.is_some_and(|it| it.former.is_some());
        match self.fault.kind {
            Kind::Waits => self.longest_wait().0 >= 2 * patience.0,
            Kind::Election => has_effects,
            Kind::SlowDisk | Kind::LongStep => {
                has_effects || self.fault.total.0 >= 4 * LEAST_PATIENCE.0
            }
            _ => true,
        }
    }

    /// Lost replies count most, and then the longest wait.
    fn severity(&self) -> u64 {
        let has_lost = self.commands.iter().any(|it| it.0 != Affected::Waited);
        let without_leader = self
            .election
            .map_or(0, |it| it.time.since(self.fault.from).0);
        let Fault {
            kind, from, until, ..
        } = self.fault;
        let outage = match (kind, until) {
            // Its own clients have waited all that time, in their sockets.
            (Kind::Paused | Kind::StoodStill, Some(until)) => until.since(from).0,
            _ if kind.is_outage() => 1 + without_leader,
            _ => 0,
        };
        (u64::from(has_lost) << 60) + self.longest_wait().0.max(outage)
    }
}

impl Summary {
    /// `end` is the latest moment that was played.
    pub fn view(&mut self, world: &World, end: Instant) -> SummaryView {
        let timed = self
            .commands
            .all
            .iter()
            .zip(0..)
            .filter(|(it, _)| !it.blocks);
        let by_time = ranked(timed.map(|(it, id)| (it.took(self.now).0, id)).collect());
        let median = by_time
            .get(by_time.len().saturating_sub(1) / 2)
            .map(|id| self.commands.all[*id].took(self.now));
        // If most commands are slow, the median says nothing of what is usual.
        self.patience = Duration(
            (TIMES_MEDIAN * median.map_or(0, |it| it.0))
                .clamp(LEAST_PATIENCE.0, 3 * LEAST_PATIENCE.0),
        );
        let mut all = self.with_elections(merged(self.faults.found(world, self.now)));
        self.add_commands(&mut all);
        all.retain(|it| it.is_worth_telling(self.patience));
        let order = ranked(
            all.iter()
                .map(|it| u64::MAX - it.severity())
                .zip(0..)
                .collect(),
        );
        self.incidents = order.into_iter().map(|at| all[at].clone()).collect();
        SummaryView {
            title: self.title(end),
            about: self.about(median),
            lacks: self.lacks(world),
            end: end.0,
            bars: self.bars(end),
            incidents: self
                .incidents
                .iter()
                .take(MAX_INCIDENTS)
                .map(|it| self.incident_view(it, world))
                .collect(),
            more: self.incidents.len().saturating_sub(MAX_INCIDENTS),
        }
    }

    fn with_elections(&self, mut all: Vec<Incident>) -> Vec<Incident> {
        let mut earlier = Instant::ZERO;
        for election in &self.faults.elections {
            let (began, waited) = election.campaign.unwrap_or((election.time, None));
            let may_be_cause = |it: &&mut Incident| {
                let Fault {
                    kind,
                    server,
                    from,
                    until,
                    ..
                } = it.fault;
                let is_of_leader = server.is_none()
                    || server == election.former
                    || it.also.iter().any(|node| Some(*node) == election.former);
                (kind.is_outage()
                    || matches!(kind, Kind::SlowDisk | Kind::SlowServer | Kind::LongStep))
                    && (is_of_leader || it.has_lost_majority(self.faults.voters))
                    && election.former.is_some()
                    && (it.election.is_none() || !kind.is_outage())
                    && from <= election.time
                    && until
                        .is_none_or(|until| began <= until + AFTERMATH + waited.unwrap_or_default())
            };
            match all
                .iter_mut()
                .filter(may_be_cause)
                .max_by_key(|it| (it.fault.kind.is_outage(), it.fault.from))
            {
                Some(cause) => _ = cause.election.get_or_insert(*election),
                None => {
                    let from =
                        Instant(began.0.saturating_sub(waited.map_or(0, |it| it.0))).max(earlier);
                    let fault = Fault {
                        led: true,
                        until: Some(election.time),
                        ..Fault::new(Kind::Election, election.former, from)
                    };
                    all.push(Incident {
                        election: Some(*election),
                        ..Incident::of(fault)
                    });
                }
            }
            earlier = election.time;
        }
        all
    }

    fn add_commands(&self, all: &mut Vec<Incident>) {
        for (id, command) in self.commands.all.iter().enumerate() {
            let took = command.took(self.now);
            let waited = (!command.blocks && took > self.patience).then_some(Affected::Waited);
            let lost = match command.entry {
                _ if !command.writes || !command.is_uncertain() => None,
                Some(_) => Some(Affected::AppliedWithoutReply),
                None => (!command.blocks).then_some(Affected::NotApplied),
            };
            if waited.or(lost).is_none() {
                continue;
            }
            let best = all
                .iter()
                .map(|it| self.blame(it, command))
                .zip(0..)
                .max()
                .filter(|it| it.0 > 0);
            let at = match best {
                Some((_, at)) => at,
                // Its client has left.
                None if waited.is_none() => continue,
                None => unexplained(all, command.sent, command.sent + took),
            };
            all[at]
                .commands
                .extend(waited.into_iter().chain(lost).map(|how| (how, id)));
            all[at].slowest = all[at].slowest.max(waited.map(|_| (took, id)));
        }
    }

    /// How well an incident explains what happened to a command: the time that they share, weighted.
    fn blame(&self, incident: &Incident, command: &Command) -> u64 {
        let (fault, ended) = (&incident.fault, command.ended.unwrap_or(self.now));
        let is_own = fault.server.is_some()
            && self.commands.connections[command.connection].server == fault.server;
        let (until, elected) = (
            fault.until.unwrap_or(self.now),
            incident.election.map(|it| it.time),
        );
        let (weight, until) = match fault.kind {
            Kind::Stopped | Kind::RecordingEnds if is_own && ended == fault.from => {
                return u64::MAX;
            }
            Kind::Waits | Kind::FullCache => return 0,
            Kind::CatchUp | Kind::Snapshot => (if is_own { 4 } else { 1 }, until),
            Kind::SlowDisk | Kind::SlowServer => (3, until),
            Kind::LongStep | Kind::Election => (6, until),
            _ if is_own
                || fault.server.is_none()
                || incident.has_lost_majority(self.faults.voters) =>
            {
                (8, until.max(elected.unwrap_or(until)))
            }
            _ if fault.led => (8, elected.unwrap_or(until)),
            // A simulated client asks any server, also one that is out.
            _ if self.commands.connections[command.connection]
                .server
                .is_none() =>
            {
                (1, until)
            }
            _ => return 0,
        };
        // Clients pause between their attempts.
        let until = if elected.is_some() {
            until + LEAST_PATIENCE
        } else {
            until
        };
        let shared = ended
            .min(until)
            .0
            .saturating_sub(command.sent.max(fault.from).0);
        if elected.is_some() || 4 * shared >= command.took(self.now).0 {
            weight * shared
        } else {
            0
        }
    }

    fn bars(&self, end: Instant) -> Vec<SummaryBar> {
        let mut bars = vec![SummaryBar::default(); BARS as usize];
        let place =
            |command: &Command| (command.sent.0 * BARS / (end.0 + 1)).min(BARS - 1) as usize;
        for command in self.commands.all.iter().filter(|it| !it.blocks) {
            let bar = &mut bars[place(command)];
            bar.slowest = bar.slowest.max(command.took(self.now).0.max(1));
        }
        for (number, incident) in self.incidents.iter().enumerate().take(MAX_INCIDENTS) {
            for command in incident
                .affected(Affected::Waited)
                .map(|id| &self.commands.all[id])
            {
                let bar = &mut bars[place(command)];
                if bar.slowest == command.took(self.now).0 {
                    bar.incident = Some(number);
                }
            }
        }
        bars
    }
}

/// Servers that share a machine or a disk have their faults together.
fn merged(faults: Vec<Fault>) -> Vec<Incident> {
    let mut all: Vec<Incident> = Vec::new();
    for fault in faults {
        let is_alike = |it: &&mut Incident| {
            let (Some(until), Some(other)) = (fault.until, it.fault.until) else {
                return false;
            };
            let shared = until
                .min(other)
                .0
                .saturating_sub(fault.from.max(it.fault.from).0);
            matches!(fault.kind, Kind::SlowDisk | Kind::StoodStill)
                && it.fault.kind == fault.kind
                && 2 * shared > until.max(other).since(fault.from.min(it.fault.from)).0
                && 3 * fault.total.min(it.fault.total).0 >= fault.total.max(it.fault.total).0
        };
        match all.iter_mut().rfind(is_alike) {
            Some(Incident {
                fault: known, also, ..
            }) => {
                also.extend(fault.server);
                (known.from, known.until) =
                    (known.from.min(fault.from), known.until.max(fault.until));
                (known.longest, known.led) =
                    (known.longest.max(fault.longest), known.led || fault.led);
            }
            None => all.push(Incident::of(fault)),
        }
    }
    all
}

/// Returns the place of the incident for a wait without a cause.
fn unexplained(all: &mut Vec<Incident>, from: Instant, until: Instant) -> usize {
    if !all.last().is_some_and(|it| {
        it.fault.kind == Kind::Waits && it.fault.until.is_some_and(|end| from <= end + AFTERMATH)
    }) {
        all.push(Incident::of(Fault::new(Kind::Waits, None, from)));
    }
    let at = all.len() - 1;
    all[at].fault.until = all[at].fault.until.max(Some(until));
    at
}
