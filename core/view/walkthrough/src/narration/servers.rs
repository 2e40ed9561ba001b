//! Renders the facts about servers, elections and logs whose words depend on their fields.

use super::{Plural, Words, agree, paragraph};
use crate::fact::{Count, ElectionCause, Entries, Fact, ServerState, StepDownCause};
use flotilla_frame::explain::{list, span};
use flotilla_frame::model::RecoveryPhase;
use flotilla_types::{Duration, Index, NodeId, Term};

pub(super) const VOTING: &str =
    "A server votes once per term, and only for a log that is at least as new as its own.";
pub(super) const STORING: &str = "A follower confirms an entry only once its disk has stored it.";

pub(super) fn state(server: NodeId, state: ServerState) -> Words {
    Words::title(match state {
        ServerState::Down => format!("{server} is down"),
        ServerState::Paused => format!("{server} is paused"),
        ServerState::Leads => format!("{server} leads"),
        ServerState::BelievesItLeads => {
            format!("{server} still believes that it leads, but a later term has begun")
        }
        ServerState::Follows(leader) => format!("{server} believes that {leader} leads"),
        ServerState::KnowsNoLeader => format!("{server} knows no leader"),
    })
}

pub(super) fn crash(server: NodeId, was_leader: bool, unstored: Option<Entries>) -> Words {
    let mut words = Words::new(
        format!("{server} crashes"),
        "It loses its cache, and keeps only what is on its disk.",
    );
    if let Some(entries) = unstored {
        words = words.and(format!("It had not finished storing {entries}."));
    }
    if was_leader {
        words = words.and("The others are not told: they only miss its heartbeats.");
    }
    words
}

pub(super) fn awaited_commit(server: NodeId, entries: Entries) -> Words {
    let (they_are, them) = if entries.first == entries.last {
        ("it is", "it")
    } else {
        ("they are", "them")
    };
    Words::new(
        format!("{server} has {entries}, but its disk doesn't say that {they_are} committed"),
        format!("It applies {them} only when a leader says so."),
    )
}

pub(super) fn recovery(server: NodeId, stage: usize, phase: &RecoveryPhase) -> Words {
    let text = paragraph(phase.text.iter().cloned());
    match stage {
        0 => Words::new(format!("{server} restarts, and reads its disk"), text),
        _ => Words::new(phase.caption.trim_end_matches('.'), text),
    }
}

/// Completes "So n2 …" for a server that has timed out.
fn campaign(is_pre_vote: bool) -> &'static str {
    if is_pre_vote {
        "asks the others whether they would vote for it. This trial is called a pre-vote."
    } else {
        "moves to the next term, votes for itself, and asks for votes."
    }
}

pub(super) fn timeout(
    server: NodeId,
    silence: Option<Duration>,
    cause: Option<&Fact>,
    is_pre_vote: bool,
) -> Words {
    let words = match silence {
        Some(silence) => Words::new(
            format!("{server} times out"),
            format!("It has heard from no leader for {}.", span(silence)),
        ),
        None => Words::new(
            format!("{server} times out again"),
            "Its last attempt found no majority.",
        ),
    };
    let cause = cause.map(Fact::sentences).unwrap_or_default();
    words
        .and(cause)
        .and(format!("So {server} {}", campaign(is_pre_vote)))
}

pub(super) fn election(server: NodeId, term: Term, why: &ElectionCause) -> Words {
    let cause = match why {
        ElectionCause::PreVotes(votes) => format!("{} would vote for it", list(votes)),
        ElectionCause::AskedBy(leader) => format!("{leader} has asked it to take over"),
    };
    Words::new(
        format!("{server} starts an election"),
        format!(
            "{cause}. So it begins term {term}, a numbered period with at most one leader. It votes \
             for itself, and asks for real votes."
        ),
    )
}

fn majority(is_majority: bool) -> &'static str {
    if is_majority {
        "which is a majority"
    } else {
        "which is no majority"
    }
}

pub(super) fn victory(server: NodeId, term: Term, votes: &[NodeId], is_majority: bool) -> Words {
    Words::new(
        format!("{server} wins, and leads term {term}"),
        format!(
            "It has counted the {} of {}, {}. It begins its term with an entry of its own.",
            agree(votes.len(), "vote", "votes"),
            list(votes),
            majority(is_majority)
        ),
    )
}

