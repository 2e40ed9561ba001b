//! The invariants that are too slow for every run. The failure search checks all of them, and a
//! scenario can name one.
//!
//! Each sees every step in its `observe`, which returns a description of what is wrong.
//! Its field `compared` counts its [comparisons](crate::comparisons).
//! `failure_search/mode_checks.rs` gives them their names, and says in which modes they run.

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

/// The names of these checks, and of those in `liveness` and `applications`.
#[rustfmt::skip]
pub(crate) const NAMES: &[&str] = &[
    "Appends", "Bounded work", "Calm", "Catch-up", "Commits the sender's", "Contents", "Departures",
    "Dialogues", "Discovery", "Elections", "Expired keys", "Expiry", "Folder", "Groups",
    "Histories", "Jobs", "Keeps committed", "Known entries", "Late", "Late writes", "Leases",
    "Local caches", "Locks", "Messages", "Notifications", "Numbered messages", "Orders", "Overload",
    "Overtaken", "Progress", "Promises", "Readiness", "Reads", "Repair", "Replies", "Rest",
    "Restart", "Returns", "Scans", "Service", "Shares", "Sleeping", "Snapshots", "Stored before OK",
    "Stored commit", "Timeouts", "Total", "True alerts", "Watch", "Writes",
];
