//! Grades one file. Only the student's answer, rule and added actions are taken from it.

use super::submissions::File;
use crate::cli::GradeArgs;
use crate::file::{self, Input};
use crate::scenario::{note, warn};
use anyhow::{Context, Result, anyhow, bail, ensure};
use flotilla_core::check::{Checker, RuleFailure, RuleVerdict, test_rules};
use flotilla_core::sim::{Exercise, Observer, Scenario, ScenarioFile, Warning, World, own_actions};
use flotilla_core::types::{Mutants, RuleKind, Rules};
use flotilla_core::view::goals;
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::Arc;

/// The most warnings from one source that a row's notes list.
const MAX_WARNINGS: usize = 3;

/// A part of an exercise that gives one point.
#[derive(Clone, Copy)]
pub enum Part {
    /// The question with this index. Only questions with a right answer are graded.
    Question(usize),
    /// All goals together, because some are met without doing anything.
    Goals,
    Bug,
    Rule(RuleKind),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    Pass,
    Fail,
    /// It fails in this release, but may have passed in the student's. It gives no point.
    CheckByHand,
}

impl From<bool> for Mark {
    fn from(is_right: bool) -> Mark {
        if is_right { Mark::Pass } else { Mark::Fail }
    }
}

/// The result of simulating an answer. Unlike an answer that is not allowed, it can change with a
/// release.
enum Simulated {
    Passes,
    Fails(String),
}

/// The teacher's copy of the exercise, against which answers are graded.
pub struct Teacher {
    pub scenario: Scenario,
    pub exercise: Exercise,
    pub parts: Vec<Part>,
    warnings: Vec<Warning>,
    max_steps: u64,
    rule_runs: u64,
}

/// The result for one student's file.
#[derive(Default)]
pub struct Row {
    pub file: String,
    pub student: String,
    pub predictions: Vec<String>,
    /// The mark of each part. `None` if the file could not be graded.
    pub marks: Option<Vec<Mark>>,
    pub notes: Vec<String>,
}

impl Teacher {
    pub fn read(args: &GradeArgs) -> Result<Teacher> {
        let (file, exercise) = parse(&file::read(&args.exercise, Input::Scenario)?)?;
        note(&args.exercise, &file.scenario.notice);
        warn(&args.exercise, file.warnings());
        let scenario = file.scenario.clone();
        ensure!(
            exercise.answer == Default::default(),
            "it has a student's `[answer]`: name your own copy of the exercise first, then the directory"
        );

        let task = &exercise.exercise;
        let questions = exercise.questions.iter().enumerate();
        let graded = questions.filter(|(_, question)| question.right.is_some());
        let mut parts: Vec<Part> = graded.map(|(index, _)| Part::Question(index)).collect();
        if scenario.expect != Default::default() || !task.bugs.is_empty() {
            parts.push(Part::Goals);
        }
        parts.extend((!task.bugs.is_empty()).then_some(Part::Bug));
        parts.extend(task.rule_kind().map(Part::Rule));

        let mut teacher = Teacher {
            scenario,
            exercise,
            parts,
            warnings: file.warnings().into(),
            max_steps: args.max_steps,
            rule_runs: args.rule_runs,
        };

        // Run the teacher's own copy first, so that a mistake in it doesn't fail every student.
        let (world, checker, refusals) = teacher.run(teacher.scenario.clone(), &file)?;
        warn(&args.exercise, &refusals);
        teacher.warnings.extend(refusals);

        let task = &teacher.exercise.exercise;
        if goals(task, 0, &world, &checker).iter().all(|goal| goal.met) {
            let problem = "an empty answer meets all goals";
            if let Some(goal) = file
                .warnings()
                .iter()
                .find(|warning| warning.path.starts_with("expect."))
            {
                bail!(
                    "{problem}, so correct or remove the one in line {}",
                    goal.line
                );
            }
            // Don't warn if students write a rule, because a wrong one can still miss the goals.
            if teacher.scenario.expect != Default::default() && task.rule.is_none() {
                warn(&args.exercise, &[file.warning("expect", problem.into())]);
            }
        }
        Ok(teacher)
    }

    pub fn grade(&self, file: &File) -> Row {
        let mut row = Row {
            file: file.name.clone(),
            ..Row::default()
        };
        let marks = panic::catch_unwind(AssertUnwindSafe(|| self.marks(&file.path, &mut row)));
        let panicked = |_| Err(anyhow!("Flotilla panicked: open the file in the page"));
        match marks.unwrap_or_else(panicked) {
            Ok(marks) => row.marks = Some(marks),
            Err(error) => {
                let cause = error.root_cause().to_string();
                let first_line = cause.lines().next().unwrap_or_default();
                row.notes.push(format!("not graded: {first_line}"));
            }
        }
        row
    }

