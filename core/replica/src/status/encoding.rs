//! The leader's questions and the members' reports, as statuses carry them.

use crate::consistency_check::applied_digest::AppliedDigest;
use crate::consistency_check::{ContentReport, Judgement};
use flotilla_cache::{NamedSettings, ReadCount};
use flotilla_raft::Status;
use flotilla_types::{CalendarTime, Index, Instant, Level, LogTime, Term};
use serde::{Deserialize, Serialize};

/// What the leader sends a member. A later release may add fields at its end, as at that of a
/// report.
#[derive(Serialize, Deserialize)]
pub(super) struct Question {
    pub(super) asked: Asked,
    /// Set once the leader knows the time: its log time, and the index at which it wants a digest.
    pub(super) state: Option<(LogTime, Index)>,
    pub(super) verdict: Option<Judgement>,
    /// The level to which the leader wants to rise, if it is above 2. It follows the other fields
    /// only then, so all other questions and answers are those of release 0.2.0.
    #[serde(skip)]
    pub(super) level: Option<Level>,
    /// The echo of [`Addition::asked`]. It follows the level, and such a question needs no answer.
    #[serde(skip)]
    pub(super) echo: Option<Instant>,
}

impl Question {
    pub(super) fn encode(&self, term: Term) -> Status {
        match (self.level, self.echo) {
            (None, None) => encode(term, self),
            (Some(level), None) => encode(term, &(self, level)),
            (level, Some(echo)) => encode(term, &(self, level.unwrap_or(Level::THREE), echo)),
        }
    }

    pub(super) fn decode(content: &[u8]) -> Option<Question> {
        let (question, rest) = postcard::take_from_bytes(content).ok()?;
        let (level, rest) = postcard::take_from_bytes(rest).ok().unzip();
        let echo = rest.and_then(|rest| postcard::from_bytes(rest).ok());
        Some(Question {
            level,
            echo,
            ..question
        })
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

/// What level 3 adds after each report that has an answer.
#[derive(Serialize, Deserialize)]
pub(super) struct Addition {
    /// A reading of the member's monotonic clock, for the leader to echo. See `time/follower.rs`.
    pub(super) asked: Option<Instant>,
    pub(super) contents: ContentReport,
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

pub(super) fn encode(term: Term, content: &impl Serialize) -> Status {
    let content = postcard::to_allocvec(content).expect("every status can be encoded");
    Status::new(term, content.into())
}
