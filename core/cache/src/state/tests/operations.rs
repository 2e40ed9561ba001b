//! Each operation alone: its answer and its effect.

use super::harness::{
    Harness, add, bytes, delete, get, get_many, put, put_for, refused, swap, touch, written,
};
use crate::{Answer, Config, Found, Operation, Refusal};
use flotilla_types::LogTime;

#[test]
fn the_version_of_a_key_is_the_log_index_of_its_write() {
    let mut harness = Harness::new(Config::default());
    for operation in [put("k", "1"), add("k", 1), swap("k", Some(3), "x")] {
        let answer = harness.execute(operation);
        let version = harness.version();
        let counted = Answer::Counted { value: 2, version };
        assert!(
            answer == written(version) || answer == counted,
            "{answer:?}"
        );
        assert_eq!(
            harness.cache.get(b"k").map(|cached| cached.version),
            Some(version)
        );
    }

    let before = harness.cache.get(b"k").map(|cached| cached.versioned());
    harness.execute(get("k"));
    harness.execute(put("other", "x"));
    assert_eq!(
        harness.cache.get(b"k").map(|cached| cached.versioned()),
        before,
        "reads and others change nothing"
    );
}

#[test]
fn compare_and_swap_writes_only_at_the_expected_version() {
    let mut harness = Harness::new(Config::default());
    let not = |current| Answer::NotSwapped { current };
    assert_eq!(
        harness.execute(swap("k", Some(1), "x")),
        not(None),
        "absent, not expected so"
    );

    assert_eq!(harness.execute(swap("k", None, "a")), written(3));
    assert_eq!(harness.execute(swap("k", None, "b")), not(Some(3)));
    assert_eq!(harness.execute(swap("k", Some(2), "b")), not(Some(3)));
    assert_eq!(harness.value("k").as_deref(), Some("a"));

    assert_eq!(harness.execute(swap("k", Some(3), "b")), written(6));
    assert_eq!(harness.value("k").as_deref(), Some("b"));

    harness.execute(delete("k"));
    assert_eq!(
        harness.execute(swap("k", Some(6), "c")),
        not(None),
        "a deleted key has no version"
    );
}

#[test]
fn append_extends_a_value_up_to_the_limit() {
    let mut harness = Harness::new(Config {
        value_bytes: 20,
        ..Config::default()
    });
    let append = |value: &str| Operation::Append {
        key: bytes("k"),
        value: bytes(value),
    };
    let appended = |bytes, version| Answer::Appended { bytes, version };

    let first = harness.execute(append("ab"));
    assert_eq!(first, appended(2, harness.version()), "absent is empty");

    harness.at(10).execute(touch("k", Some(5)));
    let second = harness.execute(append("cd"));
    assert_eq!(second, appended(4, harness.version()));
    assert_eq!(harness.value("k").as_deref(), Some("abcd"));

    let given = 21;
    let limit = 20;
    let too_long = refused(Refusal::ValueTooLong { given, limit });
    assert_eq!(harness.execute(append(&"x".repeat(17))), too_long);
    assert_eq!(harness.value("k").as_deref(), Some("abcd"));

    harness.at(15).execute(get("k"));
    assert_eq!(harness.value("k"), None, "its expiry did not change");
}

#[test]
fn an_expired_key_is_absent_for_compare_and_swap() {
    let mut harness = Harness::new(Config::default());
    harness.at(10).execute(put_for(Some(5), "k", "a"));
    let version = Some(harness.version());
    let current = None;
    let late = harness.at(15).execute(swap("k", version, "b"));
    assert_eq!(late, Answer::NotSwapped { current });
    let answer = harness.execute(swap("k", None, "b"));
    assert_eq!(answer, written(harness.version()));
}

#[test]
fn delete_reports_whether_the_key_existed() {
    let mut harness = Harness::new(Config::default());
    harness.at(10).execute(put_for(Some(5), "k", "a"));
    assert_eq!(
        harness.execute(delete("k")),
        Answer::Deleted { existed: true }
    );
    assert_eq!(
        harness.execute(delete("k")),
        Answer::Deleted { existed: false }
    );
    harness.execute(put_for(Some(5), "k", "a"));
    let late = harness.at(15).execute(delete("k"));
    assert_eq!(late, Answer::Deleted { existed: false }, "it has expired");
    assert_eq!((harness.cache.len(), harness.cache.bytes()), (0, 0));
}