    fn marks(&self, path: &Path, row: &mut Row) -> Result<Vec<Mark>> {
        let (file, Exercise { answer, .. }) = parse(&file::read(path, Input::Scenario)?)?;
        let submitted = &file.scenario;
        row.student = answer.student.trim().into();
        ensure!(
            submitted.name == self.scenario.name,
            "it answers another exercise, \"{}\"{}",
            submitted.name,
            hidden_difference(&submitted.name, &self.scenario.name).unwrap_or_default()
        );

        row.predictions = answer.predictions;
        row.notes.extend(self.differences(submitted));
        row.notes.extend(self.new_warnings(file.warnings()));

        let other_release = match &answer.release {
            Some(release) => (release != env!("CARGO_PKG_VERSION")).then(|| release.clone()),
            None => (!submitted.origin.is_current()).then(|| submitted.origin.to_string()),
        };
        let other_release = other_release.as_deref();

        let task = &self.exercise.exercise;
        let judge = |part: &Part| match *part {
            Part::Question(index) => {
                let given = row.predictions.get(index);
                if given.is_none() {
                    let number = index + 1;
                    row.notes.push(format!("no answer to question {number}"));
                }
                Mark::from(given == self.exercise.questions[index].right.as_ref())
            }
            Part::Goals => {
                let result = self.check_goals(&file, &mut row.notes);
                mark(result, answer.goals_met, other_release, &mut row.notes)
            }
            Part::Rule(kind) => {
                let result = self.check_rule(kind, submitted);
                mark(result, answer.rule_passed, other_release, &mut row.notes)
            }
            Part::Bug => {
                let named = match answer.bug.as_str() {
                    "" => Err(anyhow!("names no bug")),
                    bug if Some(bug) == task.hidden_bug(&self.scenario) => Ok(()),
                    bug => Err(anyhow!("names the bug {bug}")),
                };
                Mark::from(named.map_err(|why| row.notes.push(why.to_string())).is_ok())
            }
        };
        Ok(self.parts.iter().map(judge).collect())
    }

    /// Lists what the student changed in the given scenario. Grading ignores such changes, but they
    /// explain why the student saw a different run.
    fn differences(&self, submitted: &Scenario) -> Option<String> {
        let original = &self.scenario;
        let added_actions = own_actions(&original.actions, &submitted.actions).len();
        let kept = submitted.actions.len() - added_actions;
        // Take all but the settings from the teacher, so that only those can differ.
        let settings = Scenario {
            about: original.about.clone(),
            origin: original.origin,
            notice: original.notice.clone(),
            seed: original.seed,
            mutants: original.mutants,
            expect: original.expect.clone(),
            actions: original.actions.clone(),
            ..submitted.clone()
        };

        let changed = [
            ("seed", submitted.seed != original.seed),
            ("settings", settings != *original),
            (
                "injected bugs",
                !submitted.mutants.bugs().eq(original.mutants.bugs()),
            ),
            (
                "rules",
                self.with_submitted_rule(submitted)
                    .is_ok_and(|used| used.rules() != submitted.mutants.rules()),
            ),
            ("goals", submitted.expect != original.expect),
            ("given actions", kept < original.actions.len()),
        ];

        let changed = changed.iter().filter(|(_, is_changed)| *is_changed);
        let changed: Vec<&str> = changed.map(|(name, _)| *name).collect();
        if changed.is_empty() {
            return None;
        }
        Some(format!("changes ignored: {}", changed.join(", ")))
    }

    /// Returns the first few of a student's warnings that the teacher's own file doesn't have.
    fn new_warnings(&self, submitted: &[Warning]) -> impl Iterator<Item = String> {
        let is_new = |warning: &&Warning| {
            self.warnings
                .iter()
                .all(|original| original.message != warning.message)
        };
        submitted
            .iter()
            .filter(is_new)
            .take(MAX_WARNINGS)
            .map(Warning::to_string)
    }

    fn check_goals(&self, file: &ScenarioFile, notes: &mut Vec<String>) -> Result<Simulated> {
        let submitted = &file.scenario;
        let task = &self.exercise.exercise;
        let mut replay = task.with_answer(&self.scenario, &submitted.actions)?;
        replay.mutants = self.with_submitted_rule(submitted)?;
        let added_actions = replay.actions.len() - self.scenario.actions.len();
        let (world, checker, refusals) = self.run(replay, file)?;
        notes.extend(self.new_warnings(&refusals));
        let goals = goals(task, added_actions, &world, &checker);
        let missed = goals.iter().filter(|goal| !goal.met);
        let missed = missed.map(|goal| format!("{} (found: {})", goal.what, goal.found));
        let missed: Vec<String> = missed.collect();
        if missed.is_empty() {
            return Ok(Simulated::Passes);
        }

        let why = format!("not met: {}", missed.join(", "));
        // No release accepts too many actions.
        let max_actions = task.actions_at_most.unwrap_or(u64::MAX);
        ensure!(added_actions as u64 <= max_actions, why);
        Ok(Simulated::Fails(why))
    }

    /// Returns the teacher's injected bugs and rules, with the student's version of the rule to
    /// write.
    fn with_submitted_rule(&self, submitted: &Scenario) -> Result<Mutants> {
        let original = self.scenario.mutants;
        let Some(kind) = self.exercise.exercise.rule_kind() else {
            return Ok(original);
        };
        Ok(original.with_rules(original.rules().with(kind, &rule_text(submitted, kind))?)?)
    }

