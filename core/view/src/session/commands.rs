//! Recognizes the Redis commands among the requests of clients.

use super::Session;
use flotilla_check::is_command;
use flotilla_redis::keys_of;
use flotilla_sim::{ClientEvent, Operation, SimEventKind, Step};

/// Tells whether a client sends a Redis command to the cluster in this step.
#[must_use]
pub(super) fn sends_command(step: &Step) -> bool {
    step.events.iter().any(|event| match &event.kind {
        SimEventKind::Client(ClientEvent::Invoked(operation)) => is_command(operation),
        _ => false,
    })
}

/// Returns the keys of a Redis command, or of those in a batch.
pub(super) fn redis_keys(operation: &Operation) -> Vec<String> {
    match operation {
        Operation::Batch { operations } => operations.iter().flat_map(redis_keys).collect(),
        Operation::Redis { .. } => match operation.into() {
            flotilla_cache::Operation::Redis(command) => keys_of(&command)
                .map(|key| String::from_utf8_lossy(key).into())
                .collect(),
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

impl Session {
    pub(super) fn has_redis_commands(&self) -> bool {
        let shown = self.timeline.world().steps();
        self.log.first_command.is_some_and(|first| first <= shown)
    }
}
