//! Expiry in log time, and the limit on removals for each log entry.

use super::harness::{Harness, SESSION, bytes, get, put, put_for, refused, touch};
use crate::{Answer, Command, Config, Found, KeyId, Query, Refusal, SessionId, TimeToLive};
use flotilla_types::{Duration, LogTime};

fn removing(expired_per_entry: u64) -> Config {
    Config {
        expired_per_entry,
        ..Config::default()
    }
}

#[test]
fn a_key_is_absent_from_its_expiry_on() {
    let mut harness = Harness::new(removing(1));
    harness.at(10).execute(put_for(Some(5), "first", "v"));
    harness.execute(put_for(Some(5), "k", "v"));
    harness.at(14).command(Command::Advance);
    assert!(harness.value("k").is_some());
    harness.at(15).command(Command::Advance);
    assert_eq!(harness.cache.len(), 1, "it is still cached");
    assert_eq!(harness.value("k"), None);
    let query = Query::Get { key: bytes("k") };
    let found = harness.cache.find(&query, LogTime(15));
    assert_eq!(found, Ok(Found::Value(None)));
}

#[test]
fn log_time_never_goes_back() {
    let mut harness = Harness::new(Config::default());
    harness.at(10).execute(put_for(Some(5), "k", "v"));
    harness.at(14).command(Command::Advance);
    harness.at(3).command(Command::Advance);
    assert_eq!(harness.cache.time(), LogTime(14));

    harness.at(0).execute(put_for(Some(5), "late", "v"));
    let expires = harness.cache.get(b"late").and_then(|cached| cached.expires);
    assert_eq!(
        expires,
        Some(LogTime(19)),
        "it counts from log time, not from its stamp"
    );

    harness.at(15).command(Command::Advance);
    harness.at(1).command(Command::Advance);
    assert_eq!(
        harness.value("k"),
        None,
        "what has expired does not come back"
    );
}

#[test]
fn each_log_entry_removes_a_limited_number_of_expired_keys() {
    let mut harness = Harness::new(removing(10));
    for key in 0..95 {
        harness
            .at(10)
            .execute(put_for(Some(5), &format!("{key}"), "v"));
    }

    let mut removed = Vec::new();
    for entry in 0..10 {
        let applied = harness.at(15).command(Command::Advance);
        assert!(
            harness.value("94").is_none(),
            "gone at entry {entry}, removed or not"
        );
        removed.push(applied.removed.len());
    }

    assert_eq!(removed, [10, 10, 10, 10, 10, 10, 10, 10, 10, 5]);
    assert_eq!(
        (harness.cache.bytes(), harness.cache.next_expiry()),
        (0, None)
    );
}

#[test]
fn expired_sessions_are_refused_before_they_are_removed() {
    let config = Config {
        session_timeout: Duration::micros(100),
        ..removing(2)
    };
    let mut harness = Harness::new(config);
    for _ in 0..4 {
        harness.command(Command::OpenSession);
    }
    harness.at(10).execute(put_for(Some(5), "k", "v"));

    // The key and one session. Session 1 was active at 10, so it expires at 110.
    let first = harness.at(109).command(Command::Advance);
    assert_eq!(
        (first.removed.len(), first.sessions_expired),
        (1, vec![SessionId(2)])
    );

    let keep = harness.at(105).command(Command::KeepAlive(SessionId(5)));
    let session = SessionId(5);
    assert_eq!(keep.answer, refused(Refusal::SessionExpired { session }));
    assert_eq!(
        keep.sessions_expired,
        [3, 4].map(SessionId),
        "it was not yet removed itself"
    );

    let last = harness.at(110).command(Command::Advance);
    assert_eq!(last.sessions_expired, [5, SESSION].map(SessionId));
}

