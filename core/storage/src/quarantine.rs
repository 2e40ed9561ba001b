//! Files that recovery could not use. They get a name that nothing reads, and nothing deletes them
//! until the server is a voter again.
//!
//! Until then such a file may be the only copy of something. Afterwards the cluster has all that
//! this server could contribute.

use super::config::Config;
use super::disk::{Disk, DiskOp, FileInfo};
use flotilla_types::Instant;
use serde::{Deserialize, Serialize};

const SUFFIX: &str = ".quarantine";

/// A file that recovery has quarantined.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Quarantined {
    /// Its present name, such as `wal-00000003.log.quarantine`.
    pub file: String,
    pub len: u64,
    /// Its former name, such as `wal-00000003.log`.
    pub original_name: String,
}

impl Quarantined {
    /// Recognizes a file that was quarantined by its name. Returns `None` for any other file.
    #[must_use]
    pub fn of(info: &FileInfo) -> Option<Quarantined> {
        let (original, rest) = info.name.rsplit_once(SUFFIX)?;
        // `SUFFIX` ends the name, or is followed by `-` and digits.
        let is_valid = match rest.strip_prefix('-') {
            Some(digits) => !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()),
            None => rest.is_empty(),
        };
        if !is_valid {
            return None;
        }

        Some(Quarantined {
            file: info.name.clone(),
            len: info.len,
            original_name: original.into(),
        })
    }
}

/// Returns a name under which `file` can be quarantined on this disk.
pub(super) fn name(disk: &dyn Disk, file: &str) -> String {
    let files = disk.list();
    free_name(file, |name| files.iter().any(|info| info.name == name))
}

/// Appends `.quarantine` to the name, and a number if that name is taken.
fn free_name(file: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let numbered = (2u64..).map(|number| format!("{file}{SUFFIX}-{number}"));
    std::iter::once(format!("{file}{SUFFIX}"))
        .chain(numbered)
        .find(|name| !is_taken(name))
        .expect("a disk holds fewer files than there are numbers")
}

/// Lists the files that are quarantined, or will be once `repairs` are executed.
#[must_use]
pub fn list(disk: &dyn Disk, repairs: &[DiskOp]) -> Vec<Quarantined> {
    let files = renamed(disk.list(), repairs);
    files.iter().filter_map(Quarantined::of).collect()
}

/// Returns the files with the names that they have after `ops`.
pub(super) fn renamed(mut files: Vec<FileInfo>, ops: &[DiskOp]) -> Vec<FileInfo> {
    for op in ops {
        if let DiskOp::Rename { from, to } = op
            && let Some(file) = files.iter_mut().find(|file| file.name == *from)
        {
            file.name.clone_from(to);
        }
    }
    files
}

/// The files that are quarantined, each with the time at which this run first saw it. No clock runs
/// while a server is down, so their age counts from then.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quarantine {
    /// Oldest first.
    files: Vec<(Instant, Quarantined)>,
}

impl Quarantine {
    /// Begins with the files that a server finds when it starts at `now`.
    #[must_use]
    pub fn found(files: Vec<Quarantined>, now: Instant) -> Quarantine {
        let files = files.into_iter().map(|file| (now, file)).collect();
        Quarantine { files }
    }

    /// Adds a file of `len` bytes that a running server is about to rename. Returns the new name.
    pub(super) fn add(&mut self, original: &str, len: u64, now: Instant) -> String {
        let name = free_name(original, |name| self.files().any(|it| it.file == name));
        let file = Quarantined {
            file: name.clone(),
            len,
            original_name: original.into(),
        };
        self.files.push((now, file));
        name
    }

    /// Returns the files, oldest first.
    pub fn files(&self) -> impl Iterator<Item = &Quarantined> {
        self.files.iter().map(|(_, file)| file)
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.files().map(|file| file.len).sum()
    }

    /// Removes the oldest files until the rest fits `quarantine_bytes`, but none that is younger
    /// than `quarantine_age`. Call it only for a voter: see the module's documentation.
    pub fn trim(&mut self, now: Instant, config: &Config) -> Vec<DiskOp> {
        let mut bytes = self.bytes();
        let mut ops = Vec::new();
        while bytes > config.quarantine_bytes
            && let Some((seen, file)) = self.files.first()
            && now.since(*seen) >= config.quarantine_age
        {
            bytes -= file.len;
            ops.push(DiskOp::Remove {
                file: file.file.clone(),
            });
            self.files.remove(0);
        }

        if !ops.is_empty() {
            ops.push(DiskOp::SyncDir);
        }
        ops
    }
}

#[cfg(test)]
mod tests {
    use super::{Quarantine, Quarantined};
    use crate::{Config, DiskOp, FileInfo};
    use flotilla_types::{Duration, Instant};

    fn file(name: &str) -> Option<Quarantined> {
        let name = name.into();
        Quarantined::of(&FileInfo { name, len: 10 })
    }

    #[test]
    fn only_generated_names_are_quarantine_names() {
        let was = |name| file(name).map(|file| file.original_name);
        let wal = Some("wal-00000001.log".to_string());
        assert_eq!(was("wal-00000001.log.quarantine"), wal);
        assert_eq!(was("wal-00000001.log.quarantine-12"), wal);
        for other in [
            "wal-00000001.log",
            "a.quarantine-",
            "a.quarantine-x",
            "a.quarantined",
        ] {
            assert_eq!(was(other), None, "{other}");
        }
    }

    #[test]
    fn trimming_removes_the_oldest_files_above_the_limit_once_they_are_old_enough() {
        let files = ["a.quarantine", "b.quarantine", "c.quarantine"];
        let found = files.into_iter().filter_map(file).collect();
        let mut quarantine = Quarantine::found(found, Instant(1_000));
        let config = Config {
            quarantine_bytes: 10,
            quarantine_age: Duration(500),
            ..Config::default()
        };
        assert_eq!(quarantine.trim(Instant(1_499), &config), []);
        let removed = |file: &str| DiskOp::Remove { file: file.into() };
        let both = [removed(files[0]), removed(files[1]), DiskOp::SyncDir];
        assert_eq!(quarantine.trim(Instant(1_500), &config), both);
        assert_eq!((quarantine.bytes(), quarantine.files().count()), (10, 1));
        assert_eq!(quarantine.trim(Instant(9_999), &config), []);
    }
}
