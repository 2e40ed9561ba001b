//! The scenario files in `tests/released` still do what they expect. `golden.rs` opens the links.

use flotilla_core::sim::{Expect, Scenario};
use flotilla_tests::Run;
use std::fs;

#[test]
fn every_scenario_does_what_it_expects() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/released/0.1.0/scenarios");
    for name in [
        "disks",
        "faults",
        "known-bugs",
        "requests",
        "saved-from-the-page",
        "settings",
    ] {
        let text = fs::read_to_string(format!("{folder}/{name}.toml"));
        let scenario = Scenario::parse(&text.expect("it is part of the repository"));
        let scenario = scenario.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_ne!(scenario.expect, Expect::default(), "{name} expects nothing");
        let run = Run::of(scenario, |_| {});
        assert!(run.failures.is_empty(), "{name}: {:#?}", run.failures);
    }
}
