//! The replicated state machine: the same commands in the same order give the same state.
//!
//! Start at `Cache::apply_with`, which applies one log entry. `apply_once` filters out
//! repeated requests, and `state/operations.rs` executes the others. The only clock is *log time*,
//! the latest time that a leader has stamped on an applied entry.

use super::candidate::Candidate;
use super::command::SessionId;
use super::command::{Answer, Apply, KeyId, Operation, Victim};
use super::config::Config;
use super::eviction::{Eviction, Features};
use super::key_index::HashSecret;
use super::level::Calendar;
use super::log_command::{Command, StampedCommand};
use super::policy::EvictionPolicy;
use super::query::{Found, Query};
use super::refusal::Refusal;
use super::scripts::Scripts;
use super::session::{ClientSession, Lookup, SessionTable};
use super::store::{CachedKey, KeyCount, Store, keys_after};
use super::subscriptions::Subscriptions;
use super::wakeups::Notice;
use crate::OldRule;
use bytes::Bytes;
use core::cmp::Reverse;
use core::hash::{Hash, Hasher};
use flotilla_types::InjectedBug;

use flotilla_types::{Duration, Fingerprint, Index, Level, LogTime, Mutants};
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
    /// How many [`KeyId`]s were given out.
    pub(super) keys_created: u64,
    pub(super) store: Store,
    pub(super) eviction: Eviction,
    pub(super) sessions: SessionTable,
    pub(super) level: Level,
    /// How log time maps to calendar time. `None` before the founding.
    pub(super) calendar: Option<Calendar>,
    pub(super) limits: Limits,
    pub(super) scripts: Scripts,
    pub(super) subscriptions: Subscriptions,
    /// The recently removed keys, for WATCH. `None` until the first Redis command is applied.
    pub(super) removals: Option<Removals>,
}

/// The result of applying one log entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    pub answer: Answer,
    pub execution: Execution,
    /// The keys that expired or were evicted.
    pub removed: Vec<Removed>,
    pub sessions_expired: Vec<SessionId>,
}

/// What a server gives the cache for one entry, and what it gets besides `Applied`.
pub struct Applier<'a> {
    /// Runs Redis commands.
    pub interpreter: Option<Interpreter<'a>>,
    /// Receives the entry's notices for blocked clients and subscribers.
    pub notices: &'a mut Vec<Notice>,
    pub mutants: Mutants,
    /// The [work](MAX_WORK) of the entry's Redis commands.
    pub work: u64,
    /// The hits and misses of the entry's Redis commands. A duplicate has none.
    pub lookups: Lookups,
    /// An injected bug that has changed what the entry did.
    pub bug: Option<InjectedBug>,
}

impl<'a> Applier<'a> {
    /// Creates an applier without injected bugs.
    pub fn new(interpreter: Option<Interpreter<'a>>, notices: &'a mut Vec<Notice>) -> Applier<'a> {
        Applier {
            interpreter,
            notices,
            mutants: Mutants::default(),
            work: 0,
            lookups: Lookups::default(),
            bug: None,
        }
    }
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
    Evicted(EvictionPolicy),
    /// A model chose the key before room was needed.
    EvictedByModel,
}

/// The most reads of one key that count in one log entry. More would teach a policy nothing.
const MAX_READS: u32 = 4;

/// How many items of deleted collections one call of `free_garbage` frees.
const FREED_PER_STEP: u64 = 8_192;

impl Cache {
    #[must_use]
    pub fn new(config: Config) -> Cache {
        Cache::with_secret(config, HashSecret::default())
    }

    /// Creates an empty cache whose key index hashes with `secret`.
    #[must_use]
    pub fn with_secret(config: Config, secret: HashSecret) -> Cache {
        let mut store = Store::default();
        store.secret = secret;

        let state = State {
            time: LogTime::ZERO,
            capacity: config.capacity_bytes,
            keys_created: 0,
            store,
            eviction: Eviction::new(config.policy.tracked(), config.capacity_bytes),
            sessions: SessionTable::default(),
            level: crate::UNFOUNDED,
            calendar: None,
            limits: Limits::default(),
            scripts: Scripts::default(),
            subscriptions: Subscriptions::default(),
            removals: None,
        };
        Cache { config, state }
    }

