//! Packs a full B+tree leaf of a list or a stream into one allocation. An item then has only one
//! byte of overhead.

use super::{Item, ItemRef, Kind, StreamId};
use ecow::EcoVec;
use std::sync::OnceLock;

#[derive(Debug)]
pub(super) struct Packed {
    /// The length of each item, and then their bytes.
    bytes: Box<[u8]>,
    len: u8,
    kind: Kind,
    /// An unpacked copy, made only when a caller needs a reference to an [`Item`].
    unpacked: OnceLock<EcoVec<Item>>,
}

impl Packed {
    /// Packs the items. Returns `None` if one doesn't belong to this kind, or has more than 255
    /// bytes, where packing would save little.
    pub(super) fn of(items: &[Item], kind: Kind) -> Option<Packed> {
        // The sort key and the name's length are not stored, so `read` must be able to infer them.
        let suits = |item: &Item| match kind {
            Kind::List => item.order == 0,
            _ => item.name().len() == size_of::<StreamId>(),
        };
        let packed_len = |item: &Item| {
            if !suits(item) {
                return None;
            }
            u8::try_from(item.len()).ok()
        };
        let lengths = || items.iter().map(packed_len);

        let total: Option<usize> = lengths().map(|len| Some(1 + usize::from(len?))).sum();
        let mut bytes = Vec::with_capacity(total?);
        bytes.extend(lengths().flatten());
        for item in items {
            bytes.extend_from_slice(item.name());
            bytes.extend_from_slice(item.value());
        }

        Some(Packed {
            bytes: bytes.into(),
            len: items.len() as u8,
            kind,
            unpacked: OnceLock::new(),
        })
    }

    pub(super) fn len(&self) -> usize {
        self.len.into()
    }

    pub(super) fn read(&self, at: usize) -> ItemRef<'_> {
        let (lengths, items) = self.bytes.split_at(self.len());
        let start: usize = lengths[..at].iter().copied().map(usize::from).sum();
        let bytes = &items[start..][..lengths[at].into()];
        if self.kind == Kind::List {
            return ItemRef {
                order: 0,
                name: bytes,
                value: &[],
            };
        }
        let (name, value) = bytes.split_at(size_of::<StreamId>());
        ItemRef {
            order: StreamId::named(name).milliseconds,
            name,
            value,
        }
    }

    pub(super) fn unpack(&self) -> EcoVec<Item> {
        let all = (0..self.len()).map(|at| self.read(at));
        all.map(|item| Item::new(item.order, item.name, item.value))
            .collect()
    }

    /// Returns the unpacked items, which then stay in memory as long as the block.
    fn items(&self) -> &[Item] {
        self.unpacked.get_or_init(|| self.unpack())
    }
}

#[derive(Clone, Copy)]
pub(super) enum Leaf<'a> {
    Items(&'a [Item]),
    Packed(&'a Packed),
}

impl<'a> Leaf<'a> {
    pub(super) fn len(self) -> usize {
        match self {
            Leaf::Items(items) => items.len(),
            Leaf::Packed(packed) => packed.len(),
        }
    }

    pub(super) fn slot(self, at: usize) -> Option<Slot<'a>> {
        match self {
            Leaf::Items(items) => items.get(at).map(Slot::Item),
            Leaf::Packed(packed) => (at < packed.len()).then_some(Slot::Packed(packed, at)),
        }
    }
}

/// A reference to an item, packed or not.
#[derive(Clone, Copy)]
pub(super) enum Slot<'a> {
    Item(&'a Item),
    Packed(&'a Packed, usize),
}

impl<'a> Slot<'a> {
    pub(super) fn read(self) -> ItemRef<'a> {
        match self {
            Slot::Item(item) => item.read(),
            Slot::Packed(packed, at) => packed.read(at),
        }
    }

    pub(super) fn item(self) -> &'a Item {
        match self {
            Slot::Item(item) => item,
            Slot::Packed(packed, at) => &packed.items()[at],
        }
    }
}
