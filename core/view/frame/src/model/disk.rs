//! The playground's data about a server's simulated disk: its files, the data that is not synced
//! yet, and what the last crash lost.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct DiskView {
        /// Whether the machine is on. A killed server can still lose unsynced data by a crash.
        pub powered: bool,
        pub used: u64,
        /// The capacity in bytes. None means unlimited.
        pub capacity: Option<u64>,
        /// A sync takes this many times its configured latency.
        pub slowness: u32,
        /// How many syncs fail before one works again.
        pub failing_syncs: u64,
        pub files: Vec<FileView>,
        /// Says when the server finds out that a file is damaged. None if no file is, apart from
        /// those that recovery has quarantined.
        pub damage: Option<String>,
        /// None while the server is down.
        pub manifest: Option<ManifestView>,
        pub unsynced_bytes: u64,
        /// The oldest appends that are not synced yet. A crash can be told which of them survive.
        pub unsynced_appends: Vec<UnsyncedAppendView>,
        /// How many more unsynced appends there are.
        pub unsynced_appends_hidden: u64,
        /// Files created, renamed or removed since the last sync of the directory, oldest first.
        pub unsynced_names: Vec<NameChangeView>,
        pub last_crash: Option<CrashView>,
    }

    /// The term, vote, commit index and snapshot that the log's files last recorded.
    pub struct ManifestView {
        pub term: u64,
        pub vote: Option<u32>,
        pub commit: u64,
        /// The snapshot that the log starts after.
        pub snapshot: Option<String>,
    }

    pub struct FileView {
        pub name: String,
        pub kind: FileKind,
        pub bytes: u64,
        /// Bytes that would survive a crash for certain.
        pub synced: u64,
        /// Whether its name would survive a crash.
        pub named: bool,
        /// Its bytes from the start, grouped by state.
        pub stretches: Vec<StretchView>,
        /// The lowest and highest index in a segment.
        pub entries: Option<[u64; 2]>,
        /// Whether the running server needs it.
        pub in_use: bool,
        /// Whether a fault has corrupted it. The server finds out when it reads the file, at its
        /// next start.
        pub damaged: bool,
        /// What it holds: `entries 1 to 40`.
        pub content: String,
    }

    pub struct StretchView {
        pub state: StretchState,
        pub bytes: u64,
    }

    /// What a crash would do to these bytes.
    #[derive(Copy)]
    pub enum StretchState {
        Synced,
        /// They survive or not, by chance.
        Unsynced,
        /// They are lost: a sync of them failed, and later syncs skip them.
        GivenUp,
    }

    #[derive(Copy)]
    pub enum FileKind {
        Segment,
        Snapshot,
        /// A file that is not completely written yet.
        Temporary,
        /// Quarantined by recovery.
        Quarantine,
        Other,
    }

    pub struct UnsyncedAppendView {
        /// Its position among the unsynced appends. The oldest is 1.
        pub number: u64,
        pub file: String,
        pub bytes: u64,
    }

    pub struct NameChangeView {
        /// Its position among the unsynced changes of names. The oldest is 1.
        pub number: u64,
        /// The change in words: `a renamed to b`.
        pub change: String,
        /// Whether it survived the crash; none before one.
        pub kept: Option<bool>,
    }

    pub struct CrashView {
        pub time: u64,
        /// Bytes lost in files that still have a name.
        pub lost_bytes: u64,
        /// Files whose name is lost.
        pub lost_files: u64,
        /// Unsynced bytes that survived.
        pub kept_bytes: u64,
        /// Files that had unsynced bytes and still have a name.
        pub files: Vec<FileSurvivalView>,
        pub names: Vec<NameChangeView>,
    }

    pub struct FileSurvivalView {
        pub file: String,
        pub kept: u64,
        pub lost: u64,
        /// Bytes that now read as zeros, because later bytes survived.
        pub zeros: u64,
    }

    pub struct SavedDiskView {
        pub name: String,
        /// The server whose disk was copied.
        pub of: u32,
        pub saved_at: u64,
        pub files: u64,
        pub bytes: u64,
    }
}
