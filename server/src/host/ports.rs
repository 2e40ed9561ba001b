//! The addresses on which a server listens.

use super::serve::ServeError;
use crate::settings::ServerSettings;
use socket2::SockRef;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use tokio::net::{TcpListener, TcpSocket};

const BACKLOG: u32 = 1_024;

#[derive(Clone, Copy)]
pub struct Port {
    pub setting: &'static str,
    pub address: SocketAddr,
}

impl Port {
    pub fn for_clients(settings: &ServerSettings) -> Port {
        Port {
            setting: "listen",
            address: settings.listen,
        }
    }

    pub fn for_sentinel(settings: &ServerSettings) -> Option<Port> {
        settings.sentinel_listen.map(|address| Port {
            setting: "sentinel.listen",
            address,
        })
    }

    pub fn for_servers(settings: &ServerSettings) -> Port {
        let listed = settings.servers[settings.node.0 as usize - 1];
        let (setting, address) = match settings.peer_listen {
            Some(address) => ("peer_listen", address),
            // A host name may resolve to IPv4 or IPv6, so listen on `[::]`, which covers both.
            None if settings.names.contains_key(&settings.node) => {
                ("servers", (Ipv6Addr::UNSPECIFIED, listed.port()).into())
            }
            None => ("servers", listed),
        };
        Port { setting, address }
    }

    pub fn for_monitoring(settings: &ServerSettings) -> Option<Port> {
        settings.http.map(|address| Port {
            setting: "http",
            address,
        })
    }

    /// Lists the server's ports. Fails if two of them can't both be open.
    pub fn all(settings: &ServerSettings) -> Result<Vec<Port>, ServeError> {
        let mut all = vec![Port::for_servers(settings), Port::for_clients(settings)];
        all.extend(Port::for_monitoring(settings));
        all.extend(Port::for_sentinel(settings));
        for (index, &port) in all.iter().enumerate() {
            let mut earlier = all[..index].iter();
            if let Some(other) =
                earlier.find(|other| other.includes(port) || port.includes(**other))
            {
                return Err(ServeError::System(io::Error::other(format!(
                    "`{}` is {}, and this server has the same port in `{}`: give each its own",
                    port.setting, port.address, other.setting
                ))));
            }
        }
        Ok(all)
    }

    /// Tells whether listening on this port also occupies `other`.
    fn includes(self, other: Port) -> bool {
        let own = self.address;
        let other = other.address;
        let is_any = own.ip().is_unspecified() && (own.is_ipv6() || other.is_ipv4());
        own.port() != 0 && own.port() == other.port() && (is_any || own.ip() == other.ip())
    }

    /// Binds a socket. `[::]` includes IPv4, whatever the system's default, and works on a system
    /// without IPv6.
    pub fn bind(self) -> io::Result<TcpSocket> {
        let bound = bind(self.address);
        let is_any = self.address.ip() == Ipv6Addr::UNSPECIFIED;
        match bound {
            Err(error) if is_any && error.kind() != io::ErrorKind::AddrInUse => {
                bind((Ipv4Addr::UNSPECIFIED, self.address.port()).into())
            }
            bound => bound,
        }
    }

    pub fn listen(self) -> Result<TcpListener, ServeError> {
        let listener = self.bind().and_then(|socket| socket.listen(BACKLOG));
        listener.map_err(|error| self.failure(error))
    }

    pub fn failure(self, error: io::Error) -> ServeError {
        let Port { setting, address } = self;
        ServeError::Listen {
            setting,
            address,
            error,
        }
    }
}

fn bind(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    if address.ip() == Ipv6Addr::UNSPECIFIED {
        SockRef::from(&socket).set_only_v6(false)?;
    }
    // Reuse the address, so that a restart need not wait for old connections to time out. On
    // Windows the option stays off, because there it lets a socket take a port that is in use.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind(address)?;
    Ok(socket)
}
