//! Gives each line in a trace of a user's own Raft a moment and an event. Lines are counted from 0,
//! and the playground's steps from 1.

use flotilla_frame::events::event_id;
use flotilla_frame::model::{EventView, Marker, MarkerKind, PrintedView, Rule, Weight};
use flotilla_trace::{Event, Failure, FaultKind, Input, Server, Step, Trace, shorten};

/// A trace that begins after this many microseconds is taken to have calendar times. The playground
/// then counts from its first line.
const LATEST_START: u64 = 60_000_000;
/// The minimum length of a run in microseconds, because the playground first shows this moment.
const SHORTEST_RUN: u64 = 1_000;
/// How many marks the timeline gets. The latest ones are chosen.
const MAX_MARKERS: usize = 2_000;
const MAX_NOTES: usize = 100;
const MAX_NOTE_CHARS: usize = 1_000;

#[derive(Debug)]
pub(super) struct Run {
    pub trace: Trace,
    pub failure: Option<Failure>,
    /// The time of each line. Lines with the same time are a microsecond apart, so that a moment
    /// names one line.
    times: Vec<u64>,
    kinds: Vec<(&'static str, Weight)>,
}

/// Returns the playground's address for a server, such as `n1`, whatever its name in the trace is.
pub(super) fn address(node: usize) -> String {
    format!("n{}", node + 1)
}

impl Run {
    pub fn new(trace: Trace) -> Run {
        let first = trace.lines().first().map(|line| line.at.0);
        let origin = first.filter(|at| *at > LATEST_START).unwrap_or(0);
        let times = trace.lines().iter().scan(0, |last: &mut u64, line| {
            *last = (line.at.0 - origin).max(*last + 1);
            Some(*last)
        });
        Run {
            times: times.collect(),
            kinds: Vec::from_iter((0..trace.lines().len()).map(|line| kind(&trace, line))),
            failure: trace.failure(),
            trace,
        }
    }

    pub fn names(&self) -> &[String] {
        &self.trace.header().nodes
    }

    pub fn len(&self) -> usize {
        self.times.len()
    }

    pub fn time(&self, line: usize) -> u64 {
        self.times[line]
    }

    pub fn end(&self) -> u64 {
        self.times.last().copied().unwrap_or(0).max(SHORTEST_RUN)
    }

    pub fn lines_until(&self, time: u64) -> usize {
        self.times.partition_point(|at| *at <= time)
    }

    pub fn line_of(&self, step: u64) -> Option<usize> {
        let line = usize::try_from(step.checked_sub(1)?).ok()?;
        (line < self.len()).then_some(line)
    }

    pub fn step(&self, line: usize) -> Option<&Step> {
        self.trace.lines()[line].step()
    }

    /// Returns the servers whose state the line changes.
    pub fn servers(&self, line: usize) -> &[usize] {
        match &self.trace.lines()[line].event {
            Event::Step(step) => std::slice::from_ref(&step.node),
            Event::Fault(fault) if fault.kind == FaultKind::Crash => &fault.on,
            Event::Fault(_) | Event::Failed(_) => &[],
        }
    }

    /// Returns the line's server, or `None` if it is about several servers or the network.
    pub fn server(&self, line: usize) -> Option<usize> {
        match self.servers(line) {
            [only] => Some(*only),
            _ => None,
        }
    }

    fn failure_at(&self, line: usize) -> Option<&Failure> {
        self.failure.as_ref().filter(|failure| failure.line == line)
    }

    pub fn kind(&self, line: usize) -> &'static str {
        let (kind, _) = self.kinds[line];
        kind
    }

    pub fn weight(&self, line: usize) -> Weight {
        let (_, weight) = self.kinds[line];
        self.failure_at(line).map_or(weight, |_| Weight::Story)
    }

    pub fn event(&self, line: usize) -> EventView {
        let step = line as u64 + 1;
        let failure = self.failure_at(line);
        EventView {
            id: event_id(step, 0),
            step,
            time: self.time(line),
            place: self.server(line).map_or_else(|| "world".into(), address),
            kind: self.kind(line).into(),
            weight: self.weight(line),
            caption: format!("{}.", self.trace.caption(line)),
            reason: failure.map(|failure| failure.sentence.clone()),
            rule: failure.and_then(|failure| failure.rule).map(|rule| Rule {
                name: rule.says.trim_end_matches('.').into(),
                source: rule.source.into(),
            }),
            facts: None,
        }
    }

    pub fn is_on(&self, line: usize, server: u32) -> bool {
        self.servers(line)
            .iter()
            .any(|node| *node as u32 + 1 == server)
    }

