//! One server: consensus, storage and cache behind one function, which takes a *step*.
//!
//! This crate connects the three and knows none of their rules. It does no I/O: a *host*, such as
//! the simulator or the real server, passes inputs in and executes the effects that come out. A
//! host outside this workspace calls [`Replica::start`] and [`Replica::step_all`], as
//! `examples/one_server.rs` shows.
//!
//! # Where to start
//!
//! Read `io.rs` for the inputs and effects, and then `take_step` in `server.rs`. A write passes
//! through `serving.rs`, `persistence/log_queue.rs`, `server/sending.rs` and `serving/applying.rs`.
//! A *mutant* is an injected bug. In a real server, functions with that word in their names change
//! nothing, so you can read past them.
//!
//! | modules | subject |
//! |---|---|
//! | `io`, `config`, `shared` | inputs and effects, settings, and the state that all parts read |
//! | `server`, `bootstrap` | startup, the step, shutdown and injected bugs; starting a cluster |
//! | `serving`, `persistence` | requests, from arrival to reply; the log and snapshots on disk |
//! | `time`, `eviction` | log time and expiry; the reads and learning that drive eviction |
//! | `status`, `consistency_check` | polling members and raising the feature level; divergence |
//! | `leadership`, `monitoring` | stalled leaders; metrics, alerts, health and readiness |
//! | [`recording`], `released` | the format of recordings; the types of earlier releases |
//!
//! Five *parts* can each be read alone: time, snapshots, the consistency check, eviction and
//! monitoring. Each has a struct with private fields, whose methods take the shared state and
//! return what they need from another part.

mod bootstrap;
mod config;
mod consistency_check;
mod eviction;
mod histories;
mod io;
mod leadership;
mod monitoring;
mod persistence;
pub mod recording;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod server;
mod serving;
mod shared;
mod status;
#[cfg(test)]
mod testing;
mod time;

pub use bootstrap::restore::restore_disk;
pub use bootstrap::{Bootstrap, Founders};
pub use config::cache_overrides::CacheOverrides;
pub use config::{Config, Member, SnapshotConfig};
pub use consistency_check::applied_digest::AppliedDigest;
pub use eviction::DigestConfig;
pub use eviction::{AnswerFlaw, ModelConfig, ModelState};
pub use io::error::{StartError, StopError};
pub use io::event::{OperatorRefusal, SnapshotReason};
pub use io::peer_report::PeerReport;
pub use io::{
    Busy, ClientId, Consistency, Discarded, DiskQueue, EntryRead, Envelope, ModelError,
    ModelRequest, ModelResponse, OperatorCommand, Outcome, ReadError, Request, RequestBody,
    Response, Score, Scored, Staleness, Write, WriteId,
};
pub use monitoring::AlertsConfig;
pub use monitoring::CacheBound;
pub use monitoring::HostFacts;
pub use monitoring::readiness::{NotReady, Readiness};
pub use monitoring::{DiskUsage, QuorumCount, Severity};
pub use monitoring::{FollowerMetrics, Metrics, RoleKind, Sent};
pub use monitoring::{KeyStats, metric};
#[allow(deprecated)]
pub use released::{
    BugEffect, Effects, Event, Input, Inputs,
    alerts::{Alert, AlertKey, AlertKind, Monitor, ServerAlert, ServerAlertKind},
};
pub use server::Replica;
pub use serving::membership_request::{MemberOrder, OrderRefusal};
pub use time::LogTimeConfig;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::bootstrap::seed_log::write_given_log;
    pub use crate::config::Setup;
    pub use crate::histories::{Comparison, DiskHistory, Doubt, Side};
    pub use crate::io::event::{BugEffect, ComparisonReason, Event, ReadObstacle};
    pub use crate::io::input_queue::Inputs;
    pub use crate::io::{Effects, Input};
    pub use crate::leadership::stall_detector::{PATIENCE, PeerProgress, Work};
    pub use crate::monitoring::{Alert, AlertKey, AlertKind};
    pub use crate::monitoring::{ClientWrites, Connectivity, Health, HealthReport, StallCause};
    pub use crate::monitoring::{
        Duplicates, LeaseObstacle, Monitor, ReadCounts, RoundTrips, Times,
    };
    pub use crate::persistence::snapshots::cache_in_snapshot;
    pub use crate::server::sending::{MAX_UNSENT, SLOW_MESSAGE, encoded_size, has_room_behind};

    pub mod recording {
        pub use crate::recording::records::{Begin, Record, Step, Timed, digest, sent};
    }
}
