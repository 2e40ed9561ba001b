//! The page's data for a sequel: the steps that explain what followed from a reader's action.

use super::{KeyName, StoryStepView, border};
use serde::Serialize;

border! {
    #[non_exhaustive]
    pub struct SequelView {
        /// Names the actions: `You crashed n1`.
        pub title: String,
        /// The steps in order. The last one says how it ended.
        pub steps: Vec<StoryStepView>,
        /// The key of the first request, for the caches to show.
        pub key: Option<String>,
        /// Whether too few servers are left for a majority. If the others never return, an operator
        /// must rescue the cluster from a survivor's data.
        pub needs_rescue: bool,
        /// Whether a request of these actions is still followed at the last step.
        pub has_open_request: bool,
        /// Whether looking ahead has stopped at its bound, while something was still open.
        pub can_continue: bool,
    }

    /// What a generated step names, for the drawing to show.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct StepSubject {
        pub servers: Vec<u32>,
        pub clients: Vec<u32>,
        pub messages: Vec<u64>,
        /// The indexes of log entries.
        pub entries: Vec<u64>,
        pub keys: Vec<KeyName>,
        pub recovery: Option<RecoveryStage>,
    }

    /// A stage of a server's latest recovery, as an index into
    /// [`RecoveryView::phases`](super::RecoveryView::phases).
    #[non_exhaustive]
    pub struct RecoveryStage {
        pub server: u32,
        pub stage: usize,
    }
}
