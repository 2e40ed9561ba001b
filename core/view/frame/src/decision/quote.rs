//! Finds a rule in the text of its file, and the lines of one reason in that rule.
//!
//! The playground loads the file when a reader asks for it, and passes its text in.

use super::RECOVERY;
use crate::model::QuotedLine;
use core::ops::Range;

/// Returns the lines of `rule`, with those of `reason` marked. Empty if `source` lacks the rule.
#[must_use]
pub fn quote_rule(source: &str, rule: &str, reason: &str) -> Vec<QuotedLine> {
    let lines: Vec<&str> = source.lines().collect();
    let found = match rule {
        RECOVERY => case(&lines, reason).map(|row| (row.clone(), row.start..row.start + 1)),
        _ => function(&lines, rule).map(|range| {
            let marked = paragraph(&lines, range.clone(), reason);
            (range, marked.unwrap_or_default())
        }),
    };

    let (shown, marked) = found.unwrap_or_default();
    let quoted = shown.map(|at| QuotedLine {
        number: at as u64 + 1,
        text: lines[at].into(),
        is_marked: marked.contains(&at),
    });
    quoted.collect()
}

/// Finds the lines of a row in the table of recovery's cases.
fn case(lines: &[&str], name: &str) -> Option<Range<usize>> {
    let opening = format!("    {name}, \"");
    let first = lines.iter().position(|line| line.starts_with(&opening))?;
    let last = (first..lines.len()).find(|at| lines[*at].ends_with("\";"))?;
    Some(first..last + 1)
}

/// Finds the lines of a function, with its documentation.
fn function(lines: &[&str], name: &str) -> Option<Range<usize>> {
    let opening = format!("pub fn {name}(");
    let head = lines.iter().position(|line| line.starts_with(&opening))?;
    let above = lines[..head].iter().rev();
    let first = head - above.take_while(|line| is_comment(line)).count();
    let last = (head..lines.len()).find(|at| lines[*at] == "}")?;
    Some(first..last + 1)
}

/// Finds the lines to mark: from the comment above the code that names `reason`, to the next
/// comment or the end of its block.
fn paragraph(lines: &[&str], function: Range<usize>, reason: &str) -> Option<Range<usize>> {
    let named = function.clone().find(|at| mentions(lines[*at], reason))?;
    let comment = (function.start..named).rfind(|at| is_comment(lines[*at]))?;
    let before = (function.start..comment).rfind(|at| !is_comment(lines[*at]))?;
    let ends = |line: &str| is_comment(line) || indent(line) < indent(lines[comment]);
    let end = (named..function.end).find(|at| ends(lines[*at]))?;
    Some(before + 1..end)
}

/// Tells whether a line of code has `reason` as a whole word.
fn mentions(line: &str, reason: &str) -> bool {
    let mut words = line.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    !reason.is_empty() && !is_comment(line) && words.any(|word| word == reason)
}

fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with("//")
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}
