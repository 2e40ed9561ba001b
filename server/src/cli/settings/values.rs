//! Parsers for the values of settings. Each error describes the values that are accepted.

use super::units;
use crate::operators::recorder;
use flotilla_replica::Consistency;
use flotilla_types::internal::units::size;
use flotilla_types::{ClusterId, Duration, Level};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

pub(super) fn number(text: &str, accepted: RangeInclusive<u64>) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| accepted.contains(number));
    number.ok_or_else(|| format!("between {} and {}", accepted.start(), accepted.end()))
}

pub(super) fn switch(text: &str) -> Result<bool, String> {
    match &*text.to_ascii_lowercase() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err("true or false".into()),
    }
}

/// Parses a path and expands `~`, because no shell does that in a file or after `=`.
pub(super) fn path(text: &str) -> Result<PathBuf, String> {
    match (Path::new(text).strip_prefix("~"), std::env::home_dir()) {
        _ if text.is_empty() => Err("a path".into()),
        (Ok(rest), Some(home)) => Ok(home.join(rest)),
        (Ok(_), None) => Err("a path without ~, because HOME is not set".into()),
        (Err(_), _) => Ok(text.into()),
    }
}

pub(super) fn cluster(text: &str) -> Result<ClusterId, String> {
    let is_valid = text.len() == 16 && text.bytes().all(|b| b.is_ascii_hexdigit());
    match u64::from_str_radix(text, 16) {
        Ok(number) if is_valid => Ok(ClusterId(number)),
        _ => Err(cluster_format()),
    }
}

/// Describes a valid cluster id, and suggests a random one, because a new cluster needs its own.
pub(super) fn cluster_format() -> String {
    let new = ClusterId(crate::random());
    format!(
        "16 hexadecimal digits, the same for all servers of the cluster. For a new cluster: {new}"
    )
}

pub(super) fn level(text: &str) -> Result<Level, String> {
    let level = text.parse().ok().and_then(Level::new);
    level.ok_or_else(|| format!("between 1 and {}", Level::NEWEST))
}

pub(super) fn is_json(text: &str) -> Result<bool, String> {
    match &*text.to_ascii_lowercase() {
        "text" => Ok(false),
        "json" => Ok(true),
        _ => Err("text or json".into()),
    }
}

pub(super) fn consistency(text: &str) -> Result<Consistency, String> {
    match &*text.to_ascii_lowercase() {
        "quorum" => Ok(Consistency::Quorum),
        "lease" => Ok(Consistency::Lease),
        "stale" => Ok(Consistency::Stale),
        _ => Err("quorum, lease or stale".into()),
    }
}

pub(super) fn request_timeout(text: &str) -> Result<Duration, String> {
    let given = units::duration(text).parse().or(Err(Duration::FORMAT))?;
    let accepted = Duration::millis(10)..=Duration::secs(3_600);
    let fits = accepted.contains(&given).then_some(given);
    fits.ok_or_else(|| "between 10ms and 3600s".into())
}

pub(super) fn client_memory(text: &str) -> Result<u64, String> {
    let size = size(text).filter(|bytes| *bytes >= 1 << 20);
    size.ok_or_else(|| "at least 1mb, as bytes or with kb, mb or gb".into())
}

/// Parses a size in bytes. 0 becomes `None`, which turns the flight recorder off.
pub(super) fn record_size(text: &str) -> Result<Option<u64>, String> {
    match size(text) {
        Some(0) => Ok(None),
        size @ Some(recorder::MIN_SIZE..) => Ok(size),
        _ => Err("0, or at least 16mb, as bytes or with kb, mb or gb".into()),
    }
}
