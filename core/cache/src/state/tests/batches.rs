//! Batches change everything or nothing.

use super::harness::{
    Harness, SESSION, add, delete, get, get_many, list, put, put_for, refused, swap, written,
};
use crate::state::RemovalReason;
use crate::{Answer, Config, Execution, Operation, Refusal};
use bytes::Bytes;

fn not_done(at: u32, answer: Answer) -> Answer {
    let answer = Box::new(answer);
    Answer::BatchNotDone { at, answer }
}

#[test]
fn a_batch_executes_in_order_at_one_version() {
    let mut harness = Harness::new(Config::default());
    let operations = vec![
        put("a", "1"),
        add("a", 1),
        swap("a", Some(2), "3"),
        delete("none"),
    ];
    let value = 2;
    let version = 2;
    let answers = vec![
        written(2),
        Answer::Counted { value, version },
        written(2),
        Answer::Deleted { existed: false },
    ];

    assert_eq!(
        harness.execute(Operation::Batch(operations)),
        Answer::Batch(answers)
    );
    assert_eq!(harness.value("a").as_deref(), Some("3"));
}

#[test]
fn one_refused_operation_undoes_the_batch() {
    let mut harness = Harness::new(Config::default());
    harness.execute(put("text", "x"));
    let before = (
        harness.cache.state.store.clone(),
        harness.cache.state.keys_created,
    );

    let current = None;
    let cases = [
        (add("text", 1), refused(Refusal::NotANumber)),
        (
            swap("new", Some(1), "x"),
            Answer::NotSwapped { current: Some(3) },
        ),
        (swap("none", Some(1), "x"), Answer::NotSwapped { current }),
    ];

    for ((last, answer), version) in cases.into_iter().zip(3..) {
        let batch = Operation::Batch(vec![
            put("new", "1"),
            delete("text"),
            put("text", "y"),
            last,
        ]);
        let answer = match answer {
            Answer::NotSwapped { current: Some(_) } => Answer::NotSwapped {
                current: Some(version),
            },
            // The failed batch wrote text over the text, so the value is still not a number.
            other => other,
        };
        assert_eq!(harness.execute(batch), not_done(3, answer));
        let after = (
            harness.cache.state.store.clone(),
            harness.cache.state.keys_created,
        );
        assert_eq!(after, before);
    }
}

/// Each operation is held to the limits that it has alone.
#[test]
fn each_operation_of_a_batch_has_the_usual_limits() {
    let config = Config {
        key_bytes: 4,
        value_bytes: 20,
        page_keys: 2,
        ..Config::default()
    };
    let long = "a value of 21 bytes..";
    let cases = [
        (put("", "x"), Refusal::KeyEmpty),
        (delete("12345"), Refusal::KeyTooLong { given: 5, limit: 4 }),
        (
            put("k", long),
            Refusal::ValueTooLong {
                given: 21,
                limit: 20,
            },
        ),
        (put_for(Some(0), "k", "x"), Refusal::TimeToLiveZero),
        (get_many(&[]), Refusal::NothingToDo),
        (list("", None, 3), Refusal::PageSize { given: 3, limit: 2 }),
        (
            list("12345", None, 1),
            Refusal::KeyTooLong { given: 5, limit: 4 },
        ),
        (
            list("", Some("12345"), 1),
            Refusal::KeyTooLong { given: 5, limit: 4 },
        ),
    ];

    let mut harness = Harness::new(config);
    for (operation, refusal) in cases {
        assert_eq!(harness.execute(operation.clone()), refused(refusal.clone()));
        let batch = Operation::Batch(vec![put("k", "v"), operation]);
        assert_eq!(harness.execute(batch), not_done(1, refused(refusal)));
        assert!(harness.cache.is_empty());
    }
}

