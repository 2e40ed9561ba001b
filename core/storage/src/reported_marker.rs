//! The marker that tells a server's next run of a committed entry which another voter has reported,
//! and which this log lacks. It is an empty file, whose name says everything.

use super::disk::{Disk, DiskOp};
use super::recovery_markers::create_empty;
use flotilla_types::{Index, NodeId, Position, Term};
use serde::{Deserialize, Serialize};

const PREFIX: &str = "reported-";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedMarker {
    /// The identity of the founding, because the entry means nothing to another one.
    pub founding: u64,
    pub by: NodeId,
    pub entry: Position,
}

impl ReportedMarker {
    fn file(self) -> String {
        let Position { term, index } = self.entry;
        format!(
            "{PREFIX}{:016x}-{}-{term}-{index}",
            self.founding, self.by.0
        )
    }

    fn parse(file: &str) -> Option<ReportedMarker> {
        let fields = Vec::from_iter(file.strip_prefix(PREFIX)?.split('-'));
        let [founding, by, term, index] = fields[..] else {
            return None;
        };
        let marker = ReportedMarker {
            founding: u64::from_str_radix(founding, 16).ok()?,
            by: NodeId(by.parse().ok()?),
            entry: Position::new(Term(term.parse().ok()?), Index(index.parse().ok()?)),
        };
        (marker.file() == file).then_some(marker)
    }

    /// Returns the marker, if there is one.
    #[must_use]
    pub fn find(disk: &dyn Disk) -> Option<ReportedMarker> {
        let files = disk.list().into_iter();
        let markers = files.filter_map(|info| ReportedMarker::parse(&info.name));
        markers.max_by_key(|marker| marker.entry)
    }

    /// Returns the operations that create, replace or remove the marker. A crash leaves the old
    /// state or the new one.
    #[must_use]
    pub fn replace(old: Option<ReportedMarker>, new: Option<ReportedMarker>) -> Vec<DiskOp> {
        match (old.map(ReportedMarker::file), new.map(ReportedMarker::file)) {
            (Some(from), Some(to)) => vec![DiskOp::Rename { from, to }, DiskOp::SyncDir],
            (Some(file), None) => vec![DiskOp::Remove { file }],
            (None, Some(file)) => create_empty(file),
            (None, None) => Vec::new(),
        }
    }
}
