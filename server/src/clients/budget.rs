//! Limits the memory of all Redis clients together (`maxmemory-clients`): their unfinished
//! commands, transactions and unsent replies.
//!
//! Above half of the limit, connections that use much begin no more commands. Above the limit, the
//! largest is closed. A shared message counts once for the total, but in full for the size of each
//! connection that holds it.

mod messages;

use crate::inbox::ToSocket;
use crate::system::lock;
use bytes::Bytes;
use messages::SharedMessages;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::mpsc::UnboundedSender;

/// A connection that uses at most this many bytes is never slowed.
const SMALL: usize = 256 << 10;

/// Shares are counted in steps of this size, so that most commands change nothing.
const STEP: usize = 4 << 10;

#[derive(Debug)]
pub struct Budget {
    limit: usize,
    total: AtomicUsize,
    /// The bytes of each connection that is not being closed.
    shares: Mutex<BTreeMap<i64, (usize, UnboundedSender<ToSocket>)>>,
    /// The connections that CLIENT NO-EVICT protects.
    spared: Mutex<BTreeSet<i64>>,
    messages: Mutex<SharedMessages>,
}

/// What one connection uses.
#[derive(Debug)]
pub struct Share {
    budget: Arc<Budget>,
    id: i64,
    bytes: usize,
}

impl Budget {
    pub fn new(limit: usize) -> Arc<Budget> {
        Arc::new(Budget {
            limit,
            total: AtomicUsize::new(0),
            shares: Mutex::default(),
            spared: Mutex::default(),
            messages: Mutex::default(),
        })
    }

    /// Registers a connection. It gets [`ToSocket::TooLarge`] if it must be closed.
    pub fn share(self: &Arc<Budget>, id: i64, socket: UnboundedSender<ToSocket>) -> Share {
        self.shares().insert(id, (0, socket));
        Share {
            budget: Arc::clone(self),
            id,
            bytes: 0,
        }
    }

    pub fn set_spared(&self, id: i64, is_spared: bool) {
        if is_spared && self.shares().contains_key(&id) {
            lock(&self.spared).insert(id)
        } else {
            lock(&self.spared).remove(&id)
        };
    }

    pub fn spares(&self, id: i64) -> bool {
        lock(&self.spared).contains(&id)
    }

    pub fn used(&self) -> usize {
        self.total.load(Ordering::Relaxed)
    }

    pub fn limit(&self) -> usize {
        self.limit
    }

    pub fn room(&self) -> usize {
        self.limit.saturating_sub(self.used())
    }

    fn shares(&self) -> MutexGuard<'_, BTreeMap<i64, (usize, UnboundedSender<ToSocket>)>> {
        self.shares
            .lock()
            .expect("nothing panics while it holds the lock")
    }

    fn remove(&self, id: i64) -> Option<UnboundedSender<ToSocket>> {
        self.set_spared(id, false);
        let (bytes, socket) = self.shares().remove(&id)?;
        let freed = lock(&self.messages).release(id, usize::MAX);
        self.total.fetch_sub(bytes + freed, Ordering::Relaxed);
        Some(socket)
    }

    fn enforce(&self) {
        while self.used() > self.limit {
            self.close_largest();
        }
    }

    /// Closes the largest connection. Protected ones are spared if closing others can keep the
    /// limit.
    fn close_largest(&self) {
        let spared = lock(&self.spared).clone();
        let held_by = |id: &i64| lock(&self.messages).bytes_of(*id);
        let bytes_of = |id| self.shares().get(id).map_or(0, |(bytes, _)| *bytes) + held_by(id);
        let can_spare = spared.iter().map(bytes_of).sum::<usize>() <= self.limit;
        // Choose among the unprotected connections if `can_spare`, and else among the protected.
        let largest = self
            .shares()
            .iter()
            .filter(|(id, _)| spared.contains(id) != can_spare)
            .max_by_key(|(id, (bytes, _))| *bytes + held_by(id))
            .map(|(id, _)| *id);
        if let Some(socket) = largest.and_then(|id| self.remove(id)) {
            // Sending fails only if the connection has ended already.
            let _ = socket.send(ToSocket::TooLarge);
        }
    }
}

