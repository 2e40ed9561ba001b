//! The error for a setting that cannot work.

use core::fmt::{self, Display};

/// A setting has a value that it can't have, or doesn't exist.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ConfigError {
    /// The path in a scenario file, like `raft.heartbeat_interval`.
    pub field: String,
    pub given: String,
    /// What the value must be. It is empty if the setting doesn't exist.
    pub accepted: String,
}

impl Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.field, self.given)?;
        if !self.accepted.is_empty() {
            write!(f, ", but must be {}", self.accepted)?;
        }
        Ok(())
    }
}

impl ConfigError {
    pub fn new(field: &str, given: impl Display, accepted: impl Into<String>) -> ConfigError {
        ConfigError {
            field: field.into(),
            given: given.to_string(),
            accepted: accepted.into(),
        }
    }

    /// Creates the error for a string that can't be parsed. It quotes at most 40 characters.
    pub fn unread(field: &str, text: &str, accepted: impl Into<String>) -> ConfigError {
        let quoted: String = text.chars().take(40).collect();
        ConfigError::new(field, format_args!("{quoted:?}"), accepted)
    }

    /// Creates the error for an unknown setting, with a suggestion from `known`.
    pub fn unknown(field: &str, known: &[&str]) -> ConfigError {
        let quoted: String = field.chars().take(40).collect();
        let advice = did_you_mean(field, known.iter().copied());
        ConfigError::new(&quoted, format_args!("not a setting{advice}"), "")
    }

    /// Adds the name of the field's table: `heartbeat_interval` becomes `raft.heartbeat_interval`.
    #[must_use]
    pub fn within(mut self, table: &str) -> ConfigError {
        self.field = format!("{table}.{}", self.field);
        self
    }
}

/// Returns the known name that is most similar to a mistyped one.
pub fn nearest<'k>(given: &str, known: impl IntoIterator<Item = &'k str>) -> &'k str {
    let given: String = given.chars().take(40).collect();
    let distance = |name: &&str| strsim::osa_distance(&given, name);
    known.into_iter().min_by_key(distance).unwrap_or_default()
}

/// The most names that an error lists. A longer list of names would hide the error.
const MAX_LISTED: usize = 20;

/// Returns the known name that `given` probably stands for: at most a third of the letters differ,
/// or one contains the other.
pub fn similar<'k>(given: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    let given = String::from_iter(given.chars().take(40)).to_ascii_lowercase();
    let close = known.into_iter().filter_map(|name| {
        let lower = name.to_ascii_lowercase();
        let distance = strsim::osa_distance(&given, &lower);
        let has = |whole: &str, part: &str| part.chars().count() >= 4 && whole.contains(part);
        let is_close = 3 * distance <= given.chars().count().max(name.chars().count());
        let overlaps = has(&lower, &given) || has(&given, &lower);
        (is_close || overlaps).then_some((distance, name))
    });
    close
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

/// Returns what follows "there is no field `x`": a full stop and the [`similar`] name, or else all
/// names if they are few.
pub fn did_you_mean<'k>(given: &str, known: impl IntoIterator<Item = &'k str>) -> String {
    let known = Vec::from_iter(known);
    match (similar(given, known.iter().copied()), &known[..]) {
        (Some(name), _) => format!(". Did you mean `{name}`?"),
        (None, [only]) => format!(". There is only `{only}`"),
        (None, _) if known.is_empty() || known.len() > MAX_LISTED => String::new(),
        (None, _) => format!(". Use one of `{}`", known.join("`, `")),
    }
}

/// Explains an unknown `path` if its field belongs in another table, or if it names a whole table.
/// A path is like `seed` or `raft.pre_vote`.
#[must_use]
pub fn misplaced(path: &str, known: &[String]) -> Option<String> {
    let is_known = |path: &str| known.iter().any(|known_path| known_path == path);
    if is_known(path) {
        return None;
    }
    let (table, field) = path.split_once('.').unwrap_or(("", path));
    if is_known(field) {
        return Some(format!(
            "`{field}` belongs above the first table, and not in `[{table}]`"
        ));
    }

    let mut in_tables = known
        .iter()
        .filter_map(|known_path| known_path.split_once('.'));
    // If only the table's name is mistyped, this names the right one too.
    let homes = in_tables.clone().filter(|(_, name)| *name == field);
    let homes = Vec::from_iter(homes.map(|(table, _)| table));
    let is_meant = |table: &str| table.trim_end_matches('s') == path.trim_end_matches('s');
    match in_tables.find(|(table, _)| is_meant(table)) {
        Some((table, first)) => Some(format!(
            "`{path}` takes no value: set a field of the table `[{table}]`, such as `{table}.{first}`"
        )),
        None if homes.is_empty() => None,
        None => Some(format!(
            "`{field}` belongs in `[{}]`",
            homes.join("]` or `[")
        )),
    }
}

/// Rejects a value outside `low..=high`.
pub fn check_range<T: PartialOrd + Display>(
    field: &str,
    given: T,
    low: T,
    high: T,
) -> Result<(), ConfigError> {
    if given < low || given > high {
        let accepted = format!("between {low} and {high}");
        return Err(ConfigError::new(field, given, accepted));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::did_you_mean;

    #[test]
    fn only_a_similar_name_is_suggested() {
        let known = ["n1", "keep", "one_way", "heartbeat_interval"];
        let all = ". Use one of `n1`, `keep`, `one_way`, `heartbeat_interval`";
        for (given, advice) in [
            ("kepe", ". Did you mean `keep`?"),
            ("N1", ". Did you mean `n1`?"),
            ("oneWay", ". Did you mean `one_way`?"),
            ("heartbeat", ". Did you mean `heartbeat_interval`?"),
            ("server", all),
            ("delay", all),
            ("n4", all),
            ("ｓｅｒｖｅｒ", all),
            ("", all),
        ] {
            assert_eq!(did_you_mean(given, known), advice, "{given}");
        }
    }
}
