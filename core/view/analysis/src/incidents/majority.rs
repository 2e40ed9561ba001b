//! Decides whether any server could still reach a majority during a fault.

use flotilla_raft::Membership;
use flotilla_sim::Sites;
use flotilla_types::NodeId;
use std::sync::Arc;

/// The cluster at the moment at which a fault is found.
#[derive(Clone, Debug, Default)]
pub(super) struct Cluster {
    pub members: Arc<Membership>,
    /// The voters that take no part.
    pub out: Vec<NodeId>,
    /// The cut links, each from one server to another.
    pub cuts: Vec<(NodeId, NodeId)>,
    pub sites: Sites,
}

impl Cluster {
    /// Tells whether no server reaches a majority if `also_out` take no part either.
    pub fn lacks_majority(&self, also_out: &[NodeId]) -> bool {
        let works = |node: &NodeId| !self.out.contains(node) && !also_out.contains(node);
        let is_cut =
            |one, other| self.cuts.contains(&(one, other)) || self.cuts.contains(&(other, one));
        let voters = self.members.all_voters();
        let quorum = self.members.quorum();
        let could_lead = |leader| quorum.is_quorum(|node| works(&node) && !is_cut(leader, node));
        !voters.is_empty() && !voters.into_iter().filter(works).any(could_lead)
    }

    /// Tells whether there is a majority, but none without these servers.
    pub fn needs(&self, servers: &[NodeId]) -> bool {
        self.lacks_majority(servers) && !self.lacks_majority(&[])
    }
}

#[cfg(test)]
mod tests {
    use crate::incidents::Summary;
    use crate::incidents::faults::Kind;
    use flotilla_raft::Membership;
    use flotilla_sim::{Address, Node, World};
    use flotilla_sim::{FaultyRun, RunMode};
    use flotilla_types::{Mutants, NodeId};

    /// Counts a majority naively, from the simulator's servers and links.
    fn has_majority(world: &World, members: &Membership, works: impl Fn(&Node) -> bool) -> bool {
        let runs = |id: NodeId| {
            let node = world.node(id);
            let queue = node.input_queue();
            let is_paused = queue.is_paused() && !queue.is_paused_by_throttle();
            node.replica().is_some() && !is_paused && works(node)
        };
        let passes = |from, to| {
            !world
                .network()
                .is_cut(Address::Node(from), Address::Node(to))
        };
        members.voters.iter().chain(&members.outgoing).any(|&one| {
            runs(one)
                && [&members.voters, &members.outgoing].iter().all(|side| {
                    let reached = side
                        .iter()
                        .filter(|&&voter| runs(voter) && passes(one, voter) && passes(voter, one));
                    side.is_empty() || 2 * reached.count() > side.len()
                })
        })
    }

    #[test]
    fn a_summary_says_that_no_majority_was_left_exactly_if_the_simulator_has_none() {
        let is_well = |node: &Node| {
            let disk = node.device();
            !disk.hangs()
                && disk.slowness() == 1
                && node
                    .replica()
                    .is_some_and(|replica| !replica.is_shutting_down())
        };

        let mut cards = [0, 0];
        for (mode, seed) in [RunMode::Storm, RunMode::Orders, RunMode::FlakyNetwork]
            .into_iter()
            .flat_map(|mode| (0..8).map(move |seed| (mode, seed)))
        {
            let mut run = FaultyRun::new(mode, seed, Mutants::default());
            let mut summary = Summary::default();
            let mut members = None;
            let mut truth = Vec::new();
            while let Some(step) = run
                .step()
                .filter(|step| step.number < 15_000 && step.time < run.ends())
            {
                let world = run.world();
                summary.observe(world, &step);
                if let Some(leader) = world.leader().and_then(|id| world.node(id).replica())
                    && members
                        .as_ref()
                        .is_none_or(|(term, _)| *term <= leader.term())
                {
                    members = Some((leader.term(), leader.raft().membership().clone()));
                }
                if let Some((_, members)) = &members {
                    truth.push((
                        step.time,
                        has_majority(world, members, is_well),
                        has_majority(world, members, |_| true),
                    ));
                }
            }

            summary.view(run.world(), summary.now, Vec::new());
            for incident in summary
                .incidents
                .iter()
                .flat_map(|incident| incident.occurrences())
            {
                let fault = &incident.fault;
                let then = Vec::from_iter(truth.iter().filter(|(time, ..)| *time == fault.from));
                // A hanging disk is found later than it begins.
                if !fault.kind.is_outage() || fault.kind == Kind::HungDisk || then.is_empty() {
                    continue;
                }
                // The samples are taken between steps, so they can miss an outage of no duration.
                if fault.until == Some(fault.from) {
                    continue;
                }
                let says_none = summary
                    .leadership(incident)
                    .contains("No majority was left");
                let is_true = then
                    .iter()
                    .any(|(_, surely, perhaps)| if says_none { !surely } else { *perhaps });
                assert!(is_true, "{mode:?} {seed}: {says_none}, {fault:?}");
                cards[usize::from(says_none)] += 1;
            }
        }

        assert!(cards.iter().all(|count| *count >= 10), "{cards:?}");
    }
}