    /// Applies the command at `index` of the log. The result depends on the log alone, and every
    /// server refuses the same commands. It refuses Redis commands: see [`Cache::apply_with`].
    pub fn apply(&mut self, index: Index, stamped: &StampedCommand) -> Applied {
        self.apply_with(index, stamped, &mut Applier::new(None, &mut Vec::new()))
    }

    /// Like `apply`, but runs Redis commands with the interpreter of `applier`.
    pub fn apply_with(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        applier: &mut Applier<'_>,
    ) -> Applied {
        // A new leader's stamp may be earlier, but log time never goes back.
        self.state.time = self.state.time.max(stamped.time);
        let mut out = Output::new(core::mem::take(applier.notices));
        self.expire(&mut out);

        // Count the reads that bypassed the log, so that all servers evict the same keys.
        for read in &stamped.reads {
            for _ in 0..read.times.min(MAX_READS) {
                self.state.record_use(read.entry);
            }
        }

        let now = self.state.time;
        let answer = match &stamped.command {
            Command::OpenSession => {
                while let Some(silent) = self.state.sessions.make_room(&self.config) {
                    out.sessions_expired.push(silent);
                }
                Answer::SessionOpened(self.state.sessions.open(now, index.0))
            }
            Command::KeepAlive(session) => self.keep_alive(*session, index),
            Command::CloseSession(session) => {
                self.state.sessions.close(*session);
                self.state.end_subscriptions(*session, &mut out.notices);
                Answer::SessionClosed
            }
            Command::Apply(apply) => self.apply_once(index, apply, applier, &mut out),
            Command::Advance => Answer::Advanced,
            Command::Compare => {
                // Servers clone the contents at this entry to compare digests, so later writes
                // copy.
                self.expect_copies();
                Answer::Advanced
            }
            Command::Evict(chosen) => self.evict_chosen(chosen, &mut out),
            Command::Configure(change) => self.configure(*change, &mut out),
            Command::Found(founding) => self.apply_founding(founding, &mut out),
            Command::Restarted(restarted) => self.change_settings(&restarted.agreed, &mut out),
            Command::SetParameters(new) if !self.follows(OldRule::NoPolicyParameters) => {
                self.state.eviction.set_parameters(*new);
                Answer::Configured
            }
            // That rule refuses them as unknown settings.
            Command::SetParameters(new) => self.change_settings(&new.named(), &mut out),
            Command::Ahead(by) => self.set_ahead(*by),
        };

        // Free deleted collections in proportion to the work done. Adding an item costs more than 8
        // units, so items are freed faster than they can be added.
        self.state.store.garbage.free(applier.work / 8);
        for session in &out.sessions_expired {
            self.state.end_subscriptions(*session, &mut out.notices);
        }

        *applier.notices = out.notices;
        Applied {
            answer,
            execution: out.execution,
            removed: out.removed,
            sessions_expired: out.sessions_expired,
        }
    }

    /// Frees a part of the large collections that were removed. It changes no result.
    pub fn free_garbage(&mut self) {
        if !self.state.store.garbage.is_empty() {
            self.state.store.garbage.free(FREED_PER_STEP);
        }
    }

    /// Removes expired keys and sessions, at most `expired_per_entry`, so that no step takes too
    /// long.
    fn expire(&mut self, out: &mut Output) {
        let time = self.state.time;
        for _ in 0..self.config.expired_per_entry {
            if let Some(id) = self.state.store.first_expired(time) {
                self.state
                    .remove_and_report(id, RemovalReason::Expired, out);
            } else if let Some(session) = self.state.sessions.expire_one(time, &self.config) {
                out.sessions_expired.push(session);
            } else {
                break;
            }
        }
    }

    fn keep_alive(&mut self, session: SessionId, index: Index) -> Answer {
        let time = self.state.time;
        let expired = self.state.sessions.is_expired(session, time, &self.config);
        if expired || !self.state.sessions.record_activity(session, time, index.0) {
            return Answer::Refused(Refusal::SessionExpired { session });
        }
        Answer::SessionKept
    }

