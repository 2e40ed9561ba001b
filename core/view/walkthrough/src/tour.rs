//! Finds the tour's subjects that a walkthrough shows, and the experiments that would show each of
//! them next. The playground remembers which subjects are complete, and picks among these offers.

use super::ending::{has_majority, leader, served};
use super::fact::Fact;
use super::next_experiments::{can_write, has_missed_write, last_stored, skips_writes};
use super::repairs;
use super::step_draft::{Rank, StepDraft};
use super::step_list::ChosenStep;
use flotilla_frame::model::{NextExperiment, TourOffer, TourSubject};
use flotilla_replica::Replica;
use flotilla_sim::{Action, SimEventKind, World};
use flotilla_types::{InjectedBug, NodeId};

/// The maximum number of writes that an experiment sends to push entries out of the leader's log.
const MAX_WRITES: u64 = 100;

/// Returns an experiment for each subject that the cluster's state allows, in the tour's order.
pub(super) fn offers(world: &World) -> Vec<TourOffer> {
    let leader = leader(world).filter(|leader| has_majority(world, leader));
    let Some(leader) = leader else {
        return Vec::new();
    };
    if world.is_replay() || !can_write(world) {
        return Vec::new();
    }

    let mut offers = vec![(TourSubject::Replication, NextExperiment::Write)];
    match repairs::offered(world)[..] {
        _ if skips_writes(world, leader) => {
            offers = vec![(TourSubject::SkippedWrite, NextExperiment::Write)];
        }
        [] => offers.extend(faults(world, leader)),
        [NextExperiment::Restart { server }] => {
            offers.extend(catch_ups(world, leader, NodeId(server)));
        }
        _ => {}
    }
    let offers = offers.into_iter().map(|(subject, experiment)| TourOffer {
        subject,
        experiment,
    });
    offers.collect()
}

/// Returns the experiments for a healthy cluster. It must be able to spare a server.
fn faults(world: &World, leader: &Replica) -> Vec<(TourSubject, NextExperiment)> {
    let quorum = leader.raft().membership().quorum();
    let followers = served(world, leader).map(Replica::id);
    let Some(follower) = followers.filter(|id| *id != leader.id()).last() else {
        return Vec::new();
    };
    if !quorum.is_quorum(|voter| voter != leader.id()) {
        return Vec::new();
    }

    // Only with pre-votes does a refused follower leave the others' terms alone.
    let raft = &leader.config().raft;
    let mut others = served(world, leader).map(Replica::id);
    let server = leader.id().0;
    let crash = match others.find(|id| ![leader.id(), follower].contains(id)) {
        Some(successor) if raft.pre_vote => NextExperiment::CrashAfterWrite {
            server,
            lagging: follower.0,
            successor: successor.0,
            promise: raft.election_timeout_min.0,
        },
        _ => NextExperiment::CrashLeader { server },
    };
    let mut offers = vec![(TourSubject::LeaderCrash, crash)];
    offers.extend(catch_ups(world, leader, follower));
    if !trusts_snapshots(world) {
        let foreign = NextExperiment::ForeignSnapshot { server: follower.0 };
        offers.push((TourSubject::ForeignSnapshot, foreign));
        // The foreign snapshot may be on another branch, and must then be added again.
        let trust = trust_snapshot(world).unwrap_or(foreign);
        offers.push((TourSubject::SkippedWrite, trust));
    }
    offers
}

/// Returns the experiments in which `server` catches up. If it is running, they crash it first.
fn catch_ups(
    world: &World,
    leader: &Replica,
    server: NodeId,
) -> Vec<(TourSubject, NextExperiment)> {
    let node = world.node(server);
    let log = leader.raft().log();
    let crashes = node.replica().is_some();
    let last = if crashes {
        log.last().index
    } else {
        last_stored(node)
    };
    let restart = NextExperiment::Restart { server: server.0 };
    if last.next() < log.first() {
        return vec![(TourSubject::CatchUpBySnapshot, restart)];
    }

    let catch_up = |writes, snapshot_on| NextExperiment::CatchUp {
        server: server.0,
        crashes,
        writes,
        snapshot_on,
    };
    let by_entries = if has_missed_write(leader, last) {
        restart
    } else {
        catch_up(1, None)
    };
    let mut offers = vec![(TourSubject::CatchUpByEntries, by_entries)];

    // A snapshot leaves the trailing entries in the log, so the server must miss more than those.
    let trailing_entries = world.scenario().server.raft.trailing_entries;
    let missed = log.last().index.0.saturating_sub(last.0);
    let writes = trailing_entries.saturating_sub(missed) + 1;
    if writes <= MAX_WRITES {
        let by_snapshot = catch_up(writes, Some(leader.id().0));
        offers.push((TourSubject::CatchUpBySnapshot, by_snapshot));
    }
    offers
}

