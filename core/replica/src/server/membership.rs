//! What a host asks a server when an operator changes the members.

use super::Replica;
use crate::serving::membership_request::{MemberOrder, OrderRefusal};
use crate::telemetry::impaired_voters::Impaired;
use flotilla_raft::MembershipChange;
use flotilla_types::{Instant, NodeId};

impl Replica {
    /// Returns the servers whose removal is committed.
    #[must_use]
    pub fn removed_members(&self) -> &[NodeId] {
        &self
            .shared
            .raft
            .membership_at(self.shared.raft.commit())
            .retired
    }

    /// Completes an operator's order with what the host knows. `highest_level` is what a server's
    /// release can use, if this one has a recent report from it. `impaired` is from
    /// [`Health::impaired`](crate::monitoring::Health::impaired).
    #[must_use]
    pub fn member_order(
        &self,
        add: &[NodeId],
        remove: &[NodeId],
        highest_level: impl Fn(NodeId) -> Option<u8>,
        impaired: Impaired,
    ) -> MemberOrder {
        let is_connected = |node: &NodeId| highest_level(*node).is_some();
        let is_too_old = |node: &NodeId| {
            highest_level(*node).is_some_and(|highest| highest < self.level().number())
        };
        let mut unreachable = self.shared.raft.membership().members();
        unreachable.retain(|node| !is_connected(node));

        MemberOrder {
            add: add.to_vec(),
            remove: remove.to_vec(),
            connected: add.iter().copied().filter(is_connected).collect(),
            unreachable,
            too_old: add.iter().copied().filter(is_too_old).collect(),
            impaired,
        }
    }

    /// Checks an order, and returns the change to pass to
    /// [`OperatorCommand::ChangeMembership`](crate::OperatorCommand::ChangeMembership), which Raft
    /// may still refuse.
    ///
    /// # Errors
    /// Why the change would be wrong.
    pub fn plan_change(
        &self,
        now: Instant,
        order: &MemberOrder,
    ) -> Result<MembershipChange, OrderRefusal> {
        order.plan(&self.shared, now)
    }
}