    /// Shares equal parts with a cache that has applied almost the same log, to save memory.
    pub fn share_with(&mut self, other: &Cache) {
        self.state.store.share_with(&other.state.store);
    }

    /// Executes a client's request unless its session has seen it before (dissertation, section
    /// 6.3).
    fn apply_once(
        &mut self,
        index: Index,
        apply: &Apply,
        applier: &mut Applier<'_>,
        out: &mut Output,
    ) -> Answer {
        let Apply {
            session,
            sequence,
            acknowledged,
            ref operation,
        } = *apply;

        let now = self.state.time;
        if self.state.sessions.is_expired(session, now, &self.config) {
            out.execution = Execution::Refused;
            return Answer::Refused(Refusal::SessionExpired { session });
        }
        self.state.sessions.record_activity(session, now, index.0);

        let lookup = self
            .state
            .sessions
            .look_up(session, sequence, acknowledged, &self.config);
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
                // A raise is applied in its stored form, as every release applies it.
                let answer = match &*operation.stored() {
                    Operation::Configure(settings) => self.change_settings(settings, out),
                    _ => {
                        let mut applying = Applying {
                            index,
                            config: &self.config,
                            session,

                            interpreter: applier.interpreter,
                            mutants: applier.mutants,
                            bug: None,
                            work: 0,
                            work_limit: 0,
                            when_full: WhenFull::default(),
                            compiled: Compiled::default(),
                            lookups: Lookups::default(),
                        };
                        self.state.store.note_operation(0);
                        let answer = self.state.answer(&mut applying, operation, out);
                        applier.work = applying.work;
                        applier.lookups = applying.lookups;
                        applier.bug = applying.bug;
                        answer
                    }
                };

                // Refusals are remembered too, or a later copy of the request might succeed.
                self.state
                    .sessions
                    .remember(session, sequence, answer.clone());
                answer
            }
        }
    }

    /// Evicts the keys that a model chose, except those that were written since.
    fn evict_chosen(&mut self, chosen: &[Victim], out: &mut Output) -> Answer {
        let before = out.removed.len();
        for Victim { entry: id, version } in chosen {
            if self
                .state
                .live_at(*id)
                .is_some_and(|cached| cached.version == *version)
            {
                self.state
                    .remove_and_report(*id, RemovalReason::EvictedByModel, out);
            }
        }

        let entries = (out.removed.len() - before) as u64;
        Answer::Evicted { entries }
    }
}

/// Queries.
impl Cache {
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the log time.
    #[must_use]
    pub fn time(&self) -> LogTime {
        self.state.time
    }

    /// Reads the present state. `now` is the present log time, at or after that of the last
    /// command.
    ///
    /// # Errors
    /// The result is larger than one answer may be.
    pub fn find(&self, query: &Query, now: LogTime) -> Result<Found, Refusal> {
        self.state.find(query, now, &self.config)
    }

