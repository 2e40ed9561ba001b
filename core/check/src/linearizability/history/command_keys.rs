//! The keys of database 0 that Redis commands may have changed.
//!
//! The linearizability check doesn't know what a command does. So it can't judge the answers to
//! other requests on these keys.

use crate::linearizability::call::Footprint;
use flotilla_redis::{Family, Run, find, split_line};
use flotilla_sim::Operation;
use flotilla_types::Map;
use sha1_smol::Sha1;
use std::sync::Arc;

/// The most keys that are tracked. Of a further key such as `job:7`, only the prefix `job:` is. If
/// it has none, or there are too many of those as well, every key counts as changed.
const MAX_KEYS: usize = 256;

/// The set of those keys, or all keys if `is_all`. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct CommandKeys {
    keys: Arc<Vec<String>>,
    prefixes: Arc<Vec<String>>,
    is_all: bool,
    /// The scripts that were loaded, by their SHA-1.
    scripts: Map<String, String>,
}

impl CommandKeys {
    pub(super) fn add(&mut self, operation: &Operation) {
        match operation {
            _ if self.is_all => {}
            Operation::Batch { operations } => operations.iter().for_each(|part| self.add(part)),
            Operation::Redis {
                command, database, ..
            } => self.add_command(command, *database),
            _ => {}
        }
    }

    fn add_command(&mut self, line: &str, database: u32) {
        let words = split_line(line.as_bytes()).unwrap_or_default();
        let Some(row) = words.first().and_then(|_| find(&words).ok()) else {
            return;
        };
        let word = |index: usize| String::from_utf8_lossy(&words[index]).into_owned();
        match row.name {
            "eval" => return self.add_script(&word(1), database),
            "evalsha" => {
                let source = self.scripts.get(&word(1)).cloned();
                return self.add_script(&source.unwrap_or_default(), database);
            }
            "script" if words.len() == 3 && self.scripts.len() < MAX_KEYS => {
                let digest = Sha1::from(&words[2]).digest().to_string();
                self.scripts.insert(digest, word(2));
            }
            _ => {}
        }

        // Find out whether the command can change database 0.
        let affects_database_0 = match row.name {
            "flushall" => true,
            "swapdb" => words[1..].iter().any(|word| word == "0"),
            "copy" | "move" => database == 0 || words[2..].iter().any(|word| word == "0"),
            _ => database == 0,
        };
        if !affects_database_0 || !matches!(row.run, Run::Write(_)) || row.family == Family::PubSub
        {
            return;
        }
        let written_keys = row.keys(&words);
        // A write without keys, such as FLUSHDB, may change any key.
        self.is_all |= written_keys.len() == 0;
        for key in written_keys {
            self.add_key(&String::from_utf8_lossy(key));
        }
    }

    fn add_key(&mut self, key: &str) {
        let has_prefix = |prefix: &String| key.starts_with(prefix);
        if self.is_all
            || self.prefixes.iter().any(has_prefix)
            || self.keys.iter().any(|known| known == key)
        {
            return;
        }

        if self.keys.len() < MAX_KEYS {
            Arc::make_mut(&mut self.keys).push(key.into());
        } else if let Some(colon) = key.find(':')
            && self.prefixes.len() < MAX_KEYS
        {
            let prefix = &key[..=colon];
            Arc::make_mut(&mut self.keys).retain(|known| !known.starts_with(prefix));
            Arc::make_mut(&mut self.prefixes).push(prefix.into());
        } else {
            self.is_all = true;
        }
    }

    /// Adds the keys of a simulated script, which lists its calls. Any other script can write keys
    /// that it doesn't name, in any database.
    fn add_script(&mut self, source: &str, database: u32) {
        // Quotes mean nothing in that list, unlike in a command line.
        let is_plain = !source.contains(['"', '\'']) && !source.to_lowercase().contains("select");
        match source.strip_prefix("calls:") {
            Some(calls) if is_plain => calls
                .split(';')
                .for_each(|call| self.add_command(call, database)),
            _ => self.is_all = true,
        }
    }

    /// Tells whether `operation` uses one of these keys.
    pub(super) fn meet(&self, operation: &Operation) -> bool {
        if self.is_all || (self.keys.is_empty() && self.prefixes.is_empty()) {
            return self.is_all;
        }

        let footprint = Footprint::of(operation);
        let prefixes = Footprint {
            prefixes: self.prefixes.iter().map(String::as_str).collect(),
            ..Footprint::default()
        };
        footprint.meets(&prefixes) || self.keys.iter().any(|key| footprint.names(key))
    }
}

#[cfg(test)]
mod tests {
    use super::{CommandKeys, MAX_KEYS, Operation};

    #[test]
    fn many_keys_with_one_prefix_leave_the_others_checked() {
        let mut all = CommandKeys::default();
        let meets = |all: &CommandKeys, key: &str| all.meet(&Operation::Delete { key: key.into() });
        for number in 0..2 * MAX_KEYS {
            all.add_command(&format!("SET job:{number} x"), 0);
        }
        assert_eq!([meets(&all, "job:7"), meets(&all, "k1")], [true, false]);

        for number in 0..2 * MAX_KEYS {
            all.add_command(&format!("SET job{number} x"), 0);
        }
        assert!(meets(&all, "k1"));
    }

    #[test]
    fn neither_a_message_nor_a_loaded_script_changes_every_key() {
        let mut all = CommandKeys::default();
        let evalsha = "EVALSHA 9adf6a5e0f6915dbe37dc69cf2d0bc3446e3b7d0 0";
        for line in ["PUBLISH news x", "SCRIPT LOAD 'calls: PING'", evalsha] {
            all.add_command(line, 0);
        }
        assert!(!all.is_all);

        all.add_command(&evalsha.replace('9', "8"), 0);
        assert!(all.is_all);
    }

    #[test]
    fn a_script_changes_every_key_unless_its_calls_tell_otherwise() {
        let changed = |script: &str| {
            let mut all = CommandKeys::default();
            all.add_command(&format!("EVAL '{script}' 0"), 0);
            (!all.is_all).then(|| all.keys.concat())
        };
        assert_eq!(changed("calls: LOOP 5; INCR a; GET b"), Some("a".into()));
        for script in ["return 1", "calls: FLUSHDB; INCR a", "calls: SELECT 1"] {
            assert_eq!(changed(script), None, "{script}");
        }
    }
}
