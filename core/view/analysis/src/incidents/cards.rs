//! The headline of a summary, and its cards with what each incident did to clients.

use super::Summary;
use super::causes::names;
use super::faults::{Fault, Kind};
use super::incident::{FAILED, Incident};
use crate::legacy;
use flotilla_frame::explain::user_text::{code, phrases, unmark};
use flotilla_frame::explain::{list, ms, span};
use flotilla_frame::model::{Affected, FindingGroup, IncidentView, Phrase};
use flotilla_sim::World;
use flotilla_types::words::{number, size_in};
use flotilla_types::{Duration, Instant};

/// Formats a count with its noun: `1 command`, `48,210 commands`.
pub fn counted(count: usize, one: &str, many: &str) -> String {
    let mut digits = count.to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, ',');
    }
    format!("{digits} {}", if count == 1 { one } else { many })
}

/// Formats a duration, rounded as in the list of commands. `ms` and `span` truncate, so half of
/// their last digit is added first.
pub(super) fn rounded_span(time: Duration) -> String {
    match time.0 {
        us @ ..9_950 => ms(us.max(50) + 50),
        us @ ..999_500 => span(Duration(us + 500)),
        us => span(Duration(us.saturating_add(50_000))),
    }
}

/// Formats a size: `512 bytes`, `48.8 KiB`, `4 MiB`.
pub fn rounded_size(bytes: u64) -> String {
    match bytes {
        ..1_024 => counted(bytes as usize, "byte", "bytes"),
        _ => size_in(bytes, &["bytes", "KiB", "MiB", "GiB"]),
    }
}

/// Makes a phrase that links to the list of affected commands.
fn link(text: String, how: Affected) -> Phrase {
    Phrase {
        text,
        commands: Some(how),
        is_code: false,
    }
}

impl Summary {
    pub(super) fn title(&self, end: Instant, findings: &[FindingGroup]) -> String {
        let time = match (end.0 + 500_000) / 1_000_000 {
            0 | 1 => rounded_span(end.since(Instant::ZERO)),
            seconds @ ..120 => format!("these {seconds} seconds"),
            seconds => format!("these {} minutes", (seconds + 30) / 60),
        };

        if !findings.is_empty() {
            let what = list(findings.iter().map(|group| &group.title));
            return format!("{what} in {time}");
        }

        let incidents = self.incidents.iter();
        let [applied, not_applied, failed] = FAILED.map(|how| {
            incidents
                .clone()
                .flat_map(|incident| incident.affected(how))
                .count()
        });
        let counts = [
            (
                applied + not_applied,
                "write lost its reply",
                "writes lost their replies",
            ),
            (failed, "command failed", "commands failed"),
        ];
        if applied + not_applied + failed > 0 {
            let counts = counts.into_iter().filter(|(count, ..)| *count > 0);
            let what = list(counts.map(|(count, one, many)| counted(count, one, many)));
            return format!("{what} in {time}");
        }

        let still_hangs = |incident: &Incident| {
            incident.fault.kind == Kind::HungDisk && incident.fault.until.is_none()
        };
        if incidents
            .clone()
            .flat_map(Incident::occurrences)
            .any(still_hangs)
        {
            return format!("A disk still hangs at the end of {time}");
        }

        // The headline speaks of waits only if the worst incident, which is the first card, caused
        // any.
        let is_about_waits = self
            .incidents
            .first()
            .is_some_and(|incident| incident.longest_wait().0 > 0);
        let occurrences = incidents.flat_map(Incident::occurrences);
        match occurrences
            .filter(|incident| is_about_waits && incident.slowest.is_some())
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
        let commands = &self.commands.all;
        let connections = &self.commands.connections;
        if commands.is_empty() {
            return "No client sent a command.".into();
        }
        let mut has_sent = vec![false; connections.len()];
        for command in commands {
            has_sent[command.connection] = !connections[command.connection].is_client;
        }
        let from = match has_sent.into_iter().filter(|has_sent| *has_sent).count() {
            0 => String::new(),
            count => format!(" from {}", counted(count, "connection", "connections")),
        };
        let usual = median.map_or(String::new(), |median| {
            format!(" Half took at most {}.", rounded_span(median))
        });
        format!(
            "{}{from}.{usual}",
            counted(commands.len(), "command", "commands")
        )
    }

    /// Lists what a recording is missing, in sentences.
    pub(super) fn lacks(&self, world: &World) -> Vec<String> {
        let Some(recording) = world.recording() else {
            return Vec::new();
        };

        let mut lacks = Vec::new();
        if world.is_observed() {
            lacks.push(format!(
                "Release {} made this recording, and this one can't replay it. So it shows what the servers were observed to do, without their timers, disks and reasons, and without messages that never arrived.",
                recording.header().release
            ));
        }

        if self.commands.noted.is_empty()
            && (!self.commands.all.is_empty() || legacy::may_omit_connections(world))
        {
            lacks.push(legacy::NO_CONNECTIONS.into());
        }

        let missing = Vec::from_iter(
            world
                .nodes()
                .iter()
                .map(|node| node.id())
                .filter(|node| !self.faults.was_recorded(*node)),
        );
        if !missing.is_empty() {
            lacks.push(format!(
                "This recording lacks {}. To add a server that does not answer, save with --folder.",
                list(missing)
            ));
        }

        if self.faults.has_stop() {
            lacks.push("This recording may lack the last steps before a kill, so a reply that it shows as lost may have arrived.".into());
        }
        if self.has_diverged {
            lacks.push(format!(
                "The replay differs from release {} after {}, so the rest is left out.",
                recording.header().release,
                rounded_span(self.now.since(Instant::ZERO))
            ));
        }
        lacks
    }

