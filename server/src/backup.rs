//! A backup: the state of a cluster after one entry, in one file.
//!
//! The file is [`MAGIC`]; a byte with the format's version; the cluster's id, the entry, the
//! calendar time in microseconds and from version 2 on the bootstrap ID, each as eight
//! little-endian bytes; a snapshot of the cache; and the CRC-32C of all that.

use crate::system::clock::calendar;
use crate::system::files::check_input;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_cache::{
    Cache, Collection, Config, Group, Kind, SnapshotReader, SnapshotWriter, StreamId,
};
use flotilla_types::file_kinds::FileKind;
use flotilla_types::{CalendarTime, ClusterId, Index, Level};
use std::fs::File;
use std::io::Read;
use std::path::Path;

const MAGIC: &[u8; 8] = b"FLOTBAK\0";
/// The version that has the bootstrap ID. It is written from level 11 on, so that release 0.10.0
/// can restore the backups of a cluster that can still be downgraded.
const WITH_FOUNDING: u8 = 2;

/// How many bytes a server encodes at a time, between two steps.
const PIECE_BYTES: usize = 256 << 10;

/// Encodes the file piece by piece. It holds the cache's state from its start, so values that are
/// overwritten meanwhile stay in memory.
#[derive(Debug)]
pub struct Backup {
    head: Option<Bytes>,
    cache: SnapshotWriter,
    /// The checksum of the pieces so far, or `None` after the last one.
    checksum: Option<u32>,
    /// Roughly the size of the file.
    pub bytes: u64,
}

impl Backup {
    pub fn new(
        cluster: ClusterId,
        founding: Option<ClusterId>,
        entry: Index,
        cache: &Cache,
    ) -> Backup {
        let founding = founding.filter(|_| cache.level() >= Level::ELEVEN);
        let version = if founding.is_some() { WITH_FOUNDING } else { 1 };
        let numbers = [cluster.0, entry.0, calendar().0]
            .into_iter()
            .chain(founding.map(|id| id.0));
        let mut head = [&MAGIC[..], &[version]].concat();
        head.extend(numbers.flat_map(u64::to_le_bytes));

        Backup {
            head: Some(head.into()),
            cache: SnapshotWriter::new(cache),
            checksum: Some(0),
            bytes: cache.bytes() + 20 * cache.len() as u64,
        }
    }
}

impl Iterator for Backup {
    type Item = Bytes;

    fn next(&mut self) -> Option<Bytes> {
        let checksum = self.checksum.take()?;
        let Some(piece) = self
            .head
            .take()
            .or_else(|| self.cache.next_piece(PIECE_BYTES))
        else {
            return Some(checksum.to_le_bytes().to_vec().into());
        };
        self.checksum = Some(crc32c::crc32c_append(checksum, &piece));
        Some(piece)
    }
}

/// The contents of a backup.
pub struct Saved {
    pub cluster: ClusterId,
    /// The bootstrap ID. Backups below level 11 lack it.
    pub founding: Option<ClusterId>,
    pub entry: Index,
    pub time: CalendarTime,
    pub cache: Cache,
}

/// Reads and verifies a backup. One without a founding has no settings, and gets `config`.
/// `progress` gets the bytes read so far.
pub fn read(path: &Path, config: Config, progress: impl FnMut(u64)) -> Result<Saved> {
    let read = || {
        check_input(path, &[FileKind::Backup])?;
        let file = File::open(path)?;
        decode(&file, file.metadata()?.len(), config, progress)
    };
    read().with_context(|| path.display().to_string())
}

/// Like [`read`], for an open file of `len` bytes.
pub fn decode(
    mut file: impl Read,
    len: u64,
    config: Config,
    mut progress: impl FnMut(u64),
) -> Result<Saved> {
    let mut head = Vec::new();
    file.by_ref()
        .take(MAGIC.len() as u64 + 1)
        .read_to_end(&mut head)?;
    let count: usize = match head.strip_prefix(MAGIC) {
        Some([..WITH_FOUNDING]) => 3,
        Some([WITH_FOUNDING]) => 4,
        Some([_]) => bail!("a newer release wrote it: use that release or a later one"),
        _ => bail!("it is not a Flotilla backup"),
    };

    file.by_ref()
        .take(8 * count as u64)
        .read_to_end(&mut head)?;
    let (numbers, _) = head[MAGIC.len() + 1..].as_chunks();
    let numbers = Vec::from_iter(numbers.iter().copied().map(u64::from_le_bytes));
    let (Some(&[cluster, entry @ (1..), time, ..]), Some(mut left)) =
        (numbers.get(..count), len.checked_sub(head.len() as u64 + 4))
    else {
        bail!("it is truncated")
    };

    let mut reader = SnapshotReader::new(config);
    let mut checksum = crc32c::crc32c(&head);
    let mut piece = vec![0; PIECE_BYTES];
    while left > 0 {
        let piece = &mut piece[..left.min(PIECE_BYTES as u64) as usize];
        file.read_exact(piece)?;
        left -= piece.len() as u64;
        checksum = crc32c::crc32c_append(checksum, piece);
        reader.push(piece).context("it is corrupt")?;
        progress(len - left);
    }

    let mut end = [0; 4];
    file.read_exact(&mut end)?;
    ensure!(
        end == checksum.to_le_bytes(),
        "it is corrupt or truncated: checksum mismatch"
    );

    let cache = reader.finish().context("it is corrupt")?;
    let streams = cache
        .iter()
        .filter_map(|(_, cached)| cached.collection())
        .filter(|collection| collection.kind() == Kind::Stream);
    ensure!(
        streams.flat_map(Collection::groups).all(is_consistent),
        "it is corrupt: a consumer group and its consumers have different pending entries"
    );
    Ok(Saved {
        cluster: ClusterId(cluster),
        founding: numbers.get(3).copied().map(ClusterId),
        entry: Index(entry),
        time: CalendarTime(time),
        cache,
    })
}

/// Tells whether each pending entry belongs to exactly one consumer. The reader of snapshots can't
/// afford this check, because a server runs it in short steps.
fn is_consistent(group: Group<'_>) -> bool {
    let mut owned: Vec<(StreamId, &[u8])> = Vec::new();
    for consumer in group.consumers() {
        owned.extend(
            consumer
                .pending(StreamId::ALL)
                .map(|pending| (pending.id, consumer.name)),
        );
    }
    owned.sort_unstable();
    group
        .pending(StreamId::ALL)
        .map(|pending| (pending.id, pending.consumer()))
        .eq(owned)
}
