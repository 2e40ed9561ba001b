//! Several operations in one entry of the log, and what a Redis client needs besides them.

use super::harness::{Harness, add, bytes, delete, get, put, put_for, refused, touch, written};
use crate::{
    Answer, Condition, Config, Description, Expiry, Found, KeyId, Operation, Query, Refusal,
};
use flotilla_types::{Duration, LogTime};

fn put_when(when: Condition, expiry: Expiry, value: &str) -> Operation {
    Operation::PutWhen {
        key: bytes("k"),
        value: bytes(value),
        when,
        expiry,
    }
}

fn expect(version: Option<u64>) -> Operation {
    let key = bytes("k");
    Operation::Expect { key, version }
}

#[test]
fn a_refused_operation_does_not_stop_a_series() {
    let mut harness = Harness::new(Config::default());
    let batch = Operation::Batch(vec![put("b", "x"), add("b", 1)]);
    let series = vec![put("a", "x"), add("a", 1), batch, put("", "x"), delete("a")];
    let not_done = Answer::BatchNotDone {
        at: 1,
        answer: Box::new(refused(Refusal::NotANumber)),
    };

    assert_eq!(
        harness.execute(Operation::Series(series)),
        Answer::Series(vec![
            written(2),
            refused(Refusal::NotANumber),
            not_done,
            refused(Refusal::KeyEmpty),
            Answer::Deleted { existed: true },
        ])
    );
    assert!(harness.cache.is_empty());
}

#[test]
fn a_series_ends_once_it_has_found_enough() {
    let mut harness = Harness::new(Config {
        found_bytes: 10,
        ..Config::default()
    });
    harness.execute(put("k", "123456"));
    let series = vec![get("k"), get("k"), delete("k")];
    let answer = harness.execute(Operation::Series(series));
    assert!(
        matches!(&answer, Answer::Series(answers) if answers.len() == 2),
        "{answer:?}"
    );
    assert!(harness.value("k").is_some(), "it was not executed");
}

#[test]
fn a_series_contains_no_series_and_a_batch_neither() {
    let mut harness = Harness::new(Config::default());
    let series = || Operation::Series(vec![put("a", "x")]);
    for operation in [
        Operation::Series(vec![series()]),
        Operation::Batch(vec![series()]),
    ] {
        let answer = harness.execute(operation);
        assert_eq!(answer, refused(Refusal::BatchInBatch));
    }
}

#[test]
fn a_condition_and_an_expiry_can_depend_on_the_present_value() {
    let mut harness = Harness::new(Config::default());
    let not_written = |current| Answer::NotSwapped { current };
    let if_present = put_when(Condition::IfPresent, Expiry::Kept, "1");
    assert_eq!(harness.execute(if_present.clone()), not_written(None));

    harness.execute(put_for(Some(5), "k", "0"));
    assert_eq!(harness.execute(if_present), written(4));

    let if_absent = put_when(Condition::IfAbsent, Expiry::Never, "2");
    assert_eq!(harness.execute(if_absent.clone()), not_written(Some(4)));
    assert_eq!(harness.value("k").as_deref(), Some("1"));

    harness.at(5);
    assert_eq!(harness.execute(if_absent), written(6), "it has expired");

    let always = put_when(Condition::Always, Expiry::Kept, "3");
    harness.execute(always);
    harness.at(100);
    assert_eq!(harness.value("k").as_deref(), Some("3"));
}

#[test]
fn an_unexpected_version_undoes_a_batch_and_an_unmet_condition_does_not() {
    let mut harness = Harness::new(Config::default());
    harness.execute(put("k", "1"));
    let batch = |version| {
        let unmet = put_when(Condition::IfAbsent, Expiry::Never, "2");
        Operation::Batch(vec![expect(version), unmet, put("other", "x")])
    };

    for wrong in [None, Some(1)] {
        let answer = harness.execute(batch(wrong));
        assert!(matches!(answer, Answer::BatchNotDone { at: 0, .. }));
        assert_eq!(harness.value("other"), None);
    }

    let current = Some(2);
    assert_eq!(
        harness.execute(batch(current)),
        Answer::Batch(vec![
            Answer::AsExpected,
            Answer::NotSwapped { current },
            written(5)
        ])
    );
}

#[test]
fn a_description_has_the_time_that_is_left() {
    let mut harness = Harness::new(Config::default());
    harness.execute(put("k", "four"));
    harness.execute(touch("k", Some(10)));
    let keys = vec![bytes("k"), bytes("absent")];
    let query = Query::Describe { keys };
    let known = |left| {
        let version = 2;
        let bytes = 4;
        let left = Some(Duration(left));
        let known = Description {
            version,
            bytes,
            left,
        };
        Found::Described(vec![Some(known), None])
    };

    assert_eq!(harness.cache.find(&query, LogTime(3)), Ok(known(7)));
    let through_the_log = harness.at(4).execute(Operation::Read(query));
    assert_eq!(through_the_log, Answer::Found(known(6)));
}

#[test]
fn a_scan_finds_each_key_that_stays_once() {
    let mut harness = Harness::new(Config::default());
    for key in ["e", "d", "c", "b", "a"] {
        harness.execute(put(key, "x"));
    }
    harness.execute(put_for(Some(1), "gone", "x"));

    let mut after = Some(KeyId(0));
    let mut found = Vec::new();
    while let Some(from) = after {
        let query = Query::Scan {
            after: from,
            limit: 2,
        };
        let page = harness.cache.find(&query, LogTime(0));
        let Ok(Found::Scanned { keys, next }) = page else {
            panic!("a scan finds a page: {page:?}");
        };
        assert!(keys.len() <= 2);
        found.extend(keys);
        after = next;
        // Writes meanwhile change neither what was found nor what follows.
        harness.at(1).execute(put("e", "y"));
        harness.execute(put("c", "y"));
    }

    assert_eq!(found, ["e", "d", "c", "b", "a"].map(bytes));
}

#[test]
fn expired_keys_do_not_count() {
    let mut harness = Harness::new(Config {
        expired_per_entry: 1,
        ..Config::default()
    });
    for key in ["a", "b", "c"] {
        harness.execute(put_for(Some(1), key, "x"));
    }
    harness.at(1).execute(put("d", "x"));
    assert_eq!(harness.cache.len(), 3, "two wait for their removal");
    let count = harness.cache.find(&Query::Count, LogTime(1));
    assert_eq!(count, Ok(Found::Counted { keys: 1 }));
}
