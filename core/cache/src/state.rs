//! The replicated state machine: the same commands in the same order give the same state.

use super::candidate::Candidate;
use super::command::SessionId;
use super::command::{
    Answer, Apply, Command, Condition, EntryId, Expiry, Operation, StampedCommand, TimeToLive,
    Victim,
};
use super::config::{Config, PolicyKind};
use super::eviction::{Eviction, Features};
use super::level::Calendar;
use super::query::{Description, Found, Query};
use super::refusal::Refusal;
use super::session::{Lookup, Session, Sessions};
use super::store::{Content, Entry, Store, entries_after, key_hash};
use bytes::Bytes;
use core::cmp::Reverse;
use core::hash::Hasher;
use flotilla_types::CalendarTime;
use flotilla_types::Level;
use flotilla_types::{Duration, Fingerprint, Index, LogTime};
use serde::Serialize;

/// Keys with their values, and the client sessions. Cloning is cheap: the maps share structure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cache {
    pub(super) config: Config,
    pub(super) state: State,
}

/// Everything that the log decides.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct State {
    /// The latest stamp in the log.
    pub(super) time: LogTime,
    pub(super) capacity: u64,
    /// How many [`EntryId`]s were given out.
    pub(super) entries_created: u64,
    pub(super) store: Store,
    pub(super) eviction: Eviction,
    pub(super) sessions: Sessions,
    /// `None` at level 1.
    pub(super) calendar: Option<Calendar>,
    pub(super) limits: Limits,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    pub answer: Answer,
    pub execution: Execution,
    /// Keys that no client deleted.
    pub removed: Vec<Removed>,
    pub sessions_expired: Vec<SessionId>,
}

/// How the state machine handled a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Execution {
    /// The command was executed.
    Done,
    /// The request was applied before; the answer is a copy of the first one.
    Duplicate,
    /// The session refuses the request. It was not executed, and its answer is not remembered.
    Refused,
}

/// A key that left the cache although no client deleted it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Removed {
    pub key: Bytes,
    /// Bytes of key and value.
    pub size: u64,
    pub why: RemovalReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum RemovalReason {
    Expired,
    /// A write needed room, and this policy chose the key.
    Evicted(PolicyKind),
    /// A model chose the key before room was needed.
    EvictedByModel,
}

/// More reads of one key in one entry teach a policy nothing.
const MAX_READS: u32 = 4;

/// A key that was looked up for a write.
struct Place<'a> {
    key: &'a [u8],
    former: Former,
}

enum Former {
    Absent,
    Expired(EntryId),
    Live { id: EntryId, size: u64 },
}

/// `Err` if the operation changed nothing; a batch then fails as a whole.
type Executed = Result<Answer, Answer>;

impl Applied {
    fn none() -> Applied {
        Applied {
            answer: Answer::Advanced,
            execution: Execution::Done,
            removed: Vec::new(),
            sessions_expired: Vec::new(),
        }
    }
}

impl Cache {
    #[must_use]
    pub fn new(config: Config) -> Cache {
        let state = State {
            time: LogTime::ZERO,
            capacity: config.capacity_bytes,
            entries_created: 0,
            store: Store::default(),
            eviction: Eviction::new(config.policy.tracked(), config.capacity_bytes),
            sessions: Sessions::default(),
            calendar: None,
            limits: Limits::default(),
        };
        Cache { config, state }
    }

