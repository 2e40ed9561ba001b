//! Listings by page, and the maximum size of an answer.

use super::harness::{Harness, bytes, get, get_many, list, page, put, put_for, refused};
use crate::{Answer, Config, Found, Query, Refusal};

const KEYS: [&str; 6] = ["a", "b", "b1", "b2", "b3", "c"];

fn filled() -> Harness {
    let mut harness = Harness::new(Config::default());
    for key in KEYS {
        harness.execute(put(key, "v"));
    }
    harness
}

#[test]
fn a_page_continues_after_the_last_key() {
    type Case = (
        &'static str,
        Option<&'static str>,
        u32,
        &'static [&'static str],
        bool,
    );
    let cases: [Case; 15] = [
        ("", None, 9, &KEYS, false),
        ("", None, 6, &KEYS, false),
        ("", None, 5, &KEYS[..5], true),
        ("", Some("b2"), 9, &["b3", "c"], false),
        ("", Some("bx"), 9, &["c"], false),
        ("", Some(""), 1, &["a"], true),
        ("b", None, 4, &["b", "b1", "b2", "b3"], false),
        ("b", None, 3, &["b", "b1", "b2"], true),
        ("b", Some("b2"), 1, &["b3"], false),
        ("b", Some("b3"), 1, &[], false),
        ("b", Some("a"), 2, &["b", "b1"], true),
        ("b1", Some("a"), 2, &["b1"], false),
        ("b", Some("c"), 2, &[], false),
        ("d", None, 2, &[], false),
        ("b1x", None, 2, &[], false),
    ];

    let mut harness = filled();
    for (prefix, after, limit, keys, more) in cases {
        let found = page(harness.execute(list(prefix, after, limit)));
        let expected = (keys.iter().map(|key| (*key).to_owned()).collect(), more);
        assert_eq!(found, expected, "{prefix:?} after {after:?}, {limit}");
    }
}

#[test]
fn pages_omit_expired_keys() {
    let config = Config {
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    for (key, ttl) in [
        ("a", Some(5)),
        ("b", None),
        ("c", Some(5)),
        ("d", None),
        ("e", Some(5)),
    ] {
        harness.at(10).execute(put_for(ttl, key, "v"));
    }

    let (keys, more) = page(harness.at(15).execute(list("", None, 2)));
    assert_eq!(harness.cache.len(), 4, "only one of three is removed");
    assert_eq!((keys, more), (vec!["b".into(), "d".into()], false));
}

#[test]
fn a_page_ends_at_its_size_limit_but_has_one_key() {
    let keys = |found_bytes, limit| {
        let mut harness = Harness::new(Config {
            found_bytes,
            ..Config::default()
        });
        for key in ["aaaa", "bbbb", "cccc"] {
            harness.execute(put(key, "a value counts for nothing here"));
        }
        let (keys, more) = page(harness.execute(list("", None, limit)));
        (keys.len(), more)
    };

    assert_eq!(keys(12, 9), (3, false));
    assert_eq!(keys(11, 9), (2, true));
    assert_eq!(keys(8, 9), (2, true));
    assert_eq!(keys(12, 2), (2, true));
    assert_eq!(keys(1, 9), (1, true));
}

#[test]
fn a_read_of_many_keys_that_finds_too_much_is_refused() {
    let mut harness = Harness::new(Config {
        found_bytes: 7,
        ..Config::default()
    });
    harness.execute(put("a", "four"));
    harness.execute(put("b", "three"));

    let found = 9;
    let limit = 7;
    let refusal = Refusal::FoundTooLarge { found, limit };
    assert_eq!(
        harness.execute(get_many(&["a", "b"])),
        refused(refusal.clone())
    );

    let keys = vec![bytes("a"), bytes("b")];
    let now = harness.cache.time();
    let found = harness.cache.find(&Query::GetMany { keys }, now);
    assert_eq!(found, Err(refusal));

    let one = harness.execute(get_many(&["a", "absent"]));
    assert!(matches!(one, Answer::Found(Found::Values(_))), "{one:?}");

    harness.execute(put("b", "longer than that"));
    let one = harness.execute(get("b"));
    assert!(
        matches!(one, Answer::Found(Found::Value(Some(_)))),
        "{one:?}"
    );
}
