//! What the leader does with each kind of answer from a model service.

use crate::AnswerFlaw;
use crate::testing::bench::TestBench;
use crate::{
    ClientId, Event, Input, ModelError, ModelRequest, ModelResponse, Request, RequestBody, Score,
    Scored,
};
use bytes::Bytes;
use flotilla_cache::{
    Apply, Candidate, Command, KeyId, Operation, PolicyKind, RemovalReason, Sequence,
};
use flotilla_types::Duration;

const MS: fn(u64) -> Duration = Duration::millis;

impl TestBench {
    /// A leader whose cache has nine keys of 100 bytes, and no room beyond the reserve.
    fn nearly_full() -> TestBench {
        let mut bench = TestBench::new(3, |config| {
            config.cache.policy = PolicyKind::Learned;
            config.cache.capacity_bytes = 1_100;
            config.model.reserve_ppm = 200_000;
            config.model.deadline = MS(500);
            config.model.warm_up = 0;
        });
        bench.wait(MS(700));
        let body = RequestBody::Command(Command::OpenSession);
        bench.step(Input::Request(Request {
            client: ClientId(1),
            id: 0,
            body,
        }));
        (1..=8).for_each(|number| bench.put_value(number));
        assert_eq!(bench.output.questions, []);
        bench.put_value(9);
        bench
    }

    fn put_value(&mut self, number: u64) {
        let session = self.replica.cache().sessions().map(|(id, _)| id).next();
        let operation = Operation::Put {
            key: Bytes::from(format!("key{number:03}")),
            value: Bytes::from(vec![b'x'; 94]),
            ttl: None,
        };
        let apply = Apply {
            session: session.expect("opened before"),
            sequence: Sequence(number),
            acknowledged: Sequence(number),
            operation,
        };
        let body = RequestBody::Command(Command::Apply(apply));
        self.step(Input::Request(Request {
            client: ClientId(1),
            id: number,
            body,
        }));
    }

    /// The request that waits for an answer.
    fn model_request(&mut self) -> ModelRequest {
        let requests = std::mem::take(&mut self.output.questions);
        let [request] = &requests[..] else {
            panic!("one request at a time: {requests:?}")
        };
        request.clone()
    }

    fn answer_model(&mut self, id: u64, scores: Result<Vec<Scored>, ModelError>) {
        let run = 1;
        self.step(Input::Model(ModelResponse { run, id, scores }));
    }

    /// The flaws of answers since the last call.
    fn flaws(&mut self) -> Vec<AnswerFlaw> {
        let events = std::mem::take(&mut self.output.events);
        let flaws = events.iter().filter_map(|event| match event {
            Event::ModelAnswerUnusable { flaw, .. } => Some(*flaw),
            _ => None,
        });
        flaws.collect()
    }

    fn removed(&mut self) -> Vec<(Bytes, RemovalReason)> {
        let events = std::mem::take(&mut self.output.events);
        let removed = events.into_iter().filter_map(|event| match event {
            Event::KeysRemoved { removed, .. } => Some(removed),
            _ => None,
        });
        removed
            .flatten()
            .map(|removed| (removed.key, removed.why))
            .collect()
    }
}

fn scored(candidate: &Candidate, score: f64) -> Scored {
    Scored {
        entry: candidate.entry,
        score: Score(score),
    }
}

/// Gives the newest keys the highest scores.
fn newest_first(request: &ModelRequest) -> Vec<Scored> {
    let scores = request.candidates.iter();
    scores
        .map(|candidate| scored(candidate, candidate.entry.0 as f64 / 100.0))
        .collect()
}

#[test]
fn the_leader_evicts_what_the_model_scores_highest() {
    let mut bench = TestBench::nearly_full();
    let request = bench.model_request();
    assert_eq!(request.candidates.len(), 9);
    bench.output.events.clear();
    bench.answer_model(request.id, Ok(newest_first(&request)));
    let removed = bench.removed();
    assert_eq!(
        removed,
        [(Bytes::from("key009"), RemovalReason::EvictedByModel)]
    );
    assert_eq!(bench.replica.cache().bytes(), 800);
}

#[test]
fn a_key_written_after_the_request_stays() {
    let mut bench = TestBench::nearly_full();
    let request = bench.model_request();
    let mut again = request.clone();
    again.candidates[8].version -= 1;

    // The leader chose by the version in its request.
    bench.put_value(10);
    bench.output.events.clear();
    let body = RequestBody::Command(Command::Evict(vec![flotilla_cache::Victim {
        entry: again.candidates[8].entry,
        version: again.candidates[8].version,
    }]));
    bench.step(Input::Request(Request {
        client: ClientId(1),
        id: 99,
        body,
    }));

    assert_eq!(bench.removed(), []);
    assert!(bench.replica.cache().get(b"key009").is_some());
}

