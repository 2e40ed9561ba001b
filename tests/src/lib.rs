//! The scenario files, a runner for them, and the fuzz targets.

use flotilla_core::check::{self, Check, Checker};
use flotilla_core::sim::{Scenario, Timeline, World, observed_expectations};
use flotilla_core::view::{Explanation, Weight, explain, record};
use std::fmt::Write;

pub mod fuzz;
mod image;

macro_rules! files {
    ($($id:literal),* $(,)?) => {
        &[$(File {
            id: $id,
            text: include_str!(concat!("../scenarios/", $id, ".toml")),
        }),*]
    };
}

#[derive(Clone, Copy, Debug)]
pub struct File {
    /// Its name without `.toml`.
    pub id: &'static str,
    pub text: &'static str,
}

/// Every file of `scenarios/`.
pub const FILES: &[File] = files![
    "another-life",
    "another-life-believed",
    "behind-a-compacted-log",
    "both-followers-stale",
    "cache-aside",
    "concurrent-writes",
    "counted-twice",
    "distant-site",
    "exactly-once",
    "expiry",
    "fifty-writes",
    "follower-recovery",
    "four-ways-to-read",
    "full-cache-restarts",
    "growing-and-shrinking",
    "hanging-disk",
    "job-disappears",
    "job-queue",
    "late-transfer",
    "leader-crash",
    "leader-failure-under-load",
    "lease-expiry",
    "log-conflict",
    "log-lost",
    "log-lost-believed",
    "longest-log-wins",
    "lost-lock",
    "majority-forgot",
    "minority-leader",
    "missed-message",
    "model-advises",
    "model-down",
    "model-invents",
    "model-lies",
    "model-not-a-number",
    "model-out-of-range",
    "model-partial",
    "model-repeats",
    "model-silent",
    "model-slow",
    "never-catches-up",
    "old-disk-old-leader",
    "old-volumes",
    "older-disk",
    "one-broken-link",
    "one-old-disk",
    "one-way-partition",
    "own-lock",
    "partial-partition",
    "paused-leader",
    "paused-lock-holder",
    "removing-the-leader",
    "retry-storm",
    "return-with-pre-vote",
    "return-without-pre-vote",
    "rolling-restart",
    "rough-weather",
    "slow-disk-elections",
    "small-messages",
    "snapshot-in-pieces",
    "snapshots-in-turn",
    "story-catch-up",
    "story-conflict",
    "story-crash",
    "story-figure-7",
    "story-figure-8",
    "story-read",
    "story-reconcile",
    "story-write",
    "symmetric-partition",
    "transfer-under-load",
    "two-data-centers",
    "wiped-disk",
];

/// The fingerprints of whole runs: in each line the name of a scenario or link, and 16 digits.
pub const FINGERPRINTS: &str = include_str!("../fingerprints.txt");

impl File {
    #[must_use]
    pub fn scenario(&self) -> Scenario {
        Scenario::parse(self.text).unwrap_or_else(|error| panic!("{}: {error}", self.id))
    }

    #[must_use]
    pub fn fingerprint(&self) -> Option<&'static str> {
        let line = |line: &'static str| line.strip_prefix(self.id)?.strip_prefix(' ');
        FINGERPRINTS.lines().find_map(line)
    }
}

/// A scenario that has run to its end.
pub struct Run {
    /// The key events, one in each line; then the expectations at the end and the failed checks.
    pub record: String,
    pub fingerprint: String,
    /// Unmet expectations and unexpected failed checks.
    pub failures: Vec<String>,
}

/// Lists the unmet expectations and the unexpected failed checks at the end of a run.
#[must_use]
pub fn failures(world: &World, checker: &Checker) -> Vec<String> {
    let unmet = check::expectations(world, checker).into_iter();
    let unmet = unmet.filter(|expectation| !expectation.met);
    let unmet = unmet
        .map(|expectation| format!("expected {}, found {}", expectation.what, expectation.found));
    let broken = check::unexpected(world, checker).into_iter();
    let broken = broken.map(|rule| format!("broken: {}", rule.name()));
    unmet.chain(broken).collect()
}

impl Run {
    /// Runs a scenario and passes each explained event to `watch`.
    #[must_use]
    pub fn of(scenario: Scenario, mut watch: impl FnMut(&Explanation)) -> Run {
        let end = scenario.end;
        let mut text = String::new();
        let mut timeline = Timeline::new(scenario, Checker::default());
        timeline.run_until(end, u64::MAX, &mut |_, step| {
            for event in &step.events {
                let explanation = explain(event);
                if explanation.weight == Weight::Story {
                    let _ = writeln!(text, "{} {}", step.time, record::line(event));
                }
                watch(&explanation);
            }
        });

        let world = timeline.world();
        let checker = timeline.observer();
        let _ = writeln!(
            text,
            "{end} end step={} {}",
            world.steps(),
            record::fields(&observed_expectations(world))
        );
        for rule in Check::ALL {
            let mut seen = checker
                .violations()
                .iter()
                .filter(|seen| seen.check == rule);
            if let Some(first) = seen.next() {
                let rule = record::text(&rule);
                let nodes = record::text(&first.nodes);
                let _ = writeln!(text, "broken {rule} step={} nodes={nodes}", first.step);
            }
        }

        Run {
            record: text,
            fingerprint: format!("{:016x}", world.fingerprint()),
            failures: failures(world, checker),
        }
    }
}
