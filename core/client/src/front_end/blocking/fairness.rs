//! Servers take turns at a key for which clients of several of them wait.
//!
//! The leader learns of a push first, so its pop would always win. Therefore a server that has
//! served a sleeping client leaves the next elements to the others, one for each server that seems
//! to have such a client. If an element is still there after a short time, the server takes it, and
//! counts one server less.
//!
//! Waiting is not in the log. So a server finds out whether more servers wait by leaving one more
//! element now and then, and seeing whether it is taken. Nothing is left while a key has more
//! elements than the others are due, so a busy queue is never slowed.

use super::queues::{Key, Unclaimed};
use flotilla_types::{Duration, Fingerprint, Instant};
use std::collections::{BTreeMap, BTreeSet};

/// The number of slots in the table of keys. A key replaces another one with the same slot.
const SLOTS: u64 = 4_096;

/// After this many of its own turns, a server tries leaving one more element. The number doubles
/// each time that was in vain.
const TRIAL_GAP_MIN: u32 = 4;
const TRIAL_GAP_MAX: u32 = 128;

/// An element is left for twice as long as the last pop took, within these bounds.
const LEFT_FOR_MIN: Duration = Duration::millis(3);
const LEFT_FOR_MAX: Duration = Duration::millis(200);

#[derive(Clone, Debug, Default)]
pub(super) struct Fairness {
    /// The members of the cluster besides this server.
    pub(super) other_servers: usize,
    by_slot: BTreeMap<u64, Turn>,
    /// When elements that were left may be taken.
    timers: BTreeSet<(Instant, Key)>,
}

#[derive(Clone, Debug, Default)]
struct Turn {
    /// The fingerprint of its key.
    key: u64,
    /// How many other servers seem to wait.
    others: usize,
    /// How many elements they are still due.
    due: usize,
    /// The elements that were left last.
    left: Option<LeftElements>,
    left_for: Duration,
    trial_gap: u32,
    since_trial: u32,
}

/// Elements that this server leaves to the others.
#[derive(Clone, Copy, Debug)]
struct LeftElements {
    key_version: u64,
    until: Instant,
}

impl Fairness {
    /// Decides whether the elements are left to other servers for now.
    pub(super) fn try_yield(&mut self, now: Instant, key: &Key, elements: Unclaimed) -> bool {
        let fingerprint = Fingerprint::of(key);
        let turn = self.by_slot.get_mut(&(fingerprint % SLOTS));
        let Some(turn) = turn.filter(|turn| turn.key == fingerprint) else {
            return false;
        };
        match turn.left {
            Some(left) if left.key_version == elements.version => return now < left.until,
            _ if elements.count > turn.due => turn.left = None,
            _ => {
                turn.due -= elements.count;
                let until = now + turn.left_for;
                turn.left = Some(LeftElements {
                    key_version: elements.version,
                    until,
                });
                self.timers.insert((until, key.clone()));
            }
        }
        turn.left.is_some()
    }

    /// Updates a key's turns after a blocked client has got an element, by a pop that `took` so
    /// long.
    pub(super) fn on_served(&mut self, now: Instant, key: &Key, took: Duration) {
        let key = Fingerprint::of(key);
        let turn = self.by_slot.entry(key % SLOTS).or_default();
        if turn.key != key {
            *turn = Turn {
                key,
                trial_gap: TRIAL_GAP_MIN,
                ..Turn::default()
            };
        }

        turn.since_trial += 1;
        let was_left_in_vain = turn.left.take_if(|left| left.until <= now).is_some();
        if was_left_in_vain {
            turn.others = turn.others.saturating_sub(1);
            turn.trial_gap = TRIAL_GAP_MAX.min(2 * turn.trial_gap);
            turn.since_trial = 0;
        } else if turn.others >= self.other_servers {
            turn.others = self.other_servers;
            turn.since_trial = 0;
            turn.trial_gap = TRIAL_GAP_MIN;
        } else if turn.since_trial >= turn.trial_gap {
            turn.others += 1;
            turn.since_trial = 0;
        }

        turn.due = turn.others;
        turn.left_for = (took + took).clamp(LEFT_FOR_MIN, LEFT_FOR_MAX);
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.timers.first().map(|(at, _)| *at)
    }

    /// Takes a key whose elements were left long enough.
    pub(super) fn next_expired(&mut self, now: Instant) -> Option<Key> {
        self.deadline().filter(|at| *at <= now)?;
        self.timers.pop_first().map(|(_, key)| key)
    }
}
