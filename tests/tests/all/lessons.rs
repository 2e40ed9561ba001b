//! The scenarios of the page's lessons can be read, elect a leader, and pass all checks without any
//! action.

use flotilla_core::sim::Scenario;
use flotilla_core::types::Instant;
use flotilla_tests::Run;

/// How long each scenario runs at most.
const MAX_TIME: Instant = Instant(10_000_000);

#[test]
fn every_scenario_of_a_lesson_passes_all_checks() {
    let folder = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../www/src/state/lessons/scenarios"
    );
    let files = std::fs::read_dir(folder).expect("the folder is part of the repository");

    let mut stages = 0;
    for file in files {
        let path = file.expect("readable").path();
        let name = path.display();
        let text = std::fs::read_to_string(&path).expect("readable");
        let mut scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        scenario.end = scenario.end.min(MAX_TIME);
        scenario.actions.retain(|timed| timed.at < MAX_TIME);

        let mut elected = false;
        let run = Run::of(scenario, |explanation| {
            elected |= explanation.kind == "leader"
        });

        assert!(elected, "{name}: {}", run.record);
        assert!(run.failures.is_empty(), "{name}: {:?}", run.failures);
        stages += 1;
    }
    assert!(stages > 0, "{folder} contains no scenario");
}
