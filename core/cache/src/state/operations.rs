//! Executes operations: alone, in a *batch*, which is atomic, or in a *series*, whose operations
//! only share a log entry.

use super::capacity::{Size, WhenFull};
use super::keys::NewValue;
use super::keyspace::{Compiled, Interpreter, Lookups, STEP_WORK};
use super::{Output, State};
use crate::notification::KeyEvent;
use crate::store::{CachedKey, Patch};
use crate::{Answer, Condition, Config, Expiry, OldRule, Operation, Refusal, SessionId};
use bytes::Bytes;
use flotilla_types::{Index, InjectedBug, LogTime, Mutants};

/// The answer to an operation. `Err` means that it failed, and so fails its batch as a whole.
pub(super) type Executed = Result<Answer, Answer>;

const TOO_FAR_ABOVE: &str =
    "-OOM it would take the cache too far above its limits (maxmemory, cache.capacity_bytes)\r\n";

/// What the operations of one entry share.
pub(super) struct Applying<'a> {
    pub(super) index: Index,
    pub(super) config: &'a Config,
    pub(super) session: SessionId,
    pub(super) interpreter: Option<Interpreter<'a>>,
    pub(super) mutants: Mutants,
    /// See [`Applier::bug`](super::Applier::bug).
    pub(super) bug: Option<InjectedBug>,
    /// The work of the entry's Redis commands so far.
    pub(super) work: u64,
    /// The value of `work` at which the present command or transaction is stopped.
    pub(super) work_limit: u64,
    /// What the present transaction's writes do when the cache is full.
    pub(super) when_full: WhenFull,
    pub(super) compiled: Compiled,
    pub(super) lookups: Lookups,
}

impl State {
    /// Executes an operation that [`Config::rejection`] accepts.
    pub(super) fn execute(
        &mut self,
        applying: &mut Applying<'_>,
        operation: &Operation,
        out: &mut Output,
    ) -> Executed {
        let index = applying.index;
        let config = applying.config;
        match operation {
            Operation::Put { key, value, ttl } => {
                let expires = self.expiry(*ttl);
                let (target, _) = self.find_for_write(0, key);
                self.write(target, value, index.0, expires, out)?;
                self.notify_put(key, expires, out);
                Ok(Answer::Written { version: index.0 })
            }
            Operation::Delete { key } => {
                let existed = self.delete(0, key, out);
                if existed {
                    self.notify(KeyEvent::DEL, 0, key, out);
                }
                Ok(Answer::Deleted { existed })
            }
            Operation::Redis(command) => self.interpret(applying, command, out),
            Operation::Subscriptions(change) => self.change_subscriptions(applying, change, out),
            Operation::Unchanged {
                database,
                key,
                seen,
            } => {
                if self.is_unchanged(*database, key, *seen) {
                    Ok(Answer::AsExpected)
                } else if applying.mutants.is_on(InjectedBug::WatchIsBlind) {
                    applying.bug = Some(InjectedBug::WatchIsBlind);
                    Ok(Answer::AsExpected)
                } else {
                    Err(Answer::NotSwapped { current: None })
                }
            }
            Operation::Read(query) => {
                let found = self.find(query, self.time, config)?;
                self.record_uses(query);
                Ok(Answer::Found(found))
            }
            Operation::Touch { key, ttl } => Ok(self.touch(key, self.expiry(*ttl), out)),
            Operation::ExpireAt { key, at } => {
                let expires = self.expiry_at(*at, config)?;
                Ok(self.touch(key, Some(expires), out))
            }
            Operation::RaiseLevel(_) => Ok(Answer::Configured),
            Operation::Configure(_) => Err(Answer::Refused(Refusal::BatchInBatch)),
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => {
                let (target, existing) = self.find_for_write(0, key);
                let current = existing.map(|cached| cached.version);
                if current != *expected {
                    return Err(Answer::NotSwapped { current });
                }

                let expires = self.expiry(*ttl);
                self.write(target, value, index.0, expires, out)?;
                self.notify_put(key, expires, out);
                Ok(Answer::Written { version: index.0 })
            }
            Operation::Increment { key, by } => self.increment(index, key, *by, out),
            Operation::Batch(operations) => self.batch(applying, operations, out),
            Operation::Append { key, value } => self.append(index, config, key, value, out),
            Operation::PutWhen {
                key,
                value,
                when,
                expiry,
            } => {
                let (target, existing) = self.find_for_write(0, key);
                let current = existing.map(|cached| cached.version);
                let holds = match when {
                    Condition::Always => true,
                    Condition::IfAbsent => current.is_none(),
                    Condition::IfPresent => current.is_some(),
                };
                if !holds {
                    return Ok(Answer::NotSwapped { current });
                }

                let expires = match expiry {
                    Expiry::Kept => existing.and_then(|cached| cached.expires),
                    Expiry::Never => None,
                    Expiry::After(ttl) => self.expiry(Some(*ttl)),
                    Expiry::At(at) => Some(self.expiry_at(*at, config)?),
                };

                self.write(target, value, index.0, expires, out)?;
                let new_expiry = if *expiry == Expiry::Kept {
                    None
                } else {
                    expires
                };
                self.notify_put(key, new_expiry, out);
                Ok(Answer::Written { version: index.0 })
            }
            Operation::Expect { key, version } => {
                let current = self.live(key).map(|(_, cached)| cached.version);
                if current == *version {
                    Ok(Answer::AsExpected)
                } else {
                    Err(Answer::NotSwapped { current })
                }
            }
            Operation::Series(operations) => Ok(self.series(applying, operations, out)),
        }
    }

