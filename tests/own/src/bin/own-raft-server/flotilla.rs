//! A host for `flotilla-raft`, with the duties that `core/raft/examples/replicated_sum.rs`
//! explains.

use crate::{Action, Input, Server};
use bytes::Bytes;
use flotilla_raft::{
    Config, Entry, Membership, Message, Output, Payload, Persist, Raft, Restored, Role, Snapshot,
};
use flotilla_types::{Index, Instant, NodeId, Position, Term};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

const SNAPSHOT_INTERVAL: u64 = 6;

/// The state that survives a crash. Only records change the log here, so a record that Raft forgets
/// is missing after a crash.
#[derive(Default, Serialize, Deserialize)]
struct Disk {
    term: Term,
    vote: Option<NodeId>,
    base: Position,
    entries: Vec<Entry>,
}

impl Disk {
    fn write(&mut self, record: Persist) {
        match record {
            Persist::HardState { term, vote } => (self.term, self.vote) = (term, vote),
            Persist::Entry(new) => {
                self.entries
                    .retain(|entry| entry.position.index < new.position.index);
                self.entries.push(new);
            }
            Persist::Snapshot(base) => {
                self.entries
                    .retain(|entry| entry.position.index > base.index);
                self.base = base;
            }
            Persist::Reset(base) => (self.base, self.entries) = (base, Vec::new()),
        }
    }
}

pub struct Host {
    raft: Raft,
    members: Arc<Membership>,
    disk: Disk,
    applied: Index,
    send: Vec<Value>,
    apply: Vec<Value>,
}

fn id(name: &str) -> NodeId {
    NodeId(crate::number(name))
}

fn command(entry: &Entry) -> Value {
    match &entry.payload {
        Payload::Command(bytes) => json!(String::from_utf8_lossy(bytes)),
        Payload::Noop | Payload::Membership(_) => Value::Null,
    }
}

/// Makes a snapshot with dummy content. The checks follow the state machine, so it needs no real
/// one.
fn snapshot(covers: Position, members: &Arc<Membership>) -> Snapshot {
    Snapshot::new(
        covers,
        Arc::clone(members),
        Bytes::from(format!("up to {covers}")),
    )
}

impl Host {
    pub fn new(start: &Input) -> Host {
        let disk = Disk::deserialize(&start.stored).unwrap_or_default();
        let members = Arc::new(Membership::of_voters(&Vec::from_iter(
            start.nodes.iter().map(|name| id(name)),
        )));
        let has_snapshot = disk.base != Position::ZERO;
        let restored = Restored {
            bootstrap: Membership::clone(&members),
            term: disk.term,
            vote: disk.vote,
            snapshot: has_snapshot.then(|| snapshot(disk.base, &members)),
            entries: disk.entries.clone(),
            ..Restored::default()
        };

        let config = Config {
            trailing_entries: 2,
            snapshot_chunk_bytes: 8,
            ..Config::default()
        };
        let setup = (Arc::new(config), start.random.to_bits());
        let raft = Raft::new(id(&start.node), setup, restored, Instant(start.now * 1_000));

        let apply = vec![json!([disk.base.index])];
        Host {
            raft,
            members,
            applied: disk.base.index,
            disk,
            send: Vec::new(),
            apply,
        }
    }

    fn handle_output(&mut self, now: Instant, mut out: Output) {
        loop {
            let mut next = Output::default();
            assert_eq!(out.conflict, None);
            if let Some(covers) = out.installed {
                self.applied = covers.index;
                self.apply.push(json!([covers.index]));
            }
            let sent =
                |(to, body): (NodeId, Message)| json!({ "to": to.to_string(), "body": body });
            self.send.extend(out.messages.into_iter().map(sent));
            if !out.records.is_empty() {
                let stored = self.raft.records_issued();
                out.records
                    .into_iter()
                    .for_each(|record| self.disk.write(record));
                self.raft.on_durable(now, stored, &mut next);
            }
            if let Some(received) = out.received {
                self.raft.on_snapshot_stored(
                    now,
                    snapshot(received.covers, &self.members),
                    &mut next,
                );
            }
            while next.installed.is_none() && self.applied < self.raft.commit() {
                self.applied = self.applied.next();
                let entry = self
                    .raft
                    .log()
                    .get(self.applied)
                    .expect("it is not applied yet");
                self.apply.push(json!([self.applied, command(entry)]));
                if self.applied.0.is_multiple_of(SNAPSHOT_INTERVAL) {
                    self.raft
                        .on_snapshot_taken(snapshot(entry.position, &self.members), &mut next);
                }
            }
            if next == Output::default() {
                return;
            }
            out = next;
        }
    }

    fn answer(&mut self) -> Value {
        let raft = &self.raft;
        let log = self.raft.log();
        let (role, progress) = match raft.role() {
            Role::Follower(_) => ("follower", &[][..]),
            Role::PreCandidate(_) => ("pre-candidate", &[][..]),
            Role::Candidate(_) => ("candidate", &[][..]),
            Role::Leader(leader) => ("leader", &leader.progress[..]),
        };
        let entries = log.range(log.base().index, log.last().index);
        let matched = progress
            .iter()
            .map(|peer| (peer.node.to_string(), peer.matched.0));

        json!({
            "send": std::mem::take(&mut self.send),
            "apply": std::mem::take(&mut self.apply),
            "wake": raft.deadline().map(|deadline| deadline.0 as f64 / 1e3),
            "term": raft.term(),
            "role": role,
            "vote": raft.vote().map(|vote| vote.to_string()),
            "commit": raft.commit(),
            "base": [log.base().index, log.base().term],
            "log": Value::from_iter(entries.map(|entry| json!([entry.position.term, command(entry)]))),
            "match": Value::from_iter(matched),
        })
    }
}

impl Server for Host {
    fn step(&mut self, input: &Input) -> Value {
        let now = Instant(input.now * 1_000);
        let mut out = Output::default();
        let records = self.raft.records_issued();

        match input.action {
            Action::Start => {}
            Action::Wake => self.raft.on_deadline(now, &mut out),
            Action::Receive => {
                let message = Message::deserialize(&input.body).expect("it was sent so");
                self.raft
                    .on_message(now, id(&input.from), message, &mut out);
            }
            // Only a leader accepts it.
            Action::Propose => drop(self.raft.propose(
                now,
                &[input.command.clone().into()],
                &mut out,
            )),
        }
        self.handle_output(now, out);

        let mut answer = self.answer();
        if self.raft.records_issued() > records {
            answer["store"] = json!(self.disk);
        }
        answer
    }
}
