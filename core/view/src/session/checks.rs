//! The session's methods for the invariants at the moment shown, for the history of clients'
//! requests, and for switching on injected bugs and custom rules.

use super::branches::name_for_bug;
use super::{CheckedRun, Session};
use flotilla_check::{Call, Check, Checker, Contradiction, EventTime, OperationStatus, Recorded};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::explain::harm::protects;
use flotilla_frame::explain::requests;
use flotilla_frame::explain::world::answered_text;
use flotilla_frame::model::{
    CheckInfo, CheckStanding, CheckState, ContradictionView, FateView, HistoryQuery, HistoryView,
    KeyView, LabeledHistory, OperationView,
};
use flotilla_sim::{OperationResult, Scenario, World};
use flotilla_types::{ConfigError, Mutants, RuleKind, SmallMap, SmallSet};

/// The maximum number of requests that one query returns.
const MAX_OPERATIONS: usize = 500;
/// How many of the busiest keys are offered as filters.
const MAX_KEYS: usize = 100;

#[must_use]
pub fn checks() -> Vec<CheckInfo> {
    Check::ALL.into_iter().map(info).collect()
}

fn info(check: Check) -> CheckInfo {
    CheckInfo {
        name: check.name().into(),
        short: check.short().into(),
        description: match check {
            Check::Slow(name) => format!("{} {}", check.says(), protects(name)),
            _ => check.says().into(),
        },
        source: check.source().into(),
        counted: check.counted().into(),
    }
}

pub(super) fn states(checks: &CheckedRun, world: &World) -> Vec<CheckState> {
    let step = world.steps();
    let mut last_violated: SmallMap<Check, u64> = SmallMap::new();
    for violation in checks.violations(step) {
        let latest = last_violated.get_or_default(violation.check);
        *latest = violation.step.max(*latest);
    }

    let state = |(check, compared)| {
        let standing = match last_violated.get(&check) {
            Some(at) if *at == step => CheckStanding::BrokenHere,
            Some(_) => CheckStanding::BrokenEarlier,
            None if compared == 0 => CheckStanding::Nothing,
            None => CheckStanding::Holds,
        };
        let slow = matches!(check, Check::Slow(_)).then(|| info(check));
        CheckState {
            slow,
            standing,
            compared,
        }
    };
    checks.compared(world).map(state).collect()
}

impl Session {
    /// Starts the scenario again with exactly these injected bugs, and keeps the former run as a
    /// branch. The seed and the actions stay.
    ///
    /// # Errors
    /// A name is unknown. The run then stays as it is.
    pub fn set_mutants(&mut self, names: &[String]) -> Result<(), ConfigError> {
        self.check_not_fixed("the choice of injected bugs")?;
        let mut scenario = Scenario::clone(self.timeline.world().scenario());
        scenario.mutants = Mutants::named(names)?.with_rules(*scenario.mutants.rules())?;
        let branch_name = match names {
            [] => "No injected bug".into(),
            [bug] => name_for_bug(bug),
            bugs => format!("{} injected bugs", bugs.len()),
        };
        self.branch_with_settings(scenario, &branch_name);
        Ok(())
    }

    /// Starts the scenario again with an expression for one rule, and keeps the former run as a
    /// branch. An empty string restores Raft's rule.
    ///
    /// # Errors
    /// The name is unknown, or the text is no expression. The run then stays as it is.
    pub fn set_rule(&mut self, name: &str, text: &str) -> Result<(), ConfigError> {
        self.check_own_rule(name)?;
        let mut scenario = Scenario::clone(self.timeline.world().scenario());
        scenario.mutants =
            flotilla_analysis::custom_rules::with_rule(scenario.mutants, name, text)?;
        let owner = if text.is_empty() { "Raft's" } else { "Your" };
        self.branch_with_settings(scenario, &format!("{owner} {name} rule"));
        Ok(())
    }

