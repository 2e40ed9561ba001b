//! A few servers, their disks and the messages between them, all driven by the script.

use super::format;
use bytes::Bytes;
use flotilla_raft::{
    CommittedConflict, Config, Entry, Event, Membership, Message, Output, Payload, Persist, Raft,
    ReadId, ReadOutcome, Restored, Snapshot,
};
use flotilla_types::{Address, Incarnation, Index, Instant, NodeId, Position, Rope, Term};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A disk that outlives the server on it.
pub struct Machine {
    pub server: Option<Raft>,
    /// What survives a crash.
    durable: Disk,
    /// Records that are not durable yet, oldest first.
    waiting: Vec<Persist>,
    /// The number of durable records.
    durable_records: u64,
    /// Records become durable only by the script's `durable`.
    pub slow: bool,
    /// Its inputs form one batch until the script's `finish`.
    pub batches: bool,
    /// The last applied index, and the texts of all applied commands.
    applied: Index,
    state: Vec<String>,
    runs: u64,
    /// Reads in this run. Their numbers start again after a restart, as in a replica.
    reads: u64,
    incarnation: Incarnation,
}

#[derive(Clone, Default)]
struct Disk {
    term: Term,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    snapshot: Option<Snapshot>,
    /// Snapshot files, also those that no record names yet.
    files: Vec<Snapshot>,
}

/// A line of the transcript.
pub enum Line {
    Event(NodeId, Event),
    Applied(NodeId, Index, String),
    Read(NodeId, ReadId, ReadOutcome),
    Stored(NodeId, Position),
    Stopped(NodeId, CommittedConflict),
}

/// Sender, receiver and message.
pub type Sent = (Address, NodeId, Message);

pub struct Cluster {
    pub config: Config,
    pub bootstrap: Membership,
    pub machines: BTreeMap<NodeId, Machine>,
    pub messages: Vec<Sent>,
    /// Messages that the script holds back.
    pub held: Vec<Sent>,
    pub cuts: BTreeSet<(NodeId, NodeId)>,
    pub now: Instant,
    pub lines: Vec<Line>,
}

impl Cluster {
    /// Makes a cluster. `spares` are machines that belong to no cluster yet.
    pub fn new(voters: u32, spares: u32, config: Config) -> Cluster {
        let ids: Vec<NodeId> = (1..=voters).map(NodeId).collect();
        let mut cluster = Cluster {
            config,
            bootstrap: Membership::of_voters(&ids),
            machines: BTreeMap::new(),
            messages: Vec::new(),
            held: Vec::new(),
            cuts: BTreeSet::new(),
            now: Instant::ZERO,
            lines: Vec::new(),
        };
        for id in 1..=voters + spares {
            cluster.machines.insert(NodeId(id), Machine::blank());
            cluster.start(NodeId(id));
        }
        cluster
    }

    /// Puts a log on a machine's disk before the servers start.
    pub fn install(&mut self, id: NodeId, terms: &[u64], vote: Option<NodeId>) {
        let entry = |(term, index): (&u64, u64)| {
            let position = Position::new(Term(*term), Index(index));
            Entry::new(
                position,
                Payload::Command(Bytes::from(format!("{term}.{index}"))),
            )
        };
        let mut machine = Machine::blank();
        machine.durable.log = terms.iter().zip(1..).map(entry).collect();
        machine.durable.vote = vote;
        self.machines.insert(id, machine);
        let terms = self
            .machines
            .values()
            .flat_map(|machine| &machine.durable.log);
        let newest = terms
            .map(|entry| entry.position.term)
            .max()
            .unwrap_or_default();
        for id in self.machines.keys().copied().collect::<Vec<_>>() {
            self.machine(id).durable.term = newest;
            self.machine(id).server = None;
            self.start(id);
        }
    }

    pub fn start(&mut self, id: NodeId) {
        let config = Arc::new(self.config.clone());
        let now = self.now;
        let member = self.bootstrap.voters.contains(&id);
        let bootstrap = if member {
            self.bootstrap.clone()
        } else {
            Membership::default()
        };

        let machine = self.machine(id);
        machine.runs += 1;
        let seed = u64::from(id.0) * 100 + machine.runs;
        let disk = machine.durable.clone();
        let commit = disk
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |held| held.covers.index);
        machine.applied = commit;
        machine.state = disk.snapshot.as_ref().map(state_of).unwrap_or_default();
        machine.waiting.clear();
        machine.durable_records = 0;
        machine.reads = 0;

