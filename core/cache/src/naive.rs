//! A naive cache that tests and checks compare with: it removes everything that has expired at
//! once, has no indexes, and spells out every rule where it applies. It does not choose what to
//! evict, but is told, and checks that the room was needed.

use crate::session::encoded_size;
use crate::{
    Answer, Apply, ClusterSettings, Command, Condition, Config, Description, Expiry, Found,
    Operation, PolicyKind, Query, Refusal, RemovalReason, Removed, StampedCommand, TimeToLive,
    VersionedValue,
};
use crate::{FOUNDED, UNFOUNDED};
use bytes::Bytes;
use flotilla_types::{CalendarTime, Level};
use flotilla_types::{Duration, LogTime, SmallMap};
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub struct NaiveCache {
    settings: ClusterSettings,
    time: LogTime,
    keys: SmallMap<Bytes, VersionedValue>,
    sessions: SmallMap<u64, NaiveSession>,
    /// The calendar time of log time 0, and how far log time is ahead. `None` before the founding.
    calendar: Option<(u64, u64)>,
    level: Level,
}

#[derive(Clone, Debug)]
struct NaiveSession {
    /// The log time and the log index of the latest request.
    active: (LogTime, u64),
    acknowledged: u64,
    answers: SmallMap<u64, Answer>,
}

/// Why there is no answer to compare with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Incomparable {
    /// The real cache removed a key that it must keep, or kept too much.
    Wrong(String),
    /// The answer depends on something that the naive cache lacks: the evictions that a failed
    /// batch has undone, the order of creation that a scan follows, the policy's state that counts
    /// towards `maxmemory`, or an implementation of Redis commands.
    Unknown,
}

impl Incomparable {
    fn wrong(why: impl Into<String>) -> Incomparable {
        Incomparable::Wrong(why.into())
    }
}

/// Keys that the real cache evicted with one command, in order.
type Evicted = VecDeque<Bytes>;

const TOO_FULL: &str = "the cache uses more than its capacity";

/// Where an operation stops.
enum Stop {
    /// It changes nothing, and this is the answer.
    NotDone(Answer),
    /// It needs room, and no further key was evicted.
    NoRoom,
    /// See [`Incomparable::Unknown`].
    Unknown,
}

/// Tells whether a command may set an expiry in the past, which needs a founding's calendar.
fn may_name_past(command: &Command) -> bool {
    command.stored().level() > UNFOUNDED
}

impl NaiveCache {
    #[must_use]
    pub fn new(config: Config) -> NaiveCache {
        NaiveCache {
            settings: config.into(),
            calendar: None,
            level: UNFOUNDED,
            time: LogTime::ZERO,
            keys: SmallMap::new(),
            sessions: SmallMap::new(),
        }
    }

    #[must_use]
    pub fn time(&self) -> LogTime {
        self.time
    }

    #[must_use]
    pub fn keys(&self) -> &SmallMap<Bytes, VersionedValue> {
        &self.keys
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        let sizes = self
            .keys
            .iter()
            .map(|(key, cached)| size(key, &cached.value));
        sizes.sum()
    }

    /// Applies a command, and returns the answer that the real cache must give. `removed` is what
    /// the real cache removed with this command.
    ///
    /// # Errors
    /// If that was wrong, or if the answer can't be known. Nothing can be compared from then on.
    pub fn apply(
        &mut self,
        index: u64,
        stamped: &StampedCommand,
        removed: &[Removed],
    ) -> Result<Answer, Incomparable> {
        self.time = self.time.max(stamped.time);
        let time = self.time;
        self.remove_expired();
        let timeout = self.settings.config.session_timeout;
        self.sessions
            .retain(|_, session| session.active.0 + timeout > time);
        if self.calendar.is_some() && self.settings.config.maxmemory > 0 {
            return Err(Incomparable::Unknown);
        }

        let mut evicted = Evicted::new();
        for removal in removed {
            match removal.why {
                RemovalReason::Expired
                    if self.keys.contains_key(&removal.key) && !may_name_past(&stamped.command) =>
                {
                    let why = format!("{:?} has not expired", removal.key);
                    return Err(Incomparable::Wrong(why));
                }
                RemovalReason::Expired => {}
                RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => {
                    evicted.push_back(removal.key.clone());
                }
            }
        }

        let answer = self.execute_command(index, &stamped.command, &mut evicted)?;
        match evicted.front() {
            Some(_) if self.settings.config.maxmemory > 0 && self.calendar.is_some() => {
                Err(Incomparable::Unknown)
            }
            Some(key) => {
                let why = format!("{key:?} was evicted, and no room was needed");
                Err(Incomparable::Wrong(why))
            }
            None => Ok(answer),
        }
    }

