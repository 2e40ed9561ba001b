//! The application `local_cache`, which uses client-side caching for the keys `tracked:…`. All its
//! connections write. The first one also reads without a cache, and so shows the true values. Each
//! other one tracks keys in some mode, and reads those that its cache lacks or that it has just
//! written, in pipelines, transactions and scripts. Some scripts don't declare the key.

use super::{Draw, Turn, is_error, script, transaction};
use flotilla_redis::Value;
use flotilla_types::Duration;
use std::collections::{BTreeSet, VecDeque};

const KEYS: u64 = 6;

/// How long a connection keeps its cache after the last write. A server that has recovered from a
/// fault must have sent its invalidations by then.
pub(super) const QUIET: Duration = Duration::secs(9);

#[derive(Clone, Debug, Default)]
pub(super) struct LocalCache {
    /// The options of CLIENT TRACKING, once the connection has sent them.
    options: Option<&'static str>,
    keys: BTreeSet<String>,
    /// For each command without a reply, the key that its reply lets the connection cache.
    reading: VecDeque<Option<String>>,
    /// Whether it ignores invalidations without keys, as some client libraries do.
    needs_names: bool,
}

fn key(number: u64) -> String {
    format!("tracked:{number}")
}

/// Reads all keys in a transaction, which is linearizable even with stale reads.
pub(super) fn audit() -> Vec<String> {
    transaction((0..KEYS).map(|number| format!("GET {}", key(number))))
}

/// Builds a script that declares the key of its calls.
fn script_on(key: &str, calls: &[String]) -> String {
    format!("EVAL 'calls: {}' 1 {key}", calls.join("; "))
}

fn write(draw: &mut Draw, key: &str) -> Vec<String> {
    let set = format!("SET {key} {}", draw.value());
    match draw.rng.below(6) {
        0 => vec![format!("DEL {key}")],
        1 => vec![format!("{set} PX {}", draw.rng.between(20, 500))],
        2 => vec![script_on(key, &[set])],
        3 => transaction([set]),
        _ => vec![set],
    }
}

/// Runs a script that changes more keys than a server lists for one entry, but no tracked one. It
/// moves a long key back and forth between two databases of its own. A second key moves along,
/// because consecutive changes of one key are listed once.
fn change_many_other_keys() -> Turn {
    let long = "x".repeat(16_000);
    let mut calls = vec![format!("MSET {long} x short x")];
    calls.extend(vec!["SWAPDB 14 15".into(); 530]);
    calls.push(format!("DEL {long} short"));
    // After a SELECT inside a script, the check of linearizability would give up on all keys.
    Turn::of(["SELECT 14".into(), script(&calls), "SELECT 0".into()])
}

impl LocalCache {
    pub(super) fn turn(&mut self, draw: &mut Draw) -> Turn {
        let key = key(draw.rng.below(KEYS));
        if draw.index == 0 {
            // That invalidates all tracked keys, which would hide other faults if all runs did it.
            if draw.seed.is_multiple_of(3) && draw.percent(3) {
                return change_many_other_keys();
            }
            let writes = draw.percent(50);
            return Turn::of(if writes { write(draw, &key) } else { audit() });
        }
        let Some(options) = self.options else {
            return self.enable_tracking(draw);
        };

        let mut lines = Vec::new();
        self.add_step(&mut lines, key, options, draw);
        while lines.len() < 12 && draw.percent(40) {
            let key = self::key(draw.rng.below(KEYS));
            self.add_step(&mut lines, key, options, draw);
        }
        Turn::of(lines)
    }

    fn enable_tracking(&mut self, draw: &mut Draw) -> Turn {
        let mut options = draw.one_of(["", "NOLOOP", "OPTIN", "BCAST PREFIX tracked: NOLOOP"]);
        if draw.percent(50) {
            if options.starts_with("BCAST") {
                options = "BCAST PREFIX tracked:";
            } else {
                self.needs_names = true;
            }
        }
        self.options = Some(options);
        self.reading.push_back(None);
        Turn::of([format!("CLIENT TRACKING ON {options}")])
    }

    /// Adds the commands for one use of a key to a pipeline.
    fn add_step(&mut self, lines: &mut Vec<String>, key: String, options: &str, draw: &mut Draw) {
        let get = format!("GET {key}");
        let mut read = match options {
            // This is what valkey-go and rueidis send.
            "OPTIN" => transaction([format!("PTTL {key}"), get.clone()]),
            _ if draw.percent(30) => {
                let name = draw.one_of(["EVAL", "EVAL_RO"]);
                vec![format!("{name} 'calls: {get}' 0")]
            }
            _ => vec![get.clone()],
        };

        let mut is_read = !self.keys.contains(&key);
        let mut is_kept = true;
        if draw.percent(15) {
            // With NOLOOP, no invalidation follows the connection's own write.
            if options.ends_with("NOLOOP") {
                self.keys.remove(&key);
            }
            is_read = true;

            if draw.percent(40) {
                // Write and read at once, in either order.
                let mut calls = [format!("SET {key} {}", draw.value()), get];
                if draw.percent(50) {
                    calls.reverse();
                    is_kept = false;
                }
                let is_script = draw.percent(50);
                read = if is_script {
                    vec![script_on(&key, &calls)]
                } else {
                    transaction(calls)
                };
            } else {
                lines.extend(write(draw, &key));
            }
        }

        if !is_read {
            lines.push("PING".into());
        } else {
            lines.extend((options == "OPTIN").then(|| "CLIENT CACHING YES".into()));
            lines.extend(read);
        }
        self.reading.resize(lines.len() - 1, None);
        self.reading.push_back((is_read && is_kept).then_some(key));
    }

    pub(super) fn on_reply(&mut self, reply: &Value) {
        if let Some(key) = self
            .reading
            .pop_front()
            .flatten()
            .filter(|_| !is_error(reply))
        {
            self.keys.insert(key);
        }
    }

    pub(super) fn on_message(&mut self, mut message: &[u8]) {
        if self.keys.is_empty() {
            return;
        }
        let Some(Value::Array(parts)) = Value::decode(&mut message) else {
            return;
        };
        match parts.last() {
            Some(Value::Array(keys)) => {
                (self.keys).retain(|key| !keys.contains(&Value::text(key.clone())));
            }
            _ if self.needs_names => {}
            _ => self.keys.clear(),
        }
    }
}
