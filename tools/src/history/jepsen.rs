//! Pairs Jepsen's events, a request and its answer, into operations.
//!
//! A process invokes one operation at a time. `ok` says that it took effect, `fail` that it did
//! not, and `info` that the process does not know. Checkers differ in what else they conclude: see
//! [`Reading`].

use super::edn::{self, elements};
use super::fields::misnamed;
use super::notes::{NEMESIS, NO_ANSWER, Notes};
use super::values::Values;
use super::{Doubt, FailedCas, Function, History, Reading};
use crate::kv::{Answer, Call};
use anyhow::{Context, Result, bail, ensure};
use clojure_reader::edn::Edn;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone)]
pub struct Event<'a> {
    pub line: usize,
    /// Its index in the history, if Jepsen has numbered it.
    pub index: Option<i64>,
    pub time: Option<i64>,
    pub client: String,
    pub kind: String,
    pub function: String,
    pub key: Edn<'a>,
    pub value: Edn<'a>,
    /// Whether the event has the field `value`. If not, `value` is nil.
    pub has_value: bool,
    pub has_error: bool,
    pub misnamed_fields: Vec<MisnamedField<'a>>,
}

/// An unknown field whose name resembles that of a missing one.
#[derive(Clone)]
pub struct MisnamedField<'a> {
    pub written: String,
    pub missing: &'static str,
    pub value: Edn<'a>,
}

/// An event with its position in the file, which is its time.
type Timed<'e> = (i128, &'e Event<'e>);

/// An invocation, and its completion if the file has one.
pub struct Pair<'e> {
    pub function: Function,
    pub request: Timed<'e>,
    answer: Option<Timed<'e>>,
}

pub fn history(events: &[Event], reading: &Reading, mut notes: Notes) -> Result<History> {
    let pairs = pairs(events, &mut notes)?;
    ensure!(!pairs.is_empty(), "it contains no client operations");
    let values = Values::of(&pairs, &mut notes);
    let mut history = History {
        has_edn_values: !values.are_strings,
        ..History::default()
    };

    for pair in &pairs {
        let (began, request) = pair.request;
        let at = |event: &Event| format!("line {}", event.line);
        let (key, value) = values.split(request).with_context(|| at(request))?;
        let operation = values.operation(pair.function, value);
        let operation = operation.with_context(|| at(request))?;
        let ended = match pair.answer {
            Some((time, event)) if event.kind == "ok" => {
                let with_value = if pair.function == Function::Get {
                    event
                } else {
                    request
                };
                if !with_value.has_value && pair.function != Function::Delete {
                    ensure!(
                        event.value == Edn::Nil,
                        "{}: `value` is missing, but the reply in {} has one; write it in both",
                        at(request),
                        at(event)
                    );
                    notes.add("No `value`, so it is read as nil", with_value.line);
                }
                let answer = values.answer(pair, event, reading);
                let answer = answer.with_context(|| at(event))?;
                answer.map(|answer| (time, answer))
            }
            Some((time, event)) if event.kind == "fail" => {
                // Only a cas that failed without an error has compared the value. Old logs put the
                // error in place of the pair of values.
                let has_error = event.has_error || elements(&event.value).is_none();
                let compared = pair.function == Function::Cas && !has_error;
                if !compared || reading.failed_cas == FailedCas::NoEffect {
                    notes.add("Failed, so it had no effect", request.line);
                    continue;
                }
                Some((time, Answer::Changed(false)))
            }
            _ => {
                notes.add(NO_ANSWER, request.line);
                None
            }
        };
        let lines = (request.line, pair.answer.map(|(_, event)| event.line));
        let call = Call {
            key,
            operation,
            began,
            ended,
        };
        history.add(request.client.clone(), Some(lines), call);
    }

    if let Some(initial) = &reading.initial {
        add_initial_writes(&mut history, &values, initial).context("--initial")?;
    }
    history.notes = notes;
    history.note_missing_keys();
    Ok(history)
}

/// Reads the history again with its misnamed fields renamed. Returns `None` if it has none.
pub fn doubt(events: &[Event], reading: &Reading) -> Option<Doubt> {
    let (line, first) = events
        .iter()
        .find_map(|event| Some((event.line, event.misnamed_fields.first()?)))?;
    let mut renamed = events.to_vec();
    for event in &mut renamed {
        for MisnamedField { missing, value, .. } in event.misnamed_fields.drain(..) {
            match missing {
                "key" => event.key = value,
                "value" => (event.value, event.has_value) = (value, true),
                _ => event.has_error = true,
            }
        }
    }
    Some(Doubt {
        why: format!("line {line}: {}", misnamed(&first.written, first.missing)),
        calls: history(&renamed, reading, Notes::default())
            .ok()
            .map(|history| history.calls),
    })
}

/// Adds a write of the initial value `text` to each key, before the first event.
fn add_initial_writes(history: &mut History, values: &Values, text: &str) -> Result<()> {
    let (value, rest) = edn::first(text)?;
    ensure!(rest.trim().is_empty(), "`{text}` is more than one value");
    let operation = values.operation(Function::Put, &value)?;
    let keys: BTreeSet<String> = history.calls.iter().map(|call| call.key.clone()).collect();
    for key in keys {
        let call = Call {
            key,
            operation: operation.clone(),
            began: -1,
            ended: Some((-1, Answer::Done)),
        };
        history.add(String::new(), None, call);
    }
    Ok(())
}

fn pairs<'e>(events: &'e [Event<'e>], notes: &mut Notes) -> Result<Vec<Pair<'e>>> {
    let mut pairs: Vec<Pair> = Vec::new();
    // By client, the index in `pairs` of its request without an answer.
    let mut open: BTreeMap<&str, usize> = BTreeMap::new();
    let mut index = None;
    let mut written_time = None;

    for (time, event) in (0..).zip(events) {
        let Event { line, client, .. } = event;
        ensure!(
            event.index.is_none() || event.index >= index,
            "line {line}: its index is lower than the one before; a file must contain one history, in order"
        );
        index = event.index.or(index);
        if event.time.is_some() && event.time < written_time {
            notes.add(
                "Its `time` decreases, but only the order of the events counts",
                *line,
            );
        }
        written_time = event.time.or(written_time);
        match (event.kind.as_str(), open.remove(client.as_str())) {
            _ if client == "nemesis" => notes.add(NEMESIS, *line),
            ("invoke", None) => {
                let function = Function::named(&event.function);
                open.insert(client, pairs.len());
                pairs.push(Pair {
                    function: function.with_context(|| format!("line {line}"))?,
                    request: (time, event),
                    answer: None,
                });
            }
            ("invoke", Some(pair_index)) => {
                let (_, pending) = pairs[pair_index].request;
                let before = pending.line;
                bail!(
                    "line {line}: client {client} has no reply to its request in line {before} yet"
                )
            }
            ("ok" | "fail" | "info", Some(pair_index)) => {
                let (_, request) = pairs[pair_index].request;
                ensure!(
                    request.function == event.function,
                    "line {line}: client {client} gets a reply to {}, but invoked {} in line {}",
                    event.function,
                    request.function,
                    request.line
                );
                pairs[pair_index].answer = Some((time, event));
            }
            ("info", None) => notes.add("Skipped, an info event without a pending request", *line),
            ("ok" | "fail", None) => {
                bail!("line {line}: client {client} gets a reply, but has no pending request")
            }
            (other, _) => {
                bail!("line {line}: `{other}` is not an event type; use invoke, ok, fail or info")
            }
        }
    }
    Ok(pairs)
}
