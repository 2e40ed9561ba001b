//! The lock that gives a data directory one owner.

use super::{DirectoryError, failed, owner_only_options};
use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::path::Path;
use std::thread;
use std::time::Duration;

/// The file with the lock. It is not part of the data.
pub(super) const LOCK: &str = "LOCK";

/// How often to retry the lock while a [`DirectoryReader`](super::DirectoryReader) holds it. A
/// reader needs microseconds, or as long as a busy machine suspends it.
const LOCK_ATTEMPTS: u32 = 1_000;
const LOCK_PAUSE: Duration = Duration::from_millis(2);

/// The longest content of a lock file.
const HOLDER_BYTES: u64 = 80;

/// The process that has a directory open, according to the lock file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder(String);

impl core::fmt::Display for Holder {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self.0.as_str() {
            "" => f.write_str("another process"),
            process => write!(f, "process {process}"),
        }
    }
}

/// Takes the lock and writes down the process. A reader also takes the lock for a moment, but
/// shared, so this function retries if it meets a shared lock.
pub(super) fn lock(path: &Path) -> Result<File, DirectoryError> {
    let file = path.join(LOCK);
    let mut options = owner_only_options();
    options.read(true).write(true).create(true).truncate(false);
    let lock = options.open(&file).map_err(failed(&file, "opening"))?;

    for _ in 0..LOCK_ATTEMPTS {
        match lock.try_lock() {
            Ok(()) => {
                return write_process_id(&lock)
                    .map(|()| lock)
                    .map_err(failed(&file, "writing"));
            }
            Err(TryLockError::Error(cause)) => return Err(failed(&file, "locking")(cause)),
            Err(TryLockError::WouldBlock) => match lock.try_lock_shared() {
                Ok(()) => {
                    lock.unlock().map_err(failed(&file, "unlocking"))?;
                    thread::sleep(LOCK_PAUSE);
                }
                Err(TryLockError::WouldBlock) => break,
                Err(TryLockError::Error(cause)) => return Err(failed(&file, "locking")(cause)),
            },
        }
    }

    Err(DirectoryError::InUse {
        path: path.display().to_string(),
        holder: read_holder(&lock),
    })
}

fn write_process_id(mut lock: &File) -> io::Result<()> {
    lock.set_len(0)?;
    writeln!(lock, "{}", std::process::id())
}

/// Reads the process ID from the lock file. It is empty on systems where a lock prevents reading.
fn read_holder(lock: &File) -> Holder {
    let mut text = String::new();
    let read = lock.take(HOLDER_BYTES).read_to_string(&mut text);
    let content = read.ok().map(|_| text.trim());
    let process_id = content.filter(|text| text.bytes().all(|byte| byte.is_ascii_digit()));
    Holder(process_id.unwrap_or_default().into())
}

/// Finds the owner without creating the lock file.
pub(super) fn holder(path: &Path) -> Result<Option<Holder>, DirectoryError> {
    let file = path.join(LOCK);
    let lock = match File::open(&file) {
        Ok(lock) => lock,
        Err(cause) if cause.kind() == ErrorKind::NotFound => return Ok(None),
        Err(cause) => return Err(failed(&file, "opening")(cause)),
    };

    match lock.try_lock_shared() {
        Ok(()) => lock
            .unlock()
            .map(|()| None)
            .map_err(failed(&file, "unlocking")),
        Err(TryLockError::WouldBlock) => Ok(Some(read_holder(&lock))),
        Err(TryLockError::Error(cause)) => Err(failed(&file, "locking")(cause)),
    }
}
