//! Which lines of the source decided an event, and what the server compared.

use super::{Tone, playground_types};
use serde::Serialize;

playground_types! {
    pub struct DecisionView {
        /// A function in the `rules.rs` of `raft` or `storage`, or `recovery` for
        /// `core/storage/src/cases.rs`.
        pub rule: String,
        /// The identifier by which the playground finds the deciding lines in the rule's source,
        /// such as `OtherCluster`. It is empty if none of its lines decided.
        pub reason: String,
        /// The deciding numbers, in a few words.
        pub numbers: String,
        /// The injected bug that skips these lines.
        pub bug: Option<String>,
        /// Whether that bug has skipped them here.
        pub is_ignored: bool,
        /// A sentence about anything else that affected the decision, such as a custom rule.
        pub remark: Option<String>,
    }

    pub struct Evidence {
        /// The server that has decided.
        pub server: u32,
        /// `Whose log is newer?`
        pub question: String,
        pub rows: Vec<EvidenceRow>,
        /// `Mine is. So n3 gets no vote.`
        pub verdict: String,
        /// The verdict's color, which is plain if the server accepts the request or the file.
        pub tone: Tone,
        /// The log entries that decided, if any did.
        pub compared: Option<ComparedEntries>,
    }

    /// The entries behind a decision, for the view Logs to outline.
    pub struct ComparedEntries {
        pub entries: Vec<ComparedEntry>,
        /// What the server found: `term 4 is not term 5`.
        pub finding: String,
        /// What it did: `rejected`.
        pub outcome: String,
    }

    pub struct ComparedEntry {
        pub server: u32,
        pub index: u64,
        /// `None` if the server has no entry at that index.
        pub term: Option<u64>,
    }

    pub struct EvidenceRow {
        pub name: String,
        /// All rows have the same indexes, in rising order. These may have a gap.
        pub cells: Vec<EvidenceCell>,
        pub note: String,
    }

    pub struct EvidenceCell {
        pub index: u64,
        pub term: u64,
        pub look: EvidenceLook,
    }

    #[derive(Copy)]
    pub enum EvidenceLook {
        Compared,
        /// It comes before the entry that was compared.
        Earlier,
        Removed,
        /// The leader knows of no copy there.
        Awaited,
        /// The log has no such entry.
        Absent,
        /// The log has dropped it, and a snapshot stands in its place.
        InSnapshot,
    }

    pub struct QuotedLine {
        /// Its number in the file, from 1.
        pub number: u64,
        pub text: String,
        pub is_marked: bool,
    }
}
