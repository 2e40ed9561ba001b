//! Reads a scenario from text. Sizes are bounded before anything is built from them.

use super::action::{Action, TimedAction};
use super::aliases::{BEYOND_PAPER, given_twice, known_settings, misplaced_field, plain_settings};
use super::legacy::{self, Origin};
use super::model::{Expect, Scenario, bounds};
use super::schema::{FieldError, FieldKind, Row, shorten};
use super::syntax::SyntaxError;
use super::validate::check_totals;
use super::value::{self, Table, Value};
use super::{exercise, story};
use crate::log_table::LogTable;
use crate::nemesis::RunMode;
use flotilla_cache::EvictionPolicy;
use flotilla_types::{ConfigError, Duration, Instant, Level, Mutants, units};
use std::fmt::Display;
use std::sync::Arc;

/// The newest version of the format. The version of a file is the level at which its cluster
/// starts, unless that is below [`Level::OLDEST`].
pub const VERSION: i64 = Level::NEWEST.number() as i64;

/// Why a scenario can't be read. Each error says what is wrong, where, and what is accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScenarioError {
    #[error("the scenario has {given} bytes, but at most {max} are accepted", max = bounds::TEXT)]
    TooLarge { given: usize },
    /// The text is not TOML, or a field has an unknown name or a wrong type.
    #[error("can't read the scenario: {0}")]
    Syntax(SyntaxError),
    #[error("the scenario has no version, so add the line `flotilla = {VERSION}`")]
    NoVersion,
    #[error(
        "the scenario has version {given}, but this build reads versions 1 to {VERSION}: use a newer Flotilla"
    )]
    Version { given: i64 },
    #[error("{0}")]
    Impossible(ConfigError),
    /// An action is wrong. Actions are numbered from 1.
    #[error("action {number}: {error}")]
    Action { number: usize, error: SyntaxError },
}

/// The top-level fields of a file: name, description and kind.
#[rustfmt::skip]
pub(super) const TOP_LEVEL: [(&str, &str, FieldKind); 15] = [
    ("flotilla", "The file format version, and the feature level at which its cluster starts. A level that is too old is taken as the oldest supported one.", FieldKind::Count),
    ("release", "The release that made the file. Every file runs with today's behavior.", FieldKind::Text),
    ("name", "The title of the run.", FieldKind::Text),
    ("about", "What the run shows.", FieldKind::Text),
    ("seed", "The seed for all random choices.", FieldKind::Count),
    ("end", "How long the run lasts.", FieldKind::Duration),
    ("nodes", "The number of servers.", FieldKind::Count),
    ("voters", "The number of initial voters, starting with n1.", FieldKind::Count),
    ("bootstrap", "Whether the first voters still have `--bootstrap`.", FieldKind::Switch),
    (Scenario::AS_ON_REAL_SERVER, "Whether the settings have the defaults of a real server instead of the simulator's. Tables still override them.", FieldKind::Switch),
    ("logs", "The logs at the start: a line for each server, and a term for each entry. Elections are then as in the paper, with timers held.", FieldKind::Text),
    ("mutants", "The injected bugs to enable.", FieldKind::Texts),
    ("search_mode", "The mode of the failure search that found the run. The invariants make that mode's exceptions.", FieldKind::Text),
    ("slow_check", "One of the failure search's slow invariants, to check in this run too.", FieldKind::Text),
    ("actions", "What happens, and when.", FieldKind::Operations),
];

/// The tables of a scenario that hold no settings.
pub(super) const TABLES: [&str; 3] = ["expect", "rules", "sites"];

