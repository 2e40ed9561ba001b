//! The application `local_cache`, which uses client-side caching for the keys `tracked:…`. All its
//! connections write. The first one also reads without a cache, and so shows the true values. Each
//! other one tracks keys in some mode, and reads only those that its cache lacks.

use super::{Draw, Turn, is_error, script, transaction};
use flotilla_redis::Value;
use flotilla_types::Duration;
use std::collections::BTreeSet;

const KEYS: u64 = 6;

/// How long a connection keeps its cache after the last write. A server that has recovered from a
/// fault must have sent its invalidations by then.
pub(super) const QUIET: Duration = Duration::secs(9);

#[derive(Clone, Debug, Default)]
pub(super) struct LocalCache {
    /// The options of CLIENT TRACKING, once the connection has sent them.
    options: Option<&'static str>,
    keys: BTreeSet<String>,
    /// The key that the last command of the latest pipeline reads.
    reading: Option<String>,
}

fn key(number: u64) -> String {
    format!("tracked:{number}")
}

/// Reads all keys in a transaction, which is linearizable even with stale reads.
pub(super) fn audit() -> Vec<String> {
    transaction((0..KEYS).map(|number| format!("GET {}", key(number))))
}

fn write(draw: &mut Draw, key: &str) -> Vec<String> {
    let set = format!("SET {key} {}", draw.value());
    match draw.rng.below(6) {
        0 => vec![format!("DEL {key}")],
        1 => vec![format!("{set} PX {}", draw.rng.between(20, 500))],
        2 => vec![script(&[set])],
        3 => transaction([set]),
        _ => vec![set],
    }
}

impl LocalCache {
    pub(super) fn turn(&mut self, draw: &mut Draw) -> Turn {
        let key = key(draw.rng.below(KEYS));
        if draw.index == 0 {
            let writes = draw.percent(50);
            return Turn::of(if writes { write(draw, &key) } else { audit() });
        }
        let Some(options) = self.options else {
            let options = draw.one_of(["", "NOLOOP", "OPTIN", "BCAST PREFIX tracked: NOLOOP"]);
            self.options = Some(options);
            return Turn::of([format!("CLIENT TRACKING ON {options}")]);
        };

        let mut lines = Vec::new();
        if draw.percent(15) {
            // With NOLOOP, no invalidation follows the connection's own write.
            if options.ends_with("NOLOOP") {
                self.keys.remove(&key);
            }
            lines = write(draw, &key);
        }
        if self.keys.contains(&key) {
            lines.push("PING".into());
            return Turn::of(lines);
        }

        let get = format!("GET {key}");
        if options == "OPTIN" {
            // This is what valkey-go and rueidis send.
            lines.push("CLIENT CACHING YES".into());
            lines.extend(transaction([format!("PTTL {key}"), get]));
        } else {
            lines.push(get);
        }
        self.reading = Some(key);
        Turn::of(lines)
    }

    /// Handles the last reply of a pipeline.
    pub(super) fn on_last_reply(&mut self, reply: &Value) {
        if let Some(key) = self.reading.take().filter(|_| !is_error(reply)) {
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
            _ => self.keys.clear(),
        }
    }
}
