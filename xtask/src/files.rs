//! The project's files, found without git.

use std::path::Path;
use std::{fs, io};

/// What builds, tests and tools leave in a clone.
const NOT_SOURCE: [&str; 6] = [
    ".git",
    "dist",
    "failures",
    "node_modules",
    "target",
    "test-results",
];

/// All files below `root`, sorted, with `/` on every system.
pub(crate) fn below(root: &Path) -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(root)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.file_type()?.is_dir() {
            files.push(name);
        } else if !NOT_SOURCE.contains(&&*name) {
            let inner = below(&entry.path())?;
            files.extend(inner.iter().map(|file| format!("{name}/{file}")));
        }
    }
    files.sort();
    Ok(files)
}
