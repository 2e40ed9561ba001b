use super::{Directory, DirectoryError, DirectoryReader, LOCK, metadata, parent};
use crate::{Disk, DiskError, FileInfo, Identity, save_snapshot, segment_file};
use bytes::Bytes;
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term};
use std::fs::{self, File};
use std::path::Path;
use tempfile::TempDir;

fn scratch() -> TempDir {
    tempfile::tempdir().expect("a place for temporary files")
}

fn opened(path: &Path) -> Directory {
    Directory::open(path).expect("no other process uses it")
}

fn info(name: &str, len: u64) -> FileInfo {
    let name = name.into();
    FileInfo { name, len }
}

#[test]
fn changes_are_there_after_reopening() {
    let place = scratch();
    let path = place.path().join("n1");
    let mut disk = opened(&path);

    disk.append("a.log", b"one").expect("room");
    disk.append("a.log", b"two").expect("room");
    disk.sync("a.log").expect("it works");
    disk.append("b.tmp", b"three").expect("room");
    disk.rename("b.tmp", "b.snap").expect("it is there");
    disk.append("b.snap", b"four").expect("the new name");
    disk.append("c", b"").expect("room");
    disk.remove("c").expect("it is there");
    disk.sync_dir().expect("it works");

    let listed = [info("a.log", 6), info("b.snap", 9)];
    assert_eq!(disk.list(), listed);

    drop(disk);
    let mut disk = opened(&path);
    assert_eq!(disk.list(), listed);
    assert_eq!(disk.read("a.log").as_deref(), Ok(&b"onetwo"[..]));
    assert_eq!(disk.read("b.snap").as_deref(), Ok(&b"threefour"[..]));

    disk.append("a.log", b"!").expect("room");
    disk.rename("a.log", "b.snap")
        .expect("the other is replaced");
    assert_eq!(disk.read("b.snap").as_deref(), Ok(&b"onetwo!"[..]));
    assert_eq!(disk.list(), [info("b.snap", 7)]);
}

/// Returns how this process is named as a holder. On Windows, a locked file can't be read.
fn this_holder() -> String {
    if cfg!(windows) {
        "another process".into()
    } else {
        format!("process {}", std::process::id())
    }
}

#[test]
fn a_second_opening_fails_and_names_the_process() {
    let place = scratch();
    let first = opened(place.path());
    let error = Directory::open(place.path()).expect_err("it is in use");
    let text = error.to_string();
    assert!(matches!(error, DirectoryError::InUse { .. }), "{text}");
    let process = format!("in use by {}. ", this_holder());
    assert!(text.contains(&process), "{text}");
    drop(first);
    opened(place.path());
}

/// A reader takes a shared lock for a moment. A server that starts at that moment must not fail.
#[test]
fn a_reader_does_not_keep_a_server_out() {
    let place = scratch();
    drop(opened(place.path()));
    let looks = File::open(place.path().join(LOCK)).expect("it was left there");

    let looking = std::thread::spawn(move || {
        let mut looked = 0;
        while looked < 20 {
            if looks.try_lock_shared().is_ok() {
                looked += 1;
                // As if the reader were suspended.
                std::thread::sleep(std::time::Duration::from_millis(1));
                looks.unlock().expect("it was locked");
            }
        }
    });

    while !looking.is_finished() {
        opened(place.path());
    }
    looking.join().expect("it only looked");
}

#[test]
fn names_outside_the_directory_are_refused() {
    let place = scratch();
    let mut disk = opened(place.path());
    let names = [
        "", ".", "..", "a/b", "../a", "/a", "a\\b", "a\0", ".a", "ä", LOCK,
    ];

    for name in names {
        let refused = |result: Result<(), DiskError>| {
            let error = result.expect_err(name).to_string();
            assert!(error.contains("the name may contain only"), "{error}");
        };
        refused(disk.append(name, b"x"));
        refused(disk.sync(name));
        refused(disk.remove(name));
        refused(disk.rename(name, "b"));
        refused(disk.rename("b", name));
        refused(disk.read(name).map(|_| ()));
    }

    disk.append("a", b"x")
        .expect("a refused name is no failure of the disk");
    assert_eq!(disk.list(), [info("a", 1)]);
}

