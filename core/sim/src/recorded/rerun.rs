//! Plays commands and faults of a recording in a new simulated cluster.
//!
//! The cluster begins empty, so each seed draws its own timers. Its first leader takes the place of the recorded one.

use crate::connections::Traffic;
use crate::scenario::{Action, Scenario, TimedAction};
use crate::world::World;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use std::collections::VecDeque;
use std::sync::Arc;

/// From the first election to the first command.
const SETTLING: Duration = Duration::millis(200);
/// Settings can keep a cluster from ever answering.
const MAX_STEPS: u64 = 1_200_000;

/// Its times count from its own beginning.
#[derive(Clone, Debug, Default)]
pub struct Rerun {
    commands: Vec<Command>,
    faults: Vec<TimedAction>,
}

#[derive(Clone, Debug)]
struct Command {
    at: Instant,
    server: NodeId,
    connection: u32,
    lines: Vec<String>,
    follows_reply: bool,
    is_timed: bool,
}

#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct RerunResult {
    /// Of each timed command, until its reply or the end of its connection.
    pub waits: Vec<Duration>,
    pub elections: u64,
}

#[derive(Default)]
struct Connection<'a> {
    due: VecDeque<&'a Command>,
    /// For each line without a reply. Only the last one of a timed command has the time at which it was sent.
    open: VecDeque<Option<Instant>>,
}

impl Rerun {
    /// In the order of time. The lines are sent together. If the client had all earlier replies by `at`, as
    /// `replied_at` tells, it waits for them here too.
    pub fn add_command(
        &mut self,
        at: Instant,
        (server, connection): (NodeId, u32),
        lines: Vec<String>,
        replied_at: Instant,
    ) {
        self.commands.push(Command {
            at,
            server,
            connection,
            lines,
            follows_reply: replied_at <= at,
            is_timed: true,
        });
    }

    /// The same for a command that may wait for data. It is not timed, and should have a connection of its own.
    pub fn add_blocking(
        &mut self,
        at: Instant,
        (server, connection): (NodeId, u32),
        lines: Vec<String>,
    ) {
        self.commands.push(Command {
            at,
            server,
            connection,
            lines,
            follows_reply: true,
            is_timed: false,
        });
    }

    /// A kill, shutdown, restart, pause, resumption, isolation, healing or slow disk.
    #[doc(hidden)]
    pub fn add_action(&mut self, at: Instant, action: Action) {
        self.faults.push(TimedAction { at, action });
    }

    /// `None` if the cluster elects no leader, or does not finish.
    #[must_use]
    #[doc(hidden)]
    pub fn simulate(&self, mut scenario: Scenario, leader: NodeId) -> Option<RerunResult> {
        scenario.actions.clear();
        (scenario.clients.count, scenario.clients.connections) = (scenario.nodes, 0);
        let mut world = World::of(Arc::new(scenario));
        while world.leader().is_none() {
            world.take_step().filter(|step| step.number < MAX_STEPS)?;
        }
        let (elected, zero) = (
            world.leader()?,
            (world.now() + SETTLING).since(Instant::ZERO),
        );
        let placed = |node| {
            if node == leader {
                elected
            } else if node == elected {
                leader
            } else {
                node
            }
        };
        for TimedAction { at, mut action } in self.faults.iter().cloned() {
            if let Action::Kill { node }
            | Action::Restart { node }
            | Action::Pause { node }
            | Action::Resume { node }
            | Action::ShutDown { node }
            | Action::Isolate { node }
            | Action::SlowDisk { node, .. } = &mut action
            {
                *node = placed(*node);
            }
            world.add_action(TimedAction {
                at: at + zero,
                action,
            });
        }
        let (mut connections, mut waits) = (SmallMap::<u32, Connection<'_>>::new(), Vec::new());
        let mut rest = &self.commands[..];
        let is_awaited = |it: &Connection<'_>| it.open.iter().any(Option::is_some);
        while !rest.is_empty() || connections.values().any(is_awaited) {
            // An action that does nothing makes a step, at whose end the connections are served.
            if let Some(at) = rest.first().map(|next| next.at + zero)
                && world.next_time().is_none_or(|next| next > at)
            {
                world.add_action(TimedAction {
                    at,
                    action: Action::Simulate {},
                });
            }
            let step = world.take_step().filter(|step| step.number < MAX_STEPS)?;
            let now = step.time;
            let mut touched = Vec::new();
            for event in step.traffic() {
                let open = &mut connections.get_or_default(event.connection).open;
                let ended = match event.traffic {
                    Traffic::Reply(_) => open.len().min(1),
                    Traffic::Closed(_) => open.len(),
                    _ => 0,
                };
                waits.extend(open.drain(..ended).flatten().map(|sent| now.since(sent)));
                touched.push(event.connection);
            }
            while let [next, later @ ..] = rest
                && next.at + zero <= now
            {
                connections
                    .get_or_default(next.connection)
                    .due
                    .push_back(next);
                touched.push(next.connection);
                rest = later;
            }
            for connection in touched {
                connections
                    .get_or_default(connection)
                    .send(&mut world, &placed);
            }
        }
        Some(RerunResult {
            waits,
            elections: world.elections() - 1,
        })
    }
}

impl Connection<'_> {
    fn send(&mut self, world: &mut World, placed: &dyn Fn(NodeId) -> NodeId) {
        while let Some(&next) = self.due.front()
            && (self.open.is_empty() || !next.follows_reply)
        {
            self.due.pop_front();
            let (server, at) = (placed(next.server), world.now());
            if world.node(server).replica().is_none() {
                continue;
            }
            // A real server starts the clock when it reads the command, which a paused one does not.
            let is_timed = next.is_timed && !world.node(server).input_queue().is_paused();
            self.open.extend(
                (1..=next.lines.len())
                    .map(|line| (is_timed && line == next.lines.len()).then_some(at)),
            );
            world.act_on_connection(
                ClientId(server.0),
                &Action::Send {
                    client: ClientId(server.0),
                    lines: next.lines.clone(),
                    connection: next.connection,
                    node: Some(server),
                },
            );
            world.add_action(TimedAction {
                at,
                action: Action::Simulate {},
            });
        }
    }
}
