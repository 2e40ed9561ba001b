//! A restore of three simulated servers, as a scenario.

use flotilla_core::replica::{DiskHistory, Effects, Member, Replica, Setup};
use flotilla_core::sim::{Scenario, World};
use flotilla_core::storage::survey;
use flotilla_core::types::{HEADER, Instant, Level, Mutants, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;

pub const SERVERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// Between the restore and the first start after it.
pub const RESTORED_AT: Instant = Instant(5_150_000);
pub const END: Instant = Instant(12_000_000);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disk {
    Empty,
    /// A copy with the key `first`.
    Older,
    /// A copy that also has `second`.
    Old,
    /// It has all writes.
    Current,
}

/// How all servers stop before the restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    IdleCrash,
    /// Just after a write, which their disks don't record as committed yet.
    BusyCrash,
    /// The same, and that is the first write of its term.
    EarlyCrash,
    Shutdown,
}

/// Which servers start after the restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    NoServer,
    /// Those without a current disk.
    Restored,
    /// A supervisor then restarts each server that has stopped, five times.
    All {
        late: Option<NodeId>,
    },
}

#[derive(Clone, Copy, Debug)]
pub struct Restore {
    pub disks: [Disk; 3],
    pub stop: Stop,
    pub start: Start,
    pub has_snapshots: bool,
    /// Whether a client writes after the restore.
    pub has_writes: bool,
}

impl Restore {
    pub fn of(disks: [Disk; 3], start: Start) -> Restore {
        Restore {
            disks,
            stop: Stop::IdleCrash,
            start,
            has_snapshots: false,
            has_writes: true,
        }
    }

    /// Returns a restore for each combination of disks, with and without snapshots.
    pub fn all(start: Start) -> impl Iterator<Item = Restore> {
        let disks = [Disk::Empty, Disk::Older, Disk::Old, Disk::Current];
        (0..128).map(move |bits| Restore {
            has_snapshots: bits & 64 != 0,
            ..Restore::of([0, 2, 4].map(|shift| disks[bits >> shift & 3]), start)
        })
    }

    /// All servers restart once after the copies, so the restored ones use a term again.
    pub fn actions(self) -> Vec<(u32, String)> {
        let put = |key| format!("'put', client = 1, key = '{key}', value = 'x'");
        let mut actions = vec![(500, put("first")), (1_500, put("second"))];
        if self.stop != Stop::EarlyCrash {
            actions.push((3_500, put("third")));
        }
        if matches!(self.stop, Stop::BusyCrash | Stop::EarlyCrash) {
            actions.push((4_870, put("last")));
        }
        if self.has_writes {
            let write = "'write', client = 2, keys = 8, prefix = 'new'";
            actions.push((5_300, write.into()));
        }

        for (server, disk) in SERVERS.into_iter().zip(self.disks) {
            let node = server.0;
            let mut add = |at, action: &str| actions.push((at, format!("{action}, node = {node}")));
            add(1_400, &format!("'keep_image', image = 'Older{node}'"));
            add(2_400, &format!("'keep_image', image = 'Old{node}'"));
            add(2_500, "'crash'");
            add(2_600, "'restart'");

            if self.stop == Stop::Shutdown {
                add(4_500 + 100 * node, "'shut_down'");
            }
            add(4_900, "'crash'");
            match disk {
                Disk::Current => {}
                Disk::Empty => add(5_100, "'wipe_disk'"),
                copy => add(5_100, &format!("'restore_image', image = '{copy:?}{node}'")),
            }

            match self.start {
                Start::Restored if disk != Disk::Current => add(5_200, "'restart'"),
                Start::NoServer | Start::Restored => {}
                Start::All { late } => {
                    let at = if late == Some(server) { 7_000 } else { 5_200 };
                    add(at, "'restart'");
                    let client = node + 2;
                    let read = format!("'read', client = {client}, keys = 20, prefix = 'new'");
                    add(at, &read);
                    (0..5).for_each(|round| add(8_000 + 700 * round, "'restart'"));
                }
            }
        }
        actions
    }

    pub fn scenario(self) -> Scenario {
        let snapshot_entries = if self.has_snapshots { 2 } else { 1_000 };
        let settings = format!("snapshot.entries = {snapshot_entries}\nraft.trailing_entries = 0");
        let mut scenario = scenario(&settings, self.actions());
        if self.stop == Stop::EarlyCrash {
            // With nonces, the term's first entry would already differ, as after a busy crash.
            scenario.server.level = Level::OLDEST;
        }
        scenario
    }

    pub fn run(self) -> World {
        let mut world = World::new(Arc::new(self.scenario()));
        while world.step().is_some_and(|step| step.time < END) {}
        world
    }
}

/// Returns a scenario of three servers. Each action has its time in milliseconds.
pub fn scenario(settings: &str, mut actions: Vec<(u32, String)>) -> Scenario {
    actions.sort_by_key(|(at, _)| *at);
    let line = |(at, action): &(u32, String)| format!("{{ at = '{at}ms', do = {action} }},\n");
    let actions = String::from_iter(actions.iter().map(line));
    let text = format!(
        "{HEADER}\nname = 'n'\nend = '100s'\nnodes = 3\nclients.count = 5\n{settings}
        actions = [{actions}]"
    );
    Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"))
}

/// Reads a server's disk, unless it has never written to it.
pub fn history(world: &World, node: NodeId) -> Option<DiskHistory> {
    let disk = world.node(node).device().disk();
    let owner = survey(disk).expect("it is readable").owner()?;
    Some(DiskHistory::read(disk, owner, &SERVERS).expect("a server would start"))
}

pub fn histories(world: &World) -> Vec<DiskHistory> {
    Vec::from_iter(SERVERS.into_iter().filter_map(|node| history(world, node)))
}

pub type Keys = BTreeSet<String>;

/// Starts a copy of a server, which applies what its disk records as committed.
fn started(world: &World, history: &DiskHistory) -> Replica {
    let member = Member {
        cluster: history.identity.cluster,
        node: history.identity.node,
        incarnation: history.identity.incarnation,
        voters: SERVERS.into(),
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let disk = world.node(member.node).device().disk();
    let setup = Setup::new(Arc::new(world.scenario().server.clone()), member, 0);
    Replica::start_from(setup, disk, Instant::ZERO, &mut Effects::default()).expect("it starts")
}

fn keys_of(cache: &flotilla_core::cache::Cache) -> Keys {
    let keys = cache.iter().map(|(_, entry)| entry.key());
    Keys::from_iter(keys.map(|key| String::from_utf8_lossy(key).into_owned()))
}

pub fn applied_keys(replica: &Replica) -> Keys {
    keys_of(replica.cache())
}

/// Returns the keys after the last entry of the log.
pub fn all_keys(replica: Replica) -> Keys {
    keys_of(&replica.into_whole_state().expect("it knows all commands").0)
}

pub fn committed_keys(world: &World, history: &DiskHistory) -> Keys {
    applied_keys(&started(world, history))
}

/// Returns the keys that a rescue of this disk keeps.
pub fn rescued_keys(world: &World, history: &DiskHistory) -> Keys {
    all_keys(started(world, history))
}
