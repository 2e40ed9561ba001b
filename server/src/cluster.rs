//! The connections between servers. Start with `network.rs`, which knows the addresses, and
//! `peer.rs`, which has the protocol.

pub(crate) mod admission;
pub(crate) mod announce;
pub(crate) mod catch_up;
pub(crate) mod control_message;
pub(crate) mod heartbeat_relay;
pub(crate) mod links;
pub(crate) mod network;
pub(crate) mod older_releases;
pub mod peer;
pub(crate) mod report;
