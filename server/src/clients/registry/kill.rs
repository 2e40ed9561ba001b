//! CLIENT KILL.

use super::list::{keep_type, positive};
use super::{Client, Registry};
use crate::inbox::Event;
use bytes::Bytes;
use flotilla_redis::{Error, Outcome, Value, quoted};
use std::net::SocketAddr;

impl Registry {
    /// Runs CLIENT KILL with an address alone, or with filters.
    pub fn kill(&self, asker: &Client, args: &[Bytes]) -> Outcome {
        let mut clients = self.all();
        let mut spares_asker = args.len() > 1;
        let is_at = |address: SocketAddr, given: &Bytes| address.to_string() == *given;
        match args.as_chunks() {
            ([], [address]) => clients.retain(|client| is_at(client.address, address)),
            (filters @ [_, ..], []) => {
                for [name, value] in filters {
                    match (
                        &name.to_ascii_uppercase()[..],
                        &value.to_ascii_lowercase()[..],
                    ) {
                        (b"ID", id) => {
                            let id = positive("client-id", id)?;
                            clients.retain(|client| client.id.0 == id);
                        }
                        (b"MAXAGE", age) => {
                            let age = positive("maxage", age)?;
                            clients.retain(|client| {
                                client.connected.elapsed().as_secs() as i64 >= age
                            });
                        }
                        (b"ADDR", _) => clients.retain(|client| is_at(client.address, value)),
                        (b"LADDR", _) => clients.retain(|client| is_at(client.port.address, value)),
                        (b"TYPE", kind) => keep_type(&mut clients, kind)?,
                        (b"USER", b"default") => {}
                        (b"USER", _) => {
                            return Err(Error::new(format_args!(
                                "No such user '{}'",
                                quoted(value)
                            )));
                        }
                        (b"SKIPME", answer @ (b"yes" | b"no")) => spares_asker = answer == b"yes",
                        _ => return Err(Error::syntax()),
                    }
                }
            }
            _ => return Err(Error::syntax()),
        }

        clients.retain(|client| !spares_asker || client.id != asker.id);
        for client in &clients {
            self.remove(client);
            self.inbox.send(Event::Killed(client.id));
        }
        match (args.len(), clients.len()) {
            (1, 0) => Err(Error::new("No such client")),
            (1, _) => Ok(Value::OK),
            (_, killed) => Ok(killed.into()),
        }
    }
}
