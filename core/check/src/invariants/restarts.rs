//! Checks what a server must have when it starts again.

use super::{Checker, Committed, Failures};
use crate::invariant_list::Check;
use flotilla_sim::World;
use flotilla_types::{Index, NodeId};

impl Checker {
    /// Learns the past of a run that starts from given logs. Their safe entries, which no future
    /// leader can overwrite, count as committed, and the server's entries are compared like those
    /// that it has appended.
    fn on_given_log(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(table) = world.given_logs() else {
            return;
        };
        for (term, index) in table.safe_entries().into_iter().zip(1..) {
            let committed_in = table.term;
            self.facts(Index(index)).committed = Some(Committed { term, committed_in });
        }
        let row = table.rows.get(node.0 as usize - 1);
        let last = Index(row.map_or(0, |row| row.terms.len() as u64));
        self.on_appended(world, node, Index(1), last, failures);
    }

    /// Checks the state with which a server starts. Comparing its applied and commit indexes once
    /// is enough, because from then on it applies entries in order.
    pub(super) fn on_started(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        self.on_given_log(world, node, failures);
        self.compare_caches(world, node, failures);
        self.compare_members(world, node, failures);
        self.leases.on_noticed(node);

        let stored = self.stored.on_started(world, node);
        if let Some(result) = stored
            && !self.corrupted.contains(&node)
        {
            self.count(Check::AcknowledgedSurvives);
            let failure = |seen| (Check::AcknowledgedSurvives, vec![node], seen);
            failures.extend(result.err().map(failure));
        }

        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let applied = replica.applied().index;
        let commit = replica.raft().commit();
        if applied > Index::ZERO {
            self.count(Check::AppliedIsCommitted);
        }
        if applied > commit {
            let seen = format!(
                "{node} starts with a state that has applied index {applied}, but it knows only of commits up \
                 to {commit}: it will skip the entries in between"
            );
            failures.push((Check::AppliedIsCommitted, vec![node], seen));
        }
    }
}