/// Says who has stored an entry, as the leader's belief.
pub(super) fn counted(count: &Count, entry: &str) -> String {
    format!(
        "By its count, {} {} stored {entry}, {}.",
        list(&count.stored),
        agree(count.stored.len(), "has", "have"),
        majority(count.is_majority)
    )
}

pub(super) fn first_commit(leader: NodeId, index: Index, count: &Count) -> Words {
    let words = Words::new(
        format!("{leader} commits its first entry"),
        counted(count, &format!("entry {index}")),
    );
    match index {
        Index(1) => words,
        _ => words.and("That is the first entry of its term, and commits all before it too."),
    }
}

pub(super) fn step_down(server: NodeId, led: Term, why: StepDownCause) -> Words {
    let text = match why {
        StepDownCause::HigherTerm { from, term } => format!(
            "It led term {led}, but a message from {from} has term {term}. A higher term always \
             makes a server a follower."
        ),
        StepDownCause::NoMajority { waited } => format!(
            "It has heard from no majority for {}. Without one, a leader can commit nothing.",
            span(waited)
        ),
        StepDownCause::Removed => "The change that removes it is committed.".into(),
    };
    Words::new(format!("{server} steps down"), text)
}

pub(super) fn truncation(follower: NodeId, entries: Entries, held: Term, new: Term) -> Words {
    let text = if held == new {
        "The leader has the same there, so only a bug does this.".into()
    } else {
        format!(
            "Its entry {} was from term {held}, and the leader's is from term {new}. Where two logs \
             differ, the leader's wins.",
            entries.first
        )
    };
    Words::new(format!("{follower} removes {entries}"), text)
}

/// Returns the wording for several servers that do the same. The text names only what the verb
/// does, because the facts may differ in all else.
pub(super) fn plural(fact: &Fact) -> Option<Plural> {
    Some(match fact {
        Fact::Crashes { server, .. } => Plural::new(
            server,
            "crash",
            "They lose their caches, and keep only what their disks have stored.",
        ),
        Fact::Restarts { server, .. } => Plural::new(
            server,
            "restart, and read their disks",
            "Each finds its term and its log there, and starts as a follower.",
        ),
        Fact::TimesOut {
            server,
            silence,
            is_pre_vote,
            ..
        } => {
            let (verb, cause) = match silence {
                Some(_) => ("time out", "They have heard from no leader in time"),
                None => ("time out again", "Their last attempts found no majority"),
            };
            let text = format!("{cause}. So each {}", campaign(*is_pre_vote));
            Plural::new(server, verb, text)
        }
        Fact::Votes {
            voter, candidate, ..
        } => Plural::new(voter, format!("vote for {candidate}"), VOTING),
        Fact::Follows { server, leader, .. } => Plural::new(
            server,
            format!("follow {leader}"),
            format!("They hear from {leader}, so they stop asking for votes."),
        ),
        Fact::IsBehind {
            follower, leader, ..
        } => Plural::new(
            follower,
            format!("are behind {leader}"),
            format!("A log may have no gap. So each rejects {leader}'s message."),
        ),
        Fact::LogDiffers {
            follower, leader, ..
        } => Plural::new(
            follower,
            format!("have other entries than {leader}"),
            "Each has another entry at the index that the message names, and rejects it.",
        ),
        Fact::GoesBack {
            leader, follower, ..
        } => Plural::new(
            follower,
            format!("are sent earlier entries by {leader}"),
            format!("They have rejected its message, so {leader} goes back in its log for each."),
        ),
        Fact::Accepts {
            follower, entries, ..
        } => Plural::new(
            follower,
            format!("accept {entries}"),
            format!("Each adds what the leader has sent to its log. {STORING}"),
        ),
        Fact::Compacts { server, .. } => Plural::new(
            server,
            "drop old entries",
            "Their snapshots are stored, and cover these entries.",
        ),
        Fact::HasCaughtUp { server, .. } => Plural::new(
            server,
            "have caught up",
            "Each has applied what was committed while it was away.",
        ),
        _ => return None,
    })
}
