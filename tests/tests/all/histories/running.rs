//! Starts all servers after each restore, and checks what they serve, store and keep.

use super::restore::{
    END, Keys, RESTORED_AT, Restore, SERVERS, Start, Stop, all_keys, applied_keys, committed_keys,
    histories, history, rescued_keys,
};
use flotilla_core::raft::Event as RaftEvent;
use flotilla_core::replica::{Comparison, Event, Replica, Side};
use flotilla_core::sim::{Place, Scenario, SimEventKind, World};
use flotilla_core::storage::Disk as _;
use flotilla_core::types::{Fingerprint, NodeId, Position};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

macro_rules! require {
    ($holds:expr, $($otherwise:tt)+) => {
        if !$holds {
            return Err(format!($($otherwise)+));
        }
    };
}

/// Follows one run. No key is overwritten or deleted, so a history only ever gains keys.
#[derive(Default)]
struct Observer {
    /// Hashes of all pairs of neighboring entries that a leader's log has had.
    neighbors: BTreeSet<u64>,
    /// The hashes of entries whose predecessor a leader's snapshot had already replaced.
    after_snapshot: BTreeSet<u64>,
    last_entries: BTreeMap<NodeId, Position>,
    /// The keys that each disk has recorded as committed.
    committed: BTreeMap<NodeId, Keys>,
    /// The last entry and the snapshots of each server that has stopped and not followed since.
    left_behind: BTreeMap<NodeId, (Position, Vec<String>)>,
    stops: u32,
    replacements: u32,
}

fn leads(replica: &Replica) -> bool {
    replica.raft().leader() == Some(replica.id())
}

fn running(world: &World) -> impl Iterator<Item = &Replica> {
    world.nodes().iter().filter_map(|node| node.replica())
}

impl Observer {
    /// A log that mixes two histories has neighbors that no leader had.
    fn check_log(&mut self, replica: &Replica) -> Result<(), String> {
        let log = replica.raft().log();
        if self.last_entries.insert(replica.id(), log.last()) == Some(log.last()) {
            return Ok(());
        }

        let entries = Vec::from_iter(log.range(log.base().index, log.last().index));
        let mut pairs = entries.windows(2);
        if leads(replica) {
            self.neighbors
                .extend(pairs.map(|pair| Fingerprint::of(&pair)));
            self.after_snapshot
                .extend(entries.first().map(Fingerprint::of));
        } else {
            self.left_behind
                .retain(|node, (last, _)| *node != replica.id() || *last == log.last());
            let is_whole = pairs.all(|pair| {
                self.neighbors.contains(&Fingerprint::of(&pair))
                    || self.after_snapshot.contains(&Fingerprint::of(&pair[1]))
            });
            require!(is_whole, "{} mixes two histories", replica.id());
        }
        Ok(())
    }

    fn check_read(world: &World, node: NodeId) -> Result<(), String> {
        let reader = world.node(node).replica().expect("it has just answered");
        let leader = running(world).find(|it| leads(it) && it.term() == reader.term());
        let is_known = |leader: &Replica| applied_keys(reader).is_subset(&all_keys(leader.clone()));
        require!(
            leader.is_none_or(is_known),
            "{node} answers from keys that its leader lacks"
        );
        Ok(())
    }

    fn check_stop(&mut self, world: &World, node: NodeId) -> Result<(), String> {
        self.stops += 1;
        let own = history(world, node).expect("it has committed entries");
        let others = SERVERS.into_iter().filter(|other| *other != node);
        let is_contradicted = others
            .filter_map(|other| history(world, other))
            .any(|other| {
                let is_short =
                    world.leader() == Some(other.identity.node) && other.last.index < own.commit;
                is_short
                    || Comparison::of(&[own.clone(), other])
                        .fork
                        .is_some_and(|fork| *fork.start() <= own.commit)
            });
        require!(is_contradicted, "{node} stops without a reason");

        let files = world.node(node).device().disk().list().into_iter();
        let snapshots = files
            .map(|file| file.name)
            .filter(|name| name.contains(".snap"));
        let state = (own.last, Vec::from_iter(snapshots));
        let before = self.left_behind.insert(node, state.clone());
        require!(
            before.is_none_or(|before| before == state),
            "{node} changes its files by restarting"
        );
        self.note_committed(world, node)
    }

    fn note_committed(&mut self, world: &World, node: NodeId) -> Result<(), String> {
        let keys = history(world, node).map(|disk| committed_keys(world, &disk));
        let keys = keys.unwrap_or_default();
        let before = self
            .committed
            .insert(node, keys.clone())
            .unwrap_or_default();
        require!(
            keys.is_superset(&before),
            "{node} has lost committed keys of {before:?}"
        );
        Ok(())
    }

