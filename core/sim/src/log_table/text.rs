//! Reads a table as people type or paste it, and writes it in one form.
//!
//! A text with two meanings is refused, because a table that was misread gives wrong answers.

use super::error::{Problem, TableError};
use super::row::{self, RowText, SEPARATORS, is_number, is_one_of, words};
use super::{LogTable, TableRow, nodes};
use crate::bounds;
use flotilla_types::{Index, Term};
use std::fmt;
use std::iter;
use std::str::FromStr;

/// The words that begin the line with the present term.
const TERM_WORDS: [&str; 5] = ["term", "present", "current", "currentTerm", "current_term"];
/// The words that begin a header, and say what its numbers are.
const INDEX_WORDS: [&str; 7] = ["index", "indexes", "indices", "idx", "log", "entry", "slot"];
/// The words by which a remark says that a row's numbers are indexes.
const INDEX_REMARKS: [&str; 4] = ["index", "indexes", "indices", "idx"];
/// The words that begin a header, and say what the first column is.
const SERVER_WORDS: [&str; 6] = ["server", "servers", "node", "peer", "name", "id"];
/// Parts of the names of Raft's variables, such as `commitIndex` and `last_applied`.
const VARIABLE_WORDS: [&str; 6] = ["commit", "applied", "index", "term", "voted", "snapshot"];

/// A table, with the assumptions that were needed to read it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypedTable {
    pub table: LogTable,
    pub assumptions: Vec<Assumption>,
}

/// A choice of the parser that the author of a table may not expect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Assumption {
    /// The header begins after index `last`, so every log got the entries up to there.
    EarlierEntries { last: Index, term: Term },
    /// A line whose name looks like a variable of Raft was read as a server.
    VariableIsServer { line: usize, name: String },
}

impl FromStr for LogTable {
    type Err = TableError;

    fn from_str(text: &str) -> Result<LogTable, TableError> {
        text.parse().map(|typed: TypedTable| typed.table)
    }
}

impl FromStr for TypedTable {
    type Err = TableError;

    fn from_str(text: &str) -> Result<TypedTable, TableError> {
        if text.len() > LogTable::MAX_TEXT {
            return Err(Problem::LongText.at(1));
        }

        let text = plain(text);
        let (term_lines, mut texts): (Vec<_>, Vec<_>) = row_texts(&text).partition(is_present_term);
        refuse_title(&texts)?;
        let first_index = remove_header(&mut texts, &text)?;
        let mut rows = read_rows(&texts)?;

        let mut assumptions = Vec::from_iter(fill_in_before(first_index, &mut rows, &texts)?);
        for (row, text) in rows.iter().zip(&texts) {
            if is_like_a_variable(&row.name) {
                assumptions.push(Assumption::VariableIsServer {
                    line: text.line,
                    name: row.name.clone(),
                });
            }
        }

        let highest = highest_term(&rows);
        let term = match &term_lines[..] {
            [] => match joined_terms(&rows) {
                Some(index) => return Err(Problem::JoinedTerms(highest).at(texts[index].line)),
                None => highest,
            },
            [text] => present_term(text, highest).map_err(|problem| problem.at(text.line))?,
            [_, second, ..] => return Err(Problem::PresentTerm.at(second.line)),
        };
        let table = LogTable { term, rows };
        Ok(TypedTable { table, assumptions })
    }
}

impl fmt::Display for LogTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.term != highest_term(&self.rows) || joined_terms(&self.rows).is_some() {
            writeln!(f, "term {}", self.term)?;
        }
        for row in &self.rows {
            let terms = Vec::from_iter(row.terms.iter().map(Term::to_string)).join(" ");
            let terms = if terms.is_empty() { "-" } else { &terms };
            let down = if row.is_down { " down" } else { "" };
            writeln!(f, "{}: {terms}{down}", row.name)?;
        }
        Ok(())
    }
}

/// Removes quotes, emphasis and invisible marks, and leaves one kind of space and of line end.
fn plain(text: &str) -> String {
    // A fence of Markdown becomes a comment.
    let text = text.replace("\r\n", "\n").replace("```", "#");
    let letters = text.chars().filter_map(|letter| match letter {
        '\u{feff}' | '\u{200b}' | '*' | '`' | '"' | '\'' => None,
        '\r' | '\n' => Some('\n'),
        _ if letter.is_whitespace() && letter != '\t' => Some(' '),
        _ => Some(letter),
    });
    letters.collect()
}

