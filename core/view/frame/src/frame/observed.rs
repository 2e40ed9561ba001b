//! Draws the servers of a recording that is not replayed. They have a role, a log and a cache, but
//! no timers and no disk.

use super::logs::entries::push;
use super::node_views::{empty_node, members_view, recent_terms};
use crate::model::{
    BarLook, BarView, EntriesLook, EntriesView, LogRow, NodeStatus, NodeView, Tone,
};
use flotilla_raft::Log;
use flotilla_replica::recording::{Missing, ObservedServer};
use flotilla_sim::{Node, World};
use flotilla_types::Index;

/// How many of a log's newest terms are drawn. All older entries become one range.
const MAX_TERMS: usize = 48;

/// Describes a server as it is, or as it was when it stopped.
pub(super) fn node(node: &Node, server: &ObservedServer) -> NodeView {
    let state = server.state();
    let last = state.log.last();
    let stopped = NodeView {
        status: if node.is_unrecorded() {
            NodeStatus::Unrecorded
        } else {
            NodeStatus::Down
        },
        term: state.term.0,
        first: state.log.first().0,
        last: last.index.0,
        last_term: last.term.0,
        recent_terms: recent_terms(state.log),
        durable: last.index.0,
        commit: state.commit.0,
        ..empty_node(state.id.0)
    };
    if node.state().is_none() {
        return stopped;
    }

    NodeView {
        status: NodeStatus::Up,
        role: state.role,
        standing: state.membership.standing(state.id),
        membership: members_view(state.membership),
        leader: state.leader.map(|leader| leader.0),
        applied: state.applied.index.0,
        shutting_down: server.is_shutting_down(),
        keys: state.cache.len() as u64,
        paused: node.input_queue().is_paused(),
        ..stopped
    }
}

pub(super) fn log_row(world: &World, node: &Node) -> LogRow {
    let Some(server) = node.observed() else {
        return LogRow {
            note: "not recorded".into(),
            ..LogRow::default()
        };
    };

    let state = server.state();
    let unknown = server.unknown();
    let base = state.log.base().index;
    let bar = if unknown.first_entries {
        BarView::new(base, "not recorded".into(), BarLook::File)
    } else {
        BarView::snapshot(base)
    };
    let leader = world.leader().and_then(|id| world.node(id).state());
    let stops = unknown.next_to_apply.is_some();
    LogRow {
        bars: Vec::from_iter((base > Index::ZERO).then_some(bar)),
        entries: entries(state.log, leader.map(|leader| leader.log)),
        commit: Some(state.commit.min(state.log.last().index).0),
        applied: stops.then_some(state.applied.index.0),
        note: note(node, server),
        tone: if stops { Tone::Warn } else { Tone::Plain },
        ..LogRow::default()
    }
}

/// Returns a range for each term. One differs if the leader's log ends it with another term.
fn entries(log: &Log, of_leader: Option<&Log>) -> Vec<EntriesView> {
    let terms = log.terms();
    let ends = terms[1..].iter().map(|next| next.index.0 - 1);
    let ranges = terms.iter().zip(ends.chain([log.last().index.0]));

    let mut list = Vec::new();
    for (slot, (begin, last)) in ranges.enumerate() {
        let first = begin.index.max(log.first()).0;
        let is_old = slot + MAX_TERMS < terms.len();
        let term = if is_old { 0 } else { begin.term.0 };
        // The term's entries agree with the leader's up to the end of that term in its log.
        let theirs = |index| of_leader?.term_at(Index(index));
        let is_other = |index: &u64| theirs(*index).is_some_and(|theirs| theirs != begin.term);
        let later_terms = of_leader.iter().flat_map(|log| log.terms());
        let starts = later_terms.map(|start| start.index.0.max(first));
        let split = starts.filter(|index| *index <= last).find(is_other);

        let split = split.unwrap_or(last + 1);
        for (first, last, differs) in [(first, split - 1, false), (split, last, true)] {
            if first <= last {
                let range = EntriesView::new(first, last, term, EntriesLook::Stored);
                push(&mut list, EntriesView { differs, ..range });
            }
        }
    }
    list
}

/// Describes a row: `30 committed, later entries not recorded`.
fn note(node: &Node, server: &ObservedServer) -> String {
    let state = server.state();
    let unknown = server.unknown();
    let last = state.log.last().index;
    let known = match state.commit {
        _ if node.state().is_none() => format!("last seen with {last} entries"),
        commit if commit < last => format!("{commit} committed, ends at {last}"),
        commit => format!("{commit} committed"),
    };
    match unknown.next_to_apply {
        Some(Missing::Script) => format!("{known}, a script not recorded"),
        _ if unknown.last_entries || state.commit > last => {
            format!("{known}, later entries not recorded")
        }
        _ => known,
    }
}
