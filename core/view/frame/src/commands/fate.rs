//! What has become of a command: what its client has seen, and whether it has taken effect.

use super::Command;
use bytes::Bytes;
use flotilla_types::{Index, Instant};

/// What a client has seen of its command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Seen {
    Nothing,
    /// A reply that is no error, in RESP2.
    Result(Bytes),
    /// An error that rules out any effect, in RESP2.
    Refusal(Bytes),
    /// The error `UNCERTAIN`.
    Uncertain,
    Closed,
}

impl Seen {
    /// Tells whether the command has ended without its client learning the outcome.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        matches!(self, Seen::Uncertain | Seen::Closed)
    }

    /// Tells whether the cluster has failed, and not the command, so that a library may retry it.
    #[must_use]
    pub fn invites_retry(&self) -> bool {
        match self {
            Seen::Refusal(error) => error.starts_with(b"-CLUSTERDOWN"),
            Seen::Uncertain | Seen::Closed => true,
            Seen::Nothing | Seen::Result(_) => false,
        }
    }
}

/// Whether a command has been applied as a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Applied(Index),
    Never,
    Undecided,
}

impl Command {
    /// Tells whether the command ended without its client learning the outcome.
    pub fn is_uncertain(&self) -> bool {
        self.seen().is_unknown()
    }

    /// Tells whether it is a write that has ended without a reply by this time.
    pub fn is_lost(&self, now: Instant) -> bool {
        self.writes && self.is_uncertain() && self.ended.is_some_and(|ended| ended <= now)
    }

    pub fn seen(&self) -> Seen {
        match &self.reply {
            _ if self.ended.is_none() => Seen::Nothing,
            None => Seen::Closed,
            Some(reply) if reply.starts_with(b"-UNCERTAIN") => Seen::Uncertain,
            Some(reply) if reply.starts_with(b"-") => Seen::Refusal(reply.clone()),
            Some(reply) => Seen::Result(reply.clone()),
        }
    }

    /// Returns its effect at this time. A command whose entry ends in an error has none.
    pub fn effect(&self, now: Instant) -> Effect {
        let result = self.result.as_ref().or(self.reply.as_ref());
        let has_failed = self.result.is_some() || !self.is_uncertain();
        let has_failed = has_failed && result.is_some_and(|result| result.starts_with(b"-"));
        let has_ended = self.ended.is_some_and(|ended| ended <= now);

        match self.entry {
            _ if !self.writes => Effect::Never,
            Some((_, applied_at)) if applied_at > now => Effect::Undecided,
            Some(_) if has_failed => Effect::Never,
            Some((index, _)) => Effect::Applied(index),
            None if has_ended && (self.is_settled || !self.is_uncertain()) => Effect::Never,
            None => Effect::Undecided,
        }
    }

    /// Says what is known at this time of its entry: `entry 13`, `never applied`.
    pub fn outcome(&self, now: Instant) -> String {
        if !self.is_lost(now) {
            let entry = self.entry.filter(|(_, applied_at)| *applied_at <= now);
            return entry.map_or(String::new(), |(index, _)| format!("entry {index}"));
        }
        match self.effect(now) {
            Effect::Applied(index) => format!("entry {index}: applied, reply lost"),
            Effect::Never => "never applied".into(),
            Effect::Undecided => "not applied so far".into(),
        }
    }
}
