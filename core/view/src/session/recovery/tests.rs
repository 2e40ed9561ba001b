//! Does every kind of damage to the disk of n3, and checks what its card and the steps of its
//! recovery claim against the disk and the server that has started from it.

use crate::{FileKind, Session, StartView};
use flotilla_frame::explain::entries;
use flotilla_sim::{Node, SimDisk};
use flotilla_storage::{Disk, is_snapshot_file, segment_sequence};
use flotilla_types::{HEADER, Instant, NodeId};

const N3: NodeId = NodeId(3);
const RESTART_MS: u64 = 1_500;
const END_MS: u64 = 3_000;

/// Returns a run in which n3 has a snapshot and later entries, crashes at 1.3 s, and restarts. The
/// copy `old` of its disk lacks both. Each of `actions` is a time and the other fields.
fn run(actions: &[(u64, &str)]) -> Session {
    let history = [
        (400, "'write', client = 1, keys = 5, prefix = 'a'"),
        (600, "'keep_image', node = 3, image = 'old'"),
        (600, "'keep_image', node = 2, image = 'of n2'"),
        (650, "'write', client = 1, keys = 5, prefix = 'b'"),
        (900, "'take_snapshot', node = 3"),
        (1_000, "'write', client = 1, keys = 5, prefix = 'c'"),
        (1_300, "'crash', node = 3"),
        (RESTART_MS, "'restart', node = 3"),
    ];
    let mut all = [&history, actions].concat();
    all.sort_by_key(|(ms, _)| *ms);
    let rows = all
        .iter()
        .map(|(ms, what)| format!("{{ at = '{ms}ms', do = {what} }},"));
    let text = format!(
        "{HEADER}\nname = 'x'\nseed = 11\nend = '9s'\nnodes = 3\nactions = [{}]",
        String::from_iter(rows)
    );
    Session::parse(&text).expect("a scenario")
}

fn card_at(session: &mut Session, ms: u64) -> StartView {
    session.run_until(Instant(ms * 1_000), u64::MAX);
    session.detail(2).expect("n3 exists").start
}

fn n3(session: &Session) -> &Node {
    session.timeline.world().node(N3)
}

/// Lists the damage that the playground offers, with each kind for each of n3's files.
fn all_damage() -> Vec<String> {
    let mut all = Vec::from([
        "'wipe_disk', node = 3".to_string(),
        "'restore_image', node = 3, image = 'old'".into(),
        "'restore_image', node = 3, image = 'of n2'".into(),
        "'add_foreign_snapshot', node = 3".into(),
        "'mistype_cluster', node = 3".into(),
        "'recreate_cluster', except = [3]".into(),
        "'fail_syncs', node = 3, count = 1".into(),
        "'resize_disk', node = 3, bytes = 1".into(),
        "'slow_disk', node = 3, factor = 20".into(),
    ]);

    let mut session = run(&[]);
    card_at(&mut session, 1_350);
    let files = session.detail(2).expect("n3 exists").disk.files;
    assert!(files.iter().any(|file| file.kind == FileKind::Snapshot));
    for file in files {
        let target = format!("node = 3, file = '{}'", file.name);
        all.push(format!("'remove_file', {target}"));
        for at in [1, file.bytes / 3, file.bytes - 1] {
            all.push(format!("'corrupt', {target}, offset = {at}"));
            all.push(format!("'tear', {target}, bytes = {at}"));
        }
    }
    all
}

fn quarantined(disk: &SimDisk) -> u64 {
    let files = disk.list().into_iter();
    files
        .filter(|file| file.name.contains(".quarantine"))
        .count() as u64
}

