//! An error in a scenario file, with its line and column.

use super::schema::FieldError;
use core::fmt;
use flotilla_types::cause_of_syntax_error;
use toml::de::DeTable;

/// An error that displays its line with a caret below the column. The line and the message are cut
/// to a readable width, because a file can come from anywhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// The line, counted from 1.
    pub line: u64,
    /// The column, counted from 1, in characters.
    pub column: u64,
    pub message: String,
    /// The part of the line around the column.
    excerpt: String,
    /// The offset of the column in `excerpt`.
    caret: usize,
}

/// How many characters of the line are shown before the column.
const CHARS_BEFORE: usize = 50;
/// How many characters of the line are shown from the column on.
const CHARS_AFTER: usize = 30;
/// The maximum length of a message in characters, because it may quote the text.
const MAX_MESSAGE_CHARS: usize = 400;

impl SyntaxError {
    pub(super) fn new(text: &str, error: &toml::de::Error) -> SyntaxError {
        let start = error.span().map_or(0, |span| span.start);
        let cause = cause_of_syntax_error(text, start);
        SyntaxError::at(text, start, cause.as_deref().unwrap_or(error.message()))
    }

    /// Locates an error in a table, or at the top level if `table` is empty.
    pub(super) fn in_table(text: &str, table: &str, error: &FieldError) -> SyntaxError {
        let file = DeTable::parse(text).ok();
        let mut within = file.as_ref().map(|file| file.get_ref());
        let mut start = 0;
        for name in [Some(table), error.word.as_deref()].into_iter().flatten() {
            if let Some((key, value)) = within.and_then(|table| table.get_key_value(name)) {
                start = key.span().start;
                within = value.get_ref().as_table();
            }
        }
        SyntaxError::at(text, start, &error.message)
    }

    /// Locates an error in one of the tables `[[list]]`, which are counted from 0.
    pub(super) fn in_list(text: &str, list: &str, index: usize, error: &FieldError) -> SyntaxError {
        let offset = offset_in_list(text, list, index, error.word.as_deref());
        SyntaxError::at(text, offset.unwrap_or(0), &error.message)
    }

    /// Locates an error in an action. Actions are numbered from 1.
    pub(super) fn in_action(text: &str, number: usize, error: &FieldError) -> SyntaxError {
        let offset = offset_in_action(text, number, error.word.as_deref());
        SyntaxError::at(text, offset.unwrap_or(0), &error.message)
    }

    pub(super) fn at(text: &str, start: usize, message: &str) -> SyntaxError {
        let boundaries = (0..=start.min(text.len())).rev();
        let start = boundaries.into_iter().find(|at| text.is_char_boundary(*at));
        let start = start.expect("0 is a boundary");
        let line_start = text[..start].rfind('\n').map_or(0, |at| at + 1);
        let before: Vec<char> = text[line_start..start].chars().collect();
        let after = text[start..].chars().take_while(|c| *c != '\n');
        let shown = &before[before.len().saturating_sub(CHARS_BEFORE)..];
        SyntaxError {
            line: 1 + text[..start].matches('\n').count() as u64,
            column: 1 + before.len() as u64,
            message: message.chars().take(MAX_MESSAGE_CHARS).collect(),
            excerpt: shown
                .iter()
                .copied()
                .chain(after.take(CHARS_AFTER))
                .map(printable)
                .collect(),
            caret: shown.len(),
        }
    }
}

/// Returns the offset of `word` in the action with this number, or else of the action.
fn offset_in_action(text: &str, number: usize, word: Option<&str>) -> Option<usize> {
    let file = DeTable::parse(text).ok()?;
    let actions = file.get_ref().get("actions")?;
    let row = actions.get_ref().get(number - 1)?;
    let field = || row.get_ref().as_table()?.get_key_value(word?);
    let inside = || text.get(row.span())?.find(word?);
    Some(match field() {
        Some((name, _)) => name.span().start,
        None => row.span().start + inside().unwrap_or(0),
    })
}

/// Returns the offset of the value of `word` in one row of a list, or else of the row.
fn offset_in_list(text: &str, list: &str, index: usize, word: Option<&str>) -> Option<usize> {
    let file = DeTable::parse(text).ok()?;
    let row = file.get_ref().get(list)?.get_ref().get(index)?;
    let field = word.and_then(|word| row.get_ref().get(word));
    Some(field.unwrap_or(row).span().start)
}

/// Replaces a control character with a space, so that it can't move the caret or the cursor.
fn printable(c: char) -> char {
    if c.is_control() { ' ' } else { c }
}

impl fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line;
        let column = self.column;
        let message = &self.message;
        writeln!(f, "line {line}, column {column}: {message}")?;
        writeln!(f, "  | {}", self.excerpt.trim_end())?;
        write!(f, "  | {:width$}^", "", width = self.caret)
    }
}
