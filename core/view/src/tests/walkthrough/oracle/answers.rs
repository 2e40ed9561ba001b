//! Checks the answers to the tour's questions.

use super::scene::{Scene, value};
use flotilla_cache::text;
use flotilla_frame::model::TourSubject;
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event;
use flotilla_sim::SimEventKind;
use flotilla_storage::{AsideReason, Finding};
use flotilla_types::NodeId;
use flotilla_walkthrough::fact::TourAnswer;

pub(super) fn is_true(answer: &TourAnswer, scene: &Scene) -> Option<bool> {
    let TourAnswer { server, write, .. } = answer;
    let held_by = |id| value(scene.replica(id)?, &write.key);
    let holders = scene.running().map(|replica| replica.id()).filter(|id| {
        held_by(*id)
            .is_some_and(|held| held.version == write.index.0 && text(&held.data.0) == write.value)
    });
    let others = usize::from(write.skipped_by.is_some());
    if !holders.eq(write.holders.iter().copied())
        || scene.running().count() != write.holders.len() + others
        || !scene.leads(write.leader)
    {
        return Some(false);
    }

    let has_applied = scene.past.has_applied(*server, write.index);
    let latest = |is_wanted: fn(&SimEventKind) -> bool| scene.past.latest(*server, is_wanted);
    let crashed_at = latest(|kind| matches!(kind, SimEventKind::Crashed { .. }));
    let installed_at = latest(|kind| {
        matches!(
            kind,
            SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled { .. }))
        )
    });
    Some(match answer.question {
        TourSubject::Replication => {
            let mut holders = write.holders.iter();
            holders.all(|id| scene.past.has_applied(*id, write.index))
        }
        TourSubject::LeaderCrash => {
            let mut clients = scene.world.clients().iter();
            let answered_at = clients.next_back()?.last_answer()?.answered_at;
            let has_stored = |id: &NodeId| scene.past.has_applied(*id, write.index);
            let has_voted = |id: &NodeId| {
                scene
                    .replica(*id)
                    .is_some_and(|voter| voter.raft().vote() == Some(write.leader))
            };
            let is_majority = |servers: &[NodeId]| 2 * servers.len() > scene.world.nodes().len();
            let are_drawn_right = answer.majorities.as_ref().is_none_or(|drawn| {
                is_majority(&drawn.stored)
                    && drawn.stored.iter().all(has_stored)
                    && is_majority(&drawn.voters)
                    && drawn.voters.iter().all(has_voted)
            });
            are_drawn_right
                && has_applied
                && Some(answered_at) < crashed_at
                && write.leader != *server
        }
        TourSubject::CatchUpByEntries => has_applied && installed_at < crashed_at,
        TourSubject::CatchUpBySnapshot => installed_at > crashed_at,
        TourSubject::ForeignSnapshot => {
            let findings = scene.world.node(*server).recovery().iter();
            let mut reasons = findings.filter_map(|finding| match finding {
                Finding::SetAside { why, .. } => Some(why),
                _ => None,
            });
            reasons.any(|why| matches!(why, AsideReason::SnapshotForeign { .. }))
        }
        TourSubject::SkippedWrite => {
            let wrong = write.skipped_by.as_ref()?;
            let held = held_by(*server).map(|held| text(&held.data.0));
            wrong.server == *server
                && !has_applied
                && scene.replica(*server)?.applied().index == wrong.claims
                && held == wrong.value
        }
    })
}
