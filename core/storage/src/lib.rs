//! What survives a crash: the write-ahead log, snapshots, and recovery.
//!
//! Entries and snapshots are opaque bytes with a position here. The crate does no I/O: [`Wal`] and
//! [`save_snapshot`] return disk operations for the host, and [`recover`] reads a [`Disk`].
//!
//! | file | content |
//! |---|---|
//! | `wal-00000001.log`, ... | [`Record`]s; each segment begins with a summary of all older ones |
//! | `snapshot-INDEX-TERM.snap` | one snapshot; it counts once a [`Record::Snapshot`] names it |
//! | `*.quarantine` | files that recovery could not use; deleted only by [`Quarantine::trim`] |
//! | `promise-MICROSECONDS` | nothing; its name says for how long the server will not vote |
//! | `stopped-...` | nothing; its name says where the log ended at a graceful shutdown |
//!
//! The log is a series of files, called *segments*. A server that may have lost data continues as a
//! new *incarnation*, which does not vote until it has caught up.
//!
//! # Where to start
//!
//! - **A write:** start at [`Wal::append`] in `wal.rs`. It encodes the records of `record.rs`, and
//!   returns the operations of `disk.rs`. `snapshot.rs` does the same for snapshots.
//! - **A restart:** start at [`recover`] in `recover.rs`. `segments.rs` reads the log's files,
//!   `replay.rs` applies their records, and `recover/` combines them with a snapshot.
//!   `cases.rs` lists all that recovery can find, with the outcome of each case. `legacy.rs`
//!   recognizes what only earlier releases wrote.
//! - **Reconciling a snapshot with the log** is three short, pure functions in `rules.rs`.
//! - **The real disk** is `directory.rs`, behind the feature `directory`. Tests use [`MemoryDisk`].
//! - **For tools,** `scan.rs` describes every file, and [`inspection`] judges a disk.

pub mod cases;
mod config;
#[cfg(feature = "directory")]
mod directory;
mod disk;
mod entry_range;
mod explanation;
pub mod inspection;
mod legacy;
mod memory_disk;
pub mod promise_marker;
mod quarantine;
mod record;
mod recover;
mod recovery_markers;
mod replay;
mod report;
mod reported_marker;
mod rules;
mod scan;
mod segments;
mod snapshot;
mod stop_record;
mod streaming_recovery;
#[cfg(test)]
mod tests;
mod unquarantine;
mod wal;

pub use config::Config;
#[cfg(feature = "directory")]
pub use directory::{Directory, DirectoryError, DirectoryReader, Holder};
pub use disk::{Disk, DiskError, DiskOp, FileInfo};
pub use entry_range::EntryRange;
pub use explanation::{Explanation, Rule};
pub use memory_disk::MemoryDisk;
pub use quarantine::{Quarantine, Quarantined, list as list_quarantine};
pub use record::{
    FORMAT, HardState, Identity, LogEntry, Record, RecordError, SegmentHeader, SegmentLen,
    SnapshotMark, WriteMark,
};
pub use recover::{Completeness, Recovered, recover, recover_ignoring_stop_record};
pub use recovery_markers::{note_divergence, supersede};
pub use report::{AsideReason, Fault, Finding, RecoveryError, Report};
pub use reported_marker::ReportedMarker;
pub use rules::{Owner, file_owner};
pub use scan::{Ending, Survey, SurveyedSegment, SurveyedSnapshot, survey};
pub use snapshot::{
    SnapshotError, SnapshotFile, SnapshotFileWriter, is_snapshot_file, load as load_snapshot,
    open as open_snapshot, read_piece as read_snapshot_piece, save as save_snapshot,
};
pub use stop_record::is_stop_record;
pub use streaming_recovery::recover_in_parts;
pub use wal::{Segment, Wal, segment_file, segment_sequence};

#[cfg(all(feature = "directory", target_arch = "wasm32"))]
compile_error!("the feature `directory` needs a file system, and wasm has none");
