//! The keys as a Redis command sees them. The command knows nothing of versions, sizes and
//! eviction.

mod atomic;
mod collections;
mod databases;
mod lookups;
mod notifications;
mod read_keys;
mod strings;

pub(super) use atomic::Compiled;
pub use lookups::Lookups;

use super::capacity::WhenFull;
use super::keys::NewValue;
use super::operations::{Applying, Executed};
use super::{Cache, Output, State};
use crate::notification::KeyEvent;
use crate::policy::EvictionPolicy;
use crate::store::{CachedKey, ReadKeys};
use crate::{
    AddedConfig, Answer, Config, FOUNDED, KeyCount, KeyId, Notice, OldRule, RedisCommand, Refusal,
    Scope, Scripts, Subscriptions,
};
use bytes::Bytes;
use core::cell::{Cell, RefCell};
use flotilla_types::{CalendarTime, Index, InjectedBug, Level, LogTime, Mutants, StableHash};

/// The most work of a command, a transaction or a script. A unit is about one instruction of Lua,
/// or 10 ns. It is the default of [`AddedConfig::work_units`]. Charges change only with the level.
pub const MAX_WORK: u64 = 100_000_000;

/// After this much work, the other commands of a series or a read wait for a later step.
pub(super) const STEP_WORK: u64 = 500_000;

/// The most bytes of replies in one step. Even with one more reply, they fit into a message between
/// servers.
const STEP_BYTES: u64 = 8 << 20;

const LOOKUP_WORK: u64 = 20;
const WRITE_WORK: u64 = 50;
/// The work for each key that a listing visits.
const VISIT_WORK: u64 = 2;
const BYTES_PER_WORK: u64 = 16;
/// The work for a read from an arbitrary place in a large data set, which misses the CPU's caches.
const MISS_WORK: u64 = 20;

/// Runs a Redis command, and returns its encoded reply.
pub type Interpreter<'a> = &'a dyn Fn(&mut Keyspace<'_>, &RedisCommand) -> Bytes;

/// All databases, of which one is selected. Methods that take `&self` change no replicated state,
/// and may run outside the log.
pub struct Keyspace<'a> {
    access: Access<'a>,
    config: &'a Config,
    database: u8,
    /// The present log time, at or after the time of the last entry.
    now: LogTime,
    /// Keys that expire by this time are absent.
    expired_by: LogTime,
    seed: Cell<u64>,
    work_left: Cell<u64>,
    /// Keys that were read, for the eviction policy.
    used: RefCell<Vec<KeyId>>,
    misses: Cell<u64>,
    lookups: Cell<Lookups>,
    counts_lookups: Cell<bool>,
    when_full: WhenFull,
    compiled: Compiled,
    refusal: Cell<Option<Refusal>>,
    /// Set during [`Keyspace::with_read_keys`].
    read_keys: Option<ReadKeys>,
    /// The injected bugs that are on, and one that has acted.
    pub(crate) mutants: Mutants,
    pub(crate) bug: Option<InjectedBug>,
    /// Whether a script is calling the present command.
    pub is_in_script: bool,
    /// Whether the present command's reply is in RESP3. The interpreter sets it.
    pub resp3: Cell<bool>,
}

enum Access<'a> {
    Read(&'a State),
    Write(&'a mut State, &'a mut Output, Index),
}

/// What Redis commands outside the log have found.
#[derive(Clone, Debug)]
pub struct Replied {
    /// The replies to the first commands, at least one. See
    /// [`Found::Replies`](crate::Found::Replies).
    pub replies: Vec<Vec<Bytes>>,
    /// The key's id, for each lookup that found one.
    pub used: Vec<KeyId>,
    pub misses: u64,
    /// The hits and misses as Redis counts them.
    pub lookups: Lookups,
    /// Whether the commands together have taken more work than a transaction may.
    pub exceeds_work: bool,
    /// `lookups` without those of the last command.
    earlier_lookups: Lookups,
}

