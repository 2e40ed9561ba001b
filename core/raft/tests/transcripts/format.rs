//! Formats everything that a consensus script can see as lines of its transcript.

use super::cluster::{Cluster, Line, Sent};
use flotilla_raft::{
    AppendOutcome, CampaignType, Entry, Message, Payload, Progress, ProgressState, Raft,
    ReadOutcome, ReadVia, Role, SnapshotOutcome,
};
use flotilla_types::{NodeId, compact_text};

pub fn line(line: &Line) -> String {
    match line {
        Line::Event(node, event) => {
            let text = compact_text::text(event);
            let kind = text.split('(').next().unwrap_or_default();
            let line = format!("{node} {kind} {}", compact_text::fields(event));
            line.trim_end().into()
        }
        Line::Applied(node, index, text) => format!("{node} applies {text} at index {index}"),
        Line::Stored(node, covers) => format!("{node} has stored the snapshot of {covers}"),
        Line::Stopped(node, conflict) => format!(
            "{node} stops: {} has {}, but {} is committed",
            conflict.leader, conflict.sent, conflict.held
        ),
        Line::Read(node, read, ReadOutcome::At(index)) => {
            format!("{node} may answer read {} at index {index}", read.0)
        }
        Line::Read(node, read, ReadOutcome::Failed) => {
            format!("{node} cannot answer read {}", read.0)
        }
    }
}

/// Returns the text of a command, or only its size if it is large.
pub fn command(bytes: &[u8]) -> String {
    match bytes.len() >> 10 {
        0 => String::from_utf8_lossy(bytes).into_owned(),
        kib => format!("{kib}KiB"),
    }
}

fn entry(entry: &Entry) -> String {
    let what = match &entry.payload {
        Payload::Noop => "noop".to_string(),
        Payload::Command(bytes) => command(bytes),
        Payload::Membership(membership) => {
            let numbers = |nodes: &[NodeId]| {
                let all: Vec<String> = nodes.iter().map(|node| node.0.to_string()).collect();
                all.join(",")
            };
            let joint = if membership.is_joint() {
                format!("&{}", numbers(&membership.outgoing))
            } else {
                String::new()
            };
            let learners = match &membership.learners[..] {
                [] => String::new(),
                learners => format!("+{}", numbers(learners)),
            };
            let returned = membership.incarnations.iter().map(|member| {
                let node = member.address.node.0;
                let incarnation = member.address.incarnation;
                let hold = if member.has_vote { "" } else { " on hold" };
                format!(" {node}#{incarnation}{hold}")
            });
            let returned: String = returned.collect();
            let voters = numbers(&membership.voters);
            format!("members({voters}{joint}{learners}{returned})")
        }
    };
    format!("{}:{what}", entry.position)
}

pub fn message(message: &Message) -> String {
    let term = message.term();
    let body = match message {
        Message::StatusRequest(_) | Message::StatusResponse(_) => "status".into(),
        Message::ReportRequest(_) | Message::ReportResponse(_) => "report".into(),
        Message::PreVoteRequest(request) => format!("pre-vote? last {}", request.last),
        Message::PreVoteResponse(response) => format!("pre-vote {}", yes(response.granted)),
        Message::VoteRequest(request) => {
            let mandate = match request.campaign {
                CampaignType::Election => "",
                CampaignType::Transfer => ", sent by the leader",
            };
            format!("vote? last {}{mandate}", request.last)
        }
        Message::VoteResponse(response) => format!("vote {}", yes(response.granted)),
        Message::AppendRequest(request) => {
            let entries: Vec<String> = request.entries.iter().map(entry).collect();
            let entries = entries.join(" ");
            format!(
                "append after {} [{entries}] commit {}",
                request.previous, request.commit
            )
        }
        Message::AppendResponse(response) => match &response.outcome {
            AppendOutcome::Accepted { matched } => format!("appended to {matched}"),
            AppendOutcome::Storing => "storing".into(),
            // The follower has the entry, so it rejects the request because of its term.
            AppendOutcome::Rejected(conflict)
                if conflict.conflicting.is_none() && conflict.previous.index <= conflict.last =>
            {
                format!("rejects the entries after {}", conflict.previous)
            }
            AppendOutcome::Rejected(conflict) => {
                let held = conflict.conflicting.map_or(String::new(), |held| {
                    format!(", has term {} from {}", held.term, held.index)
                });
                format!(
                    "lacks {}, ends at {}{held}",
                    conflict.previous, conflict.last
                )
            }
        },
        Message::SnapshotRequest(request) => {
            let end = request.offset + request.data.len() as u64;
            format!(
                "snapshot of {} bytes {}..{end} of {}",
                request.covers, request.offset, request.total
            )
        }
        Message::SnapshotResponse(response) => match response.outcome {
            SnapshotOutcome::Received { bytes } => format!("snapshot: {bytes} bytes received"),
            SnapshotOutcome::Installed { matched } => {
                format!("snapshot: has everything up to {matched}")
            }
        },
        Message::ReadIndexRequest(request) => {
            let via = match request.via {
                ReadVia::Quorum => "",
                ReadVia::Lease => " by lease",
            };
            format!("read index?{via}")
        }
        Message::ReadIndexResponse(response) => match response.index {
            Some(index) => format!("read index {index}"),
            None => "no read index".into(),
        },
        Message::TimeoutNow(_) => "start an election now".into(),
    };
    format!("{body} (term {term})")
}

fn yes(granted: bool) -> &'static str {
    if granted { "yes" } else { "no" }
}

pub fn status(server: &Raft) -> String {
    let role = match server.role() {
        Role::Follower(_) => "follower",
        Role::PreCandidate(_) => "pre-candidate",
        Role::Candidate(_) => "candidate",
        Role::Leader(_) => "leader",
    };
    let vote = server.vote().map_or("none".into(), |vote| vote.to_string());
    let log = server.log();
    format!(
        "{} {role} term {} vote {vote} log {}..{} commit {}",
        server.id(),
        server.term(),
        log.first(),
        log.last(),
        server.commit()
    )
}

pub fn log(server: &Raft) -> String {
    let log = server.log();
    let entries: Vec<String> = log
        .range(log.base().index, log.last().index)
        .map(entry)
        .collect();
    let base = match log.base().index.0 {
        0 => String::new(),
        _ => format!("({}) ", log.base()),
    };
    format!("{} {base}{}", server.id(), entries.join(" "))
}

pub fn progress(progress: &Progress) -> String {
    let state = match &progress.state {
        ProgressState::Probe { waiting: true } => "probe, one in flight".into(),
        ProgressState::Probe { waiting: false } => "probe".to_string(),
        ProgressState::Replicate { inflight } => {
            format!(
                "replicate, {} in flight with {} bytes",
                inflight.len(),
                inflight.bytes()
            )
        }
        ProgressState::Snapshot(transfer) => format!(
            "snapshot, {} of {} bytes acknowledged, {} in flight",
            transfer.acknowledged,
            transfer.total,
            transfer.in_flight()
        ),
    };

    let leaving = if progress.removed_at.is_some() {
        ", leaving"
    } else {
        ""
    };
    let node = progress.node;
    let matched = progress.matched;
    let next = progress.next;
    format!("{node} match {matched} next {next}: {state}{leaving}")
}

pub fn pending(cluster: &Cluster) -> String {
    let line = |(from, to, sent): &Sent| format!("{from} to {to}: {}", message(sent));
    let lines: Vec<String> = cluster.messages.iter().map(line).collect();
    lines.join("\n")
}
