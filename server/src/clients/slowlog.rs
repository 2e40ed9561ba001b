//! SLOWLOG: the latest commands whose clients waited long. Unlike in Redis, that includes the wait for the cluster.

use super::registry::lock;
use crate::host::timed::calendar;
use bytes::Bytes;
use flotilla_redis::{Error, Outcome, Value, integer};
use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
use std::time::Duration;

/// With the defaults of Redis. The first is in microseconds, and a negative one logs nothing.
const SETTINGS: [(&str, i64); 2] = [
    ("slowlog-log-slower-than", 10_000),
    ("slowlog-max-len", 128),
];

/// Whatever `slowlog-max-len` says.
const MAX_ENTRIES: i64 = 10_000;
const MAX_WORDS: usize = 32;
const MAX_WORD_BYTES: usize = 128;

#[derive(Debug)]
pub struct Slowlog {
    settings: [AtomicI64; 2],
    count: AtomicI64,
    /// The newest first.
    entries: Mutex<VecDeque<Value>>,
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
        SETTINGS
            .iter()
            .zip(&self.settings)
            .map(|((name, _), value)| (*name, value.load(Relaxed).to_string()))
    }

    pub fn is_slow(&self, took: Duration) -> bool {
        (0..=took.as_micros() as i64).contains(&self.settings[0].load(Relaxed))
    }

    /// `client` is its address and its name.
    pub fn add(&self, words: &[Bytes], took: Duration, client: [String; 2]) {
        let shown = if words.len() > MAX_WORDS {
            MAX_WORDS - 1
        } else {
            words.len()
        };
        let more = (shown < words.len())
            .then(|| Value::text(format!("... ({} more arguments)", words.len() - shown)));
        let words = words[..shown].iter().map(|word| {
            Value::Bulk(match word.split_at_checked(MAX_WORD_BYTES) {
                Some((start, rest @ [_, ..])) => {
                    [start, format!("... ({} more bytes)", rest.len()).as_bytes()]
                        .concat()
                        .into()
                }
                _ => Bytes::copy_from_slice(word),
            })
        });
        let numbers = [
            self.count.fetch_add(1, Relaxed),
            (calendar().0 / 1_000_000) as i64,
            took.as_micros() as i64,
        ];
        let entry = numbers
            .map(Value::from)
            .into_iter()
            .chain([words.chain(more).collect()])
            .chain(client.map(Value::text));
        let mut entries = lock(&self.entries);
        entries.push_front(entry.collect());
        entries.truncate(self.settings[1].load(Relaxed).clamp(0, MAX_ENTRIES) as usize);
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
        Ok(entries.iter().take(count).cloned().collect())
    }
}
