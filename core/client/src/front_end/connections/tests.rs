//! One connection without a cluster: commands go in, submissions and replies come out. Random runs
//! test the rest.

mod raise;
mod tracking;

use super::{Caller, ConnectionHost, ConnectionId, Connections, ConnectionsConfig, Handled};
use crate::front_end::subscribers::Delivery;
use crate::{Answers, CallError};
use bytes::Bytes;
use flotilla_cache::{Answer, Config, Found, NamedSettings, Refusal, Seen};
use flotilla_redis::{Error, ServerCommand, Value, Version, split_line};
use flotilla_replica::Consistency;
use flotilla_types::{Duration, Index, Instant, Level, NodeId, Rng};

const ID: ConnectionId = ConnectionId(1);

struct Host;

impl ConnectionHost for Host {
    fn run(&mut self, _: ServerCommand, _: &[Bytes], _: &mut Caller) -> Result<Handled, Error> {
        Ok(Handled::Later)
    }

    fn settings(&self, _: &[Bytes], _: Level, _: &NamedSettings) -> Value {
        Value::Nil
    }
}

struct Client {
    connections: Connections<Host>,
    asks: Option<String>,
    replies: Vec<u8>,
}

impl Client {
    fn new() -> Client {
        Client::with(&ConnectionsConfig::new(NodeId(1), 1, Config::default()))
    }

    fn with(config: &ConnectionsConfig) -> Client {
        let mut connections = Connections::new(config, Rng::new(1));
        connections.open(ID, Host);
        Client {
            connections,
            asks: None,
            replies: Vec::new(),
        }
    }

    fn send(&mut self, input: &str) -> &mut Client {
        let commands = input
            .lines()
            .map(|line| split_line(line.as_bytes()).expect("no quotes"));
        self.connections.receive(ID, commands.collect());
        let was_asking = self.connections.by_id[&ID].in_flight > 0;
        self.connections.advance_touched();

        let connection = &self.connections.by_id[&ID];
        if !was_asking && connection.in_flight > 0 {
            let all = connection.pending.iter().take(connection.in_flight);
            let kind = if connection.pending[0].writes {
                "write"
            } else {
                "read"
            };
            let all = Vec::from_iter(all.map(|command| command.operation.to_string()));
            self.asks = Some(format!("{kind} {}", all.join(", ")));
        }

        let sent = self
            .connections
            .take_output()
            .into_iter()
            .flat_map(|output| output.sent);
        self.replies.extend(sent.flat_map(|sent| sent.into_bytes()));
        self
    }

    /// What the connection has asked the cluster since the last call.
    fn asks(&mut self) -> String {
        self.asks.take().unwrap_or("nothing".into())
    }

    fn answer(&mut self, answers: Answers) -> &mut Client {
        self.connections.change(ID, |connection, shared| {
            connection.on_answers(answers, Index::ZERO, shared)
        });
        self.send("")
    }

    /// The replies since the last call.
    fn replies(&mut self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut self.replies)).replace("\r\n", " ")
    }
}

fn replies(all: &str) -> Vec<Answer> {
    all.split(", ")
        .map(|reply| Answer::Reply(format!("{reply}\r\n").into()))
        .collect()
}

fn not_done(at: u32, answer: Answer) -> Answers {
    Ok(vec![Answer::BatchNotDone {
        at,
        answer: Box::new(answer),
    }])
}