    /// Returns the expression of each rule, in the order of [`rule_infos`](crate::rule_infos);
    /// empty where Raft decides.
    #[must_use]
    pub fn rules(&self) -> Vec<String> {
        let rules = self.timeline.world().scenario().mutants.rules();
        let text = |kind: &RuleKind| {
            rules
                .get(*kind)
                .map(ToString::to_string)
                .unwrap_or_default()
        };
        RuleKind::ALL.iter().map(text).collect()
    }

    /// Returns the clients' requests until the moment shown, with labels for a chart.
    #[must_use]
    pub fn history(&mut self, query: &HistoryQuery) -> LabeledHistory {
        let shown = self.timeline.world().steps();
        let checker = &self.log.checks.checker_at(&self.timeline, shown);
        let all_contradictions = contradictions(checker);
        let contradiction = query
            .contradiction
            .and_then(|index| all_contradictions.get(index as usize));
        let matches_query = |recorded: &&Recorded| {
            let is_member = contradiction
                .is_none_or(|(_, contradiction)| is_part_of(contradiction, &recorded.call));
            let key = query.key.as_deref();
            is_member && key.is_none_or(|key| concerns_key(&recorded.call, key))
        };

        let matching: Vec<&Recorded> = checker.record().iter().filter(matches_query).collect();
        let until = matching.partition_point(|recorded| {
            let began = recorded.call.began.time.0;
            query.until.is_none_or(|until| began <= until)
        });
        let limit = (query.limit as usize).min(MAX_OPERATIONS);
        let from = until.saturating_sub(limit);

        let listed = &matching[from..until];
        let places = places_in_order(listed);
        let operation = |recorded: &&Recorded| {
            self.operation(recorded, places.get(&recorded.call.began).copied())
        };
        let label = |recorded: &&Recorded| {
            let answered = recorded.answer.as_ref().map(|(_, answered)| &**answered);
            requests::label(&recorded.call.operation, answered)
        };
        let labels = listed.iter().map(label).collect();

        let history = HistoryView {
            operations: listed.iter().map(operation).collect(),
            earlier: from as u64,
            later: (matching.len() - until) as u64,
            dropped: checker.record().dropped(),
            keys: keys(checker),
            contradictions: all_contradictions
                .iter()
                .map(|(step, contradiction)| self.contradiction(*step, contradiction))
                .collect(),
            undecided: checker.undecided(),
        };
        LabeledHistory { history, labels }
    }

    fn contradiction(&self, step: u64, contradiction: &Contradiction) -> ContradictionView {
        let calls = contradiction.calls.iter();
        ContradictionView {
            step,
            time: self.timeline.time_of(step).0,
            why: contradiction.why.clone(),
            operations: calls.map(|call| call.began.number).collect(),
        }
    }

    fn operation(&self, recorded: &Recorded, place: Option<u32>) -> OperationView {
        let answer = recorded.answer.as_ref();
        OperationView {
            id: recorded.call.began.number,
            client: recorded.call.client.0,
            text: recorded.call.operation.to_string(),
            writes: recorded.call.writes(),
            began: recorded.call.began.time.0,
            ended: answer.map(|(ended, _)| ended.time.0),
            ended_id: answer.map(|(ended, _)| ended.number),
            answer: answer.map(|(_, answered)| answered_text(answered)),
            sent: recorded.sent_step.map(|step| self.timeline.time_of(step).0),
            fate: fate(recorded),
            point: recorded.point.map(|point| point.before.time.0),
            point_id: recorded.point.map(|point| point.before.number),
            place,
        }
    }
}

fn fate(recorded: &Recorded) -> FateView {
    match recorded.status {
        OperationStatus::Open => FateView::InFlight,
        OperationStatus::Explained => FateView::Explained,
        OperationStatus::OutcomeUnknown => FateView::Unknown,
        OperationStatus::NotApplied => FateView::NotApplied,
        OperationStatus::MaybeStale => FateView::MaybeStale,
        OperationStatus::Unmodeled => fate_from_reply(recorded),
        OperationStatus::Undecided => FateView::Undecided,
        OperationStatus::Contradicted => FateView::Contradicted,
    }
}

