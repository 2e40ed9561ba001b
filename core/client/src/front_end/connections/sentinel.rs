//! Every server answers as a Redis Sentinel, and names the leader as the master. Nothing here goes
//! through the log. <https://redis.io/docs/latest/develop/reference/sentinel-clients/>
//!
//! Every server takes every command, so an outdated answer is safe, and a change of the leader
//! closes no connection. A client must only leave a server that is cut off. It asks on one
//! connection and works on another, maybe at another server. So no server can tell which
//! connections came by Sentinel, and servers tell each other whether any did.
//!
//! `substitute.rs` says whom a server without a leader names, and `port.rs` what differs at a port
//! for Sentinel alone.
//!
//! When a server follows a new leader, it publishes `+sdown` for the former one, and
//! `+switch-master`. After a second without a leader it publishes `+sdown`. If the same leader
//! returns, `-sdown` follows, and `+switch-master` if the server has named another member
//! meanwhile. Those other members are not published, because that would move clients that have a
//! healthy master. On the clients' port, a pattern gets these messages only if its sole wildcard
//! stands for the leading `+` or `-`.

mod port;
mod substitute;

use super::connection::Connection;
use super::host::{Closing, ConnectionHost};
use super::{Connections, ConnectionsConfig, Shared, Waiter};
use bytes::Bytes;
use flotilla_raft::Standing;
use flotilla_redis::{Error, Outcome, Value};
use flotilla_replica::Replica;
use flotilla_types::{Instant, NodeId, Term};
use std::collections::BTreeMap;
use substitute::Substitutes;

/// After this many election timeouts without a leader, a server names a substitute.
pub const GIVES_UP_LEADER_AFTER: u32 = 5;
/// After this many, it closes connections. Clients that got its address before have connected by
/// then.
const CLOSES_AFTER: u32 = 10;

/// What a server tells the others for their answers to SENTINEL. Its host chooses the encoding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announcement {
    /// Where clients reach it: a name, or an IP address without brackets.
    pub host: String,
    pub port: u16,
    /// See [`Connections::has_sentinel_clients`].
    pub has_sentinel_clients: bool,
    /// The host and number of its [port that is only a Sentinel](ConnectionHost::is_only_sentinel).
    pub sentinel_address: Option<(String, u16)>,
}

impl Announcement {
    /// Returns the server's Sentinel address at the same kind of port that the client has asked at.
    fn as_sentinel(&self, only_sentinel: bool) -> Option<(&str, u16)> {
        if only_sentinel {
            self.sentinel_address
                .as_ref()
                .map(|(host, port)| (&host[..], *port))
        } else {
            Some((&self.host, self.port))
        }
    }