/// Whatever happens to the cluster between two submissions, the second takes effect after the
/// first.
#[test]
fn commands_that_arrive_before_an_answer_form_the_next_submission() {
    let mut client = Client::new();
    client.send("GET a\nTTL b\nSET a 1\nGET a\nSELECT 1\nSET a 2\nPING\nGET a\n");
    assert_eq!(client.asks(), "read GET a, TTL b");
    assert_eq!(client.asks(), "nothing", "one submission at a time");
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
fn messages_keep_their_order_behind_the_reply_to_a_write() {
    let mut client = Client::new();
    client.send("PUBLISH news 1\nGET k\n");
    for (message, reply) in [("*1\r\n+a\r\n", ":1"), ("*1\r\n+b\r\n", ":2")] {
        client.connections.change(ID, |connection, shared| {
            connection.version = Version::Resp3;
            connection.subscriber = Some(1);
            connection.on_delivery(Delivery::Message(message.into()), shared);
        });
        client.answer(Ok(replies(reply)));
    }
    assert_eq!(client.replies(), ":1 :2 >1 +a >1 +b ");
}

#[test]
fn a_command_waits_for_the_subscriptions_that_came_before_it_unless_it_is_a_stale_read() {
    for (reads, waits) in [(Consistency::Quorum, true), (Consistency::Stale, false)] {
        let mut config = ConnectionsConfig::new(NodeId(1), 1, Config::default());
        config.reads = reads;
        let mut client = Client::with(&config);
        let subscriber = ConnectionId(2);
        let connections = &mut client.connections;
        connections.open(subscriber, Host);
        connections.change(ID, |_, _| {});
        connections.receive(subscriber, vec![vec!["subscribe".into(), "news".into()]]);
        client.send("GET a\n");

        client.connections.shared.batcher.send(Instant::ZERO);
        assert_eq!(client.connections.take_requests().is_empty(), waits);
    }
}

#[test]
fn long_steps_keep_no_unsent_write_of_a_client_that_may_have_timed_out() {
    for (hangs_up_at, is_refused) in [(3, false), (5, true)] {
        let mut client = Client::new();
        client.send("SET a 1\n");
        let now = Instant::ZERO + Duration::secs(hangs_up_at);
        client.connections.on_step(Instant::ZERO, now);
        client.connections.shared.now = now;
        client.connections.end_input(ID);
        client.connections.dispatch_answers();

        let replies = client.send("").replies();
        assert_eq!(replies.starts_with("-CLUSTERDOWN"), is_refused, "{replies}");
    }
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

    client.answer(Ok(vec![Answer::Found(Found::Watched(vec![
        Seen::Version(7),
    ]))]));
    assert_eq!(
        client.asks(),
        "write batch: expect no change of k; SET k 1; DEL a in database 2"
    );
    assert_eq!(client.replies(), "+OK +OK +QUEUED +QUEUED +QUEUED ");

    client.answer(Ok(vec![Answer::Batch(
        [vec![Answer::AsExpected], replies("+OK, :1")].concat(),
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

    for command in ["FOO", "GET", "SELECT 16", "HELLO", "CONFIG SET level 2"] {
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
fn only_a_write_that_was_sent_is_uncertain() {
    let mut client = Client::new();
    client.send("SET a 1\nGET a\nSET b 1\n");
    let may_have_been_applied = true;
    let replies = client
        .answer(Err(CallError::DeadlineExceeded {
            may_have_been_applied,
        }))
        .replies();
    let codes = Vec::from_iter(replies.split(' ').filter(|word| word.starts_with('-')));
    assert_eq!(codes, ["-UNCERTAIN", "-CLUSTERDOWN", "-UNCERTAIN"]);
}

#[test]
fn after_a_pause_a_write_that_waited_for_the_window_needs_its_client() {
    let mut config = ConnectionsConfig::new(NodeId(1), 1, Config::default());
    config.has_reliable_links = true;
    for has_left in [true, false] {
        let mut client = Client::with(&config);
        client.send("SET a 1\n");
        client.connections.on_standstill(Duration::secs(1));
        client.connections.dispatch_answers();
        if has_left {
            client.send("").connections.end_input(ID);
        }
        client.connections.on_socket_read(ID);
        let replies = client.send("").replies();
        let is_refused = replies.starts_with("-CLUSTERDOWN this server stood still");
        assert_eq!(is_refused, has_left, "{replies}");
        assert_eq!(client.connections.are_idle(), has_left);
    }
}

#[test]
fn an_smove_that_stops_between_its_two_sets_is_uncertain() {
    let mut client = Client::new();
    client.send("SMOVE a b member\nSUNIONSTORE a b\n");
    let error = Error::refused(Refusal::TooMuchWork { limit: 1 }, Level::THREE);
    let answer = Answer::Reply(Value::from(error).encoded(Version::Resp2));
    let replies = client.answer(Ok(vec![answer; 2])).replies();
    let codes = Vec::from_iter(replies.split(' ').filter(|word| word.starts_with('-')));
    assert_eq!(codes, ["-UNCERTAIN", "-ERR"]);
}

#[test]
fn a_transaction_with_info_waits_for_the_host_and_one_with_wait_does_not() {
    let mut client = Client::new();
    client.connections.shared.voters = 5;
    client
        .send("MULTI\nINCR a\nINFO\nWAIT 4 0\nINCR a\nEXEC\nPING\n")
        .replies();
    assert_eq!(
        client
            .answer(Ok(vec![Answer::Batch(replies(":1, :2"))]))
            .replies(),
        ""
    );
    let exec = super::CommandNumber {
        connection: ID,
        number: 5,
    };
    client.connections.reply(exec, &Value::status("facts"));
    assert_eq!(client.send("").replies(), "*4 :1 +facts :2 :2 +PONG ");
}
