//! Checks a finished history of any key-value store: is it linearizable?
//!
//! Other systems report no log index, so only the times and the answers restrict the order. Each
//! key is checked alone (locality). `core/check` has a separate search, which follows a run of
//! Flotilla while it happens. It knows operations on several keys, versions, expiry and eviction,
//! so it can't use the shortcuts of this one.
//!
//! Start with [`Call`], then `values.rs` (what a correct store answers), `search.rs` (the search
//! for an order) and `contradiction.rs` (the fewest answers that no order explains).

mod contradiction;
mod search;
#[cfg(test)]
mod tests;
mod values;

pub use search::TooManyOrders;

use contradiction::Timeline;
use std::collections::BTreeMap;

/// The value of a key, or `None` if the key is absent.
pub type Value = Option<String>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    Get,
    Put(String),
    Append(String),
    /// Writes `to` if the key has the value `from`.
    CompareAndSet {
        from: Value,
        to: String,
    },
    Delete,
    /// Increments an integer. A missing key counts as 0.
    Add(i64),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The operation took effect, and the store tells nothing else.
    Done,
    Found(Value),
    /// Whether the operation changed the key: compare and set, or delete.
    Changed(bool),
    /// The new number, or the new length of an appended value in bytes.
    Number(i64),
}

/// An operation of a client on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub key: String,
    pub operation: Operation,
    pub began: i128,
    /// When the answer arrived. Without an answer, the operation may take effect at any later time,
    /// or never.
    pub ended: Option<(i128, Answer)>,
}

/// Answers that contradict each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contradiction {
    /// The indexes of the calls in the history, in the order of their answers. This is the smallest
    /// set that a short search has found.
    pub calls: Vec<usize>,
}

/// The first contradiction, or `None` if the history is linearizable. Calls that began at the time
/// of an answer are concurrent with it.
pub fn check(calls: &[Call]) -> Result<Option<Contradiction>, TooManyOrders> {
    let mut by_key: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (index, call) in calls.iter().enumerate() {
        by_key.entry(&call.key).or_default().push(index);
    }
    let mut first = None;
    for indexes in by_key.into_values() {
        let mut timeline = Timeline::new(calls, indexes);
        if let Some((time, last)) = timeline.first_contradiction()?
            && first.as_ref().is_none_or(|(first, _, _)| time < *first)
        {
            first = Some((time, last, timeline));
        }
    }
    Ok(first.map(|(_, last, mut timeline)| Contradiction {
        calls: timeline.explain(last),
    }))
}
