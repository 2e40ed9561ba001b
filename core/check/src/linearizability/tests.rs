//! Compares the checker with one that tries every order, and tests it on written histories.
//!
//! `answers.rs` tests what each answer allows, `incremental.rs` the incremental check, and
//! `reasons.rs` the explanations.

mod answers;
mod incremental;
mod reasons;

use super::call::{Footprint, Sent};
use super::history::History;
use super::model::Environment;
use super::{Contradiction, OperationStatus, Recorded};
use bytes::Bytes;
use flotilla_cache::{Answer, Refusal, SessionId};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation, OperationResult, ReadPath};
use flotilla_types::{Duration, Instant, Rng};
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Builds a history with one event each millisecond.
#[derive(Default)]
struct Script {
    history: History,
    now: u64,
    open: BTreeMap<&'static str, (ClientId, Operation, Instant)>,
    environment: Environment,
    /// Since when the answering server has led.
    led_since: Option<Instant>,
}

impl Script {
    fn begin(&mut self, name: &'static str, operation: Operation) {
        self.now += 1_000;
        let client = ClientId(self.open.len() as u32 + 1);
        let now = Instant(self.now);
        self.history.begin(now, client, operation.clone().into());
        let before = self.open.insert(name, (client, operation, now));
        assert_eq!(before, None, "{name} is open");
    }

    fn end(&mut self, name: &str, result: OperationResult) -> Option<Contradiction> {
        self.now += 1_000;
        let (client, operation, invoked_at) = self.open.remove(name).expect("begun");
        let answered_at = Instant(self.now);
        let answered = Answered {
            operation: operation.into(),
            invoked_at,
            answered_at,
            result,
            staleness: None,
        };
        let sent = Sent {
            step: None,
            led_since: self.led_since,
        };
        self.history.end(
            answered_at,
            (client, &Arc::new(answered), sent),
            self.environment,
        )
    }

    /// Invokes and answers an operation before anything else happens.
    fn run(&mut self, operation: Operation, result: OperationResult) -> Option<Contradiction> {
        self.begin("run", operation);
        self.end("run", result)
    }

    fn wait(&mut self, millis: u64) {
        self.now += 1_000 * millis;
    }
}

fn batch(operations: Vec<Operation>) -> Operation {
    Operation::Batch { operations }
}

/// Wraps an answer in a result whose index is the answer's version, or 0.
fn applied(answer: Answer) -> OperationResult {
    let index = answer.version().unwrap_or_default();
    OperationResult::Applied { index, answer }
}

/// Returns a reply from the entry at `index`, or from an unknown one if that is 0. `encoded` has
/// spaces for line ends.
fn replied(encoded: &str, index: u64) -> OperationResult {
    let answer = reply(encoded);
    OperationResult::Applied { index, answer }
}

fn reply(encoded: &str) -> Answer {
    Answer::Reply(format!("{}\r\n", encoded.replace(' ', "\r\n")).into())
}

fn error(message: &str) -> OperationResult {
    applied(Answer::Reply(format!("-{message}\r\n").into()))
}

fn integer(number: i64, index: u64) -> OperationResult {
    replied(&format!(":{number}"), index)
}

fn done(index: u64, operations: usize) -> OperationResult {
    let answer = Answer::Batch(vec![reply("+OK"); operations]);
    OperationResult::Applied { index, answer }
}

fn by_path(line: &str, path: ReadPath) -> Operation {
    Operation::Redis {
        command: line.into(),
        database: 0,
        node: None,
        path,
    }
}

/// Creates a command. If it reads, it goes through the log, so the index of its reply says nothing.
fn redis(line: &str) -> Operation {
    by_path(line, ReadPath::Log)
}

fn put(key: &str, value: &str) -> Operation {
    redis(&format!("SET {key} {value}"))
}

fn get(key: &str) -> Operation {
    redis(&format!("GET {key}"))
}

fn add(key: &str, add: i64) -> Operation {
    redis(&format!("INCRBY {key} {add}"))
}

fn delete(key: &str) -> Operation {
    redis(&format!("DEL {key}"))
}

fn swap(key: &str, expected: Option<u64>, value: &str) -> Operation {
    Operation::CompareAndSwap {
        key: key.into(),
        expected,
        value: value.into(),
        ttl: None,
    }
}

fn list(prefix: &str) -> Operation {
    Operation::List {
        prefix: prefix.into(),
        after: None,
        limit: 10,
        node: None,
        path: ReadPath::Log,
    }
}

