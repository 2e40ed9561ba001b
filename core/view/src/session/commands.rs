//! Recognizes the Redis commands among the requests of clients.

use super::Session;
use flotilla_check::is_command;
use flotilla_sim::{ClientEvent, SimEventKind, Step};

/// Tells whether a client sends a Redis command to the cluster in this step.
#[must_use]
pub(super) fn sends_command(step: &Step) -> bool {
    step.events.iter().any(|event| match &event.kind {
        SimEventKind::Client(ClientEvent::Invoked(operation)) => is_command(operation),
        _ => false,
    })
}

impl Session {
    pub(super) fn has_redis_commands(&self) -> bool {
        let shown = self.timeline.world().steps();
        self.log.first_command.is_some_and(|first| first <= shown)
    }
}
