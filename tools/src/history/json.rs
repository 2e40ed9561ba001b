//! Reads JSON: whole operations with their times, or Jepsen's events. Values of operations are
//! strings, so 1 and "1" are the same, as in Redis.

use super::fields::{Object, misnamed, resembles};
use super::items::Items;
use super::notes::{NO_ANSWER, Notes};
use super::times::Time;
use super::{Content, Doubt, Function, History, edn};
use crate::kv::{Answer, Call, Operation};
use anyhow::{Context, Result, anyhow, bail, ensure};
use clojure_reader::edn::Edn;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

pub const EXAMPLE: &str =
    r#"{"client": 1, "key": "x", "op": "put", "value": "a", "start": 0, "end": 10}"#;

/// Names of extra fields that may tell whether an operation has failed.
const OUTCOMES: [&str; 9] = [
    "error", "err", "failed", "timeout", "ok", "success", "status", "outcome", "type",
];

#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Fields {
    #[serde(default)]
    client: Value,
    #[serde(default)]
    key: Value,
    op: String,
    #[serde(default)]
    value: Value,
    start: Value,
    /// The time of the answer. `null` means that there was no answer.
    #[serde(default, deserialize_with = "present")]
    end: Option<Value>,
    /// The answer. `null` means that the key was absent.
    #[serde(default, deserialize_with = "present")]
    result: Option<Value>,
    #[serde(flatten)]
    unknown: Object,
}

impl Fields {
    fn end(&self) -> Option<&Value> {
        self.end.as_ref().filter(|end| !end.is_null())
    }

    /// The fields whose absence has a meaning, and whether it has each.
    fn optional(&self) -> [(&'static str, bool); 3] {
        [
            ("key", !self.key.is_null()),
            ("end", self.end.is_some()),
            ("result", self.result.is_some()),
        ]
    }
}

/// Deserializes `null` as `Some`, so that it differs from a missing field.
fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Value>, D::Error> {
    Value::deserialize(from).map(Some)
}

pub fn read(text: &str) -> Result<Content<'static>> {
    let first: Option<(usize, Map<String, Value>)> = next(&mut Items::new(text))?;
    let mut items = Items::new(text);
    if first.is_some_and(|(_, first)| first.contains_key("f") && !first.contains_key("op")) {
        let mut events = Vec::new();
        let mut notes = Notes::default();
        while let Some((line, object)) = next(&mut items)? {
            let event = as_map(object).and_then(|map| edn::event(line, &as_edn(map), &mut notes));
            events.push(event.with_context(|| format!("line {line}"))?);
        }
        return Ok(Content::Events(events, notes));
    }

    let mut history = History::default();
    let mut records = Vec::<(usize, Fields)>::new();
    while let Some((line, fields)) = next::<Fields>(&mut items)? {
        let first = records.first().map_or(&fields, |(_, first)| first);
        let call = call(&fields, line, &first.start, &mut history.notes);
        let call = call.with_context(|| format!("line {line}"))?;
        history.add(unquoted(&fields.client), Some((line, None)), call);
        records.push((line, fields));
    }

    history.note_missing_keys();
    history.doubt = doubt(&records, &history.calls);
    Ok(Content::Operations(history))
}

