//! Checks that a server whose cache was altered notices that soon after a result has depended on
//! it. The run's end shows that it was repaired. Its answers may be wrong meanwhile, so the other
//! checks are off from then on.

use flotilla_cache::{Apply, Command, Operation};
use flotilla_replica::Event;
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Instant, NodeId};

/// How soon the server must notice. The leader compares digests once a second, and takes a snapshot
/// before it tells the server.
const NOTICED_WITHIN: Duration = Duration::secs(5);

#[derive(Clone, Debug, Default)]
pub struct Repair {
    /// The server and the key that were altered. They stay set after the repair.
    altered: Option<(NodeId, String)>,
    /// When that server applied a read of that key.
    read_at: Option<Instant>,
    has_noticed: bool,
}

impl Repair {
    pub fn is_cache_altered(&self) -> bool {
        self.altered.is_some()
    }

    /// Returns which server notices nothing.
    pub fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        for event in &step.events {
            match (event.place, &event.kind, &self.altered) {
                (Place::Node(node), SimEventKind::StateAltered { key }, _) => {
                    self.altered = Some((node, key.clone()))
                }
                (Place::Node(node), SimEventKind::Replica(event), Some((altered, key)))
                    if node == *altered =>
                {
                    match event {
                        Event::Applied {
                            command:
                                Command::Apply(Apply {
                                    operation: Operation::Redis(command),
                                    ..
                                }),
                            ..
                        } if *command.words == ["GET", key.as_str()] => {
                            self.read_at.get_or_insert(step.time);
                        }
                        Event::Diverged { .. } => self.has_noticed = true,
                        _ => {}
                    }
                }
                _ => {}
            }
        }

        let (node, key) = self.altered.as_ref()?;
        let read_at = self.read_at?;
        if self.has_noticed || !self.is_judging(world) {
            return None;
        }
        Some(format!(
            "{node} has read its altered key {key} at {read_at}, and has not noticed that its \
             results differ"
        ))
    }

    /// Tells whether the server must have noticed by now.
    pub fn is_judging(&self, world: &World) -> bool {
        let is_due = self
            .read_at
            .is_some_and(|at| at + NOTICED_WITHIN < world.now());
        // Only a majority can tell which server is wrong.
        is_due && world.nodes().len() > 2 && world.nodes().iter().all(super::health::runs_freely)
    }
}
