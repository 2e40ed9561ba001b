//! Follows the network in a trace of a user's own Raft: where each message is at a moment, and
//! which links are cut.

use super::run::{Run, address};
use flotilla_analysis::diagram::slice::Fate;
use flotilla_frame::model::{CutView, Field, TraceMessage, TraceMessageDetail};
use flotilla_trace::{Fault, FaultKind, Message, shorten, time};
use flotilla_types::Instant;
use std::collections::BTreeMap;
use std::ops::Range;

/// The latency assumed for a trace in which no message arrives, in microseconds.
const DEFAULT_LATENCY: u64 = 5_000;
/// How many messages in flight are drawn. The newest ones are chosen.
const MAX_IN_FLIGHT: usize = 500;
const MAX_BODY_CHARS: usize = 10_000;

/// One delivery of a message, or a message that no step receives.
#[derive(Debug)]
pub(super) struct Flight {
    /// Its index in the trace's messages.
    pub message: usize,
    pub sent_at: u64,
    /// When it arrives or is lost. This is an estimate unless it is received.
    pub ends_at: u64,
    /// The line of the trace that receives it.
    pub received: Option<usize>,
    pub fate: Fate,
}

#[derive(Debug)]
pub(super) struct Network {
    /// The flights in the order in which they were sent. A flight's index is its id.
    pub flights: Vec<Flight>,
    /// The periods in which a link is cut, for each sender and receiver, in order and without
    /// overlaps.
    pub cuts: BTreeMap<(usize, usize), Vec<Range<u64>>>,
}

impl Network {
    pub fn of(run: &Run) -> Network {
        Network {
            flights: flights(run),
            cuts: cuts(run),
        }
    }

    fn sent_until(&self, time: u64) -> usize {
        self.flights
            .partition_point(|flight| flight.sent_at <= time)
    }

    pub fn next_sent(&self, time: u64) -> Option<u64> {
        Some(self.flights.get(self.sent_until(time))?.sent_at)
    }

    /// Returns the sorted ids of the messages in flight. The step that receives a message still
    /// shows it.
    pub fn in_flight(&self, time: u64) -> Vec<u64> {
        let sent = (0..self.sent_until(time)).rev();
        let flying = sent.filter(|id| self.flights[*id].ends_at >= time);
        let mut ids = Vec::from_iter(flying.take(MAX_IN_FLIGHT).map(|id| id as u64));
        ids.reverse();
        ids
    }

    pub fn cuts_at(&self, time: u64) -> Vec<CutView> {
        let links = self.cuts.iter().filter(|(_, spans)| includes(spans, time));
        let view = |(from, to): (usize, usize)| CutView {
            from: from as u32 + 1,
            to: to as u32 + 1,
        };
        links.map(|(link, _)| view(*link)).collect()
    }

    /// Returns the ids of the messages in flight whose link is cut, and that no step receives.
    pub fn blocked(&self, run: &Run, time: u64) -> Vec<u64> {
        let is_blocked = |(flight, message): (&Flight, &Message)| {
            let spans = self.cuts.get(&(message.from, message.to));
            flight.received.is_none() && spans.is_some_and(|spans| includes(spans, time))
        };
        let mut ids = self.in_flight(time);
        ids.retain(|id| self.flight(run, *id).is_some_and(is_blocked));
        ids
    }

    fn flight<'a>(&'a self, run: &'a Run, id: u64) -> Option<(&'a Flight, &'a Message)> {
        let flight = self.flights.get(usize::try_from(id).ok()?)?;
        Some((flight, &run.trace.messages()[flight.message]))
    }

    pub fn view(&self, run: &Run, id: u64) -> Option<TraceMessage> {
        let (flight, message) = self.flight(run, id)?;
        let term = run.trace.after(message.from, message.sent).term.0;
        Some(TraceMessage {
            id,
            from: address(message.from),
            to: address(message.to),
            kind: run.trace.content(message).kind.unwrap_or("other"),
            label: run.trace.label(message),
            term: (term > 0).then_some(term),
            sent_at: flight.sent_at,
            arrives_at: flight.ends_at,
        })
    }

    pub fn detail(&self, run: &Run, id: u64) -> Option<TraceMessageDetail> {
        let (flight, message) = self.flight(run, id)?;
        let view = self.view(run, id)?;

        let lines = run.trace.lines();
        let end = match (flight.received, flight.fate) {
            (Some(line), _) => {
                let is_copy = message.received.first() != Some(&line);
                let subject = if is_copy { "This copy" } else { "It" };
                let latency = Instant(lines[line].at.0 - lines[message.sent].at.0);
                format!("{subject} arrives after {}.", time(latency))
            }
            (None, Fate::InFlight) => "It has not arrived when the trace ends.".into(),
            (None, Fate::Arrived | Fate::Lost) => "It is lost: no step receives it.".into(),
        };

        let from = &run.names()[message.from];
        let to = &run.names()[message.to];
        let body = run.trace.content(message).body.as_ref().map(|body| Field {
            name: "Body".into(),
            value: shorten(body.text(), MAX_BODY_CHARS),
        });
        Some(TraceMessageDetail {
            sentence: format!("{from} sends {} to {to}. {end}", view.label),
            view,
            fields: Vec::from_iter(body),
        })
    }
}

