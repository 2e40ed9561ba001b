//! The data on the stage, which is the playground's drawing of the cluster: a few keys of each
//! cache, and the commands of entries and clients.
//!
//! It knows nothing of layout. `recent.rs` follows the run, and `caches.rs` compares the servers.
//! `network.rs` has sites and links, `partition.rs` the sides of a partition, `elections.rs` who
//! may win, and `catch_up.rs` the progress of servers that are far behind.

pub mod caches;
mod catch_up;
pub mod elections;
pub mod network;
pub mod partition;
mod recent;

use crate::cluster::command_of;
use crate::cluster::key::{Key, requests};
use crate::explain::cache::{command_text, is_ok, told};
use crate::explain::membership::on_hold;
use crate::explain::requests::short;
use crate::model::{ClientKind, EventSubject, StageClient, StageEntry, StageSnapshot};
use flotilla_cache::{Command, Operation};
use flotilla_raft::{Entry, Membership, Payload};
use flotilla_sim::{Action, AsCommand, Client, Operation as Request, OperationResult, World};
use flotilla_types::{Index, NodeId, SmallMap};
pub use recent::Recent;

const SHOWN_KEYS: usize = 3;
/// How many entries before and after the end of a log show their commands, however old they are.
const AROUND_END: u64 = 8;

/// Returns a label that is short enough for an entry's cell.
fn label(command: &Command) -> String {
    match command {
        Command::OpenSession => "open a session".into(),
        Command::Advance => "timestamp".into(),
        Command::Compare => "compare contents".into(),
        Command::SetParameters(_) => "parameters".into(),
        Command::Found(_) | Command::Restarted(_) => "settings".into(),
        many if requests(many).len() > 1 => format!("{} commands", requests(many).len()),
        Command::Apply(apply) => request_label(&apply.operation),
        other => command_text(other),
    }
}

fn is_housekeeping(command: &Command) -> bool {
    !matches!(
        command,
        Command::Apply(_) | Command::Evict(_) | Command::Configure(_)
    )
}

/// Labels an operation. The end of a label may be cut off, so a write comes before its condition.
fn request_label(operation: &Operation) -> String {
    if let Operation::Batch(operations) = operation
        && let [Operation::Expect { key, version }, write] = &operations[..]
    {
        let write = AsCommand(write);
        let key = Key {
            database: 0,
            bytes: key.clone(),
        }
        .name()
        .name;
        return match version {
            Some(version) => format!("{write} if {key} v{version}"),
            None => format!("{write} if no {key}"),
        };
    }
    AsCommand(operation).to_string()
}

/// Labels a client's request, including the server and the path of a read.
fn sent_label(request: &Request) -> String {
    match request {
        Request::Batch { .. } => request_label(&request.into()),
        other => other.to_string(),
    }
}

/// Returns as many different keys as a cache on the stage has rows.
fn first_distinct<'k>(keys: impl Iterator<Item = &'k Key>) -> Vec<&'k Key> {
    let mut distinct = Vec::new();
    for key in keys {
        if distinct.len() < SHOWN_KEYS && !distinct.contains(&key) {
            distinct.push(key);
        }
    }
    distinct
}

impl Recent {
    /// Chooses the keys to show, and returns them in the order of their rows, each with its rank.
    ///
    /// The `pinned` keys have the first rows, and those that changed last have the rest. A `wanted`
    /// key outranks both. If it has no row, it takes that of the lowest rank. No other key moves.
    pub fn shown_keys(&self, pinned: &[Key], wanted: &[Key]) -> Vec<(Key, usize)> {
        let changed = self.keys.iter().map(|changed| &changed.key);
        let default_keys = first_distinct(pinned.iter().chain(changed));
        let ranked = first_distinct(wanted.iter().chain(default_keys.iter().copied()));

        let mut rows = default_keys.clone();
        rows.sort_by_key(|key| {
            if pinned.contains(key) {
                return None;
            }
            Some(self.keys.iter().find(|changed| changed.key == **key)?.row)
        });
        for key in ranked.iter().filter(|key| !default_keys.contains(key)) {
            match rows.iter_mut().find(|shown| !ranked.contains(shown)) {
                Some(row) => *row = key,
                None => rows.push(key),
            }
        }

        let with_rank =
            |key: &Key| Some((key.clone(), ranked.iter().position(|other| *other == key)?));
        rows.into_iter().filter_map(with_rank).collect()
    }

    pub fn entries(&self, followed: Option<&Key>) -> Vec<StageEntry> {
        let view = |(entry, leader): &(Entry, NodeId)| self.entry(entry, Some(*leader), followed);
        self.entries.iter().map(view).collect()
    }

    /// Finds the entries around the end of each log that are too old for [`Recent::entries`].
    pub fn older_entries(&self, world: &World, followed: Option<&Key>) -> Vec<StageEntry> {
        let logs = || {
            world
                .nodes()
                .iter()
                .filter_map(|node| Some(node.state()?.log))
        };
        let mut found = SmallMap::new();
        for Index(end) in logs().map(|log| log.last().index) {
            let after = Index(end.saturating_sub(AROUND_END));
            let last = Index(end + AROUND_END);
            let around = logs().flat_map(|log| log.range(after, last));
            found.extend(around.map(|entry| (entry.position, entry)));
        }

        // Skip the entries of the scenario's initial logs, and those that are shown already.
        found.retain(|at, _| !elections::is_given(world, *at));
        found.retain(|at, _| self.entries.iter().all(|(entry, _)| entry.position != *at));
        Vec::from_iter(
            found
                .values()
                .map(|entry| self.entry(entry, None, followed)),
        )
    }

