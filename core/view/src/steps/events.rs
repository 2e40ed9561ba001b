//! What a calm cluster doesn't do.
//!
//! Every event of the highest weight is such a thing, and has its usual words. The events of
//! elections and of a log's repair have words of their own here, which also say what they are for.

use super::note::{Note, Rank};
use super::{Moment, actions};
use crate::causes::Reason;
use crate::explain::membership::on_hold;
use crate::explain::{count, ends_at, entries, explain, list, span, weight};
use crate::model::Weight;
use flotilla_raft::internal::Event;
use flotilla_raft::{AppendRefusal, CampaignReason, CommitReason, FollowReason, Role, VoteRefusal};
use flotilla_replica::RoleKind;
use flotilla_replica::internal::Event as ReplicaEvent;
use flotilla_sim::Place;
use flotilla_sim::internal::{SimEvent, SimEventKind};
use flotilla_types::{Index, NodeId, Term};
use std::collections::BTreeSet;

pub(super) fn notes(moment: &Moment) -> Vec<Note> {
    let mut notes = Vec::new();
    for (place, event) in moment.step.events.iter().enumerate() {
        let Place::Node(node) = event.place else {
            continue;
        };
        if !moment.step.is_of_throttle(event) {
            let note = note(moment, node, event);
            notes.extend(note.map(|it| it.mark(node).at(Some(place))));
        }
    }
    notes.extend(caught_up(moment));
    notes
}

fn note(moment: &Moment, node: NodeId, event: &SimEvent) -> Option<Note> {
    match &event.kind {
        // Alerts repeat what the steps have told, and a calm cache also tunes its eviction.
        SimEventKind::AlertRaised { .. }
        | SimEventKind::AlertCleared { .. }
        | SimEventKind::Replica(ReplicaEvent::ParametersChanged { .. }) => None,
        // The leader has told of this hold when it began.
        SimEventKind::Replica(ReplicaEvent::Raft(Event::MembershipCommitted {
            membership,
            ..
        })) if !on_hold(membership).is_empty() && !membership.is_joint() => None,
        SimEventKind::Replica(ReplicaEvent::Raft(raft)) => election(moment, node, raft, event)
            .or_else(|| role(moment, node, raft))
            .or_else(|| repair(moment, node, raft))
            .or_else(|| snapshot(node, raft))
            .or_else(|| vote_on_hold(node, raft))
            .or_else(|| by_weight(moment, event)),
        _ => by_weight(moment, event),
    }
}

fn by_weight(moment: &Moment, event: &SimEvent) -> Option<Note> {
    (weight(event) == Weight::Story).then(|| actions::of_event(moment, event))
}

fn election(moment: &Moment, node: NodeId, raft: &Event, event: &SimEvent) -> Option<Note> {
    // An answer that comes after the election decides nothing.
    let is = |server: &NodeId, role| moment.role(*server).is_none_or(|it| it == role);
    Some(match raft {
        Event::BecamePreCandidate { why, .. } => {
            let asks = "asks the others whether they would vote for it. That is a pre-vote.";
            timeout(moment, node, why, asks)
        }
        Event::BecameCandidate { term, why } => candidate(moment, node, *term, why),
        Event::VoteGranted {
            candidate, term, ..
        } if is(candidate, RoleKind::Candidate) => {
            let rule = format!("{candidate}'s log is at least as new as");
            let text = format!("It has not voted in term {term} yet, and {rule} its own.");
            Note::new(format!("{node} votes for {candidate}"), text)
                .mark(candidate)
                .plural(
                    node,
                    format!("vote for {candidate}"),
                    format!("They have not voted in term {term} yet, and {rule} theirs."),
                )
        }
        Event::VoteRefused { candidate, why } if is(candidate, RoleKind::Candidate) => {
            refusal(node, event, why, &format!("refuse to vote for {candidate}"))
        }
        Event::PreVoteRefused { candidate, why } if is(candidate, RoleKind::PreCandidate) => {
            refusal(node, event, why, &format!("would not vote for {candidate}"))
        }
        Event::BecameLeader { term, votes, .. } => {
            let text = format!(
                "{} voted for it, which is a majority. It begins its term with an empty entry.",
                in_order(votes)
            );
            Note::new(format!("{node} wins, and leads term {term}"), text).ranked(Rank::Major)
        }
        Event::CommitAdvanced {
            from,
            to,
            why: CommitReason::Quorum { .. },
        } => first_commit(moment, node, *from, *to)?,
        _ => return None,
    })
}

fn in_order(servers: &[NodeId]) -> String {
    list(BTreeSet::from_iter(servers))
}

