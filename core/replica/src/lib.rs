//! One server: consensus, storage and cache behind one function, which takes a *step*.
//!
//! This crate connects the three and knows none of their rules. It does no I/O: a *host*, such as
//! the simulator or the real server, passes inputs in and executes the effects that come out. A
//! host outside this workspace calls [`Replica::start`] and [`Replica::step_all`], as
//! `examples/one_server.rs` shows.
//!
//! # Where to start
//!
//! Read `io.rs` for the inputs and effects, and then `take_step` in `server.rs`.
//!
//! - **A write** arrives in `serving.rs`, which proposes it to Raft. `log_queue.rs` writes its
//!   entry to the disk, and `sending.rs` sends it to the followers. Once it is committed,
//!   `applying.rs` applies it to the cache and answers the client.
//! - **A restart** is `server/start.rs`: it recovers the disk, restores the snapshot, and applies
//!   the committed entries.
//! - **A leader gives up leadership** in `progress.rs` if it stalls, and in `shutdown.rs`.
//!
//! Skip `released/`, which converts to the types of earlier releases, and `mutants.rs`, which has
//! the injected bugs that a reader can switch on.
//!
//! # The parts
//!
//! A replica has five parts, and each directory can be read without the others. A part has a struct
//! with private fields. Its methods get what all parts read, which is in `shared.rs`, and return
//! what they want from another part.
//!
//! | directory | what the part decides |
//! |---|---|
//! | `time/` | the log time of entries and reads, and when keys must expire |
//! | `snapshots/` | when snapshots are taken, stored and installed, and when writers wait |
//! | `comparison/` | whether servers have the same results and contents |
//! | `eviction/` | which reads the log reports, and what the learned policy learns |
//! | `monitoring/` | metrics, alerts, and whether the server is healthy |
//!
//! A cluster's *level* is the version of the features that all its servers use. Level 2 adds
//! `founding.rs`, `replicated_settings.rs`, and `status/`, through which the parts of different
//! servers hear of each other. [`recording`] has the format in which a host keeps all that a
//! replica got.
//!
//! A host asks `bootstrap.rs` whether it may bootstrap a cluster, `readiness.rs` whether its server
//! is ready, and `member_order.rs` whether the members may change.

mod applied_digest;
mod applying;
mod bootstrap;
mod cache_overrides;
mod codec;
mod commands;
mod comparison;
mod config;
mod disk_stall;
mod error;
mod event;
mod eviction;
mod monitoring;
mod snapshots;
mod status;
mod time;

mod former_stalls;
mod founding;
mod given_log;
mod inputs;
mod io;
mod late_transfer;
mod log_queue;
mod long_log;
mod member_order;
mod mutants;
mod notices;
mod peer_report;
mod progress;
mod readiness;
pub mod recording;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod replicated_settings;
mod requests;
mod restore;
mod sending;
mod server;
mod serving;
mod shared;
mod shutdown;
mod term_history;
#[cfg(test)]
mod test_bench;
#[cfg(test)]
mod test_cluster;

pub use applied_digest::AppliedDigest;
pub use bootstrap::{Bootstrap, Founders};
pub use cache_overrides::CacheOverrides;
pub use config::{Config, Member, SnapshotConfig};
pub use error::{StartError, StopError};
pub use event::{OperatorRefusal, SnapshotReason};
pub use eviction::DigestConfig;
pub use eviction::{AnswerFlaw, ModelConfig, ModelState};
pub use io::{
    Busy, ClientId, Consistency, Discarded, DiskQueue, EntryRead, Envelope, ModelError,
    ModelRequest, ModelResponse, OperatorCommand, Outcome, ReadError, Request, RequestBody,
    Response, Score, Scored, Staleness, Write, WriteId,
};
pub use member_order::{MemberOrder, OrderRefusal};
pub use monitoring::AlertsConfig;
pub use monitoring::CacheBound;
pub use monitoring::HostFacts;
pub use monitoring::{DiskUsage, QuorumCount, Severity};
pub use monitoring::{FollowerMetrics, Metrics, RoleKind, Sent};
pub use monitoring::{KeyStats, metric};
pub use peer_report::PeerReport;
pub use readiness::{NotReady, Readiness};
#[allow(deprecated)]
pub use released::{
    BugEffect, Effects, Event, Input, Inputs,
    alerts::{Alert, AlertKey, AlertKind, Monitor, ServerAlert, ServerAlertKind},
};
pub use restore::restore_disk;
pub use server::Replica;
pub use time::LogTimeConfig;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::config::Setup;
    pub use crate::event::{BugEffect, ComparisonReason, Event, ReadObstacle};
    pub use crate::given_log::write_given_log;
    pub use crate::inputs::Inputs;
    pub use crate::io::{Effects, Input};
    pub use crate::monitoring::{Alert, AlertKey, AlertKind};
    pub use crate::monitoring::{ClientWrites, Connectivity, Health, HealthReport, StallCause};
    pub use crate::monitoring::{
        Duplicates, LeaseObstacle, Monitor, ReadCounts, RoundTrips, Times,
    };
    pub use crate::progress::{PATIENCE, PeerProgress, Work};
    pub use crate::sending::{MAX_UNSENT, SLOW_MESSAGE, encoded_size, has_room_behind};

    pub mod recording {
        pub use crate::recording::records::{Begin, Record, Step, Timed, digest, sent};
    }
}