    /// Applies the command at `index` of the log. The result depends on the log alone, and every
    /// server refuses the same commands.
    pub fn apply(&mut self, index: Index, stamped: &StampedCommand) -> Applied {
        self.state.time = self.state.time.max(stamped.time);
        let mut out = Applied::none();
        self.expire(&mut out);
        for read in &stamped.reads {
            for _ in 0..read.times.min(MAX_READS) {
                self.state.record_use(read.entry);
            }
        }
        let now = (self.state.time, index.0);
        out.answer = match &stamped.command {
            Command::OpenSession => {
                while let Some(silent) = self.state.sessions.make_room(&self.config) {
                    out.sessions_expired.push(silent);
                }
                Answer::SessionOpened(self.state.sessions.open(now))
            }
            Command::KeepAlive(session) => self.keep_alive(*session, now),
            Command::CloseSession(session) => {
                self.state.sessions.close(*session);
                Answer::SessionClosed
            }
            Command::Apply(apply) => self.apply_once(index, apply, &mut out),
            Command::Advance => Answer::Advanced,
            Command::Evict(chosen) => self.evict_chosen(chosen, &mut out),
            Command::Configure(change) => self.configure(*change, &mut out),
            Command::Found(founding) => self.found(founding, &mut out),
            Command::Restarted(restarted) => self.change_settings(&restarted.agreed, &mut out),
            Command::Ahead(by) => self.set_ahead(*by),
        };
        out
    }

    /// Removes expired keys and sessions, at most `expired_per_entry`, so that no step takes too
    /// long.
    fn expire(&mut self, out: &mut Applied) {
        let time = self.state.time;
        for _ in 0..self.config.expired_per_entry {
            if let Some(entry) = self.state.store.first_expired(time) {
                self.state
                    .remove_and_report(entry, RemovalReason::Expired, out);
            } else if let Some(session) = self.state.sessions.expire_one(time, &self.config) {
                out.sessions_expired.push(session);
            } else {
                break;
            }
        }
    }

    fn keep_alive(&mut self, session: SessionId, now: (LogTime, u64)) -> Answer {
        let expired = self.state.sessions.is_expired(session, now.0, &self.config);
        if expired || !self.state.sessions.record_activity(session, now) {
            return Answer::Refused(Refusal::SessionExpired { session });
        }
        Answer::SessionKept
    }

    /// Saves memory if the other cache has applied almost the same log: what is equal is then there
    /// only once.
    pub fn share_with(&mut self, other: &Cache) {
        self.state.store.share_with(&other.state.store);
    }

    fn apply_once(&mut self, index: Index, apply: &Apply, out: &mut Applied) -> Answer {
        let Apply {
            session,
            sequence,
            acknowledged,
            ref operation,
        } = *apply;
        let now = (self.state.time, index.0);
        if self.state.sessions.is_expired(session, now.0, &self.config) {
            out.execution = Execution::Refused;
            return Answer::Refused(Refusal::SessionExpired { session });
        }
        self.state.sessions.record_activity(session, now);
        let lookup = self
            .state
            .sessions
            .look_up(session, (sequence, acknowledged), &self.config);
        match lookup {
            Lookup::Duplicate(answer) => {
                out.execution = Execution::Duplicate;
                answer
            }
            Lookup::Refused(refusal) => {
                out.execution = Execution::Refused;
                Answer::Refused(refusal)
            }
            Lookup::New => {
                let answer = match operation {
                    Operation::Configure(settings) => self.change_settings(settings, out),
                    _ => self.state.answer((index, &self.config), operation, out),
                };
                self.state
                    .sessions
                    .remember(session, sequence, answer.clone());
                answer
            }
        }
    }

    fn evict_chosen(&mut self, chosen: &[Victim], out: &mut Applied) -> Answer {
        let before = out.removed.len();
        for Victim { entry, version } in chosen {
            if self
                .state
                .live_at(*entry)
                .is_some_and(|cached| cached.version == *version)
            {
                self.state
                    .remove_and_report(*entry, RemovalReason::EvictedByModel, out);
            }
        }
        let entries = (out.removed.len() - before) as u64;
        Answer::Evicted { entries }
    }
}

