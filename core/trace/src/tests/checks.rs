//! Each check fails at the right line, and lets pass what a correct Raft may do.

use super::{text, trace};
use crate::{Check, Field, Rule, Trace, rules};

const LEADS: &str = "n1 'term':1,'role':'leader','log':[[1,'a']],'commit':0";
const ASKS: &str = "n1 'term':1,'role':'pre-candidate'";
const WAITS: &str = "n3 'role':'follower'";
const FOLLOWS: &str = "n2 'term':1,'role':'follower','log':[[1,'a']]";
const COMMITS: &str = "n1 'commit':1";
const VOTES: &str = "n2 'term':1,'role':'follower','vote':'n1','send':[{'to':'n1'}]";
const CRASHES: &str = "'fault':'crash','on':['n2']";

/// The last line, and no earlier one, fails.
#[track_caller]
fn fails(lines: &[&str], sentence: &str, rule: Rule) {
    let failure = trace(lines).failure().expect("it fails");
    assert_eq!(
        (&*failure.sentence, failure.line + 1, failure.rule),
        (sentence, lines.len(), Some(rule))
    );
    let mut without = trace(lines);
    without.omit(failure.check);
    assert_ne!(
        without.failure().map(|other| other.check),
        Some(failure.check)
    );
}

#[track_caller]
fn passes(lines: &[&str]) {
    assert_eq!(trace(lines).failure(), None);
}

#[test]
fn a_term_has_one_leader() {
    let sentence = "Election Safety: n1 and n3 both lead term 1.";
    fails(
        &[LEADS, "n1 'role':'follower'", "n3 'term':1,'role':'leader'"],
        sentence,
        rules::MAJORITY_OF_VOTES,
    );
    passes(&[LEADS, "n3 'term':2,'role':'leader'"]);
}

#[test]
fn a_leader_needs_a_majority_that_may_have_voted_for_it() {
    let grants = "n2 'term':1,'vote':'n1','send':[{'id':1,'to':'n1'}]";
    let wins = |term| format!("n1 'do':'receive','id':1,'term':{term},'role':'leader'");
    let sentence = "Election Safety: n1 leads term 2 without the votes of n2 and n3, so another server could win it too.";
    fails(
        &[grants, "n3 'term':2,'vote':'n3'", &wins(2)],
        sentence,
        rules::MAJORITY_OF_VOTES,
    );
    passes(&[grants, "n2 'term':2,'vote':'n2'", &wins(1)]);
    passes(&[grants, "n2 'term':2", &wins(2)]);
}

#[test]
fn a_term_binds_once_the_server_has_sent_something() {
    let sentence = "Term only grows: n2 is back in term 0 after term 1, so it could vote twice or follow an old leader.";
    fails(
        &[VOTES, CRASHES, "n2 'do':'start','term':0"],
        sentence,
        rules::STORE,
    );
    fails(&[VOTES, "n2 'term':0"], sentence, rules::TERM_GROWS);
    passes(&[FOLLOWS, CRASHES, "n2 'do':'start','term':0"]);
}

#[test]
fn a_vote_binds_unless_another_server_has_won() {
    let second = "n2 'vote':'n3','send':[{'to':'n3'}]";
    let sentence = "One vote per term: n2 votes for n1 and for n3 in term 1, so both could win.";
    fails(&[VOTES, second], sentence, rules::ONE_VOTE);
    fails(&[VOTES, LEADS, second], sentence, rules::ONE_VOTE);
    let sentence =
        "The vote is kept: n2 forgets its vote for n1 in term 1, so it could vote again.";
    fails(&[VOTES, "n2 'vote':null"], sentence, rules::KEEP_VOTE);
    fails(
        &[VOTES, CRASHES, "n2 'do':'start','vote':null"],
        sentence,
        rules::STORE,
    );

    passes(&["n2 'term':1,'role':'follower','vote':'n1'", second]);
    passes(&[VOTES, "n2 'term':2,'send':[{'to':'n1'}]", second]);
    // The server notes the leader as its vote, and need not store that.
    passes(&[VOTES, "n3 'term':1,'role':'leader'", second]);
    passes(&[LEADS, VOTES, CRASHES, "n2 'do':'start','vote':null"]);
}

#[test]
fn logs_match() {
    let sentence = "Log Matching: entry 1 of term 1 is a on n1, but b on n2.";
    fails(&[LEADS, "n2 'log':[[1,'b']]"], sentence, rules::CONSISTENCY);

    let sentence = "Log Matching: entry 2 of term 3 follows an entry of term 1 on n1, but one of term 2 on n2.";
    let first = "n1 'log':[[1,'a'],[3,null]]";
    fails(
        &[first, "n2 'log':[[2,'b'],[3,null]]"],
        sentence,
        rules::CONSISTENCY,
    );

    passes(&[
        first,
        "n2 'base':[1,1],'log':[[3,null]]",
        "n3 'log':[[2,'b']]",
    ]);
    passes(&[
        "n1 'log':[[1,{'k':1,'v':2}]]",
        "n2 'log':[[1,{'v':2, 'k':1}]]",
    ]);
}

