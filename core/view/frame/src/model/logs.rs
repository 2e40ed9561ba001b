//! The log strip: what each server has, in rows that share an axis of indexes.

use super::{RecoveryView, playground_types};
use serde::Serialize;

playground_types! {
    pub struct LogsView {
        /// The short name of the cluster: `7c02`.
        pub cluster: String,
        pub servers: Vec<ServerLog>,
        /// The recoveries so far that quarantined data, put a vote on hold or refused to start.
        /// Each has a mark on the timeline.
        pub key_recoveries: Vec<KeyRecovery>,
    }

    pub struct KeyRecovery {
        pub server: u32,
        pub time: u64,
    }

    pub struct ServerLog {
        pub id: u32,
        /// At least one row. The first has the kind `Own`.
        pub rows: Vec<LogRow>,
        /// Its latest recovery; none after an ordinary start, and once the server has crashed
        /// again.
        pub recovery: Option<RecoveryView>,
    }

    #[derive(Default)]
    pub struct LogRow {
        pub kind: LogRowKind,
        pub bars: Vec<BarView>,
        /// The entries, sorted by index. They are drawn on top of the bars.
        pub entries: Vec<EntriesView>,
        /// The commit index, if the row's server knows it.
        pub commit: Option<u64>,
        /// The applied index, only if it is beyond the commit index, or far behind it.
        pub applied: Option<u64>,
        /// The row in words: `10 committed, 11 stored`.
        pub note: String,
        pub tone: Tone,
    }

    #[derive(Copy, Default)]
    pub enum LogRowKind {
        #[default]
        Own,
        /// The server's log, while its own row shows a snapshot that does not continue it.
        Log,
        /// More files on its disk.
        Disk,
        SetAside,
        /// What its cache was made from, if that is not its own log.
        Cache,
    }

    /// How the playground colors a text: as normal, as a warning or as an error.
    #[derive(Copy, Default)]
    pub enum Tone {
        #[default]
        Plain,
        Warn,
        Bad,
    }

    /// A snapshot, a log of another owner, or a file without entries.
    pub struct BarView {
        /// The first and last index that it covers; both are 0 if it covers none.
        pub first: u64,
        pub last: u64,
        /// `snapshot to 40`.
        pub label: String,
        /// A shorter text for a bar without room for its label.
        pub short: String,
        pub look: BarLook,
        pub is_snapshot: bool,
        /// How much has arrived of a snapshot in transfer.
        pub percent: Option<u64>,
        /// Whether it differs from what recovery expects.
        pub differs: bool,
    }

    #[derive(Copy)]
    pub enum BarLook {
        Intact,
        /// It belongs to another cluster or another server.
        Foreign,
        /// Corrupted, unfinished or missing.
        Unusable,
        /// It covers no entries.
        File,
    }

    /// Consecutive entries that are drawn alike.
    #[derive(Copy)]
    pub struct EntriesView {
        pub first: u64,
        pub last: u64,
        /// Their term; 0 if it is not known.
        pub term: u64,
        pub look: EntriesLook,
        /// Whether they differ from the leader's entries, or from what recovery expects.
        pub differs: bool,
    }

    #[derive(Copy)]
    pub enum EntriesLook {
        Stored,
        /// In memory only.
        Unstored,
        /// Committed, but never applied, because an injected bug has filled the cache from another
        /// cluster's snapshot.
        Skipped,
        /// They should be on the disk, but are corrupted or gone.
        Missing,
        /// Bytes after the last entry that can't be read. Nothing tells whether they were an entry.
        Unreadable,
    }
}
