//! One real server with its clock and its disk.

use super::rules::{Rule, Rules};
use flotilla_core::raft::{AppendOutcome, Message};
use flotilla_core::replica::{
    CacheOverrides, Config, DiskQueue, Effects, Envelope, Event, Input, Member, Outcome, Replica,
    Response, Setup, Write,
};
use flotilla_core::storage::{self, HardState, Identity, LogEntry, MemoryDisk, promise_marker};
use flotilla_core::types::{ClusterId, Incarnation, Index, Instant, Mutants, NodeId, Position};
use std::sync::Arc;

pub const CLUSTER: ClusterId = ClusterId(1);

/// When a write is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disks {
    /// Before anything else happens.
    AtOnce,
    /// When the explorer decides; until then a crash loses it.
    Later,
}

/// What a restart would find on the disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durable {
    pub hard_state: HardState,
    pub commit: Index,
    pub covers: Position,
    pub entries: Vec<LogEntry>,
}

impl Durable {
    pub fn last(&self) -> Index {
        let last = self.entries.last();
        last.map_or(self.covers.index, |entry| entry.position.index)
    }

    /// Whether the disk has the entry, and by the Log Matching property everything before it.
    pub fn holds(&self, position: Position) -> bool {
        let held = self.entries.iter().any(|entry| entry.position == position);
        held || position.index <= self.covers.index
    }
}

/// A write that the disk has not finished.
#[derive(Clone)]
pub struct Pending {
    pub write: Write,
    /// The newest record of consensus in it.
    pub upto: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Asked {
    pub id: u64,
    /// The commit index when the client sent the request.
    pub committed: Index,
}

/// What came out of one change to a server.
#[derive(Default)]
pub struct StepOutput {
    pub messages: Vec<Envelope>,
    pub answers: Vec<(Asked, Outcome)>,
    pub events: Vec<Event>,
    pub broken: Rules,
    pub restarted: bool,
    pub lost_a_write: bool,
}

/// A replica with its clock and its disk. Clones share logs, caches and files.
#[derive(Clone)]
pub struct Server {
    pub replica: Replica,
    pub clock: Instant,
    pub durable: Arc<Durable>,
    pub writes: Vec<Pending>,
    pub asked: Vec<Asked>,
    /// The executed writes. A crash keeps all of these, and loses those in `writes`.
    disk: Arc<MemoryDisk>,
}

impl Server {
    pub fn start(
        config: &Arc<Config>,
        member: Member,
        mut disk: MemoryDisk,
        clock: Instant,
        disks: Disks,
        output: &mut StepOutput,
    ) -> Server {
        // The disk has the server's promise for leases already, so no state differs only in that.
        if promise_marker::find(&disk).is_none() {
            disk.execute(&promise_marker::replace(None, config.raft.promise()));
        }

        let seed = u64::from(member.node.0);
        let mut effects = Effects::default();
        let setup = Setup {
            overrides: CacheOverrides::for_servers(),
            ..Setup::new(Arc::clone(config), member, seed)
        };
        let replica = Replica::start_from(setup, &disk, clock, &mut effects)
            .expect("a crash alone leaves nothing that a start refuses");

        let mut server = Server {
            replica,
            clock,
            durable: Arc::new(Durable::default()),
            writes: Vec::new(),
            asked: Vec::new(),
            disk: Arc::new(disk),
        };
        server.read_disk();
        server.take(effects, output);
        server.finish_writes(disks, output);
        server
    }

    pub fn member(node: NodeId, incarnation: Incarnation, voters: &[NodeId]) -> Member {
        Member {
            cluster: CLUSTER,
            node,
            incarnation,
            voters: voters.to_vec(),
            mutants: Mutants::default(),
            snapshots_in_files: false,
        }
    }

    /// Restarts the server. What was not durable is lost.
    pub fn crash(&self, voters: &[NodeId], disks: Disks, output: &mut StepOutput) -> Server {
        let config = Arc::new(self.replica.config().clone());
        let incarnation = self.replica.raft().incarnation();
        let member = Server::member(self.replica.id(), incarnation, voters);
        let disk = MemoryDisk::clone(&self.disk);
        Server::start(&config, member, disk, self.clock, disks, output)
    }

    /// Restarts the server with an empty disk.
    pub fn lose_disk(&self, voters: &[NodeId], disks: Disks, output: &mut StepOutput) -> Server {
        let config = Arc::new(self.replica.config().clone());
        let Incarnation(former) = self.replica.raft().incarnation();
        let member = Server::member(self.replica.id(), Incarnation(former + 1), voters);
        let disk = MemoryDisk::default();
        Server::start(&config, member, disk, self.clock, disks, output)
    }

