//! Messages in flight: what is drawn of them, and what they say when they are opened.

mod labels;

pub use labels::{heartbeat_news, label};

use crate::explain::cache::{answer_text, command_text, found_text};
use crate::explain::server::{busy_text, staleness_text};
use crate::explain::{count, ends, entries, entry};
use crate::model::{
    Field, ForwardedMessage, MessageDetail, MessageKind, MessageState, MessageView,
};
use flotilla_cache::Answer;
use flotilla_raft::{AppendOutcome, Message, SnapshotOutcome};
use flotilla_replica::{Consistency, Outcome, RequestBody, Scored};
use flotilla_sim::{Address, InFlight, LossReason, MessageId, Payload, SimEventKind, Step, World};
use flotilla_types::NodeId;
use labels::query_text;
use std::sync::Arc;

pub fn message(world: &World, message: &InFlight, kind: MessageKind) -> MessageView {
    let term = match &message.payload {
        Payload::Peer(envelope) => Some(envelope.message.term().0),
        _ => None,
    };
    MessageView {
        id: message.id.0,
        from: message.from.to_string(),
        to: message.to.to_string(),
        kind,
        label: label(world, message),
        term,
        sent_at: message.sent_at.0,
        arrives_at: message.arrives_at.0,
    }
}

/// Tells whether a message on the network is in flight or blocked. One for a server that is down
/// travels all the way, and so does one in a recording, which doesn't say where it was lost.
pub fn state(world: &World, message: &InFlight) -> MessageState {
    if world.is_replay() {
        return MessageState::InFlight;
    }
    match world.loss_reason(message) {
        Some(LossReason::Cut | LossReason::Network) => MessageState::Blocked,
        _ => MessageState::InFlight,
    }
}

/// Returns the ids of the blocked messages.
pub(crate) fn blocked(world: &World) -> Vec<u64> {
    let messages = world.network().in_flight();
    let blocked = messages.filter(|message| state(world, message) == MessageState::Blocked);
    blocked.map(|message| message.id.0).collect()
}

/// Returns the server that sends or receives a message on a client's behalf.
pub fn forwarder(world: &World, message: &InFlight) -> Option<NodeId> {
    match &message.payload {
        Payload::Request(request) => world.server_of_request(request.client, request.id),
        Payload::Response(response) => world.server_of_request(response.client, response.id),
        Payload::Peer(_) | Payload::Question(_) | Payload::Advice(_) => None,
    }
}

/// Returns the two servers between which a message travels, if a client's server has forwarded it
/// or receives it. The simulator addresses such a message as the client's own.
pub fn forwarded(world: &World, message: &InFlight) -> Option<ForwardedMessage> {
    let server = Address::Node(forwarder(world, message)?);
    let (from, to) = match message.from {
        Address::Client(_) => (server, message.to),
        from => (from, server),
    };
    if from == to {
        return None;
    }
    Some(ForwardedMessage {
        id: message.id.0,
        from: from.to_string(),
        to: to.to_string(),
    })
}

/// Returns the messages that a step has put on the network, including copies.
pub fn sent_in<'w>(world: &'w World, step: &Step) -> impl Iterator<Item = &'w InFlight> {
    step.events.iter().filter_map(|event| match event.kind {
        SimEventKind::Sent { message, .. }
        | SimEventKind::MessageDuplicated { copy: message, .. } => world.network().get(message),
        _ => None,
    })
}

pub fn labeled(world: &World, message: &InFlight) -> (MessageId, Arc<str>) {
    (message.id, label(world, message).into())
}

