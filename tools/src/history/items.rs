//! Iterates over the top-level values of an EDN or JSON file, which one pair of brackets may
//! enclose.
//!
//! Libraries parse each value. This module tracks the line numbers, which they don't report.

use anyhow::{Result, bail};

pub struct Items<'a> {
    text: &'a str,
    rest: &'a str,
    /// The line in which `rest` begins, counted from 1.
    pub line: usize,
    open_bracket: Option<OpenBracket>,
    has_begun: bool,
}

/// A bracket that encloses all items of the file.
#[derive(Clone, Copy)]
struct OpenBracket {
    /// The character that must end the file.
    closing: char,
    line: usize,
}

impl<'a> Items<'a> {
    pub fn new(text: &'a str) -> Items<'a> {
        Items {
            text,
            rest: text,
            line: 1,
            open_bracket: None,
            has_begun: false,
        }
    }

    /// The text from the next value on. The caller must [`take`](Items::take) that value.
    pub fn next(&mut self) -> Result<Option<&'a str>> {
        self.skip_blanks();
        if !self.has_begun && self.rest.starts_with(['[', '(']) {
            let closing = if self.rest.starts_with('[') { ']' } else { ')' };
            self.open_bracket = Some(OpenBracket {
                closing,
                line: self.line,
            });
            self.take(1);
            self.skip_blanks();
        }
        self.has_begun = true;
        match self.open_bracket {
            Some(OpenBracket { closing, line }) if self.rest.is_empty() => {
                bail!(
                    "line {line}: the `{closing}` for this bracket is missing; is the file truncated?"
                )
            }
            Some(OpenBracket { closing, .. }) if self.rest.starts_with(closing) => {
                self.take(1);
                self.skip_blanks();
                if !self.rest.is_empty() {
                    let location = self.location(0);
                    bail!(
                        "{location}: text follows the closing `{closing}`; a file must contain only one history"
                    );
                }
                Ok(None)
            }
            _ => Ok((!self.rest.is_empty()).then_some(self.rest)),
        }
    }

    pub fn take(&mut self, bytes: usize) {
        let (taken, rest) = self.rest.split_at(bytes);
        self.line += taken.matches('\n').count();
        self.rest = rest;
    }

    /// Takes the rest of a line that stands before or between the values, and returns it.
    pub fn take_line(&mut self) -> &'a str {
        let line = self.rest.split('\n').next().unwrap_or_default();
        self.take(line.len());
        // The opening bracket may still follow a skipped line.
        self.has_begun = self.open_bracket.is_some();
        line
    }

    /// Formats the line and column of the position `ahead` bytes into the remaining text.
    pub fn location(&self, ahead: usize) -> String {
        let end = self.text.len() - self.rest.len() + ahead;
        let before = self.text.char_indices().take_while(|(at, _)| *at < end);
        let (line, column) = before.fold((1, 1), |(line, column), (_, letter)| match letter {
            '\n' => (line + 1, 1),
            _ => (line, column + 1),
        });
        format!("line {line}, column {column}")
    }

    /// Skips white space and comments. In EDN, commas are white space, and `;` begins a comment.
    fn skip_blanks(&mut self) {
        loop {
            let is_blank = |letter: char| letter.is_whitespace() || letter == ',';
            self.take(self.rest.len() - self.rest.trim_start_matches(is_blank).len());
            if !self.rest.starts_with(';') {
                return;
            }
            self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
        }
    }
}