        let restored = Restored {
            incarnation: machine.incarnation,
            unsynced: false,
            bootstrap,
            term: disk.term,
            vote: disk.vote,
            commit,
            entries: disk
                .log
                .into_iter()
                .filter(|entry| entry.position.index > commit)
                .collect(),
            snapshot: disk.snapshot,
        };
        machine.server = Some(Raft::new(id, (config, seed), restored, now));
    }

    pub fn machine(&mut self, id: NodeId) -> &mut Machine {
        self.machines
            .get_mut(&id)
            .expect("the cluster has this machine")
    }

    pub fn server(&mut self, id: NodeId) -> &mut Raft {
        self.machine(id).server.as_mut().expect("the server runs")
    }

    /// Calls a server and carries out its output.
    pub fn with<T>(
        &mut self,
        id: NodeId,
        work: impl FnOnce(&mut Raft, Instant, &mut Output) -> T,
    ) -> T {
        let mut out = Output {
            more_inputs: self.machine(id).batches,
            ..Output::default()
        };
        let now = self.now;
        let result = work(self.server(id), now, &mut out);
        self.carry_out(id, out);
        result
    }

    fn carry_out(&mut self, id: NodeId, mut out: Output) {
        loop {
            self.record(id, &mut out);
            if let Some(conflict) = out.conflict.take() {
                self.lines.push(Line::Stopped(id, conflict));
                self.crash(id);
                return;
            }
            let machine = self.machine(id);
            machine.waiting.append(&mut out.records);
            if let Some(received) = out.received.take() {
                self.store(id, received.covers, received.data, &mut out);
                continue;
            }
            if out.installed.take().is_some() {
                self.restore(id);
            }
            let machine = self.machine(id);
            if machine.slow || machine.waiting.is_empty() {
                break;
            }
            self.sync(id, usize::MAX, &mut out);
        }
        self.server(id).check_invariants();
        self.apply(id);
    }

    fn record(&mut self, id: NodeId, out: &mut Output) {
        self.lines
            .extend(out.events.drain(..).map(|event| Line::Event(id, event)));
        let reads = out.reads.drain(..);
        self.lines
            .extend(reads.map(|(read, outcome)| Line::Read(id, read, outcome)));
        let from = Address {
            node: id,
            incarnation: self.machine(id).incarnation,
        };
        let messages = out.messages.drain(..);
        self.messages
            .extend(messages.map(|(to, message)| (from, to, message)));
    }

    /// Stores a received snapshot at once and reports it.
    fn store(&mut self, id: NodeId, covers: Position, data: Rope, out: &mut Output) {
        let snapshot = self.original(covers, data);
        self.lines.push(Line::Stored(id, covers));
        let now = self.now;
        self.machine(id).durable.files.push(snapshot.clone());
        self.server(id).on_snapshot_stored(now, snapshot, out);
    }

    /// Finds the snapshot with these bytes where it was taken, because its membership and its
    /// lineage are not in the bytes.
    fn original(&self, covers: Position, data: Rope) -> Snapshot {
        let files = self
            .machines
            .values()
            .flat_map(|machine| &machine.durable.files);
        let mut same = files.filter(|file| (file.covers, &file.data) == (covers, &data));
        let origin = same.next().expect("some server took this snapshot");
        origin.clone()
    }

    fn restore(&mut self, id: NodeId) {
        let snapshot = self
            .server(id)
            .snapshot()
            .cloned()
            .expect("installed just now");
        let machine = self.machine(id);
        machine.applied = snapshot.covers.index;
        machine.state = state_of(&snapshot);
    }

    /// Makes the oldest `count` waiting records durable.
    pub fn sync(&mut self, id: NodeId, count: usize, out: &mut Output) {
        let now = self.now;
        let machine = self.machine(id);
        let count = count.min(machine.waiting.len());
        for record in machine.waiting.drain(..count) {
            machine.durable.write(record);
        }
        machine.durable_records += count as u64;
        let durable_records = machine.durable_records;
        if count > 0 {
            self.server(id).on_durable(now, durable_records, out);
        }
    }

    /// The script's `durable`.
    pub fn durable(&mut self, id: NodeId, count: usize) {
        let mut out = Output::default();
        self.sync(id, count, &mut out);
        self.carry_out(id, out);
    }

    fn apply(&mut self, id: NodeId) {
        let machine = self.machine(id);
        let Some(server) = &machine.server else {
            return;
        };
        let entries: Vec<Entry> = server
            .log()
            .range(machine.applied, server.commit())
            .cloned()
            .collect();
        for entry in entries {
            let machine = self.machine(id);
            machine.applied = entry.position.index;
            if let Payload::Command(bytes) = &entry.payload {
                let text = format::command(bytes);
                machine.state.push(text.clone());
                self.lines
                    .push(Line::Applied(id, entry.position.index, text));
            }
        }
    }

    pub fn snapshot(&mut self, id: NodeId) {
        let machine = self.machine(id);
        let applied = machine.applied;
        let state = machine.state.join(",");
        let server = self.server(id);
        let covers = Position::new(server.log().term_at(applied).expect("applied"), applied);
        let membership = Arc::clone(server.membership_at(applied));
        let data = Bytes::from(format!("{}|{state}", numbers(&membership.voters)));
        let lineage = server.log().lineage().clone();
        let snapshot = Snapshot::new(covers, membership, data).with_lineage(lineage);
        self.machine(id).durable.files.push(snapshot.clone());
        self.with(id, |server, _, out| server.on_snapshot_taken(snapshot, out));
    }

    /// Cuts all links between these servers and the others.
    pub fn partition(&mut self, side: &[NodeId]) {
        let others = self.machines.keys().filter(|id| !side.contains(id));
        for other in others {
            let both = side.iter().flat_map(|id| [(*id, *other), (*other, *id)]);
            self.cuts.extend(both);
        }
    }

    /// The disk loses its log from `from` on, or everything including term and vote. The server
    /// restarts with a new incarnation if it noticed.
    pub fn forget(&mut self, id: NodeId, from: Option<Index>, noticed: bool) {
        let machine = self.machine(id);
        match from {
            Some(from) => machine
                .durable
                .log
                .retain(|entry| entry.position.index < from),
            None => machine.durable = Disk::default(),
        }
        if noticed {
            machine.incarnation = Incarnation(machine.runs + 1);
        }
    }

    pub fn crash(&mut self, id: NodeId) -> usize {
        let machine = self.machine(id);
        machine.server = None;
        machine.waiting.len()
    }

    pub fn next_read(&mut self, id: NodeId) -> ReadId {
        let machine = self.machine(id);
        machine.reads += 1;
        ReadId(machine.reads)
    }

    /// Delivers a message. Returns false if the link is cut or the receiver is down.
    pub fn deliver(&mut self, from: Address, to: NodeId, message: Message) -> bool {
        let down = self.machine(to).server.is_none();
        if down || self.cuts.contains(&(from.node, to)) {
            return false;
        }
        self.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
        true
    }

    pub fn applied_state(&mut self, id: NodeId) -> String {
        self.machine(id).state.join(" ")
    }

    pub fn waiting(&mut self, id: NodeId) -> usize {
        self.machine(id).waiting.len()
    }
}

