//! The search for failures: injected bugs, kinds of faults, progress and results.

use super::{ViolationView, playground_types};
use serde::{Deserialize, Serialize};

playground_types! {
    /// An injected bug that can be switched on.
    pub struct InjectedBugInfo {
        /// Its name in scenario files.
        pub name: String,
        /// The topic that it belongs to: `Elections`.
        pub subject: String,
        pub description: String,
        /// Where it was found, or which text warns of it.
        pub source: String,
    }

    /// Which faults the search injects.
    pub struct ModeInfo {
        pub name: String,
        pub description: String,
        /// Whether Raft must survive these faults.
        pub survivable: bool,
    }

    /// What the search has done since its last report.
    pub struct SearchReport {
        /// Finished runs.
        pub runs: u64,
        pub steps: u64,
        /// Simulated time, in microseconds.
        pub simulated: u64,
        /// How many finished runs had each situation, in the order of `coverage()`.
        pub coverage: Vec<u64>,
        /// How often the linearizability check gave up.
        pub undecided: u64,
        /// The fault mode of the current run.
        pub mode: String,
        pub seed: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub found: Option<FailureView>,
    }

    /// A failed run. The playground sends it back to have it shrunk.
    #[derive(Deserialize)]
    pub struct FailureView {
        pub mode: String,
        pub seed: u64,
        /// The violated invariant; `Progress` or `Rest` if the cluster did not recover after the
        /// faults ended.
        pub check: String,
        pub description: String,
        /// The step in which the check failed.
        pub step: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub time: Option<u64>,
        /// The run as a scenario file.
        pub toml: String,
        pub size: SizeView,
    }

    /// The size of a scenario.
    #[derive(Copy, Deserialize)]
    pub struct SizeView {
        pub actions: u64,
        pub nodes: u32,
        /// When it ends.
        pub end: u64,
    }

    /// The progress of shrinking a failed scenario: the attempts so far, and the smallest size that
    /// still fails.
    pub struct ShrinkView {
        pub runs: u64,
        pub size: SizeView,
    }

    /// The result of shrinking: `found` is the smallest scenario that still fails.
    pub struct ShrunkView {
        pub runs: u64,
        /// Whether all remaining actions are needed.
        pub minimal: bool,
        pub before: SizeView,
        pub found: FailureView,
    }

    /// The run that shows an injected bug.
    pub struct HarmView {
        /// The run up to the harm that clients see, or else up to its first violated invariant. A
        /// prepared run has no mode.
        pub found: FailureView,
        /// How a random run was shrunk.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub shrunk: Option<ShrunkView>,
        /// How the harm came about, or what the violated invariant protects. It may be empty.
        pub note: String,
    }

    /// How far a scenario has run.
    pub struct ScenarioRunReport {
        pub time: u64,
        pub end: u64,
        /// Whether it has ended, or an invariant is violated.
        pub over: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub broken: Option<ViolationView>,
    }
}
