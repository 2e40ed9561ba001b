//! Checks that a linearizable read sees everything that any server had committed before it began.
//! That is more than its client can know, and shows an outdated server before a write is answered
//! (dissertation, section 6.4: the read index is the commit index of a leader that still leads).

use crate::invariants::read_at;
use flotilla_replica::ClientId;
use flotilla_sim::{ClientEvent, Place, SimEventKind, Step, World};
use flotilla_types::{Index, Instant, SmallMap};

#[derive(Clone, Debug, Default)]
pub(crate) struct Reads {
    /// What was committed when each open operation began.
    began: SmallMap<(ClientId, Instant), Index>,
    /// The number of reads that were compared with that.
    pub(crate) compared: u64,
}

impl Reads {
    /// Returns which read is outdated.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut outdated = None;
        for event in &step.events {
            let (Place::Client(client), SimEventKind::Client(client_event)) =
                (event.place, &event.kind)
            else {
                continue;
            };

            match client_event {
                ClientEvent::Invoked(_) => {
                    let running = world.nodes().iter().filter_map(|node| node.replica());
                    let newest = running.map(|replica| replica.raft().commit()).max();
                    let newest = newest.unwrap_or(Index::ZERO);
                    self.began
                        .get_or_insert_with((client, step.time), || newest);
                }
                ClientEvent::Answered(answered) => {
                    let began = self.began.remove(&(client, answered.invoked_at));
                    let indexes = read_at(answered).zip(began);
                    self.compared += u64::from(indexes.is_some());
                    if let Some((index, committed)) = indexes
                        && committed > index
                    {
                        let operation = &answered.operation;
                        outdated = Some(format!(
                            "{client} gets the answer to \"{operation}\" as of index {index}, and \
                             {committed} was committed before it asked"
                        ));
                    }
                }
                _ => {}
            }
        }
        outdated
    }
}

#[cfg(test)]
mod tests {
    use super::Reads;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Index, Instant, with_header};
    use std::sync::Arc;

    const READS: &str = with_header!(
        "name = \"reads\"
        end = \"3s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" },
            { at = \"1s\", do = \"read\", client = 2, keys = 5, prefix = \"k\" },
        ]
        clients = { count = 2 }"
    );

    /// Which read is outdated if so many more entries were committed before each.
    fn observe(more: u64) -> Option<String> {
        let scenario = Scenario::parse(READS).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut reads = Reads::default();
        while let Some(step) = world.step().filter(|step| step.time < Instant(3_000_000)) {
            let outdated = reads.observe(&world, &step);
            if outdated.is_some() {
                return outdated;
            }
            for began in reads.began.values_mut() {
                *began = Index(began.0 + more);
            }
        }
        None
    }

    #[test]
    fn a_read_must_see_what_was_committed() {
        assert_eq!(observe(0), None);
        let outdated = observe(100).expect("no state is so new");
        assert!(outdated.starts_with("c2 gets the answer"), "{outdated}");
    }
}
