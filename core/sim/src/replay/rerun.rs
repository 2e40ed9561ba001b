//! Plays commands and faults of a recording in a new simulated cluster.
//!
//! The cluster begins anew, so each seed draws its own timers. Its first leader takes the place of
//! the recorded one.

use crate::connections::Traffic;
use crate::scenario::{Action, MAX_CONNECTIONS, Scenario, TimedAction, bounds};
use crate::world::World;
use crate::world::step::{Cause, SimEvent, SimEventKind, Step};
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;

/// The time from the first election to the first command.
const WARM_UP: Duration = Duration::millis(200);
/// The step limit of a rerun, because bad settings can keep a cluster from ever answering.
const MAX_STEPS: u64 = 1_200_000;
const MAX_CLIENTS: u32 = 64;
/// The key that stands in for the unknown contents of the cache.
const FILLER: &str = "rest-of-the-cache";
/// An upper bound for the memory of `FILLER` without its value, in bytes.
const KEY_RESERVE: u64 = 256;

/// A client, and the number of one of its connections.
type Socket = (ClientId, u32);

/// The commands and faults to play again. Its times count from its own beginning.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Rerun {
    commands: Vec<Command>,
    faults: Vec<(Instant, Action)>,
    content: Vec<String>,
    memory: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command {
    at: Instant,
    server: NodeId,
    connection: u32,
    lines: Vec<String>,
    follows_reply: bool,
    is_timed: bool,
}

#[derive(Clone, Debug, Default)]
pub struct RerunResult {
    /// The latency of each timed command, until its reply or the end of its connection.
    pub waits: Vec<Duration>,
    pub elections: u64,
}

#[derive(Default)]
struct Connection<'a> {
    due: VecDeque<&'a Command>,
    /// An item for each unanswered line. For the last line of a timed command, it is the sending
    /// time.
    open: VecDeque<Option<Instant>>,
}

/// Which of a connection's open commands have ended.
#[derive(Clone, Copy)]
enum Ended {
    /// The oldest one has its reply.
    Oldest,
    /// The connection was closed or refused.
    All,
}

impl Ended {
    /// Returns how many of `open` commands have ended.
    fn count(self, open: usize) -> usize {
        match self {
            Ended::Oldest => open.min(1),
            Ended::All => open,
        }
    }
}

impl Rerun {
    /// Adds a command, whose lines are sent together. Calls must be in the order of time. If the
    /// client had all earlier replies by `at`, as `replied_at` tells, it waits for them here too.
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

    /// Adds a blocking command. It is not timed, and should have a connection of its own.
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

    /// Adds a fault, or its end.
    pub fn add_action(&mut self, at: Instant, action: Action) {
        self.faults.push((at, action));
    }

    /// Sets what the cache has before the first command: `lines` write some keys, and one more key
    /// takes the rest of `memory`.
    pub fn fill(&mut self, lines: Vec<String>, memory: u64) {
        self.content = lines;
        self.memory = memory;
    }

    /// Plays the commands and faults. Returns `None` if the cluster elects no leader, or does not
    /// finish.
    #[must_use]
    pub fn simulate(&self, scenario: Scenario, leader: NodeId) -> Option<RerunResult> {
        self.observe(scenario, leader, &mut |_, _| ()).1
    }

    /// Like `simulate`, but reports each step after the first election and the filling of the
    /// cache. The scenario of the returned world repeats the run.
    pub fn observe(
        &self,
        mut scenario: Scenario,
        leader: NodeId,
        observe_step: &mut dyn FnMut(&World, &Step),
    ) -> (World, Option<RerunResult>) {
        scenario.actions.clear();
        let sockets = self.sockets(scenario.nodes);
        let clients = sockets.values().map(|(client, _)| client.0);
        scenario.clients.count = clients.fold(scenario.nodes, u32::max);
        scenario.clients.connections = 0;
        let mut world = World::new(Arc::new(scenario));
        let result = self.play(&mut world, leader, &sockets, observe_step);
        (world, result)
    }

    /// Assigns a simulated socket to each recorded connection. A server gets further clients if it
    /// has more connections than one client may have.
    fn sockets(&self, nodes: u32) -> SmallMap<u32, Socket> {
        let mut sockets = SmallMap::new();
        let mut counts = SmallMap::<NodeId, u32>::new();
        let is_known = |command: &&Command| (1..=nodes).contains(&command.server.0);
        for command in self.commands.iter().filter(is_known) {
            sockets.get_or_insert_with(command.connection, || {
                let count = counts.get_or_default(command.server);
                let further = *count / MAX_CONNECTIONS % (MAX_CLIENTS / nodes);
                let number = *count % MAX_CONNECTIONS + 1;
                *count += 1;
                (ClientId(command.server.0 + nodes * further), number)
            });
        }
        sockets
    }

