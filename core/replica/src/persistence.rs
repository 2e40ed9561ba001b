//! What a server keeps on its disk beside the write-ahead log (`shared/log_queue.rs`), and reads
//! back at its start. Start with `snapshots.rs`.

pub(crate) mod quarantine;
pub(crate) mod replay_from_disk;
pub(crate) mod reported_entry;
pub(crate) mod snapshots;
