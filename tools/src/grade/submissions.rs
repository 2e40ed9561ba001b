//! Finds the students' files in a directory, as learning platforms and mail programs leave them.

use anyhow::{Context, Result};
use std::fs;
use std::path::{Path, PathBuf};

pub struct File {
    pub path: PathBuf,
    /// Its path within the directory.
    pub name: String,
}

#[derive(Default)]
pub struct Found {
    pub answers: Vec<File>,
    /// The names of files that are no scenarios. A teacher should know of them: they may be
    /// answers.
    pub others: Vec<String>,
}

/// Lists the files in `dir` and its subdirectories, ordered by name. Leaves out the teacher's
/// `exercise`.
pub fn find(dir: &Path, exercise: &Path) -> Result<Found> {
    let mut found = Found::default();
    let exercise = fs::canonicalize(exercise).ok();
    walk(dir, "", exercise.as_deref(), &mut found)?;
    Ok(found)
}

fn walk(dir: &Path, prefix: &str, exercise: Option<&Path>, found: &mut Found) -> Result<()> {
    let entries = fs::read_dir(dir).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut entries =
        entries.with_context(|| format!("can't read the directory {}", dir.display()))?;
    entries.sort_by_key(fs::DirEntry::file_name);

    for entry in entries {
        let path = entry.path();
        let file_name = entry.file_name();
        let name = format!("{prefix}{}", file_name.to_string_lossy());
        let lower = file_name.to_string_lossy().to_lowercase();
        let is_system_file = lower.starts_with('.')
            || ["__macosx", "thumbs.db", "desktop.ini"].contains(&lower.as_str());
        // Take only real files and directories: a link could lead to the teacher's files or in a
        // circle, and a pipe might never end.
        let kind = entry.file_type().ok();
        // Notepad adds `.txt`.
        let is_scenario = lower.trim_end_matches(".txt").ends_with(".toml");

        if is_system_file {
            continue;
        } else if kind.is_some_and(|kind| kind.is_dir()) {
            walk(&path, &format!("{name}/"), exercise, found)?;
        } else if !is_scenario || !kind.is_some_and(|kind| kind.is_file()) {
            found.others.push(name);
        } else if exercise.is_none() || fs::canonicalize(&path).ok().as_deref() != exercise {
            found.answers.push(File { path, name });
        }
    }
    Ok(())
}
