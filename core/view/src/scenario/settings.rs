//! A scenario's settings, for the playground to offer, and their values as people type them.

use crate::model::{SettingChange, SettingRefusal, SettingView, SettingsTable};
use flotilla_sim::{Scenario, World};
use flotilla_types::{ConfigError, Setting, SettingKind, Settings, units};

/// The path of one field that sets both the minimum and the maximum election timeout. A large
/// change to only one of them would make the range invalid.
pub(crate) const ELECTION_TIMEOUT: &str = "raft.election_timeout";

/// Returns the run's settings by table. The defaults of a recording are those of real servers.
pub(crate) fn of_world(world: &World) -> Vec<SettingsTable> {
    let mut current = tables(world.scenario());
    if let Some(recording) = world.recording() {
        let usual = tables(&Scenario {
            server: flotilla_replica::Config::for_servers(),
            ..recording.scenario()
        });
        let usual = usual.into_iter().flat_map(|table| table.settings);
        for (view, usual) in current
            .iter_mut()
            .flat_map(|table| &mut table.settings)
            .zip(usual)
        {
            view.setting.default = usual.setting.given;
        }
    }
    current
}

fn tables(scenario: &Scenario) -> Vec<SettingsTable> {
    let table = |(name, table): (&str, &dyn Settings)| SettingsTable {
        name: name.into(),
        about: table.about(),
        settings: views(name, table.settings()),
    };
    scenario.tables().map(table).into()
}

/// Lists all settings that a scenario file can have.
pub(crate) fn all(scenario: &Scenario) -> impl Iterator<Item = SettingView> + use<> {
    let tables = scenario.tables().map(|(name, table)| match name {
        "cache" => (name, scenario.cache_settings()),
        _ => (name, table.settings()),
    });
    tables
        .into_iter()
        .flat_map(|(name, settings)| views(name, settings))
}

fn views(table: &str, settings: Vec<Setting>) -> Vec<SettingView> {
    let view = |setting: Setting| SettingView {
        path: format!("{table}.{}", setting.name),
        setting,
    };
    settings.into_iter().map(view).collect()
}

/// Returns a copy of the scenario with `changes` applied. A time without a unit is in milliseconds.
///
/// # Errors
/// The first setting that is unknown, can't be read, or is out of its range.
pub(crate) fn changed(
    scenario: &Scenario,
    changes: &[SettingChange],
) -> Result<Scenario, ConfigError> {
    let times = all(scenario).filter(|named| {
        matches!(
            named.setting.kind,
            SettingKind::Duration | SettingKind::Latency
        )
    });
    let times = Vec::from_iter(
        times
            .map(|named| named.path)
            .chain([ELECTION_TIMEOUT.into()]),
    );
    let with_units = |SettingChange { path, value }: &SettingChange| {
        if times.contains(path) {
            Vec::from_iter(value.split(" to ").map(|end| units::with_unit(end, "ms"))).join(" to ")
        } else {
            value.clone()
        }
    };

    let values = Vec::from_iter(changes.iter().map(with_units));
    let paths = changes.iter().map(|change| change.path.as_str());
    scenario.with_settings(paths.zip(values.iter().map(String::as_str)))
}

/// Returns the changes that turn the settings of `from` into those of `to`.
pub(crate) fn differences(from: &Scenario, to: &Scenario) -> Vec<SettingChange> {
    let pairs = all(from).zip(all(to));
    let differing = pairs.filter(|(from, to)| from.setting.given != to.setting.given);
    let change = |(_, to): (_, SettingView)| SettingChange {
        value: units::typed(to.setting.kind, &to.setting.given),
        path: to.path,
    };
    differing.map(change).collect()
}

/// Returns a name that is clear without its table: `Client timeout`, for `clients.timeout`. Raft's
/// settings need no prefix.
pub(crate) fn name(path: &str) -> String {
    let words = match path {
        "raft.pre_vote" => "pre-vote",
        "raft.clock_drift_ppm" => "allowed clock drift",
        "cache.capacity_bytes" => "cache capacity",
        "cache.policy" => "eviction policy",
        "snapshot.entries" => "entries between snapshots",
        "network.latency" => "network latency (one way)",
        "disk.capacity_bytes" => "disk capacity",
        "clients.count" => "number of clients",
        _ => path.trim_start_matches("raft.").trim_end_matches("_ppm"),
    };
    let words = words
        .replace("clients.", "client ")
        .replace("alerts.", "alert at ");
    capitalized(&words.replace(['.', '_'], " "))
}

pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(letters).collect()
}

pub(crate) fn branch_name(changes: &[SettingChange]) -> String {
    match changes {
        [one] => format!("{} {}", name(&one.path), one.value),
        _ => format!("{} other settings", changes.len()),
    }
}

impl From<ConfigError> for SettingRefusal {
    fn from(error: ConfigError) -> SettingRefusal {
        SettingRefusal {
            sentence: error.to_string(),
            path: error.field,
        }
    }
}
