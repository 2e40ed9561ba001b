//! Client sessions, which make repeated requests harmless (dissertation, section 6.3).

use super::command::{Answer, Sequence, SessionId};
use super::config::Config;
use super::query::Found;
use super::refusal::Refusal;
use core::hash::{Hash, Hasher};
use flotilla_types::{Index, LogTime, NumberMap, Set, SmallMap};
use serde::{Deserialize, Serialize};

/// The answers that the cache remembers for one client.
///
/// Every request up to `forgotten` was applied, or the client gave it up; it is never applied
/// again. Above it, exactly the requests in `answers` were applied. No request beyond `forgotten`
/// plus the window (`Config::answers`) is applied, so no answer is forgotten before the client
/// acknowledges it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClientSession {
    forgotten: u64,
    answers: SmallMap<u64, Saved>,
    /// Encoded bytes of all answers.
    #[serde(skip)]
    bytes: u64,
    /// Log time of the client's latest request.
    active: LogTime,
    /// The log index of that request. It orders sessions with equal times.
    active_index: u64,
}

/// A remembered answer. Only the answer is replicated state, so only it is stored and compared.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
#[serde(transparent)]
struct Saved {
    answer: Answer,
    /// The entry that was answered, or `None` if the answer comes from a snapshot.
    #[serde(skip)]
    index: Option<Index>,
}

impl PartialEq for Saved {
    fn eq(&self, other: &Saved) -> bool {
        self.answer == other.answer
    }
}

impl Hash for Saved {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.answer.hash(state);
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Lookup {
    New,
    /// The request was applied before, with this answer.
    Duplicate(Answer),
    /// The request is new, but the session cannot accept it now.
    Refused(Refusal),
}

impl ClientSession {
    fn new(active: LogTime, active_index: u64) -> ClientSession {
        ClientSession {
            forgotten: 0,
            answers: SmallMap::new(),
            bytes: 0,
            active,
            active_index,
        }
    }

    /// Checks a session from a snapshot; `None` if it is impossible.
    pub(super) fn validated(self) -> Option<ClientSession> {
        let next = self.answers.first().map(|(next, _)| *next);
        let bytes = self.all_answers().map(encoded_size).sum();
        let possible = next.is_none_or(|next| next > self.forgotten);
        possible.then_some(ClientSession { bytes, ..self })
    }

    fn look_up(&self, sequence: Sequence, config: &Config) -> Lookup {
        if sequence.0 == 0 {
            return Lookup::Refused(Refusal::SequenceZero);
        }
        if let Some(answer) = self.answer(sequence) {
            return Lookup::Duplicate(answer.clone());
        }
        if sequence.0 <= self.forgotten {
            return Lookup::Duplicate(Answer::Refused(Refusal::AnswerForgotten { sequence }));
        }

        let limit = config.answers;
        if sequence.0 - self.forgotten > limit {
            return Lookup::Refused(Refusal::WindowExceeded { sequence, limit });
        }

        let bytes = self.bytes;
        let limit = config.answer_bytes;
        // The oldest open request is exempt from the limit. Without its answer, the client can't
        // acknowledge the later ones that fill the session, so a refusal would block it for ever.
        let is_first = sequence.0 == self.forgotten + 1;
        if bytes > limit && !is_first {
            return Lookup::Refused(Refusal::AnswersTooLarge { bytes, limit });
        }
        Lookup::New
    }

    /// Drops the answers below `acknowledged`, which the client has received, and subtracts their
    /// size from `memory`.
    fn forget_below(&mut self, acknowledged: Sequence, memory: &mut u64) {
        let below = acknowledged.0.saturating_sub(1);
        if below > self.forgotten {
            self.forgotten = below;
            self.answers.retain(|sequence, Saved { answer, .. }| {
                let kept = *sequence > below;
                if !kept {
                    self.bytes -= encoded_size(answer);
                    *memory -= answer_memory(answer);
                }
                kept
            });
        }
    }

    /// Saves the answer to the session's latest request.
    fn remember(&mut self, sequence: Sequence, answer: Answer) {
        self.bytes += encoded_size(&answer);
        let index = Some(Index(self.active_index));
        self.answers.insert(sequence.0, Saved { answer, index });
    }

