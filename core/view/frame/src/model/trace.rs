//! A trace of a user's own Raft.
//!
//! Most types here have the JSON of a simulation's type, without the disks, caches and clients that
//! a trace lacks. The playground reads both alike.

use super::{
    CheckState, ClientView, CutView, EntryView, EventView, Field, Marker, NodeView, StoryRun,
    ViolationView, playground_types,
};
use flotilla_sim::Expectation;
use serde::Serialize;

playground_types! {
    /// What holds for the whole trace.
    pub struct TraceView {
        /// The servers' names, for sentences and lanes. In addresses, the first server is `n1`.
        pub names: Vec<String>,
        /// The fields of a server's state that its steps have: `term`, `log`.
        pub fields: Vec<&'static str>,
        pub checks: Vec<TraceCheck>,
        pub failure: Option<TraceFailure>,
        /// Whether a line of the trace is ambiguous. Nothing after that line is checked.
        pub in_doubt: bool,
        /// Warnings, each of which names a line of the trace.
        pub warnings: Vec<String>,
        /// What a good verdict does not cover, apart from the invariants that are off.
        pub not_covered: Vec<String>,
    }

    pub struct TraceCheck {
        pub name: &'static str,
        pub says: &'static str,
        /// Why the check can't run on this trace; none if it runs.
        pub off: Option<String>,
    }

    pub struct TraceFailure {
        pub time: u64,
        /// The name of the check, unless the trace's writer has a verdict of its own.
        pub check: Option<&'static str>,
        pub title: String,
        pub sentence: String,
        pub rule: Option<&'static str>,
        pub source: Option<&'static str>,
        /// The address at which the manual teaches the rule, relative to the playground.
        pub passage: Option<String>,
        /// The command that repeats the run.
        pub repeat: Option<String>,
    }

    /// The text that the user's program printed in a step.
    pub struct PrintedView {
        pub step: u64,
        pub time: u64,
        pub server: u32,
        /// The text, cut to a limited length.
        pub text: String,
    }

    /// Everything that changed since the last update, like `PageUpdate`.
    pub struct TraceUpdate {
        pub frame: TraceFrame,
        pub details: Vec<TraceNodeDetail>,
        pub message: Option<TraceMessageDetail>,
    }

    /// What changed on the screen, like `Frame`.
    #[derive(Default)]
    pub struct TraceFrame {
        pub time: u64,
        pub step: u64,
        pub head_time: u64,
        pub head_step: u64,
        pub end_time: u64,
        pub nodes: Vec<NodeView>,
        pub clients: Vec<ClientView>,
        pub messages: Vec<TraceMessage>,
        pub messages_gone: Vec<u64>,
        pub cuts: Vec<CutView>,
        pub events_replaced: bool,
        pub events: Vec<EventView>,
        pub markers_replaced: bool,
        pub markers: Vec<Marker>,
        pub violations: Vec<ViolationView>,
        pub checks: Vec<CheckState>,
        pub expectations: Vec<Expectation>,
    }

    /// The details of a server, like `NodeDetail`.
    pub struct TraceNodeDetail {
        pub id: u32,
        pub log: Vec<EntryView>,
        pub log_hidden: u64,
    }

    /// A message in flight, like `MessageView`.
    pub struct TraceMessage {
        /// An id for each copy of a message, so it is not the id that the trace gives.
        pub id: u64,
        pub from: String,
        pub to: String,
        /// A `MessageKind`, or `other`.
        pub kind: &'static str,
        pub label: String,
        pub term: Option<u64>,
        pub sent_at: u64,
        pub arrives_at: u64,
    }

    /// The details of a message, like `MessageDetail`.
    pub struct TraceMessageDetail {
        pub view: TraceMessage,
        pub sentence: String,
        pub fields: Vec<Field>,
    }

    /// The steps that explain a trace, like `StoryView`.
    pub struct TraceStory {
        pub run: StoryRun,
        pub steps: Vec<TraceStoryStep>,
    }

    pub struct TraceStoryStep {
        pub step: TraceStoryText,
        pub time: u64,
        pub event: EventView,
    }

    pub struct TraceStoryText {
        pub title: String,
        pub text: String,
        pub mark: Vec<String>,
    }
}
