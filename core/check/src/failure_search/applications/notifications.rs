//! Checks keyspace notifications. The event `set` has the guarantees of a published message, and
//! is followed by exactly one `expired` or `evicted`.
//!
//! Each key `noted:…` is written once, and all have the same time to live. So they expire in the
//! order of their writes, which reveals a gap even while faults delay everything.

use super::history::{History, News};
use super::messages::{Feed, Messages};
use super::{Judged, SOON};
use flotilla_types::{Duration, Instant};
use std::collections::{BTreeMap, BTreeSet};

const TIME_TO_LIVE: Duration = Duration::millis(300);

#[derive(Clone, Debug)]
pub(super) struct Notifications {
    writes: Messages,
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
            writes: Messages::of(Feed::SetEvents),
            listeners: BTreeMap::new(),
        }
    }
}

impl Listener {
    fn on_event(&mut self, key: &str, event: &str, at: Instant) -> Judged {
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
    pub(super) fn judge(&mut self, history: &History, news: &News, is_calm: bool) -> Judged {
        match news {
            News::Notified {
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
            News::Closed { connection, .. } => {
                self.listeners.remove(connection);
                self.writes.judge(history, news, is_calm)
            }
            News::Sent(_) | News::Ended(_) => self.writes.judge(history, news, is_calm),
            News::Notified { .. } | News::Message { .. } | News::Unasked(_) => Ok(()),
        }
    }

    pub(super) fn look(&self, history: &History, now: Instant) -> Judged {
        let mut oldest = self
            .listeners
            .values()
            .filter_map(|listener| listener.live.first());
        match oldest.find(|(_, set_at)| *set_at + TIME_TO_LIVE + SOON < now) {
            Some((key, _)) => Err(format!(
                "a subscriber has not got the expiry of {key} within {SOON}"
            )),
            None => self.writes.look(history, now),
        }
    }
}
