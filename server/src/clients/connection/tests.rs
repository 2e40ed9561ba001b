//! A connection without a socket: commands go in, questions and replies come out.

use super::{Connection, MAX_UNSENT};
use crate::host::{Answer, Event, Events, inbox};
use flotilla_cache::{
    Answer as CacheAnswer, Description, Found, Operation, Query, Refusal, VersionedValue,
};
use flotilla_client::{Answers, Asked};

struct Client {
    connection: Connection,
    events: Events,
}

impl Client {
    fn new() -> Client {
        let (inbox, events) = inbox();
        Client {
            connection: Connection::new(1, inbox, &crate::budget::Budget::new(1 << 30)),
            events,
        }
    }

    fn send(&mut self, input: &str) -> &mut Client {
        let input = input.replace('\n', "\r\n");
        self.connection.input.extend_from_slice(input.as_bytes());
        self.connection.begin_commands();
        self.connection.ask_next();
        self
    }

    /// What the connection asks the cluster now.
    fn asks(&mut self) -> Option<Asked> {
        match self.events.try_next() {
            Some(Event::Asked { asked, .. }) => Some(asked),
            Some(other) => panic!("{other:?}"),
            None => None,
        }
    }

    fn answer(&mut self, answers: Answers) -> &mut Client {
        self.connection
            .on_answer(Answer::Cluster(answers, flotilla_types::Index::ZERO));
        self.connection.begin_commands();
        self.connection.ask_next();
        self
    }

    /// The replies since the last call.
    fn replies(&mut self) -> String {
        self.connection.write_replies();
        let output = self.connection.output.split();
        String::from_utf8_lossy(&output).replace("\r\n", " ")
    }
}

fn get(key: &'static str) -> Query {
    let key = key.into();
    Query::Get { key }
}

fn value(text: &'static str) -> CacheAnswer {
    CacheAnswer::Found(Found::Value(Some(VersionedValue {
        value: text.into(),
        version: 7,
        expires: None,
    })))
}

const WRITTEN: CacheAnswer = CacheAnswer::Written { version: 9 };

#[test]
fn hello_without_a_version_keeps_it() {
    let both = Client::new().send("HELLO 3\nHELLO\n").replies();
    assert_eq!(both.matches("%7 ").count(), 2, "{both}");
    let old = Client::new().send("HELLO\n").replies();
    assert!(old.starts_with("*14 "), "{old}");
}

#[test]
fn replies_wait_until_the_client_reads() {
    let line = format!("ECHO {}\n", "x".repeat(60_000));
    let mut client = Client::new();
    let first = client.send(&line.repeat(100)).replies().len();
    assert!((MAX_UNSENT..MAX_UNSENT + 70_000).contains(&first));
    let mut all = first;
    while !client.connection.slots.is_empty() {
        all += client.replies().len();
    }
    assert_eq!(all, 100 * "$60000  ".len() + 100 * 60_000);
    assert_eq!(client.connection.reply_bytes, 0);
}

/// Whatever happens to the cluster between two questions, the second takes effect after the first.
#[test]
fn commands_that_arrive_before_an_answer_form_the_next_question() {
    let mut client = Client::new();
    client.send("GET a\nGET b\nSET a 1\nGET a\nSET a 2\nPING\nGET a\n");
    assert_eq!(client.asks(), Some(Asked::Read(vec![get("a"), get("b")])));
    assert_eq!(client.asks(), None, "one question at a time");
    client
        .send("GET b\n")
        .answer(Ok(vec![value("x"), value("y")]));
    let Some(Asked::Write(operations)) = client.asks() else {
        panic!("writes come next");
    };
    // A read between writes goes through the log with them.
    assert_eq!(operations.len(), 3);
    assert_eq!(operations[1], Operation::Read(get("a")));
    client.answer(Ok(vec![WRITTEN, value("1"), WRITTEN]));
    assert_eq!(client.asks(), Some(Asked::Read(vec![get("a"), get("b")])));
    assert_eq!(client.replies(), "$1 x $1 y +OK $1 1 +OK +PONG ");
}

