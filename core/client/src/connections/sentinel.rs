//! Every server answers as a Redis Sentinel, and names the leader as the master. Nothing here goes through the log.
//! <https://redis.io/docs/latest/develop/reference/sentinel-clients/>
//!
//! Every server takes every command, so an outdated answer is safe, and a change of the leader closes no connection.
//! A client must only leave a server that is cut off. It asks on one connection and works on another, maybe at another
//! server. So no server can tell which connections came by Sentinel, and servers tell each other whether any did.

use super::connection::Connection;
use super::host::{Closing, ConnectionHost};
use super::{Connections, Shared, Waiter};
use bytes::Bytes;
use flotilla_raft::Standing;
use flotilla_redis::{Error, Outcome, Value};
use flotilla_replica::Replica;
use flotilla_types::{Instant, NodeId, Term};
use std::collections::BTreeMap;

/// After this many election timeouts without a leader, a server names no master.
const NAMES_NONE_AFTER: u32 = 5;
/// After this many, it closes connections. Clients that got its address before have connected by then.
const CLOSES_AFTER: u32 = 10;

/// What a server tells the others for their answers to SENTINEL. Its host chooses the encoding.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Announcement {
    /// Where clients reach it: a name, or an IP address without brackets.
    pub host: String,
    pub port: u16,
    /// False for a server of an earlier release.
    pub is_sentinel: bool,
    /// See [`Connections::has_sentinel_clients`].
    pub has_sentinel_clients: bool,
}

impl Announcement {
    #[must_use]
    pub fn new(host: String, port: u16) -> Announcement {
        Announcement {
            host,
            port,
            is_sentinel: true,
            has_sentinel_clients: false,
        }
    }

    /// As it stands in messages.
    fn address(&self) -> String {
        format!("{} {}", self.host, self.port)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Sentinel {
    server: NodeId,
    name: String,
    announced: BTreeMap<NodeId, Announcement>,
    members: Vec<NodeId>,
    voters: usize,
    pub has_clients: bool,
    /// The latest that this server has followed.
    leader: Option<(Term, NodeId)>,
    /// A request could not be sent to it, and it has answered none since.
    is_leader_unreachable: bool,
    /// Election timeouts in a row. They are counted, so that a pause of this server counts as one.
    without_leader: u32,
    next_count: Instant,
    /// What subscribers know: the address of the latest master, and whether it is down.
    published: Option<(String, bool)>,
    has_changed: bool,
}

impl Sentinel {
    pub fn new(server: NodeId, name: String) -> Sentinel {
        Sentinel {
            server,
            name,
            announced: BTreeMap::new(),
            members: Vec::new(),
            voters: 0,
            has_clients: false,
            leader: None,
            is_leader_unreachable: false,
            without_leader: 0,
            next_count: Instant::ZERO,
            published: None,
            has_changed: false,
        }
    }

    pub fn deadline(&self) -> Option<Instant> {
        self.has_clients.then_some(self.next_count)
    }

    /// Without clients of Sentinel, connections stay and get errors.
    pub fn closes_connections(&self) -> bool {
        self.has_clients && self.without_leader >= CLOSES_AFTER
    }

    pub fn on_unreachable(&mut self, server: NodeId) {
        self.is_leader_unreachable |= self.follows(server);
    }

    pub fn on_response(&mut self, server: NodeId) {
        self.is_leader_unreachable &= !self.follows(server);
    }

    fn follows(&self, server: NodeId) -> bool {
        self.leader.is_some_and(|(_, leader)| leader == server)
    }

    /// `is_asking`: a request of this server has no answer yet.
    fn follow(&mut self, now: Instant, replica: &Replica, is_asking: bool) {
        let raft = replica.raft();
        let leader = raft.recent_leader().map(|leader| (raft.term(), leader));
        let is_new = leader.is_some() && leader != self.leader;
        let is_due = self.next_count <= now;
        if !is_new && !is_due && self.without_leader == 0 {
            return;
        }
        if is_new {
            (self.leader, self.is_leader_unreachable) = (leader, false);
        }
        if is_due {
            self.next_count = now + replica.config().raft.election_timeout_max;
        }
        let lacks_leader = leader.is_none()
            || raft.standing() == Standing::NonMember
            || self.is_leader_unreachable && is_asking
            || replica.metrics(now).leaderless_for.is_some();
        self.without_leader = match lacks_leader {
            true => self.without_leader.saturating_add(is_due.into()),
            false => 0,
        };
        self.members = raft.membership().members();
        self.voters = raft.membership().all_voters().len();
        self.has_changed = true;
    }

    /// A leader of release 0.1.0 announces nothing, so this server takes its place.
    fn master(&self) -> Option<&Announcement> {
        let (_, leader) = self.leader?;
        let known = (self.announced.get(&leader)).or(self.announced.get(&self.server));
        known.filter(|_| self.without_leader < NAMES_NONE_AFTER)
    }

    /// Each with its channel.
    fn take_messages(&mut self) -> Vec<(&'static str, String)> {
        if !std::mem::take(&mut self.has_changed) {
            return Vec::new();
        }
        let (name, master) = (&self.name, self.master().map(Announcement::address));
        let Some((old, was_down)) = self.published.take() else {
            self.published = master.map(|first| (first, false));
            return Vec::new();
        };
        let about_old = |channel| (channel, format!("master {name} {old}"));
        let messages = match &master {
            // node-redis ignores +switch-master, and asks again at +sdown. So that comes when the answer is new.
            Some(new) if *new != old => vec![
                about_old("+sdown"),
                ("+switch-master", format!("{name} {old} {new}")),
            ],
            Some(_) if was_down => vec![about_old("-sdown")],
            None if !was_down => vec![about_old("+sdown")],
            Some(_) | None => Vec::new(),
        };
        self.published = Some(master.map_or((old, true), |new| (new, false)));
        messages
    }

    /// `args` are the words behind SENTINEL.
    pub fn command(&mut self, args: &[Bytes]) -> Outcome {
        let reply = match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"MASTERS", []) => self.master_record().into_iter().collect(),
            (b"GET-MASTER-ADDR-BY-NAME", [name]) if *name != self.name => {
                return Ok(Value::NilArray);
            }
            (b"GET-MASTER-ADDR-BY-NAME", [_]) => self.master().map_or(Value::NilArray, |master| {
                Value::from_iter([master.host.clone(), master.port.to_string()].map(Value::text))
            }),
            (b"MASTER" | b"SENTINELS" | b"REPLICAS" | b"SLAVES", [name]) if *name != self.name => {
                return Err(Error::new(format_args!(
                    "No such master with that name. The setting `sentinel.name` is '{}'",
                    self.name
                )));
            }
            // After an error, node-redis asks the next server. After the flag s_down, it would ask this one again.
            (b"MASTER", [_]) => self.master_record().ok_or_else(|| {
                Error::new("this server has no leader, so it names no master: ask another one")
            })?,
            (b"SENTINELS", [_]) => self
                .other_sentinels()
                .map(|(node, other)| record(node.to_string(), other, "sentinel", []))
                .collect(),
            // Every server has the role `master`, and clients refuse a replica that says so.
            (b"REPLICAS" | b"SLAVES", [_]) => Value::Array(Vec::new()),
            _ => return Err(Error::subcommand("sentinel", &args[0])),
        };
        self.has_clients = true;
        Ok(reply)
    }

