//! Flotilla's core: a Raft-replicated cache without a host.
//!
//! The one rule: **the core does nothing by itself.** It has no I/O, no clock, no thread, no
//! global state and no source of randomness. A host calls [`replica::Replica::step`] with an
//! input and the present time; the replica changes its state and returns effects. So it is the
//! same program in a browser, in a test and behind a socket, and one seed gives one history.
//!
//! Each layer is a crate of its own. From the lowest to the highest, they are [`types`], [`raft`],
//! [`storage`], [`cache`], [`redis`], [`replica`], [`client`], [`sim`], [`check`], [`trace`] and
//! [`view`].

pub use flotilla_cache as cache;
pub use flotilla_check as check;
pub use flotilla_client as client;
pub use flotilla_raft as raft;
pub use flotilla_redis as redis;
pub use flotilla_replica as replica;
pub use flotilla_sim as sim;
pub use flotilla_storage as storage;
pub use flotilla_trace as trace;
pub use flotilla_types as types;
pub use flotilla_view as view;
