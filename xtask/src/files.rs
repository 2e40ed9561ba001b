//! The project's files, found without git, and the files that builds share.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, io};

use anyhow::{Context, Result};
use xshell::Shell;

use crate::{progress, site};

/// What builds, tests and tools leave in a clone.
const NOT_SOURCE: [&str; 7] = [
    ".git",
    "__pycache__",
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

/// The name and a digest of each of the project's source files, at one moment.
pub(crate) struct Digests(Vec<(String, u64)>);

impl Digests {
    pub(crate) fn read(sh: &Shell) -> Result<Digests> {
        let mut names = below(&sh.current_dir())?;
        names.retain(|name| !Path::new(name).starts_with(site::BINDINGS));
        let digests = names.into_iter().map(|name| {
            let mut hash = DefaultHasher::new();
            sh.read_binary_file(&name).ok().hash(&mut hash);
            (name, hash.finish())
        });
        Ok(Digests(digests.collect()))
    }

    /// Returns one digest of the names and contents of the chosen files. A copy of the clone has
    /// the same.
    pub(crate) fn of(&self, is_chosen: impl Fn(&str) -> bool) -> String {
        let mut hash = DefaultHasher::new();
        for file in self.0.iter().filter(|(name, _)| is_chosen(name)) {
            file.hash(&mut hash);
        }
        hash.finish().to_string()
    }
}

/// The file in a built directory that has a digest of what the directory was made from.
const MADE_FROM: &str = ".made-from";

pub(crate) fn is_made_from(sh: &Shell, directory: &Path, digest: &str) -> bool {
    sh.read_file(directory.join(MADE_FROM))
        .is_ok_and(|found| found == digest)
}

pub(crate) fn mark_made_from(sh: &Shell, directory: &Path, digest: &str) -> Result<()> {
    Ok(sh.write_file(directory.join(MADE_FROM), digest)?)
}

/// Returns the directory of Cargo's builds, which is `target` unless the user has moved it.
pub(crate) fn cargo_target() -> Result<PathBuf> {
    let program = env::current_exe()?;
    let target = program.ancestors().nth(2);
    Ok(target.context("xtask is not in target/debug")?.into())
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
