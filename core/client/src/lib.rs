//! The two sides of a server that face its clients, both without sockets:
//!
//! - The *front end* (`front_end.rs`) serves the connections of Redis clients. It is most of this
//!   crate, and the place to begin if you follow a command from its socket.
//! - The *client* of the cluster (`client.rs`) makes sure that each request is carried out once.
//!   The front end sends all commands through one of these.
//!
//! # The client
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
//! - It *gives up* at a deadline (`deadlines.rs`), and then says whether the write may have been
//!   applied.
//!
//! Several requests may be in flight at once, up to the window. The cluster may apply them in any
//! order, so a program that needs an order must wait for each answer.
//!
//! The client knows nothing of networks, keys or workloads. Start with `call.rs`, then `client.rs`
//! and `in_flight.rs`.

mod call;
mod client;
mod deadlines;
mod front_end;
mod in_flight;
#[cfg(test)]
mod testing;

pub use call::{Call, CallError, CallId, CallResult, Config, Event, Output, Reply, RetryReason};
pub use client::Client;
pub use front_end::batcher::{Answered, Answers, Asked, Batcher, ReadKind, may_answer_locally};
pub use front_end::connections::{
    Announcement, Caller, Closing, CommandNumber, ConnectionHost, ConnectionId, ConnectionOutput,
    ConnectionState, Connections, ConnectionsConfig, Finished, GIVES_UP_LEADER_AFTER, Handled,
    OVERLOADED, Sent, TrackingStats, transaction_undone,
};
pub use front_end::large_answers::fit_response;
