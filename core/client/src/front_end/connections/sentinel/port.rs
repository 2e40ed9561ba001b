//! What a connection may do at a port that is only a Sentinel. Some libraries accept no other kind
//! of Sentinel.
//!
//! None of its commands reaches the cluster, so it works without a leader and at every level.

use super::Sentinel;
use flotilla_cache::Scope;
use flotilla_redis::{Command, Error, Outcome, Run, ServerCommand, Value};

impl Sentinel {
    /// Returns this port's reply to a command, or `None` if that runs as on the clients' port.
    pub fn reply_at_own_port(&self, row: &Command) -> Option<Outcome> {
        use Scope::{Channel, Pattern};
        use ServerCommand::{Auth, Client, Hello, Info, Quit, Reset, Subscribe, Unsubscribe};
        match (row.run, row.name) {
            (Run::Sentinel | Run::Server(Auth | Client | Hello | Info | Quit | Reset), _)
            | (Run::Server(Subscribe(Channel | Pattern) | Unsubscribe(Channel | Pattern)), _)
            | (_, "command" | "echo" | "ping") => None,
            (_, "role") => {
                let masters = Value::Array(vec![Value::text(self.name.clone())]);
                Some(Ok(Value::Array(vec![Value::text("sentinel"), masters])))
            }
            // The error begins with the same words as a Redis Sentinel's, because some libraries
            // look for them.
            (_, name) => Some(Err(Error::new(format_args!(
                "unknown command '{name}': this port is only a Sentinel. \
                 Send it to the address that `SENTINEL GET-MASTER-ADDR-BY-NAME {}` names",
                self.name
            )))),
        }
    }
}
