//! An endurance run: days on one cluster with a steady workload and a flaky network.

use super::IDLE_WITHIN;
use super::{FaultKind, RunMode};
use crate::scenario::{Action, Expect, ReadPath, Scenario, TimedAction, Workload};
use flotilla_types::{Duration, Instant, Rng};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endurance {
    /// The source of all randomness.
    pub seed: u64,
    pub nodes: u32,
    /// The length of the run, including the quiet time at the end.
    pub duration: Duration,
    /// Operations per second of each of the four clients.
    pub rate: u64,
    /// The mean time between faults.
    pub between_faults: Duration,
    /// The mean time between the random requests beside the workload, which cover every operation.
    pub between_requests: Duration,
}

/// How many messages in a million are lost, and how many are duplicated.
const LOSS_PPM: u32 = 5_000;
const KEYS: u64 = 64;
/// The read path of each client.
const PATHS: [ReadPath; 4] = [
    ReadPath::Lease,
    ReadPath::Quorum,
    ReadPath::Log,
    ReadPath::Lease,
];

/// Returns the faults of a flaky network, except paused clients, which wait too long for their
/// sessions to expire.
pub(super) fn fault_kinds() -> Vec<FaultKind> {
    let kinds = RunMode::FlakyNetwork.row().faults.iter().copied();
    kinds
        .filter(|kind| *kind != FaultKind::PauseClient)
        .collect()
}

impl Endurance {
    /// Returns when the faults end and the cluster must become idle.
    pub(super) fn ends(&self) -> Instant {
        Instant(
            self.duration
                .as_micros()
                .saturating_sub(IDLE_WITHIN.as_micros()),
        )
    }

    pub(super) fn scenario(&self, rng: &mut Rng) -> Scenario {
        let mut scenario = Scenario::new("endurance", self.seed, self.nodes);
        scenario.end = Instant(self.duration.as_micros());
        scenario.expect = Expect {
            leader: true,
            equal: true,
            ..Expect::default()
        };

        scenario.network.loss_ppm = LOSS_PPM;
        scenario.network.duplication_ppm = LOSS_PPM;
        scenario.clients.count = PATHS.len() as u32;
        scenario.clients.window = 2;
        // In a run of days, a minute without requests is not rare, so sessions must last longer.
        scenario.server.cache.session_timeout = Duration::secs(600);

        let workloads = PATHS.iter().zip(1..).map(|(path, id)| Workload {
            client: Some(flotilla_replica::ClientId(id)),
            path: *path,
            reads_percent: rng.between(40, 80),
            ttl: (id == 1).then(|| Duration::secs(30)),
            prefix: "k".into(),
            value_least: 8,
            value_most: 200,
            ..Workload::new(self.rate, KEYS)
        });
        scenario.actions = workloads
            .map(|workload| TimedAction {
                at: Instant(200_000),
                action: Action::Workload(workload),
            })
            .collect();
        scenario
    }
}
