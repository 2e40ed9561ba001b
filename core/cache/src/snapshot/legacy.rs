//! Reads snapshots of the old format 3. It has the usage history of every key, whatever the policy,
//! and does not say how many keys there are.

use super::Row;
use crate::eviction::{FormerEviction, FormerKept};

pub(super) const FORMAT: u16 = 3;

/// The format that has the rows of level 1, sorted by key. It needs no conversion.
pub(super) const ORDERED_BY_KEY: u16 = 4;

type FormerRow<'a> = Row<'a, FormerEviction, FormerKept, ()>;

/// Decodes a row into the current form, and returns it with the remaining bytes. `keys` counts the
/// keys read so far.
pub(super) fn read(row: &[u8], keys: usize) -> Option<(Row<'_>, &[u8])> {
    let (row, rest) = postcard::take_from_bytes::<FormerRow>(row).ok()?;
    let row = match row {
        Row::Head {
            time,
            capacity,
            keys_created,
            eviction,
        } => Row::Head {
            time,
            capacity,
            keys_created,
            eviction: Box::new(eviction.into()),
        },
        Row::Key { key, kept } => Row::Key {
            key,
            kept: kept.into(),
        },
        Row::Session(id, session) => Row::Session(id, session),
        Row::Remnant(remnant) => Row::Remnant(remnant),
        Row::End(()) => Row::End(keys as u64),
        Row::Settings(..)
        | Row::KeyIn { .. }
        | Row::Commands { .. }
        | Row::Script { .. }
        | Row::Subscription { .. }
        | Row::Collection { .. }
        | Row::Encoding(_)
        | Row::Dense
        | Row::Item { .. }
        | Row::Record { .. } => {
            return None;
        }
    };
    Some((row, rest))
}
