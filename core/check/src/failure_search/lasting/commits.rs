//! Checks that, from feature level 3 on, a server stores its commit index once that has not changed
//! for a second. After a power cut, it protects only the entries that its disk marks as committed.

use super::health::{Health, times};
use crate::failure_search::disks::recovered;
use flotilla_sim::{Survivors, World};
use flotilla_types::{Duration, Index, Instant, Level, NodeId, SmallMap};

const STORED_WITHIN: Duration = Duration::secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Commits(SmallMap<NodeId, Known>);

#[derive(Clone, Debug, Default)]
struct Known {
    commit: Index,
    /// Since when the server has had this commit index. `None` once its disk has been checked.
    since: Option<Instant>,
    /// The disk's longest sync since then.
    sync: Duration,
}

impl Commits {
    /// Reports a server whose disk lacks its commit index for too long.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        health.well.iter().find_map(|(id, well_since)| {
            let node = world.node(*id);
            let replica = node.replica().filter(|it| it.level() >= Level::THREE)?;
            let (commit, known) = (replica.raft().commit(), self.0.get_or_default(*id));
            if known.commit != commit {
                *known = Known { commit, since: Some(world.now()), sync: Duration::ZERO };
            }
            // Another write may be in progress, with several syncs, so allow the time of four.
            known.sync = known.sync.max(health.longest_sync(*id));
let allowed = STORED_WITHIN + times(4, known.sync);
            let since = known.since.take_if(|since| (*since).max(*well_since).max(health.acted_at) + allowed < world.now())?;
            let mut disk = node.device().disk().clone();
            disk.crash(&Survivors::default());
            let stored = recovered(&disk)?.ok()?.commit;
            (stored < commit).then(|| {
                format!("{id} has known since {since} that entry {commit} is committed, and after a power cut it knows of {stored}")
            })
        })
    }
}
