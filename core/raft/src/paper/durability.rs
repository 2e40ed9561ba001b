//! Which records are durable, and which messages must wait for them.
//!
//! Each record for the disk has a number. A vote or an acknowledgement waits until the records that
//! it depends on are durable. It names the term in which it was made, so a slow disk has the same
//! effect as a slow network: entries that were overwritten meanwhile are never acknowledged in a
//! later term.
//!
//! A leader's appends don't wait for its own disk, so disk and network work at the same time. It
//! only must not count its own copy before that is stored (dissertation, section 10.2.1).

use crate::{Message, Output, Persist, Raft};
use flotilla_types::{Index, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The most messages that may wait for the disk. While a disk hangs, each heartbeat can add one.
/// Further ones are dropped, as a network may do.
pub(crate) const MAX_WAITING: usize = 10_000;

/// Tracks the records that the host was asked to write, and holds back messages until they are
/// durable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Durability {
    /// The number of the newest record. The first one has number 1.
    issued: u64,
    /// All records up to this one are durable.
    durable: u64,
    /// The newest record of a term or vote.
    hard_state_record: u64,
    /// The newest record of an entry or a snapshot.
    log_record: u64,
    /// The last index of the log once a record is durable, oldest record first.
    log_ends: VecDeque<LogEnd>,
    /// The last index of the log's durable part.
    durable_last: Index,
    /// Messages by the record that they wait for. Those numbers never decrease, and none is
    /// durable.
    waiting: VecDeque<(u64, NodeId, Message)>,
}

/// The log ends at `last` once `record` is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct LogEnd {
    record: u64,
    last: Index,
}

/// What must be durable before a message may leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum After {
    /// The term and the vote.
    HardState,
    /// The term, the vote and the log.
    Log,
}

impl Durability {
    /// Starts with a log that is durable up to `last`.
    #[must_use]
    pub fn recovered(last: Index) -> Durability {
        Durability {
            durable_last: last,
            ..Durability::default()
        }
    }

    /// Starts with a log up to `last` that is durable only once record 1 is. After a process was
    /// killed, the disk returns writes that a power failure would still take.
    #[must_use]
    pub fn unsynced(last: Index) -> Durability {
        Durability {
            issued: 1,
            hard_state_record: 1,
            log_record: 1,
            log_ends: VecDeque::from([LogEnd { record: 1, last }]),
            ..Durability::default()
        }
    }

    /// Counts a new record of the term and the vote, and returns its number.
    pub fn hard_state_issued(&mut self) -> u64 {
        self.issued += 1;
        self.hard_state_record = self.issued;
        self.issued
    }

    /// Counts a new record of an entry or a snapshot, after which the log ends at `last`.
    pub fn log_issued(&mut self, last: Index) {
        self.issued += 1;
        self.log_record = self.issued;
        self.log_ends.push_back(LogEnd {
            record: self.issued,
            last,
        });
    }

    /// Notes that the entries from `index` on were removed. Records that were issued before say
    /// nothing about the entries that replace them.
    pub fn log_truncated(&mut self, index: Index) {
        let last_kept = index.prev().unwrap_or(Index::ZERO);
        self.durable_last = self.durable_last.min(last_kept);
        for end in &mut self.log_ends {
            end.last = end.last.min(last_kept);
        }
    }

    /// Returns the number of the record that must be durable for `after`.
    fn required_record(&self, after: After) -> u64 {
        match after {
            After::HardState => self.hard_state_record,
            After::Log => self.hard_state_record.max(self.log_record),
        }
    }

    pub(crate) fn has_stored(&self, after: After) -> bool {
        self.is_durable(self.required_record(after))
    }

    pub(crate) fn is_full(&self) -> bool {
        self.waiting.len() >= MAX_WAITING
    }

    /// Queues a message until its records are durable, or returns it if it need not wait.
    #[must_use]
    pub fn hold_until_durable(
        &mut self,
        after: After,
        to: NodeId,
        message: Message,
    ) -> Option<Message> {
        let needed = self.required_record(after);
        if needed <= self.durable && self.waiting.is_empty() {
            return Some(message);
        }

        // Messages keep their order, so each also waits for the one before it.
        let record = self
            .waiting
            .back()
            .map_or(needed, |(record, ..)| needed.max(*record));
        self.waiting.push_back((record, to, message));
        None
    }

    /// Notes that all records up to `record` are durable. Returns the messages that waited for
    /// them.
    pub fn mark_durable(&mut self, record: u64) -> impl Iterator<Item = (NodeId, Message)> {
        assert!(
            record <= self.issued,
            "record {record} of {} is durable",
            self.issued
        );

        self.durable = self.durable.max(record);
        while let Some(end) = self.log_ends.front()
            && end.record <= self.durable
        {
            self.durable_last = end.last;
            self.log_ends.pop_front();
        }

        let ready = self
            .waiting
            .iter()
            .take_while(|(needed, ..)| *needed <= self.durable)
            .count();
        self.waiting
            .drain(..ready)
            .map(|(_, to, message)| (to, message))
    }

