//! Renders the facts about what a Redis client has seen, and what has become of its command.

use super::Words;
use super::requests::quoted;
use crate::fact::{Fate, Interest, KeyChange, Repetition};
use bytes::Bytes;
use flotilla_cache::{RedisCommand, text};
use flotilla_frame::commands::{Effect, Seen};
use flotilla_frame::explain::cache::reply_text;
use flotilla_frame::explain::shorten::shorten;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::{count, list, number};
use flotilla_frame::observer::latest_commands::{Abort, Published};
use flotilla_replica::ClientId;

/// The maximum number of characters of a reply in a step's text.
const MAX_REPLY: usize = 120;

fn reply(encoded: &[u8]) -> String {
    code(&shorten(&reply_text(encoded), MAX_REPLY))
}

pub(super) fn fate(fate: &Fate) -> Words {
    let client = fate.request.client;
    let command = &fate.request.command;
    let effect = match fate.effect {
        Effect::Applied(index) => format!("was applied as entry {index}"),
        Effect::Never if fate.writes => "has changed nothing".into(),
        Effect::Never => "writes no key".into(),
        Effect::Undecided => "has not been applied so far, but still may be".into(),
    };

    match &fate.seen {
        Seen::Result(_) => Words::title(format!(
            "{client} has the reply to {command}, which {effect}"
        )),
        Seen::Refusal(error) => {
            let words = Words::new(
                format!("{client} was refused, and nothing has changed"),
                format!(
                    "{command} was never applied. The error is “{}”.",
                    reply(error)
                ),
            );
            if fate.seen.invites_retry() {
                return words.and("After this error, it is safe to send the command again.");
            }
            words
        }
        Seen::Nothing if fate.is_blocked => Words::title(format!(
            "{client} has no reply yet: {command} waits for an element, and has taken none"
        )),
        Seen::Nothing => Words::new(
            format!("{client} has no reply yet"),
            format!("{command} {effect}."),
        ),
        Seen::Uncertain | Seen::Closed => unknown(fate, &effect),
    }
}

/// Describes a command whose client hasn't learned the outcome. `effect` follows the command.
fn unknown(fate: &Fate, effect: &str) -> Words {
    let client = fate.request.client;
    let command = &fate.request.command;
    let whose = match fate.request.interest {
        Interest::Own => "Your",
        Interest::Example | Interest::Adopted => "The",
    };
    let (title, effect) = match fate.effect {
        _ if !fate.writes => (format!("{client} got no reply"), effect),
        Effect::Applied(_) if fate.pops => (
            format!("The element was taken, but {client} never got it"),
            effect,
        ),
        Effect::Applied(_) => (
            format!("{whose} write was applied, but {client} can't know that"),
            effect,
        ),
        Effect::Never => (
            format!("{whose} write was never applied, but {client} can't know that"),
            "has changed nothing, and never will",
        ),
        Effect::Undecided => (format!("{whose} write is undecided"), effect),
    };

    let seen = match fate.seen {
        Seen::Uncertain => "the error UNCERTAIN",
        _ => "a closed connection",
    };
    Words::new(title, format!("{command} {effect}."))
        .and(lost(fate.lost_reply.as_ref(), fate.pops, "Its reply"))
        .and(format!("All that {client} saw is {seen}."))
}

/// Names a reply that no client has got, if there is one. `subject` begins the sentence.
fn lost(encoded: Option<&Bytes>, pops: bool, subject: &str) -> String {
    match encoded.map(|encoded| reply(encoded)) {
        Some(reply) if pops => {
            format!("{subject}, {reply}, was lost, and with it the only copy of what it took.")
        }
        Some(reply) => format!("{subject}, {reply}, was lost."),
        None => String::new(),
    }
}

fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        more => format!("{} times", number(more as u64)),
    }
}

pub(super) fn repetition(repetition: &Repetition) -> Words {
    let Repetition {
        request, entries, ..
    } = repetition;
    let so_far = if repetition.is_final { "" } else { " so far" };
    let title = format!("It was applied {}{so_far}", times(entries.len()));
    let sent = format!(
        "{} has sent {} {}",
        request.client,
        request.command,
        times(repetition.sent.len())
    );

    let words = match &entries[..] {
        [index] => Words::new(title, format!("{sent}, and only entry {index} has run it.")),
        several => Words::new(title, format!("{sent}, as entries {}.", list(several))),
    };
    let earlier = repetition.lost_reply.as_ref();
    let words = words
        .and(repetition.change.as_ref().map(change).unwrap_or_default())
        .and(lost(earlier, repetition.pops, "The first reply"));
    if repetition.finds_own_key {
        let client = request.client;
        let title = format!("It was applied twice, and {client} is in its own way");
        return Words::new(title, words.text).and(format!(
            "The second attempt found the key that the first had created. So {client} is told that \
             it has failed, although the key is its own."
        ));
    }
    if entries.len() > 1 {
        return words.and("A command that is sent again is a new command, here as in Redis.");
    }
    words
}

fn change(KeyChange { key, before, now }: &KeyChange) -> String {
    let key = quoted(&key.name);
    let change = match (before.as_deref().map(quoted), now.as_deref().map(quoted)) {
        (Some(before), Some(now)) if before == now => format!("is still {now}"),
        (Some(before), Some(now)) => format!("went from {before} to {now}"),
        (None, Some(now)) => format!("didn't exist before, and is now {now}"),
        (Some(before), None) => format!("was {before}, and is now gone"),
        (None, None) => "still doesn't exist".into(),
    };
    format!("The key {key} {change}.")
}

pub(super) fn abort(client: ClientId, why: &Abort) -> Words {
    let title = format!("{client}'s transaction was aborted");
    let cause = match why {
        Abort::Changed(key) => format!(
            "The key {} has changed since {client} sent WATCH",
            quoted(&key.name().name)
        ),
        Abort::NotQueued(words) => format!(
            "{} was refused instead of being queued",
            quoted(&RedisCommand::new(words.clone()).to_string())
        ),
    };
    Words::new(
        title,
        format!("{cause}, so EXEC has run none of its commands."),
    )
}

pub(super) fn no_retry(client: ClientId) -> Words {
    Words::new(
        "A library doesn't retry a transaction under WATCH",
        format!(
            "The watch ends with this attempt, so the same commands would run unguarded. {client} \
             must begin again with WATCH, and read the keys anew."
        ),
    )
}

pub(super) fn missed_messages(
    client: ClientId,
    missed: usize,
    first: Option<&Published>,
    is_subscribed: bool,
) -> Words {
    let Some(first) = first else {
        return Words::new(
            format!("{client} has lost its subscription"),
            "It ended with the connection. Until the client subscribes again, it misses every \
             message.",
        );
    };

    let others = match missed {
        0 | 1 => String::new(),
        _ => format!(" Nor did {} more.", number(missed as u64 - 1)),
    };
    let state = if is_subscribed {
        "It listens again, but"
    } else {
        "Its subscription ended with its connection, and"
    };
    Words::new(
        format!(
            "{client} has missed {}",
            count(missed as u64, "message", "messages")
        ),
        format!(
            "{} was published on {} in entry {}, and never reached {client}.{others} {state} \
             pub/sub keeps no message for later, here as in Redis.",
            quoted(&text(&first.message)),
            quoted(&text(&first.channel)),
            first.index
        ),
    )
}
