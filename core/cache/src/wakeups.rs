//! Notices: what an applied log entry means for clients that wait in a blocking command, or for
//! published messages.

use super::command::{KeyId, SessionId};
use super::notification::Notification;
use super::store::{ChangedKeys, ScriptReads};
use super::subscriptions::{Scope, SubscriptionChange};
use bytes::Bytes;

/// A change that may wake a client. Every server gets the same notices, in log order. Undone writes
/// and duplicate requests cause none.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(alias = "wakeup")]
pub enum Notice {
    /// A list, a sorted set or a stream was written.
    Written {
        id: KeyId,
        /// False if the key already had elements to take. A client that still waits for such a key
        /// is queued behind other clients, so this write does not wake it.
        may_end_waits: bool,
    },
    /// A message was published, and has at least one subscriber.
    Published {
        scope: Scope,
        channel: Bytes,
        /// The subscribed patterns that match the channel.
        patterns: Vec<Bytes>,
        message: Bytes,
    },
    /// A change of subscriptions was applied, even if without effect, or a session with
    /// subscriptions has ended.
    Subscriptions(SessionId, SubscriptionChange),
    /// This server has installed a snapshot, so it lacks the notices of some entries.
    Skipped,
    /// Two databases have exchanged their keys, so any wait may end.
    Swapped,
    /// A key has had an event that the setting `notify_keyspace_events` selects.
    Keyspace(Notification),
    /// An entry had too many keyspace notifications, so some are missing at this point.
    NotificationsDropped,
    /// An entry has changed or read keys. Unlike the other notices, a server gets this one only if
    /// it asks for it.
    Changed(Box<ChangedKeys>),
    /// This server has run scripts outside the log. It gets this notice along with `Changed`.
    ScriptsRead(Box<ScriptReads>),
}
