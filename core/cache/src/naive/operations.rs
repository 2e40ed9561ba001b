//! What the naive cache does with an operation. It takes the real cache's answer where it can't
//! know the right one.

use super::keys::NaiveKeyspace;
use super::{Applying, NaiveCache, Stop};
use crate::{
    Answer, Condition, Description, Expiry, FOUNDED, Found, Operation, Query, RedisCommand,
    Refusal, Seen, TimeToLive, VersionedValue,
};
use bytes::Bytes;
use flotilla_types::{CalendarTime, Duration, LogTime};

impl NaiveCache {
    /// Tells whether `found` is a correct result of a typed read at log time `now`. Returns `None`
    /// if the naive cache doesn't know.
    #[must_use]
    pub fn may_find(&self, query: &Query, now: LogTime, found: &Found) -> Option<bool> {
        if !self.knows_keys_of(query) {
            return None;
        }
        match (query, found) {
            // The order in which keys came is not known here.
            (Query::Scan { after, limit }, Found::Scanned { keys, next }) => {
                let is_whole = after.0 == 0 && next.is_none();
                Some(
                    keys.len() <= *limit as usize
                        && keys.iter().all(|key| self.keys().contains_key(key))
                        && (!is_whole || keys.len() == self.keys().len()),
                )
            }
            (Query::Watch { database: 0, keys }, Found::Watched(seen)) => {
                let versions = keys.iter().map(|key| Some(self.keys().get(key)?.version));
                Some(versions.eq(seen.iter().map(version_of)))
            }
            _ => match self.find(query, now) {
                Err(Stop::Unknown) => None,
                expected => Some(expected.is_ok_and(|expected| expected == *found)),
            },
        }
    }

    fn knows_keys_of(&self, query: &Query) -> bool {
        match query {
            Query::List { .. } | Query::Count | Query::Scan { .. } => self.knows_all_keys(),
            _ => query.keys().iter().all(|key| self.known(key).is_some()),
        }
    }

    fn expires_at(&self, at: CalendarTime) -> Result<Option<LogTime>, Stop> {
        let expires = self.log_time(at);
        let given = expires.0.saturating_sub(self.time.0);
        let limit = self.settings.config.ttl_max.0;
        if given > limit {
            let refusal = Refusal::TimeToLiveTooLong { given, limit };
            return Err(Stop::NotDone(Answer::Refused(refusal)));
        }
        Ok(Some(expires))
    }

    fn expires(&self, ttl: Option<TimeToLive>) -> Option<LogTime> {
        ttl.map(|ttl| self.time + Duration::micros(ttl.0))
    }

    /// Executes an operation unless a limit forbids it, and returns its answer even if it fails.
    pub(super) fn answer(
        &mut self,
        applying: &mut Applying<'_, '_>,
        operation: &Operation,
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        if let Some(answer) = self.settings.config.rejection(operation) {
            return Ok(answer);
        }
        match self.execute(applying, operation, reported) {
            Err(Stop::NotDone(answer)) => Ok(answer),
            done => done,
        }
    }

    /// Executes an operation. `reported` is `None` if it has succeeded in a batch that then failed.
    fn execute(
        &mut self,
        applying: &mut Applying<'_, '_>,
        operation: &Operation,
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        let lacks_room = matches!(
            reported,
            Some(Answer::Refused(
                Refusal::OutOfMemory | Refusal::LargerThanCache { .. }
            ))
        );
        let executed = match &*operation.stored() {
            Operation::Series(all) => return self.execute_series(applying, all, reported),
            Operation::Batch(all) => return self.execute_batch(applying, all, reported),
            Operation::Redis(command) => return self.judge(applying, command, reported),
            _ if lacks_room && !self.predicts_room => Err(Stop::Unknown),
            typed => self.execute_typed(applying, typed),
        };
        if !matches!(executed, Err(Stop::Unknown)) {
            return executed;
        }

        match reported {
            Some(failed @ Answer::Refused(_)) => Err(Stop::NotDone(failed.clone())),
            Some(failed @ Answer::NotSwapped { .. })
                if !matches!(operation, Operation::PutWhen { .. }) =>
            {
                Err(Stop::NotDone(failed.clone()))
            }
            done => {
                if let Some(parts) = operation.parts() {
                    self.keys.forget(parts.key);
                }
                Ok(done.cloned().unwrap_or(Answer::AsExpected))
            }
        }
    }

