//! Measures how far one server's log lags behind the commit index over time, for a story's chart.

use super::MAX_STEPS;
use flotilla_frame::frame::node_views::stored_last;
use flotilla_frame::model::{LagPoint, LagView};
use flotilla_sim::{Node, World};
use flotilla_types::{Instant, NodeId};

/// The number of samples: enough for a smooth line in a small chart.
const POINTS: u64 = 100;

/// Runs a new `world` up to the last of `moments`, each of which gets a point.
pub(super) fn measure(mut world: World, server: NodeId, moments: Vec<u64>) -> LagView {
    let end = moments.last().copied().unwrap_or_default();
    let mut times = moments;
    times.extend((0..POINTS).map(|at| end / POINTS * at));
    times.sort_unstable();

    let mut points = Vec::new();
    let mut committed = 0;
    let mut stored = 0;
    for time in times {
        while world.steps() < MAX_STEPS
            && world.next_time().is_some_and(|next| next <= Instant(time))
        {
            world.step();
        }
        if world.steps() >= MAX_STEPS {
            break;
        }

        // A server that is down keeps its last value.
        for replica in world.nodes().iter().filter_map(Node::replica) {
            committed = replica.raft().commit().0.max(committed);
            if replica.id() == server {
                stored = stored_last(replica.raft()).0;
            }
        }
        points.push(LagPoint {
            time,
            committed,
            stored,
        });
    }

    LagView {
        server: server.0,
        points,
    }
}
