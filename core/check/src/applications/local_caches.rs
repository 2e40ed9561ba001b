//! Checks client-side caching. A connection that tracks keys caches each value of `tracked:…` that
//! it reads, until an invalidation arrives. Once an operation shows that the key has changed since,
//! the invalidation is due. So a quiet cluster leaves no stale value in any cache.

use super::CheckResult;
use super::history::{History, HistoryEvent, Op, Reply, Topic};
use flotilla_replica::ClientId;
use flotilla_types::Instant;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct LocalCaches(BTreeMap<usize, LocalCache>);

/// The cache of one connection.
#[derive(Clone, Debug, Default)]
struct LocalCache {
    /// Whether the client has asked for NOLOOP. It then drops the keys that it writes by itself.
    no_loop: bool,
    values: BTreeMap<String, Cached>,
}

#[derive(Clone, Debug)]
struct Cached {
    /// The operation that has read the value.
    read: usize,
    value: Reply,
    /// The first operation that has shown the value to be stale.
    outdated_by: Option<usize>,
}

impl LocalCaches {
    pub(super) fn follow(&mut self, history: &History, event: &HistoryEvent) {
        match event {
            HistoryEvent::Ended(op) => self.on_ended(history, &history[*op]),
            HistoryEvent::Invalidated { connection, keys } => {
                if let Some(cache) = self.0.get_mut(connection) {
                    let is_kept = |key: &String| !keys.is_empty() && !keys.contains(key);
                    cache.values.retain(|key, _| is_kept(key));
                }
            }
            HistoryEvent::Closed { connection, .. } => drop(self.0.remove(connection)),
            _ => {}
        }
    }

    fn on_ended(&mut self, history: &History, op: &Op) {
        if let [call] = &op.calls[..]
            && (call.name(), call.word(1), call.word(2)) == ("CLIENT", "TRACKING", "ON")
            && op.is_done()
        {
            self.0.entry(op.connection).or_default().no_loop = call.last_word() == "NOLOOP";
        }
        if op.topic != Topic::Tracked {
            return;
        }

        if op.is_done() {
            self.note_changes(history, op);
        }
        let Some(cache) = self.0.get_mut(&op.connection) else {
            return;
        };
        for call in &op.calls {
            match call.name() {
                "GET" if op.is_done() => {
                    let cached = Cached {
                        read: op.id,
                        value: call.reply.clone(),
                        outdated_by: None,
                    };
                    cache.values.insert(call.key().into(), cached);
                }
                "SET" | "DEL" if cache.no_loop => drop(cache.values.remove(call.key())),
                _ => {}
            }
        }
    }

    /// Marks the cached values that `op` shows to be stale, because it comes after their read.
    fn note_changes(&mut self, history: &History, op: &Op) {
        for call in &op.calls {
            let caches = self.0.values_mut();
            for cached in caches.filter_map(|cache| cache.values.get_mut(call.key())) {
                let has_changed = match call.name() {
                    "SET" => true,
                    "DEL" => call.reply == Reply::Number(1),
                    "GET" => !op.may_be_stale && call.reply != cached.value,
                    _ => false,
                };
                if has_changed && history[cached.read].precedes(op) {
                    cached.outdated_by.get_or_insert(op.id);
                }
            }
        }
    }

    pub(super) fn are_empty(&self) -> bool {
        self.0.values().all(|cache| cache.values.is_empty())
    }

    /// Fails if a stale value stays for too long. `is_late` says whether a client should have got
    /// an invalidation that has been due since this time.
    pub(super) fn look(
        &self,
        history: &History,
        is_late: impl Fn(ClientId, Instant) -> bool,
    ) -> CheckResult {
        for cached in self.0.values().flat_map(|cache| cache.values.values()) {
            let read = &history[cached.read];
            if let Some(later) = cached.outdated_by.map(|op| &history[op])
                && (later.ended_at()).is_some_and(|since| is_late(read.client, since))
            {
                return Err(format!(
                    "the reply to {read} is still cached, although {later} has shown it to be stale"
                ));
            }
        }
        Ok(())
    }
}
