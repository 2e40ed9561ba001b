//! The clusters that are explored. Those that lose disks are in `lost_disks.rs`.

use super::cluster::{Budget, Cluster};
use super::digest::Clocks;
use super::prologue;
use super::rules::CoverageMark;
use super::server::Disks;
use flotilla_core::raft::{self, MembershipChange};
use flotilla_core::replica::{Config, LogTimeConfig};
use flotilla_core::types::{Duration, Instant, Level, NodeId, Term};
use stateright::{Checker, HasDiscoveries, Model};
use std::io::Write;
use std::sync::Arc;

/// Raft as in the paper: three servers, disks without delay, separate clocks.
pub fn paper(name: &'static str) -> Cluster {
    let raft = raft::Config {
        pre_vote: false,
        check_quorum: false,
        trailing_entries: 0,
        ..raft::Config::default()
    };

    Cluster {
        name,
        config: Arc::new(Config {
            raft,
            level: Level::NEWEST,
            // No key expires here, and different timestamps would make different states.
            log_time: LogTimeConfig {
                resolution: Duration::secs(86_400),
                ..LogTimeConfig::default()
            },
            ..Config::default()
        }),
        nodes: 3,
        voters: vec![NodeId(1), NodeId(2), NodeId(3)],
        clocks: Clocks::Own,
        disks: Disks::AtOnce,
        last_term: Term(2),
        end: Instant::ZERO,
        budget: Budget::default(),
        change: MembershipChange::default(),
        prologue: prologue::nothing,
        marks: &[],
        steps: Arc::default(),
    }
}

/// Like `paper`, but with the settings of real servers, except for the precision of timestamps,
/// and the check after a start: the model delivers no statuses, and lets no two seconds pass.
fn real(name: &'static str) -> Cluster {
    with(paper(name), |config| {
        *config = Config {
            log_time: config.log_time.clone(),
            ..Config::for_servers()
        };
        config.raft.start_check = false;
    })
}

/// Explores all states, prints the figures, and fails with the shortest path to a broken rule.
pub fn explore(cluster: Cluster) {
    let name = cluster.name;
    let began = std::time::Instant::now();
    let checker = cluster.clone().checker();
    let checker = checker.finish_when(HasDiscoveries::AnyFailures);
    let checker = checker.spawn_bfs().join();

    let mut lines = vec![format!(
        "{name}: {} states, {} steps, depth {}, {:.1} s",
        checker.unique_state_count(),
        checker.state_count(),
        checker.max_depth(),
        began.elapsed().as_secs_f64(),
    )];

    let mut failures = Vec::new();
    let found = checker.discoveries();
    for property in cluster.properties() {
        let path = found.get(property.name);
        let failure = match (property.expectation.discovery_is_failure(), path) {
            (true, Some(_)) => format!("broken: {}", property.name),
            (false, None) => format!("never happens: {}", property.name),
            (true, None) => continue,
            (false, Some(path)) => {
                let steps = path.clone().into_actions().len();
                lines.push(format!("  after {steps} steps: {}", property.name));
                continue;
            }
        };
        failures.push(failure);
        let path = path.map(|path| path.clone().into_actions());
        failures.extend(
            path.iter()
                .flatten()
                .map(|action| format!("    {action:?}")),
        );
    }

    // Not captured: the figures belong to the result of this test.
    let _ = writeln!(std::io::stderr(), "{}", lines.join("\n"));
    assert!(failures.is_empty(), "{name}:\n{}", failures.join("\n"));
}

fn with(mut cluster: Cluster, change: impl FnOnce(&mut Config)) -> Cluster {
    change(Arc::make_mut(&mut cluster.config));
    cluster
}

#[test]
fn one_election() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            proposals: 1,
            duplicates: 1,
            crashes: 1,
            ..Budget::default()
        },
        last_term: Term(1),
        marks: &[
            CoverageMark::LeaderElected,
            CoverageMark::EntryCommitted,
            CoverageMark::ClientAnswered,
        ],
        ..paper("one election")
    });
}

#[test]
fn two_elections() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            crashes: 1,
            ..Budget::default()
        },
        marks: &[CoverageMark::LeaderElected],
        ..paper("two elections")
    });
}

#[test]
fn pre_vote() {
    explore(with(
        Cluster {
            budget: Budget {
                elections: 2,
                ..Budget::default()
            },
            marks: &[CoverageMark::LeaderElected],
            ..paper("pre-vote")
        },
        |config| config.raft.pre_vote = true,
    ));
}