    pub fn is_key_event(&self, line: usize) -> bool {
        self.weight(line) == Weight::Story
    }

    pub fn printed(&self, line: usize) -> Option<PrintedView> {
        let step = self.step(line).filter(|step| !step.notes.is_empty())?;
        let hidden = step.notes.len().saturating_sub(MAX_NOTES);
        let notes = step.notes[hidden..].iter();
        let notes = notes.map(|note| shorten(note, MAX_NOTE_CHARS));
        let cut = (hidden > 0).then(|| "…".to_string());
        Some(PrintedView {
            step: line as u64 + 1,
            time: self.time(line),
            server: step.node as u32 + 1,
            text: Vec::from_iter(cut.into_iter().chain(notes)).join("\n"),
        })
    }

    pub fn markers(&self) -> Vec<Marker> {
        let all = (0..self.len()).rev().filter_map(|line| self.marker(line));
        let mut markers = Vec::from_iter(all.take(MAX_MARKERS));
        markers.extend(self.failure.as_ref().map(|failure| Marker {
            time: self.time(failure.line),
            kind: MarkerKind::Violation,
            label: failure.title.clone(),
            node: None,
            term: None,
        }));
        markers.sort_by_key(|marker| marker.time);
        markers
    }

    fn marker(&self, line: usize) -> Option<Marker> {
        let server = self.server(line);
        let (kind, word) = match (self.kind(line), self.trace.lines()[line].fault()) {
            ("leader", _) => (MarkerKind::Election, "elected"),
            ("restarted", _) => (MarkerKind::Restart, "restarted"),
            ("crashed", _) => (MarkerKind::Crash, "crashed"),
            (_, fault) => (MarkerKind::Network, fault?.kind.name()),
        };

        let names = self
            .servers(line)
            .iter()
            .map(|node| self.names()[*node].as_str());
        let leader = if kind == MarkerKind::Election {
            server
        } else {
            None
        };
        Some(Marker {
            time: self.time(line),
            kind,
            label: Vec::from_iter(names.chain([word])).join(" "),
            node: server.map(|node| node as u32 + 1),
            term: leader.map(|node| self.trace.after(node, line).term.0),
        })
    }
}

/// Classifies a line by the most important thing that it does, as the closest kind of simulated
/// event.
fn kind(trace: &Trace, line: usize) -> (&'static str, Weight) {
    let kind = match &trace.lines()[line].event {
        Event::Step(step) => {
            let before = trace.before(step.node, line);
            let after = trace.after(step.node, line);
            return step_kind(step, before, after);
        }
        Event::Fault(fault) => match fault.kind {
            FaultKind::Crash => "crashed",
            FaultKind::Partition | FaultKind::Cut => "cut",
            FaultKind::Delay => "delayed",
            FaultKind::Copy => "duplicated",
            FaultKind::Flaky => "link-changed",
            FaultKind::Clock => "clock-jumped",
            FaultKind::Heal => "healed",
        },
        Event::Failed(_) => "stopped",
    };
    (kind, Weight::Story)
}

fn step_kind(step: &Step, before: &Server, after: &Server) -> (&'static str, Weight) {
    let old = &before.log;
    let new = &after.log;
    let has_new_vote =
        after.vote.is_some() && (before.term, before.vote) != (after.term, after.vote);
    let commits = after.commit > before.commit;

    match &step.input {
        _ if after.is_elected_since(before) => ("leader", Weight::Story),
        _ if before.is_down => ("restarted", Weight::Story),
        Input::Start => ("started", Weight::Detail),
        _ if after.is_candidate_since(before, step.node) => ("candidate", Weight::Story),
        _ if before.leads() && !after.leads() => ("follower", Weight::Story),
        _ if old.first_not_in(new).is_some() => ("truncated", Weight::Story),
        _ if !old.has(new.base) => ("snapshot-installed", Weight::Story),
        _ if commits && after.leads() => ("committed", Weight::Detail),
        _ if has_new_vote => ("vote-granted", Weight::Detail),
        Input::Propose(_) => ("asks", Weight::Detail),
        _ if new.first_not_in(old).is_some() => ("appended", Weight::Detail),
        _ if old.base != new.base => ("snapshot-taken", Weight::Detail),
        _ if before.term != after.term => ("new-term", Weight::Detail),
        _ if commits => ("commit-learned", Weight::Detail),
        _ if !step.apply.is_empty() => ("applied", Weight::Detail),
        Input::Receive(_) => ("delivered", Weight::Trace),
        Input::Wake if step.send.is_empty() => ("timers", Weight::Trace),
        Input::Wake => ("sent", Weight::Trace),
    }
}
