//! Picks the events that get a step in a walkthrough: those that don't happen in a healthy, stable
//! cluster.
//!
//! Every event of the highest weight qualifies, with its usual caption. Elections and log repair
//! get facts of their own, which also say what the servers' state is.

mod elections;
mod logs;

use super::fact::{Fact, ServerState};
use super::moment::running;
use super::step_draft::{Rank, StepDraft};
use super::{Moment, actions};
use flotilla_frame::explain::membership::on_hold;
use flotilla_frame::explain::weight;
use flotilla_frame::model::Weight;
use flotilla_raft::{ClockJump, Event};
use flotilla_replica::{Event as ReplicaEvent, Replica};
use flotilla_sim::{Place, SimEvent, SimEventKind};
use flotilla_types::NodeId;

pub(super) fn drafts(moment: &Moment) -> Vec<StepDraft> {
    let mut drafts = Vec::new();
    for (event_index, event) in moment.step.events.iter().enumerate() {
        let Place::Node(server) = event.place else {
            continue;
        };
        if !moment.step.is_of_throttle(event) {
            drafts.extend(draft(moment, server, event).map(|draft| draft.at(Some(event_index))));
        }
    }
    drafts.extend(logs::caught_up(moment));
    drafts
}

/// Explains a second crown on the stage, if `headline` is about a new leader.
pub(super) fn deposed_leaders(moment: &Moment, headline: &Fact) -> Vec<Fact> {
    if !matches!(headline, Fact::Wins { .. } | Fact::CommitsFirst { .. }) {
        return Vec::new();
    }
    let state = ServerState::BelievesItLeads;
    let servers = running(moment.world).map(Replica::id);
    let deposed = servers.filter(|server| moment.state(*server) == Some(state));
    let mut facts = Vec::from_iter(deposed.map(|server| Fact::Is { server, state }));
    if !facts.is_empty() {
        facts.push(Fact::Rule("Without a majority, a leader can't commit"));
    }
    facts
}

/// Tells whether a fact says that an injected bug or a custom rule has departed from Raft.
pub(super) fn is_deviation(fact: &Fact) -> bool {
    let Fact::Happens(event) = fact else {
        return false;
    };
    matches!(
        event.kind,
        SimEventKind::Replica(
            ReplicaEvent::InjectedBug { .. }
                | ReplicaEvent::Raft(Event::InjectedBug { .. } | Event::RuleDiffers(_))
        )
    )
}

fn draft(moment: &Moment, server: NodeId, event: &SimEvent) -> Option<StepDraft> {
    match &event.kind {
        // These get no step: alerts repeat what other steps have said, and eviction parameters
        // change in a healthy cluster too.
        SimEventKind::AlertRaised { .. }
        | SimEventKind::AlertCleared { .. }
        | SimEventKind::Replica(ReplicaEvent::ParametersChanged { .. }) => None,
        SimEventKind::Replica(ReplicaEvent::MakesWay { work, waited }) => {
            Some(StepDraft::new(Fact::GivesUp {
                leader: server,
                work: *work,
                waited: *waited,
            }))
        }
        SimEventKind::Replica(ReplicaEvent::ForeignMessageRefused { from, .. }) => {
            Some(by_weight(moment, event)?.and_all(clusters(moment, [*from, server])))
        }
        SimEventKind::Sent { message, .. } => logs::repair_message(moment, *message),
        SimEventKind::Replica(ReplicaEvent::Raft(raft)) => of_raft(moment, server, raft, event),
        _ => by_weight(moment, event),
    }
}

/// Names the clusters of a message's sender and receiver. The sender's is left out if it is down,
/// or has joined the receiver's since.
fn clusters(moment: &Moment, servers: [NodeId; 2]) -> Vec<Fact> {
    let [of_sender, of_receiver] = servers.map(|server| {
        moment.replica(server)?;
        Some(moment.world.node(server).last_start()?.identity.cluster)
    });
    let known = [of_sender.filter(|_| of_sender != of_receiver), of_receiver];
    let facts = servers
        .into_iter()
        .zip(known)
        .map(|(server, cluster)| cluster.map(|cluster| Fact::BelongsTo { server, cluster }));
    facts.flatten().collect()
}

fn of_raft(moment: &Moment, server: NodeId, raft: &Event, event: &SimEvent) -> Option<StepDraft> {
    match raft {
        // The leader only changes its plan, maybe for a follower that is down. The step comes when
        // the snapshot really leaves.
        Event::SnapshotSendStarted { .. } => None,
        // The hold has got its step when the leader began it.
        Event::MembershipCommitted { membership, .. }
            if !membership.is_joint() && !on_hold(membership).is_empty() =>
        {
            None
        }
        Event::MembershipCommitted { leads: true, .. }
        | Event::IncarnationHeard { .. }
        | Event::CampaignWithheld { .. }
        | Event::VoteRestored { .. } => Some(StepDraft::of_event(event)),
        // It comes in the same step as the start, which must not hide it.
        Event::StartCheckBegan { .. } => Some(StepDraft::of_event(event).alone()),
        Event::ClockJumped {
            jump: ClockJump::Forward { .. },
        }
        | Event::TimersContinued { .. } => Some(StepDraft::of_event(event).ranked(Rank::Minor)),
        _ => {
            let change = elections::election(moment, server, raft, event)
                .or_else(|| elections::role(moment, server, raft))
                .or_else(|| logs::repair(moment, server, raft));
            match change {
                // A server that stops in the same step, as on a full disk, doesn't keep the change.
                Some(draft) => moment.replica(server).and(Some(draft)),
                None => by_weight(moment, event),
            }
        }
    }
}

fn by_weight(moment: &Moment, event: &SimEvent) -> Option<StepDraft> {
    if weight(event) != Weight::Story {
        return None;
    }
    Some(actions::of_event(moment, event))
}
