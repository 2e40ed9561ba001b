//! The rows of servers in a run, and the recoveries that come with them.

use crate::{RecoveryView, Session, Stops};
use expect_test::expect;
use flotilla_frame::testing::drawn;
use flotilla_types::{HEADER, Instant};

fn rows(session: &mut Session, server: usize) -> String {
    let rows = session.logs().servers.swap_remove(server - 1).rows;
    rows.iter().map(|row| drawn(row) + "\n").collect()
}

fn recovery(session: &mut Session) -> Option<RecoveryView> {
    session.logs().servers.swap_remove(2).recovery
}

fn run(actions: &str, settings: &str, ms: u64) -> Session {
    let text = format!(
        "{HEADER}\nname = \"x\"\nend = \"9s\"\nnodes = 3\nactions = [\n\
         {{ at = \"500ms\", do = \"write\", client = 1, keys = 10, prefix = \"k\" }},\n{actions}]\n{settings}"
    );
    let mut session = Session::parse(&text).expect("a scenario");
    session.run_until(Instant(ms * 1_000), u64::MAX);
    session
}

const FOREIGN: &str = r#"
    { at = "2s", do = "crash", node = 3 },
    { at = "2s", do = "add_foreign_snapshot", node = 3 },
    { at = "3s", do = "restart", node = 3 },
"#;
const END: Instant = Instant(9_000_000);
const AT_RECOVERY: Stops = Stops {
    reply: None,
    message: false,
    recovery: true,
    caught_up: None,
};
const CAUGHT_UP: Stops = Stops {
    reply: None,
    message: false,
    recovery: false,
    caught_up: Some(3),
};

