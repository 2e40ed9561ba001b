//! Checks a simulated cluster at every event, and searches for runs that fail.
//!
//! The [`Checker`] observes every step and compares only what the step changed, so it can always
//! run. It sees every log, vote and answer, which no server does. A failed check is a bug of the
//! core, whatever the network, the disks and the users did.
//!
//! Start with `invariant_list.rs` and `invariants.rs`, the checker.
//!
//! - Checked in any run: `invariants`, `linearizability`, and some of `applications`.
//! - Checked in randomized tests, or if a scenario names them: `slow_invariants` and `liveness`.
//! - The searches: `failure_search` makes random runs and shrinks their failures, and
//!   `custom_rules` does so for a user's Raft rules.
//! - Whether a check has had anything to do: `comparisons` and `liveness_coverage`.

mod applications;
mod comparisons;
mod custom_rules;
mod expected_violations;
#[doc(alias = "randomized testing")]
pub mod failure_search;
mod invariant_list;
mod invariants;
mod linearizability;
mod liveness;
mod liveness_coverage;
mod slow_invariants;
mod string_commands;
#[cfg(test)]
mod tests;

pub use custom_rules::{Counterexample, Decided, RuleFailure, RuleTest, RuleVerdict, test_rules};
pub use expected_violations::{expect_failures, expectations, unexpected};
pub use invariant_list::Check;
pub use invariants::redis_replies::is_command;
pub use invariants::{Checker, Violation};
pub use linearizability::{
    Call, Contradiction, Environment, EventTime, History, LinearizationPoint, LogPlace,
    OperationStatus, Outcome, Record, Recorded, RightAnswer, Sent,
};
