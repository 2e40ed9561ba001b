//! Reads settings as texts from a file, from the environment and from flags.

use super::{OWN, SettingsError, described_tables, from_redis, redis_file};
use crate::cli::files;
use flotilla_types::ConfigError;
use flotilla_types::internal::cause_of_syntax_error;
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

/// Settings as texts, each with the place that it comes from.
#[derive(Clone, Default)]
pub struct Given {
    pub(super) texts: BTreeMap<String, (String, String)>,
    /// The folder of the file that was read.
    pub(super) file_folder: Option<(String, PathBuf)>,
}

/// Without the texts, which may be passwords.
impl fmt::Debug for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.texts.keys()).finish()
    }
}

/// The environment variable of a setting.
pub(crate) fn variable(name: &str) -> String {
    format!(
        "FLOTILLA_{}",
        name.replace(['.', '-'], "_").to_ascii_uppercase()
    )
}

/// All settings, as files and flags name them.
pub(crate) fn names() -> Vec<String> {
    let core = described_tables().map(|(table, _, all)| {
        all.into_iter()
            .map(move |one| format!("{table}.{}", one.name))
    });
    OWN.iter()
        .map(|(name, _)| name.to_string())
        .chain(core.into_iter().flatten())
        .collect()
}

const COMMAND_LINE: &str = "the command line";

impl Given {
    /// Adds the settings of a file.
    pub fn read(&mut self, path: &Path) -> Result<(), SettingsError> {
        let name = path.display().to_string();
        let text = files::read_text(path).map_err(|error| SettingsError::new(&name, error))?;
        self.file_folder = path.parent().map(|folder| (name.clone(), folder.into()));
        self.parse(&name, &text)
    }

    /// Adds the environment's variables, which replace the same settings of a file. An empty one counts as absent.
    pub fn read_environment(&mut self) {
        for name in names() {
            let variable = variable(&name);
            if let Some(text) = std::env::var_os(&variable).filter(|text| !text.is_empty()) {
                self.insert(&name, text.to_string_lossy().into(), &variable);
            }
        }
    }

    pub fn parse(&mut self, name: &str, text: &str) -> Result<(), SettingsError> {
        // The parser would quote the line, which may have a password.
        let table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
            if let Some(explanation) = redis_file::explain(text) {
                return SettingsError::new(name, explanation);
            }
            let start = error.span().map_or(0, |span| span.start);
            let line = 1 + text.bytes().take(start).filter(|it| *it == b'\n').count();
            let cause = cause_of_syntax_error(text, start);
            let cause = cause.as_deref().unwrap_or(error.message().trim_end());
            SettingsError::new(name, format_args!("line {line}: {cause}"))
        })?;
        self.add_table(name, "", table)
    }

    fn add_table(
        &mut self,
        source: &str,
        prefix: &str,
        table: toml::Table,
    ) -> Result<(), SettingsError> {
        for (key, value) in table {
            let name = format!("{prefix}{key}");
            if let toml::Value::Table(table) = value {
                self.add_table(source, &format!("{name}."), table)?;
                continue;
            }
            let Some(text) = text_of(&value) else {
                let shown = if name.contains("pass") {
                    "no text".into()
                } else {
                    value.to_string()
                };
                let error = ConfigError::new(&name, shown, "a text, a number, true or false");
                return Err(SettingsError::new(source, error));
            };
            self.insert(&name, text, source);
        }
        Ok(())
    }

    /// Adds a flag, which replaces the same setting of a file.
    pub fn set(&mut self, name: &str, text: impl Into<String>) {
        self.insert(name, text.into(), COMMAND_LINE);
    }

    fn insert(&mut self, name: &str, text: String, source: &str) {
        let (name, text) = from_redis(name, text);
        // A password replaces its file from an earlier source, and the other way round.
        let other = name
            .strip_suffix("_file")
            .map_or(format!("{name}_file"), String::from);
        self.texts.remove(&other);
        self.texts.insert(name.into(), (text, source.into()));
    }
}

/// `None` for dates, which no setting has.
fn text_of(value: &toml::Value) -> Option<String> {
    match value {
        toml::Value::String(text) => Some(text.clone()),
        toml::Value::Integer(number) => Some(number.to_string()),
        toml::Value::Float(number) => Some(number.to_string()),
        toml::Value::Boolean(switch) => Some(switch.to_string()),
        toml::Value::Array(items) => {
            let items: Option<Vec<String>> = items.iter().map(text_of).collect();
            Some(items?.join(","))
        }
        toml::Value::Datetime(_) | toml::Value::Table(_) => None,
    }
}
