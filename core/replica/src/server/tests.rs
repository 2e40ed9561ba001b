//! How much one step does, and what a server does with commands that it can't apply.

use crate::testing::bench::TestBench;
use crate::testing::host::CLUSTER;
use crate::{
    ClientId, Consistency, Effects, Envelope, Event, HistoryTag, Input, Outcome, Request,
    RequestBody, StopError,
};
use bytes::Bytes;
use flotilla_cache::{
    Apply, Command, Operation, Query, Refusal, Sequence, SessionId, StampedCommand,
};
use flotilla_raft::{AppendRequest, Entry, Message, Payload};
use flotilla_types::{Duration, Incarnation, Index, NodeId, Position, Term};

fn requests(count: u64) -> impl Iterator<Item = Input> {
    (0..count).map(|id| {
        let body = RequestBody::Command(Command::OpenSession);
        let client = ClientId(1);
        Input::Request(Request { client, id, body })
    })
}

/// A leader of three servers.
fn leader(change: impl FnOnce(&mut crate::Config)) -> TestBench {
    let mut bench = TestBench::new(3, change);
    bench.wait(Duration::secs(1));
    assert_eq!(bench.replica.raft().leader(), Some(bench.replica.id()));
    bench.output.clear();
    bench
}

/// Takes one step, and returns its effects instead of executing them.
fn step(bench: &mut TestBench, inputs: impl IntoIterator<Item = Input>) -> Effects {
    bench.step_all(inputs.into_iter().collect());
    std::mem::take(&mut bench.output)
}

#[test]
fn requests_of_one_step_share_a_write_and_a_message_to_each_follower() {
    let mut bench = leader(|_| {});
    let effects = step(&mut bench, requests(100));
    assert_eq!(effects.writes.len(), 1);
    let entries = effects.messages.iter().map(|sent| match &sent.message {
        Message::AppendRequest(append) => append.entries.len(),
        other => panic!("{other:?}"),
    });
    assert_eq!(entries.collect::<Vec<_>>(), [100, 100]);
    for write in effects.writes {
        let durable = bench.persist(&write);
        bench.step(durable);
    }
    bench.wait(Duration::secs(1));
    assert_eq!(bench.output.answers.len(), 100);
}

#[test]
fn reads_of_one_step_share_a_round() {
    let mut bench = leader(|_| {});
    let reads = (0..10).map(|id| {
        let query = Query::Count;
        let consistency = Consistency::Quorum;
        let body = RequestBody::Read { query, consistency };
        let client = ClientId(1);
        Input::Request(Request { client, id, body })
    });
    let effects = step(&mut bench, reads);
    assert_eq!(effects.messages.len(), 2, "one to each follower");
}

/// After a pause, or at its start, a server may have to apply very many entries.
#[test]
fn a_step_applies_a_limited_part_and_asks_for_the_next_one_at_once() {
    let mut bench = leader(|config| config.raft.apply_bytes = 640);
    bench.only_these_respond(&[]);
    let effects = step(&mut bench, requests(95));
    let appends: Vec<_> = effects.messages.into_iter().collect();
    for write in effects.writes {
        let durable = bench.persist(&write);
        step(&mut bench, [durable]);
    }

    bench.only_these_respond(&[2, 3]);
    let answers: Vec<Input> = appends
        .into_iter()
        .filter_map(|sent| bench.answer(sent))
        .collect();

    let mut effects = step(&mut bench, answers);
    let mut steps = Vec::new();
    loop {
        let applied = |event: &&Event| matches!(event, Event::Applied { .. });
        steps.push(effects.events.iter().filter(applied).count());
        if bench.replica.deadline().is_none_or(|due| due > bench.now) {
            break;
        }
        effects = step(&mut bench, [Input::Deadline]);
    }

    assert_eq!(steps, [[10; 9].as_slice(), &[5]].concat());
}

/// A leader of a newer version may have written it.
#[test]
fn a_server_stops_before_a_command_that_it_does_not_know() {
    let mut bench = TestBench::new(3, |_| {});
    let known = StampedCommand::without_stamp(Command::OpenSession).encode();
    let mut unknown = known.to_vec();
    // The last byte is the kind of the command.
    *unknown.last_mut().expect("a command is not empty") = 100;
    let commands = [known.clone(), Bytes::from(unknown), known];
    let entries = commands.into_iter().zip(1..).map(|(command, index)| Entry {
        nonce: flotilla_raft::Nonce::None,
        position: Position::new(Term(1), Index(index)),
        payload: Payload::Command(command),
    });
    let append = AppendRequest {
        nonce: flotilla_raft::Nonce::None,
        term: Term(1),
        previous: Position::ZERO,
        entries: entries.collect(),
        to_read: 0,
        commit: Index(3),
        round: 1,
    };

    bench.step(Input::Message(Envelope {
        history: HistoryTag::unfounded(CLUSTER),
        from: NodeId(2),
        from_incarnation: Incarnation::FIRST,
        to: bench.replica.id(),
        to_incarnation: Incarnation::FIRST,
        message: Message::AppendRequest(append),
    }));

    let index = Index(2);
    let failure = Some(&StopError::UnknownCommand { index });
    assert_eq!(bench.replica.failure(), failure);
    assert_eq!(bench.replica.applied().index, Index(1));
    assert_eq!(bench.replica.deadline(), None);
}

#[test]
fn a_leader_refuses_a_command_that_no_server_could_decode() {
    let mut bench = leader(|_| {});
    let last = bench.replica.raft().log().last();
    let key = "k".into();
    let operation = (0..3).fold(Operation::Delete { key }, |inner, _| {
        Operation::Batch(vec![inner])
    });
    let command = Command::Apply(Apply {
        session: SessionId(1),
        sequence: Sequence(1),
        acknowledged: Sequence(1),
        operation,
    });
    let client = ClientId(1);
    let id = 1;
    let body = RequestBody::Command(command);

    let effects = step(&mut bench, [Input::Request(Request { client, id, body })]);
    let refused = Outcome::Refused(Refusal::BatchInBatch);
    assert_eq!(effects.answers[0].outcome, refused);
    assert_eq!(bench.replica.raft().log().last(), last);
}
