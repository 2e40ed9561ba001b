//! The leader's requests and the members' reports, as statuses carry them.

use crate::codec::take;
use crate::consistency_check::history_proof::claims::{Claim, Ruling};
use crate::consistency_check::{ContentReport, Judgement};
use crate::log_identity::applied_digest::AppliedDigest;
use flotilla_cache::{ReadCount, ReportedSettings};
use flotilla_raft::Status;
use flotilla_types::{CalendarTime, Duration, Index, Instant, Level, LogTime, Term};
use serde::{Deserialize, Serialize};

/// What the leader sends a member.
pub(crate) struct StatusRequest {
    pub(crate) asked: Asked,
    /// Set once the leader knows the time: its log time, and the index at which it wants a digest.
    pub(crate) state: Option<(LogTime, Index)>,
    /// The level to which the leader wants to rise. Only the receiver of a poll needs it.
    pub(crate) level: Option<Level>,
    pub(crate) purpose: Purpose,
}

#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    /// Asks for an [`Answer`].
    Poll,
    /// Tells the member what the leader has concluded from its digest.
    Verdict(Judgement),
    /// Returns [`Addition::asked`], with the answer to [`Assurances::claim`].
    Echo {
        asked: Instant,
        ruling: Option<Ruling>,
    },
}

/// A request is encoded as `asked`, `state` and an optional verdict. The level, the echo and the
/// ruling follow in this order, as far as they are set. A later release may add fields at the end,
/// as at that of a report.
impl StatusRequest {
    /// The byte that fills the place of a missing level before an echo. It must decode as a level.
    const NO_LEVEL: u8 = 3;

    pub(crate) fn encode(&self, term: Term) -> Status {
        let verdict = match self.purpose {
            Purpose::Verdict(verdict) => Some(verdict),
            Purpose::Poll | Purpose::Echo { .. } => None,
        };
        let head = (self.asked, self.state, verdict);

        let Purpose::Echo { asked, ruling } = self.purpose else {
            return match self.level {
                None => encode(term, &head),
                Some(level) => encode(term, &(head, level)),
            };
        };
        let level = self.level.map_or(StatusRequest::NO_LEVEL, Level::number);
        match ruling {
            None => encode(term, &(head, level, asked)),
            Some(ruling) => encode(term, &(head, level, asked, ruling)),
        }
    }

    pub(crate) fn decode(mut content: &[u8]) -> Option<StatusRequest> {
        let (asked, state, verdict) = take(&mut content)?;
        let level: Option<Level> = take(&mut content);
        let echo: Option<Instant> = take(&mut content);
        let ruling = take(&mut content);

        let purpose = match (verdict, echo) {
            (Some(verdict), _) => Purpose::Verdict(verdict),
            (None, Some(asked)) => Purpose::Echo { asked, ruling },
            (None, None) => Purpose::Poll,
        };
        Some(StatusRequest {
            asked,
            state,
            level: level.filter(|_| echo.is_none()),
            purpose,
        })
    }
}

/// What a member says in a status.
#[allow(
    clippy::large_enum_variant,
    reason = "nearly all are reports, and none is stored"
)]
pub(crate) enum Statement {
    /// A report for the leader, with the parts that may follow it.
    Report(Report, Option<(Addition, Assurances)>),
    /// The member stops, because its leader lacks this committed entry.
    Conflict(Index),
}

impl Statement {
    /// The first byte of a conflict. A report begins with 0 or 1, and Raft's codec uses 3.
    const CONFLICT: u8 = 2;

    pub(crate) fn encode(&self, term: Term) -> Status {
        match self {
            Statement::Report(report, None) => encode(term, report),
            Statement::Report(report, Some((addition, assurances))) => {
                if *assurances == Assurances::default() {
                    encode(term, &(report, addition))
                } else {
                    encode(term, &(report, addition, assurances))
                }
            }
            Statement::Conflict(index) => encode(term, &(Statement::CONFLICT, index)),
        }
    }

    pub(crate) fn decode(mut content: &[u8]) -> Option<Statement> {
        if let Some(mut index) = content.strip_prefix(&[Statement::CONFLICT]) {
            return take(&mut index).map(Statement::Conflict);
        }

        let report = take(&mut content)?;
        let addition = take(&mut content);
        let assurances = take(&mut content).unwrap_or_default();
        let added = addition.map(|addition| (addition, assurances));
        Some(Statement::Report(report, added))
    }
}

/// What a member sends the leader.
#[derive(Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) digest: Option<(Index, AppliedDigest)>,
    /// The answer to a request. `None` if this only adds to an earlier report.
    pub(crate) answer: Option<Answer>,
    /// A sample of the reads that it has answered.
    pub(crate) reads: Vec<ReadCount>,
}

/// What follows each report that has an answer or [`Assurances`].
#[derive(Serialize, Deserialize)]
pub(crate) struct Addition {
    /// A reading of the member's monotonic clock, for the leader to echo. See `time/follower.rs`.
    pub(crate) asked: Option<Instant>,
    pub(crate) contents: ContentReport,
}

/// What follows the [`Addition`], unless it is empty.
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Assurances {
    /// See `leadership/promise.rs`.
    pub(crate) promise: Option<Duration>,
    /// See `consistency_check/history_proof/claims.rs`.
    pub(crate) claim: Option<Claim>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Answer {
    pub(crate) asked: Asked,
    /// The highest level that the member can use, up to the one in the request. Without one, it is
    /// a level that every server can use.
    pub(crate) highest_level: Level,
    pub(crate) calendar: Option<CalendarTime>,
    pub(crate) settings: ReportedSettings,
}

/// When the leader asked.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Asked {
    /// See [`Statuses::period`](super::Statuses::period).
    pub(crate) period: u64,
    pub(crate) at: Instant,
}

fn encode(term: Term, content: &impl Serialize) -> Status {
    let content = postcard::to_vec(content).expect("every status can be encoded");
    Status {
        term,
        content: content.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::{Asked, Purpose, StatusRequest};
    use flotilla_types::{Index, Instant, LogTime, Term};

    #[test]
    fn an_echo_keeps_its_released_bytes_and_names_no_level() {
        let echo = StatusRequest {
            asked: Asked {
                period: 7,
                at: Instant(8),
            },
            state: Some((LogTime(9), Index(10))),
            level: None,
            purpose: Purpose::Echo {
                asked: Instant(11),
                ruling: None,
            },
        };
        let content = echo.encode(Term(1)).content;
        assert_eq!(content[..], [7, 8, 1, 9, 10, 0, 3, 11]);

        let decoded = StatusRequest::decode(&content).expect("it was just encoded");
        assert_eq!(decoded.level, None);
        assert!(matches!(
            decoded.purpose,
            Purpose::Echo {
                asked: Instant(11),
                ruling: None
            }
        ));
    }
}
