//! Ids of servers and clusters, terms and log positions.

use core::fmt;
use serde::{Deserialize, Serialize};

/// A server of the cluster. Ids start at 1 and are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct NodeId(pub u32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// The identity of a cluster. Every data directory and every message names its cluster, so data of
/// another cluster is never mixed in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClusterId(pub u64);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// A server's identity, renewed after it may have lost data. So its old votes and acknowledgements
/// never count as its new ones (compare Viewstamped Replication Revisited, section 4.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

impl Incarnation {
    /// The incarnation of a server that has never lost data.
    pub const FIRST: Incarnation = Incarnation(1);
}

impl Default for Incarnation {
    fn default() -> Incarnation {
        Incarnation::FIRST
    }
}

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A server and its incarnation, as the sender or receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    pub node: NodeId,
    pub incarnation: Incarnation,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.incarnation {
            Incarnation::FIRST => self.node.fmt(f),
            later => write!(f, "{}#{later}", self.node),
        }
    }
}

impl From<NodeId> for Address {
    fn from(node: NodeId) -> Address {
        Address {
            node,
            incarnation: Incarnation::FIRST,
        }
    }
}

/// Raft's logical clock (Raft paper, section 5.1). `Term::ZERO` is the term before any election.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Term(pub u64);

impl Term {
    pub const ZERO: Term = Term(0);

    #[must_use]
    pub fn next(self) -> Term {
        Term(
            self.0
                .checked_add(1)
                .expect("terms grow by elections, which take time: 2^64 of them cannot happen"),
        )
    }
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The place of an entry in the log. The first entry has index 1; `Index::ZERO` is before all
/// entries.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Index(pub u64);

impl Index {
    pub const ZERO: Index = Index(0);

    #[must_use]
    pub fn next(self) -> Index {
        Index(
            self.0
                .checked_add(1)
                .expect("a log of 2^64 entries cannot be written"),
        )
    }

    #[must_use]
    pub fn prev(self) -> Option<Index> {
        self.0.checked_sub(1).map(Index)
    }

    /// Returns how many entries are in `(other, self]`; 0 if `other` is not before `self`.
    #[must_use]
    pub fn since(self, other: Index) -> u64 {
        self.0.saturating_sub(other.0)
    }

    #[must_use]
    pub fn plus(self, count: u64) -> Index {
        Index(
            self.0
                .checked_add(count)
                .expect("a log of 2^64 entries cannot be written"),
        )
    }
}

impl fmt::Display for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The term and index of an entry. Two logs that have the same position match in everything before
/// it (Log Matching; Raft paper, section 5.3).
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Position {
    pub term: Term,
    /// This field follows `term`, so that `Ord` compares logs as voters do (Raft paper, section
    /// 5.4.1).
    pub index: Index,
}

impl Position {
    /// Formats the position like `entry 13 of term 2`.
    #[must_use]
    pub fn in_words(self) -> String {
        format!("entry {} of term {}", self.index, self.term)
    }

    pub const ZERO: Position = Position {
        term: Term::ZERO,
        index: Index::ZERO,
    };

    #[must_use]
    pub fn new(term: Term, index: Index) -> Position {
        Position { term, index }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@t{}", self.index, self.term)
    }
}
