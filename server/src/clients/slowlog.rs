//! SLOWLOG: the latest commands whose clients waited long. Unlike in Redis, that includes the wait
//! for the cluster.

use crate::system::clock::calendar;
use crate::system::lock;
use bytes::Bytes;
use flotilla_redis::{Error, Outcome, Value, integer};
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
use std::time::Duration;

/// The settings, with the defaults of Redis. The first is in microseconds, and a negative one logs
/// nothing.
const SETTINGS: [(&str, i64); 2] = [
    ("slowlog-log-slower-than", 10_000),
    ("slowlog-max-len", 128),
];

/// Indexes into `SETTINGS`.
const THRESHOLD: usize = 0;
const MAX_LEN: usize = 1;

/// The most entries that are kept, whatever `slowlog-max-len` says.
const MAX_ENTRIES: i64 = 10_000;
const MAX_WORDS: usize = 32;
const MAX_WORD_BYTES: usize = 128;

#[derive(Debug)]
pub struct Slowlog {
    /// The values of `SETTINGS`.
    settings: [AtomicI64; 2],
    count: AtomicI64,
    /// The entries, newest first.
    entries: Mutex<VecDeque<SlowCommand>>,
}

#[derive(Debug)]
struct SlowCommand {
    id: i64,
    seconds: i64,
    took: Duration,
    address: SocketAddr,
    /// The beginnings of the words, and then the client's name.
    text: Vec<u8>,
    /// The length of each word before it was shortened.
    lengths: Vec<usize>,
    /// How many more words the command had.
    left_out: usize,
}

impl SlowCommand {
    fn reply(&self) -> Value {
        let mut rest = &self.text[..];
        let mut words = Vec::new();
        for &length in &self.lengths {
            let (start, later) = rest.split_at(length.min(MAX_WORD_BYTES));
            let mut word = start.to_vec();
            if length > start.len() {
                word.extend(format!("... ({} more bytes)", length - start.len()).bytes());
            }
            words.push(Value::Bulk(word.into()));
            rest = later;
        }

        if self.left_out > 0 {
            words.push(Value::text(format!(
                "... ({} more arguments)",
                self.left_out
            )));
        }

        Value::Array(vec![
            self.id.into(),
            self.seconds.into(),
            (self.took.as_micros() as i64).into(),
            Value::Array(words),
            Value::text(self.address.to_string()),
            Value::Bulk(Bytes::copy_from_slice(rest)),
        ])
    }
}

impl Slowlog {
    pub fn new() -> Slowlog {
        Slowlog {
            settings: SETTINGS.map(|(_, default)| default.into()),
            count: 0.into(),
            entries: Mutex::default(),
        }
    }

    fn setting(&self, name: &[u8]) -> Option<&AtomicI64> {
        let at = SETTINGS
            .iter()
            .position(|(known, _)| name.eq_ignore_ascii_case(known.as_bytes()));
        at.map(|at| &self.settings[at])
    }

    pub fn has_setting(&self, name: &[u8]) -> bool {
        self.setting(name).is_some()
    }

    pub fn set(&self, name: &[u8], value: i64) {
        if let Some(setting) = self.setting(name) {
            setting.store(value, Relaxed);
        }
    }

    pub fn settings(&self) -> impl Iterator<Item = (&'static str, String)> {
        let in_force = [self.settings[THRESHOLD].load(Relaxed), self.max_len()];
        let names = SETTINGS.iter().map(|(name, _)| *name);
        names.zip(in_force.map(|value| value.to_string()))
    }

    fn max_len(&self) -> i64 {
        self.settings[MAX_LEN].load(Relaxed).clamp(0, MAX_ENTRIES)
    }

    pub fn is_slow(&self, took: Duration) -> bool {
        (0..=took.as_micros() as i64).contains(&self.settings[THRESHOLD].load(Relaxed))
    }

    /// Logs a slow command. Under load every command is slow, so a full log reuses the buffers of
    /// its oldest entry to save allocations.
    pub fn add(&self, words: &[Bytes], took: Duration, address: SocketAddr, name: &str) {
        let max_len = self.max_len() as usize;
        let mut entries = lock(&self.entries);
        let oldest = if entries.len() >= max_len {
            entries.pop_back()
        } else {
            None
        };
        let (mut text, mut lengths) = oldest
            .map(|old| (old.text, old.lengths))
            .unwrap_or_default();
        text.clear();
        lengths.clear();

        // The last place is kept for the count of omitted arguments.
        let shown = if words.len() > MAX_WORDS {
            MAX_WORDS - 1
        } else {
            words.len()
        };
        for word in &words[..shown] {
            text.extend_from_slice(&word[..word.len().min(MAX_WORD_BYTES)]);
            lengths.push(word.len());
        }
        text.extend_from_slice(name.as_bytes());

        entries.push_front(SlowCommand {
            id: self.count.fetch_add(1, Relaxed),
            seconds: (calendar().0 / 1_000_000) as i64,
            took,
            address,
            text,
            lengths,
            left_out: words.len() - shown,
        });
        entries.truncate(max_len);
    }

    pub fn command(&self, args: &[Bytes]) -> Outcome {
        let mut entries = lock(&self.entries);
        let count = match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"LEN", []) => return Ok(entries.len().into()),
            (b"RESET", []) => {
                entries.clear();
                return Ok(Value::OK);
            }
            (b"GET", []) => 10,
            (b"GET", [count]) => usize::try_from(integer(count)?).unwrap_or(usize::MAX),
            _ => return Err(Error::subcommand("slowlog", &args[0])),
        };
        Ok(entries.iter().take(count).map(SlowCommand::reply).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_shows_nothing_of_the_one_that_it_replaces() {
        let log = Slowlog::new();
        log.set(b"slowlog-max-len", 1);
        let address = "127.0.0.1:9".parse().expect("an address");
        let newest = |words: &[Bytes], name| {
            log.add(words, Duration::from_micros(7), address, name);
            assert_eq!(log.command(&["LEN".into()]), Ok(Value::Integer(1)));
            let reply = lock(&log.entries)[0]
                .reply()
                .encoded(flotilla_redis::Version::Resp2);
            String::from_utf8_lossy(&reply).replace("\r\n", " ")
        };

        let many = newest(&vec![Bytes::from("x".repeat(130)); 40], "first");
        assert_eq!(many.matches("x... (2 more bytes)").count(), 31);
        assert!(many.contains("... (9 more arguments)"), "{many}");

        let few = newest(&["GET".into(), "k".into()], "second");
        assert!(
            few.ends_with(" :7 *2 $3 GET $1 k $11 127.0.0.1:9 $6 second "),
            "{few}"
        );
    }
}
