//! The marker that tells a server's next run what it has promised its leaders. It is an empty file,
//! whose name has the promise in microseconds.

use super::disk::{Disk, DiskOp};
use super::recovery_markers::create_empty;
use flotilla_types::Duration;

const PREFIX: &str = "promise-";

fn file(promise: Duration) -> String {
    format!("{PREFIX}{}", promise.as_micros())
}

/// Returns the promise that the marker names, if there is a marker.
#[must_use]
pub fn find(disk: &dyn Disk) -> Option<Duration> {
    let files = disk.list().into_iter();
    let numbers = files.filter_map(|info| info.name.strip_prefix(PREFIX)?.parse::<u32>().ok());
    numbers.max().map(|micros| Duration::micros(micros.into()))
}

/// Returns the operations that replace the marker. A crash leaves the old one or the new one.
#[must_use]
pub fn replace(old: Option<Duration>, new: Duration) -> Vec<DiskOp> {
    let to = file(new);
    match old.map(file) {
        Some(from) => vec![DiskOp::Rename { from, to }, DiskOp::SyncDir],
        None => create_empty(to),
    }
}