    fn judge(
        &mut self,
        applying: &mut Applying<'_, '_>,
        command: &RedisCommand,
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        let reply = match reported {
            None => None,
            Some(Answer::Reply(reply)) => Some(reply),
            // The naive cache counts no work.
            Some(refused @ Answer::Refused(Refusal::TooMuchWork { .. })) => {
                return Err(Stop::NotDone(refused.clone()));
            }
            Some(other) => return Err(Stop::Wrong(format!("\"{command}\" gets {other:?}"))),
        };

        let mut keyspace = NaiveKeyspace {
            cache: self,
            index: applying.index,
            evicted: &mut applying.evicted,
        };
        let judged = (applying.judge)(&mut keyspace, command, reply);
        if !self.knows_room() {
            self.stop_predicting_room(&mut applying.evicted);
        }
        judged.map_err(|why| Stop::Wrong(format!("\"{command}\" is wrong: {why}")))?;

        let reply = reply.cloned().unwrap_or_default();
        if reply.starts_with(b"-") {
            return Err(Stop::NotDone(Answer::Reply(reply)));
        }
        Ok(Answer::Reply(reply))
    }

    /// Executes one typed operation. Fails with [`Stop::Unknown`] if it depends on an unknown key.
    fn execute_typed(
        &mut self,
        applying: &mut Applying<'_, '_>,
        operation: &Operation,
    ) -> Result<Answer, Stop> {
        let is_known = match operation {
            Operation::Put { .. } => true,
            Operation::Read(query) => self.knows_keys_of(query),
            _ => operation.key().is_none_or(|key| self.known(key).is_some()),
        };
        if !is_known {
            return Err(Stop::Unknown);
        }

        let index = applying.index;
        let evicted = &mut applying.evicted;
        let cached = |key: &Bytes| self.keys().get(key).cloned();
        let written = |value, expires| VersionedValue {
            value,
            version: index,
            expires,
        };
        let refuse = |refusal| Err(Stop::NotDone(Answer::Refused(refusal)));

        match operation {
            Operation::Put { key, value, ttl } => {
                self.write(key, written(value.clone(), self.expires(*ttl)), evicted)
            }
            Operation::Delete { key } => Ok(Answer::Deleted {
                existed: self.keys.remove(key).is_some(),
            }),
            Operation::Touch { key, ttl } => Ok(self.touch(key, self.expires(*ttl))),
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => {
                let current = cached(key).map(|cached| cached.version);
                if current != *expected {
                    return Err(Stop::NotDone(Answer::NotSwapped { current }));
                }
                self.write(key, written(value.clone(), self.expires(*ttl)), evicted)
            }
            Operation::Increment { key, by } => {
                let before = cached(key);
                let text = before.as_ref().map_or("0".into(), |cached| {
                    String::from_utf8_lossy(&cached.value).into_owned()
                });
                let digits = text.strip_prefix('-').unwrap_or(&text);
                let plain = match digits.bytes().next() {
                    Some(b'1'..=b'9') => true,
                    Some(b'0') => text == "0",
                    _ => false,
                };
                if !plain {
                    return refuse(Refusal::NotANumber);
                }
                let Ok(number) = text.parse::<i64>() else {
                    return refuse(Refusal::NotANumber);
                };

                let Some(value) = number.checked_add(*by) else {
                    return refuse(Refusal::Overflow {
                        value: number,
                        by: *by,
                    });
                };

                let expires = before.and_then(|cached| cached.expires);
                self.write(key, written(value.to_string().into(), expires), evicted)?;
                Ok(Answer::Counted {
                    value,
                    version: index,
                })
            }
            Operation::Append { key, value } => {
                let before = cached(key);
                let expires = before.as_ref().and_then(|cached| cached.expires);
                let mut whole = before.map_or(Vec::new(), |cached| cached.value.to_vec());
                whole.extend(value);
                let given = whole.len() as u64;
                let limit = self.settings.config.value_bytes;
                if given > limit {
                    return refuse(Refusal::ValueTooLong { given, limit });
                }

                self.write(key, written(whole.into(), expires), evicted)?;
                Ok(Answer::Appended {
                    bytes: given,
                    version: index,
                })
            }
            Operation::PutWhen {
                key,
                value,
                when,
                expiry,
            } => {
                let before = cached(key);
                let current = before.as_ref().map(|cached| cached.version);
                if (*when == Condition::IfAbsent && before.is_some())
                    || (*when == Condition::IfPresent && before.is_none())
                {
                    return Ok(Answer::NotSwapped { current });
                }

                let expires = match expiry {
                    Expiry::Kept => before.and_then(|cached| cached.expires),
                    Expiry::Never => None,
                    Expiry::After(ttl) => self.expires(Some(*ttl)),
                    Expiry::At(at) => self.expires_at(*at)?,
                };
                self.write(key, written(value.clone(), expires), evicted)
            }
            Operation::Expect { key, version } => {
                let current = cached(key).map(|cached| cached.version);
                if current == *version {
                    Ok(Answer::AsExpected)
                } else {
                    Err(Stop::NotDone(Answer::NotSwapped { current }))
                }
            }
            Operation::ExpireAt { key, at } => Ok(self.touch(key, self.expires_at(*at)?)),
            Operation::Unchanged {
                database: 0,
                key,
                seen,
            } => match cached(key).map(|cached| cached.version) {
                current if current != version_of(seen) => {
                    Err(Stop::NotDone(Answer::NotSwapped { current: None }))
                }
                Some(_) => Ok(Answer::AsExpected),
                // The key may have come and gone meanwhile.
                None => Err(Stop::Unknown),
            },
            Operation::RaiseLevel(_) => Ok(Answer::Configured),
            Operation::Configure(changes) => self.change_settings(changes, evicted),
            Operation::Read(query) => self.find(query, self.time).map(Answer::Found),
            Operation::Unchanged { .. }
            | Operation::Subscriptions(_)
            | Operation::Redis(_)
            | Operation::Series(_)
            | Operation::Batch(_) => Err(Stop::Unknown),
        }
    }

