//! The sentences of a summary. They claim only what the run shows.

use super::faults::{Fault, Kind};
use super::incidents::Incident;
use super::list::line;
use super::{Summary, ranked};
use crate::explain::{list, ms, size};
use crate::model::{Affected, IncidentStep, IncidentView, Phrase};
use flotilla_sim::World;
use flotilla_types::words::number;
use flotilla_types::{Duration, Instant, Level, NodeId};

/// Of a command in a sentence.
pub(super) const LETTERS: usize = 60;

/// `1 command`, `48,210 commands`.
pub(super) fn counted(count: usize, one: &str, many: &str) -> String {
    let mut digits = count.to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, ',');
    }
    format!("{digits} {}", if count == 1 { one } else { many })
}

/// Rounded as in the list of commands.
fn span(time: Duration) -> String {
    match time.0 {
        us @ ..9_950 => ms(us.max(50) + 50),
        us @ ..999_500 => crate::explain::span(Duration(us + 500)),
        us => crate::explain::span(Duration(us.saturating_add(50_000))),
    }
}

fn plain(text: String) -> Phrase {
    Phrase {
        text,
        commands: None,
    }
}

impl Summary {
    pub(super) fn title(&self, end: Instant) -> String {
        let time = match (end.0 + 500_000) / 1_000_000 {
            0 | 1 => span(end.since(Instant::ZERO)),
            seconds @ ..120 => format!("these {seconds} seconds"),
            seconds => format!("these {} minutes", (seconds + 30) / 60),
        };
        match self
            .incidents
            .iter()
            .filter(|it| it.slowest.is_some())
            .count()
        {
            0 if self.incidents.is_empty() => format!("All was quiet in {time}"),
            0 => format!(
                "{} in {time}",
                counted(self.incidents.len(), "incident", "incidents")
            ),
            1 => format!("Clients waited once in {time}"),
            2 => format!("Clients waited twice in {time}"),
            times => format!("Clients waited {} times in {time}", number(times as u64)),
        }
    }

    pub(super) fn about(&self, median: Option<Duration>) -> String {
        let (all, connections) = (&self.commands.all, &self.commands.connections);
        if all.is_empty() {
            return "No client sent a command.".into();
        }
        let mut has_sent = vec![false; connections.len()];
        all.iter()
            .for_each(|it| has_sent[it.connection] = !connections[it.connection].is_client);
        let from = match has_sent.into_iter().filter(|it| *it).count() {
            0 => String::new(),
            count => format!(" from {}", counted(count, "connection", "connections")),
        };
        let usual = median.map_or(String::new(), |it| {
            format!(" Half took at most {}.", span(it))
        });
        format!(
            "{}{from}.{usual}",
            counted(all.len(), "command", "commands")
        )
    }

    pub(super) fn lacks(&self, world: &World) -> Vec<String> {
        let Some(recording) = world.recording() else {
            return Vec::new();
        };
        let mut lacks = Vec::new();
        let mut replicas = world.nodes().iter().filter_map(|it| it.replica());
        if self.commands.noted.is_empty()
            && (!self.commands.all.is_empty() || replicas.any(|it| it.level() == Level::TWO))
        {
            lacks.push("This recording lacks connections and the calls of scripts, which servers record from level 3 on. It lists what servers asked of each other, so clients may have waited longer.".into());
        }
        let missing = Vec::from_iter(
            world
                .nodes()
                .iter()
                .map(|it| it.id())
                .filter(|it| !self.faults.was_recorded(*it)),
        );
        if !missing.is_empty() {
            lacks.push(format!(
                "This recording lacks {}. To add a server that does not answer, save with --folder.",
                list(missing)
            ));
        }
        if self.has_diverged {
            lacks.push(format!(
                "The replay differs from release {} after {}, so the rest is left out.",
                recording.header().release,
                span(self.now.since(Instant::ZERO))
            ));
        }
        lacks
    }

    pub(super) fn incident_view(&self, incident: &Incident, world: &World) -> IncidentView {
        let (title, mut cause) = self.cause(incident, world);
        cause.extend(self.unfinished_script(&incident.fault));
        if incident.fault.seemed_clock_jump {
            cause += " That also explains the alert \"clock jumped\".";
        }
        let mut lead = [cause.clone(), self.leadership(incident)];
        if matches!(incident.fault.kind, Kind::Stopped | Kind::ShutDown) {
            lead.reverse();
            cause = "Its process ends, and with it the connections of its clients.".into();
        }
        let lead = lead.into_iter().filter(|it| !it.is_empty());
        let mut clients = self.waits(incident);
        clients.extend(self.losses(incident));
        IncidentView {
            steps: self.story(incident, &title, cause),
            title,
            time: incident.fault.from.0,
            lines: vec![vec![plain(Vec::from_iter(lead).join(" "))], clients],
        }
    }