impl State {
    /// Executes an operation that [`Config::rejection`] accepts.
    fn execute(
        &mut self,
        (index, config): (Index, &Config),
        operation: &Operation,
        out: &mut Applied,
    ) -> Executed {
        match operation {
            Operation::Put { key, value, ttl } => {
                let expires = self.expiry(*ttl);
                let (place, _) = self.place(key);
                self.write(place, (value, index.0, expires), out)
            }
            Operation::Delete { key } => Ok(self.delete(key, out)),
            Operation::Read(query) => {
                let found = self.find(query, (self.time, config));
                let found = found.map_err(Answer::Refused)?;
                self.record_uses(query);
                Ok(Answer::Found(found))
            }
            Operation::Touch { key, ttl } => Ok(self.touch(key, self.expiry(*ttl))),
            Operation::ExpireAt { key, at } => {
                let expires = self.expiry_at(*at, config)?;
                Ok(self.touch(key, Some(expires)))
            }
            Operation::RaiseLevel => Ok(Answer::Configured),
            Operation::Configure(_) => Err(Answer::Refused(Refusal::BatchInBatch)),
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => {
                let (place, known) = self.place(key);
                let current = known.map(|cached| cached.version);
                if current != *expected {
                    return Err(Answer::NotSwapped { current });
                }
                let expires = self.expiry(*ttl);
                self.write(place, (value, index.0, expires), out)
            }
            Operation::Increment { key, by } => self.increment(index, (key, *by), out),
            Operation::Batch(operations) => self.batch((index, config), operations, out),
            Operation::Append { key, value } => self.append((index, config), (key, value), out),
            Operation::PutWhen {
                key,
                value,
                when,
                expiry,
            } => {
                let (place, known) = self.place(key);
                let current = known.map(|cached| cached.version);
                let holds = match when {
                    Condition::Always => true,
                    Condition::IfAbsent => current.is_none(),
                    Condition::IfPresent => current.is_some(),
                };
                if !holds {
                    return Ok(Answer::NotSwapped { current });
                }
                let expires = match expiry {
                    Expiry::Kept => known.and_then(|cached| cached.expires),
                    Expiry::Never => None,
                    Expiry::After(ttl) => self.expiry(Some(*ttl)),
                    Expiry::At(at) => Some(self.expiry_at(*at, config)?),
                };
                self.write(place, (value, index.0, expires), out)
            }
            Operation::Expect { key, version } => {
                let current = self.live(key).map(|(_, cached)| cached.version);
                match current == *version {
                    true => Ok(Answer::AsExpected),
                    false => Err(Answer::NotSwapped { current }),
                }
            }
            Operation::Series(operations) => Ok(self.series((index, config), operations, out)),
        }
    }

    fn expiry(&self, ttl: Option<TimeToLive>) -> Option<LogTime> {
        ttl.map(|ttl| self.time + Duration::micros(ttl.0))
    }

    /// A time in the past is accepted, and the key is gone at once.
    fn expiry_at(&self, at: CalendarTime, config: &Config) -> Result<LogTime, Answer> {
        let expires = self.calendar.unwrap_or_default().log_time(at);
        let (given, limit) = (expires.since(self.time).0, config.ttl_max.0);
        match given > limit {
            true => Err(Answer::Refused(Refusal::TimeToLiveTooLong { given, limit })),
            false => Ok(expires),
        }
    }