#[test]
fn slow_disks() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            crashes: 1,
            ..Budget::default()
        },
        disks: Disks::Later,
        last_term: Term(1),
        marks: &[CoverageMark::LeaderElected, CoverageMark::WriteLost],
        ..paper("slow disks")
    });
}

#[test]
fn real_settings() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            proposals: 1,
            ..Budget::default()
        },
        prologue: prologue::led,
        marks: &[
            CoverageMark::TieBroken,
            CoverageMark::LeaderElected,
            CoverageMark::ClientAnswered,
        ],
        ..real("real settings")
    });
}

#[test]
fn heartbeats_during_a_write() {
    explore(Cluster {
        budget: Budget {
            heartbeats: 1,
            proposals: 1,
            crashes: 1,
            ..Budget::default()
        },
        disks: Disks::Later,
        prologue: prologue::led,
        marks: &[
            CoverageMark::AnsweredWhileStoring,
            CoverageMark::WriteLost,
            CoverageMark::ClientAnswered,
        ],
        ..paper("heartbeats during a write")
    });
}

#[test]
fn rivals() {
    explore(with(
        Cluster {
            budget: Budget {
                elections: 2,
                ..Budget::default()
            },
            last_term: Term(4),
            prologue: prologue::rivals,
            marks: &[
                CoverageMark::LeaderElected,
                CoverageMark::LeaderDeposed,
                CoverageMark::TailTruncated,
                CoverageMark::OldTermWithheld,
            ],
            ..paper("rivals")
        },
        |config| config.raft.append_entries = 1,
    ));
}

#[test]
fn snapshots() {
    explore(Cluster {
        budget: Budget {
            heartbeats: 1,
            crashes: 1,
            ..Budget::default()
        },
        prologue: prologue::third_lags,
        marks: &[CoverageMark::SnapshotInstalled, CoverageMark::LogReplaced],
        ..paper("snapshots")
    });
}

#[test]
fn one_voter_becomes_two() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            heartbeats: 1,
            crashes: 1,
            changes: 1,
            ..Budget::default()
        },
        nodes: 2,
        voters: vec![NodeId(1)],
        change: MembershipChange {
            voters: vec![NodeId(1), NodeId(2)],
            learners: vec![],
        },
        prologue: prologue::led,
        marks: &[CoverageMark::LearnerPromoted, CoverageMark::ChangeCommitted],
        ..paper("one voter becomes two")
    });
}

#[test]
fn a_voter_is_replaced() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            crashes: 1,
            changes: 1,
            ..Budget::default()
        },
        voters: vec![NodeId(1), NodeId(2)],
        change: MembershipChange {
            voters: vec![NodeId(1), NodeId(3)],
            learners: vec![],
        },
        prologue: prologue::led,
        marks: &[CoverageMark::LearnerPromoted, CoverageMark::ChangeCommitted],
        ..paper("a voter is replaced")
    });
}

#[test]
fn leases() {
    explore(with(
        Cluster {
            budget: Budget {
                elections: 1,
                reads: 1,
                ..Budget::default()
            },
            clocks: Clocks::Shared,
            end: Instant(200_000),
            prologue: prologue::confirmed_soon,
            marks: &[
                CoverageMark::LeaseReadServed,
                CoverageMark::LeaseRefused,
                CoverageMark::QuorumReadServed,
                CoverageMark::LeaderElected,
            ],
            ..paper("leases")
        },
        |config| {
            config.raft.check_quorum = true;
            config.raft.clock_drift_ppm = 0;
            config.raft.clock_jump_bound = Duration::ZERO;
            config.raft.heartbeat_interval = Duration::millis(100);
            config.raft.election_timeout_min = Duration::millis(100);
            config.raft.election_timeout_max = Duration::millis(100);
        },
    ));
}

#[test]
fn a_leader_hands_over() {
    explore(Cluster {
        budget: Budget {
            crashes: 1,
            duplicates: 1,
            proposals: 1,
            transfers: 1,
            ..Budget::default()
        },
        prologue: prologue::led,
        marks: &[
            CoverageMark::HandedOver,
            CoverageMark::LeaderElected,
            CoverageMark::LeaderDeposed,
        ],
        ..paper("a leader hands over")
    });
}
