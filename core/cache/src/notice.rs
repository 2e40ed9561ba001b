//! What an entry means for clients that wait: in a blocking command, or for messages.

use super::command::{EntryId, SessionId};
use super::subscriptions::{Scope, SubscriptionChange};
use bytes::Bytes;

/// Every server gets the same ones, in the order of the log. What is undone or a duplicate gives
/// none.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Notice {
    /// A list, a sorted set or a stream was written.
    Written {
        entry: EntryId,
        /// False if it had something to take before. Then clients wait for it only behind other
        /// ones.
        may_end_waits: bool,
    },
    /// Only if the message has a subscriber.
    Published {
        scope: Scope,
        channel: Bytes,
        /// Those that match the channel.
        patterns: Vec<Bytes>,
        message: Bytes,
    },
    /// Also if that has changed nothing, and when a session with subscriptions ends.
    Subscriptions(SessionId, SubscriptionChange),
    /// This server has installed a snapshot, so it lacks the notices of some entries.
    Skipped,
    /// Two databases have exchanged their keys, so any wait may end.
    Swapped,
}
