//! Classifies the messages of the simulated network.

use super::Payload;
use flotilla_raft::Message;
use serde::Serialize;
use strum::IntoStaticStr;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum MessageKind {
    PreVoteRequest,
    PreVoteResponse,
    TimeoutNow,
    VoteRequest,
    VoteResponse,
    Append,
    /// An append request without entries.
    Heartbeat,
    /// The answer to a heartbeat, unless the follower rejects it.
    HeartbeatResponse,
    AppendResponse,
    Snapshot,
    SnapshotResponse,
    ReadIndex,
    ReadIndexResponse,
    Request,
    Response,
    /// The leader asks the model which keys to evict.
    Question,
    /// The model's answer.
    Advice,
    /// The leader asks for a server's clock, settings and digest.
    Status,
    StatusResponse,
    /// A server that has started asks what another one has.
    Report,
    ReportResponse,
}

impl MessageKind {
    /// All kinds, in the order of their declaration.
    pub const ALL: [MessageKind; 21] = [
        MessageKind::PreVoteRequest,
        MessageKind::PreVoteResponse,
        MessageKind::TimeoutNow,
        MessageKind::VoteRequest,
        MessageKind::VoteResponse,
        MessageKind::Append,
        MessageKind::Heartbeat,
        MessageKind::HeartbeatResponse,
        MessageKind::AppendResponse,
        MessageKind::Snapshot,
        MessageKind::SnapshotResponse,
        MessageKind::ReadIndex,
        MessageKind::ReadIndexResponse,
        MessageKind::Request,
        MessageKind::Response,
        MessageKind::Question,
        MessageKind::Advice,
        MessageKind::Status,
        MessageKind::StatusResponse,
        MessageKind::Report,
        MessageKind::ReportResponse,
    ];

    /// Returns the name that scenario files use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Payload {
    /// Classifies the payload. It never returns `HeartbeatResponse`, because telling that from an
    /// `AppendResponse` needs the request.
    #[must_use]
    pub fn kind(&self) -> MessageKind {
        match self {
            Payload::Peer(envelope) => peer_kind(&envelope.message),
            Payload::Request(_) => MessageKind::Request,
            Payload::Response(_) => MessageKind::Response,
            Payload::Question(_) => MessageKind::Question,
            Payload::Advice(_) => MessageKind::Advice,
        }
    }
}

fn peer_kind(message: &Message) -> MessageKind {
    match message {
        Message::PreVoteRequest(_) => MessageKind::PreVoteRequest,
        Message::PreVoteResponse(_) => MessageKind::PreVoteResponse,
        Message::TimeoutNow(_) => MessageKind::TimeoutNow,
        Message::VoteRequest(_) => MessageKind::VoteRequest,
        Message::VoteResponse(_) => MessageKind::VoteResponse,
        Message::AppendRequest(request) if request.entries.is_empty() => MessageKind::Heartbeat,
        Message::AppendRequest(_) => MessageKind::Append,
        Message::AppendResponse(_) => MessageKind::AppendResponse,
        Message::SnapshotRequest(_) => MessageKind::Snapshot,
        Message::SnapshotResponse(_) => MessageKind::SnapshotResponse,
        Message::ReadIndexRequest(_) => MessageKind::ReadIndex,
        Message::ReadIndexResponse(_) => MessageKind::ReadIndexResponse,
        Message::StatusRequest(_) => MessageKind::Status,
        Message::StatusResponse(_) => MessageKind::StatusResponse,
        Message::ReportRequest(_) => MessageKind::Report,
        Message::ReportResponse(_) => MessageKind::ReportResponse,
    }
}
