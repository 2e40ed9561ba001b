//! Scenarios, their settings, and runs saved as tests.

use super::{MarkerKind, Phrase, playground_types};
use flotilla_sim::{Action, Expectation};
use flotilla_types::Setting;
use serde::{Deserialize, Serialize};

playground_types! {
    /// A scenario of the menu.
    pub struct ScenarioInfo {
        /// The name of its file: `follower-recovery`.
        pub id: String,
        pub group: String,
        pub name: String,
        /// What it shows.
        pub about: String,
    }

    /// The open scenario.
    pub struct ScenarioView {
        pub name: String,
        pub about: String,
        /// The seed. It is below 2^53, so that a JavaScript number can hold it.
        pub seed: u64,
        pub nodes: u32,
        /// The actions of the scenario and those done by hand, sorted by time.
        pub actions: Vec<ActionView>,
        /// The injected bugs that are on.
        pub mutants: Vec<String>,
        /// What changed when the file was read, in sentences; empty if nothing did.
        pub notice: String,
        /// Whether another release made it. `Session::origin_notice` then says what has changed.
        pub is_of_other_release: bool,
    }

    /// The open scenario, without the actions that the last `ScenarioChange` has left in place.
    pub struct ScenarioChange {
        pub scenario: ScenarioView,
        /// How many actions stay at the start of the former list. Those of `scenario` follow them.
        pub kept_before: usize,
        /// How many actions stay at its end.
        pub kept_after: usize,
    }

    /// The recording of a real cluster.
    pub struct RecordingView {
        /// What the calendar showed at time 0, in microseconds since 1970.
        pub began: u64,
        pub release: String,
        /// Whether the recording is still growing.
        pub is_live: bool,
        /// Whether it only shows what the servers did, because this release can't replay it.
        pub is_observed: bool,
        /// When a simulation takes over, on this branch.
        pub simulated_from: Option<u64>,
    }

    /// An action at its time: a mark on the timeline that can be moved and removed.
    pub struct ActionView {
        /// An id that stays the same when the action is moved. Actions added later have higher ids.
        pub id: u32,
        pub time: u64,
        /// `n3 crashed`.
        pub label: String,
        /// What it does, if it is possible at that time.
        pub sentence: String,
        /// The sentence as phrases, if it quotes users' data.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub marked: Vec<Vec<Phrase>>,
        /// Whether it was done by hand since the run was opened.
        pub by_hand: bool,
        /// The action itself, if it was done by hand. Lessons compare it with their moves.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub action: Option<Action>,
        /// The words of its Redis command, if it was done by hand and sends exactly one.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub words: Vec<String>,
        /// Whether it was done by hand and only reads, so that every lesson allows it.
        pub is_read: bool,
        /// The server or client that it is done to, as in events; else `world`.
        pub place: String,
        /// The kind of the mark that its event has on the timeline.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub marker: Option<MarkerKind>,
    }

    pub struct SavedTest {
        /// The name of its file, without `.toml`.
        pub name: String,
        /// A scenario that expects what is true at its end.
        pub toml: String,
        pub end: u64,
        pub steps: u64,
        /// Invariants that fail although no injected bug is on: the test fails until the bug is
        /// fixed.
        pub fails: Vec<String>,
        pub expectations: Vec<Expectation>,
    }

    /// A table of a scenario file: `raft`.
    pub struct SettingsTable {
        pub name: String,
        pub about: String,
        pub settings: Vec<SettingView>,
    }

    pub struct SettingView {
        /// `raft.heartbeat_interval`.
        pub path: String,
        #[serde(flatten)]
        pub setting: Setting,
    }

    pub struct SettingRefusal {
        /// The setting that is out of range, which is not always the changed one.
        pub path: String,
        /// The given value and the accepted ones.
        pub sentence: String,
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(deny_unknown_fields)]
pub struct SettingChange {
    /// `raft.heartbeat_interval`.
    pub path: String,
    /// `80ms`.
    pub value: String,
}