/// Tells whether one of the sorted `spans` contains `time`.
fn includes(spans: &[Range<u64>], time: u64) -> bool {
    let next = spans.get(spans.partition_point(|span| span.end <= time));
    next.is_some_and(|span| span.contains(&time))
}

/// Builds the flights of all messages. Nothing tells what became of a message without an id, so it
/// has no flight.
fn flights(run: &Run) -> Vec<Flight> {
    let messages = run.trace.messages();
    let latency = median_latency(run);
    let mut flights = Vec::new();
    for (index, message) in messages.iter().enumerate() {
        let sent_at = run.time(message.sent);
        let flight = |ends_at, received, fate| Flight {
            message: index,
            sent_at,
            ends_at,
            received,
            fate,
        };
        let arrivals = message.received.iter();
        flights.extend(arrivals.map(|line| flight(run.time(*line), Some(*line), Fate::Arrived)));

        if message.received.is_empty() && run.trace.content(message).id.is_some() {
            let fault = message
                .fault
                .and_then(|line| run.trace.lines()[line].fault());
            let is_delayed = fault.is_some_and(|fault| fault.kind == FaultKind::Delay);
            // A message that no step receives counts as lost, unless it was delayed, or sent so
            // late that it may still arrive.
            flights.push(if is_delayed || sent_at + 2 * latency > run.end() {
                flight(run.end() + latency, None, Fate::InFlight)
            } else {
                flight(sent_at + latency, None, Fate::Lost)
            });
        }
    }
    flights
}

fn median_latency(run: &Run) -> u64 {
    let latency =
        |message: &Message| Some(run.time(*message.received.first()?) - run.time(message.sent));
    let mut latencies = Vec::from_iter(run.trace.messages().iter().filter_map(latency));
    latencies.sort_unstable();
    latencies
        .get(latencies.len() / 2)
        .copied()
        .unwrap_or(DEFAULT_LATENCY)
}

fn cuts(run: &Run) -> BTreeMap<(usize, usize), Vec<Range<u64>>> {
    let mut cuts: BTreeMap<_, Vec<Range<u64>>> = BTreeMap::new();
    let lines = run.trace.lines().iter().enumerate();
    for (line, fault) in lines.filter_map(|(line, content)| Some((line, content.fault()?))) {
        let now = run.time(line);
        if fault.kind == FaultKind::Heal {
            for span in cuts.values_mut().filter_map(|spans| spans.last_mut()) {
                span.end = span.end.min(now);
            }
        }
        let end = fault
            .span
            .map_or(u64::MAX, |span| now.saturating_add(span.0));
        for link in links(fault, run.names().len()) {
            let spans = cuts.entry(link).or_default();
            match spans.last_mut().filter(|last| last.end >= now) {
                Some(last) => last.end = last.end.max(end),
                None => spans.push(now..end),
            }
        }
    }
    cuts
}

/// Returns the links that a fault cuts, each direction by itself.
fn links(fault: &Fault, servers: usize) -> impl Iterator<Item = (usize, usize)> {
    let all = (0..servers).flat_map(move |from| (0..servers).map(move |to| (from, to)));
    all.filter(|(from, to)| match fault.kind {
        FaultKind::Partition => fault.on.contains(from) != fault.on.contains(to),
        FaultKind::Cut => from != to && fault.on == [*from, *to],
        _ => false,
    })
}
