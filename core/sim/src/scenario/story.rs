//! A story: the steps in which the playground tells a run, in the same file as its scenario.
//!
//! Nothing here changes that run, so [`Scenario`] skips these tables.

use super::TimeSpan;
use super::action::TimedAction;
use super::model::{Scenario, bounds};
use super::parse::ScenarioError;
use super::schema::{FieldError, Row, Written, described, shorten};
use super::syntax::SyntaxError;
use super::validate::{check_text, check_totals};
use super::value::{self, Table, Value};
use super::write::add_table;
use flotilla_types::{ConfigError, Duration, Mutants, SmallMap, check_range};

/// The tables of a file that belong to its story.
pub(super) const TABLES: [&str; 3] = ["story", "steps", "what_if"];
const MAX_STEPS: usize = 20;
const MAX_KEYS: usize = 3;
const MAX_CHOICES: usize = 6;
const MAX_MARKS: usize = 9;

/// The kinds of events that a step can wait for, as the event log names them.
pub(super) const EVENTS: [&str; 41] = [
    "asks",
    "answered",
    "retries",
    "appended",
    "append-rejected",
    "probe",
    "truncated",
    "write",
    "durable",
    "committed",
    "applied",
    "removed",
    "candidate",
    "leader",
    "follower",
    "new-term",
    "quorum-lost",
    "crashed",
    "restarted",
    "cut",
    "healed",
    "compacted",
    "snapshot-sent",
    "snapshot-installed",
    "vote-restored",
    "makes-way",
    "transfer",
    "vote-granted",
    "vote-refused",
    "pre-vote-granted",
    "pre-vote-refused",
    "stale-term",
    "commit-withheld",
    "read-confirmed",
    "delivered",
    "known-bug",
    "acknowledged-beyond-log",
    "committed-conflict",
    "log-reported",
    "reports-collected",
    "election-withheld",
];

described! {
    /// What the stage shows during the whole story.
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    pub struct StoryStage {
        /// The keys that the caches show, the most important first.
        pub keys: Vec<String> = Vec::new(),
        /// A client that has created this key is drawn as the holder of a lock.
        pub lock: Option<String> = None,
        /// The text of the story's original scenario, if the file contains a modified run.
        pub original: Option<String> = None,
        /// A server such as `n3`. A chart shows its replication lag over time.
        pub lag: Option<String> = None,
    }
}

described! {
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    pub struct StoryStep {
        /// The heading of the step.
        pub title: String,
        /// The time of the step, or the earliest time at which its event can match. A step never
        /// precedes the previous one.
        pub at: Option<TimeSpan> = None,
        /// The kind of event at which it pauses.
        pub event: Option<String> = None,
        /// The server or client of the event.
        pub on: Option<String> = None,
        /// The delay between the event and the moment shown.
        pub wait: TimeSpan = Duration::ZERO,
        /// The explanation to display.
        pub text: String,
        /// The servers, clients and entries to highlight: `n1`, `c1`, `entry 4`.
        pub mark: Vec<String> = Vec::new(),
        /// A question to ask before the step is shown.
        pub ask: Option<String> = None,
        /// The possible answers to `ask`.
        pub choices: Vec<String> = Vec::new(),
        /// The correct choice.
        pub right: Option<String> = None,
    }
}

/// A last step, in a run that differs from the story's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WhatIf {
    pub step: StoryStep,
    /// The story's scenario with the changes.
    pub scenario: Scenario,
    /// The lines of the file that make the changes.
    pub changes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    /// The run that the story tells.
    pub told: Scenario,
    pub stage: StoryStage,
    pub steps: Vec<StoryStep>,
    pub what_if: Option<WhatIf>,
}

