//! The playground's data about a table of Raft logs that a person typed: whether Raft can produce
//! them, who can win an election, and which entries are safe.

use super::playground_types;
use serde::Serialize;

playground_types! {
    /// What Raft's rules say about a table of logs at rest.
    #[derive(Default)]
    pub struct LogAnswers {
        /// Why the text is no table, with the line. All other fields are then empty.
        pub error: Option<String>,
        /// The table in the form that a scenario stores.
        pub text: String,
        /// What was assumed in reading the text, which its author may not expect.
        pub warnings: Vec<String>,
        /// The present term.
        pub term: u64,
        /// Whether Raft can produce the logs, unless that is undecided.
        pub possible: Option<bool>,
        /// Says `possible` in words.
        pub verdict: LogClaim,
        /// A table with more servers that Raft can produce, if it can't produce this one.
        pub larger: Option<LargerTable>,
        /// One history that ends with these logs, with a line for each term that has a leader.
        pub how: Vec<String>,
        pub rows: Vec<LogAnswerRow>,
        /// The highest safe index, or 0.
        pub safe_through: u64,
        /// Which entries are safe, then which can be lost, then which are undecided.
        pub entries: Vec<LogClaim>,
        /// An entry that a run from these logs can be made to lose, if there is one.
        pub loss: Option<LogLoss>,
    }

    /// A statement with its reason. With a space between them, they are whole sentences.
    #[derive(Default)]
    pub struct LogClaim {
        /// `Entry 1 is safe.`
        pub claim: String,
        /// `Every future leader has it.`
        pub reason: String,
    }

    /// A table with additional servers, whose logs are empty.
    pub struct LargerTable {
        /// `Add a third server`
        pub label: String,
        pub text: String,
    }

    /// One server of the table.
    pub struct LogAnswerRow {
        pub id: u32,
        /// The name as it was typed.
        pub name: String,
        pub terms: Vec<u64>,
        pub is_down: bool,
        /// Whether the server is up, and would win an election if it timed out first.
        pub can_win: bool,
        /// `can win, with n3 and n4`
        pub election: String,
    }

    /// An entry, and a server that can win without it.
    pub struct LogLoss {
        pub index: u64,
        pub term: u64,
        pub winner: u32,
    }
}