    /// Emits the events of SET for a typed write.
    fn notify_put(&self, key: &[u8], new_expiry: Option<LogTime>, out: &mut Output) {
        self.notify(KeyEvent::SET, 0, key, out);
        if new_expiry.is_some() {
            self.notify(KeyEvent::EXPIRE, 0, key, out);
        }
    }

    fn increment(&mut self, index: Index, key: &Bytes, by: i64, out: &mut Output) -> Executed {
        let (target, cached) = self.find_for_write(0, key);
        let cached = cached.map(CachedKey::as_string).transpose()?;
        let expires = cached.and_then(|cached| cached.expires);
        let Some(before) = cached.map_or(Some(0), |cached| parse_number(cached.value())) else {
            return Err(Answer::Refused(Refusal::NotANumber));
        };
        let Some(value) = before.checked_add(by) else {
            return Err(Answer::Refused(Refusal::Overflow { value: before, by }));
        };

        let text = value.to_string();
        let version = index.0;
        self.write(target, text.as_bytes(), version, expires, out)?;
        self.notify(KeyEvent::INCRBY, 0, key, out);
        Ok(Answer::Counted { value, version })
    }

    fn append(
        &mut self,
        index: Index,
        config: &Config,
        key: &Bytes,
        value: &Bytes,
        out: &mut Output,
    ) -> Executed {
        let (target, cached) = self.find_for_write(0, key);
        let cached = cached.map(CachedKey::as_string).transpose()?;
        let expires = cached.and_then(|cached| cached.expires);
        let before = cached.map_or(&[][..], CachedKey::value);

        let given = (before.len() + value.len()) as u64;
        let limit = config.value_bytes;
        if given > limit {
            return Err(Answer::Refused(Refusal::ValueTooLong { given, limit }));
        }

        let patch = Patch {
            len: given as usize,
            parts: &[(before.len(), value)],
        };
        let value = NewValue::patched(cached, patch);
        let version = index.0;
        self.write_value(target, value, version, expires, WhenFull::default(), out)?;
        self.notify(KeyEvent::APPEND, 0, key, out);
        let bytes = given;
        Ok(Answer::Appended { bytes, version })
    }

