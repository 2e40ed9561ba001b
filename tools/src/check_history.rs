//! `check-history`: says whether a history is linearizable, or which answers contradict each other.

use crate::cli::{CheckHistoryArgs, Flags};
use crate::file::{self, Input};
use crate::history::{Content, FailedCas, History, NilRead, Reading};
use crate::kv::{self, Answer, Call, Contradiction, Operation, TooManyOrders, Value};
use crate::output::warn;
use anyhow::{Context, Result, bail};
use console::style;
use flotilla_core::types::terminal::one_line;
use std::collections::BTreeSet;

/// Checks the history and prints the verdict. Returns false if the history is not linearizable.
pub fn run(args: &CheckHistoryArgs, flags: &Flags) -> Result<bool> {
    let name = args.file.display();
    let text = file::read(&args.file, Input::History)?;
    let unreadable = || format!("can't read {name}");
    let content = Content::parse(&text).with_context(unreadable)?;
    let history = content.history(&args.reading).with_context(unreadable)?;
    if matches!(content, Content::Operations(_)) {
        flags.warn_if_given(
            &["failed_cas", "nil_read"],
            "it applies only to Jepsen histories",
        );
        if let Some([line, next]) = history.overlap_of_one_client() {
            warn(&format!(
                "{name}: the client of line {next} starts before its operation in line {line} ends. \
                 Unless it pipelines, check that `start` and `end` have the same unit"
            ));
        }
    }

    let contradiction = match kv::check(&history.calls) {
        Ok(contradiction) => contradiction,
        Err(TooManyOrders) => bail!(
            "undecided: too many operations overlap or have no reply; check a shorter part of {name}"
        ),
    };

    // If the file has a second possible meaning, both must lead to the same verdict.
    if let Some(doubt) = &history.doubt {
        let is_ambiguous = match &doubt.calls {
            Some(calls) => {
                !kv::check(calls).is_ok_and(|other| other.is_some() == contradiction.is_some())
            }
            None => contradiction.is_none(),
        };
        if is_ambiguous {
            bail!("no verdict, because {name} is ambiguous: {}", doubt.why);
        }
    }

    let verdict = match &contradiction {
        None => format!(
            "{} One order explains all replies: {}.\n",
            style("Linearizable.").green(),
            size(&history)
        ),
        Some(contradiction) => explain(&history, contradiction),
    };
    let others = other_readings(&args.reading, contradiction.as_ref());
    let differs = others.iter().find_map(|(reading, why)| {
        let other = content.history(reading).ok()?;
        if other.calls == history.calls {
            return None;
        }
        let verdict = match (kv::check(&other.calls), &contradiction) {
            (Ok(None), Some(_)) => "it is linearizable",
            (Ok(Some(_)), None) => "it is not linearizable",
            (Err(TooManyOrders), _) => "the search limit is reached",
            (Ok(_), _) => return None,
        };
        Some(format!("With `{reading}`, {verdict}. {why}\n"))
    });

    anstream::print!("{verdict}{}{}", differs.unwrap_or_default(), history.notes);
    Ok(contradiction.is_none())
}

/// The readings of other checkers that could give the opposite verdict, each with what it assumes.
fn other_readings(chosen: &Reading, found: Option<&Contradiction>) -> Vec<(Reading, String)> {
    const CAS: &str = "In Jepsen, a failed cas simply had no effect; in Porcupine, it proves that the value differed.";
    const NIL: &str = "In Knossos, a read of nil matches any value.";
    const ZERO: &str = "Many tests start their registers at 0.";

    let with = |failed_cas, nil_read, initial: Option<&str>| Reading {
        failed_cas,
        nil_read,
        initial: initial.map(Into::into),
    };
    let cas = chosen.failed_cas;
    let nil = chosen.nil_read;
    let initial = chosen.initial.as_deref();
    let zero = initial.or(Some("0"));

    let mut others = match found {
        None => vec![(with(FailedCas::Mismatch, nil, initial), CAS.into())],
        Some(_) => vec![
            (with(FailedCas::NoEffect, nil, initial), CAS.into()),
            (with(cas, NilRead::Any, initial), NIL.into()),
            (with(cas, nil, zero), ZERO.into()),
            (with(cas, NilRead::Any, zero), format!("{NIL} {ZERO}")),
        ],
    };
    others.retain(|(other, _)| other != chosen);
    others
}

fn size(history: &History) -> String {
    let keys: BTreeSet<&str> = history.calls.iter().map(|call| call.key.as_str()).collect();
    let in_file = history
        .sources
        .iter()
        .filter(|source| source.lines.is_some());
    let counted = |count, noun| match count {
        1 => format!("one {noun}"),
        count => format!("{count} {noun}s"),
    };
    let operations = counted(in_file.count(), "operation");
    format!("{operations} on {}", counted(keys.len(), "key"))
}

