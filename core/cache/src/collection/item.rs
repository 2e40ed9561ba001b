//! A field of a hash, an element of a list, a member of a set or a sorted set, or an entry of a
//! stream.

use bytes::Bytes;
use core::fmt;
use core::ops::RangeInclusive;
use ecow::EcoBytes;
use serde::{Deserialize, Serialize};

/// One item of a collection, stored as a name and a value.
///
/// | in a | the name is | the value is |
/// |---|---|---|
/// | hash | the field | its value |
/// | list, set | the element or member | empty |
/// | sorted set | the member | its [score](Item::score) |
/// | stream | the [id](Item::id) | the [fields and their values](Item::fields) |
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item {
    /// The name, then the value.
    bytes: EcoBytes,
    name_len: u32,
    /// The sort key in a sorted tree. Names break ties.
    pub(super) order: u64,
}

#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct StreamId {
    pub milliseconds: u64,
    pub sequence: u64,
}

impl StreamId {
    pub const MIN: StreamId = StreamId::of(0);
    pub const MAX: StreamId = StreamId::of(u128::MAX);
    pub const ALL: RangeInclusive<StreamId> = StreamId::MIN..=StreamId::MAX;

    const fn of(number: u128) -> StreamId {
        StreamId {
            milliseconds: (number >> 64) as u64,
            sequence: number as u64,
        }
    }

    fn number(self) -> u128 {
        u128::from(self.milliseconds) << 64 | u128::from(self.sequence)
    }

    #[must_use]
    pub fn next(self) -> Option<StreamId> {
        self.number().checked_add(1).map(StreamId::of)
    }

    #[must_use]
    pub fn previous(self) -> Option<StreamId> {
        self.number().checked_sub(1).map(StreamId::of)
    }

    /// Encodes the id as the name of an [`Item`].
    #[must_use]
    pub fn name(self) -> [u8; 16] {
        self.number().to_be_bytes()
    }

    pub(super) fn named(name: &[u8]) -> StreamId {
        StreamId::of(name.try_into().map_or(0, u128::from_be_bytes))
    }
}

impl fmt::Display for StreamId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.milliseconds, self.sequence)
    }
}

impl Item {
    pub(super) fn new(order: u64, name: &[u8], value: &[u8]) -> Item {
        let mut bytes = EcoBytes::with_capacity(name.len() + value.len());
        bytes.extend_from_slice(name);
        bytes.extend_from_slice(value);
        Item {
            bytes,
            name_len: name.len() as u32,
            order,
        }
    }

    #[inline]
    pub(super) fn read(&self) -> ItemRef<'_> {
        let (name, value) = self.bytes.split_at(self.name_len as usize);
        ItemRef {
            name,
            value,
            order: self.order,
        }
    }

    /// Returns a copy that sorts by score, for the second tree of a sorted set.
    pub(super) fn by_score(&self) -> Item {
        Item {
            order: score_order(self.score()),
            ..self.clone()
        }
    }

    #[must_use]
    pub fn name(&self) -> &[u8] {
        &self.bytes[..self.name_len as usize]
    }

    #[must_use]
    pub fn value(&self) -> &[u8] {
        &self.bytes[self.name_len as usize..]
    }

    /// Returns the score. A member of a plain set has the score 1, as in ZUNION.
    #[must_use]
    pub fn score(&self) -> f64 {
        self.read().score()
    }

    #[must_use]
    pub fn id(&self) -> StreamId {
        StreamId::named(self.name())
    }

    /// Returns the fields of a stream entry, each followed by its value.
    #[must_use]
    pub fn fields(&self) -> Vec<Bytes> {
        self.read().fields()
    }

    /// Returns the cursor from which [`Collection::scan`](super::Collection::scan) finds this item.
    #[must_use]
    pub fn cursor(&self) -> u64 {
        self.order
    }

    pub(super) fn len(&self) -> u64 {
        self.bytes.len() as u64
    }
}

/// The parts of an [`Item`], wherever they are stored.
#[derive(Clone, Copy, Debug, Eq)]
pub struct ItemRef<'a> {
    pub(super) name: &'a [u8],
    pub(super) value: &'a [u8],
    pub(super) order: u64,
}

/// Compares without the sort key, which depends on how the item is stored.
impl PartialEq for ItemRef<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name && self.value == other.value
    }
}

impl<'a> ItemRef<'a> {
    #[must_use]
    pub fn name(self) -> &'a [u8] {
        self.name
    }

    #[must_use]
    pub fn value(self) -> &'a [u8] {
        self.value
    }

    #[must_use]
    #[inline]
    pub fn score(self) -> f64 {
        self.value.try_into().map_or(1.0, f64::from_le_bytes)
    }

    #[must_use]
    pub fn id(self) -> StreamId {
        StreamId::named(self.name)
    }

    #[must_use]
    pub fn fields(self) -> Vec<Bytes> {
        postcard::from_bytes(self.value).unwrap_or_default()
    }

    /// Like [`ItemRef::fields`], but copies no bytes.
    #[must_use]
    pub fn borrowed_fields(self) -> Vec<&'a [u8]> {
        postcard::from_bytes(self.value).unwrap_or_default()
    }

    /// Returns the cursor of an item that [`Collection::scan`](super::Collection::scan)
    /// has listed, from which it finds this item again. For other items, it is unspecified.
    #[must_use]
    pub fn cursor(self) -> u64 {
        self.order
    }

    pub(super) fn len(self) -> usize {
        self.name.len() + self.value.len()
    }

    pub(super) fn to_item(self) -> Item {
        Item::new(self.order, self.name, self.value)
    }
}

/// Maps a score to an integer that sorts the same way. Adding 0.0 turns -0 into 0.
pub(super) fn score_order(score: f64) -> u64 {
    let bits = (score + 0.0).to_bits();
    // The bits of a negative float grow as its value falls, so invert them. Set the sign bit of the
    // others, so that they sort above all negative ones.
    if bits >> 63 == 1 {
        !bits
    } else {
        bits | 1 << 63
    }
}
