//! The exercise of a run: what a student may change, the goals, and how a teacher makes one.
//!
//! The limits here only guide a student, who can edit the file. Grading applies them again.

use super::Session;
use crate::scenario::save_as_test;
use flotilla_analysis::custom_rules::{is_solution, with_rule};
use flotilla_check::Checker;
use flotilla_frame::model::{ExerciseChoices, ExerciseFiles, ExerciseView, GoalChoice};
use flotilla_sim::{
    Action, Client, Exercise, Expect, Expectation, Scenario, Task, TimedAction, World,
    check_expect, observed_expectations, own_actions,
};
use flotilla_types::words::count_in_digits;
use flotilla_types::{ConfigError, Duration, Instant};
use std::sync::Arc;

/// Students don't act in the same millisecond as their teacher, so a goal is also tried with the
/// solution this much later.
const SOLUTION_DELAYS: [Duration; 3] = [
    Duration::millis(3),
    Duration::millis(23),
    Duration::millis(110),
];

/// Under a workload, these counts survive a few such delays only by chance.
const COUNTING_GOALS: [&str; 4] = ["keys", "reads_found", "reads_absent", "lease_reads"];

#[derive(Debug)]
pub(super) struct OpenExercise {
    file: Exercise,
    /// The teacher's actions.
    given: Vec<TimedAction>,
    /// The run that the answer's verdicts are about.
    judged: Arc<Scenario>,
}

impl OpenExercise {
    pub(super) fn new(mut file: Exercise, scenario: &Scenario) -> OpenExercise {
        // Make this the students' copy at once, so that links and saved files, which are made from
        // it, can't leak the right answers.
        file.hand_out();
        let mut given = Vec::new();
        for (timed, number) in scenario.actions.iter().zip(1..) {
            if !file.answer.own_actions.contains(&number) {
                given.push(timed.clone());
            }
        }
        OpenExercise {
            file,
            given,
            judged: Arc::new(scenario.clone()),
        }
    }

    pub(super) fn hides_bug(&self) -> bool {
        !self.file.exercise.bugs.is_empty()
    }

    /// Tells whether the student must find a broken rule, or write one.
    pub(super) fn hides_rules(&self) -> bool {
        self.hides_bug() || self.file.exercise.rule.is_some()
    }
}

/// Evaluates the goals of an exercise at this moment of its run, to which a student has contributed
/// `added` actions. The checker may have seen later steps.
#[must_use]
pub fn goals(task: &Task, added: usize, world: &World, checker: &Checker) -> Vec<Expectation> {
    let mut goals = flotilla_check::expectations(world, checker);
    if !task.bugs.is_empty() {
        let first = checker.violations().iter().next();
        let failed = first.filter(|violation| violation.step <= world.steps());
        goals.push(Expectation {
            what: "a check fails".into(),
            met: failed.is_some(),
            found: failed
                .map_or("all pass", |violation| violation.check.name())
                .into(),
        });
    }
    if let Some(max) = task.actions_at_most {
        goals.push(Expectation {
            what: format!("at most {} added", count_in_digits(max, "action")),
            met: added as u64 <= max,
            found: added.to_string(),
        });
    }
    goals
}

impl Session {
    pub(super) fn with_exercise(scenario: Scenario, exercise: Option<OpenExercise>) -> Session {
        let mut world = World::new(Arc::new(scenario));
        if exercise.as_ref().is_some_and(OpenExercise::hides_bug) {
            world.hide_bugs();
        }
        let mut session = Session::of_world(world);
        // In an exercise, `[expect]` has the goals, which outlast the student's actions.
        session.written.take_if(|_| exercise.is_some());
        session.exercise = exercise;
        session
    }

    /// Returns the exercise, with the student's actions as they are on this branch. It has no
    /// verdicts that are about another run.
    pub(super) fn exercise_file(&self) -> Option<Exercise> {
        let open = self.exercise.as_ref()?;
        let mut file = open.file.clone();
        let scenario = self.timeline.world().scenario();
        file.answer.own_actions = own_actions(&open.given, &scenario.actions);
        if *scenario != open.judged {
            file.answer.goals_met = None;
            file.answer.rule_passed = None;
            file.answer.release = None;
        }
        Some(file)
    }

    #[must_use]
    pub fn exercise(&self) -> Option<ExerciseView> {
        let file = self.exercise_file()?;
        let task = &file.exercise;
        let shows_bug = task.show_answers && !file.answer.bug.is_empty();
        let bug = task.hidden_bug(self.timeline.world().scenario());
        Some(ExerciseView {
            start: (Instant::ZERO + task.start).0,
            right_bug: if shows_bug { bug.map(Into::into) } else { None },
            file,
        })
    }

    /// Evaluates the exercise's goals at the moment shown. Only their state at the scenario's end
    /// counts.
    #[must_use]
    pub fn goals(&self) -> Vec<Expectation> {
        self.exercise_file().map_or(Vec::new(), |file| {
            let added = file.answer.own_actions.len();
            let checker = self.log.checks.latest();
            goals(&file.exercise, added, self.timeline.world(), checker)
        })
    }

