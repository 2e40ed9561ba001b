//! One connection's tracking: which of its reads are registered, and when its invalidations are
//! sent.

use super::{READ_BYTES, Tracking};
use crate::connections::Shared;
use crate::connections::connection::Connection;
use crate::connections::host::{ConnectionHost, ConnectionId, Sent};
use crate::connections::pending_command::{PendingCommand, Purpose, commands_in};
use bytes::Bytes;
use flotilla_cache::RedisCommand;
use flotilla_redis::{Run, Value, Version, find};
use flotilla_types::Index;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::{Bound, Range};

/// The channel on which a client of RESP2 gets redirected invalidations.
const CHANNEL: &str = "__redis__:invalidate";

#[derive(Clone, Debug)]
pub(in crate::connections) struct Tracker {
    id: ConnectionId,
    pub(super) mode: Mode,
    /// The prefixes for BCAST. None begins with another one, but the first may be empty.
    pub(super) prefixes: BTreeSet<Bytes>,
    pub(super) redirect: Option<ConnectionId>,
    pub(super) is_redirect_broken: bool,
    pub(super) no_loop: bool,
    /// Whether CLIENT CACHING has made an exception for the next command or transaction.
    pub(super) has_exception: bool,
    /// The number of the latest command that has asked the cluster, and does not block.
    pub(super) last_asked: u64,
    /// The connection's answered writes that this server has not applied yet, which NOLOOP must
    /// recognize. Each has its entry's index and its positions in that entry.
    own_writes: VecDeque<(Index, Range<usize>)>,
    /// The invalidations that are not sent yet, by the command whose reply must precede them.
    queued: BTreeMap<u64, Vec<Invalidation>>,
    /// The memory of `prefixes` and `queued`.
    pub bytes: usize,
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

#[derive(Clone, Debug)]
enum Invalidation {
    Key(Bytes),
    /// The key has changed, but the reply to its only read may include that already, as is usual
    /// at a follower right after a write. The read stays registered meanwhile.
    UnlessSeen(Bytes),
    All,
}

impl Invalidation {
    fn memory(&self) -> usize {
        match self {
            Invalidation::Key(key) | Invalidation::UnlessSeen(key) => READ_BYTES + key.len(),
            Invalidation::All => READ_BYTES,
        }
    }
}

/// Returns the keys that a command names, if it runs in a way that `is_selected` accepts.
fn keys_if(command: &RedisCommand, is_selected: fn(Run) -> bool) -> impl Iterator<Item = &Bytes> {
    let row = find(&command.words).ok().filter(|row| is_selected(row.run));
    row.into_iter().flat_map(|row| row.keys(&command.words))
}

/// A script may read and write all keys that it declares.
fn may_read(run: Run) -> bool {
    matches!(run, Run::Read(_) | Run::Script(_))
}

fn may_write(run: Run) -> bool {
    matches!(run, Run::Write(_) | Run::Script(_))
}

impl Tracker {
    pub(super) fn new(id: ConnectionId) -> Tracker {
        Tracker {
            id,
            mode: Mode::All,
            prefixes: BTreeSet::new(),
            redirect: None,
            is_redirect_broken: false,
            no_loop: false,
            has_exception: false,
            last_asked: 0,
            own_writes: VecDeque::new(),
            queued: BTreeMap::new(),
            bytes: 0,
        }
    }

    fn tracks_next_read(&self) -> bool {
        match self.mode {
            Mode::All => true,
            Mode::OptIn => self.has_exception,
            Mode::OptOut => !self.has_exception,
            Mode::Broadcast => false,
        }
    }

    /// Registers the reads of a command or a transaction that begins.
    pub fn on_ask(&mut self, command: &PendingCommand, tracking: &mut Tracking) {
        if !matches!(command.purpose, Purpose::Reply | Purpose::Exec(_)) {
            return;
        }
        self.last_asked = command.number;
        if self.tracks_next_read() {
            let commands = commands_in(command.operations());
            for key in commands.flat_map(|command| keys_if(command, may_read)) {
                tracking.add_read(key, self.id, command.number);
            }
        }
    }

