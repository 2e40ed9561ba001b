//! Turns the cache's answers into Redis replies, for the commands of release 0.1.0.

use super::options::{Clock, Filter, Unit};
use super::{Answer, Found, VersionedValue};
use crate::clients::resp::Reply;
use flotilla_cache::Description;
use flotilla_client::{CallError, transaction_undone};
use flotilla_redis::Error;

/// How to turn the answer to a command into its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Then {
    /// Values as they are, and numbers as integers.
    Plain,
    /// The number of keys that were deleted.
    Count,
    /// The number of keys that were found.
    Exists,
    /// Whether the key had an expiry.
    Persisted,
    Expires(Unit, Clock),
    /// 1 if the value was written and 0 if not, as for SETNX.
    Written,
    /// The answer to the first operation of a batch.
    First,
    Length,
    Type,
    /// OK, for WATCH. The connection keeps the keys' versions from the answer.
    Watched,
    Page(Filter),
    /// The replies for EXEC. The batch has `watched` tests of watched keys, and then the operations
    /// of `commands`.
    Transaction {
        watched: usize,
        commands: Vec<(Part, Then)>,
    },
}

/// What a command adds to a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    One,
    Batch(usize),
    /// No operation, because the command's reply is known without the cluster.
    Ready(Reply),
}

impl Then {
    #[must_use]
    pub fn reply(&self, answer: Answer) -> Reply {
        let boolean = |yes: bool| Reply::Integer(yes.into());
        match (self, answer) {
            (Then::Transaction { watched, commands }, answer) => {
                transaction(*watched, commands, answer)
            }
            (Then::Written, Answer::BatchNotDone { answer, .. }) => match *answer {
                Answer::NotSwapped { .. } => boolean(false),
                other => Then::Plain.reply(other),
            },
            (Then::Written, Answer::Written { .. } | Answer::Batch(_)) => boolean(true),
            (Then::Written, Answer::NotSwapped { .. }) => boolean(false),
            (Then::First, Answer::Batch(answers)) => {
                let first = answers.into_iter().next();
                first.map_or(Reply::Nil, |first| Then::Plain.reply(first))
            }
            (Then::Count, Answer::Batch(answers)) => {
                let existed =
                    |answer: &&Answer| matches!(answer, Answer::Deleted { existed: true });
                Reply::Integer(answers.iter().filter(existed).count() as i64)
            }
            (Then::Persisted, Answer::Batch(answers)) => {
                let before = answers.first().and_then(described);
                boolean(before.is_some_and(|before| before.left.is_some()))
            }
            (_, Answer::Written { .. } | Answer::Batch(_) | Answer::Configured) => Reply::OK,
            (_, Answer::NotSwapped { .. }) => Reply::Nil,
            (_, Answer::Deleted { existed } | Answer::Touched { existed }) => boolean(existed),
            (_, Answer::Counted { value, .. }) => Reply::Integer(value),
            (_, Answer::Appended { bytes, .. }) => Reply::Integer(bytes as i64),
            (_, Answer::Found(found)) => self.found(found),
            (_, Answer::BatchNotDone { answer, .. }) => self.reply(*answer),
            (_, Answer::Refused(refusal)) => Reply::Error(Error::from(refusal).0),
            // The leader sends an error in place of an answer that is too large.
            (_, Answer::Reply(error)) if error.starts_with(b"-") => {
                Reply::Error(String::from_utf8_lossy(error[1..].trim_ascii_end()).into())
            }
            // These answer requests that this program never sends.
            (
                _,
                answer @ (Answer::SessionOpened(_)
                | Answer::SessionKept
                | Answer::SessionClosed
                | Answer::Advanced
                | Answer::Evicted { .. }
                | Answer::AsExpected
                | Answer::Reply(_)
                | Answer::Series(_)),
            ) => Reply::Error(format!("UNCERTAIN unexpected answer {answer:?}")),
        }
    }

