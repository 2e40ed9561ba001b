//! How far a group has read, by the rules of Redis 7.2. Redis counts entries as they are added and read, so it loses
//! track where one was deleted in between.

use flotilla_cache::{Collection, Group, Item, StreamId};

/// What those rules know about a stream.
pub(super) struct History {
    pub(super) first: StreamId,
    last: StreamId,
    len: u64,
    added: u64,
    /// The highest deleted id, if an entry before it is still there.
    gap: Option<StreamId>,
}

impl History {
    pub(super) fn of(stream: &Collection) -> History {
        let (first, deleted) = (stream.get(0).map(Item::id), stream.max_deleted_id());
        History {
            first: first.unwrap_or(StreamId::MIN),
            last: stream.last_id(),
            len: stream.len() as u64,
            added: stream.entries_added(),
            gap: first
                .is_some_and(|first| first <= deleted)
                .then_some(deleted),
        }
    }

    fn is_whole_from(&self, id: StreamId) -> bool {
        self.gap.is_none_or(|gap| gap < id)
    }

    /// How many entries were added up to this id. It is known only at the ends.
    fn added_up_to(&self, id: StreamId) -> Option<u64> {
        if self.added == 0 || id == self.last || (self.len == 0 && id < self.last) {
            return Some(self.added);
        }
        let removed = self.added.saturating_sub(self.len);
        (self.gap.is_none() && id <= self.first).then(|| removed + u64::from(id == self.first))
    }

    /// The count of a group that had read `before` entries, and gets this one.
    pub(super) fn read_with(&self, before: Option<u64>, id: StreamId) -> Option<u64> {
        let counted = before.filter(|_| self.is_whole_from(id));
        counted
            .map(|read| read.saturating_add(1))
            .or_else(|| self.added_up_to(id))
    }

    /// It is negative if ENTRIESREAD was too high.
    pub(super) fn lag(&self, group: Group<'_>) -> Option<i64> {
        let id = group.last_delivered;
        let counted = group
            .entries_read
            .filter(|_| self.added > 0 && self.is_whole_from(id));
        let read = counted.or_else(|| self.added_up_to(id))?;
        Some(self.added.wrapping_sub(read) as i64)
    }
}
