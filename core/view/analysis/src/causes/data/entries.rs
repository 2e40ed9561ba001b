//! Finds the entry that last changed a key, and what became of it on a server.

use super::chain::Chain;
use crate::command_log::Progress;
use crate::command_log::milestones::{Milestone, Standing};
use flotilla_cache::{Operation, RemovalReason, text};
use flotilla_check::Contradiction;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::cluster::written_at;
use flotilla_frame::commands::{Record, What};
use flotilla_frame::events::event_step;
use flotilla_frame::explain::shorten::shorten;
use flotilla_frame::explain::user_text::code;
use flotilla_redis::{Run, find};
use flotilla_sim::{Answered, AsCommand, World};
use flotilla_types::{Index, NodeId, Position};

/// How many of a key's newest changes are compared. Records are not in log order, because a reply
/// can arrive after later writes.
const MAX_CANDIDATES: usize = 16;
const MAX_COMMAND_CHARS: usize = 48;

/// A server at the moment in question.
pub(super) struct Server {
    pub id: NodeId,
    pub standing: Standing,
    /// The keys in question, each with the index of its last write if the cache has the key.
    pub keys: Vec<(Key, Option<Index>)>,
    /// The step after which `keys` were read.
    pub keys_read_in: u64,
}

/// An entry that wrote a key, or in which the key expired or was evicted.
pub(super) struct Change {
    /// The server that applied the entry first, and when.
    pub first_node: NodeId,
    pub first: Progress,
    /// `SET pet cat`. For a removal, it is the key.
    pub command: String,
    pub operation: Option<Operation>,
    pub removal: Option<RemovalReason>,
}

/// What became of an entry on one server.
#[derive(Clone, Copy)]
pub(super) enum Fate {
    Applied(Progress),
    /// It came in the leader's snapshot.
    Installed(Progress),
    /// It was in the snapshot with which the server started, or its arrival is not on record.
    Loaded,
    /// The applied index covers it, but the server neither applied it nor got it in its leader's
    /// snapshot.
    Skipped,
    /// The server took the index of its leader's snapshot, and its cache lacks the entry.
    NotInstalled(Progress),
    /// A leader was elected without it, or the server has applied another entry in its place.
    Lost,
    /// The server has not applied it yet.
    Pending,
}

impl Fate {
    /// Tells whether the server will never have the entry.
    pub fn is_harm(self) -> bool {
        matches!(self, Fate::Skipped | Fate::NotInstalled(_) | Fate::Lost)
    }

    pub fn is_abnormal(self) -> bool {
        self.is_harm() || matches!(self, Fate::Pending)
    }
}

impl Server {
    pub fn of(world: &World, id: NodeId, keys: &[Key]) -> Option<Server> {
        let state = world.node(id).state()?;
        let with_version = |key: &Key| {
            let version = key.get(state.cache).map(|cached| Index(cached.version));
            (key.clone(), version)
        };
        Some(Server {
            id,
            standing: Standing::of(&state),
            keys: keys.iter().map(with_version).collect(),
            keys_read_in: world.steps(),
        })
    }

    pub fn version_of(&self, key: &Key) -> Option<Index> {
        self.keys.iter().find(|(known, _)| known == key)?.1
    }

    /// Tells whether the cache has a key that this entry or a later one has written.
    fn reflects(&self, index: Index) -> bool {
        self.keys.iter().any(|(_, version)| *version >= Some(index))
    }
}

impl Change {
    pub fn position(&self) -> Position {
        Position::new(self.first.term, self.first.index)
    }

    /// Names the entry: `entry 286, SET pet cat`.
    pub fn name(&self) -> String {
        let Change { first, command, .. } = self;
        match self.removal {
            Some(_) => format!("entry {}, which removes {command}", first.index),
            None => format!("entry {}, {command}", first.index),
        }
    }

    /// Tells whether a check names this write among the requests that contradict each other.
    pub fn is_named_in(&self, contradiction: &Contradiction) -> bool {
        contradiction.calls.iter().any(|call| {
            call.began.time <= self.first.time && self.operation == Some((&*call.operation).into())
        })
    }
}

impl<'a> Chain<'a> {
    /// Finds the last accepted change of a key in the present cluster. Without a key, any write
    /// counts.
    pub(super) fn last_change(
        &self,
        server: &Server,
        key: Option<&Key>,
        accepts: impl Fn(&Change) -> bool,
    ) -> Option<Change> {
        let records = self.records().iter().rev();
        let of_key = records.filter(|record| match (&record.what, key) {
            (What::Asked(..), _) | (What::Removed(..), None) => false,
            (_, key) => key.is_none_or(|key| record.is_about(key)),
        });
        let changes = of_key.filter_map(|record| self.change(record));
        let mut changes = Vec::from_iter(changes.filter(accepts).take(MAX_CANDIDATES));

        // One entry can both remove a key and write it. The cache shows which came last.
        let version = key.and_then(|key| server.version_of(key));
        changes.sort_by_key(|change| {
            let is_outcome = change.removal.is_some() == version.is_none();
            (change.first.term, change.first.index, is_outcome)
        });
        let last = changes.pop()?;

        // A write that the server has applied may have left the key as it was, like a failed NX.
        let is_without_effect = version.is_some_and(|version| version < last.first.index)
            && matches!(
                self.fate(server, &last),
                Fate::Applied(applied) if event_step(applied.event) <= server.keys_read_in
            );
        let mut earlier = changes.into_iter();
        let writer =
            earlier.rfind(|change| is_without_effect && Some(change.first.index) == version);
        Some(writer.unwrap_or(last))
    }