    /// Like [`Cache::find`], without the keys that have expired at `now`, though no entry says so
    /// yet. Another server may still find them, so this is for stale reads.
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
        later.find(query, now, &self.config)
    }

    /// Tells whether a key that the read finds now will have expired at `until`.
    #[must_use]
    pub fn expires_by(&self, query: &Query, until: LogTime) -> bool {
        match query {
            Query::Get { .. }
            | Query::GetMany { .. }
            | Query::Expiry { .. }
            | Query::Settings
            | Query::Copies(_)
            | Query::Describe { .. } => query
                .keys()
                .iter()
                .any(|key| self.key_expires_by(0, key, until)),
            Query::Watch { database, keys } => keys
                .iter()
                .any(|key| self.key_expires_by(*database, key, until)),
            // These may cover many keys, so any expiry counts.
            Query::List { .. } | Query::Count | Query::Scan { .. } | Query::Redis(_) => {
                self.any_expires_by(until)
            }
        }
    }

    #[must_use]
    pub fn key_expires_by(&self, database: u8, key: &[u8], until: LogTime) -> bool {
        let found = self.state.store.find(database, key);
        found.is_some_and(|(_, cached)| {
            !cached.is_expired(self.state.time) && cached.is_expired(until)
        })
    }

    #[must_use]
    pub fn any_expires_by(&self, until: LogTime) -> bool {
        self.state.store.expires_between(self.state.time, until)
    }

    /// Returns the earliest expiry of a key. It is in the past while expired keys wait for their
    /// removal.
    #[must_use]
    pub fn next_expiry(&self) -> Option<LogTime> {
        self.state.store.next_expiry()
    }

    /// Returns when the next session expires if its client stays silent.
    #[must_use]
    pub fn next_session_expiry(&self) -> Option<LogTime> {
        self.state.sessions.next_expiry(&self.config)
    }

    /// Looks up a key in database 0. Returns `None` if the key is absent or has expired.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&CachedKey> {
        self.state.live(key).map(|(_, cached)| cached)
    }

    /// Like [`Cache::get`], in any database.
    #[must_use]
    pub fn get_in(&self, database: u8, key: &[u8]) -> Option<&CachedKey> {
        let (_, cached) = self.state.find_for_write(database, key);
        cached
    }

    /// Looks up a key by its id. Returns `None` if it was removed or has expired.
    #[must_use]
    pub fn get_by_id(&self, id: KeyId) -> Option<&CachedKey> {
        self.state.live_at(id)
    }

    /// Returns the id that a key has until it is removed, or `None` if it is absent or has expired.
    #[must_use]
    pub fn id_of(&self, key: &[u8]) -> Option<KeyId> {
        self.state.live(key).map(|(id, _)| id)
    }

    /// Returns the most recently written key, or the smallest of several that one log entry wrote.
    /// It scans all keys.
    #[must_use]
    pub fn last_written(&self) -> Option<&CachedKey> {
        let all = self.state.store.keys.values();
        all.max_by_key(|cached| (cached.version, Reverse(cached.key())))
    }

    /// Lists all keys in order, including expired ones that are not removed yet.
    pub fn iter(&self) -> impl Iterator<Item = (KeyId, &CachedKey)> {
        self.state.store.with_prefix(&[]).into_iter()
    }

    /// Counts the keys, including expired ones that are not removed yet.
    #[must_use]
    pub fn len(&self) -> usize {
        self.state.store.len()
    }

    /// Returns the key counts of each database, including expired keys that are not removed yet.
    #[must_use]
    pub fn key_counts(&self) -> &[KeyCount] {
        self.state.store.counts()
    }

    #[must_use]
    pub fn scripts(&self) -> &Scripts {
        &self.state.scripts
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.state.store.len() == 0
    }

    /// Returns the bytes of all keys and values.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.state.store.bytes()
    }

    /// Returns the capacity, in bytes of keys and values.
    #[must_use]
    pub fn capacity(&self) -> u64 {
        self.state.capacity
    }

    #[must_use]
    pub fn policy(&self) -> EvictionPolicy {
        let refusing = self.state.limits.refusing;
        refusing.unwrap_or(self.state.eviction.kind().into())
    }

    #[must_use]
    pub fn key_of(&self, id: KeyId) -> Option<&[u8]> {
        self.state.store.get(id).map(CachedKey::key)
    }

    /// Returns what a model learns about a key.
    #[must_use]
    pub fn features(&self, id: KeyId) -> Option<Features> {
        let cached = self.state.live_at(id)?;
        let left = cached.expires.map(|expires| expires.since(self.state.time));
        let left = left.map(Duration::as_micros);
        self.state.eviction.features(id, left)
    }

    /// Returns how many uses of a key the policy has counted, and the key's serial number in its
    /// queue: higher ones entered it later.
    #[must_use]
    pub fn usage(&self, id: KeyId) -> Option<(u8, u64)> {
        let place = self.state.store.get(id)?.place;
        Some((place.uses, place.serial))
    }

    /// Tells whether one more use of a key could change which keys the policy evicts.
    #[must_use]
    pub fn is_use_relevant(&self, id: KeyId) -> bool {
        let cached = self.state.store.get(id);
        cached.is_some_and(|cached| self.state.eviction.is_use_relevant(cached.place))
    }

    /// Returns the keys that the policy would evict next if no client used any key, the first one
    /// first.
    #[must_use]
    pub fn next_victims(&self, count: usize) -> Vec<KeyId> {
        if self.state.limits.refusing.is_some() {
            return self.state.evictable(None).take(count).collect();
        }
        let keys = &self.state.store.keys;
        self.state.eviction.next_victims(keys, count)
    }

    /// Returns the keys to ask a model about.
    #[must_use]
    pub fn candidates(&self, count: usize) -> Vec<Candidate> {
        let keys = &self.state.store.keys;
        let named = self.state.eviction.candidates(keys, count).into_iter();
        let candidates = named.filter_map(|id| {
            let cached = self.state.store.get(id)?;
            Some(Candidate {
                entry: id,
                version: cached.version,
                size: cached.size(),
                features: self.features(id)?,
            })
        });
        candidates.collect()
    }

    /// Returns the number of uses so far: the clock of the usage history.
    #[must_use]
    pub fn uses(&self) -> u64 {
        self.state.eviction.tick()
    }

    /// Tells whether the key exists and its latest use was not after use number `uses`.
    #[must_use]
    pub fn is_unused_since(&self, id: KeyId, uses: u64) -> bool {
        let last = self.state.eviction.last_used(id);
        last.is_some_and(|last| last <= uses)
    }

    /// Returns the id of a random key, another one after each use, so that a model learns from all.
    #[must_use]
    pub fn random_id(&self) -> Option<KeyId> {
        self.state.eviction.random_ids(1).first().copied()
    }

    #[must_use]
    pub fn session_count(&self) -> usize {
        self.state.sessions.len()
    }

    #[must_use]
    pub fn session(&self, id: SessionId) -> Option<&ClientSession> {
        self.state.sessions.get(id)
    }

    pub fn sessions(&self) -> impl Iterator<Item = (SessionId, &ClientSession)> {
        self.state.sessions.iter()
    }

    /// Panics if an invariant is broken. It checks every key, so it is for tests and fuzzers.
    pub fn check_invariants(&self) {
        self.state.store.check_invariants(self.state.keys_created);
        let mut keys = self.state.store.keys.values();
        assert!(keys.all(|cached| cached.is_in_right_queue(&self.state.eviction)));

        // Replicated limits may be lower than when a session was opened.
        let limits = self.follows(OldRule::LocalSettings).then_some(&self.config);
        self.state.sessions.check_invariants(limits);

        let bytes = self.bytes();
        let capacity = self.state.capacity;
        assert!(
            bytes <= capacity || self.policy().nearest().refuses(),
            "{bytes} bytes in a capacity of {capacity}"
        );
    }

    /// Returns a digest of the whole state, which is equal on servers with equal states.
    #[must_use]
    pub fn digest(&self) -> u64 {
        Fingerprint::of(&self.state)
    }

    /// Returns a digest of all keys and their values, with the same encoding in every release. It
    /// reads all of them.
    #[must_use]
    pub fn content_digest(&self) -> u64 {
        let mut digest = Fingerprint::default();
        for (id, cached) in keys_after(&self.state.store.keys, KeyId(0)) {
            let expires = cached.expires.map_or(0, |expires| expires.0);
            for number in [id.0, cached.version, expires] {
                digest.write_u64(number);
            }
            digest.write(cached.key());
            digest.write(cached.value());
            if let Some(collection) = cached.collection() {
                collection.hash(&mut digest);
            }
        }
        digest.finish()
    }
}

mod capacity;
mod keys;
mod keyspace;
mod operations;
mod output;
mod pubsub;
mod reads;
mod settings;
mod undo;
mod watch;

use capacity::WhenFull;
use keyspace::Compiled;
pub use keyspace::{Interpreter, Keyspace, Lookups, MAX_WORK, Replied};
use operations::Applying;
use output::Output;
pub(super) use watch::Removals;
pub use watch::Seen;

pub use capacity::MIN_EXCESS;
pub(super) use capacity::{Limits, Size};

#[cfg(test)]
mod property_tests;
#[cfg(test)]
mod tests;
