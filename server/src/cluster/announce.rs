//! The address by which SENTINEL names a server, and how it travels in reports.

use crate::settings::ServerSettings;
use crate::settings::values::host_and_port;
use flotilla_client::Announcement;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// A server's address for clients, as it reports it to the others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SentinelReport {
    pub host: String,
    pub port: u16,
    /// Whether clients use this server as a Sentinel.
    pub has_clients: bool,
    /// Where clients reach `sentinel.listen`.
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
        Announcement {
            host: self.host.clone(),
            port: self.port,
            has_sentinel_clients: self.has_clients,
            sentinel_address: self.own_port.clone(),
        }
    }
}

/// Returns the IP address of `listen`, or for a wildcard the server's own host in `servers`.
fn default_host(listen: SocketAddr, in_servers: &str) -> String {
    match host_and_port(in_servers) {
        Ok((host, _)) if listen.ip().is_unspecified() => host,
        _ => listen.ip().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::default_host;

    #[test]
    fn a_server_that_listens_on_all_addresses_is_named_as_in_servers() {
        for (listen, host) in [("0.0.0.0:7", "db1"), ("[::]:7", "db1"), ("[::1]:7", "::1")] {
            let listen = listen.parse().expect("an address");
            assert_eq!(default_host(listen, "db1:7101"), host);
        }
    }
}
