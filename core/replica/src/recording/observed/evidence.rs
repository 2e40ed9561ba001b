//! What the records of all servers tell about each other. A step has only the keys of the messages
//! that it sent, and their contents are the inputs of their receivers.

use crate::recording::checkpoint::Checkpoint;
use crate::recording::{Record, RecordedScripts, Step, Timed, decode, message_key};
use crate::{Envelope, Input};
use bytes::Bytes;
use flotilla_raft::{Fit, Log, Message};
use flotilla_redis::ScriptEngine;
use flotilla_types::{Index, Instant, NodeId, Position, Term};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An index of a whole recording.
#[derive(Debug, Default)]
pub struct Evidence {
    /// The encoded records. Decoded, they would take several times the memory.
    records: Vec<Bytes>,
    /// Each message that has arrived, in sorted order.
    arrivals: Vec<Arrival>,
    /// The highest commit index that the leader of each term has sent.
    commits: BTreeMap<Term, Index>,
    checkpoints: Vec<Known>,
    scripts: RecordedScripts,
    /// An engine that runs every script, in place of the recorded ones.
    engine: Option<Arc<dyn ScriptEngine>>,
}

// It is never changed through a shared reference.
impl core::panic::RefUnwindSafe for Evidence {}

/// The log and the encoded cache of a checkpoint.
#[derive(Debug)]
pub(super) struct Known {
    pub log: Log,
    /// The last entry that `cache` contains.
    pub applied: Position,
    pub cache: Bytes,
}

impl Known {
    fn of(bytes: &Bytes) -> Option<Known> {
        let Checkpoint { head, cache, .. } = Checkpoint::read(bytes)?;
        Some(Known {
            log: head.log()?,
            applied: head.applied,
            cache: bytes.slice_ref(cache),
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Arrival {
    /// The sender, the receiver and the [`message_key`].
    message: (NodeId, NodeId, u32),
    time: Instant,
    /// The number of the record that has it as an input.
    record: usize,
}

impl Evidence {
    /// Reads the encoded records of a cluster. They are numbered from 0.
    #[must_use]
    pub fn of(records: Vec<Bytes>) -> Evidence {
        let mut evidence = Evidence::default();
        for (number, timed) in records.iter().map(|bytes| decode(bytes)).enumerate() {
            if let Some(timed) = &timed {
                evidence.add(number, timed);
            }
        }
        evidence.arrivals.sort_unstable();
        Evidence {
            records,
            ..evidence
        }
    }

    /// Returns the evidence for the recording of one server, whose scripts `engine` runs.
    #[must_use]
    pub fn of_one_server(engine: Arc<dyn ScriptEngine>) -> Evidence {
        Evidence {
            engine: Some(engine),
            ..Evidence::default()
        }
    }

    fn add(&mut self, record: usize, timed: &Timed) {
        let Some(step) = timed.record.step() else {
            return;
        };
        self.scripts.add(&step.scripts);
        if let Record::Begin(begin) = &timed.record {
            self.checkpoints
                .extend(begin.checkpoint.as_ref().and_then(Known::of));
        }
        for envelope in received(step).filter(|envelope| envelope.to == timed.node) {
            self.arrivals.push(Arrival {
                message: (envelope.from, timed.node, message_key(envelope)),
                time: timed.time,
                record,
            });
            if let Message::AppendRequest(append) = &envelope.message {
                let commit = self.commits.entry(append.term).or_default();
                *commit = append.commit.max(*commit);
            }
        }
    }

    /// Returns the messages that the record with this number has sent, each with its delay in
    /// microseconds. One that never arrived is not recorded.
    #[must_use]
    pub fn sent(&self, number: usize, timed: &Timed) -> Vec<(Envelope, u64)> {
        let keys = timed.record.step().into_iter().flat_map(|step| &step.sent);
        let find = |((to, key), delay): (&(NodeId, u32), &Option<u64>)| {
            let delay = (*delay)?;
            let expected = Arrival {
                message: (timed.node, *to, *key),
                time: Instant(timed.time.0.saturating_add(delay)),
                record: number,
            };
            Some((self.contents(expected)?, delay))
        };
        keys.zip(&timed.delays).filter_map(find).collect()
    }

    /// Returns the copy of a message that arrived when it was expected. All before time 0 has the
    /// same time, so a message of that period may seem to arrive earlier.
    fn contents(&self, expected: Arrival) -> Option<Envelope> {
        let next = self.arrivals.partition_point(|arrival| *arrival < expected);
        let candidates = [Some(next), next.checked_sub(1)].into_iter().flatten();
        let mut candidates = candidates.filter_map(|at| self.arrivals.get(at));
        let arrival = candidates.find(|arrival| arrival.message == expected.message)?;

        let timed: Timed = decode(&self.records[arrival.record])?;
        let Record::Step(step) = &timed.record else {
            return None;
        };
        let is_it = |envelope: &&Envelope| {
            (envelope.from, envelope.to, message_key(envelope)) == expected.message
        };
        received(step).filter(is_it).last().cloned()
    }

    /// Finds a checkpoint whose log ends with this entry, or has it among its unapplied ones.
    pub(super) fn checkpoint_with(&self, entry: Position) -> Option<&Known> {
        self.checkpoints.iter().find(|known| {
            let settled = known.applied.index.max(known.log.disk_only());
            known.log.fit(entry) == Fit::Matches && settled <= entry.index
        })
    }

    /// Returns the highest commit index that the leader of `term` ever sent.
    pub(super) fn announced_commit(&self, term: Term) -> Index {
        self.commits.get(&term).copied().unwrap_or_default()
    }

    /// Returns the runs of scripts on all servers.
    #[must_use]
    pub fn scripts(&self) -> &RecordedScripts {
        &self.scripts
    }

    /// Calls `apply` with an engine for scripts. Returns `None` if it has run one that is not
    /// recorded.
    pub(super) fn with_scripts<T>(&self, apply: impl FnOnce(&dyn ScriptEngine) -> T) -> Option<T> {
        match &self.engine {
            Some(engine) => Some(apply(&**engine)),
            None => self.scripts.if_all_known(apply),
        }
    }
}

fn received(step: &Step) -> impl Iterator<Item = &Envelope> {
    step.inputs.iter().filter_map(|input| match input {
        Input::Message(envelope) => Some(envelope),
        _ => None,
    })
}