    pub fn step(&mut self, input: Input, disks: Disks, output: &mut StepOutput) {
        let mut effects = Effects::default();
        self.replica.step_all(self.clock, [input], &mut effects);
        self.take(effects, output);
        self.finish_writes(disks, output);

        // Promises travel in statuses, which models lose. So a leader knows them from the start.
        let promise = self.replica.config().raft.promise();
        for voter in self.replica.raft().membership().all_voters() {
            self.replica.record_promise(voter, promise);
        }
    }

    /// The oldest write of a lane becomes durable.
    pub fn persist(&mut self, lane: DiskQueue, output: &mut StepOutput) {
        self.execute(lane);
        let mut effects = Effects::default();
        if let Some(done) = self
            .writes
            .iter()
            .position(|pending| pending.write.id.queue == lane)
        {
            let id = self.writes.remove(done).write.id;
            self.replica
                .step_all(self.clock, [Input::Durable(id)], &mut effects);
        }
        self.take(effects, output);
    }

    /// The disk does the oldest write of a lane; the server does not know yet.
    pub fn execute(&mut self, lane: DiskQueue) {
        let oldest = self
            .writes
            .iter()
            .find(|pending| pending.write.id.queue == lane);
        if let Some(pending) = oldest {
            Arc::make_mut(&mut self.disk).execute(&pending.write.ops);
        }
        self.read_disk();
    }

    /// What a restart would find after the oldest write of a lane.
    pub fn durable_after(&self, lane: DiskQueue) -> Arc<Durable> {
        let mut server = self.clone();
        server.execute(lane);
        server.durable
    }

    fn finish_writes(&mut self, disks: Disks, output: &mut StepOutput) {
        while let (Disks::AtOnce, Some(next)) = (disks, self.writes.first()) {
            self.persist(next.write.id.queue, output);
        }
    }

    fn read_disk(&mut self) {
        let identity = Identity {
            cluster: CLUSTER,
            node: self.replica.id(),
            incarnation: self.replica.raft().incarnation(),
        };
        let found = storage::recover(&*self.disk, identity, &self.replica.config().storage)
            .expect("no write leaves what a start refuses");
        let covers = found
            .snapshot
            .map_or(Position::ZERO, |file| file.mark.position);
        self.durable = Arc::new(Durable {
            hard_state: found.hard_state,
            commit: found.commit,
            covers,
            entries: found.entries,
        });
    }

    /// Carries out the effects of one step. The messages leave now, so the votes and
    /// acknowledgements in them must be durable.
    fn take(&mut self, effects: Effects, output: &mut StepOutput) {
        for envelope in effects.messages {
            if !self.may_leave(&envelope) {
                output.broken.insert(Rule::DurableBeforeSent);
            }
            output.messages.push(envelope);
        }
        let upto = self.replica.raft().records_issued();
        let writes = effects.writes.into_iter();
        self.writes
            .extend(writes.map(|write| Pending { write, upto }));
        for Response { id, outcome, .. } in effects.answers {
            if let Some(place) = self.asked.iter().position(|asked| asked.id == id) {
                output.answers.push((self.asked.remove(place), outcome));
            }
        }
        output.events.extend(effects.events);
    }

    fn may_leave(&self, envelope: &Envelope) -> bool {
        let HardState { term, vote } = self.durable.hard_state;
        // The server has moved to a later term, so the message has no effect.
        if term > envelope.message.term() {
            return true;
        }

        let this_term = term == envelope.message.term();
        match &envelope.message {
            Message::VoteRequest(_) => this_term && vote == Some(envelope.from),
            Message::VoteResponse(answer) if answer.granted => {
                this_term && vote == Some(envelope.to)
            }
            Message::AppendResponse(answer) => match answer.outcome {
                AppendOutcome::Accepted { matched } => this_term && self.durable.last() >= matched,
                AppendOutcome::Rejected(_) | AppendOutcome::Storing => this_term,
            },
            Message::VoteResponse(_) | Message::SnapshotResponse(_) => this_term,
            Message::PreVoteRequest(_)
            | Message::PreVoteResponse(_)
            | Message::AppendRequest(_)
            | Message::SnapshotRequest(_)
            | Message::ReadIndexRequest(_)
            | Message::ReadIndexResponse(_)
            | Message::StatusRequest(_)
            | Message::StatusResponse(_)
            | Message::ReportRequest(_)
            | Message::ReportResponse(_)
            | Message::TimeoutNow(_) => true,
        }
    }
}