#[test]
fn errors_name_the_missing_file() {
    let place = scratch();
    let mut disk = opened(place.path());
    let missing = || DiskError::NotFound { file: "a".into() };
    assert_eq!(disk.read("a"), Err(missing()));
    assert_eq!(disk.sync("a"), Err(missing()));
    assert_eq!(disk.rename("a", "b"), Err(missing()));

    let below = place.path().join("no/such");
    let error = Directory::open(&below)
        .expect_err("its parent is missing")
        .to_string();
    assert!(
        error.contains("no/such can't be created, because "),
        "{error}"
    );

    fs::write(place.path().join("file"), "").expect("room");
    let error = Directory::open(&place.path().join("file")).expect_err("no directory");
    assert!(
        matches!(error, DirectoryError::NotADirectory { .. }),
        "{error}"
    );
}

/// Recovery continues without a missing snapshot, but refuses an unreadable one.
#[test]
fn a_missing_file_differs_from_an_unreadable_one() {
    let place = scratch();
    let mut disk = opened(place.path());
    disk.append("a", b"one").expect("room");
    fs::remove_file(place.path().join("a")).expect("it is there");
    let missing = DiskError::NotFound { file: "a".into() };
    assert_eq!(disk.read("a"), Err(missing));
    fs::create_dir(place.path().join("a")).expect("room");
    let error = disk.read("a").expect_err("a directory has no bytes");
    assert!(matches!(error, DiskError::Failed { .. }), "{error}");
}

/// The kernel reports a write-back error only to handles that are open.
#[test]
fn a_file_stays_open_until_another_is_synced_after_it() {
    let place = scratch();
    let mut disk = opened(place.path());
    let open = |disk: &Directory| disk.open.keys().cloned().collect::<Vec<_>>();
    disk.append("a", b"x").expect("room");
    disk.append("b", b"x").expect("room");
    assert_eq!(open(&disk), ["a", "b"]);
    disk.sync("a").expect("it works");
    assert_eq!(open(&disk), ["a", "b"], "b has bytes that no sync covers");
    disk.sync("b").expect("it works");
    assert_eq!(open(&disk), ["b"]);
}

#[test]
fn a_new_directory_is_synced_through_its_parent() {
    let of = |path| parent(Path::new(path));
    assert_eq!(of("/var/n1"), Path::new("/var"));
    assert_eq!(of("data/n1"), Path::new("data"));
    assert_eq!(of("n1"), Path::new("."));
}

/// The disk has not failed, whether this program or a person removed the file.
#[test]
fn removing_a_missing_file_succeeds() {
    let place = scratch();
    let mut disk = opened(place.path());
    disk.append("a", b"one").expect("room");
    fs::remove_file(place.path().join("a")).expect("it is there");
    for _ in 0..2 {
        assert_eq!(disk.remove("a"), Ok(()));
        assert_eq!(disk.list(), []);
    }
    disk.append("a", b"two").expect("the disk works");
}

#[test]
fn a_file_changed_by_another_program_is_not_read() {
    let place = scratch();
    let mut disk = opened(place.path());
    disk.append("a", b"one").expect("room");
    fs::write(place.path().join("a"), b"longer").expect("room");
    let error = disk.read("a").expect_err("it changed").to_string();
    assert!(error.contains("6 bytes instead of 3"), "{error}");
}

/// Devices that fail like a real disk, under the name of a file.
#[cfg(target_os = "linux")]
mod failing {
    use super::*;

    fn with_device(device: &str) -> (TempDir, Directory) {
        let place = scratch();
        std::os::unix::fs::symlink(device, place.path().join("a")).expect("a link");
        let disk = opened(place.path());
        (place, disk)
    }

    fn refuses_everything(disk: &mut Directory, first: &DiskError) {
        let results = [
            disk.append("b", b"x"),
            disk.sync("a"),
            disk.sync_dir(),
            disk.rename("a", "b"),
            disk.remove("a"),
        ];
        for result in results {
            let error = result.expect_err("nothing is written after a failure");
            assert!(error.to_string().ends_with(&first.to_string()), "{error}");
        }
        assert_eq!(disk.list(), [info("a", 0)], "nothing was changed");
    }

    #[test]
    fn a_full_disk_stops_all_writes() {
        let (_place, mut disk) = with_device("/dev/full");
        let full = disk.append("a", b"x").expect_err("it is full");
        assert_eq!(full, DiskError::Full { file: "a".into() });
        refuses_everything(&mut disk, &full);
    }

