//! Shows a trace in the playground: a log of the steps of a user's own Raft implementation, one on
//! each line. Nothing is simulated: [`TraceSession`] only moves through the lines.
//!
//! `run.rs` gives each line a moment and an event, and `network.rs` follows messages and cut links.
//! `node_views.rs` draws the servers, `sequence_diagram.rs` the diagram, `causes.rs` the causes of
//! a step, and `verdict.rs` the invariants and the story of a failure.
//!
//! A trace is foreign input, so all that is sent for one moment is bounded.

mod causes;
mod network;
mod node_views;
mod run;
mod sequence_diagram;
#[cfg(test)]
mod tests;
mod verdict;

use crate::session::{Look, Stops};
use flotilla_analysis::diagram::slice::Slice;
use flotilla_analysis::diagram::{self, WindowQuery};
use flotilla_frame::events::event_step;
use flotilla_frame::model::{
    EventView, LogsView, PrintedView, ScenarioView, SearchResult, StageView, TraceFrame,
    TraceMessageDetail, TraceStory, TraceUpdate, TraceView, Weight, WhyView, WindowView,
};
use flotilla_trace::{ReadError, Trace};
use flotilla_types::Instant;
use network::Network;
use run::Run;
use std::sync::Arc;

/// How many important events the playground gets after a jump, besides all those of the last
/// `RECENT_STEPS`.
const EVENTS_AFTER_JUMP: usize = 300;
const RECENT_STEPS: usize = 40;
/// How many steps with printed notes a server's card lists.
const MAX_PRINTED: usize = 20;

/// An open trace. Its methods do what those of [`Session`](crate::Session) with the same names do,
/// but each finishes in one call.
#[derive(Debug)]
pub struct TraceSession {
    run: Run,
    network: Network,
    slice: Arc<Slice>,
    /// The moment shown, in microseconds.
    time: u64,
    search_result: Option<SearchResult>,
    /// The step that was last sent to the playground. None before the first update.
    sent_step: Option<usize>,
    sent_messages: Vec<u64>,
    sent_logs: Option<LogsView>,
}

impl TraceSession {
    pub fn read(text: &str) -> Result<TraceSession, ReadError> {
        let run = Run::new(Trace::read(text)?);
        let network = Network::of(&run);
        Ok(TraceSession {
            slice: Arc::new(sequence_diagram::slice(&run, &network)),
            run,
            network,
            time: 0,
            search_result: None,
            sent_step: None,
            sent_messages: Vec::new(),
            sent_logs: None,
        })
    }

    /// Returns the trace without the other lines of its text.
    #[must_use]
    pub fn text(&self) -> String {
        self.run.trace.text()
    }

    #[must_use]
    pub fn view(&self) -> TraceView {
        verdict::view(&self.run)
    }

    #[must_use]
    pub fn scenario(&self) -> ScenarioView {
        verdict::scenario(&self.run)
    }

    /// Returns the steps that lead to the trace's failure, or `None` if it has none.
    #[must_use]
    pub fn story(&self) -> Option<TraceStory> {
        verdict::story(&self.run)
    }

    /// Returns how many lines have happened.
    fn step(&self) -> usize {
        self.run.lines_until(self.time)
    }

    pub fn go_to(&mut self, time: Instant) {
        self.time = time.0.min(self.run.end());
    }

    pub fn go_to_step(&mut self, step: u64) {
        let step = step.min(self.run.len() as u64) as usize;
        self.time = step.checked_sub(1).map_or(0, |line| self.run.time(line));
    }

    /// Advances to `time`, but stops at the failure, and at the next message if `stops` asks for
    /// that.
    pub fn run_until_stop(&mut self, time: Instant, stops: Stops) {
        let message = stops.message.then(|| self.network.next_sent(self.time));
        let failure = self
            .run
            .failure
            .as_ref()
            .map(|failure| self.run.time(failure.line));
        let stops = message.flatten().into_iter().chain(failure);
        let first = stops.filter(|at| *at > self.time).fold(time.0, u64::min);
        self.go_to(Instant(first.max(self.time)));
    }

    pub fn step_forward(&mut self) -> bool {
        let step = self.step();
        if step < self.run.len() {
            self.go_to_step(step as u64 + 1);
        }
        step < self.run.len()
    }

    pub fn step_back(&mut self) -> bool {
        let step = self.step();
        self.go_to_step(step.saturating_sub(1) as u64);
        step > 0
    }

    pub fn seek_next(&mut self) {
        let found = (self.step()..self.run.len()).find(|line| self.run.is_key_event(*line));
        self.show_found(found, "later");
    }

    pub fn seek_previous(&mut self) {
        let mut earlier = 0..self.run.lines_until(self.time.saturating_sub(1));
        let found = earlier.rfind(|line| self.run.is_key_event(*line));
        self.show_found(found, "earlier");
    }

    fn show_found(&mut self, line: Option<usize>, direction: &str) {
        self.time = line.map_or(self.time, |line| self.run.time(line));
        self.search_result = Some(SearchResult {
            found: line.is_some(),
            sentence: match line {
                Some(line) => self.run.event(line).caption,
                None => format!("The trace has no {direction} key event."),
            },
        });
    }

