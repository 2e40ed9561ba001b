//! `grade`: replays the students' files against the teacher's copy of an exercise.
//!
//! `submissions.rs` finds the files, `marks.rs` grades one, and `table.rs` prints the results.

mod marks;
mod submissions;
mod table;

use crate::cli::{Flags, GradeArgs};
use crate::file;
use crate::pool;
use anyhow::{Context, Result, ensure};
use flotilla_core::types::file_kinds::{Existing, FileKind};
use marks::Teacher;
use std::io::{self, Write};

/// Grades all files and prints the table. Returns false if a file could not be graded.
pub fn run(args: &GradeArgs, flags: &Flags) -> Result<bool> {
    let name = args.exercise.display();
    let teacher = Teacher::read(args).with_context(|| name.to_string())?;
    let found = submissions::find(&args.folder, &args.exercise)?;
    ensure!(
        !found.answers.is_empty(),
        "{} contains no submissions (.toml files); unpack archives first",
        args.folder.display()
    );
    if teacher.exercise.exercise.rule_kind().is_none() {
        flags.warn_if_given(&["rule_runs"], "the exercise does not ask for a rule");
    }

    pool::capture_panics();
    let grade = |file: &submissions::File| teacher.grade(file);
    let mut rows: Vec<marks::Row> = found.answers.iter().map(grade).collect();
    marks::note_same_names(&mut rows);

    // `head` closes the pipe early, which is not an error.
    let text = table::text(&teacher, &rows, &found.others);
    io::stdout().write_all(text.as_bytes()).ok();
    if let Some(path) = &args.csv {
        let existing = Existing::of_flag(args.replace);
        let written = file::write(
            path,
            FileKind::Grades,
            existing,
            table::csv(&teacher, &rows),
        );
        written.with_context(|| format!("can't write {}", path.display()))?;
    }
    Ok(rows.iter().all(|row| row.marks.is_some()))
}
