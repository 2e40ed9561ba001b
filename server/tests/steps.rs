//! No step of a server takes long, however many keys there are: not while keys arrive, and not
//! while a snapshot is written, sent to an empty server and installed there.
//!
//! What counts is the memory that a step allocates. It is the same on every machine, and everything
//! that takes long here builds something: entries, pieces of a snapshot, parts of the store.

use allocation_counter::measure;
use anyhow::{Result, ensure};
use bytes::Bytes;
use flotilla_cache::{Answer, Apply, Command, Operation, Sequence, SessionId};
use flotilla_raft::{EventLevel, Message};
use flotilla_replica::{
    ClientId, Config, Effects, Input, Member, Outcome, Replica, Request, RequestBody,
};
use flotilla_storage::Directory;
use flotilla_types::{ClusterId, Duration, Incarnation, Instant, Mutants, NodeId};
use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

/// How many writes share one entry, as the server batches them.
const TOGETHER: u64 = 100;
const KEYS: u64 = 100_000;
/// Writes at once, one in each entry.
const SINGLE: u64 = 1_000;

struct Cluster<'a> {
    place: &'a Path,
    config: Arc<Config>,
    now: Instant,
    servers: Vec<(Replica, Directory)>,
    inputs: VecDeque<(NodeId, Input)>,
    answers: u64,
    session: SessionId,
    /// The most bytes that a step has allocated.
    most: u64,
    /// How often the leader has allocated.
    allocations: u64,
}

impl Cluster<'_> {
    fn start(&mut self, node: u32, incarnation: Incarnation) -> Result<()> {
        let disk = Directory::open(&self.place.join(node.to_string()))?;
        let member = Member {
            cluster: ClusterId(1),
            node: NodeId(node),
            incarnation,
            voters: [1, 2, 3].map(NodeId).into(),
            mutants: Mutants::default(),
            snapshots_in_files: true,
        };
        let mut effects = Effects::default();
        let config = Arc::clone(&self.config);
        let start = (self.now, &mut effects);
        let replica = Replica::start(config, member, u64::from(node), &disk, start)?;
        let replica = replica.with_event_level(EventLevel::Rare);
        self.servers.push((replica, disk));
        self.carry_out(NodeId(node), effects)
    }

    fn leader(&self) -> Option<&Replica> {
        let mut replicas = self.servers.iter().map(|(replica, _)| replica);
        replicas.find(|replica| replica.raft().leader() == Some(replica.id()))
    }

    fn send(&mut self, to: NodeId, id: u64, command: Command) {
        let client = ClientId(9);
        let body = RequestBody::Command(command);
        let request = Request { client, id, body };
        self.inputs.push_back((to, Input::Request(request)));
    }

    /// One step of one server, with all inputs that wait for it.
    fn step(&mut self) -> Result<()> {
        let Some((node, _)) = self.inputs.front() else {
            let due = self.servers.iter();
            let due = due.filter_map(|(server, _)| Some((server.deadline()?, server.id())));
            let (at, node) = due.min().expect("a running server always has a deadline");
            self.now = self.now.max(at);
            self.inputs.push_back((node, Input::Deadline));
            return Ok(());
        };

        let node = *node;
        let all = std::mem::take(&mut self.inputs).into_iter();
        let (own, others): (Vec<_>, _) = all.partition(|(to, _)| *to == node);
        self.inputs = others.into();
        let Some((replica, _)) = self
            .servers
            .iter_mut()
            .find(|(replica, _)| replica.id() == node)
        else {
            return Ok(());
        };

        let own = own.into_iter().map(|(_, input)| input);
        let now = self.now;
        let mut effects = Effects::default();
        let work = measure(|| replica.step_all(now, own, &mut effects));
        self.most = self.most.max(work.bytes_total);
        if replica.raft().leader() == Some(node) {
            self.allocations += work.count_total;
        }

        let incoming = replica.raft().incoming();
        let held = incoming.map_or(0, |incoming| incoming.data.pieces().map(Bytes::len).sum());
        ensure!(held == 0, "{held} bytes of a snapshot are in memory");
        self.carry_out(node, effects)
    }

    fn carry_out(&mut self, node: NodeId, effects: Effects) -> Result<()> {
        let server = self
            .servers
            .iter_mut()
            .find(|(replica, _)| replica.id() == node);
        let (_, disk) = server.expect("it has just taken a step");
        for write in effects.writes {
            write.ops.iter().try_for_each(|op| op.execute(disk))?;
            self.inputs.push_back((node, Input::Durable(write.id)));
        }

        for mut envelope in effects.messages {
            if let Message::SnapshotRequest(piece) = &mut envelope.message
                && piece.to_read > 0
            {
                let wanted = (piece.offset, std::mem::take(&mut piece.to_read));
                piece.data = disk.read_snapshot_piece(piece.covers, piece.total, wanted)?;
            }
            self.inputs
                .push_back((envelope.to, Input::Message(envelope)));
        }
        for read in effects.reads {
            let envelope = read.complete(disk)?;
            self.inputs
                .push_back((envelope.to, Input::Message(envelope)));
        }

        for response in effects.answers {
            self.answers += 1;
            if let Outcome::Applied { answer, .. } = response.outcome
                && let Answer::SessionOpened(session) = answer
            {
                self.session = session;
            }
        }
        Ok(())
    }

    fn run_until(&mut self, what: &str, holds: impl Fn(&Cluster<'_>) -> bool) -> Result<u64> {
        let until = self.now + Duration::secs(600);
        self.most = 0;
        while !holds(self) {
            self.step()?;
            ensure!(self.now < until, "in vain: {what}");
        }
        println!("{what}: at most {} kB in a step", self.most >> 10);
        Ok(self.most)
    }
}

