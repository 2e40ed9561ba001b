//! The leader's questions and the members' reports, as statuses carry them.

use crate::codec::take;
use crate::consistency_check::history_proof::claims::{Claim, Ruling};
use crate::consistency_check::{ContentReport, Judgement};
use crate::log_identity::applied_digest::AppliedDigest;
use flotilla_cache::{NamedSettings, ReadCount};
use flotilla_raft::Status;
use flotilla_types::{CalendarTime, Duration, Index, Instant, Level, LogTime, Term};
use serde::{Deserialize, Serialize};

/// What the leader sends a member. A later release may add fields at its end, as at that of a
/// report.
#[derive(Serialize, Deserialize)]
pub(super) struct StatusRequest {
    pub(super) asked: Asked,
    /// Set once the leader knows the time: its log time, and the index at which it wants a digest.
    pub(super) state: Option<(LogTime, Index)>,
    pub(super) verdict: Option<Judgement>,
    /// The level to which the leader wants to rise. It follows the other fields, if it is set.
    #[serde(skip)]
    pub(super) level: Option<Level>,
    /// The echo of [`Addition::asked`]. It follows the level, and such a question needs no answer.
    #[serde(skip)]
    pub(super) echo: Option<Instant>,
    /// The answer to [`Assurances::claim`]. It follows the echo.
    #[serde(skip)]
    pub(super) ruling: Option<Ruling>,
}

impl StatusRequest {
    pub(super) fn encode(&self, term: Term) -> Status {
        // An echo needs some level before it, which its receiver ignores.
        let level = self.level.unwrap_or(Level::THREE);
        match (self.level, self.echo, self.ruling) {
            (None, None, _) => encode(term, self),
            (Some(_), None, _) => encode(term, &(self, level)),
            (_, Some(echo), None) => encode(term, &(self, level, echo)),
            (_, Some(echo), Some(ruling)) => encode(term, &(self, level, echo, ruling)),
        }
    }

    pub(super) fn decode(mut content: &[u8]) -> Option<StatusRequest> {
        let question = take(&mut content)?;
        Some(StatusRequest {
            level: take(&mut content),
            echo: take(&mut content),
            ruling: take(&mut content),
            ..question
        })
    }
}

/// What a member says in a status.
#[allow(
    clippy::large_enum_variant,
    reason = "nearly all are reports, and none is stored"
)]
pub(super) enum Statement {
    /// A report for the leader, with the parts that may follow it.
    Report(Report, Option<(Addition, Assurances)>),
    /// The member stops, because its leader lacks this committed entry.
    Conflict(Index),
}

impl Statement {
    /// The first byte of a conflict. A report begins with 0 or 1, and Raft's codec uses 3.
    const CONFLICT: u8 = 2;

    pub(super) fn encode(&self, term: Term) -> Status {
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

    pub(super) fn decode(mut content: &[u8]) -> Option<Statement> {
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
pub(super) struct Report {
    pub(super) digest: Option<(Index, AppliedDigest)>,
    /// The answer to a question. `None` if this only adds to an earlier report.
    pub(super) answer: Option<Answer>,
    /// A sample of the reads that it has answered.
    pub(super) reads: Vec<ReadCount>,
}

/// What follows each report that has an answer or [`Assurances`].
#[derive(Serialize, Deserialize)]
pub(super) struct Addition {
    /// A reading of the member's monotonic clock, for the leader to echo. See `time/follower.rs`.
    pub(super) asked: Option<Instant>,
    pub(super) contents: ContentReport,
}

/// What follows the [`Addition`], unless it is empty.
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Assurances {
    /// See `leadership/promise.rs`.
    pub(super) promise: Option<Duration>,
    /// See `consistency_check/history_proof/claims.rs`.
    pub(super) claim: Option<Claim>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Answer {
    pub(super) asked: Asked,
    /// The highest level that the member can use, up to the one in the question, or else up to 2.
    pub(super) highest_level: Level,
    pub(super) calendar: Option<CalendarTime>,
    pub(super) settings: NamedSettings,
}

/// When the leader asked.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Asked {
    /// See [`Statuses::period`](super::Statuses::period).
    pub(super) period: u64,
    pub(super) at: Instant,
}

fn encode(term: Term, content: &impl Serialize) -> Status {
    let content = postcard::to_vec(content).expect("every status can be encoded");
    Status::new(term, content.into())
}