#[test]
fn touch_and_put_set_the_expiry() {
    let mut harness = Harness::new(Config::default());
    harness.at(10).execute(put_for(Some(5), "touched", "v"));
    harness.execute(put_for(Some(5), "mortal", "v"));
    harness.execute(put_for(Some(50), "sooner", "v"));

    harness.at(12).execute(touch("touched", Some(20)));
    harness.execute(put("mortal", "for ever"));
    harness.execute(touch("sooner", Some(1)));
    harness.at(15).command(Command::Advance);

    let there = ["touched", "mortal", "sooner"].map(|key| harness.value(key).is_some());
    assert_eq!(there, [true, true, false]);
    assert_eq!(harness.cache.next_expiry(), Some(LogTime(32)));

    let late = harness.at(32).execute(touch("touched", Some(20)));
    assert_eq!(
        late,
        Answer::Touched { existed: false },
        "a touch does not bring a key back"
    );

    harness.at(60).command(Command::Advance);
    let left: Vec<_> = harness
        .cache
        .iter()
        .map(|(_, cached)| cached.key())
        .collect();
    assert_eq!(left, [b"mortal"]);
}

#[test]
fn a_key_written_after_its_expiry_starts_empty() {
    let mut harness = Harness::new(removing(1));
    harness.at(10).execute(put_for(Some(5), "first", "v"));
    harness.execute(put_for(Some(6), "k", "old"));
    let applied = harness.at(20).apply(put("k", "new"));
    assert_eq!(applied.removed.len(), 2);
    assert_eq!(harness.cache.id_of(b"k"), Some(KeyId(3)));
    assert_eq!(harness.cache.key_of(KeyId(2)), None);
    assert_eq!(harness.cache.next_expiry(), None);
}

#[test]
fn expires_by_reports_only_future_expiries() {
    let mut harness = Harness::new(removing(1));
    for (ttl, key) in [(5, "a"), (5, "b"), (9, "c")] {
        harness.at(10).execute(put_for(Some(ttl), key, "v"));
    }

    let listing = Query::List {
        prefix: bytes(""),
        after: None,
        limit: 9,
    };
    let get_key = |key| Query::Get { key: bytes(key) };
    let by =
        |harness: &Harness, query: &Query, until| harness.cache.expires_by(query, LogTime(until));

    assert!(by(&harness, &listing, 15) && !by(&harness, &listing, 14));
    assert!(by(&harness, &get_key("a"), 15) && !by(&harness, &get_key("c"), 15));

    harness.at(15).command(Command::Advance);
    assert_eq!(harness.cache.len(), 2, "b has expired and is still cached");
    assert!(!by(&harness, &listing, 18), "b is hidden already");
    assert!(by(&harness, &listing, 19) && !by(&harness, &get_key("b"), 19));
    assert!(
        !by(&harness, &listing, 3),
        "a clock that is behind log time"
    );
}

#[test]
fn a_time_to_live_is_limited_and_never_overflows() {
    let mut harness = Harness::new(Config::default());
    let limit = harness.cache.config().ttl_max.as_micros();
    let zero = Refusal::TimeToLiveZero;
    let given = limit + 1;
    let long = Refusal::TimeToLiveTooLong { given, limit };

    for (ttl, refusal) in [(0, zero), (given, long)] {
        assert_eq!(
            harness.execute(put_for(Some(ttl), "k", "v")),
            refused(refusal.clone())
        );
        assert_eq!(harness.execute(touch("k", Some(ttl))), refused(refusal));
    }

    harness.at(u64::MAX - 3).command(Command::Advance);
    harness.request((SESSION, 99, 99), get("k"));
    assert_eq!(
        harness.cache.sessions().count(),
        0,
        "the session had expired"
    );

    harness.command(Command::OpenSession);
    let session = harness.version();
    let ttl = TimeToLive(limit);
    harness.request((session, 1, 1), put_for(Some(ttl.0), "k", "v"));
    let expires = harness.cache.get(b"k").and_then(|cached| cached.expires);
    assert_eq!(expires, Some(LogTime(u64::MAX)));
}