impl Scenario {
    /// Parses and checks a scenario.
    ///
    /// # Errors
    /// What is wrong, where, and what is accepted.
    pub fn parse(text: &str) -> Result<Scenario, ScenarioError> {
        if text.len() > bounds::TEXT {
            return Err(ScenarioError::TooLarge { given: text.len() });
        }

        let error_in =
            |table| move |error| ScenarioError::Syntax(SyntaxError::in_table(text, table, &error));
        let file = value::parse(text);
        let mut file = file.map_err(|e| ScenarioError::Syntax(SyntaxError::new(text, &e)))?;

        // Read the version first, because a later one may have other fields. The second argument of
        // `field` is the default, so `Some(None)` makes a field optional.
        let version = Row::table(&file).field("flotilla", Some(None));
        let given: i64 = version
            .map_err(error_in(""))?
            .ok_or(ScenarioError::NoVersion)?;
        let level = u8::try_from(given).ok().and_then(Level::new);
        let level = level.ok_or(ScenarioError::Version { given })?;
        let origin = Origin::read(Row::table(&file), level).map_err(error_in(""))?;

        let replaced = legacy::replace_removed_policies(&mut file);
        // A field in the wrong table causes an error about a missing or unknown field. Replace that
        // error with one that says where the field belongs.
        let cause = |error| misplaced_field(text, &file).map_or(error, ScenarioError::Syntax);
        let scenario = Scenario::read_top_level(Row::table(&file));
        let mut scenario = scenario.map_err(error_in("")).map_err(cause)?;
        scenario.server.level = level.max(Level::OLDEST);
        scenario.origin = origin;
        let is_real = Row::table(&file).field(Scenario::AS_ON_REAL_SERVER, Some(false));
        if is_real.map_err(error_in(""))? {
            scenario.set_as_on_real_server(true);
        }
        for (name, value) in &file {
            let Value::Table(table) = value else {
                continue;
            };
            let read = if name == "expect" {
                Expect::read_fields(Row::table(table)).map(|expect| scenario.expect = expect)
            } else if name == "rules" {
                scenario.read_rules(Row::table(table))
            } else if name == "sites" {
                scenario.read_sites(Row::table(table))
            } else {
                scenario.read_table(name, table)
            };
            read.map_err(error_in(name)).map_err(cause)?;
        }

        scenario
            .check_settings()
            .map_err(ScenarioError::Impossible)?;
        scenario.read_actions(text, file.remove("actions"))?;
        scenario.check_expect().map_err(ScenarioError::Impossible)?;
        scenario.notice = legacy::notice(&scenario, level, replaced);
        Ok(scenario)
    }

    /// Reads the top-level fields.
    fn read_top_level(file: Row<'_>) -> Result<Scenario, FieldError> {
        let tables = Scenario::new("", 0, 1).tables().map(|(name, _)| name);
        let known = TOP_LEVEL
            .iter()
            .map(|(name, ..)| *name)
            .chain(TABLES)
            .chain(tables);
        file.check_names(known.chain(exercise::TABLES).chain(story::TABLES))?;
        let is_table = |name: &&str| {
            file.fields
                .get(*name)
                .is_none_or(|value| value.as_table().is_some())
        };
        if let Some(name) = tables.iter().chain(&TABLES).find(|name| !is_table(name)) {
            return Err(FieldError::new(
                name,
                format!("`{name}` must be a table, `[{name}]`"),
            ));
        }

        let name: String = file.field("name", None)?;
        let about: String = file.field("about", Some(String::new()))?;
        let end: Duration = file.field("end", None)?;
        let mutants: Vec<String> = file.field("mutants", Some(Vec::new()))?;
        let mutants = Mutants::named(&mutants);
        let logs: Option<String> = file.field("logs", Some(None))?;
        let logs = logs.as_deref().map(read_logs).transpose()?;
        let rows = logs.as_ref().map(|table| table.rows.len() as u32);
        let mode: Option<String> = file.field("search_mode", Some(None))?;
        let mode = mode.map(|name| RunMode::named(&shorten(&name))).transpose();

        let mut scenario = Scenario {
            logs: logs.map(Arc::new),
            about: about.trim().into(),
            end: Instant::ZERO + end,
            voters: file.field("voters", Some(None))?,
            bootstrap: file.field("bootstrap", Some(false))?,
            mutants: mutants.map_err(|error| FieldError::new("mutants", error.to_string()))?,
            search_mode: mode.map_err(|error| FieldError::new("search_mode", error))?,
            slow_check: file.field("slow_check", Some(None))?,
            ..Scenario::new(
                name,
                file.field("seed", Some(0))?,
                file.field("nodes", rows)?,
            )
        };
        if scenario.logs.is_some() {
            for name in BEYOND_PAPER {
                scenario
                    .set_plain("raft", name, "false")
                    .expect("it is a switch");
            }
        }
        Ok(scenario)
    }

