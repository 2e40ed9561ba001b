//! Writes the steps of a walkthrough for an election, and for other changes of a server's role.

use super::known_cause;
use crate::explain::{explain, list, span};
use crate::steps::Moment;
use crate::steps::note::{Note, Rank};
use flotilla_raft::internal::Event;
use flotilla_raft::{
    CampaignReason, CommitReason, FollowReason, Role, StickinessReason, VoteRefusal,
};
use flotilla_replica::RoleKind;
use flotilla_sim::Node;
use flotilla_sim::internal::SimEvent;
use flotilla_types::{Index, NodeId, Term};
use std::collections::BTreeSet;

pub(super) fn election(
    moment: &Moment,
    node: NodeId,
    raft: &Event,
    event: &SimEvent,
) -> Option<Note> {
    // A vote or refusal gets no step if its candidate has already changed its role, because it then
    // decides nothing.
    let is = |server: &NodeId, role| moment.role(*server).is_none_or(|it| it == role);
    Some(match raft {
        Event::BecamePreCandidate { why, .. } => {
            let asks =
                "asks the others whether they would vote for it. This pre-vote binds no server.";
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
                "The votes of {} have reached it, which is a majority. It begins its term with an \
                 entry that has no command.",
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

/// Describes an election timeout. `does` is what the server does then.
fn timeout(moment: &Moment, node: NodeId, why: &CampaignReason, does: &str) -> Note {
    let because = known_cause(moment).map_or(String::new(), |it| format!(", because {it}"));
    let (again, cause, of_all) = match why {
        CampaignReason::NoLeader { waited } => (
            "",
            format!("It has heard from no leader for {}{because}", span(*waited)),
            "They have heard from no leader in time",
        ),
        _ => (
            " again",
            "Its last attempt found no majority".into(),
            "Their last attempts found no majority",
        ),
    };
    let text = format!("{cause}. So it {does}");
    Note::new(format!("{node} times out{again}"), text)
        .about(format!("{node} times out"))
        .plural(
            node,
            format!("time out{again}"),
            format!("{of_all}. So each {does}"),
        )
}

fn candidate(moment: &Moment, node: NodeId, term: Term, why: &CampaignReason) -> Note {
    let does = format!(
        "begins term {term}, a numbered period with at most one leader. It votes for itself, and \
         asks for real votes."
    );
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
    let note = Note::new(
        format!("{node} starts an election"),
        format!("{cause}. So it {does}"),
    );

    let mut running = moment.world.nodes().iter().filter_map(Node::replica);
    let rival = running.find(|it| {
        it.id() != node && it.term() == term && matches!(it.raft().role(), Role::Candidate(_))
    });
    match rival {
        Some(rival) => note.and(format_args!("It competes with {}.", rival.id())),
        None => note,
    }
}

/// Describes a refused vote. Several share a step, which has the reason of the last one.
fn refusal(node: NodeId, event: &SimEvent, why: &VoteRefusal, verb: &str) -> Note {
    let mut words = explain(event);
    let purpose = match why {
        VoteRefusal::SticksToLeader {
            why: StickinessReason::HeardFrom { .. },
            ..
        } => Some("That keeps a single server from unseating a leader that works."),
        VoteRefusal::SticksToLeader { .. } => {
            Some("It first waits for one election timeout, in case there is a leader.")
        }
        VoteRefusal::StaleTerm { .. } => {
            Some("The server that asks is out of date, and learns the term from this answer.")
        }
        VoteRefusal::LogBehind { .. } => {
            Some("A leader with an older log could lack committed entries.")
        }
        _ => None,
    };
    words.reason = purpose.map(String::from).or(words.reason);
    Note::of(&words).plural(node, verb, format!("For example, {}", words.text()))
}

fn first_commit(moment: &Moment, node: NodeId, from: Index, to: Index) -> Option<Note> {
    // Only the current leader gets this step. A replaced one may still commit on late responses,
    // which tells the reader nothing.
    let newest = moment.world.leader().filter(|it| *it == node)?;
    let Role::Leader(leader) = moment.replica(newest)?.raft().role() else {
        return None;
    };
    let first = leader.first_of_term;
    (from < first && first <= to).then(|| {
        let earlier = match first {
            Index(1) => "",
            _ => " That commits every entry before it too, so it now knows that those are safe.",
        };
        let text = format!("A majority has stored entry {first}, the first of its term.{earlier}");
        Note::new(format!("{node} commits its first entry"), text).mark_entry(first)
    })
}

/// Describes how a leader or a candidate becomes a follower.
pub(super) fn role(moment: &Moment, node: NodeId, raft: &Event) -> Option<Note> {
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
            let text = format!("A message arrives {from}. So it stops asking for votes.");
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
