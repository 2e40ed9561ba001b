//! Operations of clients, from invocation to answer.

use bytes::Bytes;
use flotilla_cache::{Answer, Description, Found, Refusal, VersionedValue};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation, OperationResult, ReadPath};
use flotilla_types::{Instant, SmallSet};
use std::sync::Arc;

/// The time of an invocation or an answer, unique within a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventTime {
    /// The number of events in the history before it.
    pub number: u64,
    pub time: Instant,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub client: ClientId,
    pub operation: Arc<Operation>,
    pub began: EventTime,
    pub outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Open,
    Answered {
        ended: EventTime,
        answered: Arc<Answered>,
        /// The time since which the answering server has led; `None` if it may not lead.
        led_since: Option<Instant>,
    },
    /// The client will never know: the operation may take effect at any time, or never.
    Unknown,
}

/// How an answer was sent.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sent {
    /// The step in which a server sent it; `None` if no message carried it.
    pub step: Option<u64>,
    /// The time since which that server has led; `None` if it may not lead.
    pub led_since: Option<Instant>,
}

/// The log index at which an operation took effect, from its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EffectIndex {
    /// The operation is the write at this index.
    Wrote(u64),
    /// The operation read the state after this index, or is one of several writes at it.
    Read(u64),
}

impl EffectIndex {
    pub(super) fn index(self) -> u64 {
        match self {
            EffectIndex::Wrote(index) | EffectIndex::Read(index) => index,
        }
    }

    /// Whether it should have taken effect before the entry at `newest`.
    pub(super) fn is_late(self, newest: u64) -> bool {
        match self {
            EffectIndex::Wrote(index) => index <= newest,
            EffectIndex::Read(index) => index < newest,
        }
    }
}

