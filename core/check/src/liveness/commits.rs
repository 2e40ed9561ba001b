//! Checks that a server stores its commit index once that has not changed for a second. After a
//! power cut, it protects only the entries that its disk marks as committed.

use super::health::{Health, times};
use crate::slow_invariants::recoverability::recovered;
use flotilla_sim::{Survivors, World};
use flotilla_types::{Duration, Index, Instant, Level, NodeId, SmallMap};

const STORED_WITHIN: Duration = Duration::secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Commits(SmallMap<NodeId, CommitTimer>);

#[derive(Clone, Debug, Default)]
struct CommitTimer {
    /// The server's run. After a restart, it may learn the same commit index again.
    run: u64,
    commit: Index,
    /// Since when the server has had this commit index. `None` once its disk has been checked.
    since: Option<Instant>,
    /// The disk's longest sync since then.
    sync: Duration,
}

impl Commits {
    /// Reports a server whose disk lacks its commit index for too long.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        let mut well = health.well.keys();
        well.find_map(|id| self.look_at(world, health, *id))
    }

    fn look_at(&mut self, world: &World, health: &Health, id: NodeId) -> Option<String> {
        let node = world.node(id);
        let replica = node
            .replica()
            .filter(|replica| replica.level() >= Level::OLDEST)?;
        let commit = replica.raft().commit();
        let run = node.runs();
        let timer = self.0.get_or_default(id);
        if timer.commit != commit || timer.run != run {
            *timer = CommitTimer {
                run,
                commit,
                since: Some(world.now()),
                sync: Duration::ZERO,
            };
        }

        timer.sync = timer.sync.max(health.longest_sync(id));
        let since = timer.since?;
        if world.now() <= timer.due_at(since.max(*health.well.get(&id)?), health) {
            return None;
        }
        timer.since = None;

        let mut disk = node.device().disk().clone();
        disk.crash(&Survivors::default());
        let stored = recovered(&disk)?.ok()?.commit;
        if stored < commit {
            return Some(format!(
                "{id} has known since {since} that entry {commit} is committed, and \
                 after a power cut it knows of {stored}"
            ));
        }
        None
    }

    pub(super) fn is_judging(&self, now: Instant, health: &Health) -> bool {
        health.well.iter().any(|(id, well_since)| {
            let timer = self.0.get(id);
            timer.is_some_and(|timer| now > timer.due_at(*well_since, health))
        })
    }
}

impl CommitTimer {
    /// Returns when the index must be on disk, if the server could store it `since` then. Another
    /// write may be in progress, with several syncs, so this allows the time of four.
    fn due_at(&self, since: Instant, health: &Health) -> Instant {
        since.max(health.acted_at) + STORED_WITHIN + times(4, self.sync)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flotilla_sim::Scenario;
    use flotilla_types::with_header;

    /// A wiped server is not looked at until it knows the feature level again. Over a slow link,
    /// that takes longer than `STORED_WITHIN`, and it then has the same commit index as before.
    #[test]
    fn the_timer_restarts_after_a_wipe_although_the_commit_index_stays() {
        let text = with_header!(
            "name = 'n'\nend = '9s'\nnodes = 3\nactions = [
            { at = '700ms', do = 'transfer_leadership', to = 1 },
            { at = '1100ms', do = 'crash', node = 3 },
            { at = '1150ms', do = 'wipe_disk', node = 3 },
            { at = '1150ms', do = 'set_link', from = 1, to = 3, latency = '600ms' },
            { at = '1200ms', do = 'restart', node = 3 }]"
        );
        let mut world = World::new(Scenario::parse(text).expect("well-formed").into());
        let mut health = Health::default();
        let mut commits = Commits::default();

        let mut timers = SmallMap::new();
        while world.now() < Instant(6_000_000) && timers.len() < 2 {
            let step = world.step().expect("timers never end");
            health.observe(&world, &step);
            health.look(&world);
            assert_eq!(commits.look(&world, &health), None);
            if let Some(timer) = commits.0.get(&NodeId(3)) {
                timers.insert(timer.run, timer.clone());
            }
        }

        let [before, after] = Vec::from_iter(timers.values())[..] else {
            panic!("each run of n3 has a timer: {timers:?}");
        };
        assert_eq!(before.commit, after.commit);
        assert_eq!(after.since, Some(world.now()));
    }
}
