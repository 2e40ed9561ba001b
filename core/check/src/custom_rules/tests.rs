use super::{Counterexample, RuleFailure, RuleTest, RuleVerdict, test_rules};
use crate::Checker;
use flotilla_raft::{Event as RaftEvent, RuleAnswer};
use flotilla_replica::Event;
use flotilla_sim::{FaultyRun, Observer, RuleRun, RunMode, Scenario, SimEventKind, World};
use flotilla_types::{RuleKind, with_header};
use std::sync::Arc;

/// The page tries 1,000 runs. Every wrong rule here fails within far fewer.
const RUNS: u64 = 150;

/// In the rules below, these stand for the right parts of the vote rule.
const PARTS: [(&str, &str); 3] = [
    ("TERM", "candidate_term >= my_term"),
    ("FREE", "(voted_for == none or voted_for == candidate)"),
    (
        "LOG",
        "(candidate_last_term > my_last_term or \
          candidate_last_term == my_last_term and candidate_last_index >= my_last_index)",
    ),
];

/// The rule, its text, and the check that fails.
const WRONG: [(&str, &str, &str); 17] = [
    (
        "vote",
        "TERM and FREE and candidate_last_index >= my_last_index",
        "Leader Completeness",
    ),
    (
        "vote",
        "TERM and FREE and candidate_last_term >= my_last_term",
        "Leader Completeness",
    ),
    ("vote", "TERM and FREE", "Leader Completeness"),
    ("vote", "TERM and LOG", "One vote per term"),
    ("vote", "TERM", "One vote per term"),
    (
        "vote",
        "TERM and FREE and (candidate_last_term > my_last_term or candidate_last_index >= my_last_index)",
        "Leader Completeness",
    ),
    ("append", "true", "Impossible"),
    ("append", "leader_term >= my_term", "Impossible"),
    (
        "append",
        "leader_term >= my_term and prev_index <= my_last_index",
        "Log Matching",
    ),
    ("append", "my_prev_term == prev_term", "Impossible"),
    ("commit", "copies > servers / 2", "Leader Completeness"),
    (
        "commit",
        "copies >= servers / 2 and entry_term == my_term",
        "Leader Completeness",
    ),
    (
        "commit",
        "copies * 2 >= servers and entry_term == my_term",
        "Committed is durable",
    ),
    (
        "commit",
        "copies >= 2 and entry_term == my_term",
        "Committed is durable",
    ),
    ("commit", "entry_term == my_term", "Leader Completeness"),
    (
        "commit",
        "(copies >= 3 or copies > servers / 2) and entry_term == my_term",
        "Committed is durable",
    ),
    (
        "commit",
        "(copies >= 4 or copies > servers / 2) and entry_term == my_term",
        "Committed is durable",
    ),
];

const BLOCKING: [(&str, &str); 7] = [
    ("vote", "false"),
    ("vote", "candidate_term > my_term and FREE and LOG"),
    (
        "vote",
        "TERM and FREE and candidate_last_term >= my_last_term and candidate_last_index >= my_last_index",
    ),
    ("append", "false"),
    (
        "append",
        "leader_term >= my_term and prev_index == my_last_index and prev_term == my_last_term",
    ),
    ("commit", "copies == servers and entry_term == my_term"),
    (
        "commit",
        "copies > servers / 2 + 1 and entry_term == my_term",
    ),
];

fn with_rules(rules: &[(&str, &str)]) -> Scenario {
    let mut file = with_header!("name = \"x\"\nend = \"1s\"\nnodes = 3\n[rules]\n").to_string();
    for (kind, text) in rules {
        let text = PARTS.iter().fold(text.to_string(), |text, (part, words)| {
            text.replace(part, words)
        });
        file += &format!("{kind} = \"{text}\"\n");
    }
    Scenario::parse(&file).expect("valid rules")
}

/// Opens the example from its file, as the page does: the decision and the failure are at their
/// steps.
fn assert_repeats(example: &Counterexample) {
    let decided = example.decided.as_ref().expect("a rule differed");
    let scenario = Scenario::parse(&example.scenario.to_toml()).expect("it can be read");
    let rule = *scenario
        .mutants
        .rules()
        .iter()
        .next()
        .expect("the file keeps the rule");
    let said_yes = decided.decision.answer != RuleAnswer::No;
    assert_eq!(rule.holds(&decided.decision.values), said_yes);

    let mut world = World::new(Arc::new(scenario));
    let mut checker = Checker::default();
    let expected = SimEventKind::Replica(Event::Raft(RaftEvent::RuleDiffers(
        decided.decision.clone(),
    )));
    while world.steps() < example.step {
        let step = world.step().expect("the run goes on");
        checker.observe(&world, &step);
        if step.number == decided.step {
            assert!(step.events.iter().any(|event| event.kind == expected));
        }
    }

    if let RuleFailure::CheckFailed(violation) = &example.failure {
        assert_eq!(checker.violations().front(), Some(violation));
    }
}

