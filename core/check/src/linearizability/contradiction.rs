//! Finds the smallest part of a history that has no linearization.

use super::call::{Call, Footprint, Outcome, Response};
use super::model::Environment;
use super::search::{Budget, Calls, Linearization, Search, SearchResult};
use crate::string_commands::{Reply, excerpt};
use bytes::Bytes;
use core::fmt;
use flotilla_types::SmallSet;
use std::sync::Arc;

/// Operations whose answers contradict each other, whatever the other answers were.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contradiction {
    /// The calls in order of invocation, including those that wrote the values concerned.
    pub calls: Vec<Arc<Call>>,
    /// An explanation in one sentence.
    pub why: String,
    /// The call whose answer the others contradict, unless it is too old to be on record.
    pub wrong: Option<Arc<Call>>,
    /// What that call should have got, if only one answer is possible.
    pub right: Option<RightAnswer>,
}

/// The only answer that a single cache could have given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RightAnswer {
    /// The value of the key that was read; `None` if it is absent.
    Value(Option<Bytes>),
    /// The RESP-encoded reply to a Redis command.
    Reply(Bytes),
}

/// The maximum number of search steps for one part.
const MAX_STEPS: u32 = 5_000;
/// The maximum number of small parts to try. After that, answers are removed one by one.
const MAX_SUBSETS: usize = 1_500;

/// Finds the fewest answers that contradict the answer to `call`. The answers before it must have a
/// linearization. `writers` are the earlier calls that wrote the values in `orders`.
pub(super) fn smallest(
    search: &Search<'_>,
    orders: &[Linearization],
    call: &Call,
    writers: &Calls,
) -> Contradiction {
    let answered = search.answered();
    let earlier = answered.iter().map(|call| call.number());
    let others: Vec<u64> = earlier
        .filter(|number| *number != call.number())
        .rev()
        .collect();
    let contradicts = |kept: &[u64]| {
        let mut kept: SmallSet<u64> = kept.iter().copied().collect();
        kept.insert(call.number());
        let calls = without_answers(search.calls, &kept);
        let part = Search {
            calls: &calls,
            ..*search
        };
        part.find_witness(orders, &mut Budget(MAX_STEPS)) == SearchResult::NoOrder
    };

    // Try the call alone, then with one other answer, and then with two.
    let small = [Vec::new()]
        .into_iter()
        .chain(others.iter().map(|number| vec![*number]))
        .chain(pairs(&others))
        .take(MAX_SUBSETS)
        .find(|kept| contradicts(kept));
    let kept = small.unwrap_or_else(|| {
        let mut kept = others.clone();
        for number in &others {
            let fewer: Vec<u64> = kept
                .iter()
                .copied()
                .filter(|other| other != number)
                .collect();
            if contradicts(&fewer) {
                kept = fewer;
            }
        }
        kept
    });

    let before = orders_before(search, orders, call, &kept);
    let why = why(call, before.as_ref());
    let right = before.and_then(|before| only_value(call, &before, search.environment));
    let mut calls: Vec<Arc<Call>> = kept
        .iter()
        .chain([&call.number()])
        .filter_map(|number| search.calls.get(number))
        .cloned()
        .collect();
    let operations: Vec<_> = calls.iter().map(|call| call.operation.clone()).collect();
    let mut keys = Footprint::default();
    for operation in &operations {
        keys.join(&Footprint::of(operation));
    }

    let numbers: SmallSet<u64> = orders
        .iter()
        .flat_map(|order| order.state.writers(Some(&keys)))
        .collect();
    calls.extend(
        numbers
            .iter()
            .filter_map(|number| writers.get(number))
            .cloned(),
    );
    calls.sort_by_key(|call| call.began);
    calls.dedup();
    Contradiction {
        calls,
        why,
        wrong: Some(Arc::new(call.clone())),
        right,
    }
}

/// Returns the value that a `GET` must find, if all orders `before` it agree.
fn only_value(
    call: &Call,
    before: &SmallSet<Linearization>,
    environment: Environment,
) -> Option<RightAnswer> {
    let Outcome::Answered { answered, .. } = &call.outcome else {
        return None;
    };
    let values = answered.values()?;
    let (Some(key), [found]) = (call.keys().next(), &values[..]) else {
        return None;
    };
    let found = found.as_ref();
    let value = before.first()?.state.value_of(key)?;

    // If the key may have been evicted or have expired, then finding nothing is right too.
    let is_certain = |order: &Linearization| {
        let may_vanish = environment.may_evict || order.state.may_expire(key);
        order.state.value_of(key) == Some(value) && !(may_vanish && found.and(value).is_some())
    };
    (value != found && before.iter().all(is_certain)).then(|| RightAnswer::Value(value.cloned()))
}

/// The most keys that an explanation names.
const MAX_KEYS: usize = 3;

