//! Messages in flight.

use super::playground_types;
use flotilla_sim::MessageKind;
use serde::Serialize;

playground_types! {
    pub struct MessageView {
        /// Unique in the run.
        pub id: u64,
        pub from: String,
        pub to: String,
        pub kind: MessageKind,
        /// What the drawing shows beside the message: `append 13`, `stored 13`.
        pub label: String,
        /// The sender's term; none for clients.
        pub term: Option<u64>,
        pub sent_at: u64,
        pub arrives_at: u64,
    }

    pub struct MessageDetail {
        pub view: MessageView,
        /// The message's meaning, as a sentence.
        pub sentence: String,
        pub fields: Vec<Field>,
    }

    pub struct Field {
        pub name: String,
        pub value: String,
    }
}
