//! Finds where the fields, tables and rows of a scenario file are in its text.

use crate::scenario::schema::shorten;
use crate::scenario::value::{self, Value};
use crate::scenario::{Scenario, TimedAction};
use core::ops::Range;
use toml::de::{DeTable, DeValue};

/// The most parts in a path, as in `steps.0.title`.
const MAX_DEPTH: usize = 3;

#[derive(Debug)]
pub(super) struct Item {
    /// The item's path, such as `nodes`, `raft`, `raft.pre_vote` or `actions.0`.
    pub path: String,
    /// A field with its value, a row, or the header of a table.
    pub span: Range<usize>,
}

/// Lists the items in the order of the text. The list is empty if the text is not TOML.
pub(super) fn items(text: &str) -> Vec<Item> {
    let mut items = Vec::new();
    if let Ok(file) = DeTable::parse(text) {
        add_parts(&mut items, "", &DeValue::Table(file.into_inner()), 1);
    }
    items.sort_by_key(|item| item.span.start);
    items
}

fn add_parts(items: &mut Vec<Item>, prefix: &str, of: &DeValue<'_>, depth: usize) {
    let fields = of.as_table().into_iter().flatten();
    let fields = fields.map(|(name, value)| (shorten(name.get_ref()), name.span(), value));
    let rows = of.as_array().into_iter().flatten().enumerate();
    let rows = rows.map(|(index, row)| (index.to_string(), row.span(), row));
    for (name, head, value) in fields.chain(rows) {
        let path = format!("{prefix}{name}");
        if depth < MAX_DEPTH {
            add_parts(items, &format!("{path}."), value.get_ref(), depth + 1);
        }
        let span = head.start.min(value.span().start)..head.end.max(value.span().end);
        items.push(Item { path, span });
    }
}

/// Lists the actions of the text, each with the index of its row in `items`.
pub(super) fn timed_actions<'a>(
    text: &str,
    items: &'a [Item],
    scenario: &'a Scenario,
) -> impl Iterator<Item = (usize, TimedAction)> + use<'a> {
    let rows = match value::parse(text).map(|mut file| file.remove("actions")) {
        Ok(Some(Value::Array(rows))) => rows,
        _ => Vec::new(),
    };
    items.iter().enumerate().filter_map(move |(index, item)| {
        let number: usize = item.path.strip_prefix("actions.")?.parse().ok()?;
        Some((index, scenario.read_action(rows.get(number)?.clone()).ok()?))
    })
}

pub(super) fn line_start(text: &str, at: usize) -> usize {
    text[..at].rfind('\n').map_or(0, |end| end + 1)
}
