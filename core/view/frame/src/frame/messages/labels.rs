//! The labels of messages in flight: a few words, with the numbers that decide what the receiver
//! does.
//!
//! Where room is short, the playground shows a label only up to its first question mark or comma.

use crate::explain::cache::{found_text, told_answer};
use crate::explain::ends_at;
use flotilla_cache::{Command, Operation, Query};
use flotilla_raft::{AppendOutcome, AppendRequest, Conflict, Message, SnapshotOutcome};
use flotilla_replica::{Outcome, RequestBody};
use flotilla_sim::{Address, AsCommand, InFlight, Payload, World};
use flotilla_types::{Index, Position, Term};

/// What a heartbeat does besides resetting its receiver's timer.
pub enum HeartbeatNews {
    /// It follows this entry, which the receiver lacks.
    Probe(Index),
    /// It raises the receiver's commit index to this.
    Commit(Index),
}

pub fn heartbeat_news(
    world: &World,
    to: Address,
    heartbeat: &AppendRequest,
) -> Option<HeartbeatNews> {
    let Address::Node(to) = to else {
        return None;
    };
    let receiver = world.node(to).replica()?.raft();
    let Position { term, index } = heartbeat.previous;
    if index > receiver.commit() && receiver.log().term_at(index) != Some(term) {
        return Some(HeartbeatNews::Probe(index));
    }
    let committed = heartbeat.commit.min(index);
    (committed > receiver.commit()).then_some(HeartbeatNews::Commit(committed))
}

pub fn label(world: &World, message: &InFlight) -> String {
    match &message.payload {
        Payload::Peer(envelope) => peer_label(world, message.to, &envelope.message),
        Payload::Request(request) if world.is_own_read(request) => "anything to pop?".into(),
        Payload::Request(request) => request_label(&request.body),
        Payload::Response(response) => outcome_label(&response.outcome),
        Payload::Question(_) => "which keys to evict?".into(),
        Payload::Advice(advice) => match &advice.scores {
            Ok(scores) => format!("{} scores", scores.len()),
            Err(_) => "unreachable".into(),
        },
    }
}

fn peer_label(world: &World, to: Address, message: &Message) -> String {
    match message {
        Message::PreVoteRequest(request) => {
            format!("pre-vote? my log {}", ends_at(request.last.index))
        }
        Message::PreVoteResponse(response) => if response.granted {
            "pre-vote"
        } else {
            "no pre-vote"
        }
        .into(),
        Message::TimeoutNow(_) => "your turn".into(),
        Message::VoteRequest(request) => format!("vote? my log {}", ends_at(request.last.index)),
        Message::VoteResponse(response) => {
            let vote = if response.granted { "vote" } else { "no vote" };
            format!("{vote}, term {}", response.term)
        }
        Message::AppendRequest(request) => append_label(world, to, request),
        Message::AppendResponse(response) => match &response.outcome {
            AppendOutcome::Accepted { matched } => format!("stored {matched}"),
            AppendOutcome::Rejected(conflict) => rejection_label(conflict, response.term),
            AppendOutcome::Storing => "storing".into(),
        },
        Message::SnapshotRequest(request) => {
            let sent = request.offset + request.data.len() as u64;
            let last = request.covers.index;
            if request.offset == 0 && sent >= request.total {
                format!("snapshot to {last}")
            } else {
                format!("snapshot to {last}, {}%", sent * 100 / request.total.max(1))
            }
        }
        Message::SnapshotResponse(response) => match response.outcome {
            SnapshotOutcome::Received { bytes } => format!("{bytes} bytes"),
            SnapshotOutcome::Installed { matched } => format!("installed to {matched}"),
        },
        Message::ReadIndexRequest(_) => "read?".into(),
        Message::StatusRequest(_) => "status?".into(),
        Message::StatusResponse(_) => "status".into(),
        Message::ReportRequest(_) => "your log?".into(),
        Message::ReportResponse(response) => format!("log to {}", response.report.last.index),
        Message::ReadIndexResponse(response) => response
            .index
            .map_or("not leader".into(), |index| format!("read at {index}")),
    }
}

/// Labels an append request. A heartbeat has a label only if it has news.
fn append_label(world: &World, to: Address, request: &AppendRequest) -> String {
    let first = request.previous.index.next();
    let last = request.previous.index.plus(request.entries.len() as u64);
    match request.entries.len() {
        0 => match heartbeat_news(world, to, request) {
            Some(HeartbeatNews::Probe(index)) => format!("do you have {index}?"),
            Some(HeartbeatNews::Commit(index)) => format!("{index} is committed"),
            None => String::new(),
        },
        1 => format!("append {last}"),
        2 => format!("append {first} and {last}"),
        _ => format!("append {first} to {last}"),
    }
}

fn rejection_label(conflict: &Conflict, term: Term) -> String {
    let previous = conflict.previous.index;
    match conflict.conflicting {
        Some(held) => format!("no, my {previous} is from term {}", held.term),
        None if conflict.last < previous => format!("no, my log {}", ends_at(conflict.last)),
        // The logs don't conflict, so the append was rejected for its outdated term.
        None => format!("no, I am in term {term}"),
    }
}

pub(super) fn query_text(query: &Query) -> String {
    AsCommand(&Operation::Read(query.clone())).to_string()
}

fn request_label(body: &RequestBody) -> String {
    match body {
        RequestBody::Command(Command::OpenSession) => "open a session".into(),
        RequestBody::Command(Command::Apply(apply)) => AsCommand(&apply.operation).to_string(),
        RequestBody::Command(Command::KeepAlive(_)) => "keep session".into(),
        RequestBody::Command(Command::CloseSession(_)) => "close session".into(),
        RequestBody::Command(Command::Advance | Command::Compare | Command::Ahead(_)) => {
            "time".into()
        }
        RequestBody::Command(Command::Evict(_)) => "evict".into(),
        RequestBody::Command(
            Command::Configure(_)
            | Command::Found(_)
            | Command::Restarted(_)
            | Command::SetParameters(_),
        ) => "settings".into(),
        RequestBody::Read { query, .. } => query_text(query),
    }
}

fn outcome_label(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Applied { answer, .. } => told_answer(answer).0,
        Outcome::Read { found, .. } => found_text(found),
        Outcome::Refused(_) => "refused".into(),
        Outcome::NotLeader {
            leader: Some(leader),
        } => format!("not leader, ask {leader}"),
        Outcome::NotLeader { leader: None } => "not leader".into(),
        Outcome::Busy(_) => "busy".into(),
        Outcome::Unknown => "outcome unknown".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::rejection_label;
    use flotilla_raft::Conflict;
    use flotilla_types::{Index, Position, Term};

    #[test]
    fn a_rejection_has_the_number_that_decided_it() {
        let at = |term, index| Position::new(Term(term), Index(index));
        for (last, conflicting, label) in [
            (0, None, "no, my log is empty"),
            (3, None, "no, my log ends at 3"),
            (7, Some(at(1, 4)), "no, my 5 is from term 1"),
            (5, None, "no, I am in term 3"),
        ] {
            let conflict = Conflict {
                previous: at(2, 5),
                last: Index(last),
                conflicting,
            };
            assert_eq!(rejection_label(&conflict, Term(3)), label);
        }
    }
}