    fn touch(&mut self, key: &Bytes, expires: Option<LogTime>) -> Answer {
        let before = self.keys().get(key).cloned();
        let existed = before.is_some();
        if let Some(before) = before {
            self.replace(key, VersionedValue { expires, ..before });
        }
        Answer::Touched { existed }
    }

    fn execute_batch(
        &mut self,
        applying: &mut Applying<'_, '_>,
        operations: &[Operation],
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        let before = self.keys.clone();
        let mut answers = Vec::new();
        let mut found = 0;
        let limit = self.settings.config.found_bytes;
        // The replies before a failure are not reported, so their size is unknown.
        let knows_sizes = self.knows_all_keys() && !operations.iter().any(has_commands);

        for (operation, at) in operations.iter().zip(0..) {
            let reported = match reported {
                Some(Answer::Batch(all)) => all.get(at as usize),
                Some(Answer::BatchNotDone { at: failed, answer }) if *failed == at => {
                    Some(&**answer)
                }
                _ => None,
            };
            let mut done = match reported {
                Some(too_large @ Answer::Refused(Refusal::FoundTooLarge { .. }))
                    if !knows_sizes =>
                {
                    Err(Stop::NotDone(too_large.clone()))
                }
                _ => self.execute(applying, operation, reported),
            };
            found += done.as_ref().map_or(0, bytes_in);
            if done.is_ok() && found > limit {
                let refusal = Refusal::FoundTooLarge { found, limit };
                done = Err(Stop::NotDone(Answer::Refused(refusal)));
            }

            match done {
                Ok(answer) => answers.push(answer),
                Err(Stop::NotDone(answer)) => {
                    self.keys = before;
                    let answer = Box::new(answer);
                    return Err(Stop::NotDone(Answer::BatchNotDone { at, answer }));
                }
                Err(stop) => return Err(stop),
            }
        }
        Ok(Answer::Batch(answers))
    }

