//! Sessions, keys and limits of the state machine.

mod batches;
mod bounds;
mod expiry;
mod harness;
mod nesting;
mod operations;
mod reading;
mod series;
mod sessions;

use super::Cache;
use crate::{
    Answer, Apply, Command, Config, Execution, Found, Operation, Query, Refusal, Sequence,
    SessionId, StampedCommand, TimeToLive,
};
use bytes::Bytes;
use flotilla_types::{Index, LogTime};
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

fn put(session: u64, sequence: u64, key: &str, value: &str) -> Command {
    apply(
        session,
        sequence,
        1,
        Operation::Put {
            key: text(key),
            value: text(value),
            ttl: None,
        },
    )
}

fn apply(session: u64, sequence: u64, acknowledged: u64, operation: Operation) -> Command {
    Command::Apply(Apply {
        session: SessionId(session),
        sequence: Sequence(sequence),
        acknowledged: Sequence(acknowledged),
        operation,
    })
}

fn text(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

fn run(config: Config, commands: &[Command]) -> (Cache, Vec<Answer>) {
    let mut cache = Cache::at_newest_level(config);
    let answers = commands
        .iter()
        .zip(1..)
        .map(|(command, index)| {
            cache
                .apply(
                    Index(index),
                    &StampedCommand::without_stamp(command.clone()),
                )
                .answer
        })
        .collect();
    (cache, answers)
}

#[test]
fn a_repeated_request_gets_the_first_answer_and_changes_nothing() {
    let commands = [
        Command::OpenSession,
        put(1, 1, "k", "a"),
        put(1, 2, "k", "b"),
        put(1, 1, "k", "a"),
    ];
    let (cache, answers) = run(Config::default(), &commands);
    assert_eq!(answers[3], answers[1]);
    assert_eq!(
        cache.get(b"k").map(|cached| cached.value()),
        Some(&b"b"[..])
    );
}

#[test]
fn a_request_of_an_expired_session_is_never_applied() {
    let config = Config {
        sessions: 1,
        ..Config::default()
    };
    let commands = [
        Command::OpenSession,
        Command::OpenSession,
        put(1, 1, "k", "a"),
    ];

    let (cache, answers) = run(config, &commands);

    let refusal = Refusal::SessionExpired {
        session: SessionId(1),
    };
    assert_eq!(answers[2], Answer::Refused(refusal));
    assert!(cache.is_empty());
}

#[test]
fn the_session_that_was_silent_for_longest_expires_first() {
    let config = Config {
        sessions: 2,
        ..Config::default()
    };
    let commands = [
        Command::OpenSession,
        Command::OpenSession,
        put(1, 1, "k", "a"),
        Command::OpenSession,
    ];
    let (cache, _) = run(config, &commands);
    let open: Vec<u64> = cache.sessions().map(|(id, _)| id.0).collect();
    assert_eq!(open, [1, 4]);
}

#[test]
fn requests_beyond_the_window_wait_for_acknowledgements() {
    let config = Config {
        answers: 2,
        ..Config::default()
    };
    let acknowledging = |sequence, acknowledged, value: &str| {
        let key = text("k");
        let value = text(value);
        let ttl = None;
        apply(
            1,
            sequence,
            acknowledged,
            Operation::Put { key, value, ttl },
        )
    };

    let commands = [
        Command::OpenSession,
        acknowledging(1, 1, "a"),
        acknowledging(3, 1, "early"),
        acknowledging(3, 2, "c"),
        acknowledging(1, 1, "again"),
        acknowledging(2, 2, "b"),
    ];

    let (cache, answers) = run(config, &commands);

    let sequence = Sequence(3);
    let limit = 2;
    assert_eq!(
        answers[2],
        Answer::Refused(Refusal::WindowExceeded { sequence, limit })
    );
    assert_eq!(answers[3], Answer::Written { version: 4 });
    let sequence = Sequence(1);
    assert_eq!(
        answers[4],
        Answer::Refused(Refusal::AnswerForgotten { sequence })
    );
    assert_eq!(answers[5], Answer::Written { version: 6 });
    assert_eq!(
        cache.get(b"k").map(|cached| cached.value()),
        Some(&b"b"[..])
    );
}

#[test]
fn a_key_written_after_its_expiry_gets_a_new_id() {
    let config = Config {
        expired_per_entry: 1,
        ..Config::default()
    };
    let mortal = |sequence, key: &str| {
        let key = text(key);
        let value = text("v");
        let ttl = Some(TimeToLive(10));
        apply(1, sequence, sequence, Operation::Put { key, value, ttl })
    };
    let mut cache = Cache::at_newest_level(config);
    let at = |time, command: &Command| StampedCommand {
        time: LogTime(time),
        reads: Vec::new(),
        command: command.clone(),
    };

    let commands = [Command::OpenSession, mortal(1, "a"), mortal(2, "b")];
    for (command, index) in commands.iter().zip(1..) {
        cache.apply(Index(index), &at(5, command));
    }
    let id = |cache: &Cache| cache.id_of(b"b");
    let first = id(&cache);

    // Both have expired. One is removed because `expired_per_entry` is 1, the other because it is
    // written again. Both are reported.
    let applied = cache.apply(Index(4), &at(15, &mortal(3, "b")));
    assert_eq!((applied.removed.len(), cache.len()), (2, 1));
    assert!(first.is_some() && id(&cache).is_some() && id(&cache) != first);
}

#[test]
fn bytes_are_counted_exactly() {
    let delete = |n, key| apply(1, n, 1, Operation::Delete { key: text(key) });
    let commands = [
        Command::OpenSession,
        put(1, 1, "key", "four"),
        put(1, 2, "key", "of5by"),
        put(1, 3, "other", ""),
        delete(4, "other"),
        delete(5, "absent"),
    ];
    let (cache, _) = run(Config::default(), &commands);
    assert_eq!(cache.bytes(), 8);
}

#[test]
fn refusals_contain_the_limits() {
    let config = Config {
        key_bytes: 2,
        value_bytes: 3,
        ..Config::default()
    };
    let commands = [
        Command::OpenSession,
        put(1, 1, "abc", ""),
        put(1, 2, "ab", "abcd"),
        put(1, 3, "", "x"),
    ];

    let (_, answers) = run(config, &commands);

    let refusals = [
        Refusal::KeyTooLong { given: 3, limit: 2 },
        Refusal::ValueTooLong { given: 4, limit: 3 },
        Refusal::KeyEmpty,
    ];
    assert_eq!(answers[1..], refusals.map(Answer::Refused));
}

fn command() -> impl Strategy<Value = Command> {
    let operation = prop_oneof![
        (0..4u8, 0..4u8).prop_map(|(key, value)| Operation::Put {
            key: Bytes::from(vec![key]),
            value: Bytes::from(vec![value]),
            ttl: None,
        }),
        (0..4u8).prop_map(|key| Operation::Delete {
            key: Bytes::from(vec![key])
        }),
        (0..4u8).prop_map(|key| Operation::Read(Query::Get {
            key: Bytes::from(vec![key])
        })),
    ];
    prop_oneof![
        1 => Just(Command::OpenSession),
        9 => (1..4u64, 1..9u64, 1..5u64, operation)
            .prop_map(|(s, n, ack, operation)| apply(s, n, ack, operation)),
    ]
}

proptest! {
    /// The reference remembers every request that was ever applied.
    #[test]
    fn no_request_is_applied_twice(
        commands in prop::collection::vec(command(), 0..80), answers in 1..4u64,
    ) {
        let config = Config { answers, sessions: 3, ..Config::default() };
        let mut cache = Cache::at_newest_level(config);
        let mut applied = BTreeSet::new();
        let mut keys: BTreeMap<Bytes, Bytes> = BTreeMap::new();
        for (command, index) in commands.iter().zip(1..) {
            let outcome = cache.apply(Index(index), &StampedCommand::without_stamp(command.clone()));
            let Command::Apply(request) = command else { continue };
            let fresh = outcome.execution == Execution::Done && !matches!(outcome.answer, Answer::Refused(_));
            if fresh {
                prop_assert!(applied.insert((request.session, request.sequence)));
                match &request.operation {
                    Operation::Put { key, value, .. } => {
                        keys.insert(key.clone(), value.clone());
                    }
                    Operation::Delete { key } => {
                        keys.remove(key);
                    }
                    Operation::Read(Query::Get { key }) => {
                        let found = match &outcome.answer {
                            Answer::Found(Found::Value(found)) => found.as_ref().map(|cached| &cached.value),
                            other => panic!("a read finds: {other:?}"),
                        };
                        prop_assert_eq!(found, keys.get(key));
                    }
                    other => unreachable!("not among those drawn: {other:?}"),
                }
            }
        }
        let own = |bytes: &[u8]| Bytes::copy_from_slice(bytes);
        let cached = cache.iter().map(|(_, cached)| (own(cached.key()), own(cached.value())));
        let cached: BTreeMap<Bytes, Bytes> = cached.collect();
        prop_assert_eq!(cached, keys);
    }

    #[test]
    fn a_cache_restored_from_a_snapshot_gives_the_same_answers(
        commands in prop::collection::vec(command(), 0..60), at in 0..60usize,
    ) {
        let config = Config { answers: 2, sessions: 3, ..Config::default() };
        let mut straight = Cache::at_newest_level(config.clone());
        let mut restarted = Cache::at_newest_level(config.clone());
        for (place, (command, index)) in commands.iter().zip(1..).enumerate() {
            if place == at {
                let image = restarted.snapshot();
                restarted = Cache::restore(config.clone(), &image).expect("just written");
                prop_assert_eq!(restarted.snapshot(), image);
            }
            let plain = StampedCommand::without_stamp(command.clone());
            let answers = (straight.apply(Index(index), &plain), restarted.apply(Index(index), &plain));
            prop_assert_eq!(answers.0, answers.1);
        }
        prop_assert_eq!(straight.digest(), restarted.digest());
    }
}
