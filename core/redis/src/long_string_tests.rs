//! Long strings change in place, which no client and no server of an earlier release may notice.

use crate::testing::Tester;
use core::hash::{Hash, Hasher};
use flotilla_cache::{Config, Operation, PolicyKind, RedisCommand};
use flotilla_types::{Fingerprint, Level, LogTime, Rng};

fn random_line(rng: &mut Rng) -> String {
    let [key, other] = [(); 2].map(|()| rng.below(4));
    let at = [0, 4_085, 9_000, 12_990][rng.below(4) as usize] + rng.below(12);
    let bit = 8 * at + rng.below(8);
    let number = rng.below(2);
    let text = key.to_string().repeat(1 << rng.below(11));

    match rng.below(20) {
        0..3 => format!("SETBIT {key} {bit} {number}"),
        3..6 => format!("SETRANGE {key} {at} {text}"),
        6..8 => format!("APPEND {key} {text}"),
        8 => format!("BITFIELD {key} INCRBY i13 {bit} {number} GET i64 {bit} SET u3 {at} 0"),
        9 => format!("BITFIELD {key} INCRBY u9 {bit} 1 INCRBY u9 {bit} -1 GET u8 999999"),
        10 => format!("RENAME {key} {other}"),
        11 => format!("COPY {key} {other} REPLACE"),
        12 => format!("GETEX {key} EX 99"),
        13 => format!("GETRANGE {key} {number} {at}"),
        14 => format!("BITPOS {key} {number} {at}"),
        15 => format!("GETSET {key} {}", "x".repeat(at as usize + 1)),
        16 => format!("PFADD {key} {at} {bit} {at}"),
        17 => format!("DEL {key};SET {key} HYLL;SETBIT {key} 98431 0;PFADD {key} {at} {bit}"),
        18 => format!("MOVE {key} 1;SWAPDB 0 {number}"),
        _ => format!("DEL {key}"),
    }
}

/// Commands alone, in scripts and in transactions, of which many fail.
fn random_operation(tester: &Tester, rng: &mut Rng) -> Operation {
    let mut all = Vec::new();
    for _ in 0..4 {
        let lines = [random_line(rng), random_line(rng)].join(";");
        match rng.below(12) {
            0 => all.push(tester.command(&format!("EVAL '{lines};NONSENSE' 0"))),
            1..4 => all.push(tester.command(&format!("EVAL '{lines}' 0"))),
            _ => all.extend(lines.split(';').map(|line| tester.command(line))),
        }
    }
    match rng.below(2) {
        0 => Operation::Batch(all),
        _ => Operation::Series(all),
    }
}

/// The digests of what clients see, and of all that servers count and store. The cache is often
/// full.
fn digests(level: Level) -> [u64; 2] {
    let mut rng = Rng::new(1);
    let mut seen = Fingerprint::default();
    let mut counted = Fingerprint::default();
    for policy in [PolicyKind::Lru, PolicyKind::S3Fifo, PolicyKind::NoEviction] {
        let config = Config {
            policy,
            capacity_bytes: 30_000,
            value_bytes: 13_000,
            ..Config::default()
        };
        let mut tester = Tester::at(level, config);

        for _ in 0..400 {
            let cache = &tester.cache;
            let held = rng.chance(200_000).then(|| (cache.clone(), cache.digest()));
            let answer = tester.apply(random_operation(&tester, &mut rng));
            assert!(held.is_none_or(|(clone, digest)| clone.digest() == digest));

            let cache = &tester.cache;
            cache.check_invariants();
            (answer, cache.content_digest()).hash(&mut seen);
            (tester.work, cache.memory(), cache.memory_written()).hash(&mut counted);
            (cache.digest(), cache.snapshot()).hash(&mut counted);
        }
    }
    [seen.finish(), counted.finish()]
}

/// The numbers are from code that copied a string for each change, as release 0.4.0 does.
#[test]
fn released_levels_keep_their_results_and_counts_and_level_5_has_the_same_results() {
    let released = [Level::TWO, Level::THREE, Level::FOUR].map(digests);
    assert_eq!(
        released,
        [
            [4_713_978_852_210_342_502, 8_708_211_693_697_033_775],
            [9_515_006_520_269_780_238, 9_724_202_970_218_093_438],
            [9_276_883_052_736_254_320, 14_623_256_965_107_858_862]
        ]
    );
    assert_eq!(digests(Level::FIVE)[0], released[2][0]);
}

/// Returns a cache whose key `k` has 12 MB.
fn with_bloom_filter(level: Level) -> Tester {
    let config = Config {
        value_bytes: 16 << 20,
        capacity_bytes: 64 << 20,
        ..Config::default()
    };
    let mut tester = Tester::at(level, config);
    tester.work("SETRANGE k 11999999 x");
    tester
}

#[test]
fn from_level_5_on_a_script_may_set_70_bits_of_a_bloom_filter() {
    let calls = Vec::from_iter((1..=70).map(|bit| format!("SETBIT k {bit}000 1"))).join(";");
    for (level, reply, bit) in [
        (Level::FOUR, "ERR the script was stopped", "0"),
        (Level::FIVE, "0", "1"),
    ] {
        let mut tester = with_bloom_filter(level);
        assert!(
            tester
                .ask(&format!("EVAL '{calls}' 0"))
                .to_string()
                .starts_with(reply)
        );
        assert_eq!(tester.ask("GETBIT k 1000").to_string(), bit);
    }
}

#[test]
fn pfadd_counts_only_the_dense_registers_that_it_changes() {
    let mut tester = Tester::new(Config::default());
    tester.check("SET k HYLL => OK\nSETBIT k 98431 0 => 0");
    assert!(tester.work("PFADD k a") < 200);
    tester.check("PFCOUNT k => 1");
}

#[test]
fn a_string_counts_as_written_once_for_each_clone() {
    let mut tester = with_bloom_filter(Level::NEWEST);
    for _ in 0..2 {
        tester.cache.expect_copies();
        let before = tester.cache.memory_written();
        assert!(tester.transact("APPEND k x;INCR k").starts_with("ERR"));
        for _ in 0..10 {
            tester.work("APPEND k x");
        }
        assert_eq!((tester.cache.memory_written() - before) / 12_000_000, 1);
    }
}

#[test]
fn a_reply_keeps_its_bytes_and_only_a_large_one_causes_a_copy() {
    let mut tester = with_bloom_filter(Level::NEWEST);
    let address = |tester: &Tester| tester.cache.get(b"k").unwrap().value().as_ptr();
    for (end, causes_copy) in [("999", false), ("-1", true)] {
        let read = [RedisCommand::new(
            ["GETRANGE", "k", "0", end].map(Into::into).into(),
        )];
        let replied = tester
            .cache
            .read(&read, LogTime::ZERO, LogTime::ZERO, 0, crate::read);
        let bytes = replied.replies[0].concat();
        let before = address(&tester);
        tester.work("BITFIELD k INCRBY u8 0 1");
        assert!(replied.replies[0].concat() == bytes);
        assert_eq!(address(&tester) != before, causes_copy);
    }
}