    #[must_use]
    pub fn is_durable(&self, record: u64) -> bool {
        record <= self.durable
    }

    #[must_use]
    pub fn issued(&self) -> u64 {
        self.issued
    }

    /// Returns the queued messages, oldest first, each with the record that it waits for.
    pub fn waiting_messages(&self) -> impl Iterator<Item = &(u64, NodeId, Message)> {
        self.waiting.iter()
    }

    #[must_use]
    pub fn durable_last(&self) -> Index {
        self.durable_last
    }
}

impl Raft {
    /// Asks the host to store the term and the vote. Returns the number of that record.
    pub(crate) fn persist_hard_state(&mut self, out: &mut Output) -> u64 {
        let term = self.term;
        let vote = self.bug_forgetting_vote(self.vote, out);
        out.records.push(Persist::HardState { term, vote });
        self.durability.hard_state_issued()
    }

    /// Sends a message as soon as the state that `after` names is durable.
    pub(crate) fn send_after(
        &mut self,
        after: After,
        to: NodeId,
        message: Message,
        out: &mut Output,
    ) {
        if after == After::Log && self.bug_answering_early(to, &message, out) {
            out.messages.push((to, message));
            return;
        }

        // A full queue drops the message.
        if self.durability.is_full() {
            return;
        }

        if let Some(message) = self.durability.hold_until_durable(after, to, message) {
            out.messages.push((to, message));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{After, Durability};
    use crate::{Message, VoteResponse};
    use flotilla_types::{Index, NodeId, Term};

    fn vote(term: u64) -> Message {
        Message::VoteResponse(VoteResponse {
            term: Term(term),
            granted: true,
        })
    }

    #[test]
    fn recovered_data_is_durable() {
        let durability = Durability::recovered(Index(4));
        assert_eq!(durability.durable_last(), Index(4));
    }

    #[test]
    fn a_report_covers_all_earlier_records() {
        let mut durability = Durability::recovered(Index::ZERO);
        for _ in 0..3 {
            durability.hard_state_issued();
        }
        assert_eq!(durability.mark_durable(2).count(), 0);
        let durable = [1, 2, 3].map(|record| durability.is_durable(record));
        assert_eq!(durable, [true, true, false]);
    }

    #[test]
    fn a_vote_waits_only_for_its_own_record() {
        let mut durability = Durability::recovered(Index::ZERO);
        durability.hard_state_issued();
        durability.log_issued(Index(1));

        assert_eq!(
            durability.hold_until_durable(After::HardState, NodeId(2), vote(1)),
            None
        );

        assert_eq!(
            durability.mark_durable(1).collect::<Vec<_>>(),
            [(NodeId(2), vote(1))]
        );

        assert_eq!(
            durability.hold_until_durable(After::HardState, NodeId(2), vote(1)),
            Some(vote(1))
        );
        assert_eq!(
            durability.hold_until_durable(After::Log, NodeId(2), vote(1)),
            None
        );
    }

    #[test]
    fn unsynced_data_counts_only_after_the_first_record_is_durable() {
        let mut durability = Durability::unsynced(Index(4));
        assert_eq!(durability.durable_last(), Index::ZERO);
        assert_eq!(
            durability.hold_until_durable(After::HardState, NodeId(2), vote(1)),
            None
        );
        assert_eq!(
            durability.hold_until_durable(After::Log, NodeId(2), vote(1)),
            None
        );
        assert_eq!(durability.mark_durable(1).count(), 2);
        assert_eq!(durability.durable_last(), Index(4));
    }

    #[test]
    fn messages_keep_their_order() {
        let mut durability = Durability::recovered(Index::ZERO);
        durability.hard_state_issued();
        durability.log_issued(Index(1));

        assert_eq!(
            durability.hold_until_durable(After::Log, NodeId(2), vote(1)),
            None
        );
        assert_eq!(durability.mark_durable(1).count(), 0);
        assert_eq!(
            durability.hold_until_durable(After::HardState, NodeId(2), vote(2)),
            None
        );

        let held = durability
            .waiting_messages()
            .map(|(_, _, message)| message.term().0);
        assert_eq!(held.collect::<Vec<_>>(), [1, 2]);

        let order: Vec<_> = durability
            .mark_durable(2)
            .map(|(_, message)| message.term().0)
            .collect();
        assert_eq!(order, [1, 2]);
    }

    /// Another leader's entry replaces entry 5 while the disk still writes the first one.
    #[test]
    fn a_late_report_does_not_cover_an_overwritten_entry() {
        let mut durability = Durability::recovered(Index(4));
        durability.log_issued(Index(5));
        durability.log_truncated(Index(5));
        durability.log_issued(Index(5));
        assert_eq!(durability.mark_durable(1).count(), 0);
        assert_eq!(durability.durable_last(), Index(4));
        assert_eq!(durability.mark_durable(2).count(), 0);
        assert_eq!(durability.durable_last(), Index(5));
    }
}
