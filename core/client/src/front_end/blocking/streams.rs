//! The parts of blocking that only XREAD and XREADGROUP need. An *attempt* runs the command once at
//! the cluster, without blocking.

use super::{Phase, Purpose, Wait, Waits};
use crate::{Answers, Asked};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, StreamId};
use flotilla_redis::Value;
use flotilla_types::{Duration, Index, Instant};

/// How long after an applied entry the awaited groups are checked, once for all entries of that
/// time. They must be polled, because no notice says that a group was set back or removed.
const REVIEW_DELAY: Duration = Duration::millis(100);

#[derive(Clone, Debug, Default)]
pub(super) struct GroupReview {
    pub(super) due: Option<Instant>,
    applied: Index,
}

impl<W> Waits<W> {
    pub(super) fn review_groups(&mut self, now: Instant, applied: Index) {
        let review = &mut self.review;
        let has_applied = review.applied != applied;
        review.applied = applied;

        if !self.queues.has_groups() {
            review.due = None;
        } else if review.due.is_some_and(|due| due <= now) {
            review.due = None;
            self.queues.mark_groups_changed();
        } else if has_applied {
            review.due.get_or_insert(now + REVIEW_DELAY);
        }
    }

    /// Begins an XREAD: replaces each `$` by the newest id of its stream, and then makes an
    /// attempt.
    pub(super) fn begin_reading(&mut self, number: u64) {
        let Some(wait) = self.all.get_mut(&number) else {
            return;
        };
        let mut queries = Vec::new();
        for (at, id) in wait.command.words[wait.first_id()..].iter().enumerate() {
            if id == "$" {
                let mut words = ["XREVRANGE", "", "+", "-", "COUNT", "1"].map(Bytes::from);
                words[1] = wait.blocking.keys[at].clone();
                queries.push(wait.probe(words.into()));
            } else {
                // An invalid id needs no error here, because the attempt below gets one.
                wait.keys[at].1 = flotilla_redis::stream_id(id, 0).unwrap_or(StreamId::MIN);
            }
        }
        if queries.is_empty() {
            return self.attempt(number, None);
        }
        wait.phase = Phase::Trying;
        let after = wait.after;
        self.ask(number, Purpose::LastIds, Asked::Read(queries), after);
    }

    pub(super) fn on_last_ids(&mut self, number: u64, answers: Answers) {
        let (Some(wait), Ok(replies)) = (self.all.get_mut(&number), &answers) else {
            return self.end(number, answers, Index::ZERO);
        };

        let mut words = wait.command.words.to_vec();
        let unresolved = words[wait.first_id()..].iter_mut().filter(|id| *id == "$");
        for (id, answer) in unresolved.zip(replies) {
            match newest_id(answer) {
                Some(newest) => *id = newest,
                None => return self.end(number, Ok(vec![answer.clone()]), Index::ZERO),
            }
        }

        wait.command.words = words.into();
        self.begin_reading(number);
    }
}

impl<W> Wait<W> {
    /// Returns the position of the first id of XREAD, whose ids are its last words.
    fn first_id(&self) -> usize {
        self.command.words.len() - self.keys.len()
    }
}

/// Extracts the id from an answer to XREVRANGE. `None` if that has failed.
fn newest_id(answer: &Answer) -> Option<Bytes> {
    let reply = match answer {
        Answer::Reply(reply) => Value::decode(&mut &reply[..]),
        Answer::Found(Found::Replies(all)) => Value::decode(&mut &all.first()?.concat()[..]),
        _ => None,
    };
    let Value::Array(entries) = reply? else {
        return None;
    };
    match entries.first() {
        Some(Value::Array(entry)) => match entry.first()? {
            Value::Bulk(id) => Some(id.clone()),
            _ => None,
        },
        // The stream is empty or absent, so any entry will be new.
        _ => Some("0-0".into()),
    }
}
