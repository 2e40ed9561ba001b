//! How far a group has read, by the rules of Redis 7.2.11. Redis counts entries as they are added
//! and read, so it loses track where one was deleted in between.

use flotilla_cache::{Collection, Group, ItemRef, StreamId};

/// What those rules know about a stream.
pub(super) struct History {
    pub(super) first: StreamId,
    last: StreamId,
    len: u64,
    added: u64,
    max_deleted: StreamId,
}

impl History {
    pub(super) fn of(stream: &Collection) -> History {
        History {
            first: stream.get(0).map_or(StreamId::MIN, ItemRef::id),
            last: stream.last_id(),
            len: stream.len() as u64,
            added: stream.entries_added(),
            max_deleted: stream.max_deleted_id(),
        }
    }

    /// Tells whether neither this id nor a later one was deleted.
    fn has_no_deletions_from(&self, id: StreamId) -> bool {
        self.max_deleted == StreamId::MIN || self.max_deleted < id
    }

    /// Returns how many entries were added up to this id, in a stream that has some. It is known
    /// only at the ends.
    fn added_up_to(&self, id: StreamId) -> Option<u64> {
        if id == self.last {
            return Some(self.added);
        }
        if id == self.first && self.has_no_deletions_from(id) {
            return Some(self.added.saturating_sub(self.len) + 1);
        }
        None
    }

    /// Returns a group's new count of read entries, if it had `read` up to `last`, and now gets
    /// `next`.
    pub(super) fn read_with(
        &self,
        read: Option<u64>,
        last: StreamId,
        next: StreamId,
    ) -> Option<u64> {
        if let Some(read) = read
            && last >= self.first
            && self.has_no_deletions_from(last)
        {
            return Some(read.saturating_add(1));
        }
        self.added_up_to(next)
    }

    /// Returns how many entries the group has yet to read, if that is known. It is negative if
    /// ENTRIESREAD was too high.
    pub(super) fn lag(&self, group: Group<'_>) -> Option<i64> {
        let id = group.last_delivered;
        if self.len == 0 || (id < self.first && self.has_no_deletions_from(self.first)) {
            return Some(self.len as i64);
        }
        let read = match group.entries_read {
            Some(read) if self.has_no_deletions_from(id) => read,
            _ => self.added_up_to(id)?,
        };
        Some(self.added.wrapping_sub(read) as i64)
    }
}
