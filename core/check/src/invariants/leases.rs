//! Checks that no other leader is elected while a lease lasts, and that no lease lasts longer than
//! the promises it relies on. Lease reads rely on this.

use flotilla_sim::{SimEventKind, World};
use flotilla_types::{NodeId, SmallSet, Term};

#[derive(Clone, Debug, Default)]
pub(crate) struct Leases {
    /// Whether a clock went beyond the configured drift. Leases guarantee nothing then.
    clock_beyond_bound: bool,
    /// Servers whose clock was set, and that have not noticed it yet.
    unaware: SmallSet<NodeId>,
    /// Leaders that were reported already, with their terms.
    reported: SmallSet<(Term, NodeId)>,
}

/// A lease that a leader must not have.
#[derive(Clone, Debug)]
pub(crate) struct WrongLease {
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) seen: String,
}

impl Leases {
    /// Starts again for a new cluster on the same clocks.
    pub(super) fn for_new_cluster(self) -> Leases {
        Leases {
            reported: SmallSet::new(),
            ..self
        }
    }

    pub(crate) fn on_clock(&mut self, world: &World, node: NodeId, event: &SimEventKind) {
        if matches!(event, SimEventKind::ClockSet { .. }) {
            self.unaware.insert(node);
        }
        let bound = world.scenario().server.raft.clock_drift_ppm;
        self.clock_beyond_bound |= match event {
            SimEventKind::ClockDrifts { ppm } => ppm.unsigned_abs() > bound,
            // Before there is a leader, there is no lease.
            SimEventKind::ClockSet { .. } => world.elections() > 0,
            _ => false,
        };
    }

    /// Records that the server has noticed the jump of its clock, or has restarted.
    pub(super) fn on_noticed(&mut self, node: NodeId) {
        self.unaware.remove(&node);
    }

    /// Compares the lease of this server with the `newest` election. `None` if the server has no
    /// lease, or if the violation was reported before.
    pub(crate) fn compare(
        &mut self,
        world: &World,
        node: NodeId,
        newest: Option<(Term, NodeId)>,
    ) -> Option<Result<(), WrongLease>> {
        let server = world.node(node);
        let replica = server.replica()?;
        let raft = replica.raft();
        let now = server.clock().at(world.now());
        let until = raft.lease_until().filter(|until| now < *until)?;

        // A lease begins when a message is sent, and followers refuse to vote for only this long
        // after it.
        let promised = replica.config().raft.election_timeout_min;
        if until > now + promised && !self.unaware.contains(&node) {
            let left = until.since(now);
            let seen = format!(
                "{node} has a lease for another {left}, but no follower has promised more than {promised}"
            );
            let nodes = vec![node];
            return Some(Err(WrongLease { nodes, seen }));
        }

        if self.clock_beyond_bound {
            return None;
        }
        let lease_term = raft.term();
        let (term, successor) = newest?;
        if term <= lease_term {
            return Some(Ok(()));
        }
        let is_new = self.reported.insert((lease_term, node));
        let left = until.since(now);
        let seen = format!(
            "{node} may answer reads of term {lease_term} by its lease for another {left}, but {successor} was \
             elected in term {term}"
        );
        let nodes = vec![node, successor];
        is_new.then_some(Err(WrongLease { nodes, seen }))
    }
}