    /// A title, and the sentences below it.
    fn cause(&self, incident: &Incident, world: &World) -> (String, String) {
        let fault = &incident.fault;
        let servers = fault
            .server
            .iter()
            .chain(&incident.also)
            .map(|it| (it.0.into(), it.0 as usize));
        let name = list(
            ranked(servers.collect())
                .into_iter()
                .map(|it| NodeId(it as u32)),
        );
        let who = if fault.led && incident.also.is_empty() {
            format!("The leader {name}")
        } else {
            name.clone()
        };
        let lasted = fault.until.map(|until| span(until.since(fault.from)));
        let during = lasted
            .as_ref()
            .map_or("Until the end".into(), |it| format!("For {it}"));
        let back = lasted
            .as_ref()
            .map_or(format!("{name} did not start again."), |it| {
                format!("{name} started again after {it}.")
            });
        let caught_up = lasted
            .as_ref()
            .map_or("It was still behind at the end.".into(), |it| {
                format!("That took {it}.")
            });
        let longest = span(fault.longest);
        match fault.kind {
            Kind::Stopped => (format!("{who} stopped"), back),
            Kind::ShutDown => (format!("{who} was shut down"), back),
            Kind::RecordingEnds => (
                format!("{name}'s recording ends"),
                format!("{during}, the recording has nothing of {name}, and doesn't show why."),
            ),
            Kind::Paused => (
                format!("{who} was paused"),
                format!("{during}, it handled no message."),
            ),
            Kind::StoodStill => (
                format!("{who} stood still"),
                format!(
                    "{during}, {name} did nothing, as when a process is paused or its machine stalls."
                ),
            ),
            Kind::CutOff if fault.server.is_none() => (
                "The network was cut".into(),
                format!("{during}, some servers could not reach each other."),
            ),
            Kind::CutOff => (
                format!("{who} was cut off"),
                format!("{during}, it had no contact with the others."),
            ),
            Kind::LongStep => self.long_step(fault, &name),
            Kind::SlowDisk => {
                let title = if incident.also.is_empty() {
                    format!("The disk of {name} was slow")
                } else {
                    format!("The disks of {name} were slow")
                };
                let is_needed = !fault.others_out.is_empty()
                    && 2 * (fault.others_out.len() + 1) >= self.faults.voters;
                let needed = if is_needed {
                    format!(
                        " Without {}, every write needed {name}.",
                        list(&fault.others_out)
                    )
                } else {
                    String::new()
                };
                match fault.count {
                    1 => (title, format!("One sync took {longest}.{needed}")),
                    _ => (
                        title,
                        format!("{during}, syncs took up to {longest}.{needed}"),
                    ),
                }
            }
            Kind::SlowServer => (
                format!("{who} was slow"),
                format!("{during}, it needed {longest} for each message."),
            ),
            Kind::CatchUp => (
                format!("{name} had to catch up"),
                format!(
                    "It had to fetch {}. {caught_up}",
                    counted(fault.count as usize, "entry", "entries")
                ),
            ),
            Kind::Snapshot => (
                format!("{name} had to catch up"),
                format!(
                    "It had to fetch a snapshot of {}. {caught_up}",
                    size(fault.count)
                ),
            ),
            Kind::FullCache => {
                let refused = self
                    .commands
                    .all
                    .iter()
                    .filter(|it| it.has_met_full_cache())
                    .count();
                let evicted = (fault.count > 0)
                    .then(|| format!("evicted {}", counted(fault.count as usize, "key", "keys")));
                let refused = (refused > 0)
                    .then(|| format!("refused {}", counted(refused, "write", "writes")));
                (
                    "The cache was full".into(),
                    format!(
                        "From then on, it {}.",
                        list(evicted.into_iter().chain(refused))
                    ),
                )
            }
            Kind::Election => match (fault.server, incident.election.and_then(|it| it.campaign)) {
                (None, _) => ("The cluster had no leader yet".into(), String::new()),
                (_, Some((_, None))) => (format!("{who} handed over"), String::new()),
                (Some(former), _) if !self.faults.was_recorded(former) => (
                    format!("{who} fell silent"),
                    format!("The recording lacks {name}, so it doesn't show why."),
                ),
                _ => (
                    format!("{who} lost its term"),
                    "Another server did not hear from it in time.".into(),
                ),
            },
            Kind::Waits => {
                if let Some(leader) = self
                    .faults
                    .leader_at(fault.from)
                    .filter(|it| !self.faults.was_recorded(*it))
                {
                    return (
                        format!("The leader {leader} was slow to answer"),
                        format!("The recording lacks {leader}, so it doesn't show why."),
                    );
                }
                let run = if world.recording().is_some() {
                    "recording"
                } else {
                    "run"
                };
                (
                    "Replies were slow".into(),
                    format!("The {run} shows no fault of a server or a disk at that time."),
                )
            }
        }
    }