fn written(index: u64) -> OperationResult {
    replied("+OK", index)
}

fn swapped(version: u64) -> OperationResult {
    applied(Answer::Written { version })
}

fn found(value: &str) -> OperationResult {
    read((!value.is_empty()).then_some(value), 0)
}

fn read(value: Option<&str>, index: u64) -> OperationResult {
    replied(&bulk(value), index)
}

fn bulk(value: Option<&str>) -> String {
    value.map_or("$-1".into(), |value| format!("${} {value}", value.len()))
}

fn listed(keys: &[&str]) -> OperationResult {
    OperationResult::Listed {
        keys: keys
            .iter()
            .map(|key| Bytes::copy_from_slice(key.as_bytes()))
            .collect(),
        more: false,
        index: 0,
    }
}

const GIVEN_UP: OperationResult = OperationResult::GivenUp {
    may_have_been_applied: true,
};

#[test]
fn a_read_sees_what_was_written_before_it_began() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    assert_eq!(script.run(put("k", "b"), written(2)), None);
    assert_eq!(script.run(put("other", "c"), written(3)), None);
    let found = script.run(get("k"), found("a")).expect("it is stale");
    let answer = found.to_string();
    assert_eq!(
        answer,
        "c1 SET k b (0.003000 s to 0.004000 s): OK; \
         c1 GET k through the log (0.007000 s to 0.008000 s): found a"
    );
}

#[test]
fn a_contradiction_contains_only_the_calls_it_needs() {
    let mut script = Script::default();
    script.begin("stuck", put("k", "z"));
    for (version, value) in [(1, "a"), (2, "b"), (3, "c"), (4, "d")] {
        assert_eq!(script.run(put("k", value), written(version)), None);
        assert_eq!(script.run(get("k"), found(value)), None);
    }
    script.begin("other", add("k", 1));
    let seen = script.run(get("k"), found("b")).expect("it is stale");
    assert_eq!(
        seen.to_string(),
        "c2 GET k through the log (0.008000 s to 0.009000 s): found b; \
         c2 GET k through the log (0.016000 s to 0.017000 s): found d; \
         c3 GET k through the log (0.019000 s to 0.020000 s): found b"
    );
}

#[test]
fn a_read_during_a_write_may_see_either_value_but_never_goes_back() {
    for second in ["a", "b"] {
        let mut script = Script::default();
        assert_eq!(script.run(put("k", "a"), written(1)), None);
        script.begin("write", put("k", "b"));
        assert_eq!(script.run(get("k"), found("b")), None);
        let again = script.run(get("k"), found(second));
        assert_eq!(again.is_some(), second == "a", "{again:?}");
        // The check continues from there.
        assert_eq!(script.end("write", written(2)), None);
        assert_eq!(script.run(get("k"), found("b")), None);
    }
}

#[test]
fn a_write_of_unknown_outcome_may_take_effect_late_but_only_once() {
    let mut script = Script::default();
    assert_eq!(script.run(add("n", 1), GIVEN_UP), None);
    assert_eq!(script.run(get("n"), found("")), None);
    script.wait(60_000);
    assert_eq!(script.run(get("n"), found("1")), None);
    assert_eq!(script.run(add("n", 1), integer(2, 9)), None);
    let twice = script.run(add("n", 1), integer(4, 10));
    assert!(twice.is_some(), "it is applied twice");
}

#[test]
fn appended_values_have_one_order_and_the_answered_length() {
    let append = |value: &str| redis(&format!("APPEND k {value}"));
    for (bytes, read, is_explained) in [(3, "abc", true), (3, "acb", false), (2, "abc", false)] {
        let mut script = Script::default();
        assert_eq!(script.run(append("a"), integer(1, 1)), None);
        assert_eq!(script.run(append("b"), GIVEN_UP), None);
        let answer = script.run(append("c"), integer(bytes, 3));
        let seen = script.run(get("k"), found(read));
        assert_eq!(answer.is_none() && seen.is_none(), is_explained, "{read}");
    }
}

#[test]
fn an_expired_session_leaves_the_outcome_unknown() {
    let session = SessionId(7);
    for (refusal, seen) in [
        (Refusal::SessionExpired { session }, true),
        (Refusal::KeyEmpty, false),
    ] {
        let mut script = Script::default();
        let refused = OperationResult::Refused(refusal);
        assert_eq!(script.run(put("k", "a"), refused), None);
        assert_eq!(script.run(get("k"), found("a")).is_none(), seen);
    }
}

