//! Renders the facts about a request whose words depend on their fields.

use super::servers::counted;
use super::{Words, agree};
use crate::fact::{Asked, CommitCause, Interest, Progress, ReadBasis};
use flotilla_frame::explain::shorten::shorten;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::{list, number, span};
use flotilla_replica::{ClientId, ReadObstacle};
use flotilla_sim::{Address, RetryReason};
use flotilla_types::{Duration, Index, NodeId, Position};

/// The maximum number of characters of a command, a key or a reply in a title.
const QUOTED: usize = 32;

/// Shortens a user's text for a title.
pub(crate) fn shortened(text: &str) -> String {
    shorten(text, QUOTED)
}

/// Shortens a key or a value, and marks it as code.
pub(super) fn quoted(text: &str) -> String {
    code(&shortened(text))
}

pub(super) fn session(client: ClientId, via: Option<NodeId>) -> Words {
    match via {
        Some(server) => Words::new(
            format!("{server} first gets a session"),
            format!(
                "With it, {server} can pass a write on again without having it applied twice. That \
                 doesn't cover a command that {client} itself sends again."
            ),
        ),
        None => Words::new(
            format!("{client} first gets a session"),
            "A session numbers a client's writes, so that none is applied twice. Opening it takes \
             an entry of its own.",
        ),
    }
}

/// Returns the title of a request's further attempt.
pub(super) fn retry(
    request: &Asked,
    to: Address,
    via: Option<NodeId>,
    is_for_session: bool,
    why: Option<RetryReason>,
) -> String {
    let Asked {
        client, command, ..
    } = request;
    let is_redirect = why == Some(RetryReason::Redirected) && request.interest != Interest::Adopted;
    match via {
        None if is_redirect => format!("{client} is redirected to {to}"),
        None if is_for_session => format!("{client} asks {to} for a session"),
        None => format!("{client} sends {command} again, to {to}"),
        // The drawing shows these attempts as the client's, although its server makes them.
        Some(_) if is_for_session => format!("{client}'s request for a session goes to {to}"),
        Some(_) if is_redirect => format!("{client}'s {command} goes on to {to}"),
        Some(_) => format!("{client}'s {command} is tried again, at {to}"),
    }
}

pub(super) fn retry_reason(why: RetryReason) -> &'static str {
    match why {
        RetryReason::TimedOut => "No answer came in time.",
        // Other facts say who has named the leader.
        RetryReason::Redirected => "",
        RetryReason::NoLeader => "An earlier attempt found no leader.",
        RetryReason::Unknown => "A server has answered that the outcome is unknown.",
        RetryReason::Disconnected => "The last attempt has ended without an answer.",
        RetryReason::Busy => "An earlier attempt was told to wait.",
        RetryReason::Unacknowledged => "Its session held too many answers.",
    }
}

pub(super) fn redirect(by: NodeId, leader: NodeId, obstacle: Option<ReadObstacle>) -> Words {
    let Some(obstacle) = obstacle else {
        return Words::title(format!(
            "{by} has turned it away, and named {leader} as the leader"
        ));
    };
    Words::new(
        format!("{by} can't answer this read itself"),
        flotilla_frame::explain::server::read_obstacle(obstacle),
    )
}

pub(super) fn answer(request: &Asked, reply: &str, took: Duration) -> Words {
    let gets = match request.interest {
        Interest::Own => "You get".into(),
        Interest::Example | Interest::Adopted => format!("{} gets", request.client),
    };
    let short = match reply.split_once(' ') {
        Some((first, _)) if shortened(reply) != reply => shortened(first),
        _ => shortened(reply),
    };

    let words = Words::new(
        format!("{gets} the answer: {}", code(&short)),
        format!("{} took {}.", request.command, span(took)),
    );
    if short == reply {
        return words;
    }
    words.and(format!("The whole answer is “{}”.", code(reply)))
}

