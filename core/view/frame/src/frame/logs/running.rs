//! Turns a running server's log, incoming snapshot and cache into rows for the playground's drawing
//! of logs.

use super::entries::{push, range_text};
use crate::cluster::short_name;
use crate::frame::node_views::stored_last;
use crate::model::{BarView, EntriesLook, EntriesView, LogRow, LogRowKind, Tone};
use flotilla_raft::{IncomingSnapshot, Log, Raft};
use flotilla_replica::Replica;
use flotilla_sim::{Client, Node, World};
use flotilla_types::Index;

/// How many ranges of entries are drawn with their terms. All older entries become one range.
const MAX_TERMS: usize = 48;
/// The applied index is marked once it is this many entries behind the commit index.
const FAR_BEHIND: u64 = 20;

pub(super) fn rows(world: &World, node: &Node, replica: &Replica) -> Vec<LogRow> {
    let raft = replica.raft();
    let commit = raft.commit();
    let applied = replica.applied().index;
    let foreign = foreign_cache(world, node, replica);
    let skipped = foreign
        .as_ref()
        .map_or(Index::ZERO, |_| commit.min(applied));
    let reference = reference(world).unwrap_or(raft);
    let snapshot = raft.snapshot().map(|snapshot| snapshot.covers.index);
    let mut own_row = LogRow {
        bars: snapshot.map(BarView::snapshot).into_iter().collect(),
        entries: entries(raft, reference.log(), skipped),
        commit: Some(commit.0),
        ..LogRow::default()
    };
    own_row.note = note(&own_row, raft, reference);

    if skipped > Index::ZERO {
        own_row.note = format!("{} stored, none applied", stored_last(raft));
        own_row.tone = Tone::Bad;
    }
    if foreign.is_none() && (applied > commit || commit.since(applied) >= FAR_BEHIND) {
        own_row.applied = Some(applied.0);
        if applied > commit {
            own_row.tone = Tone::Bad;
        }
    }

    let incoming = raft.incoming();
    let mut rows = match incoming.filter(|incoming| incoming.covers.index > commit) {
        Some(incoming) => transfer(raft, incoming, own_row, reference),
        None => vec![own_row],
    };
    rows.extend(foreign);
    rows
}

/// Returns the server that the others are compared with: the leader, or else the one with the most
/// complete log.
fn reference(world: &World) -> Option<&Raft> {
    let running = world.nodes().iter().filter_map(Node::replica);
    let leader = world.leader();
    let rank = |raft: &&Raft| (Some(raft.id()) == leader, raft.term(), raft.log().last());
    running.map(Replica::raft).max_by_key(rank)
}

/// Returns a row for the cache while it still holds another cluster's snapshot, which an injected
/// bug has trusted.
fn foreign_cache(world: &World, node: &Node, replica: &Replica) -> Option<LogRow> {
    let start = node.last_start()?;
    let (covers, cluster) = start.trusted?;
    let owner = format!("cluster {}", short_name(cluster));
    if cluster == start.identity.cluster || replica.applied() != covers {
        return None;
    }

    Some(LogRow {
        kind: LogRowKind::Cache,
        bars: vec![BarView::foreign(covers.index, "snapshot", owner)],
        applied: Some(covers.index.0),
        note: failed_read(world, node).unwrap_or_else(|| "another cluster's data".into()),
        tone: Tone::Bad,
        ..LogRow::default()
    })
}

/// Returns a string such as `GET new-2-2 from n3: nil`, if that is the last answer of a client.
fn failed_read(world: &World, node: &Node) -> Option<String> {
    let mut answers = world.clients().iter().filter_map(Client::last_answer);
    let failed = answers.find(|last| {
        let target = last.operation.read().and_then(|(server, _)| server);
        target == Some(node.id()) && matches!(last.values().as_deref(), Some([None]))
    })?;
    Some(format!("{}: nil", failed.operation))
}