/// Judges a request by its reply alone.
fn fate_from_reply(recorded: &Recorded) -> FateView {
    let answer = recorded.answer.as_ref();
    match answer.map(|(_, answered)| &answered.result) {
        Some(OperationResult::GivenUp {
            may_have_been_applied: true,
        }) if recorded.call.writes() => FateView::Unknown,
        Some(OperationResult::GivenUp { .. } | OperationResult::Refused(_)) => FateView::NotApplied,
        _ => FateView::Answered,
    }
}

/// Returns the keys that a request names, in any database.
fn keys_of(call: &Call) -> SmallSet<String> {
    let keys = Key::all_of(&(&*call.operation).into()).into_iter();
    keys.map(|key| String::from_utf8_lossy(&key.bytes).into())
        .collect()
}

/// Tells whether a request names `key`, or lists a prefix of it.
fn concerns_key(call: &Call, key: &str) -> bool {
    call.concerns(key) || keys_of(call).iter().any(|named| named == key)
}

fn is_part_of(contradiction: &Contradiction, call: &Call) -> bool {
    let mut calls = contradiction.calls.iter();
    calls.any(|member| member.began == call.began)
}

/// Returns one contradiction for each wrong reply, with the step in which its check failed, in
/// order of time. If both checks of replies have found one, it prefers that which knows the right
/// answer, and then the linearizability search's.
pub(super) fn contradictions(checker: &Checker) -> Vec<(u64, &Contradiction)> {
    let searched = checker.contradictions().iter();
    let all = searched.chain(checker.wrong_replies().iter());
    let mut merged = Vec::from_iter(all.map(|(step, contradiction)| (*step, contradiction)));

    merged.sort_by_key(|(_, contradiction)| contradiction.right.is_none());
    let mut explained = SmallSet::new();
    merged.retain(|(_, contradiction)| {
        let wrong = contradiction.wrong.as_ref();
        wrong.is_none_or(|call| explained.insert(call.began))
    });

    merged.sort_by_key(|(step, _)| *step);
    merged
}

/// Numbers the requests from 1, in the order that the linearizability check has found. The keys are
/// the requests' starts. A request that has not taken effect gets no number.
fn places_in_order(requests: &[&Recorded]) -> SmallMap<EventTime, u32> {
    let effect = |recorded: &&Recorded| Some((recorded.point?, recorded.call.began));
    let mut effects = Vec::from_iter(requests.iter().filter_map(effect));
    effects.sort();
    effects
        .into_iter()
        .map(|(_, began)| began)
        .zip(1..)
        .collect()
}