/// Returns a second reading of the operations, if they are ambiguous. An unknown field may stand
/// for a missing one if its value fits, and no operation has both.
fn doubt(records: &[(usize, Fields)], calls: &[Call]) -> Option<Doubt> {
    // The pairs of a known and an unknown field that some operation has both of.
    let mut together = BTreeSet::new();
    for (_, fields) in records {
        for (known, _) in fields.optional().into_iter().filter(|(_, has)| *has) {
            together.extend(fields.unknown.0.iter().map(|(name, _)| (known, name)));
        }
    }

    // Rewrite a copy of each call to its second meaning. `why` describes the first such change.
    let has_keys = calls.iter().any(|call| !call.key.is_empty());
    let mut calls = calls.to_vec();
    let mut why = None;
    for ((line, fields), call) in records.iter().zip(&mut calls) {
        let is_outcome = |name: &str| OUTCOMES.contains(&&*name.to_lowercase());
        // The unknown fields that could stand for a missing `key`, `end` and `result`.
        let [mut keys, ends, mut results] = fields.optional().map(|(known, has)| {
            let together = &together;
            fields.unknown.0.iter().filter(move |(name, _)| {
                !has && !is_outcome(name) && !together.contains(&(known, name))
            })
        });
        let mut doubt = |reason: String| {
            why.get_or_insert_with(|| format!("line {line}: {reason}"));
        };

        if let Some((name, key)) = keys.find(|(name, _)| has_keys || resembles(name, "key")) {
            doubt(misnamed(name, "key"));
            call.key = unquoted(key);
        }

        let answer = |result: Option<&Value>| answer(&call.operation, result).ok();
        let interpret = |result: &Value| lenient_answer(&call.operation, result);
        // The answer according to `result`, and according to an unknown field in its place.
        let reported = fields.result.as_ref().and_then(interpret);
        let renamed = results.find_map(|(name, result)| Some((name, interpret(result)?)));

        // Rank the candidates for `end`: a time, then a smaller number as a duration, then an
        // unreadable time, which is taken to equal the start.
        let ends =
            ends.filter_map(
                |(name, value)| match Time::of(value).map(|time| time.billionths) {
                    Ok(end) if end >= call.began => Some((0, end, name)),
                    Ok(took) => Some((1, call.began.saturating_add(took.max(0)), name)),
                    Err(_) if unquoted(value).starts_with(char::is_numeric) => {
                        Some((2, call.began, name))
                    }
                    Err(_) => None,
                },
            );

        let has_outcome = fields.unknown.0.iter().any(|(name, _)| is_outcome(name));
        let has_result = fields
            .result
            .as_ref()
            .is_some_and(|result| !result.is_null());
        match (&mut call.ended, ends.min(), reported, renamed) {
            // An unknown field may be the missing `end`.
            (None, Some((_, end, name)), reported, _) => {
                doubt(misnamed(name, "end"));
                call.ended = reported.or(answer(None)).map(|answer| (end, answer));
            }
            // A result suggests an answer. Its time is unknown, so take the latest possible.
            (None, None, Some(reported), _)
                if fields.end.is_none() && has_result && !has_outcome =>
            {
                doubt(
                    "it has a `result` but no `end`; add its end, or null if it got no reply"
                        .into(),
                );
                call.ended = Some((i128::MAX, reported));
            }
            // The first reading ignored a `result` of the wrong type.
            (Some((_, answer @ Answer::Done)), _, Some(reported), _) => {
                doubt(
                    "`result` must be true or false for delete, and a number for add and append"
                        .into(),
                );
                *answer = reported;
            }
            // An unknown field may be the missing `result`.
            (Some((_, answer)), _, _, Some((name, reported))) => {
                doubt(misnamed(name, "result"));
                *answer = reported;
            }
            _ => {}
        }
    }
    why.map(|why| Doubt {
        why,
        calls: Some(calls),
    })
}

/// Returns the answer that a result stands for, if it says more than "done". It also accepts
/// Redis's count of deleted keys, and numbers or booleans written as strings.
fn lenient_answer(operation: &Operation, result: &Value) -> Option<Answer> {
    let plain = match (operation, &*unquoted(result)) {
        (Operation::Delete, count @ ("0" | "1")) => Value::Bool(count == "1"),
        (Operation::Get, _) => result.clone(),
        (_, text) => text.parse().ok()?,
    };
    answer(operation, Some(&plain))
        .ok()
        .filter(|answer| *answer != Answer::Done)
}

fn as_map(object: Object) -> Result<Value> {
    let mut map = Map::new();
    for (name, value) in object.0 {
        let differs = map.get(&name).is_some_and(|first| *first != value);
        ensure!(
            !differs || !edn::FIELDS.contains(&&*name),
            "it has `{name}` twice; remove one"
        );
        map.insert(name, value);
    }
    Ok(map.into())
}

/// The next object, with the line in which it begins.
fn next<T: DeserializeOwned>(items: &mut Items) -> Result<Option<(usize, T)>> {
    let Some(rest) = items.next()? else {
        return Ok(None);
    };
    let line = items.line;
    let mut values = serde_json::Deserializer::from_str(rest).into_iter();
    let value = values.next().transpose().map_err(|error| {
        let lines = rest
            .split_inclusive('\n')
            .take(error.line().saturating_sub(1));
        let ahead = lines.map(str::len).sum::<usize>() + error.column().saturating_sub(1);
        let reason = error.to_string();
        let reason = reason.split(" at line ").next().unwrap_or_default();
        anyhow!(
            "{}: {reason}; expected an operation such as {EXAMPLE}",
            items.location(ahead)
        )
    })?;
    items.take(values.byte_offset());
    Ok(value.map(|value| (line, value)))
}

fn as_edn(value: Value) -> Edn<'static> {
    match value {
        Value::Null => Edn::Nil,
        Value::Bool(truth) => Edn::Bool(truth),
        Value::Number(ref number) => match number.as_i64() {
            Some(whole) => Edn::Int(whole),
            None => Edn::Symbol(unquoted(&value).into()),
        },
        Value::String(text) => Edn::Str(text.into()),
        Value::Array(items) => Edn::Vector(items.into_iter().map(as_edn).collect()),
        Value::Object(items) => {
            let field = |(name, value): (String, Value)| (Edn::Key(name.into()), as_edn(value));
            Edn::Map(items.into_iter().map(field).collect())
        }
    }
}

