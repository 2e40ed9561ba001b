//! Autocompletion for scenario files, from the declarations of actions, fields and settings.

use super::cursor::{Cursor, Expected, Scope, cursor};
use crate::scenario::described::Declared;
use crate::scenario::parse::{OUTSIDE, TABLES};
use crate::scenario::write::written;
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
    let all = match cursor.expected {
        Expected::Nothing | Expected::Equals(..) => Vec::new(),
        Expected::Header { is_list } => tables(is_list),
        Expected::Name(scope) => {
            let mut fields = cursor.fields(scope);
            fields.retain(|it| cursor.scopes[scope].get(it.name).is_none());
            Vec::from_iter(fields.into_iter().map(|it| {
                let text = if has_value {
                    it.name.into()
                } else {
                    it.with_example()
                };
                completion(it.name, text, it.about)
            }))
        }
        Expected::Value(scope, "do") => {
            let row = &cursor.scopes[scope];
            let verb = |it: &Verb| completion(it.name, cursor.action(it, row), it.about.clone());
            verbs(row.name).iter().map(verb).collect()
        }
        Expected::Row(_, list @ ("actions" | "operations")) => {
            let at = if list == "actions" {
                format!("at = \"{}\", ", cursor.last_time())
            } else {
                String::new()
            };
            let row = |it: &Verb| {
                let text = format!("{{ {at}do = {} }},", cursor.action(it, &Scope::default()));
                completion(it.name, text, it.about.clone())
            };
            verbs(list).iter().map(row).collect()
        }
        Expected::Value(scope, name) | Expected::Row(scope, name) => {
            let field = cursor.fields(scope).into_iter().find(|it| it.name == name);
            let is_row = matches!(cursor.expected, Expected::Row(..));
            let field = field.filter(|it| it.example.starts_with('[') == is_row);
            let values = field.into_iter().flat_map(|it| it.values);
            Vec::from_iter(
                values.map(|it| completion(it.trim_matches('"'), it.clone(), String::new())),
            )
        }
    };
    (cursor.word, all)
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
    let settings = scenario.tables().map(|(name, it)| table(name, it.about()));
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
        "operations" => Operation::verbs(),
        _ => Vec::new(),
    }
}

/// A field or a setting. Its values are written as in a file.
struct Known {
    name: &'static str,
    about: String,
    example: String,
    /// The possible values or, for a list, items. Empty unless they are few.
    values: Vec<String>,
}

impl Known {
    fn with_example(&self) -> String {
        format!("{} = {}", self.name, self.example)
    }

    fn of_setting(setting: Setting) -> Known {
        let values = match setting.kind {
            SettingKind::Switch => vec!["true", "false"],
            _ => setting.choices,
        };
        Known {
            name: setting.name,
            about: setting.about,
            example: written(&setting.default),
            values: values.into_iter().map(written).collect(),
        }
    }
}

impl Cursor<'_> {
    fn fields(&self, scope: usize) -> Vec<Known> {
        let declared = |all: &[Declared]| {
            Vec::from_iter(
                all.iter()
                    .map(|(name, about, kind, _)| self.known(name, &prose(about), *kind)),
            )
        };
        let scope = &self.scopes[scope];
        match scope.name {
            "" => Vec::from_iter(OUTSIDE.map(|(name, about, kind)| self.known(name, about, kind))),
            "actions" | "operations" => self.fields_of_row(scope),
            "expect" => declared(Expect::FIELDS),
            "story" => declared(StoryStage::FIELDS),
            "steps" | "what_if" => declared(StoryStep::FIELDS),
            "rules" => Vec::from_iter(
                RuleKind::ALL
                    .iter()
                    .map(|it| self.known(it.name(), "", FieldKind::Text)),
            ),
            name => {
                let scenario = Scenario::new("", 0, 1);
                let tables = scenario.tables().into_iter().filter(|it| it.0 == name);
                let mut settings = Vec::from_iter(tables.flat_map(|it| it.1.settings()));
                if name == "cache" {
                    settings.extend(AddedConfig::default().settings());
                }
                settings.into_iter().map(Known::of_setting).collect()
            }
        }
    }

    fn fields_of_row(&self, row: &Scope<'_>) -> Vec<Known> {
        let at = (row.name == "actions")
            .then(|| self.known("at", "When it happens.", FieldKind::Duration));
        let mut fields = Vec::from_iter(at);
        fields.push(self.known("do", "What happens.", FieldKind::Text));
        let verb = verbs(row.name)
            .into_iter()
            .find(|it| row.get("do") == Some(it.name));
        let own = verb.into_iter().flat_map(|it| it.fields);
        fields.extend(own.map(|it| self.known(it.name, &it.about, it.kind)));
        fields
    }

    /// Returns the text to insert after `do =`: the verb, and the required fields that the row
    /// lacks.
    fn action(&self, verb: &Verb, row: &Scope<'_>) -> String {
        let lacking = verb
            .fields
            .iter()
            .filter(|it| !it.optional && row.get(it.name).is_none());
        let lacking = lacking.map(|it| self.known(it.name, "", it.kind).with_example());
        let all = Vec::from_iter([written(verb.name)].into_iter().chain(lacking));
        all.join(if row.is_row || row.name.is_empty() {
            ", "
        } else {
            "\n"
        })
    }

    /// Returns the time of the action before the cursor.
    fn last_time(&self) -> &str {
        let mut rows = self.scopes[..self.before].iter().rev();
        rows.find_map(|it| it.get("at")).unwrap_or("1s")
    }

    /// Describes a field, with an example and the values that fit this file's servers and clients.
    fn known(&self, name: &'static str, about: &str, kind: FieldKind) -> Known {
        let numbered = |letter: char, table: &str, count: &str| {
            let table = self.scopes.iter().find(|it| it.name == table);
            let count = table
                .and_then(|it| it.get(count)?.parse().ok())
                .unwrap_or(1);
            Vec::from_iter(
                (1..=bounds::NODES.min(count)).map(|number| format!("\"{letter}{number}\"")),
            )
        };

        let values = match (name, kind) {
            (_, FieldKind::Server | FieldKind::Servers | FieldKind::Groups) => {
                numbered('n', "", "nodes")
            }
            (_, FieldKind::Client) => numbered('c', "clients", "count"),
            ("on", FieldKind::Text) => [
                numbered('n', "", "nodes"),
                numbered('c', "clients", "count"),
            ]
            .concat(),
            ("event", _) => story::EVENTS.map(written).into(),
            (_, FieldKind::Switch) => ["true", "false"].map(written).into(),
            (_, FieldKind::Choice(words)) => words.iter().copied().map(written).collect(),
            _ => Vec::new(),
        };

        let example = match kind {
            FieldKind::Servers => "[\"n1\"]",
            FieldKind::Groups => "[[\"n1\"], [\"n2\"]]",
            FieldKind::Duration => "\"1s\"",
            FieldKind::Texts | FieldKind::Operations => "[]",
            FieldKind::Values => "{}",
            FieldKind::Message | FieldKind::Count | FieldKind::Number => "1",
            FieldKind::Keep => "\"nothing\"",
            _ => values.first().map_or("\"\"", String::as_str),
        };
        Known {
            name,
            about: about.into(),
            example: example.into(),
            values,
        }
    }
}