    /// Formats the address as Sentinel's messages have it.
    fn address(&self) -> String {
        format!("{} {}", self.host, self.port)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Sentinel {
    server: NodeId,
    name: String,
    announced: BTreeMap<NodeId, Announcement>,
    substitutes: Substitutes,
    members: Vec<NodeId>,
    majority: usize,
    pub has_clients: bool,
    /// The latest leader that this server has followed.
    leader: Option<(Term, NodeId)>,
    /// A request could not be sent to the leader, which has answered none since.
    is_leader_unreachable: bool,
    /// How many election timeouts in a row have passed without a leader. They are counted one by
    /// one, and not computed from the clock, so that a pause of this server counts as one.
    without_leader: u32,
    next_count: Instant,
    published: Option<Published>,
    has_changed: bool,
}

/// What subscribers know about the latest master.
#[derive(Clone, Debug)]
struct Published {
    address: String,
    is_down: bool,
}

impl Sentinel {
    pub fn new(config: &ConnectionsConfig) -> Sentinel {
        Sentinel {
            server: config.server,
            name: config.master_name.clone(),
            announced: BTreeMap::new(),
            substitutes: Substitutes::default(),
            members: Vec::new(),
            majority: 1,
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

    /// Tells whether this server has been cut off long enough to close connections. Without clients
    /// of Sentinel, connections stay and get errors.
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

    /// Tracks the leader, and how long there has been none. `is_asking` says that a request of this
    /// server has no answer yet.
    fn follow(&mut self, now: Instant, replica: &Replica, is_asking: bool) {
        let raft = replica.raft();
        let leader = raft.recent_leader().map(|leader| (raft.term(), leader));
        let is_new = leader.is_some() && leader != self.leader;
        let is_due = self.next_count <= now;
        if !is_new && !is_due && self.without_leader == 0 {
            return;
        }

        if is_new {
            self.leader = leader;
            self.is_leader_unreachable = false;
        }
        if is_due {
            self.next_count = now + replica.config().raft.election_timeout_max;
        }

        let lacks_leader = leader.is_none()
            || raft.standing() == Standing::NonMember
            || self.is_leader_unreachable && is_asking
            || replica.metrics(now).leaderless_for.is_some();
        self.without_leader = if replica.is_in_planned_wait(now) {
            // This server is not cut off, so it begins to count again before it closes connections.
            self.without_leader.min(GIVES_UP_LEADER_AFTER)
        } else if lacks_leader {
            self.without_leader.saturating_add(is_due.into())
        } else {
            0
        };

        self.members = raft.membership().members();
        self.majority = raft.membership().all_voters().len() / 2 + 1;
        self.has_changed = true;
    }

    /// Returns the leader's address, unless there has been no leader for too long. If the leader
    /// has announced nothing, this server takes its place.
    fn master(&self) -> Option<&Announcement> {
        let (_, leader) = self.leader?;
        if self.without_leader >= GIVES_UP_LEADER_AFTER {
            return None;
        }
        self.announced
            .get(&leader)
            .or(self.announced.get(&self.server))
    }

    /// Picks another member to name while there is no master. The former leader has the last turn,
    /// because it may be the one that has failed.
    fn substitute(&mut self, now: Instant) -> Option<NodeId> {
        if self.master().is_some() {
            return None;
        }
        let mut others = self.members.clone();
        others.retain(|member| *member != self.server);
        others.sort_by_key(|member| self.follows(*member));
        self.substitutes.name(now, &others, self.majority)
    }

    /// Returns the messages to publish, each with its channel. A substitute is not published: it is
    /// a guess, and Jedis listens to all servers, so it would leave the master that a healthy one
    /// has named.
    fn take_messages(&mut self) -> Vec<(&'static str, String)> {
        if !self.has_changed {
            return Vec::new();
        }
        self.has_changed = false;

        let name = &self.name;
        let master = self.master().map(Announcement::address);
        let old = self.published.take();
        let mut messages = Vec::new();
        let Some(new) = master else {
            if let Some(Published {
                address: old,
                is_down: false,
            }) = &old
            {
                messages.push(("+sdown", format!("master {name} {old}")));
            }
            self.published = old.map(|old| Published {
                is_down: true,
                ..old
            });
            return messages;
        };

        // If a substitute was named, publish a switch away from it even if the master is unchanged.
        // Otherwise the client library Jedis would stay there for ever, even when it is down.
        let substitutes = self.substitutes.end().into_iter();
        let mut left = substitutes
            .map(|member| self.announced[&member].address())
            .find(|address| *address != new);
        match old {
            // node-redis ignores +switch-master, and asks again at +sdown. So publish +sdown now,
            // when asking again finds the new master.
            Some(Published { address: old, .. }) if old != new => {
                messages.push(("+sdown", format!("master {name} {old}")));
                left = Some(old);
            }
            Some(Published {
                address: old,
                is_down: true,
            }) => messages.push(("-sdown", format!("master {name} {old}"))),
            Some(_) | None => {}
        }

        messages.extend(left.map(|left| ("+switch-master", format!("{name} {left} {new}"))));
        self.published = Some(Published {
            address: new,
            is_down: false,
        });
        messages
    }

    /// Runs SENTINEL with these arguments. Returns the reply, and the substitute that it names.
    fn command(
        &mut self,
        now: Instant,
        args: &[Bytes],
        only_sentinel: bool,
    ) -> Result<(Value, Option<NodeId>), Error> {
        let subcommand = args[0].to_ascii_uppercase();
        // Valkey 8 has a second name for each of these.
        let subcommand: &[u8] = match &subcommand[..] {
            b"PRIMARIES" => b"MASTERS",
            b"PRIMARY" => b"MASTER",
            b"GET-PRIMARY-ADDR-BY-NAME" => b"GET-MASTER-ADDR-BY-NAME",
            given => given,
        };

        let mut substitute = None;
        let mut master = |sentinel: &mut Sentinel| {
            substitute = sentinel.substitute(now);
            let other = substitute.map(|member| &sentinel.announced[&member]);
            other.or(sentinel.master()).cloned()
        };
        let reply = match (subcommand, &args[1..]) {
            (b"MASTERS", []) => Value::from_iter(
                master(self).map(|master| self.master_record(&master, only_sentinel)),
            ),
            (b"GET-MASTER-ADDR-BY-NAME", [name]) if *name != self.name => {
                return Ok((Value::NilArray, None));
            }
            (b"GET-MASTER-ADDR-BY-NAME", [_]) => master(self).map_or(Value::NilArray, |master| {
                Value::from_iter([master.host, master.port.to_string()].map(Value::text))
            }),
            (b"MASTER" | b"SENTINELS" | b"REPLICAS" | b"SLAVES", [name]) if *name != self.name => {
                return Err(Error::new(format_args!(
                    "No such master with that name. The setting `sentinel.name` is '{}'",
                    self.name
                )));
            }
            // Without a master, reply with an error, after which node-redis asks the next server.
            // After a record with the flag s_down, it would ask this one again.
            (b"MASTER", [_]) => {
                let master = master(self).ok_or_else(|| {
                    Error::new("this server has no leader, so it names no master: ask another one")
                })?;
                self.master_record(&master, only_sentinel)
            }
            (b"SENTINELS", [_]) => self
                .other_sentinels(only_sentinel)
                .map(|(node, address)| record(node.to_string(), address, "sentinel", []))
                .collect(),
            // List no replicas, because every server answers ROLE with `master`, and clients refuse
            // such a replica.
            (b"REPLICAS" | b"SLAVES", [_]) => Value::Array(Vec::new()),
            _ => return Err(refusal(&args[0])),
        };

        self.has_clients = true;
        Ok((reply, substitute))
    }

    fn other_sentinels(&self, only_sentinel: bool) -> impl Iterator<Item = (NodeId, (&str, u16))> {
        let others = self
            .announced
            .iter()
            .filter(|(node, _)| **node != self.server && self.members.contains(node));
        others.filter_map(move |(node, other)| Some((*node, other.as_sentinel(only_sentinel)?)))
    }

    fn master_record(&self, master: &Announcement, only_sentinel: bool) -> Value {
        let others = self.other_sentinels(only_sentinel).count();
        let numbers = [
            ("config-epoch", self.leader.map_or(0, |(term, _)| term.0)),
            ("num-slaves", 0),
            ("num-other-sentinels", others as u64),
            ("quorum", self.majority as u64),
        ];
        let address = (&master.host[..], master.port);
        record(self.name.clone(), address, "master", numbers)
    }
}

/// Returns the error for an unsupported subcommand, with advice on what to use instead.
fn refusal(subcommand: &Bytes) -> Error {
    let name = subcommand.to_ascii_uppercase();
    let advice = match &name[..] {
        b"FAILOVER" => "to make another server the master, run `flotilla transfer`",
        b"CKQUORUM" => "to see whether a majority is running, run `flotilla status`",
        b"MONITOR" | b"REMOVE" | b"RESET" => {
            "a server watches only its own cluster. To change the members, run `flotilla member`"
        }
        b"SET" | b"CONFIG" | b"FLUSHCONFIG" => {
            "the settings `sentinel.*` and `raft.*` are read when a server starts"
        }
        _ => return Error::subcommand("sentinel", subcommand),
    };
    Error::new(format_args!(
        "Flotilla has no SENTINEL {}: {advice}",
        name.escape_ascii()
    ))
}

/// Builds Sentinel's description of a server, a map whose values are all strings.
fn record<const N: usize>(
    name: String,
    (host, port): (&str, u16),
    flags: &str,
    numbers: [(&'static str, u64); N],
) -> Value {
    let first = [
        ("name", name),
        ("ip", host.into()),
        ("port", port.to_string()),
        ("flags", flags.into()),
    ];
    let numbers = numbers.map(|(field, number)| (field, number.to_string()));
    let all = first.into_iter().chain(numbers);
    Value::fields(all.map(|(field, text)| (field, Value::text(text))))
}

impl<H: ConnectionHost> Connections<H> {
    /// Sets the address of a server. The host calls it for this server and each other one. Without
    /// any announcement, SENTINEL names no master.
    ///
    /// The host repeats it for each report of that server. A server without a leader prefers those
    /// that were announced last.
    pub fn announce(&mut self, server: NodeId, announcement: Announcement) {
        let sentinel = &mut self.shared.sentinel;
        sentinel.has_clients |= announcement.has_sentinel_clients;
        sentinel.announced.insert(server, announcement);
        sentinel.substitutes.on_heard(self.shared.now, server);
        sentinel.has_changed = true;
    }

    /// Tells whether a client has used any server as a Sentinel. When that changes, the host tells
    /// the other servers at once.
    #[must_use]
    pub fn has_sentinel_clients(&self) -> bool {
        self.shared.sentinel.has_clients
    }

    /// Returns the value of `master0` in INFO. `None` while this server has no leader.
    #[must_use]
    pub fn describe_master(&self) -> Option<String> {
        let sentinel = &self.shared.sentinel;
        let Announcement { host, port, .. } = sentinel.master()?;
        let name = &sentinel.name;
        let count = sentinel.other_sentinels(true).count() + 1;
        Some(format!(
            "name={name},status=ok,address={host}:{port},slaves=0,sentinels={count}"
        ))
    }

    pub(super) fn advance_sentinel(&mut self, replica: &Replica) {
        let shared = &mut self.shared;
        let closed_before = shared.sentinel.closes_connections();
        let is_asking = !shared.batcher.are_idle();
        shared.sentinel.follow(shared.now, replica, is_asking);
        for (channel, text) in shared.sentinel.take_messages() {
            shared.subscribers.publish_locally(channel, text);
        }
        if shared.sentinel.closes_connections() && !closed_before {
            for id in Vec::from_iter(self.by_id.keys().copied()) {
                self.change(id, |connection, _| connection.leaves_at_cut_off = true);
            }
        }
    }
}

impl<H: ConnectionHost> Connection<H> {
    pub(super) fn ask_sentinel(&mut self, args: &[Bytes], shared: &mut Shared) -> Outcome {
        let only_sentinel = self.host.is_only_sentinel();
        let (reply, substitute) = shared.sentinel.command(shared.now, args, only_sentinel)?;
        self.substitute = substitute.or(self.substitute);
        Ok(reply)
    }

    /// Closes the connection if this server is cut off, because clients ask a Sentinel again only
    /// when their connection ends, and not after an error. A client that connects later gets an
    /// error first: it may know no other server, or be redis-py, which retries at the same address.
    pub(super) fn close_if_cut_off(&mut self, shared: &mut Shared) {
        if self.leaves_at_cut_off && self.needs_cluster && shared.sentinel.closes_connections() {
            let why = "this server is cut off from the cluster, and clients of Sentinel must find another one";
            self.close(Closing::CutOff(why), shared);
            self.pending.truncate(self.in_flight);
            // Its client may repeat a write elsewhere, so withdraw this connection's writes. They
            // must not be sent once this server reaches the cluster again.
            let is_own = |waiter: &_| matches!(waiter, Waiter::Connection(id) if *id == self.id);
            shared.batcher.withdraw(is_own);
        }
    }
}
