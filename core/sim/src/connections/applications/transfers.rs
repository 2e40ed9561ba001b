//! A simulated application that moves amounts between the keys `account:…` under WATCH. There is an
//! account of each Redis type. An absent key counts as 0, and the total must stay 0. Other
//! transactions watch the keys `flag:…`, which are set, deleted and expire.

use super::{Draw, Memory, Turn, is_error, transaction};
use flotilla_redis::{Value, number};

/// The commands for one account. `{old}` and `{new}` stand for amounts.
struct Account {
    key: &'static str,
    read: &'static str,
    create: &'static str,
    change: &'static [&'static str],
    remove: &'static str,
}

#[rustfmt::skip]
const ACCOUNTS: [Account; 6] = [
    Account { key: "account:string", read: "GET {key}", create: "SET {key} {new}", change: &["SET {key} {new}"], remove: "DEL {key}" },
    Account { key: "account:hash", read: "HGET {key} n", create: "HSET {key} n {new}", change: &["HSET {key} n {new}"], remove: "HDEL {key} n" },
    Account { key: "account:list", read: "LINDEX {key} 0", create: "RPUSH {key} {new}", change: &["LSET {key} 0 {new}"], remove: "LPOP {key}" },
    Account { key: "account:set", read: "SMEMBERS {key}", create: "SADD {key} {new}", change: &["SADD {key} {new}", "SREM {key} {old}"], remove: "SREM {key} {old}" },
    Account { key: "account:sorted", read: "ZSCORE {key} n", create: "ZADD {key} {new} n", change: &["ZADD {key} {new} n"], remove: "ZREM {key} n" },
    Account { key: "account:stream", read: "XRANGE {key} - +", create: "XADD {key} * n {new}", change: &["XADD {key} MAXLEN 1 * n {new}"], remove: "DEL {key}" },
];

impl Account {
    fn read(&self) -> String {
        self.read.replace("{key}", self.key)
    }

    fn write(&self, old: i64, new: i64) -> Vec<String> {
        let lines = match (old, new) {
            (0, _) => &[self.create],
            (_, 0) => &[self.remove],
            _ => self.change,
        };
        let filled = lines.iter().map(|line| {
            let line = line.replace("{key}", self.key);
            line.replace("{old}", &old.to_string())
                .replace("{new}", &new.to_string())
        });
        filled.collect()
    }
}

/// Returns the balance in a reply, which is its last string.
fn amount(reply: &Value) -> i64 {
    match reply {
        Value::Array(items) => items.last().map_or(0, amount),
        Value::Bulk(digits) => number(digits).unwrap_or(0),
        _ => 0,
    }
}

pub(super) fn audit() -> Vec<String> {
    transaction(ACCOUNTS.iter().map(Account::read))
}

pub(super) fn turn(draw: &mut Draw, memory: Memory, replies: &[Value]) -> Turn {
    match (memory, replies) {
        (Memory::Nothing, _) => begin(draw),
        _ if replies[1..].iter().any(is_error) => Turn::of(["UNWATCH"]),
        // The first reply, that to WATCH, is ignored on purpose: if WATCH has failed, the server
        // must fail EXEC too.
        (Memory::Accounts(from, to), [_, of_from, of_to]) => {
            let from = &ACCOUNTS[from];
            let to = &ACCOUNTS[to];
            let moved = draw.one_of([1, 1, 2]);
            let from_balance = amount(of_from);
            let to_balance = amount(of_to);
            let writes = [
                from.write(from_balance, from_balance - moved),
                to.write(to_balance, to_balance + moved),
            ]
            .concat();
            Turn::of(transaction(
                [from.read(), to.read()].into_iter().chain(writes),
            ))
        }
        (Memory::Watched(flag), _) => Turn::of(transaction([format!("GET {flag}")])),
        _ => Turn::of(["UNWATCH"]),
    }
}

fn begin(draw: &mut Draw) -> Turn {
    let flag = format!("flag:{}", draw.rng.below(3));
    let set = format!("SET {flag} {}", draw.value());
    match draw.rng.below(12) {
        0..6 => {
            let count = ACCOUNTS.len() as u64;
            let from = draw.rng.below(count) as usize;
            let to = (from + draw.rng.between(1, count - 1) as usize) % ACCOUNTS.len();
            let [one, other] = [from, to].map(|index| &ACCOUNTS[index]);
            let watch = format!("WATCH {} {}", one.key, other.key);
            Turn::of([watch, one.read(), other.read()]).remembering(Memory::Accounts(from, to))
        }
        6 => Turn::of(audit()),
        7..9 => Turn {
            rest: Some(draw.millis(0, 300)),
            ..Turn::of([format!("WATCH {flag}"), format!("GET {flag}")])
                .remembering(Memory::Watched(flag))
        },
        9 => Turn::of([format!("{set} PX {}", draw.rng.between(20, 300))]),
        10 => Turn::of([set, format!("DEL {flag}")]),
        _ => Turn::of([set]),
    }
}
