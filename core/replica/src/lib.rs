//! One server: consensus, storage and cache behind one function, which takes a *step*.
//!
//! This crate connects the three and knows none of their rules. It does no I/O: a *host*, such as
//! the simulator or the real server, passes inputs in and executes the effects that come out.
//!
//! # Using it
//!
//! 1. Describe the server with a [`Config`] and a [`Member`], and call [`Replica::start`].
//! 2. Execute the [`Effects`]: send the messages and answers, and perform the reads and writes.
//! 3. Pass each [`Input`] to [`Replica::step`], or several to [`Replica::step_all`]: a message, a
//!    client's [`Request`], a finished [`Write`], or the arrival of [`Replica::deadline`]. Continue
//!    with 2.
//!
//! `examples/one_server.rs` is the smallest host, `examples/three_servers.rs` forms a cluster, and
//! `examples/redis_commands.rs` sends Redis commands. The manual's page "Embed the core" lists all
//! that a host must do. Only the names that it and these examples use are stable between releases.
//!
//! # Layers
//!
//! A module imports only from the rows below its own. `layers.rs` has the exact order, and a test
//! that checks it.
//!
//! | layer | modules | subject |
//! |---|---|---|
//! | around a replica | `host`, `bootstrap` | a host's rules between steps; starting a cluster |
//! | | [`recording`], `histories` | recordings and their replay; comparing disks |
//! | | [`monitoring`] | a host's alerts, health and readiness |
//! | coordinator | `server` | startup, the step and shutdown |
//! | parts | `serving` | requests that wait, and their commands |
//! | | `status`, `telemetry` | polling members and raising the level; metrics and alerts |
//! | | `time`, `eviction` | log time and expiry; the reads and learning behind eviction |
//! | | `persistence`, `leadership` | snapshots and markers; stalled leaders and promises |
//! | | `consistency_check` | finding servers that have diverged |
//! | shared state | `shared` | consensus, the log's queue and the cache |
//! | values | `io` | inputs, effects, events and errors |
//! | | `codec` | entries and snapshots as bytes |
//! | | `log_identity` | the founding and the digests that identify a log |
//! | | `config` | settings |
//! | | `legacy` | what differs in the entries and states of old feature levels |
//!
//! A *part* is a struct with private fields, and can be read alone. Its methods borrow the shared
//! state, and return what they need from other parts. Where several methods need the same borrows,
//! a short-lived struct holds those, such as `StatusHandler`. The *coordinator*, [`Replica`], owns
//! all parts and calls them in order. No part knows it, and only `server` can reach its fields.
//!
//! # Where to start
//!
//! Read `io.rs` for the inputs and effects, and then `step_all` in `server.rs`. A write passes
//! through `server/requests.rs`, `shared/log_queue.rs`, `shared/sending.rs`, a follower's
//! `server/receiving.rs`, and `server/applying.rs`. The functions in the modules named
//! `injected_bugs` change nothing in a real server, so you can read past them.

mod bootstrap;
mod codec;
mod config;
mod consistency_check;
mod eviction;
mod histories;
mod host;
mod io;
#[cfg(test)]
mod layers;
mod leadership;
mod legacy;
mod log_identity;
pub mod monitoring;
mod persistence;
pub mod recording;
mod server;
mod serving;
mod shared;
mod status;
mod telemetry;
#[cfg(test)]
mod testing;
mod time;

pub use bootstrap::restore::restore_disk;
pub use bootstrap::roll_call::{RollCall, RollCallResult};
pub use bootstrap::seed_log::write_given_log;
pub use bootstrap::{Bootstrap, Founders};
pub use codec::entry as decode_entry;
pub use config::alerts::AlertsConfig;
pub use config::cache_overrides::CacheOverrides;
pub use config::eviction::{DigestConfig, ModelConfig};
pub use config::log_time::LogTimeConfig;
pub use config::{Config, Member, Setup, SnapshotConfig};
pub use eviction::ModelState;
pub use histories::{Comparison, DiskHistory, Doubt, Side, Verdict};
pub use host::connections::{MAX_UNSENT, SLOW_MESSAGE, encoded_size, has_room_behind};
pub use host::input_queue::Inputs;
pub use host::relay::{LONG_STEP, MAX_BUSY, Relay, Relayed, Repeatable};
pub use io::error::{StartError, StopError};
pub use io::event::{
    BugEffect, ComparisonReason, Event, OperatorRefusal, ReadObstacle, SnapshotReason,
};
pub use io::progress::{PeerProgress, Work};
pub use io::{
    AnswerFlaw, Busy, ClientId, Consistency, Discarded, DiskQueue, Effects, EntryRead, Envelope,
    Input, ModelError, ModelRequest, ModelResponse, OperatorCommand, Outcome, ReadError, Request,
    RequestBody, Response, Score, Scored, Staleness, Write, WriteId,
};
pub use leadership::stall_detector::PATIENCE;
pub use log_identity::applied_digest::AppliedDigest;
pub use log_identity::history_name::HistoryTag;
pub use monitoring::peer_report::PeerReport;
pub use monitoring::readiness::{NotReady, Readiness};
pub use persistence::snapshots::cache_in_snapshot;
pub use server::Replica;
pub use serving::membership_request::{MemberOrder, OrderRefusal};
