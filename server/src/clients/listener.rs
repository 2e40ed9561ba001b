//! Accepts Redis clients, as many as `maxclients` allows at both ports together.

use super::connection::{AUTH_TIMEOUT, ClientSocket, Input, close_with};
use super::registry::{ClientPort, Registry};
use super::reserved_connections;
use crate::inbox::Event;
use crate::security::tls::{self, Caller, Tls};
use crate::system::{accept, lock};
use flotilla_client::ConnectionId;
use flotilla_redis::Error;
use flotilla_types::NodeId;
use std::io::{self, Read as _, Write as _};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tracing::debug;

pub type Listener = (TcpListener, ClientPort);

/// Returns the id of a server's connection `number`. Its last digits name the server, so that an id
/// from one server selects no connection of another: 701 is the seventh connection of n1.
fn connection_id(server: NodeId, number: i64) -> ConnectionId {
    let server = i64::from(server.0);
    ConnectionId(if server < 100 {
        number * 100 + server
    } else {
        // No server has the number 0, so ids that end in 00 are free for longer numbers.
        (number * 1_000_000 + server) * 100
    })
}

pub async fn accept(
    server: NodeId,
    clients: Listener,
    sentinel: Option<Listener>,
    tls: Option<Arc<Tls>>,
    registry: Arc<Registry>,
) {
    let permits = Arc::new(Semaphore::new(registry.maxclients as usize));
    let reserved_permits = Arc::new(Semaphore::new(accept::RESERVED_CLIENTS));
    let mut opened = 0;

    let mut open = |(socket, mut address): (TcpStream, SocketAddr), port: ClientPort| {
        let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
            registry.counts.rejected_connections.add(1);
            match Arc::clone(&reserved_permits).try_acquire_owned() {
                Ok(permit) if !port.only_sentinel => {
                    let tls = tls.clone();
                    let registry = Arc::clone(&registry);
                    tokio::spawn(async move {
                        // An error concerns only this client, which is refused anyway.
                        let _ =
                            reserved_connections::serve(socket, tls.as_deref(), &registry).await;
                        drop(permit);
                    });
                }
                _ => refuse(socket),
            }
            return;
        };
        if let Err(error) = lock(&registry.timeouts).keep_alive(&socket) {
            debug!(client = %address, %error, "can't set `tcp-keepalive`");
        }
        // A socket for both families shows an IPv4 address in the form of IPv6.
        address.set_ip(address.ip().to_canonical());
        opened += 1;
        let connection = ClientSocket::new(connection_id(server, opened), address, port, &registry);
        let tls = tls.clone();
        tokio::spawn(async move {
            if let Err(error) = serve(connection, socket, tls.as_deref()).await {
                debug!(client = %address, %error, "client connection lost");
            }
            drop(permit);
        });
    };

    loop {
        tokio::select! {
            biased;
            Ok(request) = registry.backlogs.acquire() => {
                request.forget();
                // After a standstill, the main loop asks for all waiting connections, to find
                // writes whose clients have given up. The Sentinel port takes no writes, so it is
                // left out.
                accept::backlog(&clients.0).for_each(|accepted| open(accepted, clients.1));
                registry.inbox.send(Event::BacklogAccepted);
            }
            (accepted, port) = next(&clients, sentinel.as_ref()) => open(accepted, port),
        }
    }
}

/// Accepts a client at either port. A busy port does not keep the other one waiting.
async fn next(
    clients: &Listener,
    sentinel: Option<&Listener>,
) -> ((TcpStream, SocketAddr), ClientPort) {
    let at = async |(listener, port): &Listener| (accept::next(listener, "a client").await, *port);
    match sentinel {
        None => at(clients).await,
        Some(sentinel) => tokio::select! {
            accepted = at(clients) => accepted,
            accepted = at(sentinel) => accepted,
        },
    }
}

async fn serve(connection: ClientSocket, socket: TcpStream, tls: Option<&Tls>) -> io::Result<()> {
    // Requests and replies are small and urgent.
    socket.set_nodelay(true)?;
    if tls.is_some() && !timeout(AUTH_TIMEOUT, tls::is_offered(&socket)).await?? {
        let socket = tls::plain(socket);
        return close_with(socket, b"", Error::new("this server needs TLS")).await;
    }
    let (input, halves) = Input::split(socket);
    let halves = timeout(AUTH_TIMEOUT, tls::accept(halves, tls, Caller::Client)).await??;
    connection.serve(halves, &input, tls.is_some()).await
}

/// Refuses a client without waiting, because its socket uses one of the reserved open files. The
/// client may have left.
fn refuse(socket: TcpStream) {
    if let Ok(mut socket) = socket.into_std() {
        let _ = socket.write_all(b"-ERR max number of clients reached\r\n");
        // Closing with unread input would reset the connection, and could lose the error.
        let _ = socket.read(&mut [0; 16 << 10]);
    }
}

#[cfg(test)]
mod tests {
    use super::{NodeId, connection_id};
    use std::collections::BTreeSet;

    #[test]
    fn no_two_connections_of_a_cluster_have_the_same_id() {
        let of_server = |server| (1..=300).map(move |number| connection_id(NodeId(server), number));
        let ids = BTreeSet::from_iter((1..=300).flat_map(of_server));
        assert_eq!(ids.len(), 300 * 300);
        assert_eq!(ids.first().map(|id| id.0), Some(101));
    }
}