impl Replied {
    /// Drops the last reply. Its hits and misses count when the command is repeated.
    pub fn withhold_last_reply(&mut self) {
        self.replies.pop();
        self.lookups = self.earlier_lookups;
    }
}

impl<'a> Keyspace<'a> {
    fn new(access: Access<'a>, config: &'a Config, now: LogTime, seed: u64) -> Keyspace<'a> {
        Keyspace {
            access,
            config,
            database: 0,
            now,
            expired_by: now,
            seed: Cell::new(seed),
            work_left: Cell::new(0),
            used: RefCell::default(),
            misses: Cell::new(0),
            lookups: Cell::default(),
            counts_lookups: Cell::new(false),
            when_full: WhenFull::default(),
            compiled: Compiled::default(),
            refusal: Cell::new(None),
            read_keys: None,
            mutants: Mutants::default(),
            bug: None,
            is_in_script: false,
            resp3: Cell::new(false),
        }
    }

    #[inline]
    fn state(&self) -> &State {
        match &self.access {
            Access::Read(state) => state,
            Access::Write(state, ..) => state,
        }
    }

    /// Returns the cluster's level, but at least 2, the first with Redis commands.
    #[must_use]
    #[inline]
    pub fn level(&self) -> Level {
        self.state().level.max(FOUNDED)
    }

    /// Tells whether the running entry is applied by this rule of an earlier level.
    #[must_use]
    #[inline]
    pub fn follows(&self, rule: OldRule) -> bool {
        rule.holds_at(self.level())
    }

    #[must_use]
    pub fn limits(&self) -> &Config {
        self.config
    }

    #[must_use]
    pub fn added_limits(&self) -> &AddedConfig {
        &self.state().limits.added
    }

    #[must_use]
    pub fn policy(&self) -> EvictionPolicy {
        self.state().settings(self.config).policy()
    }

    /// Remembers that the command has reached a limit, so that its error can name the setting.
    #[cold]
    pub fn refuse(&self, refusal: Refusal) -> Refusal {
        self.refusal.set(Some(refusal.clone()));
        refusal
    }

    pub fn take_refusal(&self) -> Option<Refusal> {
        self.refusal.take()
    }

    /// Tells whether the command runs in the log. Otherwise every method that writes panics.
    #[must_use]
    pub fn is_writable(&self) -> bool {
        matches!(self.access, Access::Write(..))
    }

    /// See [`Cache::memory`].
    #[must_use]
    pub fn used_memory(&self) -> u64 {
        self.state().used_memory()
    }

    /// See [`Cache::key_counts`].
    #[must_use]
    pub fn key_counts(&self) -> &[KeyCount] {
        self.state().store.counts()
    }

    #[must_use]
    pub fn database(&self) -> u8 {
        self.database
    }

    #[must_use]
    pub fn scripts(&self) -> &Scripts {
        &self.state().scripts
    }

    #[must_use]
    pub fn subscriptions(&self) -> &Subscriptions {
        &self.state().subscriptions
    }

    /// Returns log time, as the calendar shows it.
    #[must_use]
    pub fn now(&self) -> CalendarTime {
        self.state().calendar.unwrap_or_default().time(self.now)
    }

    /// Draws a random number, which is the same on all servers that apply this entry.
    #[must_use]
    pub fn random(&self) -> u64 {
        // Most draws choose a key or an item to read. A script's seed is charged the same.
        self.count_memory_access(2 * MISS_WORK);
        self.seed.set(StableHash::of(self.seed.get()).finish());
        self.seed.get()
    }

    /// Counts work before it is done. After a refusal, it refuses all work.
    #[inline]
    pub fn charge(&self, work: u64) -> Result<(), Refusal> {
        self.count(work);
        match self.work_left.get() {
            0 => Err(self.refuse(Refusal::TooMuchWork {
                limit: self.added_limits().work_units,
            })),
            _ => Ok(()),
        }
    }

    /// Counts work without failing, where the size limits bound it. The next `charge` may then
    /// fail.
    #[inline]
    fn count(&self, work: u64) {
        self.work_left
            .set(self.work_left.get().saturating_sub(work));
    }

    /// Counts the work of reading or copying scattered data. Without it, a command could run long
    /// enough to cause an election.
    #[inline]
    pub fn count_memory_access(&self, work: u64) {
        if !self.follows(OldRule::MemoryAccessIsFree) {
            self.count(work);
        }
    }

    /// Counts the work of copying or comparing bytes, without failing.
    #[inline]
    pub fn count_bytes(&self, bytes: usize) {
        self.count(bytes as u64 / BYTES_PER_WORK);
    }

    fn find(&self, key: &[u8]) -> Option<(KeyId, &CachedKey)> {
        self.count(LOOKUP_WORK);
        self.count_memory_access(MISS_WORK);
        self.count_bytes(key.len());
        let found = self.state().store.find(self.database, key);
        found.filter(|(_, cached)| self.is_visible(cached))
    }

    fn is_visible(&self, cached: &CachedKey) -> bool {
        cached.database() == self.database && !cached.is_expired(self.expired_by)
    }

    /// Looks up a key, and counts that as a use for eviction.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&CachedKey> {
        let found = self.find(key);
        self.note_lookup(found.is_some());
        let Some((id, cached)) = found else {
            self.misses.set(self.misses.get() + 1);
            return None;
        };
        self.used.borrow_mut().push(id);
        Some(cached)
    }

    /// Looks up a key without counting a use.
    #[must_use]
    pub fn peek(&self, key: &[u8]) -> Option<&CachedKey> {
        let found = self.find(key);
        self.note_lookup(found.is_some());
        found.map(|(_, cached)| cached)
    }

    /// Looks up a key for the condition of a write. It counts as a use, as in Redis, so a lock that
    /// others ask for is not evicted.
    #[must_use]
    pub fn before_write(&self, key: &[u8]) -> Option<&CachedKey> {
        if self.follows(OldRule::ConditionsAreNoUse) {
            self.peek(key)
        } else {
            self.get(key)
        }
    }

    #[must_use]
    pub fn expiry(&self, cached: &CachedKey) -> Option<CalendarTime> {
        let calendar = self.state().calendar.unwrap_or_default();
        cached.expires.map(|expires| calendar.time(expires))
    }

    /// Returns what the key counts towards `maxmemory`.
    #[must_use]
    pub fn memory(&self, cached: &CachedKey) -> u64 {
        super::capacity::Size::of_key(cached.size()).memory()
    }

    #[must_use]
    pub fn key_count(&self) -> u64 {
        let store = &self.state().store;
        self.count(VISIT_WORK * store.expired(self.expired_by).count() as u64);
        store.count(self.database, self.expired_by)
    }

    /// Lists the keys up to this id, youngest first. `None` stands for one that has expired, or
    /// belongs to another database. A key keeps its place as long as it exists.
    pub fn keys_up_to(&self, last: KeyId) -> impl Iterator<Item = (KeyId, Option<&CachedKey>)> {
        let stored = self.state().store.keys.range(0..=last.0).rev();
        stored.map(|(id, cached)| {
            self.count(VISIT_WORK);
            (KeyId(id), self.is_visible(cached).then_some(cached))
        })
    }

    #[must_use]
    pub fn random_key(&self) -> Option<&CachedKey> {
        let stored = &self.state().store.keys;
        let (oldest, _) = stored.first()?;
        let (youngest, _) = stored.last()?;
        let draw = || oldest + self.random() % (youngest - oldest + 1);
        // Try 32 random ids, which is fair. If none names a visible key, take the nearest key below
        // a random id, although that favors keys below long gaps, and else the youngest.
        let mut drawn = (0..32).filter_map(|_| stored.get(draw()));
        let below = |id| self.keys_up_to(KeyId(id)).find_map(|(_, cached)| cached);
        drawn
            .find(|cached| self.is_visible(cached))
            .or_else(|| below(draw()))
            .or_else(|| below(youngest))
    }
}

