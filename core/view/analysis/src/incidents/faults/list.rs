//! A fault, and the list of those that a run has had.

use crate::command_log::End;
use crate::incidents::conditions::Condition;
use crate::incidents::full_cache::Filling;
use crate::incidents::majority::Cluster;
use crate::incidents::saturated_links::Transfer;
use flotilla_frame::cluster::connectivity::NoWinner;
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::incidents) enum Kind {
    Stopped,
    ShutDown,
    RecordingEnds,
    Paused,
    /// The server took no step, for an unknown reason.
    StoodStill,
    CutOff,
    /// A real server was busy with one step for a long time.
    LongStep,
    LargeCommand,
    SlowDisk,
    HungDisk,
    SlowServer,
    Condition(Condition),
    /// Some servers reached a majority, but none of them could win an election.
    NoWinner,
    FullLink,
    CatchUp,
    Snapshot,
    FullCache,
    /// An election that no other fault explains. `Errors` and `Waits` are likewise unexplained.
    Election,
    Errors,
    Waits,
}

#[derive(Clone, Debug)]
pub(in crate::incidents) struct Fault {
    pub kind: Kind,
    pub server: Option<NodeId>,
    /// Whether `server` was the leader when the fault began.
    pub led: bool,
    pub from: Instant,
    pub until: Option<Instant>,
    /// The cluster when the fault was found, without the effect of this fault on its own server.
    pub cluster: Cluster,
    pub no_winner: Option<NoWinner>,
    /// Whether a catch-up ended because its server was out again.
    pub was_interrupted: bool,
    /// A number that depends on `kind`: slow syncs, missing entries, bytes of a snapshot, or the
    /// microseconds of the long step that `suspects` explains.
    pub count: u64,
    /// The longest of the slow syncs or long steps. `total` is their sum.
    pub longest: Duration,
    pub total: Duration,
    /// The commands involved: those that may have made a step long, the large command, or the first
    /// one with the error.
    pub suspects: Vec<usize>,
    /// How the server's process ended, if that began this fault (a stop) or ended it (a hung disk).
    pub end: Option<End>,
    pub transfer: Option<Transfer>,
    pub filling: Option<Box<Filling>>,
    /// Whether a server mistook the time that it had missed for a jump of its clock.
    pub seemed_clock_jump: bool,
}

/// Holds all faults of a run. They can be many, so a step looks only at those that are open, and at
/// the latest of a kind.
#[derive(Debug, Default)]
pub(super) struct FaultList {
    all: Vec<Fault>,
    /// The indexes of the faults that had not ended when the latest one was added.
    open: Vec<usize>,
    /// The index of the latest fault, by the kind and the server with which it was added.
    latest: BTreeMap<(Kind, Option<NodeId>), usize>,
}

impl Kind {
    /// Tells whether this kind of fault keeps its server from taking part in the cluster.
    pub fn is_outage(self) -> bool {
        matches!(
            self,
            Kind::Stopped
                | Kind::ShutDown
                | Kind::RecordingEnds
                | Kind::Paused
                | Kind::StoodStill
                | Kind::CutOff
                | Kind::HungDisk
        )
    }
}

impl Fault {
    pub fn new(kind: Kind, server: Option<NodeId>, from: Instant) -> Fault {
        Fault {
            kind,
            server,
            led: false,
            from,
            until: None,
            cluster: Cluster::default(),
            no_winner: None,
            was_interrupted: false,
            count: 0,
            longest: Duration::ZERO,
            total: Duration::ZERO,
            suspects: Vec::new(),
            end: None,
            transfer: None,
            filling: None,
            seemed_clock_jump: false,
        }
    }

    /// Returns how long the fault overlaps the given period.
    pub fn shared_time(&self, from: Instant, until: Instant) -> Duration {
        let end = self.until.map_or(until, |own| own.min(until));
        end.since(self.from.max(from))
    }
}

impl FaultList {
    /// Adds a fault, and returns its index.
    pub fn add(&mut self, fault: Fault) -> usize {
        let at = self.all.len();
        self.latest.insert((fault.kind, fault.server), at);
        self.all.push(fault);
        self.open.push(at);
        self.open.retain(|at| self.all[*at].until.is_none());
        at
    }

    /// Returns the faults that have not ended, with their indexes.
    pub fn open(&self) -> impl Iterator<Item = (usize, &Fault)> {
        let faults = self.open.iter().map(|at| (*at, &self.all[*at]));
        faults.filter(|(_, fault)| fault.until.is_none())
    }

    /// Returns the index of the latest fault that was added with this kind and server, if it has
    /// ended, and the end `is_recent`.
    pub fn recent(
        &self,
        kind: Kind,
        server: Option<NodeId>,
        is_recent: impl Fn(Instant) -> bool,
    ) -> Option<usize> {
        let at = *self.latest.get(&(kind, server))?;
        self.all[at].until.is_some_and(is_recent).then_some(at)
    }

    pub fn find_open(&mut self, is_wanted: impl Fn(&Fault) -> bool) -> Option<&mut Fault> {
        let (at, _) = self.open().find(|(_, fault)| is_wanted(fault))?;
        Some(&mut self.all[at])
    }

    pub fn end_if(&mut self, ends: impl Fn(&Fault) -> bool, now: Instant) {
        while let Some(fault) = self.find_open(&ends) {
            fault.until = Some(now);
        }
    }

    /// Ends the open faults of these kinds on `server`, or on all servers if that is `None`.
    pub fn end(&mut self, kinds: &[Kind], server: Option<NodeId>, now: Instant) {
        let ends = |fault: &Fault| {
            kinds.contains(&fault.kind) && (server.is_none() || fault.server == server)
        };
        self.end_if(ends, now);
    }
}

impl Deref for FaultList {
    type Target = [Fault];

    fn deref(&self) -> &[Fault] {
        &self.all
    }
}

impl DerefMut for FaultList {
    fn deref_mut(&mut self) -> &mut [Fault] {
        &mut self.all
    }
}
