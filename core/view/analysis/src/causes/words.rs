//! How one step led to another, in words.

use flotilla_cache::Command;
use flotilla_frame::explain::user_text::code;
use flotilla_frame::explain::world::a_message;
use flotilla_frame::explain::{entries, ms};
use flotilla_frame::frame::messages::label;
use flotilla_frame::model::{MessageKind, ReasonKind};
use flotilla_frame::observer::causal_link::{Hindrance, Reason, SentMessage};
use flotilla_raft::{AppendOutcome, Event as RaftEvent, Message};
use flotilla_replica::{Event as ReplicaEvent, RequestBody};
use flotilla_sim::{Cause, InFlight, Payload, SimEvent, SimEventKind, World};
use flotilla_types::{Instant, NodeId};

/// Returns the kind of a causal link, the id of its message if it has one, and the sentence that is
/// shown beside the earlier step. `from` and `to` are the times of the two steps.
pub(crate) fn reason(
    reason: &Reason,
    (from, to): (Instant, Instant),
) -> (ReasonKind, Option<u64>, String) {
    let after = ms(to.since(from).as_micros());
    let (kind, sentence) = match reason {
        Reason::Sent(flight) => (
            ReasonKind::Message,
            format!("{} here, {after} earlier.", sent(flight)),
        ),
        Reason::Delayed(message) => (
            ReasonKind::Message,
            format!("Message {message} was delayed here."),
        ),
        Reason::DeliveredNow(message) => (
            ReasonKind::Message,
            format!("Message {message} was delivered early here."),
        ),
        Reason::Written { node, .. } => (
            ReasonKind::Disk,
            format!("{node} started a disk write here, which took {after}."),
        ),
        Reason::ElectionTimer { node, waited } => (
            ReasonKind::Timer,
            format!(
                "{node} set its election timer to {} here.",
                ms(waited.as_micros())
            ),
        ),
        Reason::HeartbeatTimer { node, every } => (
            ReasonKind::Timer,
            format!(
                "{node} has led since then, and sends a heartbeat every {}.",
                ms(every.as_micros())
            ),
        ),
        Reason::Timer { node } => (
            ReasonKind::Timer,
            format!("{node} set a timer here, which ran out after {after}."),
        ),
        Reason::ClientTimer { client } => (
            ReasonKind::Timer,
            format!("{client} set a timer here, which ran out after {after}."),
        ),
        Reason::Superseded { node } => (
            ReasonKind::Restart,
            format!("{node} learned here that the cluster no longer accepts its data."),
        ),
        Reason::Asked { node } => (
            ReasonKind::Request,
            format!("{node} asked the model here, and the answer took {after}."),
        ),
        Reason::Vote { node, voter } if node == voter => (
            ReasonKind::Quorum,
            format!("{node} counted its own vote here, {after} earlier."),
        ),
        Reason::Vote { node, voter } => (
            ReasonKind::Quorum,
            format!("{node} counted {voter}'s vote here, {after} earlier."),
        ),
        Reason::Stored {
            leader,
            holder,
            upto,
        } if leader == holder => (
            ReasonKind::Quorum,
            format!("{leader} had stored everything up to entry {upto} here."),
        ),
        Reason::Stored {
            leader,
            holder,
            upto,
        } => (
            ReasonKind::Quorum,
            format!(
                "{leader} learned here that {holder} has stored everything up to entry {upto}."
            ),
        ),
        Reason::Proposed { leader, index } => (
            ReasonKind::Request,
            format!("{leader} added entry {index} to its log here."),
        ),
        Reason::Down { node } => (
            ReasonKind::Silence,
            format!("{node} has been down since then."),
        ),
        Reason::Queued { node } => (
            ReasonKind::Waiting,
            format!("It reached {node} here, and waited {after} until {node} handled it."),
        ),
        Reason::Resumed { node } => (
            ReasonKind::Restart,
            format!("{node} resumed here, {after} earlier."),
        ),
        Reason::Paused { node } => (
            ReasonKind::Silence,
            format!("{node} has been paused since then."),
        ),
        Reason::Hindered { node, by } => (
            ReasonKind::Silence,
            format!("{} here, and progress has stopped.", hindrance(*node, *by)),
        ),
        Reason::Cut { from, to } => (
            ReasonKind::Silence,
            format!("The link from {from} to {to} has been cut since then."),
        ),
        Reason::Lost { from, to } => (
            ReasonKind::Silence,
            format!("A message from {from} to {to} was lost here."),
        ),
        Reason::SteppedDown { node } => (
            ReasonKind::Silence,
            format!("{node} has not led since then."),
        ),
        Reason::InFlight(flight) => (
            ReasonKind::Silence,
            format!("{} here, and it had not arrived.", sent(flight)),
        ),
        Reason::Invoked { client, .. } => (
            ReasonKind::Request,
            format!("{client} asked for it here, {after} earlier."),
        ),
    };

    let message = match reason {
        Reason::Sent(flight) | Reason::InFlight(flight) => Some(flight.id.0),
        Reason::Delayed(message) | Reason::DeliveredNow(message) => Some(message.0),
        _ => None,
    };
    (kind, message, sentence)
}

