//! The cache counts bytes exactly and never exceeds its capacity.

use super::harness::{Harness, add, delete, put, put_for, refused, written};
use crate::state::{RemovalReason, Removed};
use crate::{Answer, Command, Config, Configure, KeyId, Refusal, Victim};
use bytes::Bytes;

fn keys(removed: &[Removed]) -> Vec<&[u8]> {
    removed.iter().map(|removed| &removed.key[..]).collect()
}

#[test]
fn a_full_cache_evicts_for_the_next_byte() {
    let mut harness = Harness::of_capacity(12);
    assert_eq!(harness.apply(put("a", "12345")).removed, []);
    assert_eq!(harness.apply(put("b", "12345")).removed, []);
    assert_eq!(harness.cache.bytes(), 12);
    assert_eq!(keys(&harness.apply(put("c", "")).removed), [b"a"]);
    assert_eq!(harness.cache.bytes(), 7);
}

#[test]
fn an_overwrite_counts_only_the_added_bytes() {
    let mut harness = Harness::of_capacity(12);
    harness.execute(put("a", "12345"));
    harness.execute(put("b", "12345"));
    for value in ["54321", "1", "", "12345"] {
        assert_eq!(harness.apply(put("b", value)).removed, [], "{value} fits");
        assert_eq!(harness.cache.bytes(), 7 + value.len() as u64);
    }
    assert_eq!(keys(&harness.apply(put("b", "123456")).removed), [b"a"]);
    assert_eq!(harness.cache.bytes(), 7);
}

#[test]
fn a_key_may_be_evicted_for_its_own_new_value() {
    let mut harness = Harness::of_capacity(12);
    harness.execute(put("a", "12345"));
    harness.execute(put("b", "12345"));
    let first = harness.cache.id_of(b"a");
    // The key itself is the least recently used one, and another key must go as well.
    let applied = harness.apply(put("a", "12345678901"));
    assert_eq!(keys(&applied.removed), [b"a", b"b"]);
    assert_eq!(applied.answer, written(harness.version()));
    assert_eq!((harness.cache.len(), harness.cache.bytes()), (1, 12));
    assert_ne!(harness.cache.id_of(b"a"), first, "it has another id");
}

#[test]
fn a_write_larger_than_the_cache_evicts_nothing() {
    let mut harness = Harness::of_capacity(12);
    harness.execute(put("a", "99"));
    harness.execute(put("counter", "99999"));
    let capacity = 12;

    for operation in [put("b", "123456789012"), put("a", "123456789012")] {
        let applied = harness.apply(operation);
        let given = 13;
        let refusal = Refusal::LargerThanCache { given, capacity };
        assert_eq!(
            (applied.answer, applied.removed),
            (refused(refusal), vec![])
        );
    }

    let given = 13;
    harness.execute(delete("a"));
    let refusal = Refusal::LargerThanCache { given, capacity };
    assert_eq!(harness.execute(add("counter", 1)), refused(refusal));
    assert_eq!(harness.value("counter").as_deref(), Some("99999"));
}

#[test]
fn expired_keys_are_removed_before_live_ones_are_evicted() {
    let config = Config {
        capacity_bytes: 12,
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    harness.at(10).execute(put("old", "1"));
    harness.execute(put_for(Some(5), "x", "1"));
    harness.execute(put_for(Some(5), "y", "1"));
    harness.execute(put_for(Some(5), "z", "1"));

    // x is removed because it has expired, y and z to make room.
    let applied = harness.at(15).apply(put("new", "12345"));
    assert_eq!(keys(&applied.removed), [b"x", b"y", b"z"]);
    let expired = |removed: &Removed| removed.why == RemovalReason::Expired;
    assert!(applied.removed.iter().all(expired));
    assert_eq!(harness.cache.bytes(), 12);
}

#[test]
fn a_smaller_capacity_evicts_at_once() {
    let mut harness = Harness::of_capacity(1 << 20);
    for key in 0..100 {
        harness.execute(put(&format!("key-{key:03}"), &"x".repeat(93)));
    }
    let configure = |capacity| {
        Command::Configure(Configure {
            policy: None,
            capacity: Some(capacity),
        })
    };

    let least = 1 << 10;
    let most = 1 << 40;
    for given in [least - 1, most + 1] {
        let refusal = Refusal::CapacityOutOfRange {
            given,
            min: least,
            max: most,
        };
        assert_eq!(harness.command(configure(given)).answer, refused(refusal));
        assert_eq!(
            (harness.cache.capacity(), harness.cache.len()),
            (1 << 20, 100)
        );
    }

    let applied = harness.command(configure(least));
    assert_eq!(applied.answer, Answer::Configured);
    assert_eq!((applied.removed.len(), harness.cache.bytes()), (90, 1_000));
}

#[test]
fn only_keys_unchanged_since_the_choice_are_evicted() {
    let mut harness = Harness::new(Config::default());
    for key in ["a", "b", "c"] {
        harness.at(10).execute(put(key, "v"));
    }
    harness.execute(put("b", "again"));
    harness.execute(put_for(Some(5), "mortal", "v"));

    let chosen = |id, version| Victim {
        entry: KeyId(id),
        version,
    };
    // In order: as chosen; written again since then; named twice; absent; with a version that never
    // existed.
    let choice = [(1, 2), (2, 3), (1, 2), (77, 2), (3, 5)];
    let choice = choice.map(|(id, version)| chosen(id, version)).to_vec();

    let applied = harness.command(Command::Evict(choice));
    assert_eq!(applied.answer, Answer::Evicted { entries: 1 });
    assert_eq!(keys(&applied.removed), [b"a"]);
    assert_eq!(applied.removed[0].why, RemovalReason::EvictedByModel);
    assert!(harness.cache.get(b"b").is_some() && harness.cache.get(b"c").is_some());
}

#[test]
fn a_chosen_key_that_has_expired_is_reported_as_expired() {
    let config = Config {
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    harness.at(10).execute(put_for(Some(5), "a", "v"));
    harness.execute(put_for(Some(5), "b", "v"));
    let entry = KeyId(2);
    let version = harness.version();

    let late = harness
        .at(15)
        .command(Command::Evict(vec![Victim { entry, version }]));
    assert_eq!(late.answer, Answer::Evicted { entries: 0 });
    assert_eq!(keys(&late.removed), [b"a"]);
    assert_eq!(keys(&harness.command(Command::Advance).removed), [b"b"]);
}

/// Each key that was created is in the cache, was deleted by a client, or was reported once.
#[test]
fn every_removal_is_reported() {
    let config = Config {
        capacity_bytes: 40,
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut harness = Harness::new(config);
    let mut reported = 0;
    let mut deleted = 0;

    for round in 0..400_u64 {
        let key = Bytes::from(vec![b'a' + (round * 7 % 11) as u8]);
        let name = std::str::from_utf8(&key).expect("a letter").to_owned();
        let ttl = (round % 3 == 0).then_some(1 + round % 5);
        let operation = match round % 5 {
            4 => delete(&name),
            _ => put_for(ttl, &name, &"x".repeat((round % 13) as usize)),
        };
        let applied = harness.at(round).apply(operation);
        reported += applied.removed.len();
        deleted += usize::from(applied.answer == Answer::Deleted { existed: true });
    }

    let named = harness.cache.state.keys_created as usize;
    assert!(reported > 50 && deleted > 3, "{reported} and {deleted}");
    assert_eq!(named, reported + deleted + harness.cache.len());
}