    fn found(&self, found: Found) -> Reply {
        let value = |found: Option<VersionedValue>| match found {
            Some(found) => Reply::Bulk(found.value),
            None => Reply::Nil,
        };
        match found {
            Found::Value(found) => value(found),
            Found::Values(found) => Reply::Array(found.into_iter().map(value).collect()),
            Found::Page { keys, .. } => {
                Reply::Array(keys.into_iter().map(|(key, _)| Reply::Bulk(key)).collect())
            }
            Found::Counted { keys } => Reply::Integer(keys as i64),
            Found::Described(keys) => self.description(&keys),
            // As in Redis, -1 means no expiry, and -2 no key.
            Found::Expiry(at) => Reply::Integer(match (self, at) {
                (Then::Expires(unit, _), Some(Some(at))) => unit.rounded(at.0),
                (_, Some(_)) => -1,
                (_, None) => -2,
            }),
            other @ (Found::Settings(..)
            | Found::Replies(_)
            | Found::Watched(_)
            | Found::Copies(_)) => Reply::error(format_args!("unexpected answer {other:?}")),
            Found::Scanned { keys, next } => {
                let accepted = |key: &bytes::Bytes| match self {
                    Then::Page(filter) => filter.accepts(key),
                    _ => true,
                };
                let keys = keys.into_iter().filter(accepted).map(Reply::Bulk);
                let cursor = next.map_or(0, |next| next.0);
                let keys = Reply::Array(keys.collect());
                Reply::Array(vec![Reply::text(cursor.to_string()), keys])
            }
        }
    }

    fn description(&self, keys: &[Option<Description>]) -> Reply {
        let first = keys.first().copied().flatten();
        match self {
            Then::Watched => Reply::OK,
            Then::Length => Reply::Integer(first.map_or(0, |known| known.bytes as i64)),
            Then::Type => Reply::Status(match first {
                Some(_) => "string",
                None => "none",
            }),
            Then::Expires(unit, clock) => Reply::Integer(match first {
                None => -2,
                Some(Description { left: None, .. }) => -1,
                Some(Description {
                    left: Some(left), ..
                }) => unit.rounded(clock.now() + left.as_micros()),
            }),
            _ => Reply::Integer(keys.iter().flatten().count() as i64),
        }
    }
}

fn described(answer: &Answer) -> Option<Description> {
    match answer {
        Answer::Found(Found::Described(keys)) => keys.first().copied().flatten(),
        _ => None,
    }
}

/// Gives each command the answers to its own operations.
fn transaction(watched: usize, commands: &[(Part, Then)], answer: Answer) -> Reply {
    let mut answers = match answer {
        Answer::Batch(answers) => answers.into_iter().skip(watched),
        Answer::BatchNotDone { at, .. } if (at as usize) < watched => return Reply::Nil,
        Answer::BatchNotDone { at, answer } => {
            let failed = command_at(commands, at as usize - watched);
            let why = match Then::Plain.reply(*answer) {
                Reply::Error(why) => why,
                other => format!("{other:?}"),
            };
            return Reply::Error(transaction_undone(failed, &why).0);
        }
        other => return Then::Plain.reply(other),
    };
    let replies = commands.iter().map(|(part, then)| match part {
        Part::Ready(reply) => reply.clone(),
        Part::One => answers
            .next()
            .map_or(Reply::Nil, |answer| then.reply(answer)),
        Part::Batch(count) => then.reply(Answer::Batch(answers.by_ref().take(*count).collect())),
    });
    Reply::Array(replies.collect())
}

/// Returns the number of the command that an operation belongs to, from 1.
fn command_at(commands: &[(Part, Then)], mut operation: usize) -> usize {
    for (number, (part, _)) in (1..).zip(commands) {
        let count = match part {
            Part::Ready(_) => 0,
            Part::One => 1,
            Part::Batch(count) => *count,
        };
        if operation < count {
            return number;
        }
        operation -= count;
    }
    commands.len()
}

/// Returns the reply if the cluster gave no answer.
#[must_use]
pub fn of_error(error: CallError) -> Reply {
    Reply::Error(Error::from(error).0)
}
