//! Puts the cache's commands and answers into short texts for captions and labels.

use super::transaction::encoded_reply;
use crate::legacy;
use crate::model::Tone;
use bytes::Bytes;
use flotilla_cache::{
    Answer, Command, Configure, Found, Operation, RemovalReason, StampedCommand, text,
};
use flotilla_redis::Value;
use flotilla_sim::{Answered, AsCommand, OperationResult, is_transaction};
use flotilla_types::Instant;

/// Describes a log entry. An `Advance` may be there only for its reads, so they are mentioned.
pub(crate) fn entry_text(stamped: &StampedCommand) -> String {
    let text = command_text(&stamped.command);
    match (&stamped.command, stamped.reads.len()) {
        (Command::Advance, keys @ 1..) => {
            format!("{text}, and note reads of {}", key_count(keys))
        }
        _ => text,
    }
}

pub(crate) fn command_text(command: &Command) -> String {
    match command {
        Command::OpenSession => "open a session (needed before a client's first write)".into(),
        Command::KeepAlive(session) => format!("keep session {session} open"),
        Command::CloseSession(session) => format!("close session {session}"),
        Command::Apply(apply) => AsCommand(&apply.operation).to_string(),
        Command::Advance => "advance the log's time".into(),
        Command::Found(founding) if legacy::names_level(founding) => {
            format!("record that the cluster has level {}", founding.level)
        }
        Command::Found(_) => "record the cluster's identity and settings".into(),
        Command::Restarted(_) => "record the settings that servers have started with".into(),
        Command::Compare => "compare the contents of all servers".into(),
        Command::SetParameters(parameters) => format!("evict by new parameters: {parameters}"),
        Command::Ahead(by) => {
            format!("record that the log's time is {by} ahead of the calendar")
        }
        Command::Evict(chosen) => {
            format!("evict {}", key_count(chosen.len()))
        }
        Command::Configure(Configure { policy, capacity }) => {
            let policy = policy.map(|policy| format!("evict by {policy}"));
            let capacity = capacity.map(|bytes| format!("hold at most {bytes} bytes"));
            let changes: Vec<String> = policy.into_iter().chain(capacity).collect();
            if changes.is_empty() {
                "change nothing".into()
            } else {
                changes.join(", ")
            }
        }
    }
}

/// Describes what a read found.
pub(crate) fn found_text(found: &Found) -> String {
    match found {
        Found::Value(held) => value_answer(held.as_ref().map(|held| &held.value[..])),
        Found::Values(values) => found_of(values),
        Found::Page { keys: page, more } => {
            let more = if *more { ", and there are more" } else { "" };
            format!("{}{more}", key_count(page.len()))
        }
        Found::Described(keys) => found_of(keys),
        Found::Counted { keys } => key_count(*keys as usize),
        Found::Scanned { keys, .. } => key_count(keys.len()),
        Found::Expiry(None) => "no such key".into(),
        Found::Expiry(Some(None)) => "no expiry".into(),
        Found::Expiry(Some(Some(at))) => format!("expires at {}", Instant(at.0)),
        Found::Settings(..) => "the settings".into(),
        Found::Replies(replies) => match &replies[..] {
            [one] => reply_text(&one.concat()),
            several => format!("{} replies", several.len()),
        },
        Found::Watched(keys) => format!("{} watched", key_count(keys.len())),
        Found::Copies(copies) => format!("on {copies} disks"),
    }
}

/// Formats the answer to GET, as `redis-cli` shows it.
pub fn value_answer(value: Option<&[u8]>) -> String {
    value.map_or("nil".into(), |value| format!("\"{}\"", text(value)))
}

/// Formats a RESP-encoded reply in one line. A long array is given only by its length.
pub fn reply_text(mut reply: &[u8]) -> String {
    match Value::decode(&mut reply) {
        Some(Value::Error(error)) => error,
        Some(Value::Array(all)) if all.len() > 4 => format!("a list of {}", all.len()),
        Some(value) => value.to_string(),
        None => "an answer".into(),
    }
}

/// Returns what a client was told, in a word or two.
pub fn told(answered: &Answered) -> (String, Tone) {
    let result = &answered.result;
    match result {
        OperationResult::Applied {
            answer: answer @ (Answer::Batch(_) | Answer::BatchNotDone { .. }),
            ..
        } if let batch = Operation::from(&*answered.operation)
            && matches!(&batch, Operation::Batch(all) if is_transaction(all)) =>
        {
            told_reply(&encoded_reply(&batch, answer))
        }
        OperationResult::Applied { answer, .. } => told_answer(answer),
        OperationResult::Refused(_) => ("refused".into(), Tone::Warn),
        OperationResult::GivenUp { .. } => ("no answer".into(), Tone::Warn),
        OperationResult::Listed { .. } => (result_text(result), Tone::Plain),
    }
}

