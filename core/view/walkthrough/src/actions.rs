//! Makes the draft that shows an action itself. It says what has changed, and never what will
//! follow.
//!
//! The facts are chosen by the action's events, because a recording has the same events without
//! actions.

use super::Moment;
use super::fact::{Entries, Fact};
use super::step_draft::{Rank, StepDraft};
use flotilla_frame::explain::{actions, weight};
use flotilla_frame::frame::recovery::{self, Recovery};
use flotilla_frame::model::Weight;
use flotilla_replica::Event;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Action, Place, SimEvent, SimEventKind, World};
use flotilla_types::{Duration, NodeId};

/// Tells whether an action only makes clients send requests, as they do in a calm cluster.
pub(super) fn is_traffic(action: &Action) -> bool {
    let (place, _) = actions::place_and_marker(action);
    match action {
        Action::PauseClient { .. } => false,
        Action::Workload(_) | Action::StopWorkload { .. } => true,
        _ => matches!(place, Place::Client(_)),
    }
}

/// Says what the reader did, for a heading: `crashed n1`.
pub(super) fn done_by_reader(action: &Action) -> Option<String> {
    Some(match action {
        Action::Crash { node, .. } => format!("crashed {node}"),
        Action::Kill { node } => format!("killed {node}"),
        Action::Restart { node } => format!("restarted {node}"),
        Action::ShutDown { node } => format!("shut down {node}"),
        Action::Pause { node } => format!("paused {node}"),
        Action::Resume { node } => format!("resumed {node}"),
        Action::TimeOut { node } => format!("made {node} time out"),
        Action::HoldTimers {} => "held the timers".into(),
        Action::ReleaseTimers {} => "released the timers".into(),
        Action::Isolate { node } => format!("isolated {node}"),
        Action::Partition { .. } | Action::Cut { .. } => "cut the network".into(),
        Action::Heal {} | Action::Mend { .. } => "healed the network".into(),
        Action::TakeSnapshot { node } => format!("took a snapshot on {node}"),
        Action::AddForeignSnapshot { node } => format!("gave {node} another cluster's snapshot"),
        Action::HangDisk { node } => format!("made {node}'s disk hang"),
        Action::Drop { .. } => "dropped a message".into(),
        Action::Delay { .. } => "delayed a message".into(),
        Action::Duplicate { .. } => "duplicated a message".into(),
        Action::AddServer { .. } => "added a server".into(),
        Action::OrderMembers { .. } | Action::ChangeMembership { .. } => {
            "changed the members".into()
        }
        _ => match super::requests::command(action)? {
            exec if exec.eq_ignore_ascii_case("EXEC") => "sent a transaction".into(),
            command => format!("sent {command}"),
        },
    })
}

/// Says what the reader did, if these actions only crash or restart a whole site or all servers:
/// `crashed the site West`.
pub(super) fn done_to_group(actions: &[&Action], world: &World) -> Option<String> {
    let mut crashed = Vec::new();
    let mut restarted = Vec::new();
    for action in actions {
        match action {
            Action::Crash { node, .. } if restarted.is_empty() => crashed.push(*node),
            Action::Restart { node } => restarted.push(*node),
            _ => return None,
        }
    }
    let (verb, mut servers) = match restarted[..] {
        [] => ("crashed", crashed),
        _ if crashed.iter().all(|node| restarted.contains(node)) => ("restarted", restarted),
        _ => return None,
    };
    servers.sort_unstable();
    servers.dedup();

    match servers.len() {
        0 | 1 => None,
        count if count == world.nodes().len() => Some(format!("{verb} all servers")),
        _ => world.network().sites().iter().find_map(|(name, members)| {
            let is_site =
                members.len() == servers.len() && members.iter().all(|node| servers.contains(node));
            is_site.then(|| format!("{verb} the site {name}"))
        }),
    }
}

pub(super) fn draft(moment: &Moment, action: &Action) -> StepDraft {
    let describes_action = |event: &SimEvent| match event.kind {
        SimEventKind::ActionRefused { .. } => true,
        SimEventKind::AlertRaised { .. } | SimEventKind::AlertCleared { .. } => false,
        _ => weight(event) == Weight::Story,
    };
    // Choose the event that describes the action. One of the whole cluster is preferred (`false`
    // sorts first) to the reactions of single servers.
    let events = moment.step.events.iter().enumerate();
    let main_event = events
        .filter(|(_, event)| describes_action(event))
        .min_by_key(|(_, event)| event.place != Place::World);

    let mut draft = match main_event {
        Some((event_index, event)) => of_event(moment, event).at(Some(event_index)),
        None => StepDraft::new(Fact::Acts(action.clone().into())),
    };
    if draft.details.is_empty() && draft.headline.words().text.is_empty() {
        draft = draft.and(Fact::Rule("The next steps show what comes of it"));
    }
    if is_first_unchecked_old_disk(moment, action) {
        draft = draft.and(Fact::Rule(REAL_SERVERS_CHECK));
    }
    draft.ranked(Rank::Action)
}

const REAL_SERVERS_CHECK: &str = "Here a server trusts its disk when it starts. A real one first \
    asks the other servers what they have. To see that, turn on \"As on a real server\" in Settings";

/// Tells whether this step restores the run's first disk copy, and servers don't check their disks.
fn is_first_unchecked_old_disk(moment: &Moment, action: &Action) -> bool {
    let scenario = moment.world.scenario();
    let is_restored = |event: &SimEvent| matches!(event.kind, SimEventKind::DiskRestored { .. });
    let mut restores = scenario.actions.iter().filter(|timed| {
        timed.at <= moment.step.time && matches!(timed.action, Action::RestoreImage { .. })
    });
    !scenario.server.raft.start_check
        && moment.step.events.iter().any(is_restored)
        && restores.next().is_some_and(|first| first.action == *action)
        && restores.all(|later| later.action != *action)
}

