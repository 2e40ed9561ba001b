//! Measures how long clients wait. A request counts while it waits, so the measure rises during an
//! outage, and not only after it.

use flotilla_replica::ClientId;
use flotilla_sim::{ClientEvent, Place, SimEventKind, Step, Traffic, World};
use flotilla_types::{Duration, Instant, SmallMap};
use std::collections::VecDeque;

#[derive(Clone, Debug, Default)]
pub(super) struct Waits {
    /// When each unanswered request was sent, oldest first, by client and connection. Direct
    /// requests have no connection. A command that blocks on purpose has no time, nor have those
    /// behind it.
    open: SmallMap<(ClientId, Option<u32>), VecDeque<Option<Instant>>>,
    /// The longest wait that has ended in the current span.
    ended: Duration,
}

impl Waits {
    /// Returns the longest wait in the current span, if that ends at `now`.
    pub fn longest(&self, now: Instant) -> Duration {
        let oldest = self.open.values().filter_map(|open| *open.front()?).min();
        self.ended.max(now.since(oldest.unwrap_or(now)))
    }

    /// Ends the current span, and returns its longest wait.
    pub fn end_span(&mut self, now: Instant) -> Duration {
        let longest = self.longest(now);
        self.ended = Duration::ZERO;
        longest
    }

    pub fn observe(&mut self, world: &World, step: &Step) {
        let now = step.time;
        for event in &step.events {
            match (event.place, &event.kind) {
                // The commands of a simulated connection are timed by its traffic.
                (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(request)))
                    if !world.is_of_connection(client, request) =>
                {
                    let open = self.open.get_or_default((client, None));
                    open.push_back(Some(now));
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answer))) => {
                    self.end((client, None), Some(answer.invoked_at), now);
                }
                (_, SimEventKind::Connection(event)) => {
                    self.on_traffic((event.client, Some(event.connection)), &event.traffic, now);
                }
                // In a recording, server N counts as client N, and its requests end with it.
                (
                    Place::Node(node),
                    SimEventKind::Killed { .. }
                    | SimEventKind::Stopped { .. }
                    | SimEventKind::NotRecorded
                    | SimEventKind::Started { .. },
                ) if world.is_replay() => _ = self.open.remove(&(ClientId(node.0), None)),
                (_, SimEventKind::SimulationBegins) => self.open.clear(),
                _ => {}
            }
        }
    }

    fn on_traffic(&mut self, sender: (ClientId, Option<u32>), traffic: &Traffic, now: Instant) {
        match traffic {
            Traffic::Sent(words) => {
                let open = self.open.get_or_default(sender);
                let blocks = open.back() == Some(&None)
                    || (!words.is_empty() && flotilla_redis::blocking(words).is_some());
                open.push_back((!blocks).then_some(now));
            }
            Traffic::Reply(_) => {
                if let Some(&oldest) = self.open.get(&sender).and_then(VecDeque::front) {
                    self.end(sender, oldest, now);
                }
            }
            Traffic::Closed(_) => _ = self.open.remove(&sender),
            _ => {}
        }
    }

    /// Ends the wait of a request that was sent at `sent`.
    fn end(&mut self, sender: (ClientId, Option<u32>), sent: Option<Instant>, now: Instant) {
        if let Some(open) = self.open.get_mut(&sender)
            && let Some(position) = open.iter().position(|time| *time == sent)
        {
            open.remove(position);
            self.ended = self.ended.max(now.since(sent.unwrap_or(now)));
        }
    }
}
