//! Renders an event for a step. It keeps its caption, and gains a fixed sentence that says what
//! such an event means for Raft.

use super::{Plural, Words};
use flotilla_frame::explain::{count, explain, list, span};
use flotilla_raft::{ClockJump, Event as RaftEvent, Membership, StickinessReason, VoteRefusal};
use flotilla_replica::Event;
use flotilla_sim::{Place, SimEvent, SimEventKind};
use flotilla_types::{Duration, Index};

const CUT: &str = "Messages on a cut link are lost. No server is told: it only notices silence.";
const HEALED: &str = "Messages arrive again, including any that are still on their way.";

pub(super) fn words(event: &SimEvent) -> Words {
    let mut explanation = explain(event);
    match &event.kind {
        SimEventKind::ActionRefused { .. } => Words::new("Nothing changes", explanation.caption),
        SimEventKind::NetworkCut { cuts } if !cuts.is_empty() => {
            Words::new(explanation.caption.trim_end_matches('.'), CUT)
        }
        SimEventKind::NetworkHealed { cuts: 1.. } => {
            Words::new(explanation.caption.trim_end_matches('.'), HEALED)
        }
        SimEventKind::DiskResized {
            capacity: Some(capacity),
            used,
        } if used >= capacity => Words::new(
            format!("{}'s disk is full", event.place),
            meaning(&event.kind),
        ),
        SimEventKind::DiskHangs
        | SimEventKind::DiskResumed { .. }
        | SimEventKind::Resumed { .. } => Words::new(
            explanation.caption.trim_end_matches('.'),
            meaning(&event.kind),
        ),
        SimEventKind::TimeoutOrdered {
            waits: Some(Duration(1..)),
            leader: Some(leader),
        } => Words::new(
            format!("{} can't time out yet", event.place),
            format!(
                "With each message from {leader}, it promises to elect no other leader for a \
                 while. Cut {leader} off, or turn on \"As in the paper\"."
            ),
        ),
        SimEventKind::Replica(Event::SnapshotTaken { covers, .. }) => Words::new(
            format!("{} takes a snapshot", event.place),
            format!(
                "It saves its cache as of entry {}. Once that is stored, the log no longer needs \
                 the entries up to there.",
                covers.index
            ),
        ),
        SimEventKind::Replica(Event::Raft(
            RaftEvent::VoteRefused { why, .. } | RaftEvent::PreVoteRefused { why, .. },
        )) => {
            explanation.reason = refusal_purpose(why)
                .map(String::from)
                .or(explanation.reason);
            Words::of_explanation(&explanation)
        }
        SimEventKind::Replica(Event::Raft(raft)) => {
            of_raft(event.place, raft).unwrap_or_else(|| Words::of_explanation(&explanation))
        }
        kind => Words::of_explanation(&explanation).and(meaning(kind)),
    }
}

/// Words the events whose usual reasons need terms that a walkthrough doesn't introduce.
fn of_raft(server: Place, event: &RaftEvent) -> Option<Words> {
    Some(match event {
        RaftEvent::IncarnationHeard { from, .. } => Words::new(
            format!("{server} puts {}'s vote on hold", from.node),
            format!(
                "{} may have lost entries that it had confirmed. So it counts in no majority until \
                 it has caught up.",
                from.node
            ),
        ),
        RaftEvent::VoteRestored { address, .. } => Words::new(
            format!("{server} gives {} its vote back", address.node),
            format!(
                "{} has reported that it has stored what it lacked. An entry tells all servers so.",
                address.node
            ),
        ),
        RaftEvent::ClockJumped {
            jump: ClockJump::Forward { late },
            ..
        } => Words::new(
            format!("{server} wakes {} later than it has planned", span(*late)),
            "It can't tell whether its clock has jumped or it was paused. So it no longer trusts \
             what it has timed.",
        ),
        RaftEvent::TransferStarted { to, .. } => Words::new(
            format!("{server} starts to hand over leadership to {to}"),
            format!("It takes no more requests, and makes sure that {to} has every entry."),
        ),
        RaftEvent::SuccessorAsked { to, .. } => Words::new(
            format!("{server} tells {to} to start an election now"),
            "Their logs end at the same entry, and no timeout has to pass.",
        ),
        RaftEvent::MembershipCommitted {
            index, membership, ..
        } => members(*index, membership),
        _ => return None,
    })
}

