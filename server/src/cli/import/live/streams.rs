//! Reads a stream of a running Redis: its consumer groups, and then its entries.

use super::replies::{count, field, headed, id, items, string, unexpected};
use super::{Database, FIRST_PAGE, MAX_PAGE, next_count};
use crate::cli::import::stream::{Group, Pending, Stream};
use crate::cli::import::{Command, Found, command, now_ms, word};
use anyhow::Result;
use bytes::Bytes;
use flotilla_cache::StreamId;
use flotilla_redis::Value;

impl Database<'_> {
    pub(super) fn read_stream(&mut self, key: &Bytes) -> Result<()> {
        let stream = self.has_groups.then(|| self.stream(key)).transpose()?;
        // Stop at the present last id, or a fast producer would keep the import going for ever.
        let last = stream
            .as_ref()
            .map_or(StreamId::MAX, |stream| stream.last_id);
        (self.each)(Found::Stream(stream.unwrap_or_default()))?;

        let mut next = Some(StreamId::MIN);
        let mut count = FIRST_PAGE;
        while let Some(from) = next.take().filter(|from| *from <= last) {
            let page = self.ask(command(
                "XRANGE",
                [key, &word(from), &word(last), &word("COUNT"), &word(count)],
            ))?;
            for entry in items(&page)? {
                let (id, fields) = headed(entry, id)?;
                // Continue from the next id, because XRANGE of Redis 6.0 has no exclusive start.
                next = id.next();
                (self.each)(Found::StreamEntry(id, fields))?;
            }
            count = next_count(count, &page);
        }
        Ok(())
    }

    /// Reads the stream's metadata and groups. A group's position is read before its pending
    /// entries, so an entry that is delivered meanwhile is not lost.
    fn stream(&mut self, key: &Bytes) -> Result<Stream> {
        let mut groups: Vec<Group> = Vec::new();
        for group in self.list(command("XINFO GROUPS", [key]))? {
            let name = string(field(&group, "name")?)?;
            let consumers = self.list(command("XINFO CONSUMERS", [key, &name]))?;
            groups.push(Group {
                last_delivered: id(field(&group, "last-delivered-id")?)?,
                entries_read: count(&group, "entries-read"),
                consumers: consumers
                    .iter()
                    .map(|consumer| string(field(consumer, "name")?))
                    .collect::<Result<_>>()?,
                pending: self.pending(key, &name)?,
                name,
            });
        }
        let info = self.ask(command("XINFO STREAM", [key]))?;
        Ok(Stream {
            last_id: id(field(&info, "last-generated-id")?)?,
            entries_added: count(&info, "entries-added"),
            max_deleted_id: field(&info, "max-deleted-entry-id").map_or(Ok(StreamId::MIN), id)?,
            groups,
            has_producers: count(&info, "iids-tracked").is_some_and(|ids| ids > 0),
        })
    }

    fn pending(&mut self, key: &Bytes, group: &Bytes) -> Result<Vec<Pending>> {
        let mut all = Vec::<Pending>::new();
        let mut next = Some(StreamId::MIN);
        while let Some(from) = next {
            let page = self.list(command(
                "XPENDING",
                [key, group, &word(from), &word("+"), &word(MAX_PAGE)],
            ))?;

            let now = now_ms();
            for entry in &page {
                let [
                    entry_id,
                    consumer,
                    Value::Integer(idle),
                    Value::Integer(deliveries),
                ] = items(entry)?
                else {
                    return Err(unexpected(entry));
                };
                all.push(Pending {
                    id: id(entry_id)?,
                    consumer: string(consumer)?,
                    // An entry that XNACK has released has the idle time -1. The delivery time 0
                    // lets any consumer claim it at once.
                    delivered_at: if *idle < 0 { 0 } else { (now - idle).max(0) },
                    deliveries: *deliveries as u64,
                });
            }

            if page.len() != MAX_PAGE {
                break;
            }
            next = all.last().and_then(|last| last.id.next());
        }
        Ok(all)
    }

    fn list(&mut self, command: Command) -> Result<Vec<Value>> {
        Ok(items(&self.ask(command)?)?.to_vec())
    }
}
