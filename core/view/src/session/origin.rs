//! The notice for a scenario that another release has made.

use super::Session;
use flotilla_check::Checker;
use flotilla_sim::{Observer, TimedAction, World};
use std::sync::Arc;

/// The limit of simulator steps for the notice. It says nothing about later actions, or about the
/// expectations of a longer run.
const MAX_STEPS: u64 = 100_000;

/// A separate copy of the run, which shows the actions and expectations that no longer apply.
#[derive(Debug)]
pub(super) struct TrialRun {
    world: World,
    checker: Checker,
    /// For each action, whether the visitor has done it.
    by_hand: Vec<bool>,
    has_expectations: bool,
    refused: Vec<TimedAction>,
}

impl TrialRun {
    fn new(session: &Session) -> TrialRun {
        let scenario = session.timeline.world().scenario();
        let numbers = 1..=scenario.actions.len();
        let by_hand = Vec::from_iter(numbers.map(|number| session.timeline.is_by_hand(number)));
        // A visitor's actions change the outcome.
        let has_expectations = session.has_expectations() && !by_hand.contains(&true);

        TrialRun {
            world: World::new(Arc::clone(scenario)),
            checker: Checker::default(),
            by_hand,
            has_expectations,
            refused: Vec::new(),
        }
    }

    fn has_ended(&self) -> bool {
        let end = self.world.scenario().end;
        self.world.next_time().is_none_or(|next| next > end)
    }

    /// Takes one step. Returns false if the notice needs no more.
    fn step(&mut self) -> bool {
        let scenario = self.world.scenario();
        // Checking is slow, and only `broken` needs it.
        let is_checked = self.has_expectations && !scenario.expect.broken.is_empty();
        let is_needed = !scenario.origin.is_current()
            && (self.has_expectations || self.world.actions_done() < scenario.actions.len());
        if !is_needed || self.has_ended() || self.world.steps() >= MAX_STEPS {
            return false;
        }
        let Some(step) = self.world.step() else {
            return false;
        };

        if is_checked {
            self.checker.observe(&self.world, &step);
        }
        if let Some(timed) = self.world.refused_action(&step)
            && !self.by_hand[self.world.actions_done() - 1]
        {
            self.refused.push(timed.clone());
        }
        true
    }

    fn notice(&self) -> String {
        let expectations = if self.has_expectations && self.has_ended() {
            flotilla_check::expectations(&self.world, &self.checker)
        } else {
            Vec::new()
        };
        let notice = self
            .world
            .scenario()
            .notice_after_run(&self.refused, &expectations);
        // The playground has no style for code in a notice.
        notice.replace('`', "")
    }
}

impl Session {
    /// Returns the notice that names the scenario's release, and the actions and expectations that
    /// no longer apply. For another release's scenario, it simulates a separate copy of the run.
    #[must_use]
    pub fn origin_notice(&self) -> String {
        let mut trial = TrialRun::new(self);
        while trial.step() {}
        trial.notice()
    }

    /// Finds [`Session::origin_notice`] in parts, each of at most `max_steps` steps. Returns `None`
    /// until it is complete.
    pub fn find_origin_notice(&mut self, max_steps: u32) -> Option<String> {
        let mut trial = self.trial_run.take().unwrap_or_else(|| TrialRun::new(self));
        if (0..max_steps).all(|_| trial.step()) {
            self.trial_run = Some(trial);
            return None;
        }
        Some(trial.notice())
    }
}

#[cfg(test)]
mod tests {
    use crate::Session;
    use expect_test::expect;
    use flotilla_sim::Scenario;
    use std::fs;

    const OLD: &str = r#"flotilla = 10
        release = "0.10.0"
        name = "Old"
        end = "1s"
        nodes = 3
        actions = [{ at = "500ms", do = "restart", node = 1 }]
        expect = { keys = 1 }
    "#;

    fn open(text: &str) -> Session {
        Session::parse(text).expect("valid")
    }

    #[test]
    fn the_notice_names_the_release_and_what_no_longer_applies() {
        let session = open(OLD);
        assert!(session.scenario().is_of_other_release);
        assert_eq!(session.scenario().notice, "");
        expect![[r#"
            This scenario was made with Flotilla 0.10.0
            It runs on today's servers, so its timing may differ
            The simulator refuses restart at 500ms
            Expected, but not met: 1 key on every running member (found: n1: 0, n2: 0, n3: 0)."#]]
        .assert_eq(&session.origin_notice().replace(". ", "\n"));
        assert_eq!(
            open(&session.toml()).origin_notice(),
            session.origin_notice()
        );
    }

    #[test]
    fn the_notice_is_the_same_if_it_is_found_in_parts() {
        let mut session = open(OLD);
        assert_eq!(session.find_origin_notice(10), None);
        let found = (0..1_000).find_map(|_| session.find_origin_notice(10));
        assert_eq!(found, Some(session.origin_notice()));
    }

    #[test]
    fn the_release_is_not_blamed_for_a_visitor_or_for_an_open_goal() {
        let mut changed = open(OLD);
        changed.restore_by_hand(&[1]).expect("it has one action");
        let only_origin = Scenario::parse(OLD).expect("valid").notice;
        assert_eq!(changed.origin_notice(), only_origin);

        let exercise = open(&format!("{OLD}exercise.task = 'Write a key.'"));
        assert!(!exercise.origin_notice().contains("Expected"));
    }

    #[test]
    fn a_test_that_is_saved_from_an_old_run_is_of_this_release() {
        let saved = open(OLD).as_test().expect("it is short");
        assert_eq!(open(&saved.toml).origin_notice(), "");
    }

    #[test]
    fn no_scenario_of_the_playground_has_a_notice() {
        for folder in [
            "tests/scenarios",
            "www/src/state/lessons/scenarios",
            "www/src/state/exercises/files",
            "core/view/analysis/src/failure_search/harm",
        ] {
            let folder = format!("{}/../../{folder}", env!("CARGO_MANIFEST_DIR"));
            let files = fs::read_dir(folder).expect("it is in the repository");
            let paths = files.map(|file| file.expect("readable").path());
            for path in paths.filter(|path| path.extension().is_some_and(|end| end == "toml")) {
                let session = open(&fs::read_to_string(&path).expect("readable"));
                assert_eq!(session.origin_notice(), "", "{}", path.display());
            }
        }
    }
}
