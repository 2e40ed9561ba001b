//! Compares the keyspace notifications of Flotilla with those of Redis, message by message.

use super::Oracle;
use crate::common::Connection;
use anyhow::{Context, Result, ensure};
use flotilla_redis::Value;
use flotilla_types::Rng;

/// A subscriber at each. Flotilla's is at a server to which no other client connects.
pub struct Events {
    ours: Connection,
    theirs: Connection,
    /// A connection to each that has not subscribed.
    operators: [Connection; 2],
    rng: Rng,
    compared: usize,
}

impl Events {
    pub fn subscribe(oracle: &Oracle) -> Result<Events> {
        let our_port = oracle.cluster.port(3);
        let mut events = Events {
            ours: Connection::to(our_port)?,
            theirs: Connection::to(oracle.redis.1)?,
            operators: [Connection::to(our_port)?, Connection::to(oracle.redis.1)?],
            rng: Rng::new(1),
            compared: 0,
        };
        for subscriber in [&mut events.ours, &mut events.theirs] {
            subscriber.ask("PSUBSCRIBE __key*__:*")?;
        }
        Ok(events)
    }

    fn ask_both(&mut self, line: &str) -> Result<()> {
        let [ours, theirs] = &mut self.operators;
        ensure!(ours.ask(line)? == theirs.ask(line)?, "{line}");
        Ok(())
    }

    /// Selects all events, or sometimes a random part, which reveals an event of the wrong class.
    pub fn draw_setting(&mut self) -> Result<()> {
        let mut letters = String::from("KEg$lshzxetn");
        if self.rng.chance(300_000) {
            letters.retain(|_| self.rng.chance(600_000));
        }
        self.ask_both(&format!("CONFIG SET notify-keyspace-events '{letters}'"))?;
        self.ask_both("CONFIG GET notify-keyspace-events")
    }

    /// Takes the messages that Redis has published so far.
    pub fn take_theirs(&mut self) -> Result<Vec<String>> {
        let mut messages = Vec::new();
        let mut next = self.theirs.ask("PING")?;
        while next != Value::Array(vec![Value::text("pong"), Value::text("")]) {
            messages.push(next.to_string());
            next = self.theirs.ask_bytes(&[])?;
        }
        Ok(messages)
    }

    /// Checks that these are Flotilla's next messages. A surplus one fails the following check.
    pub fn expect(&mut self, messages: &[String]) -> Result<()> {
        for expected in messages {
            let ours = self
                .ours
                .ask_bytes(&[])
                .with_context(|| format!("Flotilla does not publish {expected}"))?;
            ensure!(
                ours.to_string() == *expected,
                "Flotilla publishes {ours}, and Redis {expected}"
            );
        }
        self.compared += messages.len();
        Ok(())
    }

    pub fn compare(&mut self) -> Result<()> {
        let theirs = self.take_theirs()?;
        self.expect(&theirs)
    }

    /// Checks that Flotilla has no message left over.
    pub fn finish(&mut self) -> Result<()> {
        ensure!(self.compared > 100, "only {} notifications", self.compared);
        self.ask_both("PUBLISH __keyspace@0__:last end")?;
        self.compare()
    }
}