#[test]
fn writes_never_wait_for_the_model() {
    let mut bench = TestBench::nearly_full();
    bench.output.events.clear();
    (10..=13).for_each(|number| bench.put_value(number));
    let removed = bench.removed();
    assert_eq!(removed.len(), 2, "{removed:?}");
    let by_rule = RemovalReason::Evicted(PolicyKind::Learned.into());
    assert!(removed.iter().all(|(_, why)| *why == by_rule));
    assert_eq!(bench.replica.cache().bytes(), 1_100);
}

/// The rest of the answer is correct.
#[test]
fn an_answer_with_one_flaw_is_not_used() {
    type Spoil = fn(&mut Vec<Scored>);
    type Expected = fn(KeyId) -> AnswerFlaw;
    let cases: [(Spoil, Expected); 7] = [
        (
            |scores| scores[3].score = Score(f64::NAN),
            |entry| AnswerFlaw::NotANumber { entry },
        ),
        (
            |scores| scores[3].score = Score(f64::INFINITY),
            |entry| AnswerFlaw::OutOfRange { entry },
        ),
        (
            |scores| scores[3].score = Score(1.001),
            |entry| AnswerFlaw::OutOfRange { entry },
        ),
        (
            |scores| scores[3].score = Score(-0.5),
            |entry| AnswerFlaw::OutOfRange { entry },
        ),
        (
            |scores| scores.insert(4, scores[3]),
            |entry| AnswerFlaw::Repeated { entry },
        ),
        (
            |scores| scores[3].entry = KeyId(4_000),
            |_| AnswerFlaw::Unknown {
                entry: KeyId(4_000),
            },
        ),
        (
            |scores| scores.truncate(8),
            |_| AnswerFlaw::Missing {
                scored: 8,
                asked: 9,
            },
        ),
    ];

    for (spoil, flaw) in cases {
        let mut bench = TestBench::nearly_full();
        let request = bench.model_request();
        let mut scores = newest_first(&request);
        let third = scores[3].entry;
        spoil(&mut scores);
        bench.answer_model(request.id, Ok(scores));
        assert_eq!(bench.flaws(), [flaw(third)]);
        assert_eq!(bench.replica.cache().bytes(), 900);
    }
}

#[test]
fn a_late_answer_changes_nothing() {
    let mut bench = TestBench::nearly_full();
    let request = bench.model_request();
    bench.wait(MS(500));
    let waited = MS(500);
    assert_eq!(bench.flaws(), [AnswerFlaw::Late { waited }]);
    bench.answer_model(request.id, Ok(newest_first(&request)));
    assert_eq!(
        (bench.flaws(), bench.replica.cache().bytes()),
        (vec![], 900)
    );
}

#[test]
fn the_leader_pauses_after_three_unusable_answers() {
    let mut bench = TestBench::nearly_full();
    for _ in 0..3 {
        let request = bench.model_request();
        bench.answer_model(request.id, Err(ModelError::Unreachable));
    }
    assert_eq!(bench.flaws(), [AnswerFlaw::Unreachable; 3]);

    bench.wait(MS(1_900));
    assert_eq!(bench.output.questions, [], "the breaker is open");

    bench.wait(MS(200));
    let request = bench.model_request();
    bench.answer_model(request.id, Err(ModelError::Unreachable));
    bench.wait(MS(1_900));
    assert_eq!(bench.output.questions, [], "one failure is enough now");

    bench.wait(MS(200));
    let request = bench.model_request();
    bench.answer_model(request.id, Ok(newest_first(&request)));
    assert!(bench.output.events.contains(&Event::ModelUsableAgain));
    assert_eq!(bench.replica.model_state().failures, 0);
    assert_eq!(bench.replica.cache().bytes(), 800);
}

#[test]
fn the_model_is_asked_only_by_the_learned_policy() {
    let mut bench = TestBench::nearly_full();
    bench.model_request();

    let change = flotilla_cache::Configure {
        policy: Some(PolicyKind::Lru),
        capacity: None,
    };
    let body = RequestBody::Command(Command::Configure(change));
    bench.step(Input::Request(Request {
        client: ClientId(1),
        id: 50,
        body,
    }));

    bench.wait(Duration::secs(1));
    bench.put_value(10);
    assert_eq!(bench.output.questions, []);
}
