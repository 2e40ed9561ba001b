//! A session supplies the subject of a comparison, and opens its runs.

use crate::{Experiment, Session, SettingChange};
use flotilla_types::HEADER;

// Indexes into `RunOutcome::measured`.
const LONGEST_WAIT: usize = 0;
const ELECTIONS: usize = 2;

const LOAD: &str = "{ at = '400ms', do = 'workload', rate = 20, keys = 5, reads_percent = 0 }";
const FAULTS: &str =
    "{ at = '900ms', do = 'crash', node = 1 }, { at = '2500ms', do = 'restart', node = 1 }";

/// Returns a scenario file with a steady load. With this seed, n1 is the first leader.
fn file(faults: &str) -> String {
    format!("{HEADER}\nname = 'x'\nseed = 11\nend = '2s'\nnodes = 3\nactions = [{LOAD}, {faults}]")
}

fn experiment(session: &Session, changes: &[SettingChange]) -> Experiment {
    let subject = session.compare_subject(0).expect("no exercise");
    Experiment::new(&subject.encoded, changes).expect("possible")
}

#[test]
fn a_dot_opens_the_run_that_was_measured() {
    let mut session = Session::parse(&file(FAULTS)).expect("a scenario");
    let longer = SettingChange {
        path: "raft.election_timeout".into(),
        value: "500".into(),
    };
    let experiment = experiment(&session, &[longer]);
    let longest = experiment.run(1, 7).measured[LONGEST_WAIT].expect("it has commands");

    let opened = session.open_compared_run(&experiment.encoded_run(1, 7), "B, seed 7");
    assert_eq!(opened.as_deref(), Ok("Original"));
    let end = session.timeline().world().scenario().end;
    session.run_until(end, u64::MAX);
    let slowest = session.summary().bars.iter().map(|bar| bar.slowest).max();
    assert_eq!(slowest, Some(longest.value));
}

#[test]
fn a_branch_with_other_actions_can_be_b() {
    let mut session = Session::parse(&file(FAULTS)).expect("a scenario");
    session
        .open_as_branch(&file(""), "Edited")
        .expect("a scenario");
    let changes = session
        .changes_to_branch(session.branches()[0].id)
        .expect("it is kept");

    let experiment = experiment(&session, &changes);
    assert!(experiment.setup().sides[1].starts_with("\"Original\""));
    let elections = |side| {
        experiment.run(side, 1).measured[ELECTIONS]
            .expect("measured")
            .value
    };
    assert_eq!([0, 1].map(elections), [0, 1]);
}
