//! The core in WebAssembly, with the assertions and overflow checks that the published build lacks:
//! `usize` has only 32 bits here. `www/e2e/fingerprints.spec.ts` runs every scenario in the
//! published build.

#![cfg(target_arch = "wasm32")]

use flotilla_core::check::failure_search::CheckedRun;
use flotilla_core::check::internal::failure_search::Verdict;
use flotilla_core::sim::RunMode;
use flotilla_core::sim::internal::Scenario;
use flotilla_core::types::Mutants;
use flotilla_web::Playground;
use wasm_bindgen_test::wasm_bindgen_test;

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

#[wasm_bindgen_test]
fn random_runs_pass_in_every_mode() {
    for &mode in RunMode::ALL {
        for seed in 0..4 {
            let verdict = CheckedRun::in_mode(mode, seed, Mutants::default()).run_to_end();
            assert_eq!(verdict, Verdict::Passed, "{} {seed}", mode.name());
        }
    }
}
