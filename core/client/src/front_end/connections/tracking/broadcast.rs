//! BCAST: finds the prefixes of a changed key, and builds one message for all clients of a prefix.

use super::messages::Invalidation;
use super::submissions::Own;
use crate::front_end::connections::{ConnectionHost, ConnectionId, Connections};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// The clients of each prefix.
#[derive(Clone, Debug, Default)]
pub(super) struct Prefixes(BTreeMap<Bytes, BTreeSet<ConnectionId>>);

/// The keys that have changed together, by prefix.
#[derive(Default)]
pub(super) struct Batch<'a>(BTreeMap<Bytes, Vec<Change<'a>>>);

/// A key, and the command that has changed it if that is one of a tracking connection.
type Change<'a> = (&'a [u8], Option<Own>);

impl Prefixes {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns the clients of the prefixes that `is_selected` accepts.
    pub fn clients(&self, is_selected: impl Fn(&[u8]) -> bool) -> BTreeSet<ConnectionId> {
        let selected = self.0.iter().filter(|(prefix, _)| is_selected(prefix));
        selected.flat_map(|(_, clients)| clients).copied().collect()
    }

    pub fn add(&mut self, prefix: Bytes, id: ConnectionId) {
        self.0.entry(prefix).or_default().insert(id);
    }

    pub fn remove(&mut self, prefix: &[u8], id: ConnectionId) {
        if let Some(clients) = self.0.get_mut(prefix)
            && clients.remove(&id)
            && clients.is_empty()
        {
            self.0.remove(prefix);
        }
    }

    /// Lists the prefixes with which `key` begins, the longest first.
    fn of<'a>(&'a self, key: &'a [u8]) -> impl Iterator<Item = &'a Bytes> {
        let mut end = Bound::Included(key);
        std::iter::from_fn(move || {
            loop {
                let (nearest, _) = self
                    .0
                    .range::<[u8], _>((Bound::Unbounded, end))
                    .next_back()?;
                if key.starts_with(nearest) {
                    end = Bound::Excluded(nearest);
                    return Some(nearest);
                }

                // A longer match than the common part would have been nearer, so skip to that.
                let common = key.iter().zip(nearest).take_while(|(a, b)| a == b).count();
                end = Bound::Included(&key[..common]);
            }
        })
    }
}

impl<'a> Batch<'a> {
    pub fn add(&mut self, prefixes: &Prefixes, key: &'a [u8], own: Option<Own>) {
        for prefix in prefixes.of(key) {
            self.0.entry(prefix.clone()).or_default().push((key, own));
        }
    }

    pub fn remove_prefixes(&mut self, is_removed: impl Fn(&[u8]) -> bool) {
        self.0.retain(|prefix, _| !is_removed(prefix));
    }
}

/// Builds a message as Redis does: the keys are sorted, and none repeats.
fn message(mut keys: Vec<&[u8]>) -> Invalidation {
    keys.sort_unstable();
    keys.dedup();
    Invalidation::of(&keys)
}

impl<H: ConnectionHost> Connections<H> {
    /// Queues a batch for the clients of its prefixes. Only a client that has written some of the
    /// keys gets messages of its own, which follow the replies to its writes.
    pub(super) fn broadcast(&mut self, batch: Batch<'_>) {
        for (prefix, changes) in batch.0 {
            let writers = changes.iter().filter_map(|(_, own)| *own);
            let writers = BTreeSet::from_iter(writers.map(|own| own.connection));
            let mut for_all = None;

            for id in self.shared.tracking.prefixes.0[&prefix].clone() {
                self.change_tracker(id, |tracker, _| {
                    if !writers.contains(&id) {
                        let all = || message(changes.iter().map(|(key, _)| *key).collect());
                        let all = for_all.get_or_insert_with(all).clone();
                        return tracker.queue.push(tracker.last_asked, all);
                    }

                    let mut by_reply = BTreeMap::<u64, Vec<&[u8]>>::new();
                    for (key, own) in &changes {
                        let own = tracker.own_number(*own);
                        if own.is_none() || !tracker.no_loop {
                            let after = own.unwrap_or(tracker.last_asked);
                            by_reply.entry(after).or_default().push(key);
                        }
                    }
                    for (after, keys) in by_reply {
                        tracker.queue.push(after, message(keys));
                    }
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Bytes, ConnectionId, Prefixes};

    #[test]
    fn a_key_finds_exactly_the_prefixes_with_which_it_begins() {
        let words = ["", "a", "aa", "aab", "ab", "aba", "abb", "b", "ba"];
        for subset in 0..1 << words.len() {
            let chosen = (0..words.len()).filter(|bit| subset >> bit & 1 == 1);
            let chosen = Vec::from_iter(chosen.map(|bit| Bytes::from(words[bit])));
            let mut prefixes = Prefixes::default();
            for prefix in &chosen {
                prefixes.add(prefix.clone(), ConnectionId(1));
            }

            for key in words
                .iter()
                .chain(&["abbb", "aac", "c"])
                .map(|key| key.as_bytes())
            {
                let expected = chosen.iter().rev().filter(|prefix| key.starts_with(prefix));
                assert!(prefixes.of(key).eq(expected), "{key:?} in {chosen:?}");
            }
        }
    }
}
