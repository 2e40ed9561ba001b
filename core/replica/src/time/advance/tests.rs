//! What the leader does when a key or a session is about to expire.

use crate::testing::bench::TestBench;
use crate::{ClientId, Consistency, Event, Input, Outcome, Request, RequestBody};
use bytes::Bytes;
use flotilla_cache::{
    Answer, Apply, Command, Found, Operation, Query, ReadCount, Refusal, Sequence, SessionId,
    StampedCommand, TimeToLive,
};
use flotilla_raft::Payload;
use flotilla_types::{Duration, Index, LogTime, NodeId};

const MS: fn(u64) -> Duration = Duration::millis;

fn key() -> Bytes {
    Bytes::from_static(b"key")
}

impl TestBench {
    fn ask(&mut self, id: u64, body: RequestBody) {
        let client = ClientId(1);
        self.step(Input::Request(Request { client, id, body }));
    }

    /// The leader of three servers, with one key.
    fn with_key(ttl: Duration) -> TestBench {
        let mut bench = TestBench::new(3, |config| config.raft.check_quorum = true);
        bench.wait(MS(700));
        bench.ask(1, RequestBody::Command(Command::OpenSession));
        bench.put(1, ttl);
        bench.output.answers.clear();
        bench
    }

    fn put(&mut self, number: u64, ttl: Duration) {
        let session = self.replica.cache().sessions().map(|(id, _)| id).next();
        let operation = Operation::Put {
            key: key(),
            value: Bytes::from_static(b"value"),
            ttl: Some(TimeToLive(ttl.as_micros())),
        };
        let apply = Apply {
            session: session.expect("opened before"),
            sequence: Sequence(number),
            acknowledged: Sequence(number),
            operation,
        };
        self.ask(number, RequestBody::Command(Command::Apply(apply)));
    }

    fn read(&mut self, id: u64, consistency: Consistency) {
        let query = Query::Get { key: key() };
        self.ask(id, RequestBody::Read { query, consistency });
    }

    /// Whether the reads since the last call found the key.
    fn found(&mut self) -> Vec<bool> {
        let answers = std::mem::take(&mut self.output.answers);
        let found = answers
            .into_iter()
            .filter_map(|answer| match answer.outcome {
                Outcome::Read {
                    found: Found::Value(value),
                    ..
                } => Some(value.is_some()),
                _ => None,
            });
        found.collect()
    }

    /// The number of entries that only advanced time.
    fn advances(&self) -> usize {
        let advance = |event: &&Event| {
            matches!(
                event,
                Event::Applied {
                    command: flotilla_cache::Command::Advance,
                    ..
                }
            )
        };
        self.output.events.iter().filter(advance).count()
    }
}

#[test]
fn a_key_is_found_until_it_expires_and_never_after() {
    for consistency in [Consistency::Lease, Consistency::Quorum] {
        let mut bench = TestBench::with_key(MS(50));
        bench.wait(MS(49));
        bench.read(1, consistency);
        assert_eq!(bench.found(), [true]);
        bench.wait(MS(2));
        bench.read(2, consistency);
        assert_eq!(bench.found(), [false]);
    }
}

/// No entry says that the key has expired, so another leader may still return it.
#[test]
fn a_read_of_an_expired_key_waits_until_the_log_says_so() {
    let mut bench = TestBench::with_key(MS(50));
    bench.wait(MS(49));
    assert_eq!(bench.advances(), 0);
    bench.only_these_respond(&[]);
    bench.now = bench.now + MS(5);
    bench.read(1, Consistency::Lease);
    assert!(bench.found().is_empty());
    assert_eq!(bench.replica.metrics(bench.now).reads, 1);
    bench.only_these_respond(&[2, 3]);
    bench.wait(MS(60));
    assert_eq!((bench.found(), bench.advances()), (vec![false], 1));
}

#[test]
fn the_leader_advances_time_only_if_something_expires() {
    let mut bench = TestBench::with_key(MS(300));
    bench.wait(MS(250));
    assert_eq!((bench.replica.cache().len(), bench.advances()), (1, 0));
    bench.wait(MS(100));
    assert_eq!((bench.replica.cache().len(), bench.advances()), (0, 1));
    bench.wait(Duration::secs(10));
    assert_eq!(bench.advances(), 1);
    let timeout = bench.replica.config().cache.session_timeout;
    bench.wait(timeout);
    assert_eq!(
        (bench.replica.cache().sessions().count(), bench.advances()),
        (0, 2)
    );
    bench.put_in_expired_session();
}

impl TestBench {
    fn put_in_expired_session(&mut self) {
        let session = SessionId(2);
        let operation = Operation::Delete { key: key() };
        let sequence = Sequence(2);
        let acknowledged = Sequence(2);
        let apply = Apply {
            session,
            sequence,
            acknowledged,
            operation,
        };

        self.output.answers.clear();
        self.ask(9, RequestBody::Command(Command::Apply(apply)));

        let answers: Vec<_> = self
            .output
            .answers
            .iter()
            .map(|answer| &answer.outcome)
            .collect();
        let refused = Answer::Refused(Refusal::SessionExpired { session });
        assert!(
            matches!(answers[..], [Outcome::Applied { answer, .. }] if *answer == refused),
            "{answers:?}"
        );
    }
}

#[test]
fn a_follower_redirects_reads_of_expired_keys() {
    let mut bench = TestBench::with_key(MS(50));
    bench.only_these_respond(&[]);
    bench.read(1, Consistency::Lease);
    assert_eq!(bench.found(), [true]);

    bench.now = bench.now + MS(60);
    bench.read(2, Consistency::Lease);
    // No peer answers, so the leader steps down and knows no other leader.
    bench.wait(Duration::secs(1));

    let outcomes: Vec<_> = bench
        .output
        .answers
        .iter()
        .map(|answer| &answer.outcome)
        .collect();
    assert!(
        matches!(outcomes[..], [Outcome::NotLeader { leader: None }]),
        "{outcomes:?}"
    );
    assert_eq!(bench.replica.id(), NodeId(1));
}

#[test]
fn the_next_entry_carries_the_digest_of_reads() {
    let mut bench = TestBench::with_key(Duration::secs(60));
    let entry = bench.replica.cache().id_of(&key());

    bench.read(1, Consistency::Lease);
    bench.read(2, Consistency::Quorum);
    bench.ask(3, RequestBody::Command(Command::OpenSession));

    let last = bench.replica.raft().log().last();
    let entries = bench
        .replica
        .raft()
        .log()
        .range(Index(last.index.0 - 1), last.index);
    let touched = entries.filter_map(|entry| match &entry.payload {
        Payload::Command(bytes) => StampedCommand::decode(bytes).ok(),
        Payload::Noop | Payload::Membership(_) => None,
    });
    let touched: Vec<ReadCount> = touched.flat_map(|stamped| stamped.reads).collect();
    let entry = entry.expect("it is there");
    assert_eq!(touched, [ReadCount { entry, times: 2 }]);
}

#[test]
fn log_time_follows_the_leaders_clock_but_not_its_jumps() {
    let mut bench = TestBench::with_key(Duration::secs(60));
    let before = bench.replica.log_time(bench.now);
    bench.wait(MS(40));
    assert_eq!(bench.replica.log_time(bench.now), before + MS(40));
    bench.now = bench.now + Duration::secs(3_600);
    bench.step(Input::Deadline);
    let after = bench.replica.log_time(bench.now);
    assert!(after.since(before) < MS(200), "{before} to {after}");
    assert!(after >= before && before > LogTime::ZERO);
}