    /// Where a write to the key goes, and what the key has now, unless that has expired.
    fn place<'a>(&self, key: &'a [u8]) -> (Place<'a>, Option<&Entry>) {
        let found = self.store.find(key);
        let live = found
            .map(|(_, entry)| entry)
            .filter(|entry| !entry.is_expired(self.time));
        let former = match (found, live) {
            (None, _) => Former::Absent,
            (Some((id, _)), None) => Former::Expired(id),
            (Some((id, _)), Some(entry)) => Former::Live {
                id,
                size: entry.size(),
            },
        };
        (Place { key, former }, live)
    }

    /// `None` if the key is absent or has expired.
    fn live(&self, key: &[u8]) -> Option<(EntryId, &Entry)> {
        let found = self.store.find(key);
        found.filter(|(_, cached)| !cached.is_expired(self.time))
    }

    /// `None` if the entry is absent or has expired.
    fn live_at(&self, entry: EntryId) -> Option<&Entry> {
        let cached = self.store.get(entry);
        cached.filter(|cached| !cached.is_expired(self.time))
    }

    fn write(&mut self, place: Place<'_>, content: Content<'_>, out: &mut Applied) -> Executed {
        let (value, version, _) = content;
        let given = (place.key.len() + value.len()) as u64;
        let (more, own) = match place.former {
            Former::Live { id, size } => (
                Size {
                    keys: 0,
                    bytes: given.saturating_sub(size),
                },
                Some(id),
            ),
            Former::Absent | Former::Expired(_) => (Size::of_key(given), None),
        };
        self.check_room(given, more, own)?;
        self.store.written += Size::of_key(given).memory();
        // A new write to an expired key gets a new entry id.
        let known = match place.former {
            Former::Expired(entry) => {
                self.remove_and_report(entry, RemovalReason::Expired, out);
                None
            }
            Former::Live { id, .. } => {
                let evicted = self.make_room(more, own, out);
                // The key itself may have been evicted.
                let stays = !evicted || self.store.get(id).is_some();
                stays.then_some(id)
            }
            Former::Absent => None,
        };
        if let Some(id) = known {
            let (entry, before) = self.store.update(id, |entry| entry.overwrite(content));
            self.eviction.resize(id, entry.position, (before, given));
            entry.position = self.eviction.access(id, entry.known());
        } else {
            self.make_room(Size::of_key(given), None, out);
            self.entries_created += 1;
            let id = EntryId(self.entries_created);
            let position = self.eviction.insert(id, key_hash(place.key), given);
            let entry = Entry::new(place.key, content, position);
            let is_new = self.store.insert(id, entry);
            debug_assert!(is_new, "{id} or its key was there already");
        }
        Ok(Answer::Written { version })
    }

    fn delete(&mut self, key: &[u8], out: &mut Applied) -> Answer {
        let known = self.store.find(key);
        let known = known.map(|(entry, cached)| (entry, cached.is_expired(self.time)));
        match known {
            Some((entry, true)) => self.remove_and_report(entry, RemovalReason::Expired, out),
            Some((entry, false)) => drop(self.remove(entry)),
            None => {}
        }
        let existed = known.is_some_and(|(_, expired)| !expired);
        Answer::Deleted { existed }
    }

    /// Removes an entry and reports it in `out`.
    fn remove_and_report(&mut self, entry: EntryId, why: RemovalReason, out: &mut Applied) {
        if let Some(gone) = self.remove(entry) {
            let (size, key) = (gone.size(), Bytes::copy_from_slice(gone.key()));
            out.removed.push(Removed { key, size, why });
        }
    }

    fn remove(&mut self, entry: EntryId) -> Option<Entry> {
        self.eviction.remove(entry, &mut self.store.entries);
        self.store.remove(entry)
    }

    fn touch(&mut self, key: &Bytes, expires: Option<LogTime>) -> Answer {
        let Some((id, _)) = self.live(key) else {
            return Answer::Touched { existed: false };
        };
        let (entry, _) = self.store.update(id, |cached| cached.expires = expires);
        entry.position = self.eviction.access(id, entry.known());
        Answer::Touched { existed: true }
    }

    fn increment(&mut self, index: Index, (key, by): (&Bytes, i64), out: &mut Applied) -> Executed {
        let (place, cached) = self.place(key);
        let expires = cached.and_then(|cached| cached.expires);
        let Some(before) = cached.map_or(Some(0), |cached| parse_number(cached.value())) else {
            return Err(Answer::Refused(Refusal::NotANumber));
        };
        let Some(value) = before.checked_add(by) else {
            return Err(Answer::Refused(Refusal::Overflow { value: before, by }));
        };
        let (text, version) = (value.to_string(), index.0);
        self.write(place, (text.as_bytes(), version, expires), out)?;
        Ok(Answer::Counted { value, version })
    }

    fn append(
        &mut self,
        (index, config): (Index, &Config),
        (key, value): (&Bytes, &Bytes),
        out: &mut Applied,
    ) -> Executed {
        let (place, cached) = self.place(key);
        let expires = cached.and_then(|cached| cached.expires);
        let before = cached.map_or(&[][..], Entry::value);
        let (given, limit) = ((before.len() + value.len()) as u64, config.value_bytes);
        if given > limit {
            return Err(Answer::Refused(Refusal::ValueTooLong { given, limit }));
        }
        let (whole, version) = ([before, value].concat(), index.0);
        self.write(place, (&whole, version, expires), out)?;
        let bytes = given;
        Ok(Answer::Appended { bytes, version })
    }

    /// `found_bytes` limits what all reads find together. A failed batch changes nothing: the state
    /// goes back to a copy. Without a copy, writes change the store in place, so there is one only if
    /// an operation may fail after another one has changed something.
    fn batch(
        &mut self,
        (index, config): (Index, &Config),
        operations: &[Operation],
        out: &mut Applied,
    ) -> Executed {
        let expects = |operation: &&Operation| matches!(operation, Operation::Expect { .. });
        let mut later = operations.iter().skip_while(expects).skip(1);
        let copy = later
            .any(|operation| self.may_fail(operation))
            .then(|| self.clone());
        let removed = out.removed.len();
        self.prefetch(operations);
        let mut answers = Vec::with_capacity(operations.len());
        let mut found = 0;
        for (operation, at) in operations.iter().zip(0..) {
            let done = self.execute((index, config), operation, out);
            match done.and_then(|answer| limit_found(answer, &mut found, config.found_bytes)) {
                Ok(answer) => answers.push(answer),
                Err(answer) => {
                    if let Some(copy) = copy {
                        *self = copy;
                    }
                    out.removed.truncate(removed);
                    let answer = Box::new(answer);
                    return Err(Answer::BatchNotDone { at, answer });
                }
            }
        }
        Ok(Answer::Batch(answers))
    }

    fn prefetch(&self, operations: &[Operation]) {
        if operations.len() > 1 {
            let keys = operations.iter().filter_map(Operation::key);
            self.store
                .prefetch(&Vec::from_iter(keys.map(|key| key_hash(key))));
        }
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
    fn answer(
        &mut self,
        (index, config): (Index, &Config),
        operation: &Operation,
        out: &mut Applied,
    ) -> Answer {
        match config.rejection(operation) {
            Some(answer) => answer,
            None => self
                .execute((index, config), operation, out)
                .unwrap_or_else(|not_done| not_done),
        }
    }

    fn series(
        &mut self,
        (index, config): (Index, &Config),
        operations: &[Operation],
        out: &mut Applied,
    ) -> Answer {
        self.prefetch(operations);
        let mut answers = Vec::with_capacity(operations.len());
        let mut found = 0;
        for operation in operations {
            let answer = self.answer((index, config), operation, out);
            found += answer.found_bytes();
            answers.push(answer);
            if found >= config.found_bytes {
                break;
            }
        }
        Answer::Series(answers)
    }

    /// Refuses a read of several keys that finds more than `found_bytes`. `now` is the time for which
    /// it says how long keys still live.
    fn find(&self, query: &Query, (now, config): (LogTime, &Config)) -> Result<Found, Refusal> {
        let max_bytes = config.found_bytes;
        let value = |key: &Bytes| self.live(key).map(|(_, cached)| cached.versioned());
        match query {
            // `value_bytes` limits a single value.
            Query::Get { key } => Ok(Found::Value(value(key))),
            Query::GetMany { keys } => {
                let live = keys.iter().filter_map(|key| self.live(key));
                let found = live.map(|(_, cached)| cached.value().len() as u64).sum();
                match found > max_bytes {
                    true => Err(Refusal::FoundTooLarge {
                        found,
                        limit: max_bytes,
                    }),
                    false => Ok(Found::Values(keys.iter().map(value).collect())),
                }
            }
            Query::List {
                prefix,
                after,
                limit,
            } => Ok(self.page(prefix, after.as_deref(), (*limit, max_bytes))),
            Query::Describe { keys } => {
                let describe = |key: &Bytes| {
                    self.live(key).map(|(_, cached)| Description {
                        version: cached.version,
                        bytes: cached.value().len() as u64,
                        left: cached.expires.map(|expires| expires.since(now)),
                    })
                };
                Ok(Found::Described(keys.iter().map(describe).collect()))
            }
            Query::Count => {
                let keys = self.store.len() - self.store.expired(self.time);
                Ok(Found::Counted { keys: keys as u64 })
            }
            Query::Scan { after, limit } => Ok(self.scan(*after, (*limit, max_bytes))),
            Query::Expiry { key } => {
                let calendar = self.calendar.unwrap_or_default();
                let expires = self.live(key).map(|(_, cached)| cached.expires);
                Ok(Found::Expiry(expires.map(|at| Some(calendar.time(at?)))))
            }
            Query::Settings => Ok(Found::Settings(Level::TWO, config.named())),
        }
    }

    /// At most `limit` keys and `max_bytes` bytes, but at least one entry. Expired keys count as
    /// well, so that a page never takes long.
    fn scan(&self, after: EntryId, (limit, max_bytes): (u32, u64)) -> Found {
        let (mut keys, mut bytes, mut last) = (Vec::new(), 0, after);
        for ((entry, known), passed) in entries_after(&self.store.entries, after).zip(0..) {
            if passed == limit || bytes >= max_bytes {
                let next = Some(last);
                return Found::Scanned { keys, next };
            }
            last = entry;
            bytes += known.key().len() as u64;
            if !known.is_expired(self.time) {
                keys.push(Bytes::copy_from_slice(known.key()));
            }
        }
        Found::Scanned { keys, next: None }
    }

    /// At most `limit` keys and `max_bytes` bytes, but at least one key if there is any: a client
    /// could not continue after an empty page.
    fn page(&self, prefix: &[u8], after: Option<&[u8]>, (limit, max_bytes): (u32, u64)) -> Found {
        let all = self.store.with_prefix(prefix).into_iter();
        let later = all
            .map(|(_, known)| known)
            .filter(|known| after.is_none_or(|after| known.key() > after));
        let mut found = later.filter(|known| !known.is_expired(self.time));
        let mut keys: Vec<(Bytes, u64)> = Vec::new();
        let mut bytes = 0;
        let more = found.any(|known| {
            bytes += known.key().len() as u64;
            let full = keys.len() as u64 >= u64::from(limit);
            if full || (bytes > max_bytes && !keys.is_empty()) {
                return true;
            }
            keys.push((Bytes::copy_from_slice(known.key()), known.version));
            false
        });
        Found::Page { keys, more }
    }

    fn record_uses(&mut self, query: &Query) {
        for key in query.keys() {
            if let Some((entry, _)) = self.live(key) {
                self.record_use(entry);
            }
        }
    }

    /// Does nothing if the entry has left.
    pub(super) fn record_use(&mut self, id: EntryId) {
        let entries = &mut self.store.entries;
        let Some(entry) = entries.get(id.0) else {
            return;
        };
        let position = self.eviction.access(id, entry.known());
        // A change copies what a snapshot or the page's timeline shares, so make none without need.
        if position != entry.position {
            entries.get_mut(id.0).expect("it was just found").position = position;
        }
    }
}

