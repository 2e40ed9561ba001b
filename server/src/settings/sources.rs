//! Reads settings as texts from a file, from the environment and from flags.

use super::{OWN, SettingsError, described_tables, from_redis, redis_file, redis_names, values};
use crate::system::files;
use flotilla_types::file_kinds::FileKind;
use flotilla_types::units::rounded_to_zero;
use flotilla_types::{ConfigError, cause_of_syntax_error};
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

/// Settings as texts, each with the place that it comes from.
#[derive(Clone, Default)]
#[doc(alias = "raw settings")]
pub struct Given {
    pub(super) texts: BTreeMap<String, (String, String)>,
    /// The name of the file that was read, and its directory.
    pub(super) file_directory: Option<(String, PathBuf)>,
    /// The name under which each of `texts` was given.
    written: BTreeMap<String, String>,
    pub(super) warnings: Vec<String>,
}

/// Shows only the names, because the values may be passwords.
impl fmt::Debug for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.texts.keys()).finish()
    }
}

const PREFIX: &str = "FLOTILLA_";

/// Lists the environment variables that look like settings.
pub(crate) fn variables() -> Vec<String> {
    let all = std::env::vars_os().map(|(name, _)| {
        if cfg!(windows) {
            name.to_string_lossy().to_ascii_uppercase()
        } else {
            name.to_string_lossy().into_owned()
        }
    });
    Vec::from_iter(all.filter(|name| {
        name.to_ascii_uppercase().starts_with(PREFIX) && *name != variable("address")
    }))
}

/// Returns the environment variable of a setting.
fn variable(name: &str) -> String {
    format!(
        "{PREFIX}{}",
        name.replace(['.', '-'], "_").to_ascii_uppercase()
    )
}

