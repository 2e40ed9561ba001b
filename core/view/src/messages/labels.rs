//! The labels of messages in flight: a few words, with the numbers that decide what the receiver
//! does.
//!
//! Where room is short, the playground shows a label only up to its first question mark or comma.

use crate::explain::cache::{found_text, told_answer};
use crate::explain::ends_at;
use flotilla_cache::{Command, Operation, Query};
use flotilla_raft::{AppendOutcome, AppendRequest, Conflict, Message, Raft, SnapshotOutcome};
use flotilla_replica::{Outcome, Replica, RequestBody};
use flotilla_sim::internal::AsCommand;
use flotilla_sim::{Address, InFlight, Payload, World};
use flotilla_types::Term;

pub(super) fn label(world: &World, message: &InFlight) -> String {
    match &message.payload {
        Payload::Peer(envelope) => {
            let receiver = match message.to {
                Address::Node(id) => world.node(id).replica().map(Replica::raft),
                _ => None,
            };
            peer_label(&envelope.message, receiver)
        }
        Payload::Request(request) if world.is_own_read(request) => "anything to pop?".into(),
        Payload::Request(request) => request_label(&request.body),
        Payload::Response(response) => outcome_label(&response.outcome),
        Payload::Question(question) => format!("{} keys?", question.candidates.len()),
        Payload::Advice(advice) => match &advice.scores {
            Ok(scores) => format!("{} scores", scores.len()),
            Err(_) => "unreachable".into(),
        },
    }
}

fn peer_label(message: &Message, receiver: Option<&Raft>) -> String {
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
        Message::AppendRequest(request) => append_label(request, receiver),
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
        Message::ReadIndexResponse(response) => response
            .index
            .map_or("not leader".into(), |index| format!("read at {index}")),
    }
}

/// Labels an append request. A heartbeat has a label only if it does more than reset its receiver's
/// timer.
fn append_label(request: &AppendRequest, receiver: Option<&Raft>) -> String {
    let previous = request.previous;
    let first = previous.index.next();
    let last = previous.index.plus(request.entries.len() as u64);
    let committed = request.commit.min(last);
    match (request.entries.len(), receiver) {
        (1, _) => format!("append {last}"),
        (2, _) => format!("append {first} and {last}"),
        (3.., _) => format!("append {first} to {last}"),
        (0, Some(to)) if last > to.commit() && to.log().term_at(last) != Some(previous.term) => {
            format!("do you have {last}?")
        }
        (0, Some(to)) if committed > to.commit() => format!("{committed} is committed"),
        (0, _) => String::new(),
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
        RequestBody::Command(Command::Advance | Command::Ahead(_)) => "time".into(),
        RequestBody::Command(Command::Evict(_)) => "evict".into(),
        RequestBody::Command(Command::Configure(_) | Command::Found(_) | Command::Restarted(_)) => {
            "settings".into()
        }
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