/// Tells that an election timer has run out. `does` is what the server does then.
fn timeout(moment: &Moment, node: NodeId, why: &CampaignReason, does: &str) -> Note {
    let because = known_cause(moment).map_or(String::new(), |it| format!(", because {it}"));
    let (again, cause, of_all) = match why {
        CampaignReason::NoLeader { waited } => (
            "",
            format!("It has heard from no leader for {}", span(*waited)),
            "They have heard from no leader in time",
        ),
        _ => (
            " again",
            "Its last attempt found no majority".into(),
            "Their last attempts found no majority",
        ),
    };
    let text = format!("{cause}{because}. So it {does}");
    Note::new(format!("{node} times out{again}"), text)
        .about(format!("{node} times out"))
        .plural(
            node,
            format!("time out{again}"),
            format!("{of_all}. So each {does}"),
        )
}

/// Names the fault behind a silence at this moment, if Why? knows one.
pub(super) fn known_cause(moment: &Moment) -> Option<String> {
    let mut links = moment.observer.open_causes.links().iter();
    links.find_map(|link| match link.reason {
        Reason::Down { node } => Some(format!("{node} is down")),
        Reason::Paused { node } => Some(format!("{node} is paused")),
        Reason::SteppedDown { node } => Some(format!("{node} has stepped down")),
        Reason::Cut { from, to } => Some(format!("the link from {from} to {to} is cut")),
        _ => None,
    })
}

fn candidate(moment: &Moment, node: NodeId, term: Term, why: &CampaignReason) -> Note {
    let does = format!("moves to term {term}, votes for itself, and asks for votes.");
    let cause = match why {
        CampaignReason::PreVoteWon { votes } => {
            format!("{} would vote for it, which is a majority", in_order(votes))
        }
        CampaignReason::AskedByLeader { leader } => format!("{leader} has asked it to take over"),
        CampaignReason::NoLeader { .. } | CampaignReason::NoMajority { .. } => {
            let does = "moves to the next term, votes for itself, and asks for votes.";
            return timeout(moment, node, why, does);
        }
    };
    let title = format!("{node} starts an election");
    Note::new(title, format!("{cause}. So it {does}"))
}

/// Tells a refused vote. Several share a step, which has the reason of the last one.
fn refusal(node: NodeId, event: &SimEvent, why: &VoteRefusal, verb: &str) -> Note {
    let mut words = explain(event);
    match why {
        VoteRefusal::SticksToLeader { .. } => {
            words.reason = Some("So a single server can't unseat a leader that works.".into());
        }
        VoteRefusal::LogBehind { .. } => {
            words.reason = Some("A leader with an older log could lack committed entries.".into());
        }
        _ => {}
    }
    Note::of(&words).plural(node, verb, format!("For example, {}", words.text()))
}

fn first_commit(moment: &Moment, node: NodeId, from: Index, to: Index) -> Option<Note> {
    let Role::Leader(leader) = moment.replica(node)?.raft().role() else {
        return None;
    };
    let first = leader.first_of_term;
    (from < first && first <= to).then(|| {
        let earlier = match first {
            Index(1) => "",
            _ => " That also commits every entry before it.",
        };
        let text = format!("A majority has stored entry {first}, the first of its term.{earlier}");
        Note::new(format!("{node} commits its first entry"), text).mark_entry(first)
    })
}

/// Tells that a leader or a candidate becomes a follower.
fn role(moment: &Moment, node: NodeId, raft: &Event) -> Option<Note> {
    let Event::BecameFollower { term, why } = raft else {
        return None;
    };
    let steps_down = |text: String| {
        let note = Note::new(format!("{node} steps down"), text);
        Some(note.ranked(Rank::Major))
    };
    match (why, moment.before(node)?.role) {
        (FollowReason::HigherTerm { from, previous }, RoleKind::Leader) => steps_down(format!(
            "It led term {previous}, but {from} is in term {term}. A higher term always makes a \
             server a follower."
        )),
        (FollowReason::QuorumLost { waited, .. }, _) => steps_down(format!(
            "It has heard from no majority for {}. Without one, a leader can commit nothing.",
            span(*waited)
        )),
        (FollowReason::Removed, _) => steps_down("The change that removes it is committed.".into()),
        (FollowReason::LeaderOfTerm { leader }, RoleKind::PreCandidate | RoleKind::Candidate) => {
            let from = format!("from {leader}, which leads term {term}");
            let text = format!("It hears {from}. So it stops asking for votes.");
            let note = Note::new(format!("{node} follows {leader}"), text).plural(
                node,
                format!("follow {leader}"),
                format!("They hear {from}. So they stop asking for votes."),
            );
            Some(note.ranked(Rank::Minor))
        }
        _ => None,
    }
}

