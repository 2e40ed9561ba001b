//! Opens and inspects a server's data directory, and stores how many servers founded the cluster.

mod watch;

pub use watch::DirectoryWatch;

use super::known_members;
use super::serve::ServeError;
use crate::flight_recorder::directory as recording;
use crate::settings::ServerSettings;
use crate::system::clock::calendar;
use crate::system::files;
use flotilla_replica::monitoring::DiskUsage;
use flotilla_replica::{Bootstrap, Founders};
use flotilla_storage::{Directory, Disk, DiskError, segment_sequence};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The name of the file with the number of [`Founders`].
pub const FOUNDERS: &str = "servers";

/// Opens the directory of a server that has no data yet.
pub fn open_empty(settings: &ServerSettings) -> Result<Directory, ServeError> {
    let disk = Directory::open(&settings.dir)?;
    if files::has_data(&settings.dir) {
        Err(ServeError::NotEmpty {
            path: settings.dir.clone(),
        })
    } else {
        Ok(disk)
    }
}

/// Moves a stopped server's data into a new subdirectory of `dir`, and returns that. Files that are
/// not its data stay, such as its configuration or a backup.
pub fn move_data_aside(dir: &Path) -> Result<PathBuf, ServeError> {
    let _locked = Directory::open(dir)?;
    let aside = dir.join(format!("replaced-{}", calendar().0 / 1_000));
    let is_of_server = |name: &String| {
        Bootstrap::is_data(name)
            || [FOUNDERS, known_members::FILE, recording::NAME].contains(&&**name)
    };
    let names = Vec::from_iter(files::names(dir).filter(is_of_server));

    let moved = fs::create_dir(&aside).and_then(|()| {
        names
            .iter()
            .try_for_each(|name| fs::rename(dir.join(name), aside.join(name)))
    });
    moved.map_err(|error| {
        io::Error::other(format!(
            "can't move the data to {}: {error}",
            aside.display()
        ))
    })?;
    Ok(aside)
}

/// Undoes `init` for a server that has no entries, so that it starts as one that has lost its data.
pub fn remove_unused_log(disk: &mut Directory) -> Result<(), DiskError> {
    for file in disk.list() {
        if segment_sequence(&file.name).is_some() {
            disk.remove(&file.name)?;
        }
    }
    disk.sync_dir()
}

/// Returns the number of founders. If the directory has none, it stores the length of `servers`.
pub fn founders(settings: &ServerSettings, disk: &mut Directory) -> Result<u32, ServeError> {
    if let Some(count) = stored_founders(settings, disk)? {
        return Ok(count);
    }
    let given = settings.servers.len() as u32;
    set_founders(disk, given)?;
    Ok(given)
}

/// Returns when the directory was prepared, in seconds since 1970. A copy may seem younger.
pub fn prepared_at(dir: &Path) -> Option<u64> {
    let written = dir.join(FOUNDERS).metadata().ok()?.modified().ok()?;
    Some(
        written
            .duration_since(std::time::UNIX_EPOCH)
            .ok()?
            .as_secs(),
    )
}

/// Returns the stored number of founders, if any. Fails if `servers` lacks one of them.
pub fn stored_founders(
    settings: &ServerSettings,
    disk: &dyn Disk,
) -> Result<Option<u32>, ServeError> {
    let given = settings.servers.len();
    if !disk.list().iter().any(|file| file.name == FOUNDERS) {
        return Ok(None);
    }
    match read_founders(disk) {
        Ok(count) if Founders::new(count).are_among(given) => Ok(Some(count)),
        Ok(count) => Err(ServeError::OtherCount {
            path: settings.dir.clone(),
            found: count.to_string(),
            given,
        }),
        Err(fault) => Err(ServeError::System(io::Error::other(format!(
            "the file {} {fault}. It must contain the cluster's initial number of servers: copy \
             it from another server's data directory",
            settings.dir.join(FOUNDERS).display()
        )))),
    }
}

/// Reads the number of founders. The error says what is wrong with the file.
pub fn read_founders(disk: &dyn Disk) -> Result<u32, String> {
    let bytes = disk
        .read(FOUNDERS)
        .map_err(|error| format!("can't be read ({error})"))?;
    let text = String::from_utf8_lossy(&bytes);
    match text.trim_start_matches('\u{feff}').trim() {
        "" => Err("is empty".into()),
        text => Founders::parse(text)
            .map(Founders::count)
            .ok_or_else(|| "is corrupt".into()),
    }
}

/// Stores the number of founders. A crash leaves the whole file or the former one.
pub fn set_founders(disk: &mut Directory, count: u32) -> Result<(), DiskError> {
    let new = format!("{FOUNDERS}.tmp");
    disk.remove(&new)?;
    disk.append(&new, count.to_string().as_bytes())?;
    disk.sync(&new)?;
    disk.rename(&new, FOUNDERS)?;
    disk.sync_dir()
}

/// Makes the data files readable only by their owner, which release 0.1.0 did not do. A file of
/// another owner stays as it is.
#[cfg(unix)]
pub fn make_private(dir: &Path) {
    use std::os::unix::fs::PermissionsExt as _;
    // `.old` is a removed log segment that awaits reuse, so it holds data too.
    for name in files::names(dir).filter(|name| Bootstrap::is_data(name) || name == ".old") {
        let _ = fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o600));
    }
}

#[cfg(not(unix))]
pub fn make_private(_: &Path) {}

/// Returns the usage of the directory's file system, as `df` counts it.
#[cfg(unix)]
pub fn usage(dir: &Path) -> Option<DiskUsage> {
    let system = rustix::fs::statvfs(dir).ok()?;
    let used = system.f_blocks.saturating_sub(system.f_bfree) * system.f_frsize;
    Some(DiskUsage {
        used,
        capacity: used + system.f_bavail * system.f_frsize,
    })
}

#[cfg(not(unix))]
pub fn usage(_: &Path) -> Option<DiskUsage> {
    None
}
