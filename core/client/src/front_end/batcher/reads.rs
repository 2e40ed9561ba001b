//! Combines the queued reads of a server's connections into one read of many commands, and divides
//! its result among them. A *submission* is what one connection, its *waiter*, asks for at once.

use super::{Batcher, InFlight, Submission, answers};
use crate::{Call, CallError, CallResult, Reply};
use flotilla_cache::{Answer, Found, Query};
use flotilla_replica::{ClientId, Consistency};
use flotilla_types::{Instant, NodeId};
use std::ops::Range;

/// The most bytes in the queries of several connections, so that their request fits into a message
/// between servers.
const MAX_JOINED_BYTES: usize = 32 << 20;

/// The kind of a read. Reads of one kind can be combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReadKind {
    /// Reads that are never combined.
    Other,
    Commands,
}

impl ReadKind {
    #[must_use]
    pub fn of(query: &Query) -> ReadKind {
        match query {
            Query::Redis(_) => ReadKind::Commands,
            _ => ReadKind::Other,
        }
    }
}

impl<W> Batcher<W> {
    /// Queues as many of a connection's reads as fit into one request.
    pub(super) fn ask_reads(&mut self, mut submission: Submission<Query, W>) {
        let parts = &mut submission.parts;
        let kind = match self.limits.query_refusal(&parts[0]) {
            Some(_) => ReadKind::Other,
            None => ReadKind::of(&parts[0]),
        };

        let max_keys = self.max_combined();
        let mut keys = 0;
        let fitting = parts.iter().take_while(|query| {
            keys += query.count();
            keys <= max_keys && self.limits.query_refusal(query).is_none()
        });
        let fitting = fitting.count().max(1);
        parts.truncate(fitting);
        submission.join(self.reads.get_or_default(kind));
    }

    /// Returns a read's consistency, and its server if it needs a certain one. This server answers
    /// a stale read, unless it lacks a write of that connection.
    fn path(&self, submission: &Submission<Query, W>) -> (Consistency, Option<NodeId>) {
        match (self.consistency, self.local_replica) {
            _ if matches!(submission.parts[0], Query::Copies(_)) => (Consistency::Quorum, None),
            (Consistency::Stale, Some((local, applied))) if applied >= submission.after => {
                (Consistency::Stale, Some(local))
            }
            (Consistency::Stale, Some(_)) => (Consistency::Quorum, None),
            (consistency, _) => (consistency, None),
        }
    }

    /// Sends the first reads of this kind as one request. Returns false if there are none.
    pub(super) fn send_reads(&mut self, now: Instant, kind: ReadKind) -> bool {
        let max_keys = self.max_combined();
        let Some(mut waiting) = self.reads.remove(&kind) else {
            return false;
        };

        let mut batch = Vec::new();
        let mut oldest = now;
        let mut keys = 0;
        let mut bytes = 0;
        let path = waiting.front().map(|first| self.path(first));
        while let Some(next) = waiting.front() {
            keys += next.parts.iter().map(Query::count).sum::<usize>();
            bytes += next.parts.iter().map(Query::size).sum::<usize>();
            let is_full = kind == ReadKind::Other || keys > max_keys || bytes > MAX_JOINED_BYTES;
            if !batch.is_empty() && (is_full || Some(self.path(next)) != path) {
                break;
            }
            oldest = oldest.min(next.since);
            batch.extend(waiting.pop_front());
        }
        if !waiting.is_empty() {
            self.reads.insert(kind, waiting);
        }

        let (consistency, server) = path.unwrap_or((self.consistency, None));
        let call = Call::Read {
            query: joined(&batch),
            consistency,
            server,
        };
        let id = self
            .client
            .call_since((now, oldest), call, &mut self.output);
        self.in_flight.insert(id, InFlight::Reads(batch));
        true
    }