    #[test]
    fn a_failed_fsync_is_not_retried() {
        let (place, mut disk) = with_device("/dev/null");
        let error = disk.sync("a").expect_err("it cannot be synced");
        let text = error.to_string();
        let path = place.path().display().to_string();
        for part in ["the disk failed on a: fsync in ", &path, "os error 22"] {
            assert!(text.contains(part), "{text}");
        }
        refuses_everything(&mut disk, &error);
    }
}

#[test]
fn a_reader_changes_nothing_and_names_the_process() {
    let place = scratch();
    fs::write(place.path().join("a"), b"one").expect("room");
    let mut reader = DirectoryReader::open(place.path()).expect("it can be read");
    assert_eq!(reader.list(), [info("a", 3)]);
    assert_eq!(reader.read("a").as_deref(), Ok(&b"one"[..]));
    assert_eq!(reader.holder(), None);
    let refused = [
        reader.append("a", b"x"),
        reader.sync("a"),
        reader.sync_dir(),
        reader.rename("a", "b"),
        reader.remove("a"),
    ];
    assert!(refused.iter().all(Result::is_err));
    let names = fs::read_dir(place.path()).expect("it is there");
    assert_eq!(names.count(), 1, "not even a lock file");

    let server = opened(place.path());
    let reader = DirectoryReader::open(place.path()).expect("it can be read meanwhile");
    let holder = reader.holder().expect("the server").to_string();
    assert_eq!(holder, this_holder());
    drop(server);
    let reader = DirectoryReader::open(place.path()).expect("it can be read");
    assert_eq!(
        reader.holder(),
        None,
        "a lock file that is left means nothing"
    );
}

/// A broken link may hide a segment, or the lock of a running server.
#[cfg(unix)]
mod links {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_removed_file_differs_from_a_broken_link() {
        let place = scratch();
        let path = place.path().join("a");
        assert!(matches!(metadata(&path), Ok(None)));
        symlink(place.path().join("no such"), &path).expect("a link");
        metadata(&path).expect_err("what it stands for is not there");
        let error = Directory::open(place.path()).expect_err("a file is missing");
        assert!(error.to_string().contains("a: opening failed: "), "{error}");
    }

    #[test]
    fn an_unreadable_lock_is_an_error() {
        let place = scratch();
        symlink(LOCK, place.path().join(LOCK)).expect("a link to itself");
        let error = DirectoryReader::open(place.path()).expect_err("the owner is unknown");
        assert!(
            error.to_string().contains("LOCK: opening failed: "),
            "{error}"
        );
    }
}

#[test]
fn directories_and_unknown_names_are_ignored() {
    let place = scratch();
    fs::create_dir(place.path().join("lost-found")).expect("room");
    fs::write(place.path().join("my notes.txt"), "").expect("room");
    fs::write(place.path().join("a"), "").expect("room");
    assert_eq!(opened(place.path()).list(), [info("a", 0)]);
}

#[cfg(unix)]
#[test]
fn syncing_a_removed_directory_fails() {
    let place = scratch();
    let path = place.path().join("n1");
    let mut disk = opened(&path);
    fs::remove_dir_all(&path).expect("it is there");
    disk.sync_dir().expect_err("there is nothing to sync");
}

#[test]
fn two_handles_write_different_files_and_share_the_rest() {
    let place = scratch();
    let mut log = opened(place.path());
    let mut snapshots = log.handle();
    log.append("a.log", b"one").expect("room");
    let writer = std::thread::spawn(move || {
        snapshots.append("b.tmp", b"two").expect("room");
        snapshots.sync("b.tmp").expect("it works");
        snapshots.rename("b.tmp", "b.snap").expect("it is there");
        snapshots
    });
    log.sync("a.log").expect("it works");
    let mut snapshots = writer.join().expect("it only writes");
    assert_eq!(log.list(), [info("a.log", 3), info("b.snap", 3)]);
    log.remove("b.snap").expect("it is there");
    assert_eq!(snapshots.list(), [info("a.log", 3)]);

    // The directory is in the way.
    fs::create_dir(place.path().join("c")).expect("room");
    assert!(snapshots.append("c", b"x").is_err());
    let refused = log.append("a.log", b"x").expect_err("after a failure");
    assert!(refused.to_string().contains("after the first failure"));
    drop(log);
    assert!(Directory::open(place.path()).is_err(), "one handle is left");
}

