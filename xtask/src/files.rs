//! The project's files, found without git, and the files that builds share.

use std::collections::BTreeMap;
use std::fs::File;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, io};

use anyhow::{Context, Result};
use ignore::WalkBuilder;
use xshell::Shell;

use crate::progress;

/// Lists all files below `root`, sorted, with `/` on every system.
pub(crate) fn below(root: &Path) -> io::Result<Vec<String>> {
    list(root, WalkBuilder::new(root).standard_filters(false))
}

/// Like [`below`], for a clone: it leaves out what the project's `.gitignore` files name. The
/// user's own rules don't count, because they may hide a file of the project.
pub(crate) fn sources(root: &Path) -> io::Result<Vec<String>> {
    let mut walk = WalkBuilder::new(root);
    walk.standard_filters(false)
        .git_ignore(true)
        .require_git(false)
        .filter_entry(|entry| entry.file_name() != ".git");
    list(root, &mut walk)
}

fn list(root: &Path, walk: &mut WalkBuilder) -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in walk.follow_links(true).build() {
        let path = match entry {
            Ok(entry) if entry.path().is_dir() => continue,
            Ok(entry) => entry.into_path(),
            // A link back to a directory above it, or a bad pattern in a `.gitignore` above `root`,
            // which the walk parses although it doesn't apply it.
            Err(error) if !error.is_io() => continue,
            // A link that leads nowhere, such as an editor's lock.
            Err(error) if is_broken_link(&error) => continue,
            Err(error) => return Err(io::Error::other(error)),
        };
        let parts = path.strip_prefix(root).unwrap_or(&path).iter();
        files.push(Vec::from_iter(parts.map(|part| part.to_string_lossy())).join("/"));
    }
    files.sort();
    Ok(files)
}

fn is_broken_link(error: &ignore::Error) -> bool {
    match error {
        ignore::Error::WithDepth { err, .. } => is_broken_link(err),
        ignore::Error::WithPath { path, err } => {
            (path.is_symlink() && !path.exists()) || is_broken_link(err)
        }
        _ => false,
    }
}

/// Returns the files that `include_str!` and `include_bytes!` name in other directories of the
/// project, relative to its root.
fn included_by(source: &str) -> impl Iterator<Item = &str> {
    let calls = source.split("include_").skip(1);
    let arguments = calls.filter_map(|call| call.split(')').next());
    let strings = arguments.flat_map(|arguments| arguments.split('"').skip(1).step_by(2));
    strings.filter_map(|path| Some(path.rsplit_once("../")?.1))
}

/// The project's source files, at one moment.
pub(crate) struct Digests {
    /// The name and a digest of each file.
    files: Vec<(String, u64)>,
    /// The files that Rust code includes, and whether each is there as UTF-8. That decides whether
    /// a test program compiles, even for the tests that don't look at the file.
    pub(crate) included: BTreeMap<String, bool>,
}

impl Digests {
    pub(crate) fn read(sh: &Shell) -> Result<Digests> {
        let mut files = Vec::new();
        let mut included = BTreeMap::new();
        for name in sources(&sh.current_dir())? {
            let content = sh.read_binary_file(&name).ok();
            if let Some(source) = content.as_ref().filter(|_| name.ends_with(".rs")) {
                for path in included_by(&String::from_utf8_lossy(source)) {
                    included.insert(path.into(), sh.read_file(path).is_ok());
                }
            }

            let mut hash = DefaultHasher::new();
            content.hash(&mut hash);
            files.push((name, hash.finish()));
        }
        Ok(Digests { files, included })
    }

    /// Returns one digest of the names and contents of the chosen files. A copy of the clone has
    /// the same.
    pub(crate) fn of(&self, is_chosen: impl Fn(&str) -> bool) -> String {
        let mut hash = DefaultHasher::new();
        for file in self.files.iter().filter(|(name, _)| is_chosen(name)) {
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
