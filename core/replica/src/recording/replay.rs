//! Repeats the records of a cluster on today's replicas, to find out whether they do the same.

use super::{Begin, Files, Record, RecordedScripts, Timed, digest};
use crate::{Effects, Replica};
use flotilla_raft::EventLevel;
use flotilla_types::NodeId;
use std::collections::BTreeMap;

/// The replicas of a recording, as far as it has been repeated.
#[derive(Debug, Default)]
pub struct Replay {
    pub replicas: BTreeMap<NodeId, Replica>,
    scripts: RecordedScripts,
}

impl Replay {
    /// Repeats the next record. Returns false if its server does something else than was recorded,
    /// and the replay must end.
    pub fn repeat(&mut self, timed: &Timed) -> bool {
        match (&timed.record, self.replicas.get_mut(&timed.node)) {
            (Record::Step(step), Some(replica)) => {
                self.scripts.add(&step.scripts);
                step.repeat(replica, &self.scripts, &mut Effects::default())
            }
            (Record::Begin(begin), _) => {
                self.scripts.add(&begin.step.scripts);
                let Some(replica) = self.rebuild(begin) else {
                    return false;
                };
                self.replicas.insert(timed.node, replica);
                true
            }
            _ => true,
        }
    }

    /// Rebuilds the replica at the beginning of a run. Returns `None` if that fails or differs.
    fn rebuild(&self, begin: &Begin) -> Option<Replica> {
        let disk = Files::unpack(&begin.files)?;
        let mut effects = Effects::default();
        let replica = begin.replica(&disk, &self.scripts, &mut effects).ok()?;
        let is_same = begin.checkpoint.is_some() || digest(&effects) == begin.step.digest;
        is_same.then(|| replica.with_event_level(EventLevel::Rare))
    }
}