    /// Stores the student's name, predictions and bug from `answered`, and ignores its other
    /// fields. Predictions can't be changed once all are made.
    ///
    /// # Errors
    /// A string is too long.
    pub fn answer_exercise(&mut self, answered: Exercise) -> Result<(), ConfigError> {
        let Some(open) = &mut self.exercise else {
            return Ok(());
        };
        let mut file = open.file.clone();
        file.answer.student = answered.answer.student;
        file.answer.predictions = answered.answer.predictions;
        file.answer.bug = answered.answer.bug;
        let made = &open.file.answer.predictions;
        if made.len() >= file.questions.len() {
            file.answer.predictions.clone_from(made);
        }
        file.validate(self.timeline.world().scenario())?;
        open.file = file;
        self.changes += 1;
        Ok(())
    }

    /// Stores this release's verdicts in the answer, so that a teacher with a later release knows
    /// what the student saw. `rule_passed` is the result of the rule's test, if that has run.
    pub fn judge_answer(&mut self, rule_passed: Option<bool>) {
        let (Some(file), Some(open)) = (self.exercise_file(), &mut self.exercise) else {
            return;
        };
        let scenario = self.timeline.world().scenario();
        let task = &file.exercise;
        let has_goals = scenario.expect != Expect::default() || !task.bugs.is_empty();
        let end = has_goals
            .then(|| save_as_test::run(scenario).ok())
            .flatten();

        let answer = &mut open.file.answer;
        answer.goals_met = end.map(|(world, checker)| {
            let goals = goals(task, file.answer.own_actions.len(), &world, &checker);
            goals.iter().all(|goal| goal.met)
        });
        answer.rule_passed = rule_passed;
        answer.release = Some(env!("CARGO_PKG_VERSION").into());
        open.judged = Arc::clone(scenario);
        self.changes += 1;
    }

    /// Refuses to change `what` in an exercise.
    pub(super) fn check_not_fixed(&self, what: &str) -> Result<(), ConfigError> {
        let accepted = "changed in another scenario, such as a new cluster";
        match self.exercise {
            Some(_) => Err(ConfigError::new(what, "fixed by this exercise", accepted)),
            None => Ok(()),
        }
    }

    /// Refuses to change another rule than the one that the exercise asks for.
    pub(super) fn check_own_rule(&self, name: &str) -> Result<(), ConfigError> {
        match &self.exercise {
            Some(open) if open.file.exercise.rule.as_deref() == Some(name) => Ok(()),
            _ => self.check_not_fixed("the rule"),
        }
    }

    pub(super) fn hides_bug(&self) -> bool {
        self.exercise.as_ref().is_some_and(OpenExercise::hides_bug)
    }

    /// Tells whether the open exercise forbids this action, whenever it is done.
    #[must_use]
    pub fn forbids(&self, action: &Action) -> bool {
        self.check_allowed(Instant(u64::MAX), action).is_err()
    }

    pub(super) fn check_allowed(&self, at: Instant, action: &Action) -> Result<(), ConfigError> {
        let open = self.exercise.as_ref();
        open.map_or(Ok(()), |open| open.file.exercise.check_allowed(at, action))
    }

    /// Refuses to move or remove an action of the teacher.
    pub(super) fn check_own(&self, id: u32) -> Result<(), ConfigError> {
        let Some(file) = self.exercise_file() else {
            return Ok(());
        };
        let index = self
            .timeline
            .branch()
            .actions()
            .position(|(action_id, _)| action_id == id);
        match index {
            Some(index) if !file.answer.own_actions.contains(&(index as u64 + 1)) => Err(
                ConfigError::new("the action", "part of this exercise", "one that you added"),
            ),
            _ => Ok(()),
        }
    }

    /// Lists the possible goals: what is true at the end of this run, and whether that needs the
    /// actions with the ids in `solution`, or even their exact times.
    ///
    /// # Errors
    /// The end is too far away, or an id is unknown.
    pub fn exercise_choices(&self, solution: &[u32]) -> Result<ExerciseChoices, ConfigError> {
        let observed = self.achieved()?;
        let run = |mut scenario: Scenario| {
            scenario.expect = observed.only(&["broken".into()]);
            save_as_test::run(&scenario)
        };
        let unsolved = run(self.scenario_without(solution)?)?;
        let delayed = SOLUTION_DELAYS
            .iter()
            .map(|delay| run(self.scenario_delaying(solution, *delay)?));
        let delayed = delayed.collect::<Result<Vec<_>, _>>()?;
        let mut actions = self.timeline.world().scenario().actions.iter();
        let has_load = actions.any(|timed| matches!(timed.action, Action::Workload(_)));

        let mut goals = Vec::new();
        for name in observed.names() {
            let name = String::from(name);
            let goal = observed.only(core::slice::from_ref(&name));
            let results = |(world, checker): &(World, Checker)| {
                if goal.broken.is_empty() {
                    check_expect(&goal, world)
                } else {
                    flotilla_check::expectations(world, checker)
                }
            };
            let is_met = |end: &(World, Checker)| results(end).iter().all(|result| result.met);
            let counts_load = has_load && COUNTING_GOALS.contains(&name.as_str());
            let sentences = results(&unsolved).into_iter().map(|result| result.what);
            goals.push(GoalChoice {
                name,
                what: Vec::from_iter(sentences).join("; "),
                is_met_anyway: is_met(&unsolved),
                depends_on_timing: counts_load || !delayed.iter().all(is_met),
            });
        }

        let mut verbs = Vec::new();
        for (id, timed) in self.timeline.branch().actions() {
            if solution.contains(&id) {
                verbs.push(timed.action.verb().into());
            }
        }
        Ok(ExerciseChoices { goals, verbs })
    }

