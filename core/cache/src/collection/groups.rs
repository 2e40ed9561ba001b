//! The consumer groups of a stream, read from and written to its [records](super::records). A
//! record has a name and a few numbers, and is an item of the tree `Trees::second`, sorted
//! by *section* (a number) and then by name. Each group and each consumer owns two sections. A
//! group's first lists its consumers, and a consumer's first holds only its name. The second,
//! `section.pending()`, lists the owner's pending ids. So each pending id has two records: the
//! group's has the details, and the consumer's is only an index.
//!
//! Finding, counting or changing takes logarithmic time. Only removing a consumer or a group visits
//! all its pending entries. Times are milliseconds since 1970.

use super::records::{Section, numbers, record_size};
use super::{Collection, Item, ItemRef, StreamId};
use core::ops::RangeInclusive;

/// Stands for `None` in a record.
const ABSENT: u64 = u64::MAX;

#[derive(Clone, Copy, Debug)]
pub struct Group<'a> {
    pub name: &'a [u8],
    pub last_delivered: StreamId,
    /// How many entries the stream has had up to `last_delivered`, if that is known.
    pub entries_read: Option<u64>,
    section: Section,
    stream: &'a Collection,
}

#[derive(Clone, Copy, Debug)]
pub struct Consumer<'a> {
    pub name: &'a [u8],
    /// When it last asked for entries.
    pub seen_ms: u64,
    /// When it last got one.
    pub active_ms: Option<u64>,
    section: Section,
    group: Group<'a>,
}

/// An entry that was delivered and is not acknowledged. The entry itself may have been removed.
#[derive(Clone, Copy, Debug)]
pub struct Pending<'a> {
    pub id: StreamId,
    pub delivered_ms: u64,
    pub deliveries: u64,
    consumer: Section,
    stream: &'a Collection,
}

/// Changes one group.
#[derive(Debug)]
pub struct GroupMut<'a> {
    name: &'a [u8],
    section: Section,
    stream: &'a mut Collection,
}

/// Names a consumer within its stream.
#[derive(Clone, Copy, Debug)]
pub struct ConsumerId(Section);

/// These methods are only for streams.
impl Collection {
    /// Lists the groups in the order of their names.
    pub fn groups(&self) -> impl ExactSizeIterator<Item = Group<'_>> {
        let records = self.trees().second.items(self.section(Section::GROUPS));
        records.map(|record| Group::read(self, record))
    }

    #[must_use]
    pub fn group(&self, name: &[u8]) -> Option<Group<'_>> {
        Some(Group::read(self, self.record(Section::GROUPS, name)?))
    }

    pub fn group_mut<'a>(&'a mut self, name: &'a [u8]) -> Option<GroupMut<'a>> {
        Some(GroupMut {
            name,
            section: self.group(name)?.section,
            stream: self,
        })
    }

    /// Sets the position of a group, which is created if it is absent.
    pub fn put_group(&mut self, name: &[u8], last_delivered: StreamId, entries_read: Option<u64>) {
        let existing = self.group(name).map(|group| group.section);
        let section = existing.unwrap_or_else(|| self.new_sections());
        GroupMut {
            name,
            section,
            stream: self,
        }
        .set_position(last_delivered, entries_read);
    }
}

impl<'a> Group<'a> {
    /// Returns what a group counts towards the capacity, without its consumers and pending entries.
    #[must_use]
    pub fn size(name: &[u8]) -> u64 {
        // One record, with the four numbers that `read` decodes.
        record_size(name.len(), 4)
    }

    fn read(stream: &'a Collection, record: &'a Item) -> Group<'a> {
        let [section, milliseconds, sequence, read] = numbers(Some(record));
        Group {
            name: record.name(),
            last_delivered: StreamId {
                milliseconds,
                sequence,
            },
            entries_read: (read != ABSENT).then_some(read),
            section: Section(section),
            stream,
        }
    }

    /// Returns the entries after the last delivered one.
    pub fn undelivered(self) -> impl ExactSizeIterator<Item = ItemRef<'a>> {
        let stream = self.stream;
        stream.items(stream.up_to_id(self.last_delivered)..stream.len())
    }

    /// Lists the consumers in the order of their names.
    pub fn consumers(self) -> impl ExactSizeIterator<Item = Consumer<'a>> {
        let records = self
            .stream
            .trees()
            .second
            .items(self.stream.section(self.section));
        records.map(move |record| Consumer::read(self, record))
    }

    #[must_use]
    pub fn consumer(self, name: &[u8]) -> Option<Consumer<'a>> {
        Some(Consumer::read(
            self,
            self.stream.record(self.section, name)?,
        ))
    }

    pub fn pending(
        self,
        ids: RangeInclusive<StreamId>,
    ) -> impl DoubleEndedIterator<Item = Pending<'a>> + ExactSizeIterator {
        let stream = self.stream;
        let records = stream
            .trees()
            .second
            .items(stream.between(self.section.pending(), ids));
        records.map(|record| Pending::read(stream, record.id(), Some(record)))
    }

    #[must_use]
    pub fn find_pending(self, id: StreamId) -> Option<Pending<'a>> {
        let record = self.stream.record(self.section.pending(), &id.name())?;
        Some(Pending::read(self.stream, id, Some(record)))
    }
}

