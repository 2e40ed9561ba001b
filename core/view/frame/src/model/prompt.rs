//! The Redis commands that a client was told to send, and their replies.

use super::playground_types;
use flotilla_sim::Operation;
use serde::Serialize;

playground_types! {
    pub struct PromptView {
        /// The newest commands and replies until the moment shown, oldest first.
        pub exchanges: Vec<ExchangeView>,
    }

    pub struct ExchangeView {
        /// The step of the action.
        pub step: u64,
        pub operation: Operation,
        /// The reply in RESP2, with one character for each byte. Empty while the client waits.
        pub reply: String,
        /// The event by which the client got the reply; 0 while it waits.
        pub event: u64,
        /// The time from the first attempt to the reply.
        pub took: u64,
        /// The conditions returned by WATCH, which assert that the watched keys are unchanged. The
        /// next transaction must begin with them.
        pub conditions: Vec<Operation>,
    }

    /// A row of the table of Redis commands.
    pub struct RedisCommandInfo {
        pub name: &'static str,
        pub syntax: &'static str,
        pub summary: &'static str,
        /// Where it runs.
        #[cfg_attr(feature = "typescript", tsify(type = "'cache' | 'script' | 'connection'"))]
        pub runs: &'static str,
        /// Whether it is a blocking command. It blocks only on a connection: a scenario's action
        /// `redis` tries it once and returns that reply.
        pub blocks: bool,
        /// Whether it only reads, so that a request can choose its server and its read path.
        pub reads: bool,
    }
}