    fn play(
        &self,
        world: &mut World,
        leader: NodeId,
        sockets: &SmallMap<u32, Socket>,
        observe_step: &mut dyn FnMut(&World, &Step),
    ) -> Option<RerunResult> {
        while world.leader().is_none() {
            next_step(world)?;
        }

        // The elected leader and the recorded one swap places.
        let elected = world.leader()?;
        let map_node = |node| match node {
            _ if node == leader => elected,
            _ if node == elected => leader,
            _ => node,
        };

        self.fill_cache(world, (ClientId(leader.0), 1), elected)?;
        let start = world.now() + WARM_UP;
        let elections = world.elections();
        let time_offset = start.since(Instant::ZERO);
        self.add_faults(world, time_offset, &map_node);

        let mut connections = SmallMap::<Socket, Connection<'_>>::new();
        let mut waits = Vec::new();
        let mut rest = &self.commands[..];
        let is_awaited = |connection: &Connection<'_>| connection.open.iter().any(Option::is_some);
        while !rest.is_empty() || connections.values().any(is_awaited) {
            if let [next, later @ ..] = rest
                && world
                    .next_time()
                    .is_none_or(|step| step > next.at + time_offset)
            {
                if let Some(socket) = sockets.get(&next.connection) {
                    let connection = connections.get_or_default(*socket);
                    connection.due.push_back(next);
                    connection.send(world, *socket, next.at + time_offset, &map_node);
                }
                rest = later;
                continue;
            }
            let step = next_step(world)?;
            observe_step(world, &step);
            for (socket, ended) in ended_commands(&step) {
                let connection = connections.get_or_default(socket);
                let sent_at = connection.open.drain(..ended.count(connection.open.len()));
                waits.extend(sent_at.flatten().map(|sent| step.time.since(sent)));
                connection.send(world, socket, step.time, &map_node);
            }
        }

        Some(RerunResult {
            waits,
            elections: world.elections() - elections,
        })
    }

    fn add_faults(
        &self,
        world: &mut World,
        time_offset: Duration,
        map_node: &dyn Fn(NodeId) -> NodeId,
    ) {
        let nodes = world.nodes().len() as u32;
        for (at, mut action) in self.faults.iter().cloned() {
            for node in action.servers_mut() {
                *node = map_node(*node);
            }
            let at = at + time_offset;
            if action.validate(nodes, 0).is_ok() {
                world.add_action(TimedAction { at, action });
            }
        }
    }

    fn fill_cache(&self, world: &mut World, socket: Socket, leader: NodeId) -> Option<()> {
        for lines in self.content.chunks(bounds::AT_ONCE) {
            send_and_wait(world, socket, leader, lines)?;
        }

        // Grow the filler in a few rounds. A value takes an eighth more memory than it has bytes,
        // so each round adds 8/9 of what is missing. The first leaves room for the key.
        let mut length = 0;
        for reserve in [KEY_RESERVE, 0, 0, 0] {
            let used = world.node(leader).replica()?.cache().memory();
            let more = self.memory.saturating_sub(used + reserve) * 8 / 9;
            if more == 0 {
                break;
            }
            length += more;
            send_and_wait(
                world,
                socket,
                leader,
                &[format!("SETRANGE {FILLER} {} x", length - 1)],
            )?;
        }
        Some(())
    }
}

/// Sends the lines to the leader, and runs until each has its reply.
fn send_and_wait(
    world: &mut World,
    socket: Socket,
    leader: NodeId,
    lines: &[String],
) -> Option<()> {
    world.add_action(send_action(world.now(), socket, leader, lines));
    let mut open = lines.len();
    while open > 0 {
        let step = next_step(world)?;
        for (_, ended) in ended_commands(&step) {
            open -= ended.count(open);
        }
    }
    Some(())
}

fn next_step(world: &mut World) -> Option<Step> {
    world.step().filter(|step| step.number < MAX_STEPS)
}

/// Returns the connections on which commands have ended in this step.
fn ended_commands(step: &Step) -> impl Iterator<Item = (Socket, Ended)> {
    let is_refusal = |event: &SimEvent| matches!(event.kind, SimEventKind::ActionRefused { .. });
    let refused = match &step.cause {
        Cause::Action(action) if step.events.iter().any(is_refusal) => match **action {
            Action::Send {
                client, connection, ..
            } => Some(((client, connection), Ended::All)),
            _ => None,
        },
        _ => None,
    };
    let replied = step.traffic().filter_map(|event| {
        let socket = (event.client, event.connection);
        match event.traffic {
            Traffic::Reply(_) => Some((socket, Ended::Oldest)),
            Traffic::Closed(_) => Some((socket, Ended::All)),
            _ => None,
        }
    });
    replied.chain(refused)
}

fn send_action(
    at: Instant,
    (client, connection): Socket,
    server: NodeId,
    lines: &[String],
) -> TimedAction {
    let action = Action::Send {
        client,
        lines: lines.to_vec(),
        connection,
        node: Some(server),
    };
    TimedAction { at, action }
}

impl Connection<'_> {
    /// Sends the due commands that wait for no reply. The world must have no step left before `at`.
    fn send(
        &mut self,
        world: &mut World,
        socket: Socket,
        at: Instant,
        map_node: &dyn Fn(NodeId) -> NodeId,
    ) {
        while let Some(&next) = self.due.front()
            && (self.open.is_empty() || !next.follows_reply)
        {
            self.due.pop_front();
            let server = map_node(next.server);
            let at = at.max(world.now());
            if world.node(server).replica().is_none() {
                continue;
            }
            // A real server measures latency from when it reads a command. A paused one reads none,
            // so commands sent to it are not timed.
            let is_timed = next.is_timed && !world.node(server).input_queue().is_paused();
            self.open.extend(
                (1..=next.lines.len())
                    .map(|line| (is_timed && line == next.lines.len()).then_some(at)),
            );
            world.add_action(send_action(at, socket, server, &next.lines));
        }
    }
}
