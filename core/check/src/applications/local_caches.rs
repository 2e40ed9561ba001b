//! Checks client-side caching. A connection that tracks keys caches each value of `tracked:…` that
//! it reads, until an invalidation arrives. Once an operation shows that the key has changed since,
//! the invalidation is due. So a quiet cluster leaves no stale value in any cache. After the
//! connection's own write, it is due before the next reply.
//!
//! Some client libraries ignore an invalidation without keys. So that counts only where a server
//! has no key to name: for BCAST, for a value that was read before a flush, and for one that a
//! script has read without declaring its key.
//!
//! A client may not notice that it has lost its tracking. So only a snapshot may close a connection
//! with BCAST, because no entry changes too many of the keys `tracked:…`.

use super::CheckResult;
use super::history::{Call, History, HistoryEvent, Op, Reply, Topic};
use flotilla_cache::{Command, Operation};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{ClosedBy, Place, SimEventKind, Step, World};
use flotilla_types::Instant;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct LocalCaches {
    by_connection: BTreeMap<usize, LocalCache>,
}

/// The cache of one connection.
#[derive(Clone, Debug)]
struct LocalCache {
    client: ClientId,
    /// When its server has last applied a flush.
    flushed_at: Option<Instant>,
    /// Whether its server has installed a snapshot since tracking began.
    has_skipped_entries: bool,
    /// Whether the client has asked for NOLOOP. It then drops the keys that it writes by itself.
    no_loop: bool,
    is_broadcast: bool,
    /// The connection's own write to each key that it had cached, until the invalidation arrives.
    written: BTreeMap<String, usize>,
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

/// Tells whether a call that is done has changed its key.
fn is_change(call: &Call) -> bool {
    call.name() == "SET" || call.name() == "DEL" && call.reply == Reply::Number(1)
}

fn flushes(operation: &Operation) -> bool {
    match operation {
        Operation::Batch(all) | Operation::Series(all) => all.iter().any(flushes),
        Operation::Redis(command) => command.words[0].eq_ignore_ascii_case(b"FLUSHDB"),
        _ => false,
    }
}

impl LocalCache {
    /// Drops the values that an invalidation concerns.
    fn invalidate(&mut self, history: &History, keys: &[String]) {
        let has_no_name = |read: &Op| {
            self.is_broadcast || read.has_undeclared_keys || Some(read.sent.time) <= self.flushed_at
        };
        self.values.retain(|key, cached| match keys {
            [] => !has_no_name(&history[cached.read]),
            named => !named.contains(key),
        });
        self.written.retain(|key, _| self.values.contains_key(key));
    }
}

impl LocalCaches {
    /// Notes the flushes and snapshots that the connections' servers have applied in this step.
    pub(super) fn observe_servers(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            let (Place::Node(server), SimEventKind::Replica(kind)) = (event.place, &event.kind)
            else {
                continue;
            };
            let caches = self.by_connection.values_mut();
            let caches = caches.filter(|cache| world.server_of(cache.client) == Some(server));
            match kind {
                Event::Applied {
                    command: Command::Apply(apply),
                    ..
                } if flushes(&apply.operation) => {
                    caches.for_each(|cache| cache.flushed_at = Some(step.time));
                }
                Event::Raft(RaftEvent::SnapshotInstalled { .. }) => {
                    caches.for_each(|cache| cache.has_skipped_entries = true);
                }
                _ => {}
            }
        }
    }

    pub(super) fn judge(&mut self, history: &History, event: &HistoryEvent) -> CheckResult {
        match event {
            HistoryEvent::Ended(op) => {
                self.check_own_writes(history, &history[*op])?;
                self.on_ended(history, &history[*op]);
            }
            HistoryEvent::Invalidated { connection, keys } => {
                if let Some(cache) = self.by_connection.get_mut(connection) {
                    cache.invalidate(history, keys);
                }
            }
            HistoryEvent::Closed { connection, by, .. } => {
                if let Some(cache) = self.by_connection.remove(connection)
                    && !cache.has_skipped_entries
                    && let ClosedBy::CutOff(why) = by
                    && why.contains("BCAST")
                {
                    return Err(format!("{} is closed needlessly: {why}", cache.client));
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Fails if `op` is done before the invalidation for an earlier write of its connection.
    fn check_own_writes(&self, history: &History, op: &Op) -> CheckResult {
        let cache = self
            .by_connection
            .get(&op.connection)
            .filter(|_| op.is_done());
        match cache.and_then(|cache| cache.written.values().next()) {
            Some(write) => Err(format!(
                "the reply to {op} precedes the invalidation for {}",
                history[*write]
            )),
            None => Ok(()),
        }
    }

    fn on_ended(&mut self, history: &History, op: &Op) {
        if let [call] = &op.calls[..]
            && (call.name(), call.word(1), call.word(2)) == ("CLIENT", "TRACKING", "ON")
            && op.is_done()
        {
            let cache = LocalCache {
                client: op.client,
                flushed_at: None,
                has_skipped_entries: false,
                no_loop: call.last_word() == "NOLOOP",
                is_broadcast: call.word(3) == "BCAST",
                written: BTreeMap::new(),
                values: BTreeMap::new(),
            };
            self.by_connection.insert(op.connection, cache);
        }
        if op.topic != Topic::Tracked {
            return;
        }

        if op.is_done() {
            self.note_changes(history, op);
        }
        let Some(cache) = self.by_connection.get_mut(&op.connection) else {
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
                _ if op.is_done() && is_change(call) && cache.values.contains_key(call.key()) => {
                    cache.written.insert(call.key().into(), op.id);
                }
                _ => {}
            }
        }
    }

    /// Marks the cached values that `op` shows to be stale, because it comes after their read.
    fn note_changes(&mut self, history: &History, op: &Op) {
        for call in &op.calls {
            let caches = self.by_connection.values_mut();
            for cached in caches.filter_map(|cache| cache.values.get_mut(call.key())) {
                let has_changed = match call.name() {
                    "GET" => !op.may_be_stale && call.reply != cached.value,
                    _ => is_change(call),
                };
                if has_changed && history[cached.read].precedes(op) {
                    cached.outdated_by.get_or_insert(op.id);
                }
            }
        }
    }

    pub(super) fn are_empty(&self) -> bool {
        self.by_connection
            .values()
            .all(|cache| cache.values.is_empty())
    }

    /// Fails if a stale value stays for too long. `is_late` says whether a client should have got
    /// an invalidation that has been due since this time.
    pub(super) fn look(
        &self,
        history: &History,
        is_late: impl Fn(ClientId, Instant) -> bool,
    ) -> CheckResult {
        for cached in self
            .by_connection
            .values()
            .flat_map(|cache| cache.values.values())
        {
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
