//! A client's prompt: what it has sent on its first connection, and what it has got.

use super::border;
use serde::Serialize;

border! {
    #[non_exhaustive]
    pub struct TranscriptView {
        /// The highest level that a running server knows of; 0 if none runs.
        pub level: u8,
        /// What stands before the next line: `c1[2](TX)>`.
        pub label: String,
        /// Where its connection ends, while that is open.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub server: Option<u32>,
        pub in_transaction: bool,
        pub is_subscribed: bool,
        /// What its oldest command without a reply waits for.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub waits_for: Option<Awaited>,
        /// Whether a reply or a message may be on its way. Otherwise only a timeout or another action brings one.
        pub expects_more: bool,
        /// The latest step that has changed the lines; 0 if there are none.
        pub changed_at: u64,
        /// The newest ones until the moment shown, oldest first. `None` if the caller has them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub lines: Option<Vec<TranscriptLine>>,
    }

    #[derive(Copy)]
    #[non_exhaustive]
    pub enum Awaited {
        Reply,
        /// A blocking command has found nothing, and waits without a timeout.
        Element,
        ElementOrTimeout,
    }

    /// A command with its reply, a message for a subscriber, or a note about the connection.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct TranscriptLine {
        /// It is there from this step on.
        pub step: u64,
        /// Empty without an input.
        pub label: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub input: Option<String>,
        /// Values in RESP2, with one character for each byte. SUBSCRIBE gets one for each channel.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub output: Option<String>,
        /// In whole sentences.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub note: Option<String>,
        /// Whether a reply can still come.
        pub waits: bool,
        /// The event that brought the output, if that came from the cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub event: Option<u64>,
        /// From the command to its reply.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub took: Option<u64>,
    }
}
