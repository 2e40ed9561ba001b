//! A server's disk as the playground draws it.

use crate::cluster::snapshot_index;
use crate::explain::faults::name_change;
use crate::model::{
    CrashView, DiskView, FileKind, FileSurvivalView, FileView, ManifestView, NameChangeView,
    SavedDiskView, StretchState, StretchView, UnsyncedAppendView,
};
use flotilla_replica::Replica;
use flotilla_sim::{FileState, LastCrash, NameChange, Node, PieceState, SimDisk, World};
use flotilla_storage::{Disk, Record, Wal, is_snapshot_file, segment_file, segment_sequence};
use flotilla_types::{Index, NodeId};

/// How many unsynced appends are listed. The rest are only counted.
const MAX_APPENDS: usize = 50;

pub(crate) fn disk(node: &Node) -> DiskView {
    let disk = node.device().disk();
    let unsynced = disk.unsynced();
    let appends = unsynced.appends.iter().zip(1..);
    let files = files(node);

    DiskView {
        powered: node.is_powered(),
        used: disk.used(),
        capacity: disk.capacity().bytes(),
        slowness: node.device().slowness(),
        failing_syncs: disk.failing_syncs(),
        damage: damage(node.id(), &files),
        files,
        manifest: node.replica().map(|replica| manifest(replica.wal())),
        unsynced_bytes: unsynced.appends.iter().map(|append| append.bytes).sum(),
        unsynced_appends: appends
            .clone()
            .take(MAX_APPENDS)
            .map(|(append, number)| UnsyncedAppendView {
                number,
                file: append.file.clone(),
                bytes: append.bytes,
            })
            .collect(),
        unsynced_appends_hidden: appends.skip(MAX_APPENDS).count() as u64,
        unsynced_names: unsynced
            .names
            .iter()
            .zip(1..)
            .map(|(change, number)| name(change, number, None))
            .collect(),
        last_crash: node.last_crash().map(crash),
    }
}

/// Says when a server finds the damage in its files, if there is any. A start reads the whole log,
/// but no snapshot that is older than the one it uses.
fn damage(node: NodeId, files: &[FileView]) -> Option<String> {
    let covered_by = |file: &FileView| {
        let (index, _) = snapshot_index(&file.name)?;
        (file.kind == FileKind::Snapshot).then_some(index)
    };
    let intact = files.iter().filter(|file| !file.damaged);
    let newest_intact = intact.filter_map(covered_by).max();

    let damaged = files
        .iter()
        .filter(|file| file.damaged && file.kind != FileKind::Quarantine);
    // `None`, for a file that is read, is the minimum.
    let unread = damaged.map(|file| covered_by(file).filter(|last| Some(*last) < newest_intact));
    Some(match unread.min()? {
        Some(last) => format!(
            "It is the older snapshot to entry {last}, which {node} doesn't read while it can use \
             a newer one."
        ),
        None => format!("{node} finds out when it reads the file, at its next start."),
    })
}

fn manifest(wal: &Wal) -> ManifestView {
    let state = wal.hard_state();
    ManifestView {
        term: state.term.0,
        vote: state.vote.map(|vote| vote.0),
        commit: wal.commit().0,
        snapshot: wal.snapshots().last().map(|mark| mark.file.clone()),
    }
}

pub(crate) fn saved_disks(world: &World) -> Vec<SavedDiskView> {
    let images = world.saved_disks().iter();
    let view = images.map(|(name, image)| SavedDiskView {
        name: name.clone(),
        of: image.of.0,
        saved_at: image.saved_at.0,
        files: image.disk.files(),
        bytes: image.disk.bytes(),
    });
    view.collect()
}

fn crash(last: &LastCrash) -> CrashView {
    let report = &last.report;
    CrashView {
        time: last.at.0,
        lost_bytes: report.lost.bytes,
        lost_files: report.lost.files,
        kept_bytes: report.kept,
        files: report
            .files
            .iter()
            .map(|file| FileSurvivalView {
                file: file.file.clone(),
                kept: file.kept,
                lost: file.lost,
                zeros: file.zeros,
            })
            .collect(),
        names: report
            .names
            .iter()
            .zip(1..)
            .map(|((change, kept), number)| name(change, number, Some(*kept)))
            .collect(),
    }
}

fn name(change: &NameChange, number: u64, kept: Option<bool>) -> NameChangeView {
    NameChangeView {
        number,
        change: name_change(change),
        kept,
    }
}