    /// Handles a read that may block. A later invalidation can't wait for its reply, which may
    /// never come. So the reply is followed by one for its own keys, and is not cached.
    pub fn on_block(&mut self, number: u64, command: &RedisCommand) {
        for key in keys_if(command, may_read) {
            if self.tracks_next_read() || self.prefix_of(key).is_some() {
                self.queue(number, Invalidation::Key(Bytes::copy_from_slice(key)));
            }
        }
    }

    /// Returns the registered prefix with which `key` begins.
    pub(super) fn prefix_of(&self, key: &[u8]) -> Option<&Bytes> {
        let up_to_key = (Bound::Unbounded, Bound::Included(key));
        let nearest = self.prefixes.range::<[u8], _>(up_to_key).next_back();
        let mut candidates = nearest.into_iter().chain(self.prefixes.first());
        candidates.find(|prefix| key.starts_with(prefix))
    }

    pub(super) fn has_written(&self, entry: Index, position: usize) -> bool {
        let first = self.own_writes.partition_point(|(index, _)| *index < entry);
        let candidate = self.own_writes.get(first);
        candidate.is_some_and(|(index, own)| *index == entry && own.contains(&position))
    }

    /// Queues an invalidation for a change in this entry, if the client may have cached the key.
    /// Returns whether it did. `is_own` says that the connection has made the change itself.
    pub(super) fn invalidate(
        &mut self,
        key: &Bytes,
        entry: Index,
        is_own: bool,
        tracking: &mut Tracking,
    ) -> bool {
        // The registration stays, because a later command of the pipeline may have read the key.
        if is_own && self.no_loop {
            return false;
        }
        if self.prefix_of(key).is_some() {
            self.queue(self.last_asked, Invalidation::Key(key.clone()));
            return true;
        }
        let Some(read) = tracking.read_of(key, self.id) else {
            return false;
        };

        // As in Redis, the reply to a write precedes its invalidation.
        let after = if is_own { self.last_asked } else { read.number };
        if read.is_only_read && after == read.number {
            if read.changed.is_none() {
                self.queue(after, Invalidation::UnlessSeen(key.clone()));
            }
            read.changed = read.changed.max(Some(entry));
        } else {
            tracking.remove_read(key, self.id);
            self.queue(after, Invalidation::Key(key.clone()));
        }
        true
    }

    /// Drops the invalidations for changes that a read has seen, because it ran after `entry`.
    fn on_read_answered(&mut self, number: u64, entry: Index, tracking: &mut Tracking) {
        let is_seen = |queued: &mut Invalidation| {
            let Invalidation::UnlessSeen(key) = queued else {
                return false;
            };
            let read = tracking.read_of(key, self.id);
            read.is_some_and(|read| read.changed.take_if(|changed| *changed <= entry).is_some())
        };
        if let Some(queued) = self.queued.get_mut(&number) {
            let seen = queued.extract_if(.., is_seen);
            self.bytes -= seen.map(|seen| seen.memory()).sum::<usize>();
        }
    }

    /// Invalidates all keys, after the replies that are outstanding.
    pub(super) fn invalidate_all(&mut self) {
        self.own_writes.clear();
        let last = self.queued.get(&self.last_asked).and_then(|all| all.last());
        if !matches!(last, Some(Invalidation::All)) {
            self.queue(self.last_asked, Invalidation::All);
        }
    }

    /// Like [`Tracker::invalidate_all`], but also before the outstanding replies, which a server
    /// that is cut off gives only after a timeout.
    pub(super) fn invalidate_all_at_once(&mut self) {
        self.invalidate_all();
        self.queue(0, Invalidation::All);
    }

    fn queue(&mut self, after: u64, invalidation: Invalidation) {
        self.bytes += invalidation.memory();
        self.queued.entry(after).or_default().push(invalidation);
    }

