//! Requests that wait for an answer.

use super::injected_bugs;
use crate::io::event::{Event, ReadObstacle};
use crate::io::origin::RequestOrigin;
use crate::io::{Busy, Effects, Outcome, Staleness};
use crate::shared::Shared;
use flotilla_cache::{Found, Query, StampedCommand};
use flotilla_raft::{EventLevel, ProposeRefusal, ReadId, ReadOutcome};
use flotilla_types::{Index, Instant, Map, NumberMap, Term};
use serde::{Deserialize, Serialize};

/// After so many bytes of replies, confirmed reads wait for the next step. The host counts and
/// sends the replies first.
const STEP_REPLY_BYTES: u64 = 8 << 20;

/// Commands that this server has proposed as the leader of `term`, by their index in the log.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Proposals {
    term: Term,
    /// The clients that wait, with their commands, which the server then need not decode.
    waiting: NumberMap<(RequestOrigin, StampedCommand)>,
}

impl Proposals {
    /// Appends a client's command to the log, and keeps the client until the entry is applied. If
    /// consensus refuses, the client gets its answer at once.
    pub(crate) fn propose(
        &mut self,
        shared: &mut Shared,
        now: Instant,
        origin: RequestOrigin,
        stamped: StampedCommand,
        out: &mut Effects,
    ) {
        match shared
            .raft
            .propose(now, &[stamped.encode()], &mut shared.output)
        {
            Ok(at) => {
                injected_bugs::report_copy_if_buggy(shared, self, origin, at.index, out);
                self.insert(at.term, at.index, origin, stamped);
            }
            Err(ProposeRefusal::NotLeader) => shared.redirect(origin, out),
            Err(ProposeRefusal::HandingOver { to }) => {
                shared.answer_busy(origin, Busy::HandingOver { to }, out);
            }
            Err(ProposeRefusal::Busy { uncommitted, limit }) => {
                let bytes = uncommitted;
                shared.answer_busy(origin, Busy::Uncommitted { bytes, limit }, out);
            }
        }
    }

    fn insert(&mut self, term: Term, index: Index, origin: RequestOrigin, command: StampedCommand) {
        assert!(
            self.waiting.is_empty() || self.term == term,
            "abandoned with their term"
        );
        self.term = term;
        self.waiting.insert(index.0, (origin, command));
    }

    /// Returns the client and the command if this server proposed the entry.
    pub(crate) fn applied(
        &mut self,
        term: Term,
        index: Index,
    ) -> Option<(RequestOrigin, StampedCommand)> {
        if term != self.term {
            return None;
        }
        self.waiting.remove(index.0)
    }

    pub(crate) fn len(&self) -> u64 {
        self.waiting.len() as u64
    }

    pub(super) fn has(&self, request: RequestOrigin) -> bool {
        self.waiting.values().any(|(origin, _)| *origin == request)
    }

    /// The newest entry whose client waits.
    pub(crate) fn newest(&self) -> Option<Index> {
        self.waiting.last().map(|(index, _)| Index(index))
    }

    /// Tells waiting clients that their outcome is unknown, if this server no longer leads: it
    /// cannot know whether its proposals will be committed.
    pub(crate) fn abandon(&mut self, shared: &Shared, out: &mut Effects) {
        let abandoned = self.abandon_unless(shared.leads_in());
        if !abandoned.is_empty() {
            let requests = abandoned.len() as u64;
            out.events.push(Event::RequestsAbandoned { requests });
        }

        let answers = abandoned.into_iter();
        out.answers
            .extend(answers.map(|origin| origin.response(Outcome::Unknown)));
    }

    /// Returns all waiting clients, unless the server still leads the same term.
    pub(crate) fn abandon_unless(&mut self, leads: Option<Term>) -> Vec<RequestOrigin> {
        if self.waiting.is_empty() || leads == Some(self.term) {
            return Vec::new();
        }
        let waiting = std::mem::take(&mut self.waiting);
        waiting.values().map(|(origin, _)| *origin).collect()
    }
}

