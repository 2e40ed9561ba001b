//! Checks a simulated cluster at every event, and searches for runs that fail.
//!
//! The [`Checker`] observes every step and compares only what the step changed, so it can always
//! run. It sees every log, vote and answer, which no server does. A failed check is a bug of the
//! core, whatever the network, the disks and the users did.
//!
//! Start with `checks.rs` (the list), then `invariants.rs`, `linear/` and `failure_search/`. `kv/` checks
//! histories of other stores.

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
mod restarts;
mod rule_test;
#[cfg(test)]
mod tests;

pub use checks::Check;
pub use expected::{expectations, unexpected};
pub use invariants::{Checker, Violation};
pub use linear::{
    Call, Contradiction, Environment, EventTime, History, LinearizationPoint, OperationStatus,
    Outcome, Record, Recorded, Sent,
};
pub use rule_test::{Counterexample, Decided, RuleFailure, RuleTest, RuleVerdict, test_rules};