    fn execute_command(
        &mut self,
        index: u64,
        command: &Command,
        evicted: &mut Evicted,
    ) -> Result<Answer, Incomparable> {
        let time = self.time;
        Ok(match command {
            Command::OpenSession => {
                while self.sessions.len() as u64 >= self.settings.config.sessions {
                    let silent = self
                        .sessions
                        .iter()
                        .min_by_key(|(_, session)| session.active);
                    let id = *silent.expect("there are some").0;
                    self.sessions.remove(&id);
                }

                let session = NaiveSession {
                    active: (time, index),
                    acknowledged: 0,
                    answers: SmallMap::new(),
                };
                self.sessions.insert(index, session);
                Answer::SessionOpened(crate::SessionId(index))
            }
            Command::KeepAlive(session) => match self.sessions.get_mut(&session.0) {
                Some(known) => {
                    known.active = (time, index);
                    Answer::SessionKept
                }
                None => Answer::Refused(Refusal::SessionExpired { session: *session }),
            },
            Command::CloseSession(session) => {
                self.sessions.remove(&session.0);
                Answer::SessionClosed
            }
            Command::Advance | Command::Compare => Answer::Advanced,
            Command::Apply(apply) => return self.apply_once(index, apply, evicted),
            Command::Evict(chosen) => {
                let entries = evicted.len() as u64;
                for key in evicted.drain(..) {
                    let version = self.keys.remove(&key).map(|cached| cached.version);
                    if !chosen.iter().any(|victim| Some(victim.version) == version) {
                        let why = format!("{key:?} was evicted, and the model did not choose it");
                        return Err(Incomparable::Wrong(why));
                    }
                }
                Answer::Evicted { entries }
            }
            Command::Configure(change) => {
                if let Some(refusal) = Config::configure_refusal(change) {
                    return Ok(Answer::Refused(refusal));
                }
                if let Some(policy) = change.policy {
                    self.settings.config.policy = policy;
                    self.settings.later_policy = None;
                }
                if let Some(capacity) = change.capacity {
                    self.settings.config.capacity_bytes = capacity;
                    self.settings.has_auto_capacity = false;
                }

                if self.make_room(&Bytes::new(), 0, evicted).is_err() {
                    return Err(Incomparable::wrong(TOO_FULL));
                }
                Answer::Configured
            }
            Command::Found(founding) if self.calendar.is_some() => {
                self.level = self.level.max(founding.level);
                Answer::Configured
            }
            Command::Found(founding) => {
                self.level = founding.level;
                self.calendar = Some((founding.epoch.0, 0));
                let changed = self.change_settings(&founding.settings, evicted);
                changed.map_err(|_| Incomparable::wrong(TOO_FULL))?
            }
            Command::SetParameters(_) => Answer::Configured,
            Command::Restarted(restarted) => {
                let changed = self.change_settings(&restarted.agreed, evicted);
                changed.map_err(|_| Incomparable::wrong(TOO_FULL))?
            }
            Command::Ahead(by) => {
                self.calendar = self.calendar.map(|(epoch, _)| (epoch, by.0));
                Answer::Advanced
            }
        })
    }