/// Methods for writing. Only commands in the log may change the state.
impl Keyspace<'_> {
    fn writable(&mut self) -> (&mut State, &mut Output, Index) {
        match &mut self.access {
            Access::Write(state, out, index) => (state, out, *index),
            Access::Read(_) => unreachable!("commands outside the log only read"),
        }
    }

    fn push_notice(&mut self, notice: Notice) {
        let (_, out, _) = self.writable();
        out.notices.push(notice);
    }

    /// Selects a database, which must be below [`DATABASES`](crate::DATABASES).
    pub fn select(&mut self, database: u8) {
        assert!(database < crate::DATABASES, "database {database}");
        self.database = database;
    }

    /// Refuses a value of this length before it is made.
    pub fn check_value(&self, bytes: u64) -> Result<(), Refusal> {
        let given = bytes;
        let limit = self.config.value_bytes;
        if given > limit {
            Err(self.refuse(Refusal::ValueTooLong { given, limit }))
        } else {
            Ok(())
        }
    }

    /// Refuses a script's call if a word is longer than one in a client's command may be.
    pub fn check_words(&self, words: &[Bytes]) -> Result<(), Refusal> {
        let refusal = self.config.check_words(words);
        refusal.map_or(Ok(()), |refusal| Err(self.refuse(refusal)))
    }

    fn check_sizes(&self, key: &[u8], value_bytes: usize) -> Result<(), Refusal> {
        match self.config.check_key_length(key) {
            Some(refusal) => Err(self.refuse(refusal)),
            None => self.check_value(value_bytes as u64),
        }
    }

    fn log_time(&self, at: Option<CalendarTime>) -> Option<LogTime> {
        at.map(|at| self.state().calendar.unwrap_or_default().log_time(at))
    }

    /// Converts an expiry that a key is about to get, and counts the work of indexing it.
    fn new_expiry(&self, at: Option<CalendarTime>) -> Option<LogTime> {
        if at.is_some() {
            self.count_memory_access(3 * MISS_WORK);
        }
        self.log_time(at)
    }

    /// Sets a string. An expiry in the past deletes the key. After a refusal, nothing has changed.
    pub fn set(
        &mut self,
        key: &[u8],
        value: &[u8],
        expires: Option<CalendarTime>,
    ) -> Result<(), Refusal> {
        self.check_sizes(key, value.len())?;
        match self.new_expiry(expires) {
            Some(expires) if expires <= self.now => {
                self.delete(key);
                Ok(())
            }
            expires => self.write(key, value, |_| expires),
        }
    }

    /// Like [`Keyspace::set`], but the key keeps its expiry.
    pub fn set_value(&mut self, key: &[u8], value: &[u8]) -> Result<(), Refusal> {
        self.check_sizes(key, value.len())?;
        self.write(key, value, |before| before)
    }

    /// Sets all keys, without an expiry, or none. Each has the event `set`.
    pub fn set_all(&mut self, pairs: &[[Bytes; 2]]) -> Result<(), Refusal> {
        let may_fail = |[key, value]: &[Bytes; 2]| {
            self.check_sizes(key, value.len()).is_err()
                || self.state().may_lack_room((key.len() + value.len()) as u64)
        };
        let set = |keyspace: &mut Keyspace<'_>| {
            pairs
                .iter()
                .try_for_each(|[key, value]| keyspace.set_and_notify(key, value, None))
        };
        if pairs.iter().any(may_fail) {
            self.all_or_nothing(set)
        } else {
            self.state()
                .store
                .prefetch(pairs.iter().map(|[key, _]| key));
            set(self)
        }
    }

    fn write(
        &mut self,
        key: &[u8],
        value: &[u8],
        expiry: impl FnOnce(Option<LogTime>) -> Option<LogTime>,
    ) -> Result<(), Refusal> {
        self.count(WRITE_WORK);
        self.count_bytes(key.len() + value.len());
        let database = self.database;
        let when_full = self.when_full;
        let (state, out, index) = self.writable();
        let (target, before) = state.find_for_write(database, key);
        let expires = expiry(before.and_then(|cached| cached.expires));
        let value = NewValue::String(value.into());
        let written = state.write_value(target, value, index.0, expires, when_full, out);
        written.map_err(|refusal| self.refuse(refusal))
    }

    /// Sets or removes the expiry of a key, if it exists. A time in the past deletes the key. WATCH
    /// notices the change, and the key has the event `expire`, `persist` or `del`.
    pub fn set_expiry(&mut self, key: &[u8], expires: Option<CalendarTime>) {
        let expires = self.new_expiry(expires);
        if expires.is_some_and(|expires| expires <= self.now) {
            self.delete_and_notify(key);
        } else if let Some((id, _)) = self.find(key) {
            self.count(WRITE_WORK);
            let (state, _, index) = self.writable();
            let (cached, _) = state.store.update(id, |cached| {
                cached.version = index.0;
                cached.expires = expires;
            });
            cached.count_write(id, &mut state.eviction);
            let event = if expires.is_some() {
                KeyEvent::EXPIRE
            } else {
                KeyEvent::PERSIST
            };
            self.notify(event, key);
        }
    }

    /// Deletes a key. Returns whether the key existed.
    pub fn delete(&mut self, key: &[u8]) -> bool {
        self.count(WRITE_WORK);
        self.count_bytes(key.len());
        let database = self.database;
        let (state, out, _) = self.writable();
        state.delete(database, key, out)
    }

    /// Caches a script. `is_loaded` is true for SCRIPT LOAD, whose scripts outlast those of EVAL.
    pub fn keep_script(&mut self, name: &[u8], source: &[u8], is_loaded: bool) {
        let (state, ..) = self.writable();
        state.scripts.keep(name, source, is_loaded);
    }

    pub fn flush_scripts(&mut self) {
        let (state, ..) = self.writable();
        state.scripts = Scripts::default();
    }

    /// Publishes a message for the subscribers of the channel, and of these patterns.
    pub fn publish(
        &mut self,
        scope: Scope,
        channel: &Bytes,
        patterns: Vec<Bytes>,
        message: &Bytes,
    ) {
        self.push_notice(Notice::Published {
            scope,
            channel: channel.clone(),
            patterns,
            message: message.clone(),
        });
    }
}

