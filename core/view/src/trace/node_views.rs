//! Builds the playground's views of the servers and their logs for a trace of a user's own Raft.
//! `step` is the number of the trace's lines that have happened.

use super::run::Run;
use flotilla_frame::frame::logs::entries::{push, range_text};
use flotilla_frame::frame::node_views::empty_node;
use flotilla_frame::frame::stage::partition;
use flotilla_frame::model::{
    BarView, CutView, EntriesLook, EntriesView, EntryView, LinkValues, LogRow, LogsView,
    MembershipView, NodeStatus, NodeView, PositionView, ProgressView, ServerLog, StageEntry,
    StageNetwork, StageServer, StageView, Tone, TraceNodeDetail,
};
use flotilla_raft::Standing;
use flotilla_replica::monitoring::RoleKind;
use flotilla_trace::{Entry, Field, Log, Role, Server, shorten};
use flotilla_types::{Index, Instant};
use std::collections::BTreeMap;

/// How many of a log's newest entries are shown individually. The rest are only counted.
const MAX_ENTRIES: usize = 200;
/// How many of each log's newest entries show their commands.
const ENTRIES_WITH_COMMANDS: usize = 24;
const MAX_COMMAND_CHARS: usize = 80;

pub(super) fn node(run: &Run, node: usize, step: usize) -> NodeView {
    let server = run.trace.before(node, step);
    let base = server.log.base;
    let last = server.log.last();
    let others = server.matched.iter().filter(|(other, _)| *other != node);

    NodeView {
        status: if server.is_down {
            NodeStatus::Down
        } else {
            NodeStatus::Up
        },
        role: match server.role {
            Some(Role::Follower) | None => RoleKind::Follower,
            Some(Role::PreCandidate) => RoleKind::PreCandidate,
            Some(Role::Candidate) => RoleKind::Candidate,
            Some(Role::Leader) => RoleKind::Leader,
        },
        standing: Standing::Voter,
        membership: MembershipView {
            committed: true,
            voters: (1..=run.names().len() as u32).collect(),
            ..MembershipView::default()
        },
        term: server.term.0,
        voted_for: server.vote.map(|vote| vote as u32 + 1),
        first: base.index.0 + 1,
        last: last.index.0,
        last_term: last.term.0,
        durable: last.index.0,
        commit: server.commit.0,
        applied: server.applied.0,
        snapshot: (base.index > Index::ZERO).then_some(PositionView {
            index: base.index.0,
            term: base.term.0,
        }),
        progress: others.map(|(other, at)| progress(*other, *at)).collect(),
        ..empty_node(node as u32 + 1)
    }
}

fn progress(node: usize, matched: Index) -> ProgressView {
    ProgressView {
        node: node as u32 + 1,
        state: "replicate".into(),
        answered: true,
        matched: matched.0,
        next: matched.0 + 1,
        inflight: 0,
        departing: false,
        snapshot: None,
    }
}

/// Returns the last `count` entries with their indexes, oldest first.
fn newest(log: &Log, count: usize) -> impl Iterator<Item = (u64, &Entry)> {
    let hidden = log.entries.len().saturating_sub(count);
    (log.base.index.0 + hidden as u64 + 1..).zip(&log.entries[hidden..])
}

fn command(entry: &Entry) -> String {
    let command = entry.command.as_ref();
    command.map_or_else(
        || "empty".into(),
        |command| shorten(command, MAX_COMMAND_CHARS),
    )
}

pub(super) fn detail(run: &Run, node: usize, step: usize) -> TraceNodeDetail {
    let server = run.trace.before(node, step);
    let log = newest(&server.log, MAX_ENTRIES).map(|(index, entry)| EntryView {
        index,
        term: entry.term.0,
        text: command(entry),
        durable: true,
        committed: index <= server.commit.0,
        applied: index <= server.applied.0,
    });
    TraceNodeDetail {
        id: node as u32 + 1,
        log: log.collect(),
        log_hidden: server.log.entries.len().saturating_sub(MAX_ENTRIES) as u64,
    }
}

fn servers(run: &Run, step: usize) -> impl Iterator<Item = &Server> {
    (0..run.names().len()).map(move |node| run.trace.before(node, step))
}

