use super::{WaitSubmission, Waits};
use crate::testing::{Cluster, command, text};
use crate::{Asked, CallError};
use flotilla_cache::{Notice, Operation};
use flotilla_types::{Duration, Index, Instant};

/// A server that applies the cluster's entries only when it is told to.
struct Server {
    waits: Waits<i64>,
    cluster: Cluster,
    applied: Cluster,
    now: Instant,
    connections: i64,
    submissions: Vec<WaitSubmission>,
}

impl Server {
    fn new() -> Server {
        Server {
            waits: Waits::default(),
            cluster: Cluster::new(),
            applied: Cluster::new(),
            now: Instant::ZERO,
            connections: 0,
            submissions: Vec::new(),
        }
    }

    fn advance(&mut self) -> &mut Server {
        let Cluster { cache, index, .. } = &self.applied;
        self.waits.advance(self.now, cache, *index);
        self.submissions.extend(self.waits.take_submissions());
        self
    }

    /// Connections count from 1.
    fn begin(&mut self, line: &str) -> &mut Server {
        self.connections += 1;
        let id = self.connections;
        let command = command(line);
        let blocking = flotilla_redis::blocking(&command.words).expect("it waits");
        let command = (command, blocking.expect("it is right"));
        self.waits.begin(self.now, (id, Index::ZERO), command, id);
        self.advance()
    }

    fn catch_up(&mut self) -> &mut Server {
        for notice in std::mem::take(&mut self.cluster.notices) {
            self.waits.on_notice(&notice, &self.cluster.cache);
        }
        self.applied = self.cluster.clone();
        self.advance()
    }

    fn write(&mut self, line: &str) -> &mut Server {
        self.cluster.write(line);
        self.catch_up()
    }

    fn pass(&mut self, seconds: u64) -> &mut Server {
        self.now = self.now + Duration::secs(seconds);
        self.advance()
    }

    /// The cluster answers the submissions so far.
    fn answer(&mut self) -> &mut Server {
        for submission in std::mem::take(&mut self.submissions) {
            let answers = self.cluster.answer(submission.asked);
            self.waits
                .on_answer(submission.ticket, answers, self.cluster.index);
        }
        self.advance()
    }

    fn attempts(&self) -> usize {
        let asked = self.submissions.iter().map(|submission| &submission.asked);
        asked
            .filter(|asked| matches!(asked, Asked::Write(_)))
            .count()
    }

    fn ended(&mut self) -> String {
        let ended = self.waits.take_ended().into_iter();
        let ended = ended.map(|(id, answers, _)| match answers {
            Ok(all) => format!("{id}: {}", String::from_iter(all.iter().map(text))),
            Err(error) => format!("{id}: {error}"),
        });
        Vec::from_iter(ended).join(", ")
    }

    #[track_caller]
    fn assert_empty(&mut self) {
        let waits = &self.catch_up().waits;
        assert!(waits.all.is_empty() && waits.numbers.is_empty() && waits.due.is_empty());
        assert_eq!((waits.deadline(), waits.queues.sizes()), (None, (0, 0)));
    }
}

#[test]
fn a_wait_ends_at_its_timeout_without_an_entry() {
    let mut server = Server::new();
    assert_eq!(server.begin("BRPOP a b 2").answer().pass(1).ended(), "");
    assert_eq!(server.pass(1).ended(), "1: nil");
    assert_eq!(server.cluster.index, Cluster::new().index);
    server.assert_empty();
}

#[test]
fn only_as_many_try_as_can_succeed_and_the_oldest_first() {
    let mut server = Server::new();
    for line in [
        "BLPOP a 0",
        "BLMPOP 0 1 a LEFT COUNT 2",
        "BLPOP b a 0",
        "BLPOP a 0",
    ] {
        server.begin(line).answer();
    }

    assert_eq!(server.write("RPUSH a 1 2 3").attempts(), 2);
    assert_eq!(
        server.answer().ended(),
        r#"1: ["a" "1"], 2: ["a" ["2" "3"]]"#
    );
    assert_eq!(server.attempts(), 0, "this server still has the elements");
    assert_eq!(server.catch_up().begin("BLPOP a 0").answer().attempts(), 0);

    assert_eq!(server.write("RPUSH a 4").attempts(), 1);
    assert_eq!(server.write("RPUSH a 5 6").attempts(), 3);
    assert_eq!(
        server.answer().ended(),
        r#"3: ["a" "4"], 4: ["a" "5"], 5: ["a" "6"]"#
    );

    server.assert_empty();
}