impl State {
    pub(crate) fn follows(&self, rule: OldRule) -> bool {
        rule.holds_at(self.level)
    }

    pub(super) fn step_bytes(&self, config: &Config) -> u64 {
        if self.follows(OldRule::LargeSteps) {
            config.found_bytes
        } else {
            config.found_bytes.min(STEP_BYTES)
        }
    }

    /// Runs a Redis command in the log. An error reply is `Err`, so that it undoes a transaction.
    pub(super) fn interpret(
        &mut self,
        applying: &mut Applying<'_>,
        command: &RedisCommand,
        out: &mut Output,
    ) -> Executed {
        let interpreter = applying.interpreter.ok_or(Refusal::NoInterpreter)?;
        // From the first Redis command on, remember removed keys for WATCH.
        self.removals.get_or_insert_default();
        let written = self.store.written;

        let now = self.time;
        let seed = StableHash::of(applying.index.0)
            .number(applying.work)
            .finish();
        let mut keyspace = Keyspace::new(
            Access::Write(self, out, applying.index),
            applying.config,
            now,
            seed,
        );
        keyspace.select(command.database);
        keyspace.work_left.set(applying.work_limit - applying.work);
        keyspace.charge(LOOKUP_WORK)?;
        keyspace.compiled = core::mem::take(&mut applying.compiled);
        keyspace.when_full = applying.when_full;
        keyspace.mutants = applying.mutants;

        let reply = interpreter(&mut keyspace, command);
        applying.bug = applying.bug.or(keyspace.bug);
        applying.compiled = keyspace.compiled;
        let when_full = keyspace.when_full;
        applying.work = applying.work_limit - keyspace.work_left.get();
        if !command.is_probe {
            applying.lookups += keyspace.lookups.get();
        }

        if !command.touches() {
            keyspace.used.get_mut().clear();
        }
        for id in keyspace.used.into_inner() {
            // Skip the keys that this log entry wrote, because the write has counted their use.
            if self
                .store
                .get(id)
                .is_some_and(|cached| cached.version != applying.index.0)
            {
                self.record_use(id);
            }
        }

        if !applying.when_full.defers {
            self.end_deferral(when_full, written, out);
        }
        if reply.starts_with(b"-") {
            Err(Answer::Reply(reply))
        } else {
            Ok(Answer::Reply(reply))
        }
    }
}