    #[must_use]
    pub fn search_result(&self) -> Option<&SearchResult> {
        self.search_result.as_ref()
    }

    pub fn update(&mut self, look: &Look) -> TraceUpdate {
        let run = &self.run;
        let step = self.step();
        let sent_step = self.sent_step.replace(step);
        // After a short move forward, only the new events are sent. Otherwise the playground's list
        // is replaced.
        let continues_from =
            sent_step.filter(|sent| (*sent..=sent + EVENTS_AFTER_JUMP).contains(&step));
        let in_flight = self.network.in_flight(self.time);
        let sent = std::mem::replace(&mut self.sent_messages, in_flight.clone());
        let lacks = |ids: &[u64], id: &u64| ids.binary_search(id).is_err();
        let new = in_flight.iter().filter(|id| lacks(&sent, id));
        let servers = 0..run.names().len();
        let has_details =
            |node: &usize| look.servers >= servers.len() || look.server == Some(*node as u32 + 1);

        let frame = TraceFrame {
            time: self.time,
            step: step as u64,
            head_time: run.end(),
            head_step: run.len() as u64,
            end_time: run.end(),
            nodes: Vec::from_iter(
                servers
                    .clone()
                    .map(|node| node_views::node(run, node, step)),
            ),
            messages: Vec::from_iter(new.filter_map(|id| self.network.view(run, *id))),
            messages_gone: Vec::from_iter(sent.iter().copied().filter(|id| lacks(&in_flight, id))),
            cuts: self.network.cuts_at(self.time),
            events_replaced: continues_from.is_none(),
            events: match continues_from {
                Some(sent) => Vec::from_iter((sent..step).map(|line| run.event(line))),
                None => self.events_after_jump(),
            },
            markers_replaced: sent_step.is_none(),
            markers: sent_step.map_or_else(|| run.markers(), |_| Vec::new()),
            violations: Vec::from_iter(verdict::violation(run, step)),
            ..TraceFrame::default()
        };
        let details = servers.clone().filter(has_details);
        TraceUpdate {
            frame,
            details: Vec::from_iter(details.map(|node| node_views::detail(run, node, step))),
            message: look.message.and_then(|id| self.message(id)),
        }
    }

    fn events_after_jump(&self) -> Vec<EventView> {
        let recent = self.step().saturating_sub(RECENT_STEPS);
        let earlier = (0..recent).rev();
        let important = earlier.filter(|line| self.run.weight(*line) != Weight::Trace);
        let lines = Vec::from_iter(important.take(EVENTS_AFTER_JUMP));
        let lines = lines.into_iter().rev().chain(recent..self.step());
        lines.map(|line| self.run.event(line)).collect()
    }

    #[must_use]
    pub fn stage(&self) -> StageView {
        let cuts = self.network.cuts_at(self.time);
        let blocked = self.network.blocked(&self.run, self.time);
        node_views::stage(&self.run, self.step(), &cuts, blocked)
    }

    pub fn changed_logs(&mut self) -> Option<&LogsView> {
        let logs = node_views::logs(&self.run, self.step());
        if self.sent_logs.as_ref() == Some(&logs) {
            return None;
        }
        Some(self.sent_logs.insert(logs))
    }

    /// Returns the details of any message of the trace, whether it is in flight or not.
    #[must_use]
    pub fn message(&self, id: u64) -> Option<TraceMessageDetail> {
        self.network.detail(&self.run, id)
    }

    #[must_use]
    pub fn step_events(&self, step: u64) -> Vec<EventView> {
        Vec::from_iter(self.run.line_of(step).map(|line| self.run.event(line)))
    }

    #[must_use]
    pub fn why(&self, event: u64, max_causes: usize) -> Option<WhyView> {
        let line = self.run.line_of(event_step(event))?;
        Some(causes::why(&self.run, line, max_causes))
    }

    /// Returns the notes that the program printed in a step, if any.
    #[must_use]
    pub fn printed(&self, step: u64) -> Option<PrintedView> {
        self.run.printed(self.run.line_of(step)?)
    }

    /// Returns a server's last notes until the moment shown, newest first.
    #[must_use]
    pub fn printed_by(&self, server: u32) -> Vec<PrintedView> {
        let is_on_server = |line: &usize| self.run.is_on(*line, server);
        let lines = (0..self.step()).rev().filter(is_on_server);
        let printed = lines.filter_map(|line| self.run.printed(line));
        printed.take(MAX_PRINTED).collect()
    }

    #[must_use]
    pub fn window(&self, query: &WindowQuery) -> WindowView {
        let whole = diagram::Source {
            slices: std::slice::from_ref(&self.slice),
            in_flight: &[],
            lanes: self.run.names().to_vec(),
            servers: self.run.names().len() as u32,
            read_to: Instant(self.run.end()),
            is_thinned: false,
        };
        whole.window(query)
    }
}
