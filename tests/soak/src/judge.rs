//! Checks that the answers to the soak test's clients are linearizable, and measures outages.

use crate::load::{Noted, What};
use anyhow::{Result, bail, ensure};
use flotilla_check::{Environment, History, Sent};
use flotilla_sim::OperationResult;
use flotilla_types::{Duration, Instant};
use std::fmt::Write as _;
use std::sync::Arc;

/// At most one answer in this many may stay undecided. The checker then forgets the values of its
/// keys, so a lost write could pass.
const ANSWERS_PER_UNDECIDED: u64 = 100;

#[derive(Debug, Default)]
pub struct Verdict {
    pub answers: u64,
    /// Requests that were sent but not answered.
    pub unknown: u64,
    /// Answers that the checker could not decide in time.
    pub undecided: u64,
    /// Answers that contradict each other.
    pub contradiction: Option<String>,
}

impl Verdict {
    /// Fails if answers contradict each other, or if too few were checked to say that they don't.
    pub fn ensure_linearizable(&self) -> Result<()> {
        let answers = self.answers;
        let undecided = self.undecided;
        if let Some(contradiction) = &self.contradiction {
            bail!("answers contradict each other: {contradiction}");
        }
        ensure!(answers > 0, "no client got an answer");
        ensure!(
            undecided * ANSWERS_PER_UNDECIDED <= answers,
            "{undecided} of {answers} answers stayed undecided, more than one in {ANSWERS_PER_UNDECIDED}"
        );
        Ok(())
    }
}

/// Looks for one order of all requests that explains every answer.
#[must_use]
pub fn judge(notes: &[Noted]) -> Verdict {
    let mut history = History::default();
    let mut verdict = Verdict::default();
    for Noted { at, client, what } in notes {
        match what {
            What::Asked(operation) => history.begin(*at, *client, Arc::clone(operation)),
            What::Got(answered) => {
                let of = (*client, answered, Sent::default());
                let found = history.end(*at, of, Environment::default());
                if let (None, Some(found)) = (&verdict.contradiction, found) {
                    let mut text = found.why;
                    for call in found.calls {
                        let _ = write!(text, "\n  {call:?}");
                    }
                    verdict.contradiction = Some(text);
                }
            }
        }
    }

    let unknown = |noted: &&Noted| {
        let unknown = OperationResult::GivenUp {
            may_have_been_applied: true,
        };
        matches!(&noted.what, What::Got(answered) if answered.result == unknown)
    };
    verdict.answers = notes.iter().filter(|noted| noted.is_answer()).count() as u64;
    verdict.unknown = notes.iter().filter(unknown).count() as u64;
    verdict.undecided = history.undecided();
    verdict
}

/// The longest time between two answers to any client, from `begin` to `end`.
#[must_use]
pub fn longest_silence(notes: &[Noted], begin: Instant, end: Instant) -> Duration {
    let answers = notes.iter().filter(|noted| noted.is_answer());
    let times = answers.map(|noted| noted.at);
    let within = times.filter(|at| (begin..end).contains(at));
    let times: Vec<Instant> = [begin].into_iter().chain(within).chain([end]).collect();
    let gaps = times.windows(2).map(|pair| pair[1].since(pair[0]));
    gaps.max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::{Verdict, judge, longest_silence};
    use crate::load::{Noted, What, command};
    use flotilla_cache::Answer;
    use flotilla_replica::ClientId;
    use flotilla_sim::{Answered, Operation, OperationResult};
    use flotilla_types::{Duration, Instant};
    use std::sync::Arc;

    /// Asks at `from` and gets the answer at `to`, in milliseconds.
    fn call(from: u64, to: u64, operation: Operation, result: OperationResult) -> [Noted; 2] {
        let from = Instant(from * 1_000);
        let to = Instant(to * 1_000);
        let client = ClientId(1);
        let operation = Arc::new(operation);
        let asked = What::Asked(Arc::clone(&operation));
        let answered = Answered {
            operation,
            invoked_at: from,
            answered_at: to,
            result,
            staleness: None,
        };
        let got = What::Got(answered.into());
        [(from, asked), (to, got)].map(|(at, what)| Noted { at, client, what })
    }

    fn set(at: u64) -> [Noted; 2] {
        call(at, at + 1, command("SET k v"), replied("+OK\r\n"))
    }

    fn get(at: u64, reply: &'static str) -> [Noted; 2] {
        call(at, at + 1, command("GET k"), replied(reply))
    }

    fn replied(reply: &'static str) -> OperationResult {
        let answer = Answer::Reply(reply.into());
        OperationResult::Applied { index: 0, answer }
    }

    #[test]
    fn a_lost_write_is_a_contradiction() {
        let kept = judge(&[set(1), get(3, "$1\r\nv\r\n")].concat());
        assert_eq!((kept.answers, kept.contradiction), (2, None));
        let lost = judge(&[set(1), get(3, "$-1\r\n")].concat());
        assert!(lost.contradiction.is_some());
        assert!(lost.ensure_linearizable().is_err());
    }

    #[test]
    fn a_verdict_needs_enough_decided_answers() {
        for (answers, undecided, passes) in
            [(0, 0, false), (1, 0, true), (500, 5, true), (500, 6, false)]
        {
            let verdict = Verdict {
                answers,
                undecided,
                ..Verdict::default()
            };
            assert_eq!(verdict.ensure_linearizable().is_ok(), passes, "{verdict:?}");
        }
    }

    #[test]
    fn silence_is_measured_between_answers() {
        let notes = [set(1), set(10), set(30)].concat();
        let silence = |begin, end| longest_silence(&notes, Instant(begin), Instant(end));
        assert_eq!(silence(2_000, 31_000), Duration::millis(20));
        assert_eq!(silence(0, 90_000), Duration::millis(59));
    }
}
