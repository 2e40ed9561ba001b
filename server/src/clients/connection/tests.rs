//! A connection without a socket: commands go in, questions and replies come out.

use super::Connection;
use super::output::MAX_UNSENT;
use crate::clients::budget::Budget;
use crate::clients::registry::Registry;
use crate::host::{Answer, Event, Events, inbox};
use bytes::Buf;
use flotilla_cache::{Answer as CacheAnswer, Config, Description, Found, Operation, Refusal, Seen};
use flotilla_client::{Answers, Asked};
use flotilla_types::{Index, Level};

struct Client {
    connection: Connection,
    events: Events,
}

impl Client {
    /// `None`: the server does not know the level yet.
    fn at(level: Option<Level>) -> Client {
        let ((inbox, events), address) = (inbox(), ([127, 0, 0, 1], 7001).into());
        let registry = Registry::new(address, 1, Budget::new(1 << 30), Default::default());
        registry.follow(level, &Config::default());
        Client {
            connection: Connection::new(1, address, inbox, &registry),
            events,
        }
    }

    fn new() -> Client {
        Client::at(Some(Level::TWO))
    }

    fn send(&mut self, input: &str) -> &mut Client {
        let input = input.replace('\n', "\r\n");
        self.connection.input.extend_from_slice(input.as_bytes());
        self.connection.begin_commands();
        self.connection.ask_next();
        self
    }

    /// What the connection asks the cluster now.
    fn asks(&mut self) -> String {
        let (kind, all): (_, Vec<_>) = match self.events.try_next() {
            Some(Event::Asked {
                asked: Asked::Read(all),
                ..
            }) => ("read", all.into_iter().map(Operation::Read).collect()),
            Some(Event::Asked {
                asked: Asked::Write(all),
                ..
            }) => ("write", all),
            Some(other) => panic!("{other:?}"),
            None => return "nothing".into(),
        };
        format!(
            "{kind} {}",
            all.iter()
                .map(Operation::to_string)
                .collect::<Vec<_>>()
                .join(", ")
        )
    }

    fn answer(&mut self, answers: Answers) -> &mut Client {
        self.connection
            .on_answer(Answer::Cluster(answers, Index::ZERO));
        self.send("")
    }

    /// The replies since the last call.
    fn replies(&mut self) -> String {
        self.connection.write_replies();
        let output = &mut self.connection.output;
        String::from_utf8_lossy(&output.copy_to_bytes(output.remaining())).replace("\r\n", " ")
    }
}

fn replies(all: &str) -> Vec<CacheAnswer> {
    all.split(", ")
        .map(|one| CacheAnswer::Reply(format!("{one}\r\n").into()))
        .collect()
}

fn not_done(at: u32, answer: CacheAnswer) -> Answers {
    Ok(vec![CacheAnswer::BatchNotDone {
        at,
        answer: Box::new(answer),
    }])
}

#[test]
fn hello_without_a_version_keeps_it() {
    let both = Client::new().send("HELLO 3\nHELLO\n").replies();
    assert_eq!(both.matches("%8 ").count(), 2, "{both}");
    let old = Client::new().send("HELLO 3\nRESET\nHELLO\n").replies();
    assert!(old.contains("+RESET *16 "), "{old}");
}

#[test]
fn replies_wait_until_the_client_reads() {
    let line = format!("ECHO {}\n", "x".repeat(20_000));
    let mut client = Client::new();
    let first = client.send(&line.repeat(100)).replies().len();
    assert!((MAX_UNSENT..MAX_UNSENT + 30_000).contains(&first));
    let mut all = first;
    while !client.connection.slots.is_empty() {
        all += client.replies().len();
    }
    assert_eq!(all, 100 * "$20000  ".len() + 100 * 20_000);
    assert_eq!(client.connection.reply_bytes, 0);
}

/// Whatever happens to the cluster between two questions, the second takes effect after the first.
#[test]
fn commands_that_arrive_before_an_answer_form_the_next_question() {
    let mut client = Client::new();
    client.send("GET a\nTTL b\nSET a 1\nGET a\nSELECT 1\nSET a 2\nPING\nGET a\n");
    assert_eq!(client.asks(), "read GET a, TTL b");
    assert_eq!(client.asks(), "nothing", "one question at a time");
    client.send("GET b\n").answer(Ok(replies(":1, :2")));
    // A read between writes goes through the log with them.
    assert_eq!(client.asks(), "write SET a 1, GET a, SET a 2 in database 1");
    client.answer(Ok(replies(":3, :4, :5")));
    assert_eq!(
        client.asks(),
        "read GET a in database 1, GET b in database 1"
    );
    assert_eq!(client.replies(), ":1 :2 :3 :4 +OK :5 +PONG ");
}

