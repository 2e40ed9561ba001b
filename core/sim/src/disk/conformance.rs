//! The same cases on [`SimDisk`], on a real [`Directory`] and on [`MemoryDisk`]. A simulation says
//! something about real servers only as far as their disks behave alike.
//!
//! Two things differ by design. Only a directory refuses names such as `../a`, and only it can have
//! zeros after the end of a segment: see [`Directory::with_zeros_ahead`].

use super::{SimDisk, Survivors};
use bytes::Bytes;
use flotilla_storage::{Directory, Disk, DiskError, DiskOp, MemoryDisk, segment_file};
use flotilla_types::Rng;

/// Runs a case on each kind of disk. Then syncs all its files, and checks that a restart finds
/// exactly those.
fn on_each_disk(case: impl Fn(&mut dyn Disk)) {
    let run = |kind: &str, disk: &mut dyn Disk| {
        println!("on {kind}");
        case(disk);
        for file in disk.list() {
            disk.sync(&file.name).unwrap();
        }
        disk.sync_dir().unwrap();
        files(disk)
    };

    let mut simulated = SimDisk::default();
    let synced = run("SimDisk", &mut simulated);
    simulated.crash(&Survivors::default());
    assert_eq!(files(&simulated), synced);

    let mut in_memory = MemoryDisk::default();
    let synced = run("MemoryDisk", &mut in_memory);
    assert_eq!(files(&in_memory.crashed()), synced);

    let place = tempfile::tempdir().unwrap();
    let synced = run("Directory", &mut Directory::open(place.path()).unwrap());
    assert_eq!(files(&Directory::open(place.path()).unwrap()), synced);
}

/// Returns each file as `name=content`, in the order of the listing, whose lengths must be right.
fn files(disk: &dyn Disk) -> Vec<String> {
    let described = disk.list().into_iter().map(|file| {
        let content = disk.read(&file.name).unwrap();
        assert_eq!(file.len, content.len() as u64, "{}", file.name);
        format!("{}={}", file.name, content.escape_ascii())
    });
    described.collect()
}

fn not_found<T>(file: &str) -> Result<T, DiskError> {
    Err(DiskError::NotFound { file: file.into() })
}

#[test]
fn a_new_disk_has_no_files() {
    on_each_disk(|disk| assert_eq!(disk.list(), []));
}

#[test]
fn appends_create_a_file_and_can_be_read_before_and_after_a_sync() {
    on_each_disk(|disk| {
        disk.append("a", b"one").unwrap();
        assert_eq!(files(disk), ["a=one"]);

        disk.sync("a").unwrap();
        disk.append("b", b"other").unwrap();
        disk.sync("b").unwrap();
        disk.append("a", b"two").unwrap();
        assert_eq!(files(disk), ["a=onetwo", "b=other"]);
    });
}

#[test]
fn an_empty_append_creates_a_file_and_changes_no_existing_one() {
    on_each_disk(|disk| {
        disk.append("marker", b"").unwrap();
        disk.append("a", b"one").unwrap();
        disk.append("a", b"").unwrap();
        assert_eq!(files(disk), ["a=one", "marker="]);
    });
}

#[test]
fn the_listing_is_ordered_by_name() {
    on_each_disk(|disk| {
        for name in ["b", "a-2", "c.tmp", "a-10", "c"] {
            disk.append(name, b"").unwrap();
        }
        assert_eq!(files(disk), ["a-10=", "a-2=", "b=", "c=", "c.tmp="]);
    });
}

#[test]
fn a_part_may_span_appends_and_ends_with_the_file() {
    on_each_disk(|disk| {
        for piece in ["012", "34", "56789"] {
            disk.append("a", piece.as_bytes()).unwrap();
        }

        for (offset, len, expected) in [
            (0, 10, "0123456789"),
            (2, 4, "2345"),
            (3, 2, "34"),
            (4, 0, ""),
            (8, 3, "89"),
            (10, 1, ""),
            (11, 1, ""),
            (8, u64::MAX, "89"),
            (u64::MAX, 1, ""),
        ] {
            let part = disk.read_part("a", offset, len);
            assert_eq!(part, Ok(expected.into()), "{len} bytes from {offset}");
        }
    });
}

