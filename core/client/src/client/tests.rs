//! The behavior of a client, one test each.

use super::super::call::{
    Call, CallError, CallId, CallResult, Config, Event, Output, Reply, RetryReason,
};
use super::Client;
use flotilla_cache::{Answer, Apply, Command, Found, Operation, Query, Refusal, SessionId};
use flotilla_replica::{ClientId, Consistency, Outcome, Request, RequestBody, Response};
use flotilla_types::{Duration, Index, Instant, NodeId, Rng};

mod exactly_once;
mod reliable_transport;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);
const S1: SessionId = SessionId(1);
const S2: SessionId = SessionId(2);

const CONFIG: Config = Config {
    window: 1,
    timeout: Duration::millis(500),
    deadline: Duration::secs(60),
    backoff_min: Duration::millis(20),
    backoff_max: Duration::millis(500),
    keep_alive: Duration::secs(20),
};

type Sent = Vec<(NodeId, Request)>;

/// A client and its clock.
struct Bench {
    client: Client,
    now: Instant,
    out: Output,
}

impl Bench {
    fn new(config: Config) -> Bench {
        Bench {
            client: Client::new(ClientId(1), config, 3, Rng::new(1)),
            now: Instant::ZERO,
            out: Output::default(),
        }
    }

    /// A client with an open session and nothing in flight.
    fn with_session(config: Config) -> Bench {
        let mut bench = Bench::new(config);
        let open = bench.put("first");
        let first = bench.applied(&open[0], Answer::SessionOpened(S1));
        bench.applied(&first[0], Answer::Written { version: 2 });
        bench.out.events.clear();
        bench
    }

    /// Calls the client one millisecond later. Returns what it sends.
    fn advance(&mut self, call: impl FnOnce(&mut Client, Instant, &mut Output)) -> Sent {
        self.now = self.now + Duration::millis(1);
        call(&mut self.client, self.now, &mut self.out);
        std::mem::take(&mut self.out.requests)
    }

    fn call(&mut self, call: Call) -> Sent {
        self.advance(|client, now, out| {
            client.call(now, call, out);
        })
    }

    fn put(&mut self, key: &'static str) -> Sent {
        self.call(Call::Write(put(key)))
    }

    fn get(&mut self, server: Option<NodeId>) -> Sent {
        let key = "a".into();
        self.call(Call::Read {
            query: Query::Get { key },
            consistency: Consistency::Quorum,
            server,
        })
    }

    /// The server that received the request answers it.
    fn answer(&mut self, sent: &(NodeId, Request), outcome: Outcome) -> Sent {
        self.answer_from(sent.0, &sent.1, outcome)
    }

    fn answer_from(&mut self, from: NodeId, request: &Request, outcome: Outcome) -> Sent {
        let client = request.client;
        let id = request.id;
        let response = Response {
            client,
            id,
            outcome,
        };
        self.advance(|client, now, out| client.on_response(now, from, response, out))
    }

    fn applied(&mut self, sent: &(NodeId, Request), answer: Answer) -> Sent {
        let index = Index(9);
        self.answer(sent, Outcome::Applied { index, answer })
    }

    fn written(&mut self, sent: &(NodeId, Request)) -> Sent {
        self.applied(sent, Answer::Written { version: 9 })
    }

    /// Advances to the client's deadline. Returns what it sends then.
    fn wait(&mut self) -> Sent {
        self.now = self.client.deadline().expect("waits for something");
        self.client.on_deadline(self.now, &mut self.out);
        std::mem::take(&mut self.out.requests)
    }

    /// Advances by `lasting`, with all deadlines on the way.
    fn wait_for(&mut self, lasting: Duration) {
        let until = self.now + lasting;
        while self.client.deadline().is_some_and(|at| at <= until) {
            self.wait();
        }
    }

    /// The results of calls so far.
    fn results(&self) -> Vec<(u64, CallResult)> {
        let events = self.out.events.iter();
        let results = events.filter_map(|event| match event {
            Event::Answered { call, result } => Some((call.0, result.clone())),
            _ => None,
        });
        results.collect()
    }
}

