//! Reads the state in a snapshot: from a file at the start, or as it arrives from a leader.

use crate::codec::{self, CacheDecoder, SnapshotHead};
use crate::config::{Config, Member};
use crate::io::error::StartError;
use crate::io::event::Event;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::BootstrapState;
use bytes::Bytes;
use flotilla_cache::Cache;
use flotilla_raft::{Lineage, Membership, Snapshot};
use flotilla_storage::{Disk, RecoveryError, SnapshotFile};
use flotilla_types::{ClusterId, Position, Rope};
use std::sync::Arc;

pub(super) fn restore_failed(covers: Position, error: &StartError) -> Event {
    let error = error.to_string();
    Event::RestoreFailed { covers, error }
}

/// A snapshot as consensus keeps it, with the state that it contains.
pub(crate) struct RestoredSnapshot {
    pub(crate) snapshot: Snapshot,
    pub(crate) state: RestoredState,
}

/// A snapshot that is read piece by piece.
#[derive(Clone, Debug)]
pub(super) struct Restoration {
    pub(super) covers: Position,
    pub(super) membership: Arc<Membership>,
    pub(super) lineage: Lineage,
    digest: AppliedDigest,
    pub(super) bootstrap_state: Option<Arc<BootstrapState>>,
    pub(super) cache: CacheDecoder,
}

/// What a server takes over from a snapshot.
#[derive(Clone, Debug)]
pub(crate) struct RestoredState {
    pub(crate) cache: Cache,
    pub(crate) digest: AppliedDigest,
    pub(crate) bootstrap_state: Option<Arc<BootstrapState>>,
}

impl Restoration {
    /// Reads the head at the start of `data`, and checks that the snapshot is of this cluster.
    pub(super) fn begin(
        config: &Config,
        cluster: ClusterId,
        covers: Position,
        data: &Rope,
    ) -> Result<Restoration, StartError> {
        let (head, start) = decode_head(covers, data)?;
        if head.cluster != cluster {
            let found = head.cluster;
            let error = format!("it belongs to cluster {found}, and this is {cluster}");
            return Err(unusable(covers, error));
        }

        Ok(Restoration {
            covers,
            lineage: head.lineage(covers),
            membership: Arc::new(head.membership),
            digest: head.digest,
            bootstrap_state: head.bootstrap_state,
            cache: CacheDecoder::new(config, start),
        })
    }

    /// Reads at most `max` more bytes.
    pub(super) fn read(&mut self, data: &Rope, max: u64) -> Result<(), StartError> {
        let read = self.cache.read(data, max);
        read.map_err(|error| unusable(self.covers, error))
    }

    /// Reads what is left.
    pub(super) fn finish(self, data: &Rope) -> Result<RestoredState, StartError> {
        let covers = self.covers;
        let digest = self.digest;
        let cache = self.cache.finish(data);
        let cache = cache.map_err(|error| unusable(covers, error))?;
        Ok(RestoredState {
            cache,
            digest,
            bootstrap_state: self.bootstrap_state,
        })
    }

    /// Reads what is left. Returns the snapshot, too.
    fn finish_with(self, data: Rope) -> Result<RestoredSnapshot, StartError> {
        let covers = self.covers;
        let membership = Arc::clone(&self.membership);
        let lineage = self.lineage.clone();
        let state = self.finish(&data)?;
        let snapshot = Snapshot::new(covers, membership, data).with_lineage(lineage);
        Ok(RestoredSnapshot { snapshot, state })
    }
}

fn unusable(covers: Position, error: impl ToString) -> StartError {
    let error = error.to_string();
    StartError::Restore { covers, error }
}

/// How much of a snapshot a start reads at once.
const PIECE: u64 = 1 << 20;

fn read_piece(disk: &dyn Disk, file: &SnapshotFile, offset: u64) -> Result<Bytes, StartError> {
    let piece = file.read(disk, offset, PIECE);
    piece.map_err(|error| StartError::Recovery(RecoveryError::Disk(error)))
}

/// Reads only the head of a snapshot's file.
pub(crate) fn read_head(disk: &dyn Disk, file: &SnapshotFile) -> Result<SnapshotHead, StartError> {
    let data = Rope::from(read_piece(disk, file, 0)?);
    Ok(decode_head(file.mark.position, &data)?.0)
}

/// Returns the head at the start of `data`, and the offset of the cache.
fn decode_head(covers: Position, data: &Rope) -> Result<(SnapshotHead, u64), StartError> {
    codec::snapshot_head(data)
        .ok_or_else(|| unusable(covers, "it is cut short, or of another version"))
}

/// Reads a snapshot from its file, piece by piece.
pub(crate) fn restore_file(
    config: &Config,
    member: &Member,
    disk: &dyn Disk,
    file: &SnapshotFile,
) -> Result<RestoredSnapshot, StartError> {
    let covers = file.mark.position;
    let mut data = Rope::from(read_piece(disk, file, 0)?);
    let mut restoration = Restoration::begin(config, member.cluster, covers, &data)?;
    while data.len() < file.mark.len {
        restoration.read(&data, PIECE)?;
        if member.snapshots_in_files {
            data.forget();
        }
        data.push(read_piece(disk, file, data.len())?);
    }

    let mut restored = restoration.finish_with(data)?;
    if member.snapshots_in_files {
        restored.snapshot.data.forget();
    }
    Ok(restored)
}

/// Decodes the cache in a snapshot of any cluster, to show its keys.
#[must_use]
pub fn cache_in_snapshot(config: &Config, data: &Rope) -> Option<Cache> {
    let (_, start) = codec::snapshot_head(data)?;
    CacheDecoder::new(config, start).finish(data).ok()
}

/// Reads a whole snapshot.
pub(crate) fn restore(
    config: &Config,
    cluster: ClusterId,
    covers: Position,
    data: &Rope,
) -> Result<RestoredSnapshot, StartError> {
    Restoration::begin(config, cluster, covers, data)?.finish_with(data.clone())
}
