//! What a stream has besides its entries is stored as *records*: items in its second tree. So
//! groups are cloned, written to snapshots, compared and freed like any other items.
//!
//! Records are sorted by their *section*, and then by name. Each group and each consumer gets two
//! sections of its own, so that a pending entry repeats no name. Values are numbers of 8 bytes
//! each.
//!
//! | section | name | value |
//! |---|---|---|
//! | 0 | empty | the [`Counters`] |
//! | 1 | a group | its first section, the last delivered id, the entries read |
//! | a group's first | a consumer | its first section, when it was seen, when it was active |
//! | a group's second | a pending id | the consumer's first section, delivery time and count |
//! | a consumer's first | the consumer | empty |
//! | a consumer's second | a pending id | empty |
//!
//! As in Redis, WATCH does not notice changes of records.

use super::size::ITEM_BYTES;
use super::{Collection, Item, Kind, Slot, StreamId, search_sorted};
use core::ops::{Range, RangeInclusive};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Section(pub(super) u64);

impl Section {
    const COUNTERS: Section = Section(0);
    pub(super) const GROUPS: Section = Section(1);

    /// Returns the second section of a group or a consumer. First sections have even numbers, and
    /// the second is the next one.
    pub(super) fn pending(self) -> Section {
        Section(self.0 | 1)
    }
}

/// The statistics of a stream. All are 0 while the stream lacks this record.
struct Counters {
    /// The entries that were added and are gone.
    removed: u64,
    max_deleted: StreamId,
    /// The groups and consumers that the stream has ever had.
    owners: u64,
}

/// Returns what a record counts towards the capacity.
pub(super) const fn record_size(name_bytes: usize, numbers: u64) -> u64 {
    ITEM_BYTES + name_bytes as u64 + 8 * numbers
}

/// Returns what a record counts towards the capacity. The counters count nothing, so that deleting
/// an entry needs no room.
fn size(record: &Item) -> u64 {
    match Section(record.order) {
        Section::COUNTERS => 0,
        _ => ITEM_BYTES + record.len(),
    }
}

/// Decodes a record's value. Missing numbers are 0.
pub(super) fn numbers<const N: usize>(record: Option<&Item>) -> [u64; N] {
    let (words, _) = record.map_or(&[][..], Item::value).as_chunks();
    core::array::from_fn(|at| words.get(at).copied().map_or(0, u64::from_le_bytes))
}

/// These methods are only for streams.
impl Collection {
    /// Counts the entries that were ever added, except those removed before the stream had records.
    #[must_use]
    pub fn entries_added(&self) -> u64 {
        self.counters().removed.wrapping_add(self.len() as u64)
    }

    /// Returns the highest id that was deleted, and not trimmed.
    #[must_use]
    pub fn max_deleted_id(&self) -> StreamId {
        self.counters().max_deleted
    }

    /// Sets the counters. `entries_added` must be at least the stream's length. From then on the
    /// stream [exists](Collection::exists), whatever its last id is.
    pub fn set_history(&mut self, entries_added: u64, max_deleted: StreamId) {
        self.set_counters(&Counters {
            removed: entries_added.wrapping_sub(self.len() as u64),
            max_deleted,
            ..self.counters()
        });
    }

    /// Sets the stream's last id. No entry may have a higher one.
    pub fn set_last_id(&mut self, id: StreamId) {
        self.trees_mut().last_id = id;
    }

    fn counters(&self) -> Counters {
        let [removed, milliseconds, sequence, owners] =
            numbers(self.record(Section::COUNTERS, &[]));
        Counters {
            removed,
            max_deleted: StreamId {
                milliseconds,
                sequence,
            },
            owners,
        }
    }

    fn set_counters(&mut self, counters: &Counters) {
        let id = counters.max_deleted;
        let numbers = [
            counters.removed,
            id.milliseconds,
            id.sequence,
            counters.owners,
        ];
        self.put_record(Section::COUNTERS, &[], numbers);
    }

