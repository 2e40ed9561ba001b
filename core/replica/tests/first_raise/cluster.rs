//! Three replicas that take one step at a time, so that a test can kill them after any.

use bytes::Bytes;
use flotilla_cache::{Command, Found, Query, RedisCommand};
use flotilla_raft::{Message, Role};
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Value, Version};
use flotilla_replica::{
    CacheOverrides, ClientId, Config, Consistency, Effects, Event, Input, Member, OperatorCommand,
    Outcome, Replica, Request, RequestBody, Setup, Write,
};
use flotilla_storage::{Disk, DiskError, FileInfo};
use flotilla_types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, Level, Mutants, NodeId,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

pub(crate) const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The client whose answers [`Cluster::request`] returns.
const READER: ClientId = ClientId(1);

/// A day shortly after the stored clusters were killed.
pub(crate) const TODAY: CalendarTime = CalendarTime(1_800_000_000_000_000);

#[derive(Clone, Default)]
pub(crate) struct MemoryDisk(pub(crate) BTreeMap<String, Bytes>);

impl Disk for MemoryDisk {
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let content = self.0.entry(file.into()).or_default();
        *content = [content, bytes].concat().into();
        Ok(())
    }
    fn sync(&mut self, _: &str) -> Result<(), DiskError> {
        Ok(())
    }
    fn sync_dir(&mut self) -> Result<(), DiskError> {
        Ok(())
    }
    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        let content = self.0.get(file).cloned();
        content.ok_or_else(|| DiskError::NotFound { file: file.into() })
    }
    fn list(&self) -> Vec<FileInfo> {
        let info = |(name, bytes): (&String, &Bytes)| FileInfo {
            name: name.clone(),
            len: bytes.len() as u64,
        };
        self.0.iter().map(info).collect()
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let content = self.read(from)?;
        self.0.remove(from);
        self.0.insert(to.into(), content);
        Ok(())
    }
    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        self.0.remove(file);
        Ok(())
    }
}

/// Runs the only script of the stored logs, `return redis.call('incr',KEYS[1])`.
#[derive(Debug)]
struct IncrementScript;

impl ScriptEngine for IncrementScript {
    fn compile(&self, _: &[u8], _: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        Ok(())
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        let words = ["incr".into(), script.keys[0].clone()];
        let reply = context.call(&words, Version::default());
        reply.map_err(|_| ScriptError::TooMuchWork)
    }
}

pub(crate) fn setup(config: &Config, node: NodeId, seed: u64) -> Setup {
    let member = Member {
        cluster: ClusterId(0xf4),
        node,
        incarnation: Incarnation::FIRST,
        voters: NODES.into(),
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    Setup {
        scripts: Some(Arc::new(IncrementScript)),
        overrides: CacheOverrides::for_servers(),
        ..Setup::new(Arc::new(config.clone()), member, seed)
    }
}

#[derive(Clone)]
enum Task {
    Input(Input),
    Write(Write),
}

#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) config: Config,
    pub(crate) now: Instant,
    pub(crate) running: BTreeMap<NodeId, Replica>,
    /// The indexes at which any server has applied an entry that raises to [`Level::OLDEST`].
    pub(crate) raises: BTreeSet<Index>,
    /// Each [`Event::FirstRaiseBegan`].
    pub(crate) announcements: Vec<Event>,
    /// The last entry of each snapshot that a leader has sent to a running server.
    pub(crate) snapshots_sent: BTreeSet<Index>,
    pub(crate) disks: BTreeMap<NodeId, MemoryDisk>,
    tasks: VecDeque<(NodeId, Task)>,
    answers: Vec<Outcome>,
    starts: u64,
}

impl Cluster {
    /// Makes a cluster in which no server runs yet.
    pub(crate) fn new(disk_of: impl Fn(NodeId) -> MemoryDisk) -> Cluster {
        Cluster {
            config: Config::for_servers(),
            now: Instant::ZERO,
            running: BTreeMap::new(),
            raises: BTreeSet::new(),
            announcements: Vec::new(),
            snapshots_sent: BTreeSet::new(),
            disks: NODES.map(|node| (node, disk_of(node))).into(),
            tasks: VecDeque::new(),
            answers: Vec::new(),
            starts: 0,
        }
    }

    pub(crate) fn start(&mut self, node: NodeId) {
        self.starts += 1;
        let setup = setup(&self.config, node, self.starts);
        let mut out = Effects::default();
        let replica = Replica::start_from(setup, &self.disks[&node], self.now, &mut out);
        self.running
            .insert(node, replica.expect("its disk is whole"));

        let calendar = Input::Calendar(TODAY + self.now.since(Instant::ZERO));
        self.tasks.push_back((node, Task::Input(calendar)));
        self.carry_out(node, out);
    }

    /// Starts the servers that don't run.
    pub(crate) fn start_all(&mut self) {
        for node in NODES {
            if !self.running.contains_key(&node) {
                self.start(node);
            }
        }
    }

