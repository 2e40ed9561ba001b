//! Parses the addresses in settings, and finds this machine among them.

use flotilla_types::NodeId;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};

const FORMAT: &str = "a host and a port, like 127.0.0.1:7001 or db1.example.org:7001";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address {
    /// The host name, which is looked up for each connection.
    pub(super) name: Option<String>,
    /// The IP address and port. With a host name, the IP address is 0.0.0.0.
    pub(super) socket: SocketAddr,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "{name}:{}", self.socket.port()),
            None => self.socket.fmt(f),
        }
    }
}

impl Address {
    /// Parses `host:port`. `localhost` and no host at all mean 127.0.0.1. The error says what would
    /// be right.
    fn parse(text: &str) -> Result<Address, String> {
        if let Ok(socket) = text.parse() {
            return Ok(Address { name: None, socket });
        }

        let (host, port) = text.rsplit_once(':').ok_or(FORMAT)?;
        let host = host.to_ascii_lowercase();
        let port = port.parse().map_err(|_| FORMAT)?;
        let is_name = host
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || ".-_".contains(letter))
            && host.contains(char::is_alphabetic);

        match &*host {
            "" | "localhost" => Ok(Address {
                name: None,
                socket: (Ipv4Addr::LOCALHOST, port).into(),
            }),
            _ if is_name => Ok(Address {
                name: Some(host),
                socket: (Ipv4Addr::UNSPECIFIED, port).into(),
            }),
            _ => Err(FORMAT.into()),
        }
    }

    pub(super) fn list(text: &str) -> Result<Vec<Address>, String> {
        let mut all = Vec::new();
        for item in text.trim().trim_end_matches(',').split(',') {
            let address = Address::parse(item.trim())?;
            if all.contains(&address) {
                return Err(format!(
                    "an address for each server, but {address} is listed twice"
                ));
            }
            all.push(address);
        }
        Ok(all)
    }

    /// Tells whether the address is local, by trying to bind a socket to it.
    fn is_of_this_machine(&self) -> bool {
        let mut found = self.to_string().to_socket_addrs().into_iter().flatten();
        found.any(|address| UdpSocket::bind((address.ip(), 0)).is_ok())
    }
}

#[cfg(unix)]
fn host_name() -> String {
    rustix::system::uname()
        .nodename()
        .to_string_lossy()
        .to_ascii_lowercase()
}

#[cfg(not(unix))]
fn host_name() -> String {
    std::env::var("COMPUTERNAME")
        .unwrap_or_default()
        .to_ascii_lowercase()
}

/// Finds the server that has this machine's name, or else one of its addresses. The error says why
/// there is none.
pub(super) fn own_node(all: &[Address]) -> Result<NodeId, String> {
    let this_host = host_name();
    let nodes_where = |is_own: &dyn Fn(&Address) -> bool| {
        Vec::from_iter(
            (1..)
                .zip(all)
                .filter(|(_, address)| is_own(address))
                .map(|(node, _)| NodeId(node)),
        )
    };
    let named = nodes_where(&|address| {
        address
            .name
            .as_ref()
            .is_some_and(|name| name.split('.').next() == this_host.split('.').next())
    });
    let candidates = if named.len() == 1 {
        named
    } else {
        nodes_where(&Address::is_of_this_machine)
    };

    match candidates[..] {
        [node] => Ok(node),
        [] => Err(format!(
            "`servers` has neither the name {this_host} nor an address of this machine"
        )),
        _ => Err("`servers` has several addresses of this machine".into()),
    }
}

/// Parses a loopback address. The error says what would be right.
pub fn loopback(text: &str) -> Result<SocketAddr, String> {
    let address = listening(text, true)?;
    if !address.ip().is_loopback() {
        return Err(format!(
            "a loopback address, like 127.0.0.1:{}",
            address.port()
        ));
    }
    Ok(address)
}

/// Parses an address to listen on. `is_safe` says that other machines may connect. Without it, only
/// a loopback address is accepted.
pub(crate) fn listening(text: &str, is_safe: bool) -> Result<SocketAddr, String> {
    if !is_safe {
        // Report a malformed address first, without the advice about security.
        listening(text, true)?;
        return loopback(text).map_err(|accepted| format!(
            "{accepted}. For other machines, set `tls.dir` (see `flotilla certs`) and `password`, or pass --open-to-anyone"
        ));
    }
    let found = Address::parse(text.trim())?
        .to_string()
        .to_socket_addrs()
        .ok()
        .and_then(|mut all| all.next());
    found.ok_or_else(|| "an IP address or a resolvable host name".into())
}