/// Describes a message that the reader has opened, with a sentence and its fields.
pub fn message_detail(world: &World, sent: &InFlight, kind: MessageKind) -> MessageDetail {
    let view = message(world, sent, kind);
    let (sentence, mut fields) = match &sent.payload {
        Payload::Peer(envelope) => peer_detail(sent, &envelope.message),
        Payload::Request(request) => {
            let what = match &request.body {
                RequestBody::Command(command) => command_text(command),
                RequestBody::Read { query, consistency } => {
                    let how = match consistency {
                        Consistency::Quorum => "",
                        Consistency::Lease => " by lease",
                        Consistency::Stale => ", maybe stale",
                    };
                    format!("{}{how}", query_text(query))
                }
            };
            let sentence = if world.is_own_read(request) {
                format!(
                    "n{} asks {} whether a blocking command has to wait: {what}",
                    request.client.0, sent.to
                )
            } else {
                format!("{} asks {}: {what}", sent.from, sent.to)
            };
            (sentence, vec![field("request", request.id)])
        }
        Payload::Response(response) => {
            let sentence = format!(
                "{} answers {}: {}.",
                sent.from,
                sent.to,
                outcome(&response.outcome)
            );
            (sentence, vec![field("request", response.id)])
        }
        Payload::Question(question) => {
            let sentence = format!(
                "{} asks the model which of {} keys to evict.",
                sent.from,
                question.candidates.len()
            );
            (sentence, vec![field("question", question.id)])
        }
        Payload::Advice(advice) => {
            let sentence = match &advice.scores {
                Ok(scores) => format!(
                    "The model sends {} {}: {}.",
                    sent.to,
                    count(scores.len() as u64, "score", "scores"),
                    score_text(scores)
                ),
                Err(_) => format!("{} can't reach the model.", sent.to),
            };
            (sentence, vec![field("question", advice.id)])
        }
    };

    fields.push(field("sent", sent.sent_at));
    fields.push(field("arrives", sent.arrives_at));
    if let Some(original) = sent.copy_of {
        fields.push(field("copy of", original));
    }
    MessageDetail {
        view,
        sentence,
        fields,
    }
}

fn outcome(outcome: &Outcome) -> String {
    match outcome {
        // This answer names its entry itself.
        Outcome::Applied {
            answer: answer @ Answer::Written { .. },
            ..
        } => answer_text(answer),
        Outcome::Applied { index, answer } => {
            format!("{} (entry {index})", answer_text(answer))
        }
        Outcome::Refused(refusal) => format!("refused, {refusal}"),
        Outcome::Read {
            index,
            found,
            staleness,
        } => {
            let found = format!("{}, as of entry {index}", found_text(found));
            match staleness {
                Some(staleness) => format!("{found}; {}", staleness_text(*staleness)),
                None => found,
            }
        }
        Outcome::Busy(busy) => format!("wait, {}", busy_text(*busy)),
        Outcome::NotLeader {
            leader: Some(leader),
        } => format!("ask {leader}, the leader"),
        Outcome::NotLeader { leader: None } => "it knows no leader".into(),
        Outcome::Unknown => {
            "it no longer leads, so it can't say whether the request succeeded".into()
        }
    }
}

/// Formats the first few scores.
fn score_text(scores: &[Scored]) -> String {
    const MAX_SHOWN: usize = 4;
    let shown = scores.iter().take(MAX_SHOWN);
    let shown = shown.map(|scored| format!("{} {:.2}", scored.entry, scored.score.0));
    let more = if scores.len() > MAX_SHOWN {
        ", …"
    } else {
        ""
    };
    format!("{}{more}", shown.collect::<Vec<_>>().join(", "))
}

fn field(name: &str, value: impl ToString) -> Field {
    Field {
        name: name.into(),
        value: value.to_string(),
    }
}

