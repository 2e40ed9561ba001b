//! The state of the log's files in a checkpoint of a recording, as release 0.2.0 encodes it: by position. These types never
//! change. Each type that a field names is public and closed, or is encoded as one of these.

use crate::{Config, HardState, Identity, Quarantined, SnapshotMark, wal};
use flotilla_types::{Index, Instant, Position};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(crate) struct Wal {
    pub(crate) identity: Identity,
    pub(crate) config: Config,
    pub(crate) segments: Vec<wal::Segment>,
    pub(crate) open: bool,
    pub(crate) next: u64,
    pub(crate) state: wal::LogState,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Segment {
    pub(crate) sequence: u64,
    pub(crate) len: u64,
    pub(crate) entries: Option<(Index, Index)>,
    pub(crate) places: Vec<(Index, u64)>,
    pub(crate) newest: Index,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LogState {
    pub(crate) hard_state: HardState,
    pub(crate) commit: Index,
    pub(crate) last: Position,
    pub(crate) snapshots: Vec<SnapshotMark>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Quarantine {
    pub(crate) files: Vec<(Instant, Quarantined)>,
}
