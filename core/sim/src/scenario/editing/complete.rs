//! Autocompletion for scenario files, from the declarations of actions, fields and settings.

use super::cursor::{Cursor, Expected, Scope, cursor};
use crate::scenario::parse::{TABLES, TOP_LEVEL};
use crate::scenario::schema::Declared;
use crate::scenario::write::toml_value;
use crate::scenario::{
    Action, Expect, FieldKind, Operation, Scenario, StoryStage, StoryStep, Verb, bounds, story,
};
use core::ops::Range;
use flotilla_cache::AddedConfig;
use flotilla_types::{RuleKind, Setting, SettingKind, Settings, prose};

pub struct Completion {
    pub name: String,
    /// What replaces the word that is being typed.
    pub text: String,
    pub about: String,
}

/// Returns the span of the word at byte offset `at`, and the completions that can replace it.
#[must_use]
pub fn complete(text: &str, at: usize) -> (Range<usize>, Vec<Completion>) {
    if text.len() > bounds::TEXT {
        return (at..at, Vec::new());
    }

    let cursor = cursor(text, at);
    let has_value = text[cursor.word.end..]
        .trim_start_matches(' ')
        .starts_with('=');
    let completions = match cursor.expected {
        Expected::Nothing | Expected::Equals(..) => Vec::new(),
        Expected::Header { is_list } => tables(is_list),
        Expected::Name(scope) => {
            let mut fields = cursor.fields(scope);
            fields.retain(|field| cursor.scopes[scope].get(field.name).is_none());
            Vec::from_iter(fields.into_iter().map(|field| {
                let text = if has_value {
                    field.name.into()
                } else {
                    field.with_example()
                };
                completion(field.name, text, field.about)
            }))
        }
        Expected::Value(scope, "do") => {
            let row = &cursor.scopes[scope];
            let verb =
                |verb: &Verb| completion(verb.name, cursor.action(verb, row), verb.about.clone());
            verbs(row.name).iter().map(verb).collect()
        }
        Expected::Row(_, list @ ("actions" | "operations")) => {
            let at = if list == "actions" {
                format!("at = \"{}\", ", cursor.last_time())
            } else {
                String::new()
            };
            let row = |verb: &Verb| {
                let text = format!("{{ {at}do = {} }},", cursor.action(verb, &Scope::default()));
                completion(verb.name, text, verb.about.clone())
            };
            verbs(list).iter().map(row).collect()
        }
        Expected::Value(scope, name) | Expected::Row(scope, name) => {
            let field = cursor
                .fields(scope)
                .into_iter()
                .find(|field| field.name == name);
            let is_row = matches!(cursor.expected, Expected::Row(..));
            let field = field.filter(|field| field.example.starts_with('[') == is_row);
            let values = field.into_iter().flat_map(|field| field.values);
            Vec::from_iter(
                values
                    .map(|value| completion(value.trim_matches('"'), value.clone(), String::new())),
            )
        }
    };
    (cursor.word, completions)
}

fn completion(name: &str, text: String, about: String) -> Completion {
    let name = name.into();
    Completion { name, text, about }
}

fn tables(is_list: bool) -> Vec<Completion> {
    let table = |name: &str, about| completion(name, name.into(), about);
    if is_list {
        return vec![table("steps", String::new())];
    }
    let scenario = Scenario::new("", 0, 1);
    let settings = scenario
        .tables()
        .map(|(name, settings)| table(name, settings.about()));
    let others = TABLES
        .into_iter()
        .chain(story::TABLES)
        .filter(|name| *name != "steps");
    settings
        .into_iter()
        .chain(others.map(|name| table(name, String::new())))
        .collect()
}

/// Returns the values that `do` can have in a list of this name.
fn verbs(list: &str) -> Vec<Verb> {
    match list {
        "actions" => Action::all_verbs().to_vec(),
        "operations" => Operation::file_verbs(),
        _ => Vec::new(),
    }
}

/// A field or a setting. Its values are written as in a file.
struct FieldInfo {
    name: &'static str,
    about: String,
    example: String,
    /// The possible values or, for a list, items. Empty unless they are few.
    values: Vec<String>,
}

impl FieldInfo {
    fn with_example(&self) -> String {
        format!("{} = {}", self.name, self.example)
    }

    fn of_setting(setting: Setting) -> FieldInfo {
        let values = match setting.kind {
            SettingKind::Switch => vec!["true", "false"],
            _ => setting.choices,
        };
        FieldInfo {
            name: setting.name,
            about: setting.about,
            example: toml_value(&setting.default),
            values: values.into_iter().map(toml_value).collect(),
        }
    }
}