#[test]
fn a_wait_that_another_server_has_beaten_keeps_its_place() {
    let mut server = Server::new();
    server.begin("BZPOPMIN z 0").begin("BZPOPMIN z 0").answer();
    server.write("ZADD z 1 first").cluster.write("ZPOPMIN z");
    assert_eq!((server.answer().ended(), server.attempts()), ("".into(), 0));
    server.catch_up().write("ZADD z 2 second");
    assert_eq!(server.answer().ended(), r#"1: ["z" "second" "2"]"#);
}

#[test]
fn a_server_that_is_behind_misses_no_element_and_no_wrong_type() {
    let mut server = Server::new();
    server.cluster.write("RPUSH a 1");
    assert_eq!(
        server.begin("BLPOP a 1").pass(1).ended(),
        "",
        "not confirmed"
    );
    assert_eq!(server.answer().answer().ended(), r#"1: ["a" "1"]"#);

    server.cluster.write("SET text 1");
    server.begin("BLPOP text 0").answer().catch_up().answer();
    assert!(server.ended().contains("WRONGTYPE"));
    server.assert_empty();
}

#[test]
fn a_key_that_gets_another_type_ends_no_wait() {
    let mut server = Server::new();
    server.begin("BLPOP a 0").answer().write("ZADD a 1 member");
    assert_eq!(server.write("DEL a").write("SET a 1").attempts(), 0);
    server.write("RPUSH b 1").write("RENAME b a");
    assert_eq!(server.answer().ended(), r#"1: ["a" "1"]"#);
}

#[test]
fn elements_may_come_from_another_database_a_transaction_or_a_snapshot() {
    let mut server = Server::new();
    (0..3).for_each(|_| _ = server.begin("BLPOP a 0").answer());
    let elsewhere = ["RPUSH a moved", "MOVE a 0"].map(|line| {
        let mut command = command(line);
        command.database = 1;
        Operation::Redis(command)
    });

    for (operation, attempts) in elsewhere.into_iter().zip(0..) {
        server.cluster.apply(server.cluster.request(operation));
        assert_eq!(server.catch_up().attempts(), attempts);
    }

    let batch = Operation::Batch(vec![Operation::Redis(command("RPUSH a batch"))]);
    server.cluster.apply(server.cluster.request(batch));
    assert_eq!(server.catch_up().attempts(), 2);

    server.cluster.write("RPUSH a snapshot");
    server.cluster.notices = vec![Notice::Skipped];
    assert_eq!(server.catch_up().attempts(), 3);
}

#[test]
fn an_entry_touches_only_the_waits_that_it_ends() {
    let mut server = Server::new();
    server.write("XADD s 1 f v");
    for number in 0..1_000 {
        server.begin(&format!("BLPOP a k{number} 0"));
        server.begin(&format!("XREAD BLOCK 0 STREAMS s {}", 1 + number));
    }
    server.answer().write("SET other 1");

    server.cluster.write("RPUSH a 1");
    server.cluster.write("RPUSH unwanted 1");
    server.cluster.write("XADD s 2 f v");
    for notice in &server.cluster.notices {
        server.waits.on_notice(notice, &server.cluster.cache);
    }

    assert_eq!(server.waits.queues.sizes(), (1_002, 2));
    assert_eq!(server.catch_up().submissions.len(), 2);
}

#[test]
fn all_readers_get_the_entries_after_the_one_that_was_last_at_their_beginning() {
    let mut server = Server::new();
    server.cluster.write("XADD s 5 old v");
    server
        .begin("XREAD BLOCK 0 STREAMS new s $ $")
        .begin("XREAD BLOCK 0 STREAMS s 5");
    assert_eq!(server.answer().answer().catch_up().ended(), "");
    let entries = server.cluster.index.next();
    let reply = r#"[["s" [["6-0" ["f" "v"]]]]]"#;
    server.write("XADD s 6 f v").answer();
    assert_eq!(server.ended(), format!("1: {reply}, 2: {reply}"));
    assert_eq!(server.cluster.index, entries);
    server.assert_empty();
}

#[test]
fn a_client_that_has_left_takes_nothing() {
    let mut server = Server::new();
    (0..3).for_each(|_| _ = server.begin("BLPOP a 0").answer());
    assert_eq!(
        (server.waits.leave(1), server.ended()),
        (None, "1: ".into())
    );
    let wait = server.write("RPUSH a 1").waits.leave(2).expect("it tries");
    assert!(server.submissions[0].ticket.is_of(wait));
    server.submissions[0].asked = Asked::Write(vec![Operation::Redis(command("PING"))]);
    assert_eq!(
        server.answer().catch_up().answer().ended(),
        r#"2: , 3: ["a" "1"]"#
    );
    server.assert_empty();
}

#[test]
fn a_failed_attempt_ends_its_wait_and_lets_the_next_one_try() {
    let mut server = Server::new();
    server.begin("BLPOP a 0").begin("BLPOP a 0").answer();
    let ticket = server.write("RPUSH a 1").submissions.remove(0).ticket;
    assert!(
        !server.waits.unblock(1, None),
        "it may have taken something"
    );

    let error = CallError::DeadlineExceeded {
        may_have_been_applied: true,
    };
    server
        .waits
        .on_answer(ticket, Err(error.clone()), Index::ZERO);
    assert_eq!(
        server.advance().answer().ended(),
        format!(r#"1: {error}, 2: ["a" "1"]"#)
    );

    server.begin("BLPOP a 0").catch_up().waits.cut_off();
    assert!(server.ended().ends_with("nothing was changed"));
}

#[test]
fn each_group_wakes_only_as_many_consumers_as_it_has_entries_for() {
    let mut server = Server::new();
    server
        .write("XGROUP CREATE s g $ MKSTREAM")
        .write("XGROUP CREATE s h $");
    for who in ["g ann COUNT 1", "g bob", "g eve", "h ann"] {
        server.begin(&format!("XREADGROUP GROUP {who} BLOCK 9000 STREAMS s >"));
    }
    assert_eq!(server.answer().catch_up().pass(1).attempts(), 0);
    assert_eq!(server.cluster.write("XGROUP CREATECONSUMER s g eve"), "0");

    assert_eq!(server.write("XADD s 1 f v").attempts(), 2);
    let reply = r#"[["s" [["1-0" ["f" "v"]]]]]"#;
    assert_eq!(server.answer().ended(), format!("1: {reply}, 4: {reply}"));

    assert_eq!(
        server
            .write("XADD s 2 f v")
            .write("XADD s 3 f v")
            .attempts(),
        1
    );
    assert!(server.answer().ended().contains("3-0"));

    assert_eq!(server.catch_up().pass(8).ended(), "3: nil");
    server.assert_empty();
}

#[test]
fn a_consumer_learns_that_its_group_is_gone_or_was_set_back() {
    for (line, reply) in [
        ("XGROUP DESTROY s g", "NOGROUP"),
        ("DEL s", "NOGROUP"),
        ("RENAME s other", "NOGROUP"),
        ("FLUSHALL", "NOGROUP"),
        ("SET s 1", "WRONGTYPE"),
        ("XGROUP SETID s g 0", "1-0"),
    ] {
        let mut server = Server::new();
        server.write("XADD s 1 f v").write("XGROUP CREATE s g $");
        server
            .begin("XREADGROUP GROUP g ann BLOCK 0 STREAMS s >")
            .answer()
            .catch_up();
        assert_eq!(server.waits.deadline(), None);
        assert!(server.write(line).waits.deadline().is_some());
        assert!(server.pass(1).answer().ended().contains(reply), "{line}");
        server.assert_empty();
    }
}
