//! A stream in an RDB file: its nodes, its ids and counts, and its consumer groups.

use super::Reader;
use super::packed::{Form, Node, stream_id};
use super::values::UNPACKING;
use crate::cli::import::Found;
use crate::cli::import::stream::{Group, Pending, Stream};
use anyhow::Result;
use bytes::Bytes;
use flotilla_cache::StreamId;
use std::collections::BTreeMap;

/// The versions of the stream encoding. Each adds to the one before.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub enum Format {
    /// Redis 5.
    First,
    /// Redis 7.0: how many entries were added and read.
    Counts,
    /// Redis 7.2: when a consumer last got an entry.
    ActiveTime,
    /// Redis 8.6: the ids of `XADD … IDMP`.
    Producers,
    /// Redis 8.8: the entries of XNACK.
    Released,
}

impl Reader<'_> {
    /// Reads a stream. The file has the groups after the entries, but they must be reported first,
    /// so the entries stay packed until then.
    pub(super) fn stream(&mut self, format: Format) -> Result<()> {
        let nodes = self.list(|reader| {
            let id = reader.string()?[..].try_into();
            let id = id.map_err(|_| reader.corruption("a stream ID is not 16 bytes long"))?;
            Ok((stream_id(id), reader.packed(Form::Listpack)?))
        })?;
        let counted = self.length()?;
        let mut entries = 0_u64;
        let stream = self.after_entries(format)?;
        (self.each)(Found::Stream(stream))?;

        for (id, packed) in nodes {
            let Some(mut node) = Node::new(id, packed) else {
                return self.leave_out("", UNPACKING);
            };
            while !node.is_at_end() {
                let Some(entry) = node.entry() else {
                    return self.leave_out("", UNPACKING);
                };
                if !entry.is_deleted {
                    entries += 1;
                    (self.each)(Found::StreamEntry(entry.id, entry.fields))?;
                }
            }
        }

        // A wrong count is not corruption: Redis 7.0.0 could miscount, and later releases keep the
        // count that they load.
        if let Some(key) = self.key.as_ref()
            && entries != counted
        {
            (self.each)(Found::Remark(format!(
                "the stream {key} counts {counted} entries, but holds {entries}. Its length here is {entries}"
            )))?;
        }
        Ok(())
    }

    fn after_entries(&mut self, format: Format) -> Result<Stream> {
        let mut stream = Stream {
            last_id: self.id()?,
            ..Stream::default()
        };
        if format >= Format::Counts {
            let _first_id = self.id()?;
            (stream.max_deleted_id, stream.entries_added) = (self.id()?, Some(self.length()?));
        }
        stream.groups = self.list(|reader| reader.group(format))?;
        if format >= Format::Producers {
            // Skip two limits, each producer's name and ids, and two counts. In the layout for
            // `skip`, `l` is a length, `s` a string, and a digit that many bytes.
            self.skip("ll")?;
            for _ in 0..self.length()? {
                self.skip("s")?;
                stream.has_producers |= !self.list(|reader| reader.skip("sll"))?.is_empty();
            }
            self.skip("ll")?;
        }
        Ok(stream)
    }

    fn group(&mut self, format: Format) -> Result<Group> {
        let name = self.string()?;
        let last_delivered = self.id()?;
        let entries_read = if format >= Format::Counts {
            Some(self.length()?)
        } else {
            None
        };
        let mut pending = BTreeMap::<StreamId, Pending>::new();
        for _ in 0..self.length()? {
            let entry = Pending {
                id: stream_id(self.array()?),
                consumer: Bytes::new(),
                delivered_at: self.time()?,
                deliveries: self.length()?,
            };
            pending.insert(entry.id, entry);
        }

        let consumers = self.list(|reader| {
            let name = reader.string()?;
            // Skip when the consumer was last seen and, if stored, last active.
            reader.skip(if format >= Format::ActiveTime {
                "88"
            } else {
                "8"
            })?;
            for _ in 0..reader.length()? {
                let entry = pending.get_mut(&stream_id(reader.array()?));
                let entry = entry.ok_or_else(|| {
                    reader.corruption("a consumer has an entry that is not pending")
                })?;
                entry.consumer = name.clone();
            }
            Ok(name)
        })?;
        if format >= Format::Released {
            // Skip the 16-byte ids of the entries that XNACK has released.
            self.counted(|reader| reader.skip("88"))?;
        }

        Ok(Group {
            name,
            last_delivered,
            // Redis stores -1 if it does not know.
            entries_read: entries_read.filter(|count| *count != u64::MAX),
            consumers,
            pending: pending.into_values().collect(),
        })
    }

    fn id(&mut self) -> Result<StreamId> {
        Ok(StreamId {
            milliseconds: self.length()?,
            sequence: self.length()?,
        })
    }
}