impl Story {
    /// Reads the story from the text that `scenario` was read from. `None` if it has none.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted.
    pub fn parse(text: &str, scenario: &Scenario) -> Result<Option<Story>, ScenarioError> {
        let file = value::parse(text).map_err(|error| SyntaxError::new(text, &error));
        let file = file.map_err(ScenarioError::Syntax)?;
        if !TABLES.iter().any(|name| file.get(*name).is_some()) {
            return Ok(None);
        }

        let story = Story::read(text, &file, scenario).map(Some);
        story.map_err(ScenarioError::Syntax)
    }

    fn read(text: &str, file: &Table, scenario: &Scenario) -> Result<Story, SyntaxError> {
        let error_in = |name| move |error| SyntaxError::in_table(text, name, &error);
        let stage = file.get("story").map(StoryStage::read).transpose();
        let stage = stage.map_err(error_in("story"))?.unwrap_or_default();
        let told = stage.told(scenario).map_err(error_in("story"))?;
        let scenario = &told;
        stage.check_lag(scenario).map_err(error_in("story"))?;

        let rows = file.get("steps").and_then(Value::as_array);
        let Some(rows) = rows.filter(|rows| (1..=MAX_STEPS).contains(&rows.len())) else {
            let message =
                format!("a story needs 1 to {MAX_STEPS} tables that begin with `[[steps]]`");
            return Err(error_in("")(FieldError::new("steps", message)));
        };

        let mut steps = Vec::new();
        for (index, row) in rows.iter().enumerate() {
            let step = fields(row, "[steps]").and_then(|row| StoryStep::read(row, scenario));
            steps.push(step.map_err(|mut error| {
                error.message = format!("step {}: {}", index + 1, error.message);
                SyntaxError::in_list(text, "steps", index, &error)
            })?);
        }

        let what_if = file
            .get("what_if")
            .map(|table| WhatIf::read(table, scenario));
        let what_if = what_if.transpose().map_err(error_in("what_if"))?;
        Ok(Story {
            told,
            stage,
            steps,
            what_if,
        })
    }

    /// Writes the story as the text that follows [`Scenario::to_toml`] of `run`.
    #[must_use]
    pub fn to_toml(&self, run: &Scenario) -> String {
        let stage = StoryStage {
            original: (*run != self.told).then(|| self.told.to_toml()),
            ..self.stage.clone()
        };
        let mut text = String::new();
        add_table(&mut text, "story", lines(|to| stage.write_fields(to)));
        for step in &self.steps {
            add_table(&mut text, "[steps]", lines(|to| step.write_fields(to)));
        }
        if let Some(WhatIf { step, changes, .. }) = &self.what_if {
            let all = lines(|to| step.write_fields(to)).chain(changes.iter().cloned());
            add_table(&mut text, "what_if", all);
        }
        text
    }
}

impl StoryStage {
    /// Returns the scenario that the story tells: `original` if given, or else the file's own.
    fn told(&self, of_file: &Scenario) -> Result<Scenario, FieldError> {
        let told = self
            .original
            .as_deref()
            .map_or_else(|| Ok(of_file.clone()), Scenario::parse);
        told.map_err(|error| {
            FieldError::new(
                "original",
                format!("`original` must be the text of a scenario: {error}"),
            )
        })
    }

    fn check_lag(&self, scenario: &Scenario) -> Result<(), FieldError> {
        match &self.lag {
            Some(name) if !is_numbered(name, "n", scenario.servers()) => {
                let accepted = format!("a server up to \"n{}\"", scenario.servers());
                Err(at_field(ConfigError::new("lag", shorten(name), accepted)))
            }
            _ => Ok(()),
        }
    }

    fn read(table: &Value) -> Result<StoryStage, FieldError> {
        let stage = StoryStage::read_fields(Row::table(fields(table, "story")?))?;
        check_texts("keys", &stage.keys, 0, MAX_KEYS).map_err(at_field)?;
        check_texts("lock", stage.lock.as_slice(), 0, 1).map_err(at_field)?;
        Ok(stage)
    }
}