    /// Tests the student's rule in random runs. As in the playground, all other rules are Raft's
    /// own.
    fn check_rule(&self, kind: RuleKind, submitted: &Scenario) -> Result<Simulated> {
        let text = rule_text(submitted, kind);
        // Without a rule, Raft's own rule would be tested, and would pass.
        ensure!(!text.is_empty(), "has no {} rule", kind.name());
        let mut scenario = self.scenario.clone();
        scenario.mutants = Mutants::default().with_rules(Rules::NONE.with(kind, &text)?)?;
        let why = match test_rules(&scenario, self.rule_runs) {
            RuleVerdict::Survived { .. } => return Ok(Simulated::Passes),
            RuleVerdict::BlocksProgress { .. } => "the rule blocks progress".into(),
            RuleVerdict::Refuted { runs, example } => match example.failure {
                RuleFailure::CheckFailed(seen) => {
                    format!("{} fails in run {runs}", seen.check.name())
                }
                _ => format!("the rule demands what no server can do in run {runs}"),
            },
        };
        Ok(Simulated::Fails(why))
    }

    /// Runs `scenario` to its end. The warnings name the actions of `file` that had no effect.
    fn run(
        &self,
        scenario: Scenario,
        file: &ScenarioFile,
    ) -> Result<(World, Checker, Vec<Warning>)> {
        let mut refusals = Vec::new();
        let end = scenario.end;
        let max = self.max_steps;
        let mut world = World::new(Arc::new(scenario));
        let mut checker = Checker::default();
        while world.next_time().is_some_and(|next| next <= end) {
            if world.steps() >= max {
                bail!("the run takes more than {max} steps (--max-steps)");
            }
            if let Some(step) = world.step() {
                checker.observe(&world, &step);
                refusals.extend(file.refusal(&world, &step));
            }
        }
        refusals.extend(file.unreached(&world));
        Ok((world, checker, refusals))
    }
}

fn parse(text: &str) -> Result<(ScenarioFile, Exercise)> {
    ensure!(!text.trim().is_empty(), "it is empty");
    // Drop an error's causes, which repeat its text.
    let plain = |error| anyhow!("{error}");
    let file = ScenarioFile::parse_to_run(text).map_err(plain)?;
    let exercise = Exercise::parse(text, &file.scenario).map_err(plain)?;
    let exercise = exercise.context("it is a scenario without `[exercise]`")?;
    Ok((file, exercise))
}

/// Describes where two names first differ, unless both have a visible ASCII character there. Other
/// characters can look alike, as a space and a no-break space do.
fn hidden_difference(submitted: &str, original: &str) -> Option<String> {
    let pairs = submitted.chars().zip(original.chars());
    let shared = pairs.take_while(|(found, wanted)| found == wanted).count();
    let letters = [submitted, original].map(|name| name.chars().nth(shared));
    if letters.iter().flatten().all(char::is_ascii_graphic) {
        return None;
    }

    let [found, wanted] = letters.map(|letter| match letter {
        Some(letter) => format!("U+{:04X}", u32::from(letter)),
        None => "nothing".into(),
    });
    let position = shared + 1;
    Some(format!(
        ", which has {found} as character {position}, where your copy has {wanted}"
    ))
}

/// Returns the scenario's rule of this kind, or an empty string if it uses Raft's own.
fn rule_text(scenario: &Scenario, kind: RuleKind) -> String {
    let rule = scenario.mutants.rules().get(kind);
    rule.map(ToString::to_string).unwrap_or_default()
}

/// Marks a part that is simulated. `passed_before` is the verdict that the student saw, if the file
/// has it. `other_release` names the student's release, unless it is this one.
fn mark(
    result: Result<Simulated>,
    passed_before: Option<bool>,
    other_release: Option<&str>,
    notes: &mut Vec<String>,
) -> Mark {
    let (mark, note) = match (result, other_release, passed_before) {
        (Ok(Simulated::Passes), ..) => return Mark::Pass,
        (Err(why), ..) => (Mark::Fail, why.to_string()),
        (Ok(Simulated::Fails(why)), Some(release), Some(true)) => (
            Mark::CheckByHand,
            format!("check by hand: it passed in release {release}, but now: {why}"),
        ),
        (Ok(Simulated::Fails(why)), Some(release), None) => (
            Mark::CheckByHand,
            format!("check by hand: it may have passed in release {release}, but now: {why}"),
        ),
        (Ok(Simulated::Fails(why)), ..) => (Mark::Fail, why),
    };
    notes.push(note);
    mark
}

pub fn note_same_names(rows: &mut [Row]) {
    let names: Vec<String> = rows.iter().map(|row| row.student.to_lowercase()).collect();
    for (row, name) in rows.iter_mut().zip(&names) {
        let files = names.iter().filter(|other| *other == name).count();
        if !name.is_empty() && files > 1 {
            row.notes.push(format!("{files} files have this name"));
        }
    }
}
