//! One connection's tracking: its options, and the keys that its client may have cached.

use super::EVERY_ENTRY;
use super::messages::{Invalidation, Queue};
use super::readers::{Key, Readers};
use super::submissions::{LatestSubmission, Own};
use super::unknown_reads::LateRead;
use crate::front_end::connections::host::ConnectionId;
use bytes::Bytes;
use flotilla_types::Index;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// Invariant: [`Readers`] lists the connection for the keys of `cached` and `reading`, except for
/// a key of `reading` that it has evicted.
#[derive(Clone, Debug)]
pub(in crate::front_end::connections) struct Tracker {
    pub(super) id: ConnectionId,
    pub(super) mode: Mode,
    /// The prefixes for BCAST. None begins with another one, but the first may be empty.
    pub(super) prefixes: BTreeSet<Bytes>,
    pub(super) prefix_bytes: usize,
    pub(super) redirect: Option<ConnectionId>,
    pub(super) is_redirect_broken: bool,
    pub(super) no_loop: bool,
    /// Whether CLIENT CACHING has made an exception for the next command or transaction.
    pub(super) has_exception: bool,

    cached: BTreeMap<Key, Cached>,
    /// The keys of the reads in flight, each with the latest entry that has changed it meanwhile.
    reading: BTreeMap<Key, Index>,
    /// The replies that the client may have cached, and whose keys are not known yet.
    pub(super) late_reads: Vec<LateRead>,
    /// The number of the latest command that has asked the cluster, and does not block.
    pub(super) last_asked: u64,
    /// The number of the latest command that has added to `cached`.
    last_cached: u64,
    pub(super) submission: LatestSubmission,
    pub(super) queue: Queue,
}

/// Which reads are tracked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Mode {
    #[default]
    All,
    OptIn,
    OptOut,
    /// None: the client hears of all keys with its prefixes.
    Broadcast,
}

/// The replies about one key that no invalidation has followed.
#[derive(Clone, Copy, Debug)]
struct Cached {
    /// The number of the last one's command.
    number: u64,
    /// All of them include the changes up to this entry, which a follower may not have applied yet.
    seen: Index,
}

impl Tracker {
    pub(super) fn new(id: ConnectionId) -> Tracker {
        Tracker {
            id,
            mode: Mode::All,
            prefixes: BTreeSet::new(),
            prefix_bytes: 0,
            redirect: None,
            is_redirect_broken: false,
            no_loop: false,
            has_exception: false,
            cached: BTreeMap::new(),
            reading: BTreeMap::new(),
            late_reads: Vec::new(),
            last_asked: 0,
            last_cached: 0,
            submission: LatestSubmission::default(),
            queue: Queue::default(),
        }
    }

    /// Returns the memory that counts for this connection. Tracked keys have a bound of their own.
    pub(super) fn memory(&self) -> usize {
        self.prefix_bytes + self.queue.bytes()
    }

    /// Notes that command `number` has turned tracking on. No message precedes its reply.
    pub(super) fn on_enabled(&mut self, number: u64) {
        self.last_asked = number;
        self.last_cached = number;
    }

    pub(super) fn tracks_next_read(&self) -> bool {
        match self.mode {
            Mode::All => true,
            Mode::OptIn => self.has_exception,
            Mode::OptOut => !self.has_exception,
            Mode::Broadcast => false,
        }
    }

    /// Returns the registered prefix with which `key` begins.
    pub(super) fn prefix_of(&self, key: &[u8]) -> Option<&Bytes> {
        let up_to_key = (Bound::Unbounded, Bound::Included(key));
        let nearest = self.prefixes.range::<[u8], _>(up_to_key).next_back();
        let mut candidates = nearest.into_iter().chain(self.prefixes.first());
        candidates.find(|prefix| key.starts_with(prefix))
    }

    /// Tells whether a change of this key may concern the client.
    pub(super) fn tracks(&self, key: &[u8]) -> bool {
        self.cached.contains_key(key)
            || self.prefix_of(key).is_some()
            || !self.late_reads.is_empty()
    }

    /// Returns the number of a command, if it is one of this connection.
    pub(super) fn own_number(&self, command: Option<Own>) -> Option<u64> {
        let own = command.filter(|command| command.connection == self.id)?;
        Some(own.number)
    }

    /// Registers that the reply to command `number` has a key as it was after the entry `seen`.
    pub(super) fn add(&mut self, key: &[u8], number: u64, seen: Index, readers: &mut Readers) {
        let entry = self.cached.entry(readers.add(key, self.id));
        let cached = entry.or_insert(Cached { number, seen });
        cached.number = cached.number.max(number);
        cached.seen = cached.seen.min(seen);
        self.last_cached = self.last_cached.max(number);
    }

