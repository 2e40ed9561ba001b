//! Opens a whole scenario file, with its story or exercise, and warns of parts that have no effect.

use super::editing::spans;
use super::exercise::Exercise;
use super::model::Scenario;
use super::parse::ScenarioError;
use super::story::Story;
use super::syntax::SyntaxError;
use super::{TimedAction, lints, value};
use crate::world::World;
use crate::world::step::{Cause, Step};
use core::fmt;
use core::ops::Range;
use flotilla_types::{ConfigError, Instant, SmallMap};
use std::sync::Arc;

/// A scenario file of any release, with its story or exercise and its warnings.
///
/// ```
/// use flotilla_sim::{ScenarioFile, expectations};
///
/// let text = r#"
///     flotilla = 11
///     name = "A disk hangs"
///     end = "3s"
///     nodes = 3
///     actions = [{ at = "1s", do = "hang_disk", node = 1 }]
///     expect = { leader = true }"#;
/// let file = ScenarioFile::parse(text)?;
/// assert!(file.warnings().is_empty());
/// let mut world = file.world();
/// while world.next_time().is_some_and(|next| next <= file.end()) {
///     world.step();
/// }
/// assert!(expectations(&world).iter().all(|it| it.met));
/// # Ok::<(), flotilla_sim::ScenarioError>(())
/// ```
#[derive(Clone, Debug)]
pub struct ScenarioFile {
    pub scenario: Scenario,
    pub exercise: Option<Exercise>,
    pub story: Option<Story>,
    warnings: Vec<Warning>,
    spans: SmallMap<String, Range<usize>>,
    line_ends: Vec<usize>,
    /// The actions in the order of the file.
    rows: Vec<TimedAction>,
}

/// A part of a file that has no effect, or another one than it seems to have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// The part's path, such as `expect.leader`, or `actions.0` for the first action.
    pub path: String,
    /// The line, counted from 1.
    pub line: usize,
    /// The part's place in the text, in bytes.
    pub span: Range<usize>,
    pub message: String,
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl ScenarioFile {
    /// Parses and checks a file.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted. That includes values that do nothing, unless the
    /// file's origin is lenient.
    pub fn parse(text: &str) -> Result<ScenarioFile, ScenarioError> {
        let mut file = ScenarioFile::without_additions(text)?;
        file.read_additions(text)?;
        file.with_warnings(text)
    }

    /// Parses a file that is only to be run. If its origin is lenient, an error in its exercise or
    /// story is only a warning.
    ///
    /// # Errors
    /// As for [`ScenarioFile::parse`].
    pub fn parse_to_run(text: &str) -> Result<ScenarioFile, ScenarioError> {
        let mut file = ScenarioFile::without_additions(text)?;
        match file.read_additions(text) {
            Err(error) if !file.is_strict() => {
                let (span, message) = super::editing::locate(text, &error);
                file.warnings.push(file.warning_at("", span, message));
            }
            read => read?,
        }
        file.with_warnings(text)
    }

    /// Parses the scenario alone, without its story or exercise.
    fn without_additions(text: &str) -> Result<ScenarioFile, ScenarioError> {
        let scenario = Scenario::parse(text)?;
        Ok(ScenarioFile {
            rows: Vec::new(),
            spans: spans(text),
            line_ends: text.match_indices('\n').map(|(at, _)| at).collect(),
            scenario,
            exercise: None,
            story: None,
            warnings: Vec::new(),
        })
    }

    fn read_additions(&mut self, text: &str) -> Result<(), ScenarioError> {
        self.exercise = Exercise::parse(text, &self.scenario)?;
        self.story = Story::parse(text, &self.scenario)?;
        if self.story.is_some() && self.exercise.is_some() {
            let accepted = "left out of an exercise, whose answers it would show";
            let error = ConfigError::new("the story", "in a file with `[exercise]`", accepted);
            return Err(ScenarioError::Impossible(error));
        }
        Ok(())
    }

    fn is_strict(&self) -> bool {
        !self.scenario.origin.is_lenient()
    }

    fn with_warnings(mut self, text: &str) -> Result<ScenarioFile, ScenarioError> {
        let fields = value::parse(text).expect("it was read before");
        let rows = fields
            .get("actions")
            .into_iter()
            .flat_map(|actions| actions.rows());
        self.rows = rows
            .filter_map(|row| self.scenario.read_action(row.clone()).ok())
            .collect();
        for found in lints::find(&self, fields) {
            let warning = self.warning(&found.path, found.message);
            if found.is_mistake && self.is_strict() {
                let error = SyntaxError::at(text, warning.span.start, &warning.message);
                return Err(ScenarioError::Syntax(error));
            }
            self.warnings.push(warning);
        }
        self.warnings.sort_by_key(|warning| warning.span.start);
        Ok(self)
    }

    /// Returns a warning at the place of `path`, or of the nearest part that contains it.
    #[must_use]
    pub fn warning(&self, path: &str, message: String) -> Warning {
        let mut paths = core::iter::successors(Some(path), |path| Some(path.rsplit_once('.')?.0));
        let span = paths.find_map(|path| self.spans.get(path).cloned());
        self.warning_at(path, span.unwrap_or_default(), message)
    }

    fn warning_at(&self, path: &str, span: Range<usize>, message: String) -> Warning {
        let line = 1 + self.line_ends.partition_point(|end| *end < span.start);
        Warning {
            path: path.into(),
            line,
            span,
            message,
        }
    }

    /// Returns the warnings, in the order of the file.
    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    #[must_use]
    pub fn name(&self) -> &str {
        &self.scenario.name
    }

    #[must_use]
    pub fn end(&self) -> Instant {
        self.scenario.end
    }

    /// Returns the run before its first step.
    #[must_use]
    pub fn world(&self) -> World {
        World::new(Arc::new(self.scenario.clone()))
    }

    /// Returns the warning for an action of this file that `world` has just refused in `step`, as a
    /// whole or in part.
    #[must_use]
    pub fn refusal(&self, world: &World, step: &Step) -> Option<Warning> {
        let Cause::Action(action) = &step.cause else {
            return None;
        };
        let refusal = step.refusal().map(|why| format!("is refused: {why}"));
        let what = refusal.or_else(|| {
            let field = world
                .connections
                .get(&action.connected_client()?)?
                .ignored_field(action)?;
            Some(format!(
                "ignores `{field}`, because its client has a server already"
            ))
        })?;
        self.about_action(world, world.actions_done().checked_sub(1)?, &what)
    }

    /// Returns warnings for actions that were due by the run's end, but never happened. That is
    /// possible because each step takes a microsecond.
    #[must_use]
    pub fn unreached(&self, world: &World) -> Vec<Warning> {
        let due = world
            .scenario()
            .actions
            .partition_point(|timed| timed.at <= self.end());
        let about =
            |index| self.about_action(world, index, "never happens, because the run ends first");
        (world.actions_done()..due).filter_map(about).collect()
    }

    /// Returns a warning for the run's action at `index`. The run has its actions sorted by time,
    /// so the file's row is found by content: the nth of equal actions is the nth such row.
    fn about_action(&self, world: &World, index: usize, what: &str) -> Option<Warning> {
        let (timed, before) = world.scenario().actions.get(..=index)?.split_last()?;
        let copies = before.iter().filter(|earlier| *earlier == timed).count();
        let (row, _) = self
            .rows
            .iter()
            .enumerate()
            .filter(|(_, row)| *row == timed)
            .nth(copies)?;
        Some(self.warning(
            &format!("actions.{row}"),
            format!("{} {what}", lints::name(timed)),
        ))
    }
}
