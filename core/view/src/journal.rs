//! The requests, answers and applied entries of all that was played. Keys are looked at only when one is followed.

pub(crate) mod commands;

use crate::key::{Key, requests};
use crate::session::event_id;
use flotilla_cache::{Command, Execution, Operation, Removed, Sequence, SessionId};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{Answered, ClientEvent, Operation as Request, Place, SimEventKind, Step};
use flotilla_types::{Index, Instant, NodeId, SmallMap};
use std::sync::Arc;

/// Of the newest records, and of each server's progress, at least so many are kept.
const KEPT: usize = 100_000;

#[derive(Debug, Default)]
pub(crate) struct Journal {
    pub records: Vec<Record>,
    progress: SmallMap<NodeId, Vec<Progress>>,
    /// When an operator began a new cluster, whose indexes start again.
    recreated: Vec<Instant>,
    /// The newest entry in `records`.
    newest: Index,
}

#[derive(Debug)]
pub(crate) struct Record {
    pub time: Instant,
    pub event: u64,
    pub what: What,
}

#[derive(Debug)]
pub(crate) enum What {
    Asked(ClientId, Arc<Request>),
    Answered(Arc<Answered>),
    /// By the first server that did so. The same holds for `Removed`.
    Applied(Index, Box<Operation>),
    Removed(Index, Box<Removed>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    pub time: Instant,
    index: Index,
    pub by_snapshot: bool,
    /// With a known bug, servers can apply different entries at one index.
    request: Option<(SessionId, Sequence)>,
}

impl Journal {
    pub fn observe(&mut self, step: &Step) {
        let (known, time) = (self.newest, step.time);
        for (place, event) in step.events.iter().enumerate() {
            let id = event_id(step.number, place);
            let mut add = |what| {
                push(
                    &mut self.records,
                    Record {
                        time,
                        event: id,
                        what,
                    },
                )
            };
            let mut reach = |node, index, command: Option<&Command>| {
                let request = match command {
                    Some(Command::Apply(it)) => Some((it.session, it.sequence)),
                    _ => None,
                };
                push(
                    self.progress.get_or_default(node),
                    Progress {
                        time,
                        index,
                        by_snapshot: command.is_none(),
                        request,
                    },
                );
            };
            match (event.place, &event.kind) {
                (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(it))) => {
                    add(What::Asked(client, Arc::clone(it)))
                }
                (_, SimEventKind::Client(ClientEvent::Answered(it))) => {
                    add(What::Answered(Arc::clone(it)))
                }
                (
                    Place::Node(node),
                    SimEventKind::Replica(Event::Applied {
                        index,
                        command,
                        taken,
                    }),
                ) => {
                    reach(node, *index, Some(command));
                    if *index > known && *taken == Execution::Done {
                        self.newest = *index;
                        for one in requests(command) {
                            add(What::Applied(*index, one.clone().into()));
                        }
                    }
                }
                (_, SimEventKind::Replica(Event::KeysRemoved { index, removed }))
                    if *index > known =>
                {
                    self.newest = *index;
                    for one in removed {
                        add(What::Removed(*index, one.clone().into()));
                    }
                }
                (
                    Place::Node(node),
                    SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled {
                        covers, ..
                    })),
                ) => {
                    reach(node, covers.index, None);
                }
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    self.recreated.push(time);
                    self.newest = Index::ZERO;
                }
                _ => {}
            }
        }
    }

    pub fn forget_after(&mut self, time: Instant) {
        self.records.retain(|it| it.time <= time);
        self.recreated.retain(|at| *at <= time);
        for all in self.progress.values_mut() {
            all.retain(|it| it.time <= time);
        }
        let all = self.records.iter().rev();
        let mut of_cluster = all.take_while(|it| Some(&it.time) > self.recreated.last());
        self.newest = of_cluster.find_map(Record::index).unwrap_or(Index::ZERO);
    }

    /// When a server first had the entry of a record in its cache.
    pub fn reached(&self, node: NodeId, entry: &Record) -> Option<Progress> {
        let own = self.reached_index(node, entry)?;
        let all = self
            .progress
            .keys()
            .filter_map(|id| self.reached_index(*id, entry));
        let first = all.min_by_key(|it| it.time)?;
        (own.by_snapshot || own.request == first.request).then_some(own)
    }

    fn reached_index(&self, node: NodeId, entry: &Record) -> Option<Progress> {
        let (all, index) = (self.progress.get(&node)?, entry.index()?);
        let end = self.recreated.iter().find(|at| **at > entry.time);
        let later = all[all.partition_point(|it| it.time < entry.time)..].iter();
        let mut later = later.take_while(|it| end.is_none_or(|end| it.time < *end));
        let first = later.find(|it| it.index >= index)?;
        (first.by_snapshot || first.index == index).then_some(*first)
    }
}

fn push<T>(list: &mut Vec<T>, item: T) {
    if list.len() >= 2 * KEPT {
        list.drain(..KEPT);
    }
    list.push(item);
}

impl Record {
    pub fn index(&self) -> Option<Index> {
        match self.what {
            What::Applied(index, _) | What::Removed(index, _) => Some(index),
            What::Asked(..) | What::Answered(_) => None,
        }
    }

    pub fn is_about(&self, key: &Key) -> bool {
        match &self.what {
            What::Asked(_, request) => key.is_in(&(&**request).into()),
            What::Answered(it) => key.is_in(&(&*it.operation).into()),
            What::Applied(_, operation) => key.is_in(operation),
            What::Removed(_, removed) => removed.key == key.bytes,
        }
    }
}
