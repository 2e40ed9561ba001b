//! The failure search: a seed determines a random cluster with faults, all checks run at every
//! event, and after the last fault the cluster must become idle. A failure is a scenario that can
//! be opened, and [`Shrinking`] makes it small.
//!
//! Start with `verdict.rs` (what counts as a failure) and `coverage.rs` (the situations that runs
//! came across), then read `run.rs`, `shrink.rs` and `harm.rs`. The other files are
//! checks that are too slow for the playground.

pub(crate) mod applications;
mod clocks;
mod contents;
mod coverage;
mod departures;
mod discovery;
mod disks;
mod expiry;
mod fallbacks;
mod folders;
pub(crate) mod harm;
mod histories;
pub(crate) mod judged;
mod lasting;
mod late;
mod leases;
#[cfg(test)]
mod level_tests;
mod log_time;
mod messages;
mod pages;
mod promises;
mod reads;
mod returns;
pub(crate) mod run;
pub(crate) mod shrink;
mod snapshots;
#[cfg(test)]
mod tests;
pub(crate) mod verdict;

#[allow(deprecated)]
pub use crate::released::search::{Failure, Shrinking, Verdict};
pub use coverage::{Coverage, CoverageMark};
pub use run::CheckedRun;
pub use shrink::Counts;
pub use verdict::reasons_not_idle;
