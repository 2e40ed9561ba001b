//! Markers for the next recovery. Each is an empty file, whose name says everything.

use super::disk::{Disk, DiskOp};
use bytes::Bytes;
use flotilla_types::Incarnation;

/// The marker that names the lowest incarnation that the cluster still accepts.
pub(super) const SUPERSEDED: Marker = Marker("superseded-");

/// The marker that names an incarnation whose state differs from a majority's.
pub(super) const DIVERGED: Marker = Marker("diverged-");

/// A kind of marker, given by the prefix of its file name. An incarnation follows the prefix.
#[derive(Clone, Copy)]
pub(super) struct Marker(&'static str);

/// Leaves a marker on the disk of a server that the cluster has replaced by a later incarnation.
/// The host executes these operations before it restarts the server. Recovery then assumes that
/// data is missing.
#[must_use]
pub fn supersede(by: Incarnation) -> Vec<DiskOp> {
    SUPERSEDED.write(by)
}

/// Leaves a marker that makes the next recovery quarantine all data of this incarnation.
#[must_use]
pub fn note_divergence(of: Incarnation) -> Vec<DiskOp> {
    DIVERGED.write(of)
}

/// Returns the operations that durably create an empty file.
pub(super) fn create_empty(file: String) -> Vec<DiskOp> {
    vec![
        DiskOp::Append {
            file: file.clone(),
            bytes: Bytes::new(),
        },
        DiskOp::Sync { file },
        DiskOp::SyncDir,
    ]
}

impl Marker {
    pub(super) fn file(self, incarnation: Incarnation) -> String {
        format!("{}{incarnation}", self.0)
    }

    fn write(self, incarnation: Incarnation) -> Vec<DiskOp> {
        create_empty(self.file(incarnation))
    }

    /// Returns the highest incarnation that a marker of this kind names.
    pub(super) fn find(self, disk: &dyn Disk) -> Option<Incarnation> {
        let files = disk.list().into_iter();
        let numbers = files.filter_map(|info| info.name.strip_prefix(self.0)?.parse().ok());
        numbers.max().map(Incarnation)
    }
}
