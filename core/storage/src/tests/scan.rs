//! The survey describes every file without a recovery, and agrees with it.

use super::corruption::directory;
use super::server::{IDENTITY, RESTARTED, Server, entry, span};
use crate::{
    Config, Ending, Fault, FileInfo, Finding, MemoryDisk, Record, RecordError, Survey, recover,
    survey,
};

fn surveyed(disk: &MemoryDisk) -> Survey {
    survey(disk).expect("this disk can be read")
}

fn names(files: &[FileInfo]) -> Vec<&str> {
    files.iter().map(|info| info.name.as_str()).collect()
}

#[test]
fn the_survey_describes_every_file() {
    let mut server = Server::with_history(IDENTITY);
    server.disk.put("a.log.quarantine", vec![1]);
    server.disk.put("notes.txt", vec![1]);
    let survey = surveyed(&server.disk);
    assert_eq!(names(&survey.quarantine), ["a.log.quarantine"]);
    assert_eq!(names(&survey.others), ["notes.txt"]);

    let segments = survey
        .segments
        .iter()
        .map(|segment| segment.info.name.clone());
    assert_eq!(segments.collect::<Vec<_>>(), server.disk.named(".log"));
    for segment in &survey.segments {
        let name = &segment.info.name;
        let written = server.records(&segment.info.name);
        let header = segment.header.as_ref().expect("it opens with one");
        assert_eq!(header.sequence, segment.sequence, "{name}");
        assert_eq!(segment.records, written.len() as u64, "{name}");
        assert_eq!(segment.entries, span(&written), "{name}");
        assert_eq!(segment.ending, Ending::Whole, "{name}");
    }

    assert_eq!(survey.snapshots.len(), 2);
    for snapshot in &survey.snapshots {
        let content = snapshot.content.as_ref().expect("it is whole");
        let place = snapshot.data_at.expect("its header is whole") as usize;
        assert_eq!(content.data_at, place as u64);
        let data = &server.disk.bytes(&snapshot.info.name)[place..][..50];
        assert_eq!(data, vec![data[0]; 50]);
    }
}

#[test]
fn the_survey_still_reports_a_torn_tail_after_later_writes() {
    let mut server = Server::with_history(IDENTITY);
    server.write_unsynced(&[entry(2, 13)]);
    let (file, place) = server.find(13);
    server.disk.edit(&file, |bytes| bytes.truncate(place + 5));

    let torn = |server: &Server| {
        let survey = surveyed(&server.disk);
        let of_file = survey
            .segments
            .into_iter()
            .filter(|segment| segment.info.name == file);
        of_file.map(|segment| segment.ending).collect::<Vec<_>>()
    };

    let valid = place as u64;
    assert_eq!(torn(&server), [Ending::Torn { valid }]);
    assert_eq!(torn(&server.restarted()), [Ending::Torn { valid }]);
}

#[test]
fn the_survey_does_not_count_the_records_of_a_reused_file() {
    let mut server = Server::with_history(IDENTITY);
    let files = server.disk.named(".log");
    let oldest = &files[0];
    let newest = &files[files.len() - 1];
    let before = surveyed(&server.disk).segments.pop().expect("there is one");
    let former = server.disk.bytes(oldest).to_vec();
    let (_, header_len) = Record::decode(&former).expect("it opens with a header");
    let stale = &former[header_len..];
    server.disk.edit(newest, |bytes| bytes.extend(stale));

    let valid = before.info.len;
    let recovered = recover(&server.disk, RESTARTED, &Config::default());
    let steps = recovered.expect("nothing to refuse").report.steps;
    let file = newest.clone();
    let lost = stale.len() as u64;
    assert!(steps.contains(&Finding::TornTail { file, valid, lost }));
    let after = surveyed(&server.disk).segments.pop().expect("there is one");
    assert_eq!(
        (after.records, after.entries, after.ending),
        (before.records, before.entries, Ending::Torn { valid })
    );
}

/// The file, the offset of the first bad record, and its error.
type Damage = (String, u64, RecordError);

fn damage_in_survey(disk: &MemoryDisk) -> Vec<Damage> {
    let segments = surveyed(disk).segments.into_iter();
    let damage = segments.filter_map(|segment| match segment.ending {
        Ending::Damaged { offset, what } => Some((segment.info.name, offset, what)),
        Ending::Whole | Ending::Torn { .. } => None,
    });
    damage.collect()
}

fn damage_in_recovery(disk: &MemoryDisk) -> Vec<Damage> {
    let state = recover(disk, RESTARTED, &Config::default()).expect("nothing to refuse");
    let damage = state
        .report
        .steps
        .into_iter()
        .filter_map(|step| match step {
            Finding::Damaged {
                file,
                offset,
                fault: Fault::Record(what),
                ..
            } => Some((file, offset, what)),
            _ => None,
        });
    damage.collect()
}

#[test]
fn survey_and_recovery_find_the_same_damage() {
    let (server, _, _) = directory();
    let mut sound = 0;
    let mut damaged = 0;

    for file in server.disk.named(".log") {
        for place in 0..server.disk.bytes(&file).len() {
            let mut changed = server.disk.clone();
            changed.edit(&file, |bytes| bytes[place] ^= 0x10);
            let mut cut = server.disk.clone();
            cut.edit(&file, |bytes| bytes.truncate(place));
            for disk in [changed, cut] {
                let found = damage_in_survey(&disk);
                assert_eq!(found, damage_in_recovery(&disk), "{file}, byte {place}");
                if found.is_empty() {
                    sound += 1;
                } else {
                    damaged += 1;
                }
            }
        }
    }

    println!("{sound} torn at most, {damaged} damaged");
    assert!(sound > 100 && damaged > 300);
}
