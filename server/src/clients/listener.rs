//! Accepts Redis clients, as many as `maxclients` allows.

use super::connection::{Connection, LAST_WORDS, STRANGER_TIME, say_why};
use super::registry::{Registry, lock};
use crate::accept;
use crate::security::tls::{self, Caller, Tls};
use flotilla_client::ConnectionId;
use std::io::{self, Read as _, Write as _};
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tracing::debug;

pub async fn accept(listener: TcpListener, tls: Option<Arc<Tls>>, registry: Arc<Registry>) {
    let places = Arc::new(Semaphore::new(registry.maxclients as usize));
    for id in 1.. {
        let (socket, mut address) = accept::next(&listener, "a client").await;
        let Ok(place) = Arc::clone(&places).try_acquire_owned() else {
            registry.counts.rejected_connections.add(1);
            refuse(socket);
            continue;
        };
        if let Err(error) = lock(&registry.timeouts).keep_alive(&socket) {
            debug!("can't set `tcp-keepalive` for the client at {address}: {error}");
        }
        // A socket for both families shows an IPv4 address in the form of IPv6.
        address.set_ip(address.ip().to_canonical());
        let connection = Connection::new(ConnectionId(id), address, &registry);
        let tls = tls.clone();
        tokio::spawn(async move {
            if let Err(error) = serve(connection, socket, tls.as_deref()).await {
                debug!("lost the client at {address}: {error}");
            }
            drop(place);
        });
    }
}

async fn serve(connection: Connection, socket: TcpStream, tls: Option<&Tls>) -> io::Result<()> {
    if tls.is_some() && !timeout(STRANGER_TIME, tls::is_offered(&socket)).await?? {
        let socket = tls::accept(socket, None, Caller::Client).await?;
        return timeout(LAST_WORDS, say_why(socket, b"", "this server needs TLS")).await?;
    }
    let socket = timeout(STRANGER_TIME, tls::accept(socket, tls, Caller::Client)).await??;
    connection.serve(socket, tls.is_some()).await
}

/// At once, because the connection takes a file from the reserve. The client may have left.
fn refuse(socket: TcpStream) {
    if let Ok(mut socket) = socket.into_std() {
        let _ = socket.write_all(b"-ERR max number of clients reached\r\n");
        let _ = socket.read(&mut [0; 16 << 10]);
    }
}
