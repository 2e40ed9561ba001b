//! Requests that arrive twice, late, in any order, or without a session.

use super::harness::{Harness, SESSION, add, get, put, refused, written};
use crate::{Answer, Command, Config, Execution, Refusal, Sequence, SessionId};
use flotilla_types::Duration;

fn expired(session: u64) -> Answer {
    let session = SessionId(session);
    refused(Refusal::SessionExpired { session })
}

fn forgotten(sequence: u64) -> Answer {
    let sequence = Sequence(sequence);
    refused(Refusal::AnswerForgotten { sequence })
}

fn beyond(sequence: u64, limit: u64) -> Answer {
    let sequence = Sequence(sequence);
    refused(Refusal::WindowExceeded { sequence, limit })
}

fn with_window(answers: u64) -> Config {
    Config {
        answers,
        ..Config::default()
    }
}

#[test]
fn requests_in_the_window_are_applied_once_in_any_order() {
    let mut harness = Harness::new(with_window(4));
    let first: Vec<_> = [3, 1, 4, 2]
        .map(|sequence| harness.request((SESSION, sequence, 1), add("n", 1)))
        .into();
    assert_eq!(harness.value("n").as_deref(), Some("4"));
    for (sequence, before) in [3, 1, 4, 2].into_iter().zip(first) {
        let again = harness.request((SESSION, sequence, 1), add("n", 1));
        assert_eq!(
            (again.answer, again.execution),
            (before.answer, Execution::Duplicate)
        );
    }
    assert_eq!(harness.value("n").as_deref(), Some("4"));
}

#[test]
fn a_refused_operation_is_remembered_but_a_refused_request_is_not() {
    let mut harness = Harness::new(with_window(1));
    harness.request((SESSION, 1, 1), put("k", "text"));
    let refusal = harness.request((SESSION, 2, 2), add("k", 1));
    assert_eq!(refusal.answer, refused(Refusal::NotANumber));

    assert_eq!(
        harness.request((SESSION, 3, 2), put("k", "1")).answer,
        beyond(3, 1)
    );

    // It was never applied, so the client can send it again later.
    assert_eq!(
        harness.request((SESSION, 3, 3), put("k", "1")).answer,
        written(5)
    );

    let late = harness.request((SESSION, 2, 2), add("k", 1));
    assert_eq!(late.answer, forgotten(2), "it is acknowledged by now");
    assert_eq!(harness.value("k").as_deref(), Some("1"));
}

#[test]
fn a_client_that_acknowledges_nothing_reaches_the_window() {
    let mut harness = Harness::new(with_window(3));
    for sequence in 1..=3 {
        harness.request((SESSION, sequence, 1), add("n", 1));
    }
    for sequence in [4, 5, u64::MAX] {
        let answer = harness.request((SESSION, sequence, 1), add("n", 1)).answer;
        assert_eq!(answer, beyond(sequence, 3));
    }
    assert_eq!(harness.value("n").as_deref(), Some("3"));
    let session = harness.cache.sessions().next().expect("it is open").1;
    assert_eq!(session.remembered(), 3);
    let answer = harness.request((SESSION, 4, 2), add("n", 1)).answer;
    assert!(matches!(answer, Answer::Counted { value: 4, .. }));
}