    /// Executes all operations, or none. `found_bytes` limits what all reads find together. A
    /// failed batch changes nothing: the state goes back to a savepoint. That makes writes slower,
    /// so there is one only if an operation may fail after another one has changed something.
    fn batch(
        &mut self,
        applying: &mut Applying<'_>,
        operations: &[Operation],
        out: &mut Output,
    ) -> Executed {
        let expects = |operation: &&Operation| matches!(operation, Operation::Expect { .. });
        // Leading `Expect`s and the first operation after them fail before anything has changed.
        let mut later = operations.iter().skip_while(expects).skip(1);
        // A Redis command always needs the savepoint, because it may be a script that fails after
        // it has written.
        let has_commands = operations
            .iter()
            .any(|operation| matches!(operation, Operation::Redis(_)));
        let may_undo = has_commands || later.any(|operation| self.may_fail(operation));
        let savepoint = may_undo.then(|| self.begin_changes());
        let output_mark = out.mark();

        self.prefetch(operations);
        let mut answers = Vec::with_capacity(operations.len());
        let mut found = 0;

        let defers = has_commands && !self.follows(OldRule::NoExcess);
        // As in Redis, a transaction that begins within the limits may finish.
        let exceeds = defers && !self.is_over_limit();
        applying.when_full = WhenFull { exceeds, defers };
        let excess_before = self.beyond_excess();
        let written = self.store.written;

        for (operation, at) in operations.iter().zip(0..) {
            let mut result = self.execute(applying, operation, out);
            if defers && result.is_ok() && self.beyond_excess() > excess_before {
                result = Err(Answer::Reply(TOO_FAR_ABOVE.into()));
            }
            match result
                .and_then(|answer| limit_found(answer, &mut found, applying.config.found_bytes))
            {
                Ok(answer) => answers.push(answer),
                Err(answer) => {
                    let rolls_back = !(has_commands
                        && applying.mutants.is_on(InjectedBug::TransactionNotUndone));
                    if !rolls_back && at > 0 {
                        applying.bug = Some(InjectedBug::TransactionNotUndone);
                    }
                    match savepoint {
                        Some(savepoint) if rolls_back => self.roll_back_changes(savepoint),
                        Some(savepoint) => self.commit_changes(savepoint),
                        None => {}
                    }
                    if rolls_back {
                        out.roll_back(output_mark);
                    }
                    self.end_deferral(core::mem::take(&mut applying.when_full), written, out);
                    let answer = Box::new(answer);
                    return Err(Answer::BatchNotDone { at, answer });
                }
            }
        }

        // End the savepoint first, so that the evictions below are not recorded for an undo.
        if let Some(savepoint) = savepoint {
            self.commit_changes(savepoint);
        }
        self.end_deferral(core::mem::take(&mut applying.when_full), written, out);
        Ok(Answer::Batch(answers))
    }

    /// Does the evictions that a script or a transaction has put off. `written` is the value of
    /// `Store::written` at its start.
    pub(super) fn end_deferral(&mut self, when_full: WhenFull, written: u64, out: &mut Output) {
        if when_full.defers && (self.follows(OldRule::ReadsEvict) || self.store.written > written) {
            self.make_room(Size::default(), None, out);
        }
    }

    fn prefetch(&self, operations: &[Operation]) {
        self.store
            .prefetch(operations.iter().filter_map(Operation::key));
    }

    fn may_fail(&self, operation: &Operation) -> bool {
        match operation {
            Operation::PutWhen {
                expiry: Expiry::At(_),
                ..
            } => true,
            Operation::Put { key, value, .. } | Operation::PutWhen { key, value, .. } => {
                self.may_lack_room((key.len() + value.len()) as u64)
            }
            Operation::Delete { .. } | Operation::Touch { .. } => false,
            _ => true,
        }
    }

    /// Executes an operation, unless a limit forbids it.
    pub(super) fn answer(
        &mut self,
        applying: &mut Applying<'_>,
        operation: &Operation,
        out: &mut Output,
    ) -> Answer {
        applying.work_limit = applying.work + self.limits.added.work_units;
        match applying.config.rejection(operation) {
            Some(answer) => answer,
            None => self
                .execute(applying, operation, out)
                .unwrap_or_else(|not_done| not_done),
        }
    }

    /// Executes operations one by one, and stops early at a step's limit of work or reply bytes.
    fn series(
        &mut self,
        applying: &mut Applying<'_>,
        operations: &[Operation],
        out: &mut Output,
    ) -> Answer {
        self.prefetch(operations);
        let mut answers = Vec::with_capacity(operations.len());
        let mut found = 0;
        for operation in operations {
            self.store.note_operation(answers.len());
            let answer = self.answer(applying, operation, out);
            found += answer.found_bytes();
            answers.push(answer);
            if found >= self.step_bytes(applying.config) || applying.work >= STEP_WORK {
                break;
            }
        }
        Answer::Series(answers)
    }
}

/// Parses the value as a number, if an increment would write it the same way. So `+1` and `01` are
/// not numbers, and adding 0 never changes a value.
fn parse_number(value: &[u8]) -> Option<i64> {
    // An `i64` has at most 20 characters, so don't scan the rest of a long value.
    let digits = &value[..value.len().min(20)];
    let number: i64 = core::str::from_utf8(digits).ok()?.parse().ok()?;
    (number.to_string().as_bytes() == value).then_some(number)
}

/// Returns the answer, unless the reads of a batch have found more than `limit` bytes so far.
fn limit_found(answer: Answer, sum: &mut u64, limit: u64) -> Executed {
    *sum += answer.found_bytes();
    if *sum > limit {
        let found = *sum;
        return Err(Answer::Refused(Refusal::FoundTooLarge { found, limit }));
    }
    Ok(answer)
}