    /// Adds and describes the last write to a key that a client has sent between the event `after`
    /// and `request`, unless it has been applied.
    pub(super) fn follow_unapplied(
        &mut self,
        key: &Key,
        after: u64,
        request: &Answered,
    ) -> Option<String> {
        let records = self.records();
        let since = &records[records.partition_point(|record| record.event <= after)..];
        let (record, client, write) = since.iter().rev().find_map(|record| match &record.what {
            What::Asked(client, sent) if record.time < request.invoked_at => {
                let write = Operation::from(&**sent);
                (writes(&write) && key.is_in(&write)).then_some((record, client, write))
            }
            _ => None,
        })?;

        // A write can be applied without changing this key, like a failed NX.
        let command = command_text(&write);
        let is_its_entry = |later: &Record| {
            matches!(&later.what, What::Applied(_, applied) if later.event > record.event
                && !applied.is_refused
                && command_text(&applied.operation) == command)
        };
        if since.iter().any(is_its_entry) {
            return None;
        }

        let title = format!("{client} sends {command}");
        self.add(record.event, title, "It has changed no cache.".into());
        Some(format!("{client}'s {command} has not taken effect"))
    }

    /// Returns the records of the present cluster until the moment in question.
    pub(super) fn records(&self) -> &'a [Record] {
        let all = &self.run.log.records;
        let past = &all[..all.partition_point(|record| record.step() <= self.step)];
        &past[past.partition_point(|record| record.time < self.cluster_began)..]
    }

    /// Returns the change that a record tells of. The command log has only the first entry at each
    /// index, so one that replaces a lost entry is known only from its reply.
    pub(super) fn change(&self, record: &Record) -> Option<Change> {
        let applied_now = |index| self.run.log.first_applied(index, record.time..=record.time);
        match &record.what {
            What::Applied(index, applied) if !applied.is_refused && writes(&applied.operation) => {
                Some(write(applied_now(*index)?, applied.operation.clone()))
            }
            What::Answered(_, answered) => self.change_of_reply(answered, written_at(answered)?),
            What::Removed(index, removed) => {
                let (first_node, first) = applied_now(*index)?;
                Some(Change {
                    first_node,
                    first,
                    command: code(&text(&removed.key)),
                    operation: None,
                    removal: Some(removed.why),
                })
            }
            _ => None,
        }
    }

    pub(super) fn change_of_reply(&self, answered: &Answered, index: Index) -> Option<Change> {
        let period = answered.invoked_at..=answered.answered_at;
        let first = self.run.log.first_applied(index, period)?;
        Some(write(first, (&*answered.operation).into()))
    }

    pub(super) fn fate(&self, server: &Server, change: &Change) -> Fate {
        let entry = change.position();
        let start = self.start_of(server.id, self.step);
        let since = start.map_or(self.cluster_began, |start| start.time);
        let progress = self.run.log.progress_during(server.id, since..=self.time);
        let arrival = progress.iter().rfind(|progress| {
            progress.index == entry.index || progress.by_snapshot && progress.index > entry.index
        });

        let started_with = start.and_then(|start| start.state.as_deref());
        let is_covered_at_start = started_with.is_some_and(|state| state.applied >= entry.index);
        match arrival.copied() {
            Some(applied) if !applied.by_snapshot && applied.term == entry.term => {
                Fate::Applied(applied)
            }
            None if is_covered_at_start && start.is_some_and(|start| self.is_unfounded(start)) => {
                Fate::Skipped
            }
            _ if self
                .election_without(entry, change.first.applied_in)
                .is_some() =>
            {
                Fate::Lost
            }
            Some(installed) if installed.by_snapshot => {
                let is_tampered = self.deviation_in(server.id, installed.event).is_some();
                if is_tampered && !server.reflects(entry.index) {
                    Fate::NotInstalled(installed)
                } else {
                    Fate::Installed(installed)
                }
            }
            None if is_covered_at_start => Fate::Loaded,
            None if server.standing.applied < entry.index => Fate::Pending,
            None if !server.standing.lacks(entry) => Fate::Loaded,
            _ => Fate::Lost,
        }
    }

    /// Tells whether the server has a key in question, and has started from another cluster's data.
    pub(super) fn has_foreign_key(&self, server: &Server) -> bool {
        let start = self.start_of(server.id, self.step);
        server.reflects(Index::ZERO) && start.is_some_and(|start| self.is_unfounded(start))
    }

    /// Tells whether a server starts with a cache that doesn't come from this cluster's entries.
    fn is_unfounded(&self, start: &Milestone) -> bool {
        let (Some(node), Some(state)) = (start.node(), &start.state) else {
            return false;
        };
        let earlier = self.cluster_began..=start.time;
        let progress = self.run.log.progress_during(node, earlier);
        let has_reached = progress
            .iter()
            .any(|reached| reached.index >= state.applied);
        let is_suspect =
            state.applied > state.commit || self.deviation_in(node, start.event).is_some();
        is_suspect && !has_reached
    }
}

fn write((first_node, first): (NodeId, Progress), operation: Operation) -> Change {
    Change {
        first_node,
        first,
        command: command_text(&operation),
        operation: Some(operation),
        removal: None,
    }
}

/// Tells whether an operation may change a key.
fn writes(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(all) | Operation::Series(all) => all.iter().any(writes),
        Operation::Redis(command) if command.words.is_empty() => false,
        Operation::Redis(command) => {
            find(&command.words).is_ok_and(|row| !matches!(row.run, Run::Read(_) | Run::Alone(_)))
        }
        other => !matches!(
            other,
            Operation::Read(_) | Operation::Expect { .. } | Operation::Unchanged { .. }
        ),
    }
}

pub(super) fn command_text(operation: &Operation) -> String {
    code(&shorten(
        &AsCommand(operation).to_string(),
        MAX_COMMAND_CHARS,
    ))
}

pub(super) fn key_text(key: &Key) -> String {
    code(&text(&key.bytes))
}
