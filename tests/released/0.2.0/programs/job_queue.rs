// One server at level 2 with two connections: a worker waits in BLPOP, and a producer adds a job.

use flotilla_cache::{Answer, Found, Operation, Query, RedisCommand};
use flotilla_client::{
    Answered, Answers, Asked, CallError, Calls, Client, Event, RetryReason, WaitTicket, Waits,
};
use flotilla_redis::{Value, blocking, split_line};
use flotilla_replica::{
    Busy, ClientId, Config, Consistency, Effects, Input, Inputs, Member, Outcome, Replica,
};
use flotilla_storage::Directory;
use flotilla_types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, Level, Mutants, NodeId, Rng,
};
use std::{error::Error, sync::Arc};

enum Waiter {
    Connection(&'static str),
    Wait(WaitTicket),
}

fn command(line: &str) -> RedisCommand {
    RedisCommand::new(split_line(line.as_bytes()).expect("its quotes are closed"))
}

fn reply(answers: Answers) -> String {
    let answers = match answers {
        Ok(answers) => answers,
        Err(CallError::Refused(refusal)) => return format!("refused: {refusal}"),
        Err(CallError::SessionExpired { session }) => return format!("{session} has expired"),
        Err(CallError::DeadlineExceeded { may_have_been_applied }) => {
            return format!("too late; maybe applied: {may_have_been_applied}");
        }
        Err(CallError::ShutDown) => return "shut down".into(),
    };
    let decoded = |bytes: &[u8]| match Value::decode(&mut &bytes[..]) {
        Some(value) => value.to_string(),
        None => "no reply".into(),
    };
    let one = |answer: Answer| match answer {
        Answer::Reply(bytes) => decoded(&bytes),
        Answer::Found(Found::Replies(replies)) => decoded(&replies.concat().concat()),
        Answer::Refused(refusal) => format!("refused: {refusal}"),
        other => format!("{other:?}"),
    };
    Vec::from_iter(answers.into_iter().map(one)).join(", ")
}

fn trouble(outcome: &Outcome) -> Option<String> {
    match outcome {
        Outcome::Applied { index: _, answer: _ } => None,
        Outcome::Read { index: _, found: _, staleness: _ } => None,
        Outcome::NotLeader { leader } => Some(format!("the leader is {leader:?}")),
        Outcome::Refused(refusal) => Some(refusal.to_string()),
        Outcome::Busy(Busy::Uncommitted { bytes, limit }) => Some(format!("{bytes} of {limit}")),
        Outcome::Busy(Busy::HandingOver { to }) => Some(format!("{to} takes over")),
        Outcome::Unknown => Some("unknown".into()),
    }
}

fn describe(event: Event) -> String {
    match event {
        Event::Retried { call: _, attempt, to, why } => {
            let why = match why {
                RetryReason::TimedOut | RetryReason::Disconnected => "no answer",
                RetryReason::Redirected | RetryReason::NoLeader => "not the leader",
                RetryReason::Unknown | RetryReason::Busy | RetryReason::Unacknowledged => "later",
            };
            format!("attempt {attempt} goes to {to}: {why}")
        }
        Event::SessionOpened(session) => format!("{session} is open"),
        Event::SessionExpired(session) => format!("{session} has expired"),
        Event::Answered { call, result: _ } => format!("{call:?} has its answer"),
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let mut disk = Directory::open(folder.path())?;
    let node = NodeId(1);
    let member = Member {
        cluster: ClusterId(1),
        node,
        incarnation: Incarnation::FIRST,
        voters: vec![node],
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let mut config = Config::default();
    config.level = Level::TWO;
    let client = flotilla_client::Config {
        window: 16,
        timeout: Duration::secs(1),
        deadline: Duration::secs(5),
        backoff_min: Duration::millis(5),
        backoff_max: Duration::millis(100),
        keep_alive: Duration::secs(20),
    };
    let client = Client::new(ClientId(1), client, 1, Rng::new(1));
    let mut calls = Calls::new(client, config.cache.clone(), Consistency::Quorum);
    let mut waits = Waits::<&'static str>::default();
    let (mut effects, mut inputs) = (Effects::default(), Inputs::default());
    let mut server = Replica::start(Arc::new(config), member, 1, &disk, (Instant(0), &mut effects))?;

    for millisecond in 0..2_000 {
        let now = Instant(millisecond * 1_000);
        let calendar = CalendarTime(1_800_000_000_000_000 + now.0);
        let mut ask = |who, asked| calls.ask((now, calendar), asked, Waiter::Connection(who));
        match millisecond {
            1_000 => {
                for (connection, who, line) in [(1, "worker", "BLPOP jobs 0"), (2, "idler", "BLPOP none 0.1")] {
                    let pop = command(line);
                    let how = blocking(&pop.words).and_then(Result::ok).ok_or("it blocks")?;
                    waits.begin(now, (connection, Index::ZERO), (pop, how), who);
                }
            }
            1_200 => {
                let lines = ["RPUSH jobs resize crop", "HSET owners resize ann", "INCR jobs"];
                let writes = lines.map(|line| Operation::Redis(command(line)));
                ask("producer", Asked::Write(writes.into()));
            }
            1_400 => {
                let read = Query::Redis(vec![command("LRANGE jobs 0 -1")]);
                ask("reader", Asked::Read(vec![read]));
            }
            _ => {}
        }

        for write in effects.writes.drain(..) {
            inputs.push(match write.ops.iter().try_for_each(|op| op.execute(&mut disk)) {
                Ok(()) => Input::Durable(write.id),
                Err(error) => Input::WriteFailed { write: write.id, error },
            });
        }
        for response in effects.answers.drain(..) {
            if let Some(trouble) = trouble(&response.outcome) {
                println!("{trouble}");
            }
            calls.on_response(now, node, response);
        }
        effects.clear();
        calls.follow(now, &server);
        for notice in server.take_notices() {
            waits.on_notice(&notice, server.cache());
        }
        for Answered { waiter, answers, index, .. } in calls.take_answers() {
            match waiter {
                Waiter::Connection(who) => println!("{who}: {}", reply(answers)),
                Waiter::Wait(ticket) => waits.on_answer(ticket, answers, index),
            }
        }
        waits.advance(now, server.cache(), server.applied().index);
        for (who, answers, _) in waits.take_ended() {
            println!("{who}: {}", reply(answers));
        }
        for question in waits.take_questions() {
            let waiter = Waiter::Wait(question.ticket);
            calls.ask_after(question.after, (now, calendar), question.asked, waiter);
        }
        if calls.deadline().is_some_and(|at| at <= now) {
            calls.on_deadline(now);
        }
        calls.send(now);
        for event in calls.take_events() {
            println!("{}", describe(event));
        }
        for (_, request) in calls.take_requests() {
            inputs.push(Input::Request(request));
        }
        if server.deadline().is_some_and(|at| at <= now) {
            inputs.push(Input::Deadline);
        }
        for input in inputs.take(&server, now, calendar) {
            server.step(now, input, &mut effects);
        }
    }
    println!("level {}", server.level());
    Ok(())
}
