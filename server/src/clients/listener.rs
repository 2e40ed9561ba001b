//! Accepts Redis clients, as many as `maxclients` allows.

use super::connection::Connection;
use super::registry::Registry;
use crate::accept;
use crate::host::Inbox;
use std::io::{Read as _, Write as _};
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tracing::debug;

pub async fn accept(listener: TcpListener, inbox: Inbox, registry: Arc<Registry>) {
    let places = Arc::new(Semaphore::new(registry.maxclients as usize));
    for id in 1.. {
        let (socket, address) = accept::next(&listener, "a client").await;
        let Ok(place) = Arc::clone(&places).try_acquire_owned() else {
            registry.counts.rejected_connections.add(1);
            refuse(socket);
            continue;
        };
        let connection = Connection::new(id, address, inbox.clone(), &registry);
        tokio::spawn(async move {
            if let Err(error) = connection.serve(socket).await {
                debug!("lost the client at {address}: {error}");
            }
            drop(place);
        });
    }
}

/// At once, because the connection takes a file from the reserve. The client may have left.
fn refuse(socket: TcpStream) {
    if let Ok(mut socket) = socket.into_std() {
        let _ = socket.write_all(b"-ERR max number of clients reached\r\n");
        let _ = socket.read(&mut [0; 16 << 10]);
    }
}
