//! Shows the progress of a server that catches up because it is new, needs a snapshot, or has
//! returned far behind.

use super::network::decimal_unit;
use crate::cluster::catch_up::{CatchUp, CatchUps};
use crate::explain::span;
use crate::model::CatchUpView;
use flotilla_raft::{Progress, ProgressState, Raft, Role};
use flotilla_sim::World;
use flotilla_types::{Duration, Instant, NodeId};

/// How long a catch-up must last before it is shown.
const SHOWN_AFTER: Duration = Duration::millis(100);
const RESULT_SHOWN_FOR: Duration = Duration::secs(3);

fn leader(world: &World) -> Option<&Raft> {
    Some(world.node(world.leader()?).replica()?.raft())
}

/// Returns the leader's record of a server's replication progress.
pub(super) fn progress(world: &World, node: NodeId) -> Option<&Progress> {
    let Role::Leader(leader) = leader(world)?.role() else {
        return None;
    };
    leader
        .progress
        .iter()
        .find(|progress| progress.node == node)
}

impl CatchUps {
    pub fn view(&self, world: &World, node: NodeId, now: Instant) -> Option<CatchUpView> {
        let (_, catch_up) = self.all().find(|(id, _)| *id == node)?;
        let took = catch_up.took(now);
        let is_over = catch_up.was_interrupted
            || world.node(node).replica().is_none()
            || catch_up
                .ended
                .is_some_and(|at| now.since(at) >= RESULT_SHOWN_FOR);
        let is_notable = took >= SHOWN_AFTER && (catch_up.is_large() || catch_up.began_empty);
        if is_over || !is_notable {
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

        let progress = progress(world, node)?;
        let last = leader(world)?.log().last().index;
        if let ProgressState::Snapshot(transfer) = &progress.state {
            return Some(catch_up.of_snapshot(node, transfer.acknowledged, transfer.total, now));
        }
        // A new leader has matched nothing yet, but it has all that the follower has committed.
        let has = progress
            .matched
            .max(world.node(node).replica()?.raft().commit());
        let text = match last.0.saturating_sub(has.0) {
            1 => "1 entry behind".into(),
            lacking => format!("{lacking} entries behind"),
        };
        Some(CatchUpView {
            what: String::new(),
            percent: Some(has.min(last).0 * 100 / last.0.max(1)),
            sentence: format!("{node} is still {text} after {took}."),
            text,
        })
    }
}

impl CatchUp {
    fn of_snapshot(&self, node: NodeId, received: u64, total: u64, now: Instant) -> CatchUpView {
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
