//! Sets election timers by hand, to show why Raft randomizes them: all at one moment, so that votes
//! split, or evenly spread, so that they don't.

use super::node::Node;
use super::step::{ActionRefusal, Place, SimEventKind};
use super::world::World;
use flotilla_types::{Duration, Instant, NodeId};

/// In simulated time.
struct RunningTimer {
    node: NodeId,
    set_at: Instant,
    fires_at: Instant,
}

impl World {
    /// Sets all timers to the latest of them, so none becomes shorter.
    pub(super) fn align_timers(&mut self) {
        let running = self.running_timers();
        let last = running.iter().map(|timer| timer.fires_at).max();
        let at = last.unwrap_or_default();
        self.set_timers(running.iter().map(|timer| (timer.node, at)).collect());
    }

    /// Keeps the order of the timers, at equal distances over the range of election timeouts. The
    /// range starts when the newest timer was set, so no timeout is too short.
    pub(super) fn spread_timers(&mut self) {
        let mut running = self.running_timers();
        running.sort_by_key(|timer| (timer.fires_at, timer.node));
        let raft = &self.current_scenario().server.raft;
        let (min, max) = (raft.election_timeout_min, raft.election_timeout_max);
        let newest = running.iter().map(|timer| timer.set_at).max();
        let first = newest.unwrap_or_default() + min;
        let gap = (max.0 - min.0) / running.len().saturating_sub(1).max(1) as u64;
        let timers = running.iter().zip(0..);
        let timers = timers.map(|(timer, place)| (timer.node, first + Duration(gap * place)));
        self.set_timers(timers.collect());
    }

    fn running_timers(&self) -> Vec<RunningTimer> {
        self.nodes.iter().filter_map(running).collect()
    }

    fn set_timers(&mut self, timers: Vec<(NodeId, Instant)>) {
        if timers.is_empty() {
            return self.refuse(ActionRefusal::NoTimers);
        }
        for (id, at) in &timers {
            self.node_mut(*id).set_election_timer(*at);
        }
        self.record(Place::World, SimEventKind::TimersSet { timers });
    }
}

fn running(node: &Node) -> Option<RunningTimer> {
    let timer = node.replica()?.raft().election_timer()?;
    Some(RunningTimer {
        node: node.id(),
        set_at: node.clock().when(timer.set_at),
        fires_at: node.clock().when(timer.fires_at),
    })
}