fn explain(history: &History, found: &Contradiction) -> String {
    let key = found.calls.first().map(|index| &history.calls[*index].key);
    let key = key.filter(|key| !key.is_empty());
    let key = key.map_or(String::new(), |key| format!(" for key {}", one_line(key)));
    let answers = match found.calls.len() {
        1 => "this reply".into(),
        count => format!("these {count} replies"),
    };

    let mut lines = vec![format!(
        "{} No order explains {answers}{key}, regardless of the other replies:\n",
        style("Not linearizable.").red(),
    )];
    let omitted = found.calls.len().saturating_sub(MAX_ROWS);
    if omitted > 0 {
        lines.push(format!("  {omitted} earlier replies, and"));
    }
    lines.extend(rows(history, &found.calls[omitted..]));
    lines.push(
        "\nEach operation takes effect atomically between its request (├) and its reply (┤).\n"
            .into(),
    );
    lines.join("\n")
}

/// The most answers that are drawn. Earlier ones are only counted.
const MAX_ROWS: usize = 20;

/// Draws these calls below each other, with time from left to right.
fn rows(history: &History, indexes: &[usize]) -> Vec<String> {
    let calls = || indexes.iter().map(|index| &history.calls[*index]);
    let ended = |call: &Call| call.ended.as_ref().map_or(call.began, |(ended, _)| *ended);
    // Requests come before answers of the same time: such calls are concurrent.
    let times = calls().flat_map(|call| [(call.began, false), (ended(call), true)]);
    let times: BTreeSet<(i128, bool)> = times.collect();
    let column = |time| times.range(..time).count() * 2;

    let hidden = common_prefix(calls());
    let quote = if history.has_edn_values { "" } else { "\"" };
    let rows: Vec<[String; 4]> = indexes
        .iter()
        .map(|index| {
            let call = &history.calls[*index];
            let source = &history.sources[*index];
            let lines = match source.lines {
                Some((line, Some(end))) => format!("lines {line}, {end}"),
                Some((line, None)) => format!("line {line}"),
                None => "--initial".into(),
            };
            let client = match source.client.as_str() {
                "" => String::new(),
                client => format!("client {client}"),
            };
            let from = column((call.began, false));
            let to = column((ended(call), true));
            let bar = format!("{}├{}┤", " ".repeat(from), "─".repeat(to - from - 1));
            [lines, client, describe_call(call, &hidden, quote), bar].map(|cell| one_line(&cell))
        })
        .collect();

    let width = |column: usize| {
        let cells = rows.iter().map(|row| row[column].chars().count());
        cells.max().unwrap_or(0)
    };
    let lines_width = width(0);
    let client_width = width(1);
    let call_width = width(2);
    let draw = |[lines, client, description, bar]: &[String; 4]| {
        format!("  {lines:lines_width$}  {client:client_width$}  {description:call_width$}  {bar}")
    };
    rows.iter().map(draw).collect()
}

/// The most characters of a value that are printed.
const MAX_VALUE_CHARS: usize = 40;

/// Returns the common prefix of all long values that were read, which the drawing hides.
fn common_prefix<'a>(calls: impl Iterator<Item = &'a Call>) -> String {
    let found = calls.filter_map(|call| match &call.ended {
        Some((_, Answer::Found(Some(text)))) if text.chars().count() > MAX_VALUE_CHARS => {
            Some(text.as_str())
        }
        _ => None,
    });
    let common = found.reduce(|one, other| {
        let same = one
            .chars()
            .zip(other.chars())
            .take_while(|(one, other)| one == other);
        &one[..same.map(|(letter, _)| letter.len_utf8()).sum()]
    });
    // Keep a few characters before the first difference, as context.
    let end = common.and_then(|common| common.char_indices().nth_back(MAX_VALUE_CHARS / 4));
    end.map_or(String::new(), |(end, _)| {
        common.unwrap_or_default()[..end].into()
    })
}

/// Formats a call and its answer, with an ellipsis in place of the prefix `hidden`.
fn describe_call(call: &Call, hidden: &str, quote: &str) -> String {
    let text = |text: &str| abbreviate(text, hidden, quote);
    let value = |value: &Value| value.as_deref().map_or("nothing".into(), text);
    let operation = match &call.operation {
        Operation::Get => "get".into(),
        Operation::Put(to) => format!("put {}", text(to)),
        Operation::Append(more) => format!("append {}", text(more)),
        Operation::CompareAndSet { from, to } => format!("cas {} to {}", value(from), text(to)),
        Operation::Delete => "delete".into(),
        Operation::Add(by) => format!("add {by}"),
    };

    let answer = match call.ended.as_ref().map(|(_, answer)| answer) {
        Some(Answer::Done) => "done".into(),
        Some(Answer::Found(found)) => value(found),
        Some(Answer::Changed(true)) => "changed".into(),
        Some(Answer::Changed(false)) => "not changed".into(),
        Some(Answer::Number(number)) => number.to_string(),
        None => "no reply".into(),
    };
    format!("{operation}: {answer}")
}

/// Quotes a value, and replaces the prefix `hidden` and an overlong end with ellipses.
fn abbreviate(text: &str, hidden: &str, quote: &str) -> String {
    let (before, rest) = match text.strip_prefix(hidden) {
        Some(rest) if !hidden.is_empty() => ("…", rest),
        _ => ("", text),
    };
    let end = rest.char_indices().nth(MAX_VALUE_CHARS).map(|(end, _)| end);
    match end {
        Some(end) => format!("{quote}{before}{}…{quote}", &rest[..end]),
        None => format!("{quote}{before}{rest}{quote}"),
    }
}