/// An answer, reduced to what matters here.
#[derive(Clone, Debug)]
pub(super) enum Response<'a> {
    Written(u64),
    Deleted(bool),
    Touched(bool),
    NotSwapped(Option<u64>),
    /// The new number, or the length after an append, and the new version.
    Counted(i64, u64),
    NotANumber,
    Overflow(i64),
    Values(Vec<Option<Value<'a>>>),
    /// The listed keys, and whether more follow.
    Page(Vec<&'a [u8]>, bool),
    Batch(&'a [Answer]),
    /// The place of the operation that stopped the batch, and its answer.
    BatchNotDone(usize, &'a Answer),
    AsExpected,
    Described(&'a [Option<Description>]),
    /// An answer that says nothing about any key.
    Nothing,
}

/// A value that a read returned. `version` is `None` if the answer does not contain it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Value<'a> {
    pub(super) value: &'a Bytes,
    pub(super) version: Option<u64>,
}

/// Returns `None` for version 0, which no write has. It stands for a version that the client did
/// not get: the replies of Redis have none.
pub(super) fn known_version(version: u64) -> Option<u64> {
    (version > 0).then_some(version)
}

/// How the checker treats an answer.
pub(super) enum AnswerKind {
    /// A linearization must explain the answer.
    Conclusive,
    /// The operation may have taken effect, or still may.
    OutcomeUnknown,
    /// The operation took no effect, and its answer says nothing.
    NotApplied,
}

impl Call {
    #[must_use]
    pub fn concerns(&self, key: &str) -> bool {
        Footprint::of(&self.operation).names(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &str> {
        Footprint::of(&self.operation).keys.into_iter()
    }

    #[must_use]
    pub fn writes(&self) -> bool {
        self.operation.writes()
    }

    /// Identifies the call within its history.
    pub(super) fn number(&self) -> u64 {
        self.began.number
    }

    /// Returns when the call was answered, or `None` if it has no answer.
    #[must_use]
    pub fn ended(&self) -> Option<EventTime> {
        match self.outcome {
            Outcome::Answered { ended, .. } => Some(ended),
            Outcome::Open | Outcome::Unknown => None,
        }
    }

    /// The time since which the answering server has led, if known.
    pub(super) fn led_since(&self) -> Option<Instant> {
        match self.outcome {
            Outcome::Answered { led_since, .. } => led_since,
            Outcome::Open | Outcome::Unknown => None,
        }
    }

    pub(super) fn is_outcome_unknown(&self) -> bool {
        self.outcome == Outcome::Unknown
    }

    pub(super) fn response(&self) -> Option<Response<'_>> {
        match &self.outcome {
            Outcome::Answered { answered, .. } => Some(Response::of(&answered.result)),
            Outcome::Open | Outcome::Unknown => None,
        }
    }

    /// The same call as if it had no answer.
    pub(super) fn without_answer(&self) -> Call {
        Call {
            outcome: Outcome::Unknown,
            ..self.clone()
        }
    }

    /// The log index of its effect, if the answer contains it.
    pub(super) fn effect_index(&self) -> Option<EffectIndex> {
        let Outcome::Answered { answered, .. } = &self.outcome else {
            return None;
        };
        match &answered.result {
            OperationResult::Applied { answer, .. } => {
                let version = answer.version().and_then(known_version);
                let is_shared = matches!(answer, Answer::Series(_));
                version.map(if is_shared {
                    EffectIndex::Read
                } else {
                    EffectIndex::Wrote
                })
            }
            // The answer to a repeated request through the log names the index of the repetition,
            // so the index of a read through the log can't be used.
            OperationResult::Found { index, .. }
            | OperationResult::FoundMany { index, .. }
            | OperationResult::Listed { index, .. }
                if self.operation.read().map(|(_, path)| path) != Some(ReadPath::Log) =>
            {
                Some(EffectIndex::Read(*index))
            }
            _ => None,
        }
    }
}

impl<'a> Response<'a> {
    fn of(result: &'a OperationResult) -> Response<'a> {
        let plain = |value: &'a Bytes| Value {
            value,
            version: None,
        };
        match result {
            OperationResult::Applied { answer, .. } => Response::of_answer(answer),
            OperationResult::Found { value, .. } => {
                Response::Values(vec![value.as_ref().map(plain)])
            }
            OperationResult::FoundMany { values, .. } => Response::Values(
                values
                    .iter()
                    .map(|value| value.as_ref().map(plain))
                    .collect(),
            ),
            OperationResult::Listed { keys, more, .. } => {
                Response::Page(keys.iter().map(|key| &key[..]).collect(), *more)
            }
            OperationResult::Refused(refusal) => Response::of_refusal(refusal),
            OperationResult::GivenUp { .. } => Response::Nothing,
        }
    }

    pub(super) fn of_answer(answer: &'a Answer) -> Response<'a> {
        let versioned = |found: &'a VersionedValue| Value {
            value: &found.value,
            version: known_version(found.version),
        };
        match answer {
            Answer::Written { version } => Response::Written(*version),
            Answer::Deleted { existed } => Response::Deleted(*existed),
            Answer::Touched { existed } => Response::Touched(*existed),
            Answer::NotSwapped { current } => Response::NotSwapped(*current),
            Answer::Counted { value, version } => Response::Counted(*value, *version),
            Answer::Appended { bytes, version } => Response::Counted(*bytes as i64, *version),
            Answer::Found(Found::Value(found)) => {
                Response::Values(vec![found.as_ref().map(versioned)])
            }
            Answer::Found(Found::Values(all)) => Response::Values(
                all.iter()
                    .map(|found| found.as_ref().map(versioned))
                    .collect(),
            ),
            Answer::Found(Found::Page { keys, more }) => {
                Response::Page(keys.iter().map(|(key, _)| &key[..]).collect(), *more)
            }
            Answer::Batch(answers) => Response::Batch(answers),
            Answer::BatchNotDone { at, answer } => Response::BatchNotDone(*at as usize, answer),
            Answer::Refused(refusal) => Response::of_refusal(refusal),
            Answer::AsExpected => Response::AsExpected,
            Answer::Found(Found::Described(all)) => Response::Described(all),
            // One of several operations in an entry.
            Answer::Series(parts) => parts.first().map_or(Response::Nothing, Response::of_answer),
            Answer::Found(
                Found::Counted { .. }
                | Found::Scanned { .. }
                | Found::Expiry(_)
                | Found::Settings(..)
                | Found::Replies(_)
                | Found::Watched(_)
                | Found::Copies(_),
            )
            | Answer::Reply(_)
            | Answer::SessionOpened(_)
            | Answer::SessionKept
            | Answer::SessionClosed
            | Answer::Advanced
            | Answer::Evicted { .. }
            | Answer::Configured => Response::Nothing,
        }
    }

    fn of_refusal(refusal: &Refusal) -> Response<'a> {
        match refusal {
            Refusal::NotANumber => Response::NotANumber,
            Refusal::Overflow { value, .. } => Response::Overflow(*value),
            _ => Response::Nothing,
        }
    }
}

/// Classifies an answer.
pub(super) fn classify(operation: &Operation, result: &OperationResult) -> AnswerKind {
    let may_have_been_applied = match result {
        OperationResult::GivenUp {
            may_have_been_applied,
        } => *may_have_been_applied,
        OperationResult::Refused(
            Refusal::SessionExpired { .. } | Refusal::AnswerForgotten { .. },
        ) => true,
        OperationResult::Refused(Refusal::NotANumber | Refusal::Overflow { .. }) => {
            return AnswerKind::Conclusive;
        }
        OperationResult::Refused(_) => false,
        _ => return AnswerKind::Conclusive,
    };
    if may_have_been_applied && operation.writes() {
        AnswerKind::OutcomeUnknown
    } else {
        AnswerKind::NotApplied
    }
}

/// The keys that an operation uses: single keys and prefixes.
#[derive(Clone, Debug, Default)]
pub(super) struct Footprint<'a> {
    pub(super) keys: SmallSet<&'a str>,
    pub(super) prefixes: SmallSet<&'a str>,
}

impl<'a> Footprint<'a> {
    pub(super) fn of(operation: &'a Operation) -> Footprint<'a> {
        let mut footprint = Footprint::default();
        footprint.add(operation, &|_| true);
        footprint
    }

    /// The keys that it may change.
    pub(super) fn changed(operation: &'a Operation) -> Footprint<'a> {
        let mut footprint = Footprint::default();
        footprint.add(operation, &Operation::writes);
        footprint
    }

    /// The keys whose present state influences its answer or effect.
    pub(super) fn observed(operation: &'a Operation) -> Footprint<'a> {
        let mut footprint = Footprint::default();
        footprint.add(operation, &|part| !matches!(part, Operation::Put { .. }));
        footprint
    }

    fn add(&mut self, operation: &'a Operation, is_included: &dyn Fn(&Operation) -> bool) {
        match operation {
            Operation::Batch { operations } => {
                for part in operations {
                    self.add(part, is_included);
                }
            }
            one if !is_included(one) => {}
            Operation::Put { key, .. }
            | Operation::Delete { key }
            | Operation::Get { key, .. }
            | Operation::Touch { key, .. }
            | Operation::CompareAndSwap { key, .. }
            | Operation::Increment { key, .. }
            | Operation::PutWhen { key, .. }
            | Operation::Expect { key, .. }
            | Operation::ExpireAt { key, .. }
            | Operation::Append { key, .. } => {
                self.keys.insert(key);
            }
            // These operations get no keys, and so are not checked here. The failure search
            // compares their answers with a naive cache.
            Operation::GetExpiry { .. }
            | Operation::Count {}
            | Operation::Scan { .. }
            | Operation::SetSetting { .. }
            | Operation::Redis { .. }
            | Operation::Other { .. }
            | Operation::Watch { .. }
            | Operation::Unchanged { .. }
            | Operation::RaiseLevel {} => {}
            Operation::GetMany { of, .. } | Operation::Describe { of } => {
                self.keys.extend(of.iter().map(String::as_str))
            }
            Operation::List { prefix, .. } => {
                self.prefixes.insert(prefix);
            }
        }
    }

    pub(super) fn join(&mut self, other: &Footprint<'a>) {
        self.keys.extend(other.keys.iter().copied());
        self.prefixes.extend(other.prefixes.iter().copied());
    }

    pub(super) fn names(&self, key: &str) -> bool {
        self.keys.contains(key) || self.prefixes.iter().any(|prefix| key.starts_with(prefix))
    }

    /// Whether both may use the same key.
    pub(super) fn meets(&self, other: &Footprint<'_>) -> bool {
        let nested = |one: &str| {
            let mut others = other.prefixes.iter();
            others.any(|other| one.starts_with(other) || other.starts_with(one))
        };
        self.keys.iter().any(|key| other.names(key))
            || other.keys.iter().any(|key| self.names(key))
            || self.prefixes.iter().any(|prefix| nested(prefix))
    }
}
