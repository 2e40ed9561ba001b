//! A single cache as clients see it: the states and answers that each operation allows.
//!
//! Clients cannot know which keys have expired or were evicted, so an operation may lead to several
//! states. The state may also be unknown in parts: an unknown key, value or version fits any first
//! answer, and is known from then on.

use super::call::{Call, Footprint, LogPlace, Response};
use super::foreign_keys::ForeignKeys;
use crate::string_commands::StringCommand;
use bytes::Bytes;
use flotilla_cache::Answer;
use flotilla_sim::Operation;
use flotilla_types::{Duration, Instant, Map};
use std::sync::Arc;

mod commands;
mod conditions;

/// The contents of all keys. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct State {
    /// Keys about which something is known.
    keys: Map<Arc<str>, Arc<KeyState>>,
    /// Whether all other keys are unknown. If not, they are absent.
    others_unknown: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct KeyState {
    /// `None` if the key is absent.
    content: Option<Content>,
    /// The call that wrote it; `None` if that is unknown.
    writer: Option<u64>,
    /// The latest place in the log of a call that used this key.
    newest: LogPlace,
}

/// What is known about an existing key; `None` is unknown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Content {
    value: Option<Bytes>,
    version: Option<u64>,
    expiry: Expiry,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Expiry {
    Never,
    /// The key expires `ttl` after a time between `began` and `ended`, if that is known.
    After {
        began: Instant,
        ended: Option<Instant>,
        ttl: Duration,
    },
    Unknown,
}

/// Conditions under which keys may disappear.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// A cache has been full, so any key may have been evicted.
    pub may_evict: bool,
    /// The highest rate of any clock so far, in parts per million above true time.
    pub fastest_ppm: u64,
    /// The lowest rate of any clock so far, in parts per million below true time.
    pub slowest_ppm: u64,
    /// Keys expire at most this much late on the leader's clock.
    pub resolution: Duration,
    /// A clock was set, so nothing is known about expiry.
    pub clocks_set: bool,
}

/// The conditions under which an operation takes effect.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) call: &'a Call,
    pub(super) environment: Environment,
    pub(super) foreign: &'a ForeignKeys,
    /// The latest time at which it takes effect.
    pub(super) by: Instant,
}

/// A possible content of a key.
enum Possible {
    Absent,
    Present(Content),
}

impl State {
    pub(super) fn empty() -> State {
        State {
            keys: Map::new(),
            others_unknown: false,
        }
    }

    pub(super) fn unknown() -> State {
        State {
            others_unknown: true,
            ..State::empty()
        }
    }

    /// Joins two states that know different keys.
    pub(super) fn union(&self, other: &State) -> State {
        State {
            keys: self.keys.union(&other.keys),
            others_unknown: self.others_unknown || other.others_unknown,
        }
    }

    /// Returns the key's value: `Some(None)` if the key is absent; `None` if its value is unknown.
    pub(super) fn value_of(&self, key: &str) -> Option<Option<&Bytes>> {
        match self
            .keys
            .get(key)
            .map(|key_state| key_state.content.as_ref())
        {
            Some(Some(content)) => content.value.as_ref().map(Some),
            Some(None) => Some(None),
            None => (!self.others_unknown).then_some(None),
        }
    }

    /// Tells whether the key exists, and may have an expiry.
    pub(super) fn may_expire(&self, key: &str) -> bool {
        let content = self.keys.get(key).and_then(|known| known.content.as_ref());
        content.is_some_and(|content| content.expiry != Expiry::Never)
    }

