//! A naive cache that tests and checks compare with: it removes everything that has expired at
//! once, has no indexes, and spells out every rule where it applies. It does not choose what to
//! evict, but is told, and checks that the room was needed.
//!
//! Like the real cache, it leaves the meaning of Redis commands to its caller. If that lacks a
//! command, the keys that it writes become unknown (`keys.rs`). With such keys or with `maxmemory`,
//! the naive cache can't tell when the real one is full. It then accepts the reported evictions and
//! refusals, and still judges the other keys.

mod keys;
mod operations;

pub use keys::NaiveKeyspace;

use crate::session::encoded_size;
use crate::{
    Answer, Apply, ClusterSettings, Command, Config, Operation, RedisCommand, Refusal,
    RemovalReason, Removed, StampedCommand, UNFOUNDED,
};
use bytes::Bytes;
use flotilla_types::{Level, LogTime, SmallMap};
use keys::Keys;
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub struct NaiveCache {
    settings: ClusterSettings,
    time: LogTime,
    keys: Keys,
    /// Whether it can tell when the present entry needs room.
    predicts_room: bool,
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
    /// The real cache gave a wrong reply to a Redis command, removed a key that it must keep, or
    /// kept too much.
    Wrong(String),
    /// The naive cache needs the real one's answer, which was not reported.
    Unknown,
}

/// What the real cache did with a command.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reported<'a> {
    pub removed: &'a [Removed],
    /// Its answer, if that is known.
    pub answer: Option<&'a Answer>,
}

/// Runs a Redis command on the naive cache, and compares the result with the real cache's reply.
/// There is no reply for a command that has succeeded in a batch that then failed. The error says
/// what is wrong.
pub type Judge<'a> =
    dyn FnMut(&mut NaiveKeyspace<'_>, &RedisCommand, Option<&Bytes>) -> Result<(), String> + 'a;

/// Keys that the real cache evicted with one command, in order.
type Evicted = VecDeque<Bytes>;

/// What the operations of one entry share.
struct Applying<'a, 'j> {
    index: u64,
    /// How many keys the real cache has evicted, and those of them that no write has needed yet.
    evictions: u64,
    evicted: Evicted,
    judge: &'a mut Judge<'j>,
}

/// Where an operation stops.
enum Stop {
    /// It changes nothing, and this is the answer.
    NotDone(Answer),
    /// See [`Incomparable::Wrong`].
    Wrong(String),
    /// See [`Incomparable::Unknown`].
    Unknown,
}

impl Stop {
    fn too_full() -> Stop {
        Stop::Wrong("the cache uses more than its capacity".into())
    }
}

/// Tells whether a command has a batch. That may put its evictions off, or undo them.
fn has_batch(command: &Command) -> bool {
    let Command::Apply(Apply { operation, .. }) = command else {
        return false;
    };
    let mut all = operation.inner().into_iter().flatten().chain([operation]);
    all.any(|operation| matches!(operation, Operation::Batch(_)))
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
            keys: Keys::default(),
            predicts_room: true,
            sessions: SmallMap::new(),
        }
    }

    #[must_use]
    pub fn time(&self) -> LogTime {
        self.time
    }

    /// Applies a command, and returns the answer that the real cache must give.
    ///
    /// # Errors
    /// If the real cache was wrong, or if the answer can't be known. Nothing can be compared from
    /// then on.
    pub fn apply(
        &mut self,
        index: u64,
        stamped: &StampedCommand,
        reported: Reported<'_>,
        judge: &mut Judge<'_>,
    ) -> Result<Answer, Incomparable> {
        self.time = self.time.max(stamped.time);
        let time = self.time;
        self.keys.changed.clear();
        self.keys.remove_expired(time);
        let timeout = self.settings.config.session_timeout;
        self.sessions
            .retain(|_, session| session.active.0 + timeout > time);

        let command = &stamped.command;
        let mut evicted = Evicted::new();
        for removal in reported.removed {
            let is_alive = self.keys.present.contains_key(&removal.key);
            match removal.why {
                RemovalReason::Expired
                    if is_alive && !may_name_past(command) && !self.keys.has_other_databases =>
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

        let evictions = evicted.len() as u64;
        self.predicts_room = true;
        if !self.knows_room() || has_batch(command) {
            self.stop_predicting_room(&mut evicted);
        }
        let mut applying = Applying {
            index,
            evictions,
            evicted,
            judge,
        };
        let answer = match self.execute_command(&mut applying, command, reported.answer) {
            Ok(answer) | Err(Stop::NotDone(answer)) => answer,
            Err(Stop::Wrong(why)) => return Err(Incomparable::Wrong(why)),
            Err(Stop::Unknown) => return Err(Incomparable::Unknown),
        };

        // The command itself may have set `maxmemory`.
        if !self.knows_room() {
            self.stop_predicting_room(&mut applying.evicted);
        }
        if let Some(key) = applying.evicted.front() {
            let why = format!("{key:?} was evicted, and no room was needed");
            return Err(Incomparable::Wrong(why));
        }
        self.keys.settle_evictions();
        Ok(answer)
    }

    /// Tells whether the naive cache knows everything that counts towards the real one's limits.
    fn knows_room(&self) -> bool {
        let has_maxmemory = self.calendar.is_some() && self.settings.config.maxmemory > 0;
        !has_maxmemory && self.keys.are_complete()
    }

    /// Accepts the remaining evictions of the present entry, whenever they may happen in it.
    fn stop_predicting_room(&mut self, evicted: &mut Evicted) {
        self.predicts_room = false;
        self.keys.evicted_sometime.extend(evicted.drain(..));
    }

    fn execute_command(
        &mut self,
        applying: &mut Applying<'_, '_>,
        command: &Command,
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
        let time = self.time;
        let index = applying.index;
        let evicted = &mut applying.evicted;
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
            Command::Apply(apply) => return self.apply_once(applying, apply, reported),
            Command::Evict(chosen) => {
                let entries = applying.evictions;
                for key in evicted.drain(..) {
                    let version = self.keys.remove(&key).map(|cached| cached.version);
                    if !chosen.iter().any(|victim| Some(victim.version) == version) {
                        let why = format!("{key:?} was evicted, and the model did not choose it");
                        return Err(Stop::Wrong(why));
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

                self.make_room(&Bytes::new(), 0, evicted)?;
                Answer::Configured
            }
            Command::Found(founding) if self.calendar.is_some() => {
                self.level = self.level.max(founding.level);
                Answer::Configured
            }
            Command::Found(founding) => {
                self.level = founding.level;
                self.calendar = Some((founding.epoch.0, 0));
                self.change_settings(&founding.settings, evicted)?
            }
            Command::SetParameters(_) => Answer::Configured,
            Command::Restarted(restarted) => self.change_settings(&restarted.agreed, evicted)?,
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

    fn apply_once(
        &mut self,
        applying: &mut Applying<'_, '_>,
        apply: &Apply,
        reported: Option<&Answer>,
    ) -> Result<Answer, Stop> {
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

        state.active = (time, applying.index);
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

        let reported = reported.ok_or(Stop::Unknown)?;
        let answer = self.answer(applying, operation, Some(reported))?;
        let state = self.sessions.get_mut(&session.0).expect("looked up above");
        state.answers.insert(sequence.0, answer.clone());
        Ok(answer)
    }
}
