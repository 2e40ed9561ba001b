//! The rule behind each event of a run, with its reason and its evidence.

use crate::Session;
use expect_test::expect;
use flotilla_frame::decision::{self, RECOVERY};
use flotilla_frame::events::views;
use flotilla_frame::model::{DecisionView, EventView, Tone};
use flotilla_types::{Instant, with_header};
use std::collections::BTreeMap;

const RECONCILE: &str = include_str!("../../../../../tests/scenarios/story-reconcile.toml");
const CATCH_UP: &str = include_str!("../../../../../tests/scenarios/story-catch-up.toml");
const OLD_VOLUMES: &str = include_str!("../../../../../tests/scenarios/old-volumes.toml");
const FIGURE_8: &str = include_str!("../../../../../www/src/state/lessons/scenarios/figure-8.toml");
const READS_AND_MEMBERS: &str = with_header!(
    r#"name = "x"
seed = 11
end = "2s"
nodes = 3
actions = [
  { at = "500ms", do = "read", client = 1, keys = 1, prefix = "k", node = 1 },
  { at = "600ms", do = "read", client = 1, keys = 1, prefix = "k", node = 1, path = "lease" },
  { at = "700ms", do = "change_membership", voters = [1, 2], learners = [3] },
  { at = "701ms", do = "change_membership", voters = [1, 3] },
  { at = "900ms", do = "change_membership", voters = [1, 2, 3] },
]
"#
);
const LOST_DISK: &str = with_header!(
    r#"name = "x"
seed = 11
end = "3s"
nodes = 3
actions = [
  { at = "500ms", do = "crash", node = 3 },
  { at = "510ms", do = "wipe_disk", node = 3 },
  { at = "520ms", do = "crash", node = 1 },
  { at = "530ms", do = "restart", node = 3 },
]
"#
);

fn played(text: &str, millis: u64) -> Session {
    let mut session = Session::parse(text).unwrap();
    session.run_until(Instant(millis * 1_000), u64::MAX);
    session
}

fn decisions(session: &Session) -> Vec<(EventView, DecisionView)> {
    let mut all = Vec::new();
    let timeline = session.timeline();
    timeline.replay(0, timeline.head_step(), &mut |world, step| {
        for at in 0..step.events.len() {
            let decision = decision::of(world, step, at);
            all.extend(decision.map(|decision| (views(step).nth(at).unwrap(), decision)));
        }
    });
    all
}