    pub(super) fn incident_view(&self, incident: &Incident, world: &World) -> IncidentView {
        let (mut title, mut cause) = self.cause(incident, world);
        cause.extend(self.unfinished_script(&incident.fault));
        if incident.fault.seemed_clock_jump {
            cause += " That also explains the alert \"clock jumped\".";
        }

        let mut lead = [cause.clone(), self.leadership(incident)];
        if matches!(incident.fault.kind, Kind::Stopped | Kind::ShutDown) {
            lead.reverse();
            cause = match incident.also[..] {
                [] => "Its process ends, and with it the connections of its clients.".into(),
                _ => "The processes end, and with them the connections of their clients.".into(),
            };
        }
        let lead =
            Vec::from_iter(lead.into_iter().filter(|sentence| !sentence.is_empty())).join(" ");

        let mut sentences = self.losses(incident);
        sentences.extend(self.errors_of(incident));
        sentences.extend(self.waits(incident, sentences.is_empty()));
        let space = phrases(" ");

        let mut steps = self.story(incident, &title, &cause);
        let texts = steps
            .iter_mut()
            .flat_map(|step| [&mut step.title, &mut step.text]);
        IncidentView {
            marked: unmark(texts.chain([&mut title])),
            steps,
            title,
            times: incident.occurrences().count(),
            time: incident.fault.from.0,
            lines: vec![phrases(&lead), sentences.join(&space[0])],
        }
    }

    /// Describes the commands that waited. `is_only_effect` means that the card has no other effect
    /// to report.
    fn waits(&self, incident: &Incident, is_only_effect: bool) -> Vec<Vec<Phrase>> {
        let waited = incident.affected(Affected::Waited).count();
        let mut sentences = Vec::new();
        if waited > 0 {
            let count = counted(waited, "command waited", "commands waited");
            let longest = if waited == 1 { "" } else { ", the longest" };
            let rest = format!("{longest} for {}.", rounded_span(incident.longest_wait()));
            sentences.push([vec![link(count, Affected::Waited)], phrases(&rest)].concat());
        } else if is_only_effect {
            let wait_threshold = rounded_span(self.wait_threshold);
            sentences.push(phrases(&format!(
                "No command waited more than {wait_threshold} for it."
            )));
        }

        let stalls =
            |fault: &Fault| matches!(fault.kind, Kind::Paused | Kind::StoodStill | Kind::LongStep);
        if incident.effects.iter().chain([&incident.fault]).any(stalls)
            && !self.commands.noted.is_empty()
        {
            sentences.push(phrases("Others may have waited unread in their sockets."));
        }
        sentences
    }

    /// Describes the commands that failed, and the evictions of a full cache.
    fn errors_of(&self, incident: &Incident) -> Vec<Vec<Phrase>> {
        let mut sentences = Vec::new();
        let failed = Vec::from_iter(incident.affected(Affected::Failed));
        if let Some(first) = failed.first() {
            let code_of = |id: &usize| self.commands.all[*id].code().unwrap_or_default();
            let rest = if failed.iter().all(|id| code_of(id) == code_of(first)) {
                format!(" with {}.", code(&String::from_utf8_lossy(code_of(first))))
            } else {
                ".".into()
            };
            let count = counted(failed.len(), "command failed", "commands failed");
            sentences.push([vec![link(count, Affected::Failed)], phrases(&rest)].concat());
        }

        let fillings = incident
            .occurrences()
            .filter_map(|occurrence| occurrence.fault.filling.as_ref());
        let evicted: usize = fillings.map(|filling| filling.evicted as usize).sum();
        if evicted > 0 {
            let keys = counted(evicted, "key was", "keys were");
            sentences.push(phrases(&format!("{keys} evicted.")));
        }
        sentences
    }

    fn losses(&self, incident: &Incident) -> Vec<Vec<Phrase>> {
        let kind = incident.fault.kind;
        let mut sentences = Vec::new();
        let is_stop = |time| {
            incident
                .occurrences()
                .any(|occurrence| occurrence.fault.begins_at(time))
        };
        if kind == Kind::Stopped {
            let all = self.commands.connections.iter();
            let to_server = all.filter(|connection| {
                !connection.is_client && incident.servers().any(|id| connection.server == Some(id))
            });
            if let ended @ 1.. = to_server
                .filter(|connection| connection.closed_at.is_some_and(is_stop))
                .count()
            {
                let connections = counted(ended, "connection", "connections");
                let servers = names(incident.servers());
                sentences.push(phrases(&format!("{connections} ended with {servers}.")));
            }
        }

        let mut not_applied = incident.affected(Affected::NotApplied);
        let fates = [
            match kind {
                Kind::RecordingEnds => "applied without a recorded reply",
                _ => "applied without a reply",
            },
            if not_applied.all(|id| self.commands.all[id].is_settled) {
                "never applied"
            } else {
                "not applied by the end"
            },
        ];
        let lost = FAILED.into_iter().zip(fates).filter_map(|(how, fate)| {
            let count = incident.affected(how).count();
            let writes = counted(count, "write was", "writes were");
            (count > 0).then(|| vec![link(format!("{writes} {fate}"), how)])
        });
        let lost = Vec::from_iter(lost).join(&phrases(", and ")[0]);
        if !lost.is_empty() {
            sentences.push([lost, phrases(".")].concat());
        }
        sentences
    }
}