    fn execute_series(
        &mut self,
        applying: &mut Applying<'_, '_>,
        operations: &[Operation],
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        let reported = match reported {
            Some(Answer::Series(all)) => &all[..],
            _ => &[],
        };

        let mut answers = Vec::new();
        let mut found = 0;
        let mut has_worked = false;
        for (position, operation) in operations.iter().enumerate() {
            // The work of Redis commands may end a series early.
            let has_ended = has_worked && position == reported.len();
            if has_ended || found >= self.settings.config.found_bytes {
                break;
            }

            let answer = self.answer(applying, operation, reported.get(position))?;
            found += bytes_in(&answer);
            has_worked |= has_commands(operation);
            answers.push(answer);
        }
        Ok(Answer::Series(answers))
    }

    fn find(&self, query: &Query, now: LogTime) -> Result<Found, Stop> {
        let max_bytes = self.settings.config.found_bytes;
        Ok(match query {
            Query::Get { key } => Found::Value(self.keys().get(key).cloned()),
            Query::GetMany { keys } => {
                let values = keys.iter().map(|key| self.keys().get(key).cloned());
                let values = Found::Values(values.collect());
                let found = bytes_of(&values);
                let limit = max_bytes;
                if found > limit {
                    let refusal = Refusal::FoundTooLarge { found, limit };
                    return Err(Stop::NotDone(Answer::Refused(refusal)));
                }
                values
            }
            Query::List {
                prefix,
                after,
                limit,
            } => {
                let mut all: Vec<(Bytes, u64)> = Vec::new();
                for (key, cached) in self.keys().iter() {
                    let later = after.as_ref().is_none_or(|after| key > after);
                    if key.starts_with(prefix) && later {
                        all.push((key.clone(), cached.version));
                    }
                }

                let whole = all.len();
                all.truncate(*limit as usize);
                while all.len() > 1
                    && all.iter().map(|(key, _)| key.len()).sum::<usize>() as u64 > max_bytes
                {
                    all.pop();
                }
                let more = all.len() < whole;
                Found::Page { keys: all, more }
            }
            Query::Describe { keys } => {
                let cached = keys.iter().map(|key| self.keys().get(key));
                let described = cached.map(|cached| {
                    cached.map(|cached| Description {
                        version: cached.version,
                        bytes: cached.value.len() as u64,
                        left: cached.expires.map(|expires| expires.since(now)),
                    })
                });
                Found::Described(described.collect())
            }
            Query::Count => Found::Counted {
                keys: self.keys().len() as u64,
            },
            Query::Scan { .. } | Query::Redis(_) | Query::Copies(_) | Query::Watch { .. } => {
                return Err(Stop::Unknown);
            }
            Query::Expiry { key } => {
                let at = |expires| self.calendar_time(expires);
                Found::Expiry(self.keys().get(key).map(|cached| cached.expires.map(at)))
            }
            Query::Settings => {
                Found::Settings(self.level.max(FOUNDED), self.settings.in_force(self.level))
            }
        })
    }
}

fn has_commands(operation: &Operation) -> bool {
    let mut parts = operation.inner().into_iter().flatten();
    matches!(operation, Operation::Redis(_)) || parts.any(has_commands)
}

fn version_of(seen: &Seen) -> Option<u64> {
    match seen {
        Seen::Version(version) => Some(*version),
        Seen::Absent(_) => None,
    }
}

/// Returns the bytes that an answer has found.
fn bytes_in(answer: &Answer) -> u64 {
    match answer {
        Answer::Found(found) => bytes_of(found),
        Answer::Reply(reply) => reply.len() as u64,
        Answer::Batch(answers) => answers.iter().map(bytes_in).sum(),
        _ => 0,
    }
}

fn bytes_of(found: &Found) -> u64 {
    let bytes = match found {
        Found::Value(value) => value.iter().map(|cached| cached.value.len()).sum(),
        Found::Values(values) => values
            .iter()
            .flatten()
            .map(|cached| cached.value.len())
            .sum(),
        Found::Page { keys, .. } => keys.iter().map(|(key, _)| key.len()).sum::<usize>(),
        Found::Scanned { keys, .. } => keys.iter().map(Bytes::len).sum(),
        Found::Replies(replies) => replies.iter().flatten().map(Bytes::len).sum(),
        Found::Watched(_)
        | Found::Copies(_)
        | Found::Described(_)
        | Found::Counted { .. }
        | Found::Expiry(_)
        | Found::Settings(..) => 0,
    };
    bytes as u64
}