/// Tells how a follower's log comes to match the leader's.
fn repair(moment: &Moment, node: NodeId, raft: &Event) -> Option<Note> {
    Some(match raft {
        Event::AppendRejected { leader, why } => rejection(node, *leader, why),
        Event::FollowerProbed { follower, next, .. } => {
            let last = moment.replica(node)?.raft().log().last().index;
            let text = format!(
                "{follower} has rejected its message. So {node} goes back in its log, and sends \
                 the entries from {next} on."
            );
            Note::new(
                format!("{node} goes back to entry {next} for {follower}"),
                text,
            )
            .ranked(Rank::Minor)
            .mark(follower)
            .mark_entries(*next, last.min(next.plus(2)))
        }
        Event::EntriesAppended {
            leader: Some(leader),
            first,
            last,
        } if is_catching_up(moment, node) => {
            let title = format!("{node} accepts {}", entries(first.index, last.index));
            let text = format!("{leader} sends what {node} lacks, and it fits the end of its log.");
            Note::new(title, text)
                .about(format!("{node} catches up"))
                .mark_entries(first.index, last.index)
        }
        Event::LogTruncated { first, last, term } => {
            let title = format!("{node} removes {}", entries(first.index, last.index));
            let text = match first.term == *term {
                true => "The leader has the same there, so only a bug does this.".into(),
                false => format!(
                    "Its entry {} was from term {}, and the leader's is from term {term}. Where \
                     two logs differ, the leader's wins.",
                    first.index, first.term
                ),
            };
            let note = Note::new(title, text).mark_entry(first.index);
            note.ranked(Rank::Major)
        }
        _ => return None,
    })
}

fn rejection(node: NodeId, leader: NodeId, why: &AppendRefusal) -> Note {
    let note = match why {
        AppendRefusal::Missing { previous, last } => {
            let lacks = count(previous.index.since(*last), "entry", "entries");
            let gap = "A log may have no gap.";
            let text = format!(
                "{gap} So {node} rejects {leader}'s message, and answers that its log {}.",
                ends_at(*last)
            );
            let of_all = format!("{gap} So each rejects {leader}'s message.");
            Note::new(format!("{node} is {lacks} behind"), text)
                .plural(node, "are behind", of_all)
                .mark_entry(*last)
        }
        AppendRefusal::TermConflict { previous, held } => {
            let text = format!(
                "Its entry {} is from term {held}, and {leader}'s is from term {}. So it rejects \
                 {leader}'s message.",
                previous.index, previous.term
            );
            Note::new(format!("{node}'s log differs from {leader}'s"), text)
                .mark_entry(previous.index)
        }
    };
    note.about(format!("{node} rejects {leader}"))
}

fn snapshot(node: NodeId, raft: &Event) -> Option<Note> {
    Some(match raft {
        Event::SnapshotSendStarted {
            follower,
            needs,
            covers,
            ..
        } => {
            let text = format!(
                "{follower} needs entry {needs}, which {node}'s log no longer has. The snapshot \
                 has the whole cache as of entry {}.",
                covers.index
            );
            Note::new(format!("{node} sends {follower} its snapshot"), text).mark(follower)
        }
        Event::SnapshotInstalled { covers, .. } => {
            let text = format!(
                "The snapshot replaces its cache, and its log continues after entry {}.",
                covers.index
            );
            Note::new(format!("{node} installs the snapshot"), text).ranked(Rank::Major)
        }
        Event::LogCompacted {
            entries: 1..,
            first,
            ..
        } => Note::new(
            format!("{node} drops old entries"),
            format!("Its snapshot is stored, and stands for all entries before entry {first}."),
        )
        .plural(
            node,
            "drop old entries",
            "Their snapshots are stored, and cover these entries.",
        ),
        _ => return None,
    })
}

fn vote_on_hold(leader: NodeId, raft: &Event) -> Option<Note> {
    Some(match raft {
        Event::IncarnationHeard { from, .. } => {
            let node = from.node;
            let text = format!(
                "{node} may have lost entries that it had confirmed. So it counts in no majority \
                 until it has caught up."
            );
            Note::new(format!("{leader} puts {node}'s vote on hold"), text).mark(node)
        }
        Event::VoteRestored { address, .. } => {
            let node = address.node;
            let text = format!("{node} has stored what it lacked. An entry tells all servers so.");
            Note::new(format!("{leader} gives {node} its vote back"), text).mark(node)
        }
        _ => return None,
    })
}

fn is_catching_up(moment: &Moment, node: NodeId) -> bool {
    let mut all = moment.observer.recent.catch_ups.all();
    all.any(|(id, it)| id == node && it.lacked > 0 && it.ended.is_none())
}

fn caught_up(moment: &Moment) -> impl Iterator<Item = Note> {
    let all = moment.observer.recent.catch_ups.all();
    let done = all.filter(|(_, it)| it.ended == Some(moment.step.time) && !it.was_interrupted);
    done.filter_map(|(node, catch_up)| {
        let applied = moment.replica(node)?.applied().index;
        let got = match catch_up.lacked {
            0 => "It learns from the leader what is committed",
            _ => "It has what it missed",
        };
        let text = format!("{got}, and has applied everything up to entry {applied}.");
        let of_all = "They have what they missed, and have applied it.";
        let note = Note::new(format!("{node} has caught up"), text);
        let note = note.plural(node, "have caught up", of_all);
        Some(note.ranked(Rank::Completion).mark(node).mark_entry(applied))
    })
}