pub(super) fn open(request: &Asked, progress: &Progress) -> Words {
    let Asked {
        client, command, ..
    } = request;
    Words::title(match progress {
        Progress::Unanswered => format!("{client} still waits for the answer to {command}"),
        Progress::Blocked => format!("{command} still waits for an element"),
        Progress::Logged { entry, holders } => format!(
            "{client}'s {command} is still open: {} {} it as entry {}, and can't tell yet whether \
             that is committed",
            list(holders),
            agree(holders.len(), "has", "have"),
            entry.index
        ),
        Progress::Committed(entry) => format!(
            "{command} is committed as entry {}, but {client} still waits for the answer",
            entry.index
        ),
    })
}

pub(super) fn append(leader: NodeId, request: &Asked, index: Index, is_repeated: bool) -> Words {
    let command = &request.command;
    if is_repeated {
        return Words::new(
            format!("{leader} adds {command} again, as entry {index}"),
            "A request that arrives again gets a new entry. Its number in the session keeps it from \
             being applied twice.",
        );
    }
    Words::new(
        format!("{leader} adds {command} as entry {index}"),
        "A leader stores an entry while it sends it to the followers. By Raft's rules, no cache may \
         change until a majority has stored it.",
    )
}

pub(super) fn commit(leader: NodeId, request: &Asked, index: Index, why: &CommitCause) -> Words {
    let command = &request.command;
    // No earlier step has introduced the entry of an adopted write, so the title names its command.
    let (title, entry) = match request.interest {
        Interest::Adopted => (
            format!("{leader} commits {command}"),
            format!("it as entry {index}"),
        ),
        Interest::Own | Interest::Example => {
            (format!("{leader} commits entry {index}"), "it".into())
        }
    };

    let text = match why {
        CommitCause::Counted(count) => {
            let without = match &count.missing[..] {
                [] => String::new(),
                missing => format!(" without waiting for {}", list(missing)),
            };
            let counted = counted(count, &entry);
            format!("{counted} So {leader} may apply {command}{without}.")
        }
        CommitCause::LaterEntry(later) => format!(
            "{leader} has kept {command} from an earlier term, as entry {index}. Entry {later} of \
             its own term is now committed, and with it all before."
        ),
    };
    Words::new(title, text)
}

pub(super) fn loss(leader: NodeId, request: &Asked, entry: Position, was_confirmed: bool) -> Words {
    let words = Words::new(
        format!("{leader} commits its log without {}", request.command),
        format!(
            "The write was entry {} of term {}, which {leader} lacks. So that entry is lost.",
            entry.index, entry.term
        ),
    );
    if was_confirmed {
        return words.and(format!(
            "{} was told that it had succeeded, so this must never happen.",
            request.client
        ));
    }
    words.and("Raft allows that, because no client was told that it had succeeded.")
}

pub(super) fn executions(entries: &[Index]) -> Words {
    Words::title(match entries {
        [index] => format!("The write was applied once, as entry {index}"),
        several => format!(
            "The write was applied {} times, as entries {}",
            number(several.len() as u64),
            list(several)
        ),
    })
}

pub(super) fn confirmation(leader: NodeId, asked_by: Option<NodeId>) -> Words {
    let question =
        asked_by.map(|follower| format!("{follower} asks it how far the log is committed."));
    let title = format!("{leader} checks that it still leads");
    Words::new(title, question.unwrap_or_default()).and(
        "A newer leader could have newer values. So it asks a majority before the read is \
         answered. A read needs no entry.",
    )
}

pub(super) fn read(server: NodeId, applied: Index, basis: Option<ReadBasis>) -> Words {
    let why = match basis {
        Some(ReadBasis::Stale) => "A stale read asks no other server, so it may be outdated.",
        Some(ReadBasis::Lease) => {
            "By its clock, its lease still holds, so it asks no other server."
        }
        Some(ReadBasis::Majority) => "A majority has confirmed that it still leads.",
        Some(ReadBasis::ReadIndex) => "The leader has said how much of the log this read needs.",
        None => "",
    };
    Words::new(format!("{server} reads its cache"), why)
        .and(format!("It has applied the log up to entry {applied}."))
}
