//! The core in WebAssembly, with the assertions and overflow checks that the published build lacks:
//! `usize` has only 32 bits here. `www/e2e/fingerprints.spec.ts` runs every scenario in the
//! published build.

#![cfg(target_arch = "wasm32")]

use flotilla_core::check::failure_search::{CheckedRun, Verdict};
use flotilla_core::sim::{RunMode, Scenario};
use flotilla_core::types::Mutants;
use flotilla_tests::{FILES, Run};
use flotilla_web::Playground;
use wasm_bindgen_test::wasm_bindgen_test;

/// Runs a file of `tests/scenarios`, and asserts that it meets its expectations, violates no
/// invariant and has its native fingerprint. Returns its record, in the format of `tests/golden`.
fn run_scenario(id: &str) -> String {
    let file = FILES.iter().find(|file| file.id == id).expect("a scenario");
    let run = Run::of(file.scenario(), |_| {});
    assert_eq!(run.failures, [""; 0]);
    assert_eq!(Some(&*run.fingerprint), file.fingerprint());
    run.record
}

/// Asserts that the record contains these strings, in this order.
#[track_caller]
fn assert_in_order(record: &str, expected: &[&str]) {
    let mut rest = record;
    for part in expected {
        let Some((_, after)) = rest.split_once(part) else {
            panic!("{part:?} is missing or out of order in:\n{record}");
        };
        rest = after;
    }
}

#[wasm_bindgen_test]
fn a_write_is_replicated_to_every_server() {
    let record = run_scenario("story-write");
    assert_in_order(&record, &["equal=true", "color:blue"]);
}

#[wasm_bindgen_test]
fn concurrent_writes_leave_identical_caches() {
    let record = run_scenario("concurrent-writes");
    assert_in_order(&record, &["answered=true", "equal=true", "keys=121"]);
}

#[wasm_bindgen_test]
fn a_leader_crash_loses_no_acknowledged_write() {
    let record = run_scenario("leader-crash");
    assert_in_order(
        &record,
        &["n1 leader", "n1 crashed", "leader term=", "reads-found=60"],
    );
}

#[wasm_bindgen_test]
fn a_follower_catches_up_from_the_log() {
    let record = run_scenario("follower-recovery");
    assert_in_order(&record, &["n3 restarted", "equal=true", "keys=50"]);
    assert!(!record.contains("snapshot-installed"), "{record}");
}

#[wasm_bindgen_test]
fn a_follower_catches_up_from_a_snapshot() {
    let record = run_scenario("behind-a-compacted-log");
    assert_in_order(
        &record,
        &[
            "n2 restarted",
            "n2 snapshot-installed",
            "equal=true",
            "keys=100",
        ],
    );
}

#[wasm_bindgen_test]
fn snapshot_reconciliation_rejects_another_clusters_data() {
    let record = run_scenario("story-reconcile");
    assert_in_order(
        &record,
        &[
            "n3 other-cluster",
            "vote-restored",
            "equal=true",
            "keys=3",
            "color:blue",
        ],
    );
}

#[wasm_bindgen_test]
fn a_run_with_many_faults_has_the_same_history_as_in_native_code() {
    let text = include_str!("../scenarios/rough-weather.toml");
    let end = Scenario::parse(text).expect("a scenario").end;
    let mut run = Playground::new(text).unwrap_or_else(|_| panic!("a scenario"));
    assert!(run.run_until(end.0 as f64, u32::MAX));
    let mut recorded = include_str!("../fingerprints.txt").lines();
    let recorded = recorded.find_map(|line| line.strip_prefix("rough-weather "));
    assert_eq!(Some(&*run.fingerprint()), recorded);
}

/// Runs every third mode, beginning with the mode `first`. `cargo xtask test` draws one third.
fn assert_random_runs_pass(first: usize) {
    for (&mode, seed) in RunMode::ALL.iter().zip(0..).skip(first).step_by(3) {
        let verdict = CheckedRun::new(mode, seed, Mutants::default()).finish();
        assert_eq!(verdict, Verdict::Passed, "{} {seed}", mode.name());
    }
}

#[wasm_bindgen_test]
fn random_runs_pass_in_third_1() {
    assert_random_runs_pass(0);
}

#[wasm_bindgen_test]
fn random_runs_pass_in_third_2() {
    assert_random_runs_pass(1);
}

#[wasm_bindgen_test]
fn random_runs_pass_in_third_3() {
    assert_random_runs_pass(2);
}
