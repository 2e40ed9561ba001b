//! A visitor can play on after an injected bug or a custom rule has broken an invariant, and the
//! core never panics. `FLOTILLA_PLAY_ON_SEEDS` sets the number of random runs for each of them.

use super::visitor::play_on;
use super::{alone, stored};
use crate::pool;
use anyhow::{Context, Result};
use flotilla_core::check::Checker;
use flotilla_core::sim::{Observer, Scenario, World};
use flotilla_core::types::{Duration, HEADER, InjectedBug, Instant, Rng};
use flotilla_core::view::explain;
use std::collections::BTreeSet;
use std::env;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;

/// The most steps after the failure. A wrong rule can make servers exchange messages without end.
const MAX_STEPS: u64 = 6_000;

const WRONG_RULES: [&str; 6] = [
    "vote = 'true'",
    "vote = 'candidate_term >= my_term and candidate_last_index >= my_last_index'",
    "append = 'true'",
    "append = 'leader_term >= my_term and prev_index <= my_last_index'",
    "commit = 'true'",
    "vote = 'true'\nappend = 'true'\ncommit = 'copies >= 1'",
];

fn seeds(usual: u64) -> Result<std::ops::Range<u64>> {
    let count = env::var("FLOTILLA_PLAY_ON_SEEDS").map_or(Ok(usual), |text| text.parse());
    Ok(0..count.context("FLOTILLA_PLAY_ON_SEEDS must be an integer")?)
}

/// Runs a scenario with the playground's invariants and captions. Returns the kinds of the events
/// from `since` on, and the names of the invariants that failed. A panic prints the scenario.
fn play(scenario: &Scenario, since: Instant) -> BTreeSet<String> {
    panic::catch_unwind(AssertUnwindSafe(|| observe(scenario, since)))
        .unwrap_or_else(|_| panic!("the core panicked in this run:\n{}", scenario.to_toml()))
}

/// Like `play`, but does not catch a panic.
fn observe(scenario: &Scenario, since: Instant) -> BTreeSet<String> {
    let mut world = World::new(Arc::new(scenario.clone()));
    let mut checker = Checker::default();
    let mut seen = BTreeSet::new();
    let mut steps = 0;

    while steps < MAX_STEPS
        && world.next_time().is_some_and(|next| next <= scenario.end)
        && let Some(step) = world.step()
    {
        checker.observe(&world, &step);
        if step.time >= since {
            steps += 1;
            let replicas = world.nodes().iter().filter_map(|node| node.replica());
            replicas.for_each(|replica| replica.check_invariants());
            seen.extend(
                step.events
                    .iter()
                    .map(|event| explain(event).kind.to_string()),
            );
        }
    }

    seen.extend(
        checker
            .violations()
            .iter()
            .map(|failed| failed.check.name().to_string()),
    );
    seen
}

/// Asserts that the runs had what makes the aftermath of a failure difficult.
fn assert_covered(seen: &BTreeSet<String>) {
    for kind in [
        "snapshot-installed",
        "truncated",
        "started",
        "Leader Completeness",
    ] {
        assert!(seen.contains(kind), "{kind} is not among {seen:?}");
    }
}

#[test]
fn a_run_goes_on_after_the_failure_of_every_injected_bug() -> Result<()> {
    let mut seen = BTreeSet::new();
    for &bug in InjectedBug::ALL {
        let (outcome, failed) = pool::finish(stored(bug)?.run.start(alone(bug)?));
        assert!(outcome.problem.is_some(), "{} is not caught", bug.name());

        for seed in seeds(1)? {
            let mut rng = Rng::new(seed << 8 | bug as u64);
            let mut scenario = failed.clone();
            play_on(
                &mut scenario,
                outcome.simulated,
                Duration::secs(3),
                &mut rng,
            );
            seen.extend(play(&scenario, outcome.simulated));
        }
    }
    assert_covered(&seen);
    Ok(())
}

