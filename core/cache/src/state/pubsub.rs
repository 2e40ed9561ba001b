//! Changes the subscriptions, and ends them with their sessions.

use super::operations::{Applying, Executed};
use super::{Cache, Output, State};
use crate::{Answer, Notice, Operation, Refusal, SessionId, SubscriptionChange, Subscriptions};

/// The [work](super::MAX_WORK) to add or remove one subscription.
const SUBSCRIPTION_WORK: u64 = 100;

impl State {
    pub(super) fn change_subscriptions(
        &mut self,
        applying: &mut Applying<'_>,
        change: &SubscriptionChange,
        out: &mut Output,
    ) -> Executed {
        let limit = self.limits.added.subscriptions;
        let work =
            SUBSCRIPTION_WORK * self.subscriptions.change(applying.session, change, limit)? as u64;
        applying.work = (applying.work + work).min(applying.work_limit);
        let notice = Notice::Subscriptions(applying.session, change.clone());
        out.notices.push(notice);
        Ok(Answer::Configured)
    }

    pub(super) fn end_subscriptions(&mut self, session: SessionId, notices: &mut Vec<Notice>) {
        if self.subscriptions.end(session) > 0 {
            let end = SubscriptionChange::End(session);
            notices.push(Notice::Subscriptions(session, end));
        }
    }
}

impl Cache {
    #[must_use]
    pub fn subscriptions(&self) -> &Subscriptions {
        &self.state.subscriptions
    }

    /// Returns why the cache has refused a change, for a caller who knows only that it has.
    #[must_use]
    pub fn why_refused(&self, change: SubscriptionChange) -> Refusal {
        let operation = Operation::Subscriptions(change.into());
        match self.config().rejection(&operation) {
            Some(Answer::Refused(refusal)) => refusal,
            _ => Subscriptions::too_many(self.state.limits.added.subscriptions),
        }
    }
}
