//! Requests that wait for an answer.

use crate::io::origin::RequestOrigin;
use flotilla_cache::{Query, StampedCommand};
use flotilla_raft::ReadId;
use flotilla_types::{Index, Map, NumberMap, Term};
use serde::{Deserialize, Serialize};

/// Commands that this server has proposed as the leader of `term`, by their index in the log.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Proposals {
    term: Term,
    /// The clients that wait, with their commands, which the server then need not decode.
    waiting: NumberMap<(RequestOrigin, StampedCommand)>,
}

impl Proposals {
    pub(crate) fn insert(
        &mut self,
        term: Term,
        index: Index,
        origin: RequestOrigin,
        command: StampedCommand,
    ) {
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

    pub(crate) fn has(&self, request: RequestOrigin) -> bool {
        self.waiting.values().any(|(origin, _)| *origin == request)
    }

    /// The newest entry whose client waits.
    pub(crate) fn newest(&self) -> Option<Index> {
        self.waiting.last().map(|(index, _)| Index(index))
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
    pub(crate) answered_bytes: u64,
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
    pub(crate) fn failed(&mut self, read: ReadId) -> Option<RequestOrigin> {
        self.confirming.remove(read.0).map(|(origin, _)| origin)
    }

    pub(crate) fn len(&self) -> u64 {
        (self.confirming.len() + self.ready.len()) as u64
    }

    /// Counts the reads that no longer wait.
    pub(crate) fn finished(&self) -> u64 {
        self.last - self.len()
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

    pub(crate) fn next_answerable(&mut self, applied: Index) -> Option<(RequestOrigin, Query)> {
        if !self.has_answerable(applied) {
            return None;
        }
        self.ready.pop_first().map(|(_, read)| read)
    }
}
