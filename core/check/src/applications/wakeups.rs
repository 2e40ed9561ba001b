//! Checks that a blocked client wakes up when its key gets an element, whatever has happened to its
//! server meanwhile. Each key `once:…` gets only one element.

use super::CheckResult;
use super::history::{History, Op, Outcome, Topic};
use flotilla_replica::ClientId;
use flotilla_types::Instant;

fn key(op: &Op) -> Option<&String> {
    let mut words = op.calls.iter().flat_map(|call| &call.words);
    words.find(|word| word.starts_with("once:"))
}

/// Fails if a client stays blocked for too long. `is_late` says whether a client should have got an
/// element that it could have had since this time.
pub(super) fn look(history: &History, is_late: impl Fn(ClientId, Instant) -> bool) -> CheckResult {
    let (waits, writes): (Vec<_>, Vec<_>) = history
        .of(Topic::Wakeups)
        .partition(|op| op.calls[0].blocks());
    for wait in waits.iter().filter(|wait| wait.outcome == Outcome::Open) {
        let may_have_taken = |other: &&Op| {
            key(other) == key(wait) && matches!(other.outcome, Outcome::Done | Outcome::Unknown)
        };
        let is_old = |write: &&&Op| {
            write.is_done()
                && key(write) == key(wait)
                && write
                    .ended_at()
                    .is_some_and(|since| is_late(wait.client, since.max(wait.sent.time)))
        };
        if let Some(write) = writes.iter().find(is_old)
            && !waits.iter().any(may_have_taken)
        {
            return Err(format!("{wait} still waits, although {write} is done"));
        }
    }
    Ok(())
}
