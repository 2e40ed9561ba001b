//! XREADGROUP, and what it shares with XCLAIM and XAUTOCLAIM. Each first works out its reply and a
//! [`Delivery`], and then applies that. So an entry never becomes pending by a command that fails.

use super::lag::History;
use super::{
    CONSUMER_CREATED, RECORD_WORK, change_group, check_name, find_group, now_ms, record_count,
};
use crate::arguments::{Error, Outcome};
use crate::collections::{FIND_WORK, bulk};
use crate::interpreter::check_reply_size;
use crate::resp::Value;
use crate::streams::{Reader, Reading, entry, id, id_text};
use bytes::Bytes;
use flotilla_cache::{Consumer, Group, Keyspace, Pending, Refusal, StreamId};
use std::collections::BTreeMap;

/// The most entries of one reply. As pending entries, they take half of the smallest margin by
/// which a full cache may exceed its limits.
const MAX_ENTRIES: u64 = 50_000;

/// However full the cache is, a group may have so many consumers and pending entries, so that
/// workers can drain it.
const RESERVED_RECORDS: u64 = 1_000;

/// What one command changes in a group, for one consumer.
pub(super) struct Delivery<'a> {
    consumer: &'a [u8],
    pub(super) active_ms: Option<u64>,
    pub(super) delivered_ms: u64,
    pub(super) last_delivered: StreamId,
    entries_read: Option<u64>,
    /// The ids that the consumer gets, with their counts of deliveries.
    pub(super) given: BTreeMap<StreamId, u64>,
    /// Pending ids whose entries are gone.
    pub(super) dropped: Vec<StreamId>,
    /// The bytes that the new consumer and pending entries add to the stream.
    growth: u64,
    /// The number of the group's consumers and pending entries afterwards. It is counted only if
    /// the cache has used up its margin above the limits.
    records: Option<u64>,
    /// The keyspace event, which only a new consumer causes.
    event: Option<&'static str>,
}

impl<'a> Delivery<'a> {
    pub(super) fn new(
        keyspace: &Keyspace<'_>,
        group: Group<'_>,
        consumer: &'a [u8],
    ) -> Result<Delivery<'a>, Error> {
        keyspace.count_bytes(consumer.len());
        keyspace.charge(2 * RECORD_WORK)?;

        let existing = group.consumer(consumer);
        let mut delivery = Delivery {
            consumer,
            active_ms: existing.and_then(|existing| existing.active_ms),
            delivered_ms: now_ms(keyspace),
            last_delivered: group.last_delivered,
            entries_read: group.entries_read,
            given: BTreeMap::new(),
            dropped: Vec::new(),
            growth: 0,
            event: None,
            records: (keyspace.beyond_excess() > 0).then(|| record_count(group)),
        };

        if existing.is_none() {
            check_name(keyspace, consumer)?;
            delivery.add_record(Consumer::size(consumer));
            delivery.event = Some(CONSUMER_CREATED);
        }
        Ok(delivery)
    }

    pub(super) fn add_record(&mut self, size: u64) {
        self.growth += size;
        self.records = self.records.map(|count| count + 1);
    }

    pub(super) fn apply(
        &self,
        keyspace: &mut Keyspace<'_>,
        key: &[u8],
        group: &[u8],
    ) -> Result<(), Refusal> {
        keyspace.charge(RECORD_WORK * (self.given.len() + self.dropped.len()) as u64)?;
        if self.records.is_some_and(|count| count <= RESERVED_RECORDS) {
            keyspace.allow_excess();
        }
        let now = now_ms(keyspace);
        change_group(
            keyspace,
            key,
            group,
            self.growth,
            self.event,
            &mut |mut group| {
                group.set_position(self.last_delivered, self.entries_read);
                let consumer = group.put_consumer(self.consumer, now, self.active_ms);
                for (id, deliveries) in &self.given {
                    group.put_pending(*id, consumer, self.delivered_ms, *deliveries);
                }
                for id in &self.dropped {
                    group.remove_pending(*id);
                }
            },
        )
    }
}

/// The size of a reply that ends early instead of being refused, so that no backlog is too large to
/// read.
#[derive(Default)]
pub(super) struct Page {
    entries: u64,
    bytes: usize,
}

impl Page {
    /// Counts an entry, and returns whether it fits. The first one does, or is refused.
    pub(super) fn admits(
        &mut self,
        keyspace: &Keyspace<'_>,
        entry: &Value,
    ) -> Result<bool, Refusal> {
        let size = entry.size();
        self.entries += 1;
        self.bytes += size;
        keyspace.count_bytes(size);
        keyspace.charge(FIND_WORK)?;
        match self.entries {
            1 => check_reply_size(keyspace, size).map(|()| true),
            // Entries may take only half of the size limit, which leaves room for the rest of the
            // reply.
            count => Ok(count <= MAX_ENTRIES
                && check_reply_size(keyspace, self.bytes.saturating_mul(2)).is_ok()),
        }
    }
}