    /// The known keys with this prefix.
    fn with_prefix<'s>(
        &'s self,
        prefix: &'s str,
    ) -> impl Iterator<Item = (&'s Arc<str>, &'s Arc<KeyState>)> {
        let onward = self.keys.range(Arc::from(prefix)..);
        onward.take_while(move |(key, _)| key.starts_with(prefix))
    }

    /// Whether both states have the same contents of these keys, written by the same calls.
    pub(super) fn agrees_on(&self, other: &State, touched: &Footprint<'_>) -> bool {
        fn compared<'s>(
            (key, key_state): (&'s Arc<str>, &'s Arc<KeyState>),
        ) -> (&'s str, &'s Option<Content>, Option<u64>) {
            (key, &key_state.content, key_state.writer)
        }
        let mut keys = touched.keys.iter();
        let mut prefixes = touched.prefixes.iter();
        keys.all(|key| {
            let here = self.keys.get_key_value(*key);
            let there = other.keys.get_key_value(*key);
            here.map(compared) == there.map(compared)
        }) && prefixes.all(|prefix| {
            self.with_prefix(prefix)
                .map(compared)
                .eq(other.with_prefix(prefix).map(compared))
        })
    }

    /// All possible contents of a key at this point.
    fn possible(&self, key: &str, context: &Context<'_>) -> Vec<Possible> {
        match self
            .keys
            .get(key)
            .map(|key_state| key_state.content.as_ref())
        {
            Some(None) => vec![Possible::Absent],
            Some(Some(content)) if context.must_vanish(content.expiry) => {
                vec![Possible::Absent]
            }
            Some(Some(content)) => {
                let mut possible = vec![Possible::Present(content.clone())];
                if context.may_vanish(content.expiry) {
                    possible.push(Possible::Absent);
                }
                possible
            }
            None if self.others_unknown => {
                let anything = Content {
                    value: None,
                    version: None,
                    expiry: Expiry::Unknown,
                };
                vec![Possible::Present(anything), Possible::Absent]
            }
            None => vec![Possible::Absent],
        }
    }

    /// Returns the state after an answer revealed the content of a key.
    fn learn(&self, key: &str, content: Option<Content>) -> State {
        let key_state = self.keys.get(key);
        let writer = key_state.and_then(|key_state| key_state.writer);
        let newest = key_state.map_or_default(|key_state| key_state.newest);
        self.set(
            key,
            KeyState {
                content,
                writer,
                newest,
            },
        )
    }

    /// Returns the state after an answer revealed the version of a key. A call is one log entry, so
    /// everything that it wrote has this version. `None` if that contradicts what is known.
    fn with_version(&self, key: &str, version: u64) -> Option<State> {
        let key_state = self.keys.get(key);
        let writer = key_state.and_then(|key_state| key_state.writer);
        let is_new = key_state
            .and_then(|key_state| key_state.content.as_ref()?.version)
            .is_none();
        let writer = match writer {
            Some(writer) if is_new => writer,
            _ => return Some(self.clone()),
        };

        let mut state = self.clone();
        for (other, key_state) in self
            .keys
            .iter()
            .filter(|(_, key_state)| key_state.writer == Some(writer))
        {
            let Some(content) = key_state.content.clone() else {
                continue;
            };
            if !content.may_have(version) {
                return None;
            }
            let version = Some(version);
            state = state.learn(other, Some(Content { version, ..content }));
        }
        Some(state)
    }

    fn write(&self, context: &Context<'_>, key: &str, content: Option<Content>) -> State {
        let writer = Some(context.call.number());
        let newest = self
            .keys
            .get(key)
            .map_or_default(|key_state| key_state.newest);
        self.set(
            key,
            KeyState {
                content,
                writer,
                newest,
            },
        )
    }

    fn set(&self, key: &str, key_state: KeyState) -> State {
        let mut state = self.clone();
        match self.keys.get_key_value(key) {
            Some((_, former)) if **former == key_state => None,
            Some((key, _)) => state.keys.insert(Arc::clone(key), Arc::new(key_state)),
            None => state.keys.insert(key.into(), Arc::new(key_state)),
        };
        state
    }

    /// The calls that wrote these keys, or all keys if none are given.
    pub(super) fn writers<'s>(
        &'s self,
        keys: Option<&'s Footprint<'_>>,
    ) -> impl Iterator<Item = u64> + 's {
        let is_meant = move |key: &str| keys.is_none_or(|keys| keys.names(key));
        let meant = self.keys.iter().filter(move |(key, _)| is_meant(key));
        meant.filter_map(|(_, key_state)| key_state.writer)
    }

    /// All states after the operation that agree with its answer, if it has one. Empty if its
    /// answer is impossible here.
    pub(super) fn after(&self, context: &Context<'_>) -> Vec<State> {
        let operation = &context.call.operation;
        let response = context.call.response();
        let Some(place) = context.call.log_place() else {
            return self.execute(context, operation, response.as_ref());
        };

        let touched = Footprint::of(operation);
        let named = touched.keys.iter().filter_map(|key| self.keys.get(*key));
        let listed = touched
            .prefixes
            .iter()
            .flat_map(|prefix| self.with_prefix(prefix));
        let mut before = named.chain(listed.map(|(_, key_state)| key_state));
        // The calls on a key must take effect in the order of the log.
        if before.any(|key_state| place.is_late(key_state.newest)) {
            return Vec::new();
        }

        let mut states = self.execute(context, operation, response.as_ref());
        for state in &mut states {
            for key in touched.keys.iter() {
                if let Some(key_state) = state.keys.get_mut(*key) {
                    Arc::make_mut(key_state).newest = place;
                }
            }
        }
        states
    }

    fn execute(
        &self,
        context: &Context<'_>,
        operation: &Operation,
        response: Option<&Response<'_>>,
    ) -> Vec<State> {
        match operation {
            Operation::Redis { .. } => match (StringCommand::of_request(operation), response) {
                (None, _) => vec![self.clone()],
                (Some(command), None) => self.command(context, command, None),
                (Some(command), Some(Response::Reply(reply))) => {
                    self.command(context, command, Some(reply))
                }
                (Some(_), Some(_)) => Vec::new(),
            },
            Operation::CompareAndSwap { key, .. } | Operation::Expect { key, .. }
                if context.foreign.contains(key) =>
            {
                vec![self.clone()]
            }
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => {
                let written = context.written(value, *ttl, response);
                self.swap(context, key, *expected, written, response)
            }
            Operation::Expect { key, version } => self.expect(context, key, *version, response),
            Operation::Describe { of } => match response {
                None => vec![self.clone()],
                Some(Response::Described(all)) => Vec::from_iter(self.describe(context, of, all)),
                Some(_) => Vec::new(),
            },
            Operation::List { prefix, after, .. } => match response {
                None => vec![self.clone()],
                Some(Response::Page(keys, more)) => {
                    self.list(context, prefix, after.as_deref(), keys, *more)
                }
                Some(_) => Vec::new(),
            },
            Operation::Batch { operations } => self.batch(context, operations, response),
            // See `Footprint`.
            _ => vec![self.clone()],
        }
    }

    fn swap(
        &self,
        context: &Context<'_>,
        key: &str,
        expected: Option<u64>,
        written: Content,
        response: Option<&Response<'_>>,
    ) -> Vec<State> {
        let mut states = Vec::new();
        for content in self.possible(key, context) {
            match (response, content) {
                (None | Some(Response::Written(_)), content) => {
                    let before = match (content, expected) {
                        (Possible::Absent, None) => Some(self.clone()),
                        (Possible::Present(content), Some(version))
                            if content.may_have(version) =>
                        {
                            self.with_version(key, version)
                        }
                        _ => None,
                    };
                    let after = |state: State| state.write(context, key, Some(written.clone()));
                    states.extend(before.map(after));
                }
                (Some(Response::NotSwapped(None)), Possible::Absent) if expected.is_some() => {
                    states.push(self.learn(key, None));
                }
                (Some(Response::NotSwapped(Some(current))), Possible::Present(content))
                    if content.may_have(*current) && expected != Some(*current) =>
                {
                    let version = Some(*current);
                    let seen =
                        |state: State| state.learn(key, Some(Content { version, ..content }));
                    states.extend(self.with_version(key, *current).map(seen));
                }
                _ => {}
            }
        }
        states
    }

    /// Returns the states that agree with a page of a listing. A page reveals every key from its
    /// start to its last key, or to the end.
    fn list(
        &self,
        context: &Context<'_>,
        prefix: &str,
        after: Option<&str>,
        response: &[&[u8]],
        more: bool,
    ) -> Vec<State> {
        let is_in_range = |key: &[u8]| {
            let follows = after.is_none_or(|after| key > after.as_bytes());
            follows && key.starts_with(prefix.as_bytes())
        };
        if !response.iter().all(|key| is_in_range(key)) {
            return Vec::new();
        }

        let last = response.last().copied();
        let mut state = self.clone();
        let is_listed = |key: &str| response.contains(&key.as_bytes());
        let is_covered =
            |key: &[u8]| is_in_range(key) && (!more || last.is_some_and(|last| key <= last));
        let candidates = self.with_prefix(prefix);
        let candidates = candidates.filter(|(key, _)| !context.foreign.contains(key));
        for (key, _) in candidates.filter(|(key, _)| is_covered(key.as_bytes())) {
            let mut possible = self.possible(key, context).into_iter();
            let fits =
                |content: &Possible| matches!(content, Possible::Present(_)) == is_listed(key);
            match possible.find(fits) {
                Some(Possible::Present(content)) => state = state.learn(key, Some(content)),
                Some(Possible::Absent) => state = state.learn(key, None),
                None => return Vec::new(),
            }
        }

        let mut judged = response
            .iter()
            .filter_map(|key| context.foreign.judged(key));
        if judged.any(|key| !self.keys.contains_key(key)) && !self.others_unknown {
            Vec::new()
        } else {
            vec![state]
        }
    }

    fn batch(
        &self,
        context: &Context<'_>,
        operations: &[Operation],
        response: Option<&Response<'_>>,
    ) -> Vec<State> {
        let execute_on_all =
            |states: Vec<State>, operation: &Operation, response: Option<&Answer>| {
                let response = response.map(Response::of_answer);
                let after = |state: &State| state.execute(context, operation, response.as_ref());
                states.iter().flat_map(after).collect::<Vec<State>>()
            };

        let initial = vec![self.clone()];
        match response {
            None => operations.iter().fold(initial, |states, operation| {
                execute_on_all(states, operation, None)
            }),
            Some(Response::Batch(answers)) if answers.len() == operations.len() => {
                let all = operations.iter().zip(*answers);
                all.fold(initial, |states, (operation, answer)| {
                    execute_on_all(states, operation, Some(answer))
                })
            }
            Some(Response::BatchNotDone(at, answer)) => {
                let Some(operation) = operations.get(*at) else {
                    return Vec::new();
                };
                let response = Response::of_answer(answer);
                let before = operations[..*at].iter().fold(initial, |states, operation| {
                    execute_on_all(states, operation, None)
                });
                // The failed operation's answer must be possible after the operations before it.
                // `Nothing` stands for a refusal that depends on no key, and so always fits.
                let fits = matches!(response, Response::Nothing)
                    || before.iter().any(|state| {
                        !state
                            .execute(context, operation, Some(&response))
                            .is_empty()
                    });
                if fits { vec![self.clone()] } else { Vec::new() }
            }
            Some(_) => Vec::new(),
        }
    }
}

