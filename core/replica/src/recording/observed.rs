//! Derives what a recorded server did without running its code, for a recording that today's
//! replica can't repeat.
//!
//! A server begins with the log and the cache of its checkpoint or its files. The appends that it
//! receives extend its log by Raft's rule, and committed entries are applied by the rules of their
//! level. The [`Changes`] of each step add a leader's own entries, and the terms, roles and
//! indexes.
//!
//! The steps of old recordings lack those changes, so `observed/legacy.rs` concludes them from
//! messages. `evidence.rs` finds what a server sent among the inputs of the others.

mod applying;
mod evidence;
mod legacy;

pub use evidence::Evidence;

use super::checkpoint::Checkpoint;
use super::{Begin, Changes, Files, Role, ServerState};
use crate::codec;
use crate::persistence::replay_from_disk;
use crate::persistence::snapshots::{restore, restore_file};
use crate::{
    ClientId, Config, Effects, Envelope, Event, Input, Member, OperatorCommand, Request,
    RequestBody,
};
use flotilla_cache::{Cache, Command, Sequence, SessionId};
use flotilla_raft::{
    AppendRequest, Entry, Event as RaftEvent, Fit, InstalledLog, Log, Membership, Message, Payload,
    SnapshotRequest,
};
use flotilla_storage::Disk;
use flotilla_types::{ClusterId, Index, Map, NodeId, Position, Rope, SmallMap, Term};
use serde::Serialize;
use std::sync::Arc;

/// No real log is this long. Ignoring higher indexes keeps a corrupt file from overflowing one.
const MAX_INDEX: Index = Index(1 << 53);

/// A recorded server, as far as its recording shows it. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct ObservedServer {
    config: Arc<Config>,
    cluster: ClusterId,
    id: NodeId,
    term: Term,
    role: Role,
    leader: Option<NodeId>,
    membership: Arc<Membership>,
    log: Log,
    commit: Index,
    applied: Position,
    cache: Cache,
    /// The applied index that the server has recorded, if its steps have their changes.
    recorded_applied: Option<Index>,
    unknown: Unknown,
    is_shutting_down: bool,
    /// The latest term that it has led.
    led: Option<Term>,
    /// What each follower has acknowledged in that term.
    matched: SmallMap<NodeId, Index>,
    /// The last entry of the snapshot that is arriving, and its bytes so far.
    incoming: Option<(Position, Rope)>,
    /// The client and the ID of each write that it has received as a leader, and not yet applied.
    requests: Map<(SessionId, Sequence), (ClientId, u64)>,
}

/// What a recording doesn't tell about a server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unknown {
    /// Whether the log begins after entries that are not recorded, and not after a snapshot.
    pub first_entries: bool,
    /// Whether the log may continue with entries that only this server had.
    pub last_entries: bool,
    /// Why the cache stays behind the commit index.
    pub next_to_apply: Option<Missing>,
}

/// What a recording lacks to apply a committed entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Missing {
    Entry,
    /// What the entry's script did.
    Script,
}

/// A change of a server whose reason is not recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Observation {
    Role { role: Role, term: Term },
    Committed { to: Index },
    CacheStops { applied: Index, missing: Missing },
    ShuttingDown,
}

impl ObservedServer {
    /// Returns the server at the beginning of a recorded run, or `None` if its settings, its
    /// checkpoint or its files can't be read.
    #[must_use]
    pub fn begin(begin: &Begin, evidence: &Evidence) -> Option<ObservedServer> {
        let config = Arc::new(begin.config()?);
        let member = begin.member();
        let Some(checkpoint) = &begin.checkpoint else {
            return ObservedServer::start(config, &member, &Files::unpack(&begin.files)?, evidence);
        };

        let Checkpoint { head, cache, .. } = Checkpoint::read(checkpoint)?;
        Some(ObservedServer {
            log: head.log().filter(|log| log.last().index < MAX_INDEX)?,
            cache: Cache::restore(config.cache.clone(), cache).ok()?,
            term: head.term,
            role: head.role,
            leader: head.leader,
            membership: head.membership,
            commit: head.commit,
            applied: head.applied,
            led: (head.role == Role::Leader).then_some(head.term),
            ..ObservedServer::empty(config, &member)
        })
    }