fn trusts_snapshots(world: &World) -> bool {
    let mutants = &world.scenario().mutants;
    mutants.is_on(InjectedBug::RecoveryIgnoresIdentity)
}

/// Returns the experiment that repeats the run's first restart with a foreign snapshot. The bug is
/// switched on for the whole run, so it would change the history before any later one.
fn trust_snapshot(world: &World) -> Option<NextExperiment> {
    let mut done = world.scenario().actions[..world.actions_done()].iter();
    let node = done.find_map(|timed| match timed.action {
        Action::AddForeignSnapshot { node } => Some(node),
        _ => None,
    })?;
    let restart = done.find(|timed| timed.action == Action::Restart { node })?;
    Some(NextExperiment::TrustSnapshot {
        server: node.0,
        time: restart.at.0,
    })
}

/// Returns the subjects that these steps show, whichever actions have led to them.
pub(super) fn shown(world: &World, steps: &[ChosenStep]) -> Vec<TourSubject> {
    let mut subjects = Vec::new();
    let mut has_leader_crashed = false;
    let mut has_restarted = false;
    let mut has_foreign_snapshot = false;

    let drafts = steps.iter().map(|step| &step.draft);
    for fact in drafts.flat_map(|draft| [&draft.headline].into_iter().chain(&draft.mentions)) {
        match fact {
            Fact::Crashes { was_leader, .. } => has_leader_crashed |= was_leader,
            Fact::Restarts { .. } => has_restarted = true,
            Fact::Happens(event) => {
                has_foreign_snapshot |=
                    matches!(event.kind, SimEventKind::ForeignSnapshotAdded { .. });
            }
            Fact::CachesHave { .. } if !subjects.contains(&TourSubject::SkippedWrite) => {
                subjects.push(TourSubject::Replication);
            }
            Fact::Wins { .. } if has_leader_crashed => subjects.push(TourSubject::LeaderCrash),
            Fact::SendsMissing { .. } if has_restarted => {
                subjects.push(TourSubject::CatchUpByEntries);
            }
            Fact::Installs { .. } => subjects.push(TourSubject::CatchUpBySnapshot),
            Fact::Recovers { .. } if has_foreign_snapshot && !trusts_snapshots(world) => {
                subjects.push(TourSubject::ForeignSnapshot);
            }
            Fact::Skips { .. } => subjects.push(TourSubject::SkippedWrite),
            _ => {}
        }
    }
    subjects.dedup();
    subjects
}

/// Replaces the stages of a write by one step, if a server restarts without it later in the same
/// walkthrough. Such a write only prepares the catch-up.
pub(super) fn summarize_missed_write(steps: &mut Vec<ChosenStep>) {
    let is_sending = |step: &ChosenStep| matches!(step.draft.headline, Fact::Sends(_));
    let Some(first) = steps.iter().position(is_sending) else {
        return;
    };
    let is_stage = |step: &&ChosenStep| {
        step.draft.rank == Rank::Followed
            || matches!(
                step.draft.headline,
                Fact::Retries { .. } | Fact::GetsSession { .. }
            )
    };
    let last = first + 1 + steps[first + 1..].iter().take_while(is_stage).count();
    let Some(misses) = missed_write(&steps[last..]) else {
        return;
    };

    steps[last].draft = StepDraft::new(misses);
    steps.drain(first..last);
}

/// Says who misses the write that the first of these steps completes, if any server does.
fn missed_write(steps: &[ChosenStep]) -> Option<Fact> {
    let Fact::CachesHave {
        request,
        index,
        servers,
        ..
    } = &steps.first()?.draft.headline
    else {
        return None;
    };
    steps.iter().find_map(|step| match step.draft.headline {
        Fact::Restarts { server, last, .. } if last < *index && !servers.contains(&server) => {
            Some(Fact::Misses {
                server,
                request: request.clone(),
                index: *index,
                appliers: servers.clone(),
            })
        }
        _ => None,
    })
}
