//! Picks the events that get a step in a walkthrough: those that don't happen in a healthy, stable
//! cluster.
//!
//! Every event of the highest weight qualifies, with its usual caption. Elections, log repair and
//! membership changes get texts that also say what they are for.

mod elections;
mod logs;

use super::note::{Note, Rank};
use super::{Moment, actions};
use crate::causes::Reason;
use crate::explain::membership::on_hold;
use crate::explain::{count, list, span, weight};
use crate::model::Weight;
use flotilla_raft::internal::Event;
use flotilla_raft::{ClockJump, Membership};
use flotilla_replica::internal::Event as ReplicaEvent;
use flotilla_sim::Place;
use flotilla_sim::internal::{SimEvent, SimEventKind};
use flotilla_types::{Duration, Index, NodeId};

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
    notes.extend(logs::caught_up(moment));
    notes
}

fn note(moment: &Moment, node: NodeId, event: &SimEvent) -> Option<Note> {
    match &event.kind {
        // These get no step: alerts repeat what other steps have said, and eviction parameters
        // change in a healthy cluster too.
        SimEventKind::AlertRaised { .. }
        | SimEventKind::AlertCleared { .. }
        | SimEventKind::Replica(ReplicaEvent::ParametersChanged { .. }) => None,
        SimEventKind::Replica(ReplicaEvent::MakesWay { waited, .. }) => Some(Note::new(
            format!("{node} gives up leading"),
            format!(
                "It has got nothing done for {}, while other servers still work. One of those can \
                 lead better.",
                span(*waited)
            ),
        )),
        SimEventKind::Sent { message, .. } => logs::missed_entries(moment, node, *message),
        SimEventKind::Replica(ReplicaEvent::Raft(raft)) => match raft {
            Event::MembershipCommitted {
                index,
                membership,
                leads: true,
            } => members(*index, membership),
            Event::ClockJumped {
                jump: ClockJump::Forward { late: skipped },
            }
            | Event::TimersContinued { skipped, .. } => Some(late(node, *skipped)),
            _ => elections::election(moment, node, raft, event)
                .or_else(|| elections::role(moment, node, raft))
                .or_else(|| logs::repair(moment, node, raft))
                .or_else(|| logs::snapshot(node, raft))
                .or_else(|| vote_on_hold(node, raft))
                .or_else(|| by_weight(moment, event)),
        },
        _ => by_weight(moment, event),
    }
}

fn by_weight(moment: &Moment, event: &SimEvent) -> Option<Note> {
    (weight(event) == Weight::Story).then(|| actions::of_event(moment, event))
}

/// Names the fault behind a server's silence at this moment, if the tracked causes include one.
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

fn late(node: NodeId, by: Duration) -> Note {
    let text = format!(
        "By its clock, {} have passed in which it did nothing. It blames no other server for that \
         silence, so it postpones its timers.",
        span(by)
    );
    Note::new(format!("{node} notices that it has missed time"), text).ranked(Rank::Minor)
}

/// Describes the commit of a membership entry.
fn members(index: Index, members: &Membership) -> Option<Note> {
    let committed = format!("Entry {index}, a new list of the members, is committed.");
    let note = if members.is_joint() {
        Note::new("Old and new voters decide together", committed)
            .and("A decision now needs a majority of each group, so they can't elect two leaders.")
    } else if !on_hold(members).is_empty() {
        // No step is needed, because `vote_on_hold` made one when the leader began the hold.
        return None;
    } else if members.wanted.is_some() {
        Note::new(
            format!("The cluster takes in {}", list(&members.learners)),
            committed,
        )
        .and("A new server begins as a learner, which gets the log but has no vote yet.")
    } else {
        let needed = count(members.quorum().min_size() as u64, "server", "servers");
        Note::new(
            format!("The voters are now {}", list(&members.voters)),
            committed,
        )
        .and(format_args!("A majority is {needed}."))
    };
    Some(note.mark_entry(index))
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