#[test]
fn touch_changes_only_the_expiry() {
    let mut harness = Harness::new(Config::default());
    assert_eq!(
        harness.execute(touch("k", None)),
        Answer::Touched { existed: false }
    );

    harness.at(10).execute(put("k", "a"));
    let before = harness
        .cache
        .get(b"k")
        .map(|cached| cached.versioned())
        .expect("just written");

    for (ttl, expires) in [(Some(7), Some(LogTime(27))), (None, None)] {
        let answer = harness.at(20).execute(touch("k", ttl));
        assert_eq!(answer, Answer::Touched { existed: true });
        let mut expected = before.clone();
        expected.expires = expires;
        assert_eq!(
            harness.cache.get(b"k").map(|cached| cached.versioned()),
            Some(expected)
        );
    }
}

#[test]
fn put_resets_the_expiry_and_increment_keeps_it() {
    let mut harness = Harness::new(Config::default());
    let expires = |harness: &Harness| harness.cache.get(b"k").and_then(|cached| cached.expires);
    harness.at(10).execute(put_for(Some(50), "k", "1"));
    harness.at(20).execute(add("k", 1));
    assert_eq!(expires(&harness), Some(LogTime(60)));
    harness.execute(put("k", "1"));
    assert_eq!(expires(&harness), None);
}

#[test]
fn increment_accepts_only_canonical_numbers() {
    let least = i64::MIN.to_string();
    let most = i64::MAX.to_string();
    let overflow = |value, by| refused(Refusal::Overflow { value, by });
    let not = || refused(Refusal::NotANumber);
    let counted = |value| Answer::Counted { value, version: 3 };
    let cases = [
        ("0", 1, counted(1)),
        ("5", -7, counted(-2)),
        ("-3", 3, counted(0)),
        ("-3", 0, counted(-3)),
        (most.as_str(), 0, counted(i64::MAX)),
        (most.as_str(), 1, overflow(i64::MAX, 1)),
        (least.as_str(), -1, overflow(i64::MIN, -1)),
        (least.as_str(), i64::MAX, counted(-1)),
        ("9223372036854775808", 0, not()),
        ("", 1, not()),
        ("-", 1, not()),
        ("+1", 1, not()),
        ("01", 1, not()),
        ("-0", 1, not()),
        ("-01", 1, not()),
        (" 1", 1, not()),
        ("1 ", 1, not()),
        ("1\n", 1, not()),
        ("1.0", 1, not()),
        ("0x1", 1, not()),
        ("١", 1, not()),
    ];

    for (value, by, expected) in cases {
        let mut harness = Harness::new(Config::default());
        harness.execute(put("k", value));
        assert_eq!(
            harness.execute(add("k", by)),
            expected,
            "{value:?} and {by}"
        );
        let after = match expected {
            Answer::Counted { value, .. } => value.to_string(),
            _ => value.into(),
        };
        assert_eq!(harness.value("k"), Some(after));
    }
}

#[test]
fn increment_counts_an_absent_key_as_zero() {
    let mut harness = Harness::new(Config::default());
    let version = 2;
    assert_eq!(
        harness.execute(add("k", -4)),
        Answer::Counted { value: -4, version }
    );

    harness.at(10).execute(put_for(Some(5), "k", "7"));
    let value = 1;
    let version = 4;
    assert_eq!(
        harness.at(15).execute(add("k", 1)),
        Answer::Counted { value, version }
    );
    let expires = harness.cache.get(b"k").and_then(|cached| cached.expires);
    assert_eq!(expires, None, "nothing is left of the one that expired");
}

#[test]
fn a_read_of_many_keys_answers_in_their_order() {
    let mut harness = Harness::new(Config::default());
    harness.at(10).execute(put("a", "1"));
    harness.execute(put_for(Some(5), "mortal", "2"));
    let asked = get_many(&["none", "a", "mortal", "a"]);
    let values = |answer: Answer| match answer {
        Answer::Found(Found::Values(values)) => values
            .into_iter()
            .map(|value| Some(value?.version))
            .collect::<Vec<_>>(),
        other => panic!("{other:?}"),
    };

    assert_eq!(
        values(harness.at(14).execute(asked.clone())),
        [None, Some(2), Some(3), Some(2)]
    );
    assert_eq!(
        values(harness.at(15).execute(asked)),
        [None, Some(2), None, Some(2)]
    );
}