    fn other_sentinels(&self) -> impl Iterator<Item = (&NodeId, &Announcement)> {
        self.announced.iter().filter(|(node, other)| {
            other.is_sentinel && **node != self.server && self.members.contains(node)
        })
    }

    fn master_record(&self) -> Option<Value> {
        let (term, _) = self.leader?;
        let numbers = [
            ("config-epoch", term.0),
            ("num-slaves", 0),
            ("num-other-sentinels", self.other_sentinels().count() as u64),
            ("quorum", self.voters as u64 / 2 + 1),
        ];
        Some(record(self.name.clone(), self.master()?, "master", numbers))
    }
}

/// All its values are texts.
fn record<const N: usize>(
    name: String,
    server: &Announcement,
    flags: &str,
    numbers: [(&'static str, u64); N],
) -> Value {
    let first = [
        ("name", name),
        ("ip", server.host.clone()),
        ("port", server.port.to_string()),
        ("flags", flags.into()),
    ];
    let numbers = numbers.map(|(field, number)| (field, number.to_string()));
    let all = first.into_iter().chain(numbers);
    Value::fields(all.map(|(field, text)| (field, Value::text(text))))
}

impl<H: ConnectionHost> Connections<H> {
    /// For this server and each other one. Without any announcement, SENTINEL names no master.
    pub fn announce(&mut self, server: NodeId, announcement: Announcement) {
        let sentinel = &mut self.shared.sentinel;
        sentinel.has_clients |= announcement.has_sentinel_clients;
        sentinel.announced.insert(server, announcement);
        sentinel.has_changed = true;
    }

    /// Whether a client has used any server as a Sentinel. When that changes, the host tells the other servers at once.
    #[must_use]
    pub fn has_sentinel_clients(&self) -> bool {
        self.shared.sentinel.has_clients
    }

    pub(super) fn advance_sentinel(&mut self, replica: &Replica) {
        let shared = &mut self.shared;
        let (closed_before, is_asking) = (
            shared.sentinel.closes_connections(),
            !shared.calls.are_idle(),
        );
        shared.sentinel.follow(shared.now, replica, is_asking);
        for (channel, text) in shared.sentinel.take_messages() {
            shared.subscribers.publish_locally(channel, text);
        }
        if shared.sentinel.closes_connections() && !closed_before {
            for id in Vec::from_iter(self.all.keys().copied()) {
                self.change(id, |one, _| one.leaves_at_cut_off = true);
            }
        }
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Clients ask a Sentinel again when their connection ends, and not after an error. One that connects later may
    /// know no other server, so it gets its error first. It may also be redis-py, which retries at the same address.
    pub(super) fn close_if_cut_off(&mut self, shared: &mut Shared) {
        if self.leaves_at_cut_off && self.needs_cluster && shared.sentinel.closes_connections() {
            let why = "this server is cut off from the cluster, and clients of Sentinel must find another one";
            self.close(Closing::CutOff(why), shared);
            self.questions.truncate(self.asked);
            // Its client may repeat a write elsewhere, so this server must not send it after its return.
            let is_own = |waiter: &_| matches!(waiter, Waiter::Connection(id) if *id == self.id);
            shared.calls.withdraw(is_own);
        }
    }
}