fn put(key: &'static str) -> Operation {
    Operation::Put {
        key: key.into(),
        value: "v".into(),
        ttl: None,
    }
}

fn sent_to(leader: NodeId) -> Outcome {
    let leader = Some(leader);
    Outcome::NotLeader { leader }
}

fn apply(sent: &(NodeId, Request)) -> &Apply {
    match &sent.1.body {
        RequestBody::Command(Command::Apply(apply)) => apply,
        other => panic!("{other:?} is no write"),
    }
}

/// The number of a write, and what it acknowledges.
fn numbers(sent: &(NodeId, Request)) -> (u64, u64) {
    let apply = apply(sent);
    (apply.sequence.0, apply.acknowledged.0)
}

fn command(sent: &(NodeId, Request)) -> &Command {
    match &sent.1.body {
        RequestBody::Command(command) => command,
        other => panic!("{other:?} is no command"),
    }
}

fn done(version: u64) -> CallResult {
    let index = Index(9);
    let answer = Answer::Written { version };
    Ok(Reply::Applied { index, answer })
}

fn expired(session: SessionId) -> Answer {
    Answer::Refused(Refusal::SessionExpired { session })
}

#[test]
fn the_first_write_opens_a_session_and_the_second_uses_it() {
    let mut bench = Bench::new(CONFIG);
    let open = bench.put("a");
    assert_eq!(command(&open[0]), &Command::OpenSession);
    let first = bench.applied(&open[0], Answer::SessionOpened(S1));
    assert_eq!(numbers(&first[0]), (1, 1));
    bench.written(&first[0]);
    assert_eq!(bench.results(), [(1, done(9))]);
    assert_eq!(numbers(&bench.put("b")[0]), (2, 2));
}

#[test]
fn a_read_beside_the_log_needs_no_session() {
    let mut bench = Bench::new(CONFIG);
    let read = bench.get(None);
    assert!(matches!(read[0].1.body, RequestBody::Read { .. }));

    let found = Outcome::Read {
        index: Index(4),
        found: Found::Value(None),
        staleness: None,
    };
    bench.answer(&read[0], found);

    let reply = Reply::Found {
        index: Index(4),
        found: Found::Value(None),
        staleness: None,
    };
    assert_eq!(bench.results(), [(1, Ok(reply))]);
    assert_eq!(bench.client.session(), None);
}

/// On a slow network, the answer to the first attempt can arrive after the second was sent. A
/// client that ignores it may wait forever.
#[test]
fn the_next_server_gets_the_same_request_and_any_answer_counts() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    let second = bench.wait();
    assert_eq!((first[0].0, second[0].0), (N1, N2));
    assert_eq!(first[0].1, second[0].1);
    bench.written(&first[0]);
    assert_eq!(bench.results(), [(2, done(9))]);
    assert_eq!(bench.put("b")[0].0, N1, "who answers writes leads");
}

#[test]
fn the_client_asks_a_named_leader_at_once_but_pauses_after_two() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    let second = bench.answer(&first[0], sent_to(N3));
    assert_eq!(second[0].0, N3);
    let third = bench.answer(&second[0], sent_to(N1));
    assert_eq!(third[0].0, N1);
    assert!(bench.answer(&third[0], sent_to(N3)).is_empty(), "it pauses");
    assert_eq!(bench.wait()[0].0, N3);
}

#[test]
fn the_client_ignores_an_unknown_leader() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    assert!(bench.answer(&first[0], sent_to(NodeId(9))).is_empty());
    assert_eq!(bench.wait()[0].0, N2);
}

