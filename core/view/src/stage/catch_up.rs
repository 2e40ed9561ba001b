//! How far a server has come that is new, needs a snapshot, or restarts far behind.
//!
//! It catches up in rounds, as in section 4.2.1 of the dissertation: each ends when the server has applied what was
//! committed at its start. After a round that is shorter than an election timeout, it has caught up.

use super::network::decimal_unit;
use crate::explain::span;
use crate::model::CatchUpView;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_raft::{Progress, ProgressState, Raft, Role};
use flotilla_replica::internal::Event;
use flotilla_sim::internal::{SimEventKind, Step};
use flotilla_sim::{Place, World};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap};

/// What is over sooner is not shown.
const SHOWN_AFTER: Duration = Duration::millis(100);
const RESULT_SHOWN_FOR: Duration = Duration::secs(3);

#[derive(Clone, Debug, Default)]
pub(crate) struct CatchUps(SmallMap<NodeId, CatchUp>);

#[derive(Clone, Copy, Debug)]
struct CatchUp {
    began: Instant,
    ended: Option<Instant>,
    /// How many it has begun to receive.
    snapshots: u64,
    /// Each snapshot begins a round too.
    round_began: Instant,
    round_ends: Index,
}

fn leader(world: &World) -> Option<&Raft> {
    Some(world.node(world.leader()?).replica()?.raft())
}

/// What the leader knows of a server.
pub(super) fn progress(world: &World, node: NodeId) -> Option<&Progress> {
    let Role::Leader(leader) = leader(world)?.role() else {
        return None;
    };
    leader.progress.iter().find(|it| it.node == node)
}

fn is_far_behind(world: &World, node: NodeId) -> bool {
    let (Some(leader), Some(own)) = (leader(world), world.node(node).replica()) else {
        return false;
    };
    leader.commit()
        > own
            .raft()
            .log()
            .last()
            .index
            .plus(own.config().alerts.follower_lag)
}

impl CatchUps {
    pub fn observe(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            let snapshots = match event.kind {
                SimEventKind::ServerAdded { .. } => 0,
                SimEventKind::Started { .. } if is_far_behind(world, node) => 0,
                SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotReceiveStarted {
                    ..
                })) => 1,
                _ => continue,
            };
            let open = self.0.get(&node).filter(|it| it.ended.is_none());
            let catch_up = CatchUp {
                began: open.map_or(step.time, |it| it.began),
                ended: None,
                snapshots: open.map_or(0, |it| it.snapshots) + snapshots,
                round_began: step.time,
                round_ends: leader(world).map_or(Index::ZERO, Raft::commit),
            };
            self.0.insert(node, catch_up);
        }
        self.0.retain(|node, catch_up| {
            let replica = world.node(*node).replica();
            replica.is_some_and(|it| catch_up.follow(world, it.applied().index, step.time))
        });
    }

    pub fn view(&self, world: &World, node: NodeId, now: Instant) -> Option<CatchUpView> {
        let catch_up = self.0.get(&node)?;
        let took = catch_up.ended.unwrap_or(now).since(catch_up.began);
        if took < SHOWN_AFTER {
            return None;
        }
        let took = span(took);
        if catch_up.ended.is_some() {
            return Some(CatchUpView {
                what: String::new(),
                text: format!("caught up in {took}"),
                percent: None,
                sentence: format!("{node} has caught up in {took}."),
            });
        }
        let (progress, last) = (progress(world, node)?, leader(world)?.log().last().index);
        if let ProgressState::Snapshot(it) = &progress.state {
            return Some(catch_up.of_snapshot(node, (it.acknowledged, it.total), now));
        }
        let text = match last.0.saturating_sub(progress.matched.0) {
            1 => "1 entry behind".into(),
            lacking => format!("{lacking} entries behind"),
        };
        Some(CatchUpView {
            what: String::new(),
            percent: Some(progress.matched.0 * 100 / last.0.max(1)),
            sentence: format!("{node} is still {text} after {took}."),
            text,
        })
    }
}

impl CatchUp {
    /// Returns whether it is still shown.
    fn follow(&mut self, world: &World, applied: Index, now: Instant) -> bool {
        if self.ended.is_none() && applied >= self.round_ends {
            let commit = leader(world).map_or(applied, Raft::commit);
            let timeout = world.current_scenario().server.raft.election_timeout_max;
            match applied >= commit || now.since(self.round_began) < timeout {
                true => self.ended = Some(now),
                false => (self.round_began, self.round_ends) = (now, commit),
            }
        }
        self.ended.is_none_or(|at| now.since(at) < RESULT_SHOWN_FOR)
    }

    fn of_snapshot(
        &self,
        node: NodeId,
        (received, total): (u64, u64),
        now: Instant,
    ) -> CatchUpView {
        let what = match (self.snapshots, self.snapshots % 10) {
            (..=1, _) => "snapshot".into(),
            (n, 1) if n % 100 != 11 => format!("{n}st snapshot"),
            (n, 2) if n % 100 != 12 => format!("{n}nd snapshot"),
            (n, 3) if n % 100 != 13 => format!("{n}rd snapshot"),
            (n, _) => format!("{n}th snapshot"),
        };
        let so_far = now.since(self.round_began).0;
        let left = so_far
            .saturating_mul(total.saturating_sub(received))
            .checked_div(received);
        let (amount, unit) = decimal_unit(total);
        CatchUpView {
            text: format!("{} of {} {unit}", amount(received), amount(total)),
            percent: Some(received * 100 / total.max(1)),
            sentence: match left.map(Duration::micros) {
                Some(left) => format!(
                    "{node} needs {} more for the {what}, at this rate.",
                    span(left)
                ),
                None => format!("{node} waits for the {what}."),
            },
            what,
        }
    }
}
