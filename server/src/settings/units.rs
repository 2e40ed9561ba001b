//! Settings as people type them, and as Redis names them.

use super::described_tables;
use flotilla_cache::setting_aliases;
use flotilla_types::units::{share, size, time};
use flotilla_types::{Duration, SettingKind, SettingValue};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The full names of the cache's settings, by their aliases.
static ALIASES: LazyLock<BTreeMap<&str, String>> = LazyLock::new(|| {
    let all = setting_aliases().into_iter();
    BTreeMap::from_iter(all.map(|(alias, name)| (alias, format!("cache.{name}"))))
});

static KINDS: LazyLock<BTreeMap<String, SettingKind>> = LazyLock::new(|| {
    let tables = described_tables().map(|(table, _, all)| {
        all.into_iter()
            .map(move |setting| (format!("{table}.{}", setting.name), setting.kind))
    });
    tables.into_iter().flatten().collect()
});

/// Translates a setting's name and units into the core's. Anything unknown is left unchanged, so
/// that the error can quote it.
pub(crate) fn from_redis(name: &str, text: String) -> (&str, String) {
    let own = ALIASES.get(name).map_or(name, String::as_str);
    let text = match KINDS.get(own) {
        Some(SettingKind::Bytes) => size(&text).map_or(text, |bytes| bytes.to_string()),
        Some(SettingKind::Ppm) => share(&text).map_or(text, |ppm| ppm.to_string()),
        Some(SettingKind::Count) if own.ends_with("_percent") => text.trim_end_matches('%').into(),
        Some(SettingKind::Duration) => duration(&text),
        Some(SettingKind::Choice | SettingKind::Switch) => text.trim().to_ascii_lowercase(),
        _ => text,
    };
    (own, text)
}

/// Normalizes a duration. Minutes, hours and days (the units without an `s`) are cut to whole
/// seconds. Earlier releases did that, and servers that compare their settings must get the same
/// value.
pub(crate) fn duration(text: &str) -> String {
    match time(text) {
        Some(time) if !text.contains(['s', 'S']) => format!("{}s", time.as_micros() / 1_000_000),
        Some(time) if Duration::read(text).is_err() => time.to_string(),
        _ => text.into(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_spelling_keeps_the_meaning_that_a_release_gave_it() {
        for (name, typed, plain) in [
            ("cache.ttl_max", "1.01min", "60s"),
            ("cache.ttl_max", "1.5S", "1500ms"),
            ("maxmemory", "1.5", "1"),
            ("raft.clock_drift_ppm", "2%", "20000"),
            ("alerts.disk_percent", "80%", "80"),
        ] {
            assert_eq!(super::from_redis(name, typed.into()).1, plain);
        }
    }
}
