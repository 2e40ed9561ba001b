//! Writes a scenario as text: only what differs from the defaults, one line per action.

use super::action::TimedAction;
use super::aliases::BEYOND_PAPER;
use super::model::Scenario;
use super::schema::table;
use super::value::Value;
use core::fmt::Write;
use core::ops::Range;
use flotilla_types::{Duration, Setting};

/// A scenario as TOML.
#[derive(Debug)]
pub struct WrittenScenario {
    /// Further tables may be appended to it.
    pub text: String,
    /// The span of each action in `text`. A comma follows each one.
    pub(super) rows: Vec<Range<usize>>,
}

impl Scenario {
    /// Writes the scenario as TOML. Reading it back gives the same scenario.
    #[must_use]
    pub fn to_toml(&self) -> String {
        self.write(self.actions.iter().map(TimedAction::to_toml))
            .text
    }

    /// Like [`Scenario::to_toml`], for a caller that already has [`TimedAction::to_toml`] of each
    /// action.
    #[must_use]
    pub fn write(&self, actions: impl Iterator<Item = impl AsRef<str>>) -> WrittenScenario {
        let mut text = String::new();
        self.write_top_level(&mut text);

        let mut rows = Vec::new();
        if !self.actions.is_empty() {
            text.push_str("actions = [\n");
            rows.extend(actions.map(|action| {
                text.push_str("  ");
                let start = text.len();
                text.push_str(action.as_ref());
                let row = start..text.len();
                text.push_str(",\n");
                row
            }));
            text.push_str("]\n");
        }

        self.write_settings(&mut text);
        add_table(&mut text, "sites", self.written_sites());
        add_table(&mut text, "rules", self.written_rules());
        self.write_expect(&mut text);
        WrittenScenario { text, rows }
    }

    /// Writes all that precedes the actions.
    fn write_top_level(&self, text: &mut String) {
        let end = Duration::micros(self.end.0);
        let name = quoted(&self.name);
        let level = self.server.level;
        let _ = writeln!(text, "flotilla = {level}");
        let _ = writeln!(text, "release = \"{}\"", self.origin.name());
        let _ = writeln!(text, "name = {name}");
        if !self.about.is_empty() {
            let _ = writeln!(text, "about = {}", quoted(&self.about));
        }
        let seed = self.seed;
        let nodes = self.nodes;
        let _ = writeln!(text, "seed = {seed}\nend = \"{end}\"\nnodes = {nodes}");
        if let Some(voters) = self.voters {
            let _ = writeln!(text, "voters = {voters}");
        }
        if self.bootstrap {
            text.push_str("bootstrap = true\n");
        }
        if self.is_as_on_real_server {
            let _ = writeln!(text, "{} = true", Scenario::AS_ON_REAL_SERVER);
        }
        if let Some(table) = &self.logs {
            let _ = writeln!(text, "logs = {}", quoted(&table.to_string()));
        }
        let mutants: Vec<String> = self.mutants.bugs().map(|bug| quoted(bug.name())).collect();
        if !mutants.is_empty() {
            let _ = writeln!(text, "mutants = [{}]", mutants.join(", "));
        }
        if let Some(mode) = self.search_mode {
            let _ = writeln!(text, "search_mode = {}", quoted(mode.name()));
        }
        if let Some(name) = &self.slow_check {
            let _ = writeln!(text, "slow_check = {}", quoted(name));
        }
    }

    fn write_settings(&self, text: &mut String) {
        for (name, settings) in self.settings() {
            let written = settings.iter().filter(|setting| self.must_write(setting));
            let lines =
                written.map(|setting| format!("{} = {}", setting.name, toml_value(&setting.given)));
            add_table(text, name, lines);
        }
    }

    fn must_write(&self, setting: &Setting) -> bool {
        // `logs` changes the defaults of these settings, so they are always written then.
        let is_set_by_logs = self.logs.is_some() && BEYOND_PAPER.contains(&setting.name);
        is_set_by_logs || setting.given != setting.default
    }

    fn write_expect(&self, text: &mut String) {
        let mut fields = Vec::new();
        self.expect.write_fields(&mut fields);
        let lines = table(fields)
            .into_iter()
            .map(|(name, value)| format!("{name} = {value}"));
        add_table(text, "expect", lines);
    }
}

/// Appends a table with its header, unless it has no lines.
pub(super) fn add_table(text: &mut String, name: &str, lines: impl Iterator<Item = String>) {
    let mut lines = lines.peekable();
    if lines.peek().is_some() {
        let _ = write!(text, "\n[{name}]\n");
    }
    for line in lines {
        let _ = writeln!(text, "{line}");
    }
}

/// Formats a setting's value as TOML: in quotes, unless it is a number or a Boolean.
pub(super) fn toml_value(given: &str) -> String {
    let is_number = given.bytes().all(|byte| byte.is_ascii_digit());
    if is_number || matches!(given, "true" | "false") {
        return given.into();
    }
    quoted(given)
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

impl TimedAction {
    /// Writes the action as an inline table.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let at = Duration::micros(self.at.0);
        let mut row = format!("{{ at = \"{at}\", do = \"{}\"", self.action.verb());
        for (name, value) in self.action.written() {
            if name != "do" {
                let _ = write!(row, ", {name} = {value}");
            }
        }
        row.push_str(" }");
        row
    }
}
