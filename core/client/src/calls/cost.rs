//! What a server can tell about the cost of a write before it sends it.
//!
//! The bytes of a *plain* write, such as `SET`, show its cost. Any other may have a large reply or
//! need much work, so it is expected to cost what earlier ones of its [`Kind`] did. That is never
//! judged by latency, which one slow request raises for all.

use crate::ConnectionId;
use bytes::Bytes;
use flotilla_cache::{Answer, Operation};
use flotilla_redis::{Family, Flag, find};
use flotilla_types::internal::StableHash;
use flotilla_types::{Duration, Instant};
use std::collections::BTreeMap;

/// The largest reply of a cheap operation.
const CHEAP_REPLY_BYTES: u64 = 1 << 10;

/// How long a cost counts as unclear after it has changed.
const UNSETTLED_FOR: Duration = Duration::secs(60);

/// The most costs that a server remembers, in about 2 MB. At this number, it forgets them all.
const MAX_REMEMBERED: usize = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cost {
    /// The reply was small, and the work did not end its series.
    Cheap,
    /// The replies were small but have not revealed the work, or they disagree.
    Unclear,
    /// No operation of its kind has been answered.
    Untried,
    Costly,
}

/// A hash of what decides an operation's cost: its commands, with their scripts or lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Kind(u64);

impl Kind {
    /// Returns `None` for a plain write: a command with [`Flag::Plain`], or a `SET` without `GET`.
    pub(super) fn of(operation: &Operation) -> Option<Kind> {
        match operation {
            Operation::Batch(all) => {
                let kinds = all.iter().filter_map(Kind::of);
                kinds.reduce(|one, other| Kind(StableHash::of(one.0).number(other.0).finish()))
            }
            Operation::Redis(command) => Kind::of_command(&command.words),
            Operation::Read(_) | Operation::Series(_) => Some(Kind(0)),
            // The cache's other typed operations each change one key or setting.
            _ => None,
        }
    }

    fn of_command(words: &[Bytes]) -> Option<Kind> {
        let significant = match words {
            [] => return None,
            [name, _key, _value, options @ ..] if name.eq_ignore_ascii_case(b"SET") => {
                if !options.iter().any(|word| word.eq_ignore_ascii_case(b"GET")) {
                    return None;
                }
                1
            }
            _ => match find(words) {
                Ok(row) if row.flags.contains(&Flag::Plain) => return None,
                Ok(row) if matches!(row.family, Family::Scripting | Family::List) => 2,
                _ => 1,
            },
        };

        let words = words.iter().take(significant);
        let hash = words.fold(StableHash::default(), |hash, word| hash.bytes(word));
        Some(Kind(hash.finish()))
    }
}

/// The operations of one kind from one connection, or from any if that is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Flow {
    kind: Kind,
    connection: Option<ConnectionId>,
}

impl Flow {
    /// Returns `None` for a plain write.
    pub(super) fn of(operation: &Operation, connection: Option<ConnectionId>) -> Option<Flow> {
        Kind::of(operation).map(|kind| Flow { kind, connection })
    }

    fn of_any_connection(self) -> Flow {
        Flow {
            connection: None,
            ..self
        }
    }
}

/// The cost of each kind of operation. While the replies for a kind disagree, each connection is
/// judged by its own.
#[derive(Clone, Debug, Default)]
pub(super) struct Costs {
    seen: BTreeMap<Flow, Seen>,
    has_changed: bool,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    latest: Cost,
    unsettled_until: Option<Instant>,
}

impl Seen {
    fn cost(&self) -> Cost {
        match self.unsettled_until {
            Some(_) => Cost::Unclear,
            None => self.latest,
        }
    }
}

impl Costs {
    pub(super) fn expected(&self, flow: Flow) -> Cost {
        if self.is_disputed(flow) {
            self.seen.get(&flow).map_or(Cost::Unclear, Seen::cost)
        } else {
            self.get(flow.of_any_connection())
        }
    }

    /// Tells whether recent replies disagree about the flow's kind.
    fn is_disputed(&self, flow: Flow) -> bool {
        let of_kind = self.seen.get(&flow.of_any_connection());
        of_kind.is_some_and(|seen| seen.unsettled_until.is_some())
    }

    fn get(&self, flow: Flow) -> Cost {
        self.seen.get(&flow).map_or(Cost::Untried, Seen::cost)
    }

    /// Tells whether the cost of a kind has changed since the last call.
    pub(super) fn take_change(&mut self) -> bool {
        std::mem::take(&mut self.has_changed)
    }

    /// Learns from the answers to a series. `flows` has an element for each of its operations.
    pub(super) fn learn(&mut self, now: Instant, flows: &[Option<Flow>], answers: &[Answer]) {
        for (place, (flow, answer)) in flows.iter().zip(answers).enumerate() {
            let Some(flow) = *flow else { continue };

            // The cluster ends a series after an operation that needed much work. So the work of
            // the last one is not revealed, nor is that of one that has failed, as with NOSCRIPT.
            let is_last = place + 1 == answers.len();
            let has_ended_series = is_last && answers.len() < flows.len();
            let cost = if has_ended_series || answer.found_bytes() > CHEAP_REPLY_BYTES {
                Cost::Costly
            } else if is_last || is_error(answer) {
                Cost::Unclear
            } else {
                Cost::Cheap
            };

            let before = self.get(flow.of_any_connection());
            let after = self.note(now, flow.of_any_connection(), cost);
            self.has_changed |= before != after;
            if self.is_disputed(flow) {
                self.note(now, flow, cost);
            }
        }
    }

    /// Records the cost of one operation, and returns that of its flow.
    fn note(&mut self, now: Instant, flow: Flow, cost: Cost) -> Cost {
        if self.seen.len() >= MAX_REMEMBERED {
            self.seen.clear();
        }

        let seen = self.seen.entry(flow).or_insert(Seen {
            latest: cost,
            unsettled_until: None,
        });
        seen.unsettled_until.take_if(|until| *until <= now);
        if cost != Cost::Unclear {
            let before = std::mem::replace(&mut seen.latest, cost);
            if before != cost && before != Cost::Unclear {
                seen.unsettled_until = Some(now + UNSETTLED_FOR);
            }
        }
        seen.cost()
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
        Flow::of(&operation, Some(ConnectionId(connection))).expect("it is not plain")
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
        for (replies, cost) in [
            (&[":1", "+OK"][..], Cost::Cheap),
            (&[":1"], Cost::Costly),
            (&[&large, "+OK"], Cost::Costly),
            (&["-NOSCRIPT", "+OK"], Cost::Unclear),
        ] {
            let mut costs = Costs::default();
            learn(&mut costs, Instant::ZERO, flow("EVAL one 1 a", 1), replies);
            assert_eq!(costs.expected(flow("EVAL one 1 b", 2)), cost);
            assert_eq!(costs.expected(flow("EVAL other 1 a", 1)), Cost::Untried);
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
        let expected = flows.map(|flow| costs.expected(flow));
        assert_eq!(expected, [Cost::Costly, Cost::Cheap, Cost::Unclear]);

        learn(
            &mut costs,
            Instant::ZERO + UNSETTLED_FOR,
            flows[1],
            &[":1", "+OK"],
        );
        assert_eq!(costs.expected(flows[2]), Cost::Cheap);
    }
}