    /// Returns the server that starts from these files, or `None` if it can't.
    #[must_use]
    pub fn start(
        config: Arc<Config>,
        member: &Member,
        disk: &dyn Disk,
        evidence: &Evidence,
    ) -> Option<ObservedServer> {
        let identity = replay_from_disk::identity(member);
        let recovered = flotilla_storage::recover(disk, identity, &config.storage).ok()?;
        let mut server = ObservedServer::empty(config, member);
        if let Some(file) = &recovered.snapshot_before_repairs() {
            let restored = restore_file(&server.config, member, disk, file).ok()?;
            server.applied = restored.snapshot.covers;
            server.membership = restored.snapshot.membership;
            server.cache = restored.state.cache;
        }

        server.term = recovered.hard_state.term;
        server.log = Log::new(server.applied, []);
        for stored in recovered.entries {
            server.push(codec::entry(stored)?);
        }
        server.commit = recovered.commit.max(server.applied.index);
        server.apply_committed(evidence, &mut Effects::default());
        Some(server)
    }

    fn empty(config: Arc<Config>, member: &Member) -> ObservedServer {
        ObservedServer {
            cluster: member.cluster,
            id: member.node,
            term: Term::ZERO,
            role: Role::Follower,
            leader: None,
            membership: Arc::new(Membership::of_voters(&member.voters)),
            log: Log::default(),
            commit: Index::ZERO,
            applied: Position::ZERO,
            cache: Cache::with_secret(config.cache.clone(), config.hash_secret),
            recorded_applied: None,
            unknown: Unknown::default(),
            is_shutting_down: false,
            led: None,
            matched: SmallMap::new(),
            incoming: None,
            requests: Map::new(),
            config,
        }
    }

