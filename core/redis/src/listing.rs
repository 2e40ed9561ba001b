//! Encodes a reply with many items while they are read, so that no item needs an allocation.

use crate::collections::VISIT_WORK;
use crate::double::set_double_text;
use crate::interpreter::check_reply_size;
use crate::legacy::printf_text;
use crate::resp::{self, HEADER_BYTES, Shape, Value, Version};
use flotilla_cache::{ItemRef, Keyspace, OldRule, Refusal};

/// The work charged for copying an item into a reply, besides its bytes.
const COPY_WORK: u64 = 8;

/// The most elements for which room is reserved in advance, since a count may come from a client.
const MAX_RESERVED_ELEMENTS: usize = 4_096;

/// What a reply shows of an item.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Part {
    Name,
    Value,
    Score,
}

/// A reply in the client's version of RESP. It becomes a [`Value::Encoded`].
pub(crate) struct Listing<'a> {
    keyspace: &'a Keyspace<'a>,
    version: Version,
    out: Vec<u8>,
    /// The sum of the elements' [sizes](Value::size).
    size: usize,
    /// The text of the latest score, whose allocation is reused.
    score: String,
}

impl<'a> Listing<'a> {
    /// Begins a reply with `len` elements, where a pair counts as two.
    pub(crate) fn new(keyspace: &'a Keyspace<'a>, shape: Shape, len: usize) -> Listing<'a> {
        let version = Version::of_keyspace(keyspace);
        let mut out = Vec::with_capacity(HEADER_BYTES * (1 + len.min(MAX_RESERVED_ELEMENTS)));
        shape.begin(version, len, &mut out);
        Listing {
            keyspace,
            version,
            out,
            size: 0,
            score: String::new(),
        }
    }

    /// Begins an inner array, whose `len` elements must follow.
    #[inline]
    pub(crate) fn array(&mut self, len: usize) {
        self.size += HEADER_BYTES;
        Shape::Array.begin(self.version, len, &mut self.out);
    }

    #[inline]
    pub(crate) fn string(&mut self, bytes: &[u8]) {
        self.size += HEADER_BYTES + bytes.len();
        resp::string(&mut self.out, b'$', bytes);
    }

    fn score(&mut self, score: f64) {
        if self.keyspace.follows(OldRule::PrintfFloats) {
            self.score = printf_text(score);
        } else {
            set_double_text(&mut self.score, score);
        }
        self.size += HEADER_BYTES;
        resp::double(&mut self.out, self.version, &self.score);
    }

    /// Charges for the element that was just added.
    #[inline]
    pub(crate) fn charge(&self) -> Result<(), Refusal> {
        charge_element(self.keyspace, self.size)
    }

    pub(crate) fn finish(self) -> Value {
        Value::Encoded {
            // With spare capacity, `Bytes` would need a second allocation.
            bytes: self.out.into_boxed_slice().into(),
            elements_size: self.size,
        }
    }
}

/// Charges for one element of a reply, and fails if the elements so far have too many `bytes`.
#[inline]
pub(crate) fn charge_element(keyspace: &Keyspace<'_>, bytes: usize) -> Result<(), Refusal> {
    check_reply_size(keyspace, bytes)?;
    keyspace.count_memory_access(COPY_WORK);
    keyspace.charge(VISIT_WORK)
}

/// Builds a reply with these parts of each item.
pub(crate) fn list<'a>(
    keyspace: &Keyspace<'_>,
    shape: Shape,
    items: impl ExactSizeIterator<Item = ItemRef<'a>>,
    parts: &[Part],
) -> Result<Value, Refusal> {
    let mut listing = Listing::new(keyspace, shape, items.len().saturating_mul(parts.len()));
    for item in items {
        shape.begin_pair(listing.version, &mut listing.out);
        for part in parts {
            match part {
                Part::Name => listing.string(item.name()),
                Part::Value => listing.string(item.value()),
                Part::Score => listing.score(item.score()),
            }
            listing.charge()?;
        }
    }
    Ok(listing.finish())
}

/// Builds an array of strings whose size and work were checked while they were found.
pub(crate) fn strings(keyspace: &Keyspace<'_>, strings: &[impl AsRef<[u8]>]) -> Value {
    let mut listing = Listing::new(keyspace, Shape::Array, strings.len());
    for string in strings {
        listing.string(string.as_ref());
    }
    listing.finish()
}

#[cfg(test)]
mod tests {
    use super::{Part, list};
    use crate::collections::{listed, name, score, value};
    use crate::resp::{Shape, Value, Version};
    use crate::testing::Tester;
    use flotilla_cache::{Config, ItemRef, Keyspace, Kind, RedisCommand};
    use flotilla_types::{Level, LogTime};

    /// Builds the same reply as [`list`], from a value for each element.
    fn naive(
        keyspace: &Keyspace<'_>,
        shape: Shape,
        items: &[ItemRef<'_>],
        parts: &[Part],
    ) -> Value {
        let element = |item, part: &Part| match part {
            Part::Name => name(item),
            Part::Value => value(item),
            Part::Score => score(keyspace)(item),
        };
        let mut values =
            (items.iter()).flat_map(|item| parts.iter().map(|part| element(*item, part)));
        let values = listed(keyspace, &mut values).unwrap();
        let pair = |[key, value]: &[Value; 2]| (key.clone(), value.clone());
        match shape {
            Shape::Array => Value::Array(values),
            Shape::Set => Value::Set(values),
            Shape::Map => Value::Map(values.as_chunks().0.iter().map(pair).collect()),
            Shape::Pairs => Value::Pairs(values),
        }
    }

    #[test]
    fn a_listing_has_the_bytes_and_the_size_of_separate_values() {
        let layouts: [(Shape, &[Part]); 4] = [
            (Shape::Array, &[Part::Value]),
            (Shape::Set, &[Part::Name]),
            (Shape::Map, &[Part::Name, Part::Value]),
            (Shape::Pairs, &[Part::Name, Part::Score]),
        ];
        for level in [Level::TWO, Level::NEWEST] {
            let mut tester = Tester::at(level, Config::default());
            let long = "x".repeat(600);
            tester.check(&format!("ZADD z 1 '' 0.00001 ten-letters -inf {long} => 3"));

            let compare = |keyspace: &Keyspace<'_>, _: &RedisCommand| {
                let items =
                    Vec::from_iter(keyspace.collection(b"z", Kind::SortedSet).unwrap().iter());
                for version in [Version::Resp2, Version::Resp3] {
                    keyspace.resp3.set(version == Version::Resp3);
                    for (shape, parts) in layouts {
                        let found = list(keyspace, shape, items.iter().copied(), parts).unwrap();
                        let expected = naive(keyspace, shape, &items, parts);
                        assert_eq!(found.encoded(version), expected.encoded(version));
                        assert_eq!(found.size(), expected.size());
                    }
                }
                Vec::new()
            };
            let any = [RedisCommand::new(vec!["PING".into()])];
            let replied = (tester.cache).read(&any, LogTime::ZERO, LogTime::ZERO, 0, compare);
            assert_eq!(replied.used.len(), 1);
        }
    }
}