#[test]
fn a_bar_ends_where_the_snapshot_ends_and_stays_after_a_crash() {
    let actions = r#"
        { at = "2s", do = "take_snapshot", node = 3 },
        { at = "2100ms", do = "write", client = 1, keys = 2, prefix = "l" },
        { at = "3s", do = "crash", node = 3 },
        { at = "3100ms", do = "tear", node = 3, file = "wal-00000001.log", bytes = 3 },
    "#;
    let mut session = run(actions, "[raft]\ntrailing_entries = 4", 2_900);
    expect![[r#"
        Own: [Intact 1-12 snapshot to 12] (Stored 9-14 t1) |14 Plain "14 committed"
    "#]]
    .assert_eq(&rows(&mut session, 3));

    session.run_until(Instant(3_050_000), u64::MAX);
    expect![[r#"
        Own: [Intact 1-12 snapshot to 12] (Stored 13-14 t1) Plain "14 on its disk"
    "#]]
    .assert_eq(&rows(&mut session, 3));

    session.run_until(Instant(3_200_000), u64::MAX);
    expect![[r#"
        Own: [Intact 1-12 snapshot to 12] (Stored 13-14 t1) Plain "14 on its disk, the last write is incomplete"
    "#]].assert_eq(&rows(&mut session, 3));
}

#[test]
fn a_snapshot_in_transfer_fills_up_above_the_log() {
    let text = include_str!("../../../../../tests/scenarios/snapshot-in-pieces.toml");
    let mut session = Session::parse(text).expect("a scenario");

    let mut seen: Vec<String> = Vec::new();
    while seen.len() < 2 {
        assert!(session.step_forward() && session.frame().time < END.0);
        let rows = (1..=3).map(|server| rows(&mut session, server));
        let new = rows
            .filter(|rows| rows.contains('%'))
            .find(|rows| !seen.contains(rows));
        seen.extend(new);
    }

    expect![[r#"
        Own: [Intact 1-107 snapshot to 107 15%] Plain "15% of the snapshot has arrived"
        Log: (Stored 1-62 t1) |62 Plain "n2 no longer has entry 63"
        Own: [Intact 1-107 snapshot to 107 31%] Plain "31% of the snapshot has arrived"
        Log: (Stored 1-62 t1) |62 Plain "n2 no longer has entry 63"
    "#]]
    .assert_eq(&seen.concat());
}

#[test]
fn entries_that_differ_from_the_leaders_are_marked() {
    let text = include_str!("../../../../../tests/scenarios/log-conflict.toml");
    let mut session = Session::parse(text).expect("a scenario");
    let marked = std::iter::from_fn(|| {
        let more = session.step_forward() && session.frame().time < END.0;
        more.then(|| {
            (1..=3)
                .map(|server| rows(&mut session, server))
                .collect::<String>()
        })
    });
    expect![[r#"
        Own: (Stored 1-12 t1) (Stored 13-13 t1)! (Stored 14-14 t1) |12 Plain "12 committed, 13 from term 1, 14 stored"
        Own: (Stored 1-12 t1) |12 Plain "12 committed"
        Own: (Stored 1-12 t1) (Unstored 13-13 t2) |12 Plain "12 committed, 13 not stored yet"
    "#]].assert_eq(
        &marked
            .into_iter()
            .find(|rows| rows.contains('!'))
            .expect("a conflict"),
    );
}

#[test]
fn a_snapshot_of_another_cluster_is_set_aside_and_the_server_catches_up() {
    let mut session = run(FOREIGN, "", 2_500);
    expect![[r#"
        Own: (Stored 1-12 t1) Plain "12 on its disk"
        Disk: [Foreign 1-1012 snapshot of cluster 1fa2] Plain ""
    "#]]
    .assert_eq(&rows(&mut session, 3));
    assert!(session.run_until_stop(END, AT_RECOVERY, u64::MAX));
    let frame = session.frame();
    let steps = recovery(&mut session).expect("it recovers");
    assert_eq!((steps.step, steps.phases.len()), (frame.step, 4));
    assert_eq!((steps.is_over, steps.trusted), (false, Some(false)));
    let marked = frame
        .markers
        .iter()
        .find(|mark| mark.label == "n3 recovers");
    assert_eq!(marked.map(|mark| mark.time), Some(steps.time));

    assert!(session.run_until_stop(END, CAUGHT_UP, u64::MAX));
    let last = recovery(&mut session)
        .expect("it still runs")
        .phases
        .swap_remove(3);
    assert_eq!(last.caption, "n3 has caught up.");
    expect![[r#"
        Own: (Stored 1-12 t1) |12 Plain "12 committed"
        SetAside: [Foreign 1-1012 snapshot of cluster 1fa2] Plain "1 file, 826 bytes; nothing deleted"
    "#]].assert_eq(&rows(&mut session, 3));
    session.step_back();
    assert!(recovery(&mut session).is_some_and(|steps| !steps.is_over));

    session.seek(Instant(2_900_000), u64::MAX);
    session.seek_next(u64::MAX);
    assert_eq!(session.frame().step, steps.step);
}

#[test]
fn on_a_branch_that_trusts_the_snapshot_every_entry_is_skipped() {
    let mut session = run(FOREIGN, "", 4_000);
    let fingerprint = session.fingerprint();
    assert_eq!(session.trust_snapshots(true), Ok("Original".into()));
    session.run_until_stop(END, AT_RECOVERY, u64::MAX);
    let steps = recovery(&mut session).expect("it recovers");
    assert_eq!((steps.time, steps.trusted), (3_000_000, Some(true)));
    session.run_until_stop(END, CAUGHT_UP, u64::MAX);
    expect![[r#"
        Own: (Skipped 1-12 t1) |12 Bad "12 stored, none applied"
        Cache: [Foreign 1-1012 snapshot of cluster 1fa2] ^1012 Bad "another cluster's data"
    "#]]
    .assert_eq(&rows(&mut session, 3));
    let phases = recovery(&mut session).expect("it still runs").phases;
    let captions: String = phases
        .into_iter()
        .map(|phase| phase.caption + "\n")
        .collect();
    expect![[r#"
        n3 finds a log and a snapshot to entry 1012.
        n3 doesn't notice that a snapshot belongs to another cluster.
        n3 trusts the snapshot. This is the injected bug.
        n3 stores the new entries and applies none of them.
    "#]]
    .assert_eq(&captions);

    assert_eq!(
        session.trust_snapshots(false),
        Ok("Trusts the snapshot".into())
    );
    session.run_until(Instant(4_000_000), u64::MAX);
    assert_eq!(
        (session.fingerprint(), session.branches().len()),
        (fingerprint, 2)
    );
}

#[test]
fn a_refused_start_ends_at_the_decision() {
    let actions = FOREIGN.replace(
        r#""add_foreign_snapshot""#,
        r#""restore_image", image = "of n2""#,
    );
    let copy = r#"{ at = "1900ms", do = "keep_image", node = 2, image = "of n2" },"#;
    let steps = recovery(&mut run(&(copy.to_string() + &actions), "", 3_100));
    let last = steps.and_then(|mut steps| Some((steps.phases.len(), steps.phases.pop()?.caption)));
    assert_eq!(
        last,
        Some((3, "n3 refuses to start, and changes nothing.".into()))
    );
}

#[test]
fn an_entry_whose_fsync_has_failed_is_not_on_the_disk() {
    let row_after = |fault: &str| {
        let actions = format!(
            "{{ at = '2s', node = 3, do = {fault} }}, \
             {{ at = '2s', do = 'put', client = 1, key = 'a', value = '1' }}"
        );
        rows(&mut run(&actions, "", 2_500), 3)
    };

    assert_eq!(row_after("'fail_syncs', count = 1"), row_after("'crash'"));
}

#[test]
fn an_ordinary_restart_is_one_event() {
    let actions =
        r#"{ at = "2s", do = "crash", node = 3 }, { at = "3s", do = "restart", node = 3 },"#;
    let mut session = run(actions, "", 2_500);
    session.run_until_stop(Instant(4_000_000), AT_RECOVERY, u64::MAX);
    assert_eq!(
        (session.frame().time, recovery(&mut session)),
        (4_000_000, None)
    );
}

#[test]
fn a_server_whose_vote_is_on_hold_waits_for_a_leader_and_then_gets_what_it_lacks() {
    let text = include_str!("../../../../../tests/scenarios/log-lost.toml");
    let mut session = Session::parse(text).expect("a scenario");
    session.run_until_stop(END, AT_RECOVERY, u64::MAX);

    let mut captions: Vec<String> = Vec::new();
    loop {
        let mut steps = recovery(&mut session).expect("it runs");
        captions.push(steps.phases.swap_remove(3).caption + "\n");
        if steps.is_over {
            break;
        }
        assert!(session.step_forward() && session.frame().time < END.0);
    }
    captions.dedup();

    expect![[r#"
        n3 waits for a leader.
        n3 waits to hear from n2.
        n2 sends what n3 lacks.
        n3 waits for the entry that restores its vote.
        n3 waits to learn what is committed.
        n3 has caught up, so its vote counts again.
    "#]]
    .assert_eq(&captions.concat());
}
