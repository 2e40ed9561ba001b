//! What clients asked, what they were answered, and which entries came of it.
//!
//! [`flotilla_frame::commands`] reads records from the steps, and joins them to commands. The
//! [`CommandLog`] keeps the newest records, and the history of a key joins those around the moment
//! shown. A summary needs all of a run, so it joins them as they are read. `milestones.rs` keeps
//! the events that decide what becomes of the entries.

pub(crate) mod milestones;

use flotilla_cache::{Command, Sequence, SessionId};
use flotilla_frame::commands::{AppliedEntry, Reader, Record};
use flotilla_frame::events::event_id;
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event;
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_types::{Index, Instant, NodeId, SmallMap, Term};
use milestones::Milestones;
use std::ops::RangeInclusive;

/// The minimum number of recent records that are kept, and of items in each server's progress.
const MIN_RETAINED: usize = 100_000;

#[derive(Debug, Default)]
pub struct CommandLog {
    pub records: Vec<Record>,
    pub milestones: Milestones,
    progress: SmallMap<NodeId, Vec<Progress>>,
    /// When an operator began a new cluster, whose indexes start again.
    recreated: Vec<Instant>,
    exits: Vec<ProcessExit>,
    reader: Reader,
}

#[derive(Debug)]
struct ProcessExit {
    time: Instant,
    node: NodeId,
    end: End,
}

/// How a server's process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum End {
    Crashed,
    Killed,
    ShutDown,
    Failed,
}

impl End {
    pub fn of(event: &SimEventKind) -> Option<End> {
        match event {
            SimEventKind::Crashed { .. } => Some(End::Crashed),
            SimEventKind::Killed { .. } => Some(End::Killed),
            SimEventKind::Replica(Event::ShutDown) => Some(End::ShutDown),
            SimEventKind::Stopped { .. } => Some(End::Failed),
            _ => None,
        }
    }

    /// Returns the word that the drawing, the timeline and the summary all use.
    pub fn word(self) -> &'static str {
        match self {
            End::Crashed => "crashed",
            End::Killed => "killed",
            End::ShutDown => "shut down",
            End::Failed => "stopped",
        }
    }
}

/// A moment at which a server's applied index advanced.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    pub time: Instant,
    pub event: u64,
    pub index: Index,
    /// The term of the entry.
    pub term: Term,
    /// The term that the server was in.
    pub applied_in: Term,
    pub by_snapshot: bool,
    /// The request in the entry. With an injected bug, servers can apply different entries at one
    /// index.
    request: Option<(SessionId, Sequence)>,
}

impl CommandLog {
    /// Records a step. `world` is the state after the step.
    pub fn observe(&mut self, world: &World, step: &Step) {
        self.reader
            .read(world, step, |record| push(&mut self.records, record));

        self.milestones.observe(world, step);

        for (position, event) in step.events.iter().enumerate() {
            if let (Place::Node(node), Some(end)) = (event.place, End::of(&event.kind)) {
                self.exits.push(ProcessExit {
                    time: step.time,
                    node,
                    end,
                });
            }

            let (index, command) = match &event.kind {
                SimEventKind::Replica(Event::Applied { index, command, .. }) => {
                    (*index, Some(command))
                }
                SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled {
                    covers, ..
                })) => (covers.index, None),
                SimEventKind::ClusterRecreated { .. } => {
                    self.recreated.push(step.time);
                    continue;
                }
                _ => continue,
            };

