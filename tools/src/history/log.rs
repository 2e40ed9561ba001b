//! Reads Jepsen's events from lines of text: `history.txt`, `jepsen.log`, and what it prints while
//! it runs.
//!
//! An event is its process, type, function and value, with tabs between them. An error may follow,
//! in no particular notation (`op->str` in Jepsen's `print.clj`).

use super::jepsen::Event;
use super::notes::{NEMESIS, NO_OPERATION, Notes};
use super::{Content, edn};
use anyhow::{Context, Result, ensure};
use clojure_reader::edn::Edn;

/// The names of the logger that prints events, in older and newer versions of Jepsen.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];
const FORM: &str =
    "an event has a process, a type, a function and a value, like `1 :invoke :write 5`";

pub fn has_logged_events(text: &str) -> bool {
    text.lines().filter_map(message).any(is_event)
}

pub fn has_events(text: &str) -> bool {
    text.lines().any(is_event)
}

pub fn read(text: &str) -> Result<Content<'_>> {
    // In a log, read only lines with a logger's name, because its final report quotes events again.
    let is_log = has_logged_events(text);

    let mut events = Vec::new();
    let mut notes = Notes::default();
    for (number, line) in (1..).zip(text.lines()) {
        let columns = if is_log { message(line) } else { Some(line) };
        match columns.filter(|columns| is_event(columns)) {
            // The nemesis, Jepsen's fault injector, logs arbitrary Java objects, so don't parse
            // them.
            Some(columns) if word(columns).0 == ":nemesis" => notes.add(NEMESIS, number),
            Some(columns) => {
                let event = event(number, columns);
                events.push(event.with_context(|| format!("line {number}"))?);
            }
            None if line.trim().is_empty() => {}
            None => {
                let begins_test = line.contains("jepsen.core") && line.contains("Running test");
                ensure!(
                    !begins_test || events.is_empty(),
                    "line {number}: a second test begins; give each test a file of its own"
                );
                notes.add(NO_OPERATION, number);
            }
        }
    }
    Ok(Content::Events(events, notes))
}

/// What follows the name of the logger. Layouts put `:`, `]` or ` - ` between them.
fn message(line: &str) -> Option<&str> {
    let (_, rest) = LOGGERS.iter().find_map(|logger| line.split_once(logger))?;
    let rest = rest.trim_start_matches([':', ']']).trim_start();
    Some(rest.strip_prefix("- ").unwrap_or(rest))
}

/// Tells whether a line looks like an event. The test is generous, so that a corrupt event gets an
/// error and is not skipped.
fn is_event(text: &str) -> bool {
    let (process, rest) = word(text);
    let (kind, _) = word(rest);
    let has_type = [":invoke", ":ok", ":fail", ":info"].contains(&kind);
    let has_tab = rest.starts_with('\t');
    match process.parse::<i64>() {
        Ok(_) => has_tab || kind.starts_with(':'),
        Err(_) => has_type && (has_tab || process == ":nemesis"),
    }
}

/// The first word, and what follows it.
fn word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()))
}

fn event(line: usize, columns: &str) -> Result<Event<'_>> {
    let (client, rest) = word(columns);
    let (kind, rest) = word(rest);
    let (function, rest) = word(rest);
    let (value, error) = edn::first(rest).context(FORM)?;
    ensure!(
        error.is_empty() || error.starts_with(char::is_whitespace),
        "`{}` is not one value; {FORM}",
        word(rest).0
    );

    let name = |word: &str| word.trim_matches([':', '"']).to_string();
    Ok(Event {
        line,
        index: None,
        time: None,
        has_value: true,
        misnamed_fields: Vec::new(),
        client: name(client),
        kind: name(kind),
        function: name(function),
        key: Edn::Nil,
        value,
        has_error: !error.trim().is_empty(),
    })
}
