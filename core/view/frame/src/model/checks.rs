//! Invariants, and the clients' requests that the linearizability check judges.

use super::playground_types;
use serde::{Deserialize, Serialize};

playground_types! {
    /// A property that is checked after every step.
    pub struct CheckInfo {
        pub name: String,
        /// Its name where there is little room.
        pub short: String,
        pub description: String,
        pub source: String,
        /// What `CheckState::compared` counts: `votes given`.
        pub counted: String,
    }

    /// The state of one invariant. A frame lists them in the order of `checks()`, and then the
    /// slow one that its scenario names.
    pub struct CheckState {
        /// Describes the slow check, which `checks()` lacks.
        pub slow: Option<CheckInfo>,
        pub standing: CheckStanding,
        /// How often the check had something to compare.
        pub compared: u64,
    }

    #[derive(Copy)]
    pub enum CheckStanding {
        /// It had nothing to compare yet.
        Nothing,
        Holds,
        /// It failed in the step shown.
        BrokenHere,
        BrokenEarlier,
    }

    /// The clients' requests until the moment shown: the newest that match the query.
    pub struct HistoryView {
        pub operations: Vec<OperationView>,
        /// How many matching requests began before these.
        pub earlier: u64,
        /// How many matching requests began after these.
        pub later: u64,
        /// How many requests are too old to be kept. Going back in time shows them again.
        pub dropped: u64,
        /// A limited number of keys, the busiest first.
        pub keys: Vec<KeyView>,
        pub contradictions: Vec<ContradictionView>,
        /// How often the linearizability check gave up.
        pub undecided: u64,
    }

    pub struct LabeledHistory {
        pub history: HistoryView,
        /// A label for each operation of `history`.
        pub labels: Vec<RequestLabel>,
    }

    pub struct RequestLabel {
        /// The full label: `SET color red`, `GET color: red`.
        pub full: String,
        /// The short label: `SET color`.
        pub short: String,
        /// What it has written or read.
        pub value: Option<String>,
    }

    pub struct KeyView {
        pub key: String,
        pub operations: u64,
    }

    pub struct OperationView {
        /// The position of the request's start in the sequence of all starts and ends of requests.
        pub id: u64,
        pub client: u32,
        pub text: String,
        /// Whether it may change anything.
        pub writes: bool,
        pub began: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub ended: Option<u64>,
        /// The place of its end, counted like `id`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub ended_id: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub answer: Option<String>,
        /// When the server sent the answer. It had just applied the write, or read its cache.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub sent: Option<u64>,
        pub fate: FateView,
        /// When it took effect in the order that the check has found.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub point: Option<u64>,
        /// The end of a request that `point` immediately precedes, counted like `id`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub point_id: Option<u64>,
        /// Its place in that order among the listed requests, from 1.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub place: Option<u32>,
    }

    /// What the linearizability check says about a request.
    #[derive(Copy)]
    pub enum FateView {
        InFlight,
        /// An order exists that explains its answer.
        Explained,
        /// It has no answer, and may still take effect.
        Unknown,
        NotApplied,
        /// It allowed outdated answers, so any answer is right.
        MaybeStale,
        /// The check gave up.
        Undecided,
        Contradicted,
        /// It was answered, but is not checked for linearizability. That applies to Redis commands,
        /// which the log orders, and whose replies another check verifies.
        Answered,
    }

    /// Requests whose answers no order explains.
    pub struct ContradictionView {
        /// The step in which the check failed.
        pub step: u64,
        pub time: u64,
        pub why: String,
        /// The ids of those requests.
        pub operations: Vec<u64>,
    }
}

/// A filter for the history of requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(default, deny_unknown_fields)]
pub struct HistoryQuery {
    /// Only requests that name this key.
    pub key: Option<String>,
    /// Only requests that began until this time.
    pub until: Option<u64>,
    /// Only the requests of the contradiction with this index in `HistoryView::contradictions`.
    pub contradiction: Option<u32>,
    /// The maximum number of requests. The newest ones are returned.
    pub limit: u32,
}
