//! Rules that a reader writes, and what a test says about them.

use super::playground_types;
use serde::Serialize;

playground_types! {
    /// A rule that can be replaced.
    pub struct RuleInfo {
        /// Its key in `[rules]`: `vote`.
        pub name: String,
        /// Raft's own rule as an expression.
        pub raft: String,
        /// The name and the meaning of each value that it sees.
        pub values: Vec<(String, String)>,
        /// The maximum number of tokens (names, numbers and operators) in a reader's expression.
        pub words: u32,
    }

    /// Why a string is not a valid rule.
    pub struct RuleError {
        /// The position of the error, from 1, in characters.
        pub column: u32,
        pub message: String,
    }

    pub struct RuleReport {
        /// The number of runs, up to the first that failed.
        pub runs: u64,
        /// The number of runs in which the rule decided differently from Raft.
        pub runs_that_differ: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub failure: Option<RuleFailureView>,
    }

    /// The shortest run in which the rule fails.
    pub struct RuleFailureView {
        /// No invariant was violated, but the cluster stopped committing.
        pub blocks_progress: bool,
        /// What went wrong, in sentences.
        pub text: String,
        pub toml: String,
        pub step: u64,
        pub time: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub decision: Option<RuleDecisionView>,
    }

    /// A run in which the rule decides otherwise than Raft.
    pub struct RuleDifference {
        pub toml: String,
        pub decision: RuleDecisionView,
    }

    /// Where the rule decided otherwise than Raft.
    pub struct RuleDecisionView {
        pub step: u64,
        pub time: u64,
        pub caption: String,
        /// The name of each value that the rule saw, and the value.
        pub values: Vec<(String, String)>,
    }
}
