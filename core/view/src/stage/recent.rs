//! Remembers the recently changed keys, entries and snapshots for the drawing of the cluster. It is
//! part of the timeline's checkpoints, so it rewinds with the run.

use super::SHOWN_KEYS;
use super::elections::is_given;
use crate::cache::value_text;
use crate::catch_up::CatchUps;
use crate::key::{Key, requests};
use crate::model::StageCommit;
use flotilla_cache::internal::RemovalReason;
use flotilla_cache::{Answer, Cache, Execution, Operation};
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_raft::{CommitReason, Entry};
use flotilla_replica::internal::Event;
use flotilla_replica::{ClientId, Replica};
use flotilla_sim::internal::{SimEventKind, Step};
use flotilla_sim::{Answered, ClientEvent, Operation as Request, OperationResult, Place, World};
use flotilla_types::{Index, Instant, LogTime, NodeId, Position, SmallMap};
use std::collections::VecDeque;
use std::sync::Arc;

const KEPT_KEYS: usize = 16;
/// How many of the newest entries are kept: more than the log strip has cells.
const KEPT_ENTRIES: usize = 32;

#[derive(Clone, Debug, Default)]
pub(crate) struct Recent {
    /// The recently changed keys, the latest first.
    pub(super) keys: Vec<ChangedKey>,
    /// The newest entries, oldest first, each with the server that had it first. A crashed server's
    /// are here too.
    pub(super) entries: VecDeque<(Entry, NodeId)>,
    pub(super) applied: SmallMap<NodeId, Advance>,
    /// The latest commit of a single entry by a leader.
    pub(super) commit: Option<(Instant, Index)>,
    /// The latest commit by a leader. `inherited` is its value at the latest election.
    majority: Option<StageCommit>,
    pub inherited: Option<StageCommit>,
    pub(super) created: SmallMap<ClientId, Created>,
    /// The newest snapshot that each server has taken, even in an earlier cluster.
    pub(super) snapshots: SmallMap<NodeId, Arc<Snapshot>>,
    /// When this cluster replaced an earlier one.
    pub recreated: Option<Instant>,
    pub catch_ups: CatchUps,
    /// The newest entry whose keys are in `keys`.
    newest: Index,
}

#[derive(Clone, Debug)]
pub(super) struct ChangedKey {
    pub key: Key,
    /// Its row in the drawing, which it keeps for as long as it is shown.
    pub row: usize,
    pub index: Index,
    pub removed: Option<RemovalReason>,
    /// When its expiry was set, and when it expires.
    pub expiry: Option<(LogTime, LogTime)>,
}

#[derive(Debug)]
pub(super) struct Snapshot {
    pub last: Index,
    pub time: Instant,
    pub keys: usize,
    /// The values of the keys that had changed last.
    pub values: Vec<(Key, String)>,
}

/// The latest change of a server's applied index.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Advance {
    pub from: Index,
    pub to: Index,
    pub time: Instant,
}

/// The last key that a client has set on the condition that it was absent, and has not deleted
/// since.
#[derive(Clone, Debug)]
pub(super) struct Created {
    pub key: Key,
    /// The key's version, if the client was told it.
    pub version: Option<u64>,
}

impl Recent {
    pub fn observe(&mut self, world: &World, step: &Step) {
        let known = self.newest;
        let mut server = None;
        for event in &step.events {
            match (event.place, &event.kind) {
                (_, SimEventKind::ClusterRecreated { .. }) => {
                    *self = Recent {
                        snapshots: core::mem::take(&mut self.snapshots),
                        recreated: Some(step.time),
                        ..Recent::default()
                    }
                }
                (Place::Client(id), SimEventKind::Client(ClientEvent::Answered(it))) => {
                    self.on_answer(id, it)
                }
                (Place::Node(id), SimEventKind::Replica(event)) => {
                    server = world.node(id).replica();
                    if let Some(replica) = server {
                        self.on_event(event, replica, known, step.time);
                    }
                }
                // A leader reports no event when it appends an entry, so also look at a server's
                // log after these events.
                (
                    Place::Node(id),
                    SimEventKind::WriteIssued { .. } | SimEventKind::Delivered { .. },
                ) => server = world.node(id).replica(),
                _ => {}
            }
        }

        if let Some(replica) = server {
            self.follow(world, replica, step.time);
        }
        self.catch_ups.observe(world, step);
    }

