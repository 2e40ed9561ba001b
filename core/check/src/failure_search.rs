//! The failure search: a seed determines a random cluster with faults, all checks run at every
//! event, and after the last fault the cluster must become idle. A failure is a scenario that can
//! be opened, and [`Shrinking`] makes it small.
//!
//! Start with `verdict.rs` (what counts as a failure) and `coverage.rs` (the situations that runs
//! came across), then read `run.rs`, `shrink.rs` and `impact.rs`. `mode_checks.rs` adds the
//! invariants of the modules `slow_invariants`, `liveness` and `applications` to those of the
//! [`Checker`](crate::Checker). `named_checks.rs` repeats one of them in the scenario of a failure,
//! and `bad_disks.rs` says when old disks suspend them.

mod bad_disks;
mod coverage;
pub(crate) mod impact;
#[cfg(test)]
mod mismatch_tests;
pub(crate) mod mode_checks;
pub(crate) mod named_checks;
pub(crate) mod run;
#[cfg(test)]
mod safeguard_tests;
pub(crate) mod shrink;
#[cfg(test)]
mod tests;
pub(crate) mod verdict;

pub use crate::comparisons::{Comparisons, applies, check_names};
pub use crate::liveness_coverage::JudgedTime;
pub use coverage::{Coverage, CoverageMark};
pub use impact::{check_to_end, continue_to_harm, first_harm};
pub use run::{CheckedRun, Verdict};
pub use shrink::{Counts, Shrinking};
pub use verdict::Failure;
