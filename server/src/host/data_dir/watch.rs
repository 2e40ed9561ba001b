//! Looks at the directory of a running server. It has a thread of its own, because a disk may hang.
//!
//! Open files outlive their names. So a server whose directory is deleted could go on to
//! acknowledge writes, all of which its next start would lack.

use super::usage;
use crate::system::lock;
use flotilla_replica::monitoring::DiskUsage;
use same_file::Handle;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(250);

/// The file that identifies the directory, because it is the only one that a server never replaces.
const LOCK: &str = "LOCK";

/// A handle to the watching thread, which ends when this is dropped.
pub struct DirectoryWatch(Arc<Mutex<Seen>>);

#[derive(Clone, Copy)]
pub struct Seen {
    pub usage: Option<DiskUsage>,
    /// Its path no longer leads to the directory that this server has opened.
    pub is_gone: bool,
}

impl DirectoryWatch {
    pub fn start(dir: &Path) -> io::Result<DirectoryWatch> {
        let original = lock_file(dir)?;
        let dir = dir.to_owned();
        let seen = Arc::new(Mutex::new(Seen {
            usage: usage(&dir),
            is_gone: original.is_none(),
        }));
        let shared = Arc::downgrade(&seen);
        let watch = move || {
            while let Some(seen) = shared.upgrade().filter(|seen| !lock(seen).is_gone) {
                // An error says nothing about the directory: this process may have too many open
                // files.
                let is_gone = lock_file(&dir).is_ok_and(|found| found != original);
                let usage = usage(&dir);
                *lock(&seen) = Seen { usage, is_gone };
                thread::sleep(PAUSE);
            }
        };
        thread::Builder::new().name("folder".into()).spawn(watch)?;
        Ok(DirectoryWatch(seen))
    }

    pub fn seen(&self) -> Seen {
        *lock(&self.0)
    }
}

/// Returns the identity of the directory's lock file, or `None` if that does not exist.
fn lock_file(dir: &Path) -> io::Result<Option<Handle>> {
    use ErrorKind::{NotADirectory, NotFound, StaleNetworkFileHandle};
    match Handle::from_path(dir.join(LOCK)) {
        Err(error)
            if matches!(
                error.kind(),
                NotFound | NotADirectory | StaleNetworkFileHandle
            ) =>
        {
            Ok(None)
        }
        // Windows may keep the name of a deleted file while it is open, and refuses to open it
        // again.
        Err(error) if cfg!(windows) && error.kind() == ErrorKind::PermissionDenied => Ok(None),
        opened => opened.map(Some),
    }
}
