//! Collects what a log entry produces besides its answer: removed keys and notices. A rollback
//! discards them together with the writes that caused them.

use super::{Execution, Removed, State};
use crate::notification::{KeyEvent, Notification};
use crate::{KeyId, Notice, SessionId};

/// The most memory for the keyspace notifications of one log entry. Later ones are dropped, because
/// a notification must never fail a write.
const MAX_NOTIFICATION_BYTES: usize = 64 << 20;
/// What a notification counts besides its key.
const NOTIFICATION_BYTES: usize = 100;

pub(super) struct Output {
    pub(super) execution: Execution,
    pub(super) removed: Vec<Removed>,
    pub(super) sessions_expired: Vec<SessionId>,
    pub(super) notices: Vec<Notice>,
    notification_bytes: usize,
}

/// The extent of an [`Output`] at a savepoint.
#[derive(Clone, Copy)]
pub(super) struct OutputMark {
    removed: usize,
    notices: usize,
    notification_bytes: usize,
}

impl Output {
    /// Begins the output of an entry, which appends to the `notices` of earlier entries.
    pub(super) fn new(notices: Vec<Notice>) -> Output {
        Output {
            execution: Execution::Done,
            removed: Vec::new(),
            sessions_expired: Vec::new(),
            notices,
            notification_bytes: 0,
        }
    }

    pub(super) fn mark(&self) -> OutputMark {
        OutputMark {
            removed: self.removed.len(),
            notices: self.notices.len(),
            notification_bytes: self.notification_bytes,
        }
    }

    pub(super) fn roll_back(&mut self, mark: OutputMark) {
        self.removed.truncate(mark.removed);
        self.notices.truncate(mark.notices);
        self.notification_bytes = mark.notification_bytes;
    }
}

impl State {
    pub(super) fn notifies(&self, event: KeyEvent) -> bool {
        self.limits.added.notify_keyspace_events.selects(event)
    }

    /// Emits a keyspace notification, if the setting selects the event.
    pub(super) fn notify(&self, event: KeyEvent, database: u8, key: &[u8], out: &mut Output) {
        if !self.notifies(event) {
            return;
        }

        if out.notification_bytes < MAX_NOTIFICATION_BYTES {
            out.notification_bytes += NOTIFICATION_BYTES + key.len();
            let flags = self.limits.added.notify_keyspace_events;
            out.notices.push(Notice::Keyspace(Notification::new(
                event, database, key, flags,
            )));
        } else if out.notices.last() != Some(&Notice::NotificationsDropped) {
            // Repeat this after any other notice, which may have added a subscriber.
            out.notices.push(Notice::NotificationsDropped);
        }
    }

    /// Like [`State::notify`], for the stored key with this id.
    pub(super) fn notify_by_id(&self, event: KeyEvent, id: KeyId, out: &mut Output) {
        if self.notifies(event) {
            let cached = &self.store.keys[id.0];
            self.notify(event, cached.database(), cached.key(), out);
        }
    }
}
