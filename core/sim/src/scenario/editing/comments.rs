//! Keeps a user's comments when a scenario file is written anew, by copying them to the new text.

use super::items::{Item, items, line_start, timed_actions};
use crate::scenario::Scenario;
use crate::scenario::write::WrittenScenario;
use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet};
use toml_parser::Source;
use toml_parser::lexer::TokenKind;

/// The comments of a file. A file that has none leaves nothing here.
#[derive(Debug, Default)]
pub struct Comments {
    source: String,
    spans: Vec<Range<usize>>,
    items: Vec<Item>,
}

impl Comments {
    #[must_use]
    pub fn of(source: &str) -> Comments {
        let tokens = Source::new(source).lex();
        let comments = tokens.filter(|token| token.kind() == TokenKind::Comment);
        let spans =
            Vec::from_iter(comments.map(|comment| comment.span().start()..comment.span().end()));
        if spans.is_empty() {
            return Comments::default();
        }
        Comments {
            source: source.into(),
            spans,
            items: named_items(source),
        }
    }

    /// Returns `written` with these comments. Each stays with the field, table or action that it
    /// followed or preceded. If that item is gone, as a setting with its default is, its whole line
    /// becomes a comment above the next item.
    #[must_use]
    pub fn added_to(&self, scenario: WrittenScenario) -> String {
        if self.spans.is_empty() {
            return scenario.text;
        }

        // Find the items that both texts have.
        let source = self.source.as_str();
        let written = scenario.text.as_str();
        let mut lines = BTreeMap::new();
        for item in items_but_actions(&scenario).chain(self.actions_in(&scenario)) {
            if let Some(indent) = indent_before(written, item.span.start) {
                lines.insert(item.path, (indent, item.span));
            }
        }
        let mut kept = Vec::from_iter(&self.items);
        kept.retain(|item| lines.contains_key(&item.path));

        // Choose an offset in the new text for each comment.
        let mut added = Vec::from_iter(self.spans.iter().map(|span| {
            let comment = source[span.clone()].trim_end();
            let next = kept.partition_point(|item| item.span.start < span.start);
            if let Some(item) = next.checked_sub(1).map(|last| kept[last])
                && is_behind(source, &item.span, span.start)
            {
                let (_, line) = &lines[&item.path];
                // The list of actions spans many lines, so its comment goes behind the first one.
                // Any other goes behind the item's end.
                let from = if item.path == "actions" {
                    line.start
                } else {
                    line.end
                };
                let end = written[from..]
                    .find('\n')
                    .map_or(written.len(), |length| from + length);
                return (end, format!(" {comment}"));
            }
            // U+FEFF is the byte order mark with which a file may begin.
            let comment = match source[line_start(source, span.start)..span.start].trim() {
                "" | "\u{feff}" => comment.into(),
                gone => format!("# {gone} {comment}"),
            };
            match kept.get(next).map(|item| &lines[&item.path]) {
                Some((indent, line)) => (line.start - indent.len(), format!("{indent}{comment}\n")),
                None => (written.len(), format!("{comment}\n")),
            }
        }));

        added.sort_by_key(|(offset, _)| *offset);
        let mut text = String::new();
        let mut copied = 0;
        for (offset, comment) in added {
            text.extend([&written[copied..offset], &comment]);
            copied = offset;
        }
        text + &written[copied..]
    }

    /// Lists the actions of `scenario` that the commented file has too.
    fn actions_in(&self, scenario: &WrittenScenario) -> impl Iterator<Item = Item> {
        let known = BTreeSet::from_iter(self.items.iter().map(|item| item.path.as_str()));
        scenario.rows.iter().filter_map(move |span| {
            let row = &scenario.text[span.clone()];
            known.contains(row).then(|| Item {
                path: row.into(),
                span: span.clone(),
            })
        })
    }
}

/// Lists the other items of `scenario`. It doesn't parse the actions, because the playground writes
/// the file after each new one.
fn items_but_actions(scenario: &WrittenScenario) -> impl Iterator<Item = Item> {
    let WrittenScenario { text, rows } = scenario;
    let start = rows.first().map_or(0, |row| row.start);
    let end = rows.last().map_or(0, |row| row.end + ",".len());
    let in_text = move |at: usize| if at < start { at } else { at + end - start };

    let items = items(&[&text[..start], &text[end..]].concat());
    items.into_iter().map(move |Item { path, span }| Item {
        path,
        span: in_text(span.start)..in_text(span.end),
    })
}

/// Lists the items of a text. An action is named by what it does, because its number changes with
/// the actions before it. Its fields are left out.
fn named_items(text: &str) -> Vec<Item> {
    let mut items = items(text);
    if let Ok(scenario) = Scenario::parse(text) {
        for (index, timed) in Vec::from_iter(timed_actions(text, &items, &scenario)) {
            items[index].path = timed.to_toml();
        }
    }
    items.retain(|item| !item.path.starts_with("actions."));
    items
}

/// Returns the indentation before `at`, or `None` if other text precedes it on its line.
fn indent_before(text: &str, at: usize) -> Option<&str> {
    let before = text[..at].trim_end_matches(' ');
    let begins_line = before.is_empty() || before.ends_with('\n');
    begins_line.then(|| &text[before.len()..at])
}

/// Tells whether a comment stands in the first or the last line of an item.
fn is_behind(text: &str, item: &Range<usize>, comment: usize) -> bool {
    let from = if item.end <= comment {
        item.end
    } else {
        item.start
    };
    !text[from..comment].contains('\n')
}