/// Splits the log into ranges that are drawn alike. It goes back from the newest entry, each time
/// to the nearest index at which something changes. The entries up to `skipped` are drawn as never
/// applied.
fn entries(raft: &Raft, reference: &Log, skipped: Index) -> Vec<EntriesView> {
    let log = raft.log();
    let stored = stored_last(raft);
    let mut newest_first = Vec::new();
    let mut last = log.last().index;
    while let Some(begin) = log.first_of_term_at(last) {
        if newest_first.len() == MAX_TERMS {
            newest_first.push(EntriesView::new(
                log.first().0,
                last.0,
                0,
                EntriesLook::Stored,
            ));
            break;
        }
        let theirs = reference.first_of_term_at(last);
        let ends = [stored, skipped, reference.last().index].into_iter();
        let after_ends = ends.filter(|end| *end < last).map(Index::next);
        let first = after_ends
            .chain(theirs.map(|theirs| theirs.index))
            .fold(begin.index, Index::max);
        let look = match last {
            _ if last <= skipped => EntriesLook::Skipped,
            _ if last <= stored => EntriesLook::Stored,
            _ => EntriesLook::Unstored,
        };
        newest_first.push(EntriesView {
            differs: theirs.is_some_and(|theirs| theirs.term != begin.term),
            ..EntriesView::new(first.0, last.0, begin.term.0, look)
        });
        last = first.prev().unwrap_or_default();
    }

    let mut list = Vec::new();
    for entries in newest_first.into_iter().rev() {
        push(&mut list, entries);
    }
    list
}

/// Describes a row: `10 committed, 11 stored, 12 to 14 not stored yet`
fn note(row: &LogRow, raft: &Raft, reference: &Raft) -> String {
    let commit = raft.commit().0;
    let last = raft.log().last().index.0;
    let stored = stored_last(raft);
    let reference_last = reference.log().last().index;
    if raft.is_vote_on_hold() && stored < reference_last {
        return format!("{stored} of {reference_last} stored");
    }
    if last == 0 {
        return "no entries".into();
    }

    let uncommitted = super::entries::within(&row.entries, commit + 1, last);
    let differing = || uncommitted.iter().filter(|entries| entries.differs);
    let conflict_text = match differing().next() {
        Some(first) if differing().all(|entries| entries.term == first.term) => {
            format!("from term {}", first.term)
        }
        _ => "from other terms".into(),
    };
    // Unstored entries are sought in the whole row, not only in `uncommitted`, because a follower
    // may learn of a commit before it has stored the entry.
    let agreeing = |list: &[EntriesView], look| {
        let ranges = list
            .iter()
            .filter(|entries| !entries.differs && entries.look == look);
        ranges.copied().collect()
    };
    let part = |ranges: Vec<EntriesView>, state: &str| {
        let range = range_text(ranges.first()?.first, ranges.last()?.last);
        Some(format!("{range} {state}"))
    };

    let parts = [
        Some(format!("{commit} committed")),
        part(differing().copied().collect(), &conflict_text),
        part(agreeing(&uncommitted, EntriesLook::Stored), "stored"),
        part(
            agreeing(&row.entries, EntriesLook::Unstored),
            "not stored yet",
        ),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Returns a row for an incoming snapshot, and below it the log that it will replace.
fn transfer(raft: &Raft, incoming: &IncomingSnapshot, log: LogRow, sender: &Raft) -> Vec<LogRow> {
    let arrived = incoming.data.len();
    let total = incoming.total;
    let percent = arrived * 100 / total.max(1);
    let bar = BarView {
        percent: Some(percent),
        ..BarView::snapshot(incoming.covers.index)
    };
    let snapshot = LogRow {
        bars: vec![bar],
        note: if incoming.is_complete() {
            "the snapshot has arrived, not stored yet".into()
        } else {
            format!("{percent}% of the snapshot has arrived")
        },
        ..LogRow::default()
    };

    let last = raft.log().last().index;
    let mut log = LogRow {
        kind: LogRowKind::Log,
        ..log
    };
    if last.next() < sender.log().first() {
        log.note = format!("{} no longer has entry {}", sender.id(), last.next());
    }
    let log = (last > Index::ZERO).then_some(log);
    [snapshot].into_iter().chain(log).collect()
}
