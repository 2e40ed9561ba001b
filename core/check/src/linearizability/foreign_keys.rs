//! The keys that a command may have written whose meaning the search lacks, such as `LPUSH` or a
//! script. It judges nothing about these *foreign* keys for the rest of the run.

use super::call::Footprint;
use crate::string_commands::{OtherWrites, StringCommand};
use flotilla_sim::Operation;
use flotilla_types::SmallSet;
use std::sync::Arc;

/// The most keys that are tracked. Of a further key such as `job:7`, only the prefix `job:` is. If
/// it has none, or there are too many of those as well, every key counts as foreign.
const MAX_KEYS: usize = 256;

/// The set of those keys, or all keys if `is_all`. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct ForeignKeys {
    keys: Arc<SmallSet<String>>,
    prefixes: Arc<Vec<String>>,
    is_all: bool,
    writes: OtherWrites,
}

impl ForeignKeys {
    /// Adds the keys that an operation may write, unless the search knows its meaning.
    pub(super) fn add(&mut self, operation: &Operation) {
        match operation {
            _ if self.is_all => {}
            Operation::Batch { operations } => operations.iter().for_each(|part| self.add(part)),
            Operation::Redis {
                command, database, ..
            } if StringCommand::of_request(operation).is_none() => {
                let written = self.writes.of(command.words(), *database);
                self.is_all |= written.is_all;
                for key in written.keys {
                    self.add_key(&String::from_utf8_lossy(&key));
                }
            }
            _ => {}
        }
    }

    pub(super) fn add_all(&mut self) {
        self.is_all = true;
    }

    fn add_key(&mut self, key: &str) {
        if self.contains(key) {
            return;
        }

        if self.keys.len() < MAX_KEYS {
            Arc::make_mut(&mut self.keys).insert(key.into());
        } else if let Some(colon) = key.find(':')
            && self.prefixes.len() < MAX_KEYS
        {
            let prefix = &key[..=colon];
            let others = self.keys.iter().filter(|known| !known.starts_with(prefix));
            self.keys = Arc::new(others.cloned().collect());
            Arc::make_mut(&mut self.prefixes).push(prefix.into());
        } else {
            self.is_all = true;
        }
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        let has_prefix = |prefix: &String| key.starts_with(prefix);
        self.is_all || self.keys.contains(key) || self.prefixes.iter().any(has_prefix)
    }

    /// Returns the key as the search names it. `None` if it is foreign, or not UTF-8.
    pub(super) fn judged<'a>(&self, key: &'a [u8]) -> Option<&'a str> {
        str::from_utf8(key).ok().filter(|key| !self.contains(key))
    }

    /// Tells whether nothing is left to judge of an operation with this footprint.
    pub(super) fn cover(&self, footprint: &Footprint<'_>) -> bool {
        let mut keys = footprint.keys.iter();
        self.is_all || (footprint.prefixes.is_empty() && keys.all(|key| self.contains(key)))
    }
}

#[cfg(test)]
mod tests {
    use super::{ForeignKeys, MAX_KEYS, Operation};

    #[test]
    fn many_keys_with_one_prefix_leave_the_others_checked() {
        let mut foreign = ForeignKeys::default();
        for number in 0..2 * MAX_KEYS {
            foreign.add(&Operation::redis(format!("SADD job:{number} x")));
        }
        assert!(foreign.contains("job:7") && !foreign.contains("k1"));

        for number in 0..2 * MAX_KEYS {
            foreign.add(&Operation::redis(format!("SADD job{number} x")));
        }
        assert!(foreign.contains("k1"));
    }
}
