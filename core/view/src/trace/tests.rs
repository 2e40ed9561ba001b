use super::TraceSession;
use crate::{Look, MessageKind, ReasonKind, Session, Stops, WindowQuery};
use flotilla_types::{Instant, with_header};
use serde_json::{Value, json};

/// Both ann and bob lead term 1. Message 2 is copied, and message 3 is lost.
const TWO_LEADERS: &str = r#"{"raft_trace":1,"nodes":["ann","bob","cy"]}
{"at":0,"node":"ann","do":"start","term":0,"role":"follower","log":[]}
{"at":100,"node":"ann","do":"wake","term":1,"role":"candidate","send":[{"id":2,"to":"bob","kind":"voteRequest"},{"id":3,"to":"cy","body":{"type":"poll"}}]}
{"at":100,"fault":"copy","id":2}
{"at":104,"node":"bob","do":"receive","id":2,"term":1,"send":[{"id":4,"to":"ann"}],"notes":["yes","<b>"]}
{"at":108,"node":"ann","do":"receive","id":4,"role":"leader","log":[[1,"x"],[1,"y"]]}
{"at":110,"fault":"partition","on":["cy"],"for":20}
{"at":120,"fault":"cut","on":["ann","bob"]}
{"at":140,"fault":"heal"}
{"at":150,"node":"bob","do":"receive","id":2,"role":"leader","send":[{"id":5,"to":"cy"}]}
{"at":150,"node":"ann","do":"wake","log":[[1,"x"]]}
"#;

fn open(text: &str) -> TraceSession {
    TraceSession::read(text).expect("a trace")
}

fn whole() -> WindowQuery {
    WindowQuery {
        from: 0,
        to: u64::MAX / 2,
        limit: 100,
        without: Vec::new(),
        traces: true,
    }
}

#[test]
fn each_line_has_a_moment_of_its_own() {
    let mut session = open(TWO_LEADERS);
    let mut moments = Vec::new();
    while session.step_forward() {
        let frame = session.update(&Look::default()).frame;
        moments.push((frame.step, frame.time));
    }
    assert_eq!(moments[..3], [(1, 1), (2, 100_000), (3, 100_001)]);
    assert_eq!(moments.last(), Some(&(10, 150_001)));

    let calendar = r#"{"raft_trace":1,"nodes":[1]}
        {"at":1700000000000,"node":1,"do":"start"}
        {"at":1700000000250,"node":1,"do":"wake"}"#;
    assert_eq!(open(calendar).run.end(), 250_000);
}

#[test]
fn playing_and_searching_stop_at_the_failure() {
    let mut session = open(TWO_LEADERS);
    session.run_until_stop(Instant(u64::MAX), Stops::default());
    let frame = session.update(&Look::default()).frame;
    assert_eq!(frame.step, 9);
    assert_eq!(frame.violations[0].check, "Election Safety");

    session.seek_previous();
    assert_eq!(session.step(), 8);
    assert_eq!(session.update(&Look::default()).frame.violations, []);
    for key_event in [9, 10, 10] {
        session.seek_next();
        assert_eq!(session.step(), key_event);
    }
    assert!(session.search_result().is_some_and(|result| !result.found));
}

#[test]
fn a_message_arrives_is_copied_is_lost_or_is_still_in_flight() {
    let session = open(TWO_LEADERS);
    let sentences = Vec::from_iter((0..).map_while(|id| Some(session.message(id)?.sentence)));
    let expected = [
        "ann sends vote request #2 to bob. It arrives after 4 ms.",
        "ann sends vote request #2 to bob. This copy arrives after 50 ms.",
        "ann sends poll #3 to cy. It is lost: no step receives it.",
        "bob sends message #4 to ann. It arrives after 4 ms.",
        "bob sends message #5 to cy. It has not arrived when the trace ends.",
    ];
    assert_eq!(sentences, expected);
    assert_eq!(session.network.in_flight(108_000), [1, 3]);

    let window = session.window(&whole());
    assert_eq!(window.arrows.fate, [0, 0, 1, 0, 2]);
    let kind = |arrow: usize| window.kinds.get(window.arrows.kind[arrow] as usize);
    assert_eq!((kind(0), kind(2)), (Some(&MessageKind::VoteRequest), None));
}

#[test]
fn a_cut_lasts_for_its_duration_or_until_the_network_is_healed() {
    let session = open(TWO_LEADERS);
    let cuts = [109, 110, 125, 135, 140].map(|ms| session.network.cuts_at(ms * 1_000).len());
    assert_eq!(cuts, [0, 4, 5, 1, 0]);
    assert_eq!(session.window(&whole()).cuts.len(), 5);
}

