use crate::testing::bench::TestBench;
use crate::{ClientId, Consistency, Input, Outcome, Request, RequestBody, Response};
use flotilla_cache::{Answer, Apply, Command, Operation, Query, Sequence, SessionId};
use flotilla_types::{CalendarTime, Duration};

/// One request for each size, numbered from 0. Returns those that have a final answer after a
/// second, in that order.
fn answered(bench: &mut TestBench, sizes: &[usize]) -> Vec<u64> {
    bench.wait(Duration::secs(1));
    bench.only_these_respond(&[]);

    for (bytes, id) in sizes.iter().zip(0..) {
        let body = RequestBody::Command(Command::Apply(Apply {
            session: SessionId(1),
            sequence: Sequence(1),
            acknowledged: Sequence(1),
            operation: Operation::Put {
                key: "k".into(),
                value: vec![0; *bytes].into(),
                ttl: None,
            },
        }));
        let client = ClientId(1);
        bench.step(Input::Request(Request { client, id, body }));
    }

    bench.only_these_respond(&[2, 3]);
    bench.wait(Duration::secs(1));

    let answers = bench.output.answers.iter();
    let is_final = |response: &&Response| !matches!(response.outcome, Outcome::Busy(_));
    answers
        .filter(is_final)
        .map(|response| response.id)
        .collect()
}

#[test]
fn a_small_write_overtakes_a_large_one_that_waits_for_another() {
    let order = |sizes: &[usize]| {
        let mut bench = TestBench::new(3, |config| {
            config.raft.append_bytes = 1_000;
            config.raft.uncommitted_bytes = 10_000;
        });
        answered(&mut bench, sizes)
    };
    assert_eq!(order(&[6_000, 6_000, 10]), [0, 2, 1]);
    // Small ones alone could keep it waiting for ever. Behind it, the last one must ask again.
    assert_eq!(order(&[10, 10_000, 10]), [0, 1]);
}

#[test]
fn larger_appends_change_neither_which_writes_are_queued_nor_which_overtake() {
    let mut bench = TestBench::new(3, |config| {
        config.cache.value_bytes = 1 << 20;
        config.cache.batch_bytes = 1 << 20;
        config.raft.append_bytes = 4 << 20;
        config.raft.uncommitted_bytes = 2_000_000;
    });
    let sizes = [900_000, 900_000, 900_000, 20_000, 10];
    assert_eq!(answered(&mut bench, &sizes), [0, 1, 4, 2, 3]);
}

#[test]
fn a_leader_that_does_not_know_the_time_holds_a_bounded_number_of_bytes() {
    let mut bench = TestBench::new(3, |_| {});
    bench.peers_report = false;
    bench.step(Input::Calendar(CalendarTime(1)));
    assert_eq!(answered(&mut bench, &[16 << 20; 5]), [3, 4]);
}

#[test]
fn large_replies_to_confirmed_reads_take_one_step_each() {
    let mut bench = TestBench::new(3, |config| {
        config.cache.value_bytes = 16 << 20;
        config.cache.batch_bytes = 32 << 20;
        config.cache.capacity_bytes = 1 << 30;
    });
    bench.wait(Duration::secs(1));

    bench.write(1);
    let Outcome::Applied {
        answer: Answer::SessionOpened(session),
        ..
    } = bench.output.answers[0].outcome
    else {
        panic!("no session");
    };

    let put = RequestBody::Command(Command::Apply(Apply {
        session,
        sequence: Sequence(1),
        acknowledged: Sequence(1),
        operation: Operation::Put {
            key: "k".into(),
            value: vec![0; 9 << 20].into(),
            ttl: None,
        },
    }));
    let get = RequestBody::Read {
        query: Query::Get { key: "k".into() },
        consistency: Consistency::Quorum,
    };
    let request = |id, body| {
        let client = ClientId(1);
        Input::Request(Request { client, id, body })
    };

    bench.step(request(1, put));
    bench.only_these_respond(&[]);
    (2..6).for_each(|id| bench.step(request(id, get.clone())));
    bench.output.answers.clear();

    bench.only_these_respond(&[2]);
    while bench.output.answers.is_empty() {
        bench.now = bench.replica.deadline().expect("it leads");
        bench.step(Input::Deadline);
    }

    assert!(bench.output.answers.len() < 4);
    bench.wait(Duration::ZERO);
    assert_eq!(bench.output.answers.len(), 4);
}
