//! One host among scripted peers. Its writes and the peers' answers take no time.

use super::host::{TestHost, setup};
use crate::{ClientId, Config, DiskQueue, Envelope, Input, Request, RequestBody, WriteId};
use flotilla_cache::Command;
use flotilla_raft::{AppendOutcome, AppendResponse, Message, PreVoteResponse, VoteResponse};
use flotilla_storage::MemoryDisk;
use flotilla_types::{Duration, Incarnation, Index, Instant, NodeId};
use std::mem::take;
use std::ops::{Deref, DerefMut};

/// The host of n1, to which it dereferences, and peers that accept everything or don't answer.
pub(crate) struct TestBench {
    host: TestHost,
    /// The peers that answer.
    pub(crate) responding: Vec<NodeId>,
    /// How much faster than true time the clocks of the peers run.
    pub(crate) peers_fast_percent: u64,
    /// Peers that answer as a second incarnation.
    pub(crate) with_lost_data: Vec<NodeId>,
    /// Whether the peers answer the leader's requests about their time and settings.
    pub(crate) peers_report: bool,
    /// While this is set, writes to the log are collected here, and not reported as durable.
    pub(crate) stalled_log: Option<Vec<WriteId>>,
}

impl Deref for TestBench {
    type Target = TestHost;

    fn deref(&self) -> &TestHost {
        &self.host
    }
}

impl DerefMut for TestBench {
    fn deref_mut(&mut self) -> &mut TestHost {
        &mut self.host
    }
}

impl TestBench {
    pub(crate) fn new(voters: u32, change: impl FnOnce(&mut Config)) -> TestBench {
        let mut config = Config::default();
        change(&mut config);
        config.validate().expect("can work");

        let setup = setup(voters, config);
        TestBench {
            responding: setup.member.voters.clone(),
            host: TestHost::start(setup, MemoryDisk::default(), Instant::ZERO),
            peers_fast_percent: 0,
            with_lost_data: Vec::new(),
            peers_report: true,
            stalled_log: None,
        }
    }

    pub(crate) fn only_these_respond(&mut self, responding: &[u32]) {
        self.responding = responding.iter().map(|id| NodeId(*id)).collect();
    }

    /// Handles an input, and all that follows from it without any time passing.
    pub(crate) fn step(&mut self, input: Input) {
        let mut inputs = vec![input];
        while let Some(input) = inputs.pop() {
            self.host.step_all(vec![input]);
            for write in take(&mut self.host.output.writes) {
                let durable = self.host.persist(&write);
                match &mut self.stalled_log {
                    Some(stalled) if write.id.queue == DiskQueue::Log => stalled.push(write.id),
                    _ => inputs.push(durable),
                }
            }

            let messages = take(&mut self.host.output.messages).into_iter();
            inputs.extend(messages.filter_map(|sent| self.answer(sent)));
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

        let from = sent.to;
        let to = sent.from;
        Some(Input::Message(Envelope {
            history: sent.history,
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
