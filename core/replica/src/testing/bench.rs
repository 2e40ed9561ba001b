//! A test bench for one server. Its disk stores writes at once, and simulated peers answer its
//! messages.

use crate::{
    ClientId, Config, DiskQueue, Effects, Envelope, Input, Member, Replica, Request, RequestBody,
    Setup, WriteId,
};
use bytes::Bytes;
use flotilla_cache::Command;
use flotilla_raft::{AppendOutcome, AppendResponse, Message, PreVoteResponse, VoteResponse};
use flotilla_storage::{Disk, DiskError, FileInfo};
use flotilla_types::{ClusterId, Duration, Incarnation, Index, Instant, Mutants, NodeId};
use std::sync::Arc;

/// An empty disk. It ignores writes, because the bench reports them as durable at once.
pub(crate) struct EmptyDisk;

impl Disk for EmptyDisk {
    fn append(&mut self, _: &str, _: &[u8]) -> Result<(), DiskError> {
        Ok(())
    }
    fn sync(&mut self, _: &str) -> Result<(), DiskError> {
        Ok(())
    }
    fn sync_dir(&mut self) -> Result<(), DiskError> {
        Ok(())
    }
    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        Err(DiskError::NotFound { file: file.into() })
    }
    fn list(&self) -> Vec<FileInfo> {
        Vec::new()
    }
    fn rename(&mut self, _: &str, _: &str) -> Result<(), DiskError> {
        Ok(())
    }
    fn remove(&mut self, _: &str) -> Result<(), DiskError> {
        Ok(())
    }
}

/// Server 1, and peers that accept everything or don't answer.
pub(crate) struct TestBench {
    pub(crate) replica: Replica,
    pub(crate) now: Instant,
    /// The peers that answer.
    pub(crate) responding: Vec<NodeId>,
    /// How much faster than true time the clocks of the peers run.
    pub(crate) peers_fast_percent: u64,
    /// Peers that answer as a second incarnation.
    pub(crate) with_lost_data: Vec<NodeId>,
    /// Whether the peers answer the leader's questions about their time and settings.
    pub(crate) peers_report: bool,
    /// While this is set, writes to the log don't become durable, and are collected here.
    pub(crate) stalled_log: Option<Vec<WriteId>>,
    /// Answers, events and questions since a test last took them.
    pub(crate) output: Effects,
}

pub(crate) const CLUSTER: ClusterId = ClusterId(7);

impl TestBench {
    pub(crate) fn new(voters: u32, change: impl FnOnce(&mut Config)) -> TestBench {
        let mut config = Config::default();
        change(&mut config);
        config.validate().expect("can work");

        let voters: Vec<NodeId> = (1..=voters).map(NodeId).collect();
        let cluster = CLUSTER;
        let node = NodeId(1);
        let member = Member {
            cluster,
            node,
            incarnation: Incarnation::FIRST,
            voters: voters.clone(),
            mutants: Mutants::default(),
            snapshots_in_files: false,
        };

        let mut effects = Effects::default();
        let replica = Replica::start_from(
            Setup::new(Arc::new(config), member, 1),
            &EmptyDisk,
            Instant::ZERO,
            &mut effects,
        );

        TestBench {
            replica: replica.expect("an empty disk is a fine start"),
            now: Instant::ZERO,
            responding: voters,
            peers_fast_percent: 0,
            with_lost_data: Vec::new(),
            peers_report: true,
            stalled_log: None,
            output: Effects::default(),
        }
    }

    pub(crate) fn only_these_respond(&mut self, responding: &[u32]) {
        self.responding = responding.iter().map(|id| NodeId(*id)).collect();
    }

    pub(crate) fn step(&mut self, input: Input) {
        let mut inputs = vec![input];
        while let Some(input) = inputs.pop() {
            let mut effects = Effects::default();
            self.replica.step_all(self.now, [input], &mut effects);
            self.output.answers.extend(effects.answers);
            self.output.events.extend(effects.events);
            self.output.questions.extend(effects.questions);
            for write in effects.writes {
                match &mut self.stalled_log {
                    Some(stalled) if write.id.queue == DiskQueue::Log => stalled.push(write.id),
                    _ => inputs.push(Input::Durable(write.id)),
                }
            }
            let answers = effects.messages.into_iter();
            inputs.extend(answers.filter_map(|sent| self.answer(sent)));
        }
    }

    /// What the peer that got this message answers.
    pub(crate) fn answer(&self, sent: Envelope) -> Option<Input> {
        if !self.responding.contains(&sent.to) {
            return None;
        }

        let message = match sent.message {
            Message::PreVoteRequest(asked) => Message::PreVoteResponse(PreVoteResponse {
                term: asked.term,
                asked: asked.term,
                granted: true,
            }),
            Message::VoteRequest(asked) => Message::VoteResponse(VoteResponse {
                term: asked.term,
                granted: true,
            }),
            Message::AppendRequest(append) => Message::AppendResponse(AppendResponse {
                nonce: append
                    .entry_ids()
                    .last()
                    .map_or(append.nonce, |last| last.nonce),
                term: append.term,
                round: append.round,
                clock: Instant(self.now.0 + self.now.0 * self.peers_fast_percent / 100),
                outcome: AppendOutcome::Accepted {
                    matched: Index(append.previous.index.0 + append.entries.len() as u64),
                },
            }),
            Message::StatusRequest(asked) if self.peers_report => {
                self.replica.report_of_equal_peer(&asked)?
            }
            Message::StatusRequest(_) | Message::TimeoutNow(_) => return None,
            other => panic!("the bench has no answer to {other:?}"),
        };

        let cluster = sent.cluster;
        let from = sent.to;
        let to = sent.from;
        Some(Input::Message(Envelope {
            cluster,
            from,
            from_incarnation: if self.with_lost_data.contains(&from) {
                Incarnation(2)
            } else {
                Incarnation::FIRST
            },
            to,
            to_incarnation: Incarnation::FIRST,
            message,
        }))
    }

    /// Lets time pass.
    pub(crate) fn wait(&mut self, span: Duration) {
        let until = self.now + span;
        while let Some(due) = self.replica.deadline().filter(|due| *due <= until) {
            self.now = due;
            self.step(Input::Deadline);
        }
        self.now = until;
    }

    pub(crate) fn write(&mut self, entries: u64) {
        for id in 0..entries {
            let body = RequestBody::Command(Command::OpenSession);
            let client = ClientId(1);
            self.step(Input::Request(Request { client, id, body }));
        }
    }
}
