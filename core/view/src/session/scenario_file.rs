//! The run's scenario, as a file and as a view.
//!
//! The playground needs both after every change. So that an action doesn't pay for all earlier
//! ones, each action is written and described once, and only new ones are sent.

use super::{OpenExercise, Session};
use flotilla_frame::model::{ScenarioChange, ScenarioView};
use flotilla_sim::{Branch, TimedAction};
use std::ops::Range;

/// The actions as of the last [`Session::scenario_change`].
#[derive(Debug, Default)]
pub(super) struct SentActions {
    branch: Option<Branch>,
    /// Each action as TOML.
    rows: Vec<String>,
}

/// The part in which a branch's actions differ from those that were sent.
struct Difference {
    /// The positions of the sent actions that are gone.
    removed: Range<usize>,
    /// The positions, in the branch, of the actions that replace them.
    added: Range<usize>,
    /// The added actions as TOML.
    rows: Vec<String>,
}

impl SentActions {
    fn difference_to(&self, branch: &Branch) -> Difference {
        let sent = self.branch.as_ref();
        let (at_start, at_end) = sent.map_or((0, 0), |sent| sent.common_ends(branch));
        let actions = &branch.scenario().actions;
        let added = at_start..actions.len() - at_end;
        Difference {
            removed: at_start..self.rows.len() - at_end,
            rows: Vec::from_iter(actions[added.clone()].iter().map(TimedAction::to_toml)),
            added,
        }
    }
}

impl Session {
    /// Returns the run as a scenario file, with everything that was done by hand, and the comments
    /// of the file that was opened.
    #[must_use]
    pub fn toml(&self) -> String {
        let exercise = self.exercise_file().map(|file| file.to_toml());
        self.toml_with(&exercise.unwrap_or_else(|| self.story_toml()))
    }

    /// Returns the run as a scenario file for the editor. Unlike `toml`, it writes the story as
    /// belonging to this run, even if the reader has changed the run since.
    #[must_use]
    pub fn text(&self) -> String {
        self.toml_with(&self.own_story_toml())
    }

    fn toml_with(&self, tables: &str) -> String {
        let sent = &self.sent_actions;
        let Difference { removed, rows, .. } = sent.difference_to(&self.timeline.branch());
        let rows = [
            &sent.rows[..removed.start],
            &rows,
            &sent.rows[removed.end..],
        ];

        let mut written = self.shared_scenario().write(rows.into_iter().flatten());
        written.text.push_str(tables);
        self.comments.added_to(written)
    }

    #[must_use]
    pub fn scenario(&self) -> ScenarioView {
        self.scenario_with(0..self.timeline.world().scenario().actions.len())
    }

    /// Like [`Session::scenario`], but leaves out the actions that the last call has described.
    pub fn scenario_change(&mut self) -> ScenarioChange {
        let branch = self.timeline.branch();
        let sent = &mut self.sent_actions;
        let difference = sent.difference_to(&branch);
        let kept_after = sent.rows.len() - difference.removed.end;
        sent.rows.splice(difference.removed, difference.rows);
        sent.branch = Some(branch);

        ScenarioChange {
            kept_before: difference.added.start,
            kept_after,
            scenario: self.scenario_with(difference.added),
        }
    }

    /// Describes the scenario, with only the actions at these positions.
    fn scenario_with(&self, actions: Range<usize>) -> ScenarioView {
        let scenario = self.timeline.world().scenario();
        let mutants = if self.exercise.as_ref().is_some_and(OpenExercise::hides_bug) {
            Vec::new()
        } else {
            scenario
                .mutants
                .bugs()
                .map(|bug| bug.name().into())
                .collect()
        };

        let is_of_other_release = !scenario.origin.is_current();
        let changed = if is_of_other_release {
            ""
        } else {
            &scenario.notice
        };

        ScenarioView {
            name: scenario.name.clone(),
            about: scenario.about.clone(),
            seed: scenario.seed,
            nodes: scenario.nodes,
            actions: self.actions(actions),
            mutants,
            notice: format!("{changed} {}", self.notice).trim().into(),
            is_of_other_release,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Session;
    use flotilla_frame::model::ActionView;
    use flotilla_sim::Action;
    use flotilla_types::{Instant, NodeId, with_header};

    const SCENARIO: &str = with_header!(
        "name = 'x'\nend = '9s'\nnodes = 3\nactions = [
        { at = '1s', do = 'crash', node = 2 },
        { at = '5s', do = 'restart', node = 2 },
        { at = '6s', do = 'heal' } ]\n"
    );

    /// Applies the next change to `known`, and returns how many actions it had to describe.
    fn receive(session: &mut Session, known: &mut Vec<ActionView>) -> usize {
        let file = session.timeline().world().scenario().to_toml();
        assert_eq!(session.toml(), file);

        let change = session.scenario_change();
        let sent = change.scenario.actions.len();
        let replaced = change.kept_before..known.len() - change.kept_after;
        known.splice(replaced, change.scenario.actions);
        assert_eq!(*known, session.scenario().actions);
        assert_eq!(session.toml(), file);
        sent
    }

    #[test]
    fn a_change_describes_only_the_actions_that_differ() {
        let session = &mut Session::parse(SCENARIO).expect("a scenario");
        let known = &mut Vec::new();
        assert_eq!(receive(session, known), 3);
        assert_eq!(receive(session, known), 0);

        session.run_until(Instant(2_000_000), u64::MAX);
        for _ in 0..3 {
            let action = Action::Isolate { node: NodeId(3) };
            session.act(action).expect("n3 exists");
            assert_eq!(receive(session, known), 1);
        }

        session.remove_action(known[2].id).expect("it exists");
        assert_eq!(receive(session, known), 0);
        let later = Instant(5_500_000);
        session.move_action(known[3].id, later).expect("it exists");
        assert_eq!(receive(session, known), 1);
        session.reseed(7).expect("a small seed");
        receive(session, known);
    }

    #[test]
    fn an_action_is_described_again_when_it_becomes_the_visitors() {
        let session = &mut Session::parse(SCENARIO).expect("a scenario");
        let known = &mut Vec::new();
        receive(session, known);
        session.restore_by_hand(&[3]).expect("it has three");
        receive(session, known);
        assert!(known[2].by_hand);
    }
}