    /// The servers that still run share one side, and those that have stopped are not on it.
    fn check_sides(world: &World) -> Result<(), String> {
        let disks = histories(world);
        let sides = Comparison::of(&disks).sides;
        for side in &sides {
            let rescued = rescued_keys(world, &disks[side.most_complete]);
            let mut members = side
                .disks
                .iter()
                .map(|disk| committed_keys(world, &disks[*disk]));
            require!(
                members.all(|keys| keys.is_subset(&rescued)),
                "a rescue keeps only {rescued:?}"
            );
        }

        let Some(leader) = world.leader() else {
            return Ok(());
        };
        let follows = |node: NodeId| world.node(node).replica().is_some();
        // A leader's log may also be a prefix of the stopped server's. Then there is one side.
        let needs_rescue =
            |side: &Side| !side.can_restart && !follows(disks[side.most_complete].identity.node);
        let is_right = matches!(&sides[..], [side] if needs_rescue(side))
            || sides.iter().any(|side| {
                let servers = side.disks.iter().map(|disk| disks[*disk].identity.node);
                servers.eq(SERVERS.into_iter().filter(|node| follows(*node)))
            });
        require!(
            is_right,
            "no side has exactly the servers that follow {leader}: {sides:?}"
        );

        for stopped in SERVERS.into_iter().filter(|node| !follows(*node)) {
            let alerts = world.node(leader).alerts().iter();
            let keys = alerts.map(|raised| raised.alert.key());
            let about = keys.filter(|key| key.follower == Some(stopped));
            let names = Vec::from_iter(about.map(|key| key.kind.name()));
            require!(
                names == ["history-conflict"],
                "{leader} has {names:?} about {stopped}"
            );
        }
        Ok(())
    }

    fn run(&mut self, scenario: Scenario) -> Result<(), String> {
        let mut world = World::new(Arc::new(scenario));
        while let Some(step) = world.step().filter(|step| step.time < END) {
            running(&world).try_for_each(|replica| self.check_log(replica))?;
            for event in &step.events {
                match (event.place, &event.kind) {
                    (Place::Node(node), SimEventKind::Stopped { .. }) => {
                        self.check_stop(&world, node)?
                    }
                    (Place::Node(node), SimEventKind::Replica(Event::ReadServed { .. })) => {
                        Observer::check_read(&world, node)?
                    }
                    (
                        _,
                        SimEventKind::Replica(Event::Raft(RaftEvent::LogTruncated {
                            first,
                            term,
                            ..
                        })),
                    ) => {
                        self.replacements += u32::from(first.term == *term);
                    }
                    _ => {}
                }
            }
            if self.committed.is_empty() && world.next_time() > Some(RESTORED_AT) {
                SERVERS
                    .into_iter()
                    .try_for_each(|node| self.note_committed(&world, node))?;
            }
        }

        SERVERS
            .into_iter()
            .try_for_each(|node| self.note_committed(&world, node))?;
        Observer::check_sides(&world)
    }
}

/// Returns the 1,024 restores in which the servers stop in this way.
fn restores(stop: Stop) -> impl Iterator<Item = Restore> {
    let starts = [None].into_iter().chain(SERVERS.map(Some));
    let all = starts.flat_map(|late| Restore::all(Start::All { late }));
    all.flat_map(move |restore| {
        [true, false].map(|has_writes| Restore {
            stop,
            has_writes,
            ..restore
        })
    })
}

/// Checks each of these restores. Returns how often a server has stopped, and how often a leader
/// has replaced entries of a term that it has used again.
fn check_all(stop: Stop) -> (u32, u32) {
    restores(stop).fold((0, 0), |(stops, replacements), restore| {
        let mut observer = Observer::default();
        if let Err(wrong) = observer.run(restore.scenario()) {
            panic!("{wrong}: {restore:?}");
        }
        (stops + observer.stops, replacements + observer.replacements)
    })
}

#[test]
fn no_restore_after_an_idle_crash_mixes_serves_or_destroys_a_history() {
    assert!(check_all(Stop::IdleCrash).0 > 100);
}

#[test]
fn no_restore_after_a_busy_crash_mixes_serves_or_destroys_a_history() {
    assert!(check_all(Stop::BusyCrash).0 > 100);
}

#[test]
fn no_restore_after_an_early_crash_mixes_serves_or_destroys_a_history() {
    assert!(check_all(Stop::EarlyCrash).1 > 0);
}

#[test]
fn no_restore_after_a_shutdown_mixes_serves_or_destroys_a_history() {
    assert!(check_all(Stop::Shutdown).0 > 100);
}
