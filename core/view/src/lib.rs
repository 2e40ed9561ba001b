//! What the playground shows of a simulated cluster, behind one entry point for each kind of run.
//!
//! Start with [`Session`], a run that can be played, stepped and changed. A run is a simulation, or
//! the replay of a real cluster's recording. The "moment shown" is the reader's position in it, and
//! the "stage" is the playground's drawing of the cluster. [`TraceSession`] does the same for the
//! trace of a user's own Raft, and `scenario` edits and saves the text of a run.
//!
//! This crate knows nothing of browsers; `web/` only passes its data on. It owns the timeline and
//! its branches, and leaves the rest to three crates in its subdirectories. It re-exports what
//! other programs need of them.
//!
//! | crate | contents | depends on |
//! |---|---|---|
//! | [`flotilla_frame`] | The playground's data, the texts for events, and the moment shown | |
//! | [`flotilla_walkthrough`] | The steps that explain a run | `frame` |
//! | [`flotilla_analysis`] | Causes, incidents, comparisons and the failure search | `frame` |

mod scenario;
mod session;
#[cfg(test)]
mod tests;
mod trace;

pub use flotilla_analysis::compare::{Experiment, compare_report};
pub use flotilla_analysis::custom_rules::{RuleSearch, rule_error, rule_infos};
pub use flotilla_analysis::diagram::WindowQuery;
pub use flotilla_analysis::failure_search::harm::{prepared_harm, shrink_to_harm};
pub use flotilla_analysis::failure_search::{
    FailureSearch, ScenarioRun, Shard, coverage, modes, mutants, shrink,
};
pub use flotilla_frame::decision::quote_rule;
pub use flotilla_frame::explain::{CAPTION_WORDS, Explanation, explain};
pub use flotilla_frame::log_table::{log_answers, table_answers};
pub use flotilla_frame::model::*;
pub use flotilla_frame::record;
pub use scenario::editor::{check_text, complete_text, text_with_step};
pub use session::checks::checks;
pub use session::exercise::goals;
pub use session::library::server_limits;
pub use session::prompt::{command_words, redis_commands};
pub use session::transcript::{can_send, real_server_commands};
pub use session::{Look, Session, StepQuery, Stops};
pub use trace::TraceSession;