    /// Returns the text in the cell of the newest entry at this index.
    pub fn label_at(&self, index: Index) -> Option<String> {
        let (entry, leader) = self
            .entries
            .iter()
            .rfind(|(entry, _)| entry.position.index == index)?;
        Some(self.entry(entry, Some(*leader), None).text)
    }

    fn entry(&self, entry: &Entry, leader: Option<NodeId>, followed: Option<&Key>) -> StageEntry {
        let command = command_of(entry);
        let mut carried = command.iter().flat_map(requests);
        StageEntry {
            index: entry.position.index.0,
            term: entry.position.term.0,
            text: match entry.payload {
                Payload::Noop => {
                    leader.map_or("new leader".into(), |leader| format!("{leader} leads"))
                }
                Payload::Membership(ref members) => {
                    self.members_label(entry.position.index, members)
                }
                Payload::Command(_) => command.as_ref().map(label).unwrap_or_default(),
            },
            key: carried
                .clone()
                .flat_map(Key::all_of)
                .next()
                .map(|key| key.name()),
            is_followed: followed.is_some_and(|key| carried.any(|request| key.is_in(request))),
            is_housekeeping: command.as_ref().is_some_and(is_housekeeping),
            number: match &command {
                Some(Command::Apply(apply)) => Some(apply.sequence.0),
                _ => None,
            },
        }
    }

    /// Labels a membership entry by the vote that it puts on hold or restores, or else by its stage
    /// in a change of the voters.
    fn members_label(&self, index: Index, members: &Membership) -> String {
        let mut earlier = self
            .entries
            .iter()
            .rev()
            .filter(|(entry, _)| entry.position.index < index);
        let before = earlier.find_map(|(entry, _)| match &entry.payload {
            Payload::Membership(before) => Some(before),
            _ => None,
        });
        let was_joint = before.is_some_and(|before| before.is_joint());
        let before = before.map(|before| on_hold(before)).unwrap_or_default();

        let now = on_hold(members);
        let held = now.iter().find(|id| !before.contains(id));
        let restored = before
            .iter()
            .find(|id| !now.contains(id) && members.is_voter(**id));
        match (held, restored) {
            (Some(node), _) => format!("{node}: vote on hold"),
            (_, Some(node)) => format!("{node}: vote counts"),
            _ if members.is_joint() => "both lists".into(),
            _ if was_joint => "new list".into(),
            _ => "members".into(),
        }
    }

    pub fn snapshots<'k>(&self, keys: impl Iterator<Item = &'k Key> + Clone) -> Vec<StageSnapshot> {
        let views = self.snapshots.iter().map(|(server, snapshot)| {
            let value = |key: &Key| {
                snapshot
                    .values
                    .iter()
                    .find(|(saved, _)| saved == key)
                    .map(|(_, value)| value.clone())
            };
            StageSnapshot {
                server: server.0,
                last: snapshot.last.0,
                keys: snapshot.keys,
                is_foreign: Some(snapshot.time) < self.recreated,
                values: keys.clone().map(value).collect(),
            }
        });
        views.collect()
    }

    /// Names the commands of the latest commit and the latest answer, whose captions lack them.
    pub fn subjects(&self, world: &World) -> Vec<EventSubject> {
        let commit = self.commit.and_then(|(time, index)| {
            let (entry, _) = self
                .entries
                .iter()
                .rfind(|(entry, _)| entry.position.index == index)?;
            Some(EventSubject {
                time: time.0,
                kind: "committed",
                command: label(&command_of(entry)?),
            })
        });

        let answers = world.clients().iter().filter_map(Client::last_answer);
        let answer = answers
            .max_by_key(|answer| answer.answered_at)
            .map(|answer| EventSubject {
                time: answer.answered_at.0,
                kind: "answered",
                command: sent_label(&answer.operation),
            });
        commit.into_iter().chain(answer).collect()
    }

    /// Returns a label if the client believes that it holds `lock`, whatever has become of the lock
    /// since. The label names the lock's version if the scenario uses that as a fencing token.
    pub fn lock(&self, world: &World, client: &Client, lock: &Key) -> Option<String> {
        let created = self
            .created
            .get(&client.id())
            .filter(|created| created.key == *lock)?;
        let mut actions = world.scenario().actions.iter();
        if actions.any(|timed| expects_version(&timed.action, lock)) {
            return Some(format!("lock, token {}", created.version));
        }
        Some("holds the lock".into())
    }
}

/// Tells whether an action sends a batch that depends on the version of this key.
fn expects_version(action: &Action, wanted: &Key) -> bool {
    let Action::Ask {
        operation: Request::Batch { operations },
        ..
    } = action
    else {
        return false;
    };
    let mut parts = operations.iter();
    parts.any(|part| matches!(part, Request::Expect { key, .. } if Key::plain(key) == *wanted))
}

/// Describes a client's open or last request. `target` is the server that it asked last.
pub fn client(client: &Client, target: NodeId) -> StageClient {
    let current = client.current().map(|(request, ..)| request);
    let last = client.last_answer();
    let mut view = StageClient::default();
    if let Some(request) = current.or(last.map(|answer| &*answer.operation)) {
        view.kind = Some(ClientKind::Paper);
        view.command = sent_label(request);
        view.key = Key::all_of(&request.into()).first().map(Key::name);
    }

    let reply = last.map(told);
    if let Some(request) = current {
        view.short = short(request);
        let is_busy = client.queued() > 0 || client.has_workload();
        view.told = format!("waiting for {target}");
        view.waits = true;
        if is_busy {
            view.previous = reply.map(|(text, _)| text);
        }
    } else {
        (view.told, view.tone) = reply.unwrap_or_default();
        if let Some(OperationResult::Applied { answer, .. }) = last.map(|last| &last.result) {
            view.is_ok = is_ok(answer);
        }
    }
    view
}
