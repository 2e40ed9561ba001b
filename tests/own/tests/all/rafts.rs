//! Correct Rafts survive, and planted mistakes are found.

use crate::SERVER;
use crate::common::Folder;
use expect_test::expect;

#[test]
fn flotillas_own_raft_survives() {
    Folder::new().survives(60, &[SERVER, "flotilla"]);
}

#[test]
fn the_raft_of_figure_2_survives_in_every_way_of_using_the_protocol() {
    Folder::new().survives(60, &[SERVER]);
    Folder::new().survives(8, &[SERVER, "ticks", "uses-folder", "single-use"]);
}

#[test]
fn a_program_is_told_what_is_not_tested() {
    let ended = Folder::new().run("--runs 20", &[SERVER, "only-applies", "stores-nothing"]);
    ended.says(
        0,
        &[
            "4 of 15 invariants can be checked",
            "Without `log`: log-matching,",
            "No server is restarted",
        ],
    );
}

/// The mistake `always-removes` shows only if one message overtakes another.
#[test]
fn an_ordered_network_keeps_the_order() {
    Folder::new().survives(40, &[SERVER, "always-removes", "ordered"]);
}

#[test]
fn a_fault_can_be_left_out() {
    let ended = Folder::new().run("--runs 10 --without crash", &[SERVER, "exits-at-restart"]);
    ended.says(
        0,
        &[
            "Survived 10 runs",
            "No server restarts.",
            "left out: crash.",
        ],
    );
}

#[test]
fn a_failure_is_told_in_a_few_lines_and_passes_after_a_mend() {
    let folder = Folder::new();
    let ended = folder.run("", &[SERVER, "vote-not-stored"]);
    let (story, _) = ended.text.split_once("Repeat: ").expect("it fails");
    expect![[r#"
        Without faults, a command is applied after 190 ms. All 15 invariants can be checked.
        Run 1 fails. Shrunk from 18 actions to 1: 1 fault and 0 commands.

        A vote is forgotten: n2 forgets its vote for n2 in term 1, so it could vote again.
          184 ms  n2 starts an election for term 1
          189 ms  n1 votes for n2 in term 1
          190 ms  n2 leads term 1
          191 ms  n3 votes for n2 in term 1
          240 ms  n2 crashes
          266 ms  n2 restarts, and has no vote
        Invariant: vote-is-kept
        Rule: A server stores its term, its vote and its log before it answers, and reads them at its start. (Raft paper, figure 2: persistent state)
        Read: http://localhost:7878/docs/how/yourself.html#stage-3-restarts

    "#]].assert_eq(story);
    let again = "--again failures/raft-1.jsonl --runs 2";
    folder
        .run(again, &[SERVER, "vote-not-stored"])
        .says(1, &["Run 1 fails. It has 1 fault"]);
    folder
        .run(again, &[SERVER])
        .says(0, &["That run passes now.\nSurvived 2 more"]);
}

/// Each test begins at the first run that finds its mistake. If the runs change, search again
/// from 1. Where a check has several causes, a row may name the passage that the report links to.
macro_rules! mistakes {
    ($($mistake:ident: $run:literal, $check:literal $(, $passage:literal)?;)+) => {
        $(#[test]
        fn $mistake() {
            let mistake = stringify!($mistake).replace('_', "-");
            let json = Folder::new().json(concat!("--runs 1 --seed ", $run), &[SERVER, &mistake]);
            assert_eq!(json["failure"]["check"], $check, "{json:#}");
            assert_eq!(json["failure"]["repeats"], 3);
            $(let passage = json["failure"]["passage"].as_str().expect("it has a link");
            assert!(passage.ends_with($passage), "{json:#}");)?
        })+
    };
}

mistakes! {
    votes_twice: 17, "one-vote-per-term";
    term_not_stored: 1, "term-only-grows";
    entries_not_stored: 1, "committed-is-durable";
    append_clears_vote: 1, "vote-is-kept";
    votes_for_any_log: 1, "leader-completeness";
    votes_for_longer_log: 62, "leader-completeness";
    counts_old_votes: 143, "election-safety";
    counts_voter_twice: 241, "election-safety";
    follows_old_leader: 23, "state-machine-safety";
    heartbeat_keeps_timer: 1, "leader-stays";
    heartbeat_skips_check: 1, "matched-is-stored";
    ignores_previous_term: 17, "matched-is-stored";
    always_removes: 7, "matched-is-stored";
    keeps_after_conflict: 12, "log-matching";
    commits_beyond_append: 62, "state-machine-safety", "#the-follower-commits";
    commits_older_term: 166, "committed-is-safe";
    commits_with_minority: 1, "committed-is-durable";
    match_from_own_log: 1, "committed-is-durable";
    match_not_reset: 104, "matched-is-stored", "#stage-2-the-log";
    never_goes_back: 1, "progress", "#stage-2-the-log";
    installs_old_snapshot: 165, "applied-in-order", "#install-a-snapshot";
    acknowledges_own_log: 12, "matched-is-stored", "#the-follower-answers";
}
