//! Linearizable reads without a log entry: ReadIndex (Raft paper, section 8; dissertation, 6.4).
//!
//! A leader can't just answer from its state: it may have been replaced without knowing it, and
//! would miss the new leader's writes. [`rules::read`] says when it may answer.
//!
//! When a read arrives, the leader remembers its commit index. One round of messages proves that it
//! still leads. It answers once the state machine has applied that index. Reads that arrive during
//! a round share the next one. A follower asks its leader for the index and then reads its own
//! state. A leader with a lease needs no round.
//!
//! A read goes through `read`, `begin_read_round` and `confirm_reads`.

use crate::rules::{self, Read};
use crate::{
    Event, Fit, Message, Nonce, Output, Raft, ReadId, ReadIndexRequest, ReadIndexResponse,
    ReadOutcome, ReadTag, ReadVia, Role,
};
use flotilla_types::{Duration, Index, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// Who waits for a read: the leader's own host, or a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Reader {
    Own(ReadId),
    Follower { node: NodeId, read: ReadTag },
}

/// The reads that wait at a leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LeaderReads {
    /// Reads that the current round will confirm.
    pub(crate) confirming: Option<Confirming>,
    /// Reads for the next round, or for when the term's first entry is committed.
    queued: Vec<Reader>,
}

/// The reads for which a round of heartbeats is in flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Confirming {
    /// The round that a majority must answer.
    pub(crate) round: u64,
    /// The commit index when the round began.
    pub(crate) index: Index,
    pub(crate) readers: Vec<Reader>,
}

/// Reads of a follower that wait for the leader's answer, with the time of the request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ForwardedReads {
    asked: Vec<(ReadId, Instant)>,
}

impl ForwardedReads {
    /// Returns how many reads wait.
    #[must_use]
    pub fn count(&self) -> usize {
        self.asked.len()
    }

    /// When the oldest read fails.
    pub(crate) fn next_timeout(&self, timeout: Duration) -> Option<Instant> {
        self.asked.first().map(|(_, asked_at)| *asked_at + timeout)
    }

    /// Moves the time from which each read's timeout counts, after a jump of the clock.
    pub(crate) fn move_timeouts(&mut self, moved: impl Fn(Instant) -> Instant) {
        self.asked
            .iter_mut()
            .for_each(|(_, asked_at)| *asked_at = moved(*asked_at));
    }
}

impl Raft {
    /// Finds the index that must be applied before this read is answered. [`Output::reads`] has the
    /// result, now or later.
    pub fn read(&mut self, now: Instant, read: ReadId, via: ReadVia, out: &mut Output) {
        self.observe_clock(now, out);
        let term = self.term;
        if self.bug_reading_alone(out) {
            return out.reads.push((read, ReadOutcome::At(self.commit)));
        }

        match &mut self.role {
            Role::Leader(_) => self.read_as_leader(now, Reader::Own(read), via, out),
            Role::Follower(follower) => match follower.leader {
                Some(leader) => {
                    follower.reads.asked.push((read, now));
                    let run = self.run;
                    let number = read.0;
                    let read = ReadTag { run, number };
                    let request = ReadIndexRequest { term, read, via };
                    out.messages
                        .push((leader, Message::ReadIndexRequest(request)));
                }
                None => out.reads.push((read, ReadOutcome::Failed)),
            },
            Role::PreCandidate(_) | Role::Candidate(_) => {
                out.reads.push((read, ReadOutcome::Failed));
            }
        }
        self.assert_invariants();
    }

    /// Answers a read at once by the lease, or queues it for the next round of heartbeats.
    fn read_as_leader(&mut self, now: Instant, reader: Reader, via: ReadVia, out: &mut Output) {
        if via == ReadVia::Lease && self.reads_by_lease(now, out) {
            return self.answer_reader(reader, self.commit, out);
        }

        // A round that is in flight began before this read, and proves nothing about it. So the
        // read waits for the next round, unless an injected bug is on.
        if let Some(readers) = self.bug_joining_round(out) {
            return readers.push(reader);
        }
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        leader.reads.queued.push(reader);

        // A delay is reported once, for the first read in the queue.
        if leader.reads.queued.len() == 1 {
            self.report_early_read(out);
            if self.delays_reads() {
                out.events.push(Event::ReadsDelayed { term: self.term });
            }
        }
        self.begin_read_round(now, out);
    }

    /// Tells whether this leader has yet to commit an entry of its term, so that no answers of its
    /// followers could confirm a read.
    pub(crate) fn is_too_early_to_read(&self) -> bool {
        let answer = self.leading().map(|me| rules::read(&me, &[]));
        answer == Some(Read::NothingCommittedInTerm)
    }

    /// Tells whether reads must wait for the first commit of this term.
    fn delays_reads(&self) -> bool {
        self.is_too_early_to_read() && self.bug_reading_early().is_none()
    }

    /// Starts a round for the queued reads. Waits if a round is in progress, if more reads are
    /// about to come, or if the leader does not know yet what is committed.
    pub(crate) fn begin_read_round(&mut self, now: Instant, out: &mut Output) {
        let is_due = matches!(&self.role, Role::Leader(leader)
            if leader.reads.confirming.is_none() && !leader.reads.queued.is_empty());
        if !is_due || out.more_inputs || self.delays_reads() {
            return;
        }
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        // The commit index of this moment covers every write that was answered before the reads.
        let reads = &mut leader.reads;
        leader.lease.begin_round(now);
        reads.confirming = Some(Confirming {
            round: leader.lease.round,
            index: self.commit,
            readers: std::mem::take(&mut reads.queued),
        });

        // If the leader is the only voter, the round is confirmed at once.
        self.send_heartbeats(now, &self.followers_to_skip_for_reads(), out);
        self.confirm_reads(now, out);
    }