fn keys(checker: &Checker) -> Vec<KeyView> {
    let mut counts: SmallMap<String, u64> = SmallMap::new();
    let calls = checker.record().iter().map(|recorded| &*recorded.call);
    for key in calls.flat_map(keys_of) {
        *counts.get_or_default(key) += 1;
    }

    // The sort is stable, so equally busy keys stay in alphabetical order.
    let mut busiest = Vec::from_iter(counts);
    busiest.sort_by_key(|(_, operations)| core::cmp::Reverse(*operations));
    // Also offer the keys of contradictions, even if they are not among the busiest.
    let contradicted: SmallSet<String> = contradictions(checker)
        .into_iter()
        .flat_map(|(_, contradiction)| contradiction.calls.iter().flat_map(|call| keys_of(call)))
        .take(MAX_KEYS)
        .collect();
    let kept = busiest
        .into_iter()
        .enumerate()
        .filter(|(rank, (key, _))| *rank < MAX_KEYS || contradicted.contains(key));
    kept.map(|(_, (key, operations))| KeyView { key, operations })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{CheckStanding, HistoryQuery, Session, checks};
    use crate::{FateView, HistoryView};
    use flotilla_sim::Action;
    use flotilla_types::{Instant, with_header};

    const WITH_BUG: &str = include_str!("../../../../tests/scenarios/log-lost-believed.toml");
    const CORRECT: &str = include_str!("../../../../tests/scenarios/log-lost.toml");

    fn at_the_end(text: &str) -> Session {
        let mut session = Session::parse(text).expect("a scenario");
        let end = session.timeline.world().scenario().end;
        session.run_until(end, u64::MAX);
        session
    }

    fn ask(session: &mut Session, query: HistoryQuery) -> HistoryView {
        session
            .history(&HistoryQuery { limit: 50, ..query })
            .history
    }

    #[test]
    fn a_check_has_the_state_of_the_moment_shown() {
        let mut session = at_the_end(WITH_BUG);
        let frame = session.frame();
        let broken = frame.violations.first().expect("a check fails").clone();
        let place = checks().iter().position(|check| check.name == broken.check);
        let place = place.expect("a known check");

        let mut standing = |time: u64| {
            session.seek(Instant(time), u64::MAX);
            session.frame().checks[place].standing
        };

        assert_eq!(standing(broken.time), CheckStanding::BrokenHere);
        assert_eq!(standing(frame.end_time), CheckStanding::BrokenEarlier);
        let before = standing(broken.time - 1);
        assert!(
            matches!(before, CheckStanding::Holds | CheckStanding::Nothing),
            "{before:?}"
        );
        assert_eq!(standing(0), CheckStanding::Nothing);
    }

    /// Only new steps are checked, and what is shown of a past moment comes from there or from a
    /// replay.
    #[test]
    fn a_past_moment_has_the_same_checks_and_requests_as_a_run_up_to_it() {
        let mut session = at_the_end(WITH_BUG);
        let end = session.timeline.cursor().0;
        let seen = |session: &mut Session| {
            let frame = session.frame();
            let history = ask(session, HistoryQuery::default());
            (frame.checks, frame.violations, history)
        };

        for time in [end / 2, end / 3, end / 3 * 2, end] {
            let mut straight = Session::parse(WITH_BUG).expect("a scenario");
            straight.run_until(Instant(time), u64::MAX);
            session.seek(Instant(time), 0);
            assert_eq!(seen(&mut session), seen(&mut straight), "{time}");
        }

        session.seek(Instant(end / 2), 0);
        session.act(Action::Heal {}).expect("always possible");
        session.run_until(Instant(end), u64::MAX);
        let mut again = Session::parse(&session.toml()).expect("a scenario");
        again.run_until(Instant(end), u64::MAX);
        assert_eq!(seen(&mut session), seen(&mut again), "after an action");
    }

    #[test]
    fn injected_bugs_are_switched_on_and_off_in_the_same_scenario() {
        let mut session = at_the_end(CORRECT);
        assert!(session.frame().violations.is_empty());
        let names = session.scenario().mutants;
        assert!(names.is_empty());

        session
            .set_mutants(&["recovery-ignores-identity".into()])
            .expect("built in for tests");
        assert_eq!(session.scenario().mutants, ["recovery-ignores-identity"]);
        let end = session.timeline.world().scenario().end;
        session.run_until(end, u64::MAX);
        assert!(!session.frame().violations.is_empty());

        let error = session.set_mutants(&["none-such".into()]);
        assert_eq!(error.expect_err("unknown").field, "mutants");
        assert_eq!(session.scenario().mutants, ["recovery-ignores-identity"]);

        session.set_mutants(&[]).expect("none");
        session.run_until(end, u64::MAX);
        assert!(session.frame().violations.is_empty());
    }

    #[test]
    fn a_long_history_comes_in_parts() {
        let text = with_header!(
            "name = \"x\"\nend = \"5s\"\nnodes = 3\nactions = [
            { at = \"1s\", do = \"write\", client = 1, keys = 120, prefix = \"k\" },
            { at = \"4s\", do = \"get\", client = 1, key = \"k7\" } ]"
        );
        let mut session = at_the_end(text);

        let newest = ask(&mut session, HistoryQuery::default());
        assert_eq!(
            (newest.operations.len(), newest.earlier, newest.later),
            (50, 71, 0)
        );
        assert!(newest.contradictions.is_empty());

        let read = newest.operations.last().expect("the read");
        assert_eq!((read.text.as_str(), read.writes), ("GET k7", false));
        assert_eq!(read.fate, FateView::Explained);
        assert!(read.point <= read.ended && read.point > Some(read.began));
        assert_eq!(read.place, Some(50), "it is the last of all");
        assert!(read.sent > Some(read.began) && read.sent < read.ended);

        let until = newest
            .operations
            .first()
            .map(|operation| operation.began - 1);
        let earlier = ask(
            &mut session,
            HistoryQuery {
                until,
                ..HistoryQuery::default()
            },
        );
        assert_eq!(
            (earlier.operations.len(), earlier.earlier, earlier.later),
            (50, 21, 50)
        );

        let key = Some("k7".to_string());
        let of_key = ask(
            &mut session,
            HistoryQuery {
                key,
                ..HistoryQuery::default()
            },
        );
        assert_eq!(of_key.operations.len(), 2);
        assert_eq!(of_key.keys[0].key, "k7", "two operations name it");
    }

    #[test]
    fn labels_keep_keys_and_values_that_look_like_a_sentence() {
        let text = with_header!(
            "name = 'x'\nend = '3s'\nnodes = 3\nactions = [
            { at = '1s', do = 'put', client = 1, key = 'a to b', value = 'c; d' },
            { at = '2s', do = 'get', client = 1, key = 'a to b', node = 2 } ]"
        );
        let query = HistoryQuery {
            limit: 2,
            ..HistoryQuery::default()
        };
        let labels = at_the_end(text).history(&query).labels;
        assert_eq!(labels[0].short, "SET a to b");
        assert_eq!(labels[0].value.as_deref(), Some("c; d"));
        assert_eq!(labels[1].full, r#"GET "a to b": c; d"#);
    }

    #[test]
    fn contradicting_requests_can_be_listed_alone() {
        let mut session = at_the_end(WITH_BUG);
        let all = ask(&mut session, HistoryQuery::default());
        let contradiction = all.contradictions.first().expect("clients see the bug");

        let alone = ask(
            &mut session,
            HistoryQuery {
                contradiction: Some(0),
                ..HistoryQuery::default()
            },
        );

        let ids: Vec<u64> = alone
            .operations
            .iter()
            .map(|operation| operation.id)
            .collect();
        assert_eq!(ids, contradiction.operations);
        assert!(ids.len() <= 3, "{alone:?}");
        let wrong = alone
            .operations
            .iter()
            .filter(|operation| operation.fate == FateView::Contradicted);
        assert_eq!(wrong.count(), 1);
    }

    #[test]
    fn a_wrong_reply_is_shown_with_its_commands_from_its_moment_on_and_only_in_its_branch() {
        let mut session = at_the_end(include_str!("../../../../tests/scenarios/lost-lock.toml"));
        let end = session.timeline.cursor();
        let contradicting = |session: &mut Session| {
            let found = ask(session, HistoryQuery::default()).contradictions;
            let violations = session.frame().violations.into_iter();
            let failed = violations.filter(|violation| violation.check == "Replies are right");
            let moments = found
                .iter()
                .map(|contradiction| (contradiction.step, contradiction.time));
            assert!(moments.eq(failed.map(|violation| (violation.step, violation.time))));
            let query = HistoryQuery {
                contradiction: Some(0),
                ..HistoryQuery::default()
            };
            let members = ask(session, query).operations.into_iter();
            if found.is_empty() {
                return Vec::new();
            }
            Vec::from_iter(members.map(|operation| (operation.client, operation.fate)))
        };

        let both = [(1, FateView::Explained), (2, FateView::Contradicted)];
        assert_eq!(contradicting(&mut session), both);
        session.seek(Instant(1_500_000), 0);
        assert_eq!(contradicting(&mut session), []);
        session.seek(Instant(2_500_000), u64::MAX);
        assert_eq!(contradicting(&mut session), both);

        // The followers get the first SET.
        session.seek(Instant(1_005_000), 0);
        session.act(Action::Heal {}).expect("always possible");
        session.run_until(end, u64::MAX);
        assert_eq!(contradicting(&mut session), []);
    }
}
