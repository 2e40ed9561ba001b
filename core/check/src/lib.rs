//! Checks a simulated cluster at every event, and searches for runs that fail.
//!
//! The [`Checker`] observes every step and compares only what the step changed, so it can always
//! run. It sees every log, vote and answer, which no server does. A failed check is a bug of the
//! core, whatever the network, the disks and the users did.
//!
//! Start with `checks.rs`, the list of checks, and `invariants.rs`, the checker. `linear/` checks
//! linearizability, and `replies.rs` the replies to Redis commands. `failure_search/` makes random
//! runs with further checks, and shrinks their failures. `rule_test.rs` tests Raft rules that a
//! reader has written. `kv/` checks histories of other stores.

mod answers;
mod bounds;
mod checks;
mod durable;
mod expected;
pub mod failure_search;
mod invariants;
pub mod kv;
mod leases;
mod linear;
mod members;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod replies;
mod restarts;
mod rule_test;
#[cfg(test)]
mod tests;

pub use expected::expectations;
pub use invariants::Checker;
pub use linear::{
    Call, Contradiction, Environment, EventTime, History, LinearizationPoint, OperationStatus,
    Outcome, Record, Recorded, Sent,
};
#[allow(deprecated)]
pub use released::{
    Check, Counterexample, RuleFailure, RuleTest, RuleVerdict, Violation, test_rules, unexpected,
};
pub use rule_test::Decided;

/// Items for the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::checks::Check;
    pub use crate::expected::unexpected;
    pub use crate::invariants::Violation;
    pub use crate::replies::is_command;
    pub use crate::rule_test::{Counterexample, RuleFailure, RuleTest, RuleVerdict, test_rules};

    pub mod failure_search {
        pub use crate::failure_search::harm::{check_to_end, continue_to_harm, first_harm};
        pub use crate::failure_search::judged::JudgedTime;
        pub use crate::failure_search::run::Verdict;
        pub use crate::failure_search::shrink::Shrinking;
        pub use crate::failure_search::verdict::Failure;
    }
}
