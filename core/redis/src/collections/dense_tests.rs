//! Which collections count the smaller size of level 8, and what happens when they outgrow it.

use crate::testing::Tester;
use flotilla_cache::{Cache, Config, PolicyKind};
use flotilla_types::Level;

#[test]
fn only_collections_created_at_level_8_count_less() {
    let mut tester = Tester::at(Level::SEVEN, Config::default());
    tester.check("SADD a 1 2 => 2\nMEMORY USAGE a => 545");
    tester.raise(Level::EIGHT);

    let long = "x".repeat(256);
    tester.check(&format!(
        "
        MEMORY USAGE a => 545
        RENAME a b => OK
        MEMORY USAGE b => 545
        SADD c 1 2 => 2
        COPY c d => 1
        MEMORY USAGE d => 311
        SORT b STORE e => 2
        MEMORY USAGE e => 311
        SADD c {long} => 1
        SADD long {long} => 1
        SDIFFSTORE f c long => 2
        MEMORY USAGE f => 311
        SREM c {long} => 1
        MEMORY USAGE c => 545
    "
    ));
}

/// Tells whether a list counts the smaller size.
fn is_dense(tester: &Tester, key: &str) -> bool {
    let cached = tester.cache.get_in(0, key.as_bytes()).expect("it exists");
    let list = cached.collection().expect("it is a list");
    let bytes: usize = list.iter().map(|item| item.name().len()).sum();
    list.size() == (80 + bytes + 8 * list.len()) as u64
}

#[test]
fn the_limits_of_the_mark_follow_the_level() {
    let long = "x".repeat(128);
    for (level, element, most) in [
        (Level::EIGHT, "x", 128),
        (Level::EIGHT, &long, 64),
        (Level::NINE, "x", 512),
        (Level::NINE, &long, 256),
    ] {
        let mut tester = Tester::at(level, Config::default());
        let others = format!("{element} ").repeat(most - 1);
        tester.work(&format!("RPUSH a {element}"));
        for (line, key, expected) in [
            (format!("RPUSH a {others}"), "a", true),
            (format!("RPUSH b {others} {element}"), "b", true),
            (format!("RPUSH c {others} {element} x"), "c", false),
            ("SORT a ALPHA STORE d".into(), "d", true),
            ("SORT c ALPHA STORE d".into(), "d", false),
            ("COPY a e".into(), "e", true),
            ("RENAME e f".into(), "f", true),
            ("LMOVE f f LEFT RIGHT".into(), "f", true),
            ("RPUSH f x".into(), "f", false),
        ] {
            tester.work(&line);
            assert_eq!(is_dense(&tester, key), expected, "{level}, {most}, {key}");
        }
    }
}

#[test]
fn level_9_widens_the_marks_that_exist_and_recounts_nothing() {
    let elements = "x ".repeat(128);
    let restore = |cache: &Cache| Cache::restore(Config::default(), &cache.snapshot()).unwrap();
    let mut applied = Tester::at(Level::EIGHT, Config::default());
    applied.work(&format!("RPUSH kept {elements}"));
    applied.work(&format!("RPUSH lost {elements}"));
    applied.work("RPUSH lost x");
    applied.work("LTRIM lost 0 99");
    let mut restored = applied.clone();
    restored.cache = restore(&applied.cache);

    for tester in [&mut applied, &mut restored] {
        let memory = tester.cache.memory();
        tester.raise(Level::NINE);
        assert_eq!(tester.cache.memory(), memory);
        for (key, expected) in [("kept", true), ("lost", false)] {
            tester.work(&format!("RPUSH {key} {elements}"));
            assert_eq!(is_dense(tester, key), expected, "{key}");
        }
    }
    assert_eq!(restored.cache.snapshot(), applied.cache.snapshot());
    assert_eq!(restore(&applied.cache), applied.cache);
}

#[test]
fn losing_the_mark_counts_as_work_from_level_9_even_if_the_write_is_refused() {
    let long = "x".repeat(256);
    for (level, capacity_bytes, reply, counts_all) in [
        (Level::EIGHT, 9_000, "101", false),
        (Level::NINE, 9_000, "101", true),
        (Level::NINE, 3_000, "ERR key and value have…", true),
    ] {
        let config = Config {
            capacity_bytes,
            ..Config::default()
        };
        let mut tester = Tester::at(level, config);
        tester.work(&format!("RPUSH k {}", "x ".repeat(100)));
        tester.check(&format!("RPUSH k {long} => {reply}"));
        assert_eq!(tester.work >= 30 * 100, counts_all, "{level}, {reply}");
    }
}

#[test]
fn a_page_of_a_sorted_set_that_may_be_packed_counts_all_members_as_work() {
    for (level, len, counts_all) in [
        (Level::EIGHT, 512, false),
        (Level::NINE, 128, false),
        (Level::NINE, 129, true),
        (Level::NINE, 512, true),
        (Level::NINE, 513, false),
    ] {
        let mut tester = Tester::at(level, Config::default());
        let members = String::from_iter((0..len).map(|number| format!(" 0 {number}")));
        tester.work(&format!("ZADD k{members}"));
        let work = tester.work("ZSCAN k 0");
        assert_eq!(work >= 20 * len, counts_all, "{level}, {len}: {work}");
    }
}

#[test]
fn a_write_needs_room_for_the_jump_only_if_it_outgrows_the_mark() {
    let elements = "x ".repeat(127);
    for (policy, capacity_bytes, reply, len, others) in [
        (PolicyKind::NoEviction, 8_000, "OOM…", 128, 1),
        (PolicyKind::NoEviction, 9_000, "129", 129, 1),
        (PolicyKind::VolatileTtl, 8_000, "129", 129, 0),
        (PolicyKind::Lru, 8_000, "129", 129, 0),
        (
            PolicyKind::Lru,
            7_000,
            "ERR key and value have 7546 bytes…",
            128,
            1,
        ),
    ] {
        let config = Config {
            policy,
            capacity_bytes,
            ..Config::default()
        };
        Tester::at(Level::EIGHT, config).check(&format!(
            "
            SETRANGE other 999 x => 1000
            EXPIRE other 9 => 1
            RPUSH k {elements} => 127
            RPUSH k x => 128
            DBSIZE => 2
            RPUSH k x => {reply}
            LLEN k => {len}
            EXISTS other => {others}
        "
        ));
    }
}

#[test]
fn the_copy_that_a_snapshot_causes_counts_as_written_once() {
    let mut tester = Tester::new(Config::default());
    tester.ask(&format!("RPUSH k {}", "twenty-bytes-of-text ".repeat(100)));
    for _ in 0..2 {
        tester.cache.expect_copies();
        let [first, second] = [(); 2].map(|()| {
            let before = tester.cache.memory_written();
            tester.ask("LPOP k");
            tester.cache.memory_written() - before
        });
        assert!(first > 2_000 && second < 1_000, "{first}, {second}");
    }
}
