//! Clients of Sentinel learn of the leader that their server follows. They are closed if it has long had none, and
//! only then.

use flotilla_raft::Standing;
use flotilla_replica::ClientId;
use flotilla_sim::internal::Step;
use flotilla_sim::{ClosedBy, ConnectionEvent, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::{BTreeMap, VecDeque};

/// The times of `docs/failover.md`, with a margin.
const NAMES_LEADER: Duration = Duration::millis(300);
const NAMES_NONE: Duration = Duration::millis(1_300);
const CLOSES_EARLIEST: Duration = Duration::millis(1_500);
const CLOSES_LATEST: Duration = Duration::millis(2_500);

#[derive(Clone, Debug, Default)]
pub(super) struct Discovery {
    servers: BTreeMap<NodeId, Server>,
    connections: BTreeMap<(ClientId, u32), Connection>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Server {
    leader: Option<NodeId>,
    /// Since when it has run as a voter, without a pause and with this `leader`.
    since: Instant,
    had_leader_at: Instant,
}

#[derive(Clone, Debug, Default)]
struct Connection {
    /// For each command without a reply, whether it asks for the master.
    unanswered: VecDeque<bool>,
    /// When it first wrote or subscribed.
    works_since: Option<Instant>,
    is_subscriber: bool,
    /// Of a subscriber: the master that it must assume.
    master: Option<String>,
}

/// Other checks leave it alone.
pub(super) fn is_sentinel_message(event: &ConnectionEvent) -> bool {
    matches!(&event.traffic, Traffic::Message(bytes) if line(bytes, 4).starts_with('+'))
}

/// Of RESP2, from 0. Empty if there is none.
fn line(bytes: &[u8], place: usize) -> &str {
    let text = str::from_utf8(bytes).unwrap_or_default();
    text.lines().nth(place).unwrap_or_default()
}

impl Discovery {
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let now = world.now();
        for node in world.nodes() {
            let server = self.servers.entry(node.id()).or_default();
            let raft = node.replica().map(|replica| replica.raft());
            let raft = raft
                .filter(|raft| raft.standing() == Standing::Voter)
                .filter(|_| !node.input_queue().is_paused());
            let leader = raft.and_then(|raft| raft.recent_leader());
            if std::mem::replace(&mut server.leader, leader) != leader || raft.is_none() {
                server.since = now;
            }
            if leader.is_some() && now.since(server.since) > NAMES_LEADER {
                server.had_leader_at = now;
            }
        }
        let mut events = step.traffic();
        events.find_map(|event| {
            let server = world.server_of(event.client).map(|it| self.servers[&it]);
            let wrong = self.judge(now, event, server.unwrap_or_default())?;
            Some(format!("{} {wrong}", event.client))
        })
    }

    fn judge(&mut self, now: Instant, event: &ConnectionEvent, server: Server) -> Option<String> {
        let key = (event.client, event.connection);
        match &event.traffic {
            Traffic::Sent(words) => {
                let asks = words[0] == "SENTINEL";
                let subscribes = words[1..] == ["+switch-master"];
                if asks || subscribes {
                    self.connections.entry(key).or_default().is_subscriber = subscribes;
                }
                let own = self.connections.get_mut(&key)?;
                own.unanswered.push_back(asks);
                own.works_since = own.works_since.or((!asks).then_some(now));
                None
            }
            Traffic::Reply(bytes) => self.connections.get_mut(&key)?.judge(now, bytes, server),
            Traffic::Message(bytes) if line(bytes, 4) == "+switch-master" => {
                let words = Vec::from_iter(line(bytes, 6).split(' '));
                let (old, new) = (*words.get(1)?, *words.get(3)?);
                let known = self.connections.get_mut(&key)?.master.replace(new.into())?;
                (known != old || old == new)
                    .then(|| format!("hears of a switch from {old} to {new}, and knows {known}"))
            }
            Traffic::Closed(by) => {
                self.connections.remove(&key);
                let lasted = now.since(server.had_leader_at);
                (matches!(by, ClosedBy::CutOff(why) if why.contains("Sentinel"))
                    && lasted < CLOSES_EARLIEST)
                    .then(|| format!("is closed, and its server had a leader {lasted} ago"))
            }
            _ => None,
        }
    }
}

impl Connection {
    fn judge(&mut self, now: Instant, reply: &[u8], server: Server) -> Option<String> {
        let (has_asked, lasted) = (self.unanswered.pop_front()?, now.since(server.since));
        let worked_before = (self.works_since).is_some_and(|it| it < server.had_leader_at);
        let right = match server.leader {
            Some(leader) if lasted > NAMES_LEADER => leader.to_string(),
            None if lasted > CLOSES_LATEST && worked_before => {
                return Some(format!("stays at a server without a leader for {lasted}"));
            }
            None if lasted > NAMES_NONE && has_asked => String::new(),
            Some(_) | None => return None,
        };
        let found = match (has_asked, self.is_subscriber) {
            (true, _) => line(reply, 2),
            (false, true) => self.master.get_or_insert_with(|| right.clone()),
            (false, false) => return None,
        };
        (found != right).then(|| {
            format!("takes \"{found}\" for the master, and its server has followed \"{right}\" for {lasted}")
        })
    }
}
