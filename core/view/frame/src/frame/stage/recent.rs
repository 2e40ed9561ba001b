//! Remembers the recently changed keys, entries and snapshots for the drawing of the cluster. It is
//! part of the timeline's checkpoints, so it rewinds with the run.

use super::SHOWN_KEYS;
use super::elections::is_given;
use crate::cluster::catch_up::CatchUps;
use crate::cluster::key::{Key, requests};
use crate::cluster::written_at;
use crate::frame::cache::value_text;
use crate::model::StageCommit;
use flotilla_cache::{Execution, Operation, RemovalReason};
use flotilla_raft::{CommitReason, Entry, Event as RaftEvent};
use flotilla_replica::recording::ServerState;
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{
    Answered, ClientEvent, CommandLine, Operation as Request, Place, SimEventKind, Step, World,
};
use flotilla_types::{Index, Instant, LogTime, NodeId, Position, SmallMap, Term};
use std::collections::VecDeque;
use std::sync::Arc;

const KEPT_KEYS: usize = 16;
/// How many of the newest entries are kept: more than the log strip has cells.
const KEPT_ENTRIES: usize = 32;

#[derive(Clone, Debug, Default)]
pub struct Recent {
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
    /// The term of the entry at `index`, unless a snapshot had replaced that entry already.
    pub term: Option<Term>,
    pub removed: Option<RemovalReason>,
    pub expiry: Option<Expiry>,
}

impl ChangedKey {
    /// Tells whether a server has applied this change, and not another entry at its index.
    pub fn is_applied_by(&self, server: &ServerState<'_>) -> bool {
        let terms = self.term.zip(server.log.term_at(self.index));
        self.index <= server.applied.index && terms.is_none_or(|(one, other)| one == other)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Expiry {
    pub set_at: LogTime,
    pub expires_at: LogTime,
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
    /// The key's version, which is the index of that write's entry.
    pub version: Index,
}

impl Recent {
    pub fn observe(&mut self, world: &World, step: &Step) {
        let last_recorded = self.newest;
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
                (Place::Client(id), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    self.on_answer(id, answered)
                }
                (Place::Node(id), SimEventKind::Replica(event)) => {
                    server = world.node(id).state();
                    if let Some(server) = &server {
                        self.on_event(event, server, last_recorded, step.time);
                    }
                }
                // A leader reports no event when it appends an entry, so also look at a server's
                // log after these events.
                (
                    Place::Node(id),
                    SimEventKind::WriteIssued { .. } | SimEventKind::Delivered { .. },
                ) => server = world.node(id).state(),
                _ => {}
            }
        }

        if let Some(server) = &server {
            self.record_log(world, server, step.time);
        }
        self.catch_ups.observe(world, step);
    }

