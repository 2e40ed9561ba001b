//! Tells the tour's crash if a follower that lacks the visitor's write has asked for votes first.
//! That shows why the write survives, and not only that it does.

use crate::fact::{CommitCause, Fact, LatestWrite, Majorities};
use crate::step_draft::StepDraft;
use crate::step_list::ChosenStep;
use flotilla_raft::VoteRefusal;
use flotilla_types::{Index, NodeId};

/// Returns the candidate and the end of its log, if this fact refuses it a pre-vote for that log.
pub(crate) fn refused_candidate(fact: &Fact) -> Option<(NodeId, Index)> {
    match fact.refused_pre_vote()? {
        (candidate, VoteRefusal::LogBehind { candidate_last, .. }) => {
            Some((candidate, candidate_last.index))
        }
        _ => None,
    }
}

/// Finds the first step with a fact from which `pick` takes something, and moves `rest` past it.
fn next<T>(rest: &mut &[ChosenStep], pick: impl Fn(&Fact) -> Option<T>) -> Option<(ChosenStep, T)> {
    let (at, picked) = rest.iter().enumerate().find_map(|(at, step)| {
        let mut facts = [&step.draft.headline]
            .into_iter()
            .chain(&step.draft.details);
        Some((at, facts.find_map(&pick)?))
    })?;
    let step = rest[at].clone();
    *rest = &rest[at + 1..];
    Some((step, picked))
}

/// Returns the steps before the answer, and the majorities that it draws. Returns `None` unless
/// `steps` have the write, the crash, the refusal and the election in this order.
pub(super) fn tell(
    steps: &[ChosenStep],
    write: &LatestWrite,
) -> Option<(Vec<ChosenStep>, Majorities)> {
    let mut headlines = steps.iter().map(|step| &step.draft.headline);
    let (lagging, last) = headlines.find_map(refused_candidate)?;
    if last >= write.index {
        return None;
    }

    // A majority stores the write, and the client gets its OK before the crash.
    let rest = &mut &*steps;
    let (_, (stored, stored_in)) = next(rest, |fact| match fact {
        Fact::Commits {
            entry,
            why: CommitCause::Counted(count),
            ..
        } if entry.index == write.index && count.is_majority => {
            Some((count.stored.clone(), entry.term))
        }
        _ => None,
    })?;
    next(rest, |fact| {
        matches!(fact, Fact::GetsAnswer { .. }).then_some(())
    })?;
    let (mut missed, misses) = next(rest, |fact| match fact {
        Fact::CachesHave {
            request, servers, ..
        } => Some(Fact::Misses {
            server: lagging,
            request: request.clone(),
            index: write.index,
            appliers: servers.clone(),
        }),
        _ => None,
    })?;
    missed.draft = StepDraft::new(misses);
    let (crash, ()) = next(rest, |fact| {
        matches!(fact, Fact::Crashes { .. }).then_some(())
    })?;

    // The follower without the write asks first, and another one wins.
    let (mut asks, campaigns) = next(rest, |fact| {
        matches!(fact, Fact::Campaigns { server, .. } if *server == lagging).then(|| fact.clone())
    })?;
    asks.draft = StepDraft::new(campaigns);
    let (refusal, _) = next(rest, refused_candidate)?;
    let (starts, ()) = next(rest, |fact| {
        matches!(fact, Fact::StartsElection { .. }).then_some(())
    })?;
    let (wins, (voters, elected_in)) = next(rest, |fact| match fact {
        Fact::Wins {
            server,
            term,
            votes,
            is_majority: true,
        } if *server == write.leader => Some((votes.clone(), *term)),
        _ => None,
    })?;

    let majorities = Majorities {
        stored,
        stored_in,
        voters,
        elected_in,
    };
    let mut told = vec![missed, crash, asks, refusal, starts, wins];
    for step in &mut told {
        step.tells_pre_vote = true;
    }
    Some((told, majorities))
}
