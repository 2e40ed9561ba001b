//! Says which lines of a file were left out, or read in a way that the file does not spell out.

use flotilla_core::types::terminal::one_line;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The most ranges of lines that a note lists. The remaining lines are only counted.
const MAX_RANGES: usize = 5;

/// The text of each note, with the numbers of the lines that it applies to.
#[derive(Clone, Debug, Default)]
pub struct Notes(BTreeMap<String, BTreeSet<usize>>);

pub const NO_OPERATION: &str = "Skipped, not an operation";
pub const NEMESIS: &str = "Skipped, from the nemesis";
pub const NO_ANSWER: &str = "No reply, so it may take effect later or never";

impl Notes {
    pub fn ignored(&mut self, field: &str, line: usize) {
        self.add(&format!("Ignored the field `{field}`"), line);
    }

    pub fn add(&mut self, what: &str, line: usize) {
        self.0.entry(one_line(what)).or_default().insert(line);
    }
}

impl fmt::Display for Notes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (what, lines) in &self.0 {
            let lines: Vec<usize> = lines.iter().copied().collect();
            let mut ranges = lines.chunk_by(|line, next| line + 1 == *next);
            let shown = ranges.by_ref().take(MAX_RANGES).map(|range| match range {
                [first, .., last] => format!("{first}-{last}"),
                _ => range[0].to_string(),
            });
            let shown = shown.collect::<Vec<_>>().join(", ");
            let noun = if lines.len() == 1 { "line" } else { "lines" };
            match ranges.flatten().count() {
                0 => writeln!(f, "{what}: {noun} {shown}.")?,
                more => writeln!(f, "{what}: {noun} {shown} and {more} more.")?,
            }
        }
        Ok(())
    }
}