fn members(index: Index, members: &Membership) -> Words {
    let committed = format!("Entry {index}, a new list of the members, is committed.");
    if members.is_joint() {
        Words::new("The old and the new voters have agreed", committed).and(
            "It names both groups, and has needed a majority of each. So they can't elect two leaders during the change.",
        )
    } else if members.wanted.is_some() && !members.learners.is_empty() {
        Words::new(
            format!("The cluster takes in {}", list(&members.learners)),
            committed,
        )
        .and("A new server begins as a learner, which gets the log but has no vote yet.")
    } else {
        let needed = count(members.quorum().min_size() as u64, "server", "servers");
        Words::new(
            format!("The voters are now {}", list(&members.voters)),
            committed,
        )
        .and(format!("A majority is {needed}."))
    }
}

pub(super) fn plural(event: &SimEvent) -> Option<Plural> {
    let example = || {
        let Words { title, text } = words(event);
        format!("For example, {title}. {text}")
    };
    Some(match &event.kind {
        SimEventKind::NetworkCut { cuts } => match cuts[..] {
            [(from, to)] => Plural::new(format!("{from} → {to}"), "are cut", CUT),
            _ => return None,
        },
        SimEventKind::NetworkMended { from, to } => {
            Plural::new(format!("{from} → {to}"), "are healed", HEALED)
        }
        SimEventKind::Replica(Event::SnapshotTaken { .. }) => Plural::new(
            event.place,
            "take snapshots",
            "Each saves its cache, so that its log can drop old entries.",
        ),
        SimEventKind::Replica(Event::Raft(RaftEvent::StartCheckBegan { .. })) => Plural::new(
            event.place,
            "ask the other servers what they have",
            "An old copy of a disk looks complete. So each waits for these reports, before it \
             votes or accepts entries.",
        ),
        SimEventKind::Replica(Event::Raft(RaftEvent::VoteRefused { candidate, .. })) => {
            let verb = format!("refuse to vote for {candidate}");
            Plural::new(event.place, verb, example())
        }
        SimEventKind::Replica(Event::Raft(RaftEvent::PreVoteRefused { candidate, .. })) => {
            let verb = format!("would not vote for {candidate}");
            Plural::new(event.place, verb, example())
        }
        _ => return None,
    })
}

fn refusal_purpose(why: &VoteRefusal) -> Option<&'static str> {
    Some(match why {
        VoteRefusal::SticksToLeader {
            why: StickinessReason::HeardFrom { .. },
            ..
        } => "That keeps a single server from unseating a leader that works.",
        VoteRefusal::SticksToLeader { .. } => {
            "It first waits for one election timeout, in case there is a leader."
        }
        VoteRefusal::StaleTerm { .. } => {
            "The server that asks is out of date, and learns the term from this answer."
        }
        VoteRefusal::LogBehind { .. } => "A leader with an older log could lack committed entries.",
        _ => return None,
    })
}

fn meaning(kind: &SimEventKind) -> &'static str {
    match kind {
        SimEventKind::NetworkMended { .. } => HEALED,
        SimEventKind::ClockDrifts { .. } | SimEventKind::ClockSet { .. } => {
            "Timers and leases use this clock, but the order of the log doesn't."
        }
        SimEventKind::DiskHangs => {
            "No write to it finishes. A server confirms an entry or a vote only when its disk has \
             stored it."
        }
        SimEventKind::DiskSlowed { .. }
        | SimEventKind::DiskLimited { .. }
        | SimEventKind::DiskResumed { .. } => {
            "A server confirms an entry or a vote only when its disk has stored it."
        }
        SimEventKind::BitFlipped { .. }
        | SimEventKind::FileTorn { .. }
        | SimEventKind::FileRemoved { .. }
        | SimEventKind::DiskWiped { .. } => "The server notices only when it reads its disk.",
        SimEventKind::DiskResized { .. } => "A server stops when a write to its disk fails.",
        SimEventKind::SyncsWillFail { .. } => {
            "An fsync makes a write permanent, and a server stops when one fails."
        }
        SimEventKind::MessageLost { .. } | SimEventKind::MessageDelayed { .. } => {
            "Raft expects that any message may be lost or late."
        }
        SimEventKind::MessageDuplicated { .. } => "Raft expects that any message may arrive twice.",
        SimEventKind::Resumed { .. } => "It knows nothing of what has happened meanwhile.",
        _ => "",
    }
}
