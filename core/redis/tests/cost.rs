//! No command grows faster with the size of a value, or with the number of keys, than Redis
//! documents.
//!
//! Each line of `cost.txt` runs on a small cache and on a large one. The test compares the bytes
//! that it allocates, and its work, which counts the keys, items and bytes that it visits. It is a
//! program of its own with one test, because the allocator counts for all threads.

#[allow(dead_code)]
#[path = "../src/testing.rs"]
mod testing;

use cap::Cap;
use flotilla_cache::{Config, Operation};
use flotilla_redis::{
    COMMANDS, Run, Script, ScriptContext, ScriptEngine, ScriptError, Value, Version, execute,
    split_line,
};
use std::alloc::System;
use testing::Tester;

#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

/// The keys of the small cache, and the items of each of its collections.
const SMALL: u64 = 100;
/// The large cache has so many times as much of everything.
const FACTOR: u64 = 100;
const STRING_BYTES_PER_ITEM: u64 = 50;
/// What a logarithm may add, as a factor.
const LOGARITHM: u64 = 3;
/// The allowance for the longer paths that a change copies in the trees of a clone. It is less than
/// a byte for each item.
const PATH_BYTES: u64 = 8_192;

const FAILING: &str = "LSET absent 0 x";

#[derive(Clone, Copy, Debug)]
enum Way {
    Alone,
    Script,
    Transaction,
    ScriptInUndoneTransaction,
}

fn filled(items: u64) -> Tester {
    let config = Config {
        capacity_bytes: 1 << 30,
        value_bytes: 16 << 20,
        found_bytes: 64 << 20,
        expired_per_entry: 1,
        ..Config::default()
    };
    let mut tester = Tester::new(config);
    tester.work("SET lone 1");
    tester.work("MOVE lone 2");

    for n in 1..=items {
        let lines = format!(
            "SET key:{n} 1 EX 9;HSET hash m{n} 1;RPUSH list m{n};SADD set m{n};ZADD zset {n} m{n};\
             ZADD names 0 m{n};XADD stream {n} f v"
        );
        lines.split(';').for_each(|line| _ = tester.work(line));
    }

    let lines = format!(
        "SETRANGE string {} x;SADD few m1 m2;XGROUP CREATE stream g 0;XREADGROUP GROUP g ann COUNT {} STREAMS stream >;\
         SCRIPT LOAD PING;SET hll HYLL;SETBIT hll 98431 0",
        items * STRING_BYTES_PER_ITEM,
        items / 2
    );
    lines.split(';').for_each(|line| _ = tester.work(line));
    tester
}

/// Returns the allocated bytes and the work.
fn cost(filled: &Tester, case: &str, way: Way) -> [u64; 2] {
    let mut tester = filled.clone();
    // These pay for the one copy of each string that the clone causes.
    for line in ["APPEND string x", "SETRANGE hll 0 H"] {
        tester.work(line);
    }

    let (step, lines) = case.split_once(": ").unwrap_or(("", case));
    tester.steps(step);
    let (lines, fails) = lines
        .strip_suffix(" => error")
        .map_or((lines, false), |lines| (lines, true));

    let before = ALLOCATOR.total_allocated();
    let mut work = 0;
    let mut ask = |line: &str| {
        let reply = tester.ask(line);
        work += tester.work;
        assert!(
            !matches!(reply, Value::Nil | Value::NilArray),
            "{case} finds nothing"
        );
        assert_eq!(matches!(reply, Value::Error(_)), fails, "{case}: {reply}");
    };

    match way {
        Way::Alone => lines.split(';').for_each(ask),
        Way::Script => ask(&format!("EVAL '{lines}' 0")),
        Way::Transaction => drop(tester.transact(lines)),
        Way::ScriptInUndoneTransaction => {
            let script = tester.command(&format!("EVAL '{lines}' 0"));
            tester.apply(Operation::Batch(vec![script, tester.command(FAILING)]));
        }
    }

    [
        (ALLOCATOR.total_allocated() - before) as u64,
        work.max(tester.work),
    ]
}

/// The name of its first command.
fn name(case: &str) -> &str {
    let mut words = case.split([' ', ';']);
    words
        .find(|word| word.starts_with(char::is_uppercase))
        .unwrap_or_default()
}

#[test]
fn no_command_grows_faster_than_redis_documents() {
    let caches = [SMALL, SMALL * FACTOR].map(filled);
    let documented = include_str!("../../../docs/use/differences.md");
    let (_, documented) = documented
        .split_once("time complexity")
        .expect("it speaks of that");
    let documented = documented.split("\n\n").nth(1).expect("a list follows");

    // The other commands get no keyspace.
    let mut missing = Vec::from_iter(
        COMMANDS
            .iter()
            .filter(|row| matches!(row.run, Run::Read(_) | Run::Write(_) | Run::Script(_)))
            .map(|row| row.name),
    );

    let mut section = "";
    let mut wrong = Vec::new();
    let lines = include_str!("cost.txt")
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    for case in lines.flat_map(|line| line.split(" | ")) {
        if case.starts_with('[') {
            section = case;
            continue;
        }

        let name = name(case);
        missing.retain(|row| !row.eq_ignore_ascii_case(name));
        if section == "[exceptions]" && !documented.contains(&format!("`{name}`")) {
            wrong.push(format!("the differences from Redis lack {name}"));
        }

        let is_flat = section == "[flat]";
        let ways = if is_flat && !name.starts_with("EVAL") && name != "SCRIPT" {
            &[
                Way::Alone,
                Way::Script,
                Way::Transaction,
                Way::ScriptInUndoneTransaction,
            ][..]
        } else {
            &[Way::Alone]
        };
        for way in ways {
            let [small, large] = caches.each_ref().map(|cache| cost(cache, case, *way));
            let is_within = |factor| {
                large[0] <= factor * small[0] + PATH_BYTES && large[1] <= factor * small[1]
            };
            // The other cases must grow, which shows that the counts notice it.
            if is_within(LOGARITHM) != is_flat
                || section == "[linear]" && !is_within(LOGARITHM * FACTOR)
            {
                wrong.push(format!(
                    "{section} {case}, {way:?}: bytes and work are {small:?}, then {large:?}"
                ));
            }
            // Work follows the cost: what allocates much more also counts more.
            if large[0] > LOGARITHM * small[0] + PATH_BYTES && large[1] <= small[1] {
                wrong.push(format!(
                    "{case} allocates {} bytes, and counts no work for them",
                    large[0]
                ));
            }
        }
    }

    assert!(missing.is_empty(), "cost.txt lacks {missing:?}");
    assert!(wrong.is_empty(), "{wrong:#?}");
}
