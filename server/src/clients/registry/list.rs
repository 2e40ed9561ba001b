//! CLIENT LIST and CLIENT INFO.

use super::{Client, Details, Registry, protocol};
use crate::security::passwords::Right;
use bytes::Bytes;
use flotilla_client::ConnectionState;
use flotilla_redis::{Error, Outcome, Value, integer, quoted};
use std::sync::Arc;

impl Registry {
    /// Formats a line of CLIENT LIST.
    pub fn describe(&self, client: &Client) -> String {
        let monitors = self.is_monitor(client);
        let is_subscribed = client.is_subscribed();
        let Details {
            name,
            library: [library, release],
            state:
                ConnectionState {
                    database,
                    version,
                    queued,
                    is_blocked,
                    no_touch,
                    is_tracking,
                    is_broadcast,
                    redirect,
                    is_redirect_broken,
                    subscriptions: [channels, patterns, shards],
                    ..
                },
            memory,
            latest: command,
            active_at: at,
            right: _,
        } = &*client.details();

        let flags = [
            (monitors, 'O'),
            (is_subscribed, 'P'),
            (queued.is_some(), 'x'),
            (*is_blocked, 'b'),
            (*is_tracking, 't'),
            (*is_redirect_broken, 'R'),
            (*is_broadcast, 'B'),
            (self.budget.spares(client.id.0), 'e'),
            (*no_touch, 'T'),
        ];
        let flags = String::from_iter(flags.iter().filter(|(has, _)| *has).map(|(_, flag)| flag));
        let redirect = redirect.map_or(if *is_tracking { 0 } else { -1 }, |target| target.0);
        format!(
            "id={} addr={} laddr={} name={name} age={} idle={} flags={} db={database} sub={channels} psub={patterns} ssub={shards} multi={} \
             qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 tot-mem={memory} cmd={command} user=default \
             redir={redirect} resp={} lib-name={library} lib-ver={release}\n",
            client.id.0,
            client.address,
            client.port.address,
            client.connected.elapsed().as_secs(),
            at.elapsed().as_secs(),
            if flags.is_empty() { "N" } else { &flags },
            queued.map_or(-1, |count| count as i64),
            protocol(*version),
        )
    }

    /// Answers CLIENT LIST for a client with this right. Only an operator sees operators, and the
    /// connections without a password, which may be about to give an operator's.
    pub fn list(&self, right: Option<Right>, args: &[Bytes]) -> Outcome {
        let mut clients = self.all();
        if right < Some(Right::Operate) {
            clients.retain(|client| {
                matches!(client.details().right, Some(Right::Read | Right::Write))
            });
        }

        match args {
            [] => {}
            [option, kind] if option.eq_ignore_ascii_case(b"TYPE") => {
                keep_type(&mut clients, kind)?
            }
            [option, ids @ ..] if option.eq_ignore_ascii_case(b"ID") && !ids.is_empty() => {
                let ids = ids
                    .iter()
                    .map(|id| positive("client-id", id))
                    .collect::<Result<std::collections::BTreeSet<_>, _>>()?;
                clients.retain(|client| ids.contains(&client.id.0));
            }
            _ => return Err(Error::syntax()),
        }
        Ok(Value::Verbatim(
            *b"txt",
            clients
                .iter()
                .map(|client| self.describe(client))
                .collect::<String>()
                .into(),
        ))
    }
}

/// Parses the value of a filter that must be above 0. The error calls it `name`.
pub(super) fn positive(name: &str, value: &[u8]) -> Result<i64, Error> {
    match integer(value)? {
        number @ 1.. => Ok(number),
        _ => Err(Error::new(format_args!("{name} should be greater than 0"))),
    }
}

/// Keeps the clients that the filter TYPE selects.
pub(super) fn keep_type(clients: &mut Vec<Arc<Client>>, kind: &[u8]) -> Result<(), Error> {
    match &kind.to_ascii_lowercase()[..] {
        b"normal" => clients.retain(|client| !client.is_subscribed()),
        b"pubsub" => clients.retain(|client| client.is_subscribed()),
        b"master" | b"replica" | b"slave" => clients.clear(),
        _ => {
            return Err(Error::new(format_args!(
                "Unknown client type '{}'",
                quoted(kind)
            )));
        }
    }
    Ok(())
}