/// Describes the sending of a message: `n2 sent n1 a vote request`.
fn sent(message: &SentMessage) -> String {
    let from = message.from;
    let to = message.to;
    format!("{from} sent {to} {}", a_message(message.kind))
}

/// Describes a step in a few words by the message that it sent: `n3 stored entry 13`. `kind` tells
/// the response to a heartbeat from that to an append.
pub(crate) fn short_message(world: &World, message: &InFlight, kind: MessageKind) -> String {
    let InFlight { from, to, .. } = message;
    let by_kind = || format!("{from} sent {}", a_message(kind));
    let envelope = match &message.payload {
        Payload::Request(request) => {
            let label = label(world, message);
            return match request.body {
                RequestBody::Command(Command::Apply(_)) | RequestBody::Read { .. } => {
                    format!("{from} asked: {}", code(&label))
                }
                RequestBody::Command(_) => format!("{from} asked: {label}"),
            };
        }
        Payload::Response(_) => return format!("{from} answered {to}"),
        Payload::Question(_) | Payload::Advice(_) => return by_kind(),
        Payload::Peer(envelope) => envelope,
    };

    match &envelope.message {
        Message::PreVoteRequest(_) => format!("{from} asked {to} for a pre-vote"),
        Message::PreVoteResponse(vote) if vote.granted => format!("{from} gave {to} a pre-vote"),
        Message::PreVoteResponse(_) => format!("{from} refused {to} a pre-vote"),
        Message::VoteRequest(_) => format!("{from} asked {to} for its vote"),
        Message::VoteResponse(vote) if vote.granted => format!("{from} voted for {to}"),
        Message::VoteResponse(_) => format!("{from} refused {to} its vote"),
        Message::AppendRequest(append) if !append.entries.is_empty() => {
            let previous = append.previous.index;
            let last = previous.plus(append.entries.len() as u64);
            format!("{from} sent {}", entries(previous.next(), last))
        }
        Message::AppendResponse(response) => match response.outcome {
            AppendOutcome::Accepted { .. } if kind == MessageKind::HeartbeatResponse => by_kind(),
            AppendOutcome::Accepted { matched } => format!("{from} stored entry {matched}"),
            AppendOutcome::Storing => format!("{from} told {to} that it is still storing"),
            AppendOutcome::Rejected(_) => format!("{from} rejected a message from {to}"),
        },
        _ => by_kind(),
    }
}

/// Names a step in which a leader commits an entry and sends this answer.
pub(crate) fn committed_and_answered(answer: &SentMessage, index: u64) -> String {
    let leader = answer.from;
    let client = answer.to;
    format!("{leader} committed entry {index} and answered {client}")
}