/// The value as a number, if an increment would write it the same way. So `+1` and `01` are not
/// numbers, and adding 0 never changes a value.
fn parse_number(value: &[u8]) -> Option<i64> {
    let number: i64 = core::str::from_utf8(value).ok()?.parse().ok()?;
    (number.to_string().as_bytes() == value).then_some(number)
}

/// The answer, unless the reads of a batch have found more than `limit` bytes so far.
fn limit_found(answer: Answer, sum: &mut u64, limit: u64) -> Executed {
    *sum += answer.found_bytes();
    if *sum > limit {
        let found = *sum;
        return Err(Answer::Refused(Refusal::FoundTooLarge { found, limit }));
    }
    Ok(answer)
}

/// Queries.
impl Cache {
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Log time.
    #[must_use]
    pub fn time(&self) -> LogTime {
        self.state.time
    }

    /// Reads the present state. `now` is the present log time, at or after that of the last command.
    ///
    /// # Errors
    /// The result is larger than one answer may be.
    pub fn find(&self, query: &Query, now: LogTime) -> Result<Found, Refusal> {
        self.state.find(query, (now, &self.config))
    }

    /// Like [`Cache::find`], without the keys that have expired at `now`, though no entry says so yet.
    /// Another server may still find them, so this is for stale reads.
    ///
    /// # Errors
    /// The result is larger than one answer may be.
    pub fn find_unexpired(&self, query: &Query, now: LogTime) -> Result<Found, Refusal> {
        if !self.expires_by(query, now) {
            return self.find(query, now);
        }
        let later = State {
            time: now,
            ..self.state.clone()
        };
        later.find(query, (now, &self.config))
    }