/// Describes any event. Crashes, starts and ordered timeouts also get the server's state.
pub(super) fn of_event(moment: &Moment, event: &SimEvent) -> StepDraft {
    let Place::Node(server) = event.place else {
        return StepDraft::of_event(event);
    };
    match &event.kind {
        // Restarting a server that has stopped itself crashes it first, in the same step. So
        // describe how its start has ended instead.
        SimEventKind::Crashed { .. } => match (start(moment, server), failed_start(moment)) {
            (Some(start), _) => StepDraft::new(start),
            (None, Some(failure)) => StepDraft::of_event(failure),
            (None, None) => StepDraft::new(crash(moment, server)),
        },
        SimEventKind::Started { .. } | SimEventKind::Replica(Event::Recovery(_)) => {
            match start(moment, server) {
                Some(start) => StepDraft::new(start),
                None => StepDraft::of_event(failed_start(moment).unwrap_or(event)),
            }
        }
        SimEventKind::TimeoutOrdered {
            waits: Some(Duration::ZERO),
            ..
        } => StepDraft::of_event(event).and_all(campaign(moment, server)),
        _ => StepDraft::of_event(event),
    }
}

/// Says what a server does that has just been made to time out.
fn campaign(moment: &Moment, server: NodeId) -> Option<Fact> {
    let is_pre_vote = match moment.role(server)? {
        RoleKind::PreCandidate => true,
        RoleKind::Candidate => false,
        RoleKind::Follower | RoleKind::Leader => return None,
    };
    Some(Fact::Campaigns {
        server,
        term: moment.replica(server)?.term(),
        is_pre_vote,
    })
}

fn crash(moment: &Moment, server: NodeId) -> Fact {
    let before = moment.before(server);
    let unstored = before.map(|before| Entries {
        first: before.stored.next(),
        last: before.last.index,
    });
    Fact::Crashes {
        server,
        was_leader: before.is_some_and(|before| before.role == RoleKind::Leader),
        unstored: unstored.filter(|entries| entries.first <= entries.last),
    }
}

/// Describes what a server has found on its disk. Returns `None` if it has not started.
fn start(moment: &Moment, server: NodeId) -> Option<Fact> {
    let raft = moment.replica(server)?.raft();
    Some(Fact::Restarts {
        server,
        term: raft.term(),
        last: raft.log().last().index,
    })
}

/// Says why a server's cache lags behind its own log, if `headline` completes its start.
pub(super) fn awaited_commit(moment: &Moment, headline: &Fact) -> Option<Fact> {
    let (Fact::Restarts { server, .. }
    | Fact::Recovers {
        server, stage: 2, ..
    }) = *headline
    else {
        return None;
    };
    let replica = moment.replica(server)?;
    let entries = Entries {
        first: replica.raft().commit().max(replica.applied().index).next(),
        last: replica.raft().log().last().index,
    };
    (entries.first <= entries.last).then_some(Fact::AwaitsCommit { server, entries })
}

/// Returns a draft for each stage of a recovery, if a server starts with an unusual disk at this
/// moment.
pub(super) fn recovery_stages(moment: &Moment) -> Vec<StepDraft> {
    let recovery = moment.world.nodes().iter().find_map(|node| {
        let start = node
            .last_start()
            .filter(|start| start.step == moment.step.number)?;
        Some((node.id(), Recovery::of(start)?))
    });
    let Some((server, recovery)) = recovery else {
        return Vec::new();
    };

    let finding = recovery::key_event(moment.step);
    let event_index = moment
        .step
        .events
        .iter()
        .position(|event| Some(event) == finding);
    let stages = recovery.into_stages().into_iter().enumerate();
    let drafts = stages.map(|(stage, phase)| {
        let fact = Fact::Recovers {
            server,
            stage,
            phase: phase.into(),
        };
        StepDraft::new(fact)
            .ranked(Rank::Action)
            .alone()
            .at(event_index)
    });
    drafts.collect()
}

/// Finds the event that says why a server doesn't run after its start.
fn failed_start<'a>(moment: &Moment<'a>) -> Option<&'a SimEvent> {
    moment.step.events.iter().find(|event| {
        matches!(
            event.kind,
            SimEventKind::StartFailed { .. } | SimEventKind::Stopped { .. }
        )
    })
}

#[cfg(test)]
mod tests {
    use super::done_to_group;
    use flotilla_sim::{Action, Scenario, World};
    use flotilla_types::NodeId;

    #[test]
    fn only_a_whole_site_or_cluster_is_named_as_one() {
        let mut scenario = Scenario::new("x", 0, 4);
        let west = vec![NodeId(1), NodeId(2)];
        scenario.sites.insert("West".into(), west);
        let world = World::new(scenario.into());

        let cases: [(&[u32], &[u32], _); 5] = [
            (&[2, 1], &[], Some("crashed the site West")),
            (&[], &[1, 2], Some("restarted the site West")),
            (&[1, 2, 3], &[1, 2, 3, 4], Some("restarted all servers")),
            (&[1, 3], &[], None),
            (&[3], &[1, 2], None),
        ];
        for (crashed, restarted, expected) in cases {
            let crashes = crashed.iter().map(|id| Action::crash(NodeId(*id)));
            let restarts = restarted
                .iter()
                .map(|id| Action::Restart { node: NodeId(*id) });
            let actions = Vec::from_iter(crashes.chain(restarts));
            let done = done_to_group(&Vec::from_iter(&actions), &world);
            assert_eq!(done.as_deref(), expected, "{actions:?}");
        }
    }
}
