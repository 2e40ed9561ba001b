//! Renders the facts about a single message.

use super::{Words, capitalized};
use crate::fact::{Content, Delivery, Message};
use flotilla_frame::explain::world;
use flotilla_sim::Address;

/// Names a sender or a receiver for use within a sentence.
pub(super) fn name(address: Address) -> String {
    world::name(address.into())
}

fn content_name(content: Content) -> String {
    match content {
        Content::Entries(entries) => entries.to_string(),
        Content::Snapshot { offset: 0, .. } => "its snapshot".into(),
        Content::Snapshot { .. } => "a piece of its snapshot".into(),
        Content::Request(_) => "the request".into(),
        Content::Response(_) => "the answer".into(),
        Content::Other(kind) => world::a_message(kind).into(),
    }
}

fn clause(message: &Message) -> String {
    let Message { from, to, .. } = *message;
    format!(
        "{} sends {} {}",
        name(from),
        name(to),
        content_name(message.content)
    )
}

/// Returns a title such as `n1 sends n3 entries 4 to 9`.
pub(super) fn sending(message: &Message) -> String {
    capitalized(clause(message))
}

pub(super) fn content(message: &Message) -> Words {
    Words::title(format!("In this message, {}", clause(message)))
}

pub(super) fn snapshot(message: &Message) -> Words {
    let words = Words::title(sending(message));
    let Content::Snapshot {
        covers, end, total, ..
    } = message.content
    else {
        return words;
    };

    let words = words.and(format!(
        "The snapshot has the whole cache as of entry {covers}."
    ));
    if end == total {
        return words;
    }
    words.and("It is too large for one message, so this is only its first chunk.")
}

pub(super) fn resend(message: &Message) -> Words {
    let rule = match message.content {
        Content::Entries(_) | Content::Snapshot { .. } => {
            "A follower's answers say how much it has, and the leader goes on from there."
        }
        Content::Request(_) => "A client repeats a request until it has an answer.",
        Content::Response(_) => "A request that is repeated gets an answer again.",
        Content::Other(_) => "The newer message takes the place of the earlier one.",
    };
    Words::new(format!("{} again", sending(message)), rule)
}

pub(super) fn arrival(message: &Message, which: Delivery, is_ignored: bool) -> Words {
    let which = match which {
        Delivery::Delayed => "the delayed message",
        Delivery::Original => "the original message",
        Delivery::Copy => "the copy",
        Delivery::Resent => "the new message",
    };
    let verb = if is_ignored { "ignores" } else { "receives" };
    Words::title(capitalized(format!("{} {verb} {which}", name(message.to))))
}

pub(super) fn no_change(receiver: Address) -> Words {
    Words::title(match receiver {
        Address::Node(server) => {
            format!("{server}'s term, role, log and commit index stay as they are")
        }
        other => format!("It ends no request of {}", name(other)),
    })
}