    /// Kills a server. It loses its unfinished writes, but the messages that it has sent arrive.
    pub(crate) fn kill(&mut self, node: NodeId) {
        self.running.remove(&node);
        self.tasks.retain(|(of, _)| *of != node);
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        let leads = |replica: &&Replica| matches!(replica.raft().role(), Role::Leader(_));
        let leaders = self.running.values().filter(leads);
        leaders.max_by_key(|leader| leader.term()).map(Replica::id)
    }

    /// Lets one server handle an input or finish a write, and returns that server.
    pub(crate) fn step(&mut self) -> NodeId {
        let (node, task) = self.tasks.pop_front().unwrap_or_else(|| {
            let running = self.running.values();
            let deadlines = running.filter_map(|replica| Some((replica.deadline()?, replica.id())));
            let (due, node) = deadlines.min().expect("a server runs");
            self.now = self.now.max(due);
            (node, Task::Input(Input::Deadline))
        });

        let input = match task {
            Task::Input(input) => input,
            Task::Write(write) => {
                let disk = self.disks.get_mut(&node).expect("each server has one");
                let written = write.ops.iter().try_for_each(|op| op.execute(disk));
                written.expect("the disk has the files");
                Input::Durable(write.id)
            }
        };
        let replica = self.running.get_mut(&node).expect("it has a task");
        let mut out = Effects::default();
        replica.step(self.now, input, &mut out);
        assert_eq!((replica.failure(), replica.superseded()), (None, None));
        self.carry_out(node, out);
        node
    }

    fn carry_out(&mut self, node: NodeId, mut out: Effects) {
        for event in out.events {
            match event {
                Event::Applied {
                    index,
                    command: Command::Found(founding),
                    ..
                } if founding.level == Level::OLDEST => _ = self.raises.insert(index),
                Event::FirstRaiseBegan { .. } => self.announcements.push(event),
                Event::ServerDiffers { .. } | Event::ContentsDiffer { .. } => panic!("{event:?}"),
                _ => {}
            }
        }
        out.answers.retain(|answer| answer.client == READER);
        (self.answers).extend(out.answers.into_iter().map(|answer| answer.outcome));

        for read in out.reads {
            let append = read.complete(&self.disks[&node]);
            out.messages.push(append.expect("the disk has the entries"));
        }
        out.messages
            .retain(|envelope| self.running.contains_key(&envelope.to));
        for envelope in out.messages {
            if let Message::SnapshotRequest(piece) = &envelope.message {
                self.snapshots_sent.insert(piece.covers.index);
            }
            let to = envelope.to;
            self.tasks
                .push_back((to, Task::Input(Input::Message(envelope))));
        }
        (self.tasks).extend(
            out.writes
                .into_iter()
                .map(|write| (node, Task::Write(write))),
        );
    }

    pub(crate) fn run_until(&mut self, is_met: impl Fn(&Cluster) -> bool) {
        let limit = self.now + Duration::secs(20);
        while !is_met(self) {
            assert!(self.now < limit, "it never happens");
            self.step();
        }
    }

    pub(crate) fn run_for(&mut self, span: Duration) {
        let until = self.now + span;
        self.run_until(|cluster| cluster.now >= until && cluster.tasks.is_empty());
    }

    /// Tells whether every running server has applied the raise.
    pub(crate) fn is_raised(&self) -> bool {
        (self.running.values()).all(|replica| replica.cache().level() >= Level::OLDEST)
    }

    /// Lets each running server begin a snapshot of what it has applied.
    pub(crate) fn take_snapshots(&mut self) {
        for node in self.running.keys() {
            let command = Input::Operator(OperatorCommand::TakeSnapshot);
            self.tasks.push_front((*node, Task::Input(command)));
        }
    }

    /// Sends a request of a client whose answers are never read.
    pub(crate) fn send(&mut self, node: NodeId, body: RequestBody) {
        self.send_as(ClientId(2), node, body);
    }

    fn send_as(&mut self, client: ClientId, node: NodeId, body: RequestBody) {
        let request = Request {
            client,
            id: 1,
            body,
        };
        self.tasks
            .push_front((node, Task::Input(Input::Request(request))));
    }

    pub(crate) fn request(&mut self, node: NodeId, body: RequestBody) -> Outcome {
        self.send_as(READER, node, body);
        self.run_until(|cluster| !cluster.answers.is_empty());
        self.answers.remove(0)
    }

    /// Returns the leader's replies to read-only commands, whose words are separated by spaces.
    pub(crate) fn read(&mut self, lines: &[&str]) -> Vec<String> {
        let command = |line: &&str| {
            RedisCommand::new(line.split(' ').map(|word| word.to_owned().into()).collect())
        };
        let read = RequestBody::Read {
            query: Query::Redis(lines.iter().map(command).collect()),
            consistency: Consistency::Quorum,
        };

        let outcome = self.request(self.leader().expect("one leads"), read);
        let Outcome::Read {
            found: Found::Replies(replies),
            ..
        } = outcome
        else {
            panic!("{outcome:?}");
        };
        let decoded = replies
            .iter()
            .map(|reply| Value::decode(&mut &reply.concat()[..]));
        decoded
            .map(|reply| reply.expect("it is RESP").to_string())
            .collect()
    }
}
