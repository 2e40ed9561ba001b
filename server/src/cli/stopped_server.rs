//! Reads the data directory of a server that is not running, and changes nothing in it.

use crate::host::{data_dir, serve};
use crate::settings::limits::reserve_for_scripts;
use crate::system::clock::Clock;
use anyhow::{Result, bail};
use flotilla_cache::Cache;
use flotilla_replica::{Config, DiskHistory, Effects, Founders, Replica};
use flotilla_storage::inspection::InspectError;
use flotilla_storage::{DirectoryReader, DiskError, Identity, survey};
use std::path::{Path, PathBuf};

pub(super) struct StoppedServer {
    pub(super) path: PathBuf,
    pub(super) identity: Identity,
    disk: DirectoryReader,
    /// How many servers founded its cluster, or what is wrong with the file that says so.
    founders: Result<u32, String>,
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
            founders: data_dir::read_founders(&disk),
            disk,
        }))
    }

    /// Reads the server's history. If its number of founders is unreadable, another directory of
    /// its cluster in `all` supplies that.
    pub(super) fn history(&self, all: &[StoppedServer]) -> Result<DiskHistory> {
        let is_of_cluster =
            |other: &&StoppedServer| other.identity.cluster == self.identity.cluster;
        let mut sources = [self].into_iter().chain(all.iter().filter(is_of_cluster));
        let founders = sources.find_map(|server| server.founders.clone().ok());
        let voters = founders.map_or_default(|count| Founders::new(count).voters());

        // The number doesn't matter once a snapshot or an entry names the members.
        let history = DiskHistory::read(&self.disk, self.identity, &voters)?;
        match &self.founders {
            Err(fault) if !history.knows_voters() => Err(InspectError::Unreadable {
                path: self.path.display().to_string(),
                error: DiskError::Failed {
                    file: data_dir::FOUNDERS.into(),
                    reason: format!("it {fault}. Write the initial number of servers into it"),
                },
            })?,
            _ => Ok(history),
        }
    }

    /// Starts the server's replica in memory. Its writes stay in `effects`.
    pub(super) fn replica(&self, config: &Config, effects: &mut Effects) -> Result<Replica> {
        reserve_for_scripts()?;
        let Identity { cluster, node, .. } = self.identity;
        // This replica takes no step, so any voters will do that include its own server.
        let founders = self.founders.clone().unwrap_or(node.0);
        let start = serve::start_as(cluster, node, config, founders, Clock::start());
        Ok(start.replica_with(start.setup(&Default::default()), &self.disk, effects)?)
    }

    /// Returns the cache after the directory's last entry, as a rescue would keep it.
    pub(super) fn cache(&self) -> Result<Cache> {
        let replica = self.replica(&Config::for_servers(), &mut Effects::default())?;
        Ok(replica.into_whole_state()?.0)
    }
}
