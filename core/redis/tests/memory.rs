//! Compares the memory that a cache allocates with what it counts towards `maxmemory`.
//!
//! It is a program of its own with one test, because the allocator counts for all threads.

use cap::Cap;
use flotilla_cache::{
    Answer, Applier, Apply, Cache, Command, Config, Founding, Operation, RedisCommand, Sequence,
    SessionId, StampedCommand,
};
use flotilla_redis::{execute, split_line};
use flotilla_types::{CalendarTime, Index, Level, LogTime, Rng};
use std::alloc::System;

#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

/// docs/operate/memory.md plans 1.5 times the counted bytes. The rest is for the allocator, and for
/// a snapshot.
const MOST: f64 = 1.2;
/// A small key takes more if none of the keys that were created just before and after it has
/// stayed. docs/operate/memory.md names this limit.
const MOST_FOR_SCATTERED_KEYS: f64 = 1.7;
/// The allowance for the keys that left last, which WATCH remembers.
const WATCH_BYTES: usize = 48 << 10;
/// The allowance for the indexes of an almost empty cache.
const FIXED_BYTES: usize = 32 << 10;

/// Commands that add one of 300 members, and the most bytes that such a key may allocate: twice
/// what Valkey 9.1 takes, and four times for a set of integers.
const MEDIUM: [(&str, usize); 3] = [
    ("HSET {k} fld{n} v-{m}", 2 * 7_256),
    ("RPUSH {k} {m}", 2 * 4_280),
    ("SADD {k} {n}", 4 * 674),
];

/// The commands that add the member `{m}` with the number `{n}` to the key `{k}`, and those that
/// remove it. Reads stand between them, because a read may keep an unpacked copy.
const TYPES: [(&str, &str, &str); 8] = [
    ("string", "APPEND {k} {m}", "SET {k} {m}"),
    ("hash", "HSET {k} {m} {n}", "HSCAN {k} 0;HDEL {k} {m}"),
    ("set", "SADD {k} {m}", "SRANDMEMBER {k};SREM {k} {m}"),
    (
        "sorted set",
        "ZADD {k} {n} {m}",
        "ZRANGE {k} -1 -1;ZREM {k} {m}",
    ),
    ("queue", "LPUSH {k} {m}", "LINDEX {k} 40;RPOP {k}"),
    ("list", "RPUSH {k} {m}", "LRANGE {k} 40 41;LREM {k} 1 {m}"),
    (
        "stream",
        "XADD {k} {n} f {m}",
        "XREVRANGE {k} + - COUNT 1;XDEL {k} {n}",
    ),
    (
        "stream with a group",
        "XADD {k} {n} f {m};XGROUP CREATE {k} g{n} {n};XCLAIM {k} g{n} {m} 0 {n} FORCE",
        "XGROUP DESTROY {k} g{n};XDEL {k} {n}",
    ),
];

struct Measured {
    cache: Cache,
    index: u64,
    before: usize,
}

impl Measured {
    fn new() -> Measured {
        let before = ALLOCATOR.allocated();
        let cache = Cache::new(Config::default());
        let mut founding = Founding::new(1, CalendarTime(0), cache.config());
        founding.level = Level::NEWEST;
        let mut measured = Measured {
            cache,
            index: 0,
            before,
        };
        measured.apply(Command::Found(founding.into()));
        measured.apply(Command::OpenSession);
        measured
    }

    fn apply(&mut self, command: Command) -> Answer {
        self.index += 1;
        let stamped = StampedCommand {
            time: LogTime::ZERO,
            reads: Vec::new(),
            command,
        };
        let mut notices = Vec::new();
        let mut applier = Applier::new(
            Some(&|keyspace, command| execute(keyspace, command, None)),
            &mut notices,
        );
        let applied = self
            .cache
            .apply_with(Index(self.index), &stamped, &mut applier);
        applied.answer
    }

    fn run(&mut self, lines: &str, key: u64, number: u64, width: usize) {
        let lines = lines
            .replace("{k}", &format!("k{key}"))
            .replace("{n}", &number.to_string())
            .replace("{m}", &format!("{number:0width$}"));
        for line in lines.split(';') {
            let sequence = Sequence(self.index);
            let words = split_line(line.as_bytes()).unwrap_or_default();
            let answer = self.apply(Command::Apply(Apply {
                session: SessionId(2),
                sequence,
                acknowledged: sequence,
                operation: Operation::Redis(RedisCommand::new(words)),
            }));
            let is_done = matches!(&answer, Answer::Reply(reply) if !reply.starts_with(b"-"));
            assert!(is_done, "{line}: {answer:?}");
        }
    }

    /// Allocated bytes for each counted one.
    fn ratio(&self) -> f64 {
        let allocated = ALLOCATOR
            .allocated()
            .saturating_sub(self.before + FIXED_BYTES);
        allocated as f64 / self.cache.memory() as f64
    }
}

#[test]
fn every_type_takes_about_what_it_counts_when_it_has_grown_and_when_it_has_shrunk() {
    let mut rng = Rng::new(1);
    let mut worst = Vec::new();
    for (name, add, remove) in TYPES {
        // Keys, the most members of one, and how many of a hundred stay.
        for (keys, longest, kept) in [
            (600, 32, 0),
            (300, 64, 20),
            (150, 128, 45),
            (40, 512, 45),
            (6, 3_000, 4),
        ] {
            // Up to 15 bytes, a member needs no allocation.
            let mut measured = Measured::new();
            let width = rng.between(8, 21) as usize;
            let lengths = Vec::from_iter((0..keys).map(|_| rng.between(longest / 2, longest)));
            for (key, length) in (0..).zip(&lengths) {
                (1..=*length).for_each(|number| measured.run(add, key, number, width));
            }
            let grown = measured.ratio();

            for (key, length) in (0..).zip(&lengths) {
                for number in 1..*length {
                    if rng.below(100) >= kept {
                        measured.run(remove, key, number, width);
                    }
                }
            }
            let shrunk = measured.ratio();

            if grown.max(shrunk) > MOST {
                worst.push(format!(
                    "{name}, {longest} of {width} bytes: {grown:.2}, then {shrunk:.2}"
                ));
            }
        }
    }

    for (add, most) in MEDIUM {
        let keys = 100;
        let mut measured = Measured::new();
        let before = ALLOCATOR.allocated();
        for key in 0..keys {
            (0..300).for_each(|number| measured.run(add, key, number, 10));
        }
        let bytes = (ALLOCATOR.allocated() - before) / keys as usize;
        if bytes > most {
            worst.push(format!("{add}, 300 times: {bytes} bytes"));
        }
    }

    // The keys themselves, of which few stay.
    for one_in in [3, 10, 30, 100] {
        let mut measured = Measured::new();
        (0..10_000).for_each(|key| measured.run("SET {k} {m} EX 9", key, key, 20));
        for key in 0..10_000 {
            if rng.below(one_in) > 0 {
                measured.run("DEL {k}", key, 0, 0);
            }
        }
        measured.before += WATCH_BYTES;
        let ratio = measured.ratio();
        if ratio > MOST_FOR_SCATTERED_KEYS {
            worst.push(format!("one in {one_in} keys: {ratio:.2}"));
        }
    }

    assert!(worst.is_empty(), "{worst:#?}");
}