/// Describes an append to a log: `n3 received entry 13`. Returns `None` for other events.
pub(crate) fn received(event: &SimEvent) -> Option<String> {
    let SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::EntriesAppended {
        leader, last, ..
    })) = &event.kind
    else {
        return None;
    };
    let verb = leader.map_or("added", |_| "received");
    Some(format!("{} {verb} entry {}", event.place, last.index))
}

/// Describes the earlier step of a link in a few words.
pub(crate) fn short(reason: &Reason) -> String {
    match reason {
        Reason::Sent(message) | Reason::InFlight(message) => sent(message),
        Reason::Delayed(message) => format!("message {message} delayed"),
        Reason::DeliveredNow(message) => format!("message {message} delivered early"),
        Reason::Written { node, .. } => format!("{node} started a disk write"),
        Reason::ElectionTimer { node, .. } => format!("{node} set its election timer"),
        Reason::HeartbeatTimer { node, .. } => format!("{node} elected"),
        Reason::Timer { node } => format!("{node} set a timer"),
        Reason::ClientTimer { client } => format!("{client} set a timer"),
        Reason::Superseded { node } => format!("{node} learned that its data is outdated"),
        Reason::Asked { node } => format!("{node} asked the model"),
        Reason::Vote { node, voter } if node == voter => format!("{node} voted for itself"),
        Reason::Vote { node, voter } => format!("{voter} voted for {node}"),
        Reason::Stored { holder, upto, .. } => format!("{holder} stored entry {upto}"),
        Reason::Proposed { leader, index } => format!("{leader} added entry {index}"),
        Reason::Down { node } => format!("{node} went down"),
        Reason::Queued { node } => format!("{node} received it"),
        Reason::Resumed { node } => format!("{node} resumed"),
        Reason::Paused { node } => format!("{node} paused"),
        Reason::Hindered { node, by } => hindrance(*node, *by),
        Reason::Cut { from, to } => format!("link from {from} to {to} cut"),
        Reason::Lost { from, to } => format!("message from {from} to {to} lost"),
        Reason::SteppedDown { node } => format!("{node} stepped down"),
        Reason::Invoked { client, .. } => format!("{client} asked"),
    }
}

/// Describes the trigger of a step that has no earlier cause. `by_hand` tells a reader's action
/// from one of the scenario.
pub(crate) fn origin(cause: &Cause, by_hand: bool) -> String {
    match cause {
        Cause::Action(_) if by_hand => "You did this.".into(),
        Cause::Action(_) => "The scenario does this.".into(),
        Cause::Boot(node) => format!("{node} starts when the run begins."),
        Cause::Arrival(message) => format!("Message {message} arrives."),
        Cause::Deadline(node) => format!("{node}'s timer runs out."),
        Cause::ClientDeadline(client) => format!("{client}'s timer runs out."),
        Cause::Disk(node, _) => format!("{node}'s disk finishes an fsync."),
        Cause::QueuedInput { node, .. } => format!("{node} handles a message that has waited."),
        Cause::Throttle(node) => {
            format!("{node} is throttled, so it pauses and resumes regularly.")
        }
        Cause::LongStep(node) => {
            format!("{node} has been running a long command, while a second thread speaks for it.")
        }
        Cause::Model => "The model has its answer ready.".into(),
        Cause::Recorded(flotilla_sim::Place::Client(client)) => {
            format!("A program sends this to n{}.", client.0)
        }
        Cause::Recorded(_) => "The recording doesn't say what led to this.".into(),
    }
}

fn hindrance(node: NodeId, by: Hindrance) -> String {
    match by {
        Hindrance::HangingDisk => format!("{node}'s disk hung"),
        Hindrance::Throttle => format!("{node} was throttled"),
        Hindrance::StalledConnection => format!("{node}'s connection stalled"),
    }
}
