//! Scenarios: a run as a readable file with a version.
//!
//! A file can come from anywhere, so the parser bounds its length and every number before it uses
//! them. Each error names the wrong value and what is accepted.
//!
//! Start with `model.rs` (what a scenario is). `action.rs`, `operation.rs`, `workload.rs` and
//! `application.rs` declare what can happen in it, and `validate.rs` checks that it is possible.
//! `schema.rs` reads these declarations for errors, forms and documents. `parse.rs` reads a file,
//! `write.rs` writes it, and `setting_paths.rs` finds settings by their paths. `exercise.rs` and
//! `story.rs` have what a teacher adds, and `editing/` what an editor needs. `aliases.rs`
//! translates units and other names. `file.rs` opens all of a file, with the warnings of
//! `lints.rs`. `real_server.rs` has the switch to the server's defaults, and `legacy.rs` all that
//! concerns the files of earlier releases.

mod action;
mod aliases;
mod application;
mod as_command;
mod cache_settings;
mod command_line;
pub mod editing;
mod exercise;
mod file;
mod legacy;
mod links;
mod lints;
mod model;
mod operation;
mod parse;
mod real_server;
mod rules;
pub(crate) mod schema;
mod setting_paths;
mod story;
mod syntax;
#[cfg(test)]
mod tests;
mod validate;
pub(crate) mod value;
mod workload;
mod write;

/// [`flotilla_types::Duration`] under a name that TypeScript knows as a string, "50ms".
pub(crate) type TimeSpan = flotilla_types::Duration;
type Delays = crate::network::latency::Latency;

#[cfg(feature = "typescript")]
mod typescript {
    /// A number and its unit, one of us, ms, s, min: "50ms", "1.5s".
    #[expect(dead_code, reason = "only its TypeScript counts")]
    #[tsify::declare]
    pub type TimeSpan = String;

    /// A delay or a range of them: "45ms", "2ms to 8ms".
    #[expect(dead_code, reason = "only its TypeScript counts")]
    #[tsify::declare]
    pub type Delays = String;

    /// A Redis command in the syntax of redis-cli: "SET color blue".
    #[expect(dead_code, reason = "only its TypeScript counts")]
    #[tsify::declare]
    pub type CommandLine = String;
}

pub use action::{Action, DiskPart, Keep, ReadPath, TimedAction};
pub(crate) use aliases::sent_value;
pub use application::Application;
pub use as_command::{AsCommand, is_transaction};
pub(crate) use cache_settings::set_cache_setting;
pub use command_line::CommandLine;
pub use exercise::{Answer, Exercise, Question, Task, own_actions};
pub use file::{ScenarioFile, Warning};
pub use legacy::Origin;
pub use links::LinkChange;
pub use model::{DiskConfig, Expect, Scenario, bounds};
pub use operation::Operation;
pub use parse::{ScenarioError, VERSION};
pub use schema::{Field, FieldKind, Verb};
pub(crate) use setting_paths::set_own_setting;
pub use story::{Story, StoryStage, StoryStep, WhatIf};
pub use syntax::SyntaxError;
pub(super) use validate::{MAX_CONNECTIONS, check_counts, count_operations};
pub use workload::{Distribution, Gaps, Workload};
pub use write::WrittenScenario;