    fn change_settings(
        &mut self,
        changes: &[(String, String)],
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        match self.settings.with(self.level, changes) {
            Ok(settings) => self.settings = settings,
            Err(refusal) => return Ok(Answer::Refused(refusal)),
        }
        self.make_room(&Bytes::new(), 0, evicted)?;
        Ok(Answer::Configured)
    }

    fn expires_at(&self, at: CalendarTime) -> Result<Option<LogTime>, Stop> {
        let (epoch, ahead) = self.calendar.unwrap_or_default();
        let expires = at.0.saturating_add(ahead).saturating_sub(epoch);
        let given = expires.saturating_sub(self.time.0);
        let limit = self.settings.config.ttl_max.0;
        if given > limit {
            let refusal = Refusal::TimeToLiveTooLong { given, limit };
            return Err(Stop::NotDone(Answer::Refused(refusal)));
        }
        Ok(Some(LogTime(expires)))
    }

    fn remove_expired(&mut self) {
        let time = self.time;
        self.keys
            .retain(|_, cached| cached.expires.is_none_or(|expires| expires > time));
    }

    /// Tells whether `found` is a correct result of the read at log time `now`.
    #[must_use]
    pub fn may_find(&self, query: &Query, now: LogTime, found: &Found) -> bool {
        match (query, found) {
            // The order in which keys came is not known here.
            (Query::Scan { after, limit }, Found::Scanned { keys, next }) => {
                let is_whole = after.0 == 0 && next.is_none();
                keys.len() <= *limit as usize
                    && keys.iter().all(|key| self.keys.contains_key(key))
                    && (!is_whole || keys.len() == self.keys.len())
            }
            // The naive cache can't compute these results, so it accepts any.
            (Query::Redis(_), Found::Replies(_))
            | (Query::Copies(_), Found::Copies(_))
            | (Query::Watch { .. }, Found::Watched(_)) => true,
            _ => self
                .find(query, now)
                .is_ok_and(|expected| expected == *found),
        }
    }

    fn apply_once(
        &mut self,
        index: u64,
        apply: &Apply,
        evicted: &mut Evicted,
    ) -> Result<Answer, Incomparable> {
        let Apply {
            session,
            sequence,
            acknowledged,
            operation,
        } = apply;
        let refuse = |refusal| Ok(Answer::Refused(refusal));
        let window = self.settings.config.answers;
        let time = self.time;
        let Some(state) = self.sessions.get_mut(&session.0) else {
            return refuse(Refusal::SessionExpired { session: *session });
        };

        state.active = (time, index);
        let below = acknowledged.0.min(sequence.0).saturating_sub(1);
        state.acknowledged = state.acknowledged.max(below);
        let forgotten = state.acknowledged;
        state.answers.retain(|number, _| *number > forgotten);

        if let Some(answer) = state.answers.get(&sequence.0) {
            return Ok(answer.clone());
        }
        if sequence.0 == 0 {
            return refuse(Refusal::SequenceZero);
        }
        if sequence.0 <= forgotten {
            return refuse(Refusal::AnswerForgotten {
                sequence: *sequence,
            });
        }
        if sequence.0 > forgotten + window {
            let sequence = *sequence;
            let limit = window;
            return refuse(Refusal::WindowExceeded { sequence, limit });
        }
        let bytes = state.answers.values().map(encoded_size).sum();
        let limit = self.settings.config.answer_bytes;
        if bytes > limit && sequence.0 > forgotten + 1 {
            return refuse(Refusal::AnswersTooLarge { bytes, limit });
        }

        let answer = match self.settings.config.rejection(operation) {
            Some(answer) => Ok(answer),
            None => self.execute(index, operation, evicted),
        };
        let answer = match answer {
            Ok(answer) | Err(Stop::NotDone(answer)) => answer,
            Err(Stop::Unknown) => return Err(Incomparable::Unknown),
            Err(Stop::NoRoom) => return Err(Incomparable::wrong(TOO_FULL)),
        };

        let state = self.sessions.get_mut(&session.0).expect("looked up above");
        state.answers.insert(sequence.0, answer.clone());
        Ok(answer)
    }