#[test]
fn a_batch_has_its_own_limits() {
    let config = Config {
        batch_operations: 2,
        batch_bytes: 10,
        ..Config::default()
    };
    let mut harness = Harness::new(config);

    let given = 3;
    let limit = 2;
    let cases = [
        (vec![], Refusal::NothingToDo),
        (
            vec![get("a"), get("b"), get("c")],
            Refusal::TooMany { given, limit },
        ),
        (
            vec![Operation::Batch(vec![get("a")])],
            Refusal::BatchInBatch,
        ),
        (
            vec![put("a", "12345"), put("b", "1234")],
            Refusal::BatchTooLarge {
                given: 11,
                limit: 10,
            },
        ),
        (
            vec![list("12345", Some("123456"), 1)],
            Refusal::BatchTooLarge {
                given: 11,
                limit: 10,
            },
        ),
    ];

    for (operations, refusal) in cases {
        assert_eq!(
            harness.execute(Operation::Batch(operations)),
            refused(refusal)
        );
    }

    let fits = harness.execute(Operation::Batch(vec![put("a", "1234"), put("b", "1234")]));
    assert!(matches!(fits, Answer::Batch(_)), "{fits:?}");
}

#[test]
fn the_reads_of_a_batch_share_one_limit() {
    let mut harness = Harness::new(Config {
        found_bytes: 9,
        ..Config::default()
    });
    harness.execute(put("a", "12345"));

    let found = 10;
    let limit = 9;
    let refusal = Refusal::FoundTooLarge { found, limit };
    let twice = Operation::Batch(vec![get("a"), put("b", "x"), get("a")]);
    assert_eq!(harness.execute(twice), not_done(2, refused(refusal)));
    assert_eq!(harness.value("b"), None);

    let once = harness.execute(Operation::Batch(vec![
        get("a"),
        get("b"),
        list("", None, 9),
    ]));
    assert!(matches!(once, Answer::Batch(_)), "{once:?}");
}

#[test]
fn a_failed_batch_evicts_nothing() {
    let mut harness = Harness::of_capacity(20);
    harness.execute(put("a", "123456789"));
    harness.execute(put("b", "123456789"));
    let before = (
        harness.cache.state.store.clone(),
        harness.cache.state.eviction.clone(),
    );
    let batch = |last| Operation::Batch(vec![put("c", "123456789"), last]);
    let applied = harness.apply(batch(swap("d", Some(1), "x")));
    assert_eq!(
        applied.answer,
        not_done(1, Answer::NotSwapped { current: None })
    );
    assert_eq!(applied.removed, [], "an undone removal is not reported");
    let after = (
        harness.cache.state.store.clone(),
        harness.cache.state.eviction.clone(),
    );
    assert_eq!(after, before);

    let applied = harness.apply(batch(get("a")));
    let removed: Vec<_> = applied
        .removed
        .iter()
        .map(|removed| (&removed.key[..], removed.size))
        .collect();
    assert_eq!(removed, [(&b"a"[..], 10)]);
    assert!(matches!(applied.removed[0].why, RemovalReason::Evicted(_)));
}

#[test]
fn a_batch_may_evict_its_own_writes() {
    let mut harness = Harness::of_capacity(20);
    let applied = harness.apply(Operation::Batch(vec![
        put("a", "123456789"),
        put("b", "123456789"),
        put("c", "123456789"),
        add("n", 1),
    ]));
    assert!(matches!(applied.answer, Answer::Batch(_)), "{applied:?}");
    let removed: Vec<Bytes> = applied
        .removed
        .into_iter()
        .map(|removed| removed.key)
        .collect();
    assert_eq!(removed, ["a", "b"].map(Bytes::from));
    assert_eq!(harness.cache.bytes(), 12);
}

#[test]
fn a_repeated_failed_batch_is_not_executed_again() {
    let mut harness = Harness::new(Config::default());
    let batch = Operation::Batch(vec![swap("k", Some(9), "x")]);
    let first = harness.request((SESSION, 1, 1), batch.clone());
    assert_eq!(
        first.answer,
        not_done(0, Answer::NotSwapped { current: None })
    );

    for sequence in 2..9 {
        harness.request((SESSION, sequence, 1), put("k", "v"));
    }
    assert_eq!(
        harness.cache.get(b"k").map(|cached| cached.version),
        Some(9)
    );

    let again = harness.request((SESSION, 1, 1), batch);
    assert_eq!(again.execution, Execution::Duplicate);
    assert_eq!(again.answer, first.answer, "though it could be done now");
}