#[test]
fn a_missing_file_can_only_be_removed_and_the_disk_works_afterwards() {
    on_each_disk(|disk| {
        disk.append("b", b"kept").unwrap();
        assert_eq!(disk.read("a"), not_found("a"));
        assert_eq!(disk.read_part("a", 0, 0), not_found("a"));
        assert_eq!(disk.sync("a"), not_found("a"));
        assert_eq!(disk.rename("a", "b"), not_found("a"));
        assert_eq!(disk.remove("a"), Ok(()));

        disk.append("b", b"!").unwrap();
        assert_eq!(files(disk), ["b=kept!"]);
    });
}

#[test]
fn a_renamed_file_goes_on_under_its_new_name_and_frees_the_old_one() {
    on_each_disk(|disk| {
        disk.append("a", b"one").unwrap();
        disk.rename("a", "b").unwrap();
        assert_eq!(disk.read("a"), not_found("a"));

        disk.append("b", b"two").unwrap();
        disk.append("a", b"new").unwrap();
        assert_eq!(files(disk), ["a=new", "b=onetwo"]);
    });
}

/// No disk can truncate a file. This is how storage shortens one.
#[test]
fn a_rename_leaves_nothing_of_the_longer_file_that_it_replaces() {
    on_each_disk(|disk| {
        disk.append("a", b"a long content").unwrap();
        disk.sync("a").unwrap();
        disk.sync_dir().unwrap();

        disk.append("a.tmp", b"short").unwrap();
        disk.rename("a.tmp", "a").unwrap();
        assert_eq!(disk.read_part("a", 5, 9), Ok(Bytes::new()));
        disk.append("a", b"er").unwrap();
        assert_eq!(files(disk), ["a=shorter"]);
    });
}

/// A directory keeps the blocks of a removed segment, so that is a case of its own.
#[test]
fn a_removed_file_is_gone_and_its_name_begins_an_empty_one() {
    for name in ["a", &segment_file(1)] {
        on_each_disk(|disk| {
            disk.append(name, b"a long content").unwrap();
            disk.sync(name).unwrap();
            disk.sync_dir().unwrap();

            disk.remove(name).unwrap();
            assert_eq!(disk.list(), []);
            assert_eq!(disk.read_part(name, 0, 1), not_found(name));

            disk.append(name, b"new").unwrap();
            assert_eq!(files(disk), [format!("{name}=new")]);
        });
    }
}

#[test]
fn each_operation_of_a_write_sees_those_before_it() {
    let append = |file: &str, bytes: &'static str| DiskOp::Append {
        file: file.into(),
        bytes: bytes.into(),
    };
    let rename = |from: &str, to: &str| DiskOp::Rename {
        from: from.into(),
        to: to.into(),
    };
    let ops = [
        append("a", "1"),
        append("b", "2"),
        rename("a", "c"),
        rename("b", "a"),
        DiskOp::Sync { file: "c".into() },
        append("a", "3"),
        rename("c", "b"),
        DiskOp::SyncDir,
        append("c", "4"),
        DiskOp::Remove { file: "c".into() },
    ];

    on_each_disk(|disk| {
        for op in &ops {
            op.execute(disk).unwrap();
        }
        assert_eq!(files(disk), ["a=23", "b=1"]);
    });
}

/// The two disks without I/O must also agree on what a crash leaves. A test can't crash a real one.
#[test]
fn random_operations_have_the_same_results_and_leave_the_same_files() {
    let place = tempfile::tempdir().unwrap();
    let mut real = Directory::open(place.path()).unwrap();
    let mut simulated = SimDisk::default();
    let mut in_memory = MemoryDisk::default();
    let names = ["a".into(), "b".into(), segment_file(1), segment_file(2)];
    let mut rng = Rng::new(1);

    for number in 0..300 {
        let index = rng.below(4) as usize;
        let file = names[index].clone();
        let op = match rng.below(8) {
            0..3 => DiskOp::Append {
                file,
                bytes: format!("{number},").into(),
            },
            3..5 => DiskOp::Sync { file },
            5 => DiskOp::SyncDir,
            6 => DiskOp::Rename {
                from: file,
                to: names[(index + 1) % names.len()].clone(),
            },
            _ => DiskOp::Remove { file },
        };

        let expected = (op.execute(&mut real), files(&real));
        let found = (simulated.execute(op.clone()), files(&simulated));
        assert_eq!(found, expected, "SimDisk after {op:?}");
        let found = (op.execute(&mut in_memory), files(&in_memory));
        assert_eq!(found, expected, "MemoryDisk after {op:?}");

        let mut crashed = simulated.clone();
        crashed.crash(&Survivors::default());
        assert_eq!(files(&crashed), files(&in_memory.crashed()), "after {op:?}");
    }
}