#[test]
fn pauses_grow_to_their_limit() {
    let mut bench = Bench::with_session(CONFIG);
    let mut sent = bench.put("a");
    for doublings in 0..10 {
        bench.answer(&sent[0], Outcome::NotLeader { leader: None });
        let pause = bench.client.deadline().expect("pauses").since(bench.now);
        let longest = (CONFIG.backoff_min.0 << doublings).min(CONFIG.backoff_max.0);
        let accepted = longest / 2..=longest;
        assert!(accepted.contains(&pause.0), "{pause} after {doublings}");
        sent = bench.wait();
    }
}

#[test]
fn a_late_refusal_is_ignored() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    bench.wait();
    let before = bench.client.deadline();
    assert!(bench.answer(&first[0], sent_to(N3)).is_empty());
    assert_eq!(bench.client.deadline(), before);
}

#[test]
fn a_second_answer_is_ignored() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    bench.written(&first[0]);
    bench.put("b");
    bench.written(&first[0]);
    assert_eq!(bench.results(), [(2, done(9))]);
}

#[test]
fn a_read_from_one_server_asks_no_other() {
    let mut bench = Bench::with_session(Config {
        window: 2,
        ..CONFIG
    });

    let read = bench.get(Some(N3));
    assert_eq!(read[0].0, N3);
    assert!(bench.answer(&read[0], sent_to(N2)).is_empty(), "it pauses");
    assert_eq!(
        bench.put("a")[0].0,
        N1,
        "only the read is bound to its server"
    );

    assert_eq!(bench.wait()[0].0, N3);
    let no_leader = Event::Retried {
        call: Some(CallId(2)),
        attempt: 2,
        to: N3,
        why: RetryReason::NoLeader,
    };
    assert!(bench.out.events.contains(&no_leader));
}

#[test]
fn the_window_begins_at_the_lowest_unanswered_write() {
    let mut bench = Bench::with_session(Config {
        window: 3,
        ..CONFIG
    });
    let sent: Sent = ["a", "b", "c", "d"]
        .into_iter()
        .flat_map(|key| bench.put(key))
        .collect();
    let all: Vec<_> = sent.iter().map(numbers).collect();
    assert_eq!(all, [(2, 2), (3, 2), (4, 2)], "the fourth waits");
    assert!(bench.written(&sent[1]).is_empty(), "2 is still open");
    assert!(bench.written(&sent[2]).is_empty());
    let next = bench.written(&sent[0]);
    assert_eq!(numbers(&next[0]), (5, 5));
}

#[test]
fn all_requests_move_to_the_same_next_server() {
    let mut bench = Bench::with_session(Config {
        window: 3,
        ..CONFIG
    });
    for key in ["a", "b", "c"] {
        bench.put(key);
    }
    let asked: Vec<NodeId> = (0..3)
        .flat_map(|_| bench.wait())
        .map(|(to, _)| to)
        .collect();
    assert_eq!(asked, [N2, N2, N2]);
}

#[test]
fn a_retry_acknowledges_newer_answers() {
    let mut bench = Bench::with_session(Config {
        window: 2,
        ..CONFIG
    });
    let first = bench.put("a");
    let second = bench.put("b");
    assert_eq!(numbers(&second[0]), (3, 2));
    bench.written(&first[0]);
    assert_eq!(numbers(&bench.wait()[0]), (3, 3));
}

#[test]
fn the_client_pauses_if_the_session_holds_too_many_answers() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    let held = 9;
    let limit = 5;
    let refused = Answer::Refused(Refusal::AnswersTooLarge { bytes: held, limit });
    assert!(bench.applied(&first[0], refused).is_empty());
    let again = bench.wait();
    assert_eq!(again[0].1, first[0].1);
    bench.written(&again[0]);
    assert_eq!(bench.results(), [(2, done(9))]);
}

#[test]
fn a_refusal_of_the_cache_ends_the_call() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    bench.applied(&first[0], Answer::Refused(Refusal::KeyEmpty));
    let refused = Err(CallError::Refused(Refusal::KeyEmpty));
    assert_eq!(bench.results(), [(2, refused)]);
}

