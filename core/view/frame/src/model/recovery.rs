//! A server's recovery from its disk, divided into phases for the reader. In the simulation, the
//! server reads, compares and decides in a single step.

use super::{DecisionView, LogRow, Rule, playground_types};
use serde::Serialize;

playground_types! {
    /// A server's latest start, for its card.
    pub struct StartView {
        /// The outcome in a few words: `vote on hold`.
        pub summary: String,
        /// What the server found.
        pub headline: String,
        /// What it decided, or what it checked if it found nothing.
        pub text: String,
        /// What has become of the server by the moment shown. None while it runs after an ordinary
        /// start.
        pub now: Option<String>,
        /// All that it found and decided, in order.
        pub findings: Vec<RecoveryStepView>,
    }

    pub struct RecoveryStepView {
        /// The kind of finding: `torn-tail`.
        pub kind: String,
        /// What was found.
        pub caption: String,
        /// The numbers, and what is decided.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub reason: Option<String>,
        pub rule: Option<Rule>,
        /// What recovery does with it: `set aside`.
        pub outcome: String,
    }

    pub struct RecoveryView {
        /// The step of the run in which the server started.
        pub step: u64,
        pub time: u64,
        /// Whether it quarantined something, put the vote on hold or refused to start.
        pub is_key_event: bool,
        /// Read, compare, decide and, unless the start was refused, catch up.
        pub phases: Vec<RecoveryPhase>,
        /// Whether the last phase has ended by the moment shown.
        pub is_over: bool,
        /// Whether the server trusted a snapshot without a check, which is an injected bug. None if
        /// there is no snapshot to trust.
        pub trusted: Option<bool>,
        /// The recovery case that handled the most serious difference.
        pub decision: DecisionView,
    }

    pub struct RecoveryPhase {
        /// The phase's name: `Compare`.
        pub title: String,
        pub caption: String,
        /// What was found and what was expected. Empty except in the comparison.
        pub table: Vec<ComparedView>,
        /// The explanation, in paragraphs.
        pub text: Vec<String>,
        /// The server's rows in the drawing of logs. Empty in the catch-up phase, for which the
        /// playground draws the current rows.
        pub rows: Vec<LogRow>,
    }

    pub struct ComparedView {
        /// The property that is compared: `cluster`.
        pub what: String,
        pub found: String,
        pub expected: String,
        pub differs: bool,
    }
}