/// Checks the card and the steps at the moment of a start, and returns the card.
fn check_start(session: &mut Session, damage: &str) -> StartView {
    let card = session.detail(2).expect("n3 exists").start;
    let node = n3(session).clone();
    let start = node.last_start().expect("it has started");
    let said = format!("{} {}", card.headline, card.text);
    let about = format!("{damage}: {said}");

    assert_eq!(
        card.summary == "start refused",
        start.error.is_some(),
        "{about}"
    );
    let Some(replica) = node.replica() else {
        assert_eq!(node.device().disk().list(), start.disk.list(), "{about}");
        return card;
    };
    let raft = replica.raft();
    let last = raft.log().last().index;
    let recovery = session.logs.recovery(&node).cloned();
    let Some(recovery) = recovery else {
        assert!(
            said.contains(&format!("no gap up to entry {last}.")),
            "{about}"
        );
        assert!(!start.disk.files().any(|file| file.flipped), "{about}");
        return card;
    };

    let [read, compare, decide] = recovery.into_stages();
    assert_eq!(
        (&card.headline, &card.text),
        (&compare.caption, &decide.text[0])
    );

    let has = |is_of_kind: fn(&str) -> bool| {
        let files = start.disk.list();
        files.iter().any(|file| is_of_kind(&file.name))
    };
    let has_log = has(|name| segment_sequence(name).is_some());
    assert_eq!(read.caption.contains("no log"), !has_log, "{about}");
    assert_eq!(
        read.caption.contains("no snapshot"),
        !has(is_snapshot_file),
        "{about}"
    );

    let covered = raft.log().base().index;
    let kept = match (covered.0, last > covered) {
        (0, false) => "It starts with an empty log.".into(),
        (0, true) => format!("It keeps {}.", entries(covered.next(), last)),
        (_, false) => format!("It keeps the snapshot to {covered}."),
        (_, true) => format!(
            "It keeps the snapshot to {covered} and {}.",
            entries(covered.next(), last)
        ),
    };
    assert!(said.contains(&kept), "{about} But: {kept}");
    assert_eq!(
        said.contains("vote is on hold"),
        raft.is_vote_on_hold(),
        "{about}"
    );
    card
}

/// Checks what the card of the start in progress says once the run has settled.
fn check_end(session: &mut Session, damage: &str) {
    let card = card_at(session, END_MS);
    let world = session.timeline.world();
    let node = world.node(N3);
    let start = node.last_start().expect("it has started");
    let now = card.now.clone().unwrap_or_default();
    let about = format!("{damage}: {card:#?}");

    let has_stopped = node.replica().is_none() && start.error.is_none();
    assert_eq!(now.contains("has stopped since"), has_stopped, "{about}");
    let is_ready = |kind: &&str| kind.contains("has read its disk");
    let captions = card.findings.iter().map(|finding| finding.caption.as_str());
    assert!(captions.filter(is_ready).count() <= 1, "{about}");

    let Some(replica) = node.replica() else {
        return;
    };
    let moved = quarantined(node.device().disk()) - quarantined(&start.disk);
    let claim = format!("It sets aside {moved} file");
    assert_eq!(card.text.contains(&claim), moved > 0, "{about}");
    assert_eq!(card.text.contains("sets aside"), moved > 0, "{about}");

    if !now.is_empty() {
        let leader = world.leader().and_then(|id| world.node(id).replica());
        let leader = leader.expect("n1 and n2 have a leader").raft();
        let has_all = replica.raft().commit() == leader.commit();
        assert_eq!(now.contains("has caught up"), has_all, "{about}");
    }
}

#[test]
fn the_card_and_the_steps_are_true_for_every_kind_of_damage() {
    let mut summaries = Vec::new();
    for damage in all_damage() {
        let mut session = run(&[(1_400, &damage)]);
        session.run_until(Instant(RESTART_MS * 1_000), u64::MAX);
        summaries.push(check_start(&mut session, &damage).summary);
        check_end(&mut session, &damage);
    }

    summaries.sort();
    summaries.dedup();
    let expected = [
        "found no damage",
        "repaired",
        "set files aside",
        "start refused",
        "vote on hold",
    ];
    assert_eq!(summaries, expected);
}

#[test]
fn the_card_of_an_old_copy_says_what_the_server_cannot_know() {
    let mut session = run(&[(1_400, "'restore_image', node = 3, image = 'old'")]);
    let card = card_at(&mut session, RESTART_MS);
    assert!(
        card.text.contains("an old copy of a disk passes"),
        "{card:?}"
    );

    let card = card_at(&mut session, END_MS);
    let rejected = "n3 finds that the cluster no longer accepts its data.";
    assert_eq!(card.headline, rejected);
}

#[test]
fn the_vote_of_a_removed_server_does_not_count_again() {
    let mut session = run(&[
        (1_400, "'wipe_disk', node = 3"),
        (2_200, "'change_membership', voters = [1, 2]"),
    ]);
    let mut now_at = |ms| card_at(&mut session, ms).now.expect("it has recovered");
    assert!(now_at(2_100).starts_with("n3 has caught up, so its vote counts again."));
    assert!(now_at(END_MS).starts_with("n3 is not a member of the cluster."));
}