    /// Saves this run as an exercise: without the actions in `solution`, and with the named
    /// [`GoalChoice`]s. The run's version of the rule that students must write stays only if it is
    /// wrong, for them to repair.
    ///
    /// # Errors
    /// A field of the exercise is wrong, the end is too far away, or an id is unknown.
    pub fn as_exercise(
        &self,
        name: &str,
        mut exercise: Exercise,
        solution: &[u32],
        goals: &[String],
    ) -> Result<ExerciseFiles, ConfigError> {
        let mut scenario = save_as_test::with_current_origin(&self.scenario_without(solution)?);
        scenario.name = name.into();
        // Drop the description, which would give away how the run ends.
        scenario.about.clear();
        // Withhold a right rule from the teacher's copy too, which can be opened and shared.
        if let Some(kind) = exercise.exercise.rule_kind()
            && let Some(rule) = scenario.mutants.rules().get(kind)
            && is_solution(rule)?
        {
            scenario.mutants = with_rule(scenario.mutants, kind.name(), "")?;
        }
        scenario.expect = Expect::default();
        if !goals.is_empty() {
            scenario.expect = self.achieved()?.only(goals);
        }
        scenario.validate()?;
        exercise.validate(&scenario)?;
        let teachers = scenario.to_toml() + &exercise.to_toml();
        exercise.hand_out();
        let students = scenario.to_toml() + &exercise.to_toml();
        Ok(ExerciseFiles { teachers, students })
    }

    /// Returns everything that `[expect]` can say about the end of this run. Unlike a saved test,
    /// it includes counts of zero.
    fn achieved(&self) -> Result<Expect, ConfigError> {
        let (world, checker) = save_as_test::run(self.timeline.world().scenario())?;
        let mut observed = observed_expectations(&world);
        observed.broken = checker.failed_check_names();

        let sum = |count: fn(&Client) -> u64| world.clients().iter().map(count).sum::<u64>();
        let hits = sum(Client::hits);
        let misses = sum(Client::misses);
        observed.hit_percent_at_least = (hits * 100)
            .checked_div(hits + misses)
            .filter(|percent| *percent > 0);

        let leader = world.leader().and_then(|id| world.node(id).replica());
        // Try each of these expectations, and keep those that the run meets.
        let candidates: [&dyn Fn(&mut Expect); 6] = [
            &|goal| goal.keys = Some(0),
            &|goal| goal.reads_found = Some(0),
            &|goal| goal.reads_absent = Some(0),
            &|goal| goal.lease_reads = Some(0),
            &|goal| goal.elections_at_most = Some(0),
            &|goal| {
                goal.voters = leader.map_or(Vec::new(), |leader| {
                    leader.raft().membership().voters.clone()
                })
            },
        ];
        for add in candidates {
            let mut tried = observed.clone();
            add(&mut tried);
            if check_expect(&tried, &world).iter().all(|result| result.met) {
                observed = tried;
            }
        }
        Ok(observed)
    }

    fn scenario_delaying(&self, ids: &[u32], delay: Duration) -> Result<Scenario, ConfigError> {
        let mut branch = self.timeline.branch();
        let in_order = branch.actions().map(|(id, _)| id);
        for id in Vec::from_iter(in_order.filter(|id| ids.contains(id))) {
            let TimedAction { at, action } = branch.remove(id)?;
            branch.put_back(
                id,
                TimedAction {
                    at: at + delay,
                    action,
                },
            )?;
        }

        // A server must be added before the other actions name it, or else nothing is delayed.
        let delayed = branch.scenario();
        let is_possible = delayed.premature_action().is_none();
        Ok(Scenario::clone(if is_possible {
            delayed
        } else {
            self.timeline.world().scenario()
        }))
    }

    fn scenario_without(&self, ids: &[u32]) -> Result<Scenario, ConfigError> {
        let mut branch = self.timeline.branch();
        for id in ids {
            branch.remove(*id)?;
        }
        Ok(Scenario::clone(branch.scenario()))
    }
}

#[cfg(test)]
mod tests;