/// One run of XREADGROUP.
struct GroupRead<'a> {
    group: &'a [u8],
    consumer: &'a [u8],
    count: usize,
    keeps_pending: bool,
    page: Page,
}

impl GroupRead<'_> {
    /// Checks that the group exists, and parses the id to read after. `>` becomes `None`.
    fn start(
        &self,
        keyspace: &Keyspace<'_>,
        key: &[u8],
        word: &[u8],
    ) -> Result<Option<StreamId>, Error> {
        find_group(keyspace, key, self.group).map_err(|Error(text)| {
            if text.starts_with("NOGROUP") {
                Error(text + " in XREADGROUP with GROUP option")
            } else {
                Error(text)
            }
        })?;
        match word {
            b">" => Ok(None),
            b"$" => Err(Error::new(
                "The $ ID is meaningless in the context of XREADGROUP: use > for new entries, or an ID for this consumer's pending ones",
            )),
            _ => id(word, 0).map(Some),
        }
    }

    fn new_entries(
        &mut self,
        keyspace: &mut Keyspace<'_>,
        key: &[u8],
    ) -> Result<Vec<Value>, Error> {
        let (stream, group) = find_group(keyspace, key, self.group)?;
        let mut delivery = Delivery::new(keyspace, group, self.consumer)?;
        let history = History::of(stream);
        let mut entries = Vec::new();

        // In a full cache, deliver only what is left of `RESERVED_RECORDS`. If nothing is left,
        // still try one entry, so that the client gets an error and not an empty reply.
        let reserve = delivery
            .records
            .map(|count| RESERVED_RECORDS.saturating_sub(count).max(1));
        let count = reserve.map_or(self.count, |left| self.count.min(left as usize));

        for item in group.undelivered().take(count) {
            let id = item.id();
            let entry = entry(item);
            if !self.page.admits(keyspace, &entry)? {
                break;
            }
            entries.push(entry);
            let last = core::mem::replace(&mut delivery.last_delivered, id);
            delivery.entries_read = history.read_with(delivery.entries_read, last, id);
            if self.keeps_pending {
                delivery.given.insert(id, 1);
                delivery.add_record(Pending::SIZE);
                delivery.active_ms = Some(delivery.delivered_ms);
            }
        }

        delivery.apply(keyspace, key, self.group)?;
        Ok(entries)
    }

    fn pending_entries(
        &mut self,
        keyspace: &mut Keyspace<'_>,
        key: &[u8],
        after: StreamId,
    ) -> Result<Vec<Value>, Error> {
        let (stream, group) = find_group(keyspace, key, self.group)?;
        let mut delivery = Delivery::new(keyspace, group, self.consumer)?;
        let mut entries = Vec::new();
        let owned = group.consumer(self.consumer).zip(after.next()).into_iter();
        let owned = owned.flat_map(|(consumer, first)| consumer.pending(first..=StreamId::MAX));

        for pending in owned.take(self.count) {
            let item = stream.read_entry(pending.id);
            let entry = item.map_or_else(
                || Value::Array(vec![id_text(pending.id), Value::NilArray]),
                entry,
            );
            if !self.page.admits(keyspace, &entry)? {
                if !entries.is_empty() {
                    break;
                }
                // Return at least one entry of this stream, or fail, because an empty list would
                // tell the client that nothing is pending.
                check_reply_size(keyspace, self.page.bytes)?;
            }
            entries.push(entry);
            if item.is_some() {
                delivery
                    .given
                    .insert(pending.id, pending.deliveries.wrapping_add(1));
            }
        }

        delivery.apply(keyspace, key, self.group)?;
        Ok(entries)
    }
}

pub(crate) fn xreadgroup(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let reading = Reading::of(Reader::Consumer, args)?;
    let (group, consumer) = reading
        .consumer
        .ok_or_else(|| Error::new("Missing GROUP option for XREADGROUP"))?;
    let mut read = GroupRead {
        group,
        consumer,
        count: reading.count.min(MAX_ENTRIES) as usize,
        keeps_pending: reading.keeps_pending,
        page: Page::default(),
    };

    let mut read_all = |keyspace: &mut Keyspace<'_>| -> Outcome {
        let mut found = Vec::new();
        for (key, word) in reading.keys.iter().zip(reading.ids) {
            let start = read.start(keyspace, key, word)?;
            let entries = match start {
                None => read.new_entries(keyspace, key)?,
                Some(after) => read.pending_entries(keyspace, key, after)?,
            };
            if start.is_some() || !entries.is_empty() {
                found.push((bulk(key), Value::Array(entries)));
            }
        }
        Ok(if found.is_empty() {
            Value::NilArray
        } else {
            Value::NestedMap(found)
        })
    };

    match reading.keys {
        [_] => read_all(keyspace),
        _ => keyspace.all_or_nothing(read_all),
    }
}