#[test]
fn only_text_refuses_an_increment() {
    let mut script = Script::default();
    let refused = || error("ERR value is not an integer or out of range");
    assert_eq!(script.run(put("k", "text"), written(1)), None);
    assert_eq!(script.run(add("k", 1), refused()), None);
    assert_eq!(script.run(put("k", "7"), written(2)), None);
    assert!(script.run(add("k", 1), refused()).is_some());
}

#[test]
fn versions_order_writes() {
    let mut script = Script::default();
    script.begin("a", put("k", "a"));
    script.begin("b", put("k", "b"));
    assert_eq!(script.end("a", written(5)), None);
    assert_eq!(script.end("b", written(4)), None);
    assert!(script.run(get("k"), found("b")).is_some());
    assert_eq!(script.run(put("k", "c"), written(6)), None);
    let late = script.run(put("k", "d"), written(3));
    assert!(late.is_some(), "a later write has a lower version");
}

#[test]
fn the_index_of_a_read_determines_its_state() {
    let mut script = Script::default();
    let by_lease = by_path("GET k", ReadPath::Lease);
    script.begin("write", put("k", "a"));
    script.begin("read", by_lease.clone());
    assert_eq!(script.end("write", written(8)), None);
    assert_eq!(script.end("read", read(None, 7)), None);
    script.begin("write", put("k", "b"));
    script.begin("read", by_lease);
    assert_eq!(script.end("write", written(12)), None);
    assert!(script.end("read", read(Some("a"), 12)).is_some());
}

#[test]
fn compare_and_set_sees_the_answered_version() {
    let mut script = Script::default();
    let not = |current| applied(Answer::NotSwapped { current });
    assert_eq!(script.run(swap("k", None, "a"), swapped(3)), None);
    assert_eq!(script.run(swap("k", None, "b"), not(Some(3))), None);
    assert_eq!(script.run(swap("k", Some(3), "b"), swapped(5)), None);
    assert!(script.run(swap("k", Some(3), "c"), swapped(6)).is_some());
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(3)), None);
    assert!(script.run(swap("k", Some(3), "b"), not(Some(4))).is_some());
}

#[test]
fn a_batch_takes_effect_at_one_point() {
    let both = || Operation::Batch {
        operations: vec![put("a", "1"), put("b", "1")],
    };
    for (second, is_whole) in [("1", true), ("", false)] {
        let mut script = Script::default();
        script.begin("batch", both());
        assert_eq!(script.run(get("a"), found("1")), None);
        let explained = script.run(get("b"), found(second)).is_none();
        assert_eq!(explained, is_whole, "half a batch was seen");
        assert_eq!(script.end("batch", done(1, 2)), None);
    }
}

/// One half of an unanswered batch is overwritten, the other half is seen: the batch took effect
/// before the write that overwrote it.
#[test]
fn half_of_an_open_batch_may_be_overwritten_before_the_other_half_is_seen() {
    let mut script = Script::default();
    script.begin("overwrites", put("a", "2"));
    let operations = vec![put("a", "1"), add("b", 1)];
    script.begin("batch", Operation::Batch { operations });
    assert_eq!(script.end("overwrites", written(2)), None);
    assert_eq!(script.run(get("a"), found("2")), None);
    assert_eq!(script.run(get("b"), found("1")), None);
    assert_eq!(script.run(get("a"), found("2")), None);
}

#[test]
fn all_writes_of_an_unanswered_batch_have_one_version() {
    for version in [5, 7] {
        let mut script = Script::default();
        let operations = vec![put("a", "1"), put("b", "1")];
        script.begin("batch", Operation::Batch { operations });
        let not_swapped = |version| {
            let current = Some(version);
            applied(Answer::NotSwapped { current })
        };
        assert_eq!(script.run(swap("a", Some(2), "x"), not_swapped(5)), None);
        let seen = script.run(swap("b", Some(2), "x"), not_swapped(version));
        assert_eq!(seen.is_none(), version == 5, "{seen:?}");
    }
}

#[test]
fn a_failed_batch_changed_nothing_and_had_a_reason() {
    for current in [2, 3] {
        let mut script = Script::default();
        assert_eq!(script.run(put("a", "0"), written(2)), None);
        let batch = Operation::Batch {
            operations: vec![put("b", "1"), swap("a", Some(9), "1")],
        };
        let answer = Box::new(Answer::NotSwapped {
            current: Some(current),
        });
        let not_done = applied(Answer::BatchNotDone { at: 1, answer });
        let seen = script.run(batch, not_done);
        assert_eq!(seen.is_none(), current == 2, "{seen:?}");
        if seen.is_none() {
            assert_eq!(script.run(get("b"), found("")), None);
        }
    }
}

