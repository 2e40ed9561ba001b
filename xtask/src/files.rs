//! The project's files, found without git, and the files that builds share.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use anyhow::{Context, Result};
use xshell::Shell;

use crate::progress;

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

/// Copies a file. It leaves an equal one alone, because another program may be reading that.
pub(crate) fn update(sh: &Shell, from: &Path, to: &Path) -> Result<()> {
    let content = sh.read_binary_file(from)?;
    if !sh.read_binary_file(to).is_ok_and(|old| old == content) {
        sh.write_file(to, content)?;
    }
    Ok(())
}

/// Locks `target/NAME.lock` until the result is dropped, so that commands can run side by side.
pub(crate) fn lock(sh: &Shell, name: &str) -> Result<File> {
    let path = sh.create_dir("target")?.join(format!("{name}.lock"));
    let failure = || format!("can't lock {}", path.display());
    let mut options = File::options();
    options.write(true).create(true).truncate(false);
    let file = options.open(&path).with_context(failure)?;
    if file.try_lock().is_err() {
        progress::say(&format!(
            "Waiting for another command, which has {}",
            path.display()
        ));
        file.lock().with_context(failure)?;
    }
    Ok(file)
}