    /// Whether a key that the read finds now will have expired at `until`.
    #[must_use]
    pub fn expires_by(&self, query: &Query, until: LogTime) -> bool {
        let soon = |cached: &Entry| !cached.is_expired(self.state.time) && cached.is_expired(until);
        match query {
            Query::Get { .. }
            | Query::GetMany { .. }
            | Query::Expiry { .. }
            | Query::Settings
            | Query::Describe { .. } => {
                let mut keys = query.keys().iter();
                keys.any(|key| {
                    self.state
                        .store
                        .find(key)
                        .is_some_and(|(_, known)| soon(known))
                })
            }
            // These may cover many keys, so any expiry counts.
            Query::List { .. } | Query::Count | Query::Scan { .. } => {
                self.state.store.expires_between(self.state.time, until)
            }
        }
    }

    /// In the past while expired keys wait for their removal.
    #[must_use]
    pub fn next_expiry(&self) -> Option<LogTime> {
        self.state.store.next_expiry()
    }

    /// When the next session expires if its client stays silent.
    #[must_use]
    pub fn next_session_expiry(&self) -> Option<LogTime> {
        self.state.sessions.next_expiry(&self.config)
    }

    /// `None` if the key is absent or has expired.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&Entry> {
        self.state.live(key).map(|(_, cached)| cached)
    }

    /// The name that the key has until it leaves the cache. `None` if it is absent or has expired.
    #[must_use]
    pub fn entry_of(&self, key: &[u8]) -> Option<EntryId> {
        self.state.live(key).map(|(entry, _)| entry)
    }

    /// Of the keys of one batch, the first in their order. It looks at all keys.
    #[must_use]
    pub fn last_written(&self) -> Option<&Entry> {
        let all = self.state.store.entries.values();
        all.max_by_key(|entry| (entry.version, Reverse(entry.key())))
    }

    /// All keys in order, including expired ones that are not removed yet.
    pub fn iter(&self) -> impl Iterator<Item = (EntryId, &Entry)> {
        self.state.store.with_prefix(&[]).into_iter()
    }

    /// Includes expired keys that are not removed yet.
    #[must_use]
    pub fn len(&self) -> usize {
        self.state.store.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.state.store.len() == 0
    }

    /// Bytes of all keys and values.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.state.store.bytes()
    }

    /// In bytes of keys and values.
    #[must_use]
    pub fn capacity(&self) -> u64 {
        self.state.capacity
    }

    #[must_use]
    pub fn policy(&self) -> PolicyKind {
        self.state
            .limits
            .refusing
            .unwrap_or(self.state.eviction.kind())
    }

    #[must_use]
    pub fn key_of(&self, entry: EntryId) -> Option<&[u8]> {
        self.state.store.get(entry).map(Entry::key)
    }

    /// What a model learns about an entry.
    #[must_use]
    pub fn features(&self, entry: EntryId) -> Option<Features> {
        let cached = self.state.live_at(entry)?;
        let left = cached.expires.map(|expires| expires.since(self.state.time));
        let left = left.map(Duration::as_micros);
        self.state.eviction.features(entry, left)
    }

    /// How many uses of an entry the policy has counted, and the entry's place in its queue: higher
    /// ones entered it later.
    #[must_use]
    pub fn usage(&self, entry: EntryId) -> Option<(u8, u64)> {
        let position = self.state.store.get(entry)?.position;
        Some((position.uses, position.place))
    }

    /// The entries that the policy would evict next if no client used any key, the first one first.
    #[must_use]
    pub fn next_victims(&self, count: usize) -> Vec<EntryId> {
        let entries = &self.state.store.entries;
        self.state.eviction.next_victims(entries, count)
    }

    /// The entries to ask a model about.
    #[must_use]
    pub fn candidates(&self, count: usize) -> Vec<Candidate> {
        let entries = &self.state.store.entries;
        let named = self.state.eviction.candidates(entries, count).into_iter();
        let candidates = named.filter_map(|entry| {
            let known = self.state.store.get(entry)?;
            Some(Candidate {
                entry,
                version: known.version,
                size: known.size(),
                features: self.features(entry)?,
            })
        });
        candidates.collect()
    }

    /// The number of uses so far: the clock of the usage history.
    #[must_use]
    pub fn uses(&self) -> u64 {
        self.state.eviction.tick()
    }

    /// Whether the entry exists and its latest use was not after use number `uses`.
    #[must_use]
    pub fn is_unused_since(&self, entry: EntryId, uses: u64) -> bool {
        let last = self.state.eviction.last_used(entry);
        last.is_some_and(|last| last <= uses)
    }

    /// A random entry, another one after each use, so that a model learns from all.
    #[must_use]
    pub fn random_entry(&self) -> Option<EntryId> {
        self.state.eviction.random_entries(1).first().copied()
    }

    #[must_use]
    pub fn session_count(&self) -> usize {
        self.state.sessions.len()
    }

    pub fn sessions(&self) -> impl Iterator<Item = (SessionId, &Session)> {
        self.state.sessions.iter()
    }

    /// Panics if an invariant is broken. It checks every key, so it is for tests and fuzzers.
    pub fn check_invariants(&self) {
        self.state
            .store
            .check_invariants(self.state.entries_created);
        // From level 2 on, limits may be lower than when a session was opened.
        let limits = (self.level() == Level::ONE).then_some(&self.config);
        self.state.sessions.check_invariants(limits);
        let (bytes, capacity) = (self.bytes(), self.state.capacity);
        assert!(
            bytes <= capacity || self.policy().refuses(),
            "{bytes} bytes in a capacity of {capacity}"
        );
    }

    /// Equal on servers with equal states.
    #[must_use]
    pub fn digest(&self) -> u64 {
        Fingerprint::of(&self.state)
    }

    /// A digest of all keys and their values, with the same encoding in every release. It reads all
    /// of them.
    #[must_use]
    pub fn content_digest(&self) -> u64 {
        let mut digest = Fingerprint::default();
        for (id, entry) in entries_after(&self.state.store.entries, EntryId(0)) {
            let expires = entry.expires.map_or(0, |expires| expires.0);
            for number in [id.0, entry.version, expires] {
                digest.write_u64(number);
            }
            digest.write(entry.key());
            digest.write(entry.value());
        }
        digest.finish()
    }
}

mod room;
mod settings;

pub(super) use room::Limits;
use room::Size;

#[cfg(test)]
mod properties;
#[cfg(test)]
mod tests;
