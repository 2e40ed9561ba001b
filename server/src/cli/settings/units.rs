//! Settings as people type them, and as Redis names them.

use super::described_tables;
use flotilla_types::SettingKind;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The settings that Redis has too, by their names there and here.
pub(crate) const REDIS_NAMES: [(&str, &str); 2] = [
    ("maxmemory", "cache.maxmemory"),
    ("maxmemory-policy", "cache.policy"),
];

static KINDS: LazyLock<BTreeMap<String, SettingKind>> = LazyLock::new(|| {
    let tables = described_tables().map(|(table, _, all)| {
        all.into_iter()
            .map(move |one| (format!("{table}.{}", one.name), one.kind))
    });
    tables.into_iter().flatten().collect()
});

/// Translates a setting into what the core reads. What it does not know stays as it is, for the error.
pub(crate) fn from_redis(name: &str, text: String) -> (&str, String) {
    let own = REDIS_NAMES
        .iter()
        .find(|(known, _)| *known == name)
        .map_or(name, |(_, own)| own);
    let text = match KINDS.get(own) {
        Some(SettingKind::Bytes) => bytes(&text).map_or(text, |bytes| bytes.to_string()),
        Some(SettingKind::Duration) => duration(&text),
        Some(SettingKind::Choice | SettingKind::Switch) => text.trim().to_ascii_lowercase(),
        _ => text,
    };
    (own, text)
}

/// The number, which may have a fraction, times its unit.
fn amount(text: &str, unit: fn(&str) -> Option<u64>) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase().replace('_', "");
    let digits = text.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let scaled = u128::from([whole, fraction].concat().parse::<u64>().ok()?)
        * u128::from(unit(text[digits.len()..].trim())?);
    u64::try_from(scaled / 10_u128.checked_pow(fraction.len() as u32)?).ok()
}

/// With the units of Redis: `k` is 1,000 bytes, and `kb` 1,024, like `KiB` and `Ki`.
pub(super) fn bytes(text: &str) -> Option<u64> {
    amount(text, |unit| {
        let (prefix, rest) = unit
            .split_at_checked(1)
            .filter(|_| unit != "b")
            .unwrap_or_default();
        let power = ["", "k", "m", "g", "t"]
            .iter()
            .position(|known| *known == prefix)? as u32;
        match rest {
            "" => Some(1_000_u64.pow(power)),
            "b" | "i" | "ib" => Some(1_024_u64.pow(power)),
            _ => None,
        }
    })
}

/// Minutes, hours and days become seconds.
pub(crate) fn duration(text: &str) -> String {
    let seconds = amount(text, |unit| match unit {
        "m" | "min" => Some(60),
        "h" => Some(3_600),
        "d" => Some(86_400),
        _ => None,
    });
    seconds.map_or(text.into(), |seconds| format!("{seconds}s"))
}