    #[must_use]
    pub fn state(&self) -> ServerState<'_> {
        ServerState {
            id: self.id,
            term: self.term,
            role: self.role,
            leader: self.leader,
            membership: &self.membership,
            log: &self.log,
            commit: self.commit,
            applied: self.applied,
            cache: &self.cache,
        }
    }

    #[must_use]
    pub fn unknown(&self) -> Unknown {
        self.unknown
    }

    /// Tells whether an operator has told the server to shut down.
    #[must_use]
    pub fn is_shutting_down(&self) -> bool {
        self.is_shutting_down
    }

    /// Follows one recorded step. `sent` has those of its messages whose contents are known. `out`
    /// gets the events of the log and the cache, and the replies to writes.
    pub fn step(
        &mut self,
        inputs: &[Input],
        sent: &[Envelope],
        changes: Option<&Changes>,
        evidence: &Evidence,
        out: &mut Effects,
    ) -> Vec<Observation> {
        let (before, was_shutting_down) = ((self.role, self.term), self.is_shutting_down);
        let (commit, missing) = (self.commit, self.unknown.next_to_apply);

        // Terms and roles are inferred in any case, because they decide which appends count.
        let recorded = changes.map(|changes| (changes, (self.term, self.role, self.commit)));
        inputs.iter().for_each(|input| self.on_input(input, out));
        match recorded {
            Some((changes, unchanged)) => self.follow(changes, unchanged, out),
            None => self.infer(inputs, sent, evidence, out),
        }
        self.apply_committed(evidence, out);

        let (role, term) = (self.role, self.term);
        let stop = self.unknown.next_to_apply.filter(|_| missing.is_none());
        let observations = [
            (self.is_shutting_down && !was_shutting_down).then_some(Observation::ShuttingDown),
            (before != (role, term)).then_some(Observation::Role { role, term }),
            (commit < self.commit).then_some(Observation::Committed { to: self.commit }),
            stop.map(|missing| Observation::CacheStops {
                applied: self.applied.index,
                missing,
            }),
        ];
        observations.into_iter().flatten().collect()
    }

    /// Adopts the changes that a step has recorded. `unchanged` holds if they have no status.
    fn follow(&mut self, changes: &Changes, unchanged: (Term, Role, Index), out: &mut Effects) {
        let status = changes.status;
        let (term, role, commit) = status.map_or(unchanged, |new| (new.term, new.role, new.commit));
        self.set_role(term, role);
        self.commit = commit;
        let applied = status.map(|status| status.applied);
        self.recorded_applied = applied.or(self.recorded_applied);
        self.merge(None, self.log.last(), &changes.appended, out);
    }

    fn set_role(&mut self, term: Term, role: Role) {
        if (term, role) == (self.term, self.role) {
            return;
        }
        (self.term, self.role) = (term, role);
        self.leader = (role == Role::Leader).then_some(self.id);
        if role == Role::Leader && self.led.replace(term) != Some(term) {
            self.matched.clear();
            self.requests = Map::new();
        }
    }

    fn on_input(&mut self, input: &Input, out: &mut Effects) {
        match input {
            Input::Message(Envelope { from, message, .. }) if message.term() >= self.term => {
                match message {
                    Message::AppendRequest(append) => self.on_append(*from, append, out),
                    Message::SnapshotRequest(piece) => self.on_piece(*from, piece, out),
                    _ => {}
                }
            }
            Input::Request(Request {
                client,
                id,
                body: RequestBody::Command(Command::Apply(apply)),
            }) if self.role == Role::Leader => {
                let write = (apply.session, apply.sequence);
                self.requests.insert(write, (*client, *id));
            }
            Input::Operator(OperatorCommand::ShutDown) => self.is_shutting_down = true,
            _ => {}
        }
    }

    fn follow_leader(&mut self, leader: NodeId, term: Term) {
        self.set_role(term, Role::Follower);
        self.leader = Some(leader);
    }

    fn on_append(&mut self, leader: NodeId, append: &AppendRequest, out: &mut Effects) {
        self.follow_leader(leader, append.term);
        // The server has all entries of a term that it led, even those that are not recorded.
        if self.led == Some(append.previous.term) {
            self.skip_to(append.previous);
        }
        if let Some(matched) = self.merge(Some(leader), append.previous, &append.entries, out) {
            self.commit = self.commit.max(append.commit.min(matched));
        }
    }

    /// Makes the log continue after an entry that the server is known to have.
    fn skip_to(&mut self, position: Position) {
        if matches!(self.log.fit(position), Fit::Missing | Fit::Conflict(_))
            && position.index < MAX_INDEX
        {
            self.log = Log::new(position, []);
            self.unknown.first_entries = true;
        }
    }

    /// Adds the entries after `previous` to the log, as a follower does, and returns the index up
    /// to which both match. `leader` is their sender, or `None` for the server's own entries.
    fn merge(
        &mut self,
        leader: Option<NodeId>,
        mut previous: Position,
        entries: &[Entry],
        out: &mut Effects,
    ) -> Option<Index> {
        if matches!(self.log.fit(previous), Fit::Missing | Fit::Conflict(_)) {
            return None;
        }

        let mut first_new = None;
        for entry in entries {
            let position = entry.position;
            if position.index != previous.index.next() {
                break;
            }
            match self.log.fit(position) {
                Fit::Matches | Fit::Unknown => {}
                Fit::Conflict(_) if position.index <= self.commit => return None,
                fit @ (Fit::Conflict(_) | Fit::Missing) => {
                    if let Fit::Conflict(held) = fit {
                        self.truncate(previous, Position::new(held, position.index), entry, out);
                    }
                    first_new.get_or_insert(position);
                    self.push(entry.clone());
                }
            }
            previous = position;
        }

        if let Some(first) = first_new {
            self.unknown.last_entries = false;
            let last = self.log.last();
            let appended = RaftEvent::EntriesAppended {
                leader,
                first,
                last,
            };
            out.events.push(Event::Raft(appended));
        }
        Some(previous.index)
    }

    /// Removes the entries from `first` on, which `entry` replaces. `previous` is before them.
    fn truncate(&mut self, previous: Position, first: Position, entry: &Entry, out: &mut Effects) {
        let (last, term) = (self.log.last(), entry.position.term);
        let truncated = RaftEvent::LogTruncated { first, last, term };
        out.events.push(Event::Raft(truncated));
        if first.index > self.log.disk_only() {
            self.log.truncate_from(first.index);
        } else {
            self.log = Log::new(previous, []);
        }
    }

    fn push(&mut self, entry: Entry) {
        if let Payload::Membership(membership) = &entry.payload {
            self.membership = Arc::clone(membership);
        }
        self.log.push(entry);
    }

    /// Collects a piece of the leader's snapshot, and installs the snapshot after the last one.
    fn on_piece(&mut self, leader: NodeId, piece: &SnapshotRequest, out: &mut Effects) {
        self.follow_leader(leader, piece.term);
        let covers = piece.covers;
        if covers.index <= self.commit || covers.index >= MAX_INDEX {
            return;
        }

        self.incoming.take_if(|(arriving, _)| *arriving != covers);
        let (_, data) = self.incoming.get_or_insert((covers, Rope::default()));
        if piece.offset == data.len() {
            data.push(piece.data.clone());
        }
        let Some((_, data)) = self.incoming.take_if(|(_, data)| data.len() >= piece.total) else {
            return;
        };
        let Ok(restored) = restore(&self.config, self.cluster, covers, &data) else {
            return;
        };

        let last = self.log.last().index;
        let log = if self.log.fit(covers) == Fit::Matches {
            self.log.compact(covers.index);
            InstalledLog::SuffixKept { last }
        } else {
            self.log = Log::new(covers, []);
            self.membership = restored.snapshot.membership;
            InstalledLog::Replaced { last }
        };
        self.cache = restored.state.cache;
        (self.commit, self.applied) = (covers.index, covers);
        self.unknown = Unknown::default();
        let installed = RaftEvent::SnapshotInstalled { covers, log };
        out.events.push(Event::Raft(installed));
    }
}