    fn read_table(&mut self, name: &str, table: &Table) -> Result<(), FieldError> {
        let Some(settings) = self.table_mut(name) else {
            return Ok(());
        };
        let known = known_settings(name, settings);
        for (given, value) in table {
            let field_error = |error: ConfigError| FieldError::new(given, error.to_string());
            // `1.0` may be meant as 100%, but would be a millionth.
            if matches!(value, Value::Other(_)) && given.ends_with("_ppm") {
                let error = ConfigError::unread(given, &value.text(), units::SHARE);
                return Err(field_error(error));
            }
            for (field, text) in
                plain_settings(&known, given, &legacy::setting_text(value)).map_err(field_error)?
            {
                if field != given && table.get(field).is_some() {
                    return Err(given_twice(given, field));
                }
                self.set_plain(name, field, &text).map_err(field_error)?;
            }
        }
        Ok(())
    }

    /// Sets an eviction policy that is stored among the overrides, beside its nearest policy.
    pub(crate) fn set_later_policy(&mut self, policy: EvictionPolicy) {
        self.server.cache.policy = policy.nearest();
        let setting = ("policy".into(), policy.name().into());
        self.overrides.in_every_cluster.push(setting);
    }

    fn read_actions(&mut self, text: &str, rows: Option<Value>) -> Result<(), ScenarioError> {
        let rows = match rows {
            Some(Value::Array(rows)) => rows,
            Some(row) => vec![row],
            None => Vec::new(),
        };
        if rows.len() > bounds::ACTIONS {
            let accepted = format!("at most {}", bounds::ACTIONS);
            let error = ConfigError::new("the number of actions", rows.len(), accepted);
            return Err(ScenarioError::Impossible(error));
        }

        for (row, number) in rows.into_iter().zip(1..) {
            let action = self.read_action(row).map_err(|error| {
                let error = SyntaxError::in_action(text, number, &error);
                ScenarioError::Action { number, error }
            })?;
            self.actions.push(action);
        }

        check_totals(&self.actions).map_err(ScenarioError::Impossible)?;
        // The sort is stable, so actions of the same time keep the order of the file.
        self.actions.sort_by_key(|timed| timed.at);
        Ok(())
    }

    pub(super) fn read_action(&self, row: Value) -> Result<TimedAction, FieldError> {
        let Value::Table(mut fields) = row else {
            let message = "an action must be a table, such as { at = \"2s\", do = \"heal\" }";
            return Err(FieldError {
                word: None,
                message: message.into(),
            });
        };

        let at: Duration = Row::table(&fields).field("at", None)?;
        fields.remove("at");
        let timed = TimedAction {
            at: Instant::ZERO + at,
            action: Action::read(&fields)?,
        };

        let valid = self.check_action(&timed);
        valid.map_err(|error| {
            let name = error.field.clone();
            let field = format!("`{name}` of `{}`", timed.action.verb());
            FieldError::new(&name, ConfigError { field, ..error }.to_string())
        })?;
        Ok(timed)
    }
}

/// Reads a table of logs, and refuses one that Raft can't produce.
fn read_logs(text: &str) -> Result<LogTable, FieldError> {
    let field_error = |why: &dyn Display| FieldError::new("logs", format!("in `logs`: {why}"));
    let table: LogTable = text.parse().map_err(|error| field_error(&error))?;
    table
        .check_playable()
        .map_err(|error| field_error(&error))?;
    Ok(table)
}