impl StoryStep {
    /// Creates a step that waits for no event.
    #[must_use]
    pub fn at_moment(at: Duration, title: &str, text: &str) -> StoryStep {
        StoryStep {
            title: title.into(),
            at: Some(at),
            event: None,
            on: None,
            wait: Duration::ZERO,
            text: text.into(),
            mark: Vec::new(),
            ask: None,
            choices: Vec::new(),
            right: None,
        }
    }

    fn read(fields: &Table, scenario: &Scenario) -> Result<StoryStep, FieldError> {
        let mut fields = fields.clone();
        if let Some(on) = fields.get_mut("on")
            && let Some(server) = on.as_integer()
        {
            *on = Value::String(format!("n{server}"));
        }
        let step = StoryStep::read_fields(Row::table(&fields))?;
        step.check_moment(scenario).map_err(at_field)?;
        step.check_contents(scenario).map_err(at_field)?;
        Ok(step)
    }

    fn check_moment(&self, scenario: &Scenario) -> Result<(), ConfigError> {
        let end = Duration::micros(scenario.end.0);
        check_range("at", self.at.unwrap_or(end), Duration::ZERO, end)?;
        check_range("wait", self.wait, Duration::ZERO, end)?;

        let is_known = match &self.event {
            Some(event) => EVENTS.contains(&event.as_str()),
            None => self.at.is_some() && self.on.is_none(),
        };
        if !is_known {
            let accepted = format!(
                "one of {}; a step with `at` and without `on` needs none",
                EVENTS.join(", ")
            );
            return Err(ConfigError::new(
                "event",
                given(self.event.as_ref()),
                accepted,
            ));
        }

        match &self.on {
            Some(on) if !is_actor(on, scenario) => {
                Err(ConfigError::new("on", shorten(on), actors(scenario)))
            }
            _ => Ok(()),
        }
    }

    fn check_contents(&self, scenario: &Scenario) -> Result<(), ConfigError> {
        check_text("title", self.title.trim(), 1, bounds::NAME)?;
        check_text("text", self.text.trim(), 1, bounds::ABOUT)?;

        check_texts("mark", &self.mark, 0, MAX_MARKS)?;
        let is_drawn =
            |mark: &str| is_actor(mark, scenario) || is_numbered(mark, "entry ", u32::MAX);
        if let Some(mark) = self.mark.iter().find(|mark| !is_drawn(mark)) {
            let accepted = format!("{}, or an entry, such as \"entry 4\"", actors(scenario));
            return Err(ConfigError::new("mark", shorten(mark), accepted));
        }

        if self.ask.is_none() && self.choices.is_empty() && self.right.is_none() {
            return Ok(());
        }
        check_text("ask", self.ask.as_deref().unwrap_or(""), 1, bounds::NAME)?;
        check_texts("choices", &self.choices, 2, MAX_CHOICES)?;
        match self.right.as_ref() {
            Some(right) if self.choices.contains(right) => Ok(()),
            other => Err(ConfigError::new(
                "right",
                given(other),
                "one of its `choices`",
            )),
        }
    }
}

impl WhatIf {
    const CHANGES: [&str; 3] = ["mutants", "settings", "actions"];

    fn read(table: &Value, told: &Scenario) -> Result<WhatIf, FieldError> {
        let row = Row::table(fields(table, "what_if")?);
        row.check_names(
            StoryStep::FIELDS
                .iter()
                .map(|(name, ..)| *name)
                .chain(Self::CHANGES),
        )?;

        let mut scenario = with_settings(told, &row.field("settings", Some(SmallMap::new()))?)?;
        if let Some(names) = row.field::<Option<Vec<String>>>("mutants", Some(None))? {
            let bugs =
                Mutants::named(&names).and_then(|bugs| bugs.with_rules(*told.mutants.rules()));
            scenario.mutants =
                bugs.map_err(|error| FieldError::new("mutants", error.to_string()))?;
        }

        let mut rest = row.fields.clone();
        let mut changes = Vec::new();
        for name in ["mutants", "settings"] {
            changes.extend(rest.remove(name).map(|value| format!("{name} = {value}")));
        }
        if let Some(rows) = rest.remove("actions") {
            let added = read_actions(&rows, told)?;
            let written = Vec::from_iter(added.iter().map(crate::TimedAction::to_toml));
            changes.push(format!("actions = [{}]", written.join(", ")));
            scenario.actions.extend(added);
            check_totals(&scenario.actions).map_err(at_field)?;
            scenario.actions.sort_by_key(|timed| timed.at);
        }

        if scenario == *told {
            let message = "`[what_if]` changes nothing, so add `actions`, `mutants` or `settings`";
            return Err(FieldError::new("title", message.into()));
        }
        let step = StoryStep::read(&rest, told)?;
        Ok(WhatIf {
            step,
            scenario,
            changes,
        })
    }
}