/// Lists the rows of a text, without comments, empty lines and horizontal rules.
fn row_texts(text: &str) -> impl Iterator<Item = RowText<'_>> {
    let has_content = |text: &&str| {
        // A lone bracket opens or closes a list of logs.
        let is_filled = |cell: &str| !matches!(cell.trim(), "" | "[" | "]" | "{" | "}");
        !is_rule(text) && text.split(SEPARATORS).any(is_filled)
    };
    (1..).zip(text.lines()).flat_map(move |(line, text)| {
        let text = text.split_once('#').map_or(text, |(text, _comment)| text);
        let rows = text
            .split(" / ")
            .flat_map(|text| text.split_inclusive("],"));
        rows.filter(has_content)
            .map(move |text| without_remark(line, text))
    })
}

/// Divides a row that may end in a remark, such as `<- leader`. The remark is ignored, unless it is
/// all that identifies a header: `1 2 3 <- index`.
fn without_remark(line: usize, whole: &str) -> RowText<'_> {
    let Some((text, remark)) = whole.split_once("<-").or_else(|| whole.split_once('←')) else {
        return RowText::new(line, whole);
    };
    if text.trim().is_empty() || words(remark).any(|word| is_one_of(word, &row::DOWN)) {
        // Ignoring these would add a server or revive one, so they stay and are refused.
        return RowText::new(line, whole);
    }

    let is_index = words(remark).any(|word| is_one_of(word, &INDEX_REMARKS))
        && consists_of(remark.trim_start_matches('-').trim(), &INDEX_WORDS);
    let mut row = RowText::new(line, text);
    if is_index && row.name.is_none() {
        row.name = Some("index");
    }
    row
}

/// Whether a line only draws a horizontal rule. Single dashes between spaces are an empty log.
fn is_rule(line: &str) -> bool {
    line.chars().all(|letter| "-=+:| ".contains(letter))
        && ["--", "==", "|-", ":-", "-:"]
            .iter()
            .any(|part| line.contains(part))
}

fn is_present_term(text: &RowText) -> bool {
    text.name.is_some_and(|name| consists_of(name, &TERM_WORDS))
}

fn present_term(text: &RowText, highest: Term) -> Result<Term, Problem> {
    let values = words(text.rest).filter(|word| !is_one_of(word, &TERM_WORDS));
    let [value] = Vec::from_iter(values)[..] else {
        return Err(Problem::PresentTerm);
    };
    match row::term(value)? {
        term if term < highest => Err(Problem::LowPresentTerm(highest)),
        term => Ok(term),
    }
}

/// Refuses a first line such as `Logs:` or `Figure 7`, which would otherwise count as a server.
fn refuse_title(texts: &[RowText]) -> Result<(), TableError> {
    let [
        first @ RowText {
            name: Some(name), ..
        },
        second,
        ..,
    ] = texts
    else {
        return Ok(());
    };
    let has_log = match words(first.rest).count() {
        0 => false,
        1 => first.whole.contains([':', '=', '[']) || first.whole.contains(SEPARATORS),
        _ => true,
    };
    if is_like_a_server(name, second) || has_log || is_heading(name) {
        return Ok(());
    }
    Err(Problem::Title(name.chars().take(LogTable::MAX_NAME).collect()).at(first.line))
}

/// Whether the first row's name is as short as `(a)`, or begins like the next row.
fn is_like_a_server(name: &str, next: &RowText) -> bool {
    name.len() <= 3 || name.get(..2) == next.whole.get(..2)
}

fn is_like_a_variable(name: &str) -> bool {
    let name = name.to_lowercase();
    VARIABLE_WORDS.iter().any(|word| name.contains(word))
}

