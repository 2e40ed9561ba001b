//! A reader's own rules in a session.

use crate::{CAPTION_WORDS, RuleSearch, Session};
use flotilla_types::{Instant, with_header};

const FILE: &str = with_header!("name = \"x\"\nend = \"2s\"\nnodes = 3\n");

#[test]
fn the_opened_failure_tells_the_decision_at_its_step() {
    for (name, text) in [("vote", "true"), ("append", "true"), ("commit", "false")] {
        let mut search = RuleSearch::new(name, text, 30).expect("a rule");
        while search.run_next() {}
        let failure = search.report().failure.expect("it is wrong");
        assert_eq!(failure.blocks_progress, text == "false");
        let decision = failure.decision.expect("it differs from Raft");
        assert!(decision.caption.split(' ').count() <= CAPTION_WORDS);
        let mut session = Session::parse(&failure.toml).expect("a scenario");
        session.run_until(Instant(decision.time), u64::MAX);
        let events = session.frame().events;
        let told = events
            .iter()
            .find(|event| event.step == decision.step && event.kind == "own-rule");
        assert_eq!(told.expect("an event").caption, decision.caption);
    }
}

#[test]
fn rules_and_injected_bugs_change_apart() {
    let mut session = Session::parse(FILE).expect("a scenario");
    session.set_rule("commit", "copies>1").expect("a rule");
    session.set_mutants(&["votes-twice".into()]).expect("known");
    session.set_rule("vote", "true").expect("a rule");
    assert!(session.set_rule("vote", "copies").is_err());
    assert!(session.set_rule("read", "true").is_err());
    assert_eq!(session.rules(), ["true", "", "copies > 1"]);
    assert_eq!(session.scenario().mutants, ["votes-twice"]);
    session.set_rule("vote", "").expect("Raft's own");
    assert_eq!(session.rules(), ["", "", "copies > 1"]);
}
