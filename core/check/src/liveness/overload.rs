//! Checks that more clients never cause much lower throughput, or a write with an uncertain
//! outcome. It follows the applications that overload a cluster, until a fault interferes.

use super::health::are_majority;
use flotilla_replica::{ClientId, encoded_size};
use flotilla_sim::{
    Action, Application, Cause, ClientEvent, ConnectionEvent, Node, Payload, RetryReason,
    SimEventKind, Step, Traffic, World,
};
use flotilla_types::{Duration, Index, Instant, SmallSet};

/// The share of a smaller load's throughput that a larger load must reach.
const MIN_THROUGHPUT_PERCENT: u64 = 80;
/// How soon after the last reply a majority must have applied the whole log.
const NORMAL_WITHIN: Duration = Duration::secs(2);

#[derive(Clone, Debug, Default)]
pub(super) struct Overload {
    /// The loads so far, oldest first.
    loads: Vec<Load>,
    has_fault: bool,
    /// The number of elections when the first load began.
    elections: u64,
    /// The connections whose writes are large or costly.
    slow: SmallSet<(ClientId, u32)>,
    /// The time of the latest reply, and the end of the longest log then.
    last_reply: Option<(Instant, Index)>,
    /// The first violation. It is reported at the end of the load, unless there is a worse one.
    wrong: Option<String>,
}

#[derive(Clone, Copy, Debug)]
struct Load {
    application: Application,
    began: Instant,
    duration: Duration,
    connections: u32,
    /// The number of large or costly writes that succeeded.
    successes: u64,
    /// The work that they stand for: a job's bytes, or [`Application::BULK_BYTES`] for other
    /// writes.
    work: u64,
    uncertain: u64,
}

impl Load {
    /// Reports writes with an uncertain outcome. They matter because the client of an uncertain pop
    /// never gets its job.
    fn any_uncertain(&self) -> Option<String> {
        let Load {
            uncertain,
            successes,
            ..
        } = *self;
        let name = self.application.name();
        if uncertain > 0 {
            return Some(format!(
                "{uncertain} writes of `{name}` are uncertain, and {successes} succeed"
            ));
        }
        None
    }

    /// Returns the throughput, in writes of an average size.
    fn per_minute(&self) -> u64 {
        self.work * 60_000_000 / self.duration.0 / Application::BULK_BYTES
    }
}

/// Sums up the replies that have not crossed their links yet.
fn reply_bytes_in_flight(world: &World) -> u64 {
    let sizes = world.network().in_flight().map(|sent| match &sent.payload {
        Payload::Response(response) => encoded_size(response),
        _ => 0,
    });
    sizes.sum()
}

impl Overload {
    /// Observes a step, and reports a violation once the current load has ended.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        if let Cause::Action(action) = &step.cause {
            self.on_action(world, action);
        }

        if self.has_fault {
            return None;
        }
        let load = *self.loads.last()?;
        for event in &step.events {
            let wrong = match &event.kind {
                SimEventKind::Connection(event) => self.on_traffic(world, event),
                SimEventKind::Client(ClientEvent::Retried {
                    why: RetryReason::TimedOut,
                    attempt: 3..,
                    ..
                }) => Some(format!("{} repeats a request", event.place)),
                _ => None,
            };
            self.wrong = self.wrong.take().or(wrong);
        }

        if step.time <= load.began + load.duration {
            return None;
        }
        let has_elected = world.elections() > self.elections;
        let harms = [self.too_little_work(load), load.any_uncertain()];
        harms
            .into_iter()
            .flatten()
            .reduce(|one, other| format!("{one}; {other}"))
            .or_else(|| has_elected.then(|| "the load has caused an election".into()))
            .or_else(|| self.wrong.take())
            .or_else(|| self.still_behind(world))
    }

    pub(super) fn has_load(&self) -> bool {
        !self.loads.is_empty()
    }

    pub(super) fn is_judging(&self, now: Instant) -> bool {
        let latest = self.loads.last();
        !self.has_fault && latest.is_some_and(|load| now <= load.began + load.duration)
    }

    fn on_action(&mut self, world: &World, action: &Action) {
        let now = world.now();
        match (action, self.loads.last_mut()) {
            (
                &Action::RunApplication {
                    application:
                        application @ (Application::Bulk
                        | Application::LargeReplies
                        | Application::CostlyScripts),
                    duration,
                    connections,
                    ..
                },
                latest,
            ) => match latest {
                Some(load) if load.began == now => load.connections += connections,
                earlier => {
                    // A follower hands out jobs before the leader's replies have arrived. Those
                    // take up the link during the new load, so they count as its work.
                    let mut work = 0;
                    if let Some(earlier) = earlier {
                        work = reply_bytes_in_flight(world).min(earlier.work);
                        earlier.work -= work;
                    }
                    self.loads.push(Load {
                        application,
                        began: now,
                        duration,
                        connections,
                        successes: 0,
                        work,
                        uncertain: 0,
                    });
                }
            },
            (_, Some(load)) => self.has_fault |= now < load.began + load.duration,
            (_, None) => {}
        }

        if self.loads.first().is_some_and(|first| first.began == now) {
            self.elections = world.elections().max(1);
        }
    }

    fn on_traffic(&mut self, world: &World, event: &ConnectionEvent) -> Option<String> {
        let now = world.now();
        let client = event.client;
        let Traffic::Reply(reply) = &event.traffic else {
            if matches!(&event.traffic, Traffic::Sent(words) if words[0] == "MULTI" || words[0] == "EVAL")
            {
                self.slow.insert((client, event.connection));
            }
            return None;
        };

        let running = world.nodes().iter().filter_map(Node::replica);
        self.last_reply = Some((
            now,
            running
                .map(|replica| replica.raft().log().last().index)
                .max()?,
        ));
        let load = self.loads.last_mut()?;
        let is_slow = self.slow.contains(&(client, event.connection));
        // A transaction or a script that succeeds replies with an array.
        let is_success = is_slow && reply.starts_with(b"*") && now <= load.began + load.duration;
        if is_success {
            load.successes += 1;
            load.work += match load.application {
                Application::LargeReplies => reply.len() as u64,
                _ => Application::BULK_BYTES,
            };
        }
        load.uncertain += u64::from(reply.starts_with(b"-UNCERTAIN"));
        if reply.starts_with(b"-CLUSTERDOWN") && !is_slow {
            return Some(format!("a small write of {client} is refused"));
        }
        None
    }

    fn too_little_work(&self, load: Load) -> Option<String> {
        let smaller = self
            .loads
            .iter()
            .filter(|other| other.connections < load.connections);
        let best = smaller.max_by_key(|other| other.per_minute())?;
        if 100 * load.per_minute() < MIN_THROUGHPUT_PERCENT * best.per_minute() {
            return Some(format!(
                "{} connections get {} writes done in a minute, and {} got {} done",
                load.connections,
                load.per_minute(),
                best.connections,
                best.per_minute()
            ));
        }
        None
    }

    fn still_behind(&mut self, world: &World) -> Option<String> {
        let is_due = |(at, _): &mut (Instant, Index)| *at + NORMAL_WITHIN < world.now();
        let (_, last) = self.last_reply.take_if(is_due)?;
        let has_applied = |node| {
            world
                .node(node)
                .replica()
                .is_some_and(|replica| replica.applied().index >= last)
        };
        if !are_majority(world, has_applied) {
            return Some(format!(
                "{NORMAL_WITHIN} after the last reply, no majority has applied entry {last}"
            ));
        }
        None
    }
}
