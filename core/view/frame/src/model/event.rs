//! Events, marks on the timeline and violated invariants.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct EventView {
        /// The step's number times 1000, plus the event's index in the step.
        pub id: u64,
        pub step: u64,
        pub time: u64,
        /// `n1`, `c1`, or `world` for the network and for manual faults.
        pub place: String,
        /// The event's type, for icons and filters: `became-leader`.
        pub kind: String,
        pub weight: Weight,
        pub caption: String,
        /// Why it happened, with the numbers; none if the caption says it all.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub reason: Option<String>,
        /// The rule of Raft that decided it.
        pub rule: Option<Rule>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub facts: Option<Facts>,
    }

    /// How much an event matters; what matters most comes first.
    #[derive(Copy, PartialOrd, Ord)]
    pub enum Weight {
        /// Elections, crashes, recoveries, snapshots.
        Story,
        /// Votes, commits, answers.
        Detail,
        /// Messages, disk writes, applied entries.
        Trace,
    }

    /// A rule of the protocol and its source.
    pub struct Rule {
        /// `Election restriction`.
        pub name: String,
        /// `Raft paper, section 5.4.1`.
        pub source: String,
    }

    pub struct Marker {
        pub time: u64,
        pub kind: MarkerKind,
        pub label: String,
        /// The server where it happened, if it happened on one.
        pub node: Option<u32>,
        /// The term that an elected leader leads.
        pub term: Option<u64>,
    }

    pub enum MarkerKind {
        Election,
        /// A server crashed, paused or stopped by an error.
        Crash,
        Restart,
        Network,
        Snapshot,
        /// A client was told to send something.
        Request,
        Violation,
        Alert,
        /// Data was corrupted, lost or replaced.
        Disk,
    }

    /// A violated invariant.
    pub struct ViolationView {
        /// The first step after which the check fails.
        pub step: u64,
        pub time: u64,
        pub check: String,
        /// The servers that it concerns, if that is known.
        pub nodes: Vec<u32>,
        /// What was found, with the numbers.
        pub sentence: String,
    }
}

/// The details of an event by which the playground's lessons check that a task is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(tag = "is", rename_all = "camelCase")]
pub enum Facts {
    /// A client asks for a value.
    Read,
    /// A write is acknowledged.
    Written { version: u64 },
    /// A counter is acknowledged with its new value.
    Counted { value: i64 },
    /// A read is answered.
    Found {
        #[serde(skip_serializing_if = "Option::is_none")]
        value: Option<String>,
    },
    /// A crash lost data that was not stored.
    Lost { bytes: u64 },
}
