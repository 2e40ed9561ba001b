//! Reads one row of a table: a name if it has one, then terms, and perhaps `down`.

use super::error::Problem;
use super::{LogTable, TableRow};
use flotilla_types::Term;

/// The characters between two cells, in Markdown, spreadsheets and lists.
pub(super) const SEPARATORS: [char; 4] = ['|', '\t', ';', ','];
const BRACKETS: [char; 6] = ['[', ']', '(', ')', '{', '}'];
pub(super) const DOWN: [&str; 2] = ["down", "crashed"];
const UP: [&str; 2] = ["up", "running"];
const NO_ENTRY: [&str; 8] = ["-", "–", "—", "_", ".", "∅", "empty", "none"];

/// The text of a row, divided after its name.
#[derive(Clone, Copy)]
pub(super) struct RowText<'a> {
    pub line: usize,
    pub whole: &'a str,
    pub name: Option<&'a str>,
    pub rest: &'a str,
}

impl<'a> RowText<'a> {
    pub fn new(line: usize, text: &'a str) -> RowText<'a> {
        let whole = text.trim().strip_prefix('|').unwrap_or(text).trim();
        let (name, rest) = split_name(whole).unwrap_or(("", whole));
        let name = name.trim_start_matches(['-', '•', ' ']).trim();
        RowText {
            line,
            whole,
            name: (!name.is_empty()).then_some(name),
            rest,
        }
    }

    /// Takes the first cell as the name, even if it is a number.
    pub fn name_by_first_cell(&mut self) {
        if self.name.is_none()
            && let Some((name, rest)) = self.whole.split_once(SEPARATORS)
        {
            self.name = Some(name.trim());
            self.rest = rest;
        }
    }

    /// Reads the row, and calls its server `default_name` if it has no name.
    pub fn read(&self, default_name: &str) -> Result<TableRow, Problem> {
        let is_down = |word: &str| is_one_of(word.trim_matches(BRACKETS), &DOWN);
        let name = self.name.unwrap_or(default_name).split_whitespace();
        let name = Vec::from_iter(name.filter(|word| !is_down(word))).join(" ");

        let is_allowed = |letter: char| letter.is_alphanumeric() || " _-.()".contains(letter);
        if !name.starts_with(|letter: char| letter.is_alphanumeric() || letter == '(')
            || !name.chars().all(is_allowed)
            || name.chars().count() > LogTable::MAX_NAME
        {
            return Err(Problem::BadName);
        }

        let in_name = self.name.unwrap_or_default().split_whitespace();
        Ok(TableRow {
            name,
            terms: terms(self.rest)?,
            is_down: in_name.chain(words(self.rest)).any(is_down),
        })
    }
}

/// Divides a row after its name, if it has one.
fn split_name(text: &str) -> Option<(&str, &str)> {
    let (first_cell, other_cells) = text.split_once(SEPARATORS).unwrap_or((text, ""));
    // `S1: 1 2` or `S1 = 1 2`
    if first_cell.contains([':', '=']) {
        let (name, rest) = text.split_once([':', '='])?;
        return Some((name, rest.trim().strip_prefix(SEPARATORS).unwrap_or(rest)));
    }

    let first_word = first_cell.split([' ', '[']).next()?;
    let is_label = looks_like_list_label(first_word) && first_word != text;
    let can_be_name = is_label || first_word.contains(char::is_alphabetic);
    if !can_be_name || describes_log(first_word) {
        return None;
    }

    // `S1 | 1 | 2`
    if first_cell.trim() == first_word {
        return Some((trim_label_suffix(first_word), other_cells));
    }

    // A number after `a)`, `A` or `S1` is a term, but after `Server` it may be part of the name.
    let is_whole_name =
        is_label || first_word.len() == 1 || first_word.contains(|c: char| c.is_ascii_digit());
    let cell_has_terms = is_whole_name && words(first_cell).any(is_number);
    let is_table_column = text[first_cell.len()..].starts_with(['|', '\t']);
    if is_table_column && !cell_has_terms {
        // `Server 1 | 1 | 2`
        Some((first_cell, other_cells))
    } else {
        // `S1 1, 2`
        Some((trim_label_suffix(first_word), &text[first_word.len()..]))
    }
}

/// Tells whether a word is like `(a)`, `a)` or `1.`.
fn looks_like_list_label(word: &str) -> bool {
    word.len() > 1 && word.ends_with([')', '.'])
}

/// Turns `a)` and `a.` into `a`, but keeps `(a)`.
fn trim_label_suffix(word: &str) -> &str {
    if word.contains('(') {
        word
    } else {
        word.trim_end_matches([')', '.'])
    }
}

/// Tells whether a string has only words such as `empty` or `down`.
fn describes_log(text: &str) -> bool {
    words(text).all(|word| is_one_of(word, &NO_ENTRY) || is_one_of(word, &DOWN))
}

/// Reads the terms of one log.
fn terms(text: &str) -> Result<Vec<Term>, Problem> {
    let mut terms = Vec::new();
    let mut has_ended = false;
    for cell in text.trim().split(SEPARATORS) {
        has_ended |= cell.trim().is_empty();
        for word in words(cell).filter(|word| !is_one_of(word, &DOWN) && !is_one_of(word, &UP)) {
            if is_one_of(word, &NO_ENTRY) {
                has_ended = true;
                continue;
            }
            match term(word)? {
                Term::ZERO => return Err(Problem::TermZero),
                _ if has_ended => return Err(Problem::Gap),
                term => terms.push(term),
            }
        }
    }

    // Each kind of separator must stand between all terms or none: `1 2, 1 3` may be two logs.
    for separator in SEPARATORS.into_iter().chain([']', ')']) {
        let parts = text
            .split(separator)
            .filter(|part| words(part).any(is_number));
        if (2..terms.len()).contains(&parts.count()) {
            return Err(Problem::MixedSeparators);
        }
    }
    if terms.len() > LogTable::MAX_ENTRIES {
        return Err(Problem::ManyEntries);
    }
    Ok(terms)
}

pub(super) fn term(word: &str) -> Result<Term, Problem> {
    if !is_number(word) {
        return Err(Problem::NoTerm(word.into()));
    }
    let term = word.parse().ok().map(Term);
    term.filter(|&term| term <= LogTable::MAX_TERM)
        .ok_or_else(|| Problem::HighTerm(word.into()))
}

/// Splits a string at spaces, separators and brackets.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter| letter == ' ' || SEPARATORS.contains(&letter) || BRACKETS.contains(&letter))
        .filter(|word| !word.is_empty())
}

pub(super) fn is_number(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn is_one_of(word: &str, list: &[&str]) -> bool {
    list.iter().any(|known| known.eq_ignore_ascii_case(word))
}