    /// Answers the reads of the current round if a majority has confirmed it.
    pub(crate) fn confirm_reads(&mut self, now: Instant, out: &mut Output) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let (Some(confirming), Some(me)) = (&leader.reads.confirming, self.leading()) else {
            return;
        };
        if self.decide_read(&me, confirming, out) != Read::Confirmed {
            return;
        }

        for reader in &confirming.readers {
            self.answer_reader(*reader, confirming.index, out);
        }
        if let Role::Leader(leader) = &mut self.role {
            leader.reads.confirming = None;
        }
        self.begin_read_round(now, out);
    }

    /// Returns the voters that have answered `round` or a later one, with this leader first.
    pub(crate) fn voters_that_answered(&self, round: u64) -> Vec<NodeId> {
        let followers = self.followers().iter();
        let answered = followers.filter(|follower| follower.round >= round);
        let mut voters = vec![self.id];
        voters.extend(answered.map(|follower| follower.node));

        let on_hold = self.votes_on_hold();
        voters.retain(|node| self.membership().is_voter(*node) && !on_hold.contains(node));
        voters
    }

    /// Tells a reader which index must be applied before its read is answered.
    fn answer_reader(&self, reader: Reader, index: Index, out: &mut Output) {
        match reader {
            Reader::Own(read) => out.reads.push((read, ReadOutcome::At(index))),
            Reader::Follower { node, read } => {
                let response = ReadIndexResponse {
                    term: self.term,
                    read,
                    index: Some(index),
                    nonce: self.log.nonce_at(index),
                };
                let response = Message::ReadIndexResponse(response);
                out.messages.push((node, response));
            }
        }
    }

    /// Fails all waiting reads, because the server's role or leader changes.
    pub(crate) fn abandon_reads(&mut self, out: &mut Output) {
        let term = self.term;
        match &mut self.role {
            Role::Leader(leader) => {
                let confirming = leader.reads.confirming.take().map(|reads| reads.readers);
                let queued = std::mem::take(&mut leader.reads.queued);
                for reader in confirming.into_iter().flatten().chain(queued) {
                    match reader {
                        Reader::Own(read) => out.reads.push((read, ReadOutcome::Failed)),
                        Reader::Follower { node, read } => {
                            let response = ReadIndexResponse {
                                term,
                                read,
                                index: None,
                                nonce: Nonce::None,
                            };
                            out.messages
                                .push((node, Message::ReadIndexResponse(response)));
                        }
                    }
                }
            }
            Role::Follower(follower) => {
                let asked = std::mem::take(&mut follower.reads.asked);
                out.reads.extend(
                    asked
                        .into_iter()
                        .map(|(read, _)| (read, ReadOutcome::Failed)),
                );
            }
            Role::PreCandidate(_) | Role::Candidate(_) => {}
        }
    }

    /// Treats a follower's read like one of the leader's own. Any other server refuses it.
    pub(crate) fn on_read_index_request(
        &mut self,
        now: Instant,
        from: NodeId,
        request: &ReadIndexRequest,
        out: &mut Output,
    ) {
        match &self.role {
            Role::Leader(_) => {
                let reader = Reader::Follower {
                    node: from,
                    read: request.read,
                };
                self.read_as_leader(now, reader, request.via, out);
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                let refusal = ReadIndexResponse {
                    term: self.term,
                    read: request.read,
                    index: None,
                    nonce: Nonce::None,
                };
                out.messages
                    .push((from, Message::ReadIndexResponse(refusal)));
            }
        }
    }

    /// Passes the leader's answer to a read on to the host.
    pub(crate) fn on_read_index_response(
        &mut self,
        leader: NodeId,
        response: &ReadIndexResponse,
        out: &mut Output,
    ) {
        // If this log has the leader's entry at the read index, both logs match up to there. So
        // commit it now, and the read need not wait for the next heartbeat.
        if let Some(entry) = response.entry_id() {
            let index = entry.position.index;
            if self.log.fit(entry) == Fit::Matches
                || self.bug_committing_by_term(entry.position, out)
            {
                self.commit_as_follower(leader, index, index, out);
            } else if let Some(conflict) = self.conflict_with(leader, entry) {
                out.conflict = Some(conflict);
                return;
            }
        }

        // The read may have failed meanwhile, or be one from before a restart with the same number.
        let Role::Follower(follower) = &self.role else {
            return;
        };
        let read = ReadId(response.read.number);
        let Some(slot) = follower.reads.asked.iter().position(|(id, _)| *id == read) else {
            return;
        };
        if response.read.run != self.run && !self.bug_taking_earlier_answer(out) {
            return;
        }

        if let Role::Follower(follower) = &mut self.role {
            follower.reads.asked.remove(slot);
        }
        let outcome = response.index.map_or(ReadOutcome::Failed, ReadOutcome::At);
        out.reads.push((read, outcome));
    }

    /// How long a follower waits for a read index, which may travel behind large entries.
    pub(crate) fn read_index_timeout(&self) -> Duration {
        self.config.election_timeout_max.times(5)
    }

    /// Fails the reads of a follower that the leader has not answered in time.
    pub(crate) fn expire_forwarded_reads(&mut self, now: Instant, out: &mut Output) {
        let timeout = self.read_index_timeout();
        let Role::Follower(follower) = &mut self.role else {
            return;
        };
        follower.reads.asked.retain(|(read, asked_at)| {
            let alive = now.since(*asked_at) < timeout;
            if !alive {
                out.reads.push((*read, ReadOutcome::Failed));
            }
            alive
        });
    }
}