#[test]
fn a_cut_blocks_only_the_messages_that_never_arrive() {
    let session = open(
        &TWO_LEADERS
            .replace(r#","for":20"#, "")
            .replace("{\"at\":140,\"fault\":\"heal\"}\n", ""),
    );
    let blocked = |time| session.network.blocked(&session.run, time);

    // The copy of message 2 is on a cut link at 125 ms, but bob receives it.
    assert_eq!(session.network.in_flight(125_000), [1]);
    assert!(blocked(125_000).is_empty());
    assert_eq!(blocked(151_000), [4]);
}

#[test]
fn why_follows_messages_faults_and_timers() {
    let session = open(TWO_LEADERS);
    let why = session.why(9_000, 10).expect("a step");
    let chain = why
        .causes
        .iter()
        .map(|cause| (cause.step, cause.leads_to[0].kind));
    let expected = [
        (3, ReasonKind::Waiting),
        (2, ReasonKind::Message),
        (1, ReasonKind::Timer),
    ];
    assert_eq!((Vec::from_iter(chain), why.more), (expected.into(), false));
    assert!(session.why(9_000, 2).is_some_and(|why| why.more));
    assert_eq!(session.why(11_000, 10), None);
}

#[test]
fn notes_and_removed_entries_belong_to_their_step() {
    let mut session = open(TWO_LEADERS);
    let printed = session.printed(4).expect("notes");
    assert_eq!((printed.server, printed.text.as_str()), (2, "yes\n<b>"));
    assert_eq!((session.printed(5), session.printed_by(2)), (None, vec![]));

    session.go_to(Instant(u64::MAX));
    assert_eq!(session.printed_by(2), [printed]);
    let logs = session.changed_logs().expect("the first logs");
    assert_eq!(logs.servers[0].rows[0].note, "2 removed");
}

#[test]
fn a_check_that_is_off_says_why_and_a_story_ends_with_the_verdict() {
    let session = open(
        r#"{"raft_trace":1,"nodes":["a"],"without":["term-only-grows"]}
        {"at":1,"node":"a","do":"start","term":0,"role":"follower"}
        {"at":2,"failed":"timeout","says":"nothing was applied."}"#,
    );

    let checks = session.view().checks;
    let off = Vec::from_iter(checks[4..8].iter().map(|check| check.off.as_deref()));
    let expected = [
        None,
        Some("The trace leaves it out."),
        Some("It needs a program that `test-raft` runs."),
        Some("No step has `vote`."),
    ];
    assert_eq!(off, expected);

    let story = session.story().expect("a failure");
    assert_eq!(story.steps[0].step.text, "timeout: nothing was applied.");
}

#[test]
fn only_a_plain_command_is_offered_to_repeat_a_run() {
    let is_offered = |command: &str| {
        let header = json!({ "raft_trace": 1, "nodes": ["a"], "repeat": command });
        let session = open(&format!("{header}\n{}", json!({ "at": 1, "failed": "x" })));
        (session.view().failure).is_some_and(|failure| failure.repeat.as_deref() == Some(command))
    };

    let plain = r"cargo xtask test-raft --again failures\raft-7.jsonl -- ./server";
    assert!(is_offered(plain));
    for more in [
        "; x",
        "\nx",
        " $(x)",
        " | x",
        " %x%",
        " \u{202e}",
        &" ".repeat(200),
    ] {
        assert!(!is_offered(&format!("{plain}{more}")), "{more}");
    }
    assert!(!is_offered(&format!("x {plain}")));
}

#[test]
fn a_frame_has_the_fields_of_a_simulation_but_those_of_its_model_and_its_searches() {
    let scenario = with_header!("name = \"x\"\nend = \"1s\"\nnodes = 1\n");
    let simulated = json!(Session::parse(scenario).expect("a scenario").frame());
    let traced = json!(open(TWO_LEADERS).update(&Look::default()).frame);
    let Value::Object(fields) = simulated else {
        panic!("a frame is an object");
    };
    let mut lacking = Vec::from_iter(fields.keys().filter(|name| traced.get(name).is_none()));
    lacking.sort();
    assert_eq!(lacking, ["hits", "searchedTo", "service", "thinnedBefore"]);
}

#[test]
fn the_example_of_home_fails_and_has_notes() {
    let session = open(include_str!(
        "../../../../www/src/state/share/examples/example.jsonl"
    ));
    let story = session.story().expect("a failure");
    let last = story.steps.last().expect("a step");
    assert!(session.printed(last.event.step).is_some());
}
