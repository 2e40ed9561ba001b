//! What a host finds out about its server: metrics, alerts, health and readiness.
//!
//! This module only reads a replica, and doesn't know how a host shows the results. Start with
//! [`Monitor`]. It takes the replica's own alerts (`telemetry/`), and adds what only the host
//! knows, such as the reports of other servers (`peer_report.rs`). `health.rs` judges progress,
//! `readiness.rs` decides whether clients can use the server, and `metric.rs` explains each number.

mod duplicate_ids;
mod fallbacks;
mod health;
pub mod metric;
mod monitor;
pub(crate) mod peer_report;
pub(crate) mod readiness;
mod round_trips;
mod stalled_writes;

pub use crate::config::alerts::AlertsConfig;
pub use crate::telemetry::alert_causes::{LeaseObstacle, StallCause};
pub use crate::telemetry::alert_table::{
    Alert, AlertKey, AlertKind, DiskUsage, QuorumCount, Severity,
};
pub use crate::telemetry::cache_bound::CacheBound;
pub use crate::telemetry::impaired_voters::Impaired;
pub use crate::telemetry::metrics::{FollowerMetrics, Metrics, RoleKind, Sent};
pub use crate::telemetry::{KeyStats, ReadCounts};
pub use duplicate_ids::Duplicates;
pub use health::{ClientWrites, Connectivity, Health, HealthReport};
pub use monitor::{HostFacts, Monitor};
pub use round_trips::{RoundTrips, Times};
