//! What a server can tell about the cost of a write before it sends it.
//!
//! The bytes of a *plain* write, such as `SET`, show its cost. Any other may have a large reply or
//! need much work, so it is expected to cost what earlier ones of its [`Kind`] did. That is never
//! judged by latency, which one slow request raises for all.

use super::lane::Lane;
use crate::ConnectionId;
use bytes::Bytes;
use flotilla_cache::{Answer, Operation};
use flotilla_redis::{Family, Flag, find};
use flotilla_types::{Duration, Instant, StableHash};
use std::collections::{BTreeMap, BTreeSet};

/// The largest reply of a cheap operation.
const CHEAP_REPLY_BYTES: u64 = 1 << 10;

/// How long one costly operation makes its kind count as costly.
const COSTLY_FOR: Duration = Duration::secs(60);

/// The most costs that a server remembers, in about 2 MB. At this number, it forgets them all.
const MAX_REMEMBERED: usize = 16 << 10;

/// What decides an operation's cost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    /// A hash of its commands, with their scripts or queues.
    hash: u64,
    /// Whether the reply comes from a shared queue, whose next element may go to any connection.
    takes_element: bool,
}

impl Kind {
    /// Returns `None` for a plain write: a command with [`Flag::Plain`], or a `SET` without `GET`.
    fn of(operation: &Operation) -> Option<Kind> {
        match operation {
            Operation::Batch(all) => {
                let kinds = all.iter().filter_map(Kind::of);
                kinds.reduce(|left, right| Kind {
                    hash: StableHash::of(left.hash).number(right.hash).finish(),
                    takes_element: left.takes_element || right.takes_element,
                })
            }
            Operation::Redis(command) => Kind::of_command(&command.words),
            Operation::Read(_) | Operation::Series(_) => Some(Kind::default()),
            // The cache's other typed operations each change one key or setting.
            _ => None,
        }
    }

    fn of_command(words: &[Bytes]) -> Option<Kind> {
        let family = match words {
            [] => return None,
            [name, _key, _value, options @ ..] if name.eq_ignore_ascii_case(b"SET") => {
                if !options.iter().any(|word| word.eq_ignore_ascii_case(b"GET")) {
                    return None;
                }
                None
            }
            _ => match find(words) {
                Ok(row) if row.flags.contains(&Flag::Plain) => return None,
                // All commands that take from one queue get the same elements.
                Ok(row) if row.flags.contains(&Flag::Takes) => {
                    return Some(Kind {
                        hash: hash_of(row.keys(words).take(1)),
                        takes_element: true,
                    });
                }
                found => found.ok().map(|row| row.family),
            },
        };

        let significant = match family {
            Some(Family::Scripting | Family::List) => 2,
            _ => 1,
        };
        Some(Kind {
            hash: hash_of(words.iter().take(significant)),
            takes_element: false,
        })
    }
}

fn hash_of<'a>(words: impl Iterator<Item = &'a Bytes>) -> u64 {
    let hash = words.fold(StableHash::default(), |hash, word| hash.bytes(word));
    hash.finish()
}

/// The operations of one kind from one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Flow {
    kind: Kind,
    connection: Option<ConnectionId>,
}

/// What replies have shown about the cost of each kind of operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Costs {
    kinds: BTreeMap<Kind, CheapFor>,
    /// How many connections were added since `kinds` was last emptied.
    added_connections: usize,
    has_changed: bool,
}

#[derive(Clone, Debug)]
enum CheapFor {
    Everyone,
    /// The kind was costly recently, so each connection is judged by its own latest reply. A
    /// queue stays costly for all, because a small element says nothing about the next one.
    Only {
        connections: BTreeSet<Option<ConnectionId>>,
        until: Instant,
    },
}

impl Costs {
    /// Returns the flow of an operation, or `None` for a plain write.
    pub(super) fn flow(
        &self,
        operation: &Operation,
        connection: Option<ConnectionId>,
    ) -> Option<Flow> {
        Kind::of(operation).map(|kind| Flow { kind, connection })
    }

    pub(super) fn lane(&self, flow: Flow) -> Lane {
        match self.kinds.get(&flow.kind) {
            None => Lane::Untried,
            Some(CheapFor::Only { connections, .. }) if !connections.contains(&flow.connection) => {
                Lane::Costly
            }
            Some(_) => Lane::Cheap,
        }
    }

    /// Tells whether the cost of a flow has changed since the last call.
    pub(super) fn take_change(&mut self) -> bool {
        std::mem::take(&mut self.has_changed)
    }

    /// Learns from the answers to a series. `flows` has an element for each of its operations.
    pub(super) fn learn(&mut self, now: Instant, flows: &[Option<Flow>], answers: &[Answer]) {
        if self.kinds.len() + self.added_connections >= MAX_REMEMBERED {
            *self = Costs::default();
        }

        for (position, (flow, answer)) in flows.iter().zip(answers).enumerate() {
            let Some(flow) = *flow else { continue };
            let lane_before = self.lane(flow);

            // The cluster ends a series after an operation that needed much work. So the work of
            // the last one is not revealed, nor is that of one that has failed, as with NOSCRIPT.
            let is_last = position + 1 == answers.len();
            let has_ended_series = is_last && answers.len() < flows.len();
            if has_ended_series || answer.found_bytes() > CHEAP_REPLY_BYTES {
                self.note_costly(now, flow);
            } else if !is_last && !is_error(answer) {
                self.note_cheap(now, flow);
            }
            self.has_changed |= self.lane(flow) != lane_before;
        }
    }

