//! What an operator reads when data is at stake. Each text says what is known, what is not, and the
//! safe step first. None asks to delete anything: a server can't know whether a directory is the
//! last copy.

use crate::cluster::report::Report;
use crate::format::{shell_word, size, span};
use crate::system::clock::calendar;
use flotilla_raft::Log;
use flotilla_replica::StopError;

use flotilla_types::{CalendarTime, Index, NodeId, Term};
use std::path::Path;

/// Part of a reply to clients, so it never changes. The command line prints [`NO_QUORUM`] instead.
pub const NO_MAJORITY: &str = "It is not known whether other servers are down, cut off or lost: `flotilla status` \
    shows which are missing. Start them or repair the network first, and keep every folder. `flotilla rescue` can \
    lose writes, and is only for a majority of disks that is lost for good";

pub const NO_QUORUM: &str = "Run `flotilla status` to see which servers are unreachable. Start \
    them or repair the network first, and keep every data directory. Use `flotilla rescue` only \
    if a majority has lost its data for good, because it can lose writes";

pub const EMPTY_DIRECTORY: &str = "If this server is new, wait for it to catch up. If it should have data, stop it, and check \
     `dir` and the disk's mount. Never use `init` to replace a lost disk. Only for a cluster that \
     has never run, pass --bootstrap or run `flotilla init` for each server";

pub fn too_many_votes_on_hold(log: &Log) -> String {
    match log.last().index {
        Index::ZERO => {
            "This server's log is empty. Keep every data directory, and check each with \
             `flotilla inspect`. If one has entries, follow the advice in that server's log. Only \
             if this cluster has never run, start all servers with --bootstrap and a new `dir`"
                .into()
        }
        // A restore leaves a snapshot of term 1, and no entry behind it.
        _ if log.is_empty() && log.base().term == Term(1) => {
            "Keep this data directory: it has only a snapshot, as after a restore. If this \
             cluster has never had a leader, stop all servers, run `flotilla restore` with the \
             same file and a new `dir` for each of the others, and start all. Otherwise this may \
             be the last copy: if the other disks can't be brought back, run `flotilla rescue` on \
             the most complete data directory"
                .into()
        }
        last => format!(
            "Keep this data directory, and copy it: it has the entries up to {last}, and may be \
             the last copy. It is not known whether later ones were acknowledged. If the other \
             disks can't be brought back, stop all servers, and run `flotilla rescue` on the most \
             complete data directory"
        ),
    }
}

pub fn lost_directory(dir: &Path) -> String {
    format!(
        "its data directory {} was deleted, moved or replaced, so further writes would be lost \
         at the next start. If the directory was moved, move it back. Then start the server: with \
         an empty one, it catches up from the others",
        dir.display()
    )
}

/// Explains why a server of a cluster that began with `own` servers gives way to `other`.
pub fn more_founders(dir: &Path, own: u32, other: NodeId, theirs: u32) -> String {
    let dir = dir.display().to_string();
    format!(
        "{other} has the same cluster id, but began with {theirs} entries in `servers`, and this \
         server with {own}. They were restored or bootstrapped with different lists, so they would \
         be two clusters.\n\
         This server keeps its data, and has served no client since its start.\n\
         Stop all servers. If no client has written yet, restore each into a new `dir`, with the \
         same `servers` for all.\n\
         Otherwise run `flotilla inspect {} <OTHER_DIRECTORIES>`, with a copy of each other \
         server's data directory",
        shell_word(&dir)
    )
}

fn founding(report: &Report) -> String {
    let or_unknown = |text: Option<String>| text.unwrap_or("unknown".into());
    let age = |since: u64| span(calendar().since(CalendarTime(since.saturating_mul(1_000_000))));
    format!(
        "n{} has bootstrap id {} (age: {}, entries: {}, keys: {}, size: {})",
        report.node,
        or_unknown(report.founding.clone()),
        or_unknown(report.founded_at.map(age)),
        report.last,
        report.keys,
        or_unknown(report.data_bytes.map(size)),
    )
}

/// Explains why the server has stopped, and what to do. `reported` gives the latest report of a
/// server.
pub fn stopped<'r>(
    error: &StopError,
    dir: &Path,
    own: &Report,
    reported: impl Fn(NodeId) -> Option<&'r Report>,
) -> String {
    let dir = dir.display();
    // Which side can go on depends on the other disks: the servers that exit may be the majority.
    let choice = format!(
        "Stop the other servers first, and keep their supervisor from restarting any.\n\
         Then run `flotilla inspect {} <OTHER_DIRECTORIES>`, with a copy of each other server's \
         data directory.\n\
         It compares the histories, and prints the steps to keep each one",
        shell_word(&dir.to_string())
    );

    match error {
        StopError::Disk(_) => format!(
            "disk error: {error}.\nKeep all files in {dir}: the cluster may need them. Free up \
             disk space or repair the disk, and restart the server"
        ),
        StopError::UnknownCommand { .. } => format!("{error}. The data in {dir} is intact"),
        StopError::OtherFounding { leader } => {
            let theirs = reported(*leader).map_or(
                format!("{leader} has not reported its bootstrap id"),
                founding,
            );
            format!(
                "the leader {leader} has the same cluster id but was bootstrapped separately.\n\
                 Here, {}.\n\
                 There, {theirs}.\n\
                 Likely causes: a directory of an earlier cluster, `--bootstrap` or `init` after \
                 a disk loss on either side, or servers restored from different backups, or with \
                 different `servers` or cache settings.\n\
                 This server keeps its data, and can't tell which side is right.\n\
                 Copy the data directories of all servers before anything else.\n\
                 {choice}",
                founding(own)
            )
        }
        StopError::Conflict(_)
        | StopError::SnapshotConflict { .. }
        | StopError::OtherEntries { .. }
        | StopError::NoMajorityAgrees { .. } => format!("{error}.\n{choice}"),
    }
}
