//! A cache with one session and a log, for the tests of one behavior each.

use crate::{
    Answer, Applied, Apply, Cache, Command, Config, Found, Founding, Operation, PolicyKind, Query,
    Refusal, Sequence, SessionId, StampedCommand, TimeToLive,
};
use bytes::Bytes;
use flotilla_types::{CalendarTime, Index, Level, LogTime};

pub(super) const SESSION: u64 = 1;

impl Cache {
    /// Makes an empty cache as a new cluster has it. Its founding takes no index of the test's log.
    /// It keeps limits that are below their ranges, but then its snapshots can't be restored.
    pub(crate) fn at_newest_level(config: Config) -> Cache {
        let mut founding = Founding::new(1, CalendarTime(0), &config);
        founding.level = Level::NEWEST;
        let mut cache = Cache::new(config);
        cache.apply(Index::ZERO, &founding.into());
        assert_eq!(cache.level(), Level::NEWEST);
        cache
    }
}

pub(super) struct Harness {
    pub(super) cache: Cache,
    index: u64,
    time: u64,
    sequence: u64,
}

impl Harness {
    /// Opens session 1 at log time 0.
    pub(super) fn new(config: Config) -> Harness {
        let mut harness = Harness {
            cache: Cache::at_newest_level(config),
            index: 0,
            time: 0,
            sequence: 0,
        };
        let opened = harness.command(Command::OpenSession).answer;
        assert_eq!(opened, Answer::SessionOpened(SessionId(SESSION)));
        harness
    }

    /// Creates a cache that evicts the least recently used key.
    pub(super) fn of_capacity(capacity_bytes: u64) -> Harness {
        Harness::new(Config {
            capacity_bytes,
            policy: PolicyKind::Lru,
            ..Config::default()
        })
    }

    /// Sets the log time of the following commands.
    pub(super) fn at(&mut self, time: u64) -> &mut Harness {
        self.time = time;
        self
    }

    pub(super) fn command(&mut self, command: Command) -> Applied {
        self.index += 1;
        let stamped = StampedCommand {
            time: LogTime(self.time),
            reads: Vec::new(),
            command,
        };
        let applied = self.cache.apply(Index(self.index), &stamped);
        self.cache.check_invariants();
        applied
    }

    /// Sends the next request of the session, which acknowledges everything before it.
    pub(super) fn apply(&mut self, operation: Operation) -> Applied {
        self.sequence += 1;
        self.request((SESSION, self.sequence, self.sequence), operation)
    }

    pub(super) fn execute(&mut self, operation: Operation) -> Answer {
        self.apply(operation).answer
    }

    pub(super) fn request(
        &mut self,
        (session, sequence, acknowledged): (u64, u64, u64),
        operation: Operation,
    ) -> Applied {
        self.command(Command::Apply(Apply {
            session: SessionId(session),
            sequence: Sequence(sequence),
            acknowledged: Sequence(acknowledged),
            operation,
        }))
    }

    /// The index of the latest log entry, which is the version of what it wrote.
    pub(super) fn version(&self) -> u64 {
        self.index
    }

    /// Returns a key's value, or `None` if the key is absent or has expired.
    pub(super) fn value(&self, key: &str) -> Option<String> {
        let cached = self.cache.get(key.as_bytes())?;
        Some(String::from_utf8_lossy(cached.value()).into_owned())
    }
}

pub(super) fn bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

pub(super) fn put(key: &str, value: &str) -> Operation {
    put_for(None, key, value)
}

pub(super) fn put_for(ttl: Option<u64>, key: &str, value: &str) -> Operation {
    Operation::Put {
        key: bytes(key),
        value: bytes(value),
        ttl: ttl.map(TimeToLive),
    }
}

pub(super) fn swap(key: &str, expected: Option<u64>, value: &str) -> Operation {
    Operation::CompareAndSwap {
        key: bytes(key),
        expected,
        value: bytes(value),
        ttl: None,
    }
}

pub(super) fn delete(key: &str) -> Operation {
    Operation::Delete { key: bytes(key) }
}

pub(super) fn touch(key: &str, ttl: Option<u64>) -> Operation {
    let ttl = ttl.map(TimeToLive);
    Operation::Touch {
        key: bytes(key),
        ttl,
    }
}

pub(super) fn add(key: &str, by: i64) -> Operation {
    Operation::Increment {
        key: bytes(key),
        by,
    }
}

pub(super) fn get(key: &str) -> Operation {
    Operation::Read(Query::Get { key: bytes(key) })
}

pub(super) fn get_many(keys: &[&str]) -> Operation {
    let keys = keys.iter().map(|key| bytes(key)).collect();
    Operation::Read(Query::GetMany { keys })
}

pub(super) fn list(prefix: &str, after: Option<&str>, limit: u32) -> Operation {
    Operation::Read(Query::List {
        prefix: bytes(prefix),
        after: after.map(bytes),
        limit,
    })
}

pub(super) fn refused(refusal: Refusal) -> Answer {
    Answer::Refused(refusal)
}

pub(super) fn written(version: u64) -> Answer {
    Answer::Written { version }
}

/// The keys of a page, and whether more follow.
pub(super) fn page(answer: Answer) -> (Vec<String>, bool) {
    let Answer::Found(Found::Page { keys, more }) = answer else {
        panic!("a listing finds a page: {answer:?}");
    };
    let name = |(key, _): (Bytes, u64)| String::from_utf8_lossy(&key).into_owned();
    (keys.into_iter().map(name).collect(), more)
}