#[test]
fn the_commands_of_a_transaction_see_each_other() {
    for (sum, is_explained) in [(":3", true), (":2", false)] {
        let mut script = Script::default();
        assert_eq!(script.run(put("a", "1"), written(4)), None);
        let transaction = batch(vec![add("a", 1), redis("LPUSH l x"), add("a", 1)]);
        let done = applied(Answer::Batch([":2", ":7", sum].map(reply).into()));
        assert_eq!(script.run(transaction, done).is_none(), is_explained);
    }
}

#[test]
fn another_command_ends_the_judging_of_only_its_keys() {
    let mut script = Script::default();
    assert_eq!(script.run(redis("MSET a 1 b 1"), written(1)), None);
    assert_eq!(script.run(redis("SETBIT a 6 1"), integer(0, 2)), None);
    assert_eq!(script.run(get("a"), found("3")), None);
    assert_eq!(
        script.run(redis("MGET a b"), replied("*2 $1 3 $1 1", 0)),
        None
    );
    let wrong = script.run(redis("MGET a b"), replied("*2 $1 3 $1 2", 0));
    assert!(wrong.is_some());
}

#[test]
fn a_counter_keeps_its_expiry() {
    for (left, is_explained) in [(59, true), (-1, false), (-2, false)] {
        let mut script = Script::default();
        assert_eq!(script.run(redis("SET n 1 EX 60"), written(1)), None);
        assert_eq!(script.run(redis("INCR n"), integer(2, 2)), None);
        let seen = script.run(redis("TTL n"), integer(left, 0));
        assert_eq!(seen.is_none(), is_explained, "{left}");
    }
}

#[test]
fn commands_with_several_keys_count_the_existing_ones() {
    for (line, reply, is_explained) in [
        ("EXISTS a b a", 2, true),
        ("DEL a b a", 2, false),
        ("MSETNX a 2 b 2", 1, false),
        ("MSETNX b 2 c 2", 0, false),
    ] {
        let mut script = Script::default();
        assert_eq!(script.run(put("a", "1"), written(1)), None);
        let seen = script.run(redis(line), integer(reply, 0));
        assert_eq!(seen.is_none(), is_explained, "{line}");
    }
}

#[test]
fn a_write_that_a_full_cache_refuses_has_no_effect() {
    let mut script = Script::default();
    assert_eq!(
        script.run(put("k", "a"), error("OOM the cache is full")),
        None
    );
    assert!(script.run(get("k"), found("a")).is_some());
}

#[test]
fn a_listing_reveals_absent_keys() {
    let mut script = Script::default();
    assert_eq!(script.run(put("n1", "x"), written(1)), None);
    assert_eq!(script.run(list("n"), listed(&["n1"])), None);
    assert_eq!(script.run(put("n2", "x"), written(2)), None);
    assert!(script.run(list("n"), listed(&["n1"])).is_some());
    let mut script = Script::default();
    script.begin("write", put("n2", "x"));
    assert_eq!(script.run(list("n"), listed(&["n2"])), None);
    assert!(script.run(get("n2"), found("")).is_some());
}

#[test]
fn a_key_may_be_absent_once_it_can_have_expired() {
    let expiring = redis("SET k a PX 100");
    for (fastest_ppm, waits, may_be_gone) in [(0, 95, false), (0, 100, true), (100_000, 90, true)] {
        let mut script = Script::default();
        script.environment.fastest_ppm = fastest_ppm;
        assert_eq!(script.run(expiring.clone(), written(1)), None);
        script.wait(waits);
        let gone = script.run(get("k"), found(""));
        assert_eq!(gone.is_none(), may_be_gone, "{waits}: {gone:?}");
        if may_be_gone {
            let again = script.run(get("k"), found("a"));
            assert!(again.is_some(), "what is gone does not come back");
        }
    }
}

/// Writes a key that expires after 100 ms, and reads it later; returns whether the history is
/// linearizable.
fn found_late(waits: u64, change: impl FnOnce(&mut Script)) -> bool {
    let mut script = Script {
        led_since: Some(Instant::ZERO),
        ..Script::default()
    };
    script.environment.resolution = Duration::millis(1);
    assert_eq!(script.run(redis("SET k a PX 100"), written(1)), None);
    change(&mut script);
    script.wait(waits - 1);
    script.run(get("k"), found("a")).is_none()
}

