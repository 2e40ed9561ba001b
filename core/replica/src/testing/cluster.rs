//! Real replicas, for tests that reach into one of them. Messages and writes take no time.

use super::bench::CLUSTER;
use crate::log_identity::history_name::HistoryName;
use crate::recording::digest;
use crate::{
    ClientId, Config, Consistency, Effects, Envelope, Event, Input, Inputs, Member,
    OperatorCommand, Outcome, Replica, Request, RequestBody, Setup,
};
use bytes::Bytes;
use flotilla_cache::{Answer, Apply, Command, Operation, Query, RedisCommand, Sequence, SessionId};
use flotilla_raft::Message;
use flotilla_storage::{Disk, DiskError, FileInfo, read_snapshot_piece, supersede};
use flotilla_types::{CalendarTime, Duration, Incarnation, Instant, Level, Mutants, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Default)]
struct MemoryDisk(BTreeMap<String, Vec<u8>>);

impl Disk for MemoryDisk {
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let content = self.0.entry(file.into()).or_default();
        content.extend_from_slice(bytes);
        Ok(())
    }
    fn sync(&mut self, _: &str) -> Result<(), DiskError> {
        Ok(())
    }
    fn sync_dir(&mut self) -> Result<(), DiskError> {
        Ok(())
    }
    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        self.read_part(file, 0, u64::MAX)
    }
    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        let absent = || DiskError::NotFound { file: file.into() };
        let whole = self.0.get(file).ok_or_else(absent)?;
        let end = offset.saturating_add(len).min(whole.len() as u64);
        Ok(whole[offset.min(end) as usize..end as usize]
            .to_vec()
            .into())
    }
    fn list(&self) -> Vec<FileInfo> {
        let info = |(name, bytes): (&String, &Vec<u8>)| FileInfo {
            name: name.clone(),
            len: bytes.len() as u64,
        };
        self.0.iter().map(info).collect()
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let absent = || DiskError::NotFound { file: from.into() };
        let content = self.0.remove(from).ok_or_else(absent)?;
        self.0.insert(to.into(), content);
        Ok(())
    }
    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        self.0.remove(file);
        Ok(())
    }
}

#[derive(Default)]
pub(crate) struct Server {
    pub(crate) replica: Option<Replica>,
    /// It takes no step, and its inputs wait.
    pub(crate) is_paused: bool,
    /// Messages to it are lost.
    pub(crate) is_deaf: bool,
    /// If set, messages reach it with this name instead of their own, and so without proofs.
    pub(crate) hears_name: Option<HistoryName>,
    /// If set, the leader's questions to it wait here.
    pub(crate) late_questions: Option<Vec<Envelope>>,
    /// How long its monotonic clock has stood still.
    pub(crate) suspended: Duration,
    /// The events of all its runs.
    pub(crate) events: Vec<Event>,
    pub(crate) inputs: Inputs,
    disk: MemoryDisk,
    /// A copy that repeats its steps, from its newest checkpoint.
    replay: Option<Replica>,
}

pub(crate) struct TestCluster {
    pub(crate) now: Instant,
    /// Whether each step is repeated from a checkpoint, and must have the same effects there.
    pub(crate) replays: bool,
    servers: BTreeMap<u32, Server>,
    config: Arc<Config>,
    answers: Vec<Outcome>,
    session: SessionId,
    requests: u64,
}

impl TestCluster {
    /// Starts a cluster in which server 1 leads.
    pub(crate) fn new(servers: u32) -> TestCluster {
        TestCluster::at_level(servers, Level::NEWEST)
    }

    pub(crate) fn at_level(servers: u32, level: Level) -> TestCluster {
        let mut config = Config {
            level,
            ..Config::default()
        };
        config.cache.capacity_bytes = 1 << 30;
        config.cache.value_bytes = 16 << 20;
        config.cache.batch_bytes = 32 << 20;
        config.cache.session_timeout = Duration::secs(86_400);

        let mut cluster = TestCluster {
            now: Instant::ZERO,
            replays: false,
            servers: (1..=servers).map(|id| (id, Server::default())).collect(),
            config: Arc::new(config),
            answers: Vec::new(),
            session: SessionId(0),
            requests: 0,
        };

        (1..=servers).for_each(|id| cluster.start(id));
        cluster.wait(Duration::secs(1));
        cluster.let_lead(1);

        let opened = cluster.request(1, RequestBody::Command(Command::OpenSession));
        let Outcome::Applied {
            answer: Answer::SessionOpened(session),
            ..
        } = opened
        else {
            panic!("{opened:?}");
        };
        TestCluster { session, ..cluster }
    }