#[test]
fn wrong_rules_that_students_write_are_refuted() {
    for (kind, text, check) in WRONG {
        let verdict = test_rules(&with_rules(&[(kind, text)]), RUNS);
        let RuleVerdict::Refuted { runs, example } = verdict else {
            panic!("{kind} = {text}: {verdict:?}");
        };
        let actions = example.scenario.actions.len();
        println!("{kind} = {text}: run {runs}, {actions} actions");
        assert_eq!(example.failure.name(), check, "{text}");
        assert!(actions <= 10, "{text}: {actions} actions");
        assert_repeats(&example);
    }
}

#[test]
fn safe_rules_that_block_progress_are_told_so() {
    for (kind, text) in BLOCKING {
        let verdict = test_rules(&with_rules(&[(kind, text)]), RUNS);
        let RuleVerdict::BlocksProgress { example, .. } = verdict else {
            panic!("{kind} = {text}: {verdict:?}");
        };
        let decided = example.decided.as_ref().expect("a rule differed");
        assert_eq!(decided.decision.answer, RuleAnswer::No, "{text}");
        assert_repeats(&example);
    }
}

#[test]
fn right_rules_in_other_words_survive_and_never_differ() {
    let scenario = with_rules(&[
        (
            "vote",
            "not (candidate_term < my_term || voted_for != none && voted_for != candidate || \
             my_last_term > candidate_last_term || \
             my_last_term == candidate_last_term && my_last_index > candidate_last_index)",
        ),
        (
            "append",
            "my_term <= leader_term and prev_index <= my_last_index and prev_term - my_prev_term == 0",
        ),
        (
            "commit",
            "2 * copies > servers and not entry_term < my_term",
        ),
    ]);

    let mut test = RuleTest::new(&scenario, RUNS);
    while test.run_next() {}

    assert_eq!(test.verdict(), RuleVerdict::Survived { runs: RUNS });
    assert_eq!(test.runs_that_differ(), 0);
}

#[test]
fn a_safe_rule_that_differs_from_raft_survives() {
    // An entry that every server has can't be replaced, whatever its term (Raft paper, section
    // 5.4.2).
    let text = "copies == servers or copies > servers / 2 and entry_term == my_term";
    let mut test = RuleTest::new(&with_rules(&[("commit", text)]), RUNS);
    while test.run_next() {}
    assert_eq!(test.verdict(), RuleVerdict::Survived { runs: RUNS });
    assert!(test.runs_that_differ() > 0);
}

#[test]
fn the_rules_of_raft_as_expressions_give_the_run_of_raft() {
    let all: Vec<_> = RuleKind::ALL
        .iter()
        .map(|kind| (kind.name(), kind.of_raft()))
        .collect();
    let fingerprint = |seed, mutants| {
        let mut run = RuleRun::new(seed, mutants);
        while !run.has_all_actions() {
            run.step();
        }
        run.world().fingerprint()
    };
    let mutants = with_rules(&all).mutants;
    for seed in 0..30 {
        // A server with any rule skips its checks of the founding. So the other run has one,
        // another for each seed.
        let one = with_rules(&[all[seed as usize % all.len()]]).mutants;
        assert_eq!(fingerprint(seed, mutants), fingerprint(seed, one));
    }
}

/// A reader can play on after a check has failed, with any faults.
#[test]
fn no_wrong_rule_makes_a_server_panic() {
    let wrong = WRONG.iter().map(|(kind, text, _)| vec![(*kind, *text)]);
    let all_true = vec![("vote", "true"), ("append", "true"), ("commit", "true")];

    let mut failed = 0;
    for (rules, seed) in wrong.chain(vec![all_true; 3]).zip(0..) {
        let mut run = FaultyRun::new(RunMode::Storm, seed, with_rules(&rules).mutants);
        let mut checker = Checker::default();
        while !run.is_over()
            && run.world().steps() < 8_000
            && let Some(step) = run.step()
        {
            checker.observe(run.world(), &step);
        }
        failed += u64::from(!checker.violations().is_empty());
    }

    assert!(failed >= 3, "only {failed} runs went on after a failure");
}
