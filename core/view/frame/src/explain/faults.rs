//! What happens to machines and their disks, in words.

use super::{Explanation, count, detail, list, number, story};
use flotilla_sim::{DiskPart, LostData, NameChange, Place};
use flotilla_types::{ClusterId, NodeId};

pub(super) fn crashed(place: Place, lost: LostData) -> Explanation {
    let (caption, reason) = match (lost.bytes, lost.files) {
        (0, 0) => ("but its files remain".into(), None),
        (0, files) => (
            format!("and its disk loses {}", count(files, "file", "files")),
            Some("The disk had not stored the names of these files yet.".into()),
        ),
        (lost, files) => (
            format!("and its disk loses {}", bytes(lost)),
            Some(match files {
                0 => "The disk had not stored these bytes yet.".into(),
                files => format!(
                    "The disk had not stored these bytes yet, nor the names of {}.",
                    count(files, "file", "files")
                ),
            }),
        ),
    };
    story(
        "crashed",
        format!("{place} crashes. Its memory is gone, {caption}."),
        reason,
    )
}

pub(super) fn killed(place: Place, unsynced: u64) -> Explanation {
    story(
        "killed",
        format!("{place}'s process is killed. Its files are intact."),
        (unsynced > 0).then(|| {
            let unsynced = bytes(unsynced);
            format!("Its disk has not stored {unsynced} yet, but the machine still runs and has them. Only a crash would lose them.")
        }),
    )
}

/// Explains what survived a crash without having been synced: `kept` bytes and `names` file names.
/// `zeros` counts the lost bytes before the kept ones.
pub(super) fn survived(place: Place, kept: u64, names: u64, zeros: u64) -> Explanation {
    let kept = (kept > 0).then(|| bytes(kept));
    let names = (names > 0).then(|| count(names, "file name", "file names"));
    detail(
        "survived",
        format!(
            "{place}'s disk keeps {} that it had not confirmed.",
            list(kept.into_iter().chain(names))
        ),
        (zeros > 0).then(|| format!("{} before them are lost and read as zeros.", bytes(zeros))),
    )
}

pub(super) fn resized(place: Place, capacity: Option<u64>, used: u64) -> Explanation {
    story(
        "disk",
        match capacity {
            None => format!("{place}'s disk now has unlimited room."),
            Some(capacity) if capacity <= used => format!("{place}'s disk is full."),
            Some(capacity) => format!("{place}'s disk now has room for {}.", bytes(capacity)),
        },
        Some(format!("Used: {}.", bytes(used))),
    )
}

pub(super) fn syncs_will_fail(place: Place, next: u64) -> Explanation {
    let (caption, reason) = match next {
        0 => (format!("{place}'s disk works normally again."), None),
        1 => (
            format!("{place}'s next fsync will fail."),
            Some("What it should store will be lost.".into()),
        ),
        next => (
            format!("{place}'s next {} fsyncs will fail.", number(next)),
            Some("What they should store will be lost.".into()),
        ),
    };
    story("disk", caption, reason)
}

pub(super) fn recreated(cluster: ClusterId, except: &[NodeId]) -> Explanation {
    let keep = match except {
        [] => String::new(),
        [one] => format!(" Only {one} keeps its data."),
        [one, other] => format!(" Only {one} and {other} keep their data."),
        several => format!(
            " Only {} servers keep their data.",
            number(several.len() as u64)
        ),
    };
    let down = match except {
        [] => String::new(),
        [one] => format!(" {one} is down."),
        several => format!(" {} are down.", list(several)),
    };
    story(
        "recreated",
        format!("A new cluster starts with empty disks.{keep}"),
        Some(format!("Its name is {cluster}.{down}")),
    )
}

/// Formats a number of bytes: `1 byte`, `20 bytes`.
pub(super) fn bytes(bytes: u64) -> String {
    match bytes {
        1 => "1 byte".into(),
        bytes => format!("{bytes} bytes"),
    }
}

/// Formats a number of files and their size: `two files with 20 bytes`.
pub(super) fn files(files: u64, size: u64) -> String {
    format!("{} with {}", count(files, "file", "files"), bytes(size))
}

/// Describes the creation, renaming or removal of a file.
pub(crate) fn name_change(change: &NameChange) -> String {
    match change {
        NameChange::Created { file } => format!("{file} created"),
        NameChange::Renamed { from, to } => format!("{from} renamed to {to}"),
        NameChange::Removed { file } => format!("{file} removed"),
    }
}

pub fn disk_part(part: DiskPart) -> &'static str {
    match part {
        DiskPart::Log => "log writes",
        DiskPart::Snapshot => "snapshot writes",
        DiskPart::Reads => "disk reads",
    }
}

pub(super) fn part_hangs(place: Place, part: DiskPart) -> Explanation {
    let reason = match part {
        DiskPart::Log => {
            "No fsync of its log returns until the disk is resumed. Snapshots are still stored."
        }
        DiskPart::Snapshot => {
            "No snapshot is stored until the disk is resumed, so its log can't be compacted."
        }
        DiskPart::Reads => {
            "Until the disk is resumed, it can send a follower only what it has in memory."
        }
    };
    story(
        "disk",
        format!("{place}'s {} hang.", disk_part(part)),
        Some(reason.into()),
    )
}
