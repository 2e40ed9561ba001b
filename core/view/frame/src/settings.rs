//! A scenario's settings, for the playground to offer, and their values as people type them.

use crate::model::{SettingChange, SettingRefusal, SettingView, SettingsTable};
use flotilla_sim::{Scenario, World};
use flotilla_types::{ConfigError, Setting, SettingKind, Settings, units};

/// The path of one field that sets both the minimum and the maximum election timeout. A large
/// change to only one of them would make the range invalid.
pub const ELECTION_TIMEOUT: &str = "raft.election_timeout";

/// Returns the run's settings by table. The defaults of a recording are those of real servers.
pub fn of_world(world: &World) -> Vec<SettingsTable> {
    let usual = match world.recording() {
        Some(recording) => Scenario {
            server: flotilla_replica::Config::for_servers(),
            ..recording.scenario()
        },
        None => world.scenario().defaults(),
    };
    let usual = tables(&usual).into_iter().flat_map(|table| table.settings);

    let mut current = tables(world.scenario());
    let views = current.iter_mut().flat_map(|table| &mut table.settings);
    for (view, usual) in views.zip(usual) {
        view.setting.default = usual.setting.given;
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
pub fn all(scenario: &Scenario) -> impl Iterator<Item = SettingView> + use<> {
    let tables = scenario.settings().into_iter();
    tables.flat_map(|(name, settings)| views(name, settings))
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
pub fn changed(scenario: &Scenario, changes: &[SettingChange]) -> Result<Scenario, ConfigError> {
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
pub fn differences(from: &Scenario, to: &Scenario) -> Vec<SettingChange> {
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
pub fn name(path: &str) -> String {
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

pub fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(letters).collect()
}

/// Returns `earlier`'s settings with the rest of `real`, if turning on "As on a real server" in
/// `earlier` gives the settings of `real`. That undoes the switch, which has replaced some values.
pub fn before_switch(earlier: &Scenario, real: &Scenario) -> Option<Scenario> {
    let switch = |scenario: &Scenario, value| {
        let change = [(Scenario::AS_ON_REAL_SERVER, value)];
        scenario.with_settings(change).ok()
    };
    if earlier.is_as_on_real_server || !differences(&switch(earlier, "true")?, real).is_empty() {
        return None;
    }
    let off = switch(real, "false")?;
    changed(&off, &differences(&off, earlier)).ok()
}

/// Names the branch on which the settings of `from` have become those of `to`.
pub fn branch_name(from: &Scenario, to: &Scenario) -> String {
    match &differences(from, to)[..] {
        _ if to.is_as_on_real_server && !from.is_as_on_real_server => "As on a real server".into(),
        [one] => format!("{} {}", name(&one.path), one.value),
        changes => format!("{} other settings", changes.len()),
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
