//! The limits of the cache, and the checks of requests against them.

mod table;

use super::command::{Answer, Configure, Operation, Parts, RedisCommand, TimeToLive};
use super::query::Query;
use super::refusal::Refusal;
use super::store::DATABASES;
use bytes::Bytes;
use core::ops::RangeInclusive;
use flotilla_types::{ConfigError, Settings};
pub use table::{
    AddedConfig, Config, HIGHEST_TTL_MAX, level_needed, level_of_table, setting_aliases,
};

/// The bytes allowed for options, in a command that has the longest key and the longest value.
const OPTION_BYTES: u64 = 64;

fn check_database(given: u8) -> Option<Refusal> {
    (given >= DATABASES).then_some(Refusal::NoDatabase { given })
}

/// The capacities that can be configured.
pub(super) const CAPACITIES: RangeInclusive<u64> = 1 << 10..=1 << 40;

impl Config {
    /// # Errors
    /// The first field that is out of its range.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_ranges()
    }

    /// Returns the answer to an operation that the limits forbid, whatever the cache contains. A
    /// batch has limits of its own, and each of its operations has the usual ones.
    #[must_use]
    pub fn rejection(&self, operation: &Operation) -> Option<Answer> {
        if let Some(refusal) = self.refusal(operation) {
            return Some(Answer::Refused(refusal));
        }
        // Only a batch, which is atomic, fails as a whole for one operation. The operations of a
        // series are independent, and each is checked when it runs.
        let Operation::Batch(operations) = operation else {
            return None;
        };
        let mut refusals = operations
            .iter()
            .map(|operation| self.refusal(operation))
            .zip(0..);
        refusals.find_map(|(refusal, at)| {
            let answer = Box::new(Answer::Refused(refusal?));
            Some(Answer::BatchNotDone { at, answer })
        })
    }

    /// Returns the limit that an operation exceeds; for a batch, only the limits of the whole.
    fn refusal(&self, operation: &Operation) -> Option<Refusal> {
        if let Some(operations) = operation.inner() {
            let nested = |inner: &Operation| match (operation, inner) {
                (_, Operation::Series(_) | Operation::Configure(_) | Operation::RaiseLevel(_)) => {
                    true
                }
                (Operation::Batch(_), _) => inner.inner().is_some(),
                _ => false,
            };
            return self.check_batch(operations, nested);
        }
        match operation {
            Operation::Read(query) => return self.query_refusal(query),
            Operation::Redis(command) => return self.command_refusal(command),
            Operation::Unchanged { database, .. } => return check_database(*database),
            Operation::Subscriptions(change) => {
                let mut names = change.names().iter();
                return self
                    .check_count(operation.count())
                    .or_else(|| names.find_map(|name| self.check_key_length(name)))
                    .or_else(|| self.check_batch(core::slice::from_ref(operation), |_| false));
            }
            _ => {}
        }
        let Parts { key, value, ttl } = operation.parts()?;
        self.check_key(key)
            .or_else(|| self.check_value(value?))
            .or_else(|| self.check_ttl(ttl))
    }

    /// Returns the limit that a read exceeds.
    #[must_use]
    pub fn query_refusal(&self, query: &Query) -> Option<Refusal> {
        match query {
            Query::Get { key } | Query::Expiry { key } => self.check_key(key),
            Query::GetMany { keys } | Query::Describe { keys } => self
                .check_count(keys.len())
                .or_else(|| keys.iter().find_map(|key| self.check_key(key))),
            Query::List {
                prefix,
                after,
                limit,
            } => self
                .check_page(*limit)
                .or_else(|| self.check_key_length(prefix))
                .or_else(|| self.check_key_length(after.as_ref()?)),
            Query::Scan { limit, .. } => self.check_page(*limit),
            Query::Count | Query::Settings | Query::Copies(_) => None,
            Query::Redis(commands) => self.check_count(commands.len()).or_else(|| {
                commands
                    .iter()
                    .find_map(|command| self.command_refusal(command))
            }),
            Query::Watch { database, keys } => {
                self.check_count(keys.len()).or(check_database(*database))
            }
        }
    }

    /// Returns the limit that a Redis command exceeds.
    fn command_refusal(&self, command: &RedisCommand) -> Option<Refusal> {
        let one_key = self.key_bytes + self.value_bytes + OPTION_BYTES;
        let given = command.size() as u64;
        let limit = self.batch_bytes.max(one_key);
        if given > self.value_bytes
            && let Some(refusal) = self.check_words(&command.words)
        {
            return Some(refusal);
        }
        match command.words.len() {
            0 => Some(Refusal::NothingToDo),
            _ if given > limit => Some(Refusal::BatchTooLarge { given, limit }),
            _ => check_database(command.database),
        }
    }

    /// Checks the length of a Redis command's words. Which of them are keys is not known until it
    /// runs, so each gets the larger of the limits for keys and values.
    pub(super) fn check_words(&self, words: &[Bytes]) -> Option<Refusal> {
        let longest = self.key_bytes.max(self.value_bytes);
        self.check_value(words.iter().find(|word| word.len() as u64 > longest)?)
    }

    fn check_page(&self, limit: u32) -> Option<Refusal> {
        let given = u64::from(limit);
        let limit = self.page_keys;
        let accepted = (1..=limit).contains(&given);
        (!accepted).then_some(Refusal::PageSize { given, limit })
    }

    /// Returns the limit that a change of the configuration exceeds.
    #[must_use]
    pub fn configure_refusal(change: &Configure) -> Option<Refusal> {
        let given = change
            .capacity
            .filter(|capacity| !CAPACITIES.contains(capacity))?;
        let (min, max) = CAPACITIES.into_inner();
        Some(Refusal::CapacityOutOfRange { given, min, max })
    }

    fn check_key(&self, key: &Bytes) -> Option<Refusal> {
        if key.is_empty() {
            Some(Refusal::KeyEmpty)
        } else {
            self.check_key_length(key)
        }
    }

    pub(super) fn check_key_length(&self, key: &[u8]) -> Option<Refusal> {
        let given = key.len() as u64;
        let limit = self.key_bytes;
        (given > limit).then_some(Refusal::KeyTooLong { given, limit })
    }

    fn check_value(&self, value: &Bytes) -> Option<Refusal> {
        let given = value.len() as u64;
        let limit = self.value_bytes;
        (given > limit).then_some(Refusal::ValueTooLong { given, limit })
    }

    fn check_ttl(&self, ttl: Option<TimeToLive>) -> Option<Refusal> {
        let given = ttl?.0;
        let limit = self.ttl_max.as_micros();
        match given {
            0 => Some(Refusal::TimeToLiveZero),
            _ if given > limit => Some(Refusal::TimeToLiveTooLong { given, limit }),
            _ => None,
        }
    }

    fn check_count(&self, count: usize) -> Option<Refusal> {
        let given = count as u64;
        let limit = self.batch_operations;
        match given {
            0 => Some(Refusal::NothingToDo),
            _ if given > limit => Some(Refusal::TooMany { given, limit }),
            _ => None,
        }
    }

    /// Checks the size of a batch or series. `nested` says which operations it must not contain.
    fn check_batch(
        &self,
        operations: &[Operation],
        nested: impl Fn(&Operation) -> bool,
    ) -> Option<Refusal> {
        if let Some(refusal) = self.check_count(operations.len()) {
            return Some(refusal);
        }
        if operations.iter().any(nested) {
            return Some(Refusal::BatchInBatch);
        }
        let given = operations.iter().map(Operation::size).sum();
        let limit = self.batch_bytes;
        (given > limit).then_some(Refusal::BatchTooLarge { given, limit })
    }
}