    fn all_answers(&self) -> impl Iterator<Item = &Answer> {
        self.answers.values().map(|saved| &saved.answer)
    }

    fn memory(&self) -> u64 {
        SESSION_MEMORY + self.all_answers().map(answer_memory).sum::<u64>()
    }

    /// Returns the answer to a request, as long as it is remembered.
    #[must_use]
    pub fn answer(&self, sequence: Sequence) -> Option<&Answer> {
        Some(&self.answers.get(&sequence.0)?.answer)
    }

    /// Returns a remembered answer with the index of its entry. Snapshots don't store that index,
    /// so their answers get an upper bound: the index of the session's latest request.
    #[must_use]
    pub fn indexed_answer(&self, sequence: Sequence) -> Option<(Index, &Answer)> {
        let Saved { answer, index } = self.answers.get(&sequence.0)?;
        Some((index.unwrap_or(Index(self.active_index)), answer))
    }

    /// Returns that upper bound, if the answer comes from a snapshot.
    #[must_use]
    pub fn index_bound(&self, sequence: Sequence) -> Option<Index> {
        let saved = self.answers.get(&sequence.0)?;
        saved.index.is_none().then_some(Index(self.active_index))
    }

    /// Returns the highest request number that was applied.
    #[must_use]
    pub fn newest(&self) -> u64 {
        self.answers
            .last()
            .map_or(self.forgotten, |(newest, _)| *newest)
    }

    #[must_use]
    pub fn remembered(&self) -> u64 {
        self.answers.len() as u64
    }

    /// Encoded bytes of the remembered answers.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Log time of the client's latest request.
    #[must_use]
    pub fn active(&self) -> LogTime {
        self.active
    }
}

/// The overhead that `maxmemory` assumes for a session and for an answer, in bytes.
const SESSION_MEMORY: u64 = 256;
const ANSWER_MEMORY: u64 = 64;

fn answer_memory(answer: &Answer) -> u64 {
    ANSWER_MEMORY
        + match answer {
            Answer::Batch(all) | Answer::Series(all) => all.iter().map(answer_memory).sum(),
            Answer::Found(Found::Values(all)) => {
                ANSWER_MEMORY * all.len() as u64 + encoded_size(answer)
            }
            Answer::Found(Found::Described(all)) => ANSWER_MEMORY * all.len() as u64,
            Answer::Found(_) => encoded_size(answer),
            Answer::Reply(reply) => reply.len() as u64,
            _ => 0,
        }
}

pub(super) fn encoded_size(answer: &Answer) -> u64 {
    let size = postcard::serialized_size(answer);
    size.expect("every answer can be encoded") as u64
}

/// All open sessions. Cloning is cheap.
///
/// Invariant: `order` has one item for each session in `open`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SessionTable {
    open: NumberMap<ClientSession>,
    /// The session that was silent for longest comes first.
    order: Set<(LogTime, u64, SessionId)>,
    /// The memory of all sessions, by the formula of `maxmemory`.
    memory: u64,
}

impl SessionTable {
    /// Closes the session that was silent for longest, if the maximum is reached.
    pub(super) fn make_room(&mut self, config: &Config) -> Option<SessionId> {
        if (self.open.len() as u64) < config.sessions {
            return None;
        }
        let (_, _, silent) = self.order.first().copied()?;
        self.close(silent);
        Some(silent)
    }

    /// Opens a session, whose id is the log index `index`.
    pub(super) fn open(&mut self, time: LogTime, index: u64) -> SessionId {
        let id = SessionId(index);
        self.insert(id, ClientSession::new(time, index));
        id
    }

    pub(super) fn insert(&mut self, id: SessionId, session: ClientSession) {
        self.order
            .insert((session.active, session.active_index, id));
        self.memory += session.memory();
        self.open.insert(id.0, session);
    }

    pub(super) fn close(&mut self, id: SessionId) -> bool {
        let Some(session) = self.open.remove(id.0) else {
            return false;
        };
        self.memory -= session.memory();
        self.order
            .remove(&(session.active, session.active_index, id));
        true
    }

    /// Renews a session's timeout. Returns false if the session is not open.
    pub(super) fn record_activity(&mut self, id: SessionId, time: LogTime, index: u64) -> bool {
        let Some(session) = self.open.get_mut(id.0) else {
            return false;
        };
        self.order
            .remove(&(session.active, session.active_index, id));
        session.active = time;
        session.active_index = index;
        self.order.insert((time, index, id));
        true
    }