            let Place::Node(node) = event.place else {
                continue;
            };
            let server = world.node(node).state();
            let applied_in = server.as_ref().map_or(Term::ZERO, |server| server.term);
            let term = server.and_then(|server| server.log.term_at(index));
            let progress = Progress {
                time: step.time,
                event: event_id(step.number, position),
                index,
                term: term.unwrap_or(applied_in),
                applied_in,
                by_snapshot: command.is_none(),
                request: match command {
                    Some(Command::Apply(apply)) => Some((apply.session, apply.sequence)),
                    _ => None,
                },
            };
            push(self.progress.get_or_default(node), progress);
        }
    }

    /// Forgets everything after `step`, which happened at `time`.
    pub fn forget_after(&mut self, step: u64, time: Instant) {
        self.records.retain(|record| record.step() <= step);
        self.milestones.forget_after(step);
        self.recreated.retain(|at| *at <= time);
        self.exits.retain(|exit| exit.time <= time);
        for all in self.progress.values_mut() {
            all.retain(|progress| progress.time <= time);
        }
        // The reader continues after the newest remaining entry of the current cluster.
        let all = self.records.iter().rev();
        let mut of_cluster = all.take_while(|record| Some(&record.time) > self.recreated.last());
        let newest = of_cluster.find_map(Record::index);
        self.reader
            .forget_after(step, newest.unwrap_or(Index::ZERO));
    }

    /// Returns the servers that are down in this state, each with the word for how it last ended.
    pub fn down(&self, world: &World) -> Vec<(u32, &'static str)> {
        let past = &self.exits[..self.exits.partition_point(|exit| exit.time <= world.now())];
        let down = world.nodes().iter().filter(|node| node.state().is_none());
        down.filter_map(|node| past.iter().rfind(|exit| exit.node == node.id()))
            .map(|exit| (exit.node.0, exit.end.word()))
            .collect()
    }

    /// Returns when a server first had an entry in its cache. Returns `None` if it hasn't yet, or
    /// if an injected bug made it apply another request at that index than the first server did.
    pub fn reached(&self, node: NodeId, entry: AppliedEntry) -> Option<Progress> {
        let on_node = self.reached_index(node, entry)?;
        let on_all_nodes = self
            .progress
            .keys()
            .filter_map(|id| self.reached_index(*id, entry));
        let first = on_all_nodes.min_by_key(|progress| progress.time)?;
        (on_node.by_snapshot || on_node.request == first.request).then_some(on_node)
    }

    /// Finds the server that first applied an entry at `index` in a period.
    pub(crate) fn first_applied(
        &self,
        index: Index,
        period: RangeInclusive<Instant>,
    ) -> Option<(NodeId, Progress)> {
        let on_each_node = self.progress.keys().filter_map(|node| {
            let mut during = self.progress_during(*node, period.clone()).iter();
            let found = during.find(|progress| progress.index == index && !progress.by_snapshot)?;
            Some((*node, *found))
        });
        on_each_node.min_by_key(|(_, progress)| progress.event)
    }

    /// Returns what a server applied or installed in a period, oldest first.
    pub(crate) fn progress_during(
        &self,
        node: NodeId,
        period: RangeInclusive<Instant>,
    ) -> &[Progress] {
        let all = self.progress.get(&node).map_or(&[][..], Vec::as_slice);
        let until = &all[..all.partition_point(|progress| progress.time <= *period.end())];
        &until[until.partition_point(|progress| progress.time < *period.start())..]
    }

    /// Returns when the cluster began that runs at `time`.
    pub(crate) fn cluster_began(&self, time: Instant) -> Instant {
        let began = self.recreated.iter().rfind(|at| **at <= time);
        began.copied().unwrap_or(Instant::ZERO)
    }

    /// Finds when a server applied this index, or installed a snapshot that covers it, before the
    /// next new cluster began.
    fn reached_index(&self, node: NodeId, entry: AppliedEntry) -> Option<Progress> {
        let (index, applied) = entry;
        let history = self.progress.get(&node)?;
        let end = self.recreated.iter().find(|at| **at > applied);
        let later = history[history.partition_point(|progress| progress.time < applied)..].iter();
        let mut later = later.take_while(|progress| end.is_none_or(|end| progress.time < *end));
        let first = later.find(|progress| progress.index >= index)?;
        (first.by_snapshot || first.index == index).then_some(*first)
    }
}

/// Appends an item, and first drops the older half of a full list.
fn push<T>(list: &mut Vec<T>, item: T) {
    if list.len() >= 2 * MIN_RETAINED {
        list.drain(..MIN_RETAINED);
    }
    list.push(item);
}
