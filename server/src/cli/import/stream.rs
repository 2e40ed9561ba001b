//! What a stream has besides its entries, and the commands that rebuild it.
//!
//! An entry stays pending after it is deleted, but XCLAIM makes only an existing entry pending. So
//! each deleted one is added as a placeholder, claimed, and deleted again.

use super::word;
use super::writer::Addition;
use bytes::Bytes;
use flotilla_cache::StreamId;
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Stream {
    /// The highest id that it has ever had.
    pub last_id: StreamId,
    /// How many entries were ever added. Redis 6 has neither this nor `max_deleted_id`.
    pub entries_added: Option<u64>,
    pub max_deleted_id: StreamId,
    pub groups: Vec<Group>,
    /// Whether it remembers ids of `XADD … IDMP`, from Redis 8.6 on.
    pub has_producers: bool,
}

pub struct Group {
    pub name: Bytes,
    pub last_delivered: StreamId,
    pub entries_read: Option<u64>,
    pub consumers: Vec<Bytes>,
    pub pending: Vec<Pending>,
}

pub struct Pending {
    pub id: StreamId,
    /// The entry's owner. It is empty after the XNACK of Redis 8.8, as XPENDING shows it.
    pub consumer: Bytes,
    /// The time of the last delivery, in milliseconds since 1970.
    pub delivered_at: i64,
    pub deliveries: u64,
}

/// The lowest id that an entry can have.
const FIRST: StreamId = StreamId {
    milliseconds: 0,
    sequence: 1,
};

/// Turns a stream's entries, in order, into the commands that rebuild it.
pub struct Builder {
    stream: Stream,
    /// The ids still ahead that get a placeholder unless a real entry has them.
    needed: BTreeSet<StreamId>,
    placeholders: Vec<StreamId>,
    first_entry: Option<StreamId>,
    entries: u64,
}

impl Builder {
    pub fn new(stream: Stream) -> Builder {
        let pending = stream.groups.iter().flat_map(|group| &group.pending);
        Builder {
            needed: pending.map(|pending| pending.id).collect(),
            stream,
            placeholders: Vec::new(),
            first_entry: None,
            entries: 0,
        }
    }

    pub fn entry(&mut self, id: StreamId, fields: Vec<Bytes>) -> Vec<Addition> {
        self.needed.remove(&id);
        self.first_entry.get_or_insert(id);
        self.entries += 1;
        self.stream.last_id = self.stream.last_id.max(id);
        let mut additions = self.placeholders_up_to(id);
        additions.push(("XADD", [vec![word(id)], fields].concat()));
        additions
    }

    fn placeholders_up_to(&mut self, last: StreamId) -> Vec<Addition> {
        let mut additions = Vec::new();
        while let Some(id) = self.needed.first().copied().filter(|id| *id <= last) {
            self.needed.remove(&id);
            self.placeholders.push(id);
            additions.push(("XADD", vec![word(id), Bytes::new(), Bytes::new()]));
        }
        additions
    }

    /// Returns the commands that follow the last entry: they restore the groups and ids, and remove
    /// the placeholders.
    pub fn finish(mut self) -> impl Iterator<Item = Addition> {
        if self.entries == 0 {
            // An empty stream needs a placeholder to create its key.
            self.needed.insert(FIRST);
        }
        let placeholders = self.placeholders_up_to(StreamId::MAX);

        let first_entry = self.first_entry;
        // Raise the last id to the highest deleted one. Redis 6 and 7.0 allowed a lower one, but
        // today's XSETID refuses it.
        let deleted = if first_entry.is_some() {
            self.placeholders.last()
        } else {
            None
        };
        let last_id = self
            .stream
            .last_id
            .max(self.stream.max_deleted_id)
            .max(deleted.copied().unwrap_or_default());
        let removals = self
            .placeholders
            .into_iter()
            .map(move |id| match id.next() {
                // Trim placeholders before the first entry. XDEL would raise the highest deleted
                // id, which XSETID can't set back to 0-0.
                Some(next) if first_entry.is_none_or(|first| id < first) => {
                    ("XTRIM", vec![word("MINID"), word(next)])
                }
                _ => ("XDEL", vec![word(id)]),
            });

        let stream = self.stream;
        let ids = vec![
            word(last_id),
            word("ENTRIESADDED"),
            word(stream.entries_added.unwrap_or(0).max(self.entries)),
            word("MAXDELETEDID"),
            word(stream.max_deleted_id),
        ];

        let groups = stream.groups.into_iter().flat_map(Group::additions);
        placeholders
            .into_iter()
            .chain(groups)
            .chain(removals)
            .chain([("XSETID", ids)])
    }
}

impl Group {
    fn additions(self) -> impl Iterator<Item = Addition> {
        let name = self.name;
        let mut create = vec![name.clone(), word(self.last_delivered)];
        if let Some(count) = self.entries_read {
            create.extend([word("ENTRIESREAD"), word(count)]);
        }

        let mut first: Vec<Addition> = vec![("XGROUP CREATE", create)];
        for consumer in self.consumers {
            first.push(("XGROUP CREATECONSUMER", vec![name.clone(), consumer]));
        }

        first
            .into_iter()
            .chain(self.pending.into_iter().map(move |pending| {
                let Pending {
                    id,
                    consumer,
                    delivered_at,
                    deliveries,
                } = pending;
                let rest =
                    format!("0 {id} TIME {delivered_at} RETRYCOUNT {deliveries} FORCE JUSTID");
                let words = [name.clone(), consumer]
                    .into_iter()
                    .chain(rest.split(' ').map(word));
                ("XCLAIM", words.collect())
            }))
    }
}
