//! The address by which SENTINEL names a server, and how it travels in reports.

use crate::cli::settings::ServerSettings;
use crate::cluster::note::Report;
use flotilla_client::Announcement;
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};

/// A server's address for clients, as it reports it to the others. Release 0.2.0 sends none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SentinelReport {
    pub host: String,
    pub port: u16,
    /// Whether clients use this server as a Sentinel.
    pub has_clients: bool,
    /// Where clients reach `sentinel.listen`. Releases before 0.4.0 neither send nor read it.
    pub own_port: Option<(String, u16)>,
}

impl SentinelReport {
    pub(crate) fn new(settings: &ServerSettings) -> SentinelReport {
        let own = settings.address_of(settings.node);
        let reached_at = |listen: SocketAddr, given: Option<(String, Option<u16>)>| {
            let (host, port) = given.unwrap_or_else(|| (default_host(listen, &own), None));
            (host, port.unwrap_or(listen.port()))
        };
        let (host, port) = reached_at(settings.listen, settings.announce.clone());
        let same_host = settings.announce.clone().map(|(host, _)| (host, None));
        let given = settings.sentinel_announce.clone().or(same_host);
        SentinelReport {
            host,
            port,
            has_clients: false,
            own_port: settings
                .sentinel_listen
                .map(|listen| reached_at(listen, given)),
        }
    }

    pub fn announcement(&self) -> Announcement {
        let mut announcement = Announcement::new(self.host.clone(), self.port);
        announcement.has_sentinel_clients = self.has_clients;
        announcement.sentinel_address.clone_from(&self.own_port);
        announcement
    }
}

/// Extracts a server's address for clients from its report. Returns `None` while it bootstraps.
pub fn announcement(report: &Report) -> Option<Announcement> {
    if let Some(sentinel) = &report.sentinel {
        return Some(sentinel.announcement());
    }
    // The sender is of release 0.2.0: it serves clients, but is no Sentinel.
    let listen: SocketAddr = report.listen.parse().ok()?;
    let mut announcement = Announcement::new(default_host(listen, &report.address), listen.port());
    announcement.is_sentinel = false;
    Some(announcement)
}

/// Returns the IP address of `listen`, or for a wildcard the server's own host in `servers`.
fn default_host(listen: SocketAddr, in_servers: &str) -> String {
    match parse(in_servers) {
        Ok((host, _)) if listen.ip().is_unspecified() => host,
        _ => listen.ip().to_string(),
    }
}

/// Parses a host with an optional port. The error says what would be right.
pub fn parse(text: &str) -> Result<(String, Option<u16>), String> {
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
pub fn master_name(text: &str) -> Result<String, String> {
    let fits = (1..=200).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
    let accepted = "1 to 200 ASCII characters without a space, like mymaster";
    fits.then(|| text.into()).ok_or_else(|| accepted.into())
}

#[cfg(test)]
mod tests {
    use super::{announcement, parse};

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
            assert_eq!(parse(text), Ok((host.into(), port)));
        }
        for text in "|6379|:7|db1:0|db1:70000|0.0.0.0:7|[::]|a b|redis://db1:7".split('|') {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_server_of_release_0_2_can_be_the_master_and_is_no_sentinel() {
        for (listen, host) in [("0.0.0.0:7", "db1"), ("[::]:7", "db1"), ("[::1]:7", "::1")] {
            let report = format!(r#"{{"address": "db1:7101", "listen": "{listen}"}}"#);
            let found = announcement(&serde_json::from_str(&report).expect("a report"));
            let found = found.map(|found| (found.host, found.port, found.is_sentinel));
            assert_eq!(found, Some((host.into(), 7, false)));
        }
    }
}
