//! Reads Jepsen's events from maps in EDN, the notation of Clojure: `history.edn`, and files of
//! Knossos.

use super::Content;
use super::fields::resembles;
use super::items::Items;
use super::jepsen::{Event, MisnamedField};
use super::notes::{NO_OPERATION, Notes};
use anyhow::{Context, Result, anyhow, bail, ensure};
use clojure_reader::edn::{self, Edn};
use clojure_reader::error::{Code, Error};

const EXAMPLE: &str = "{:process 0, :type :invoke, :f :write, :value 1}";
pub const FIELDS: [&str; 8] = [
    "process", "type", "f", "key", "value", "error", "index", "time",
];
/// The deepest nesting of values that is accepted, as in `serde_json`.
const MAX_DEPTH: usize = 128;

/// Whether the text begins with a map of keywords, which may have a tag like `#jepsen.history.Op`.
pub fn is_map(text: &str) -> bool {
    let is_name = |letter: char| letter.is_alphanumeric() || "._-/".contains(letter);
    let tagged = text.strip_prefix('#');
    let map = tagged.map_or(text, |tag| tag.trim_start_matches(is_name).trim_start());
    let fields = map.strip_prefix('{');
    fields.is_some_and(|fields| fields.trim_start().starts_with(':'))
}

pub fn read(text: &str) -> Result<Content<'_>> {
    let mut events = Vec::new();
    let mut notes = Notes::default();
    let mut items = Items::new(text);
    while let Some(rest) = items.next()? {
        let line = items.line;
        if !is_map(rest) {
            let skipped = items.take_line();
            let is_malformed = skipped.contains(['{', '}']) || skipped.contains(":process");
            ensure!(
                !is_malformed,
                "line {line}: an event must be a map, such as {EXAMPLE}"
            );
            notes.add(NO_OPERATION, line);
            continue;
        }

        let (map, after) = edn::read(rest).map_err(|error| {
            // The parser notices a missing bracket only at the end of the file, so point at the
            // start of the map in that case.
            let ahead = if error.code == Code::UnexpectedEOF {
                0
            } else {
                error.ptr.unwrap_or(0)
            };
            let location = items.location(ahead);
            anyhow!(
                "{location}: {}, in the map from line {line}",
                reason(&error)
            )
        })?;
        items.take(rest.len() - after.len());
        check_depth(&map, MAX_DEPTH).with_context(|| format!("line {line}"))?;
        events.push(event(line, &map, &mut notes).with_context(|| format!("line {line}"))?);
    }
    Ok(Content::Events(events, notes))
}

pub fn event<'a>(line: usize, map: &Edn<'a>, notes: &mut Notes) -> Result<Event<'a>> {
    let map = match map {
        Edn::Tagged(_, map) => map,
        map => map,
    };
    let Edn::Map(fields) = map else {
        bail!("an event must be a map, such as {EXAMPLE}");
    };

    let nil = Edn::Nil;
    let field = |name: &'static str| fields.get(&Edn::Key(name.into())).unwrap_or(&nil);
    let required = |wanted: &'static str| {
        let value = field(wanted);
        ensure!(
            *value != Edn::Nil,
            "`{wanted}` is missing; expected an event such as {EXAMPLE}"
        );
        Ok(name(value))
    };
    let number = |name| match field(name) {
        Edn::Int(number) => Some(*number),
        _ => None,
    };
    let has = |name: &'static str| fields.contains_key(&Edn::Key(name.into()));

    let client = required("process")?;
    // Collect unknown fields that may be misnamed. The events of the nemesis, Jepsen's fault
    // injector, are skipped later, so their fields don't matter.
    let mut misnamed_fields = Vec::new();
    for (key, value) in fields {
        if client == "nemesis" || matches!(key, Edn::Key(key) if FIELDS.contains(&&**key)) {
            continue;
        }
        let written = name(key);
        notes.ignored(&written, line);
        let mut missing = ["key", "value", "error"]
            .into_iter()
            .filter(|expected| !has(expected));
        if let Some(missing) = missing.find(|expected| resembles(&written, expected)) {
            misnamed_fields.push(MisnamedField {
                written,
                missing,
                value: value.clone(),
            });
        }
    }

    Ok(Event {
        line,
        index: number("index"),
        time: number("time"),
        has_value: has("value"),
        misnamed_fields,
        client,
        kind: required("type")?,
        function: required("f")?,
        key: field("key").clone(),
        value: field("value").clone(),
        has_error: *field("error") != Edn::Nil,
    })
}

/// The first value of a string, and what follows it.
pub fn first(text: &str) -> Result<(Edn<'_>, &str)> {
    let (value, rest) = edn::read(text).map_err(|error| anyhow!(reason(&error)))?;
    check_depth(&value, MAX_DEPTH)?;
    Ok((value, rest))
}

/// Refuses a value that is nested more than `max_depth` deep. The EDN library parses any depth, but
/// copies and prints values by recursion.
fn check_depth(value: &Edn, max_depth: usize) -> Result<()> {
    ensure!(
        max_depth > 0,
        "a value is nested more than {MAX_DEPTH} levels deep"
    );
    let check = |inner| check_depth(inner, max_depth - 1);
    match value {
        Edn::Vector(children) | Edn::List(children) => children.iter().try_for_each(check),
        Edn::Set(children) => children.iter().try_for_each(check),
        Edn::Map(children) => children.keys().chain(children.values()).try_for_each(check),
        Edn::Tagged(_, inner) => check(inner),
        _ => Ok(()),
    }
}

fn reason(error: &Error) -> String {
    match error.code {
        Code::UnexpectedEOF => "a value, a closing bracket or a closing quote is missing".into(),
        Code::UnmatchedDelimiter(bracket) => format!("`{bracket}` has no matching opening bracket"),
        Code::HashMapDuplicateKey => "duplicate key in a map".into(),
        Code::SetDuplicateKey => "duplicate element in a set".into(),
        Code::InvalidEscape => {
            r#"invalid escape sequence; expected one of \t, \r, \n, \\ and \""#.into()
        }
        Code::InvalidNumber | Code::InvalidRadix(_) => {
            "invalid number; strings must be quoted".into()
        }
        _ => "this is not valid EDN".into(),
    }
}

/// A keyword without its colon, or a string without its quotes.
pub fn name(value: &Edn) -> String {
    match value {
        Edn::Key(name) | Edn::Str(name) => name.trim_start_matches(':').into(),
        other => other.to_string(),
    }
}

/// The elements of a vector or a list.
pub fn elements<'v, 'a>(value: &'v Edn<'a>) -> Option<&'v [Edn<'a>]> {
    match value {
        Edn::Vector(elements) | Edn::List(elements) => Some(elements),
        _ => None,
    }
}

/// Formats a value so that equal values give equal strings: in Clojure, `1N` equals `1`, and
/// `(1 2)` equals `[1 2]`.
pub fn printed(value: &Edn) -> String {
    let plain = |value: &Edn| match value {
        Edn::BigInt(number) => number.to_string(),
        other => other.to_string(),
    };
    match elements(value) {
        Some(items) => format!(
            "[{}]",
            items.iter().map(plain).collect::<Vec<_>>().join(" ")
        ),
        None => plain(value),
    }
}
