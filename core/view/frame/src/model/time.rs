//! The playground's data for searches along the timeline, and for branches: versions of a run that
//! differ in their actions.

use super::{EventView, NodeStatus, ViolationView, playground_types};
use flotilla_replica::monitoring::RoleKind;
use serde::Serialize;

playground_types! {
    pub struct SearchResult {
        pub found: bool,
        /// What was found, or why the search ended.
        pub sentence: String,
    }

    pub struct BranchView {
        pub id: u32,
        pub name: String,
        /// Whether it is the current branch.
        pub shown: bool,
        /// When it left its parent branch; none for the original run.
        pub branched_at: Option<u64>,
        /// The name that its parent branch had then.
        pub from: Option<String>,
        /// The moment that was shown when the reader last switched away from this branch.
        pub left: u64,
        pub left_step: u64,
        /// The latest moment simulated on it.
        pub head: u64,
        pub head_step: u64,
        /// The digest of all events until `head`, in hexadecimal.
        pub fingerprint: String,
    }

    pub struct BranchComparison {
        /// The moment of the comparison.
        pub at: u64,
        /// When the branches diverge; none if both have the same actions.
        pub branched_at: Option<u64>,
        /// Whether all events until `at` are the same.
        pub same: bool,
        pub servers: Vec<ServerDifference>,
        /// The current branch.
        pub ours: SideView,
        pub theirs: SideView,
    }

    /// What one branch has and the other does not.
    pub struct SideView {
        pub name: String,
        /// The actions that only this branch has, including those after the moment of the
        /// comparison.
        pub actions: Vec<OwnAction>,
        /// The first events that happened only here.
        pub events: Vec<EventView>,
        /// Invariants that failed here after the branch point.
        pub violations: Vec<ViolationView>,
    }

    /// An action that the other branch does not have.
    pub struct OwnAction {
        pub time: u64,
        pub sentence: String,
    }

    pub struct ServerDifference {
        pub id: u32,
        pub ours: ServerState,
        pub theirs: ServerState,
    }

    pub struct ServerState {
        pub status: NodeStatus,
        pub role: RoleKind,
        pub term: u64,
        pub commit: u64,
        pub last: u64,
        pub applied: u64,
    }
}