    /// Takes the invalidations that wait for no reply, and returns the keys of each message. Nil
    /// stands for all. `first_open` is the number of the first command whose reply is not sent.
    fn take_due(&mut self, first_open: u64, tracking: &mut Tracking) -> Vec<Value> {
        let mut keys = BTreeSet::new();
        let mut has_all = false;
        while let Some(entry) = self.queued.first_entry()
            && *entry.key() < first_open
        {
            let (after, due) = entry.remove_entry();
            for invalidation in due {
                self.bytes -= invalidation.memory();
                match invalidation {
                    Invalidation::All => has_all = true,
                    Invalidation::Key(key) => drop(keys.insert(key)),
                    Invalidation::UnlessSeen(key) => {
                        let read = tracking.read_of(&key, self.id);
                        if read.is_some_and(|read| read.number == after) {
                            tracking.remove_read(&key, self.id);
                        }
                        keys.insert(key);
                    }
                }
            }
        }

        // As in Redis, only BCAST has several keys in one message.
        let keys = keys.into_iter().map(Value::Bulk);
        if has_all {
            vec![Value::Nil]
        } else if self.mode == Mode::Broadcast && keys.len() > 0 {
            vec![keys.collect()]
        } else {
            keys.map(|key| Value::Array(vec![key])).collect()
        }
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Ends the exception that CLIENT CACHING has made, unless a transaction is open.
    pub(in crate::connections) fn end_caching_exception(&mut self) {
        if let Some(tracker) = &mut self.tracker {
            tracker.has_exception &= self.transaction.queued().is_some();
        }
    }

    /// Notes that the first pending commands are answered from entry `index`. If they are writes,
    /// they have these positions in its series.
    pub(in crate::connections) fn track_answers(
        &mut self,
        index: Index,
        positions: Range<usize>,
        shared: &mut Shared,
    ) {
        let Some(tracker) = &mut self.tracker else {
            return;
        };
        let answered = self.pending.iter().take(positions.len());
        if self.pending.front().is_some_and(|first| !first.writes) {
            for read in answered {
                tracker.on_read_answered(read.number, index, &mut shared.tracking);
            }
            return;
        }

        // Writes that this server has applied were handled then.
        if index <= shared.applied {
            return;
        }
        if tracker.no_loop {
            let own_writes = &mut tracker.own_writes;
            own_writes.retain(|(entry, _)| *entry > shared.applied);
            own_writes.push_back((index, positions));
            return;
        }

        // Don't wait for the entry, or the client would not see its own writes.
        let commands = answered.flat_map(|command| commands_in(command.operations()));
        for key in commands.flat_map(|command| keys_if(command, may_write)) {
            tracker.invalidate(key, index, true, &mut shared.tracking);
        }
    }

    /// Sends the invalidations that wait for no reply, or passes them on for a redirect.
    pub(in crate::connections) fn release_invalidations(&mut self, tracking: &mut Tracking) {
        let first_open = self.first_open();
        let Some(tracker) = &mut self.tracker else {
            return;
        };
        let redirect = tracker.redirect;
        for keys in tracker.take_due(first_open, tracking) {
            match redirect {
                Some(to) => tracking.redirected.push((self.id, to, keys)),
                None => self.send_push("invalidate", keys),
            }
        }
    }

    /// Sends another connection's invalidation. In RESP2, only a subscriber can get it.
    pub(super) fn send_redirected(&mut self, keys: Value) {
        if self.version == Version::Resp2 && self.subscribed.bytes > 0 {
            let words = [Value::text("message"), Value::text(CHANNEL)];
            let message = Value::from_iter(words.into_iter().chain([keys]));
            self.sent.push(Sent::Message(message.encoded(self.version)));
        } else {
            self.send_push("invalidate", keys);
        }
    }

    pub(super) fn on_broken_redirect(&mut self, target: ConnectionId) {
        if let Some(tracker) = &mut self.tracker {
            tracker.is_redirect_broken = true;
            self.send_push("tracking-redir-broken", target.0.into());
        }
    }

    /// Sends a push message, if the client can tell it from a reply.
    fn send_push(&mut self, kind: &str, content: Value) {
        let array = Value::Array(vec![Value::text(kind), content]).encoded(self.version);
        let message = match self.version {
            Version::Resp3 => [b">", &array[1..]].concat().into(),
            Version::Resp2 if self.host.separates_messages() => array,
            Version::Resp2 => return,
        };
        self.sent.push(Sent::Message(message));
    }
}