    fn long_step(&self, fault: &Fault, server: &str) -> (String, String) {
        let took = span(Duration(fault.count));
        let suspects = Vec::from_iter(
            fault
                .suspects
                .iter()
                .take(3)
                .map(|id| &self.commands.all[*id]),
        );
        let named = list(
            suspects
                .iter()
                .map(|it| format!("{} from {}", line(&it.words, LETTERS), self.sender(it))),
        );
        match suspects.first() {
            Some(first) if first.script.is_some() => (
                format!("A script ran for {took}"),
                format!(
                    "It was {named}. The leader runs it first and then the others, and each does nothing else meanwhile."
                ),
            ),
            Some(_) => (
                format!("{server} worked on one step for {took}"),
                format!("Open at that time, and slow with much data: {named}."),
            ),
            None => (
                format!("{server} worked on one step for {took}"),
                "It used the processor, and did nothing else meanwhile.".into(),
            ),
        }
    }

    fn leadership(&self, incident: &Incident) -> String {
        let fault = &incident.fault;
        match incident.election {
            Some(it) if fault.led && (fault.kind.is_outage() || fault.kind == Kind::Election) => {
                format!(
                    "There was no leader for {}, and then {} was elected.",
                    span(it.time.since(fault.from)),
                    it.leader
                )
            }
            Some(it) => format!(
                "{} was elected after {}.",
                it.leader,
                span(it.time.since(fault.from))
            ),
            None if fault.server.is_some() && incident.has_lost_majority(self.faults.voters) => {
                "No majority was left.".into()
            }
            None if fault.led
                && fault.kind.is_outage()
                && self.faults.leader_at(fault.until.unwrap_or(self.now)) == fault.server =>
            {
                "No other server was elected.".into()
            }
            None => String::new(),
        }
    }

    fn waits(&self, incident: &Incident) -> Vec<Phrase> {
        let (waited, longest) = (
            incident.affected(Affected::Waited).count(),
            span(incident.longest_wait()),
        );
        let mut phrases = match waited {
            0 => vec![plain(format!(
                "No command waited more than {} for it.",
                span(self.patience)
            ))],
            _ => vec![
                Phrase {
                    text: counted(waited, "command waited", "commands waited"),
                    commands: Some(Affected::Waited),
                },
                plain(format!(
                    "{} for {longest}.",
                    if waited == 1 { "" } else { ", the longest" }
                )),
            ],
        };
        if matches!(
            incident.fault.kind,
            Kind::Paused | Kind::StoodStill | Kind::LongStep
        ) && !self.commands.noted.is_empty()
        {
            phrases.push(plain(
                " Others may have waited unread in their sockets.".into(),
            ));
        }
        phrases
    }

    fn losses(&self, incident: &Incident) -> Vec<Phrase> {
        let Fault {
            kind, server, from, ..
        } = incident.fault;
        let mut phrases = Vec::new();
        let ended = self
            .commands
            .connections
            .iter()
            .filter(|it| !it.is_client && (it.server, it.closed_at) == (server, Some(from)))
            .count();
        if let Some(server) = server.filter(|_| ended > 0 && kind == Kind::Stopped) {
            phrases.push(plain(format!(
                " {} ended with {server}.",
                counted(ended, "connection", "connections")
            )));
        }
        let is_final = incident
            .affected(Affected::NotApplied)
            .all(|id| self.commands.all[id].is_settled);
        let fates = [
            (
                Affected::AppliedWithoutReply,
                if kind == Kind::RecordingEnds {
                    "applied without a recorded reply"
                } else {
                    "applied without a reply"
                },
            ),
            (
                Affected::NotApplied,
                if is_final {
                    "never applied"
                } else {
                    "not applied by the end"
                },
            ),
        ];
        let before = phrases.len();
        for (how, fate) in fates {
            let count = incident.affected(how).count();
            if count > 0 {
                phrases.push(plain(
                    if phrases.len() == before {
                        " "
                    } else {
                        ", and "
                    }
                    .into(),
                ));
                phrases.push(Phrase {
                    text: format!("{} {fate}", counted(count, "write was", "writes were")),
                    commands: Some(how),
                });
            }
        }
        if phrases.len() > before {
            phrases.push(plain(".".into()));
        }
        phrases
    }