/// Explains why the call's answer fits none of the orders `before` it.
fn why(call: &Call, before: Option<&SmallSet<Linearization>>) -> String {
    let client = call.client;
    let response = call
        .response()
        .map_or(String::new(), |response| response.to_string());
    match before.and_then(|before| possible(call, before)) {
        Some(contents)
            if !contents.is_empty()
                && !contents.iter().any(|(_, contents)| fits(call, contents)) =>
        {
            let contained = contents.iter().take(MAX_KEYS).map(|(key, contents)| {
                let contents: Vec<&str> = contents.iter().map(String::as_str).collect();
                format!("{key} then contains {}", contents.join(" or "))
            });
            let contained = contained.collect::<Vec<_>>().join(", ");
            format!(
                "In every order that explains the other answers, {contained}, but {client} got the answer: {response}."
            )
        }
        _ => match call.log_place() {
            Some(place) => format!(
                "{client} got the answer: {response}. It took effect at log index {}. But in every order that \
                 explains the other answers, an operation that must come before it takes effect later.",
                place.index
            ),
            None => format!(
                "In every order that respects the times of the operations, one of them gets another answer. \
                 The last answer went to {client}: {response}."
            ),
        },
    }
}

/// Whether a possible content fits the answer of a read.
fn fits(call: &Call, contents: &SmallSet<String>) -> bool {
    match call.response() {
        Some(Response::Reply(Reply::List(items))) => items
            .iter()
            .any(|item| contents.contains(&item.to_string())),
        Some(Response::Reply(found @ (Reply::Bulk(_) | Reply::Nil))) => {
            contents.contains(&found.to_string())
        }
        _ => false,
    }
}

/// The orders up to immediately before the call that explain the answers in `kept`; `None` if there
/// are too many.
fn orders_before(
    search: &Search<'_>,
    orders: &[Linearization],
    call: &Call,
    kept: &[u64],
) -> Option<SmallSet<Linearization>> {
    let kept: SmallSet<u64> = kept.iter().copied().chain([call.number()]).collect();
    let calls = without_answers(search.calls, &kept);
    let part = Search {
        calls: &calls,
        ..*search
    };
    let mut budget = Budget(MAX_STEPS);

    let mut current: SmallSet<Linearization> = orders.iter().cloned().collect();
    for other in part.answered() {
        if other.number() == call.number() {
            break;
        }
        let mut after = SmallSet::new();
        for order in current.iter() {
            after.extend(part.extensions(order, other, &mut budget).ok()?);
        }
        current = after;
    }
    let mut before = SmallSet::new();
    for order in current.iter() {
        before.extend(part.orders_before(order, call, &mut budget).ok()?);
    }
    Some(before)
}

/// The possible contents of the call's keys in the orders `before` it; `None` if a key is unknown.
fn possible(
    call: &Call,
    before: &SmallSet<Linearization>,
) -> Option<Vec<(String, SmallSet<String>)>> {
    let shown = |value: Option<&Bytes>| value.map_or(NOTHING.into(), |value| excerpt(value));
    let keys = Footprint::observed(&call.operation).keys;
    let all = keys.into_iter().map(|key| {
        let contents: Option<SmallSet<String>> = before
            .iter()
            .map(|order| order.state.value_of(key).map(shown))
            .collect();
        Some((key.to_owned(), contents?))
    });
    all.collect()
}

const NOTHING: &str = "nothing";

fn pairs(all: &[u64]) -> impl Iterator<Item = Vec<u64>> + '_ {
    let behind = move |at: usize| all[at + 1..].iter().map(move |other| vec![all[at], *other]);
    (0..all.len()).flat_map(behind)
}

/// Removes all answers except `kept`. A linearization of the whole history remains one of the
/// result.
fn without_answers(calls: &Calls, kept: &SmallSet<u64>) -> Calls {
    let mut remaining = Calls::new();
    for (number, call) in calls {
        if kept.contains(number) || call.ended().is_none() {
            remaining.insert(*number, Arc::clone(call));
        } else if call.operation.writes() {
            remaining.insert(*number, Arc::new(call.without_answer()));
        }
    }
    remaining
}

impl fmt::Display for Contradiction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, call) in self.calls.iter().enumerate() {
            if index > 0 {
                f.write_str("; ")?;
            }
            write!(f, "{} {} ({}", call.client, call.operation, call.began.time)?;
            match call.ended() {
                Some(ended) => write!(f, " to {})", ended.time)?,
                None => f.write_str(", without an answer)")?,
            }
            if let Some(response) = call.response() {
                write!(f, ": {response}")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Response<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lossy = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        match self {
            Response::Written(version) => write!(f, "written as version {version}"),
            Response::Reply(found @ (Reply::Bulk(_) | Reply::List(_))) => {
                write!(f, "found {found}")
            }
            Response::Reply(Reply::Nil) => f.write_str("found nothing"),
            Response::Reply(reply) => reply.fmt(f),
            Response::NotSwapped(None) => f.write_str("not written, for it is absent"),
            Response::NotSwapped(Some(version)) => {
                write!(f, "not written, for it has version {version}")
            }
            Response::Page(keys, _) => {
                let response: Vec<String> = keys.iter().map(|key| lossy(key)).collect();
                write!(f, "listed {}", response.join(", "))
            }
            Response::Batch(_) => f.write_str("all done"),
            Response::BatchNotDone(at, _) => {
                write!(f, "nothing done because of operation {}", at + 1)
            }
            Response::AsExpected => f.write_str("as expected"),
            Response::Described(all) => {
                write!(f, "found {} of {}", all.iter().flatten().count(), all.len())
            }
            Response::Nothing => f.write_str("nothing"),
        }
    }
}
