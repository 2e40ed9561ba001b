//! How far the followers that are behind have come, as their leader sees it.

use crate::format::size;
use flotilla_replica::monitoring::{FollowerMetrics, Metrics};
use flotilla_types::{Duration, Index, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use tracing::info;

/// A follower is catching up if it gets a snapshot, or lacks an entry that was committed so long
/// ago.
const BEHIND: Duration = Duration::secs(2);
const LOG_PAUSE: Duration = Duration::secs(5);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CatchUp {
    /// How many entries the follower lacks. `None` until it has said what it has.
    pub entries: Option<u64>,
    pub snapshot: Option<SnapshotBytes>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SnapshotBytes {
    pub arrived: u64,
    pub total: u64,
}

impl CatchUp {
    pub fn text(self, node: NodeId) -> String {
        let snapshot = self.snapshot.map(|bytes| {
            let arrived = size(bytes.arrived);
            let total = size(bytes.total);
            format!("has received {arrived} of a {total} snapshot")
        });
        let entries = self.entries.map(|count| match count {
            1 => "is 1 entry behind".into(),
            _ => format!("is {count} entries behind"),
        });
        let both = Vec::from_iter(snapshot.into_iter().chain(entries));
        format!("{node} is catching up: it {}", both.join(", and "))
    }
}

#[derive(Default)]
pub struct CatchUps {
    /// The commit index at recent moments, oldest first. Only the first can be older than
    /// [`BEHIND`].
    commits: VecDeque<(Instant, Index)>,
    /// The progress of each follower that is catching up.
    pub current: BTreeMap<u32, CatchUp>,
    logged: BTreeMap<NodeId, Logged>,
}

struct Logged {
    at: Instant,
    /// The follower's last entry, and its part of the snapshot.
    had: (Option<Index>, Option<SnapshotBytes>),
}

impl CatchUps {
    /// Updates `current`, and logs the progress.
    pub fn follow(&mut self, now: Instant, metrics: &Metrics) {
        let is_old = |(at, _): &&(Instant, Index)| now.since(*at) >= BEHIND;
        self.commits.push_back((now, metrics.commit));
        while self.commits.get(1).filter(is_old).is_some() {
            self.commits.pop_front();
        }
        // The commit index of `BEHIND` ago, which every follower should have reached.
        let due = self.commits.front().filter(is_old).map(|(_, index)| *index);
        self.current.clear();
        let is_follower = |node: &NodeId| {
            metrics
                .followers
                .iter()
                .any(|follower| follower.node == *node)
        };
        self.logged.retain(|node, _| is_follower(node));
        // A silent follower gets an alert instead.
        for follower in metrics
            .followers
            .iter()
            .filter(|follower| follower.silence < BEHIND)
        {
            let is_behind = follower.matched.is_some_and(|matched| Some(matched) < due);
            if is_behind || follower.sending.is_some() {
                self.note(now, follower);
            } else if follower.matched.is_some() && self.logged.remove(&follower.node).is_some() {
                info!(peer = %follower.node, event = "follower-caught-up", "follower caught up");
            }
        }
    }

    fn note(&mut self, now: Instant, follower: &FollowerMetrics) {
        let node = follower.node;
        let entries = follower.lag;
        let snapshot = follower.sending.map(|sent| SnapshotBytes {
            arrived: sent.bytes,
            total: sent.total,
        });
        let catch_up = CatchUp { entries, snapshot };
        let had = (follower.matched, snapshot);
        self.current.insert(node.0, catch_up);
        let is_due = |logged: &Logged| logged.had != had && now.since(logged.at) >= LOG_PAUSE;
        if self.logged.get(&node).is_none_or(is_due) {
            info!(
                peer = %node, lag = entries,
                snapshot_received = snapshot.map(|progress| progress.arrived),
                snapshot_bytes = snapshot.map(|progress| progress.total),
                event = "follower-catching-up",
                "follower catching up"
            );
            self.logged.insert(node, Logged { at: now, had });
        }
    }
}
