//! Compares the state machine with a naive one, under random commands.

use super::super::{
    Cache, Command, Config, Configure, Execution, KeyId, Operation, PolicyKind, StampedCommand,
    Victim,
};
use super::Output;
use crate::naive::{Incomparable, NaiveCache, Reported};
use crate::{
    Answer, Apply, CachedKey, Condition, Expiry, Query, ReadCount, Sequence, SessionId, TimeToLive,
};
use bytes::Bytes;
use flotilla_types::{Duration, Index, LogTime};
use proptest::prelude::*;
use std::collections::BTreeSet;

fn key() -> impl Strategy<Value = Bytes> {
    prop_oneof![Just("a"), Just("ab"), Just("b"), Just("ba"), Just("c")].prop_map(Bytes::from)
}

fn value() -> impl Strategy<Value = Bytes> {
    prop_oneof![
        (0..30usize).prop_map(|len| Bytes::from(vec![b'x'; len])),
        any::<i8>().prop_map(|number| Bytes::from(number.to_string())),
        prop::sample::select(vec![
            "",
            "+1",
            "01",
            "-0",
            "0",
            "-",
            " 1",
            "1 ",
            "-9223372036854775808"
        ])
        .prop_map(Bytes::from),
        Just(Bytes::from(i64::MAX.to_string())),
    ]
}

fn ttl() -> impl Strategy<Value = Option<TimeToLive>> {
    proptest::option::of((1..12u64).prop_map(TimeToLive))
}

/// It is boxed, because the strategies that nest it would otherwise overflow the stack of a test in
/// an unoptimized build.
fn single() -> BoxedStrategy<Operation> {
    prop_oneof![
        4 => (key(), value(), ttl()).prop_map(|(key, value, ttl)| Operation::Put { key, value, ttl }),
        1 => key().prop_map(|key| Operation::Delete { key }),
        1 => (key(), ttl()).prop_map(|(key, ttl)| Operation::Touch { key, ttl }),
        2 => (key(), proptest::option::of(1..40u64), value(), ttl()).prop_map(
            |(key, expected, value, ttl)| Operation::CompareAndSwap { key, expected, value, ttl }
        ),
        2 => (key(), any::<i8>()).prop_map(|(key, by)| Operation::Increment { key, by: by.into() }),
        2 => (key(), value()).prop_map(|(key, value)| Operation::Append { key, value }),
        2 => query().prop_map(Operation::Read),
        2 => (key(), value(), condition(), expiry()).prop_map(|(key, value, when, expiry)| {
            Operation::PutWhen { key, value, when, expiry }
        }),
    ]
    .boxed()
}

fn condition() -> impl Strategy<Value = Condition> {
    use Condition::{Always, IfAbsent, IfPresent};
    prop::sample::select(vec![Always, IfAbsent, IfPresent])
}

fn expiry() -> impl Strategy<Value = Expiry> {
    prop_oneof![
        Just(Expiry::Kept),
        Just(Expiry::Never),
        (1..12u64).prop_map(|ttl| Expiry::After(TimeToLive(ttl))),
    ]
}

fn query() -> impl Strategy<Value = Query> {
    let prefix = prop_oneof![Just(""), Just("a"), Just("b")].prop_map(Bytes::from);
    prop_oneof![
        key().prop_map(|key| Query::Get { key }),
        prop::collection::vec(key(), 1..4).prop_map(|keys| Query::GetMany { keys }),
        prop::collection::vec(key(), 1..4).prop_map(|keys| Query::Describe { keys }),
        Just(Query::Count),
        (prefix, proptest::option::of(key()), 1..4u32).prop_map(|(prefix, after, limit)| {
            Query::List {
                prefix,
                after,
                limit,
            }
        }),
    ]
}

fn operation(batches: bool) -> BoxedStrategy<Operation> {
    let expect = (key(), proptest::option::of(1..40u64));
    let expect = expect.prop_map(|(key, version)| Operation::Expect { key, version });
    let inner = prop_oneof![8 => single(), 1 => expect];
    let batch = prop::collection::vec(inner, 1..5).prop_map(Operation::Batch);
    let inner = prop_oneof![3 => single(), 1 => batch.clone()];
    let series = prop::collection::vec(inner, 1..5).prop_map(Operation::Series);
    if batches {
        prop_oneof![8 => single(), 2 => batch, 1 => series].boxed()
    } else {
        single()
    }
}

