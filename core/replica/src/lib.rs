//! One server: consensus, storage and cache behind one function, [`Replica::step`].
//!
//! This crate connects the three and knows none of their rules. Start with `io.rs` (inputs and
//! effects) and `server.rs` (the order in which a step works). Then `serving.rs` (client requests), `applying.rs`, `commands.rs`,
//! `log_queue.rs` and `snapshot_queue.rs` (writes to disk), `snapshots.rs` and `shutdown.rs`.
//! Level 2 adds `founding.rs`, and `status.rs` with what follows from it: `calendar.rs`,
//! `replicated_settings.rs` and `comparison.rs`. Level 3 adds `content_comparison.rs` and `follower_time.rs`.
//! `observations.rs`, `metrics.rs` and `alerts.rs` only report; they never change what the server
//! does. [`recording`] has the format in which a host keeps all that a replica got.
//! A host asks `bootstrap.rs` whether it may found a cluster, `readiness.rs` whether its server is
//! ready, `monitor.rs` which alerts it has, and `member_order.rs` whether the members may change.

mod alert;
mod alerts;
mod alerts_config;
mod applied_digest;
mod applying;
mod bootstrap;
mod cache_bound;
mod cache_overrides;
mod calendar;
mod codec;
mod commands;
mod comparison;
mod config;
mod content_comparison;
mod damaged_snapshot;
mod error;
mod event;
mod follower_time;
mod format;
mod founding;
mod inputs;
mod io;
mod learning;
mod log_clock;
mod log_queue;
mod log_time;
mod long_log;
mod member_order;
pub mod metric;
mod metrics;
mod model_service;
mod monitor;
mod mutants;
mod notices;
mod observations;
mod pacing;
mod peer_report;
mod read_digest;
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
mod server;
mod serving;
mod shared;
mod shutdown;
mod snapshot_queue;
mod snapshots;
mod status;
mod term_history;
#[cfg(test)]
mod test_bench;
#[cfg(test)]
mod test_cluster;

pub use alert::{DiskUsage, QuorumCount, Severity};
pub use alerts_config::AlertsConfig;
pub use applied_digest::AppliedDigest;
pub use bootstrap::{Bootstrap, Founders};
pub use cache_bound::CacheBound;
pub use cache_overrides::CacheOverrides;
pub use commands::KeyStats;
pub use config::{Config, Member, SnapshotConfig};
pub use error::{StartError, StopError};
pub use event::{OperatorRefusal, SnapshotReason};
pub use io::{
    Busy, ClientId, Consistency, Discarded, DiskQueue, EntryRead, Envelope, ModelError,
    ModelRequest, ModelResponse, OperatorCommand, Outcome, ReadError, Request, RequestBody,
    Response, Score, Scored, Staleness, Write, WriteId,
};
pub use log_time::LogTimeConfig;
pub use member_order::{MemberOrder, OrderRefusal};
pub use metrics::{FollowerMetrics, Metrics, RoleKind, Sent};
pub use model_service::{AnswerFlaw, ModelConfig, ModelState};
pub use monitor::HostFacts;
pub use peer_report::PeerReport;
pub use read_digest::DigestConfig;
pub use readiness::{NotReady, Readiness};
#[allow(deprecated)]
pub use released::{
    BugEffect, Effects, Event, Input, Inputs,
    alerts::{Alert, AlertKey, AlertKind, Monitor, ServerAlert, ServerAlertKind},
};
pub use restore::restore_disk;
pub use server::Replica;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::alert::{Alert, AlertKey, AlertKind};
    pub use crate::config::Setup;
    pub use crate::event::{BugEffect, ComparisonReason, Event};
    pub use crate::inputs::Inputs;
    pub use crate::io::{Effects, Input};
    pub use crate::monitor::Monitor;

    pub mod recording {
        pub use crate::recording::records::{Begin, Record, Step, Timed, digest, sent};
    }
}
