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
//! 5. Entry points: `session`, and `trace` for a user's own Raft.
//!
//! There is one exception: `scenario/editor.rs` opens a [`Session`], because only playing a story
//! gives the times of its steps.

#[doc(alias = "transcript format")]
pub mod record;

mod analysis;
mod cluster;
mod command_log;
mod decision;
mod events;
mod explain;
mod frame;
mod log_table;
mod model;
mod observer;
mod scenario;
mod session;
mod settings;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod trace;
mod walkthrough;

pub use analysis::compare::{Experiment, compare_report};
pub use analysis::custom_rules::{RuleSearch, rule_error, rule_infos};
pub use analysis::diagram::WindowQuery;
pub use analysis::failure_search::harm::{prepared_harm, shrink_to_harm};
pub use analysis::failure_search::{
    FailureSearch, ScenarioRun, Shard, coverage, modes, mutants, shrink,
};
pub use decision::quote_rule;
pub use explain::{CAPTION_WORDS, Explanation, explain};
pub use log_table::{log_answers, table_answers};
pub use model::*;
pub use scenario::editor::{check_text, complete_text, text_with_step};
pub use session::checks::checks;
pub use session::exercise::goals;
pub use session::library::server_limits;
pub use session::prompt::{command_words, redis_commands};
pub use session::transcript::{can_send, real_server_commands};
pub use session::{EventFilter, Look, Session, StepQuery, Stops};
pub use trace::TraceSession;
pub use walkthrough::Fact;