#[test]
fn no_step_does_more_because_there_are_many_keys() -> Result<()> {
    let place = tempfile::tempdir()?;
    let mut config = flotilla_replica::Config::for_servers();
    config.snapshot.entries = KEYS / TOGETHER / 2;
    config.raft.trailing_entries = 100;
    let mut cluster = Cluster {
        place: place.path(),
        config: Arc::new(config),
        now: Instant::ZERO,
        servers: Vec::new(),
        inputs: VecDeque::new(),
        answers: 0,
        session: SessionId(0),
        most: 0,
        allocations: 0,
    };
    cluster.start(1, Incarnation::FIRST)?;
    cluster.start(2, Incarnation::FIRST)?;
    cluster.run_until("a leader", |cluster| cluster.leader().is_some())?;
    let leader = cluster.leader().expect("just found").id();
    cluster.send(leader, 0, Command::OpenSession);
    cluster.run_until("a session", |cluster| cluster.answers == 1)?;

    let mut most = 0;
    for sequence in 1..=KEYS / TOGETHER {
        let first = sequence * TOGETHER;
        // Neighbors come at different times.
        let keys = (first..first + TOGETHER).map(|key| key.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let put = |key: u64| Operation::Put {
            key: format!("{key:016x}").into(),
            value: vec![b'x'; 100].into(),
            ttl: None,
        };
        let apply = Apply {
            session: cluster.session,
            sequence: Sequence(sequence),
            acknowledged: Sequence(sequence.saturating_sub(20)),
            operation: Operation::Series(keys.map(put).collect()),
        };
        cluster.send(leader, sequence, Command::Apply(apply));
        if sequence % 16 == 0 || sequence == KEYS / TOGETHER {
            let all = |cluster: &Cluster<'_>| cluster.answers == sequence + 1;
            most = most.max(cluster.run_until("writes", all)?);
        }
    }
    let before = cluster.allocations;
    let answered = cluster.answers;
    for sequence in 1..=SINGLE {
        let operation = Operation::Put {
            key: format!("{:016x}", TOGETHER.wrapping_mul(0x9e37_79b9_7f4a_7c15)).into(),
            value: vec![b'y'; 100].into(),
            ttl: None,
        };
        let apply = Apply {
            session: cluster.session,
            sequence: Sequence(KEYS + sequence),
            acknowledged: Sequence(KEYS + sequence.saturating_sub(20)),
            operation,
        };
        cluster.send(leader, KEYS + sequence, Command::Apply(apply));
    }
    let all = |cluster: &Cluster<'_>| cluster.answers == answered + SINGLE;
    cluster.run_until("single writes", all)?;
    let each = (cluster.allocations - before) as f64 / SINGLE as f64;
    println!("{each:.1} allocations of the leader for a write");
    ensure!(each <= 4.0);
    cluster.start(3, Incarnation(2))?;
    let installed = |cluster: &Cluster<'_>| cluster.servers[2].0.cache().len() as u64 == KEYS;
    most = most.max(cluster.run_until("an empty server gets all keys", installed)?);
    ensure!(most < 5 << 20, "a step allocated {most} bytes");
    Ok(())
}