pub(super) fn stage(run: &Run, step: usize, cuts: &[CutView], blocked: Vec<u64>) -> StageView {
    // In a faulty Raft, logs can have different commands at one index and term. Such an entry
    // becomes `None`, and is drawn without a command.
    let mut commands: BTreeMap<(u64, u64), Option<String>> = BTreeMap::new();
    for (index, entry) in
        servers(run, step).flat_map(|server| newest(&server.log, ENTRIES_WITH_COMMANDS))
    {
        let key = (index, entry.term.0);
        let text = command(entry);
        let first = commands.entry(key).or_insert_with(|| Some(text.clone()));
        if first.as_ref() != Some(&text) {
            *first = None;
        }
    }
    let entries = commands.into_iter().filter_map(|((index, term), text)| {
        Some(StageEntry {
            number: None,
            index,
            term,
            text: text?,
            key: None,
            is_followed: false,
            is_housekeeping: false,
        })
    });

    let voters = (0..run.names().len()).map(|index| partition::Server {
        view: node(run, index, step),
        is_stalled: false,
        may_campaign: true,
    });
    StageView {
        keys: Vec::new(),
        caches: Vec::new(),
        down: Vec::new(),
        entries: entries.collect(),
        clients: Vec::new(),
        subjects: Vec::new(),
        inherited: None,
        shadows: Vec::new(),
        snapshots: Vec::new(),
        servers: (1..=run.names().len() as u32).map(stage_server).collect(),
        are_timers_held: false,
        is_as_in_paper: false,
        is_as_on_real_server: false,
        table: None,
        network: StageNetwork {
            sites: Vec::new(),
            links: Vec::new(),
            usual: LinkValues::default(),
            blocked,
            // Only cuts break a trace's links. The time matters only for leader stickiness, which a
            // trace doesn't report.
            sides: partition::sides(voters, cuts, |_, _| false, Instant::ZERO),
        },
    }
}

fn stage_server(id: u32) -> StageServer {
    StageServer {
        id,
        disk_hangs: false,
        was_disk_damaged: false,
        hanging_parts: Vec::new(),
        message_limit: None,
        is_throttled: false,
        catch_up: None,
        is_timeout_ordered: false,
        is_new_enough: None,
    }
}

pub(super) fn logs(run: &Run, step: usize) -> LogsView {
    let leaders = servers(run, step).filter(|server| server.leads());
    let leader = leaders.max_by_key(|server| server.term);
    let server = |node: usize| ServerLog {
        id: node as u32 + 1,
        rows: vec![row(run, node, step, leader)],
        recovery: None,
    };
    LogsView {
        cluster: String::new(),
        servers: (0..run.names().len()).map(server).collect(),
        key_recoveries: Vec::new(),
    }
}

fn row(run: &Run, node: usize, step: usize, leader: Option<&Server>) -> LogRow {
    let server = run.trace.before(node, step);
    let fields = run.trace.fields();
    let base = server.log.base.index;
    let last = server.log.last().index.0;

    let mut row = LogRow {
        bars: Vec::from_iter((base > Index::ZERO).then(|| BarView::snapshot(base))),
        entries: entries(&server.log, leader.map(|leader| &leader.log)),
        commit: fields
            .has(Field::Commit)
            .then_some(server.commit.0.min(last)),
        note: note(run, server),
        ..LogRow::default()
    };

    // If the latest step shortened the log, draw the removed entries as missing.
    let former = run.trace.before(node, step.saturating_sub(1)).log.last();
    if former.index.0 > last {
        let removed = EntriesView::new(last + 1, former.index.0, 0, EntriesLook::Missing);
        row.note = format!("{} removed", range_text(removed.first, removed.last));
        row.entries.push(removed);
        row.tone = Tone::Warn;
    }
    row
}

fn entries(log: &Log, of_leader: Option<&Log>) -> Vec<EntriesView> {
    let hidden = log.entries.len().saturating_sub(MAX_ENTRIES) as u64;
    let base = log.base.index.0;
    let mut list = Vec::new();
    if hidden > 0 {
        list.push(EntriesView::new(
            base + 1,
            base + hidden,
            0,
            EntriesLook::Stored,
        ));
    }

    for (index, entry) in newest(log, MAX_ENTRIES) {
        let theirs = of_leader.and_then(|log| log.get(Index(index)));
        let view = EntriesView {
            differs: theirs.is_some_and(|theirs| theirs != entry),
            ..EntriesView::new(index, index, entry.term.0, EntriesLook::Stored)
        };
        push(&mut list, view);
    }
    list
}

/// Describes a log, such as `3 committed, ends at 5`, as far as the steps report it.
fn note(run: &Run, server: &Server) -> String {
    let has = |field| run.trace.fields().has(field);
    let commit = server.commit;
    let last = server.log.last().index;
    match (has(Field::Log), has(Field::Commit)) {
        (false, _) if has(Field::Apply) => format!("{} applied, log not reported", server.applied),
        (false, _) => "log not reported".into(),
        _ if last == Index::ZERO && commit == last => "no entries".into(),
        (true, false) => format!("ends at {last}"),
        (true, true) if commit == last => format!("{commit} committed"),
        (true, true) => format!("{commit} committed, ends at {last}"),
    }
}
