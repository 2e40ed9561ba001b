//! The forms in which Redis packs several members into one string: the zipmap (up to Redis 2.4),
//! the ziplist (up to Redis 6), the listpack, the intset, and the nodes of a stream. Redis
//! describes each in the C file of its name.
//!
//! `None` means corruption. Nothing is allocated by a length that the input states.

use bytes::Bytes;
use flotilla_cache::StreamId;

pub const END: u8 = 0xff;

/// The marker for a count that does not fit into two bytes.
const MANY: u64 = 0xffff;

#[derive(Clone, Copy)]
pub enum Form {
    Zipmap,
    Ziplist,
    Listpack,
    Intset,
}

/// A reader of the elements in a packed string. Integers are given in decimal digits.
pub struct Packed {
    form: Form,
    rest: Bytes,
    /// The width of each integer of an intset, in bytes.
    width: usize,
    /// How many elements the head still promises.
    left: Option<u64>,
    /// Whether the next element of a zipmap is a value.
    is_at_value: bool,
}

impl Packed {
    pub fn new(form: Form, bytes: Bytes) -> Option<Packed> {
        let total_bytes = bytes.len() as u64;
        let mut packed = Packed {
            form,
            rest: bytes,
            width: 0,
            left: None,
            is_at_value: false,
        };

        if let Form::Zipmap = form {
            // Skip the count of fields, which is right only up to 253.
            packed.take(1)?;
            return packed.without_end();
        }

        // An intset begins with the width of its integers, and the other forms with their size.
        let first = packed.unsigned(4)?;
        if let Form::Intset = form {
            packed.left = Some(packed.unsigned(4)?);
            packed.width = first as usize;
            return matches!(first, 2 | 4 | 8).then_some(packed);
        }

        if let Form::Ziplist = form {
            // Skip the offset of the last element.
            packed.take(4)?;
        }
        packed.left = Some(packed.unsigned(2)?).filter(|count| *count != MANY);
        if first != total_bytes {
            return None;
        }
        packed.without_end()
    }

    fn without_end(mut self) -> Option<Packed> {
        let end = self.rest.split_off(self.rest.len().checked_sub(1)?);
        (end[..] == [END]).then_some(self)
    }

    pub fn is_at_end(&self) -> bool {
        self.rest.is_empty() && self.left.is_none_or(|left| left == 0)
    }

    pub fn element(&mut self) -> Option<Bytes> {
        if let Some(left) = &mut self.left {
            *left = left.checked_sub(1)?;
        }
        match self.form {
            Form::Zipmap => self.of_zipmap(),
            Form::Ziplist => self.of_ziplist(),
            Form::Listpack => self.of_listpack(),
            Form::Intset => self.signed(self.width),
        }
    }

    fn of_zipmap(&mut self) -> Option<Bytes> {
        let len = match self.unsigned(1)? {
            0xfe => self.unsigned(4)?,
            short => short,
        };
        // Only a value has a byte that counts the padding after it. For a field, this reads
        // nothing.
        let unused = self.unsigned(self.is_at_value.into())?;
        self.is_at_value = !self.is_at_value;
        let element = self.take(len)?;
        self.take(unused).map(|_| element)
    }

    fn of_ziplist(&mut self) -> Option<Bytes> {
        // Skip the length of the previous element: one byte, or 0xfe and four more.
        if self.unsigned(1)? == 0xfe {
            self.take(4)?;
        }
        let len = match self.unsigned(1)? {
            short @ 0..0x40 => short,
            high @ 0x40..0x80 => (high & 0x3f) << 8 | self.unsigned(1)?,
            // This length is big-endian.
            0x80 => self.unsigned(4)?.swap_bytes() >> 32,
            0xfe => return self.signed(1),
            0xc0 => return self.signed(2),
            0xf0 => return self.signed(3),
            0xd0 => return self.signed(4),
            0xe0 => return self.signed(8),
            small @ 0xf1..=0xfd => return Some(digits(small as i64 - 0xf1)),
            _ => return None,
        };
        self.take(len)
    }