impl<'a> Consumer<'a> {
    /// Returns what a consumer counts towards the capacity, without its pending entries.
    #[must_use]
    pub fn size(name: &[u8]) -> u64 {
        // The group's record of it has three numbers, and the record of its own name has none.
        record_size(name.len(), 3) + record_size(name.len(), 0)
    }

    fn read(group: Group<'a>, record: &'a Item) -> Consumer<'a> {
        let [section, seen_ms, active] = numbers(Some(record));
        Consumer {
            name: record.name(),
            seen_ms,
            active_ms: (active != ABSENT).then_some(active),
            section: Section(section),
            group,
        }
    }

    pub fn pending(
        self,
        ids: RangeInclusive<StreamId>,
    ) -> impl ExactSizeIterator<Item = Pending<'a>> {
        let stream = self.group.stream;
        let of_group = self.group.section.pending();
        let own = stream
            .trees()
            .second
            .items(stream.between(self.section.pending(), ids));
        own.map(move |own| Pending::read(stream, own.id(), stream.record(of_group, own.name())))
    }
}

impl<'a> Pending<'a> {
    /// The bytes that a pending entry counts towards the capacity. Both its records are named by
    /// the id, in 16 bytes. The group's has three numbers, and the consumer's none.
    pub const SIZE: u64 = record_size(16, 3) + record_size(16, 0);

    fn read(stream: &'a Collection, id: StreamId, record: Option<&Item>) -> Pending<'a> {
        let [consumer, delivered_ms, deliveries] = numbers(record);
        Pending {
            id,
            delivered_ms,
            deliveries,
            consumer: Section(consumer),
            stream,
        }
    }

    /// Returns the name of the consumer that owns the entry.
    #[must_use]
    pub fn consumer(self) -> &'a [u8] {
        // Find the only record of the consumer's first section. The closure says which records of
        // that section to skip: none.
        let (_, record) = self
            .stream
            .trees()
            .second
            .search(self.consumer.0, &|_| false);
        record.map_or(&[], |slot| slot.read().name())
    }
}

/// Returns the section of a group or consumer, which is the first number in a record's value.
fn owner(record: &Item) -> Section {
    let [section] = numbers(Some(record));
    Section(section)
}

impl GroupMut<'_> {
    pub fn set_position(&mut self, last_delivered: StreamId, entries_read: Option<u64>) {
        let id = last_delivered;
        let read = entries_read.unwrap_or(ABSENT);
        let numbers = [self.section.0, id.milliseconds, id.sequence, read];
        self.stream.put_record(Section::GROUPS, self.name, numbers);
    }

    /// Sets the times of a consumer, which is created if it is absent.
    pub fn put_consumer(
        &mut self,
        name: &[u8],
        seen_ms: u64,
        active_ms: Option<u64>,
    ) -> ConsumerId {
        let existing = self.stream.record(self.section, name).map(owner);
        let section = existing.unwrap_or_else(|| {
            let section = self.stream.new_sections();
            self.stream.put_record(section, name, []);
            section
        });
        let numbers = [section.0, seen_ms, active_ms.unwrap_or(ABSENT)];
        self.stream.put_record(self.section, name, numbers);
        ConsumerId(section)
    }

    /// Makes an id pending for a consumer of this group, and takes it from any other.
    pub fn put_pending(
        &mut self,
        id: StreamId,
        consumer: ConsumerId,
        delivered_ms: u64,
        deliveries: u64,
    ) {
        let name = id.name();
        let ConsumerId(consumer) = consumer;
        let numbers = [consumer.0, delivered_ms, deliveries];
        if let Some(former) = self
            .stream
            .put_record(self.section.pending(), &name, numbers)
        {
            self.stream.remove_record(owner(&former).pending(), &name);
        }
        self.stream.put_record(consumer.pending(), &name, []);
    }

    /// Removes an id from the pending entries. Returns whether the id was pending.
    pub fn remove_pending(&mut self, id: StreamId) -> bool {
        let Some(removed) = self
            .stream
            .remove_record(self.section.pending(), &id.name())
        else {
            return false;
        };
        self.stream
            .remove_record(owner(&removed).pending(), removed.name());
        true
    }

    /// Removes a consumer with its pending entries.
    pub fn remove_consumer(&mut self, name: &[u8]) {
        if let Some(removed) = self.stream.remove_record(self.section, name) {
            self.clear_consumer(owner(&removed));
        }
    }

    /// Removes the group with all that it has.
    pub fn remove(mut self) {
        while let Some(removed) = self.stream.pop_record(self.section) {
            self.clear_consumer(owner(&removed));
        }
        self.stream.remove_record(Section::GROUPS, self.name);
    }

    /// Removes the record of a consumer's name, and both records of each of its pending ids.
    fn clear_consumer(&mut self, consumer: Section) {
        self.stream.pop_record(consumer);
        while let Some(removed) = self.stream.pop_record(consumer.pending()) {
            self.stream
                .remove_record(self.section.pending(), removed.name());
        }
    }
}
