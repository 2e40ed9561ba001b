//! The open list of alerts. It includes the released [`Alert`], which can't get further cases.

use super::alerts::{Alert, AlertKind, Severity};
use super::cache_bound::CacheBound;
use flotilla_types::{CalendarTime, Duration, NodeId};

/// [`Monitor`](crate::Monitor) raises them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServerAlert {
    Released(Alert),
    /// This server is a former member.
    Removed,
    /// A server with the same cluster id has another history.
    OtherFounding {
        server: NodeId,
    },
    /// With an empty folder, this member could found a cluster without asking the `unlisted` ones.
    BootstrapUnsafe {
        server: NodeId,
        unlisted: Vec<NodeId>,
    },
    /// A member's calendar clock is at least this far from the time that a majority has reached.
    WallClockDiffers {
        server: NodeId,
        by: Duration,
        is_ahead: bool,
    },
    CertificateEndsSoon {
        end: CalendarTime,
    },
    CertificateEnded {
        end: CalendarTime,
    },
    /// The host can't use the files with its certificates or passwords, and keeps the former ones.
    RenewalFailed {
        why: String,
    },
    /// Lists or streams without an expiry were evicted, so many since the alert began.
    QueueEvicted {
        keys: u64,
    },
    /// The policy is `noeviction`, so writes will be refused.
    CacheNearlyFull(CacheBound),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum ServerAlertKind {
    Released(AlertKind),
    Removed,
    OtherFounding,
    BootstrapUnsafe,
    WallClockDiffers,
    CertificateEndsSoon,
    CertificateEnded,
    RenewalFailed,
    QueueEvicted,
    CacheNearlyFull,
}

impl ServerAlert {
    /// Its kind, and the server that it is about. Two alerts with the same key are the same, whatever their numbers.
    #[must_use]
    pub fn key(&self) -> (ServerAlertKind, Option<NodeId>) {
        use ServerAlertKind as Kind;
        match self {
            Self::Released(alert) => (Kind::Released(alert.key().kind), alert.key().follower),
            Self::Removed => (Kind::Removed, None),
            Self::OtherFounding { server } => (Kind::OtherFounding, Some(*server)),
            Self::BootstrapUnsafe { server, .. } => (Kind::BootstrapUnsafe, Some(*server)),
            Self::WallClockDiffers { server, .. } => (Kind::WallClockDiffers, Some(*server)),
            Self::CertificateEndsSoon { .. } => (Kind::CertificateEndsSoon, None),
            Self::CertificateEnded { .. } => (Kind::CertificateEnded, None),
            Self::RenewalFailed { .. } => (Kind::RenewalFailed, None),
            Self::QueueEvicted { .. } => (Kind::QueueEvicted, None),
            Self::CacheNearlyFull(_) => (Kind::CacheNearlyFull, None),
        }
    }

    #[must_use]
    pub fn kind(&self) -> ServerAlertKind {
        self.key().0
    }
}

impl ServerAlertKind {
    pub fn all() -> impl Iterator<Item = ServerAlertKind> {
        let released = AlertKind::ALL.iter().copied().map(Self::Released);
        released.chain([
            Self::Removed,
            Self::OtherFounding,
            Self::BootstrapUnsafe,
            Self::WallClockDiffers,
            Self::CertificateEndsSoon,
            Self::CertificateEnded,
            Self::RenewalFailed,
            Self::QueueEvicted,
            Self::CacheNearlyFull,
        ])
    }

    fn row(self) -> (&'static str, Severity) {
        use Severity::{Critical, Warning};
        match self {
            Self::Released(kind) => (kind.name(), kind.severity()),
            Self::Removed => ("removed", Warning),
            Self::OtherFounding => ("other-founding", Critical),
            Self::BootstrapUnsafe => ("bootstrap-unsafe", Warning),
            Self::WallClockDiffers => ("wall-clock-differs", Warning),
            Self::CertificateEndsSoon => ("certificate-ends-soon", Warning),
            Self::CertificateEnded => ("certificate-ended", Critical),
            Self::RenewalFailed => ("renewal-failed", Warning),
            Self::QueueEvicted => ("queue-evicted", Warning),
            Self::CacheNearlyFull => ("cache-nearly-full", Warning),
        }
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        self.row().0
    }

    #[must_use]
    pub fn severity(self) -> Severity {
        self.row().1
    }
}
