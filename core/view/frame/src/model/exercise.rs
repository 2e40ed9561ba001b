//! The playground's data for exercises: the one that a student solves, and the choices and files of
//! a teacher who makes one.

use super::playground_types;
use flotilla_sim::Exercise;
use serde::Serialize;

playground_types! {
    /// The exercise of the open scenario.
    pub struct ExerciseView {
        pub file: Exercise,
        /// The moment at which it opens.
        pub start: u64,
        /// The hidden bug, once the student has named one in an exercise that shows its answers.
        pub right_bug: Option<String>,
    }

    /// Something that is true at the end of a run, and that an exercise can ask for.
    pub struct GoalChoice {
        /// The goal's key in the scenario's `[expect]` table.
        pub name: String,
        pub what: String,
        /// Whether the goal is met even without the actions of the solution.
        pub is_met_anyway: bool,
        /// Whether the same solution misses the goal if it comes a little later.
        pub depends_on_timing: bool,
    }

    /// What a teacher can choose from.
    pub struct ExerciseChoices {
        pub goals: Vec<GoalChoice>,
        /// The kinds of action that the solution uses, as a scenario names them after `do =`.
        pub verbs: Vec<String>,
    }

    /// The files of a new exercise.
    pub struct ExerciseFiles {
        /// The teacher's file, with the right answers, for grading.
        pub teachers: String,
        pub students: String,
    }
}