#[test]
fn remembered_answers_are_limited_in_bytes() {
    let config = Config {
        answer_bytes: 100,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    harness.request((SESSION, 1, 1), put("k", &"x".repeat(300)));
    harness.request((SESSION, 2, 1), get("k"));

    let stored = harness
        .cache
        .sessions()
        .next()
        .expect("it is open")
        .1
        .bytes();
    assert!(
        stored > 300,
        "one answer is taken whatever its size: {stored}"
    );

    let limit = 100;
    let refusal = Refusal::AnswersTooLarge {
        bytes: stored,
        limit,
    };
    assert_eq!(
        harness.request((SESSION, 3, 2), get("k")).answer,
        refused(Refusal::AnswersTooLarge {
            bytes: stored - answer_size(&written(2)),
            limit,
        }),
        "the first is acknowledged: {refusal:?}"
    );

    let again = harness.request((SESSION, 2, 1), get("k"));
    assert!(again.execution == Execution::Duplicate && matches!(again.answer, Answer::Found(_)));
    let room = harness.request((SESSION, 3, 3), add("n", 1)).answer;
    assert!(matches!(room, Answer::Counted { .. }), "{room:?}");
}

/// A client can't acknowledge a large answer before it has the answers to all earlier requests.
#[test]
fn a_large_answer_does_not_block_an_earlier_request() {
    let config = Config {
        answer_bytes: 100,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    harness.request((SESSION, 1, 1), put("k", &"x".repeat(300)));
    harness.request((SESSION, 3, 2), get("k"));
    let late = harness.request((SESSION, 2, 2), add("n", 1)).answer;
    assert!(matches!(late, Answer::Counted { .. }), "{late:?}");
}

fn answer_size(answer: &Answer) -> u64 {
    postcard::to_vec(answer)
        .expect("an answer can be encoded")
        .len() as u64
}

#[test]
fn a_lower_acknowledgement_restores_nothing() {
    let mut harness = Harness::new(with_window(2));
    harness.request((SESSION, 1, 1), add("n", 1));
    harness.request((SESSION, 2, 2), add("n", 1));
    let late = harness.request((SESSION, 3, 1), add("n", 1)).answer;
    assert!(
        matches!(late, Answer::Counted { value: 3, .. }),
        "1 stays acknowledged"
    );
    assert_eq!(
        harness.request((SESSION, 1, 1), add("n", 1)).answer,
        forgotten(1)
    );
    assert_eq!(harness.value("n").as_deref(), Some("3"));
}

#[test]
fn acknowledging_an_unsent_request_gives_it_up() {
    let mut harness = Harness::new(with_window(2));
    // The client acknowledges requests 1 to 4, which it never sent. They can't be applied any more.
    harness.request((SESSION, 5, 5), add("n", 1));
    for sequence in 1..=4 {
        assert_eq!(
            harness.request((SESSION, sequence, 1), add("n", 1)).answer,
            forgotten(sequence)
        );
    }

    // A client can't have the answer to a request that it has not sent, so this acknowledgement is
    // ignored.
    let own = harness.request((SESSION, 6, 9), add("n", 1));
    let again = harness.request((SESSION, 6, 9), add("n", 1));
    assert_eq!(
        (again.execution, &again.answer),
        (Execution::Duplicate, &own.answer)
    );
    assert_eq!(harness.value("n").as_deref(), Some("2"));
}

#[test]
fn the_lowest_and_highest_request_numbers_are_safe() {
    let mut harness = Harness::new(with_window(2));
    for acknowledged in [0, 1, u64::MAX] {
        let zero = harness.request((SESSION, 0, acknowledged), add("n", 1));
        assert_eq!(
            (zero.answer, zero.execution),
            (refused(Refusal::SequenceZero), Execution::Refused)
        );
    }

    let first = harness.request((SESSION, 1, 0), add("n", 1)).answer;
    assert!(
        matches!(first, Answer::Counted { value: 1, .. }),
        "{first:?}"
    );

    assert_eq!(
        harness.request((SESSION, u64::MAX, 1), add("n", 1)).answer,
        beyond(u64::MAX, 2)
    );

    let last = harness.request((SESSION, u64::MAX, u64::MAX), add("n", 1));
    let again = harness.request((SESSION, u64::MAX, u64::MAX), add("n", 1));
    assert_eq!(
        (again.answer, again.execution),
        (last.answer, Execution::Duplicate)
    );
    assert_eq!(
        harness.request((SESSION, 2, 2), add("n", 1)).answer,
        forgotten(2)
    );
    assert_eq!(harness.value("n").as_deref(), Some("2"));
}

#[test]
fn an_expired_session_never_reopens() {
    let config = Config {
        session_timeout: Duration::micros(10),
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    for _ in 0..2 {
        harness.command(Command::OpenSession);
    }

    harness.at(5).command(Command::KeepAlive(SessionId(3)));
    harness
        .at(9)
        .command(Command::KeepAlive(SessionId(SESSION)));
    harness.request((2, 1, 1), add("n", 1));
    harness.at(14).request((3, 1, 1), add("n", 1));
    assert_eq!(
        harness.value("n").as_deref(),
        Some("2"),
        "they were heard of in time"
    );

    // Session 1 is removed with this log entry; session 2 has expired too, but is not removed yet.
    let first = harness.at(19).request((2, 2, 1), add("n", 1));
    assert_eq!(first.sessions_expired, [SessionId(SESSION)]);
    assert_eq!(
        (first.answer, first.execution),
        (expired(2), Execution::Refused)
    );
    assert_eq!(harness.cache.sessions().count(), 2);

    assert_eq!(harness.request((2, 2, 1), add("n", 1)).answer, expired(2));
    assert_eq!(
        harness.command(Command::KeepAlive(SessionId(2))).answer,
        expired(2)
    );
    assert_eq!(
        harness.request((SESSION, 1, 1), add("n", 1)).answer,
        expired(SESSION)
    );
    assert_eq!(harness.request((77, 1, 1), add("n", 1)).answer, expired(77));
    assert_eq!(harness.value("n").as_deref(), Some("2"));

    assert_eq!(
        harness
            .at(23)
            .command(Command::KeepAlive(SessionId(3)))
            .answer,
        Answer::SessionKept
    );
    assert_eq!(
        harness
            .at(32)
            .command(Command::KeepAlive(SessionId(3)))
            .answer,
        Answer::SessionKept
    );
}

#[test]
fn a_new_session_beyond_the_maximum_closes_the_silent_one() {
    let config = Config {
        sessions: 2,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    assert_eq!(harness.command(Command::OpenSession).sessions_expired, []);
    harness.command(Command::KeepAlive(SessionId(SESSION)));
    let third = harness.command(Command::OpenSession);
    assert_eq!(third.sessions_expired, [SessionId(2)]);
    assert_eq!(harness.request((2, 1, 1), add("n", 1)).answer, expired(2));
    assert!(harness.cache.is_empty());
}

#[test]
fn a_session_can_be_closed_twice() {
    let mut harness = Harness::new(Config::default());
    for _ in 0..2 {
        let close = Command::CloseSession(SessionId(SESSION));
        assert_eq!(harness.command(close).answer, Answer::SessionClosed);
        assert_eq!(
            harness.request((SESSION, 1, 1), put("k", "v")).answer,
            expired(SESSION)
        );
    }
    assert!(harness.cache.is_empty());
}
