//! Checks that the answers to clients are linearizable.
//!
//! A history is linearizable if each operation can take effect at one point between its invocation
//! and its answer, so that a single cache would have given every answer (Herlihy and Wing,
//! "Linearizability", TOPLAS 1990). This module sees only requests and answers. It does not know
//! leaders or servers, so none of their bugs can hide a wrong answer from it. The one exception is
//! that it learns where in the log each write was applied (`history/logged.rs`).
//!
//! It judges the Redis commands of `string_commands`, and the typed requests that Redis lacks.
//! After any other command, it stops judging the keys that this may have written
//! (`foreign_keys.rs`).
//!
//! The search is that of Wing and Gong, with Lowe's just-in-time linearization and memoization
//! ("Testing for linearizability", 2017), made incremental. Operations without a common key are
//! checked separately (locality). Each answer extends the linearization that was found so far, the
//! witness order. And once no open operation can precede an answer, it is folded into the states
//! that it may have left.
//!
//! A search that takes too many steps is given up as *undecided*: the checker claims nothing about
//! these operations and continues from an unknown state.
//!
//! Start with `call.rs` (operations and answers), `model.rs` (a single cache) and `search.rs`, then
//! `history.rs` (the incremental part), `contradiction.rs` (the smallest explanation), `record.rs`
//! (what the playground shows) and `expiry_bounds.rs` (clocks and evictions).

mod call;
mod contradiction;
mod expiry_bounds;
mod foreign_keys;
mod history;
mod model;
mod record;
mod search;
#[cfg(test)]
mod tests;

pub use call::{Call, EventTime, LogPlace, Outcome, Sent};
pub use contradiction::{Contradiction, RightAnswer};
pub use expiry_bounds::ExpiryBounds;
pub use history::History;
pub use model::Environment;
pub use record::{LinearizationPoint, OperationStatus, Record, Recorded};
