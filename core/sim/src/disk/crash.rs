//! What a crash leaves of unsynced data: nothing, everything, or any part.

use super::SimDisk;
use flotilla_types::SmallMap;
use serde::Serialize;

/// A change of the directory. A running program sees the change at once. It is durable once the
/// directory is synced.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum NameChange {
    Created { file: String },
    Renamed { from: String, to: String },
    Removed { file: String },
}

/// An append that no sync has made durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsyncedAppend {
    pub file: String,
    pub bytes: u64,
}

/// Everything that a crash may remove, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unsynced {
    pub appends: Vec<UnsyncedAppend>,
    pub names: Vec<NameChange>,
}

/// What survives a crash. All other unsynced data is lost. The parts are independent of each other,
/// as POSIX allows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(alias = "writes that survive a crash")]
pub struct Survivors {
    /// For each unsynced append, how many bytes survive from its start. Fewer than all is a torn
    /// write. A later append may survive without an earlier one.
    pub appends: Vec<u64>,
    /// For each unsynced change of a name, whether it survives.
    pub names: Vec<bool>,
}

/// What a crash removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct LostData {
    /// Written but not synced.
    pub bytes: u64,
    /// Files whose names were lost.
    pub files: u64,
}

/// What a crash removed and what it left, file by file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct CrashReport {
    pub lost: LostData,
    /// Unsynced bytes that survived.
    pub kept: u64,
    /// Files that had unsynced bytes and still have a name.
    pub files: Vec<FileSurvival>,
    /// Each unsynced change of a name, and whether it survived.
    pub names: Vec<(NameChange, bool)>,
}

/// What a crash left of a file with unsynced bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct FileSurvival {
    /// Its name after the crash.
    pub file: String,
    /// Unsynced bytes that survived.
    pub kept: u64,
    pub lost: u64,
    /// Lost bytes that read as zeros, because something behind them survived.
    pub zeros: u64,
}

impl CrashReport {
    /// How many unsynced changes of names survived.
    #[must_use]
    pub(crate) fn names_kept(&self) -> u64 {
        self.names.iter().filter(|(_, kept)| *kept).count() as u64
    }
}

impl Survivors {
    #[must_use]
    pub fn everything(unsynced: &Unsynced) -> Survivors {
        Survivors {
            appends: unsynced.appends.iter().map(|append| append.bytes).collect(),
            names: vec![true; unsynced.names.len()],
        }
    }

    /// Keeps the oldest bytes and changes of names, as if the disk had not written the rest yet.
    #[must_use]
    pub fn first(unsynced: &Unsynced, bytes: u64, names: u64) -> Survivors {
        let mut room = bytes;
        let appends = unsynced.appends.iter().map(|append| {
            let kept = append.bytes.min(room);
            room -= kept;
            kept
        });
        Survivors {
            appends: appends.collect(),
            names: vec![true; (names as usize).min(unsynced.names.len())],
        }
    }

    /// Keeps only these appends and changes of names, counted from 1, the oldest.
    #[must_use]
    pub fn only(unsynced: &Unsynced, appends: &[u64], names: &[u64]) -> Survivors {
        let is_listed = |list: &[u64], index: usize| list.contains(&(index as u64 + 1));
        let survives = |(index, append): (usize, &super::UnsyncedAppend)| {
            if is_listed(appends, index) {
                append.bytes
            } else {
                0
            }
        };
        Survivors {
            appends: unsynced.appends.iter().enumerate().map(survives).collect(),
            names: (0..unsynced.names.len())
                .map(|index| is_listed(names, index))
                .collect(),
        }
    }
}

impl SimDisk {
    /// Returns what a crash now could remove.
    #[must_use]
    pub fn unsynced(&self) -> Unsynced {
        let appends = self.unsynced_appends().into_iter();
        Unsynced {
            appends: appends
                .map(|(_, file, bytes)| UnsyncedAppend { file, bytes })
                .collect(),
            names: self
                .changes
                .iter()
                .map(|(change, _)| change.clone())
                .collect(),
        }
    }

    /// Lists the number, file and size of each unsynced append, in the order of writing.
    fn unsynced_appends(&self) -> Vec<(u64, String, u64)> {
        let mut appends = Vec::new();
        for (id, file) in &self.files {
            let mut unsynced = file.unsynced().peekable();
            if unsynced.peek().is_some() {
                let name = self.name_of(*id);
                appends.extend(unsynced.map(|(number, bytes)| (number, name.clone(), bytes)));
            }
        }
        appends.sort_by_key(|(number, ..)| *number);
        appends
    }

    /// Returns a file's present name, or else its last durable one.
    fn name_of(&self, id: u64) -> String {
        let names = self.names.iter().chain(&self.durable_names);
        let entry = names.into_iter().find(|(_, file)| **file == id);
        entry.map_or_else(String::new, |(name, _)| name.clone())
    }

    /// Simulates a power failure. Durable data stays, and `survivors` decides about the rest.
    pub fn crash(&mut self, survivors: &Survivors) -> CrashReport {
        let before = std::mem::take(&mut self.names);
        let mut report = CrashReport::default();

        // Rebuild the directory from the durable names and the surviving changes.
        self.names = self.durable_names.clone();
        for (index, (change, id)) in std::mem::take(&mut self.changes).into_iter().enumerate() {
            let kept = survivors.names.get(index) == Some(&true);
            if kept {
                apply(&mut self.names, &change, id);
            }
            report.names.push((change, kept));
        }
        let lost = |(name, id): &(&String, &u64)| self.names.get(*name) != Some(*id);
        report.lost.files = before.iter().filter(lost).count() as u64;

        // Cut each file that still has a name down to its surviving bytes.
        let appends = self.unsynced_appends();
        let kept_of = |number: u64| {
            let index = appends.binary_search_by_key(&number, |(number, ..)| *number);
            let kept = index
                .ok()
                .and_then(|index| survivors.appends.get(index).copied());
            kept.unwrap_or(0)
        };
        let mut files = SmallMap::new();
        for (name, id) in &self.names {
            let Some(file) = self.files.get(id) else {
                continue;
            };
            let (surviving, crash) = file.crash(kept_of);
            files.insert(*id, surviving);
            report.lost.bytes += crash.lost;
            report.kept += crash.kept;
            if crash.lost + crash.kept > 0 {
                report.files.push(FileSurvival {
                    file: name.clone(),
                    kept: crash.kept,
                    lost: crash.lost,
                    zeros: crash.zeros,
                });
            }
        }

        self.files = files;
        self.durable_names = self.names.clone();
        report
    }
}

/// Applies a change to a directory that may lack the changes before it. A file has only one name,
/// so a new name replaces whichever it has.
fn apply(names: &mut SmallMap<String, u64>, change: &NameChange, id: u64) {
    match change {
        NameChange::Created { file } | NameChange::Renamed { to: file, .. } => {
            let present = names.iter().find(|(_, file_id)| **file_id == id);
            if let Some(name) = present.map(|(name, _)| name.clone()) {
                names.remove(&name);
            }
            names.insert(file.clone(), id);
        }
        NameChange::Removed { file } => {
            if names.get(file) == Some(&id) {
                names.remove(file);
            }
        }
    }
}
