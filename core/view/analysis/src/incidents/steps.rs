//! Tells an incident (a fault and its effects on clients) as a series of steps, each with a moment
//! of the run to look at.

use super::cards::{counted, rounded_size, rounded_span};
use super::causes::names;
use super::faults::{Fault, Kind};
use super::full_cache::Filling;
use super::incident::Incident;
use super::{Summary, ranked};
use flotilla_frame::explain::{list, span};
use flotilla_frame::model::{Affected, IncidentStep};
use flotilla_types::{Duration, Instant, NodeId};

#[derive(Default)]
struct Steps(Vec<IncidentStep>);

impl Steps {
    fn add(&mut self, time: Instant, server: Option<NodeId>, title: &str, text: &str) {
        self.0.push(IncidentStep {
            time: time.0,
            title: title.into(),
            text: text.into(),
            server: server.map(|server| server.0),
        });
    }

    /// Sorts the steps by time, and moves equal times a microsecond apart.
    fn in_order(self, now: Instant) -> Vec<IncidentStep> {
        let all = self.0;
        let mut earliest = 0;
        let order = ranked(
            all.iter()
                .map(|step| step.time.min(now.0))
                .zip(0..)
                .collect(),
        );
        let steps = order.into_iter().map(|at| {
            let time = all[at].time.min(now.0).max(earliest);
            earliest = time + 1;
            IncidentStep {
                time,
                ..all[at].clone()
            }
        });
        steps.collect()
    }
}

impl Summary {
    pub(super) fn story(&self, incident: &Incident, title: &str, cause: &str) -> Vec<IncidentStep> {
        let fault = &incident.fault;
        let mut steps = Steps::default();
        let before = fault.from - Duration::millis(2).min(fault.from.since(Instant::ZERO));
        if let Some(filling) = &fault.filling {
            self.add_filling(&mut steps, fault, filling);
        } else {
            if let Some(leader) = self.faults.leader_at(before) {
                let text = format!(
                    "{leader} is the leader. A write is answered once a majority has stored it."
                );
                steps.add(before, Some(leader), "Just before", &text);
            }
            steps.add(fault.from, fault.server, title, cause);
        }

        add_effects(&mut steps, incident);
        add_election(&mut steps, incident);
        self.add_clients(&mut steps, incident);

        match (fault.until, ending(incident)) {
            (Some(until), Some((title, text))) => steps.add(until, fault.server, &title, text),
            (None, _) if fault.kind == Kind::HungDisk => {
                let text = "Until the sync returns, the server acknowledges no entry.";
                steps.add(self.now, fault.server, "The disk still hangs", text);
            }
            _ => {}
        }
        steps.in_order(self.now)
    }

    fn server_of(&self, id: usize) -> Option<NodeId> {
        self.commands.connections[self.commands.all[id].connection].server
    }

    fn add_filling(&self, steps: &mut Steps, fault: &Fault, filling: &Filling) {
        let name = filling.limit_name;
        let limit = rounded_size(filling.limit_bytes);
        if let Some(change) = filling.limit_set {
            let text = format!("From this entry on, {name} is {limit} on all servers.");
            steps.add(change.time, None, "The limit was set", &text);
        }

        if let Some(writer) = filling.writer
            && !filling.had_room
        {
            let text = format!(
                "{} is the first of {} with which it wrote {}.",
                self.with_sender(writer.first),
                counted(writer.commands, "command", "commands"),
                rounded_size(writer.bytes)
            );
            let time = self.commands.all[writer.first].sent;
            let server = self.server_of(writer.first);
            steps.add(time, server, "The largest writer began", &text);
        }

        let does = match filling.evicted {
            0 => "refuses a write that needs more room",
            _ => "evicts keys to make room",
        };
        let text = format!(
            "The policy {} {does}. Reads and deletions go on.",
            filling.policy
        );
        steps.add(
            fault.from,
            None,
            &format!("The cache reached its limit of {limit}"),
            &text,
        );

        if let Some((until, how)) = fault.until.zip(self.relief(filling)) {
            steps.add(
                until,
                None,
                "The cache had room again",
                &format!("That is when {how}."),
            );
        }
    }