#[test]
fn a_leader_only_appends() {
    let sentence = "Leader Append-Only: n1 removes entry 1 while it leads term 1.";
    fails(&[LEADS, "n1 'log':[]"], sentence, rules::APPEND_ONLY);
    let sentence = format!("{sentence} If it has taken a snapshot, report that as `base`.");
    fails(
        &[LEADS, FOLLOWS, COMMITS, "n1 'log':[]"],
        &sentence,
        rules::APPEND_ONLY,
    );
    passes(&[LEADS, "n1 'term':2,'role':'follower','log':[]"]);
    passes(&[LEADS, FOLLOWS, COMMITS, "n1 'base':[1,1],'log':[]"]);
}

#[test]
fn a_leader_has_what_earlier_terms_have_committed() {
    let sentence = "Leader Completeness: n3 leads term 2, but lacks entry 1, which is committed.";
    fails(
        &[LEADS, FOLLOWS, COMMITS, "n3 'term':2,'role':'leader'"],
        sentence,
        rules::UP_TO_DATE,
    );
    // Its votes arrive late.
    let later = [
        "n1 'term':2,'role':'leader','log':[[2,'a']]",
        "n2 'term':2,'log':[[2,'a']]",
    ];
    passes(&[later[0], later[1], COMMITS, "n3 'term':1,'role':'leader'"]);
}

#[test]
fn a_majority_keeps_what_is_committed() {
    let sentence = "Committed is durable: entry 1 is committed, but n2 and n3 lack it.";
    fails(&[LEADS, COMMITS], sentence, rules::COMMIT_BY_MAJORITY);
    fails(
        &[LEADS, FOLLOWS, COMMITS, "n2 'log':[]"],
        sentence,
        rules::ONLY_CONFLICTS,
    );
    fails(
        &[LEADS, FOLLOWS, "n2 'log':[]", COMMITS],
        sentence,
        rules::ONLY_CONFLICTS,
    );
    fails(
        &[
            LEADS,
            FOLLOWS,
            COMMITS,
            CRASHES,
            "n2 'do':'start','log':null",
        ],
        sentence,
        rules::STORE,
    );

    passes(&[
        LEADS,
        FOLLOWS,
        COMMITS,
        CRASHES,
        "n2 'do':'start'",
        "n1 'commit':0",
        "n3 'commit':7",
    ]);
}

#[test]
fn servers_may_begin_with_a_committed_entry() {
    let starts =
        ["n1", "n2"].map(|node| format!("{node} 'do':'start','log':[[0,null]],'commit':1"));
    passes(&[&starts[0], "n1 'term':1", &starts[1], "n3 'do':'start'"]);
    let sentence = "Committed is durable: entry 1 is committed, but n2 and n3 lack it.";
    fails(
        &[&starts[0], "n2 'do':'start'", "n3 'do':'start'"],
        sentence,
        rules::STORE,
    );
}

#[test]
fn one_index_has_one_committed_entry() {
    let sentence = "State Machine Safety: as entry 1, n2 has committed a of term 2, but n3 commits b of term 1.";
    let lines = [
        "n1 'log':[[2,'a']],'apply':[]",
        "n2 'log':[[2,'a']],'commit':1",
        "n3 'role':'follower','log':[[1,'b']],'commit':1",
    ];
    fails(&lines, sentence, rules::FOLLOWER_COMMIT);
}

#[test]
fn a_snapshot_ends_with_the_committed_entry() {
    let sentence = "State Machine Safety: the snapshot of n3 ends with entry 1 of term 2, but n1 has committed it with term 1.";
    let lines = [LEADS, FOLLOWS, COMMITS, "n3 'base':[1,2],'apply':[[1]]"];
    fails(&lines, sentence, rules::SNAPSHOT_TERM);
    fails(
        &["n1 'base':[1,1]", lines[3]],
        sentence,
        rules::SNAPSHOT_TERM,
    );
    passes(&[LEADS, FOLLOWS, COMMITS, "n3 'base':[1,1],'apply':[[1]]"]);
}