fn call(fields: &Fields, line: usize, first_start: &Value, notes: &mut Notes) -> Result<Call> {
    let form = Time::of(first_start)?.form;
    let time = |value: &Value| {
        let time = Time::of(value)?;
        ensure!(
            time.form == form,
            "{value} is {}, but the first `start` is {form}; use one format for all timestamps",
            time.form
        );
        Ok(time.billionths)
    };

    for (name, value) in &fields.unknown.0 {
        check_unknown_field(fields, name, value)?;
        notes.ignored(name, line);
    }
    let operation = operation(&fields.op, &fields.value)?;
    let began = time(&fields.start)?;
    let ended = match fields.end() {
        None => None,
        Some(end) => {
            let start = &fields.start;
            ensure!(
                time(end)? >= began,
                "it ends at {end}, before it starts at {start}"
            );
            Some((time(end)?, answer(&operation, fields.result.as_ref())?))
        }
    };

    if ended.is_none() {
        notes.add(NO_ANSWER, line);
    }
    let has_result = fields
        .result
        .as_ref()
        .is_some_and(|result| !result.is_null());
    if has_result && matches!(ended, None | Some((_, Answer::Done))) {
        notes.ignored("result", line);
    }
    if !fields.value.is_null() && matches!(operation, Operation::Get | Operation::Delete) {
        notes.ignored("value", line);
    }
    Ok(Call {
        key: unquoted(&fields.key),
        operation,
        began,
        ended,
    })
}

/// Refuses an unknown field if ignoring it could make the verdict wrong.
fn check_unknown_field(fields: &Fields, name: &str, value: &Value) -> Result<()> {
    let lower = name.to_lowercase();
    let missing = [
        ("key", fields.key.is_null()),
        ("value", fields.value.is_null()),
        ("end", fields.end().is_none()),
        ("result", fields.result.is_none()),
    ];
    for (known, is_missing) in missing {
        let is_similar = strsim::osa_distance(&lower, known) <= 1
            || [format!("{known}_time"), format!("{known}time")].contains(&lower);
        ensure!(!(is_missing && is_similar), misnamed(name, known));
    }

    let text = unquoted(value).to_lowercase();
    let has_failed = match lower.as_str() {
        "error" | "err" | "failed" | "timeout" => {
            !["", "false"].contains(&text.as_str()) && !value.is_number()
        }
        "ok" | "success" => text == "false",
        "status" | "outcome" | "type" => ["fail", "err", "time", "info", "unknown"]
            .iter()
            .any(|word| text.starts_with(word)),
        _ => false,
    };
    // A field that reports a failure may be ignored only if the known fields agree with it: the
    // operation has no answer, or has changed nothing.
    let tells_outcome = fields.end().is_none() || fields.result == Some(Value::Bool(false));
    ensure!(
        !has_failed || tells_outcome,
        "`{name}` is {value}, but `end` says that the operation took effect; leave out `end` if its \
         outcome is unknown, or the operation if it had no effect"
    );
    Ok(())
}

/// A value without quotes.
fn unquoted(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => {
            let text = other.to_string();
            // Some programs write the number 1 as 1.0.
            text.strip_suffix(".0").map_or(text.clone(), Into::into)
        }
    }
}

fn optional_text(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| unquoted(value))
}

fn operation(name: &str, value: &Value) -> Result<Operation> {
    let text = || optional_text(value).with_context(|| format!("{name} needs a value"));
    Ok(match Function::named(name)? {
        Function::Get => Operation::Get,
        Function::Put => Operation::Put(text()?),
        Function::Append => Operation::Append(text()?),
        Function::Delete => Operation::Delete,
        Function::Add => Operation::Add(value.as_i64().context("add needs an integer")?),
        Function::Cas => match value.as_array().map(Vec::as_slice) {
            Some([from, to]) if !to.is_null() => Operation::CompareAndSet {
                from: optional_text(from),
                to: unquoted(to),
            },
            _ => bail!("cas needs the old and the new value, like [1, 2], not {value}"),
        },
    })
}

fn answer(operation: &Operation, result: Option<&Value>) -> Result<Answer> {
    Ok(match (operation, result) {
        (Operation::Get, Some(found)) => Answer::Found(optional_text(found)),
        (Operation::Get, None) => bail!("get needs a `result`: the value, or null for none"),
        (Operation::CompareAndSet { .. } | Operation::Delete, Some(Value::Bool(changed))) => {
            Answer::Changed(*changed)
        }
        (Operation::CompareAndSet { .. }, _) => bail!("cas needs a `result`: true or false"),
        (Operation::Append(_) | Operation::Add(_), Some(Value::Number(number))) => {
            let number = number.as_i64();
            Answer::Number(number.context("`result` must be an integer")?)
        }
        _ => Answer::Done,
    })
}
