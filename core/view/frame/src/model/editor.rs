//! The text of a scenario in an editor. Places are offsets in UTF-16, as in JavaScript.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct CheckedText {
        pub error: Option<MarkedText>,
        /// The parts that have no effect. They don't keep the text from opening.
        pub warnings: Vec<MarkedText>,
        /// The time and the place of each action, in the order in which they happen. Empty if there
        /// is an error.
        pub actions: Vec<(u64, usize)>,
    }

    /// A text with a range of the scenario's source, such as a message and the part that it is
    /// about.
    pub struct MarkedText {
        pub text: String,
        pub from: usize,
        pub to: usize,
    }

    pub struct CompletionView {
        pub name: String,
        pub about: String,
        /// The text to insert and the range that it replaces. All completions of one place have the
        /// same range.
        pub replacement: MarkedText,
    }
}
