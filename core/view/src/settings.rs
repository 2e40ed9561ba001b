//! A scenario's settings, for the page to offer, and their values as people type them.

use super::model::{SettingChange, SettingRefusal, SettingView, SettingsTable};
use flotilla_sim::World;
use flotilla_sim::internal::Scenario;
use flotilla_types::{ConfigError, SettingKind, Settings};

/// The defaults of a recording are those of real servers.
pub(super) fn of_world(world: &World) -> Vec<SettingsTable> {
    let mut all = tables(world.current_scenario());
    if let Some(recording) = world.recording() {
        let usual = tables(&Scenario {
            server: flotilla_replica::Config::for_servers(),
            ..recording.to_scenario()
        });
        let usual = usual.into_iter().flat_map(|table| table.settings);
        for (own, usual) in all
            .iter_mut()
            .flat_map(|table| &mut table.settings)
            .zip(usual)
        {
            own.setting.default = usual.setting.given;
        }
    }
    all
}

fn tables(scenario: &Scenario) -> Vec<SettingsTable> {
    let table = |(name, table): (&str, &dyn Settings)| SettingsTable {
        name: name.into(),
        about: table.about(),
        settings: table
            .settings()
            .into_iter()
            .map(|setting| SettingView {
                path: format!("{name}.{}", setting.name),
                setting,
            })
            .collect(),
    };
    scenario.tables().map(table).into()
}

pub(crate) fn all(scenario: &Scenario) -> impl Iterator<Item = SettingView> + use<> {
    let tables = tables(scenario).into_iter();
    tables.flat_map(|table| table.settings)
}

/// # Errors
/// The first setting that is unknown, can't be read, or is out of its range.
pub(crate) fn changed(
    scenario: &Scenario,
    changes: &[SettingChange],
) -> Result<Scenario, ConfigError> {
    let known = Vec::from_iter(all(scenario));
    let plain = |SettingChange { path, value }: &SettingChange| {
        let known = known.iter().find(|known| known.path == *path);
        known.map_or(Ok(value.clone()), |it| plain(path, it.setting.kind, value))
    };
    let values: Vec<String> = changes.iter().map(plain).collect::<Result<_, _>>()?;
    let paths = changes.iter().map(|change| change.path.as_str());
    let mut scenario = scenario.with_settings(paths.zip(values.iter().map(String::as_str)))?;
    if changes.iter().any(|change| change.path == "cache.policy") {
        // A policy of level 4 would take its place.
        let overrides = &mut scenario.overrides.from_level_three;
        overrides.retain(|(name, _)| name != "policy");
    }
    Ok(scenario)
}

/// The units of Redis's settings.
const BYTES: [(&str, u64); 7] = [
    ("gb", 1 << 30),
    ("mb", 1 << 20),
    ("kb", 1 << 10),
    ("g", 1_000_000_000),
    ("m", 1_000_000),
    ("k", 1_000),
    ("b", 1),
];
const PPM_PER_PERCENT: u64 = 10_000;

/// A typed value as a file has it: `64mb` in bytes, `5%` in millionths, and a time without a unit in milliseconds.
pub(crate) fn plain(path: &str, kind: SettingKind, typed: &str) -> Result<String, ConfigError> {
    let text = typed.trim();
    let (units, accepted): (&[(&str, u64)], _) = match kind {
        SettingKind::Bytes => (&BYTES, "bytes, or a size with kb, mb or gb, such as 64mb"),
        SettingKind::Ppm => (
            &[("%", PPM_PER_PERCENT)],
            "millionths, or a percentage such as 5%",
        ),
        SettingKind::Duration | SettingKind::Latency if scaled(text, 1_000).is_some() => {
            return Ok(format!("{text}ms"));
        }
        _ => return Ok(text.into()),
    };
    let lower = text.to_ascii_lowercase();
    if lower == "unlimited" {
        return Ok(lower);
    }
    let mut units = units.iter().chain(&[("", 1)]);
    let number = units.find_map(|(unit, factor)| scaled(lower.strip_suffix(unit)?, *factor));
    let number = number.ok_or_else(|| ConfigError::unread(path, typed, accepted))?;
    Ok(number.to_string())
}

/// `None` unless it is a decimal number whose product is whole.
fn scaled(number: &str, factor: u64) -> Option<u64> {
    let number = number.trim().replace('_', "");
    let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
    let digits = format!("{whole}{fraction}");
    let is_plain = digits.bytes().all(|byte| byte.is_ascii_digit());
    let digits: u64 = digits.parse().ok().filter(|_| is_plain)?;
    let scale = 10_u64.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let product = digits.checked_mul(factor)?;
    product.is_multiple_of(scale).then_some(product / scale)
}

/// The reverse of [`plain`].
pub(crate) fn typed(kind: SettingKind, plain: &str) -> String {
    match (kind, plain.parse::<u64>()) {
        (SettingKind::Bytes, Ok(bytes @ 1..)) => {
            let mut units = BYTES[..3].iter();
            let unit = units.find(|(_, factor)| bytes.is_multiple_of(*factor));
            unit.map_or(plain.into(), |(unit, factor)| {
                format!("{}{unit}", bytes / factor)
            })
        }
        (SettingKind::Ppm, Ok(ppm)) => format!("{}%", ppm as f64 / PPM_PER_PERCENT as f64),
        _ => plain.into(),
    }
}

/// What makes the settings of `from` those of `to`.
pub(crate) fn differences(from: &Scenario, to: &Scenario) -> Vec<SettingChange> {
    let pairs = all(from).zip(all(to));
    let differing = pairs.filter(|(from, to)| from.setting.given != to.setting.given);
    let change = |(_, to): (_, SettingView)| SettingChange {
        value: typed(to.setting.kind, &to.setting.given),
        path: to.path,
    };
    differing.map(change).collect()
}

/// `Heartbeat interval`, for `raft.heartbeat_interval`.
pub(crate) fn name(path: &str) -> String {
    capitalized(&path.rsplit('.').next().unwrap_or(path).replace('_', " "))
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