    fn note_cheap(&mut self, now: Instant, flow: Flow) {
        match self.kinds.entry(flow.kind).or_insert(CheapFor::Everyone) {
            CheapFor::Only { connections, until } if now < *until => {
                if !flow.kind.takes_element {
                    self.added_connections += usize::from(connections.insert(flow.connection));
                }
            }
            cheap_for => *cheap_for = CheapFor::Everyone,
        }
    }

    fn note_costly(&mut self, now: Instant, flow: Flow) {
        let mut connections = match self.kinds.remove(&flow.kind) {
            Some(CheapFor::Only { connections, .. }) => connections,
            Some(CheapFor::Everyone) | None => BTreeSet::new(),
        };
        connections.remove(&flow.connection);

        let until = now + COSTLY_FOR;
        self.kinds
            .insert(flow.kind, CheapFor::Only { connections, until });
    }
}

fn is_error(answer: &Answer) -> bool {
    match answer {
        Answer::Reply(reply) => reply.starts_with(b"-"),
        other => matches!(other, Answer::Refused(_) | Answer::BatchNotDone { .. }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::command;

    #[test]
    fn a_cost_is_known_only_if_the_request_shows_it() {
        let of = |line| Operation::Redis(command(line));
        for line in ["SET get get EX 1", "rpush list a"] {
            assert!(Kind::of(&of(line)).is_none(), "{line}");
        }
        for line in ["SET k v NX get", "LPOP list", "EVAL s 0", "GET k"] {
            let transaction = Operation::Batch(vec![of("INCR n"), of(line)]);
            assert!(Kind::of(&transaction).is_some(), "{line}");
        }
    }

    fn flow(line: &str, connection: i64) -> Flow {
        let operation = Operation::Redis(command(line));
        let flow = Costs::default().flow(&operation, Some(ConnectionId(connection)));
        flow.expect("it is not plain")
    }

    /// Learns from a series of `flow` and a plain write, which has got these replies.
    fn learn(costs: &mut Costs, now: Instant, flow: Flow, replies: &[&str]) {
        let answers = replies
            .iter()
            .map(|reply| Answer::Reply(reply.to_string().into()));
        costs.learn(now, &[Some(flow), None], &Vec::from_iter(answers));
    }

    #[test]
    fn the_replies_to_a_series_show_the_cost_of_its_script() {
        let large = "x".repeat(2_000);
        for (replies, lane) in [
            (&[":1", "+OK"][..], Lane::Cheap),
            (&[":1"], Lane::Costly),
            (&[&large, "+OK"], Lane::Costly),
            (&["-NOSCRIPT", "+OK"], Lane::Untried),
        ] {
            let mut costs = Costs::default();
            learn(&mut costs, Instant::ZERO, flow("EVAL one 1 a", 1), replies);

            assert_eq!(costs.lane(flow("EVAL one 1 b", 2)), lane);
            assert_eq!(costs.lane(flow("EVAL other 1 a", 1)), Lane::Untried);
        }
    }

    #[test]
    fn one_large_job_makes_its_queue_costly_for_all_connections() {
        let large = "x".repeat(2_000);
        let group = "XREADGROUP GROUP g c STREAMS jobs >";
        for [one, other] in [
            ["LPOP jobs", "RPOP jobs"],
            ["SPOP jobs"; 2],
            [group; 2],
            ["ZPOPMIN jobs", "ZMPOP 1 jobs MIN"],
        ] {
            let mut costs = Costs::default();
            let [first, second] = [flow(one, 1), flow(other, 2)];
            learn(&mut costs, Instant::ZERO, first, &[&large, "+OK"]);
            learn(&mut costs, Instant::ZERO, second, &["x", "+OK"]);
            assert_eq!(costs.lane(second), Lane::Costly, "{other}");
            assert_eq!(costs.lane(flow("LPOP mail", 1)), Lane::Untried);

            learn(
                &mut costs,
                Instant::ZERO + COSTLY_FOR,
                second,
                &["x", "+OK"],
            );
            assert_eq!(costs.lane(first), Lane::Cheap);
        }
    }

    #[test]
    fn connections_are_judged_apart_while_their_costs_differ() {
        let mut costs = Costs::default();
        let flows = [1, 2, 3].map(|connection| flow("EVAL same 0", connection));
        for _ in 0..2 {
            learn(&mut costs, Instant::ZERO, flows[0], &[":1"]);
            learn(&mut costs, Instant::ZERO, flows[1], &[":1", "+OK"]);
        }
        assert_eq!(
            flows.map(|flow| costs.lane(flow)),
            [Lane::Costly, Lane::Cheap, Lane::Costly]
        );

        learn(
            &mut costs,
            Instant::ZERO + COSTLY_FOR,
            flows[1],
            &[":1", "+OK"],
        );
        assert_eq!(costs.lane(flows[2]), Lane::Cheap);
    }
}