#[test]
fn a_key_must_be_absent_once_it_has_expired_on_the_leaders_clock() {
    assert!(found_late(100, |_| ()));
    assert!(!found_late(101, |_| ()));
    assert!(!found_late(100_000_000, |_| ()));
    let slow = |script: &mut Script| script.environment.slowest_ppm = 500_000;
    assert!(found_late(201, slow));
    assert!(!found_late(202, slow));
    // The checker does not know log time before the leader's election, nor that of a follower.
    let elected = |script: &mut Script| script.led_since = Some(Instant(50_000));
    assert!(found_late(148, elected));
    assert!(!found_late(149, elected));
    assert!(found_late(100_000, |script| script.led_since = None));
    assert!(found_late(100_000, |script| script
        .environment
        .clocks_set = true));
}

/// The reply to this `GETEX` fits before and after the `SET`, so the order of the two calls is open
/// until the key is read.
#[test]
fn a_concurrent_call_may_have_removed_the_expiry() {
    let mut script = Script {
        led_since: Some(Instant::ZERO),
        ..Script::default()
    };
    assert_eq!(script.run(put("k", "b"), written(1)), None);

    script.begin("persist", redis("GETEX k PERSIST"));
    script.begin("put", redis("SET k b PX 100"));
    assert_eq!(script.end("put", written(2)), None);
    assert_eq!(script.end("persist", found("b")), None);

    script.wait(1_000);
    assert_eq!(script.run(get("k"), found("b")), None);
}

#[test]
fn an_evicted_key_does_not_return() {
    let mut script = Script::default();
    script.environment.may_evict = true;
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    assert_eq!(script.run(get("k"), found("")), None);
    assert!(script.run(get("k"), found("a")).is_some());
}

#[test]
fn an_undecided_search_is_counted_and_claims_nothing() {
    let mut script = Script::default();
    let names: Vec<&'static str> = (0..24).map(|n| &*format!("w{n}").leak()).collect();
    for name in &names {
        script.begin(name, add("n", 1));
    }
    // Any of the 24 may have taken effect, and no combination explains this answer.
    let far = integer(1_000, 70);
    assert_eq!(script.end("w0", far), None);
    assert_eq!(script.history.undecided(), 1);
    assert_eq!(script.run(get("n"), found("anything")), None);
    assert!(script.run(get("n"), found("else")).is_some() || script.history.undecided() > 1);
}

/// Dozens of clients read one key at the same time, so there are more orders than the search could
/// try.
#[test]
fn any_number_of_reads_of_one_state_is_decided() {
    let mut script = Script::default();
    let ask = || by_path("GET k", ReadPath::Quorum);
    assert_eq!(script.run(put("k", "old"), written(5)), None);
    let names: Vec<&'static str> = (0..40).map(|n| &*format!("r{n}").leak()).collect();

    script.begin("long", ask());
    for name in &names {
        script.begin(name, ask());
    }
    script.begin("write", put("k", "new"));
    for name in &names[..30] {
        assert_eq!(script.end(name, read(Some("old"), 5)), None);
    }
    assert_eq!(script.end("write", written(6)), None);
    for name in &names[30..] {
        assert_eq!(script.end(name, read(Some("new"), 6)), None);
    }
    assert_eq!(script.end("long", read(Some("old"), 5)), None);

    assert_eq!(script.history.undecided(), 0);
    assert!(script.run(ask(), read(Some("old"), 6)).is_some());
}

/// Calls that were open then may have taken effect before.
#[test]
fn after_an_undecided_search_answers_to_earlier_calls_are_not_checked() {
    let mut script = Script::default();
    script.begin("early", put("n", "1"));
    let names: Vec<&'static str> = (0..24).map(|n| &*format!("w{n}").leak()).collect();
    for name in &names {
        script.begin(name, add("n", 1));
    }

    let far = integer(1_000, 70);
    assert_eq!(script.end("w0", far), None);
    assert_eq!(script.history.undecided(), 1);

    assert_eq!(script.run(get("n"), read(Some("77"), 95)), None);
    assert_eq!(script.end("early", written(3)), None);
    assert_eq!(script.run(get("n"), read(Some("77"), 96)), None);
}

/// A read shows that the write has happened, so the checker no longer keeps it.
#[test]
fn after_a_contradiction_the_answer_to_a_write_that_was_seen_is_not_checked() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(5)), None);
    script.begin("seen", put("k", "later"));
    assert!(script.run(get("k"), read(Some("never"), 6)).is_some());
    for (value, index) in [("other", 80), ("later", 95)] {
        assert_eq!(script.run(get("k"), read(Some(value), index)), None);
    }
    assert_eq!(script.run(put("k", "next"), written(97)), None);
    assert_eq!(script.end("seen", written(90)), None);
}