    pub(super) fn begin_read(&mut self, key: &[u8], readers: &mut Readers) {
        (self.reading.entry(readers.add(key, self.id))).or_insert(Index::ZERO);
    }

    /// Registers a read that ran after the entry `seen`, or invalidates it if it is stale already.
    pub(super) fn on_read(&mut self, key: &[u8], number: u64, seen: Index, readers: &mut Readers) {
        if self
            .reading
            .get(key)
            .is_some_and(|changed| *changed <= seen)
        {
            self.add(key, number, seen, readers);
        } else {
            self.invalidate_after(number, key, readers);
        }
    }

    /// Forgets the reads in flight, after [`Tracker::on_read`] has handled the answered ones.
    pub(super) fn end_reads(&mut self, readers: &mut Readers) {
        for key in std::mem::take(&mut self.reading).keys() {
            self.release(key, readers);
        }
    }

    /// Invalidates a key that `entry` has changed, unless the client's replies include that change.
    pub(super) fn on_change(
        &mut self,
        key: &[u8],
        entry: Index,
        command: Option<Own>,
        readers: &mut Readers,
    ) {
        if let Some(changed) = self.reading.get_mut(key) {
            *changed = entry.max(*changed);
        }
        let Some(cached) = self.cached.get(key).filter(|cached| cached.seen < entry) else {
            return;
        };

        match self.own_number(command) {
            // As in Redis, the key is no longer tracked, although the client is not told.
            Some(_) if self.no_loop => self.forget(key, readers),
            own => self.invalidate_after(own.unwrap_or(cached.number), key, readers),
        }
    }

    /// Names a key after the reply to command `number`, and stops tracking it.
    pub(super) fn invalidate_after(&mut self, number: u64, key: &[u8], readers: &mut Readers) {
        self.forget(key, readers);
        self.queue.push(number, Invalidation::of(&[key]));
    }

    /// Tells the client that `entry` has flushed a database.
    pub(super) fn on_flush(&mut self, entry: Index, command: Option<Own>, readers: &mut Readers) {
        self.take_all(entry, readers);
        let last_stale = match self.mode {
            Mode::Broadcast => self.last_asked,
            _ => self.last_cached,
        };
        let after = self.own_number(command).unwrap_or(last_stale);
        self.queue.push(after, Invalidation::All);
    }

    /// Names all tracked keys, as if `entry` had changed them. BCAST has none to name.
    pub(super) fn invalidate_all(&mut self, entry: Index, readers: &mut Readers) {
        for (key, cached) in self.take_all(entry, readers) {
            self.queue.push(cached.number, Invalidation::of(&[&key]));
        }
        self.give_up_late_reads(EVERY_ENTRY);

        // A server that is cut off gives its outstanding replies only after a timeout. So one
        // message precedes them, and another one follows them.
        if self.mode == Mode::Broadcast {
            if self.submission.is_open {
                self.queue.push(0, Invalidation::All);
            }
            self.queue.push(self.last_asked, Invalidation::All);
        }
    }

    /// Invalidates all keys that commands up to `number` have read, after that command's reply.
    pub(super) fn invalidate_all_after(&mut self, number: u64, readers: &mut Readers) {
        for key in self.take_all(Index::ZERO, readers).keys() {
            self.queue.push(number, Invalidation::of(&[key]));
        }
        self.give_up_late_reads(EVERY_ENTRY);
        if self.mode == Mode::Broadcast {
            self.queue.push(number, Invalidation::All);
        }
    }

    /// Stops tracking all keys, as the connection ends its tracking.
    pub(super) fn stop(&mut self, readers: &mut Readers) {
        self.end_reads(readers);
        self.take_all(Index::ZERO, readers);
    }

    /// Takes all cached keys, and notes that `entry` has changed those of the reads in flight.
    fn take_all(&mut self, entry: Index, readers: &mut Readers) -> BTreeMap<Key, Cached> {
        for changed in self.reading.values_mut() {
            *changed = entry.max(*changed);
        }
        let cached = std::mem::take(&mut self.cached);
        cached.keys().for_each(|key| self.release(key, readers));
        cached
    }

    fn forget(&mut self, key: &[u8], readers: &mut Readers) {
        self.cached.remove(key);
        self.release(key, readers);
    }

    /// Leaves the readers of a key, unless the connection still needs to hear of its changes.
    fn release(&self, key: &[u8], readers: &mut Readers) {
        if !self.cached.contains_key(key) && !self.reading.contains_key(key) {
            readers.remove(key, self.id);
        }
    }
}
