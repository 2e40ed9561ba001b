//! A host for the crate `raft`, with ticks, pre-vote, empty entries and snapshots.

use crate::{Action, Input, Server};
use protobuf::Message as _;
use raft::eraftpb::{ConfState, Entry, HardState, Message, MessageType, Snapshot};
use raft::storage::MemStorage;
use raft::{Config, GetEntriesContext, RawNode, SnapshotStatus, StateRole, Storage};
use serde_json::{Value, json};
use slog::{Discard, Logger, o};
use std::error::Error;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const TICK_MILLIS: u64 = 10;
const ELECTION_TICKS: usize = 15;
const SNAPSHOT_INTERVAL: u64 = 6;

/// A snapshot's last index and term.
type Base = (u64, u64);
/// Term, vote, commit index, base, and each entry's term and command.
type Stored = (u64, u64, u64, Base, Vec<(u64, Option<String>)>);

pub struct Host {
    node: RawNode<MemStorage>,
    members: ConfState,
    base: Base,
    applied: u64,
    ticked_at: u64,
    election_ticks: usize,
    send: Vec<Value>,
    apply: Vec<Value>,
}

fn id(name: &str) -> u64 {
    crate::number(name).into()
}

fn command(entry: &Entry) -> Value {
    json!((!entry.data.is_empty()).then(|| String::from_utf8_lossy(&entry.data)))
}

/// Fills the storage with a snapshot up to `base`, the later entries, and the hard state.
fn fill(
    storage: &MemStorage,
    members: &ConfState,
    base: Base,
    entries: &[Entry],
    state: HardState,
) -> Result<()> {
    let mut snapshot = Snapshot::default();
    let covers = snapshot.mut_metadata();
    (covers.index, covers.term) = base;
    covers.set_conf_state(members.clone());
    if covers.index > 0 {
        storage.wl().apply_snapshot(snapshot)?;
    }
    storage.wl().append(entries)?;
    storage.wl().set_hardstate(state);
    Ok(())
}

impl Server for Host {
    fn step(&mut self, input: &Input) -> Value {
        self.try_step(input).expect("the crate takes each input")
    }
}

impl Host {
    pub fn new(input: &Input) -> Result<Host> {
        let members = ConfState::from((input.nodes.iter().map(|name| id(name)), []));
        let stored: Option<Stored> = serde_json::from_value(input.stored.clone())?;
        let (term, vote, commit, base, log) = stored.unwrap_or_default();
        let entry = |(index, (term, command)): (u64, (u64, Option<String>))| Entry {
            index,
            term,
            data: command.unwrap_or_default().into(),
            ..Entry::default()
        };
        let entries = Vec::from_iter((base.0 + 1..).zip(log).map(entry));
        let storage = MemStorage::new_with_conf_state(members.clone());
        fill(
            &storage,
            &members,
            base,
            &entries,
            HardState {
                term,
                vote,
                commit,
                ..HardState::default()
            },
        )?;

        let config = Config {
            id: id(&input.node),
            election_tick: ELECTION_TICKS,
            heartbeat_tick: 5,
            applied: base.0,
            max_size_per_msg: 64,
            pre_vote: true,
            check_quorum: true,
            ..Config::default()
        };
        Ok(Host {
            node: RawNode::new(&config, storage, &Logger::root(Discard, o!()))?,
            members,
            base,
            applied: base.0,
            ticked_at: input.now,
            election_ticks: ELECTION_TICKS,
            send: Vec::new(),
            apply: vec![json!([base.0])],
        })
    }

