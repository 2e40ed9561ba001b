//! Parsers for the values of settings. Each error describes the values that are accepted.

use super::units;
use flotilla_replica::Consistency;
use flotilla_types::units::size;
use flotilla_types::{ClusterId, Duration, Level};
use hyper::Uri;
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// The smallest size of a flight recording, in bytes.
pub const MIN_RECORD_SIZE: u64 = 16 << 20;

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

/// Reads a feature level. One below the oldest is taken as that.
pub(super) fn level(text: &str) -> Result<Level, String> {
    let level = text.parse().ok().and_then(Level::new);
    level
        .map(|level| level.max(Level::OLDEST))
        .ok_or_else(|| format!("between {} and {}", Level::OLDEST, Level::NEWEST))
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
        size @ Some(MIN_RECORD_SIZE..) => Ok(size),
        _ => Err("0, or at least 16mb, as bytes or with kb, mb or gb".into()),
    }
}

/// Parses a host with an optional port. The error says what would be right.
pub fn host_and_port(text: &str) -> Result<(String, Option<u16>), String> {
    let accepted = "the host at which clients reach this server, with or without a port, like db1.example.org or [2001:db8::1]:6379";
    let ip = |text: &str| text.trim_matches(['[', ']']).parse::<IpAddr>();
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if ip(text).is_err() => (host, Some(port.parse().or(Err(accepted))?)),
        _ => (text, None),
    };
    let is_name = host.contains(char::is_alphabetic)
        && host
            .chars()
            .all(|character| character.is_ascii_alphanumeric() || ".-_".contains(character));
    match ip(host) {
        _ if port == Some(0) => Err(accepted.into()),
        Ok(ip) if !ip.is_unspecified() => Ok((ip.to_string(), port)),
        Err(_) if is_name => Ok((host.into(), port)),
        _ => Err(accepted.into()),
    }
}

/// Checks a master's name, which has no space because Sentinel's messages separate fields by one.
/// The error says what would be right.
pub(super) fn master_name(text: &str) -> Result<String, String> {
    let fits = (1..=200).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
    let accepted = "1 to 200 ASCII characters without a space, like mymaster";
    fits.then(|| text.into()).ok_or_else(|| accepted.into())
}

/// Where a model service listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ModelUrl(pub(crate) Uri);

impl FromStr for ModelUrl {
    /// A description of the accepted values.
    type Err = String;

    fn from_str(text: &str) -> Result<ModelUrl, String> {
        let url = text
            .parse()
            .ok()
            .filter(|url: &Uri| url.scheme_str() == Some("http") && url.host().is_some());
        url.map(ModelUrl)
            .ok_or_else(|| "an http URL, like http://127.0.0.1:7300/".into())
    }
}

#[cfg(test)]
mod tests {
    use super::host_and_port;

    #[test]
    fn a_host_is_read_with_or_without_a_port() {
        for (text, host, port) in [
            ("db1", "db1", None),
            ("localhost:7", "localhost", Some(7)),
            ("10.0.0.1:7", "10.0.0.1", Some(7)),
            ("fd00::1:7", "fd00::1:7", None),
            ("[fd00::1]", "fd00::1", None),
            ("[fd00::1]:7", "fd00::1", Some(7)),
        ] {
            assert_eq!(host_and_port(text), Ok((host.into(), port)));
        }
        for text in "|6379|:7|db1:0|db1:70000|0.0.0.0:7|[::]|a b|redis://db1:7".split('|') {
            assert!(host_and_port(text).is_err(), "{text}");
        }
    }
}
