//! What the comparison with a real Redis can't show: exact times, sizes, work, limits and levels.

use crate::Value;
use crate::testing::Tester;
use flotilla_cache::{Answer, Cache, Config, FrozenContents, MIN_EXCESS, Operation, PolicyKind};
use flotilla_types::Level;

/// The stream `s` has the ids from 1 to `count`, and the group `g` has read none.
fn with_jobs(count: u32, config: Config) -> Tester {
    let mut tester = Tester::new(config);
    tester.check("XGROUP CREATE s g $ MKSTREAM => OK");
    (1..=count).for_each(|id| drop(tester.ask(&format!("XADD s {id} n {id}"))));
    tester
}

#[test]
fn an_entry_is_pending_until_it_is_acknowledged_and_can_be_claimed_when_it_is_idle() {
    with_jobs(3, Config::default()).check(
        r#"
        XREADGROUP GROUP g ann COUNT 2 STREAMS s > => [["s" [["1-0" ["n" "1"]] ["2-0" ["n" "2"]]]]]
        wait 40
        XREADGROUP GROUP g bob STREAMS s > => [["s" [["3-0" ["n" "3"]]]]]
        wait 9
        XCLAIM s g eve 50 1 => []
        XINFO CONSUMERS s g => [["name" "ann" "pending" 2 "idle" 49 "inactive" 49] ["name" "bob" "pending" 1 "idle" 9 "inactive" 9] ["name" "eve" "pending" 0 "idle" 0 "inactive" -1]]
        wait 1
        XPENDING s g IDLE 50 (1 + 9 => [["2-0" "ann" 50 1]]
        XDEL s 2 => 1
        XREADGROUP GROUP g ann STREAMS s 1 => [["s" [["2-0" nil]]]]
        XAUTOCLAIM s g eve 50 0 => ["0-0" [["1-0" ["n" "1"]]] ["2-0"]]
        XPENDING s g - + 9 => [["1-0" "eve" 0 2] ["3-0" "bob" 10 1]]
        XACK s g 1 1 2 => 1
        XPENDING s g => [1 "3-0" "3-0" [["bob" "1"]]]
    "#,
    );
}

#[test]
fn groups_count_towards_the_capacity_and_go_with_their_key() {
    let mut tester = with_jobs(3, Config::default());
    let before = tester.cache.bytes();

    tester.check("XGROUP CREATE s other 0 => OK\nXREADGROUP GROUP other ann STREAMS s > => [[…");
    assert_eq!(
        tester.cache.bytes() - before,
        (88 + 5) + (136 + 2 * 3) + 3 * 168
    );

    tester.check(
        "
        COPY s copy => 1
        XGROUP DESTROY s other => 1
        RENAME copy moved => OK
        XGROUP DELCONSUMER moved other ann => 3
        XPENDING moved other => [0 nil nil nil]
        DEL moved => 1
    ",
    );
    assert_eq!(tester.cache.bytes(), before);

    with_jobs(0, Config::default()).check("XGROUP DESTROY s g => 1\nTYPE s => stream");
}

#[test]
fn a_command_or_a_transaction_that_fails_delivers_nothing() {
    let mut tester = with_jobs(3, Config::default());
    let before = tester.cache.content_digest();

    tester.check("XREADGROUP GROUP g ann STREAMS s absent > > => NOGROUP…");
    tester.check(&format!(
        "XREADGROUP GROUP g {} STREAMS s > => ERR the name of…",
        "x".repeat(1 + Config::default().key_bytes as usize)
    ));

    let lines = ["XREADGROUP GROUP g ann STREAMS s >", "XACK s g 1", "INCR s"];
    let answer = tester.apply(Operation::Batch(
        lines.map(|line| tester.command(line)).into(),
    ));
    assert!(matches!(answer, Answer::BatchNotDone { at: 2, .. }));
    assert_eq!(tester.cache.content_digest(), before);

    tester.check("XGROUP SETID s g 1 => OK");
    assert_ne!(tester.cache.content_digest(), before);
}

#[test]
fn servers_notice_a_group_that_differs() {
    let digest = |id: u32, part: u64| {
        let mut tester = with_jobs(3, Config::default());
        tester.check(&format!("XGROUP SETID s g {id} => OK"));
        let mut frozen = FrozenContents::of(&tester.cache);
        (0..100).find_map(|_| frozen.read(part)).unwrap()
    };
    assert_eq!(digest(1, 1), digest(1, u64::MAX));
    assert_ne!(digest(1, 1), digest(2, 1));
}

#[test]
fn the_work_of_a_command_does_not_grow_with_the_pending_entries() {
    let work = |count: u32| {
        let mut tester = with_jobs(count + 1, Config::default());
        tester.check(&format!(
            "XREADGROUP GROUP g ann COUNT {count} STREAMS s > => [[…"
        ));
        [
            "XREADGROUP GROUP g bob STREAMS s >",
            "XREADGROUP GROUP g bob STREAMS s 0",
            "XPENDING s g",
            "XPENDING s g - + 9 bob",
            "XCLAIM s g bob 0 500",
            "XAUTOCLAIM s g bob 9999 0 COUNT 5",
            "XACK s g 700",
            "XINFO STREAM s FULL",
            "XGROUP DELCONSUMER s g bob",
        ]
        .map(|line| tester.work(line))
    };

    let few = work(1_100);
    assert_eq!(few, work(4_400));
    assert!(
        few.iter().all(|work| (100..3_000).contains(work)),
        "{few:?}"
    );
}

#[test]
fn a_backlog_that_is_larger_than_a_reply_is_read_in_parts() {
    let mut tester = with_jobs(
        1_000,
        Config {
            found_bytes: 65_536,

            ..Config::default()
        },
    );
    tester.check(
        r#"
        XREADGROUP GROUP g ann STREAMS s > => [["s" [["1-0" …
        XPENDING s g => [370 "1-0" "370-0" …
        XREADGROUP GROUP g ann STREAMS s > => [["s" [["371-0" …
        XAUTOCLAIM s g bob 0 0 COUNT 999 => ["371-0" …
    "#,
    );
}

#[test]
fn workers_drain_a_stream_however_full_the_cache_is() {
    let mut tester = with_jobs(
        1_200,
        Config {
            policy: PolicyKind::NoEviction,
            value_bytes: 1 << 20,
            batch_bytes: 2 << 20,
            found_bytes: 2 << 20,
            ..Config::default()
        },
    );
    for key in 0..=MIN_EXCESS / 1_000_000 + 1 {
        assert_eq!(
            tester.ask(&format!("SETRANGE {key} 999999 x")),
            Value::Integer(1_000_000)
        );
    }
    tester.apply(Operation::Configure(vec![(
        "maxmemory".into(),
        "100000".into(),
    )]));

    tester.check(
        r#"
        XADD s * n 0 => OOM…
        XGROUP CREATE s other 0 => OOM…
        XREADGROUP GROUP g ann STREAMS s > => [[…
        XPENDING s g => [999 …
        XREADGROUP GROUP g ann STREAMS s > => OOM…
        XAUTOCLAIM s g ann 0 0 COUNT 1 JUSTID => ["2-0" ["1-0"] []]
        XACK s g 1 => 1
        XDEL s 1 => 1
        XREADGROUP GROUP g ann STREAMS s > => [["s" [["1000-0" ["n" "1000"]]]]]
        EVAL "XGROUP DELCONSUMER s g ann" 0 => 999
    "#,
    );
}

#[test]
fn a_stream_of_level_2_begins_to_count_with_the_entries_that_it_has() {
    let mut tester = Tester::at(Level::TWO, Config::default());
    (1..=5).for_each(|id| drop(tester.ask(&format!("XADD s MAXLEN 4 {id} n 1"))));
    tester
        .check("XDEL s 5 => 1\nXTRIM s MAXLEN 2 => 1\nXGROUP CREATE s g 0 => ERR unknown command…");
    tester.raise(Level::THREE);
    tester.check("XADD s MAXLEN 2 6 n 1 => \"6-0\"\nXDEL s 4 9 => 1\nXTRIM s MAXLEN 0 => 1");
    let info = tester.ask("XINFO STREAM s").to_string();
    assert!(
        info.contains(r#""max-deleted-entry-id" "4-0" "entries-added" 3"#),
        "{info}"
    );
}

#[test]
fn no_command_panics_on_the_groups_of_a_damaged_snapshot() {
    let mut tester = with_jobs(3, Config::default());
    tester.check("XREADGROUP GROUP g ann COUNT 2 STREAMS s > => [[…\nPING => PONG");
    let whole = tester.cache.snapshot();
    let mut worked = 0;
    let stream = |cache: &Cache| {
        cache
            .get_in(0, b"s")
            .and_then(|cached| cached.collection().cloned())
    };
    let original = stream(&tester.cache);

    for (at, flipped) in (0..whole.len()).flat_map(|at| [(at, 1), (at, 2), (at, 0x80)]) {
        let mut bytes = whole.to_vec();
        bytes[at] ^= flipped;
        match Cache::restore(Config::default(), &bytes) {
            Ok(cache) if stream(&cache) != original => tester.cache = cache,
            _ => continue,
        }
        for line in [
            "XINFO STREAM s FULL",
            "XREADGROUP GROUP g bob STREAMS s >",
            "XACK s g 1",
        ] {
            tester.ask(line);
        }
        worked += usize::from(tester.ask("XGROUP DESTROY s g") == Value::Integer(1));
    }

    assert!(worked > 100, "{worked}");
}