/// Figure 8 of the Raft paper.
#[test]
fn no_server_could_be_elected_without_a_committed_entry() {
    let other = "n3 'term':2,'log':[[2,'b']]";
    let again = "n1 'term':3,'role':'leader'";
    let sentence = "Committed is safe: entry 1 of term 1 is committed, but n3 lacks it. Its last entry has term 2, so n1 and n2 could elect it.";
    fails(
        &[LEADS, other, again, FOLLOWS, COMMITS],
        sentence,
        rules::COMMIT_OWN_TERM,
    );

    let log = "'log':[[1,'a'],[3,null]]";
    passes(&[
        LEADS,
        other,
        again,
        &format!("n1 {log}"),
        &format!("n2 {log}"),
        "n1 'commit':2",
    ]);
}

#[test]
fn a_follower_has_what_its_leader_counts() {
    let counts = "n1 'match':{'n1':9,'n2':1,'n3':0}";
    let sentence = "Matched is stored: n1 counts entry 1 as stored on n2, but n2 lacks it. So n1 could commit it without a majority.";
    fails(&[LEADS, counts], sentence, rules::MATCH);
    fails(
        &[LEADS, FOLLOWS, counts, "n2 'log':[]"],
        sentence,
        rules::ONLY_CONFLICTS,
    );
    passes(&[LEADS, FOLLOWS, counts, "n2 'term':2,'log':[[2,'b']]"]);
}

#[test]
fn state_machines_get_the_same_commands_in_order() {
    let first = "n1 'apply':[[1,'a'],[2,'b']]";
    let gap = "n2 'apply':[[2,'b']]";
    let sentence = "State Machine Safety: as entry 1, n1 has applied a, but n2 applies b.";
    fails(
        &[first, "n2 'apply':[[1,'b']]"],
        sentence,
        rules::APPLY_COMMITTED,
    );
    let sentence = "Applied in order: n1 applies entry 2, but has already applied entry 2.";
    fails(
        &[first, "n1 'apply':[[2,'b']]"],
        sentence,
        rules::APPLY_IN_ORDER,
    );
    let sentence =
        "Applied in order: n1 applies a snapshot up to entry 1, but has already applied entry 2.";
    fails(
        &[first, "n1 'apply':[[1]]"],
        sentence,
        rules::KEEP_AFTER_SNAPSHOT,
    );
    let sentence = "Applied in order: n2 applies no command as entry 1, but n1 applies a.";
    fails(&[first, gap], sentence, rules::APPLY_IN_ORDER);
    fails(&[gap, first], sentence, rules::APPLY_IN_ORDER);
    let sentence = "Applied was proposed: n1 applies b as entry 2, which was never proposed.";
    fails(
        &["n3 'do':'propose','command':'a'", first],
        sentence,
        rules::APPLY_COMMANDS,
    );

    passes(&["n1 'apply':[[1,null],[2,'b']]", gap]);
    passes(&[first, "n2 'apply':[[1],[2,'b']]"]);
    // After a start it begins again, or has its state machine on disk.
    passes(&[first, "n1 'do':'start','apply':[[1,'a']]"]);
    passes(&[first, "n1 'do':'start'", "n1 'apply':[[3,'c']]"]);
}

#[test]
fn a_check_is_off_without_its_fields() {
    let trace = trace(&["n1 'term':1,'role':'leader','commit':5"]);
    assert_eq!(
        trace.checks(),
        [Check::ElectionSafety, Check::TermOnlyGrows]
    );
    assert!(
        Check::CommittedIsDurable
            .lacks(trace.fields())
            .eq([Field::Log])
    );
    assert_eq!(trace.failure(), None);
}

#[test]
fn a_story_has_the_lines_that_matter() {
    let trace = trace(&[
        "n1 'term':1,'role':'leader','log':[],'commit':0,'send':[{'id':9,'to':'n2','kind':'append'}]",
        "'fault':'delay','id':9",
        "n1 'do':'propose','command':'a','log':[[1,'a']],'send':[{'id':10,'to':'n2'}]",
        "n3 'term':1",
        "n2 'do':'receive','id':10,'term':1,'log':[[1,'a']]",
        COMMITS,
        "n2 'do':'receive','id':9,'log':[]",
    ]);

    let failure = trace.failure().expect("it fails");
    assert_eq!(failure.title, "A committed entry is lost");
    assert_eq!(
        Vec::from_iter(failure.story.iter().map(|step| (step.line, &*step.text))),
        [
            (0, "n1 leads term 1"),
            (1, "n1 sends append #9 to n2, which is delayed"),
            (2, "n1 adds entry 1 of term 1"),
            (4, "n2 adds entry 1 of term 1"),
            (5, "n1 commits entry 1"),
            (6, "n2 gets append #9 from n1, and removes entry 1"),
        ]
    );
    assert_eq!(
        trace.caption(4),
        "n2 gets message #10 from n1, moves to term 1, and adds entry 1 of term 1"
    );
}

