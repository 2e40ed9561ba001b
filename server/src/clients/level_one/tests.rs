//! What each command asks the cache, and what a client gets for each answer.

use super::{COMMANDS, Question, Task, of_error, translate};
use crate::clients::resp::{Reply, Version};
use bytes::Bytes;
use flotilla_cache::{
    Answer, Condition, Description, EntryId, Expiry, Found, Operation, Query, Refusal, TimeToLive,
    VersionedValue,
};
use flotilla_client::CallError;
use flotilla_types::CalendarTime;
use flotilla_types::Duration;
use std::time::SystemTime;

fn task(line: &str) -> Task {
    let words: Vec<Bytes> = line.split(' ').map(|word| word.to_owned().into()).collect();
    translate(&words)
}

fn question(line: &str) -> Question {
    match task(line) {
        Task::Ask(question) => question,
        other => panic!("{line}: {other:?}"),
    }
}

fn operation(line: &str) -> Operation {
    question(line).ask.into_operation()
}

fn error(line: &str) -> String {
    match task(line) {
        Task::Reply(Reply::Error(text)) => text,
        other => panic!("{line}: {other:?}"),
    }
}

fn value(text: &'static str) -> Answer {
    Answer::Found(Found::Value(Some(VersionedValue {
        value: text.into(),
        version: 7,
        expires: None,
    })))
}

/// Returns the description of a key with a value of five bytes.
fn described(left: Option<Option<u64>>) -> Answer {
    let description = left.map(|left| Description {
        version: 7,
        bytes: 5,
        left: left.map(Duration::micros),
    });
    Answer::Found(Found::Described(vec![description]))
}

#[test]
fn set_takes_its_options_in_any_order() {
    let key: Bytes = "k".into();
    let value: Bytes = "v".into();
    let put = |ttl: Option<u64>| Operation::Put {
        key: key.clone(),
        value: value.clone(),
        ttl: ttl.map(TimeToLive),
    };
    let when = |when, expiry| Operation::PutWhen {
        key: key.clone(),
        value: value.clone(),
        when,
        expiry,
    };
    let second = Expiry::After(TimeToLive(1_000_000));
    let get = || Operation::Read(Query::Get { key: key.clone() });

    let cases = [
        ("SET k v", put(None)),
        ("set k v ex 2", put(Some(2_000_000))),
        ("SET k v PX 15", put(Some(15_000))),
        (
            "SET k v EXAT 1",
            when(Condition::Always, Expiry::At(CalendarTime(1_000_000))),
        ),
        ("PSETEX k 15 v", put(Some(15_000))),
        ("SETEX k 1 v", put(Some(1_000_000))),
        ("SETNX k v", when(Condition::IfAbsent, Expiry::Never)),
        ("SET k v NX EX 1", when(Condition::IfAbsent, second)),
        ("SET k v EX 1 XX", when(Condition::IfPresent, second)),
        ("SET k v KEEPTTL", when(Condition::Always, Expiry::Kept)),
        ("SET k v GET", Operation::Batch(vec![get(), put(None)])),
        ("GETSET k v", Operation::Batch(vec![get(), put(None)])),
    ];
    for (line, expected) in cases {
        assert_eq!(operation(line), expected, "{line}");
    }

    for line in [
        "SET k v NX XX",
        "SET k v EX",
        "SET k v EX 1 PX 1",
        "SET k v EX 1 KEEPTTL",
        "SET k v SOON",
        "GETEX k EX",
        "GETEX k EX 1 PERSIST",
        "SCAN 0 COUNT 0",
        "SCAN 0 MATCH",
    ] {
        assert_eq!(error(line), "ERR syntax error", "{line}");
    }

    for line in [
        "SET k v EX 0",
        "SET k v EX -1",
        "SET k v EX 9223372036854775807",
    ] {
        assert_eq!(error(line), "ERR invalid expire time in 'set' command");
    }
    assert_eq!(
        error("SETEX k 0 v"),
        "ERR invalid expire time in 'setex' command"
    );
}

#[test]
fn a_calendar_time_counts_from_1970() {
    let now = SystemTime::UNIX_EPOCH.elapsed().expect("after 1970");
    let soon = now.as_secs() + 100;
    let key = "k".into();
    let at = CalendarTime(soon * 1_000_000);
    let expected = Operation::ExpireAt { key, at };
    assert_eq!(operation(&format!("EXPIREAT k {soon}")), expected);
    assert_eq!(operation(&format!("PEXPIREAT k {soon}000")), expected);

    let past = Operation::Delete { key: "k".into() };
    assert_eq!(operation("EXPIRE k -1"), past);

    let reply = question("EXPIRETIME k")
        .then
        .reply(described(Some(Some(100_000_000))));
    let Reply::Integer(at) = reply else {
        panic!("{reply:?}");
    };
    assert!((0..5).contains(&(at - soon as i64)), "{at}");
}

#[test]
fn wrong_commands_get_the_errors_of_redis() {
    assert_eq!(
        error("FOO a b"),
        "ERR unknown command 'FOO', with args beginning with: 'a' 'b' "
    );
    assert_eq!(
        error("GET"),
        "ERR wrong number of arguments for 'get' command"
    );
    assert_eq!(
        error("mset a 1 b"),
        "ERR wrong number of arguments for 'mset' command"
    );
    assert_eq!(
        error("INCRBY k 1.5"),
        "ERR value is not an integer or out of range"
    );
    assert_eq!(
        error("DECRBY k -9223372036854775808"),
        "ERR value is not an integer or out of range"
    );
    assert_eq!(error("SELECT 1"), "ERR DB index is out of range");
    assert!(error("HELLO 4").starts_with("NOPROTO"));
    assert!(error("COMMAND DOCS").starts_with("ERR unknown subcommand"));
    let long = "x".repeat(10_000);
    assert!(error(&format!("FOO {long} {long}")).len() < 500);
}

