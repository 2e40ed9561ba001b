//! Reads the data directory of a server that is not running, and changes nothing in it.

use crate::host::{data_dir, serve};
use crate::settings::limits::reserve_for_scripts;
use crate::system::clock::Clock;
use anyhow::{Result, bail};
use flotilla_cache::Cache;
use flotilla_replica::{Config, DiskHistory, Effects, Founders, Replica};
use flotilla_storage::inspection::InspectError;
use flotilla_storage::{DirectoryReader, Identity, survey};
use std::path::{Path, PathBuf};

pub(super) struct StoppedServer {
    pub(super) path: PathBuf,
    pub(super) identity: Identity,
    disk: DirectoryReader,
    /// How many servers founded its cluster.
    founders: u32,
}

impl StoppedServer {
    /// Identifies the server of the directory at `path`. Returns `None` if that has no log or
    /// snapshot.
    pub(super) fn of(path: &Path, disk: DirectoryReader) -> Result<Option<StoppedServer>> {
        if let Some(holder) = disk.holder() {
            bail!(
                "{} is in use by {holder}: stop that server first",
                path.display()
            );
        }

        let files = survey(&disk).map_err(|error| InspectError::Unreadable {
            path: path.display().to_string(),
            error,
        })?;
        Ok(files.owner().map(|identity| StoppedServer {
            path: path.into(),
            identity,
            founders: data_dir::read_founders(&disk).unwrap_or(identity.node.0),
            disk,
        }))
    }

    pub(super) fn history(&self) -> Result<DiskHistory> {
        let voters = Founders::new(self.founders).voters();
        Ok(DiskHistory::read(&self.disk, self.identity, &voters)?)
    }

    /// Starts the server's replica in memory. Its writes stay in `effects`.
    pub(super) fn replica(&self, config: &Config, effects: &mut Effects) -> Result<Replica> {
        reserve_for_scripts()?;
        let Identity { cluster, node, .. } = self.identity;
        let start = serve::start_as(cluster, node, config, self.founders, Clock::start());
        Ok(start.replica_with(start.setup(&Default::default()), &self.disk, effects)?)
    }

    /// Returns the cache after the directory's last entry, as a rescue would keep it.
    pub(super) fn cache(&self) -> Result<Cache> {
        let replica = self.replica(&Config::for_servers(), &mut Effects::default())?;
        Ok(replica.into_whole_state()?.0)
    }
}
