//! An exercise: a task, questions and a student's answer, in the same file as their scenario.
//!
//! The goals are the scenario's `[expect]`. Nothing here changes a run, so [`Scenario`] skips these
//! tables.

use super::TimeSpan;
use super::action::{Action, TimedAction};
use super::as_command::verbs_of_command;
use super::legacy;
use super::model::{Expect, Scenario, bounds};
use super::parse::ScenarioError;
use super::schema::{FieldError, Row, Written, described, shorten, table};
use super::syntax::SyntaxError;
use super::validate::{check_text, check_totals, servers_after};
use super::value::{self, Table, Value};
use super::write::add_table;
use flotilla_types::{ConfigError, Duration, InjectedBug, Instant, RuleKind, check_range, similar};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// The tables of a file that belong to its exercise.
pub(super) const TABLES: [&str; 3] = ["exercise", "questions", "answer"];
/// The most questions of an exercise, and choices of a question.
const MAX_QUESTIONS: usize = 20;

described! {
    /// What a student has to do.
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", tsify(rename = "ExerciseTask"))]
    pub struct Task {
        pub task: String,
        /// The moment at which the run opens. A student's actions come at or after it.
        pub start: TimeSpan = Duration::ZERO,
        /// The actions that a student may add, by their `do`.
        pub allow: Vec<String> = Vec::new(),
        pub actions_at_most: Option<u64> = None,
        /// Injected bugs to choose from. One of them is enabled, and the playground doesn't say
        /// which.
        pub bugs: Vec<String> = Vec::new(),
        /// The rule that a student has to write.
        pub rule: Option<String> = None,
        /// Whether the playground keeps the correct answers and shows them at the end.
        pub show_answers: bool = false,
    }
}

described! {
    /// A question to answer before the run plays.
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    pub struct Question {
        pub ask: String,
        /// Without choices, the answer is free text.
        pub choices: Vec<String> = Vec::new(),
        /// The correct answer. Without it, the question is not graded.
        pub right: Option<String> = None,
        /// For each choice, why it is right or wrong.
        pub reasons: Vec<String> = Vec::new(),
    }
}

