//! What a server tells the others beside the messages of Raft. Its host chooses the encoding.

use flotilla_types::{Duration, Index};

/// The part of another server's report on which [`Bootstrap`](crate::Bootstrap), [`Founders`](crate::Founders) and
/// [`Readiness`](crate::Readiness) decide. The default is that of a server that bootstraps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PeerReport {
    /// Of its log.
    pub last: Index,
    pub commit: Index,
    pub leads: bool,
    /// How many servers founded its cluster.
    pub founders: u32,
}

impl PeerReport {
    /// A server reports first thing on a new connection, and then after each such pause.
    pub const PAUSE: Duration = Duration::millis(500);

    pub(super) fn has_entries(&self) -> bool {
        self.last > Index::ZERO
    }
}