    pub(crate) fn server(&mut self, id: u32) -> &mut Server {
        self.servers.get_mut(&id).expect("the cluster has it")
    }

    pub(crate) fn replica(&self, id: u32) -> &Replica {
        self.servers[&id].replica.as_ref().expect("it runs")
    }

    pub(crate) fn leader(&self) -> u32 {
        let leads = |server: &Server| server.replica.as_ref()?.shared.leads_in();
        let newest = self.servers.iter().max_by_key(|(_, server)| leads(server));
        *newest.expect("the cluster has servers").0
    }

    pub(crate) fn let_lead(&mut self, id: u32) {
        let to = Some(NodeId(id));
        self.operate(self.leader(), OperatorCommand::TransferLeadership { to });
        self.wait(Duration::millis(200));
        assert_eq!(self.leader(), id);
    }

    pub(crate) fn operate(&mut self, id: u32, command: OperatorCommand) {
        self.server(id).inputs.push(Input::Operator(command));
        self.settle();
    }

    /// Starts a server from its disk. A replica that runs is killed first.
    pub(crate) fn start(&mut self, id: u32) {
        let member = Member {
            cluster: CLUSTER,
            node: NodeId(id),
            incarnation: Incarnation::FIRST,
            voters: self.servers.keys().copied().map(NodeId).collect(),
            mutants: Mutants::default(),
            snapshots_in_files: true,
        };

        let config = self.config.clone();
        let now = self.clock(id);
        let mut out = Effects::default();
        let server = self.server(id);
        let replica = Replica::start_from(
            Setup::new(config, member, id.into()),
            &server.disk,
            now,
            &mut out,
        );

        server.replica = Some(replica.expect("its disk is whole"));
        server.inputs = Default::default();
        server.replay = None;
        self.carry_out(id, out);
    }

    fn clock(&self, id: u32) -> Instant {
        Instant(self.now.0 - self.servers[&id].suspended.0)
    }

    pub(crate) fn request(&mut self, id: u32, body: RequestBody) -> Outcome {
        self.requests += 1;
        let request = Request {
            client: ClientId(1),
            id: self.requests,
            body,
        };
        self.server(id).inputs.push(Input::Request(request));
        self.settle();
        self.answers.pop().expect("it answers at once")
    }

    /// Applies an operation through the leader.
    fn apply(&mut self, operation: Operation) -> Outcome {
        let apply = Command::Apply(Apply {
            session: self.session,
            sequence: Sequence(self.requests),
            acknowledged: Sequence(self.requests),
            operation,
        });
        self.request(self.leader(), RequestBody::Command(apply))
    }

    pub(crate) fn configure(&mut self, settings: &[(&str, &str)]) {
        let named = settings
            .iter()
            .map(|&(name, value)| (name.into(), value.into()));
        let outcome = self.apply(Operation::Configure(named.collect()));
        assert!(
            matches!(
                outcome,
                Outcome::Applied {
                    answer: Answer::Configured,
                    ..
                }
            ),
            "{outcome:?}"
        );
    }

    pub(crate) fn write(&mut self, words: &[&str]) {
        let outcome = self.apply(Operation::Redis(command(words)));
        assert!(
            matches!(&outcome, Outcome::Applied { answer: Answer::Reply(reply), .. } if reply[0] != b'-'),
            "{outcome:?}"
        );
    }

    /// Sends a command through the log, and then repeats it with the same sequence number.
    pub(crate) fn write_twice(&mut self, words: &[&str]) {
        self.write(words);
        self.requests -= 1;
        self.write(words);
    }