#[test]
fn answers_become_replies_of_redis() {
    let ok = Reply::OK;
    let int = Reply::Integer;
    let written = || Answer::Written { version: 9 };
    let other = || Answer::NotSwapped { current: Some(7) };
    let batch = |first, second| Answer::Batch(vec![first, second]);
    let touched = || Answer::Touched { existed: true };
    let deleted = |existed| Answer::Deleted { existed };
    let exists = |keys: &[bool]| {
        let known = Description {
            version: 1,
            bytes: 1,
            left: None,
        };
        let keys = keys.iter().map(|exists| exists.then_some(known));
        Answer::Found(Found::Described(keys.collect()))
    };
    let not_done = || Answer::BatchNotDone {
        at: 0,
        answer: Box::new(other()),
    };
    let page = |next| {
        let keys = ["user:1", "item:1"].map(Bytes::from).to_vec();
        Answer::Found(Found::Scanned { keys, next })
    };
    let scanned = |cursor: &str| {
        let keys = Reply::Array(vec![Reply::text("user:1")]);
        Reply::Array(vec![Reply::text(cursor.to_owned()), keys])
    };

    let cases = [
        ("SET k v", written(), ok.clone()),
        ("SET k v NX", written(), ok.clone()),
        ("SET k v NX", other(), Reply::Nil),
        (
            "SET k v GET",
            batch(value("old"), written()),
            Reply::text("old"),
        ),
        ("SETNX k v", written(), int(1)),
        ("SETNX k v", other(), int(0)),
        ("MSETNX a 1 b 2", Answer::Batch(Vec::new()), int(1)),
        ("MSETNX a 1 b 2", not_done(), int(0)),
        (
            "GETDEL k",
            batch(value("v"), deleted(true)),
            Reply::text("v"),
        ),
        (
            "GETEX k EX 5",
            batch(value("v"), touched()),
            Reply::text("v"),
        ),
        ("DEL k", deleted(true), int(1)),
        ("DEL a b", batch(deleted(true), deleted(false)), int(1)),
        ("EXPIRE k 0", deleted(false), int(0)),
        ("EXPIRE k 5", touched(), int(1)),
        ("GET k", Answer::Found(Found::Value(None)), Reply::Nil),
        ("GET k", value("v"), Reply::text("v")),
        ("TTL k", described(None), int(-2)),
        ("TTL k", described(Some(None)), int(-1)),
        ("TTL k", described(Some(Some(2_400_000))), int(2)),
        ("PTTL k", described(Some(Some(2_400_000))), int(2_400)),
        ("STRLEN k", described(Some(None)), int(5)),
        ("STRLEN k", described(None), int(0)),
        ("TYPE k", described(Some(None)), Reply::Status("string")),
        ("TYPE k", described(None), Reply::Status("none")),
        ("EXISTS a b a", exists(&[true, false, true]), int(2)),
        ("DBSIZE", Answer::Found(Found::Counted { keys: 4 }), int(4)),
        ("SCAN 0 MATCH user:*", page(Some(EntryId(7))), scanned("7")),
        ("SCAN 7 MATCH user:*", page(None), scanned("0")),
        (
            "PERSIST k",
            batch(described(Some(Some(9))), touched()),
            int(1),
        ),
        ("PERSIST k", batch(described(Some(None)), touched()), int(0)),
        ("PERSIST k", batch(described(None), touched()), int(0)),
        ("MSET a 1 b 2", Answer::Batch(Vec::new()), ok),
        (
            "INCR k",
            Answer::Refused(Refusal::NotANumber),
            Reply::error("value is not an integer or out of range"),
        ),
        (
            "EXPIRE k 5",
            Answer::Refused(Refusal::TimeToLiveTooLong {
                given: 5_000_000,
                limit: 3_000_000,
            }),
            Reply::error("the time to live is 5 seconds, and at most 3 are accepted"),
        ),
    ];

    for (line, answer, expected) in cases {
        assert_eq!(question(line).then.reply(answer), expected, "{line}");
    }

    let late = CallError::DeadlineExceeded {
        may_have_been_applied: false,
    };
    assert_eq!(
        of_error(late),
        Reply::Error("CLUSTERDOWN no answer in time: nothing was changed".into())
    );
}

#[test]
fn the_table_is_sorted_and_describes_itself() {
    assert!(COMMANDS.is_sorted_by_key(|command| command.name));
    let Task::Reply(Reply::Array(all)) = task("COMMAND") else {
        panic!("a list of commands");
    };
    assert_eq!(all.len(), COMMANDS.len());
    let mut described = Vec::new();
    let get = all
        .iter()
        .find(|reply| matches!(reply, Reply::Array(parts) if parts[0] == Reply::text("get")));
    get.expect("GET is there")
        .encode(Version::Resp2, &mut described);
    let expected = "*7\r\n$3\r\nget\r\n:2\r\n*1\r\n+readonly\r\n:1\r\n:1\r\n:1\r\n*0\r\n";
    assert_eq!(String::from_utf8(described).as_deref(), Ok(expected));
}
