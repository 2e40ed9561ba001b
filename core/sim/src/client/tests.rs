//! A client sends its operations in order and remembers the answers.

use super::{Client, ClientConfig, ClientEvent, ClientOutput};
use crate::{Operation, Workload};
use flotilla_cache::{Answer, Found, SessionId, VersionedValue};
use flotilla_replica::{ClientId, Outcome, Request, RequestBody, Response};
use flotilla_types::{Duration, Index, Instant, NodeId, Rng};

struct Bench {
    client: Client,
    now: Instant,
    out: ClientOutput,
}

impl Bench {
    fn new(window: u32) -> Bench {
        let config = ClientConfig {
            window,
            ..ClientConfig::default()
        };
        Bench {
            client: Client::new(ClientId(1), &config, 3, Rng::new(1)),
            now: Instant::ZERO,
            out: ClientOutput::default(),
        }
    }

    /// Calls the client one millisecond later and returns the requests that it sends.
    fn call(&mut self, call: impl FnOnce(&mut Client, Instant, &mut ClientOutput)) -> Vec<Request> {
        self.now = self.now + Duration::millis(1);
        call(&mut self.client, self.now, &mut self.out);
        let requests = std::mem::take(&mut self.out.requests);
        requests.into_iter().map(|(_, request)| request).collect()
    }

    fn enqueue(&mut self, operations: impl IntoIterator<Item = Operation>) -> Vec<Request> {
        self.call(|client, now, out| client.enqueue(now, operations, out))
    }

    fn answer(&mut self, request: &Request, outcome: Outcome) -> Vec<Request> {
        let client = request.client;
        let id = request.id;
        let response = Response {
            client,
            id,
            outcome,
        };
        self.call(|client, now, out| client.on_response(now, NodeId(1), response, out))
    }

    fn applied(&mut self, request: &Request, answer: Answer) -> Vec<Request> {
        let index = Index(9);
        self.answer(request, Outcome::Applied { index, answer })
    }

    fn found(&mut self, request: &Request, value: Option<&'static str>) -> Vec<Request> {
        let value = value.map(|value| VersionedValue {
            value: value.into(),
            version: 3,
            expires: None,
        });
        let read = Outcome::Read {
            index: Index(9),
            found: Found::Value(value),
            staleness: None,
        };
        self.answer(request, read)
    }

    fn wait(&mut self) -> Vec<Request> {
        let at = self.client.deadline().expect("waits for something");
        self.now = Instant(at.0 - 1_000);
        self.call(|client, now, out| client.on_deadline(now, out))
    }
}

fn put(key: &str) -> Operation {
    Operation::Put {
        key: key.into(),
        value: "v".into(),
        ttl: None,
    }
}

#[test]
fn operations_are_sent_one_after_the_other() {
    let mut bench = Bench::new(1);
    let sent = bench.enqueue((1..=30).map(|n| put(&format!("a-{n}"))));
    let mut sent = bench.applied(&sent[0], Answer::SessionOpened(SessionId(1)));

    for left in (0..30).rev() {
        assert_eq!(
            (sent.len(), bench.client.queued()),
            (usize::from(left < 30), left)
        );
        if left == 0 {
            break;
        }
        sent = bench.applied(&sent[0], Answer::Written { version: 9 });
    }
    bench.applied(&sent[0], Answer::Written { version: 9 });

    let last = bench.client.last_answer().expect("30 are over");
    assert_eq!(*last.operation, put("a-30").sent());
    assert_eq!(bench.client.in_flight(), 0);
}

#[test]
fn the_window_limits_requests_in_flight() {
    let mut bench = Bench::new(4);
    let sent = bench.enqueue((1..=30).map(|n| put(&format!("a-{n}"))));
    let sent = bench.applied(&sent[0], Answer::SessionOpened(SessionId(1)));
    assert_eq!(
        (sent.len(), bench.client.in_flight(), bench.client.queued()),
        (4, 4, 26)
    );
    let (oldest, attempts) = bench.client.current().expect("four are in flight");
    assert_eq!((oldest, attempts), (&put("a-1").sent(), 1));
}

fn cache_aside() -> Workload {
    Workload {
        duration: Some(Duration::secs(2)),
        reads_percent: 100,
        read_through: true,
        ..Workload::new(100, 10)
    }
}

/// A client with a workload that has just sent its first read.
fn busy(workload: &Workload) -> (Bench, Vec<Request>) {
    let mut bench = Bench::new(1);
    bench.call(|client, now, out| client.start_workload(now, (workload, 7), out));
    let sent = bench.wait();
    (bench, sent)
}

#[test]
fn a_miss_is_followed_by_a_write_of_that_key() {
    let (mut bench, sent) = busy(&cache_aside());
    assert!(matches!(sent[0].body, RequestBody::Read { .. }));

    bench.enqueue([put("later")]);
    bench.found(&sent[0], None);

    let read = bench.client.last_answer().expect("it was answered");
    let (write, _) = bench.client.current().expect("a write follows");
    let set = read.operation.to_string().replace("GET", "SET") + " ";
    assert!(write.to_string().starts_with(&set), "{write}");
    assert_eq!((bench.client.hits(), bench.client.misses()), (0, 1));
}

#[test]
fn a_hit_is_counted_and_nothing_is_written() {
    let (mut bench, sent) = busy(&cache_aside());
    assert!(bench.found(&sent[0], Some("x")).is_empty());
    assert_eq!((bench.client.hits(), bench.client.misses()), (1, 0));
    let answered = bench.client.last_answer().expect("it was answered");
    assert_eq!(answered.values(), Some(vec![Some("x".into())]));
}

#[test]
fn a_workload_ends_by_itself_or_is_stopped() {
    let (mut bench, mut sent) = busy(&cache_aside());

    let mut sent_reads = 0;
    while bench.client.has_workload() {
        sent_reads += sent.len();
        for request in sent {
            bench.found(&request, Some("x"));
        }
        sent = bench.wait();
    }

    assert!(bench.out.events.contains(&ClientEvent::WorkloadEnded));
    assert!(
        (150..250).contains(&sent_reads),
        "{sent_reads} at 100 in a second for 2 s"
    );
    assert!(bench.now >= Instant::ZERO + Duration::secs(2));

    let (mut bench, _) = busy(&cache_aside());
    let mut stopped = Vec::new();
    for _ in 0..2 {
        bench.call(|client, _, out| stopped.push(client.end_workload(out)));
    }
    assert_eq!(stopped, [true, false]);
}
