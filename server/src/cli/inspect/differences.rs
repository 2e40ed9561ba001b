//! Finds the keys in which the caches of conflicting histories differ.

use flotilla_cache::Cache;
use flotilla_types::{CalendarTime, Duration, LogTime};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;

/// How many keys a report names, and how many bytes of each.
const EXAMPLES: usize = 5;
const EXAMPLE_BYTES: usize = 60;

/// A key, with the number of its database.
type Key = (u8, Box<[u8]>);

/// The keys of a cache, each with a digest in place of its value.
pub(super) struct Contents {
    keys: BTreeMap<Key, Value>,
    /// The log time of the last entry.
    pub(super) time: LogTime,
    /// The calendar time at which log time was 0. `None` without a founding.
    epoch: Option<CalendarTime>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Value {
    digest: u64,
    expires: Option<LogTime>,
}

/// The keys of one history that differ from those of another one.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Differences {
    /// How many keys it has in all.
    pub(super) keys: u64,
    /// Those that another history lacks, or has with another value or expiry.
    differing_keys: u64,
    examples: Vec<String>,
}

impl Contents {
    pub(super) fn of(cache: &Cache) -> Contents {
        let keys = cache.iter().map(|(_, cached)| {
            let value = Value {
                digest: cached.value_digest(),
                expires: cached.expires,
            };
            ((cached.database(), cached.key().into()), value)
        });
        Contents {
            keys: keys.collect(),
            time: cache.time(),
            epoch: cache.calendar().map(|calendar| calendar.epoch),
        }
    }

    pub(super) fn calendar_time(&self, time: LogTime) -> Option<CalendarTime> {
        Some(self.epoch? + Duration(time.0))
    }

    /// Compares these keys with those of `all` histories. It leaves out the keys that have expired
    /// by the latest time of any, because only the later history has removed them.
    pub(super) fn differences(&self, all: &[Contents]) -> Differences {
        let latest = all.iter().map(|contents| contents.time).max();
        let is_live = |value: &Value| value.expires.is_none_or(|expires| Some(expires) > latest);

        let mut differences = Differences::default();
        for (key, value) in self.keys.iter().filter(|(_, value)| is_live(value)) {
            differences.keys += 1;
            if all.iter().any(|other| other.keys.get(key) != Some(value)) {
                differences.differing_keys += 1;
                if differences.examples.len() < EXAMPLES {
                    differences.examples.push(example(key));
                }
            }
        }
        differences
    }
}

fn example((database, key): &Key) -> String {
    let shown = String::from_utf8_lossy(&key[..key.len().min(EXAMPLE_BYTES)]);
    let cut = if key.len() > EXAMPLE_BYTES { "…" } else { "" };
    match database {
        0 => format!("{shown:?}{cut}"),
        _ => format!("{shown:?}{cut} (database {database})"),
    }
}

impl fmt::Display for Differences {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Keys that another history lacks or has with another value: {}",
            self.differing_keys
        )?;
        match &self.examples[..] {
            [] => f.write_str("."),
            examples => write!(f, ", such as {}.", examples.join(", ")),
        }
    }
}
