//! Lists and checks the snapshot files of a disk, for recovery.

use crate::disk::{Disk, DiskError};
use crate::record::{Identity, SnapshotMark};
use crate::report::RecoveryError;
use crate::snapshot::{self, SnapshotError, SnapshotFile};
use flotilla_types::Incarnation;

/// The snapshot files of a disk.
pub(super) struct Snapshots<'a> {
    pub disk: &'a dyn Disk,
    pub identity: Identity,
}

impl Snapshots<'_> {
    /// Lists the snapshot files, finished or not.
    pub(super) fn files(&self) -> Vec<String> {
        let names = self.disk.list().into_iter().map(|info| info.name);
        names
            .filter(|name| snapshot::is_snapshot_file(name))
            .collect()
    }

    pub(super) fn finished(&self) -> Vec<String> {
        let mut files = self.files();
        files.retain(|file| snapshot::is_finished(file));
        files
    }

    /// Reads from a file's header who wrote it. The inner error says that the header is unusable.
    pub(super) fn owner(
        &self,
        file: &str,
    ) -> Result<Result<Identity, SnapshotError>, RecoveryError> {
        let prefix = self.disk.read_part(file, 0, snapshot::HEADER_BYTES);
        let prefix = prefix.map_err(RecoveryError::Disk)?;
        Ok(snapshot::owner(&prefix))
    }

    pub(super) fn is_own(&self, found: Identity) -> bool {
        found.is_same_server(self.identity)
    }

    /// Counts the finished files of this server, and lists those of others. A corrupt file may be
    /// this server's.
    pub(super) fn owners(&self) -> Result<(u64, Vec<(String, Identity)>), RecoveryError> {
        let mut own_count = 0;
        let mut others = Vec::new();
        for file in self.finished() {
            match self.owner(&file)? {
                Ok(found) if !self.is_own(found) => others.push((file, found)),
                Err(SnapshotError::Format { given }) => {
                    return Err(RecoveryError::Format { file, given });
                }
                Ok(_) | Err(_) => own_count += 1,
            }
        }
        Ok((own_count, others))
    }

    /// Returns the incarnation that wrote a snapshot of this server.
    pub(super) fn writer(&self, file: &str) -> Result<Option<Incarnation>, RecoveryError> {
        let owner = self.owner(file)?;
        let own = owner.ok().filter(|found| self.is_own(*found));
        Ok(own.map(|identity| identity.incarnation))
    }

    /// Checks the snapshot that a record of the log names. The inner error says why a snapshot
    /// cannot be used, the outer one why the server cannot start.
    pub(super) fn load(
        &self,
        mark: &SnapshotMark,
    ) -> Result<Result<SnapshotFile, SnapshotError>, RecoveryError> {
        match snapshot::load(self.disk, self.identity, mark) {
            Err(SnapshotError::Disk(error)) if !matches!(error, DiskError::NotFound { .. }) => {
                Err(RecoveryError::Disk(error))
            }
            Err(SnapshotError::Format { given }) => Err(RecoveryError::Format {
                file: mark.file.clone(),
                given,
            }),
            loaded => Ok(loaded),
        }
    }

    /// Returns the intact snapshot of this server that covers most. The log need not name it: a
    /// snapshot covers only committed entries.
    pub(super) fn best(&self) -> Result<Option<SnapshotFile>, RecoveryError> {
        let mut best: Option<SnapshotFile> = None;
        for file in self.finished() {
            let found = match snapshot::check(self.disk, &file) {
                Ok(found) => found,
                Err(SnapshotError::Disk(error)) => return Err(RecoveryError::Disk(error)),
                Err(_) => continue,
            };
            if self.is_own(found.identity) {
                let both = [found].into_iter().chain(best);
                best = both.max_by_key(|snapshot| snapshot.mark.position);
            }
        }
        Ok(best)
    }
}
