//! What a server writes to its disk and reads back: the write-ahead log and snapshots.

pub(crate) mod codec;
pub(crate) mod log_queue;
pub(crate) mod replay_from_disk;
pub(crate) mod reported_entry;
pub(crate) mod snapshots;