fn command(batches: bool) -> impl Strategy<Value = Command> {
    let apply = (1..8u64, 0..12u64, 0..12u64, operation(batches)).prop_map(
        |(session, sequence, acknowledged, operation)| {
            Command::Apply(Apply {
                session: SessionId(session),
                sequence: Sequence(sequence),
                acknowledged: Sequence(acknowledged),
                operation,
            })
        },
    );
    prop_oneof![
        2 => Just(Command::OpenSession),
        1 => (1..8u64).prop_map(|id| Command::KeepAlive(SessionId(id))),
        1 => (1..8u64).prop_map(|id| Command::CloseSession(SessionId(id))),
        1 => Just(Command::Advance),
        14 => apply,
    ]
}

/// Commands with stamps that mostly go forward, and with reads of keys that may be gone.
fn stamped(batches: bool) -> impl Strategy<Value = Vec<StampedCommand>> {
    let reads = (1..30u64, 1..3u32).prop_map(|(id, times)| ReadCount {
        entry: KeyId(id),
        times,
    });
    // Sometimes several keys and sessions expire at once.
    let passes = prop_oneof![9 => 0..4u64, 1 => 15..40u64];
    let step = (
        passes,
        0..30u64,
        prop::collection::vec(reads, 0..2),
        command(batches),
    );

    prop::collection::vec(step, 0..70).prop_map(|drawn| {
        let mut now = 20;
        let stamp = drawn.into_iter().map(|(passes, back, reads, command)| {
            now += passes;
            let time = LogTime(if back == 0 { now - 15 } else { now });
            StampedCommand {
                time,
                reads,
                command,
            }
        });
        stamp.collect()
    })
}

fn config(capacity_bytes: u64, policy: PolicyKind) -> Config {
    Config {
        capacity_bytes,
        policy,
        answers: 4,
        answer_bytes: 60,
        sessions: 3,
        session_timeout: Duration::micros(25),
        expired_per_entry: 1,
        found_bytes: 45,
        value_bytes: 28,
        ..Config::default()
    }
}

fn policy() -> impl Strategy<Value = PolicyKind> {
    prop::sample::select(PolicyKind::ALL.to_vec())
}

/// Lets the naive cache follow the real one.
fn follow(
    naive: &mut NaiveCache,
    index: u64,
    stamped: &StampedCommand,
    applied: &crate::Applied,
) -> Result<Answer, Incomparable> {
    let reported = Reported {
        removed: &applied.removed,
        answer: Some(&applied.answer),
    };
    naive.apply(index, stamped, reported, &mut |_, _, _| {
        unreachable!("no Redis command is drawn")
    })
}

/// Checks that clients find the same keys and values in both caches, as far as the naive one knows
/// them.
fn same(cache: &Cache, naive: &NaiveCache) -> Result<(), TestCaseError> {
    for key in ["a", "ab", "b", "ba", "c"].map(str::as_bytes) {
        if let Some(known) = naive.known(key) {
            prop_assert_eq!(cache.get(key).map(CachedKey::versioned), known.cloned());
        }
    }
    prop_assert!(
        cache.bytes() >= naive.bytes(),
        "what has expired may still be cached"
    );
    Ok(())
}

