//! A server's term, role, log and cache, as one value.

use super::Replica;
use crate::telemetry::metrics::RoleKind;
use flotilla_cache::Cache;
use flotilla_raft::{Log, Membership};
use flotilla_types::{Index, NodeId, Position, Term};
use std::sync::Arc;

/// What a [`Replica`] and an [`ObservedServer`](crate::recording::ObservedServer) have in common.
#[derive(Clone, Copy, Debug)]
pub struct ServerState<'a> {
    pub id: NodeId,
    pub term: Term,
    pub role: RoleKind,
    pub leader: Option<NodeId>,
    pub membership: &'a Arc<Membership>,
    pub log: &'a Log,
    pub commit: Index,
    /// The last entry that `cache` contains.
    pub applied: Position,
    pub cache: &'a Cache,
}

impl Replica {
    #[must_use]
    pub fn state(&self) -> ServerState<'_> {
        let raft = self.raft();
        ServerState {
            id: raft.id(),
            term: raft.term(),
            role: RoleKind::of(raft.role()),
            leader: raft.leader(),
            membership: raft.membership(),
            log: raft.log(),
            commit: raft.commit(),
            applied: self.applied(),
            cache: self.cache(),
        }
    }
}
