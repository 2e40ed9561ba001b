//! Says what is wrong with a reply, and finds the commands that it contradicts.

use super::{IndexedReply, reply};
use crate::linearizability::{Contradiction, Record, Recorded, RightAnswer};
use bytes::Bytes;
use flotilla_cache::{Answer, Operation};
use flotilla_redis::{Value, keys_of};
use flotilla_replica::ClientId;
use flotilla_sim::Answered;
use flotilla_types::Index;
use std::sync::Arc;

/// The most writes that an explanation names. It takes the latest ones.
const MAX_WRITES: usize = 2;
const REPLY_CHARACTERS: usize = 80;

/// How a reply is wrong. `index` is the entry that the reply comes from.
#[derive(Debug)]
pub(super) enum Wrong {
    Differs {
        index: Index,
        /// The operation as the cluster received it.
        operation: Operation,
        right: Answer,
    },
    /// A client had a reply from a later entry when the command was sent.
    Outdated {
        index: Index,
        earlier: IndexedReply,
    },
    NotInEntry {
        index: Index,
    },
}

impl Wrong {
    /// Explains the wrong reply, and lists the commands involved that `record` still has.
    pub(super) fn explain(
        self,
        client: ClientId,
        answered: &Arc<Answered>,
        record: &Record,
    ) -> Contradiction {
        let got = reply(answered).map_or(String::new(), |(_, answer)| reply_text(answer));
        let wrong_call = recorded(record, answered);
        let right = match &self {
            Wrong::Differs {
                right: Answer::Reply(reply),
                ..
            } => Some(RightAnswer::Reply(reply.clone())),
            _ => None,
        };
        let (others, objection) = match self {
            Wrong::Differs {
                index,
                operation,
                right,
            } => {
                let writes = writes_before(record, index, &operation, answered);
                let named = Vec::from_iter(writes.iter().map(|write| named(write)));
                let after = if named.is_empty() {
                    String::new()
                } else {
                    format!(" after {},", named.join(" and "))
                };
                let right = Some(reply_text(&right)).filter(|right| *right != got);
                let right = right.unwrap_or("something else".into());
                (writes, format!("But{after} a single cache answers {right}"))
            }
            Wrong::Outdated {
                index,
                earlier: (seen, earlier),
            } => {
                let earlier = recorded(record, &earlier);
                let name = earlier.map_or("another command".into(), named);
                let objection = format!(
                    "That comes from entry {index}, but {name} was already answered from entry {seen}"
                );
                (Vec::from_iter(earlier), objection)
            }
            Wrong::NotInEntry { index } => {
                (Vec::new(), format!("But entry {index} lacks that command"))
            }
        };

        let command = &answered.operation;
        let calls = others.into_iter().chain(wrong_call);
        Contradiction {
            calls: calls.map(|recorded| Arc::clone(&recorded.call)).collect(),
            why: format!("{client} gets {got} for \"{command}\". {objection}."),
            wrong: wrong_call.map(|recorded| Arc::clone(&recorded.call)),
            right,
        }
    }
}

fn recorded<'a>(record: &'a Record, answered: &Arc<Answered>) -> Option<&'a Recorded> {
    let mut newest_first = record.iter().rev();
    newest_first
        .find(|recorded| answer(recorded).is_some_and(|candidate| Arc::ptr_eq(candidate, answered)))
}

fn answer(recorded: &Recorded) -> Option<&Arc<Answered>> {
    recorded.answer.as_ref().map(|(_, answered)| answered)
}

fn named(recorded: &Recorded) -> String {
    let call = &recorded.call;
    format!("{}'s \"{}\"", call.client, call.operation)
}

/// The latest writes up to an entry that may have changed the keys of an operation, oldest first.
fn writes_before<'a>(
    record: &'a Record,
    index: Index,
    operation: &Operation,
    except: &Arc<Answered>,
) -> Vec<&'a Recorded> {
    let wanted = keys(operation);
    let entry_of = |recorded: &'a Recorded| {
        let answered = answer(recorded)?;
        let request = &*recorded.call.operation;
        let (entry, _) = reply(answered).filter(|(entry, _)| *entry <= index)?;
        let written = keys(&request.into());
        // FLUSHALL and scripts write keys that they don't name.
        let may_share = if written.is_empty() {
            request.redis_command().is_some()
        } else {
            wanted.is_empty() || written.iter().any(|key| wanted.contains(key))
        };
        (may_share && request.writes() && !Arc::ptr_eq(answered, except))
            .then_some((entry, recorded))
    };

    let mut writes = Vec::from_iter(record.iter().filter_map(entry_of));
    writes.sort_by_key(|(entry, _)| *entry);
    let earlier = writes.len().saturating_sub(MAX_WRITES);
    writes
        .drain(earlier..)
        .map(|(_, recorded)| recorded)
        .collect()
}

/// Returns the keys of an operation, with their databases.
fn keys(operation: &Operation) -> Vec<(u8, Bytes)> {
    match operation {
        Operation::Batch(all) => all.iter().flat_map(keys).collect(),
        Operation::Redis(command) => keys_of(command)
            .map(|key| (command.database, key.clone()))
            .collect(),
        Operation::Unchanged { database, key, .. } => vec![(*database, key.clone())],
        typed => typed.keys().into_iter().map(|key| (0, key)).collect(),
    }
}

fn reply_text(answer: &Answer) -> String {
    let whole = match answer {
        Answer::Reply(bytes) => Value::decode(&mut &bytes[..])
            .map_or("no valid reply".into(), |value| value.to_string()),
        Answer::Batch(all) => {
            let replies = all.iter().filter(|part| matches!(part, Answer::Reply(_)));
            format!("[{}]", Vec::from_iter(replies.map(reply_text)).join(" "))
        }
        Answer::BatchNotDone { answer, .. } => match **answer {
            Answer::Reply(_) | Answer::Refused(_) => reply_text(answer),
            // A watched key has changed.
            _ => Value::Nil.to_string(),
        },
        Answer::Refused(refusal) => format!("the refusal \"{refusal}\""),
        _ => Value::OK.to_string(),
    };
    match whole.char_indices().nth(REPLY_CHARACTERS) {
        Some((end, _)) => format!("{}…", &whole[..end]),
        None => whole,
    }
}
