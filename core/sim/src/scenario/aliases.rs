//! Translates names and values as people type them into those that are declared.

use super::model::{Expect, Scenario};
use super::parse::TOP_LEVEL;
use super::schema::{FieldError, Row};
use super::syntax::SyntaxError;
use super::value::{Table, Value};
use crate::network::latency::Latency;
use flotilla_cache::{AddedConfig, ClusterSettings, EvictionPolicy};
use flotilla_types::{
    ConfigError, Level, Setting, SettingKind, SettingValue, Settings, misplaced, units,
};

const TIMEOUT_ENDS: [&str; 2] = ["election_timeout_min", "election_timeout_max"];
/// The settings that `as_in_paper = true` turns off. Leases need `check_quorum`, and breaking ties
/// needs `pre_vote`.
pub(super) const BEYOND_PAPER: [&str; 2] = ["pre_vote", "check_quorum"];
const PERCENTAGE: &str = "a percentage, such as \"5%\"";

impl super::Scenario {
    /// Tells whether all settings that `as_in_paper = true` turns off are off.
    #[must_use]
    pub fn is_as_in_paper(&self) -> bool {
        !self.server.raft.pre_vote && !self.server.raft.check_quorum
    }
}

/// Tells whether `given` is another name of a field: `delay` of `latency`, or `loss` of `loss_ppm`.
fn is_alias(given: &str, field: &str) -> bool {
    (given, field) == ("delay", "latency") || field.strip_suffix("_ppm") == Some(given)
}

/// Refuses a share without a unit: `loss = 5` could be percent or millionths.
fn check_unit(given: &str, field: &str, text: &str) -> Result<(), ConfigError> {
    // The `m` is the end of `ppm`. Zero needs no unit.
    let is_bare = !text.trim().ends_with(['%', 'm']) && units::share(text) != Some(0);
    if given != field && field.ends_with("_ppm") && is_bare {
        Err(ConfigError::unread(given, text, PERCENTAGE))
    } else {
        Ok(())
    }
}

/// Lists all settings that the table `name` of a file can have.
pub(super) fn known_settings(name: &str, table: &dyn Settings) -> Vec<Setting> {
    let mut known = table.settings();
    if name == "cache" {
        known.extend(AddedConfig::default().settings());
    }
    known
}

/// Returns the error for the first field of `file` that belongs in another table.
pub(super) fn misplaced_field(text: &str, file: &Table) -> Option<SyntaxError> {
    let mut tables = vec![(
        "expect",
        Vec::from_iter(Expect::FIELDS.iter().map(|(name, ..)| *name)),
    )];
    for (name, table) in Scenario::new("", 0, 1).tables() {
        tables.push((
            name,
            known_settings(name, table)
                .iter()
                .map(|setting| setting.name)
                .collect(),
        ));
    }
    let mut known = Vec::from(TOP_LEVEL.map(|(name, ..)| name.to_owned()));
    for (table, fields) in &tables {
        known.extend(fields.iter().map(|field| format!("{table}.{field}")));
    }

    let error = |table: &str, field: &str, path: &str| {
        let error = FieldError::new(field, misplaced(path, &known)?);
        Some(SyntaxError::in_table(text, table, &error))
    };
    file.into_iter().find_map(|(name, value)| {
        let Some(given) = value.as_table() else {
            return error("", name, name);
        };
        let (_, fields) = tables.iter().find(|(table, _)| table == name)?;
        given
            .keys()
            .filter(|given| !fields.iter().any(|field| is_alias(given, field)))
            .find_map(|given| error(name, given, &format!("{name}.{given}")))
    })
}

