//! Remembers whose clock was set. Such a server can't know how long it has waited until it notices,
//! and it may never notice a small change.

use flotilla_replica::Event;
use flotilla_sim::{Place, SimEventKind, Step};
use flotilla_types::{NodeId, SmallSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct ClockJumps {
    set: SmallSet<NodeId>,
}

impl ClockJumps {
    pub(crate) fn observe(&mut self, step: &Step) {
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::ClockSet { .. }) => {
                    self.set.insert(node);
                }
                (
                    Place::Node(node),
                    SimEventKind::Replica(
                        Event::Started { .. }
                        | Event::Raft(flotilla_raft::Event::ClockJumped { .. }),
                    ),
                ) => {
                    self.set.remove(&node);
                }
                _ => {}
            }
        }
    }

    /// Whether the times that the server has measured mean something.
    pub(super) fn is_trusted(&self, node: NodeId) -> bool {
        !self.set.contains(&node)
    }
}

#[cfg(test)]
mod tests {
    use super::ClockJumps;
    use flotilla_sim::{Action, Scenario, TimedAction, World};
    use flotilla_types::{Duration, Instant, NodeId};
    use std::sync::Arc;

    #[test]
    fn a_server_knows_the_time_again_once_it_notices_that_its_clock_was_set() {
        let node = NodeId(1);
        let at = Instant(1_000_000);
        let action = Action::JumpClock {
            node,
            forward: Some(Duration::secs(5)),
            back: None,
        };
        let mut scenario = Scenario::new("jump", 1, 3);
        scenario.end = Instant(2_000_000);
        scenario.actions = vec![TimedAction { at, action }];
        let mut world = World::new(Arc::new(scenario));
        let mut clocks = ClockJumps::default();

        let mut unknown = 0;
        while let Some(step) = world.step().filter(|step| step.time.0 < 2_000_000) {
            clocks.observe(&step);
            unknown += u64::from(!clocks.is_trusted(node));
            assert!(clocks.is_trusted(NodeId(2)));
        }

        assert!(unknown > 0 && clocks.is_trusted(node), "{unknown}");
    }
}