    /// Looks up a request, after the session has forgotten the answers that the client
    /// acknowledged.
    pub(super) fn look_up(
        &mut self,
        id: SessionId,
        sequence: Sequence,
        acknowledged: Sequence,
        config: &Config,
    ) -> Lookup {
        let Some(session) = self.open.get_mut(id.0) else {
            return Lookup::Refused(Refusal::SessionExpired { session: id });
        };
        // The `min` keeps a request from acknowledging its own answer. A late copy of an old
        // request does no harm either, because `forget_below` never moves back.
        session.forget_below(acknowledged.min(sequence), &mut self.memory);
        session.look_up(sequence, config)
    }

    pub(super) fn remember(&mut self, id: SessionId, sequence: Sequence, answer: Answer) {
        if let Some(session) = self.open.get_mut(id.0) {
            self.memory += answer_memory(&answer);
            session.remember(sequence, answer);
        }
    }

    /// Forgets that a request was applied. Only an injected bug calls this.
    pub(super) fn forget_answer(&mut self, id: SessionId, sequence: Sequence) -> bool {
        let Some(session) = self.open.get_mut(id.0) else {
            return false;
        };
        let gone = session
            .answers
            .remove(&sequence.0)
            .map(|saved| saved.answer);
        session.bytes -= gone.as_ref().map_or(0, encoded_size);
        self.memory -= gone.as_ref().map_or(0, answer_memory);
        session.forgotten = session.forgotten.min(sequence.0.saturating_sub(1));
        gone.is_some()
    }

    /// Closes one session that has expired.
    pub(super) fn expire_one(&mut self, time: LogTime, config: &Config) -> Option<SessionId> {
        let (_, _, id) = self.order.first().copied()?;
        if self.next_expiry(config)? > time {
            return None;
        }
        self.close(id);
        Some(id)
    }

    /// Returns when the next session expires if its client stays silent.
    pub(super) fn next_expiry(&self, config: &Config) -> Option<LogTime> {
        let (active, _, _) = self.order.first()?;
        Some(*active + config.session_timeout)
    }

    /// Tells whether a session is closed, or has timed out and waits to be closed.
    pub(super) fn is_expired(&self, id: SessionId, time: LogTime, config: &Config) -> bool {
        let session = self.open.get(id.0);
        session.is_none_or(|session| session.active + config.session_timeout <= time)
    }

    pub(super) fn get(&self, id: SessionId) -> Option<&ClientSession> {
        self.open.get(id.0)
    }

    pub(super) fn has(&self, id: SessionId) -> bool {
        self.open.get(id.0).is_some()
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory
    }

    pub(super) fn len(&self) -> usize {
        self.open.len()
    }

    /// Lists the sessions after `last`, in order.
    pub(super) fn after(
        &self,
        last: Option<SessionId>,
    ) -> impl Iterator<Item = (SessionId, &ClientSession)> {
        let rest = self.open.range(last.map_or(0, |last| last.0)..=u64::MAX);
        let rest = rest.map(|(id, session)| (SessionId(id), session));
        rest.filter(move |(id, _)| Some(*id) != last)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (SessionId, &ClientSession)> {
        self.after(None)
    }
}

impl SessionTable {
    /// Panics if an invariant of the sessions is broken.
    pub(super) fn check_invariants(&self, limits: Option<&Config>) {
        let (sessions, answers) = limits.map_or((u64::MAX, u64::MAX), |config| {
            (config.sessions, config.answers)
        });
        assert!(self.open.len() as u64 <= sessions);

        let order = self
            .open
            .iter()
            .map(|(id, session)| (session.active, session.active_index, SessionId(id)));
        assert_eq!(self.order, order.collect());
        assert_eq!(
            self.memory,
            self.open.values().map(ClientSession::memory).sum::<u64>()
        );

        for session in self.open.values() {
            assert_eq!(
                session.bytes,
                session.all_answers().map(encoded_size).sum::<u64>()
            );
            let window = session.forgotten..=session.forgotten.saturating_add(answers);
            let mut numbers = session.answers.keys();
            assert!(numbers.all(|number| *number > session.forgotten && window.contains(number)));
        }
    }
}
