//! The files of a server's disk, through crashes and corruption.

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
