//! The keys of database 0 that Redis commands may have changed.
//!
//! The linearizability check doesn't know what a command does. So it can't judge the answers to
//! other requests on these keys.

use crate::linearizability::call::Footprint;
use flotilla_redis::{Run, find, split_line};
use flotilla_sim::Operation;
use std::sync::Arc;

/// The most keys that are tracked. With more, every key counts as changed.
const MAX_KEYS: usize = 256;

/// The set of those keys, or all keys if `is_all`. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct CommandKeys {
    keys: Arc<Vec<String>>,
    is_all: bool,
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
        if matches!(row.name, "eval" | "evalsha") {
            return self.add_script(&String::from_utf8_lossy(&words[1]), database);
        }

        // Find out whether the command can change database 0.
        let affects_database_0 = match row.name {
            "flushall" => true,
            "swapdb" => words[1..].iter().any(|word| word == "0"),
            "copy" | "move" => database == 0 || words[2..].iter().any(|word| word == "0"),
            _ => database == 0,
        };
        if !affects_database_0 || !matches!(row.run, Run::Write(_)) {
            return;
        }
        let written_keys = row.keys(&words);
        // A write without keys, such as FLUSHDB, may change any key.
        self.is_all |= written_keys.len() == 0 || self.keys.len() + written_keys.len() > MAX_KEYS;
        if self.is_all {
            return;
        }
        for key in written_keys {
            let key = String::from_utf8_lossy(key).into_owned();
            if !self.keys.contains(&key) {
                Arc::make_mut(&mut self.keys).push(key);
            }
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
        if self.keys.is_empty() {
            return self.is_all;
        }
        let footprint = Footprint::of(operation);
        self.is_all || self.keys.iter().any(|key| footprint.names(key))
    }
}

#[cfg(test)]
mod tests {
    use super::CommandKeys;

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