#[test]
fn what_was_not_answered_is_asked_again() {
    let mut client = Client::new();
    client.send("GET a\nGET b\nGET c\n");
    assert!(client.asks().is_some());
    client.answer(Ok(vec![value("x")]));
    assert_eq!(client.asks(), Some(Asked::Read(vec![get("b"), get("c")])));
    let refused = CacheAnswer::Refused(Refusal::NothingToDo);
    client.answer(Ok(vec![refused, value("z")]));
    assert!(client.replies().ends_with("$1 z "));
}

fn watched(version: Option<u64>) -> CacheAnswer {
    let description = version.map(|version| Description {
        version,
        bytes: 1,
        left: None,
    });
    CacheAnswer::Found(Found::Described(vec![description]))
}

#[test]
fn a_transaction_is_one_batch_that_tests_the_watched_keys() {
    let mut client = Client::new();
    client.send("WATCH k\nMULTI\nSET k 1\nPING\nDEL a b\nGET k\nEXEC\n");
    let keys = vec!["k".into()];
    assert_eq!(
        client.asks(),
        Some(Asked::Read(vec![Query::Describe { keys }]))
    );
    client.answer(Ok(vec![watched(Some(7))]));
    let Some(Asked::Write(operations)) = client.asks() else {
        panic!("a transaction writes");
    };
    let [Operation::Batch(operations)] = &operations[..] else {
        panic!("{operations:?} is no batch");
    };
    let (key, version) = ("k".into(), Some(7));
    assert_eq!(operations[0], Operation::Expect { key, version });
    assert_eq!(operations.len(), 5);
    let queued = "+QUEUED ".repeat(4);
    assert_eq!(client.replies(), format!("+OK +OK {queued}"));
    let deleted = |existed| CacheAnswer::Deleted { existed };
    let done = vec![
        CacheAnswer::AsExpected,
        WRITTEN,
        deleted(true),
        deleted(true),
        value("1"),
    ];
    client.answer(Ok(vec![CacheAnswer::Batch(done)]));
    assert_eq!(client.replies(), "*4 +OK +PONG :2 $1 1 ");
}

#[test]
fn a_transaction_fails_as_a_whole() {
    let not_done = |at, answer| {
        let answer = Box::new(answer);
        Ok(vec![CacheAnswer::BatchNotDone { at, answer }])
    };
    let mut client = Client::new();
    client.send("WATCH k\n").asks();
    client.answer(Ok(vec![watched(None)]));
    client.send("MULTI\nDEL a b\nINCR k\nEXEC\n").asks();
    client.replies();
    let current = Some(8);
    client.answer(not_done(0, CacheAnswer::NotSwapped { current }));
    assert_eq!(client.replies(), "$-1 ", "another client wrote the key");

    client.send("MULTI\nDEL a b\nINCR k\nEXEC\n").asks();
    client.replies();
    client.answer(not_done(2, CacheAnswer::Refused(Refusal::NotANumber)));
    let failed = client.replies();
    assert!(
        failed.starts_with("-EXECABORT command 2 failed"),
        "{failed}"
    );
    assert!(failed.contains("not an integer"), "{failed}");

    let wrong = client.send("MULTI\nFOO\nSET a 1\nEXEC\n").replies();
    assert!(
        wrong.contains("-EXECABORT Transaction discarded"),
        "{wrong}"
    );
    assert_eq!(client.asks(), None);
    for command in ["INFO", "HELLO", "MSETNX a 1"] {
        let refused = client
            .send(&format!("MULTI\n{command}\nDISCARD\n"))
            .replies();
        assert!(
            refused.contains("can't be part of a transaction"),
            "{command}: {refused}"
        );
    }
    let nothing = client.send("MULTI\nEXEC\nEXEC\nDISCARD\n").replies();
    assert_eq!(
        nothing,
        "+OK *0 -ERR EXEC without MULTI -ERR DISCARD without MULTI "
    );
}