    fn expires(&self, ttl: Option<TimeToLive>) -> Option<LogTime> {
        ttl.map(|ttl| self.time + Duration::micros(ttl.0))
    }

    /// Replays the real cache's evictions until a write of `given` bytes fits. That cache makes
    /// room before it writes, so the former value still counts. An empty key with 0 bytes only
    /// enforces the capacity.
    fn make_room(&mut self, key: &Bytes, given: u64, evicted: &mut Evicted) -> Result<(), Stop> {
        loop {
            let before = self
                .keys
                .get(key)
                .map_or(0, |cached| size(key, &cached.value));
            let more = given.saturating_sub(before);
            if self.bytes() + more <= self.settings.config.capacity_bytes {
                return Ok(());
            }

            if self.refuses() {
                if self.evictable(key).next().is_none() {
                    return Ok(());
                }
                let is_allowed = self
                    .evictable(key)
                    .any(|(candidate, _)| Some(candidate) == evicted.front());
                if !is_allowed {
                    return Err(Stop::NoRoom);
                }
            }

            let gone = evicted.pop_front().and_then(|key| self.keys.remove(&key));
            gone.ok_or(Stop::NoRoom)?;
        }
    }

    fn refuses(&self) -> bool {
        self.calendar.is_some() && self.settings.config.policy.refuses()
    }

    /// Lists the keys that `noeviction` or a volatile policy may evict for a write to `key`.
    fn evictable(&self, key: &Bytes) -> impl Iterator<Item = (&Bytes, &VersionedValue)> {
        let evicts = self.settings.config.policy == PolicyKind::VolatileTtl;
        self.keys.iter().filter(move |(candidate, cached)| {
            evicts && *candidate != key && cached.expires.is_some()
        })
    }

    fn write(
        &mut self,
        key: &Bytes,
        cached: VersionedValue,
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        let given = size(key, &cached.value);
        let capacity = self.settings.config.capacity_bytes;
        if given > capacity {
            let refusal = Refusal::LargerThanCache { given, capacity };
            return Err(Stop::NotDone(Answer::Refused(refusal)));
        }

        let before = self
            .keys
            .get(key)
            .map_or(0, |cached| size(key, &cached.value));
        let evictable: u64 = self
            .evictable(key)
            .map(|(key, cached)| size(key, &cached.value))
            .sum();
        if self.refuses() && given > before && self.bytes() + given - before - evictable > capacity
        {
            return Err(Stop::NotDone(Answer::Refused(Refusal::OutOfMemory)));
        }

        self.make_room(key, given, evicted)?;
        let version = cached.version;
        self.keys.insert(key.clone(), cached);
        self.remove_expired();
        Ok(Answer::Written { version })
    }

    fn execute(
        &mut self,
        index: u64,
        operation: &Operation,
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        let cached = |key: &Bytes| self.keys.get(key).cloned();
        let written = |value, expires| VersionedValue {
            value,
            version: index,
            expires,
        };
        let refuse = |refusal| Err(Stop::NotDone(Answer::Refused(refusal)));

        match &*operation.stored() {
            Operation::Put { key, value, ttl } => {
                self.write(key, written(value.clone(), self.expires(*ttl)), evicted)
            }
            Operation::Delete { key } => Ok(Answer::Deleted {
                existed: self.keys.remove(key).is_some(),
            }),
            Operation::Touch { key, ttl } => {
                let expires = self.expires(*ttl);
                let existing = self.keys.get_mut(key);
                let existed = existing.map(|cached| cached.expires = expires).is_some();
                Ok(Answer::Touched { existed })
            }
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
            Operation::ExpireAt { key, at } => {
                let expires = self.expires_at(*at)?;
                let existing = self.keys.get_mut(key);
                let existed = existing.map(|cached| cached.expires = expires).is_some();
                self.remove_expired();
                Ok(Answer::Touched { existed })
            }
            Operation::RaiseLevel(_) => Ok(Answer::Configured),
            Operation::Redis(_) | Operation::Unchanged { .. } | Operation::Subscriptions(_) => {
                Err(Stop::Unknown)
            }
            Operation::Configure(changes) => self.change_settings(changes, evicted),
            Operation::Series(operations) => self.execute_series(index, operations, evicted),
            Operation::Read(query) => self.find(query, self.time).map(Answer::Found),
            Operation::Batch(operations) => self.execute_batch(index, operations, evicted),
        }
    }

