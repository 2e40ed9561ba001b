//! Checks that Rust's comments are no wider than its code, because rustfmt leaves them as they are.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};

use crate::files;

const MAX_COLUMNS: usize = 100;

/// Tells whether a line is too wide, and is a comment or ends with one.
fn has_wide_comment(line: &str) -> bool {
    let mut outside_strings = line.split('"').step_by(2);
    let has_comment = line.starts_with("//") || outside_strings.any(|code| code.contains(" //"));
    has_comment && line.chars().count() > MAX_COLUMNS
}

/// Fails with the location of each comment below `root` that is too wide.
pub(crate) fn check_width(root: &Path) -> Result<()> {
    let mut names = files::sources(root)?;
    names.retain(|name| name.ends_with(".rs") && !name.starts_with("tests/released/"));
    ensure!(!names.is_empty(), "{} has no Rust files", root.display());

    let mut wide = Vec::new();
    for name in names {
        let text = fs::read_to_string(root.join(&name))?;
        let lines = text
            .lines()
            .zip(1..)
            .filter(|(line, _)| has_wide_comment(line));
        wide.extend(lines.map(|(_, number)| format!("{name}:{number}")));
    }
    ensure!(
        wide.is_empty(),
        "wrap these comments at {MAX_COLUMNS} columns:\n{}",
        wide.join("\n")
    );
    Ok(())
}

#[test]
fn only_comments_count_and_each_character_is_one_column() {
    for (start, is_comment) in [("//! ", true), ("a(); // ", true), ("a(\" // ", false)] {
        assert!(!has_wide_comment(&format!("{start:µ<100}")));
        assert_eq!(has_wide_comment(&format!("{start:µ<101}")), is_comment);
    }
}