/// Linearizable reads. They first wait for an index from consensus, then until the cache has
/// applied it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reads {
    /// The number of the newest read.
    last: u64,
    confirming: NumberMap<(RequestOrigin, Query)>,
    ready: Map<(Index, ReadId), (RequestOrigin, Query)>,
    /// The bytes of the replies in this step.
    #[serde(skip)]
    answered_bytes: u64,
}

impl Reads {
    pub(crate) fn insert(&mut self, origin: RequestOrigin, query: Query) -> ReadId {
        self.last += 1;
        let read = ReadId(self.last);
        self.confirming.insert(read.0, (origin, query));
        read
    }

    /// Notes that the read can be answered once `index` is applied.
    pub(crate) fn ready_at(&mut self, read: ReadId, index: Index) {
        if let Some(waiting) = self.confirming.remove(read.0) {
            self.ready.insert((index, read), waiting);
        }
    }

    /// Removes a read that consensus could not confirm, and returns its client.
    fn failed(&mut self, read: ReadId) -> Option<RequestOrigin> {
        self.confirming.remove(read.0).map(|(origin, _)| origin)
    }

    pub(crate) fn len(&self) -> u64 {
        (self.confirming.len() + self.ready.len()) as u64
    }

    /// Counts the reads that no longer wait. Returns `None` if none waits.
    pub(crate) fn progress(&self) -> Option<u64> {
        let waiting = self.len();
        (waiting > 0).then(|| self.last - waiting)
    }

    pub(crate) fn has_answerable(&self, applied: Index) -> bool {
        self.ready
            .first()
            .is_some_and(|((index, _), _)| *index <= applied)
    }

    /// The highest index that a confirmed read waits for.
    pub(crate) fn awaited(&self) -> Option<Index> {
        self.ready.iter().last().map(|((index, _), _)| *index)
    }

    pub(crate) fn take_waiting(&mut self) -> Vec<RequestOrigin> {
        let confirming = std::mem::take(&mut self.confirming);
        let ready = std::mem::take(&mut self.ready);
        let reads = confirming.values().chain(ready.values());
        reads.map(|(origin, _)| *origin).collect()
    }

    pub(super) fn next_answerable(&mut self, applied: Index) -> Option<(RequestOrigin, Query)> {
        if !self.has_answerable(applied) {
            return None;
        }
        self.ready.pop_first().map(|(_, read)| read)
    }

    /// Notes the index that each confirmed read waits for, and declines the reads that have failed.
    pub(crate) fn settle(&mut self, shared: &mut Shared, out: &mut Effects) {
        for (read, outcome) in std::mem::take(&mut shared.output.reads) {
            match outcome {
                ReadOutcome::At(index) => self.ready_at(read, index),
                ReadOutcome::Failed => {
                    if let Some(origin) = self.failed(read) {
                        let why = ReadObstacle::NoReadIndex;
                        shared.decline_read(origin, why, out);
                    }
                }
            }
        }
    }

    pub(crate) fn begin_step(&mut self) {
        self.answered_bytes = 0;
    }

    pub(crate) fn has_room_for_replies(&self) -> bool {
        self.answered_bytes < STEP_REPLY_BYTES
    }

    /// Answers a read with what it has found in the applied state. Only a stale read has
    /// `staleness`.
    pub(crate) fn answer(
        &mut self,
        shared: &Shared,
        origin: RequestOrigin,
        found: Found,
        staleness: Option<Staleness>,
        out: &mut Effects,
    ) {
        self.answered_bytes += found.size();

        let index = shared.applied.index;
        if shared.event_level() == EventLevel::All {
            out.events.push(Event::ReadServed {
                client: origin.client(),
                index,
                staleness,
            });
        }
        out.answers.push(origin.response(Outcome::Read {
            index,
            found,
            staleness,
        }));
    }
}
