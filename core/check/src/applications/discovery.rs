//! Checks discovery through Redis Sentinel's commands. A server names the leader that it follows as
//! the master. Without a leader, it names another member, the substitute. It closes such clients if
//! it has long had no leader, and only then. A Sentinel-only port carries no data.

use super::timers_wrong_until;
use bytes::Bytes;
use flotilla_raft::Standing;
use flotilla_replica::ClientId;
use flotilla_sim::{Address, ClosedBy, ConnectionEvent, Step, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::{BTreeMap, VecDeque};

/// How soon a server must name a new leader. This and the following times are those of
/// `docs/use/failover.md`, with a margin. They hold for `USUAL_TIMEOUT`.
const NAMES_LEADER_WITHIN: Duration = Duration::millis(300);
/// How soon a server without a leader must name a substitute.
const NAMES_SUBSTITUTE_WITHIN: Duration = Duration::millis(1_300);
/// How long a server must keep naming the same substitute.
const SHORTEST_TURN: Duration = Duration::millis(700);
/// A server without a leader closes its Sentinel clients between this time and the next.
const CLOSES_EARLIEST: Duration = Duration::millis(1_500);
const CLOSES_LATEST: Duration = Duration::millis(2_500);

/// The longest election timeout of a real server by default.
const USUAL_TIMEOUT: Duration = Duration::millis(200);
/// The drift that the margins of the times above allow for.
const USUAL_DRIFT_PPM: u64 = 10_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct Discovery {
    servers: BTreeMap<NodeId, Server>,
    connections: BTreeMap<(ClientId, u32), Connection>,
    /// The latest substitute that a client got from a server, and when that last changed.
    turns: BTreeMap<(ClientId, NodeId), (NodeId, Option<Instant>)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Server {
    /// Its own id, if it must name another member while it has no leader.
    substitutes_for: Option<NodeId>,
    leader: Option<NodeId>,
    /// Since when it has run as a voter, without a pause or a planned wait, and with this `leader`,
    /// which it can reach.
    since: Instant,
    had_leader_at: Instant,
    /// Its longest election timeout.
    timeout: Duration,
    /// The end of the latest time in which its clock was of no use for counting timeouts.
    timers_wrong_until: Option<Instant>,
}

impl Server {
    /// Scales one of the times above to this server's timeout.
    fn limit(&self, usual: Duration) -> Duration {
        Duration(usual.0 * self.timeout.0 / USUAL_TIMEOUT.0)
    }
}

#[derive(Clone, Debug, Default)]
struct Connection {
    /// The names of the commands without a reply.
    unanswered: VecDeque<Bytes>,
    only_sentinel: bool,
    /// When it first wrote or subscribed.
    works_since: Option<Instant>,
    is_subscriber: bool,
    /// For a subscriber, the master that it must assume from the messages so far.
    master: Option<String>,
}

/// Tells whether the event is a Sentinel notification, which the other checks ignore.
pub(super) fn is_sentinel_message(event: &ConnectionEvent) -> bool {
    matches!(&event.traffic, Traffic::Message(bytes) if line(bytes, 4).starts_with('+'))
}

/// Returns line `index` of a RESP2 reply, counted from 0, or an empty string. The strings of an
/// array are in lines 2, 4, 6 and so on, so a message has its channel in line 4.
fn line(bytes: &[u8], index: usize) -> &str {
    let text = str::from_utf8(bytes).unwrap_or_default();
    text.lines().nth(index).unwrap_or_default()
}

/// Tells whether a server's requests reach its leader. If not, it steers its clients away once one
/// has failed, although it still hears that leader.
fn can_forward(world: &World, server: NodeId, leader: NodeId) -> bool {
    let network = world.network();
    let is_cut = network.is_cut(Address::Node(server), Address::Node(leader));
    server == leader || !(is_cut || network.is_undialable(leader))
}

impl Discovery {
    pub(super) fn has_clients(&self) -> bool {
        !self.connections.is_empty()
    }

    /// Tells whether the server of some Sentinel client must name its leader or a substitute.
    pub(super) fn is_judging(&self, world: &World) -> bool {
        self.connections
            .keys()
            .filter_map(|(client, _)| self.servers.get(&world.server_of(*client)?))
            .any(|server| {
                let lasted = world.now().since(server.since);
                match server.leader {
                    Some(_) => lasted > server.limit(NAMES_LEADER_WITHIN),
                    None => {
                        lasted > server.limit(NAMES_SUBSTITUTE_WITHIN)
                            && server.substitutes_for.is_some()
                    }
                }
            })
    }

    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let now = world.now();
        for node in world.nodes() {
            let server = self.servers.entry(node.id()).or_default();
            if let Some(replica) = node.replica() {
                server.timeout = replica.config().raft.election_timeout_max;
            }
            let raft = node.replica().map(|replica| replica.raft());
            let raft = raft.filter(|raft| {
                raft.standing() == Standing::Voter && !node.input_queue().stands_still()
            });
            let has_others = raft.is_some_and(|raft| raft.membership().all_voters().len() > 1);
            server.substitutes_for = has_others.then_some(node.id());

            let leader = raft.and_then(|raft| raft.recent_leader());
            let local_time = node.clock().at(now);
            let waits = (node.replica()).is_some_and(|own| own.is_in_planned_wait(local_time));
            let is_stranded = leader.is_some_and(|leader| !can_forward(world, node.id(), leader));
            if server.leader != leader || raft.is_none() || waits || is_stranded {
                server.since = now;
            }
            let earlier = server.timers_wrong_until;
            let wrong_until = timers_wrong_until(world, step, node.id(), USUAL_DRIFT_PPM, earlier);
            server.timers_wrong_until = wrong_until.or(earlier);
            if Some(now) <= server.timers_wrong_until {
                server.since = now;
            }
            server.leader = leader;
            if leader.is_some() && now.since(server.since) > server.limit(NAMES_LEADER_WITHIN) {
                server.had_leader_at = now;
            }
        }

        let mut events = step.traffic();
        events.find_map(|event| {
            let server = world.server_of(event.client).map(|id| self.servers[&id]);
            let wrong = self.judge(now, event, server.unwrap_or_default())?;
            Some(format!("{} {wrong}", event.client))
        })
    }

    fn judge(&mut self, now: Instant, event: &ConnectionEvent, server: Server) -> Option<String> {
        let key = (event.client, event.connection);
        match &event.traffic {
            Traffic::OpenedSentinel { .. } => {
                self.connections.entry(key).or_default().only_sentinel = true;
                None
            }
            Traffic::Sent(words) => {
                let is_sentinel_command = words[0] == "SENTINEL";
                if is_sentinel_command || words[1..] == ["+switch-master"] {
                    self.connections.entry(key).or_default();
                }

                let connection = self.connections.get_mut(&key)?;
                connection.is_subscriber |= words[0].ends_with(b"SUBSCRIBE");
                connection.unanswered.push_back(words[0].clone());
                let works =
                    connection.is_subscriber || !is_sentinel_command && !connection.only_sentinel;
                connection.works_since = connection.works_since.or(works.then_some(now));
                None
            }
            Traffic::Reply(bytes) => self.connections.get_mut(&key)?.judge(now, bytes, server),
            Traffic::Message(bytes) => self.connections.get_mut(&key)?.judge_message(bytes),
            Traffic::SubstituteNamed { member } => {
                let turn = self.turns.entry((event.client, server.substitutes_for?));
                let (before, since) = turn.or_insert((*member, None));
                if *before == *member {
                    return None;
                }
                *before = *member;

                // A server that has had a leader or has started meanwhile begins anew.
                let began = since.replace(now).filter(|began| {
                    *began > server.since + server.limit(NAMES_SUBSTITUTE_WITHIN)
                })?;
                let lasted = now.since(began);
                (lasted < SHORTEST_TURN).then(|| format!("gets another master after {lasted}"))
            }
            Traffic::Closed(by) => {
                self.connections.remove(&key);
                let lasted = now.since(server.had_leader_at);
                let is_cut_off = matches!(by, ClosedBy::CutOff(why) if why.contains("Sentinel"));
                let was_clock_wrong = server.timers_wrong_until > Some(server.had_leader_at);
                if !is_cut_off || was_clock_wrong || lasted >= server.limit(CLOSES_EARLIEST) {
                    return None;
                }
                Some(format!(
                    "is closed, and its server had a leader {lasted} ago"
                ))
            }
            _ => None,
        }
    }
}

impl Connection {
    fn judge_message(&mut self, bytes: &[u8]) -> Option<String> {
        // The pattern comes before the channel.
        let first = if line(bytes, 2) == "pmessage" { 6 } else { 4 };
        let channel = line(bytes, first);
        let text = line(bytes, first + 2);
        if self.only_sentinel && !text.contains("flotilla") {
            return Some(format!("gets \"{text}\" in {channel} from a Sentinel"));
        }

        if channel != "+switch-master" {
            return None;
        }

        let words = Vec::from_iter(text.split(' '));
        // The words are the master's name, its old host and port, and its new host and port.
        let old = *words.get(1)?;
        let new = *words.get(3)?;
        let known_master = self.master.replace(new.into())?;
        // The client may already know the new master: after a substitute, a switch is announced
        // even if the leader has stayed the same.
        if known_master != old && known_master != new || old == new {
            return Some(format!(
                "hears of a switch from {old} to {new}, and knows {known_master}"
            ));
        }
        None
    }

    fn judge(&mut self, now: Instant, reply: &[u8], server: Server) -> Option<String> {
        let command = self.unanswered.pop_front()?;
        let lasted = now.since(server.since);
        let is_wrong = match &command[..] {
            b"ROLE" => line(reply, 2) != "sentinel",
            b"SET" | b"PUBLISH" | b"MULTI" => !reply.starts_with(b"-ERR unknown command"),
            _ => false,
        };
        if self.only_sentinel && is_wrong {
            let command = command.escape_ascii();
            let reply = reply.escape_ascii();
            return Some(format!("gets {reply} for {command} from a Sentinel"));
        }

        let has_asked = command == "SENTINEL";
        let worked_before = self
            .works_since
            .is_some_and(|since| since < server.had_leader_at);
        let expected_master = match server.leader {
            Some(leader) if lasted > server.limit(NAMES_LEADER_WITHIN) => leader.to_string(),
            None if lasted > server.limit(CLOSES_LATEST) && worked_before => {
                return Some(format!("stays at a server without a leader for {lasted}"));
            }
            None if lasted > server.limit(NAMES_SUBSTITUTE_WITHIN) && has_asked => {
                let own_id = server.substitutes_for?.to_string();
                let found = line(reply, 2);
                if !found.is_empty() && found != own_id {
                    return None;
                }
                return Some(format!(
                    "gets no other member from {own_id}, which has had no leader for {lasted}"
                ));
            }
            Some(_) | None => return None,
        };
        let found = match (has_asked, self.is_subscriber) {
            (true, _) => line(reply, 2),
            (false, true) => self.master.get_or_insert_with(|| expected_master.clone()),
            (false, false) => return None,
        };
        if found != expected_master {
            return Some(format!(
                "takes \"{found}\" for the master, and its server has followed \
                 \"{expected_master}\" for {lasted}"
            ));
        }
        None
    }
}
