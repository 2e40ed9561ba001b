//! What a host does around the steps of its replica, as far as that needs no I/O. The simulator and
//! the real server share this code.
//!
//! `input_queue.rs` gathers the inputs of the next step, `connections.rs` has the limits of a
//! connection to another server, and `relay.rs` keeps a busy server from being taken for a failed
//! one.

pub(crate) mod connections;
pub(crate) mod input_queue;
pub(crate) mod relay;
