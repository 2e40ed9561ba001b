//! Saves a run as a test: the same scenario, which expects what is true at its end.

use flotilla_check::Checker;
use flotilla_frame::model::SavedTest;
use flotilla_sim::{Observer, Origin, Scenario, ScenarioFile, World, observed_expectations};
use flotilla_types::{ConfigError, Instant};
use std::sync::Arc;

/// The step limit of a saved test, which keeps it quick to run.
const MAX_STEPS: u64 = 200_000;

/// Turns a scenario into a test. The test runs at least until `shown`. With an injected bug, it
/// expects the invariants that fail to fail. Without one, a failed invariant is a bug of Flotilla,
/// and the test fails until it is fixed.
///
/// # Errors
/// The end is too far away for a test.
pub(crate) fn as_test(scenario: &Scenario, shown: Instant) -> Result<SavedTest, ConfigError> {
    let mut scenario = with_current_origin(scenario);
    let last = scenario
        .actions
        .last()
        .map_or(Instant::ZERO, |timed| timed.at);
    scenario.end = scenario.end.max(whole_millisecond(shown.max(last)));

    let (world, checker) = run(&scenario)?;
    let broken = checker.failed_check_names();
    scenario.expect = observed_expectations(&world);
    // With an injected bug, the failed invariants are the expected result.
    let has_bugs = scenario.mutants.any();
    if has_bugs {
        scenario.expect.broken.clone_from(&broken);
    }

    let (world, checker) = run(&scenario)?;
    let expectations = flotilla_check::expectations(&world, &checker);
    Ok(SavedTest {
        name: file_name(&scenario.name),
        toml: scenario.to_toml(),
        end: scenario.end.0,
        steps: world.steps(),
        fails: if has_bugs { Vec::new() } else { broken },
        expectations,
    })
}

/// Returns the scenario as one of this release, for a new file whose expectations come from today's
/// run. It keeps its origin if it has values that only its own release accepted.
pub(crate) fn with_current_origin(scenario: &Scenario) -> Scenario {
    let current = Scenario {
        origin: Origin::CURRENT,
        ..scenario.clone()
    };
    if scenario.origin.is_current() || ScenarioFile::parse(&current.to_toml()).is_ok() {
        current
    } else {
        scenario.clone()
    }
}

pub(crate) fn run(scenario: &Scenario) -> Result<(World, Checker), ConfigError> {
    let mut world = World::new(Arc::new(scenario.clone()));
    let mut checker = Checker::default();
    while world.next_time().is_some_and(|next| next <= scenario.end) {
        if world.steps() >= MAX_STEPS {
            let accepted = format!("reached within {MAX_STEPS} steps");
            return Err(ConfigError::new("end", scenario.end, accepted));
        }
        if let Some(step) = world.step() {
            checker.observe(&world, &step);
        }
    }
    Ok((world, checker))
}

/// Rounds up, so that the file has a short number.
fn whole_millisecond(at: Instant) -> Instant {
    Instant(at.0.div_ceil(1_000) * 1_000)
}

fn file_name(name: &str) -> String {
    let lower = name.to_ascii_lowercase();
    let words = lower.split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        "scenario".into()
    } else {
        words.join("-")
    }
}

#[cfg(test)]
mod tests {
    use super::{as_test, file_name};
    use flotilla_sim::{Expect, Scenario};
    use flotilla_types::{Instant, with_header};

    const CRASH: &str = with_header!(
        "name = \"A crash\"\nseed = 3\nend = \"4s\"\nnodes = 3\n\
        actions = [\n\
        { at = \"500ms\", do = \"put\", client = 1, key = \"a\", value = \"1\" },\n\
        { at = \"1s\", do = \"get\", client = 1, key = \"b\" },\n\
        { at = \"2s\", do = \"crash\", node = 1 },\n]\n"
    );

    #[test]
    fn a_saved_test_expects_what_is_true_and_passes() {
        let scenario = Scenario::parse(CRASH).expect("a scenario");
        let saved = as_test(&scenario, Instant::ZERO).expect("short");
        assert_eq!((saved.name.as_str(), saved.end), ("a-crash", 4_000_000));
        let expect = Scenario::parse(&saved.toml).expect("written").expect;
        assert!(expect.leader && expect.answered, "{expect:?}");
        assert!(!expect.equal, "one of the members is down");
        assert_eq!((expect.keys, expect.reads_absent), (Some(1), Some(1)));
        assert_eq!(expect.values.get("a").map(String::as_str), Some("1"));
        assert_eq!(expect.elections, expect.elections_at_most);
        assert!(saved.expectations.len() >= 7, "{:?}", saved.expectations);
        assert!(saved.expectations.iter().all(|expectation| expectation.met));
    }

    #[test]
    fn a_saved_test_drops_old_expectations_that_are_wrong() {
        let mut scenario = Scenario::parse(CRASH).expect("a scenario");
        scenario.expect = Expect {
            keys: Some(7),
            ..Expect::default()
        };
        let saved = as_test(&scenario, Instant::ZERO).expect("short");
        assert!(saved.toml.contains("\nkeys = 1\n"), "{}", saved.toml);
    }

    #[test]
    fn a_saved_test_runs_until_the_moment_shown() {
        let scenario = Scenario::parse(CRASH).expect("a scenario");
        let saved = as_test(&scenario, Instant(5_000_001)).expect("short");
        assert!(saved.toml.contains("end = \"5001ms\""), "{}", saved.toml);
    }

    #[test]
    fn file_names_have_only_letters_digits_and_dashes() {
        assert_eq!(file_name("Two disks, one log!"), "two-disks-one-log");
        assert_eq!(file_name("¿?"), "scenario");
    }
}