proptest! {
    /// The commands include batches, and the cache never has to evict.
    #[test]
    fn answers_equal_those_of_the_naive_cache(commands in stamped(true), policy in policy()) {
        let config = config(1 << 20, policy);
        let (mut cache, mut naive) = (Cache::at_newest_level(config.clone()), NaiveCache::new(config));
        let mut executed = BTreeSet::new();
        for (stamped, index) in commands.iter().zip(1..) {
            let applied = cache.apply(Index(index), stamped);
            cache.check_invariants();
            if let (Command::Apply(apply), Execution::Done) = (&stamped.command, applied.execution) {
                let request = (apply.session, apply.sequence);
                prop_assert!(executed.insert(request), "{request:?} is executed twice");
            }
            let answer = follow(&mut naive, index, stamped, &applied);
            prop_assert_eq!(Ok(applied.answer), answer);
            prop_assert!(naive.knows_all_keys());
            same(&cache, &naive)?;
        }
    }

    /// The naive cache does not choose what to evict. It checks that the eviction was allowed, and
    /// applies it.
    #[test]
    fn answers_stay_correct_when_the_cache_evicts(
        commands in stamped(true), policy in policy(), capacity in 40..120u64,
    ) {
        let config = config(capacity, policy);
        let (mut cache, mut naive) = (Cache::at_newest_level(config.clone()), NaiveCache::new(config));
        for (stamped, index) in commands.iter().zip(1..) {
            let applied = cache.apply(Index(index), stamped);
            cache.check_invariants();
            prop_assert!(cache.bytes() <= capacity, "{} of {capacity}", cache.bytes());
            let answer = follow(&mut naive, index, stamped, &applied);
            prop_assert_eq!(Ok(applied.answer), answer);
            same(&cache, &naive)?;
        }
    }

    /// Compares a batch in a full cache with its operations one by one.
    #[test]
    fn a_batch_equals_its_operations_in_order_or_changes_nothing(
        commands in stamped(false), policy in policy(), capacity in 40..120u64,
        operations in prop::collection::vec(single(), 1..6),
    ) {
        let mut cache = Cache::at_newest_level(config(capacity, policy));
        for (stamped, index) in commands.iter().zip(1..) {
            cache.apply(Index(index), stamped);
        }
        let index = Index(commands.len() as u64 + 1);
        let operation = Operation::Batch(operations.clone());
        // Other tests cover refused operations and reads that find too much together.
        prop_assume!(cache.config.rejection(&operation).is_none());
        let unlimited = Config { found_bytes: u64::MAX, ..cache.config.clone() };
        let mut applying = super::Applying { index, config: &unlimited, interpreter: None, bug: None, when_full: Default::default(), compiled: Default::default(), lookups: Default::default(), mutants: flotilla_types::Mutants::default(), work: 0, work_limit: 0, session: crate::SessionId(0) };
        let mut one_by_one = cache.state.clone();
        let (mut together, mut apart) = (Output::new(Vec::new()), Output::new(Vec::new()));
        let done: Result<Vec<Answer>, Answer> = operations
            .iter()
            .map(|operation| one_by_one.execute(&mut applying, operation, &mut apart))
            .collect();
        let before = cache.state.clone();
        let answer = cache.state.execute(&mut applying, &operation, &mut together);
        cache.check_invariants();
        match (done, answer) {
            (Ok(answers), Ok(answer)) => {
                prop_assert_eq!(answer, Answer::Batch(answers));
                prop_assert_eq!(&cache.state, &one_by_one);
                prop_assert_eq!(together.removed, apart.removed);
            }
            (Err(first), Err(Answer::BatchNotDone { answer, .. })) => {
                prop_assert_eq!(*answer, first);
                prop_assert_eq!(&cache.state, &before);
                prop_assert_eq!(together.removed, []);
            }
            other => prop_assert!(false, "{other:?}"),
        }
    }

    /// This holds whatever the policy, and through changes of policy and capacity and evictions by
    /// a model.
    #[test]
    fn a_replica_restored_from_a_snapshot_stays_equal(
        commands in stamped(true), policy in policy(), other in policy(), at in 0..70usize,
        chosen in prop::collection::vec(1..20u64, 0..4),
    ) {
        let tiny = config(90, policy);
        // From level 2 on, a snapshot has the settings, so they must be within their ranges.
        let valid = Config {
            capacity_bytes: 2_048,
            maxmemory: 600,
            found_bytes: 65_536,
            session_timeout: Duration::millis(10),
            ..tiny.clone()
        };
        for mut straight in [Cache::new(tiny), Cache::at_newest_level(valid)] {
            let config = straight.config.clone();
            let mut restarted = straight.clone();
            for (place, (stamped, index)) in commands.iter().zip(1..).enumerate() {
                let mut stamped = stamped.clone();
                if place == at {
                    let image = restarted.snapshot();
                    prop_assert_eq!(&straight.snapshot(), &image);
                    restarted = Cache::restore(config.clone(), &image).expect("just written");
                    prop_assert_eq!(&restarted.snapshot(), &image);
                }
                if place == at + 3 {
                    let chosen = chosen.iter().filter_map(|id| {
                        let id = KeyId(*id);
                        let cached = straight.get(straight.key_of(id)?)?;
                        Some(Victim { entry: id, version: cached.version })
                    });
                    stamped.command = Command::Evict(chosen.collect());
                }
                if place == at + 5 {
                    stamped.command = Command::Configure(Configure {
                        policy: Some(other),
                        capacity: Some(1_024),
                    });
                }
                let answers = (
                    straight.apply(Index(index), &stamped),
                    restarted.apply(Index(index), &stamped),
                );
                prop_assert_eq!(&answers.0, &answers.1);
                if let (Command::Evict(chosen), Answer::Evicted { entries }) = (&stamped.command, &answers.0.answer) {
                    prop_assert!(*entries <= chosen.len() as u64);
                }
                straight.check_invariants();
                prop_assert_eq!(straight.digest(), restarted.digest());
            }
            prop_assert_eq!(straight.snapshot(), restarted.snapshot());
        }
    }
}