#[test]
fn a_piece_of_a_snapshot_is_read_from_its_file() {
    let place = scratch();
    let mut disk = opened(place.path());
    let identity = Identity {
        cluster: ClusterId(1),
        node: NodeId(1),
        incarnation: Incarnation::FIRST,
    };
    let covers = Position::new(Term(2), Index(5));
    let (_, ops) = save_snapshot(identity, covers, &Bytes::from_static(b"0123456789"));
    for op in ops {
        op.execute(&mut disk).expect("room");
    }

    let read = |offset, len| disk.read_snapshot_piece(covers, 10, (offset, len));
    assert_eq!(read(0, 10).expect("it is there"), "0123456789");
    assert_eq!(read(7, 3).expect("it is there"), "789");
    let other = Position::new(Term(2), Index(6));
    assert!(disk.read_snapshot_piece(other, 10, (0, 1)).is_err());
}

#[test]
fn a_prepared_segment_is_used_and_a_removed_one_prepared() {
    let place = scratch();
    let mut disk = opened(place.path());
    disk.prepare_segment(100_000).expect("room");
    assert_eq!(disk.list(), [], "it is no data yet");

    let [first, second] = [1, 2].map(segment_file);
    for file in [&first, &second] {
        disk.append(file, b"one").expect("room");
        disk.append(file, b"two").expect("room");
        disk.sync(file).expect("it works");
    }
    assert_eq!(disk.list(), [info(&first, 6), info(&second, 6)]);

    disk.remove(&first).expect("it is there");
    disk.prepare_segment(50).expect("room");
    disk.append(&first, b"three").expect("room");
    drop(disk);

    let disk = opened(place.path());
    assert_eq!(disk.list(), [info(&first, 50), info(&second, 6)]);
    let content = disk.read(&first).expect("it is there");
    assert!(content.starts_with(b"three\0") && content[5..].iter().all(|byte| *byte == 0));
}

#[test]
fn zeros_ahead_seldom_change_the_length_of_a_segment_and_never_its_records() {
    let place = scratch();
    let mut disk = opened(place.path()).with_zeros_ahead();
    let file = segment_file(1);
    let path = place.path().join(&file);

    let mut written = Vec::new();
    let mut lengths = std::collections::BTreeSet::new();
    for number in 0..2_000 {
        // The long write ends behind the zeros.
        let len = if number == 1_000 { 300_000 } else { 400 };
        let bytes = vec![number as u8 | 1; len];
        disk.append(&file, &bytes).expect("room");
        written.extend(bytes);
        lengths.insert(std::fs::metadata(&path).expect("it is there").len());

        // A server stores markers between the writes to its log.
        if number == 1 {
            disk.sync(&file).expect("it exists");
            disk.append("marker", b"").expect("room");
            disk.sync("marker").expect("it exists");
            disk.remove("marker").expect("it exists");
        }
    }

    assert!(lengths.len() as u64 <= super::zero_fill::FIRST_WRITES + 5);
    assert_eq!(disk.list(), [info(&file, written.len() as u64)]);
    let content = std::fs::read(path).expect("it is there");
    let rest = content.strip_prefix(&written[..]).expect("all records");
    assert!(rest.iter().all(|byte| *byte == 0));
}

/// Each removal gives the other thread a segment with records while it writes zeros.
#[test]
fn a_segment_that_is_removed_meanwhile_does_not_become_the_spare_file() {
    const LEN: u64 = 256 << 10;
    let place = tempfile::tempdir().expect("a folder");
    let mut log = Directory::open(place.path()).expect("it is free");
    for round in 1..=30 {
        let removed = crate::segment_file(2 * round);
        let next = crate::segment_file(2 * round + 1);
        log.append(&removed, &[7; LEN as usize]).expect("it fits");
        let mut other = log.handle();
        let preparing = std::thread::spawn(move || other.prepare_segment(LEN));
        // Either name shows that the zeros are being written.
        let has_begun = || {
            [".zeroing", ".old"]
                .iter()
                .any(|name| place.path().join(name).exists())
        };
        while !has_begun() && !preparing.is_finished() {}
        log.remove(&removed).expect("it is there");
        preparing.join().expect("no panic").expect("it is prepared");
        log.append(&next, &[1]).expect("it fits");
        let bytes = std::fs::read(place.path().join(&next)).expect("it is there");
        assert!(bytes[1..].iter().all(|byte| *byte == 0), "round {round}");
        // Without the file, its name shows the next beginning.
        std::fs::remove_file(place.path().join(".old")).expect("the removal left it");
    }
}
