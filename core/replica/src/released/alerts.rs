//! The alerts of release 0.2.0, and the list of release 0.3.0 that includes them. They keep the
//! released interface, and only convert from `monitoring/`, where the alerts are decided.

use crate::monitoring::NEARLY_FULL_PERCENT;
use crate::{
    Bootstrap, CacheBound, DiskUsage, HostFacts, PeerReport, QuorumCount, Replica, Severity,
    internal as open,
};
use flotilla_raft::{ClockJump, ClockRate};
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{CalendarTime, Duration, Incarnation, Index, Instant, NodeId, released};
use serde::Serialize;

released! {
    /// A problem that a person should look at, with the numbers that decided. `limit` is the
    /// configured threshold.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum Alert from open::Alert;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, strum::VariantArray)]
    pub enum AlertKind from open::AlertKind;

    /// Two alerts of a server with the same key are the same alert, whatever their numbers.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    pub struct AlertKey from open::AlertKey;
}

impl Alert {
    #[must_use]
    pub fn key(&self) -> AlertKey {
        let key = open::Alert::from(self.clone()).key();
        key.convert().expect("a released alert has a released kind")
    }
}

impl AlertKind {
    pub const ALL: &[AlertKind] = <AlertKind as strum::VariantArray>::VARIANTS;

    /// Returns the name for lists and filters: `quorum-at-risk`.
    #[must_use]
    pub fn name(self) -> &'static str {
        open::AlertKind::from(self).name()
    }

    #[must_use]
    pub fn severity(self) -> Severity {
        open::AlertKind::from(self).severity()
    }
}

/// The alerts that release 0.3.0 has added, with the names of their fields.
macro_rules! server_alerts {
    ($($alert:ident $({ $($field:ident: $type:ty),+ })? $(($inner:ident: $inner_type:ty))?,)+) => {
        /// An alert that [`Monitor`] raises.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum ServerAlert {
            Released(Alert),
            $($alert $({ $($field: $type),+ })? $(($inner_type))?,)+
        }

        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum ServerAlertKind {
            Released(AlertKind),
            $($alert,)+
        }

        impl Convert<ServerAlert> for open::Alert {
            fn convert(self) -> Option<ServerAlert> {
                match self {
                    $(Self::$alert $({ $($field),+ })? $(($inner))? => Some(ServerAlert::$alert $({ $($field),+ })? $(($inner))?),)+
                    other => other.convert().map(ServerAlert::Released),
                }
            }
        }

        impl ServerAlert {
            /// Its kind, and the server that it is about. Two alerts with the same key are the
            /// same, whatever their numbers.
            #[must_use]
            pub fn key(&self) -> (ServerAlertKind, Option<NodeId>) {
                match self.clone() {
                    Self::Released(alert) => (ServerAlertKind::Released(alert.key().kind), alert.key().follower),
                    $(Self::$alert $({ $($field),+ })? $(($inner))? => {
                        (ServerAlertKind::$alert, open::Alert::$alert $({ $($field),+ })? $(($inner))?.key().follower)
                    })+
                }
            }
        }

        impl ServerAlertKind {
            pub fn all() -> impl Iterator<Item = ServerAlertKind> {
                AlertKind::ALL.iter().copied().map(Self::Released).chain([$(Self::$alert),+])
            }

            fn to_open(self) -> open::AlertKind {
                match self {
                    Self::Released(kind) => kind.into(),
                    $(Self::$alert => open::AlertKind::$alert,)+
                }
            }
        }
    };
}

server_alerts! {
    Removed,
    OtherFounding { server: NodeId },
    BootstrapUnsafe { server: NodeId, unlisted: Vec<NodeId> },
    WallClockDiffers { server: NodeId, by: Duration, is_ahead: bool },
    CertificateEndsSoon { end: CalendarTime },
    CertificateEnded { end: CalendarTime },
    RenewalFailed { why: String },
    QueueEvicted { keys: u64 },
    CacheNearlyFull(bound: CacheBound),
}

impl ServerAlert {
    #[must_use]
    pub fn kind(&self) -> ServerAlertKind {
        self.key().0
    }
}

impl ServerAlertKind {
    #[must_use]
    pub fn name(self) -> &'static str {
        self.to_open().name()
    }

    #[must_use]
    pub fn severity(self) -> Severity {
        self.to_open().severity()
    }
}

impl Replica {
    /// All alerts at `now` by this server's clock. Empty after it has stopped. Only the host knows
    /// how full the disk is. [`Monitor`] has further alerts, and fewer false ones.
    #[must_use]
    pub fn alerts(&self, now: Instant, disk: Option<DiskUsage>) -> Vec<Alert> {
        convert_all(self.present_alerts(now, disk))
    }
}

impl Bootstrap {
    /// Returns an alert if a server that may bootstrap lists only `listed` servers, and so lacks
    /// some members.
    #[must_use]
    pub fn alert(server: NodeId, listed: u32, members: &[NodeId]) -> Option<ServerAlert> {
        Bootstrap::unsafe_list_alert(server, listed, members)?.convert()
    }
}

/// Decides which alerts a server has. A host has one for each run of its server.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    open: open::Monitor,
    raised: Vec<ServerAlert>,
}

impl Monitor {
    pub const CERTIFICATE_NOTICE: Duration = open::Monitor::CERTIFICATE_NOTICE;
    /// How long the alert lasts after the last eviction of a queue.
    pub const EVICTION_NOTICE: Duration = open::Monitor::EVICTION_NOTICE;
    /// How full a cache that evicts nothing must be for an alert. The alert ends 5 points lower.
    pub const NEARLY_FULL_PERCENT: u64 = NEARLY_FULL_PERCENT;

    /// Begins to watch a replica. `now` is after [`Replica::start`], which can take minutes.
    #[must_use]
    pub fn new(replica: &Replica, now: Instant) -> Monitor {
        let open = open::Monitor::new(replica, now);
        let raised = Vec::new();
        Monitor { open, raised }
    }

    /// Notes that the host has a new connection to this server, which may have restarted.
    pub fn on_connected(&mut self, node: NodeId, now: Instant) {
        self.open.on_connected(node, now);
    }

    pub fn on_report(&mut self, from: NodeId, report: &PeerReport, now: Instant) {
        self.open.on_report(from, report, now);
    }

    /// Returns the alerts as of the last update.
    #[must_use]
    pub fn alerts(&self) -> &[ServerAlert] {
        &self.raised
    }

    /// Works out the alerts anew. The host calls this after each [`PeerReport::PAUSE`].
    pub fn update(&mut self, replica: &Replica, now: Instant, host: &HostFacts) {
        self.open.update(replica, now, host);
        self.raised = convert_all(self.open.alerts().iter().cloned());
    }

    #[must_use]
    pub fn certificate_alert(end: CalendarTime, now: CalendarTime) -> Option<ServerAlert> {
        open::Monitor::certificate_alert(end, now)?.convert()
    }

    /// Returns [`Replica::alerts`], corrected for starts and pauses.
    pub fn released_alerts(
        &mut self,
        replica: &Replica,
        now: Instant,
        disk: Option<DiskUsage>,
    ) -> Vec<Alert> {
        convert_all(self.open.replica_alerts(replica, now, disk))
    }
}
