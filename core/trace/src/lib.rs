//! A run of any Raft, as a **trace**: a header, and a line of JSON for each step or fault.
//!
//! `flotilla-tools test-raft` writes traces, and so can any test harness.
//! `docs/reference/traces.md` has the format. This crate knows nothing of Flotilla's own Raft, and
//! never looks inside a message.
//!
//! Read `line.rs` (what a line says), `state.rs` (a server after a line), `check_list.rs` (the
//! checks, and the fields that each needs), `checker.rs`, `trace.rs` (a whole run) and `failure.rs`
//! (a failure in a few sentences).
//!
//! A trace is foreign input. Reading and checking take time in proportion to its size, and all its
//! names, commands and notes are text that may contain anything.

mod answer;
mod caption;
mod cause;
mod check_list;
mod checker;
mod coverage;
mod extract;
mod failure;
mod json;
mod line;
mod read;
mod rules;
mod state;
#[cfg(test)]
mod tests;
mod trace;
mod warning;
mod write;

pub use answer::{Advice, Answer, Network};
pub use caption::time;
pub use check_list::{Check, Field, Fields};
pub use checker::{Checker, Violation};
pub use coverage::Coverage;
pub use failure::{EXITS, Failure, HANGS, NEVER_STOPS, StoryStep};
pub use json::{Json, shorten};
pub use line::{
    Applied, Change, Command, Entry, Event, Fault, FaultKind, Header, Input, Line, Role, Sent,
    Step, Verdict,
};
pub use read::{MAX_BYTES, MAX_LINES, MAX_SERVERS, ReadError};
pub use rules::Rule;
pub use state::{Log, Server};
pub use trace::{Message, Trace};
pub use warning::{Warning, Warnings};