impl Cursor<'_> {
    fn fields(&self, scope: usize) -> Vec<FieldInfo> {
        let declared = |all: &[Declared]| {
            Vec::from_iter(
                all.iter()
                    .map(|(name, about, kind, _)| self.field_info(name, &prose(about), *kind)),
            )
        };
        let scope = &self.scopes[scope];
        match scope.name {
            "" => Vec::from_iter(
                TOP_LEVEL.map(|(name, about, kind)| self.field_info(name, about, kind)),
            ),
            "actions" | "operations" => self.fields_of_row(scope),
            "expect" => declared(Expect::FIELDS),
            "story" => declared(StoryStage::FIELDS),
            "steps" | "what_if" => declared(StoryStep::FIELDS),
            "rules" => Vec::from_iter(
                RuleKind::ALL
                    .iter()
                    .map(|rule| self.field_info(rule.name(), "", FieldKind::Text)),
            ),
            name => {
                let scenario = Scenario::new("", 0, 1);
                let tables = scenario
                    .tables()
                    .into_iter()
                    .filter(|(table, _)| *table == name);
                let mut settings = Vec::from_iter(tables.flat_map(|(_, table)| table.settings()));
                if name == "cache" {
                    settings.extend(AddedConfig::default().settings());
                }
                settings.into_iter().map(FieldInfo::of_setting).collect()
            }
        }
    }

    fn fields_of_row(&self, row: &Scope<'_>) -> Vec<FieldInfo> {
        let mut fields = Vec::new();
        if row.name == "actions" {
            fields.push(self.field_info("at", "When it happens.", FieldKind::Duration));
        }
        fields.push(self.field_info("do", "What happens.", FieldKind::Text));
        let verb = verbs(row.name)
            .into_iter()
            .find(|verb| row.get("do") == Some(verb.name));
        let verb_fields = verb.into_iter().flat_map(|verb| verb.fields);
        fields
            .extend(verb_fields.map(|field| self.field_info(field.name, &field.about, field.kind)));
        fields
    }

    /// Returns the text to insert after `do =`: the verb, and the required fields that the row
    /// lacks.
    fn action(&self, verb: &Verb, row: &Scope<'_>) -> String {
        let lacking = verb
            .fields
            .iter()
            .filter(|field| !field.optional && row.get(field.name).is_none());
        let lacking =
            lacking.map(|field| self.field_info(field.name, "", field.kind).with_example());
        let parts = Vec::from_iter([toml_value(verb.name)].into_iter().chain(lacking));
        parts.join(if row.is_row || row.name.is_empty() {
            ", "
        } else {
            "\n"
        })
    }

    /// Returns the time of the action before the cursor.
    fn last_time(&self) -> &str {
        let mut rows = self.scopes[..self.before].iter().rev();
        rows.find_map(|row| row.get("at")).unwrap_or("1s")
    }

    /// Describes a field, with an example and the values that fit this file's servers and clients.
    fn field_info(&self, name: &'static str, about: &str, kind: FieldKind) -> FieldInfo {
        let values = match (name, kind) {
            (_, FieldKind::Server | FieldKind::Servers | FieldKind::Groups) => {
                self.numbered_names('n', "", "nodes")
            }
            (_, FieldKind::Client) => self.numbered_names('c', "clients", "count"),
            ("on", FieldKind::Text) => [
                self.numbered_names('n', "", "nodes"),
                self.numbered_names('c', "clients", "count"),
            ]
            .concat(),
            ("event", _) => story::EVENTS.map(toml_value).into(),
            (_, FieldKind::Switch) => ["true", "false"].map(toml_value).into(),
            (_, FieldKind::Choice(words)) => words.iter().copied().map(toml_value).collect(),
            _ => Vec::new(),
        };

        let example = match kind {
            FieldKind::Servers => "[\"n1\"]",
            FieldKind::Groups => "[[\"n1\"], [\"n2\"]]",
            FieldKind::Duration => "\"1s\"",
            FieldKind::Texts | FieldKind::Operations => "[]",
            FieldKind::Values => "{}",
            FieldKind::Message => r#"{ from = "n1", to = "n2", kind = "append", number = 1 }"#,
            FieldKind::Count | FieldKind::Number => "1",
            FieldKind::Keep => "\"nothing\"",
            _ => values.first().map_or("\"\"", String::as_str),
        };
        FieldInfo {
            name,
            about: about.into(),
            example: example.into(),
            values,
        }
    }

    /// Returns names such as `"n1"`, as many as the field `count` of `table` says.
    fn numbered_names(&self, letter: char, table: &str, count: &str) -> Vec<String> {
        let table = self.scopes.iter().find(|scope| scope.name == table);
        let count = table
            .and_then(|scope| scope.get(count)?.parse().ok())
            .unwrap_or(1);
        Vec::from_iter((1..=bounds::NODES.min(count)).map(|number| format!("\"{letter}{number}\"")))
    }
}
