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
//! # Where to start
//!
//! Read `io.rs` for the inputs and effects, and then `step_all` in `server.rs`. A write passes
//! through `serving.rs`, `shared/log_queue.rs`, `server/sending.rs`, a follower's
//! `server/receiving.rs`, and `server/applying.rs`. A *mutant* is an injected bug. In a real
//! server, functions with that word in their names change nothing, so you can read past them.
//!
//! | modules | subject |
//! |---|---|
//! | `io`, `config`, `shared` | inputs and effects, settings, and the state that all parts read |
//! | `server`, `bootstrap` | startup, the step, shutdown and injected bugs; starting a cluster |
//! | `serving`, `persistence` | requests, from arrival to reply; the log and snapshots on disk |
//! | `time`, `eviction` | log time and expiry; the reads and learning that drive eviction |
//! | `status`, `consistency_check` | polling members and raising the feature level; divergence |
//! | `leadership`, [`monitoring`] | stalled leaders; metrics, alerts, health and readiness |
//! | `legacy` | what differs in the entries and states of old feature levels |
//! | [`recording`] | the format of recordings, their replay, and what they show without one |
//!
//! Five *parts* can each be read alone: time, snapshots, the consistency check, eviction and
//! monitoring. Each has a struct with private fields, whose methods take the shared state and
//! return what they need from another part.

mod bootstrap;
mod codec;
mod config;
mod consistency_check;
mod eviction;
mod histories;
mod host;
mod io;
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