    /// Divides the result of a combined read among its submissions.
    pub(super) fn on_read_result(
        &mut self,
        mut submissions: Vec<Submission<Query, W>>,
        result: CallResult,
    ) {
        let parts: usize = submissions
            .iter()
            .map(|submission| submission.parts.len())
            .sum();
        let (found, index) = match result {
            Ok(Reply::Found { found, index, .. }) => (found, index),
            Err(CallError::Refused(_)) if parts > 1 => {
                // The combined read may have exceeded a limit. Send each submission again by
                // itself, with the first half of its queries. Its waiter asks for the rest later.
                for submission in &mut submissions {
                    submission
                        .parts
                        .truncate(submission.parts.len().div_ceil(2));
                }
                let alone = self.reads.get_or_default(ReadKind::Other);
                alone.extend(submissions);
                return alone
                    .make_contiguous()
                    .sort_by_key(|submission| submission.since);
            }
            other => {
                let (answers, index) = answers(other);
                for submission in submissions {
                    self.answer(submission.waiter, answers.clone(), index);
                }
                return;
            }
        };

        match found {
            Found::Replies(results) => {
                // The replies may end early. Then the rest was not run.
                let mut results = results.into_iter().map(|mut pieces| match pieces.len() {
                    1 => Answer::Reply(pieces.remove(0)),
                    _ => Answer::Found(Found::Replies(vec![pieces])),
                });
                for Submission { parts, waiter, .. } in submissions {
                    let answers = parts.iter().map_while(|query| match query {
                        Query::Redis(commands) if commands.len() > 1 => {
                            let answers = Vec::from_iter(results.by_ref().take(commands.len()));
                            (!answers.is_empty()).then_some(Answer::Batch(answers))
                        }
                        _ => results.next(),
                    });
                    self.answer(waiter, Ok(answers.collect()), index);
                }
            }
            // Only Redis commands are combined, so there is one submission with one query.
            found => {
                if let Some(only) = submissions.pop() {
                    self.answer(only.waiter, Ok(vec![Answer::Found(found)]), index);
                }
            }
        }
    }

    /// Lists who waits for a read of Redis commands, each with the positions of its commands.
    pub(crate) fn readers_of(
        &self,
        client: ClientId,
        request: u64,
    ) -> impl Iterator<Item = (Range<usize>, &W)> {
        let call = self.client.call_of_request(client, request);
        let submissions = match call.and_then(|call| self.in_flight.get(&call)) {
            Some(InFlight::Reads(submissions)) => &submissions[..],
            _ => &[],
        };
        let commands = |query: &Query| match query {
            Query::Redis(commands) => commands.len(),
            _ => 0,
        };
        submissions.iter().scan(0, move |end, submission| {
            let first = *end;
            *end += submission.parts.iter().map(commands).sum::<usize>();
            Some((first..*end, &submission.waiter))
        })
    }
}

/// Combines the queries of all submissions into one. If there are several, they are Redis commands.
fn joined<W>(submissions: &[Submission<Query, W>]) -> Query {
    let mut queries = submissions.iter().flat_map(|submission| &submission.parts);
    if let (Some(only), None) = (queries.next(), queries.next()) {
        return only.clone();
    }
    let queries = submissions.iter().flat_map(|submission| &submission.parts);
    let commands = queries.flat_map(|query| match query {
        Query::Redis(commands) => &commands[..],
        _ => &[],
    });
    let parts = submissions.iter().map(|submission| submission.parts.len());
    let mut joined = Vec::with_capacity(parts.sum());
    joined.extend(commands.cloned());
    Query::Redis(joined)
}

#[cfg(test)]
mod tests {
    use crate::Asked;
    use crate::testing::batcher;
    use flotilla_cache::{Query, RedisCommand};
    use flotilla_types::Instant;

    #[test]
    fn long_reads_do_not_share_one_request() {
        let now = Instant::ZERO;
        let mut batcher = batcher();
        let words = vec!["SISMEMBER".into(), "k".into(), vec![0; 15 << 20].into()];
        let read = Asked::Read(vec![Query::Redis(vec![RedisCommand::new(words)])]);
        (0..6).for_each(|waiter| batcher.ask(now, read.clone(), waiter));
        batcher.send(now);
        assert_eq!(batcher.take_requests().len(), 3);
    }
}
