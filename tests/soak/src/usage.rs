//! What a server uses of its machine, as Linux reports it.

use crate::cluster::Cluster;
use anyhow::{Context, Result};
use std::fs;

/// The resources that a server uses, in bytes, except for `files`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    pub memory: u64,
    /// The highest resident memory since the start of the process.
    pub peak_memory: u64,
    /// The size of the data directory, without files that were quarantined.
    pub folder: u64,
    pub largest_snapshot: u64,
    /// The number of open files.
    pub files: u64,
}

impl Usage {
    pub fn of(cluster: &mut Cluster, node: usize) -> Result<Usage> {
        let process = cluster.process(node)?.id();
        let status = fs::read_to_string(format!("/proc/{process}/status"))?;
        let bytes = |name: &str| -> Result<u64> {
            let line = status.lines().find_map(|line| line.strip_prefix(name));
            let line = line.with_context(|| format!("n{node} has ended"))?;
            Ok(line.trim_end_matches("kB").trim().parse::<u64>()? << 10)
        };

        let mut usage = Usage {
            memory: bytes("VmRSS:")?,
            peak_memory: bytes("VmHWM:")?,
            files: fs::read_dir(format!("/proc/{process}/fd"))?.count() as u64,
            ..Usage::default()
        };

        for file in fs::read_dir(cluster.folder(node))? {
            let file = file?;
            // It may be gone by now.
            let len = file.metadata().map_or(0, |found| found.len());
            match file.path().extension().and_then(|ending| ending.to_str()) {
                Some("quarantine") => continue,
                Some("snap") => usage.largest_snapshot = usage.largest_snapshot.max(len),
                _ => {}
            }
            usage.folder += len;
        }
        Ok(usage)
    }

    /// Returns the larger value of each field.
    #[must_use]
    pub fn max(self, other: Usage) -> Usage {
        Usage {
            memory: self.memory.max(other.memory),
            peak_memory: self.peak_memory.max(other.peak_memory),
            folder: self.folder.max(other.folder),
            largest_snapshot: self.largest_snapshot.max(other.largest_snapshot),
            files: self.files.max(other.files),
        }
    }

    /// Returns the maximum of each field over all servers.
    pub fn of_all(cluster: &mut Cluster) -> Result<Usage> {
        cluster.nodes().try_fold(Usage::default(), |all, node| {
            Ok(all.max(Usage::of(cluster, node)?))
        })
    }
}