    fn of_listpack(&mut self) -> Option<Bytes> {
        let before = self.rest.len();
        let element = match self.unsigned(1)? {
            small @ 0..0x80 => digits(small as i64),
            short @ 0x80..0xc0 => self.take(short & 0x3f)?,
            high @ 0xc0..0xe0 => digits(with_sign(high << 8 | self.unsigned(1)?, 13)),
            high @ 0xe0..0xf0 => {
                let low = self.unsigned(1)?;
                self.take((high & 0x0f) << 8 | low)?
            }
            0xf0 => self.unsigned(4).and_then(|len| self.take(len))?,
            0xf1 => self.signed(2)?,
            0xf2 => self.signed(3)?,
            0xf3 => self.signed(4)?,
            0xf4 => self.signed(8)?,
            _ => return None,
        };

        // Its length again, seven bits to a byte. Before https://github.com/redis/redis/pull/15151,
        // a length that fills two or more bytes exactly, such as 16,383, has a 0 in front.
        let len = before - self.rest.len();
        let padding = u64::from(*self.rest.first()? == 0);
        let trailer = self.take(padding + u64::from(len.ilog2() / 7 + 1))?;
        let stated = trailer
            .iter()
            .fold(0, |high, byte| high << 7 | usize::from(byte & 0x7f));
        (stated == len).then_some(element)
    }

    fn take(&mut self, len: u64) -> Option<Bytes> {
        (len <= self.rest.len() as u64).then(|| self.rest.split_to(len as usize))
    }

    /// Reads a little-endian integer of `len` bytes.
    fn unsigned(&mut self, len: usize) -> Option<u64> {
        let mut bytes = [0; 8];
        bytes[..len].copy_from_slice(&self.take(len as u64)?);
        Some(u64::from_le_bytes(bytes))
    }

    fn signed(&mut self, len: usize) -> Option<Bytes> {
        Some(digits(with_sign(self.unsigned(len)?, 8 * len)))
    }

    pub fn integer(&mut self) -> Option<i64> {
        std::str::from_utf8(&self.element()?).ok()?.parse().ok()
    }

    /// Reads a count, and that many times `each` elements.
    fn counted(&mut self, each: i64) -> Option<Vec<Bytes>> {
        let count = self
            .integer()
            .filter(|count| (1..=MAX_FIELDS).contains(count))?;
        (0..count * each).map(|_| self.element()).collect()
    }
}

/// Interprets the lowest `bits` as a number in two's complement.
fn with_sign(number: u64, bits: usize) -> i64 {
    (number << (64 - bits)) as i64 >> (64 - bits)
}

fn digits(number: i64) -> Bytes {
    number.to_string().into()
}

pub fn stream_id(big_endian: [u8; 16]) -> StreamId {
    let number = u128::from_be_bytes(big_endian);
    StreamId {
        milliseconds: (number >> 64) as u64,
        sequence: number as u64,
    }
}

/// The most fields in one entry of a stream. It bounds the memory for a corrupted one.
const MAX_FIELDS: i64 = 1 << 19;

/// The flags of an entry.
const DELETED: i64 = 1;
pub const SAME_FIELDS: i64 = 2;

/// Some entries of a stream, in a listpack. They share the high part of their ids, and often their
/// fields.
pub struct Node {
    packed: Packed,
    id: StreamId,
    fields: Vec<Bytes>,
}

pub struct StreamEntry {
    pub is_deleted: bool,
    pub id: StreamId,
    /// Alternating fields and values.
    pub fields: Vec<Bytes>,
}

impl Node {
    pub fn new(id: StreamId, mut packed: Packed) -> Option<Node> {
        let _valid = packed.integer()?;
        let _deleted = packed.integer()?;
        let fields = packed.counted(1)?;
        (packed.integer()? == 0).then_some(Node { packed, id, fields })
    }

    pub fn is_at_end(&self) -> bool {
        self.packed.is_at_end()
    }

    pub fn entry(&mut self) -> Option<StreamEntry> {
        let flags = self.packed.integer()?;
        let milliseconds = self
            .id
            .milliseconds
            .wrapping_add_signed(self.packed.integer()?);
        let sequence = self.id.sequence.wrapping_add_signed(self.packed.integer()?);

        let mut fields = Vec::new();
        if flags & SAME_FIELDS == 0 {
            fields.extend(self.packed.counted(2)?);
        } else {
            for field in &self.fields {
                fields.extend([field.clone(), self.packed.element()?]);
            }
        }

        // Skip the entry's count of elements, which is only for reading backwards.
        self.packed.integer()?;
        Some(StreamEntry {
            is_deleted: flags & DELETED != 0,
            id: StreamId {
                milliseconds,
                sequence,
            },
            fields,
        })
    }
}