/// Applies changed settings. Only those of Raft may change, because all branches of a run share its
/// network, disks and clients.
fn with_settings(
    told: &Scenario,
    settings: &SmallMap<String, String>,
) -> Result<Scenario, FieldError> {
    let changed = match settings.keys().find(|path| !path.starts_with("raft.")) {
        Some(path) => Err(ConfigError::new(
            "the setting",
            shorten(path),
            "one of `[raft]`, such as \"raft.pre_vote\"",
        )),
        None => told.with_settings(settings.iter().map(|(path, value)| (&path[..], &value[..]))),
    };
    changed.map_err(|error| FieldError::new("settings", error.to_string()))
}

fn read_actions(rows: &Value, told: &Scenario) -> Result<Vec<TimedAction>, FieldError> {
    let rows = rows.as_array().unwrap_or(std::slice::from_ref(rows));
    let read = |(row, number): (&Value, usize)| {
        let action = told.read_action(row.clone());
        action.map_err(|error| {
            FieldError::new("actions", format!("action {number}: {}", error.message))
        })
    };
    rows.iter().zip(1..).map(read).collect()
}

fn fields<'a>(table: &'a Value, name: &str) -> Result<&'a Table, FieldError> {
    let wrong = || {
        FieldError::new(
            name,
            format!("this must be a table that begins with `[{name}]`"),
        )
    };
    table.as_table().ok_or_else(wrong)
}

pub(super) fn lines(write: impl FnOnce(&mut Written)) -> impl Iterator<Item = String> {
    let mut fields = Vec::new();
    write(&mut fields);
    fields
        .into_iter()
        .map(|(name, value)| format!("{name} = {value}"))
}

fn at_field(error: ConfigError) -> FieldError {
    let name = error.field.clone();
    let field = format!("`{name}`");
    FieldError::new(&name, ConfigError { field, ..error }.to_string())
}

fn given(text: Option<&String>) -> String {
    text.map_or("missing".into(), |text| shorten(text))
}

fn check_texts(field: &str, texts: &[String], min: usize, max: usize) -> Result<(), ConfigError> {
    if !(min..=max).contains(&texts.len()) {
        let given = format!("a list of {}", texts.len());
        return Err(ConfigError::new(
            field,
            given,
            format!("a list of {min} to {max}"),
        ));
    }
    texts
        .iter()
        .try_for_each(|text| check_text(field, text, 1, bounds::NAME))
}

fn is_numbered(name: &str, prefix: &str, max: u32) -> bool {
    let digits = name
        .strip_prefix(prefix)
        .filter(|digits| !digits.starts_with(['0', '+']));
    digits.is_some_and(|digits| digits.parse().is_ok_and(|number: u32| number <= max))
}

fn is_actor(name: &str, scenario: &Scenario) -> bool {
    is_numbered(name, "n", scenario.servers()) || is_numbered(name, "c", scenario.clients.count)
}

fn actors(scenario: &Scenario) -> String {
    let servers = scenario.servers();
    let clients = scenario.clients.count;
    format!(
        "a server up to \"n{servers}\" or a client up to \"c{clients}\" (set by `[clients] count`)"
    )
}
