// One server at the newest level, with a client that sends Redis commands.
//
//     cargo run -p flotilla-replica --example redis_commands

use flotilla_cache::{Answer, Apply, Command, Operation, RedisCommand, Sequence};
use flotilla_redis::{Value, split_line};
use flotilla_replica::{
    ClientId, Config, Effects, Input, Member, Outcome, Replica, Request, RequestBody,
};
use flotilla_storage::Directory;
use flotilla_types::{CalendarTime, ClusterId, Incarnation, Instant, Level, Mutants, NodeId};
use std::{collections::VecDeque, error::Error, sync::Arc};

/// The wall-clock time at which this example starts, in microseconds since 1970.
const START: u64 = 1_800_000_000_000_000;

struct Host {
    server: Replica,
    disk: Directory,
    effects: Effects,
    now: Instant,
    requests: u64,
}

impl Host {
    /// Gives the server an input, and carries out the writes that follow from it.
    fn step(&mut self, input: Input) -> Result<(), Box<dyn Error>> {
        // From level 2 on, keys expire by wall-clock time, which is an input like any other.
        let time = Input::Calendar(CalendarTime(START + self.now.0));
        let mut inputs = VecDeque::from([time, input]);
        while let Some(input) = inputs.pop_front() {
            self.server.step(self.now, input, &mut self.effects);
            for write in self.effects.writes.drain(..) {
                for op in &write.ops {
                    op.execute(&mut self.disk)?;
                }
                inputs.push_back(Input::Durable(write.id));
            }
        }
        Ok(())
    }

    /// Lets time pass until the server wants to be called.
    fn wait(&mut self) -> Result<(), Box<dyn Error>> {
        let deadline = self.server.deadline().ok_or("the server has stopped")?;
        self.now = self.now.max(deadline);
        self.step(Input::Deadline)
    }

    fn ask(&mut self, command: Command) -> Result<Answer, Box<dyn Error>> {
        self.effects.clear();
        self.requests += 1;
        let client = ClientId(1);
        let id = self.requests;
        let body = RequestBody::Command(command);
        self.step(Input::Request(Request { client, id, body }))?;
        loop {
            match self.effects.answers.pop().map(|response| response.outcome) {
                Some(Outcome::Applied { answer, .. }) => return Ok(answer),
                Some(other) => return Err(format!("not applied: {other:?}").into()),
                None => self.wait()?,
            }
        }
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let disk = Directory::open(folder.path())?;
    let config = Arc::new(Config {
        level: Level::NEWEST,
        ..Config::default()
    });
    let member = Member {
        cluster: ClusterId(1),
        node: NodeId(1),
        incarnation: Incarnation::FIRST,
        voters: vec![NodeId(1)],
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let now = Instant::ZERO;
    let mut effects = Effects::default();
    let server = Replica::start(config, member, 1, &disk, (now, &mut effects))?;
    let mut host = Host {
        server,
        disk,
        effects,
        now,
        requests: 0,
    };
    while host.server.raft().commit().0 == 0 {
        host.wait()?;
    }

    let Answer::SessionOpened(session) = host.ask(Command::OpenSession)? else {
        return Err("the server opened no session".into());
    };
    let lines = [
        ("ZADD scores 3 ann 5 bob", "2"),
        ("ZINCRBY scores 4 ann", "\"7\""),
        ("EXPIRE scores 60", "1"),
        ("EXPIRETIME scores", "1800000060"),
    ];
    for (number, (line, expected)) in (1..).zip(lines) {
        let words = split_line(line.as_bytes()).ok_or("unbalanced quotes")?;
        let apply = Apply {
            session,
            sequence: Sequence(number),
            acknowledged: Sequence(number),
            operation: Operation::Redis(RedisCommand::new(words)),
        };
        // The reply is encoded in RESP, as a Redis client would receive it.
        let Answer::Reply(bytes) = host.ask(Command::Apply(apply))? else {
            return Err(format!("{line} was refused").into());
        };
        let reply = Value::decode(&mut &bytes[..]).ok_or("the reply is not RESP")?;
        println!("{line} => {reply}");
        assert_eq!(reply.to_string(), expected);
    }
    Ok(())
}
