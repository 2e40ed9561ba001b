//! Checks that a lock has one holder, and is gone when it has expired. Both hold within the
//! tolerance of log time, the cluster's clock for expiry.

use super::CheckResult;
use super::history::{History, Op, Outcome, Reply, Topic};
use flotilla_types::{Duration, Instant};

/// How far expiry may be off with the server's settings, as docs/use/README.md describes it under
/// "Expiry": a round trip of at most 200 ms and 60 ms of drift at the leader, and the delay of a
/// message and 10 ms of drift at a follower.
const TOLERANCE: Duration = Duration::millis(300);
/// The tolerance if all clocks are right, and the network takes at most 5 ms.
const CALM_TOLERANCE: Duration = Duration::millis(25);
/// The longest time for which a request can be delayed.
const LONGEST_DELAY: Duration = Duration::secs(10);

struct Lock<'a> {
    history: &'a History,
    key: &'a str,
    ttl: Duration,
    tolerance: Duration,
}

impl<'a> Lock<'a> {
    /// The operations that have taken the lock, or may have.
    fn takers(&self) -> impl Iterator<Item = &'a Op> {
        self.history.of(Topic::Locks).filter(|op| {
            let call = &op.calls[0];
            let has_failed =
                op.outcome == Outcome::Refused || op.is_done() && call.reply == Reply::Nil;
            call.name() == "SET" && call.key() == self.key && !has_failed
        })
    }

    /// The earliest time at which another client may take the lock from `taker`.
    fn free_from(&self, taker: &Op) -> Instant {
        let later_ops = self
            .history
            .of(Topic::Locks)
            .filter(|op| op.connection == taker.connection && op.id > taker.id);
        let mut releases = later_ops.filter(|op| op.outcome != Outcome::Refused);
        let release = releases.find(|op| op.calls_of("DEL").any(|call| call.key() == self.key));
        let expires = taker.sent.time + self.ttl - self.tolerance;
        release.map_or(expires, |release| expires.min(release.sent.time))
    }

    /// The latest time until which the lock of `taker` may exist.
    fn lasts_until(&self, taker: &Op) -> Instant {
        let delay = if taker.is_done() {
            Duration::ZERO
        } else {
            LONGEST_DELAY
        };
        taker.ended_at().map_or(Instant(u64::MAX), |ended| {
            ended + delay + self.ttl + self.tolerance
        })
    }
}

pub(super) fn judge(history: &History, op: &Op, is_calm: bool) -> CheckResult {
    let call = &op.calls[0];
    let Some(ended) = op.ended_at() else {
        return Ok(());
    };
    if !op.is_done() {
        return Ok(());
    }

    // A lock's key ends with its time to live in milliseconds.
    let ttl = call
        .key()
        .strip_prefix("lock:")
        .and_then(|ttl| ttl.parse().ok());
    let lock = Lock {
        history,
        key: call.key(),
        ttl: Duration::millis(ttl.unwrap_or(0)),
        tolerance: if is_calm { CALM_TOLERANCE } else { TOLERANCE },
    };

    // If the reply shows an existing lock, get its least remaining time and its value. PTTL
    // gives -1 for a key without an expiry, and -2 for a missing key.
    let (remaining, value) = match (call.name(), &call.reply) {
        ("SET", Reply::Text(_)) => {
            let overlaps = |other: &&Op| {
                lock.free_from(other) > ended
                    && other.ended_at().is_some_and(|at| lock.free_from(op) > at)
            };
            let mut others = lock
                .takers()
                .filter(|other| other.is_done() && other.id != op.id);
            return others.find(overlaps).map_or(Ok(()), |other| {
                Err(format!("{op} and {other} both hold the lock"))
            });
        }
        ("SET", _) => (Duration::ZERO, None),
        ("GET", Reply::Text(value)) => (Duration::ZERO, Some(value)),
        ("PTTL", &Reply::Number(remaining @ 0..)) => (Duration::millis(remaining as u64), None),
        ("PTTL", Reply::Number(-1)) => return Err(format!("{op} finds a lock that never expires")),
        ("GET", Reply::Nil) | ("PTTL", Reply::Number(-2)) => {
            let mut holders = lock
                .takers()
                .filter(|taker| taker.precedes(op) && lock.free_from(taker) > ended);
            return holders.next().map_or(Ok(()), |holder| {
                Err(format!("{op} finds no lock, but {holder} holds it"))
            });
        }
        _ => return Ok(()),
    };

    let mut takers = lock
        .takers()
        .filter(|taker| value.is_none_or(|value| taker.calls[0].word(2) == value));
    if remaining <= lock.ttl + lock.tolerance
        && takers.any(|taker| op.sent.time + remaining <= lock.lasts_until(taker))
    {
        return Ok(());
    }
    Err(format!(
        "{op} gets {:?}, but no lock lasts that long",
        call.reply
    ))
}
