//! A run of three real servers, with every disk operation of one of them recorded.

use super::memory::{Memory, records};
use flotilla_core::cache::Command;
use flotilla_core::raft::Role;
use flotilla_core::replica::{
    ClientId, Config, DiskQueue, Effects, Envelope, Input, Member, OperatorCommand, Replica,
    Request, RequestBody, Setup, Write,
};
use flotilla_core::sim::SimDisk;
use flotilla_core::storage::{DiskOp, Record};
use flotilla_core::types::{ClusterId, Duration, Incarnation, Instant, Level, Mutants, NodeId};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

pub const CLUSTER: ClusterId = ClusterId(1);
/// The server whose disk is watched.
pub const WATCHED: NodeId = NodeId(1);

/// The kinds of disk operations that matter to a power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoverageMark {
    Append,
    /// An entry replaces another.
    Truncation,
    Rotation,
    OwnSnapshot,
    /// The leader's snapshot replaces the log.
    InstalledSnapshot,
    SegmentRemoved,
    SnapshotRemoved,
    Rename,
    Sync,
    SyncDir,
}

impl CoverageMark {
    pub const ALL: [CoverageMark; 10] = [
        CoverageMark::Append,
        CoverageMark::Truncation,
        CoverageMark::Rotation,
        CoverageMark::OwnSnapshot,
        CoverageMark::InstalledSnapshot,
        CoverageMark::SegmentRemoved,
        CoverageMark::SnapshotRemoved,
        CoverageMark::Rename,
        CoverageMark::Sync,
        CoverageMark::SyncDir,
    ];
}

/// An operation, and the disk after it.
#[derive(Clone, Debug)]
pub struct Step {
    pub op: DiskOp,
    pub disk: SimDisk,
    /// Records written so far.
    pub written: usize,
    /// Records that are certainly durable, because their write is done.
    pub durable: usize,
    pub marks: Vec<CoverageMark>,
}

pub struct Run {
    pub config: Arc<Config>,
    pub steps: Vec<Step>,
    /// What the server knows after each record; the first is empty.
    pub memories: Vec<Memory>,
}

impl Run {
    pub fn record() -> Run {
        let mut cluster = Cluster::new();
        cluster.run();
        let Cluster {
            config,
            steps,
            memories,
            ..
        } = cluster;
        Run {
            config,
            steps,
            memories,
        }
    }

    pub fn marks(&self) -> impl Iterator<Item = CoverageMark> + '_ {
        self.steps.iter().flat_map(|step| step.marks.clone())
    }

    pub fn summary(&self) -> String {
        let steps = self.steps.len();
        let records = self.memories.len() - 1;
        let counts = CoverageMark::ALL.map(|mark| {
            let times = self.marks().filter(|seen| *seen == mark).count();
            format!("{mark:?} {times}")
        });
        format!(
            "{steps} operations, {records} records: {}",
            counts.join(", ")
        )
    }
}

struct Server {
    replica: Replica,
    disk: SimDisk,
    lanes: [VecDeque<Write>; 2],
    /// Finished operations of the first write in each lane.
    done: [usize; 2],
}

struct Cluster {
    config: Arc<Config>,
    now: Instant,
    servers: Vec<Server>,
    messages: VecDeque<Envelope>,
    isolated: BTreeSet<NodeId>,
    requests: u64,
    /// Which lane's operation the disk executes next.
    turn: usize,
    steps: Vec<Step>,
    memories: Vec<Memory>,
    durable: usize,
}

