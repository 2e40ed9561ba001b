//! Test fixtures: one server with simulated peers, and a cluster of real replicas.

pub(crate) mod bench;
pub(crate) mod cluster;
