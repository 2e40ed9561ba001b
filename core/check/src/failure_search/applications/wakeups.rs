//! The one element of a key ends the wait for it, whatever has happened to the waiter's server meanwhile.

use super::Judged;
use super::history::{History, Op, Outcome, Topic};
use flotilla_types::{Duration, Instant};

fn key(op: &Op) -> Option<&String> {
    let mut words = op.calls.iter().flat_map(|call| &call.words);
    words.find(|word| word.starts_with("once:"))
}

/// An element is there for at most `longest`.
pub(super) fn look(history: &History, now: Instant, longest: Duration) -> Judged {
    let (waits, writes): (Vec<_>, Vec<_>) = history
        .of(Topic::Wakeups)
        .partition(|op| op.calls[0].blocks());
    for wait in waits.iter().filter(|it| it.outcome == Outcome::Open) {
        let may_have_taken = |other: &&Op| {
            key(other) == key(wait) && matches!(other.outcome, Outcome::Done | Outcome::Unknown)
        };
        let is_old = |write: &&&Op| {
            let since = write
                .ended_at()
                .filter(|_| write.is_done() && key(write) == key(wait));
            since.is_some_and(|since| since.max(wait.sent.time) + longest < now)
        };
        if let Some(write) = writes.iter().find(is_old)
            && !waits.iter().any(may_have_taken)
        {
            return Err(format!("{wait} still waits, although {write} is done"));
        }
    }
    Ok(())
}
