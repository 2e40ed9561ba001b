//! Explores every state that a small cluster of real servers can reach, within bounds.
//!
//! Read in this order: `models.rs` and `lost_disks.rs` (what is explored), `cluster.rs` (what can
//! happen), `rules.rs` (what must hold, and what must happen), `digest.rs` (which states count as
//! one), `server.rs` (a server with its clock and its disk), `steps.rs` (how steps are reused),
//! `prologue.rs` (where an exploration begins).

mod cluster;
mod digest;
mod lost_disks;
mod models;
mod prologue;
mod rules;
mod server;
mod steps;
