//! How entries and messages are encoded with their nonces.
//!
//! Those without a nonce have the bytes of release 0.10.0, which shares clusters at level 10 with
//! this one. Those with a nonce are one further case of the enum that they are encoded by.
//! `log_reports.rs` has the two messages that have no case of their own there.

mod log_reports;

use crate::{
    AppendRequest, AppendResponse, Entry, Membership, Message, Nonce, Payload, PreVoteRequest,
    PreVoteResponse, ReadIndexRequest, ReadIndexResponse, ReportRequest, ReportResponse,
    SnapshotRequest, SnapshotResponse, Status, TimeoutNow, VoteRequest, VoteResponse,
};
use bytes::Bytes;
use flotilla_types::Position;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::Arc;

#[derive(Serialize, Deserialize)]
struct StoredEntry<P> {
    position: Position,
    payload: P,
}

// Variants are stored by position, and the first three are those of `Payload`. Never reorder them.
#[derive(Serialize, Deserialize)]
enum StoredPayload {
    Noop,
    Command(Bytes),
    Membership(Arc<Membership>),
    WithNonce(Nonce, Payload),
}

impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let position = self.position;
        if self.nonce == Nonce::None {
            let payload = &self.payload;
            return StoredEntry { position, payload }.serialize(to);
        }
        let payload = StoredPayload::WithNonce(self.nonce, self.payload.clone());
        StoredEntry { position, payload }.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Entry {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Entry, D::Error> {
        let StoredEntry { position, payload } = StoredEntry::deserialize(from)?;
        let (nonce, payload) = match payload {
            StoredPayload::Noop => (Nonce::None, Payload::Noop),
            StoredPayload::Command(bytes) => (Nonce::None, Payload::Command(bytes)),
            StoredPayload::Membership(members) => (Nonce::None, Payload::Membership(members)),
            StoredPayload::WithNonce(nonce, payload) => (nonce, payload),
        };
        Ok(Entry {
            position,
            payload,
            nonce,
        })
    }
}

/// Declares `Plain`, which encodes a message without its nonce, and `StoredMessage`, which has the
/// same cases and one more.
macro_rules! stored_messages {
    ($($case:ident($content:ty),)+) => {
        #[derive(Serialize, Deserialize)]
        #[serde(remote = "Message")]
        enum Plain {
            $($case($content),)+
            #[serde(skip)]
            ReportRequest(ReportRequest),
            #[serde(skip)]
            ReportResponse(ReportResponse),
        }

        #[derive(Deserialize)]
        enum StoredMessage {
            $($case($content),)+
            WithNonce(Received),
        }

        impl<'de> Deserialize<'de> for Message {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Message, D::Error> {
                let message = match StoredMessage::deserialize(from)? {
                    $(StoredMessage::$case(content) => Message::$case(content),)+
                    StoredMessage::WithNonce(Received(nonce, plain)) => plain.with_nonce(nonce),
                };
                let report = match &message {
                    Message::StatusResponse(status) => log_reports::from_status(status),
                    _ => None,
                };
                Ok(report.unwrap_or(message))
            }
        }
    };
}

// Variants are stored by position. Never reorder them.
stored_messages! {
    PreVoteRequest(PreVoteRequest),
    PreVoteResponse(PreVoteResponse),
    VoteRequest(VoteRequest),
    VoteResponse(VoteResponse),
    AppendRequest(AppendRequest),
    AppendResponse(AppendResponse),
    SnapshotRequest(SnapshotRequest),
    SnapshotResponse(SnapshotResponse),
    ReadIndexRequest(ReadIndexRequest),
    ReadIndexResponse(ReadIndexResponse),
    TimeoutNow(TimeoutNow),
    StatusRequest(Status),
    StatusResponse(Status),
}

/// The position of `StoredMessage::WithNonce`.
const WITH_NONCE: u32 = 13;

#[derive(Deserialize)]
struct Received(Nonce, #[serde(with = "Plain")] Message);

#[derive(Serialize)]
struct Sent<'a>(Nonce, #[serde(with = "Plain")] &'a Message);

impl Serialize for Message {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if let Some(status) = log_reports::to_status(self) {
            return Plain::serialize(&Message::StatusResponse(status), to);
        }
        match self.nonce() {
            Nonce::None => Plain::serialize(self, to),
            nonce => {
                to.serialize_newtype_variant("Message", WITH_NONCE, "WithNonce", &Sent(nonce, self))
            }
        }
    }
}

impl Message {
    fn nonce(&self) -> Nonce {
        match self {
            Message::AppendRequest(AppendRequest { nonce, .. })
            | Message::AppendResponse(AppendResponse { nonce, .. })
            | Message::SnapshotRequest(SnapshotRequest { nonce, .. })
            | Message::SnapshotResponse(SnapshotResponse { nonce, .. })
            | Message::ReadIndexResponse(ReadIndexResponse { nonce, .. }) => *nonce,
            _ => Nonce::None,
        }
    }

    fn with_nonce(mut self, stored: Nonce) -> Message {
        if let Message::AppendRequest(AppendRequest { nonce, .. })
        | Message::AppendResponse(AppendResponse { nonce, .. })
        | Message::SnapshotRequest(SnapshotRequest { nonce, .. })
        | Message::SnapshotResponse(SnapshotResponse { nonce, .. })
        | Message::ReadIndexResponse(ReadIndexResponse { nonce, .. }) = &mut self
        {
            *nonce = stored;
        }
        self
    }
}
