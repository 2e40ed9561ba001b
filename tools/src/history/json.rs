//! Reads JSON: whole operations with their times, or Jepsen's events. Values of operations are texts, so 1
//! and "1" are the same, as in Redis.

use super::items::Items;
use super::notes::{NO_ANSWER, Notes};
use super::{Content, Function, History, edn};
use anyhow::{Context, Result, anyhow, bail, ensure};
use clojure_reader::edn::Edn;
use flotilla_core::check::kv::{Answer, Call, Operation};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Number, Value};

pub const EXAMPLE: &str =
    r#"{"client": 1, "key": "x", "op": "put", "value": "a", "start": 0, "end": 10}"#;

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
    start: Number,
    end: Option<Number>,
    /// `null` means that the key was absent.
    #[serde(default, deserialize_with = "present")]
    result: Option<Value>,
    #[serde(flatten)]
    further: Map<String, Value>,
}

fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Value>, D::Error> {
    Value::deserialize(from).map(Some)
}

pub fn read(text: &str) -> Result<Content<'static>> {
    let first: Option<(usize, Map<String, Value>)> = next(&mut Items::new(text))?;
    let mut items = Items::new(text);
    if first.is_some_and(|(_, first)| first.contains_key("f") && !first.contains_key("op")) {
        let mut events = Vec::new();
        while let Some((line, object)) = next(&mut items)? {
            let event = edn::event(line, &as_edn(object));
            events.push(event.with_context(|| format!("line {line}"))?);
        }
        return Ok(Content::Events(events, Notes::default()));
    }
    let mut history = History::default();
    while let Some((line, fields)) = next::<Fields>(&mut items)? {
        let call = call(&fields, line, &mut history.notes);
        let call = call.with_context(|| format!("line {line}"))?;
        history.add(shown(&fields.client), Some((line, None)), call);
    }
    Ok(Content::Operations(history))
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
        let what = error.to_string();
        let what = what.split(" at line ").next().unwrap_or_default();
        anyhow!(
            "{}: {what}; an operation is like {EXAMPLE}",
            items.place(ahead)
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
            None => Edn::Symbol(shown(&value).into()),
        },
        Value::String(text) => Edn::Str(text.into()),
        Value::Array(all) => Edn::Vector(all.into_iter().map(as_edn).collect()),
        Value::Object(all) => {
            let field = |(name, value): (String, Value)| (Edn::Key(name.into()), as_edn(value));
            Edn::Map(all.into_iter().map(field).collect())
        }
    }
}

fn call(fields: &Fields, line: usize, notes: &mut Notes) -> Result<Call> {
    for (name, value) in &fields.further {
        check_further(fields, name, value)?;
        notes.add(&format!("Ignored the field `{name}`"), line);
    }
    let operation = operation(&fields.op, &fields.value)?;
    let began = time(&fields.start);
    let ended = match &fields.end {
        None => None,
        Some(end) => {
            let start = &fields.start;
            ensure!(
                time(end) >= began,
                "it ends at {end}, before it starts at {start}"
            );
            Some((time(end), answer(&operation, fields.result.as_ref())?))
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
        notes.add("Ignored the field `result`", line);
    }
    Ok(Call {
        key: shown(&fields.key),
        operation,
        began,
        ended,
    })
}

/// Refuses a further field if the verdict could be wrong without it.
fn check_further(fields: &Fields, name: &str, value: &Value) -> Result<()> {
    let lower = name.to_lowercase();
    let missing = [
        ("key", fields.key.is_null()),
        ("value", fields.value.is_null()),
        ("end", fields.end.is_none()),
        ("result", fields.result.is_none()),
    ];
    for (known, is_missing) in missing {
        let is_similar = strsim::osa_distance(&lower, known) <= 1
            || [format!("{known}_time"), format!("{known}time")].contains(&lower);
        ensure!(
            !(is_missing && is_similar),
            "it has `{name}` but no `{known}`; rename the field, or remove it"
        );
    }
    let text = shown(value).to_lowercase();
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
    let tells_outcome = fields.end.is_none() || fields.result == Some(Value::Bool(false));
    ensure!(
        !has_failed || tells_outcome,
        "`{name}` is {value}, but `end` says that the operation took effect; leave out `end` if its \
         outcome is unknown, or the operation if it had no effect"
    );
    Ok(())
}

/// In billionths of the unit of the file, because some programs write seconds as a fraction.
fn time(number: &Number) -> i128 {
    match (number.as_i64(), number.as_u64()) {
        (Some(whole), _) => i128::from(whole) * 1_000_000_000,
        (_, Some(whole)) => i128::from(whole) * 1_000_000_000,
        _ => (number.as_f64().unwrap_or_default() * 1e9) as i128,
    }
}

/// A value without quotes.
fn shown(value: &Value) -> String {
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
    (!value.is_null()).then(|| shown(value))
}

fn operation(name: &str, value: &Value) -> Result<Operation> {
    let text = || optional_text(value).with_context(|| format!("{name} needs a value"));
    Ok(match Function::named(name)? {
        Function::Get => Operation::Get,
        Function::Put => Operation::Put(text()?),
        Function::Append => Operation::Append(text()?),
        Function::Delete => Operation::Delete,
        Function::Add => Operation::Add(value.as_i64().context("add needs a whole number")?),
        Function::Cas => match value.as_array().map(Vec::as_slice) {
            Some([from, to]) if !to.is_null() => Operation::CompareAndSet {
                from: optional_text(from),
                to: shown(to),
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
            Answer::Number(number.context("`result` must be a whole number")?)
        }
        _ => Answer::Done,
    })
}
