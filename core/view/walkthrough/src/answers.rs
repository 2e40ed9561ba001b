//! Tells a walkthrough as the answer to one of the tour's questions. It keeps only the steps that
//! serve the question, and ends with the answer. `narration/tour.rs` has their words.

pub(super) mod crash;

use super::fact::{Fact, LatestWrite, SkippingServer, TourAnswer};
use super::moment::running;
use super::step_draft::StepDraft;
use super::step_list::{ChosenStep, StepId};
use super::{Followed, ending, tour};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::frame::cache::value_text;
use flotilla_frame::model::TourSubject;
use flotilla_replica::{Event, Replica};
use flotilla_sim::{SimEventKind, World};
use flotilla_types::{Index, Instant, NodeId};

/// Recognizes the headline of one kind of step.
type Kind = fn(&Fact) -> bool;

/// Returns the kinds of steps that lead to a question's answer, in their order.
fn outline(question: TourSubject) -> &'static [Kind] {
    match question {
        TourSubject::Replication => &[
            |fact| matches!(fact, Fact::Sends(_)),
            |fact| matches!(fact, Fact::Appends { .. }),
            |fact| matches!(fact, Fact::Accepts { .. }),
            |fact| matches!(fact, Fact::Commits { .. }),
            |fact| matches!(fact, Fact::GetsAnswer { .. }),
        ],
        TourSubject::LeaderCrash => &[
            |fact| matches!(fact, Fact::Crashes { .. }),
            |fact| matches!(fact, Fact::StartsElection { .. }),
            |fact| matches!(fact, Fact::Votes { .. }),
            |fact| matches!(fact, Fact::Wins { .. }),
        ],
        TourSubject::CatchUpByEntries => &[
            |fact| matches!(fact, Fact::Misses { .. }),
            |fact| matches!(fact, Fact::Restarts { .. }),
            |fact| matches!(fact, Fact::SendsMissing { .. }),
        ],
        TourSubject::CatchUpBySnapshot => &[
            |fact| matches!(fact, Fact::Misses { .. }),
            |fact| {
                matches!(fact, Fact::Happens(event)
                    if matches!(event.kind, SimEventKind::Replica(Event::SnapshotTaken { .. })))
            },
            |fact| matches!(fact, Fact::Compacts { .. }),
            |fact| matches!(fact, Fact::Restarts { .. }),
            |fact| matches!(fact, Fact::SendsSnapshot { .. }),
        ],
        TourSubject::ForeignSnapshot => &[
            |fact| {
                matches!(fact, Fact::Happens(event)
                    if matches!(event.kind, SimEventKind::ForeignSnapshotAdded { .. }))
            },
            |fact| matches!(fact, Fact::Recovers { stage: 1, .. }),
            |fact| matches!(fact, Fact::Recovers { stage: 2, .. }),
        ],
        TourSubject::SkippedWrite => &[
            |fact| matches!(fact, Fact::Recovers { stage: 2, .. }),
            |fact| matches!(fact, Fact::GetsAnswer { .. }),
        ],
    }
}

/// Returns the server that a question is about, if this fact is the one that decides the answer.
fn decided_for(question: TourSubject, fact: &Fact) -> Option<NodeId> {
    match (question, fact) {
        (TourSubject::Replication, Fact::Commits { leader: server, .. })
        | (TourSubject::LeaderCrash, Fact::Crashes { server, .. })
        | (TourSubject::CatchUpByEntries, Fact::Restarts { server, .. })
        | (
            TourSubject::CatchUpBySnapshot,
            Fact::Installs {
                follower: server, ..
            },
        )
        | (
            TourSubject::ForeignSnapshot,
            Fact::Recovers {
                server, stage: 2, ..
            },
        )
        | (TourSubject::SkippedWrite, Fact::Skips { server, .. }) => Some(*server),
        _ => None,
    }
}

