//! What an editor needs to know about the text of a scenario. Places are offsets in bytes.
//!
//! `items.rs` finds the parts of a text, `comments.rs` moves comments to another one, and
//! `cursor.rs` and `complete.rs` say what can be typed at a place.

use super::model::Scenario;
use super::parse::ScenarioError;
use super::story::{StoryStep, lines};
use super::syntax::SyntaxError;
use super::write::add_table;
use core::ops::Range;
use flotilla_types::{ConfigError, Duration, Instant, SmallMap};
use items::{Item, items, line_start, timed_actions};

mod comments;
mod complete;
mod cursor;
mod items;
mod reference;
#[cfg(test)]
mod tests;

pub use comments::Comments;
pub use complete::{Completion, complete};
pub use reference::fields_of;

/// Returns the part of the text that an error is about, and the error without its place.
#[must_use]
pub fn locate(text: &str, error: &ScenarioError) -> (Range<usize>, String) {
    match error {
        ScenarioError::Syntax(error) | ScenarioError::Action { error, .. } => {
            (pointed_at(text, error), error.message.clone())
        }
        ScenarioError::Impossible(wrong) => (named_by(text, wrong), error.to_string()),
        ScenarioError::Version { .. } => (span_of(&items(text), "flotilla"), error.to_string()),
        ScenarioError::TooLarge { .. } | ScenarioError::NoVersion => (0..0, error.to_string()),
    }
}

fn span_of(items: &[Item], path: &str) -> Range<usize> {
    let item = items.iter().find(|item| item.path == path);
    item.map_or(0..0, |item| item.span.clone())
}

/// Returns the field or the word that begins at the error's column.
fn pointed_at(text: &str, error: &SyntaxError) -> Range<usize> {
    let before = text.split_inclusive('\n').take(error.line as usize - 1);
    let line: usize = before.map(str::len).sum();
    let before = text[line..].chars().take(error.column as usize - 1);
    let start = line + before.map(char::len_utf8).sum::<usize>();
    let is_value = text[start..].starts_with(['"', '\'', '[']);
    let is_meant =
        |item: &Item| item.span.start == start || (is_value && item.span.contains(&start));
    if let Some(item) = items(text).into_iter().rfind(is_meant) {
        return item.span;
    }
    let length = text[start..].find(|c: char| c.is_whitespace() || "\"',]}".contains(c));
    start..length.map_or(text.len(), |length| start + length)
}

/// Returns the span of the setting that an error names. If the text omits that setting, it looks
/// for the one that conflicts with it.
fn named_by(text: &str, error: &ConfigError) -> Range<usize> {
    let items = items(text);
    let is_named = |item: &&Item| {
        let name = item.path.split_once('.');
        name.is_some_and(|(_, name)| name.contains('_') && error.accepted.contains(name))
    };
    let found = items
        .iter()
        .find(|item| item.path == error.field)
        .or_else(|| items.iter().find(is_named))
        .or_else(|| items.iter().find(|item| error.field.contains(&item.path)));
    found.map_or(0..0, |item| item.span.clone())
}

/// Returns the place of each field, table and row, by its path.
pub(super) fn spans(text: &str) -> SmallMap<String, Range<usize>> {
    let mut items = items(text);
    items.sort_by(|one, other| one.path.cmp(&other.path));
    items
        .into_iter()
        .map(|item| (item.path, item.span))
        .collect()
}

/// Returns the time and the place of each action, in the order in which they happen.
#[must_use]
pub fn action_places(text: &str, scenario: &Scenario) -> Vec<(Instant, usize)> {
    let items = items(text);
    let actions = timed_actions(text, &items, scenario);
    let mut places = Vec::from_iter(actions.map(|(at, timed)| (timed.at, items[at].span.start)));
    places.sort_unstable();
    places
}

/// Adds a step to the story, after `before` others, and lets the run last until then. Also returns
/// the place of the step's title.
#[must_use]
pub fn with_step(
    text: &str,
    scenario: &Scenario,
    before: usize,
    step: &StoryStep,
) -> (String, Range<usize>) {
    let mut text = text.to_owned();
    if let Some(at) = step.at.filter(|at| *at > Duration::micros(scenario.end.0)) {
        let end = span_of(&items(&text), "end");
        text.replace_range(end, &format!("end = \"{at}\""));
    }

    let items = items(&text);
    let start_of = |path: &str| Some(items.iter().find(|item| item.path == path)?.span.start);
    let next = start_of(&format!("steps.{before}"));
    let fields = lines(|to| step.write_fields(to));
    if start_of("steps.0").is_some_and(|first| text[first..].starts_with('{')) {
        // TOML allows no `[[steps]]` after `steps = [{ … }]`.
        let row = format!("{{ {} }}", Vec::from_iter(fields).join(", "));
        match next {
            Some(next) => text.insert_str(next, &format!("{row},\n  ")),
            None => {
                let last = span_of(&items, &format!("steps.{}", before - 1));
                text.insert_str(last.end, &format!(",\n  {row}"));
            }
        }
    } else {
        let mut table = String::new();
        add_table(&mut table, "[steps]", fields);
        match next.map(|next| start_of_comments(&text, next)) {
            Some(offset) => text.insert_str(offset, &format!("{}\n", table.trim_start())),
            None => text = format!("{}\n{table}", text.trim_end()),
        }
    }

    let field = span_of(&items::items(&text), &format!("steps.{before}.title"));
    let quote = text[field.clone()].find(['"', '\'']);
    let title = quote.map_or(0..0, |quote| field.start + quote + 1..field.end - 1);
    (text, title)
}

/// Returns where the line of `at` begins, together with the comments directly above it.
fn start_of_comments(text: &str, at: usize) -> usize {
    let mut offset = line_start(text, at);
    while let Some(above) = offset.checked_sub(1).map(|end| line_start(text, end))
        && text[above..offset].trim_start().starts_with('#')
    {
        offset = above;
    }
    offset
}