#[test]
fn decisions_have_their_reasons_and_numbers() {
    let mut latest = BTreeMap::new();
    for (text, millis) in [
        (OLD_VOLUMES, 4_000),
        (CATCH_UP, 4_000),
        (FIGURE_8, 6_100),
        (READS_AND_MEMBERS, 1_000),
    ] {
        for (_, decision) in decisions(&played(text, millis)) {
            let line = format!(
                "{} {}: {}\n",
                decision.rule, decision.reason, decision.numbers
            );
            latest.insert((decision.rule, decision.reason), line);
        }
    }
    latest.retain(|(rule, _), _| rule != RECOVERY);

    expect![[r#"
        append Missing: n5's log ends at 4, previous is 5
        append Ok: n3 and n1 agree up to entry 5
        append TermConflict: entry 4: term 1 on n3, term 2 on n5
        change InProgress: it is entry 2, the commit index is 1
        change Joint: old: n1, n2 and n3; new: n1 and n2
        change Learners: learners: n3
        election TooFewVotes: n2: 1 of 3 voters
        election Won: n1 and n3: 2 of 3 voters
        follower_commit UpToLeader: n1 has committed 6, n3 only 5
        follower_commit UpToMatch: n3 has committed 7, the logs match to 6
        install ReplaceLog: it covers entry 9 of term 1, n3's log ends at 5
        keep_committed OtherTerm: n1 has entry 4 of term 2, n3's committed data has entry 4 of term 1
        leader_commit OlderTerm: entry 4 of term 1, but n1 leads term 3
        leader_commit UpTo: stored, as far as n1 knows: n1 to 6, n2 to 6 and n3 to 5; so index is 6
        lease Ok: 104.1 ms are left
        merge ReplaceFrom: entry 4: term 2 on n5, term 1 on the leader
        message_term Current: n1 sent term 1, n2 had term 1
        message_term Newer: n1 sent term 1, n3 had term 0
        read Confirmed: n1 and n3: 2 of 3 voters
        snapshot_fit Continues: the snapshot ends at 7 of term 1, the log ends there too
        stick_to_leader Leads: n1 leads term 3
        stick_to_leader SticksToLeader: n3 waits 6 ms longer
        vote LogBehind: n4's log ends at entry 3 of term 1, n1's ends at entry 5 of term 3
        vote Ok: n1's log is empty, n3's is empty
        vote StaleTerm: n2 sent term 0, n3 had term 1
    "#]]
    .assert_eq(&String::from_iter(latest.into_values()));
}

#[test]
fn every_vote_append_and_commit_has_evidence_with_the_same_outcome() {
    let mut seen = BTreeMap::new();
    for (text, millis) in [(FIGURE_8, 6_100), (READS_AND_MEMBERS, 1_000)] {
        let session = played(text, millis);
        for (event, decision) in decisions(&session) {
            let tone = match (&*decision.rule, &*decision.reason) {
                ("append", _) if decision.numbers.starts_with("nothing") => continue,
                ("vote" | "append", "Ok") | (_, "UpTo" | "Confirmed") => Tone::Plain,
                (_, "LogBehind" | "Missing" | "TermConflict") => Tone::Bad,
                (_, "ReplaceFrom" | "OlderTerm") => Tone::Warn,
                _ => continue,
            };
            let evidence = session.evidence(event.id).expect(&event.caption);
            assert_eq!(evidence.tone, tone, "{evidence:?}");
            assert_eq!(format!("n{}", evidence.server), event.place);
            seen.insert((decision.rule, decision.reason), evidence);
        }
    }
    assert_eq!(seen.len(), 9, "{seen:?}");

    let compared = seen.values().filter_map(|card| card.compared.as_ref());
    let lines = compared.map(|compared| {
        let entries = compared.entries.iter().map(|entry| {
            let term = entry.term.map_or("-".into(), |term| term.to_string());
            format!("n{} {}/{term}", entry.server, entry.index)
        });
        let entries = Vec::from_iter(entries).join(", ");
        format!("{entries}: {}, {}\n", compared.finding, compared.outcome)
    });
    expect![[r#"
        n3 5/3, n5 5/-: no entry 5, rejected
        n1 5/1, n3 5/1: both have term 1, accepted
        n3 4/1, n5 4/2: term 2 is not term 1, rejected
        n1 4/1: term 1 is not term 3, not committed
        n1 6/1, n2 6/1: stored by 2 of 3, committed
        n3 4/1, n5 4/2: term 2 is not term 1, removed
        n4 3/1, n1 5/3: term 3 is later than term 1, pre-vote refused
        : the same last entry, vote granted
    "#]]
    .assert_eq(&lines.collect::<String>());
}

#[test]
fn only_the_first_stage_of_a_change_shows_its_rule() {
    let all = decisions(&played(READS_AND_MEMBERS, 1_300));
    let changes = all.iter().filter(|(_, decision)| decision.rule == "change");
    let reasons = Vec::from_iter(changes.map(|(_, decision)| decision.reason.as_str()));
    assert_eq!(reasons, ["Joint", "InProgress", "Learners"]);
}

#[test]
fn a_branch_with_the_matching_bug_ignores_the_same_lines() {
    for (text, millis, reason) in [
        (FIGURE_8, 1_800, "OlderTerm"),
        (FIGURE_8, 6_100, "TermConflict"),
        (READS_AND_MEMBERS, 800, "Joint"),
        (RECONCILE, 2_100, "OtherCluster"),
    ] {
        let mut session = played(text, millis);
        let mut all = decisions(&session).into_iter();
        let (event, right) = all
            .find(|(_, decision)| decision.reason == reason)
            .expect(reason);
        let bug = right.bug.unwrap();
        assert_eq!(session.last_ignored(&bug), None);
        session.branch_with_bug(&bug).unwrap();
        session.run_until(Instant(event.time), u64::MAX);
        let ignored = session.last_ignored(&bug).expect(reason);
        let wrong = session.decision(ignored.id).unwrap();
        assert_eq!(ignored.time, event.time);
        assert!(wrong.is_ignored && wrong.reason == reason, "{wrong:?}");
        // What the server does next is not passed off as Raft's decision.
        let mut all = decisions(&session);
        all.retain(|(event, decision)| event.step == ignored.step && decision.rule == wrong.rule);
        assert!(
            all.iter().all(|(_, decision)| *decision == wrong),
            "{all:?}"
        );
    }
}

#[test]
fn a_branch_that_ignores_lost_data_skips_the_vote_on_hold() {
    let mut session = played(LOST_DISK, 3_000);
    let mut all = decisions(&session).into_iter();
    let (event, right) = all
        .find(|(_, decision)| decision.reason == "VoteOnHold")
        .unwrap();
    let bug = right.bug.unwrap();
    session.branch_with_bug(&bug).unwrap();
    session.run_until(Instant(event.time), u64::MAX);
    let ignored = session.last_ignored(&bug).unwrap();
    let wrong = session.decision(ignored.id).unwrap();
    assert!(
        wrong.is_ignored && wrong.reason == right.reason,
        "{wrong:?}"
    );
}

#[test]
fn a_commit_by_the_rule_of_a_reader_says_so_and_marks_nothing() {
    let text = format!("{READS_AND_MEMBERS}[rules]\ncommit = \"copies >= 1\"\n");
    let mut all = decisions(&played(&text, 500)).into_iter();
    let (_, commit) = all.find(|(event, _)| event.kind == "committed").unwrap();
    assert_eq!((&*commit.rule, &*commit.reason), ("leader_commit", ""));
    assert!(commit.remark.unwrap().contains("copies = 1"));
}

#[test]
fn an_exercise_about_a_rule_shows_none() {
    let text = include_str!("../../../../../www/src/state/exercises/files/repair-the-vote.toml");
    let session = played(text, 500);
    let mut all = decisions(&session).into_iter();
    let (event, _) = all.find(|(_, decision)| decision.rule == "vote").unwrap();
    assert_eq!(session.decision(event.id), None);
    assert_eq!(session.evidence(event.id), None);
}

#[test]
fn a_skipped_commit_is_found_by_its_command() {
    let writes = "{ at = '400ms', do = 'write', client = 1, keys = 9, prefix = 'k' }";
    let mut session = played(&LOST_DISK.replace("= [", &format!("= [{writes},")), 0);
    session.branch_with_bug("answers-before-commit").unwrap();
    session.run_until(Instant(490_000), u64::MAX);

    let early = session.applied_early(5, "SET k2 v2").unwrap();
    let decision = session.decision(early.id).unwrap();
    assert_eq!(decision.numbers, "entry 4 is not committed");
    assert_ne!(session.last_ignored("answers-before-commit"), Some(early));
    assert_eq!(session.applied_early(4, "SET pet cat"), None);
}

#[test]
fn an_ordinary_restart_shows_that_the_log_continues_the_snapshot() {
    let same_cluster = RECONCILE.replace(
        r#""recreate_cluster", except = [3]"#,
        r#""take_snapshot", node = 1"#,
    );
    let session = played(&same_cluster, 2_100);

    let mut all = decisions(&session).into_iter();
    let (event, decision) = all.find(|(event, _)| event.kind == "restarted").unwrap();
    assert_eq!(
        (&*decision.rule, &*decision.reason),
        ("snapshot_fit", "Continues")
    );
    assert_eq!(
        decision.numbers,
        "the snapshot ends at 19 of term 1, the log ends there too"
    );
    assert_eq!(session.evidence(event.id).unwrap().tone, Tone::Plain);
}
