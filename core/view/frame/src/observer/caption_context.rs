//! What the captions of recent events need to know from earlier steps.
//!
//! The event of a disk write doesn't name its entries. That of an answer doesn't know how long
//! its command had waited at a server before it became a request.

use crate::events::event_id;
use crate::explain::{entries, explain};
use crate::model::EventView;
use flotilla_replica::{ClientId, DiskQueue};
use flotilla_sim::{Answered, ClientEvent, Place, SimEvent, SimEventKind, Step, Traffic, World};
use flotilla_types::{Index, Instant, NodeId, SmallMap};
use std::collections::VecDeque;
use std::sync::Arc;

/// How many disk writes, and how many replies, are remembered. Older ones keep their plain
/// captions.
const MAX_REMEMBERED: usize = 64;
/// The number of a prompt's connection among those of its client. A prompt is where a visitor types
/// Redis commands.
pub const PROMPT: u32 = 1;

#[derive(Clone, Debug, Default)]
pub struct Context {
    /// The last entry that each server has stored.
    stored: SmallMap<NodeId, Index>,
    /// The first and the last entry that a disk write has stored, by its event.
    writes: SmallMap<u64, (Index, Index)>,
    /// When each prompt sent the commands that have no reply yet, oldest first.
    unanswered: SmallMap<ClientId, VecDeque<Instant>>,
    /// The replies at prompts, by the event of the cluster's answer.
    replies: SmallMap<u64, Reply>,
}

#[derive(Clone, Debug)]
struct Reply {
    client: ClientId,
    sent_at: Instant,
    answered: Arc<Answered>,
}

impl Context {
    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        for (event_index, event) in step.events.iter().enumerate() {
            if let (Place::Node(id), SimEventKind::WriteDurable { write }) =
                (event.place, &event.kind)
                && write.queue == DiskQueue::Log
                && let Some(stored) = self.newly_stored(world, id)
            {
                remember(&mut self.writes, event_id(step.number, event_index), stored);
            }
        }
        for replica in world.nodes().iter().filter_map(|node| node.replica()) {
            *self.stored.get_or_default(replica.id()) = replica.raft().durable_last();
        }

        for event in step.traffic().filter(|event| event.connection == PROMPT) {
            let unanswered = self.unanswered.get_or_default(event.client);
            match event.traffic {
                Traffic::Sent(_) => unanswered.push_back(step.time),
                Traffic::Closed(_) => unanswered.clear(),
                Traffic::Reply(_) => {
                    if let Some(sent_at) = unanswered.pop_front() {
                        self.on_reply(step, event.client, sent_at);
                    }
                }
                _ => {}
            }
        }
    }

    /// Finds the entries that a server has stored in the latest step, without those of a snapshot.
    fn newly_stored(&self, world: &World, id: NodeId) -> Option<(Index, Index)> {
        let raft = world.node(id).replica()?.raft();
        let first = self.stored.get(&id)?.next().max(raft.log().first());
        (first <= raft.durable_last()).then(|| (first, raft.durable_last()))
    }

    fn on_reply(&mut self, step: &Step, client: ClientId, sent_at: Instant) {
        for (event_index, event) in step.events.iter().enumerate() {
            if let SimEventKind::Client(ClientEvent::Answered(answered)) = &event.kind
                && event.place == Place::Client(client)
                && sent_at < answered.invoked_at
            {
                let reply = Reply {
                    client,
                    sent_at,
                    answered: Arc::clone(answered),
                };
                remember(&mut self.replies, event_id(step.number, event_index), reply);
            }
        }
    }

    /// Returns when a prompt sent the command that this event answers, or `None` if the command
    /// became a request at once.
    pub fn sent_at(&self, event: u64) -> Option<Instant> {
        Some(self.replies.get(&event)?.sent_at)
    }

    /// Improves an event's caption: a disk write names its entries, and an answer's duration counts
    /// from when the prompt sent the command.
    pub fn complete(&self, mut event: EventView) -> EventView {
        if let Some((first, last)) = self.writes.get(&event.id) {
            event.caption = format!("{} has stored {}.", event.place, entries(*first, *last));
        }

        if let Some(reply) = self.replies.get(&event.id) {
            let including_wait = Answered {
                invoked_at: reply.sent_at,
                ..(*reply.answered).clone()
            };
            let answer = SimEvent {
                place: Place::Client(reply.client),
                kind: SimEventKind::Client(ClientEvent::Answered(including_wait.into())),
            };
            event.caption = explain(&answer).caption;
        }
        event
    }
}

fn remember<T>(recent: &mut SmallMap<u64, T>, event: u64, value: T) {
    recent.insert(event, value);
    if recent.len() > MAX_REMEMBERED {
        recent.pop_first();
    }
}
