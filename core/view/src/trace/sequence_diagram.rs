//! Turns a trace of a user's own Raft into the arrows, marks and roles of the sequence diagram, as
//! a single slice.

use super::network::Network;
use super::run::Run;
use flotilla_analysis::diagram::slice::{Arrow, LaneState, LinkChange, Mark, RoleChange, Slice};
use flotilla_frame::events::event_id;
use flotilla_frame::model::{BandRole, MessageKind};
use flotilla_trace::{Field, Role, Server};
use flotilla_types::{Index, Instant, SmallSet};
use std::collections::BTreeMap;

pub(super) fn slice(run: &Run, network: &Network) -> Slice {
    Slice {
        begins: Instant::ZERO,
        ends: Instant(run.end()),
        earliest: Instant::ZERO,
        states: vec![Some(state(run, &Server::default())); run.names().len()],
        cuts: SmallSet::new(),
        arrows: arrows(run, network),
        marks: (0..run.len()).filter_map(|line| mark(run, line)).collect(),
        role_changes: role_changes(run),
        link_changes: link_changes(network),
    }
}

fn state(run: &Run, server: &Server) -> LaneState {
    let role = match server.role {
        _ if server.is_down => BandRole::Down,
        None if !run.trace.fields().has(Field::Role) => BandRole::Unrecorded,
        Some(Role::Follower) | None => BandRole::Follower,
        Some(Role::PreCandidate) => BandRole::PreCandidate,
        Some(Role::Candidate) => BandRole::Candidate,
        Some(Role::Leader) => BandRole::Leader,
    };
    let term = if server.is_down { 0 } else { server.term.0 };
    LaneState { role, term }
}

fn arrows(run: &Run, network: &Network) -> Vec<Arrow> {
    // A trace names kinds of messages as they are serialized, so build the table of names through
    // serde.
    let named = MessageKind::ALL.into_iter().filter_map(|kind| {
        let name = serde_json::to_value(kind).ok()?.as_str()?.to_owned();
        Some((name, kind))
    });
    let kinds = BTreeMap::from_iter(named);

    let arrows = network.flights.iter().zip(0..).map(|(flight, id)| {
        let message = &run.trace.messages()[flight.message];
        let kind = run.trace.content(message).kind;
        Arrow {
            id,
            from: message.from as u16,
            to: message.to as u16,
            kind: kind.and_then(|name| kinds.get(name).copied()),
            fate: flight.fate,
            sent_at: Instant(flight.sent_at),
            ended_at: Instant(flight.ends_at),
            sent_step: message.sent as u64 + 1,
            ended_step: flight.received.map_or(0, |line| line as u64 + 1),
            count: 1,
            label: run.trace.label(message).into(),
        }
    });
    arrows.collect()
}

/// Returns a line's mark, or `None` if it only sends or receives, which the arrows show.
fn mark(run: &Run, line: usize) -> Option<Mark> {
    let kind = run.kind(line);
    if matches!(kind, "sent" | "delivered") {
        return None;
    }

    let server = run.server(line);
    let commits = match (kind, server) {
        ("committed" | "commit-learned", Some(node)) => run.trace.after(node, line).commit,
        _ => Index::ZERO,
    };
    Some(Mark {
        id: event_id(line as u64 + 1, 0),
        time: Instant(run.time(line)),
        lane: server.map(|node| node as u16),
        kind,
        weight: run.weight(line),
        count: 1,
        commits,
    })
}

fn role_changes(run: &Run) -> Vec<RoleChange> {
    let mut changes = Vec::new();
    for line in 0..run.len() {
        for node in run.servers(line) {
            let next = state(run, run.trace.after(*node, line));
            if next != state(run, run.trace.before(*node, line)) {
                changes.push(RoleChange {
                    lane: *node as u16,
                    time: Instant(run.time(line)),
                    state: next,
                });
            }
        }
    }
    changes
}

/// Lists when links are cut and healed. The changes of each link are sorted by time.
fn link_changes(network: &Network) -> Vec<LinkChange> {
    let mut changes = Vec::new();
    for ((from, to), spans) in &network.cuts {
        let ends = spans
            .iter()
            .flat_map(|span| [(span.start, true), (span.end, false)]);
        changes.extend(ends.map(|(time, cut)| LinkChange {
            link: (*from as u16, *to as u16),
            time: Instant(time),
            cut,
        }));
    }
    changes
}
