//! What level 4 evicts: by `volatile-lru`, and nothing for a reply.

use crate::testing::Tester;
use crate::{Value, Version};
use flotilla_cache::{Answer, Cache, Config, Operation};
use flotilla_types::Level;

fn configure(tester: &mut Tester, name: &str, value: &str) -> Answer {
    tester.apply(Operation::Configure(vec![(name.into(), value.into())]))
}

fn cache(level: Level, policy: &str) -> Tester {
    let config = Config {
        maxmemory: 20_000,
        ..Config::default()
    };
    let mut tester = Tester::at(level, config);
    assert_eq!(configure(&mut tester, "policy", policy), Answer::Configured);
    tester
}

/// Fills the cache with keys of 1 kB that live for a day.
fn fill(tester: &mut Tester, keys: std::ops::Range<u32>) {
    let page = "x".repeat(1_000);
    keys.for_each(|key| tester.check(&format!("SET page{key} {page} EX 86400 => OK")));
}

fn next_victims(cache: &Cache) -> String {
    let all = cache.next_victims(9).into_iter();
    let keys = all.map(|id| cache.key_of(id).unwrap());
    String::from_utf8(Vec::from_iter(keys).concat()).unwrap()
}

/// The figures for `volatile-lru` are those of Valkey.
#[test]
fn keys_in_use_outlast_those_that_expire_later() {
    for (policy, expected) in [
        ("volatile-lru", (199, 1, 200)),
        ("volatile-ttl", (0, 200, 1)),
    ] {
        let mut tester = cache(Level::NEWEST, policy);
        let mut hits = 0;
        let mut grants = 0;
        let mut count = Value::Nil;
        fill(&mut tester, 1_000..1_020);
        for round in 0..200 {
            match tester.ask("GET hot") {
                Value::Nil => tester.check(&format!("SET hot {} EX 600 => OK", "x".repeat(600))),
                _ => hits += 1,
            }
            grants += u32::from(tester.ask("SET lock mine NX EX 50") == Value::OK);
            count = tester.ask("INCR counter");
            tester.ask("EXPIRE counter 60 NX");
            fill(&mut tester, 2 * round..2 * round + 2);
        }
        let count: u32 = count.to_string().parse().unwrap();
        assert_eq!((hits, grants, count), expected, "{policy}");
    }
}

#[test]
fn volatile_lru_follows_each_change_of_an_expiry() {
    let mut tester = cache(Level::NEWEST, "lru");
    tester.check("SET a 1 EX 9 => OK\nSET b 1 => OK\nSET c 1 EX 5 => OK\nSET d 1 EX 7 => OK");
    configure(&mut tester, "policy", "volatile-lru");

    for (line, victims) in [
        ("TTL a", "acd"),
        ("GET a", "cda"),
        ("EXPIRE b 3", "cdab"),
        ("PERSIST d", "cab"),
        ("SET c 2", "ab"),
        ("SETNX a 2", "ba"),
        ("EXPIRE b 1 GT", "ab"),
        ("RENAME a e", "be"),
        ("EVAL 'PERSIST b;NONSENSE' 0", "e"),
        ("SET d 2 EX 1", "ed"),
    ] {
        tester.ask(line);
        assert_eq!(next_victims(&tester.cache), victims, "{line}");
        tester.cache.check_invariants();
        let restored = Cache::restore(Config::default(), &tester.cache.snapshot());
        assert_eq!(restored.as_ref(), Ok(&tester.cache), "{line}");
    }

    fill(&mut tester, 0..40);
    tester.check("EXISTS b c => 2\nEXISTS d e => 0");
    tester.check(&format!("SET large {} => OOM…", "x".repeat(17_500)));

    configure(&mut tester, "policy", "lru");
    fill(&mut tester, 40..80);
    tester.check("EXISTS b c => 0");
}

#[test]
fn volatile_lru_outlasts_the_removal_of_all_keys_at_once() {
    let mut tester = cache(Level::NEWEST, "volatile-lru");
    configure(&mut tester, "maxmemory", "0");
    (0..5_000).for_each(|key| drop(tester.ask(&format!("SET {key} 1"))));
    tester.check("FLUSHALL => OK\nSET a 1 EX 9 => OK\nSET b 1 EX 1 => OK");
    assert_eq!(next_victims(&tester.cache), "ab");
    let info = tester.ask("EVAL 'INFO memory' 0").encoded(Version::Resp2);
    assert!(String::from_utf8_lossy(&info).contains("maxmemory_policy:volatile-lru"));
}

#[test]
fn level_3_does_not_know_volatile_lru() {
    let answer = configure(&mut cache(Level::THREE, "lru"), "policy", "volatile-lru");
    let Answer::Refused(why) = answer else {
        panic!("{answer:?}");
    };
    assert!(
        why.to_string().ends_with("noeviction, volatile-ttl"),
        "{why}"
    );
}

#[test]
fn a_transaction_that_only_reads_takes_no_room_and_makes_none() {
    for (level, is_harmless) in [(Level::THREE, false), (Level::FOUR, true)] {
        let mut tester = cache(level, "noeviction");
        fill(&mut tester, 0..14);
        let before = tester.cache.memory();
        tester.transact("GET page0;GET page1");
        assert_eq!(tester.cache.memory() == before, is_harmless);

        // A cache above its limit gets a key that it may evict.
        (0..14).for_each(|key| drop(tester.ask(&format!("PERSIST page{key}"))));
        configure(&mut tester, "policy", "volatile-ttl");
        configure(&mut tester, "maxmemory", "5000");
        tester.check("EXPIRE page0 9 => 1");
        tester.transact("GET page1");
        tester.ask("EVAL 'GET page1' 0");
        assert_eq!(tester.cache.len() == 14, is_harmless);
    }
}