impl Cluster {
    fn new() -> Cluster {
        let mut config = Config {
            level: Level::NEWEST,
            ..Config::default()
        };
        config.storage.segment_bytes = 400;
        config.snapshot.entries = 6;
        config.snapshot.piece_bytes = 150;
        config.raft.trailing_entries = 0;
        let config = Arc::new(config);

        let mut cluster = Cluster {
            config: Arc::clone(&config),
            now: Instant::ZERO,
            servers: Vec::new(),
            messages: VecDeque::new(),
            isolated: BTreeSet::new(),
            requests: 0,
            turn: 0,
            steps: Vec::new(),
            memories: vec![Memory::default()],
            durable: 0,
        };

        let voters: Vec<NodeId> = (1..=3).map(NodeId).collect();
        for node in voters.clone() {
            let member = Member {
                cluster: CLUSTER,
                node,
                incarnation: Incarnation::FIRST,
                voters: voters.clone(),
                mutants: Mutants::default(),
                snapshots_in_files: false,
            };
            let disk = SimDisk::default();
            let mut effects = Effects::default();
            let config = Arc::clone(&config);
            let seed = u64::from(node.0);
            let replica = Replica::start_from(
                Setup::new(config, member, seed),
                &disk,
                Instant::ZERO,
                &mut effects,
            )
            .expect("it is empty");
            cluster.servers.push(Server {
                replica,
                disk,
                lanes: Default::default(),
                done: [0; 2],
            });
            cluster.take(node, effects);
        }
        cluster
    }

    /// The watched server leads, is isolated with entries that no other server has, and must remove
    /// them. Later it falls so far behind that the leader sends a snapshot.
    fn run(&mut self) {
        self.advance(Duration::secs(2));
        if self.leader() != WATCHED {
            let transfer = OperatorCommand::TransferLeadership { to: Some(WATCHED) };
            self.feed(self.leader(), Input::Operator(transfer));
            self.advance(Duration::secs(1));
        }
        assert_eq!(self.leader(), WATCHED);
        self.write(4);

        self.isolated.insert(WATCHED);
        self.ask(WATCHED, 3);
        self.advance(Duration::secs(2));
        self.write(2);
        self.isolated.clear();
        self.advance(Duration::secs(1));
        self.write(20);

        self.isolated.insert(WATCHED);
        self.advance(Duration::secs(1));
        self.write(15);
        self.isolated.clear();
        self.advance(Duration::secs(2));
        self.write(20);

        let applied = self.servers.iter().map(|server| server.replica.applied());
        let applied: BTreeSet<_> = applied.collect();
        assert_eq!(applied.len(), 1, "all have caught up: {applied:?}");
    }

    /// The leader with the highest term among the connected servers.
    fn leader(&self) -> NodeId {
        let leading = self.servers.iter().map(|server| &server.replica);
        let leading = leading.filter(|replica| {
            let leads = matches!(replica.raft().role(), Role::Leader(_));
            leads && !self.isolated.contains(&replica.id())
        });
        let newest = leading.max_by_key(|replica| replica.term());
        newest.expect("one connected server leads").id()
    }

    fn write(&mut self, entries: u64) {
        for _ in 0..entries {
            self.ask(self.leader(), 1);
            self.advance(Duration::millis(60));
        }
    }

    fn ask(&mut self, node: NodeId, times: u64) {
        for _ in 0..times {
            self.requests += 1;
            let request = Request {
                client: ClientId(1),
                id: self.requests,
                body: RequestBody::Command(Command::OpenSession),
            };
            self.feed(node, Input::Request(request));
        }
    }

    fn advance(&mut self, span: Duration) {
        let end = self.now + span;
        loop {
            self.run_until_idle();
            let deadlines = self.servers.iter();
            let deadlines = deadlines.filter_map(|server| server.replica.deadline());
            let next = deadlines.min().filter(|next| *next <= end);
            let Some(next) = next else { break };
            self.now = self.now.max(next);
            for id in (1..=3).map(NodeId) {
                let due = self.server(id).replica.deadline();
                if due.is_some_and(|due| due <= self.now) {
                    self.feed(id, Input::Deadline);
                }
            }
        }
        self.now = end;
    }

