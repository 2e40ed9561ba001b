//! Packs a node of a stream, or a small set, as `import/rdb/packed.rs` unpacks them.

use crate::cli::import::rdb::packed::{END, SAME_FIELDS};
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use clap::ValueEnum;
use flotilla_cache::{Collection, ItemRef, StreamId};
use flotilla_redis::number;

/// An element is followed by its length. For three lengths, releases disagree on how many bytes
/// that takes, and misread each other's files (<https://github.com/redis/redis/pull/15151>).
#[derive(Clone, Copy, PartialEq, ValueEnum)]
pub enum Trailers {
    /// For Redis 8.8, Valkey 9.1 and later.
    Short,
    /// For earlier releases.
    Long,
}

/// The size in four bytes, and the number of elements in two.
const HEAD_BYTES: usize = 6;

struct Listpack {
    bytes: Vec<u8>,
    elements: usize,
    trailers: Option<Trailers>,
}

/// Encodes one or more entries as a node. Each is stored by how it differs from the first.
pub fn node(entries: &[ItemRef<'_>], trailers: Option<Trailers>) -> Result<Vec<u8>> {
    let mut pack = Listpack::new(trailers);
    // The node's header has the counts of entries, the first entry's field names, and a final 0.
    let names: Vec<Bytes> = entries[0].fields().into_iter().step_by(2).collect();
    let deleted = 0;
    pack.integers(&[entries.len() as i64, deleted, names.len() as i64]);
    names.iter().try_for_each(|name| pack.string(name))?;
    pack.integers(&[0]);
    for entry in entries {
        pack.entry(*entry, entries[0].id(), &names)?;
    }
    pack.finish()
}

/// Encodes the members of a compact set, in their order.
pub fn set(set: &Collection) -> Result<Vec<u8>> {
    let mut pack = Listpack::new(None);
    for member in set.iter() {
        match number(member.name()) {
            Some(integer) => pack.integers(&[integer]),
            None => pack.string(member.name())?,
        }
    }
    pack.finish()
}

impl Listpack {
    fn new(trailers: Option<Trailers>) -> Listpack {
        Listpack {
            bytes: vec![0; HEAD_BYTES],
            elements: 0,
            trailers,
        }
    }

    fn entry(&mut self, entry: ItemRef<'_>, first: StreamId, names: &[Bytes]) -> Result<()> {
        let id = entry.id();
        let words = entry.fields();
        let before = self.elements;
        ensure!(
            !words.is_empty() && words.len().is_multiple_of(2),
            "its entry {id} is corrupt"
        );

        let milliseconds = id.milliseconds.wrapping_sub(first.milliseconds) as i64;
        let sequence = id.sequence.wrapping_sub(first.sequence) as i64;
        if words.iter().step_by(2).eq(names) {
            self.integers(&[SAME_FIELDS, milliseconds, sequence]);
            words
                .iter()
                .skip(1)
                .step_by(2)
                .try_for_each(|value| self.string(value))?;
        } else {
            self.integers(&[0, milliseconds, sequence, words.len() as i64 / 2]);
            words.iter().try_for_each(|word| self.string(word))?;
        }
        self.integers(&[(self.elements - before) as i64]);
        Ok(())
    }

    /// Appends each number in one of the integer encodings of Redis's `listpack.c`.
    fn integers(&mut self, numbers: &[i64]) {
        for number in numbers {
            let (kind, width): (u8, usize) = match number {
                0..0x80 => (*number as u8, 0),
                -0x8000..0x8000 => (0xf1, 2),
                -0x8000_0000..0x8000_0000 => (0xf3, 4),
                _ => (0xf4, 8),
            };
            self.bytes.push(kind);
            self.bytes.extend(&number.to_le_bytes()[..width]);
            self.end_element(1 + width, 1);
        }
    }

    fn string(&mut self, string: &[u8]) -> Result<()> {
        let before = self.bytes.len();
        match string.len() {
            len @ 0..0x40 => self.bytes.push(0x80 | len as u8),
            len @ 0x40..0x1000 => self.bytes.extend((0xe000 | len as u16).to_be_bytes()),
            len => self
                .bytes
                .extend([0xf0].into_iter().chain((len as u32).to_le_bytes())),
        }
        self.bytes.extend(string);

        let len = self.bytes.len() - before;
        let mut width = len.ilog2() / 7 + 1;
        // The releases disagree about lengths that fill all bits of the trailer, such as 16,383.
        if width > 1 && len + 1 == 1 << (7 * width) {
            let trailers = self.trailers.with_context(|| format!(
                "it is a stream with a string of exactly {} bytes, which releases store in different ways. Pass `--trailers short` for Redis 8.8, Valkey 9.1 and later, or `--trailers long` for earlier releases",
                string.len()
            ))?;
            width += u32::from(trailers == Trailers::Long);
        }
        self.end_element(len, width);
        Ok(())
    }

    /// Appends an element's trailer: its length in `width` bytes, seven bits to a byte. It is read
    /// backwards, so the highest bit says that another byte precedes.
    fn end_element(&mut self, len: usize, width: u32) {
        for index in (0..width).rev() {
            self.bytes
                .push((len >> (7 * index)) as u8 & 0x7f | u8::from(index + 1 < width) << 7);
        }
        self.elements += 1;
    }

    fn finish(mut self) -> Result<Vec<u8>> {
        self.bytes.push(END);
        let size = u32::try_from(self.bytes.len()).context("an entry is too large for Redis")?;
        // `u16::MAX` tells a reader to count the elements itself.
        let elements = u16::try_from(self.elements).unwrap_or(u16::MAX);
        self.bytes[..4].copy_from_slice(&size.to_le_bytes());
        self.bytes[4..HEAD_BYTES].copy_from_slice(&elements.to_le_bytes());
        Ok(self.bytes)
    }
}