/// The operation, its invocation, and its answer if any.
type Asked = (Operation, u64, Option<(u64, OperationResult)>);

/// A random history of a single cache, which is linearizable. Then one answer may be changed.
#[derive(Clone, Debug)]
struct RandomHistory {
    calls: Vec<Asked>,
}

fn random_history(seed: u64, spoil: bool) -> RandomHistory {
    let mut rng = Rng::new(seed);
    let mut keys: BTreeMap<String, (String, u64)> = BTreeMap::new();
    let mut events: Vec<(u64, u64, u64, Operation)> = (0..rng.between(2, 6))
        .map(|n| {
            let began = rng.below(40);
            let effect = began + rng.below(25);
            let key = format!("k{}", rng.below(2));
            let operation = match rng.below(7) {
                0 | 1 => put(&key, &format!("{}", rng.below(2))),
                2 => delete(&key),
                3 => add(&key, 1),
                4 => swap(
                    &key,
                    rng.chance(500_000).then(|| rng.below(5) + 1),
                    &format!("{n}"),
                ),
                5 => Operation::Batch {
                    operations: vec![put("k0", &format!("{n}")), add("k1", 1)],
                },
                _ => get(&key),
            };
            (effect, began, effect + rng.below(25), operation)
        })
        .collect();
    events.sort_by_key(|(effect, ..)| *effect);

    let mut calls = Vec::new();
    let mut version = 0;
    for (_, began, ended, operation) in events {
        version += 1;
        let result = apply(&mut keys, &operation, version);
        let ended = (!rng.chance(150_000)).then_some((ended, result));
        calls.push((operation, began, ended));
    }

    if spoil {
        let place = rng.below(calls.len() as u64) as usize;
        let other = rng.below(calls.len() as u64) as usize;
        let result = calls[other].2.clone().map(|(_, result)| result);
        if let (Some((_, mine)), Some(result)) = (&mut calls[place].2, result) {
            *mine = spoiled(mine, result, &mut rng);
        }
    }
    RandomHistory { calls }
}

/// Changes a result, mostly in a way that `other`, the result of another call, suggests.
fn spoiled(mine: &OperationResult, other: OperationResult, rng: &mut Rng) -> OperationResult {
    let kind = |result: &OperationResult| result.reply().map(|reply| reply[0]);
    let index = version_of(mine).unwrap_or_default();
    match (kind(mine), kind(&other)) {
        (Some(b'$'), Some(b'+')) => found(if rng.chance(500_000) { "0" } else { "1" }),
        (Some(b'$'), Some(b'$')) => other,
        (Some(b'+'), Some(b'+')) => written(rng.below(8) + 1),
        (Some(b':'), _) => integer(i64::from(*mine != integer(1, index)), index),
        _ => mine.clone(),
    }
}

/// Returns the index of a write, if its result has one.
fn version_of(result: &OperationResult) -> Option<u64> {
    match result {
        OperationResult::Applied { index, .. } => Some(*index).filter(|index| *index > 0),
        _ => None,
    }
}

/// A naive cache without expiry and eviction.
fn apply(
    keys: &mut BTreeMap<String, (String, u64)>,
    operation: &Operation,
    version: u64,
) -> OperationResult {
    match operation {
        Operation::Redis { command, .. } => match Vec::from_iter(command.split(' '))[..] {
            ["SET", key, value] => {
                keys.insert(key.into(), (value.into(), version));
                written(version)
            }
            ["DEL", key] => integer(keys.remove(key).is_some().into(), 0),
            ["INCRBY", key, "1"] => {
                let before = keys.get(key).map_or("0", |(value, _)| value);
                let value = before.parse::<i64>().expect("only numbers") + 1;
                keys.insert(key.into(), (value.to_string(), version));
                integer(value, version)
            }
            ["GET", key] => found(keys.get(key).map_or("", |(value, _)| value)),
            _ => panic!("not random: {command}"),
        },
        Operation::CompareAndSwap {
            key,
            expected,
            value,
            ..
        } => {
            let current = keys.get(key).map(|(_, version)| *version);
            if current == *expected {
                keys.insert(key.clone(), (value.clone(), version));
                swapped(version)
            } else {
                applied(Answer::NotSwapped { current })
            }
        }
        Operation::Batch { operations } => {
            let answer = |result| match result {
                OperationResult::Applied { answer, .. } => answer,
                other => panic!("not random: {other:?}"),
            };
            let answers = operations
                .iter()
                .map(|part| answer(apply(keys, part, version)));
            OperationResult::Applied {
                index: version,
                answer: Answer::Batch(answers.collect()),
            }
        }
        other => panic!("not random: {other}"),
    }
}

