//! The client's half of the protocol: it makes sure that the cluster carries out each request once.
//!
//! [`Client`] is a pure state machine, like the replica. Its host passes in the time, calls and
//! answers, and sends what the client returns. Every client of a Raft cluster must do four things,
//! and they are easy to get wrong (dissertation, chapter 6):
//!
//! - It *finds the leader*. It follows hints, but pauses if they lead nowhere, and asks the next
//!   server if one is silent. Pauses have a random part, so that clients do not all return at once.
//! - It *numbers its writes* in a session, and repeats a write under the same number until it gets
//!   an answer. It also sends the number below which it has all answers (`acknowledged`), so that
//!   the cluster can forget those.
//! - It *keeps its session alive* while it has nothing to write, and opens another one if the
//!   cluster has closed it. It repeats a write in another session only if no copy can have been
//!   applied.
//! - It *gives up* at a deadline, and then says whether the write may have been applied.
//!
//! Several requests may be in flight at once, up to the window. The cluster may apply them in any
//! order, so a program that needs an order must wait for each answer.
//!
//! The client knows nothing of networks, keys or workloads. Start with `call.rs`, then `client.rs`
//! and `in_flight.rs`.
//!
//! [`Connections`] serves Redis clients with one such client. `batcher.rs` ([`Calls`]) combines
//! their commands into requests, `blocking.rs` (`Waits`) holds those that wait in a blocking
//! command, and `subscribers.rs` those that wait for messages.

mod batcher;
mod blocking;
mod call;
mod client;
mod connections;
mod in_flight;
mod large_answers;
mod subscribers;
#[cfg(test)]
mod testing;

pub use batcher::{Answered, Answers, Asked, Calls, ReadKind, may_answer_locally};
pub use call::{Call, CallError, CallId, CallResult, Config, Event, Output, Reply, RetryReason};
pub use client::Client;
pub use connections::{
    Announcement, Caller, Closing, CommandNumber, ConnectionHost, ConnectionId, ConnectionOutput,
    ConnectionState, Connections, ConnectionsConfig, Finished, Handled, OVERLOADED, Sent,
    TrackingStats, transaction_undone,
};
pub use large_answers::fit_response;