/// Describes the result of a client's request in full.
pub(super) fn result_text(result: &OperationResult) -> String {
    match result {
        OperationResult::Applied { answer, .. } => answer_text(answer),
        OperationResult::Listed { keys, more, .. } => {
            let more = if *more { ", and there are more" } else { "" };
            format!("{}{}{more}", key_count(keys.len()), preview(keys))
        }
        OperationResult::GivenUp {
            may_have_been_applied: true,
        } => "no answer in time, so the client can't know whether it was applied".into(),
        OperationResult::GivenUp {
            may_have_been_applied: false,
        } => "no answer in time, and nothing was changed".into(),
        OperationResult::Refused(refusal) => format!("refused, {refusal}"),
    }
}

/// Lists the first keys of a page, in brackets.
fn preview(keys: &[Bytes]) -> String {
    const MAX_SHOWN: usize = 5;
    if keys.is_empty() {
        return String::new();
    }
    let shown = Vec::from_iter(keys.iter().take(MAX_SHOWN).map(text));
    let more = if keys.len() > MAX_SHOWN { ", …" } else { "" };
    format!(" ({}{more})", shown.join(", "))
}

/// Formats an answer in a word or two, as Redis would reply where that says enough.
pub(crate) fn told_answer(answer: &Answer) -> (String, Tone) {
    let text = match answer {
        Answer::Reply(reply) => return told_reply(reply),
        Answer::NotSwapped { .. } | Answer::BatchNotDone { .. } => {
            return ("not written".into(), Tone::Warn);
        }
        Answer::Batch(all) if all.iter().all(|part| matches!(part, Answer::Reply(_))) => {
            return told_reply(&encoded_reply(&Operation::Batch(Vec::new()), answer));
        }
        Answer::Written { .. } | Answer::Batch(_) | Answer::Configured => "OK".into(),
        Answer::Series(all) if all.len() == 1 => return told_answer(&all[0]),
        other => answer_text(other),
    };
    (text, Tone::Plain)
}

/// The encoded status reply `OK`.
pub const OK_REPLY: &[u8] = b"+OK\r\n";

/// Tells whether an answer only confirms its request.
pub(crate) fn is_ok(answer: &Answer) -> bool {
    match answer {
        Answer::Reply(reply) => reply[..] == *OK_REPLY,
        Answer::Written { .. } | Answer::Batch(_) | Answer::Configured => true,
        Answer::Series(all) => matches!(&all[..], [only] if is_ok(only)),
        _ => false,
    }
}

pub fn told_reply(reply: &[u8]) -> (String, Tone) {
    let tone = if reply.starts_with(b"-") {
        Tone::Warn
    } else {
        Tone::Plain
    };
    (reply_text(reply), tone)
}

pub fn removal_text(why: RemovalReason) -> &'static str {
    match why {
        RemovalReason::Expired => "expired",
        RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => "evicted",
    }
}

fn found_of<T>(keys: &[Option<T>]) -> String {
    let found = keys.iter().flatten().count();
    format!("{found} of {}", key_count(keys.len()))
}

/// Describes the answer to a write.
pub(crate) fn answer_text(answer: &Answer) -> String {
    match answer {
        Answer::SessionOpened(session) => format!("session {session} is open"),
        Answer::SessionKept => "the session stays open".into(),
        Answer::SessionClosed => "the session is closed".into(),
        Answer::Written { version } => format!("OK, written as entry {version}"),
        Answer::Found(found) => found_text(found),
        Answer::NotSwapped { current: None } => "not written: the key doesn't exist".into(),
        Answer::NotSwapped {
            current: Some(version),
        } => format!("not written: its version is {version}"),
        // Only the recordings of early releases have these. They are shown as Redis would reply.
        Answer::Counted { value, .. } => value.to_string(),
        Answer::Appended { bytes, .. } => bytes.to_string(),
        Answer::Deleted { existed } | Answer::Touched { existed } => u8::from(*existed).to_string(),
        Answer::Batch(answers) => match answers.len() {
            1 => "1 request done".into(),
            several => format!("{several} requests done together"),
        },
        Answer::Series(answers) => match answers.len() {
            1 => "1 request answered".into(),
            several => format!("{several} requests answered"),
        },
        Answer::AsExpected => "as expected".into(),
        Answer::Reply(reply) => reply_text(reply),
        Answer::BatchNotDone { at, answer } => {
            let answer = answer_text(answer);
            format!("nothing done, because of request {}: {answer}", at + 1)
        }
        Answer::Advanced => "time has passed".into(),
        Answer::Evicted { entries } => format!("{entries} evicted"),
        Answer::Configured => "changed".into(),
        Answer::Refused(refusal) => format!("refused, {refusal}"),
    }
}

/// Formats a number of keys: `1 key`, `2 keys`.
pub(super) fn key_count(count: usize) -> String {
    match count {
        1 => "1 key".into(),
        count => format!("{count} keys"),
    }
}