/// Lists all settings, as files and flags name them.
pub(crate) fn names() -> Vec<String> {
    let core = described_tables().map(|(table, _, all)| {
        all.into_iter()
            .map(move |setting| format!("{table}.{}", setting.name))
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
        let text = files::check_input(path, &[FileKind::Settings])
            .and_then(|()| files::read_text(path))
            .map_err(|error| SettingsError::new(&name, error))?;
        self.file_directory = path.parent().map(|folder| (name.clone(), folder.into()));
        self.parse(&name, &text)
    }

    /// Adds the environment's variables, which replace the same settings of a file. An empty one
    /// counts as absent.
    pub(crate) fn read_environment(&mut self) {
        let mut unknown = variables();
        unknown.retain(|name| *name != variable("config"));
        for name in names() {
            let variable = variable(&name);
            unknown.retain(|other| *other != variable);
            match std::env::var_os(&variable) {
                Some(text) if text.is_empty() => self.warnings.push(format!(
                    "the environment variable {variable} is empty, and is ignored"
                )),
                Some(text) => self.insert(&name, text.to_string_lossy().into(), &variable),
                None => {}
            }
        }
        for name in unknown {
            let advice = redis_names::advice(&name[PREFIX.len()..]);
            let advice = advice.map_or(String::new(), |advice| format!(". {advice}"));
            self.warnings.push(format!(
                "the environment variable {name} is not a setting, and is ignored{advice}"
            ));
        }
    }

    pub fn parse(&mut self, name: &str, text: &str) -> Result<(), SettingsError> {
        // Build our own message, because the parser's quotes the line, which may have a password.
        let table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
            if let Some(explanation) = redis_file::explain(text) {
                return SettingsError::new(name, explanation);
            }
            let start = error.span().map_or(0, |span| span.start);
            let line = 1 + text
                .bytes()
                .take(start)
                .filter(|byte| *byte == b'\n')
                .count();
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
            if let Some(doubt) = doubt(&name, &value) {
                self.warnings.push(format!("{source}: `{name}` {doubt}"));
            }
            if let toml::Value::Table(table) = value {
                self.add_table(source, &format!("{name}."), table)?;
                continue;
            }
            let Some(text) = text_of(&value) else {
                let shown = if name.contains("pass") {
                    "not a string".into()
                } else {
                    value.to_string()
                };
                let error = ConfigError::new(&name, shown, "a string, a number, true or false");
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
        let is_variable = |source: &str| source.starts_with(PREFIX) && !source.contains('.');
        let (written, place) = if is_variable(source) {
            (source, "the environment")
        } else {
            (name, source)
        };
        if let Some(doubt) = other_meaning(name, &text) {
            self.warnings.push(format!("{place}: `{written}` {doubt}"));
        }
        let (name, text) = from_redis(name, text);

        // A password replaces its file from an earlier source, and the other way round.
        let other = name
            .strip_suffix("_file")
            .map_or(format!("{name}_file"), String::from);
        for replaced in [name, &other] {
            let (Some((_, from)), Some(former)) =
                (self.texts.remove(replaced), self.written.remove(replaced))
            else {
                continue;
            };
            let is_same_source = from == source || (is_variable(&from) && is_variable(source));
            if replaced != name && !name.starts_with("password") {
                self.warnings.push(format!(
                    "{from}: `{former}` is not a setting, and is ignored"
                ));
            } else if is_same_source {
                self.warnings.push(if former == written {
                    format!("{place}: `{written}` is given twice, and only the last counts")
                } else {
                    format!("{place}: `{former}` is overridden by `{written}`. Remove one of them")
                });
            }
        }

        self.written.insert(name.into(), written.into());
        self.texts.insert(name.into(), (text, source.into()));
    }
}

fn is_password(name: &str) -> bool {
    name.starts_with("password") && !name.ends_with("_file")
}

/// Returns a warning if a string from any source has another meaning than it seems to have.
fn other_meaning(name: &str, text: &str) -> Option<String> {
    if !is_password(name) {
        return rounded_to_zero(text).map(String::from);
    }

    let is_name = |name: &str| {
        name.chars()
            .all(|character| matches!(character, 'A'..='Z' | '0'..='9' | '_'))
    };
    let is_variable = text
        .strip_prefix('$')
        .is_some_and(|rest| rest.starts_with(['{', '(']) || is_name(rest));
    // A password in Base64 may have slashes too, so a part of the path must exist.
    let is_path = values::path(text).is_ok_and(|path| {
        path.is_file()
            || path
                .ancestors()
                .skip(1)
                .any(|ancestor| ancestor.parent().is_some() && ancestor.is_dir())
    });
    let (looks_like, instead) = match (is_variable, is_path) {
        (true, _) => (
            "a variable",
            format!("Put the password into {}", variable(name)),
        ),
        (_, true) => ("a path", format!("Use `{name}_file`")),
        _ => return None,
    };
    Some(format!(
        "looks like {looks_like}, but is used literally as the password. {instead}"
    ))
}

/// Returns a warning if a value is valid TOML, but probably not what was meant. It quotes no value,
/// which may be a password.
fn doubt(name: &str, value: &toml::Value) -> Option<&'static str> {
    use toml::Value::{Array, Float, Integer, String, Table};
    let is_password = is_password(name);
    let is_table = || {
        names()
            .iter()
            .any(|setting| setting.starts_with(&format!("{name}.")))
    };
    match value {
        Table(table) if table.is_empty() && !is_table() => {
            Some("is not a table of settings, and is ignored")
        }
        Array(items) if items.len() > 1 && name != "servers" => {
            Some("takes one value, so its list is read as one comma-separated string")
        }
        Integer(_) | Float(_) if is_password => {
            Some("is a number, so its spelling may change. Put it in quotes")
        }
        String(text) if !is_password && name != "servers" && text.contains(char::is_control) => {
            Some(
                r"has a control character, such as \t or \n. Put a path with backslashes in single quotes",
            )
        }
        _ => None,
    }
}

/// Converts a TOML value to a setting's text. Returns `None` for a date or a table.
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
