//! Writes an RDB file, as `import/rdb.rs` reads it. Each type has its plainest encoding: Redis
//! packs small values as it loads them. Only a set whose order that would change is packed here.

use super::listpack::{self, Trailers};
use crate::cli::import::Key;
use crate::cli::import::rdb::{CHECKSUM, code};
use anyhow::Result;
use clap::ValueEnum;
use crc::{Digest, Table};
use flotilla_cache::{Cache, CachedKey, Collection, Group, ItemRef, Kind, StreamId};
use flotilla_redis::number;
use std::io::{BufWriter, Write};

/// A version of the RDB format. 10 is the first with the counts from which a consumer group knows
/// its lag.
#[derive(Clone, Copy, PartialEq, ValueEnum)]
pub enum Version {
    /// For Redis 7.0 and later. Loading sorts the integers at the start of a small set.
    #[value(name = "10")]
    Ten = 10,
    /// For Redis 7.2 and later, and Valkey. Every small set keeps its order.
    #[value(name = "11")]
    Eleven = 11,
}

impl Version {
    /// Returns the lowest version that preserves the order of all collections.
    pub fn needed_for(cache: &Cache) -> Version {
        if cache.iter().any(|(_, cached)| needs_listpack(cached)) {
            Version::Eleven
        } else {
            Version::Ten
        }
    }
}

/// Tells whether the value is a compact set that begins with unsorted integers. Redis would sort
/// them if it loaded the members one by one.
fn needs_listpack(cached: &CachedKey) -> bool {
    cached.collection().is_some_and(|set| {
        set.kind() == Kind::Set
            && set.encoding().is_compact()
            && !set
                .iter()
                .map_while(|member| number(member.name()))
                .is_sorted()
    })
}

/// Redis's defaults for a node of a stream.
const NODE_ENTRIES: usize = 100;
const NODE_BYTES: usize = 4 << 10;

pub struct Writer<'a> {
    file: BufWriter<&'a mut dyn Write>,
    checksum: Digest<'static, u64, Table<16>>,
    trailers: Option<Trailers>,
    version: Version,
    database: Option<u64>,
}

impl<'a> Writer<'a> {
    pub fn new(
        file: &'a mut dyn Write,
        trailers: Option<Trailers>,
        version: Version,
    ) -> Result<Writer<'a>> {
        let mut writer = Writer {
            file: BufWriter::new(file),
            checksum: CHECKSUM.digest(),
            trailers,
            version,
            database: None,
        };
        writer.bytes(format!("REDIS{:04}", version as u8).as_bytes())?;
        Ok(writer)
    }

    pub fn key(&mut self, key: &Key, cached: &CachedKey) -> Result<()> {
        if self.database != Some(key.database) {
            self.database = Some(key.database);
            self.bytes(&[code::DATABASE])?;
            self.length(key.database)?;
        }
        if let Some(at) = key.expires {
            self.bytes(&[code::EXPIRY_MS])?;
            self.bytes(&at.to_le_bytes())?;
        }

        let is_packed = self.version == Version::Eleven && needs_listpack(cached);
        // The numbers are the `RDB_TYPE_*` constants in Redis's `rdb.h`.
        self.bytes(&[match cached.collection().map(Collection::kind) {
            None => 0,
            Some(Kind::List) => 1,
            Some(Kind::Set) if is_packed => 20,
            Some(Kind::Set) => 2,
            Some(Kind::Hash) => 4,
            Some(Kind::SortedSet) => 5,
            Some(Kind::Stream) => 19,
        }])?;
        self.string(&key.name)?;
        match cached.collection() {
            None => self.string(cached.value()),
            Some(set) if is_packed => self.string(&listpack::set(set)?),
            Some(stream) if stream.kind() == Kind::Stream => self.stream(stream),
            Some(collection) => self.counted(collection.iter(), |writer, item| {
                writer.string(item.name())?;
                match collection.kind() {
                    Kind::Hash => writer.string(item.value()),
                    Kind::SortedSet => writer.bytes(&item.score().to_le_bytes()),
                    _ => Ok(()),
                }
            }),
        }
    }

    pub fn finish(mut self) -> Result<()> {
        self.bytes(&[code::END])?;
        self.file
            .write_all(&self.checksum.finalize().to_le_bytes())?;
        Ok(self.file.flush()?)
    }

    fn stream(&mut self, stream: &Collection) -> Result<()> {
        self.counted(nodes(stream).iter(), |writer, entries| {
            writer.string(&entries[0].id().name())?;
            writer.string(&listpack::node(entries, writer.trailers)?)
        })?;
        self.length(stream.len() as u64)?;
        self.id(stream.last_id())?;
        self.id(stream.get(0).map_or(StreamId::MIN, ItemRef::id))?;
        self.id(stream.max_deleted_id())?;
        self.length(stream.entries_added())?;
        self.counted(stream.groups(), Self::group)
    }

    fn group(&mut self, group: Group<'_>) -> Result<()> {
        self.string(group.name)?;
        self.id(group.last_delivered)?;
        // Redis stores an unknown count as -1.
        self.length(group.entries_read.unwrap_or(u64::MAX))?;
        self.counted(group.pending(StreamId::ALL), |writer, pending| {
            writer.bytes(&pending.id.name())?;
            writer.bytes(&pending.delivered_ms.to_le_bytes())?;
            writer.length(pending.deliveries)
        })?;
        self.counted(group.consumers(), |writer, consumer| {
            writer.string(consumer.name)?;
            writer.bytes(&consumer.seen_ms.to_le_bytes())?;
            writer.counted(consumer.pending(StreamId::ALL), |writer, pending| {
                writer.bytes(&pending.id.name())
            })
        })
    }

    /// Writes the number of items, and then each item.
    fn counted<T>(
        &mut self,
        mut items: impl ExactSizeIterator<Item = T>,
        write: impl Fn(&mut Self, T) -> Result<()>,
    ) -> Result<()> {
        self.length(items.len() as u64)?;
        items.try_for_each(|item| write(self, item))
    }

    fn id(&mut self, id: StreamId) -> Result<()> {
        self.length(id.milliseconds)?;
        self.length(id.sequence)
    }

    fn string(&mut self, string: &[u8]) -> Result<()> {
        self.length(string.len() as u64)?;
        self.bytes(string)
    }

    /// Writes a length in 1, 2, 5 or 9 bytes. The first byte tells which.
    fn length(&mut self, length: u64) -> Result<()> {
        let (first, more): (u8, usize) = match length {
            0..0x40 => (length as u8, 0),
            0x40..0x4000 => (0x40 | (length >> 8) as u8, 1),
            0x4000..0x1_0000_0000 => (0x80, 4),
            _ => (0x81, 8),
        };
        self.bytes(&[first])?;
        self.bytes(&length.to_be_bytes()[8 - more..])
    }

    fn bytes(&mut self, bytes: &[u8]) -> Result<()> {
        self.checksum.update(bytes);
        Ok(self.file.write_all(bytes)?)
    }
}

fn nodes(stream: &Collection) -> Vec<Vec<ItemRef<'_>>> {
    let mut nodes = Vec::<Vec<ItemRef<'_>>>::new();
    let mut bytes = 0_usize;
    for entry in stream.iter() {
        bytes += entry.value().len();
        match nodes.last_mut() {
            Some(node) if node.len() < NODE_ENTRIES && bytes <= NODE_BYTES => node.push(entry),
            _ => {
                nodes.push(vec![entry]);
                bytes = entry.value().len();
            }
        }
    }
    nodes
}