    fn execute_batch(
        &mut self,
        index: u64,
        operations: &[Operation],
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        let before = self.keys.clone();
        let mut answers = Vec::new();
        let mut found = 0;
        let limit = self.settings.config.found_bytes;

        for (operation, at) in operations.iter().zip(0..) {
            let mut done = self.execute(index, operation, evicted);
            if let Ok(Answer::Found(read)) = &done {
                found += bytes_of(read);
                if found > limit {
                    let refusal = Refusal::FoundTooLarge { found, limit };
                    done = Err(Stop::NotDone(Answer::Refused(refusal)));
                }
            }

            match done {
                Ok(answer) => answers.push(answer),
                Err(Stop::NotDone(answer)) => {
                    self.keys = before;
                    let answer = Box::new(answer);
                    return Err(Stop::NotDone(Answer::BatchNotDone { at, answer }));
                }
                Err(Stop::NoRoom | Stop::Unknown) => return Err(Stop::Unknown),
            }
        }
        Ok(Answer::Batch(answers))
    }

    fn execute_series(
        &mut self,
        index: u64,
        operations: &[Operation],
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        let mut answers = Vec::new();
        let mut found = 0;
        for operation in operations {
            if found >= self.settings.config.found_bytes {
                break;
            }

            let before = evicted.len();
            let answer = match self.settings.config.rejection(operation) {
                Some(answer) => answer,
                None => match self.execute(index, operation, evicted) {
                    Ok(answer) | Err(Stop::NotDone(answer)) => answer,
                    Err(stop) => return Err(stop),
                },
            };
            let is_batch = matches!(operation, Operation::Batch(_));
            if is_batch && evicted.len() < before {
                // These evictions may belong to a later operation, because the real cache reports
                // none for a batch that failed. So there is nothing sure to compare with.
                return Err(Stop::Unknown);
            }

            let inner = match &answer {
                Answer::Batch(inner) => inner,
                single => std::slice::from_ref(single),
            };
            for part in inner {
                if let Answer::Found(read) = part {
                    found += bytes_of(read);
                }
            }
            answers.push(answer);
        }
        Ok(Answer::Series(answers))
    }

    fn find(&self, query: &Query, now: LogTime) -> Result<Found, Stop> {
        let max_bytes = self.settings.config.found_bytes;
        Ok(match query {
            Query::Get { key } => Found::Value(self.keys.get(key).cloned()),
            Query::GetMany { keys } => {
                let values = keys.iter().map(|key| self.keys.get(key).cloned());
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
                for (key, cached) in &self.keys {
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
                let cached = keys.iter().map(|key| self.keys.get(key));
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
                keys: self.keys.len() as u64,
            },
            Query::Scan { .. } | Query::Redis(_) | Query::Copies(_) | Query::Watch { .. } => {
                return Err(Stop::Unknown);
            }
            Query::Expiry { key } => {
                let (epoch, ahead) = self.calendar.unwrap_or_default();
                let at = |expires: LogTime| CalendarTime((epoch + expires.0).saturating_sub(ahead));
                Found::Expiry(self.keys.get(key).map(|cached| cached.expires.map(at)))
            }
            Query::Settings => {
                Found::Settings(self.level.max(FOUNDED), self.settings.in_force(self.level))
            }
        })
    }
}

fn size(key: &Bytes, value: &Bytes) -> u64 {
    (key.len() + value.len()) as u64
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