fn peer_detail(sent: &InFlight, message: &Message) -> (String, Vec<Field>) {
    let from = sent.from;
    let to = sent.to;
    let mut fields = vec![field("term", message.term())];
    let sentence = match message {
        Message::PreVoteRequest(request) => {
            fields.push(field("last entry", request.last));
            let term = request.term.next();
            format!("{from} asks {to} for a pre-vote for term {term}.")
        }
        Message::PreVoteResponse(response) => {
            fields.push(field("granted", response.granted));
            let verb = if response.granted {
                "would"
            } else {
                "would not"
            };
            format!("{from} tells {to} that it {verb} vote for it.")
        }
        Message::StatusRequest(_) => format!(
            "{from}, the leader, asks {to} for its clock, its settings and a digest of its data."
        ),
        Message::StatusResponse(_) => format!(
            "{from} tells {to} its clock, its settings, a digest of its data or its recent reads."
        ),
        Message::ReportRequest(request) => {
            fields.push(field("last entry", request.report.last));
            format!("{from} has started, and asks {to} where its log ends.")
        }
        Message::ReportResponse(response) => {
            let report = &response.report;
            fields.push(field("last entry", report.last));
            fields.push(field("last committed entry", report.committed));
            format!("{from} tells {to} that its log {}.", ends(report.last))
        }
        Message::TimeoutNow(_) => {
            format!("{from}, the leader, tells {to} to start an election now.")
        }
        Message::VoteRequest(request) => {
            fields.push(field("last entry", request.last));
            let log = ends(request.last);
            format!(
                "{from} asks {to} for its vote in term {}. {from}'s log {log}.",
                request.term
            )
        }
        Message::VoteResponse(response) => {
            fields.push(field("granted", response.granted));
            let verb = if response.granted {
                "votes"
            } else {
                "refuses to vote"
            };
            format!("{from} {verb} for {to}.")
        }
        Message::AppendRequest(request) => {
            fields.push(field("previous entry", request.previous));
            fields.push(field("entries", request.entries.len()));
            fields.push(field("commit", request.commit));
            fields.push(field("round", request.round));
            match request.entries.as_slice() {
                [] => format!(
                    "{from} tells {to} that it leads. The message follows entry {} of its log.",
                    request.previous.index
                ),
                [first, ..] => {
                    let first = first.position.index;
                    let last = first.plus(request.entries.len() as u64 - 1);
                    format!("{from} sends {to} {}.", entries(first, last))
                }
            }
        }
        Message::AppendResponse(response) => {
            fields.push(field("round", response.round));
            fields.push(field("own clock", response.clock));
            match &response.outcome {
                AppendOutcome::Accepted { matched } => {
                    fields.push(field("matched", matched));
                    format!(
                        "{from} tells {to} that it has stored everything up to entry {matched}."
                    )
                }
                AppendOutcome::Storing => {
                    format!("{from} tells {to} that it still follows, and waits for its disk.")
                }
                AppendOutcome::Rejected(conflict) => {
                    fields.push(field("previous entry", conflict.previous));
                    fields.push(field("last index", conflict.last));
                    format!(
                        "{from} tells {to} that it lacks {}.",
                        entry(conflict.previous)
                    )
                }
            }
        }
        Message::SnapshotRequest(request) => {
            fields.push(field("covers", request.covers));
            fields.push(field("offset", request.offset));
            fields.push(field("checksum", format!("{:08x}", request.checksum)));
            fields.push(field(
                "bytes",
                format!("{} of {}", request.data.len(), request.total),
            ));
            format!(
                "{from} sends {to} a part of the snapshot that ends at {}.",
                entry(request.covers)
            )
        }
        Message::SnapshotResponse(response) => {
            fields.push(field("covers", response.covers));
            match response.outcome {
                SnapshotOutcome::Received { bytes } => {
                    format!("{from} tells {to} that it has {bytes} bytes of the snapshot.")
                }
                SnapshotOutcome::Installed { matched } => {
                    format!("{from} tells {to} that it has everything up to entry {matched}.")
                }
            }
        }
        Message::ReadIndexRequest(request) => {
            fields.push(field("read", request.read.number));
            format!("{from} asks {to} which entry it must apply before it answers a read.")
        }
        Message::ReadIndexResponse(response) => {
            fields.push(field("read", response.read.number));
            match response.index {
                Some(index) => format!("{from} tells {to} to answer the read after entry {index}."),
                None => format!("{from} tells {to} that it doesn't lead."),
            }
        }
    };
    (sentence, fields)
}
