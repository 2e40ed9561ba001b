//! The captions of events in a run.

use crate::Session;
use flotilla_types::{Instant, with_header};

#[test]
fn a_round_is_told_once_from_its_entry_to_its_verdict() {
    let text = with_header!(
        "name = 'x'\nend = '70s'\nnodes = 3
        actions = [{ at = '1s', do = 'put', client = 1, key = 'a', value = '1' }]"
    );
    let mut session = Session::parse(text).expect("a scenario");
    session.run_until(Instant(70_000_000), u64::MAX);

    let events = session.frame().events;
    let of_round = events.iter().filter(|event| {
        event.kind.starts_with("comparison-") || event.kind.starts_with("contents-")
    });
    let kinds = Vec::from_iter(of_round.map(|event| event.kind.as_str()));
    assert_eq!(
        kinds,
        [
            "comparison-began",
            "contents-read",
            "contents-read",
            "contents-read",
            "contents-agree"
        ]
    );

    let entries = session.details(1).remove(0).log;
    let compares = entries
        .iter()
        .filter(|entry| entry.text == "compare the contents of all servers");
    assert_eq!(compares.count(), 1);
}

#[test]
fn a_tie_is_explained_by_the_server_that_wins_it() {
    let scenario = with_header!(
        r#"name = "x"
seed = 3
end = "2s"
nodes = 2
raft = { break_ties = true }
actions = [{ at = "1ms", do = "align_timers" }]
"#
    );
    let mut session = Session::parse(scenario).expect("a scenario");
    session.run_until(Instant(2_000_000), u64::MAX);

    let events = session.frame().events;
    let captions = events.iter().map(|event| event.caption.as_str());
    let ties: Vec<_> = captions
        .filter(|caption| caption.contains("lower id"))
        .collect();
    assert_eq!(
        ties,
        ["n1 would not vote for n2: both are asking, and the lower id goes first."]
    );
}

/// The injected bug acts in the step in which the check fails, and an event there says how.
#[test]
fn a_second_vote_in_a_term_is_named_where_it_is_given() {
    let scenario = with_header!(
        "name = \"x\"\nseed = 3\nend = \"2s\"\nnodes = 3\n\
        mutants = [\"votes-twice\"]\n\
        raft = { pre_vote = false }\n\
        actions = [\n\
          { at = \"1ms\", do = \"align_timers\" },\n\
        ]\n"
    );
    let mut session = Session::parse(scenario).expect("a scenario");
    session.run_until(Instant(2_000_000), u64::MAX);

    let frame = session.frame();
    let failed = frame.violations.first().expect("two leaders, or two votes");
    let events = frame
        .events
        .iter()
        .filter(|event| event.step == failed.step);
    let named = events.filter(|event| event.kind == "known-bug");
    let named: Vec<_> = named.map(|event| event.caption.as_str()).collect();
    assert_eq!(
        named,
        ["n3 votes for n1 in term 1, but it has already voted for itself."]
    );
}