    fn story(&self, incident: &Incident, title: &str, cause: String) -> Vec<IncidentStep> {
        let (fault, mut steps) = (&incident.fault, Vec::new());
        let mut add = |time: Instant, server: Option<NodeId>, title: String, text: String| {
            steps.push(IncidentStep {
                time: time.min(self.now).0,
                title,
                text,
                server: server.map(|it| it.0),
            });
        };
        let before = Instant(fault.from.0.saturating_sub(2_000));
        if let Some(leader) = self.faults.leader_at(before) {
            add(
                before,
                Some(leader),
                "Just before".into(),
                format!(
                    "{leader} is the leader. A write is answered once a majority has stored it."
                ),
            );
        }
        add(fault.from, fault.server, title.into(), cause);
        if let Some(election) = incident.election {
            let leader = election.leader;
            if let Some((time, Some(waited))) = election.campaign.filter(|it| it.0 >= fault.from) {
                add(
                    time,
                    Some(leader),
                    format!("{leader} asked for votes"),
                    format!(
                        "It had heard from no leader for {}, its election timeout.",
                        span(waited)
                    ),
                );
            }
            add(
                election.time,
                Some(leader),
                format!("{leader} was elected"),
                format!(
                    "It leads term {}. The commands that wait are sent to it.",
                    election.term.0
                ),
            );
        }
        let told = |id: usize| {
            let command = &self.commands.all[id];
            (
                command,
                format!(
                    "{} from {}",
                    line(&command.words, LETTERS),
                    self.sender(command)
                ),
            )
        };
        if let Some((command, name)) = incident
            .affected(Affected::AppliedWithoutReply)
            .last()
            .map(told)
            && let Some((index, time)) = command.entry
        {
            add(
                time.max(fault.from),
                None,
                "A write lost its reply".into(),
                format!(
                    "{name} is applied as entry {index}, but its client can't know that. If it sends the command again, that runs twice."
                ),
            );
        }
        if let Some((command, name)) = incident.slowest.map(|it| told(it.1)) {
            let title = if command.ended.is_some() {
                "The longest wait ended"
            } else {
                "A command still waits"
            };
            let server = self.commands.connections[command.connection].server;
            add(
                command.ended.unwrap_or(self.now),
                server,
                title.into(),
                format!("{name} has waited for {}.", span(incident.longest_wait())),
            );
        }
        if let Some((until, (title, text))) = fault.until.zip(ending(fault)) {
            add(until, fault.server, title, text.into());
        }
        let mut earliest = 0;
        let in_order = ranked(steps.iter().map(|it| it.time).zip(0..).collect())
            .into_iter()
            .map(|at| {
                let time = steps[at].time.max(earliest);
                earliest = time + 1;
                IncidentStep {
                    time,
                    ..steps[at].clone()
                }
            });
        in_order.collect()
    }
}

fn ending(fault: &Fault) -> Option<(String, &'static str)> {
    let name = list(fault.server);
    Some(match fault.kind {
        Kind::Stopped | Kind::ShutDown => (
            format!("{name} started again"),
            "It reads its disk, and gets the rest from the leader.",
        ),
        Kind::Paused | Kind::StoodStill => (
            format!("{name} ran again"),
            "It handles the messages and commands that came meanwhile.",
        ),
        Kind::CutOff => ("The cut ended".into(), "Messages arrive again."),
        Kind::SlowDisk => (
            "The last slow sync ended".into(),
            "A server acknowledges an entry only when its disk has stored it.",
        ),
        Kind::LongStep => (
            "The last server was done".into(),
            "The commands behind it can run.",
        ),
        Kind::CatchUp | Kind::Snapshot => (
            format!("{name} caught up"),
            "It has applied all that it lacked.",
        ),
        Kind::RecordingEnds | Kind::SlowServer | Kind::FullCache | Kind::Election | Kind::Waits => {
            return None;
        }
    })
}