/// Whether versions must grow over all writes, or over those of each key.
#[derive(Clone, Copy, PartialEq)]
enum Versions {
    OfAll,
    OfEachKey,
}

/// Tries every order of the calls, with and without the unanswered ones.
fn any_order_explains(random: &RandomHistory, versions: Versions) -> bool {
    fn try_orders(
        random: &RandomHistory,
        order: Versions,
        left: &[usize],
        keys: &BTreeMap<String, (String, u64)>,
        newest: &BTreeMap<String, u64>,
    ) -> bool {
        let answered = |place: &usize| random.calls[*place].2.as_ref();
        if left.iter().all(|place| answered(place).is_none()) {
            return true;
        }
        left.iter().any(|place| {
            let (operation, began, end) = &random.calls[*place];
            let mut others = left.iter().filter(|other| *other != place);
            let is_later = others.any(|other| answered(other).is_some_and(|(at, _)| at < began));
            if is_later {
                return false;
            }

            let answer = end.as_ref().and_then(|(_, result)| version_of(result));
            let of: Vec<String> = match order {
                Versions::OfAll => vec![String::new()],
                Versions::OfEachKey => {
                    let footprint = Footprint::of(operation);
                    footprint.keys.iter().map(ToString::to_string).collect()
                }
            };
            let mut after = newest.clone();
            if let Some(version) = answer {
                let before = of
                    .iter()
                    .filter_map(|key| after.insert(key.clone(), version));
                if before.max().is_some_and(|before| version <= before) {
                    return false;
                }
            }

            // An unanswered write may have any version.
            let versions = match (answer, end) {
                (Some(version), _) => vec![version],
                (None, Some(_)) => vec![0],
                (None, None) => (1..=8).collect(),
            };
            versions.into_iter().any(|version| {
                let mut keys = keys.clone();
                let result = apply(&mut keys, operation, version);
                let fits = end.as_ref().is_none_or(|(_, answer)| *answer == result);
                let rest: Vec<usize> = left
                    .iter()
                    .copied()
                    .filter(|other| other != place)
                    .collect();
                fits && try_orders(random, order, &rest, &keys, &after)
            })
        })
    }

    let all: Vec<usize> = (0..random.calls.len()).collect();
    try_orders(random, versions, &all, &BTreeMap::new(), &BTreeMap::new())
}

/// All contradictions, and the history.
fn follow(random: &RandomHistory) -> (Vec<Contradiction>, History) {
    let mut events: Vec<(u64, bool, usize)> = Vec::new();
    for (place, (_, began, end)) in random.calls.iter().enumerate() {
        events.push((*began, false, place));
        events.extend(end.as_ref().map(|(at, _)| (*at, true, place)));
    }
    events.sort_unstable();

    let mut history = History::default();
    let mut seen = Vec::new();
    for (at, ends, place) in events {
        let (operation, began, end) = &random.calls[place];
        let client = ClientId(place as u32 + 1);
        if !ends {
            history.begin(Instant(*began), client, operation.clone().into());
            continue;
        }

        let answered = Answered {
            operation: operation.clone().into(),
            invoked_at: Instant(*began),
            answered_at: Instant(at),
            result: end.clone().expect("it ends").1,
            staleness: None,
        };
        let environment = Environment::default();
        seen.extend(history.end(
            Instant(at),
            (client, &Arc::new(answered), Sent::default()),
            environment,
        ));
    }
    (seen, history)
}

#[test]
fn the_checker_agrees_with_an_exhaustive_search() {
    let mut explained = 0;
    let mut contradicted = 0;
    for seed in 0..6_000 {
        let random = random_history(seed, seed % 3 != 0);
        let (seen, history) = follow(&random);
        assert_eq!(history.undecided(), 0, "seed {seed}");
        // Keys that no call uses together are checked separately, so versions of different keys are
        // compared only sometimes.
        let expected = any_order_explains(&random, Versions::OfEachKey);
        if !expected || any_order_explains(&random, Versions::OfAll) {
            assert_eq!(
                seen.is_empty(),
                expected,
                "seed {seed}: {random:#?}\n{seen:#?}"
            );
        }
        let contradicts =
            |found: &Contradiction| found.calls.iter().any(|call| call.ended().is_some());
        assert!(seen.iter().all(contradicts), "seed {seed}: {seen:#?}");
        explained += u32::from(expected);
        contradicted += u32::from(!expected);
    }
    assert!(
        explained > 2_000 && contradicted > 500,
        "{explained} and {contradicted}"
    );
}

