//! Detects steps that a recorder had queued but not written. They show where another server has
//! received a message that no record sends.

use super::{Item, Key, Merger, RecordKind};
use flotilla_replica::recording::Record;
use flotilla_types::{CalendarTime, NodeId};
use std::collections::HashMap;

/// A server counts as having run on if this many unrecorded messages arrived over `LONG_TIME`
/// microseconds. The time alone does not show that, because their receiver may have been paused.
const MANY_MESSAGES: usize = 8;
const LONG_TIME: u64 = 250_000;

impl Merger {
    /// Marks a gap where a server kept running after its last record. A kill that lost only the
    /// last few steps is not marked. Call this after [`Merger::align`], and before any record is
    /// ordered.
    pub fn mark_unwritten(&mut self) {
        let arrivals = self.unsent_arrivals();
        for (node, server) in &mut self.servers {
            for index in 0..server.items.len() {
                let item = &server.items[index];
                let next = server.items.get(index + 1);
                let falls_silent =
                    next.is_none() && !server.was_running && item.kind != RecordKind::Gap;
                if item.kind != RecordKind::Kill && !falls_silent {
                    continue;
                }
                let until = next.map_or(u64::MAX, |next| server.time_of(next));
                let unrecorded = server.time_of(item)..until;
                let own = arrivals.iter().filter(|((from, ..), _)| from == node);
                let mut times = Vec::from_iter(own.map(|(_, time)| *time));
                times.retain(|time| unrecorded.contains(time));
                times.sort_unstable();
                let gap = Item::new(*node, CalendarTime(item.time), &Record::Missing);
                match times[..] {
                    [_, ..] if item.kind != RecordKind::Kill => server.items.push_back(gap),
                    [first, .., last]
                        if times.len() >= MANY_MESSAGES && last - first >= LONG_TIME =>
                    {
                        server.items[index] = gap;
                    }
                    _ => {}
                }
            }
        }
    }

    /// Returns the messages that no record sends, each with the time of its first arrival.
    fn unsent_arrivals(&self) -> HashMap<Key, u64> {
        let mut arrivals = HashMap::new();
        for server in self.servers.values() {
            for item in &server.items {
                for key in self.unsent(item) {
                    arrivals.entry(*key).or_insert(server.time_of(item));
                }
            }
        }
        arrivals
    }

    fn unsent<'a>(&'a self, item: &'a Item) -> impl Iterator<Item = &'a Key> {
        item.received
            .iter()
            .filter(|key| !self.messages.contains_key(key))
    }

    /// Tells whether the next record of this server has a message from a step that may yet be
    /// written.
    pub(super) fn awaits_unwritten(&self, node: NodeId) -> bool {
        let next = self.servers.get(&node).and_then(|own| own.items.front());
        let mut unsent = next.into_iter().flat_map(|item| self.unsent(item));
        unsent.any(|(from, ..)| {
            self.servers
                .get(from)
                .is_some_and(|sender| sender.items.is_empty())
        })
    }
}
