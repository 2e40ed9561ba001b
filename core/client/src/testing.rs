//! A cache that stands for a cluster, and what else the tests of several modules use.

use crate::{Answers, Asked, Batcher, Client};
use flotilla_cache::{
    Answer, Applier, Apply, Cache, Command, Config, Founding, Keyspace, Notice, Operation, Query,
    RedisCommand, Sequence, SessionId, StampedCommand,
};
use flotilla_redis::{Value, split_line};
use flotilla_replica::{ClientId, Consistency};
use flotilla_types::{CalendarTime, Duration, Index, Level, LogTime, Rng};

#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) cache: Cache,
    pub(crate) index: Index,
    pub(crate) time: LogTime,
    pub(crate) session: SessionId,
    pub(crate) notices: Vec<Notice>,
}

pub(crate) fn command(line: &str) -> RedisCommand {
    RedisCommand::new(split_line(line.as_bytes()).expect("its quotes are closed"))
}

/// Returns a `Batcher` with a wide window and high limits.
pub(crate) fn batcher() -> Batcher<u32> {
    let second = Duration::secs(1);
    let config = crate::Config {
        window: 64,
        timeout: second,
        deadline: second,
        backoff_min: second,
        backoff_max: second,
        keep_alive: second,
    };
    let limits = Config {
        value_bytes: 16 << 20,
        batch_bytes: 32 << 20,
        ..Config::default()
    };
    let client = Client::new(ClientId(1), config, 1, Rng::new(1));
    Batcher::new(client, limits, Consistency::Quorum)
}

pub(crate) fn text(answer: &Answer) -> String {
    match answer {
        Answer::Reply(reply) => Value::decode(&mut &reply[..]).expect("RESP").to_string(),
        other => format!("{other:?}"),
    }
}

impl Cluster {
    pub(crate) fn new() -> Cluster {
        let mut cluster = Cluster {
            cache: Cache::new(Config::default()),
            index: Index::ZERO,
            time: LogTime::ZERO,
            // A session's id is the index of the entry that opens it, which is the second below.
            session: SessionId(2),
            notices: Vec::new(),
        };
        let mut founding = Founding::new(1, CalendarTime(0), &Config::default());
        founding.level = Level::NEWEST;
        cluster.apply(Command::Found(founding.into()));
        cluster.apply(Command::OpenSession);
        cluster
    }

    pub(crate) fn apply(&mut self, command: Command) -> Answer {
        self.index = self.index.next();
        let mut stamped = StampedCommand::without_stamp(command);
        stamped.time = self.time;
        let execute = |keyspace: &mut Keyspace<'_>, command: &RedisCommand| {
            flotilla_redis::execute(keyspace, command, None)
        };
        let mut applier = Applier::new(Some(&execute), &mut self.notices);
        self.cache
            .apply_with(self.index, &stamped, &mut applier)
            .answer
    }

    pub(crate) fn request(&self, operation: Operation) -> Command {
        Command::Apply(Apply {
            session: self.session,
            sequence: Sequence(self.index.0),
            acknowledged: Sequence(self.index.0),
            operation,
        })
    }

    pub(crate) fn write(&mut self, line: &str) -> String {
        text(&self.apply(self.request(Operation::Redis(command(line)))))
    }

    pub(crate) fn answer(&mut self, asked: Asked) -> Answers {
        let now = self.time;
        let read = flotilla_redis::read;
        Ok(match asked {
            Asked::Write(all) => all
                .into_iter()
                .map(|operation| self.apply(self.request(operation)))
                .collect(),
            Asked::Read(all) => Vec::from_iter(all.iter().map(|query| {
                let Query::Redis(commands) = query else {
                    panic!("{query:?}");
                };
                let replies = self.cache.read(commands, now, now, 0, read).replies;
                Answer::Reply(replies[0].concat().into())
            })),
        })
    }
}
