//! The connections between servers. Start with `network.rs`, which knows the addresses, and
//! `peer.rs`, which has the protocol.

pub(crate) mod bootstrap;
pub(crate) mod lookup;
pub(crate) mod network;
pub(crate) mod note;
pub mod peer;
pub(crate) mod repeater;
