//! A run that was saved as a test in the page passes here too.

use flotilla_core::sim::{Expect, Scenario};
use flotilla_core::types::Instant;
use flotilla_core::view::Session;
use flotilla_tests::{FILES, File, Run};

fn file(id: &str) -> &'static File {
    let mut files = FILES.iter();
    files.find(|file| file.id == id).expect("it is there")
}

/// Saves a correct run and one with an injected bug as tests, and runs the saved files.
#[test]
fn a_run_saved_as_a_test_passes_and_has_the_same_history() {
    for id in ["leader-crash", "another-life-believed"] {
        let file = file(id);
        let mut scenario = file.scenario();
        let end = scenario.end;
        scenario.expect = Expect::default();
        let saved = Session::new(scenario).as_test();
        let saved = saved.unwrap_or_else(|error| panic!("{id}: {error}"));
        assert!(saved.fails.is_empty(), "{id}: {:?}", saved.fails);
        let scenario = Scenario::parse(&saved.toml).expect("what is written can be read");
        assert_eq!(scenario.end, end, "{id}");
        assert_ne!(scenario.expect, Expect::default(), "{id}");
        let run = Run::of(scenario, |_| {});
        assert!(run.failures.is_empty(), "{id}: {:?}", run.failures);
        assert_eq!(Some(&*run.fingerprint), file.fingerprint(), "{id}");
    }
}

/// The saved file doesn't depend on the moment shown, until the end of the scenario.
#[test]
fn saving_gives_the_same_file_at_every_moment() {
    let mut session = Session::new(file("leader-crash").scenario());
    let first = session.as_test().expect("short").toml;
    session.run_until(Instant(3_000_000), u64::MAX);
    assert_eq!(session.as_test().expect("short").toml, first);
    session.run_until(Instant(9_000_000), u64::MAX);
    let later = session.as_test().expect("short").toml;
    assert!(later.contains("end = \"9s\""), "{later}");
}
