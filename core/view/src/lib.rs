//! What the playground shows of a simulated cluster: plain data, and the texts for events.
//!
//! This crate knows nothing of browsers; `web/` only passes its data on. Start with [`Session`], a
//! run that can be played, stepped and changed. A run is a simulation, or the replay of a real
//! cluster's recording. The "moment shown" is the reader's position in it, and the "stage" is the
//! playground's drawing of the cluster.
//!
//! The modules form layers. Each imports only from those listed before it:
//!
//! 1. Data and text: `model` (all that the playground receives), `explain`, `events` and `record`.
//! 2. Queries: `cluster`, `command_log`, `decision` (the rule behind an event) and `scenario`.
//! 3. The moment shown: `frame` draws it, and `observer` keeps the history that it needs.
//! 4. Whole runs: `analysis` (causes, incidents, comparisons, failure search) and `walkthrough`.
//! 5. Entry points: `session`, `trace` (for a user's own Raft) and `released` (the stable API).
//!
//! There are two exceptions. `record` re-exports a function of `released`, whose public path must
//! stay. `scenario/editor.rs` opens a [`Session`], because only playing a story gives the times of
//! its steps.

#[doc(alias = "transcript format")]
pub mod record;

mod analysis;
mod cluster;
mod command_log;
mod decision;
mod events;
mod explain;
mod frame;
mod model;
mod observer;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod scenario;
mod session;
mod trace;
mod walkthrough;

pub use analysis::compare::{Experiment, compare_report};
pub use analysis::custom_rules::{RuleSearch, rule_error, rule_infos};
pub use analysis::diagram::WindowQuery;
pub use analysis::failure_search::{
    FailureSearch, ScenarioRun, Shard, coverage, modes, mutants, shrink,
};
pub use explain::{CAPTION_WORDS, Explanation};
pub use model::*;
#[allow(deprecated)]
pub use released::inspection::{
    FileCheck, Found, Inspection, Owner, Part, Recovery, SegmentPart, SnapshotPart, inspect,
};
#[allow(deprecated)]
pub use released::{explain, sends_command};
pub use session::checks::checks;
pub use session::exercise::goals;
pub use session::prompt::{command_words, redis_commands};
pub use session::transcript::{can_send, real_server_commands};
pub use session::{EventFilter, Look, Session, Stops};

/// Items for the other crates of this workspace. They are outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::analysis::failure_search::harm::{prepared_harm, shrink_to_harm};
    pub use crate::analysis::log_analysis::{log_answers, table_answers};
    pub use crate::decision::quote_rule;
    pub use crate::explain::explain;
    pub use crate::model::failure_search::HarmView;
    pub use crate::model::library::CachedKeyView;
    pub use crate::model::log_analysis::{
        LargerTable, LogAnswerRow, LogAnswers, LogClaim, LogLoss,
    };
    pub use crate::scenario::editor::{check_text, complete_text, text_with_step};
    pub use crate::session::library::server_limits;
    pub use crate::session::{StepQuery, sends_command};
    pub use crate::trace::TraceSession;
    pub use crate::walkthrough::Fact;
}
