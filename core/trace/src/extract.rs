//! Picks the lines of a trace out of the other output of a test.
//!
//! A line that only resembles a trace line is reported, because skipping it silently could hide a
//! failure.

use crate::answer::{RUNNER_FIELDS, SHARED_FIELDS};
use crate::json::{Object, shorten};
use crate::line::FaultKind;
use crate::read::{FAULT_FIELDS, INPUTS, STEP_FIELDS, VERDICT_FIELDS};
use flotilla_types::similar;
use serde_json::Deserializer;

/// How many opening braces of a line are tried. Each may cost a pass over the line.
const MAX_BRACES: usize = 16;
/// With `at`, one of these makes an object a line of a trace.
const SUBJECTS: [&str; 3] = ["node", "fault", "failed"];

const NO_JSON: &str = "it must be valid JSON in one line, with straight double quotes";

pub enum Found<'a> {
    /// A line of the trace: the logger's prefix, and the object.
    TraceLine(&'a str, Object<'a>),
    /// A line that only resembles one, with what is wrong.
    Similar(String),
    Other,
}

pub fn find(line: &str) -> Result<Found<'_>, String> {
    // `rest` begins after the last valid object.
    let mut found = Found::Other;
    let mut rest = 0;
    for (start, _) in line.match_indices('{').take(MAX_BRACES) {
        if start < rest {
            continue;
        }
        let (prefix, json) = line.split_at(start);
        let mut objects = Deserializer::from_str(json).into_iter::<Object>();
        let Some(Ok(object)) = objects.next() else {
            // Broken JSON with the fields of a trace is an error. Any other brace is part of a
            // prefix, like `node{id=1}: `.
            if json[1..].trim_start().starts_with('"')
                && is_trace_line(|field| json.contains(&format!("\"{field}\"")))
            {
                Object::parse(json)?;
            }
            continue;
        };
        let end = start + objects.byte_offset();
        if is_trace_line(|field| object.has_non_null(field)) {
            let is_alone = line[end..].trim().is_empty()
                && !resembles_text(&line[rest..start])
                && matches!(found, Found::Other);
            if !is_alone {
                return Err("it must have one JSON object, and nothing after it".into());
            }
            return Ok(Found::TraceLine(prefix, object));
        }
        if resembles_text(&line[rest..start]) {
            break;
        }
        if resembles(&object) {
            found = Found::Similar(what_it_lacks(&object));
        }
        rest = end;
    }

    Ok(if resembles_text(&line[rest..]) {
        Found::Similar(NO_JSON.into())
    } else {
        found
    })
}

/// Detects a trace line that was pretty-printed over several lines. Other programs print such JSON
/// too.
#[derive(Default)]
pub struct Indented {
    has_time: bool,
    has_subject: bool,
}

impl Indented {
    /// Takes a line, and tells whether it has a field typical of a trace. Fails once the object has
    /// both a time and a subject.
    pub fn take(&mut self, line: &str) -> Result<bool, String> {
        let Some((before, _)) = line
            .split_once("\":")
            .filter(|(before, _)| !before.contains('{'))
        else {
            if !line.starts_with(char::is_whitespace) {
                *self = Indented::default();
            }
            return Ok(false);
        };
        match before.rsplit('"').next() {
            Some("at") => self.has_time = true,
            Some("do" | "fault" | "failed") => self.has_subject = true,
            _ => return Ok(false),
        }
        if self.has_time && self.has_subject {
            Err(NO_JSON.into())
        } else {
            Ok(true)
        }
    }
}

fn is_trace_line(has: impl Fn(&str) -> bool) -> bool {
    has("raft_trace") || (has("at") && SUBJECTS.into_iter().any(has))
}

fn known_fields() -> impl Iterator<Item = &'static str> {
    let all = [
        &STEP_FIELDS[..],
        &SHARED_FIELDS,
        &FAULT_FIELDS,
        &VERDICT_FIELDS,
    ];
    all.into_iter().flatten().copied()
}

/// Tells whether an object looks like a faulty trace line: it names an input, a fault or a time as
/// a trace does, and in doubt has mostly a trace's fields.
fn resembles(object: &Object) -> bool {
    // A harness may log the inputs of `test-raft`. They have `do` like a trace line, but only they
    // have `random`.
    if object.has("random") {
        return false;
    }

    let faults = FaultKind::ALL.map(FaultKind::name);
    // `says_what` is strong evidence: a known fault, or a failure. `hints` is weaker, so it needs
    // more than half of the fields to be a trace's.
    let mut hints = false;
    let mut says_what = false;
    for (field, raw) in object.iter() {
        let value = raw.get().trim_matches('"');
        let is = |name: &str| value.eq_ignore_ascii_case(name);
        match field.trim().to_ascii_lowercase().as_str() {
            "at" => hints |= value.starts_with(|c: char| c.is_ascii_digit()),
            "do" if INPUTS.into_iter().any(is) => return true,
            "do" => hints = true,
            "fault" => says_what |= faults.into_iter().any(is),
            "failed" => says_what |= raw.get().starts_with('"'),
            other if faults.contains(&other) => says_what |= object.has("at"),
            _ => hints |= INPUTS.into_iter().any(is),
        }
    }

    let count_known = || {
        object
            .iter()
            .filter_map(|(field, _)| similar(field, known_fields()))
            .count()
    };
    let field_count = object.iter().count();
    (says_what && 2 * count_known() >= field_count) || (hints && 2 * count_known() > field_count)
}

/// Tells whether text that is not JSON looks like a trace line: one that is cut off or indented, or
/// an object as Python or JavaScript prints it.
fn resembles_text(text: &str) -> bool {
    let quotes = ['"', '\'', '“', '”', '‘', '’'];
    // A trace line says when or on which server (`has_place`), and what happened (`says_what`).
    let mut has_place = false;
    let mut says_what = false;
    let is_step = text.contains("node") && !text.contains("random");
    let parts = || text.split([':', '=']);

    for (before, value) in parts().zip(parts().skip(1)) {
        let field = before.rsplit(['{', ',']).next().unwrap_or_default().trim();
        let is_number = value.trim_start().starts_with(|c: char| c.is_ascii_digit());
        match field.trim_matches(quotes) {
            "at" if is_number && field == "\"at\"" && before.contains('{') => return true,
            "at" => has_place |= is_number,
            "do" => {
                says_what = true;
                has_place |= is_step;
            }
            "fault" | "failed" => says_what = true,
            _ => {}
        }
    }
    has_place && says_what
}

fn what_it_lacks(object: &Object) -> String {
    let lacks = match (object.has_non_null("at"), object.has("do")) {
        (false, _) => "`at`",
        (true, true) => "`node`",
        (true, false) => "`node`, `fault` or `failed`",
    };
    match object.first_unknown(&[&Vec::from_iter(known_fields()), &RUNNER_FIELDS]) {
        Some(field) => format!(
            "it lacks {lacks}, and has the unknown field \"{}\"",
            shorten(field, 40)
        ),
        None => format!("it lacks {lacks}"),
    }
}
