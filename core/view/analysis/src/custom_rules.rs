//! Rules that a reader writes as expressions to replace Raft's rules for voting, appending and
//! committing: the values that they can use, their syntax errors, and a test on random runs.

use flotilla_check::{Check, Counterexample, Decided, RuleFailure, RuleTest, RuleVerdict};
use flotilla_frame::explain::custom_rules::{decision, values};
use flotilla_frame::model::{
    RuleDecisionView, RuleDifference, RuleError, RuleFailureView, RuleInfo, RuleReport,
};
use flotilla_raft::RuleQuestion;
use flotilla_sim::{Expect, Scenario};
use flotilla_types::{ConfigError, Duration, Expression, Mutants, RuleKind, Rules};

#[must_use]
pub fn rule_infos() -> Vec<RuleInfo> {
    let pair = |(name, about): &(&str, &str)| ((*name).into(), (*about).into());
    let info = |kind: &RuleKind| RuleInfo {
        name: kind.name().into(),
        raft: kind.of_raft().into(),
        values: kind.values().iter().map(pair).collect(),
        words: Expression::WORDS as u32,
    };
    RuleKind::ALL.iter().map(info).collect()
}

/// Returns the error in a rule's text, or `None` if the text is valid or empty.
///
/// # Errors
/// There is no rule of this name.
pub fn rule_error(name: &str, text: &str) -> Result<Option<RuleError>, ConfigError> {
    let error = Rules::NONE.with(RuleKind::named(name)?, text).err();
    Ok(error.map(|error| RuleError {
        column: error.column as u32,
        message: error.message,
    }))
}

/// Returns `mutants` with the rule `name` replaced by `text`. Injected bugs and other rules stay.
pub fn with_rule(mutants: Mutants, name: &str, text: &str) -> Result<Mutants, ConfigError> {
    let rules = mutants.rules().with(RuleKind::named(name)?, text);
    let wrong = |error| ConfigError::unread(name, text, format!("an expression ({error})"));
    mutants.with_rules(rules.map_err(wrong)?)
}

/// Tells whether a rule would solve an exercise: whether it survives its test. The test ends early
/// for a rule that keeps deciding as Raft does, because the playground waits for it.
pub fn is_solution(rule: &Expression) -> Result<bool, ConfigError> {
    const RUNS_LIKE_RAFT: u64 = 30;
    const MAX_RUNS: u64 = 1_000;

    let RuleSearch(mut test) = RuleSearch::new(rule.kind().name(), &rule.to_string(), MAX_RUNS)?;
    while (test.runs() < RUNS_LIKE_RAFT || test.runs_that_differ() > 0) && test.run_next() {}
    Ok(matches!(test.verdict(), RuleVerdict::Survived { .. }))
}

/// Tests one rule on random runs, while Raft decides the others.
#[derive(Debug)]
pub struct RuleSearch(RuleTest);

impl RuleSearch {
    /// # Errors
    /// There is no rule of this name, or the text is no expression.
    pub fn new(name: &str, text: &str, max_runs: u64) -> Result<RuleSearch, ConfigError> {
        // Seed 0, and three servers.
        let mut scenario = Scenario::new(name, 0, 3);
        scenario.mutants = with_rule(scenario.mutants, name, text)?;
        Ok(RuleSearch(RuleTest::new(&scenario, max_runs)))
    }

    /// Tests the rule on one more run. Returns false, and does nothing, once no further run is
    /// needed.
    pub fn run_next(&mut self) -> bool {
        self.0.run_next()
    }

    /// Returns a run in which the rule decided differently from Raft, if there was one.
    #[must_use]
    pub fn difference(&self) -> Option<RuleDifference> {
        let (scenario, decided) = self.0.difference()?;
        let scenario = Scenario {
            name: "Your rule differs".into(),
            about: "A random run in which your rule decides otherwise than Raft.".into(),
            ..scenario.clone()
        };
        Some(RuleDifference {
            toml: scenario.to_toml(),
            decision: decision_view(decided),
        })
    }

    /// Returns the result so far, with the failed run shrunk if there is one.
    #[must_use]
    pub fn report(&self) -> RuleReport {
        let (runs, failure) = match self.0.verdict() {
            RuleVerdict::Survived { runs } => (runs, None),
            RuleVerdict::Refuted { runs, example }
            | RuleVerdict::BlocksProgress { runs, example } => (runs, Some(failure(*example))),
        };
        RuleReport {
            runs,
            runs_that_differ: self.0.runs_that_differ(),
            failure,
        }
    }
}