    fn try_step(&mut self, input: &Input) -> Result<Value> {
        while self.ticked_at + TICK_MILLIS <= input.now {
            // The crate draws its timeout from the system's randomness, which no seed repeats.
            if self.node.raft.election_elapsed == 0 {
                self.election_ticks = (ELECTION_TICKS as f64 * (1.0 + input.random)) as usize;
            }
            self.node
                .raft
                .set_randomized_election_timeout(self.election_ticks);
            self.node.tick();
            self.ticked_at += TICK_MILLIS;
        }

        // Errors are ignored: the crate refuses a proposal, also a forwarded one, if it knows no
        // leader.
        if input.action == Action::Propose {
            drop(self.node.propose(Vec::new(), input.command.clone().into()));
        } else if input.action == Action::Receive {
            let bytes: Vec<u8> = serde_json::from_value(input.body["bytes"].clone())?;
            drop(self.node.step(Message::parse_from_bytes(&bytes)?));
        }

        while self.node.has_ready() {
            self.handle_ready()?;
        }
        self.compact()?;
        self.answer()
    }

    fn handle_ready(&mut self) -> Result<()> {
        let mut ready = self.node.ready();
        let storage = self.node.store().clone();
        let mut messages = ready.take_messages();
        if !ready.snapshot().is_empty() {
            let covers = ready.snapshot().get_metadata();
            self.base = (covers.index, covers.term);
            self.applied = covers.index;
            self.apply.push(json!([covers.index]));
            storage.wl().apply_snapshot(ready.snapshot().clone())?;
        }
        let mut committed = ready.take_committed_entries();
        storage.wl().append(ready.entries())?;
        if let Some(state) = ready.hs() {
            storage.wl().set_hardstate(state.clone());
        }
        messages.extend(ready.take_persisted_messages());

        let mut light = self.node.advance(ready);
        if let Some(commit) = light.commit_index() {
            storage.wl().mut_hard_state().commit = commit;
        }
        messages.extend(light.take_messages());
        committed.extend(light.take_committed_entries());
        for entry in committed {
            self.applied = entry.index;
            self.apply.push(json!([entry.index, command(&entry)]));
        }
        self.node.advance_apply();

        for message in messages {
            if message.msg_type == MessageType::MsgSnapshot {
                self.node
                    .report_snapshot(message.to, SnapshotStatus::Finish);
            }
            let body = json!({ "type": format!("{:?}", message.msg_type), "bytes": message.write_to_bytes()? });
            self.send
                .push(json!({ "to": format!("n{}", message.to), "body": body }));
        }
        Ok(())
    }

    fn entries_after(&self, index: u64) -> Result<Vec<Entry>> {
        let storage = self.node.store();
        let context = GetEntriesContext::empty(false);
        match storage.last_index()? {
            last if last > index => Ok(storage.entries(index + 1, last + 1, None, context)?),
            _ => Ok(Vec::new()),
        }
    }

    fn compact(&mut self) -> Result<()> {
        if self.applied >= self.base.0 + SNAPSHOT_INTERVAL {
            let storage = self.node.store();
            let entries = self.entries_after(self.applied)?;
            self.base = (self.applied, storage.term(self.applied)?);
            let state = storage.rl().hard_state().clone();
            fill(storage, &self.members, self.base, &entries, state)?;
        }
        Ok(())
    }

    fn answer(&mut self) -> Result<Value> {
        let entries = self.entries_after(self.base.0)?;
        let log = Value::from_iter(
            entries
                .iter()
                .map(|entry| json!([entry.term, command(entry)])),
        );
        let raft = &self.node.raft;
        let stored = self.node.store().rl().hard_state().clone();

        // The crate sends to its followers in the order of a hash table.
        self.send.sort_by_key(|sent| sent["to"].to_string());
        Ok(json!({
            "send": std::mem::take(&mut self.send),
            "apply": std::mem::take(&mut self.apply),
            "store": [stored.term, stored.vote, stored.commit, self.base, log],
            "term": raft.term,
            "role": match raft.state {
                StateRole::Follower => "follower",
                StateRole::PreCandidate => "pre-candidate",
                StateRole::Candidate => "candidate",
                StateRole::Leader => "leader",
            },
            "vote": (raft.vote > 0).then(|| format!("n{}", raft.vote)),
            "commit": raft.raft_log.committed,
            "base": self.base,
            "log": log,
            "match": Value::from_iter(raft.prs().iter().map(|(id, progress)| (format!("n{id}"), progress.matched))),
        }))
    }
}