/// Describes the fate of the visitor's latest `SET`. Returns `None` unless the leader's cache has
/// it, and every other running server has it too, or is the only one that has skipped it.
pub(super) fn latest_write(world: &World, followed: &Followed) -> Option<LatestWrite> {
    let actions = &world.scenario().actions[..world.actions_done()];
    let own = followed.by_hand.iter().chain(&followed.actions);
    let sets = own.filter_map(|number| Some((number, actions.get(number - 1)?.action.as_set()?)));
    let (_, (name, value)) = sets.max()?;

    let key = Key::plain(&name);
    let leader = ending::leader(world)?;
    let written = key.get(leader.cache())?;
    if written.value() != value.as_bytes() {
        return None;
    }
    let index = Index(written.version);
    let has_it = |replica: &&Replica| {
        let held = key.get(replica.cache());
        held.is_some_and(|held| held.version == index.0 && held.value() == written.value())
    };

    let (holders, others): (Vec<_>, Vec<_>) = running(world).partition(has_it);
    let skipped_by = match others[..] {
        [] => None,
        [other] if other.applied().index > index => Some(SkippingServer {
            server: other.id(),
            claims: other.applied().index,
            value: key.get(other.cache()).map(value_text),
        }),
        _ => return None,
    };
    Some(LatestWrite {
        key: key.name(),
        value: value_text(written),
        index,
        leader: leader.id(),
        holders: holders.iter().map(|holder| holder.id()).collect(),
        skipped_by,
    })
}

/// Returns the steps that answer `question`, the last of them at `end`. Returns `None` if `steps`
/// don't show what the answer claims.
pub(super) fn tell(
    question: TourSubject,
    world: &World,
    steps: &[ChosenStep],
    write: &LatestWrite,
    end: Instant,
) -> Option<Vec<ChosenStep>> {
    let mut decisions = steps.iter().filter_map(|step| {
        let mut facts = [&step.draft.headline]
            .into_iter()
            .chain(&step.draft.mentions);
        Some((step, facts.find_map(|fact| decided_for(question, fact))?))
    });
    let (decision, server) = decisions.next()?;
    let skipping = write.skipped_by.as_ref().map(|wrong| wrong.server);
    if decisions.next().is_some()
        || !tour::shown(world, steps).contains(&question)
        || skipping != (question == TourSubject::SkippedWrite).then_some(server)
    {
        return None;
    }

    let with_refusal = (question == TourSubject::LeaderCrash).then(|| crash::tell(steps, write));
    let (mut told, majorities) = match with_refusal.flatten() {
        Some((told, majorities)) => (told, Some(majorities)),
        None if is_about_write(question, steps, write) => (pick(question, steps), None),
        None => return None,
    };

    let answer = Fact::Answers(Box::new(TourAnswer {
        question,
        server,
        write: write.clone(),
        majorities,
    }));
    let last = ChosenStep::without_event(StepDraft::new(answer), StepId::after(&[], end));
    told.push(last.with_snapshot(decision.snapshot()));
    for at in 0..told.len() {
        told[at].id = StepId::after(&told[..at], told[at].id.time);
        told[at].question = Some(question);
    }
    Some(told)
}

/// Picks the steps of a question's outline. It begins at the end, so that an election is told by
/// the attempt that has succeeded.
fn pick(question: TourSubject, steps: &[ChosenStep]) -> Vec<ChosenStep> {
    let mut rest = steps;
    let mut told = Vec::new();
    for is_wanted in outline(question).iter().rev() {
        if let Some(at) = rest
            .iter()
            .rposition(|step| is_wanted(&step.draft.headline))
        {
            told.insert(0, rest[at].clone());
            rest = &rest[..at];
        }
    }
    told
}

/// Tells whether `write` has the part in these steps that the question's answer gives it.
fn is_about_write(question: TourSubject, steps: &[ChosenStep], write: &LatestWrite) -> bool {
    let mut facts = steps.iter().flat_map(|step| {
        let draft = &step.draft;
        [&draft.headline].into_iter().chain(&draft.details)
    });
    match question {
        TourSubject::Replication => facts
            .any(|fact| matches!(fact, Fact::Commits { entry, .. } if entry.index == write.index)),
        // The write must have been acknowledged before the crash.
        TourSubject::LeaderCrash => !facts.any(|fact| {
            matches!(fact, Fact::IsOpen { request, .. } | Fact::GetsAnswer { request, .. }
                if request.keys.contains(&write.key))
        }),
        TourSubject::CatchUpByEntries => {
            facts.any(|fact| matches!(fact, Fact::Restarts { last, .. } if *last < write.index))
        }
        TourSubject::SkippedWrite => {
            facts.any(|fact| matches!(fact, Fact::Skips { index, .. } if *index == write.index))
        }
        TourSubject::CatchUpBySnapshot | TourSubject::ForeignSnapshot => true,
    }
}
