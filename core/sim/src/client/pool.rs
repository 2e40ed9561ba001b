//! The connection pool of a client with `clients.connections`. It sends the client's queued
//! commands over Redis connections to one server, one command or transaction on each.
//!
//! The server's requests to the cluster are shown as the client's operations, as for any
//! connection. So the pool emits no events, and only counts the replies.

use super::{Answered, Client, ClientOutput, OperationResult, Queued};
use crate::connections::{ConnectionEvent, Traffic};
use crate::scenario::Operation;
use bytes::Bytes;
use flotilla_cache::Answer;
use flotilla_redis::Flag;
use flotilla_types::{Instant, SmallMap};
use std::ops::Range;

#[derive(Clone, Debug, Default)]
pub(super) struct Pool {
    /// The numbers of its connections. It is empty if the client has no pool.
    pub(super) numbers: Range<u32>,
    /// The operations that wait for their replies, by connection.
    pub(super) open: SmallMap<u32, Open>,
    pub(super) is_used: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Open {
    pub(super) queued: Queued,
    sent_at: Instant,
    replies_left: usize,
}

impl Pool {
    /// Tells whether the operation goes over a connection. The others need the paper's client.
    pub(super) fn takes(&self, operation: &Operation) -> bool {
        match operation {
            _ if self.numbers.is_empty() => false,
            Operation::Batch { operations } => operations.iter().all(|part| self.takes(part)),
            // A connection would wait in a blocking command, which the verb `redis` never does.
            Operation::Redis {
                command,
                database: 0,
                ..
            } => command
                .row()
                .is_some_and(|row| !row.flags.contains(&Flag::Blocking)),
            _ => false,
        }
    }
}

/// Lists the commands that a connection sends for an operation that the pool takes.
fn commands(operation: &Operation) -> Vec<Vec<Bytes>> {
    match operation {
        Operation::Redis { command, .. } => vec![command.words().to_vec()],
        Operation::Batch { operations } => {
            let mut all = vec![vec!["MULTI".into()]];
            all.extend(operations.iter().flat_map(commands));
            all.push(vec!["EXEC".into()]);
            all
        }
        other => unreachable!("the pool doesn't take {other}"),
    }
}

/// Returns how an operation has ended if this was its last reply. A connection doesn't learn the
/// index of the entry, so that is 0.
fn result(reply: &Bytes) -> OperationResult {
    let may_have_been_applied = reply.starts_with(b"-UNCERTAIN");
    if may_have_been_applied || reply.starts_with(b"-CLUSTERDOWN") {
        return OperationResult::GivenUp {
            may_have_been_applied,
        };
    }
    let answer = Answer::Reply(reply.clone());
    OperationResult::Applied { index: 0, answer }
}

impl Client {
    /// Tells whether the client has ever sent a queued operation over a connection.
    #[must_use]
    pub fn uses_pool(&self) -> bool {
        self.pool.is_used
    }

    /// Tells whether the next operation only waits for a server to connect to.
    pub(crate) fn needs_connection(&self) -> bool {
        let next = self.queue.front();
        next.is_some_and(|next| self.pool.takes(&next.operation)) && self.has_room()
    }

    /// Takes the next operation if it goes over a connection. Returns that connection's number, and
    /// the commands to send.
    pub(crate) fn next_commands(
        &mut self,
        now: Instant,
        out: &mut ClientOutput,
    ) -> Option<(u32, Vec<Vec<Bytes>>)> {
        if !self.needs_connection() {
            return None;
        }
        let mut numbers = self.pool.numbers.clone();
        let idle = numbers.find(|number| !self.pool.open.contains_key(number))?;
        let queued = self.queue.pop_front()?;

        let commands = commands(&queued.operation);
        let open = Open {
            queued,
            sent_at: now,
            replies_left: commands.len(),
        };
        self.pool.open.insert(idle, open);
        self.pool.is_used = true;
        self.requested_at = Some(now);
        self.invoke(now, out);
        Some((idle, commands))
    }

    /// Ends the operations whose last reply is among these events, or whose connection has closed.
    pub(crate) fn on_traffic(
        &mut self,
        now: Instant,
        events: &[ConnectionEvent],
        out: &mut ClientOutput,
    ) {
        for event in events {
            let Some(open) = self.pool.open.get_mut(&event.connection) else {
                continue;
            };
            let result = match &event.traffic {
                Traffic::Reply(_) if open.replies_left > 1 => {
                    open.replies_left -= 1;
                    continue;
                }
                Traffic::Reply(reply) => result(reply),
                Traffic::Closed(_) => OperationResult::GivenUp {
                    may_have_been_applied: open.queued.operation.writes(),
                },
                _ => continue,
            };

            let queued = open.queued.clone();
            let answered = Answered {
                operation: queued.operation.clone(),
                invoked_at: open.sent_at,
                answered_at: now,
                result,
                staleness: None,
            };
            self.pool.open.remove(&event.connection);
            self.finish(queued, &answered);
            self.invoke(now, out);
        }
    }
}