    fn on_event(
        &mut self,
        event: &Event,
        server: &ServerState<'_>,
        last_recorded: Index,
        now: Instant,
    ) {
        let cache = server.cache;
        match event {
            Event::SnapshotTaken { covers, .. } if *covers == server.applied => {
                let value = |changed: &ChangedKey| {
                    Some((changed.key.clone(), value_text(changed.key.get(cache)?)))
                };
                let snapshot = Snapshot {
                    last: covers.index,
                    time: now,
                    keys: cache.len(),
                    values: self.keys.iter().filter_map(value).collect(),
                };
                self.snapshots.insert(server.id, Arc::new(snapshot));
            }
            Event::Applied {
                index,
                command,
                taken: Execution::Done,
            } if *index > last_recorded => {
                self.newest = *index;
                for key in requests(command)
                    .iter()
                    .flat_map(Key::all_of)
                    .take(KEPT_KEYS)
                {
                    self.record_change(key, *index, server, None);
                }
            }
            Event::KeysRemoved { index, removed } if *index > last_recorded => {
                for (position, gone) in removed.iter().enumerate() {
                    // The event names no database, so look for a remembered key of that name that
                    // is now gone. Of the other keys only the first is shown, as one of database 0.
                    let mut keys = self.keys.iter().map(|changed| &changed.key);
                    let kept = keys.find(|key| key.bytes == gone.key && key.get(cache).is_none());
                    let key = match kept {
                        Some(key) => key.clone(),
                        None if position == 0 => Key {
                            database: 0,
                            bytes: gone.key.clone(),
                        },
                        None => continue,
                    };
                    self.record_change(key, *index, server, Some(gone.why));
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
                let holders = matched.iter().filter(|(_, index)| index >= to);
                majority.servers.extend(holders.map(|(server, _)| server.0));
            }
            Event::Raft(RaftEvent::BecameLeader { .. }) => {
                self.inherited.clone_from(&self.majority)
            }
            _ => {}
        }
    }

    /// Moves a changed key to the front. If it was not shown, it takes the row of the key that it
    /// displaces.
    fn record_change(
        &mut self,
        key: Key,
        index: Index,
        server: &ServerState<'_>,
        removed: Option<RemovalReason>,
    ) {
        let cache = server.cache;
        let position = self.keys.iter().position(|changed| changed.key == key);
        let replaced = position.unwrap_or(SHOWN_KEYS).min(SHOWN_KEYS - 1);
        let row = self
            .keys
            .get(replaced)
            .map_or(self.keys.len(), |changed| changed.row);

        let before = position.and_then(|position| self.keys.remove(position).expiry);
        let expires = key.get(cache).and_then(|cached| cached.expires);
        let expiry = expires.map(|expires_at| match before {
            Some(unchanged) if unchanged.expires_at == expires_at => unchanged,
            _ => Expiry {
                set_at: cache.time(),
                expires_at,
            },
        });

        self.keys.truncate(KEPT_KEYS - 1);
        self.keys.insert(
            0,
            ChangedKey {
                key,
                row,
                index,
                term: server.log.term_at(index),
                removed,
                expiry,
            },
        );
    }

    /// Records a server's applied index and the new entries in its log.
    fn record_log(&mut self, world: &World, server: &ServerState<'_>, time: Instant) {
        let id = server.id;
        let log = server.log;

        let advance = self.applied.get_or_default(id);
        let to = server.applied.index;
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
                .map_or(Position::ZERO, |(entry, _)| entry.position),
        );
        if order(log.last()) > newest {
            let after = Index(log.last().index.0.saturating_sub(KEPT_ENTRIES as u64));
            let new = log
                .range(after, log.last().index)
                .filter(|entry| order(entry.position) > newest && !is_given(world, entry.position));
            self.entries.extend(new.map(|entry| (entry.clone(), id)));
            self.entries
                .drain(..self.entries.len().saturating_sub(KEPT_ENTRIES));
        }
    }

    /// Tracks the locks that clients take with a set-if-absent, and release with a delete.
    fn on_answer(&mut self, client: ClientId, answered: &Answered) {
        let request = &*answered.operation;
        let keys = || Key::all_of(&Operation::from(request));
        if let Request::Redis { command, .. } = request
            && sets_if_absent(command)
            && let Some(version) = written_at(answered)
            && let Some(key) = keys().pop()
        {
            self.created.insert(client, Created { key, version });
        } else if let Some(created) = self.created.get(&client)
            && deletes(request)
            && written_at(answered).is_some()
            && keys().contains(&created.key)
        {
            self.created.remove(&client);
        }
    }
}

/// Tells whether a command is `SET` with the option `NX`.
fn sets_if_absent(command: &CommandLine) -> bool {
    let mut options = command.words().iter().skip(3);
    command.row().is_some_and(|row| row.name == "set")
        && options.any(|option| option.eq_ignore_ascii_case(b"nx"))
}

fn deletes(request: &Request) -> bool {
    let name = request.redis_command().map(|row| row.name);
    matches!(name, Some("del" | "unlink" | "getdel"))
}