/// Removes the first row if it is a header, such as `index 10 11 12` or `| Server | Log |`. Returns
/// the index of the first column.
fn remove_header(texts: &mut Vec<RowText>, source: &str) -> Result<usize, TableError> {
    let [first, others @ ..] = &mut texts[..] else {
        return Ok(1);
    };
    let titles = words(first.rest).filter(|word| !is_one_of(word, &INDEX_WORDS));
    let titles: Vec<&str> = titles.collect();
    let first_title = titles.first().and_then(|title| title.parse::<u32>().ok());
    let first_index = first_title.unwrap_or(1).max(1);
    let indexes = (u64::from(first_index)..)
        .zip(&titles)
        .take_while(|(index, title)| title.parse() == Ok(*index))
        .count();

    let counts_up = indexes > 0 && indexes == titles.len();
    let is_underlined = source.lines().nth(first.line).is_some_and(is_rule);
    let is_header = match (first.name, others.first()) {
        (Some(name), _) if is_heading(name) => true,
        // `3 4 5` is a likely log, so it is a header only where it can't be a server.
        (None, Some(next)) if first_index > 1 => counts_up && indexes > 1 && next.name.is_some(),
        (Some(_), _) if first_index > 1 => false,
        (None, Some(next)) => counts_up && (is_underlined || next.name.is_some()),
        (Some(name), Some(next)) if counts_up && !is_like_a_server(name, next) => {
            if !is_underlined && indexes > 2 && !first.whole.contains([':', '=']) {
                return Err(Problem::HeaderOrServer.at(first.line));
            }
            is_underlined
        }
        _ => false,
    };
    if !is_header {
        return Ok(1);
    }

    // `Server 1 1 2` is a server's row after all.
    let is_over_names = first
        .name
        .is_some_and(|name| consists_of(name, &SERVER_WORDS));
    let further = &titles[indexes..];
    let has_other_numbers = further.iter().copied().any(is_number);
    if is_over_names && !first.whole.contains(SEPARATORS) && (has_other_numbers || first_index > 1)
    {
        return Ok(1);
    }
    // Refuse indexes that don't count up by one, and a header such as `index S1 S2`, which has a
    // log in each column.
    if has_other_numbers || (indexes == 0 && !is_over_names && !further.is_empty()) {
        return Err(Problem::Header.at(first.line));
    }

    // If the header has a cell before its indexes, the first column holds the names.
    let has_corner = first
        .whole
        .split_once('|')
        .is_some_and(|(cell, _)| !words(cell).any(is_number));
    if is_over_names || has_corner {
        others.iter_mut().for_each(RowText::name_by_first_cell);
    }
    texts.remove(0);
    Ok(first_index as usize)
}

/// Gives every log the same entries before `first_index`. They get the lowest term, which fits
/// whatever follows, and makes no log newer than another.
fn fill_in_before(
    first_index: usize,
    rows: &mut [TableRow],
    texts: &[RowText],
) -> Result<Option<Assumption>, TableError> {
    let missing = first_index - 1;
    if missing == 0 {
        return Ok(None);
    }

    let term = Term(1);
    for (row, text) in rows.iter_mut().zip(texts) {
        if missing > LogTable::MAX_ENTRIES - row.terms.len() {
            return Err(Problem::HighIndex.at(text.line));
        }
        row.terms.splice(..0, iter::repeat_n(term, missing));
    }
    let last = Index(missing as u64);
    Ok(Some(Assumption::EarlierEntries { last, term }))
}

fn read_rows(texts: &[RowText]) -> Result<Vec<TableRow>, TableError> {
    if texts.is_empty() {
        return Err(Problem::NoServer.at(1));
    }

    let mut rows: Vec<TableRow> = Vec::new();
    for (node, text) in nodes().zip(texts) {
        let row = text
            .read(&node.to_string())
            .map_err(|problem| problem.at(text.line))?;
        if node.0 > bounds::NODES {
            return Err(Problem::ManyServers.at(text.line));
        }
        let is_taken = rows.iter().any(|other| other.name == row.name);
        if is_taken || is_heading(&row.name) || consists_of(&row.name, &TERM_WORDS) {
            return Err(Problem::UnclearName(row.name).at(text.line));
        }
        rows.push(row);
    }

    let has_names = texts.iter().any(|text| text.name.is_some());
    match texts.iter().find(|text| has_names && text.name.is_none()) {
        Some(text) => Err(Problem::MissingName.at(text.line)),
        None => Ok(rows),
    }
}

/// Finds a row such as `112`, in a table where no row shows how terms are separated.
fn joined_terms(rows: &[TableRow]) -> Option<usize> {
    let highest = highest_term(rows);
    let is_unclear = highest > Term(10) && rows.iter().all(|row| row.terms.len() <= 1);
    rows.iter()
        .position(|row| is_unclear && row.terms == [highest])
}

fn highest_term(rows: &[TableRow]) -> Term {
    let terms = rows.iter().flat_map(|row| &row.terms);
    terms.copied().max().unwrap_or(Term::ZERO)
}

fn is_heading(name: &str) -> bool {
    consists_of(name, &[&INDEX_WORDS[..], &SERVER_WORDS].concat())
}

fn consists_of(name: &str, list: &[&str]) -> bool {
    name.split([' ', '/', '\\'])
        .all(|word| word.is_empty() || is_one_of(word, list))
}