#[test]
fn a_run_goes_on_with_wrong_rules_and_with_several_bugs_at_once() -> Result<()> {
    let mut seen = BTreeSet::new();
    for seed in seeds(6)? {
        for (rules, number) in WRONG_RULES.into_iter().zip(0..) {
            // Half of the runs have only the rules, because a bug turns further safeguards off.
            let mut rng = Rng::new(seed << 8 | number);
            let mut bugs = Vec::new();
            for bug in InjectedBug::ALL {
                if seed % 2 == 1 && rng.below(4) == 0 {
                    bugs.push(bug.name());
                }
            }

            let mut scenario = Scenario::parse(&format!(
                "{HEADER}\nname = 'x'\nend = '1s'\nseed = {seed}\nnodes = 3\nmutants = {bugs:?}\n\
                 [raft]\nas_in_paper = true\ntrailing_entries = 0\n[rules]\n{rules}"
            ))?;
            play_on(&mut scenario, Instant::ZERO, Duration::secs(5), &mut rng);
            seen.extend(play(&scenario, Instant::ZERO));
        }
    }
    assert_covered(&seen);
    Ok(())
}

/// In each run, n3 wins an election without committed entries.
#[test]
fn a_server_stops_or_discards_a_snapshot_that_contradicts_the_log() -> Result<()> {
    let replaces_entry_of_snapshot = r#"
        logs = "1 / 1 / 1"
        actions = [
          { at = "50ms", do = "isolate", node = 3 },
          { at = "100ms", do = "time_out", node = 1 },
          { at = "500ms", do = "take_snapshot", node = 2 },
          { at = "700ms", do = "crash", node = 1 },
          { at = "800ms", do = "heal" },
          { at = "900ms", do = "time_out", node = 3 },
          { at = "1s", do = "time_out", node = 3 },
        ]"#;
    let replaces_entries_while_snapshot_is_stored = r#"
        logs = "1 1 1 1 1 1 / 1 1 1 1 1 1 / 1 1"
        actions = [
          { at = "50ms", do = "isolate", node = 3 },
          { at = "100ms", do = "time_out", node = 1 },
          { at = "400ms", do = "hang_disk_part", node = 2, part = "snapshot" },
          { at = "500ms", do = "take_snapshot", node = 2 },
          { at = "700ms", do = "crash", node = 1 },
          { at = "800ms", do = "heal" },
          { at = "900ms", do = "time_out", node = 3 },
          { at = "1s", do = "time_out", node = 3 },
          { at = "1500ms", do = "resume_disk", node = 2 },
        ]"#;
    let is_elected_while_snapshot_is_stored = r#"
        logs = "1 2 / 1 2 / 1 1 1 1 1 1 1 1 down"
        actions = [
          { at = "100ms", do = "time_out", node = 1 },
          { at = "400ms", do = "take_snapshot", node = 1 },
          { at = "600ms", do = "restart", node = 3 },
          { at = "600ms", do = "hang_disk_part", node = 3, part = "snapshot" },
          { at = "1500ms", do = "crash", node = 1 },
          { at = "1600ms", do = "time_out", node = 3 },
          { at = "1630ms", do = "isolate", node = 3 },
          { at = "2s", do = "resume_disk", node = 3 },
        ]"#;

    for (run, outcome) in [
        (replaces_entry_of_snapshot, "committed-conflict"),
        (
            replaces_entries_while_snapshot_is_stored,
            "snapshot-discarded",
        ),
        (is_elected_while_snapshot_is_stored, "snapshot-discarded"),
    ] {
        let scenario = Scenario::parse(&format!(
            "{HEADER}\nname = 'x'\nend = '4s'\nmutants = ['votes-without-log-check']\n{run}\n\
             [raft]\ntrailing_entries = 0\n[network]\nlatency = '10ms'\n[disk]\nsync_latency = '2ms'"
        ))?;
        let seen = play(&scenario, Instant::ZERO);
        assert!(seen.contains("Leader Completeness"), "{run}: {seen:?}");
        assert!(seen.contains(outcome), "{run}: {seen:?}");
    }
    Ok(())
}
