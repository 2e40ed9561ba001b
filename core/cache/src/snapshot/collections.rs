//! Collections in snapshots. Each has a row for its key, and one for each item and each record of a
//! stream's groups, so that a large collection can span many pieces.

use super::{KeyRow, Row, encode};
use crate::collection::Leaves;
use crate::eviction::Kept;
use crate::store::Content;
use crate::{CachedKey, Collection, Item, KeyId};
use ecow::EcoVec;

/// Writes the rows of one collection. It releases each leaf once written, so a key that was deleted
/// meanwhile is freed in steps.
#[derive(Clone, Debug, Default)]
pub(super) struct ItemWriter {
    /// The unwritten leaves of both trees: the items, and a stream's records or a sorted set's
    /// index by score.
    leaves: [Leaves; 2],
    leaf: EcoVec<Item>,
    /// How many items of `leaf` are written.
    written: usize,
    has_records: bool,
    /// How many items are still to write. The rows after them are records.
    items_left: usize,
}

impl ItemWriter {
    /// Encodes a collection's marks, and returns the writer of its remaining rows. A packed
    /// collection is small, so it is encoded at once.
    pub(super) fn begin(collection: &Collection, out: &mut Vec<u8>) -> ItemWriter {
        if collection.encoding().is_compact() {
            encode(&Row::Encoding(collection.encoding()), out);
        }
        if collection.is_dense() {
            encode(&Row::Dense, out);
        }

        if let Some(items) = collection.packed_rows() {
            for item in items {
                let name = item.name();
                let value = item.value();
                encode(&Row::Item { name, value }, out);
            }
            return ItemWriter::default();
        }
        ItemWriter {
            leaves: collection.leaves(),
            has_records: collection.rows() > collection.len(),
            items_left: collection.len(),
            ..ItemWriter::default()
        }
    }

    /// Encodes the next item or record. Returns false after the last one.
    pub(super) fn encode_item(&mut self, out: &mut Vec<u8>) -> bool {
        if self.written == self.leaf.len() {
            let [items, second] = &mut self.leaves;
            let from = if self.has_records && self.items_left == 0 {
                &mut *second
            } else {
                items
            };
            self.leaf = from.next_leaf().unwrap_or_default();
            self.written = 0;
            if !self.has_records {
                // A sorted set's index is not written, so release it alongside. Its leaves may be
                // half empty, hence the factor 2.
                second.free(2 * self.leaf.len() as u64);
            }
        }

        let Some(item) = self.leaf.get(self.written) else {
            return false;
        };

        let section = item.cursor();
        let name = item.name();
        let value = item.value();
        let row = match self.items_left {
            0 => Row::Record {
                section,
                name,
                value,
            },
            _ => Row::Item { name, value },
        };
        encode(&row, out);

        self.items_left = self.items_left.saturating_sub(1);
        self.written += 1;
        true
    }
}

/// A key whose items are being read.
#[derive(Clone, Debug)]
pub(super) struct OpenKey {
    pub(super) id: KeyId,
    pub(super) cached: CachedKey,
    pub(super) kept: Kept,
    pub(super) collection: Collection,
    /// The number of items and records to expect.
    pub(super) len: u64,
}

impl KeyRow<'_> {
    pub(super) fn cached(&self, database: u8, kept: &Kept) -> CachedKey {
        let content = Content {
            value: self.value,
            version: self.version,
            expires: self.expires,
        };
        CachedKey::new(database, self.key, content, kept.place)
    }
}
