//! What a connection's requests become at level 1, and the replies to them.

use super::{Ask, Part, Question, Task, Then, translate};
use crate::clients::resp::{Reply, Version};
use bytes::Bytes;
use flotilla_cache::{Answer, Operation, Query, RedisCommand, Seen};
use flotilla_redis::{Value, find};
use flotilla_types::Level;

pub(in crate::clients) enum Translated {
    Ask(Question),
    /// It needs no answer of the cluster.
    Reply(Reply),
}

/// `None` if it needs no translation, or has none. Then the cluster refuses it, and names the level.
pub(in crate::clients) fn translated(operation: &Operation) -> Option<Translated> {
    match operation {
        Operation::Redis(one) => command(one),
        Operation::Batch(all) => transaction(all),
        Operation::Read(Query::Watch { database: 0, keys }) => Some(Translated::Ask(Question {
            ask: Ask::Read(Query::Describe { keys: keys.clone() }),
            then: Then::Watched,
        })),
        _ => None,
    }
}

fn command(command: &RedisCommand) -> Option<Translated> {
    let (words, row) = (&command.words, find(&command.words).ok()?);
    let has_new_options = row.syntax.contains("GT|LT") && words.len() > 3;
    if row.level > Level::ONE || command.database != 0 || has_new_options {
        return None;
    }
    match translate(words) {
        Task::Ask(question) => Some(Translated::Ask(question)),
        Task::Reply(reply) => Some(Translated::Reply(reply)),
        _ => None,
    }
}

/// A batch in the transaction is replaced by its operations.
fn transaction(all: &[Operation]) -> Option<Translated> {
    let (mut operations, mut commands, mut watched) = (Vec::new(), Vec::new(), 0);
    for one in all {
        let question = match one {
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
            Operation::Redis(one) => command(one)?,
            _ => return None,
        };
        commands.push(match question {
            Translated::Reply(Reply::Error(why)) => {
                let why = format!("EXECABORT Transaction discarded because of: {why}");
                return Some(Translated::Reply(Reply::Error(why)));
            }
            Translated::Reply(reply) => (Part::Ready(reply), Then::Plain),
            Translated::Ask(Question { ask, then }) => match ask.into_operation() {
                // MSETNX would end the whole batch.
                Operation::Batch(inner) if matches!(inner[0], Operation::Expect { .. }) => {
                    return None;
                }
                Operation::Batch(inner) => {
                    let part = Part::Batch(inner.len());
                    operations.extend(inner);
                    (part, then)
                }
                one => {
                    operations.push(one);
                    (Part::One, then)
                }
            },
        });
    }
    let then = Then::Transaction { watched, commands };
    Some(match operations.is_empty() {
        true => Translated::Reply(then.reply(Answer::Batch(Vec::new()))),
        false => Translated::Ask(Question {
            ask: Ask::Write(Operation::Batch(operations)),
            then,
        }),
    })
}

/// What level 2 would have answered to `original`.
pub(in crate::clients) fn answer(original: &Operation, reply: Reply, version: Version) -> Answer {
    let encoded = |reply: Reply| {
        let mut out = Vec::new();
        reply.encode(version, &mut out);
        Answer::Reply(Bytes::from(out))
    };
    match (original, reply) {
        (Operation::Batch(_), Reply::Array(all)) => {
            Answer::Batch(all.into_iter().map(encoded).collect())
        }
        (Operation::Batch(_), Reply::Nil) => Answer::Reply(Value::NilArray.encoded(version)),
        (_, reply) => encoded(reply),
    }
}