    fn add_clients(&self, steps: &mut Steps, incident: &Incident) {
        if let Some(id) = incident.own(Affected::Failed).next()
            && incident.fault.kind != Kind::Errors
        {
            let text = format!("{} got: {}", self.with_sender(id), self.error(id));
            steps.add(
                self.ended(id),
                self.server_of(id),
                "The first command failed",
                &text,
            );
        }

        if let Some(id) = incident.own(Affected::AppliedWithoutReply).last()
            && let Some((index, time)) = self.commands.all[id].entry
        {
            let text = format!(
                "{} is applied as entry {index}, but its client can't know that. If it sends the command again, that runs twice.",
                self.with_sender(id)
            );
            steps.add(
                time.max(incident.fault.from),
                None,
                "A write lost its reply",
                &text,
            );
        }

        if let Some((took, id)) = incident.slowest {
            let title = match self.commands.all[id].ended {
                Some(_) => "The longest wait ended",
                None => "A command still waits",
            };
            let text = format!(
                "{} has waited for {}.",
                self.with_sender(id),
                rounded_span(took)
            );
            steps.add(self.ended(id), self.server_of(id), title, &text);
        }
    }
}

/// Adds one step for each kind of fault that a large command has caused.
fn add_effects(steps: &mut Steps, incident: &Incident) {
    for (kinds, what, text) in [
        (
            &[Kind::LongStep, Kind::StoodStill][..],
            "worked on it",
            "A server copies, checks and applies a command in one piece. Other commands wait meanwhile.",
        ),
        (
            &[Kind::SlowDisk],
            "stored it",
            "The entries behind it wait for that sync.",
        ),
        (
            &[Kind::FullLink],
            "had to receive it",
            "The entries behind it wait for that link.",
        ),
    ] {
        let effects = incident
            .effects
            .iter()
            .filter(|effect| kinds.contains(&effect.kind));
        if let Some(first) = effects.clone().min_by_key(|effect| effect.from) {
            let title = format!(
                "{} {what}",
                names(effects.filter_map(|effect| effect.server))
            );
            steps.add(
                first.from.max(incident.fault.from),
                first.server,
                &title,
                text,
            );
        }
    }
}

fn add_election(steps: &mut Steps, incident: &Incident) {
    let Some(election) = incident.election else {
        return;
    };
    let leader = election.leader;
    if let Some(campaign) = election.campaign
        && let Some(waited) = campaign.waited
        && campaign.began >= incident.fault.from
    {
        // Use `span`, not `rounded_span`, so that the number matches the event's caption.
        let text = format!(
            "It had heard from no leader for {}, its election timeout.",
            span(waited)
        );
        steps.add(
            campaign.began,
            Some(leader),
            &format!("{leader} asked for votes"),
            &text,
        );
    }

    let text = format!(
        "It leads term {}. The commands that wait are sent to it.",
        election.term.0
    );
    steps.add(
        election.time,
        Some(leader),
        &format!("{leader} was elected"),
        &text,
    );
}

/// Returns the title and the text for the end of the incident's fault, if that gets a step.
fn ending(incident: &Incident) -> Option<(String, &'static str)> {
    let fault = &incident.fault;
    let name = list(fault.server);
    Some(match fault.kind {
        Kind::Stopped if !incident.also.is_empty() => (
            format!("{} ran again", names(incident.servers())),
            "Each reads its disk, and gets the rest from the leader.",
        ),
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
        Kind::HungDisk if fault.end.is_none() => (
            "The sync returned".into(),
            "The server stores and acknowledges entries again.",
        ),
        Kind::FullLink => (
            "The link had room again".into(),
            "Messages no longer wait for it.",
        ),
        Kind::LongStep | Kind::LargeCommand => (
            "The last server was done".into(),
            "The commands behind it can run.",
        ),
        Kind::CatchUp | Kind::Snapshot if !fault.was_interrupted => (
            format!("{name} caught up"),
            "It has applied all that it lacked.",
        ),
        Kind::RecordingEnds
        | Kind::HungDisk
        | Kind::Errors
        | Kind::SlowServer
        | Kind::Condition(_)
        | Kind::NoWinner
        | Kind::CatchUp
        | Kind::Snapshot
        | Kind::FullCache
        | Kind::Election
        | Kind::Waits => {
            return None;
        }
    })
}