fn failure(example: Counterexample) -> RuleFailureView {
    let (name, text) = match &example.failure {
        RuleFailure::CheckFailed(violation) => (
            "Your rule fails",
            format!(
                "{} fails: {}. This check says: \"{}\"",
                violation.check.name(),
                stale_leader(violation.check, example.decided.as_ref())
                    .as_deref()
                    .unwrap_or(violation.seen.trim_end_matches('.')),
                violation.check.says()
            ),
        ),
        RuleFailure::Impossible => (
            "Your rule fails",
            "It demands what no server can do, so the server rejects the append.".into(),
        ),
        RuleFailure::NoProgress { seen } => (
            "Your rule blocks progress",
            format!(
                "A majority runs, but {seen}. With Raft's rule, the same run \
                 commits everything."
            ),
        ),
    };

    let scenario = Scenario {
        name: name.into(),
        about: format!("A random run with your rule in place of Raft's. {text}"),
        // Add a second, so that the reader can play on and see what follows.
        end: example.time + Duration::secs(1),
        expect: Expect::default(),
        ..example.scenario
    };
    RuleFailureView {
        blocks_progress: matches!(example.failure, RuleFailure::NoProgress { .. }),
        text,
        toml: scenario.to_toml(),
        step: example.step,
        time: example.time.0,
        decision: example.decided.as_ref().map(decision_view),
    }
}

/// Explains a failure of `AcknowledgedSurvives` that comes from obeying a stale leader. That check
/// notices lost entries only at a restart, and its own text blames the restart, although these runs
/// corrupt no disk.
fn stale_leader(check: Check, decided: Option<&Decided>) -> Option<String> {
    if check != Check::AcknowledgedSurvives {
        return None;
    }
    let Decided { node, decision, .. } = decided?;
    let RuleQuestion::Append { leader } = decision.question else {
        return None;
    };

    let term = |wanted| {
        let (_, value) = values(decision).find(|(name, _)| *name == wanted)?;
        value.parse::<u64>().ok()
    };
    let stale = term("leader_term")?;
    let own = term("my_term")?;
    if stale >= own {
        return None;
    }
    Some(format!(
        "{node} was in term {own}, but obeyed {leader}, the stale leader of term {stale}. Entries that were acknowledged to a newer leader are gone"
    ))
}

fn decision_view(decided: &Decided) -> RuleDecisionView {
    let values = values(&decided.decision).map(|(name, value)| (name.into(), value));
    RuleDecisionView {
        step: decided.step,
        time: decided.time.0,
        caption: decision(decided.node, &decided.decision).caption,
        values: values.collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::{RuleSearch, rule_error};
    use flotilla_types::with_header;

    const FILE: &str = with_header!("name = \"x\"\nend = \"2s\"\nnodes = 3\n");

    #[test]
    fn entries_lost_to_a_stale_leader_are_not_blamed_on_a_disk() {
        let text = "leader_term >= my_last_term and my_prev_term == prev_term";
        let mut search = RuleSearch::new("append", text, 20).expect("a rule");
        while search.run_next() {}
        let (_, decided) = search.0.difference().expect("it accepts a stale leader");
        let told = super::stale_leader(super::Check::AcknowledgedSurvives, Some(decided));
        assert!(
            told.expect("an append")
                .contains("the stale leader of term")
        );
    }

    #[test]
    fn an_error_has_its_column_in_the_field_and_in_a_file() {
        let error = rule_error("commit", "copies >> 1")
            .expect("a rule")
            .expect("wrong");
        assert_eq!(error.column, 9);
        for (table, part) in [
            (
                "[rules]\ncommit = \"copies >> 1\"",
                "line 6, column 1: in the commit rule, column 9",
            ),
            ("[rules]\ncomit = \"true\"", "Did you mean `commit`?"),
            ("[rules]\nvote = 1", "`vote` is 1"),
            ("rules = \"true\"", "must be a table"),
        ] {
            let error = flotilla_sim::Scenario::parse(&format!("{FILE}{table}")).expect_err(table);
            assert!(error.to_string().contains(part), "{error}");
        }
    }
}
