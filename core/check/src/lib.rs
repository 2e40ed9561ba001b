//! Checks a simulated cluster at every event, and searches for runs that fail.
//!
//! The [`Checker`] observes every step and compares only what the step changed, so it can always
//! run. It sees every log, vote and answer, which no server does. A failed check is a bug of the
//! core, whatever the network, the disks and the users did.
//!
//! Start with `invariant_list.rs` and `invariants.rs`, the checker.
//!
//! - Checked in any run: `invariants`, `linearizability`, and some of `applications`.
//! - Checked only in randomized tests: `slow_invariants` and `liveness`.
//! - The searches: `failure_search` makes random runs and shrinks their failures, and
//!   `custom_rules` does so for a user's Raft rules.
//! - `kv` checks histories of other stores.

mod applications;
mod custom_rules;
mod expected_violations;
#[doc(alias = "randomized testing")]
pub mod failure_search;
mod invariant_list;
mod invariants;
pub mod kv;
mod linearizability;
mod liveness;
mod liveness_coverage;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod slow_invariants;
#[cfg(test)]
mod tests;

pub use custom_rules::Decided;
pub use expected_violations::expectations;
pub use invariants::Checker;
pub use linearizability::{
    Call, Contradiction, Environment, EventTime, History, LinearizationPoint, OperationStatus,
    Outcome, Record, Recorded, Sent,
};
#[allow(deprecated)]
pub use released::{
    Check, Counterexample, RuleFailure, RuleTest, RuleVerdict, Violation, test_rules, unexpected,
};

/// Items for the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::custom_rules::{Counterexample, RuleFailure, RuleTest, RuleVerdict, test_rules};
    pub use crate::expected_violations::unexpected;
    pub use crate::invariant_list::Check;
    pub use crate::invariants::Violation;
    pub use crate::invariants::redis_replies::is_command;

    pub mod failure_search {
        pub use crate::failure_search::impact::{check_to_end, continue_to_harm, first_harm};
        pub use crate::failure_search::run::Verdict;
        pub use crate::failure_search::shrink::Shrinking;
        pub use crate::failure_search::verdict::Failure;
        pub use crate::liveness_coverage::JudgedTime;
    }
}
