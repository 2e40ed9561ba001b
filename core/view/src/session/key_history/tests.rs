use crate::session::stage::tests::{at, run};
use crate::{KeyName, SentQuery, Session};
use flotilla_sim::{Action, Payload};
use flotilla_types::Duration;

fn history(session: &Session) -> Vec<String> {
    let rows = session.key_history(&KeyName::new(0, b"a")).rows.into_iter();
    rows.map(|row| format!("{}|{}|{}", row.command, row.reply, row.outcome))
        .collect()
}

#[test]
fn requests_have_their_replies_and_entries_once_those_have_come() {
    let actions = [
        (400, "INCR a"),
        (500, "SET b a"),
        (600, "INCR a"),
        (700, "GET a"),
        (800, "PEXPIRE a 50"),
    ];
    let session = &mut run(&actions, "");

    let all = [
        "INCR a|1|entry 3",
        "INCR a|2|entry 5",
        "GET a|\"2\"|",
        "PEXPIRE a 50|1|entry 6",
        "expired||entry 7",
    ];
    assert_eq!(history(at(session, 3_000)), all);
    assert_eq!(
        history(at(session, 601))[1..3],
        ["INCR a|waits|", "GET a||"]
    );
}

#[test]
fn it_tells_what_became_of_a_write_without_a_reply() {
    for (crash, outcome) in [
        (1_001, "never applied"),
        (1_010, "entry 4: applied, reply lost"),
    ] {
        let actions = [
            (400, "INCR a"),
            (1_000, "INCR a"),
            (crash, "do = 'crash', node = 1"),
        ];
        let session = &mut run(&actions, "[clients]\ndeadline = '500ms'");
        assert_eq!(
            history(at(session, 3_000))[1],
            format!("INCR a|no answer|{outcome}")
        );
    }
}

#[test]
fn another_entry_at_the_same_index_does_not_count() {
    let actions = [
        (400, "INCR b"),
        (990, "do = 'isolate', node = 1"),
        (1_000, "INCR a"),
    ];
    let session = &mut run(&actions, "mutants = ['answers-before-commit']");
    let rows = at(session, 3_000).key_history(&KeyName::new(0, b"a")).rows;
    assert_eq!(
        Vec::from_iter(rows[0].servers.iter().map(|server| server.time.is_some())),
        [true, false, false]
    );
}

#[test]
fn a_busy_key_has_the_rows_around_the_moment_shown() {
    let session = &mut run(&[(400, "INCR a"); 60], "");
    at(session, 3_000);
    let found = at(session, 900).key_history(&KeyName::new(0, b"a"));
    assert!(found.has_earlier && found.has_later);
    assert_eq!(
        found.rows.iter().position(|row| row.reply == "waits"),
        Some(11)
    );
}

#[test]
fn a_script_is_listed_for_the_keys_that_it_declares() {
    let actions = [
        (400, r#"EVAL "calls: INCR a" 1 a"#),
        (500, r#"EVAL "calls: INCR b" 1 b a"#),
    ];
    let rows = history(at(&mut run(&actions, ""), 1_000));
    assert!(
        matches!(&rows[..], [row] if row.starts_with("EVAL") && row.ends_with("|[1]|entry 3")),
        "{rows:?}"
    );
}

#[test]
fn an_eviction_is_listed_with_the_servers_that_applied_it() {
    let actions = [
        (400, "SET a 1"),
        (
            500,
            "do = 'write', client = 1, keys = 100, prefix = 'a-much-longer-key-'",
        ),
    ];
    let session = &mut run(&actions, "[cache]\ncapacity_bytes = 1024\npolicy = 'lru'");
    let rows = at(session, 4_000).key_history(&KeyName::new(0, b"a")).rows;
    assert_eq!(
        Vec::from_iter(rows.iter().map(|row| &row.command)),
        ["SET a 1", "evicted"]
    );
    assert_eq!(
        rows[1]
            .servers
            .iter()
            .filter_map(|server| server.time)
            .count(),
        3
    );
}

/// Returns the outcomes of the commands on `a` as they were sent, on which the history of the key
/// and the list of commands must agree.
fn outcomes(session: &mut Session) -> Vec<String> {
    let query = SentQuery {
        text: "a".into(),
        limit: 9,
        ..SentQuery::default()
    };
    let mut found = session.sent(&query).rows;
    found.sort_by_key(|row| row.id);
    let listed = Vec::from_iter(found.into_iter().map(|row| row.outcome));
    let rows = session.key_history(&KeyName::new(0, b"a")).rows;
    assert_eq!(
        Vec::from_iter(rows.into_iter().map(|row| row.outcome)),
        listed
    );
    listed
}

/// Delays the only request in flight.
fn delay(session: &mut Session, by: Duration) {
    let mut messages = session.timeline.world().network().in_flight();
    let request = messages.find(|message| matches!(message.payload, Payload::Request(_)));
    let message = request.expect("it was just sent").name();
    drop(messages);
    session
        .act(Action::Delay { message, by })
        .expect("possible");
}

#[test]
fn of_two_equal_open_requests_the_one_that_arrives_first_has_the_first_entry() {
    let of_c2 = "do = 'redis', client = 2, command = 'INCR a'";
    for (second, delayed_by, first_entry) in [
        ("INCR a", 0, ["entry 6", ""]),
        ("INCR a", 30, ["", "entry 6"]),
        (of_c2, 0, ["entry 6", ""]),
        (of_c2, 30, ["", "entry 6"]),
    ] {
        let opens_session = &of_c2.replace("INCR a", "INCR b");
        let actions = [
            (400, "INCR b"),
            (500, opens_session),
            (1_000, "INCR a"),
            (1_002, second),
        ];
        let session = &mut run(&actions, "[clients]\ncount = 2\nwindow = 2");
        at(session, 1_000);
        if delayed_by > 0 {
            delay(session, Duration::millis(delayed_by));
        }
        while outcomes(session).concat().is_empty() {
            assert!(session.step_forward());
        }
        assert!(history(session).iter().all(|line| line.contains("waits")));
        assert_eq!(outcomes(session), first_entry, "{second}, {delayed_by}");
    }
}

#[test]
fn a_write_may_be_applied_for_as_long_as_its_request_is_in_flight() {
    let actions = [
        (400, "INCR b"),
        (1_000, "INCR a"),
        (2_500, "do = 'redis', client = 2, command = 'INCR b'"),
    ];
    let session = &mut run(&actions, "[clients]\ncount = 2\ndeadline = '100ms'");
    at(session, 1_000);
    delay(session, Duration::secs(2));
    at(session, 2_900);
    assert_eq!(outcomes(session), ["not applied so far"]);
    at(session, 3_100);
    assert_eq!(outcomes(session), ["entry 6: applied, reply lost"]);
}
