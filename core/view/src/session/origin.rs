//! The notice for a scenario that another release has made.

use super::Session;
use flotilla_check::Checker;
use flotilla_sim::{Expect, Observer, World};
use std::sync::Arc;

/// The limit of simulator steps for the notice, because the playground waits meanwhile. It says
/// nothing about later actions, or about the expectations of a longer run.
const MAX_STEPS: u64 = 100_000;

impl Session {
    /// Returns the notice that names the scenario's release, and the actions and expectations that
    /// no longer apply. For another release's scenario, it simulates a separate copy of the run.
    #[must_use]
    pub fn origin_notice(&self) -> String {
        let scenario = self.timeline.world().scenario();
        if scenario.origin.is_current() {
            return scenario.notice.clone();
        }

        // An exercise's goals wait for the student, and a visitor's actions change the outcome.
        let is_by_hand = |number| self.timeline.is_by_hand(number);
        let has_expectations = scenario.expect != Expect::default()
            && self.exercise.is_none()
            && !(1..=scenario.actions.len()).any(is_by_hand);

        let mut world = World::new(Arc::clone(scenario));
        let mut checker = Checker::default();
        let mut refused = Vec::new();
        let has_ended = |world: &World| world.next_time().is_none_or(|next| next > scenario.end);
        while !has_ended(&world)
            && world.steps() < MAX_STEPS
            && (has_expectations || world.actions_done() < scenario.actions.len())
            && let Some(step) = world.step()
        {
            // Checking is slow, and only `broken` needs it.
            if has_expectations && !scenario.expect.broken.is_empty() {
                checker.observe(&world, &step);
            }
            if let Some(timed) = world.refused_action(&step)
                && !is_by_hand(world.actions_done())
            {
                refused.push(timed.clone());
            }
        }

        let expectations = if has_expectations && has_ended(&world) {
            flotilla_check::expectations(&world, &checker)
        } else {
            Vec::new()
        };
        let notice = scenario.notice_after_run(&refused, &expectations);
        // The playground has no style for code in a notice.
        notice.replace('`', "")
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
            This release refuses restart at 500ms
            Expected, but not met in this release: 1 key on every running member (found: n1: 0, n2: 0, n3: 0)."#]].assert_eq(&session.origin_notice().replace(". ", "\n"));
        assert_eq!(
            open(&session.toml()).origin_notice(),
            session.origin_notice()
        );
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
            "core/view/src/analysis/failure_search/harm",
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