/// Whether a single cache gives these answers in this order. An unanswered write may have any
/// version.
fn explains(order: &[&Recorded], keys: &BTreeMap<String, (String, u64)>) -> bool {
    let Some((first, rest)) = order.split_first() else {
        return true;
    };
    let answer = first.answer.as_ref().map(|(_, answered)| &answered.result);
    let versions = match answer {
        Some(result) => vec![version_of(result).unwrap_or_default()],
        None => (1..=8).collect(),
    };
    versions.into_iter().any(|version| {
        let mut keys = keys.clone();
        let result = apply(&mut keys, &first.call.operation, version);
        answer.is_none_or(|answer| *answer == result) && explains(rest, &keys)
    })
}

/// Each linearization point lies within its operation, and the order of points explains all
/// answers.
#[test]
fn the_witness_order_explains_all_answers() {
    let mut lost = 0;
    let mut early = 0;
    for seed in 0..3_000 {
        let random = random_history(seed, false);
        let (seen, history) = follow(&random);
        assert!(seen.is_empty(), "seed {seed}");

        let mut order: Vec<&Recorded> = history.record().iter().collect();
        for recorded in &order {
            let answer = recorded.answer.as_ref().map(|(ended, _)| *ended);
            if answer.is_some() {
                assert_eq!(
                    recorded.status,
                    OperationStatus::Explained,
                    "seed {seed}: {recorded:?}"
                );
            }
            let Some(point) = recorded.point else {
                assert!(answer.is_none(), "seed {seed}: no point for {recorded:?}");
                continue;
            };
            assert!(
                recorded.call.began < point.before,
                "seed {seed}: {recorded:?}"
            );
            assert!(
                answer.is_none_or(|ended| point.before <= ended),
                "seed {seed}: {recorded:?}"
            );
            lost += u32::from(answer.is_none());
            early += u32::from(answer.is_some_and(|ended| point.before < ended));
        }

        order.retain(|recorded| recorded.point.is_some());
        order.sort_by_key(|recorded| (recorded.point, recorded.call.began));
        assert!(
            explains(&order, &BTreeMap::new()),
            "seed {seed}: {order:#?}"
        );
    }

    assert!(lost > 20 && early > 100, "{lost} and {early}");
}

#[test]
fn a_contradiction_has_an_explanation() {
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    assert_eq!(script.run(put("k", "b"), written(2)), None);
    let stale = script
        .run(get("k"), found("a"))
        .expect("b was written before");
    assert_eq!(
        stale.why,
        "In every order that explains the other answers, k then contains b, but c1 got the answer: found a."
    );
    let last = script
        .history
        .record()
        .iter()
        .next_back()
        .expect("the read");
    assert_eq!(last.status, OperationStatus::Contradicted);

    // A write of unknown outcome may explain it, or not.
    let mut script = Script::default();
    assert_eq!(script.run(put("k", "a"), written(1)), None);
    script.begin("lost", put("k", "b"));
    assert_eq!(script.end("lost", GIVEN_UP), None);
    let stale = script.run(get("k"), found("c")).expect("no client wrote c");
    assert!(
        stale.why.contains("k then contains a or b,"),
        "{}",
        stale.why
    );
}

/// A write of unknown outcome takes effect when an answer reveals it.
#[test]
fn an_unanswered_write_gets_a_linearization_point_once_it_is_seen() {
    let mut script = Script::default();
    script.begin("lost", put("k", "a"));
    assert_eq!(script.end("lost", GIVEN_UP), None);
    assert_eq!(script.run(get("k"), found("")), None);
    let status = |script: &Script| {
        let first = script.history.record().iter().next().expect("the write");
        (first.status, first.point.is_some())
    };
    assert_eq!(status(&script), (OperationStatus::OutcomeUnknown, false));
    assert_eq!(script.run(get("k"), found("a")), None);
    assert_eq!(status(&script), (OperationStatus::OutcomeUnknown, true));
}

proptest! {
    #[test]
    fn the_history_of_one_cache_is_always_linearizable(seed: u64) {
        let (seen, history) = follow(&random_history(seed, false));
        prop_assert_eq!((seen, history.undecided()), (Vec::new(), 0));
    }
}
