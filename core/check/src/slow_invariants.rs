//! The invariants that are too slow for the playground, so that only the failure search runs them.
//!
//! Each sees every step in its `observe`, which returns a description of what is wrong.
//! `failure_search/run.rs` gives them their names, and says in which modes they apply.

pub(crate) mod clock_jumps;
pub(crate) mod deadlines;
pub(crate) mod disconnected_clients;
pub(crate) mod disk_usage;
pub(crate) mod expiry;
pub(crate) mod fallback_alerts;
pub(crate) mod leases;
pub(crate) mod majority_data_loss;
pub(crate) mod message_durability;
pub(crate) mod reads;
pub(crate) mod recoverability;
pub(crate) mod reference_model;
pub(crate) mod rejoin;
mod scan_pages;
pub(crate) mod snapshots;
pub(crate) mod terms_and_votes;
pub(crate) mod true_copies;
