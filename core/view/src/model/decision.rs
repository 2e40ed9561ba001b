//! Which lines of the source decided an event.

use super::border;
use serde::Serialize;

border! {
    #[non_exhaustive]
    pub struct DecisionView {
        /// A function in `core/raft/src/rules.rs`, or `recovery` for `core/storage/src/cases.rs`.
        pub rule: String,
        /// The name that the deciding lines have in their code. Empty if no lines decided.
        pub reason: String,
        /// The deciding numbers, in a few words.
        pub numbers: String,
        /// The known bug that skips these lines.
        pub bug: Option<String>,
        /// Whether that bug has skipped them here.
        pub is_ignored: bool,
        /// What else had a part, such as a reader's rule or a former behavior.
        pub remark: Option<String>,
    }

    #[non_exhaustive]
    pub struct QuotedLine {
        /// Its number in the file, from 1.
        pub number: u64,
        pub text: String,
        pub is_marked: bool,
    }
}