    /// Delivers messages and executes disk operations in turn, until none is left.
    fn run_until_idle(&mut self) {
        loop {
            let message = self.messages.pop_front();
            let moved = message.is_some();
            if let Some(envelope) = message {
                let isolated = |node| self.isolated.contains(&node);
                if !isolated(envelope.from) && !isolated(envelope.to) {
                    self.feed(envelope.to, Input::Message(envelope));
                }
            }
            let mut disk_used = false;
            for id in (1..=3).map(NodeId) {
                disk_used |= self.use_disk(id);
            }
            if !moved && !disk_used {
                break;
            }
        }
    }

    fn server(&mut self, id: NodeId) -> &mut Server {
        &mut self.servers[id.0 as usize - 1]
    }

    fn feed(&mut self, id: NodeId, input: Input) {
        let now = self.now;
        let mut effects = Effects::default();
        self.server(id).replica.step_all(now, [input], &mut effects);
        self.take(id, effects);
    }

    fn take(&mut self, id: NodeId, effects: Effects) {
        self.messages.extend(effects.messages);
        for write in effects.writes {
            let lane = usize::from(write.id.queue == DiskQueue::Snapshot);
            self.server(id).lanes[lane].push_back(write);
        }
    }

    /// Executes the next operation of a server's disk. Returns false if there is none.
    fn use_disk(&mut self, id: NodeId) -> bool {
        self.turn = 1 - self.turn;
        let turn = self.turn;
        let server = self.server(id);
        let lane = [turn, 1 - turn]
            .into_iter()
            .find(|lane| !server.lanes[*lane].is_empty());
        let Some(lane) = lane else { return false };

        let write = &server.lanes[lane][0];
        let name = write.id;
        let ops = write.ops.len();
        let op = write.ops[server.done[lane]].clone();
        op.execute(&mut server.disk).expect("there is room");
        server.done[lane] += 1;
        let done = server.done[lane] == ops;
        if done {
            server.done[lane] = 0;
            server.lanes[lane].pop_front();
        }

        if id == WATCHED {
            self.record_op(op, lane == 0 && done);
        }
        if done {
            self.feed(id, Input::Durable(name));
        }
        true
    }

    /// Records an operation, and the disk after it.
    fn record_op(&mut self, op: DiskOp, completes_log_write: bool) {
        let mut marks = Vec::new();
        match &op {
            DiskOp::Append { file, bytes } => {
                marks.push(CoverageMark::Append);
                if file.ends_with(".log") {
                    records(bytes)
                        .iter()
                        .for_each(|(record, _)| self.learn(record, &mut marks));
                }
            }
            DiskOp::Remove { file } if file.ends_with(".log") => {
                marks.push(CoverageMark::SegmentRemoved)
            }
            DiskOp::Remove { .. } => marks.push(CoverageMark::SnapshotRemoved),
            DiskOp::Rename { .. } => marks.push(CoverageMark::Rename),
            DiskOp::Sync { .. } => marks.push(CoverageMark::Sync),
            DiskOp::SyncDir => marks.push(CoverageMark::SyncDir),
        }

        let written = self.memories.len() - 1;
        if completes_log_write {
            self.durable = written;
        }
        let durable = self.durable;
        let disk = self.server(WATCHED).disk.clone();
        self.steps.push(Step {
            op,
            disk,
            written,
            durable,
            marks,
        });
    }

    fn learn(&mut self, record: &Record, marks: &mut Vec<CoverageMark>) {
        let mut memory = self.memories.last().expect("the first is empty").clone();
        match record {
            Record::Segment(header) if !header.previous.is_empty() => {
                marks.push(CoverageMark::Rotation)
            }
            Record::Entry(entry) if entry.position.index <= memory.last() => {
                marks.push(CoverageMark::Truncation);
            }
            Record::Snapshot(_) => marks.push(CoverageMark::OwnSnapshot),
            Record::Reset(_) => marks.push(CoverageMark::InstalledSnapshot),
            _ => {}
        }
        memory.learn(record);
        self.memories.push(memory);
    }
}
