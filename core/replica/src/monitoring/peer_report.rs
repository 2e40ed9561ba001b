//! What a server tells the others beside the messages of Raft. Its host chooses the encoding.

use crate::io::REPORT_LIFE;
use crate::server::Replica;
use flotilla_raft::{ReportedEntry, Standing};
use flotilla_types::{ClusterId, Duration, Index};

/// The part of another server's report on which [`Bootstrap`](crate::Bootstrap),
/// [`Founders`](crate::Founders), [`Readiness`](crate::Readiness) and
/// [`Monitor`](crate::monitoring::Monitor) decide. The default is that of a server that bootstraps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PeerReport {
    /// The last index of its log.
    pub last: Index,
    pub commit: Index,
    pub leads: bool,
    /// How many servers founded its cluster.
    pub founders: u32,
    /// See [`Replica::founding`].
    pub founding: Option<ClusterId>,
    /// How many servers its settings list, if they let it found a cluster.
    pub bootstraps_with: Option<u32>,
    /// Whether the server that gets this report is among its [`Replica::removed_members`].
    pub has_removed_receiver: bool,
    /// Whether its own log makes it a voter whose vote is not on hold.
    pub has_vote: bool,
    /// Whether it is a voter that may have lost data. A learner, or a server that is still
    /// bootstrapping, has neither this nor `has_vote`.
    pub is_vote_on_hold: bool,
    /// See [`Raft::lacked_commit`](flotilla_raft::Raft::lacked_commit).
    pub lacked_commit: Option<ReportedEntry>,
}

impl PeerReport {
    /// The pause between two reports. A server also reports first thing on a new connection.
    pub const PAUSE: Duration = Duration::millis(500);
    /// How long a report is valid. A server whose latest report is older counts as unreachable.
    pub const LIFE: Duration = REPORT_LIFE;

    /// Returns what a replica reports to all servers, without the facts that only its host has.
    #[must_use]
    pub fn of(replica: &Replica) -> PeerReport {
        let raft = replica.raft();
        PeerReport {
            last: raft.log().last().index,
            commit: raft.commit(),
            leads: raft.leader() == Some(replica.id()),
            founding: replica.founding(),
            has_vote: raft.standing() == Standing::Voter,
            is_vote_on_hold: raft.is_vote_on_hold(),
            lacked_commit: raft.lacked_commit(),
            ..PeerReport::default()
        }
    }

    /// Tells whether the sender's cluster was founded apart from that of `own`. If so, its entries
    /// and members say nothing about those of `own`.
    #[must_use]
    pub fn has_other_founding(&self, own: &Replica) -> bool {
        let both = self.founding.zip(own.founding());
        both.is_some_and(|(theirs, own)| theirs != own)
    }

    pub(crate) fn has_entries(&self) -> bool {
        self.last > Index::ZERO
    }
}