/// Returns the settings that one name and value stand for, as [`Settings::set`] reads them.
pub(super) fn plain_settings(
    known: &[Setting],
    name: &str,
    text: &str,
) -> Result<Vec<(&'static str, String)>, ConfigError> {
    let names = Vec::from_iter(known.iter().map(|setting| setting.name));
    let unread = |accepted: &str| ConfigError::unread(name, text, accepted);

    // Two shorthands stand for two settings each.
    if name == "election_timeout" && names.contains(&TIMEOUT_ENDS[0]) {
        let ends = match Latency::read(text) {
            Ok(Latency::Constant(min)) => [min, min.times(2)],
            Ok(Latency::Uniform(min, max)) => [min, max],
            _ => return Err(unread("a time or a range, such as 500ms or 500ms to 800ms")),
        };
        return Ok(TIMEOUT_ENDS
            .into_iter()
            .zip(ends.map(|end| end.to_string()))
            .collect());
    }
    if name == "as_in_paper" && names.contains(&BEYOND_PAPER[0]) {
        let is_on = bool::read(text).map_err(|_| unread("true or false"))?;
        return Ok(BEYOND_PAPER.map(|name| (name, (!is_on).to_string())).into());
    }

    let setting = known
        .iter()
        .find(|setting| setting.name == name || is_alias(name, setting.name));
    let setting = setting.ok_or_else(|| ConfigError::unknown(name, &names))?;
    check_unit(name, setting.name, text)?;
    let plain = match setting.kind {
        SettingKind::String => text.into(),
        SettingKind::Choice => EvictionPolicy::from_typed(text)
            .map_err(|accepted| unread(&accepted))?
            .to_string(),
        _ if setting.unit == "percent" => text.trim().trim_end_matches('%').into(),
        _ => units::plain(name, setting.kind, text)?,
    };
    Ok(vec![(setting.name, plain)])
}

/// Translates the value of CONFIG SET or of `set_setting`, such as `64mb`, for the log. It stays as
/// typed if a cluster accepts it so, or if it can't be translated.
pub(crate) fn sent_value(name: &str, value: &str) -> String {
    let defaults = ClusterSettings::default();
    let refusal = defaults
        .with(Level::NEWEST, &[(name.into(), value.into())])
        .err();
    let known = known_settings("cache", &defaults.config);
    let plain = refusal.and_then(|_| plain_settings(&known, name, value).ok()?.pop());
    plain.map_or(value.into(), |(_, plain)| plain)
}

pub(super) fn given_twice(name: &str, other: &str) -> FieldError {
    FieldError::new(
        name,
        format!("`{name}` and `{other}` set the same, so remove one of them"),
    )
}

/// Returns the fields of an action under their `known` names.
pub(super) fn plain_fields(row: Row<'_>, known: &[&str]) -> Result<Table, FieldError> {
    let mut fields = row.fields.clone();
    for (given, value) in row.fields {
        if let Some(field) = known.iter().find(|field| is_alias(given, field)) {
            check_unit(given, field, &value.text())
                .map_err(|error| FieldError::new(given, error.to_string()))?;
            fields.remove(given);
            if fields.insert((*field).into(), value.clone()).is_some() {
                return Err(given_twice(given, field));
            }
        }
    }
    if row.verb == "edit_setting"
        && let Some(Value::String(name)) = row.fields.get("name")
        && let Some(Value::String(value)) = fields.get_mut("value")
    {
        *value = sent_value(name, value);
    }
    Ok(fields)
}

/// Returns what a string stands for in a field whose name says that it is a size, a share or a
/// policy.
pub(super) fn plain_value(field: &str, text: &str) -> Option<Value> {
    let (sign, amount) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let digits = match field {
        "policy" => return Some(EvictionPolicy::from_typed(text).ok()?.name().into()),
        _ if field.contains("percent") => amount.trim().strip_suffix('%')?.trim().into(),
        _ => units::plain(field, unit_of(field)?.0, amount).ok()?,
    };
    Some(Value::Integer(
        digits.parse::<i64>().ok()?.checked_mul(sign)?,
    ))
}

/// Returns the kind of a number that may have a unit, and what it looks like.
pub(super) fn unit_of(field: &str) -> Option<(SettingKind, &'static str)> {
    match field.rsplit('_').next()? {
        "ppm" => Some((SettingKind::Ppm, units::SHARE)),
        "bytes" | "offset" => Some((SettingKind::Bytes, units::SIZE)),
        _ if field.starts_with("value_") => Some((SettingKind::Bytes, units::SIZE)),
        _ => None,
    }
}
