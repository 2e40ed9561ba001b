//! Draws the settings that each server has for itself, so that a cluster runs with a mixture.

use super::faults::Fault;
use super::{generator, pick, random_subset};
use crate::scenario::{Action, Scenario, TimedAction};
use crate::{Node, World};
use flotilla_types::{Instant, NodeId, Rng};

/// Which of a server's own settings a run varies.
#[derive(Clone, Copy, Debug)]
pub(super) enum Mixture {
    /// A chosen few, with timeouts up to four times apart.
    Few,
    /// All that are declared.
    All(generator::Spread),
}

impl Mixture {
    /// Gives each server its own settings for its first start.
    pub(super) fn at_start(self, scenario: &mut Scenario, rng: &mut Rng) {
        let servers = (1..=scenario.nodes).map(NodeId);
        let edits = Vec::from_iter(servers.flat_map(|node| self.edits(scenario, node, rng)));
        let timed = |action| TimedAction {
            at: Instant::ZERO,
            action,
        };
        scenario.actions.splice(0..0, edits.into_iter().map(timed));
    }

    /// Restarts a running server with other settings. Half of the time it is back at once, while
    /// its leader still counts on its earlier run.
    pub(super) fn reconfigure(self, world: &World, rng: &mut Rng) -> Option<Fault> {
        let running = world.nodes().iter().filter(|node| node.replica().is_some());
        let node = pick(rng, &Vec::from_iter(running.map(Node::id)))?;

        let mut actions = self.edits(world.scenario(), node, rng);
        actions.push(Action::crash(node));
        let mut undo = vec![Action::Restart { node }];
        if rng.chance(500_000) {
            actions.append(&mut undo);
        }
        Some(Fault { actions, undo })
    }

    fn edits(self, scenario: &Scenario, node: NodeId, rng: &mut Rng) -> Vec<Action> {
        let values = match self {
            Mixture::Few => few_values(scenario, rng),
            Mixture::All(spread) => spread.values(&scenario.server, rng),
        };
        let edit = |(name, value)| Action::EditSetting { node, name, value };
        values.into_iter().map(edit).collect()
    }
}

/// Draws new values for about half of a server's settings.
fn few_values(scenario: &Scenario, rng: &mut Rng) -> Vec<(String, String)> {
    let mut values = vec![
        ("raft.append_entries", number(4 << rng.below(7))),
        ("raft.apply_bytes", number(64 << rng.below(12))),
        ("raft.trailing_entries", number(rng.below(12))),
        ("raft.snapshot_chunk_bytes", number(256 << rng.below(9))),
        ("raft.break_ties", switch(500_000, rng)),
        ("snapshot.entries", number(rng.between(3, 60))),
        ("storage.segment_bytes", number(rng.between(1_000, 8_000))),
        ("digest.keys_waiting", number(2 << rng.below(6))),
    ];

    // No value is below the scenario's, to which the nemesis fits the network and the clocks.
    let raft = &scenario.server.raft;
    let timeout = raft.election_timeout_min.times(1 << rng.below(3));
    let drift = raft.clock_drift_ppm + rng.below(3) * 50_000;
    let jump = raft.clock_jump_bound.times(rng.between(1, 3));
    values.extend([
        ("raft.election_timeout", timeout.to_string()),
        ("raft.clock_drift_ppm", number(drift)),
        ("raft.clock_jump_bound", jump.to_string()),
        ("raft.check_quorum", switch(750_000, rng)),
        ("raft.pre_vote", switch(600_000, rng)),
    ]);

    let values = values.into_iter().map(|(name, value)| (name.into(), value));
    random_subset(values, 600_000, rng)
}

fn number(value: u64) -> String {
    value.to_string()
}

/// Draws `true` with a probability of `ppm` millionths.
fn switch(ppm: u32, rng: &mut Rng) -> String {
    rng.chance(ppm).to_string()
}