impl Machine {
    fn blank() -> Machine {
        Machine {
            server: None,
            durable: Disk::default(),
            waiting: Vec::new(),
            durable_records: 0,
            slow: false,
            batches: false,
            applied: Index::ZERO,
            state: Vec::new(),
            runs: 0,
            reads: 0,
            incarnation: Incarnation::FIRST,
        }
    }
}

impl Disk {
    fn write(&mut self, record: Persist) {
        match record {
            Persist::HardState { term, vote } => (self.term, self.vote) = (term, vote),
            Persist::Entry(entry) => {
                self.log
                    .retain(|held| held.position.index < entry.position.index);
                self.log.push(entry);
            }
            Persist::Snapshot(covers) => self.snapshot = self.file(covers),
            Persist::Reset(covers) => {
                self.log.clear();
                self.snapshot = self.file(covers);
            }
        }
    }

    fn file(&self, covers: Position) -> Option<Snapshot> {
        self.files
            .iter()
            .rev()
            .find(|file| file.covers == covers)
            .cloned()
    }
}

fn numbers(nodes: &[NodeId]) -> String {
    let numbers: Vec<String> = nodes.iter().map(|node| node.0.to_string()).collect();
    numbers.join(",")
}

/// Snapshots are written `1,2,3|a,b`: the voters, then what was applied.
fn state_of(snapshot: &Snapshot) -> Vec<String> {
    let text = snapshot.data.to_bytes();
    let text = String::from_utf8_lossy(&text);
    let (_, state) = text
        .split_once('|')
        .expect("written by a snapshot of this harness");
    state
        .split(',')
        .filter(|text| !text.is_empty())
        .map(str::to_string)
        .collect()
}