impl Share {
    /// Updates the connection's memory use, and closes connections while the total is over the
    /// limit.
    pub fn set(&mut self, bytes: usize) {
        let budget = &self.budget;
        let bytes = bytes.next_multiple_of(STEP);
        if self.bytes == bytes {
            return;
        }
        self.bytes = bytes;

        if let Some((known, _)) = budget.shares().get_mut(&self.id) {
            budget.total.fetch_add(bytes, Ordering::Relaxed);
            budget
                .total
                .fetch_sub(std::mem::replace(known, bytes), Ordering::Relaxed);
        }
        budget.enforce();
    }

    /// Counts a message that other connections may hold too. Leave it out of [`Share::set`].
    pub fn hold(&self, message: &Bytes) {
        let budget = &self.budget;
        if budget.shares().contains_key(&self.id) {
            let added = lock(&budget.messages).hold(self.id, message);
            budget.total.fetch_add(added, Ordering::Relaxed);
            budget.enforce();
        }
    }

    /// Releases the oldest `count` messages of [`Share::hold`].
    pub fn release(&self, count: usize) {
        let freed = lock(&self.budget.messages).release(self.id, count);
        self.budget.total.fetch_sub(freed, Ordering::Relaxed);
    }

    /// Tells whether memory is so short that the connection should first finish what it has begun.
    pub fn is_tight(&self) -> bool {
        self.bytes > SMALL && self.budget.used() > self.budget.limit / 2
    }

    /// Explains why the connection is closed. `shared_bytes` are those of its shared messages.
    pub fn why_closed(&self, shared_bytes: usize) -> String {
        format!(
            "all clients together need more memory than `maxmemory-clients` allows ({} bytes), and this one needs \
             most ({} bytes)",
            self.budget.limit,
            self.bytes + shared_bytes
        )
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.budget.remove(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::{Budget, Bytes, ToSocket};

    #[test]
    fn a_spared_connection_is_closed_only_if_nothing_else_helps() {
        let budget = Budget::new(100 << 20);
        let (socket, _) = tokio::sync::mpsc::unbounded_channel();
        let mut shares = [1, 2, 3].map(|id| budget.share(id, socket.clone()));
        budget.set_spared(2, true);
        for (share, megabytes) in shares.iter_mut().zip([30, 60, 20]) {
            share.set(megabytes << 20);
        }
        assert_eq!(budget.shares().keys().collect::<Vec<_>>(), [&2, &3]);
        shares[1].set(101 << 20);
        assert_eq!(budget.shares().keys().collect::<Vec<_>>(), [&3]);
    }

    #[test]
    fn a_shared_message_counts_once_and_its_holders_are_closed_first() {
        let budget = Budget::new(10 << 20);
        let (socket, _) = tokio::sync::mpsc::unbounded_channel();
        let mut shares = [1, 2, 3, 4].map(|id| budget.share(id, socket.clone()));
        let message = Bytes::from(vec![0; 7 << 20]);
        shares[..3].iter().for_each(|share| share.hold(&message));
        shares[0].release(1);
        assert_eq!((budget.used(), budget.shares().len()), (7 << 20, 4));

        shares[3].set(4 << 20);
        assert_eq!(budget.shares().keys().collect::<Vec<_>>(), [&1, &4]);
        assert_eq!(budget.used(), 4 << 20);
    }

    #[test]
    fn the_largest_is_closed_first_whoever_grows() {
        let budget = Budget::new(100 << 20);
        let (socket, mut received) = tokio::sync::mpsc::unbounded_channel();
        let mut shares = [1, 2, 3].map(|id| budget.share(id, socket.clone()));
        for (share, megabytes) in shares.iter_mut().zip([30, 60, 20]) {
            share.set(megabytes << 20);
        }
        assert_eq!(budget.shares().keys().collect::<Vec<_>>(), [&1, &3]);
        assert!(matches!(received.try_recv(), Ok(ToSocket::TooLarge)));
        shares[1].set(70 << 20);
        assert_eq!(budget.used(), 50 << 20);
        drop(shares);
        assert_eq!((budget.used(), budget.shares().len()), (0, 0));
    }
}