impl Cache {
    /// Runs Redis commands that only read, until they have found `found_bytes` or taken a step's
    /// time. `now` is as for [`Cache::find`]. Keys that expire by `expired_by` are absent, like
    /// those that the log has expired.
    pub fn read(
        &self,
        commands: &[RedisCommand],
        now: LogTime,
        expired_by: LogTime,
        seed: u64,
        interpreter: impl Fn(&Keyspace<'_>, &RedisCommand) -> Vec<Bytes>,
    ) -> Replied {
        self.read_with_scripts(commands, now, expired_by, seed, |keyspace, command| {
            interpreter(keyspace, command)
        })
    }

    /// Like [`Cache::read`]. A script may select another database, but the keyspace is not
    /// [writable](Keyspace::is_writable).
    pub fn read_with_scripts(
        &self,
        commands: &[RedisCommand],
        now: LogTime,
        expired_by: LogTime,
        seed: u64,
        interpreter: impl Fn(&mut Keyspace<'_>, &RedisCommand) -> Vec<Bytes>,
    ) -> Replied {
        let max_work = self.state.limits.added.work_units;
        let keys = commands.iter().filter_map(|command| command.words.get(1));
        self.state.store.prefetch(keys);
        let mut keyspace = Keyspace::new(Access::Read(&self.state), &self.config, now, seed);
        keyspace.expired_by = expired_by.max(self.state.time);
        keyspace.used.get_mut().reserve(commands.len());

        let mut replies = Vec::with_capacity(commands.len());
        let mut bytes = 0;
        let mut work = 0;
        let mut lookups = Lookups::default();
        let mut earlier_lookups = lookups;
        for command in commands {
            keyspace.database = command.database;
            keyspace.work_left.set(max_work);
            let used = keyspace.used.get_mut().len();
            let misses = keyspace.misses.get();
            let reply = interpreter(&mut keyspace, command);
            if !command.touches() {
                keyspace.used.get_mut().truncate(used);
                keyspace.misses.set(misses);
            }
            let counted = keyspace.lookups.take();
            earlier_lookups = lookups;
            if !command.is_probe {
                lookups += counted;
            }

            bytes += reply.iter().map(|piece| piece.len() as u64).sum::<u64>();
            work += max_work - keyspace.work_left.get();
            replies.push(reply);
            if bytes >= self.state.step_bytes(&self.config) || work >= STEP_WORK {
                break;
            }
        }

        Replied {
            exceeds_work: work + LOOKUP_WORK * replies.len() as u64 > max_work,
            replies,
            used: keyspace.used.into_inner(),
            misses: keyspace.misses.get(),
            lookups,
            earlier_lookups,
        }
    }
}
