//! Each test sends the same requests to a correct server and to one with an injected bug.

use crate::testing::bench::TestBench;
use crate::{ClientId, Input, Outcome, Request, RequestBody};
use flotilla_cache::{
    Answer, Apply, Command, Found, Operation, Query, RedisCommand, Sequence, SessionId,
};
use flotilla_redis::split_line;
use flotilla_types::{CalendarTime, Duration, InjectedBug, Mutants};

struct Server {
    bench: TestBench,
    session: SessionId,
}

impl Server {
    fn new(bug: Option<InjectedBug>) -> Server {
        let mut bench = TestBench::new(1, |_| {});
        let names = Vec::from_iter(bug.map(|bug| bug.name().into()));
        bench.replica.shared.member.mutants = Mutants::named(&names).expect("it is known");
        bench.step(Input::Calendar(CalendarTime(1)));
        bench.wait(Duration::secs(1));
        let Answer::SessionOpened(session) = ask(&mut bench, Command::OpenSession) else {
            panic!("no session is open")
        };
        Server { bench, session }
    }

    fn apply(&mut self, sequence: u64, operation: Operation) -> Answer {
        let apply = Apply {
            session: self.session,
            sequence: Sequence(sequence),
            acknowledged: Sequence(sequence),
            operation,
        };
        ask(&mut self.bench, Command::Apply(apply))
    }

    fn value(&self) -> String {
        let entry = self.bench.replica.cache().get(b"k").expect("it is set");
        String::from_utf8_lossy(entry.value()).into()
    }
}

fn ask(bench: &mut TestBench, command: Command) -> Answer {
    let client = ClientId(1);
    let id = 1;
    let body = RequestBody::Command(command);
    bench.step(Input::Request(Request { client, id, body }));
    match bench.output.answers.pop().map(|response| response.outcome) {
        Some(Outcome::Applied { answer, .. }) => answer,
        other => panic!("not applied: {other:?}"),
    }
}

fn redis(line: &str) -> Operation {
    Operation::Redis(RedisCommand::new(split_line(line.as_bytes()).unwrap()))
}

#[test]
fn a_repeated_command_runs_twice_only_with_the_bug() {
    let after_two_copies = |bug, operation: &Operation| {
        let mut server = Server::new(bug);
        let answers = [(); 2].map(|()| server.apply(1, operation.clone()));
        assert_eq!(answers[0] == answers[1], server.value() == "1");
        server.value()
    };

    let bug = Some(InjectedBug::CommandRunsTwice);
    let transaction = Operation::Batch(vec![redis("INCR k")]);
    for operation in [
        redis("INCR k"),
        Operation::Series(vec![redis("INCR k")]),
        transaction.clone(),
        Operation::Series(vec![transaction]),
    ] {
        assert_eq!(after_two_copies(None, &operation), "1", "{operation:?}");
        assert_eq!(after_two_copies(bug, &operation), "2", "{operation:?}");
    }

    let key = "k".into();
    let typed = Operation::Increment { key, by: 1 };
    assert_eq!(after_two_copies(bug, &typed), "1");
}

#[test]
fn a_failed_transaction_keeps_its_writes_only_with_the_bug() {
    let after_failure = |bug| {
        let mut server = Server::new(bug);
        server.apply(1, redis("SET k before"));
        let commands = ["SET k during", "INCR k", "SET k after"].map(redis);
        let answer = server.apply(2, Operation::Batch(commands.into()));
        assert!(matches!(answer, Answer::BatchNotDone { at: 1, .. }));
        server.value()
    };

    assert_eq!(after_failure(None), "before");
    assert_eq!(
        after_failure(Some(InjectedBug::TransactionNotUndone)),
        "during"
    );
}

#[test]
fn a_transaction_ignores_a_changed_key_only_with_the_bug() {
    let after_exec = |bug| {
        let mut server = Server::new(bug);
        let database = 0;
        let keys = vec!["k".into()];
        let watched = server.apply(1, Operation::Read(Query::Watch { database, keys }));
        let Answer::Found(Found::Watched(seen)) = watched else {
            panic!("not watched: {watched:?}")
        };
        server.apply(2, redis("SET k theirs"));
        let unchanged = Operation::Unchanged {
            database,
            key: "k".into(),
            seen: seen[0],
        };
        server.apply(3, Operation::Batch(vec![unchanged, redis("SET k ours")]));
        server.value()
    };

    assert_eq!(after_exec(None), "theirs");
    assert_eq!(after_exec(Some(InjectedBug::WatchIsBlind)), "ours");
}
