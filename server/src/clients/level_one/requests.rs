//! Translates requests for a cluster at level 1, which has only the operations of release 0.1.0,
//! and translates the answers back.

use super::{Ask, Part, Question, Task, Then};
use crate::clients::resp::{Reply, Version};
use bytes::Bytes;
use flotilla_cache::{Answer, Description, EntryId, Found, Operation, Query, RedisCommand, Seen};
use flotilla_client::Translated;
use flotilla_redis::{Value, find};
use flotilla_types::Level;
use std::sync::Arc;

/// A placeholder for the highest entry id so far, which WATCH notes for an absent key. Level 1 does
/// not report that id.
const CREATED_UNKNOWN: EntryId = EntryId(u64::MAX);

/// Translates an operation for level 1. Returns `None` if it needs no translation, or has none. In
/// the second case the cluster refuses it, and names the level.
pub(in crate::clients) fn translate(original: &Operation, version: Version) -> Option<Translated> {
    let is_batch = matches!(original, Operation::Batch(_));
    let Question { ask, then } = match translated(original)? {
        Translation::Ask(question) => question,
        Translation::Reply(reply) => {
            return Some(Translated::Answer(answer(is_batch, reply, version)));
        }
    };
    let seen = |known: Option<Description>| {
        known.map_or(Seen::Absent(CREATED_UNKNOWN), |known| {
            Seen::Version(known.version)
        })
    };
    Some(Translated::Ask {
        writes: matches!(ask, Ask::Write(_)),
        operation: ask.into_operation(),
        answer: Arc::new(move |given| match (&then, given) {
            (Then::Watched, Answer::Found(Found::Described(all))) => {
                Answer::Found(Found::Watched(all.into_iter().map(seen).collect()))
            }
            (then, given) => answer(is_batch, then.reply(given), version),
        }),
    })
}

enum Translation {
    Ask(Question),
    /// It needs no answer of the cluster.
    Reply(Reply),
}

fn translated(operation: &Operation) -> Option<Translation> {
    match operation {
        Operation::Redis(redis) => command(redis),
        Operation::Batch(all) => transaction(all),
        Operation::Read(Query::Watch { database: 0, keys }) => Some(Translation::Ask(Question {
            ask: Ask::Read(Query::Describe { keys: keys.clone() }),
            then: Then::Watched,
        })),
        _ => None,
    }
}

fn command(command: &RedisCommand) -> Option<Translation> {
    let words = &command.words;
    let row = find(&command.words).ok()?;
    // Release 0.1.0 has the EXPIRE commands, but not their options NX, XX, GT and LT.
    let has_new_options = row.syntax.contains("GT|LT") && words.len() > 3;
    if row.level > Level::ONE || command.database != 0 || has_new_options {
        return None;
    }
    match super::translate(words) {
        Task::Ask(question) => Some(Translation::Ask(question)),
        Task::Reply(reply) => Some(Translation::Reply(reply)),
        _ => None,
    }
}

/// Translates a transaction into one flat batch.
fn transaction(all: &[Operation]) -> Option<Translation> {
    let mut operations = Vec::new();
    let mut commands = Vec::new();
    let mut watched = 0;
    for operation in all {
        let question = match operation {
            Operation::Unchanged {
                database: 0,
                key,
                seen,
            } => {
                let version = if let Seen::Version(version) = seen {
                    Some(*version)
                } else {
                    None
                };
                operations.push(Operation::Expect {
                    key: key.clone(),
                    version,
                });
                watched += 1;
                continue;
            }
            Operation::Redis(redis) => command(redis)?,
            _ => return None,
        };
        commands.push(match question {
            Translation::Reply(Reply::Error(why)) => {
                let why = format!("EXECABORT Transaction discarded because of: {why}");
                return Some(Translation::Reply(Reply::Error(why)));
            }
            Translation::Reply(reply) => (Part::Ready(reply), Then::Plain),
            Translation::Ask(Question { ask, then }) => match ask.into_operation() {
                // MSETNX has no translation here: if one of its keys existed, its failed `Expect`
                // would undo the whole transaction.
                Operation::Batch(inner) if matches!(inner[0], Operation::Expect { .. }) => {
                    return None;
                }
                Operation::Batch(inner) => {
                    let part = Part::Batch(inner.len());
                    operations.extend(inner);
                    (part, then)
                }
                operation => {
                    operations.push(operation);
                    (Part::One, then)
                }
            },
        });
    }

    let then = Then::Transaction { watched, commands };
    Some(if operations.is_empty() {
        Translation::Reply(then.reply(Answer::Batch(Vec::new())))
    } else {
        Translation::Ask(Question {
            ask: Ask::Write(Operation::Batch(operations)),
            then,
        })
    })
}

/// Returns what level 2 would have answered to a batch, or to one command.
fn answer(is_batch: bool, reply: Reply, version: Version) -> Answer {
    let encoded = |reply: Reply| {
        let mut out = Vec::new();
        reply.encode(version, &mut out);
        Answer::Reply(Bytes::from(out))
    };
    match (is_batch, reply) {
        (true, Reply::Array(all)) => Answer::Batch(all.into_iter().map(encoded).collect()),
        (true, Reply::Nil) => Answer::Reply(Value::NilArray.encoded(version)),
        (_, reply) => encoded(reply),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flotilla_redis::split_line;

    fn redis(line: &str) -> Operation {
        Operation::Redis(RedisCommand::new(
            split_line(line.as_bytes()).expect("no quotes"),
        ))
    }

    /// What is asked for it, and what becomes of the answer `given`.
    fn exchange(original: &Operation, given: Answer) -> (String, Answer) {
        match translate(original, Version::Resp2) {
            Some(Translated::Ask {
                operation, answer, ..
            }) => (operation.to_string(), answer(given)),
            Some(Translated::Answer(answer)) => ("nothing".into(), answer),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_commands_of_the_first_release_travel_as_its_operations() {
        let database = 0;
        let key = Bytes::from("k");
        let seen = Seen::Version(7);
        let watch = Operation::Read(Query::Watch {
            database,
            keys: vec![key.clone()],
        });
        let described = Description {
            version: 7,
            bytes: 1,
            left: None,
        };
        assert_eq!(
            exchange(
                &watch,
                Answer::Found(Found::Described(vec![Some(described)]))
            ),
            (
                "describe k".into(),
                Answer::Found(Found::Watched(vec![seen]))
            )
        );

        let unchanged = Operation::Unchanged {
            database,
            key,
            seen,
        };
        let deleted = Answer::Deleted { existed: true };
        assert_eq!(
            exchange(
                &Operation::Batch(vec![unchanged, redis("PING"), redis("DEL a b")]),
                Answer::Batch(vec![Answer::AsExpected, deleted.clone(), deleted])
            ),
            (
                "batch: expect version 7 of k; delete a; delete b".into(),
                Answer::Batch(
                    ["+PONG\r\n", ":2\r\n"]
                        .map(|reply| Answer::Reply(reply.into()))
                        .into()
                )
            )
        );

        for invalid in [
            "GETEX k EX 0",
            "SET k v EXAT 0",
            "EXPIRE k -9223372036854776",
        ] {
            let (asked, answer) = exchange(&redis(invalid), Answer::Advanced);
            assert!(
                asked == "nothing"
                    && matches!(&answer, Answer::Reply(reply) if reply.starts_with(b"-ERR invalid expire time")),
                "{invalid}: {answer:?}"
            );
        }
    }
}
