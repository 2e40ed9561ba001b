//! The fields of a comparison's form: everything that it can change, with a name, the current value
//! and a description.

use super::plan::Plan;
use super::{faults, links, load};
use flotilla_frame::model::{CompareField, SettingChange};
use flotilla_frame::settings;
use flotilla_sim::{Scenario, bounds};
use flotilla_types::{InjectedBug, SettingKind, units};

/// The path of the field for the number of servers. A path is the name by which a change refers to
/// a field.
pub(super) const NODES: &str = "nodes";
pub(super) const BUGS: &str = "mutants";
/// A word with two uses. As a path, its value is the text of a scenario file. As a value, it means
/// "as in the scenario".
pub(super) const SCENARIO: &str = "scenario";
pub(super) const NONE: &str = "none";
/// The prefixes of the settings that can be changed for a recorded incident. Its simulation takes
/// all others from the recording, or does not use them.
const EDITABLE_IN_INCIDENTS: [&str; 8] = [
    "raft.",
    "storage.",
    "cache.",
    "snapshot.",
    "log_time.",
    "digest.",
    "network.",
    "disk.",
];

/// Describes a field's value in words to follow "with": `5 servers`, `pre-vote off`.
pub(super) fn phrase(field: &CompareField) -> String {
    let mut labeled = field.choices.iter().zip(&field.labels);
    if let Some((_, label)) = labeled.find(|(choice, _)| **choice == field.value) {
        return label.clone();
    }
    let value = match field.value.as_str() {
        "true" => "on",
        "false" => "off",
        value => value,
    };
    format!("{} {value}", lower(&field.name))
}

fn setting_fields(scenario: &Scenario) -> impl Iterator<Item = CompareField> + use<> {
    let raft = &scenario.server.raft;
    let timeout = CompareField::new(
        settings::ELECTION_TIMEOUT,
        &settings::name(settings::ELECTION_TIMEOUT),
        "How long a follower waits for a leader before it starts an election. One time stands for that to twice that.",
        format!(
            "{} to {}",
            raft.election_timeout_min, raft.election_timeout_max
        ),
    );

    let others =
        settings::all(scenario).filter(|named| !named.path.starts_with(settings::ELECTION_TIMEOUT));
    let others = others.map(|named| {
        let value = units::typed(named.setting.kind, &named.setting.given);
        CompareField {
            choices: match named.setting.kind {
                SettingKind::Switch => vec!["true".into(), "false".into()],
                _ => named
                    .setting
                    .choices
                    .iter()
                    .map(|choice| (*choice).into())
                    .collect(),
            },
            ..CompareField::new(
                &named.path,
                &settings::name(&named.path),
                &named.setting.about,
                value,
            )
        }
    });
    std::iter::once(timeout).chain(others)
}

fn cluster_fields(scenario: &Scenario) -> [CompareField; 2] {
    let counts = (1..=bounds::NODES).map(|count| match count {
        1 => (count.to_string(), "1 server".into()),
        _ => (count.to_string(), format!("{count} servers")),
    });
    let bugs = InjectedBug::ALL
        .iter()
        .map(|bug| (bug.name(), format!("the bug {}", bug.name())));
    let enabled_bugs = if scenario.mutants.has_bugs() {
        Vec::from_iter(scenario.mutants.bugs().map(InjectedBug::name)).join(", ")
    } else {
        NONE.into()
    };
    [
        CompareField::new(
            NODES,
            "Number of servers",
            "A fault still hits the same role.",
            scenario.nodes.to_string(),
        )
        .with_choices(counts),
        CompareField::new(
            BUGS,
            "Injected bug",
            "A mistake that all servers make.",
            enabled_bugs,
        )
        .with_choices([(NONE, "no injected bug".into())].into_iter().chain(bugs)),
    ]
}

pub(super) fn is_editable_in_incidents(path: &str) -> bool {
    EDITABLE_IN_INCIDENTS
        .iter()
        .any(|prefix| path.starts_with(prefix))
}

/// Lists all fields that can be changed. `plan` is `None` for a recorded incident.
pub(super) fn all(scenario: &Scenario, plan: Option<&Plan>) -> Vec<CompareField> {
    let settings = setting_fields(scenario);
    let Some(plan) = plan else {
        return settings
            .filter(|field| is_editable_in_incidents(&field.path))
            .collect();
    };
    let mut all = Vec::from(cluster_fields(scenario));
    all.push(faults::field(plan));
    all.extend(load::fields(plan));
    all.extend(settings);
    all.extend(links::fields(scenario, &plan.network));
    all
}

/// Returns the changes that turn the settings of `from` into those of `to`.
pub fn differences(from: &Scenario, to: &Scenario) -> Vec<SettingChange> {
    let pairs = setting_fields(from).zip(setting_fields(to));
    let differing = pairs.filter(|(from, to)| from.value != to.value);
    let change = |(_, CompareField { path, value, .. })| SettingChange { path, value };
    differing.map(change).collect()
}

/// Makes the first letter lowercase.
pub(super) fn lower(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_ascii_lowercase());
    first.into_iter().chain(letters).collect()
}
