//! A server's front end: all that happens between the parsed commands of Redis clients and the
//! requests to the cluster.
//!
//! A command first enters [`Connections`](crate::Connections), which keeps the order of each
//! connection. The [`Batcher`](crate::Batcher) combines the commands of all connections into
//! requests, and gives those to one [`Client`](crate::Client). `blocking.rs` holds the connections
//! that wait in a blocking command, and `subscribers.rs` those that wait for messages.

pub(crate) mod batcher;
pub(crate) mod blocking;
pub(crate) mod connections;
pub(crate) mod large_answers;
pub(crate) mod subscribers;
