//! Recognizes a shard of a Redis Cluster by its keys. Up to Redis 7.2, nothing else in its file
//! tells.
//!
//! A key's hash slot is defined in
//! <https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/>.

use super::Key;
use crc::{CRC_16_XMODEM, Crc};
use std::collections::BTreeSet;

static HASH: Crc<u16> = Crc::<u16>::new(&CRC_16_XMODEM);
const SLOTS: u16 = 16_384;

/// How many slots must be in use before a gap counts. It is far more than random slots would need,
/// because a CRC gives similar names similar slots.
const MIN_USED: usize = 512;
const MIN_GAP: u16 = SLOTS / 5;

#[derive(Default)]
pub struct Slots {
    used: BTreeSet<u16>,
    /// Whether a key is outside database 0. That rules out a shard, which has no other database.
    has_other_databases: bool,
}

impl Slots {
    pub fn add(&mut self, key: &Key) {
        self.has_other_databases |= key.database != 0;
        self.used.insert(slot(&key.name));
    }

    /// Returns the first and last slot of an unused range that is too long to be chance.
    pub fn gap(&self) -> Option<(u16, u16)> {
        if self.has_other_databases || self.used.len() < MIN_USED {
            return None;
        }
        let starts = [0].into_iter().chain(self.used.iter().map(|slot| slot + 1));
        let mut gaps = starts.zip(self.used.iter().copied().chain([SLOTS]));
        gaps.find(|(start, end)| end - start >= MIN_GAP)
            .map(|(start, end)| (start, end - 1))
    }
}

fn slot(name: &[u8]) -> u16 {
    let after_brace = name.splitn(2, |byte| *byte == b'{').nth(1);
    let tag =
        after_brace.and_then(|rest| Some(&rest[..rest.iter().position(|byte| *byte == b'}')?]));
    HASH.checksum(tag.filter(|tag| !tag.is_empty()).unwrap_or(name)) % SLOTS
}
