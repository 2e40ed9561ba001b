//! Which collections count the smaller size of level 8, and what happens when they outgrow it.

use crate::testing::Tester;
use flotilla_cache::{Config, PolicyKind};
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
        Tester::new(config).check(&format!(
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