#[test]
fn a_refusal_ends_a_write_only_if_no_other_copy_can_be_applied() {
    let needed = flotilla_types::Level::THREE;
    let too_new = || Outcome::Refused(Refusal::Level { needed });
    let refused = Err(CallError::Refused(Refusal::Level { needed }));
    for (to_first, result) in [(None, done(9)), (Some(sent_to(N3)), refused)] {
        let mut bench = Bench::with_session(CONFIG);
        bench.client.doubt_refusals();
        let first = bench.put("a");
        let second = bench.wait();
        bench.answer(&second[0], too_new());
        assert_eq!(bench.results(), []);
        let third = bench.wait();
        match to_first {
            None => bench.written(&third[0]),
            Some(redirect) => {
                bench.answer(&first[0], redirect);
                bench.answer(&third[0], too_new())
            }
        };
        assert_eq!(bench.results(), [(2, result)]);
    }
}

#[test]
fn a_write_never_moves_to_another_session() {
    let mut bench = Bench::with_session(Config {
        window: 2,
        ..CONFIG
    });
    let first = bench.put("a");
    let second = bench.put("b");

    assert!(bench.applied(&first[0], expired(S1)).is_empty());
    let over = Err(CallError::SessionExpired { session: S1 });
    assert_eq!(bench.results(), [(2, over)]);
    assert!(bench.out.events.contains(&Event::SessionExpired(S1)));

    // The other write stays in the old session until it gets an answer. Later writes wait for the
    // new session.
    let open = bench.put("c");
    assert_eq!(command(&open[0]), &Command::OpenSession);
    let third = bench.applied(&open[0], Answer::SessionOpened(S2));
    assert_eq!((apply(&third[0]).session, numbers(&third[0])), (S2, (1, 1)));

    let again = bench.wait();
    assert_eq!((apply(&again[0]).session, numbers(&again[0])), (S1, (3, 3)));
    bench.applied(&second[0], expired(S1));
    assert_eq!(
        bench.client.session(),
        Some(S2),
        "the old one says nothing of the new one"
    );
}

#[test]
fn only_an_idle_session_sends_keep_alives() {
    let mut bench = Bench::with_session(CONFIG);
    let idle_since = bench.now;
    let keep = bench.wait();
    assert_eq!(command(&keep[0]), &Command::KeepAlive(S1));
    let waited = bench.now.since(idle_since);
    assert!(waited <= CONFIG.keep_alive && waited + Duration::millis(5) >= CONFIG.keep_alive);
    bench.applied(&keep[0], Answer::SessionKept);
    let next = bench.client.deadline().expect("the next keep-alive");
    assert!(next > bench.now + Duration::secs(19));
    bench.put("a");
    let next = bench.client.deadline().expect("its timeout");
    assert_eq!(next, bench.now + CONFIG.timeout);
}

#[test]
fn a_late_keep_alive_ends_the_session() {
    let mut bench = Bench::with_session(CONFIG);
    let keep = bench.wait();
    bench.applied(&keep[0], expired(S1));
    assert_eq!(bench.client.session(), None);
    assert_eq!(
        bench.client.deadline(),
        None,
        "no write needs a new one yet"
    );
    assert_eq!(command(&bench.put("a")[0]), &Command::OpenSession);
}

/// It is given up when the next session has begun.
#[test]
fn a_keep_alive_of_the_former_session_does_not_delay_the_next_one() {
    let deadline = Duration::secs(30);
    let mut bench = Bench::with_session(Config { deadline, ..CONFIG });
    bench.wait();
    bench.now = bench.now + Duration::secs(15);
    let write = bench.put("a");
    bench.applied(&write[0], expired(S1));
    let open = bench.put("b");
    let write = bench.applied(&open[0], Answer::SessionOpened(S2));
    let written_at = bench.now;
    bench.written(&write[0]);
    let next = Command::KeepAlive(S2);
    while !bench.wait().iter().any(|sent| command(sent) == &next) {}
    assert_eq!(bench.now.since(written_at), CONFIG.keep_alive);
}

