//! MONITOR: shows each command of this server's clients to the connections that have asked.

use super::{Client, Registry, shown_words};
use crate::inbox::Event;
use crate::system::clock::calendar;
use crate::system::lock;
use flotilla_cache::RedisCommand;
use flotilla_redis::{Value, Version};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

impl Registry {
    pub fn is_monitor(&self, client: &Client) -> bool {
        lock(&self.monitors).contains_key(&client.id)
    }

    pub fn start_monitor(&self, client: &Arc<Client>) {
        lock(&self.monitors).insert(client.id, Arc::clone(client));
        self.has_monitors.store(true, Relaxed);
    }

    pub fn stop_monitor(&self, client: &Client) {
        let mut monitors = lock(&self.monitors);
        monitors.remove(&client.id);
        self.has_monitors.store(!monitors.is_empty(), Relaxed);
    }

    /// Shows a command to the clients that have sent MONITOR.
    pub fn begun(&self, client: &Client, command: &RedisCommand) {
        if !self.has_monitors.load(Relaxed) {
            return;
        }

        let now = calendar().0;
        let mut line = format!(
            "{}.{:06} [{} {}]",
            now / 1_000_000,
            now % 1_000_000,
            command.database,
            client.address
        );
        for word in shown_words(&command.words) {
            line += &format!(
                " \"{}\"",
                word.escape_ascii().to_string().replace("\\'", "'")
            );
        }

        let line = Value::Status(line.into()).encoded(Version::Resp2);
        for monitor in lock(&self.monitors).keys() {
            self.inbox.send(Event::Monitored(*monitor, line.clone()));
        }
    }
}
