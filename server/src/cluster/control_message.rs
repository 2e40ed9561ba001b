//! The messages that servers exchange beside those of the core. They are JSON, so that releases can
//! add to them: a server ignores a message that it can't read, and takes a missing field for empty.

use super::peer::{Frame, Link};
use super::report::Report;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ControlMessage {
    /// The sender's state. It precedes Raft's messages on each connection, and is then sent twice a
    /// second.
    Report(Box<Report>),
    /// An operator's command for the leader, with a number that `Done` repeats.
    #[serde(rename = "order")]
    AdminCommand(u64, AdminCommand),
    Done(u64, Result<(), String>),
    /// The server's loop runs a long command, so it sends no reports.
    LongStep,
    /// The server's loop is too busy to send its heartbeats or answers in time.
    Busy,
    /// Keeps the connection of the heartbeat relay open, and says nothing about the server's loop.
    KeepAlive,
    /// The dialer of this connection also reads messages from it. It comes before the first report.
    ReadsMessages,
}

/// What an operator asks of the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdminCommand {
    Change { add: Vec<u32>, remove: Vec<u32> },
    Transfer(Option<u32>),
}

impl ControlMessage {
    /// Sends the message, which may get lost.
    pub fn send(&self, link: &mut Link) {
        link.send(&self.frame());
    }

    pub fn frame(&self) -> Frame {
        Frame::Note(serde_json::to_string(self).expect("every message can be encoded"))
    }
}