fn files(node: &Node) -> Vec<FileView> {
    let wal = node.replica().map(Replica::wal);
    let disk = node.device().disk();
    let files = disk.files().map(|state| {
        let FileState {
            info,
            synced,
            last_append: _,
            named,
            stretches,
            flipped,
            torn,
        } = state;

        let kind = kind(&info.name);
        let segment =
            wal.and_then(|wal| wal.segments().find(|segment| segment.file() == info.name));
        let entries = match (kind, segment) {
            (FileKind::Segment, Some(segment)) => segment.entries,
            (FileKind::Segment, None) => indexes(disk, &info.name),
            _ => None,
        };
        let content = match kind {
            FileKind::Segment => entries.map_or("no entries".into(), |(first, last)| {
                format!("entries {first} to {last}")
            }),
            FileKind::Snapshot => snapshot_index(&info.name)
                .map_or_else(String::new, |(index, term)| {
                    format!("state at {index}@t{term}")
                }),
            FileKind::Temporary => "not finished".into(),
            FileKind::Quarantine => "set aside".into(),
            FileKind::Other => String::new(),
        };
        FileView {
            kind,
            bytes: info.len,
            synced,
            named,
            stretches: stretches
                .into_iter()
                .map(|(state, bytes)| stretch(state, bytes))
                .collect(),
            entries: entries.map(|(first, last)| [first.0, last.0]),
            in_use: in_use(node, &info.name),
            damaged: (flipped || torn) && !is_damage_left_behind(disk, &info.name),
            content,
            name: info.name,
        }
    });
    files.collect()
}

/// Tells whether a recovery has ended this segment before its damage. The header of the next
/// segment then counts only the intact records.
fn is_damage_left_behind(disk: &SimDisk, file: &str) -> bool {
    let counted_len = || {
        let sequence = segment_sequence(file)?;
        let next = disk.read(&segment_file(sequence + 1)).ok()?;
        let Ok((Record::Segment(header), _)) = Record::decode(&next) else {
            return None;
        };
        let mut previous = header.previous.into_iter();
        Some(previous.find(|listed| listed.sequence == sequence)?.len)
    };
    counted_len().is_some_and(|counted| {
        let intact: usize = intact_records(disk, file).map(|(_, len)| len).sum();
        counted <= intact as u64
    })
}

/// Tells whether the running server reads or writes this file, or would after a restart.
fn in_use(node: &Node, name: &str) -> bool {
    let wal = node.replica().map(Replica::wal);
    wal.is_some_and(|wal| {
        let mut segments = wal.segments();
        segments.any(|segment| segment.file() == name)
            || wal.snapshots().any(|mark| mark.file == name)
    })
}

fn stretch(state: PieceState, bytes: u64) -> StretchView {
    StretchView {
        state: match state {
            PieceState::Durable => StretchState::Synced,
            PieceState::Unsynced => StretchState::Unsynced,
            PieceState::GivenUp => StretchState::GivenUp,
        },
        bytes,
    }
}

fn kind(name: &str) -> FileKind {
    if name.contains(".quarantine") {
        return FileKind::Quarantine;
    }
    if name.ends_with(".tmp") {
        return FileKind::Temporary;
    }
    match segment_sequence(name) {
        Some(sequence) if segment_file(sequence) == name => FileKind::Segment,
        _ if is_snapshot_file(name) => FileKind::Snapshot,
        _ => FileKind::Other,
    }
}

/// Returns the lowest and highest index in a segment, as far as it can be read.
fn indexes(disk: &SimDisk, file: &str) -> Option<(Index, Index)> {
    let mut range = None::<(Index, Index)>;
    for (record, _) in intact_records(disk, file) {
        if let Record::Entry(entry) = record {
            let index = entry.position.index;
            let (low, high) = range.unwrap_or((index, index));
            range = Some((low.min(index), high.max(index)));
        }
    }
    range
}

/// Reads a segment's records up to the first bad one, each with its length.
fn intact_records(disk: &SimDisk, file: &str) -> impl Iterator<Item = (Record, usize)> {
    let bytes = disk.read(file).unwrap_or_default();
    let mut offset = 0;
    std::iter::from_fn(move || {
        let (record, len) = Record::decode(&bytes[offset..]).ok()?;
        offset += len;
        Some((record, len))
    })
}