    fn on_event(&mut self, event: &Event, replica: &Replica, known: Index, now: Instant) {
        let cache = replica.cache();
        match event {
            Event::SnapshotTaken { covers, .. } if *covers == replica.applied() => {
                let value =
                    |it: &ChangedKey| Some((it.key.clone(), value_text(it.key.get(cache)?)));
                let snapshot = Snapshot {
                    last: covers.index,
                    time: now,
                    keys: cache.len(),
                    values: self.keys.iter().filter_map(value).collect(),
                };
                self.snapshots.insert(replica.id(), Arc::new(snapshot));
            }
            Event::Applied {
                index,
                command,
                taken: Execution::Done,
            } if *index > known => {
                self.newest = *index;
                for key in requests(command)
                    .iter()
                    .flat_map(Key::all_of)
                    .take(KEPT_KEYS)
                {
                    self.change(key, *index, cache, None);
                }
            }
            Event::KeysRemoved { index, removed } if *index > known => {
                for (place, gone) in removed.iter().enumerate() {
                    // The event names no database, so look for a remembered key of that name that
                    // is now gone. Of the other keys only the first is shown, as one of database 0.
                    let mut keys = self.keys.iter().map(|it| &it.key);
                    let kept = keys.find(|key| key.bytes == gone.key && key.get(cache).is_none());
                    let first = (place == 0).then(|| Key {
                        database: 0,
                        bytes: gone.key.clone(),
                    });
                    if let Some(key) = kept.cloned().or(first) {
                        self.change(key, *index, cache, Some(gone.why));
                    }
                }
            }
            Event::Raft(RaftEvent::CommitAdvanced {
                from,
                to,
                why: CommitReason::Quorum { matched, .. },
            }) => {
                if from.next() == *to {
                    self.commit = Some((now, *to));
                }
                let majority = self.majority.get_or_insert_default();
                majority.index = to.0;
                majority.servers.clear();
                majority
                    .servers
                    .extend(matched.iter().filter(|it| it.1 >= *to).map(|it| it.0.0));
            }
            Event::Raft(RaftEvent::BecameLeader { .. }) => {
                self.inherited.clone_from(&self.majority)
            }
            _ => {}
        }
    }

    /// Moves a changed key to the front. If it was not shown, it takes the row of the key that it
    /// displaces.
    fn change(&mut self, key: Key, index: Index, cache: &Cache, removed: Option<RemovalReason>) {
        let place = self.keys.iter().position(|it| it.key == key);
        let replaced = place.unwrap_or(SHOWN_KEYS).min(SHOWN_KEYS - 1);
        let row = self.keys.get(replaced).map_or(self.keys.len(), |it| it.row);
        let before = place.and_then(|place| self.keys.remove(place).expiry);
        let expires = key.get(cache).and_then(|entry| entry.expires);
        let expiry = expires.map(|end| {
            before
                .filter(|it| it.1 == end)
                .unwrap_or((cache.time(), end))
        });
        self.keys.truncate(KEPT_KEYS - 1);
        self.keys.insert(
            0,
            ChangedKey {
                key,
                row,
                index,
                removed,
                expiry,
            },
        );
    }

    /// Records a server's applied index and the new entries in its log.
    fn follow(&mut self, world: &World, replica: &Replica, time: Instant) {
        let id = replica.raft().id();
        let log = replica.raft().log();
        let advance = self.applied.get_or_default(id);
        let to = replica.applied().index;
        if advance.to != to {
            *advance = Advance {
                from: advance.to,
                to,
                time,
            };
        }
        let order = |at: Position| (at.term, at.index);
        let newest = order(
            self.entries
                .back()
                .map_or(Position::ZERO, |it| it.0.position),
        );
        if order(log.last()) > newest {
            let after = Index(log.last().index.0.saturating_sub(KEPT_ENTRIES as u64));
            let new = log
                .range(after, log.last().index)
                .filter(|it| order(it.position) > newest && !is_given(world, it.position));
            self.entries.extend(new.map(|entry| (entry.clone(), id)));
            self.entries
                .drain(..self.entries.len().saturating_sub(KEPT_ENTRIES));
        }
    }

    /// Tracks the locks that clients take with a set-if-absent, and release with a delete.
    fn on_answer(&mut self, client: ClientId, answered: &Answered) {
        let (request, OperationResult::Applied { answer, .. }) =
            (&*answered.operation, &answered.result)
        else {
            return;
        };

        let keys = || Key::all_of(&Operation::from(request));
        let version = match (request, answer) {
            (
                Request::CompareAndSwap { expected: None, .. }
                | Request::PutWhen {
                    exists: Some(false),
                    ..
                },
                Answer::Written { version },
            ) => Some(*version),
            (Request::Redis { command, .. }, Answer::Reply(reply))
                if reply[..] == *b"+OK\r\n"
                    && command
                        .split(' ')
                        .skip(3)
                        .any(|it| it.eq_ignore_ascii_case("nx")) =>
            {
                None
            }
            _ => {
                if self
                    .created
                    .get(&client)
                    .is_some_and(|it| deletes(request) && keys().contains(&it.key))
                {
                    self.created.remove(&client);
                }
                return;
            }
        };
        if let Some(key) = keys().pop() {
            self.created.insert(client, Created { key, version });
        }
    }
}

fn deletes(request: &Request) -> bool {
    let name = request.redis_command().map(|row| row.name);
    matches!(request, Request::Delete { .. }) || matches!(name, Some("del" | "unlink" | "getdel"))
}
