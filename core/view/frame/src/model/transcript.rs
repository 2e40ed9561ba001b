//! The clients' connections, and their prompts: what each has sent on its first connection, and
//! what it has got.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct ConnectionsView {
        /// Whether any client has sent a Redis command by the moment shown.
        pub has_redis_commands: bool,
        /// The prompts of the clients that have connected or sent a command.
        pub prompts: Vec<PromptState>,
        pub forwarded: Vec<ForwardedMessage>,
    }

    /// A request or an answer that a client's server exchanges with another server. The simulator
    /// addresses it as the client's, so `from` and `to` name the servers between which to draw it.
    pub struct ForwardedMessage {
        pub id: u64,
        pub from: String,
        pub to: String,
    }

    pub struct PromptState {
        pub client: u32,
        /// The prompt's text before the next input: `c1[2](TX)>`.
        pub label: String,
        /// The server that the client is connected to, while the prompt or an application has a
        /// connection.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub server: Option<u32>,
        /// The server with which the prompt's connection has ended, unless the client closed it or
        /// has connected again.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub lost_server: Option<u32>,
        /// The server that the action `connect` has named.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub chosen_server: Option<u32>,
        /// Whether the action `connect` has chosen the leader.
        pub seeks_leader: bool,
        /// Whether the client is looking for its server.
        pub is_dialing: bool,
        pub is_subscribed: bool,
        /// Its oldest command without a reply.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub open: Option<OpenCommand>,
        /// Whether a reply or a message may be on its way. Otherwise only a timeout or another
        /// action brings one.
        pub expects_more: bool,
        /// The latest step that has changed the lines; 0 if there are none.
        pub changed_at: u64,
        /// What the client has sent or got in that step.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub caption: Option<String>,
    }

    pub struct OpenCommand {
        pub input: String,
        pub sent: u64,
        pub waits_for: Awaited,
    }

    #[derive(Copy)]
    pub enum Awaited {
        /// The command is held back until the client has found its server.
        Server,
        Reply,
        /// A blocking command has found nothing, and waits without a timeout.
        Element,
        ElementOrTimeout,
    }

    /// A command with its reply, a message for a subscriber, or a note about the connection.
    #[derive(Default)]
    pub struct TranscriptLine {
        /// The step in which the line appears.
        pub step: u64,
        /// The prompt's text before the input. Empty without an input.
        pub label: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub input: Option<String>,
        /// Values in RESP2, with one character for each byte. SUBSCRIBE gets one for each channel.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub output: Option<String>,
        /// A note about the command or the connection, in whole sentences.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub note: Option<String>,
        /// Whether a reply can still come.
        pub waits: bool,
        /// Whether the connection has closed before the reply.
        pub is_lost: bool,
        /// The event that brought the output, if that came from the cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub event: Option<u64>,
        /// The time from the command to its reply.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub took: Option<u64>,
    }
}
