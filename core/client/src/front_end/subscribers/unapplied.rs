//! The deadline of a change that the cluster has committed. Its reply still waits until this server
//! has applied the entry, which a lagging server may not do in time.

use super::Subscribers;
use crate::deadlines::Deadlines;
use flotilla_types::Instant;

/// The answered changes of one submission. The order of the fields sorts them by deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Unapplied {
    since: Instant,
    subscriber: u64,
    /// The number of the last of these changes.
    number: u64,
}

impl<W: Clone> Subscribers<W> {
    /// Notes that a subscriber's answered changes have waited `since` then.
    pub(super) fn note_unapplied(&mut self, subscriber: u64, since: Option<Instant>) {
        let state = &self.all[&subscriber];
        let last = state.wanted.range(..state.answered).next_back();
        if let (Some(since), Some(last)) = (since, last) {
            self.unapplied.insert(Unapplied {
                since,
                subscriber,
                number: last.number,
            });
        }
    }

    /// Returns when [`Subscribers::close_late`] must be called at the latest.
    pub(crate) fn deadline(&self, deadlines: &Deadlines) -> Option<Instant> {
        Some(deadlines.reply_by(self.unapplied.first()?.since))
    }

    /// Closes the subscribers whose committed changes are not applied by their deadline. An error
    /// would be wrong, because such a change may still take effect.
    pub(crate) fn close_late(&mut self, now: Instant, deadlines: &Deadlines) {
        while let Some(&first) = self.unapplied.first() {
            let state = self.all.get(&first.subscriber);
            let oldest = state.and_then(|state| state.wanted.front());
            if oldest.is_some_and(|wanted| wanted.number <= first.number) {
                if now < deadlines.reply_by(first.since) {
                    return;
                }
                let why = "this server lags, and has not applied a change of its subscriptions";
                self.close(first.subscriber, why);
            }
            self.unapplied.pop_first();
        }
    }
}
