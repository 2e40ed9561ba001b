//! Compact encodings as replicated state. The oracle compares their order with a real Redis.

use crate::testing::{Tester, check};
use flotilla_cache::{Config, FrozenContents};
use flotilla_types::Level;

/// Repeats `words` for each number from `count` down to 1, which replaces `#`.
fn numbered(words: &str, count: usize) -> String {
    let numbers = (1..=count).rev();
    numbers
        .map(|number| words.replace('#', &number.to_string()) + " ")
        .collect()
}

#[test]
fn small_collections_are_listed_and_scanned_in_the_order_of_redis() {
    check(
        r#"
        HSET bucket last 1 tokens 2 burst 3 => 3
        HDEL bucket tokens => 1
        HSET bucket tokens 4 last 5 => 1
        HGETALL bucket => ["last" "5" "burst" "3" "tokens" "4"]
        SADD s 10 -3 9 => 3
        SMEMBERS s => ["-3" "9" "10"]
        SADD s 01 2 => 2
        SREM s 01 => 1
        SSCAN s 0 COUNT 1 => ["0" ["-3" "9" "10" "2"]]
        SORT s BY nosort DESC => ["-3" "9" "10" "2"]
        EVAL 'SORT s BY nosort' 0 => ["-3" "10" "2" "9"]
        ZADD z 3 a 1 b 2 c => 3
        ZSCAN z 0 => ["0" ["b" "1" "c" "2" "a" "3"]]
    "#,
    );
}

#[test]
fn outgrown_and_older_collections_have_the_order_of_level_six() {
    let long = "x".repeat(65);
    for (add, item, count, excess, scan) in [
        ("HSET", "f# v", 512, "more v", "HSCAN"),
        ("HSET", "f# v", 9, &format!("f1 {long}"), "HSCAN"),
        ("SADD", "#", 512, "0", "SSCAN"),
        ("SADD", "#", 128, "more", "SSCAN"),
        ("SADD", "m#", 9, &long, "SSCAN"),
        ("ZADD", "# m#", 128, "0 more", "ZSCAN"),
    ] {
        let [older, newer] = [Level::SIX, Level::SEVEN].map(|level| {
            let mut tester = Tester::at(level, Config::default());
            tester.ask(&format!("{add} k {}", numbered(item, count)));
            tester.raise(Level::SEVEN);
            let before = tester.ask(&format!("{scan} k 0"));
            tester.check(&format!("{add} k {excess} => …"));
            (before, tester.ask(&format!("{scan} k 0")))
        });
        assert_ne!(older.0, newer.0, "{add} {item}");
        assert_eq!(older.1, newer.1, "{add} {item}");
    }
}

#[test]
fn a_rollback_restores_the_encoding_and_the_order() {
    let mut tester = Tester::new(Config::default());
    tester.check("HSET h c 1 a 2 b 3 => 3");
    tester.transact(&format!("HDEL h c;HSET h c {};INCR h", "x".repeat(65)));
    tester.check(r#"HKEYS h => ["c" "a" "b"]"#);
    tester.check(r#"OBJECT ENCODING h => "listpack""#);
}

#[test]
fn digests_tell_encodings_of_the_same_members_apart() {
    let digests = ["2", "word", &"x".repeat(65)].map(|removed| {
        let mut tester = Tester::new(Config::default());
        tester.check(&format!("SADD s 1 {removed} => 2\nSREM s {removed} => 1"));
        let frozen = FrozenContents::of(&tester.cache).read(u64::MAX);
        (frozen, tester.cache.content_digest())
    });
    for (one, other) in [(0, 1), (0, 2), (1, 2)] {
        assert_ne!(digests[one].0, digests[other].0);
        assert_ne!(digests[one].1, digests[other].1);
    }
}

#[test]
fn a_compact_hash_that_exceeds_one_reply_is_scanned_in_pages() {
    let [older, newer] = [Level::SIX, Level::SEVEN].map(|level| {
        let config = Config {
            found_bytes: 65_536,
            ..Config::default()
        };
        let mut tester = Tester::at(level, config);
        tester.ask(&format!("HSET h {}", numbered("field# value#", 512)));
        ["HSCAN h 0", "HSCAN h 2000000000000000"].map(|line| tester.ask(line))
    });
    assert_eq!(older, newer);
}
