//! A key with its database, and the keys that operations name.

use crate::model::KeyName;
use bytes::Bytes;
use flotilla_cache::{Cache, CachedKey, Command, Operation};
use flotilla_redis::{join_line, keys_of, split_line};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub database: u8,
    pub bytes: Bytes,
}

impl KeyName {
    /// Names a key for the playground. The name is quoted and escaped if the key is not UTF-8 or
    /// begins with a quote, so that `Key::named` can restore the bytes.
    #[must_use]
    pub fn new(database: u8, key: &[u8]) -> KeyName {
        let name = match core::str::from_utf8(key) {
            Ok(name) if !name.starts_with('"') => name.into(),
            _ => join_line([key].into_iter()),
        };
        KeyName { database, name }
    }
}

impl Key {
    /// Returns the key with this name in database 0.
    pub fn plain(name: &str) -> Key {
        Key {
            database: 0,
            bytes: Bytes::copy_from_slice(name.as_bytes()),
        }
    }

    pub fn named(KeyName { database, name }: &KeyName) -> Key {
        let unquoted = if name.starts_with('"') {
            split_line(name.as_bytes()).and_then(|mut words| words.pop())
        } else {
            None
        };
        Key {
            database: *database,
            bytes: unquoted.unwrap_or_else(|| name.clone().into()),
        }
    }

    pub fn name(&self) -> KeyName {
        KeyName::new(self.database, &self.bytes)
    }

    pub fn get<'a>(&self, cache: &'a Cache) -> Option<&'a CachedKey> {
        cache.get_in(self.database, &self.bytes)
    }

    /// Returns the keys that an operation names. For a script, these are the keys that it declares.
    pub fn all_of(operation: &Operation) -> Vec<Key> {
        let in_database = |database| move |bytes| Key { database, bytes };
        match operation {
            Operation::Batch(all) | Operation::Series(all) => {
                all.iter().flat_map(Key::all_of).collect()
            }
            Operation::Redis(command) => keys_of(command)
                .cloned()
                .map(in_database(command.database))
                .collect(),
            Operation::Unchanged { database, key, .. } => vec![in_database(*database)(key.clone())],
            typed => typed.keys().into_iter().map(in_database(0)).collect(),
        }
    }

    /// Tells whether the operation names this key, or flushes its database.
    pub fn is_in(&self, operation: &Operation) -> bool {
        match operation {
            Operation::Batch(all) | Operation::Series(all) => {
                all.iter().any(|operation| self.is_in(operation))
            }
            Operation::Redis(command) if !command.words.contains(&self.bytes) => {
                let is_command = |name: &[u8]| {
                    command
                        .words
                        .first()
                        .is_some_and(|word| word.eq_ignore_ascii_case(name))
                };
                is_command(b"flushall")
                    || (is_command(b"flushdb") && command.database == self.database)
            }
            other => Key::all_of(other).contains(self),
        }
    }
}

/// Returns the requests that an entry carries.
pub fn requests(command: &Command) -> &[Operation] {
    let Command::Apply(apply) = command else {
        return &[];
    };
    match &apply.operation {
        Operation::Series(all) => all,
        one => core::slice::from_ref(one),
    }
}
