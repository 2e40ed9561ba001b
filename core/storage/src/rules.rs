//! The rules by which a server that starts reconciles a snapshot with its
//! log: whose file it is, whether the log names it, and how the two fit.
//!
//! Each rule is a pure function. Recovery asks it, and does what it says.
//! "I" is the server that starts, and § is a section of the Raft paper.
//!
//! The page quotes these functions, so this file has short lines. In a
//! function, each comment begins a paragraph, and the page marks the
//! paragraph that names the answer.

use crate::record::{Identity, SnapshotMark};
use crate::snapshot::is_finished;
use flotilla_types::{Index, Position, Term};

#[derive(PartialEq, Eq)]
pub enum Owner {
    OtherCluster,
    OtherServer,
    Me,
}

/// Whose snapshot or log file this is, by the IDs in its header.
pub fn file_owner(file: Identity, me: Identity) -> Owner {
    // Every cluster counts its entries from 1. So the file's indexes
    // say nothing about my log, however high they are. I set it aside.
    if file.cluster != me.cluster {
        return Owner::OtherCluster;
    }
    // It holds what another server has promised, so I must not use it.
    if file.node != me.node {
        return Owner::OtherServer;
    }
    // I wrote it, in this incarnation or in an earlier one.
    Owner::Me
}

pub enum Naming {
    Named,
    Unfinished,
    Unnamed,
}

/// Whether a snapshot file counts, given those that my log names.
pub fn snapshot_named(file: &str, named: &[SnapshotMark]) -> Naming {
    // My log names a snapshot only once all of it is stored. I keep it.
    if named.iter().any(|mark| mark.file == file) {
        return Naming::Named;
    }
    // I crashed while I wrote it. I set it aside.
    if !is_finished(file) {
        return Naming::Unfinished;
    }
    // I crashed before my log named it, or my log no longer needs it.
    // I set it aside.
    Naming::Unnamed
}

/// What a snapshot is compared with.
pub struct LogSpan {
    /// The log has the entries after this index.
    pub base: Index,
    pub last: Position,
    /// The log's term at the snapshot's last index, if that is known.
    pub term_there: Option<Term>,
}

#[derive(PartialEq, Eq)]
pub enum Fit {
    Gap,
    TermBehind,
    Ahead,
    Conflict,
    Continues,
}

/// How the last entry of a snapshot fits my log.
pub fn snapshot_fit(snapshot: Position, log: &LogSpan) -> Fit {
    // Entries are missing between the two, so I have lost data.
    if snapshot.index < log.base {
        return Fit::Gap;
    }
    // A later entry can't have an earlier term. I keep only the
    // snapshot, whose entries are committed, and may have lost data.
    if snapshot.index > log.last.index && snapshot.term < log.last.term {
        return Fit::TermBehind;
    }
    // It covers my whole log and more, so my log restarts after it (§7).
    if snapshot.index > log.last.index {
        return Fit::Ahead;
    }
    // They disagree about one entry. Again I keep only the snapshot.
    if log.term_there.is_some_and(|term| term != snapshot.term) {
        return Fit::Conflict;
    }
    // I load the snapshot, and keep the entries that follow it (§7).
    Fit::Continues
}
