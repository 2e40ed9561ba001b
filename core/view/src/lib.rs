//! What the playground shows of a simulated cluster: plain data, and the texts for events.
//!
//! This crate knows nothing of browsers; `web/` only passes its data on. Start with [`Session`], a
//! run that can be played, stepped and changed. A run is a simulation, or the replay of a real
//! cluster's recording. The "moment shown" is the reader's position in it, and the "stage" is the
//! playground's drawing of the cluster.
//!
//! - `model/` has the data that crosses to the playground. `screen.rs`, `messages.rs`, `disk.rs`,
//!   `cache.rs`, `metrics.rs` and `series/` make it from the simulation.
//! - `logs/` draws what each server has, `recovery/` what it does with its disk when it starts.
//! - `stage/` has the keys and commands that the drawing shows, and `key.rs` finds the keys of a
//!   command.
//! - `explain/` has the texts for events, `causes/` finds out why they happened.
//! - `steps/` chooses the steps of any run, and says what follows an action.
//! - `decision/` finds the lines of the source that decided an event.
//! - `journal/` has the commands of clients, and finds the entry of each.
//! - `summary/` finds the incidents of a whole run, and lists the commands of its clients.
//! - `compare/` runs a scenario or an incident with two settings, and says whether they differ.
//! - `diagram/` draws the run as a sequence diagram.
//! - `trace/` shows a run of a user's own Raft, in the place of a [`Session`].
//! - `failure_search.rs` searches random runs for violated invariants, `rules.rs` tests a reader's
//!   own rule.
//! - `log_answers.rs` answers questions about logs that a person typed.
//! - `editor.rs` checks and completes the text of a scenario.
//! - `saved.rs` makes a test of a run, `export.rs` and `record.rs` write its events.
//! - `released.rs` keeps the interface of earlier releases for the programs that use it.

pub mod record;

mod cache;
mod catch_up;
mod causes;
mod compare;
mod decision;
mod diagram;
mod disk;
mod editor;
mod explain;
mod export;
mod facts;
mod failure_search;
mod journal;
mod key;
mod log_answers;
mod logs;
mod messages;
mod metrics;
mod model;
mod reach;
mod recovery;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod rules;
mod saved;
mod screen;
mod series;
mod session;
mod settings;
mod shorten;
mod stage;
mod steps;
mod summary;
mod trace;

pub use compare::{Experiment, compare_report};
pub use diagram::WindowQuery;
pub use explain::{CAPTION_WORDS, Explanation};
pub use failure_search::{FailureSearch, ScenarioRun, Shard, coverage, modes, mutants, shrink};
pub use model::*;
#[allow(deprecated)]
pub use released::inspection::{
    FileCheck, Found, Inspection, Owner, Part, Recovery, SegmentPart, SnapshotPart, inspect,
};
#[allow(deprecated)]
pub use released::{explain, sends_command};
pub use rules::{RuleSearch, rule_error, rule_infos};
pub use session::checks::checks;
pub use session::exercise::goals;
pub use session::prompt::{command_words, redis_commands};
pub use session::transcript::{can_send, real_server_commands};
pub use session::{EventFilter, Look, Session, Stops};

/// Items for the other crates of this workspace. They are outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::decision::quote_rule;
    pub use crate::editor::{check_text, complete_text, text_with_step};
    pub use crate::explain::explain;
    pub use crate::failure_search::harm::{prepared_harm, shrink_to_harm};
    pub use crate::log_answers::{log_answers, table_answers};
    pub use crate::model::failure_search::HarmView;
    pub use crate::model::log_answers::{LargerTable, LogAnswerRow, LogAnswers, LogClaim, LogLoss};
    pub use crate::session::{StepQuery, sends_command};
    pub use crate::steps::Fact;
    pub use crate::trace::TraceSession;
}
