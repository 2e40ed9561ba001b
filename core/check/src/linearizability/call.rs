//! Operations of clients, from invocation to answer.

use crate::string_commands::{KeyCommand, Reply, StringCommand};
use flotilla_cache::{Answer, Description, Found, Refusal};
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation, OperationResult};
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
        /// Where it took effect, if that is known.
        place: Option<LogPlace>,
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

/// The place in the log at which an operation took effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogPlace {
    pub(super) index: u64,
    /// Its position among the operations of that entry, or `AFTER_ENTRY`.
    position: usize,
}

/// The position of a read outside the log, which sees the whole entry.
const AFTER_ENTRY: usize = usize::MAX;

impl LogPlace {
    pub(super) fn in_entry(index: u64, position: usize) -> LogPlace {
        LogPlace { index, position }
    }

    pub(super) fn after_entry(index: u64) -> LogPlace {
        LogPlace::in_entry(index, AFTER_ENTRY)
    }

    /// Whether it should have taken effect before the operation at `newest`. Only reads outside the
    /// log can share a place.
    pub(super) fn is_late(self, newest: LogPlace) -> bool {
        self < newest || (self == newest && self.position != AFTER_ENTRY)
    }
}

/// An answer, reduced to what matters here.
#[derive(Clone, Debug)]
pub(super) enum Response<'a> {
    /// The reply to a Redis command.
    Reply(Reply),
    /// A `compare_and_swap` has written this version.
    Written(u64),
    NotSwapped(Option<u64>),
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

    /// Returns where it took effect, if it is answered and that is known.
    pub(super) fn log_place(&self) -> Option<LogPlace> {
        match self.outcome {
            Outcome::Answered { place, .. } => place,
            Outcome::Open | Outcome::Unknown => None,
        }
    }
}

impl<'a> Response<'a> {
    fn of(result: &'a OperationResult) -> Response<'a> {
        match result {
            OperationResult::Applied { answer, .. } => Response::of_answer(answer),
            OperationResult::Listed { keys, more, .. } => {
                Response::Page(keys.iter().map(|key| &key[..]).collect(), *more)
            }
            OperationResult::Refused(_) | OperationResult::GivenUp { .. } => Response::Nothing,
        }
    }

    pub(super) fn of_answer(answer: &'a Answer) -> Response<'a> {
        match answer {
            Answer::Reply(encoded) => match Reply::decode(encoded) {
                reply if reply.is_refusal() => Response::Nothing,
                reply => Response::Reply(reply),
            },
            Answer::Written { version } => Response::Written(*version),
            Answer::NotSwapped { current } => Response::NotSwapped(*current),
            Answer::Found(Found::Page { keys, more }) => {
                Response::Page(keys.iter().map(|(key, _)| &key[..]).collect(), *more)
            }
            Answer::Batch(answers) => Response::Batch(answers),
            Answer::BatchNotDone { at, answer } => Response::BatchNotDone(*at as usize, answer),
            Answer::AsExpected => Response::AsExpected,
            Answer::Found(Found::Described(all)) => Response::Described(all),
            // No operation that the search judges gets another answer, unless it is refused.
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
        OperationResult::Refused(_) => false,
        _ => match result.reply() {
            // A server has sent PING in the place of a write whose client had left.
            Some(reply) if operation.writes() && reply == "+PONG\r\n" => false,
            Some(error) if error.starts_with(b"-") && Reply::decode(error).is_refusal() => false,
            _ => return AnswerKind::Conclusive,
        },
    };
    if may_have_been_applied && operation.writes() {
        AnswerKind::OutcomeUnknown
    } else {
        AnswerKind::NotApplied
    }
}

/// The keys that an operation uses, as far as the search knows its meaning: single keys and
/// prefixes.
#[derive(Clone, Debug, Default)]
pub(super) struct Footprint<'a> {
    pub(super) keys: SmallSet<&'a str>,
    pub(super) prefixes: SmallSet<&'a str>,
}

/// Which of its keys an operation's footprint has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    Any,
    Changed,
    Observed,
}

impl Use {
    fn includes(self, step: KeyCommand<'_>) -> bool {
        match self {
            Use::Any => true,
            Use::Changed => step.writes(),
            Use::Observed => !step.is_blind(),
        }
    }
}

impl<'a> Footprint<'a> {
    pub(super) fn of(operation: &'a Operation) -> Footprint<'a> {
        Footprint::default().with(operation, Use::Any)
    }

    /// The keys that it may change.
    pub(super) fn changed(operation: &'a Operation) -> Footprint<'a> {
        Footprint::default().with(operation, Use::Changed)
    }

    /// The keys whose present state influences its answer or effect.
    pub(super) fn observed(operation: &'a Operation) -> Footprint<'a> {
        Footprint::default().with(operation, Use::Observed)
    }

    fn with(mut self, operation: &'a Operation, wanted: Use) -> Footprint<'a> {
        match operation {
            Operation::Batch { operations } => {
                let parts = operations.iter();
                return parts.fold(self, |footprint, part| footprint.with(part, wanted));
            }
            Operation::Redis { .. } => {
                let steps = StringCommand::of_request(operation).map(StringCommand::steps);
                let steps = steps.into_iter().flatten();
                let keys = steps.filter(|(_, step)| wanted.includes(*step));
                self.keys
                    .extend(keys.filter_map(|(key, _)| str::from_utf8(key).ok()));
            }
            Operation::CompareAndSwap { key, .. } => {
                self.keys.insert(key);
            }
            _ if wanted == Use::Changed => {}
            Operation::Expect { key, .. } => {
                self.keys.insert(key);
            }
            Operation::Describe { of } => self.keys.extend(of.iter().map(String::as_str)),
            Operation::List { prefix, .. } => {
                self.prefixes.insert(prefix);
            }
            // The other verbs are sent as Redis commands, or the naive cache alone judges them.
            _ => {}
        }
        self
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