described! {
    /// What a student has answered.
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", tsify(rename = "StudentAnswer"))]
    pub struct Answer {
        pub student: String = String::new(),
        /// One for each question.
        pub predictions: Vec<String> = Vec::new(),
        /// One of the task's `bugs`.
        pub bug: String = String::new(),
        /// Which of the file's actions are the student's, counted from 1. Grading doesn't rely on
        /// it.
        pub own_actions: Vec<u64> = Vec::new(),
        /// Whether the playground found all goals met. It gives no points.
        pub goals_met: Option<bool> = None,
        /// Whether the student's rule passed its test in the playground. It gives no points.
        pub rule_passed: Option<bool> = None,
        /// The release whose playground saved this answer.
        pub release: Option<String> = None,
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct Exercise {
    #[cfg_attr(feature = "typescript", tsify(type = "ExerciseTask"))]
    pub exercise: Task,
    pub questions: Vec<Question>,
    #[cfg_attr(feature = "typescript", tsify(type = "StudentAnswer"))]
    pub answer: Answer,
}

impl Exercise {
    /// Reads the exercise from the text that `scenario` was read from. `None` if it has none.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted.
    pub fn parse(text: &str, scenario: &Scenario) -> Result<Option<Exercise>, ScenarioError> {
        let file = value::parse(text);
        let file = file.map_err(|e| ScenarioError::Syntax(SyntaxError::new(text, &e)))?;
        if TABLES.iter().all(|name| file.get(*name).is_none()) {
            return Ok(None);
        }
        let exercise = Exercise::read(&file).map_err(|(table, error)| {
            ScenarioError::Syntax(SyntaxError::in_table(text, table, &error))
        })?;
        let valid = exercise.validate(scenario);
        valid.map_err(ScenarioError::Impossible)?;
        Ok(Some(exercise))
    }

    /// Reads the exercise's tables. An error comes with the name of its table.
    fn read(file: &Table) -> Result<Exercise, (&'static str, FieldError)> {
        let empty = Table::new();
        let row = |name: &'static str| match file.get(name) {
            None => Ok(Row::table(&empty)),
            Some(Value::Table(fields)) => Ok(Row::table(fields)),
            Some(_) => {
                let message = format!("`{name}` must be a table, `[{name}]`");
                Err(("", FieldError::new(name, message)))
            }
        };

        let exercise = Task::read_fields(row("exercise")?).map_err(|mut error| {
            error.message = format!("in `[exercise]`, {}", error.message);
            ("exercise", error)
        })?;
        let answer = Answer::read_fields(row("answer")?).map_err(|error| ("answer", error))?;

        let not_tables = || {
            let message = "each question must be a table that begins with `[[questions]]`";
            ("", FieldError::new("questions", message.into()))
        };
        let mut questions = Vec::new();
        if let Some(rows) = file.get("questions") {
            for fields in rows.as_array().ok_or_else(not_tables)? {
                let fields = fields.as_table().ok_or_else(not_tables)?;
                let question = Question::read_fields(Row::table(fields)).map_err(|mut error| {
                    error.message = format!("question {}: {}", questions.len() + 1, error.message);
                    ("questions", error)
                })?;
                questions.push(question);
            }
        }

        Ok(Exercise {
            exercise,
            questions,
            answer,
        })
    }

    /// # Errors
    /// The first field that is wrong, or doesn't fit the scenario.
    pub fn validate(&self, scenario: &Scenario) -> Result<(), ConfigError> {
        let task = self.exercise.validate(scenario);
        task.map_err(|error| error.within("exercise"))?;
        let questions = &self.questions;
        let answer = &self.answer;
        check_range("the number of questions", questions.len(), 0, MAX_QUESTIONS)?;
        for (index, question) in questions.iter().enumerate() {
            question.validate().map_err(|mut error| {
                error.field = format!("`{}` of question {}", error.field, index + 1);
                error
            })?;
        }
        check_text("answer.student", &answer.student, 0, bounds::NAME)?;
        if let Some(release) = &answer.release {
            check_text("answer.release", release, 1, bounds::NAME)?;
        }
        for prediction in &answer.predictions {
            check_text("a prediction", prediction, 0, bounds::ABOUT)?;
        }
        Ok(())
    }

    /// Writes the exercise as the text that follows [`Scenario::to_toml`].
    #[must_use]
    pub fn to_toml(&self) -> String {
        let mut text = String::new();
        let (task, questions, answer) = self.written();
        let mut add = |name, fields: &Written| {
            let lines = fields
                .iter()
                .map(|(name, value)| format!("{name} = {value}"));
            add_table(&mut text, name, lines);
        };
        add("exercise", &task);
        for question in &questions {
            // `add_table` adds another pair of brackets, which gives `[[questions]]`.
            add("[questions]", question);
        }
        add("answer", &answer);
        text
    }

    fn written(&self) -> (Written, Vec<Written>, Written) {
        let mut task = Vec::new();
        let mut questions = Vec::new();
        let mut answer = Vec::new();
        self.exercise.write_fields(&mut task);
        for question in &self.questions {
            let mut fields = Vec::new();
            question.write_fields(&mut fields);
            questions.push(fields);
        }
        self.answer.write_fields(&mut answer);
        (task, questions, answer)
    }

    /// Removes the right answers and their reasons, unless the exercise is for practice.
    pub fn hand_out(&mut self) {
        if !self.exercise.show_answers {
            for question in &mut self.questions {
                question.right = None;
                question.reasons.clear();
            }
        }
    }
}

impl Serialize for Exercise {
    /// Serializes the exercise as its file has it, without the fields that have their defaults.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (task, written, answer) = self.written();
        let mut questions = Vec::new();
        for fields in written {
            questions.push(Value::Table(table(fields)));
        }
        let file = vec![
            ("exercise", Value::Table(table(task))),
            ("questions", Value::Array(questions)),
            ("answer", Value::Table(table(answer))),
        ];
        Value::Table(table(file)).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Exercise {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Exercise, D::Error> {
        let file = Table::deserialize(deserializer)?;
        Exercise::read(&file).map_err(|(_, wrong)| de::Error::custom(wrong.message))
    }
}

impl Task {
    fn validate(&self, scenario: &Scenario) -> Result<(), ConfigError> {
        check_text("task", self.task.trim(), 1, bounds::ABOUT)?;
        let end = Duration::micros(scenario.end.0);
        check_range("start", self.start, Duration::ZERO, end)?;
        let verbs: Vec<&str> = Action::all_verbs().iter().map(|verb| verb.name).collect();
        for verb in &self.allow {
            check_name("allow", verb, "an action", &verbs)?;
        }
        let bugs: Vec<&str> = InjectedBug::ALL.iter().map(|bug| bug.name()).collect();
        for bug in &self.bugs {
            check_name("bugs", bug, "an injected bug", &bugs)?;
        }
        if !self.bugs.is_empty() && self.hidden_bug(scenario).is_none() {
            let accepted = "a list with the one bug that `mutants` switches on";
            return Err(ConfigError::unread("bugs", &self.bugs.join(", "), accepted));
        }
        if let Some(rule) = &self.rule {
            RuleKind::named(rule)?;
        }
        Ok(())
    }

    /// Returns the rule that a student has to write.
    #[must_use]
    pub fn rule_kind(&self) -> Option<RuleKind> {
        RuleKind::named(self.rule.as_ref()?).ok()
    }

    /// Returns the bug that a student has to name.
    #[must_use]
    pub fn hidden_bug(&self, scenario: &Scenario) -> Option<&'static str> {
        let mut on = scenario.mutants.bugs();
        let bug = on.next()?.name();
        let is_only_bug = on.next().is_none();
        let is_offered = self.bugs.iter().any(|offered| offered == bug);
        (is_only_bug && is_offered).then_some(bug)
    }

    /// Tells whether a student may add the action.
    fn allows(&self, action: &Action) -> bool {
        let has = |verb: &str| self.allow.iter().any(|allowed| allowed == verb);
        has(action.verb())
            || verbs_of_command(action).iter().any(|verb| has(verb))
            || legacy::is_allowed_by_former_name(action, has)
    }

    /// # Errors
    /// A student may not do this, or not at this time.
    pub fn check_allowed(&self, at: Instant, action: &Action) -> Result<(), ConfigError> {
        if !self.allows(action) {
            let accepted = if self.allow.is_empty() {
                "left out: this exercise allows no actions".into()
            } else {
                format!("one that this exercise allows: {}", self.allow.join(", "))
            };
            return Err(ConfigError::new("the action", action.verb(), accepted));
        }
        let at = Duration::micros(at.0);
        if at < self.start {
            let accepted = format!("{} or later, where this exercise starts", self.start);
            return Err(ConfigError::new("the time of the action", at, accepted));
        }
        Ok(())
    }

    /// Returns the teacher's scenario with the student's own actions from `handed_in`. The
    /// teacher's actions all stay, in their order; among actions with equal times, the student's
    /// keep their places.
    ///
    /// # Errors
    /// An action is not allowed, or not possible in this scenario.
    pub fn with_answer(
        &self,
        teachers: &Scenario,
        handed_in: &[TimedAction],
    ) -> Result<Scenario, ConfigError> {
        let student_actions = own_actions(&teachers.actions, handed_in);
        let mut given = teachers.actions.iter().peekable();
        let mut actions = Vec::new();
        let servers = handed_in.iter().fold(teachers.nodes, servers_after);

        for (timed, number) in handed_in.iter().zip(1..) {
            if student_actions.binary_search(&number).is_ok() {
                self.check_allowed(timed.at, &timed.action)?;
                timed.validate(servers, teachers.clients.count)?;
                while let Some(earlier) = given.next_if(|planned| planned.at < timed.at) {
                    actions.push(earlier.clone());
                }
            } else {
                actions.extend(
                    given
                        .by_ref()
                        .take_while(|planned| *planned != timed)
                        .cloned(),
                );
            }
            actions.push(timed.clone());
        }
        actions.extend(given.cloned());

        check_totals(&actions)?;
        Ok(Scenario {
            actions,
            ..teachers.clone()
        })
    }
}

/// Returns the numbers, from 1, of the actions in `all` that are not among `given`. Both are in the
/// order of time.
#[must_use]
pub fn own_actions(mut given: &[TimedAction], all: &[TimedAction]) -> Vec<u64> {
    let mut student_actions = Vec::new();
    for (timed, number) in all.iter().zip(1..) {
        given = &given[given.partition_point(|planned| planned.at < timed.at)..];
        let mut same_time = given.iter().take_while(|planned| planned.at == timed.at);
        match same_time.position(|planned| planned == timed) {
            Some(index) => given = &given[index + 1..],
            None => student_actions.push(number),
        }
    }
    student_actions
}

impl Question {
    fn validate(&self) -> Result<(), ConfigError> {
        check_text("ask", self.ask.trim(), 1, bounds::ABOUT)?;

        if self.choices.len() == 1 || self.choices.len() > MAX_QUESTIONS {
            let accepted = format!("a list of 2 to {MAX_QUESTIONS}, or left out");
            let given = format!("a list of {}", self.choices.len());
            return Err(ConfigError::new("choices", given, accepted));
        }
        for choice in &self.choices {
            check_text("choices", choice.trim(), 1, bounds::NAME)?;
        }

        if ![0, self.choices.len()].contains(&self.reasons.len()) {
            let given = format!("a list of {}", self.reasons.len());
            return Err(ConfigError::new(
                "reasons",
                given,
                "one text for each of its `choices`, or left out",
            ));
        }
        for reason in &self.reasons {
            check_text("reasons", reason, 0, bounds::ABOUT)?;
        }

        match &self.right {
            Some(right) if !self.choices.contains(right) => Err(ConfigError::unread(
                "right",
                right,
                "one of its `choices`, or left out",
            )),
            _ => Ok(()),
        }
    }
}

fn check_name(field: &str, name: &str, what: &str, known: &[&str]) -> Result<(), ConfigError> {
    if known.contains(&name) {
        return Ok(());
    }
    let similar = similar(name, known.iter().copied());
    let accepted = match similar {
        _ if name.contains(',') => format!("{what}: give each name its own quotes"),
        Some(suggestion) => format!("{what}, perhaps {suggestion}"),
        None => what.into(),
    };
    Err(ConfigError::new(field, shorten(name), accepted))
}

impl Expect {
    /// Returns the names of the fields that expect something, as in a file.
    #[must_use]
    pub fn names(&self) -> Vec<&'static str> {
        let mut fields = Vec::new();
        self.write_fields(&mut fields);
        fields.iter().map(|(name, _)| *name).collect()
    }

    /// Returns a copy with only the named fields.
    #[must_use]
    pub fn only(&self, names: &[String]) -> Expect {
        let mut fields = Vec::new();
        self.write_fields(&mut fields);
        let all = table(fields);
        let mut wanted = Table::new();
        for name in names {
            if let Some(value) = all.get(name.as_str()) {
                wanted.insert(name.clone(), value.clone());
            }
        }
        Expect::read_fields(Row::table(&wanted)).unwrap_or_default()
    }
}