    /// The reply, or `None` if the server passes the read on.
    pub(crate) fn read(&mut self, id: u32, via: Consistency, words: &[&str]) -> Option<String> {
        let query = Query::Redis(vec![command(words)]);
        let consistency = via;
        match self.request(id, RequestBody::Read { query, consistency }) {
            Outcome::Read {
                found: flotilla_cache::Found::Replies(replies),
                ..
            } => Some(String::from_utf8_lossy(&replies[0].concat()).trim().into()),
            Outcome::NotLeader { .. } => None,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn wait(&mut self, span: Duration) {
        let until = self.now + span;
        self.settle();
        while let Some((due, id)) = self.next_deadline().filter(|(due, _)| *due <= until) {
            self.now = self.now.max(due);
            self.server(id).inputs.push(Input::Deadline);
            self.settle();
        }
        self.now = until;
    }

    /// Runs until the condition is met. Fails if that takes more than two minutes.
    pub(crate) fn wait_until(&mut self, is_met: impl Fn(&TestCluster) -> bool) {
        let limit = self.now + Duration::secs(120);
        while !is_met(self) {
            assert!(self.now < limit, "it never happens");
            self.wait(Duration::millis(5));
        }
    }

    fn next_deadline(&self) -> Option<(Instant, u32)> {
        let running = self.servers.iter().filter(|(_, server)| !server.is_paused);
        let deadlines = running.filter_map(|(id, server)| {
            Some((server.replica.as_ref()?.deadline()? + server.suspended, *id))
        });
        deadlines.min()
    }

    fn settle(&mut self) {
        let has_inputs = |server: &Server| {
            let replica = server.replica.as_ref();
            !server.is_paused && replica.is_some_and(|replica| !server.inputs.is_empty(replica))
        };
        while let Some((id, _)) = self.servers.iter().find(|(_, server)| has_inputs(server)) {
            self.step(*id);
        }
    }

    fn step(&mut self, id: u32) {
        let now = self.clock(id);
        let calendar = CalendarTime(self.now.0);
        let replays = self.replays;
        let server = self.server(id);
        let replica = server.replica.as_mut().expect("it has inputs");

        if replays && let Some(checkpoint) = replica.checkpoint() {
            let config = replica.shared.config.clone();
            let member = replica.shared.member.clone();
            let replay = Replica::from_checkpoint(config, member, &checkpoint);
            server.replay = Some(replay.expect("it was just written"));
        }

        let inputs = server.inputs.take(replica, now, calendar);
        let mut out = Effects::default();
        let mut again = Effects::default();
        replica.step_all(now, inputs.clone(), &mut out);
        if let Some(replay) = &mut server.replay {
            replay.step_all(now, inputs, &mut again);
            assert_eq!(digest(&again), digest(&out), "{again:?}\n{out:?}");
            assert_eq!(replay.deadline(), replica.deadline());
        }

        let superseded = replica.superseded();
        self.carry_out(id, out);
        if let Some(by) = superseded {
            for op in supersede(by) {
                op.execute(&mut self.server(id).disk).unwrap();
            }
            self.start(id);
        }
    }

    fn carry_out(&mut self, id: u32, mut out: Effects) {
        self.answers
            .extend(out.answers.into_iter().map(|response| response.outcome));
        let server = self.server(id);
        server.events.extend(out.events);

        for write in out.writes {
            for op in &write.ops {
                op.execute(&mut server.disk).unwrap();
            }
            server.inputs.push(Input::Durable(write.id));
        }
        for read in out.reads {
            out.messages.push(read.complete(&server.disk).unwrap());
        }

        for mut envelope in out.messages {
            if let Message::SnapshotRequest(piece) = &mut envelope.message
                && piece.to_read > 0
            {
                let whole = (piece.covers, piece.total);
                let part = (piece.offset, piece.to_read);
                let data = read_snapshot_piece(&self.server(id).disk, whole, part);
                piece.data = data.unwrap();
                piece.to_read = 0;
            }

            if let Some(name) = self.server(envelope.to.0).hears_name {
                envelope.cluster = name.encode(CLUSTER);
            }

            let to = self.server(envelope.to.0);
            match (&mut to.late_questions, &envelope.message) {
                _ if to.is_deaf => {}
                (Some(late), Message::StatusRequest(_)) => late.push(envelope),
                _ => to.inputs.push(Input::Message(envelope)),
            }
        }
    }
}

fn command(words: &[&str]) -> RedisCommand {
    let words = words.iter().map(|word| word.as_bytes().to_vec().into());
    RedisCommand::new(words.collect())
}