#[test]
fn what_was_not_answered_is_asked_again() {
    let mut client = Client::new();
    client.send("GET a\nGET b\nGET c\n").asks();
    assert_eq!(client.answer(Ok(replies(":1"))).asks(), "read GET b, GET c");
}

#[test]
fn a_transaction_is_one_batch_that_tests_the_watched_keys() {
    let mut client = Client::new();
    assert_eq!(
        client
            .send("WATCH k\nMULTI\nSET k 1\nSELECT 2\nDEL a\nEXEC\nGET k\n")
            .asks(),
        "read watch k"
    );
    client.answer(Ok(vec![CacheAnswer::Found(Found::Watched(vec![
        Seen::Version(7),
    ]))]));
    assert_eq!(
        client.asks(),
        "write batch: expect no change of k; SET k 1; DEL a in database 2"
    );
    assert_eq!(client.replies(), "+OK +OK +QUEUED +QUEUED +QUEUED ");
    client.answer(Ok(vec![CacheAnswer::Batch(
        [vec![CacheAnswer::AsExpected], replies("+OK, :1")].concat(),
    )]));
    assert_eq!(
        (&*client.replies(), &*client.asks()),
        ("*3 +OK +OK :1 ", "read GET k in database 2")
    );
}

#[test]
fn a_transaction_fails_as_a_whole() {
    let mut client = Client::new();
    client.send("MULTI\nSELECT 1\nINCR k\nEXEC\n").asks();
    client.replies();
    let failed = client
        .answer(not_done(0, replies("-ERR not an integer").remove(0)))
        .replies();
    assert_eq!(
        failed,
        "-EXECABORT command 2 failed, so Flotilla has undone the whole transaction: ERR not an integer "
    );
    for command in [
        "FOO",
        "GET",
        "SELECT 16",
        "INFO",
        "HELLO",
        "CONFIG SET level 2",
    ] {
        let refused = client
            .send(&format!("MULTI\n{command}\nSET a 1\nEXEC\n"))
            .replies();
        assert!(refused.contains("-EXECABORT"), "{command}: {refused}");
    }
    assert_eq!(client.asks(), "nothing");
    let nothing = client.send("MULTI\nEXEC\nEXEC\nDISCARD\nGET k\n").replies();
    assert_eq!(
        nothing,
        "+OK *0 -ERR EXEC without MULTI -ERR DISCARD without MULTI "
    );
    assert_eq!(client.asks(), "read GET k");
}

#[test]
fn at_level_1_the_commands_of_the_first_release_travel_as_its_operations() {
    let mut client = Client::at(Some(Level::ONE));
    assert_eq!(
        client.send("WATCH k\nMULTI\nPING\nDEL a b\nEXEC\n").asks(),
        "read describe k"
    );
    let described = Description {
        version: 7,
        bytes: 1,
        left: None,
    };
    client.answer(Ok(vec![CacheAnswer::Found(Found::Described(vec![Some(
        described,
    )]))]));
    assert_eq!(
        client.asks(),
        "write batch: expect version 7 of k; delete a; delete b"
    );
    client.replies();
    let deleted = CacheAnswer::Deleted { existed: true };
    let done = CacheAnswer::Batch(vec![CacheAnswer::AsExpected, deleted.clone(), deleted]);
    assert_eq!(client.answer(Ok(vec![done])).replies(), "*2 +PONG :2 ");
    let invalid = client
        .send("GETEX k EX 0\nSET k v EXAT 0\nEXPIRE k -9223372036854776\n")
        .replies();
    assert_eq!(
        invalid.matches("-ERR invalid expire time").count(),
        3,
        "{invalid}"
    );
}

#[test]
fn a_server_that_does_not_know_the_level_tries_the_newest_first() {
    let mut client = Client::at(None);
    let too_new = || {
        Ok(vec![CacheAnswer::Refused(Refusal::Level {
            needed: Level::TWO,
        })])
    };
    assert_eq!(
        client.send("INCR k\nFLUSHALL\n").asks(),
        "write INCR k, FLUSHALL"
    );
    assert_eq!(
        client.answer(too_new()).asks(),
        "write add 1 to k, FLUSHALL"
    );
    assert_eq!(
        client
            .answer(Ok(vec![CacheAnswer::Counted {
                value: 1,
                version: 5
            }]))
            .asks(),
        "write FLUSHALL"
    );
    let replies = client.answer(too_new()).replies();
    assert!(
        replies.starts_with(":1 -ERR this needs level 2") && replies.contains("CONFIG SET level 2"),
        "{replies}"
    );
}
