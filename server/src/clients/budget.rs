//! Limits the memory of all Redis clients together (`maxmemory-clients`): their unfinished
//! commands, transactions and unsent replies.
//!
//! Above half of the limit, connections that use much begin no more commands. Above the limit, the
//! largest is closed.

use crate::inbox::ToSocket;
use crate::system::lock;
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
        self.total.fetch_sub(bytes, Ordering::Relaxed);
        Some(socket)
    }

    /// Closes the largest connection. Protected ones are spared if closing others can keep the
    /// limit.
    fn close_largest(&self) {
        let spared = lock(&self.spared).clone();
        let bytes_of = |id| self.shares().get(id).map_or(0, |(bytes, _)| *bytes);
        let can_spare = spared.iter().map(bytes_of).sum::<usize>() <= self.limit;
        // Choose among the unprotected connections if `can_spare`, and else among the protected.
        let largest = self
            .shares()
            .iter()
            .filter(|(id, _)| spared.contains(id) != can_spare)
            .max_by_key(|(_, (bytes, _))| *bytes)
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
        while budget.used() > budget.limit {
            budget.close_largest();
        }
    }

    /// Tells whether memory is so short that the connection should first finish what it has begun.
    pub fn is_tight(&self) -> bool {
        self.bytes > SMALL && self.budget.used() > self.budget.limit / 2
    }

    pub fn why_closed(&self) -> String {
        format!(
            "all clients together need more memory than `maxmemory-clients` allows ({} bytes), and this one needs \
             most ({} bytes)",
            self.budget.limit, self.bytes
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
    use super::{Budget, ToSocket};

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