impl Content {
    fn may_have(&self, version: u64) -> bool {
        self.version.is_none_or(|actual| actual == version)
    }
}

impl Context<'_> {
    fn written(
        &self,
        value: &str,
        ttl: Option<Duration>,
        response: Option<&Response<'_>>,
    ) -> Content {
        let version = match response {
            Some(Response::Written(version)) => Some(*version),
            _ => None,
        };
        Content {
            value: Some(Bytes::copy_from_slice(value.as_bytes())),
            version,
            expiry: self.expiry(ttl),
        }
    }

    fn expiry(&self, ttl: Option<Duration>) -> Expiry {
        let began = self.call.began.time;
        let ended = self.call.ended().map(|ended| ended.time);
        ttl.map_or(Expiry::Never, |ttl| Expiry::After { began, ended, ttl })
    }

    /// Whether a key may have disappeared without a delete.
    fn may_vanish(&self, expiry: Expiry) -> bool {
        self.environment.may_evict
            || match expiry {
                Expiry::Never => false,
                Expiry::Unknown => true,
                Expiry::After { began, ttl, .. } => {
                    let passed = u128::from(self.by.since(began).as_micros());
                    let rate = u128::from(1_000_000 + self.environment.fastest_ppm);
                    self.environment.clocks_set
                        || passed * rate >= u128::from(ttl.as_micros()) * 1_000_000
                }
            }
    }

    /// Whether a key must have expired on the clock of the answering leader. A new leader knows
    /// only the time of the newest entry, so time before its election does not count.
    fn must_vanish(&self, expiry: Expiry) -> bool {
        let Expiry::After {
            ended: Some(ended),
            ttl,
            ..
        } = expiry
        else {
            return false;
        };
        let Some(led_since) = self.call.led_since() else {
            return false;
        };
        let passed = self.call.began.time.since(ended.max(led_since)).as_micros();
        let rate = 1_000_000 - u128::from(self.environment.slowest_ppm);
        let max_lifetime =
            u128::from(ttl.as_micros()) + u128::from(self.environment.resolution.as_micros());
        !self.environment.clocks_set && u128::from(passed) * rate >= max_lifetime * 1_000_000
    }
}