#[test]
fn a_client_without_a_session_sends_no_keep_alives() {
    let mut bench = Bench::new(CONFIG);
    assert_eq!(bench.client.deadline(), None);
    let read = bench.get(None);
    bench.answer(&read[0], Outcome::Refused(Refusal::KeyEmpty));
    assert_eq!(bench.client.deadline(), None);
}

#[test]
fn the_number_of_an_abandoned_write_is_never_used_again() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    bench.wait_for(CONFIG.deadline);
    let given_up = Err(CallError::DeadlineExceeded {
        may_have_been_applied: true,
    });
    assert_eq!(bench.results(), [(2, given_up)]);
    let next = bench.put("b");
    assert_eq!((numbers(&first[0]), numbers(&next[0])), ((2, 2), (3, 3)));
    bench.written(&first[0]);
    assert_eq!(bench.results().len(), 1, "its answer comes too late");
}

#[test]
fn an_abandoned_write_is_acknowledged_after_all_earlier_ones() {
    let mut bench = Bench::with_session(Config {
        window: 2,
        ..CONFIG
    });
    let first = bench.put("a");
    bench.now = bench.now + Duration::secs(30);
    bench.put("b");
    bench.wait_for(Duration::secs(31));
    assert_eq!(bench.results().len(), 1, "only the older one is given up");
    let third = bench.put("c");
    assert_eq!(numbers(&third[0]), (4, 3));
    assert_eq!(numbers(&first[0]), (2, 2));
}

#[test]
fn a_deadline_before_the_timeout_moves_the_client_to_another_server() {
    let patient = Duration::millis(300);
    let config = Config {
        deadline: patient,
        ..CONFIG
    };
    assert!(patient < config.timeout);
    for call in [
        |bench: &mut Bench| bench.get(None),
        |bench: &mut Bench| bench.put("a"),
    ] {
        let mut bench = Bench::new(config);
        let mut asked = Vec::new();
        for _ in 0..3 {
            asked.push(call(&mut bench)[0].0);
            bench.wait_for(patient);
        }
        assert_eq!(asked, [N1, N2, N3]);
    }
}

#[test]
fn a_call_that_was_never_sent_was_not_applied() {
    let mut bench = Bench::new(CONFIG);
    bench.put("a");
    bench.wait_for(CONFIG.deadline);
    let never = Err(CallError::DeadlineExceeded {
        may_have_been_applied: false,
    });
    assert_eq!(bench.results(), [(1, never)]);
    assert_eq!(bench.client.deadline(), None, "no write needs a session");
}

#[test]
fn a_shut_down_finishes_requests_and_closes_the_session() {
    let mut bench = Bench::with_session(CONFIG);
    let first = bench.put("a");
    bench.put("b");

    assert!(
        bench
            .advance(|client, now, out| client.shut_down(now, out))
            .is_empty()
    );
    assert_eq!(bench.results(), [(3, Err(CallError::ShutDown))]);

    let close = bench.written(&first[0]);
    assert_eq!(command(&close[0]), &Command::CloseSession(S1));

    bench.put("c");
    assert_eq!(bench.results().last(), Some(&(4, Err(CallError::ShutDown))));
    assert!(!bench.client.has_shut_down());

    let again = bench.wait();
    bench.applied(&again[0], Answer::SessionClosed);
    assert!(bench.client.has_shut_down());
    assert_eq!(bench.client.deadline(), None);
}

#[test]
fn a_large_write_is_repeated_later() {
    for (bytes, timeouts) in [(1 << 20, 1), (16 << 20, 5)] {
        let mut bench = Bench::with_session(CONFIG);
        let value = vec![0; bytes].into();
        bench.call(Call::Write(Operation::Append {
            key: "a".into(),
            value,
        }));
        let sent = bench.now;
        assert_eq!(bench.wait().len(), 1);
        assert_eq!(bench.now.since(sent).0, timeouts * CONFIG.timeout.0);
    }
}