    /// Allocates two sections, and returns the first.
    pub(super) fn new_sections(&mut self) -> Section {
        let mut counters = self.counters();
        counters.owners = counters.owners.wrapping_add(1);
        self.set_counters(&counters);
        Section(counters.owners << 1)
    }

    pub(super) fn record(&self, section: Section, name: &[u8]) -> Option<&Item> {
        let (_, slot) = search_sorted(&self.trees().second, section.0, name);
        slot.map(Slot::item)
    }

    /// Returns the ranks of a section's records.
    pub(super) fn section(&self, section: Section) -> Range<usize> {
        // `search` skips the section's records for which the closure is true: none to find the
        // start, and all to find the end.
        let rank = |is_end: bool| self.trees().second.search(section.0, &|_| is_end).0;
        rank(false)..rank(true)
    }

    /// Returns the ranks of the records with these ids as their names.
    pub(super) fn between(&self, section: Section, ids: RangeInclusive<StreamId>) -> Range<usize> {
        let (start, _) = self
            .trees()
            .second
            .search(section.0, &|record| record.id() < *ids.start());
        let (end, _) = self
            .trees()
            .second
            .search(section.0, &|record| record.id() <= *ids.end());
        start..end
    }

    /// Writes a record, and returns the one that it replaces.
    pub(super) fn put_record<const N: usize>(
        &mut self,
        section: Section,
        name: &[u8],
        numbers: [u64; N],
    ) -> Option<Item> {
        let record = Item::new(
            section.0,
            name,
            numbers.map(u64::to_le_bytes).as_flattened(),
        );
        self.trees_mut().bytes += size(&record);
        let (rank, existing) = search_sorted(&self.trees().second, section.0, name);
        if existing.is_none() {
            self.trees_mut().second.insert(rank, record);
            return None;
        }
        let former = self.trees_mut().second.replace(rank, record);
        self.trees_mut().bytes -= size(&former);
        Some(former)
    }

    pub(super) fn remove_record(&mut self, section: Section, name: &[u8]) -> Option<Item> {
        let (rank, existing) = search_sorted(&self.trees().second, section.0, name);
        existing.is_some().then(|| self.remove_record_at(rank))
    }

    /// Removes the first record of a section.
    pub(super) fn pop_record(&mut self, section: Section) -> Option<Item> {
        // The closure is false, so the search skips no record of the section.
        let (rank, first) = self.trees().second.search(section.0, &|_| false);
        if first?.read().order != section.0 {
            return None;
        }
        Some(self.remove_record_at(rank))
    }

    fn remove_record_at(&mut self, rank: usize) -> Item {
        let removed = self.trees_mut().second.remove(rank);
        self.trees_mut().bytes -= size(&removed);
        removed
    }
}

/// These methods work for any collection.
impl Collection {
    /// Lists the records from this rank on. The [cursor](Item::cursor) of a record is its section.
    pub(crate) fn records(&self, first: usize) -> impl ExactSizeIterator<Item = &Item> {
        let end = if self.kind == Kind::Stream {
            self.trees().second.len()
        } else {
            0
        };
        self.trees().second.items(first..end)
    }

    /// Counts the items and records, each of which is a row in a snapshot.
    pub(crate) fn rows(&self) -> usize {
        self.len() + self.records(0).len()
    }

    /// Adds a record of a snapshot; false if it is impossible or out of order.
    pub(crate) fn restore_record(&mut self, section: u64, name: &[u8], value: &[u8]) -> bool {
        let (rank, _) = search_sorted(&self.trees().second, section, name);
        // Records arrive sorted, the counters first. Each has no, three or four numbers of 8 bytes.
        let is_valid = self.kind == Kind::Stream
            && rank == self.trees().second.len()
            && (rank == 0) == (Section(section) == Section::COUNTERS)
            && matches!(value.len(), 0 | 24 | 32);
        if is_valid {
            let record = Item::new(section, name, value);
            self.trees_mut().bytes += size(&record);
            self.trees_mut().second.insert(rank, record);
        }
        is_valid
    }
}
