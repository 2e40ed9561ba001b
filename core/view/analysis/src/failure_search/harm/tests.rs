use super::prepared::{self, WRITTEN};
use super::{check_to_end, harm, prepared_harm};
use flotilla_sim::Scenario;
use flotilla_types::{InjectedBug, Mutants};

/// Returns the first harm of a scenario, after asserting that no check fails without its bug.
fn harm_of_bug(mut scenario: Scenario) -> Option<&'static str> {
    let harm = harm(&scenario).map(|failure| failure.name());
    scenario.mutants = Mutants::default();
    let sound = check_to_end(&scenario);
    assert_eq!(sound.violations().front(), None, "{}", scenario.name);
    harm
}

#[test]
fn a_prepared_run_shows_what_its_bug_breaks() {
    let mut shown = String::new();
    for &bug in InjectedBug::ALL {
        let Some(scenario) = prepared::scenario(bug) else {
            continue;
        };
        assert_eq!(Vec::from_iter(scenario.mutants.bugs()), [bug]);

        let found = prepared_harm(bug.name()).expect("it does harm").found;
        assert_eq!(harm_of_bug(scenario), Some(&*found.check));
        shown += &format!("{}: {}\n", bug.name(), found.description);
    }

    // The descriptions in `prepared.rs` name the same servers and entries.
    expect_test::expect_file!["prepared.txt"].assert_eq(&shown);
}

#[test]
fn a_run_that_was_written_for_a_bug_does_its_harm_with_any_seed() {
    // The seed decides when a message is in flight, so a run that names one needs its own seed.
    let names_no_message = |(_, text): &(InjectedBug, &str)| !text.contains("message =");
    for (bug, text) in WRITTEN.into_iter().filter(names_no_message) {
        let scenario = Scenario::parse(text).expect("it can be read");
        let check = harm(&scenario).map(|failure| failure.name());
        for seed in 0..20 {
            let reseeded = Scenario {
                seed,
                ..scenario.clone()
            };
            assert_eq!(harm_of_bug(reseeded), check, "{bug:?} {seed}");
        }
    }
}
