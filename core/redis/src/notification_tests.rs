//! Keyspace notifications where no real Redis can be the oracle: log time, eviction, rollbacks,
//! typed operations and work.

use crate::testing::Tester;
use crate::{COMMANDS, Run, join_line, random_word};
use flotilla_cache::{Answer, Config, Notice, Operation, PolicyKind, TimeToLive};
use flotilla_types::Rng;

fn configure(tester: &mut Tester, flags: &str) -> Answer {
    tester.apply(Operation::Configure(vec![(
        "notify_keyspace_events".into(),
        flags.into(),
    )]))
}

fn notifying(flags: &str, config: Config) -> Tester {
    let mut tester = Tester::new(config);
    assert_eq!(configure(&mut tester, flags), Answer::Configured);
    tester
}

/// Lists the events of the latest entry, each with its key.
fn events(tester: &Tester) -> String {
    let events = tester.notices.iter().filter_map(|notice| match notice {
        Notice::Keyspace(one) => Some(format!("{} {}", one.event, one.key.escape_ascii())),
        _ => None,
    });
    Vec::from_iter(events).join(", ")
}

#[test]
fn the_setting_is_normalized_and_survives_a_snapshot() {
    for (given, shown) in [
        ("", ""),
        ("Exg", "gxE"),
        ("KEA", "AKE"),
        ("nKdtexzhsl$g", "AnK"),
    ] {
        let mut tester = notifying(given, Config::default());
        tester.check("");
        assert!(matches!(configure(&mut tester, "kea"), Answer::Refused(_)));
        assert_eq!(
            tester
                .cache
                .settings()
                .added
                .notify_keyspace_events
                .to_string(),
            shown
        );
    }
}

#[test]
fn an_expired_key_is_reported_once_by_the_entry_that_removes_it() {
    for (line, first, then) in [
        ("GET b", "expired a", "expired b"),
        ("SET b 2", "expired a, expired b, new b, set b", ""),
        ("SADD b m", "expired a, expired b, new b, sadd b", ""),
        ("DEL b", "expired a, expired b", ""),
        ("FLUSHALL", "expired a, expired b", ""),
        ("SET b x;INCR b", "expired a", "expired b"),
    ] {
        let mut tester = notifying(
            "EAn",
            Config {
                expired_per_entry: 1,
                ..Config::default()
            },
        );
        tester.steps("SET a 1 PX 5 => OK\nSET b 1 PX 5 => OK\nwait 5");
        tester.transact(line);
        assert_eq!(events(&tester), first, "{line}");
        tester.ask("GET b");
        assert_eq!(events(&tester), then, "{line}");
    }
}

#[test]
fn flushdb_reports_only_the_expired_keys_of_its_database() {
    let config = Config {
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut tester = notifying("Ex", config);
    tester.steps("SET a 1 PX 5 => OK\nSET b 1 PX 5 => OK\nselect 1\nSET c 1 PX 5 => OK\nwait 5");

    // Any entry removes one expired key, which is `a` here.
    tester.transact("FLUSHDB");
    assert_eq!(events(&tester), "expired a, expired c");
}

#[test]
fn a_write_that_evicts_its_own_key_reports_the_eviction_last() {
    let config = Config {
        capacity_bytes: 1_024,
        policy: PolicyKind::S3Fifo,
        ..Config::default()
    };
    let mut tester = notifying("EA", config);
    let part = "x".repeat(500);
    tester.ask("RPUSH list a");
    tester.steps(&format!("SET hot {part} => OK\nTOUCH hot hot hot => 3"));
    tester.ask(&format!("RPUSH list {part}"));
    assert_eq!(events(&tester), "rpush list, evicted list");
}

#[test]
fn typed_operations_have_the_events_of_their_commands() {
    let mut tester = notifying("KA", Config::default());
    let key = bytes::Bytes::from("k");
    let ttl = Some(TimeToLive(9_000));

    tester.apply(Operation::Batch(vec![
        Operation::Put {
            key: key.clone(),
            value: "1".into(),
            ttl,
        },
        Operation::Increment {
            key: key.clone(),
            by: 1,
        },
        Operation::Append {
            key: key.clone(),
            value: "0".into(),
        },
        Operation::Touch {
            key: key.clone(),
            ttl: None,
        },
        Operation::Touch {
            key: key.clone(),
            ttl: None,
        },
        Operation::Delete { key: key.clone() },
        Operation::Delete { key: key.clone() },
        Operation::CompareAndSwap {
            key,
            expected: None,
            value: "1".into(),
            ttl: None,
        },
    ]));

    assert_eq!(
        events(&tester),
        "set k, expire k, incrby k, append k, persist k, del k, set k"
    );
}

#[test]
fn notifications_change_neither_replies_nor_work_nor_contents() {
    let config = Config {
        capacity_bytes: 1_024,
        ..Config::default()
    };
    let [mut silent, mut loud] = ["", "KEAn"].map(|flags| notifying(flags, config.clone()));
    let writes = Vec::from_iter(
        COMMANDS
            .iter()
            .filter(|row| matches!(row.run, Run::Write(_))),
    );
    let mut rng = Rng::new(1);
    let mut notified = 0;

    for _ in 0..5_000 {
        let row = writes[rng.below(writes.len() as u64) as usize];
        let words = row.random(&mut rng, &mut random_word);
        let line = join_line(words.iter().map(|word| &word[..]));
        assert_eq!(silent.ask(&line), loud.ask(&line), "{line}");
        assert_eq!(silent.work, loud.work, "{line}");
        assert_eq!(events(&silent), "");
        notified += usize::from(!events(&loud).is_empty());
    }
    assert_eq!(silent.cache.content_digest(), loud.cache.content_digest());
    assert!(notified > 1_000, "{notified}");
}

#[test]
fn an_entry_with_too_many_notifications_drops_the_rest_and_succeeds() {
    let config = Config {
        key_bytes: 65_536,
        batch_bytes: 32 << 20,
        batch_operations: 400,
        ..Config::default()
    };
    let mut tester = notifying("EAn", config);
    // Each of these has four events, with a key of 64 KiB.
    let set = tester.command(&format!("SET {} v PXAT 1", "k".repeat(65_536)));
    let answer = tester.apply(Operation::Batch(vec![set.clone(); 400]));
    assert!(matches!(answer, Answer::Batch(_)));
    assert_eq!(tester.notices.len(), 1_024);
    assert!(tester.notices.last() == Some(&Notice::NotificationsDropped));

    tester.apply(set);
    assert_eq!(tester.notices.len(), 4);
}
