//! Keeps the addresses at which clients reach the other servers. So a server that restarts while it
//! is cut off can still name one to a client of Sentinel.

use crate::cluster::announce::SentinelReport;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use tokio::task::{JoinHandle, spawn_blocking};

pub(super) const FILE: &str = "members.json";

pub struct KnownMembers {
    path: PathBuf,
    pub all: BTreeMap<u32, SentinelReport>,
    has_changed: bool,
    writing: Option<JoinHandle<()>>,
}

impl KnownMembers {
    /// Reads the stored addresses. If the file is missing or corrupted, the next reports replace
    /// it.
    pub fn read(dir: &Path) -> KnownMembers {
        let path = dir.join(FILE);
        let stored = fs::read(&path).ok();
        KnownMembers {
            path,
            all: stored
                .and_then(|json| serde_json::from_slice(&json).ok())
                .unwrap_or_default(),
            has_changed: false,
            writing: None,
        }
    }

    pub fn on_report(&mut self, from: u32, report: &SentinelReport) {
        // Leave out `has_clients`, so that only a new address causes a write.
        let report = SentinelReport {
            has_clients: false,
            ..report.clone()
        };
        self.has_changed |= self.all.insert(from, report.clone()) != Some(report);
    }

    /// Stores changed addresses in another thread, because the disk may hang.
    pub fn store_if_changed(&mut self) {
        if self.writing.as_ref().is_none_or(JoinHandle::is_finished) && self.has_changed {
            self.has_changed = false;
            let path = self.path.clone();
            let bytes = serde_json::to_vec(&self.all).expect("it can be encoded");
            self.writing = Some(spawn_blocking(move || {
                let new = path.with_extension("tmp");
                // A failure is ignored: after a restart, the addresses are then unknown until
                // reports arrive.
                let _ = fs::write(&new, bytes).and_then(|()| fs::rename(new, path));
            }));
        }
    }
}
