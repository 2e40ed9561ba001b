//! Checks keyspace notifications. The event `set` has the guarantees of a published message, and
//! is followed by exactly one `expired` or `evicted`.
//!
//! Each key `noted:…` is written once, and all have the same time to live. So they expire in the
//! order of their writes, which reveals a gap even while faults delay everything.

use super::history::{History, HistoryEvent};
use super::pubsub::{Feed, PubSub};
use super::{CALM_DEADLINE, CheckResult};
use flotilla_types::{Duration, Instant};
use std::collections::{BTreeMap, BTreeSet};

const TIME_TO_LIVE: Duration = Duration::millis(300);

#[derive(Clone, Debug)]
pub(super) struct Notifications {
    writes: PubSub,
    /// What each open connection has been told.
    listeners: BTreeMap<usize, Listener>,
}

#[derive(Clone, Debug, Default)]
struct Listener {
    /// The keys that were set and not removed, oldest first, with the arrival of their `set`.
    live: Vec<(String, Instant)>,
    removed: BTreeSet<String>,
}

impl Default for Notifications {
    fn default() -> Notifications {
        Notifications {
            writes: PubSub::of(Feed::SetEvents),
            listeners: BTreeMap::new(),
        }
    }
}

impl Listener {
    fn on_event(&mut self, key: &str, event: &str, at: Instant) -> CheckResult {
        if self.removed.contains(key) {
            return Err(format!(
                "a subscriber gets `{event}` for {key} after its removal"
            ));
        }

        match event {
            "set" => self.live.push((key.into(), at)),
            "expired" | "evicted" => {
                let position = self.live.iter().position(|(live, _)| live == key);
                if event == "expired" && matches!(position, Some(1..)) {
                    let (oldest, _) = &self.live[0];
                    return Err(format!(
                        "a subscriber gets the expiry of {key} without that of {oldest}"
                    ));
                }
                self.live.retain(|(live, _)| live != key);
                self.removed.insert(key.into());
            }
            _ => {}
        }
        Ok(())
    }
}

impl Notifications {
    pub(super) fn judge(
        &mut self,
        history: &History,
        history_event: &HistoryEvent,
        is_calm: bool,
    ) -> CheckResult {
        match history_event {
            HistoryEvent::Notified {
                connection,
                at,
                key,
                event,
            } if key.starts_with("noted:") => {
                if event == "set" {
                    self.writes.on_message(history, *connection, key)?;
                }
                self.listeners
                    .entry(*connection)
                    .or_default()
                    .on_event(key, event, *at)
            }
            HistoryEvent::Closed { connection, .. } => {
                self.listeners.remove(connection);
                self.writes.judge(history, history_event, is_calm)
            }
            HistoryEvent::Sent(_) | HistoryEvent::Ended(_) => {
                self.writes.judge(history, history_event, is_calm)
            }
            HistoryEvent::Notified { .. }
            | HistoryEvent::Message { .. }
            | HistoryEvent::Invalidated { .. }
            | HistoryEvent::Unasked(_) => Ok(()),
        }
    }

    pub(super) fn subscribers(&self) -> usize {
        self.writes.subscribers()
    }

    pub(super) fn look(&self, history: &History, now: Instant) -> CheckResult {
        let mut oldest = self
            .listeners
            .values()
            .filter_map(|listener| listener.live.first());
        match oldest.find(|(_, set_at)| *set_at + TIME_TO_LIVE + CALM_DEADLINE < now) {
            Some((key, _)) => Err(format!(
                "a subscriber has not got the expiry of {key} within {CALM_DEADLINE}"
            )),
            None => self.writes.look(history, now),
        }
    }
}
