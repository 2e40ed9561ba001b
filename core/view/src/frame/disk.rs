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

#[cfg(test)]
mod tests {
    use crate::{FileKind, NodeDetail, Session, StretchState};
    use flotilla_sim::Action;
    use flotilla_types::{Instant, NodeId, with_header};

    /// Syncs take half a second, so a write is unsynced at the crash.
    const SCENARIO: &str = with_header!(
        "name = \"x\"\nend = \"9s\"\nnodes = 1\n\
        actions = [\n\
          { at = \"1s\", do = \"put\", client = 1, key = \"a\", value = \"b\" },\n\
          { at = \"6s\", do = \"put\", client = 1, key = \"a\", value = \"c\" },\n\
          { at = \"6100ms\", do = \"keep_image\", node = 1, image = \"copy\" },\n\
          { at = \"6200ms\", do = \"crash\", node = 1, keep = { first = { bytes = 5 } } },\n\
          { at = \"7s\", do = \"restart\", node = 1 },\n\
        ]\n[disk]\nsync_latency = { constant = \"500ms\" }\n"
    );

    fn at(session: &mut Session, ms: u64) -> NodeDetail {
        session.run_until(Instant(ms * 1_000), u64::MAX);
        session.details(usize::MAX).swap_remove(0)
    }

    #[test]
    fn a_disk_shows_what_a_crash_would_lose_and_what_it_lost() {
        let mut session = Session::parse(SCENARIO).expect("a scenario");
        let before = at(&mut session, 6_150).disk;
        let log = &before.files[0];
        let waiting = before.unsynced_bytes;
        assert_eq!(
            (log.kind, log.named, log.in_use),
            (FileKind::Segment, true, true)
        );
        assert!(waiting > 5 && log.synced + waiting == log.bytes);
        let states: Vec<_> = log.stretches.iter().map(|stretch| stretch.state).collect();
        assert_eq!(states, [StretchState::Synced, StretchState::Unsynced]);
        let [first, last] = log.entries.expect("it has entries");
        assert_eq!(before.unsynced_appends[0].bytes, waiting);
        assert!(before.last_crash.is_none() && before.powered);

        let detail = at(&mut session, 6_500);
        let after = detail.disk;
        let crash = after.last_crash.expect("n1 crashed");
        assert_eq!((crash.kept_bytes, crash.lost_bytes), (5, waiting - 5));
        assert_eq!(
            (after.files[0].bytes, after.powered),
            (log.synced + 5, false)
        );
        assert_eq!(after.files[0].entries, Some([first, last - 1]));
        assert_eq!(
            (detail.saved_disks[0].of, detail.saved_disks[0].bytes),
            (1, log.bytes)
        );

        let steps = at(&mut session, 7_500).start.findings;
        let torn = steps.iter().find(|step| step.kind == "torn-tail");
        assert!(torn.is_some_and(|step| step.rule.is_some()), "{steps:?}");
    }

    #[test]
    fn a_damaged_file_is_marked_until_recovery_has_dealt_with_it() {
        let text = with_header!(
            "name = \"x\"\nend = \"9s\"\nnodes = 3\n\
            actions = [\n\
              { at = \"1s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" },\n\
              { at = \"2s\", do = \"crash\", node = 1 },\n\
              { at = \"2100ms\", do = \"tear\", node = 1, file = \"wal-00000001.log\", bytes = 3 },\n\
              { at = \"2200ms\", do = \"restart\", node = 1 },\n\
              { at = \"3s\", do = \"corrupt\", node = 1, file = \"wal-00000001.log\", offset = 90 },\n\
              { at = \"4s\", do = \"crash\", node = 1 },\n\
              { at = \"4100ms\", do = \"restart\", node = 1 },\n\
            ]\n"
        );
        let mut session = Session::parse(text).expect("a scenario");
        let mut damaged = |ms| {
            let files = at(&mut session, ms).disk.files.into_iter();
            let damaged = files.filter(|file| file.damaged);
            damaged.map(|file| file.name).collect::<Vec<_>>()
        };

        let log = ["wal-00000001.log"];
        assert!(damaged(2_050).is_empty());
        assert_eq!(damaged(2_150), log, "it is cut off");
        assert!(damaged(2_900).is_empty(), "a new write replaced its end");
        assert_eq!(damaged(3_100), log, "a bit is flipped");
        assert_eq!(damaged(4_110), ["wal-00000001.log.quarantine"]);
    }

    /// Crashes n1 after two snapshots, flips the last byte of its oldest file of a kind, and
    /// restarts it. Returns what is said about the damage before the restart and after it.
    fn damage_around_restart(kind: FileKind) -> [Option<String>; 2] {
        let text = with_header!(
            "name = 'x'\nend = '9s'\nnodes = 1\n\
            actions = [\n\
              { at = '500ms', do = 'put', client = 1, key = 'a', value = '1' },\n\
              { at = '600ms', do = 'take_snapshot', node = 1 },\n\
              { at = '700ms', do = 'put', client = 1, key = 'a', value = '2' },\n\
              { at = '800ms', do = 'take_snapshot', node = 1 },\n\
              { at = '900ms', do = 'put', client = 1, key = 'a', value = '3' },\n\
              { at = '1000ms', do = 'crash', node = 1 },\n\
              { at = '1200ms', do = 'restart', node = 1 },\n\
            ]\n"
        );
        let mut session = Session::parse(text).expect("a scenario");
        let files = at(&mut session, 1_100).disk.files;
        let file = files.iter().find(|file| file.kind == kind).expect("a file");
        let flip = Action::Corrupt {
            node: NodeId(1),
            file: file.name.clone(),
            offset: file.bytes - 1,
            bit: 0,
        };
        session.act(flip).expect("the byte exists");
        [1_150, 1_300].map(|ms| at(&mut session, ms).disk.damage)
    }

    #[test]
    fn a_start_does_not_find_the_damage_of_an_older_snapshot() {
        let [before, after] = damage_around_restart(FileKind::Snapshot);
        assert_eq!(before, after);
        let unread = "It is the older snapshot to entry 3, which n1 doesn't read while it can use \
                      a newer one.";
        assert_eq!(after.as_deref(), Some(unread));
    }

    #[test]
    fn a_start_leaves_a_damaged_last_record_behind() {
        let found = "n1 finds out when it reads the file, at its next start.";
        assert_eq!(
            damage_around_restart(FileKind::Segment),
            [Some(found.into()), None]
        );
    }
}
