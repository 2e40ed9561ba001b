//! Holds back the submissions that wait for their server's earlier subscriptions to be committed.
//! `subscribers.rs` says why. Their time counts meanwhile.

use super::{Asked, Batcher, NOT_SENT, Origin};
use flotilla_types::{Index, Instant};

#[derive(Clone, Debug)]
pub(super) struct Held<W> {
    /// The number of the last change of subscriptions that it waits for.
    change: u64,
    pub(super) origin: Origin<W>,
    pub(super) asked: Asked,
}

impl<W> Batcher<W> {
    /// Holds a submission until the subscriptions up to the number `change` are committed.
    pub(crate) fn hold(&mut self, change: u64, origin: Origin<W>, asked: Asked) {
        self.held.push_back(Held {
            change,
            origin,
            asked,
        });
    }

    /// Queues the submissions that wait only for changes before `first_uncommitted`.
    pub(crate) fn release(&mut self, first_uncommitted: u64) {
        let is_free = |held: &mut Held<W>| held.change < first_uncommitted;
        while let Some(held) = self.held.pop_front_if(is_free) {
            self.ask_for(held.origin, held.asked);
        }
    }

    /// Returns since when the oldest held submission has waited.
    pub(super) fn oldest_held(&self) -> Option<Instant> {
        self.held.iter().map(|held| held.origin.since).min()
    }

    pub(super) fn refuse_late_held(&mut self, now: Instant) {
        for held in std::mem::take(&mut self.held) {
            if self.client.deadlines.reply_by(held.origin.since) <= now {
                self.answer(held.origin.waiter, Err(NOT_SENT), Index::ZERO);
            } else {
                self.held.push_back(held);
            }
        }
    }
}
