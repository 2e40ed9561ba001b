//! Finds the commands on a key, in all that was played of a run.

use super::Session;
use crate::model::CommandView;
use flotilla_redis::keys_of;
use flotilla_sim::{ClientEvent, Operation, SimEventKind, Step};
use std::sync::Arc;

/// Of the newest commands, at least so many are kept.
const KEPT: usize = 500_000;

#[derive(Debug, Default)]
pub(super) struct Commands {
    /// With their steps, in order.
    newest: Vec<(u64, Arc<Operation>)>,
    /// The step of the first Redis command that went to the cluster.
    first: Option<u64>,
}

/// Whether a client sends a Redis command to the cluster in this step. The checker doesn't judge its reply.
#[must_use]
pub fn sends_command(step: &Step) -> bool {
    fn is_command(operation: &Operation) -> bool {
        match operation {
            Operation::Batch { operations } => operations.iter().any(is_command),
            other => matches!(other, Operation::Redis { .. }),
        }
    }
    step.events.iter().any(|event| {
        matches!(&event.kind, SimEventKind::Client(ClientEvent::Invoked(it)) if is_command(it))
    })
}

impl Commands {
    pub(super) fn observe(&mut self, step: &Step) {
        if self.first.is_none() && sends_command(step) {
            self.first = Some(step.number);
        }
        for event in &step.events {
            if let SimEventKind::Client(ClientEvent::Invoked(operation)) = &event.kind
                && matches!(
                    **operation,
                    Operation::Redis { .. } | Operation::Batch { .. }
                )
            {
                self.newest.push((step.number, Arc::clone(operation)));
            }
        }
        if self.newest.len() > 2 * KEPT {
            self.newest.drain(..KEPT);
        }
    }

    pub(super) fn forget_after(&mut self, step: u64) {
        self.first.take_if(|first| *first > step);
        self.newest
            .truncate(self.newest.partition_point(|(known, _)| *known <= step));
    }
}

/// The keys of a Redis command, or of those in a batch.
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
        self.log.commands.first.is_some_and(|first| first <= shown)
    }

    /// The newest Redis commands on a key, at most `max`.
    #[must_use]
    pub fn commands_on(&self, key: &str, max: usize) -> Vec<CommandView> {
        let is_plain = key
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b":_-.".contains(&byte));
        let names = |operation: &Operation| match operation {
            // Most commands need not be parsed.
            Operation::Redis { command, .. } if is_plain && !command.contains(key) => false,
            _ => redis_keys(operation).iter().any(|named| named == key),
        };
        let found = self
            .log
            .commands
            .newest
            .iter()
            .rev()
            .filter(|(_, operation)| names(operation));
        let view = |(step, operation): &(u64, Arc<Operation>)| CommandView {
            step: *step,
            time: self.timeline.time_of(*step).0,
            text: operation.to_string(),
        };
        found.take(max).map(view).collect()
    }
}