#[test]
fn a_story_has_the_follower_that_answers_without_the_entry() {
    let trace = trace(&[
        &format!("{LEADS},'send':[{{'id':1,'to':'n2','kind':'append'}}]"),
        "n2 'do':'receive','id':1,'send':[{'id':2,'to':'n1','kind':'appendResponse'}]",
        "n1 'do':'receive','id':2,'commit':1",
    ]);
    assert_eq!(
        trace.failure().expect("it fails").story[1].text,
        "n2 gets append #1 from n1. It lacks entry 1 when it sends append response #2"
    );
}

#[test]
fn a_harness_may_have_its_own_verdict() {
    let failure = trace(&[
        LEADS,
        "'failed':'TestBackup','node':'n1','says':'no agreement'",
    ])
    .failure();
    let failure = failure.expect("it fails");
    assert_eq!(
        (&*failure.sentence, failure.step),
        ("TestBackup: no agreement", Some(0))
    );
}

#[test]
fn a_wrong_match_index_is_not_blamed_on_the_rule_for_commits() {
    let sentence = "Committed is durable: entry 1 is committed, but n2 and n3 lack it.";
    let counted = format!("{sentence} n1 counts it as stored on n2.");
    let commits = |more: &str| format!("n1 'do':'receive','commit':1{more}");
    fails(
        &[LEADS, &commits(",'match':{'n2':1}")],
        &counted,
        rules::MATCH,
    );
    fails(
        &[LEADS, &commits(",'match':{'n2':0}")],
        sentence,
        rules::COMMIT_BY_MAJORITY,
    );
    fails(&[LEADS, &commits("")], sentence, rules::COMMIT_BY_MATCH);
}

#[test]
fn a_story_names_the_votes_of_an_earlier_term() {
    let asks = "n1 'term':2,'vote':'n1'";
    let gets = "n1 'do':'receive','id':1";
    // The vote arrives late, or the candidate keeps its count.
    for [first, second] in [[asks, gets], [gets, asks]] {
        let text = text(&[
            "n1 'term':1,'role':'candidate','vote':'n1'",
            "n2 'term':1,'vote':'n1','send':[{'id':1,'to':'n1'}]",
            first,
            second,
            "n3 'term':2,'vote':'n1','send':[{'id':2,'to':'n1'}]",
            "n1 'do':'receive','id':2,'role':'leader'",
        ]);
        let trace = Trace::read(&text.replacen(']', ",4,5]", 1)).unwrap();
        let story = trace.failure().expect("it fails").story;
        let old = story
            .iter()
            .map(|step| &*step.text)
            .filter(|text| text.contains("term 1"));
        assert_eq!(
            Vec::from_iter(old),
            [
                "n2 votes for n1 in term 1",
                "n1 gets message #1 from n2. But message #1 is of term 1, not of term 2"
            ]
        );
    }
}

/// Returns the rule that is named if the cluster makes no progress after these lines. Terms count
/// as lasting if the first two lines set them.
fn rule_of_stall([first, second, third]: [&str; 3]) -> Rule {
    let failure = trace(&[first, second, third, "'failed':'progress'"]).failure();
    failure
        .and_then(|failure| failure.rule)
        .expect("it names a rule")
}

#[test]
fn a_server_that_stays_in_an_old_term_was_not_told_the_new_one() {
    let newer = "n2 'term':2,'role':'pre-candidate'";
    assert_eq!(
        rule_of_stall([LEADS, newer, WAITS]),
        rules::REJECT_WITH_TERM
    );
    assert_eq!(rule_of_stall([ASKS, newer, WAITS]), rules::REJECT_WITH_TERM);
    assert_eq!(rule_of_stall([LEADS, WAITS, newer]), rules::PROGRESS);
    assert_eq!(rule_of_stall([LEADS, newer, CRASHES]), rules::PROGRESS);
}

#[test]
fn pre_votes_are_blamed_if_no_election_begins() {
    assert_eq!(rule_of_stall([ASKS, FOLLOWS, WAITS]), rules::PRE_VOTE);
    assert_eq!(
        rule_of_stall([ASKS, FOLLOWS, "n1 'term':2"]),
        rules::ELECTION
    );
}

#[test]
fn a_commit_index_that_falls_is_not_blamed_on_the_rule_for_snapshots() {
    let sentence =
        "Applied in order: n2 applies a snapshot up to entry 1, but has already applied entry 2.";
    let applies = "n2 'commit':2,'apply':[[1,'a'],[2,'b']]";
    let falls = "n2 'commit':0";
    let installs = "n2 'commit':1,'apply':[[1]]";
    fails(&[applies, falls, installs], sentence, rules::COMMIT_GROWS);
    fails(&[applies, installs], sentence, rules::KEEP_AFTER_SNAPSHOT);
}
