//! The host for this crate's tests. Start at `host.rs`, which runs one replica on a disk in memory.
//! Its messages go either to the scripted peers of `bench.rs`, or to the other hosts of a cluster
//! in `cluster.rs`.

pub(crate) mod bench;
pub(crate) mod cluster;
pub(crate) mod host;
