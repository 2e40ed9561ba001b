//! The simulated network. Each message in flight can be dropped, delayed, duplicated or delivered
//! now.
//!
//! A message takes its link's delay. If the link's bandwidth is limited (`limits.rs`), it first
//! waits for those before it, and for the time of its own bytes (`queues.rs`). A link may also pass
//! only small messages (`stalls.rs`).

mod bandwidth;
mod delivery;
mod dialing;
pub(crate) mod latency;
mod limits;
pub(crate) mod message_kind;
pub(crate) mod message_name;
mod queues;
mod stalls;
mod usage;

pub use bandwidth::Bandwidth;
pub use limits::{LinkLimits, Route, Sites};
pub use stalls::STALL_LASTS;
pub use usage::LinkUsage;

use flotilla_replica::{
    ClientId, Envelope, ModelRequest, ModelResponse, Request, Response, SLOW_MESSAGE, encoded_size,
    has_room_behind,
};
use flotilla_types::{
    ConfigError, Duration, Instant, NodeId, NumberMap, Rng, Settings, SmallMap, SmallSet,
    StableHash, settings,
};
use latency::Latency;
use limits::Limits;
use message_kind::MessageKind;
use queues::{Queues, Traffic, Unsent};
use serde::{Deserialize, Serialize};
use stalls::Stalls;
use std::sync::Arc;

settings! {
    /// How the network behaves.
    pub struct NetworkConfig {
        /// How long a message between two servers takes. Each link delivers messages in order, as
        /// TCP does.
        latency: Latency = Latency::Uniform(Duration::millis(2), Duration::millis(8)),
            in Duration::ZERO..=Latency::MAX;
        /// The one-way latency between a server and a client or the model service.
        client_latency: Latency = Latency::Uniform(Duration::millis(1), Duration::millis(4)),
            in Duration::ZERO..=Latency::MAX;
        /// The probability that a message is lost.
        loss_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// The probability that a message is duplicated. The second copy has its own latency, and
        /// may be lost or arrive out of order.
        duplication_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// The probability that a message may be reordered. Such a message can overtake earlier
        /// messages, and does not delay later ones.
        reordering_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// How long a server batches inputs before it handles them in one step, as a real server
        /// does under load. 0 disables batching.
        gather: Duration = Duration::ZERO, in Duration::ZERO..=Duration::millis(10);
    }
}

impl NetworkConfig {
    /// # Errors
    /// The first field that is out of its range.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_ranges()
    }

    /// Draws the delay of a message, and whether it is lost.
    fn draw(
        &self,
        from: Address,
        to: Address,
        limits: Option<&LinkLimits>,
        rng: &mut Rng,
    ) -> (Duration, bool) {
        let usual = match (from, to) {
            (Address::Node(_), Address::Node(_)) => &self.latency,
            _ => &self.client_latency,
        };
        let latency = limits.and_then(|limits| limits.latency.as_ref());
        let loss_ppm = limits.and_then(|limits| limits.loss_ppm);
        (
            latency.unwrap_or(usual).draw(rng),
            rng.chance(loss_ppm.unwrap_or(self.loss_ppm)),
        )
    }
}

/// The number of a message, counted over the whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct MessageId(pub u64);

impl core::fmt::Display for MessageId {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "#{}", self.0)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Address {
    Node(NodeId),
    Client(ClientId),
    Model,
}

impl Address {
    /// Adds the address to the hash that seeds a link.
    fn added_to(self, hash: StableHash) -> StableHash {
        match self {
            Address::Node(node) => hash.number(0_u8).number(node.0),
            Address::Client(client) => hash.number(1_u8).number(client.0),
            Address::Model => hash.number(2_u8),
        }
    }
}

impl core::fmt::Display for Address {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Address::Node(node) => node.fmt(f),
            Address::Client(client) => client.fmt(f),
            Address::Model => f.write_str("model"),
        }
    }
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Payload {
    /// A message between two servers.
    Peer(Envelope),
    Request(Request),
    Response(Response),
    /// A request from a leader to the model service.
    Question(ModelRequest),
    /// An answer from the model service.
    Advice(ModelResponse),
}

impl Payload {
    /// Returns the encoded size, in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        match self {
            Payload::Peer(envelope) => encoded_size(envelope),
            Payload::Request(request) => encoded_size(request),
            Payload::Response(response) => encoded_size(response),
            Payload::Question(question) => encoded_size(question),
            Payload::Advice(advice) => encoded_size(advice),
        }
    }

    fn traffic(&self) -> Traffic {
        match self {
            Payload::Peer(_) => Traffic::Messages,
            _ => Traffic::Requests,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InFlight {
    pub id: MessageId,
    /// Its place among the messages of its kind on its link, from 1. Duplicates count too.
    pub number: u32,
    pub from: Address,
    pub to: Address,
    pub payload: Payload,
    pub sent_at: Instant,
    /// The step that sent it, which is the cause of its arrival.
    pub sent_step: u64,
    pub arrives_at: Instant,
    /// The network will lose it before it arrives.
    pub will_be_lost: bool,
    /// The original, if this is a duplicate.
    pub copy_of: Option<MessageId>,
}

/// Links, cuts, and messages in flight. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Network {
    config: NetworkConfig,
    seed: u64,
    links: SmallMap<(Address, Address), Link>,
    in_flight: NumberMap<Box<InFlight>>,
    sent: u64,
    /// The links that are cut, and since when.
    cuts: SmallMap<(NodeId, NodeId), Instant>,
    /// See `dialing.rs`.
    undialable: SmallSet<NodeId>,
    limits: Arc<Limits>,
    queues: Queues,
    stalls: Stalls,
}

/// The two servers whose link a message uses; `None` for a client or the model that has a machine
/// of its own.
type Servers = Option<(NodeId, NodeId)>;

/// One direction between two addresses. It has its own random streams, so one link never changes
/// what another one draws.
#[derive(Clone, Debug)]
struct Link {
    rng: Rng,
    /// The stream for duplicates, so that they don't shift what the originals draw.
    copies: Rng,
    /// The stream for messages that keep no order, for the same reason.
    reordering: Rng,
    newest_arrival: Instant,
    /// The number of messages sent so far, for each kind.
    sent: [u32; MessageKind::ALL.len()],
}

impl Link {
    /// Counts a message, and returns its [`InFlight::number`].
    fn count(&mut self, payload: &Payload) -> u32 {
        let sent = &mut self.sent[payload.kind() as usize];
        *sent += 1;
        *sent
    }
    /// Delays an arrival as needed, so that the message overtakes no earlier one.
    fn keep_order(&mut self, arrival: Instant) -> Instant {
        self.newest_arrival = self.newest_arrival.max(arrival);
        self.newest_arrival
    }
}

fn servers(from: Address, to: Address) -> Servers {
    match (from, to) {
        (Address::Node(from), Address::Node(to)) if from != to => Some((from, to)),
        _ => None,
    }
}

impl Network {
    #[must_use]
    pub fn new(config: NetworkConfig, seed: u64) -> Network {
        let links = SmallMap::new();
        let in_flight = NumberMap::new();
        Network {
            config,
            seed,
            links,
            in_flight,
            sent: 0,
            cuts: SmallMap::new(),
            undialable: SmallSet::new(),
            limits: Arc::default(),
            queues: Queues::default(),
            stalls: Stalls::default(),
        }
    }

    pub(super) fn with_sites(self, sites: Sites) -> Network {
        let limits = Arc::new(Limits::new(sites));
        Network { limits, ..self }
    }

    /// Returns a link's limits. Those that it lacks come from the connection between its sites.
    #[must_use]
    pub fn limits(&self, from: NodeId, to: NodeId) -> LinkLimits {
        self.limits.of(from, to).0
    }

    /// Returns the current sites, which actions may have changed.
    #[must_use]
    pub fn sites(&self) -> &Sites {
        &self.limits.sites
    }

    pub(super) fn site_of(&self, node: NodeId) -> Option<&str> {
        self.limits.site_of(node)
    }

    /// Returns the directions that have limits of their own.
    #[must_use]
    pub fn limited_routes(&self) -> &SmallMap<Route, LinkLimits> {
        &self.limits.routes
    }

    /// Returns the usage of a route's busiest queue. It is `None` unless the bandwidth is limited,
    /// and was used since the limits last changed.
    #[must_use]
    pub fn usage(&self, route: &Route, now: Instant) -> Option<LinkUsage> {
        self.queues.usage(route, now)
    }

    /// Tells whether the link's queued messages will take longer than `SLOW_MESSAGE` to leave.
    pub(super) fn carries_large(&self, from: NodeId, to: NodeId, now: Instant) -> bool {
        self.queues.is_busy_until((from, to), now + SLOW_MESSAGE)
    }

    /// Follows a change of the limits: messages that have not left use the new bandwidth. Returns
    /// each with its old and its new time of arrival.
    fn requeue(&mut self, now: Instant) -> Vec<(MessageId, Instant, Instant)> {
        let unsent = self.queues.take(now);
        let unsent = Vec::from_iter(
            unsent
                .into_iter()
                .filter_map(|unsent| Some((unsent, self.in_flight.remove(unsent.id.0)?))),
        );

        // Recompute each link's latest arrival without the unsent messages.
        for (_, message) in &unsent {
            if let Some(link) = self.links.get_mut(&(message.from, message.to)) {
                link.newest_arrival = now;
            }
        }
        for message in self.in_flight.values() {
            if let Some(link) = self.links.get_mut(&(message.from, message.to)) {
                link.newest_arrival = link.newest_arrival.max(message.arrives_at);
            }
        }

        let mut moved = Vec::new();
        for (unsent, mut message) in unsent {
            let (from, to) = unsent.link;
            let (limits, route) = self.limits.of(from, to);
            let leaves_at = limits.bandwidth.map_or(now, |bandwidth| {
                let (_, leaves_at) = self.queues.push(route, bandwidth, unsent, now);
                leaves_at
            });
            let before = message.arrives_at;
            message.arrives_at = leaves_at + unsent.delay;
            if let Some(link) = self.links.get_mut(&(message.from, message.to)) {
                message.arrives_at = link.keep_order(message.arrives_at);
            }
            moved.push((unsent.id, before, message.arrives_at));
            self.in_flight.get_or_insert_with(unsent.id.0, || message);
        }
        moved
    }

    /// Returns the bytes in the sender's queue if that is full, or `None` if it has room.
    fn full_queue(&mut self, servers: Servers, payload: &Payload, now: Instant) -> Option<u64> {
        let unsent = self.unsent(servers, payload.traffic(), now);
        (!has_room_behind(unsent)).then_some(unsent)
    }

    fn unsent(&mut self, servers: Servers, traffic: Traffic, now: Instant) -> u64 {
        let Some((from, to)) = servers else {
            return 0;
        };
        if self.limits.is_empty() {
            return 0;
        }
        let (_, route) = self.limits.of(from, to);
        self.queues.unsent(&(route, traffic), (from, to), now)
    }

    /// Puts a message in flight. The caller removes it with [`Network::remove`] when it arrives.
    pub fn send(
        &mut self,
        (from, to): (Address, Address),
        payload: Payload,
        (now, step): (Instant, u64),
    ) -> &InFlight {
        let (message, _) = self.send_between(from, to, servers(from, to), payload, now, step);
        message
    }

    /// Sends over the link between `servers`. Returns the message, and how long it is queued.
    fn send_between(
        &mut self,
        from: Address,
        to: Address,
        servers: Servers,
        payload: Payload,
        now: Instant,
        step: u64,
    ) -> (&InFlight, Duration) {
        self.sent += 1;
        let id = MessageId(self.sent);
        let stream = to.added_to(from.added_to(StableHash::of(self.seed)));
        let new_link = || Link {
            rng: Rng::new(stream.finish()),
            copies: Rng::new(stream.text("copies").finish()),
            reordering: Rng::new(stream.text("disorder").finish()),
            newest_arrival: Instant::ZERO,
            sent: [0; _],
        };
        let link = self.links.get_or_insert_with((from, to), new_link);

        let limited = if self.limits.is_empty() {
            None
        } else {
            servers
        };
        let limited = limited.map(|(from, to)| (self.limits.of(from, to), (from, to)));
        let limits = limited.as_ref().map(|((limits, _), _)| limits);
        let (delay, will_be_lost) = self.config.draw(from, to, limits, &mut link.rng);
        let mut begins = now;
        let mut leaves_at = now;
        if let Some(((limits, route), link)) = limited
            && let Some(bandwidth) = limits.bandwidth
        {
            let traffic = payload.traffic();
            let bytes = payload.size();
            let unsent = Unsent {
                id,
                link,
                traffic,
                bytes,
                delay,
            };
            (begins, leaves_at) = self.queues.push(route, bandwidth, unsent, now);
        }

        let mut arrives_at = leaves_at + delay;
        if !link.reordering.chance(self.config.reordering_ppm) {
            arrives_at = link.keep_order(arrives_at);
        }
        let message = Box::new(InFlight {
            id,
            number: link.count(&payload),
            from,
            to,
            payload,
            sent_at: now,
            sent_step: step,
            arrives_at,
            will_be_lost,
            copy_of: None,
        });
        (
            self.in_flight.get_or_insert_with(id.0, || message),
            begins.since(now),
        )
    }

    /// Sends a message over another connection: it waits for none, and delays none behind it.
    fn send_out_of_band(
        &mut self,
        from: Address,
        to: Address,
        payload: Payload,
        now: Instant,
        step: u64,
    ) -> Option<&mut InFlight> {
        let limits = servers(from, to).map(|(from, to)| self.limits(from, to));
        let link = self.links.get_mut(&(from, to))?;
        let (delay, will_be_lost) = self
            .config
            .draw(from, to, limits.as_ref(), &mut link.copies);

        self.sent += 1;
        let message = InFlight {
            id: MessageId(self.sent),
            number: link.count(&payload),
            from,
            to,
            payload,
            sent_at: now,
            sent_step: step,
            arrives_at: now + delay,
            will_be_lost,
            copy_of: None,
        };
        Some(
            self.in_flight
                .get_or_insert_with(self.sent, || Box::new(message)),
        )
    }

    /// Sends a message whose arrival is known, and whether it will be lost then.
    pub(super) fn send_with_arrival(
        &mut self,
        link: (Address, Address),
        payload: Payload,
        sent: (Instant, u64),
        arrives_at: Instant,
        will_be_lost: bool,
    ) -> MessageId {
        let id = self.send(link, payload, sent).id;
        if let Some(message) = self.in_flight.get_mut(id.0) {
            message.arrives_at = arrives_at;
            message.will_be_lost = will_be_lost;
        }
        id
    }

    /// Draws whether the network duplicates the message that was just sent.
    pub(crate) fn draw_duplicate(&mut self, from: Address, to: Address) -> bool {
        let ppm = self.config.duplication_ppm;
        let link = self.links.get_mut(&(from, to));
        link.is_some_and(|link| link.copies.chance(ppm))
    }

    /// Sends a second copy now, as if over another connection: it keeps no order, and delays no
    /// message behind it. `None` if the message is not in flight.
    pub fn duplicate(
        &mut self,
        original: MessageId,
        (now, step): (Instant, u64),
    ) -> Option<&InFlight> {
        let original = self.get(original)?.clone();
        let copy =
            self.send_out_of_band(original.from, original.to, original.payload, now, step)?;
        copy.copy_of = Some(original.id);
        Some(copy)
    }

    /// Removes a message from the network.
    pub fn remove(&mut self, id: MessageId) -> Option<Box<InFlight>> {
        self.in_flight.remove(id.0)
    }

    /// Delays a message. Returns the old and the new time of arrival.
    pub fn delay(&mut self, id: MessageId, by: Duration) -> Option<(Instant, Instant)> {
        let message = self.in_flight.get_mut(id.0)?;
        let before = message.arrives_at;
        message.arrives_at = before + by;
        Some((before, message.arrives_at))
    }

    /// Makes a message arrive now, even if the network would have lost it. Returns the old time of
    /// arrival.
    pub(crate) fn deliver_now(&mut self, id: MessageId, now: Instant) -> Option<Instant> {
        let message = self.in_flight.get_mut(id.0)?;
        message.will_be_lost = false;
        Some(std::mem::replace(&mut message.arrives_at, now))
    }

    #[must_use]
    pub fn get(&self, id: MessageId) -> Option<&InFlight> {
        self.in_flight.get(id.0).map(Box::as_ref)
    }

    /// Lists the messages in flight, oldest first.
    pub fn in_flight(&self) -> impl Iterator<Item = &InFlight> {
        self.in_flight.values().map(Box::as_ref)
    }

    /// Cuts one direction between two servers. Returns false if it was cut already.
    pub fn cut(&mut self, from: NodeId, to: NodeId, now: Instant) -> bool {
        let is_new = !self.cuts.contains_key(&(from, to));
        self.cuts.get_or_insert_with((from, to), || now);
        is_new
    }

    pub(crate) fn cut_since(&self, from: NodeId, to: NodeId) -> Option<Instant> {
        self.cuts.get(&(from, to)).copied()
    }

    #[must_use]
    pub fn is_cut(&self, from: Address, to: Address) -> bool {
        match (from, to) {
            (Address::Node(from), Address::Node(to)) => {
                self.cuts.contains_key(&(from, to))
                    || (from != to && self.is_undialable(from) && self.is_undialable(to))
            }
            _ => false,
        }
    }

    pub fn cuts(&self) -> impl Iterator<Item = (NodeId, NodeId)> + '_ {
        let unconnected = self
            .unconnected()
            .filter(|cut| !self.cuts.contains_key(cut));
        self.cuts.keys().copied().chain(unconnected)
    }

    /// Undoes one cut. Returns false if there was none.
    pub fn mend(&mut self, from: NodeId, to: NodeId) -> bool {
        self.cuts.remove(&(from, to)).is_some()
    }

    /// Undoes all cuts and returns their number. All servers can be dialed again.
    pub fn heal(&mut self) -> usize {
        let cuts = self.cuts().count();
        self.cuts = SmallMap::new();
        self.undialable = SmallSet::new();
        cuts
    }
}

#[cfg(test)]
mod tests {
    use super::{Address, Network, NetworkConfig, Payload};
    use bytes::Bytes;
    use flotilla_cache::Query;
    use flotilla_replica::{ClientId, Consistency, Request, RequestBody};
    use flotilla_types::{Instant, NodeId};

    /// How many messages arrive before one that was sent earlier over the same link.
    fn overtakings(reordering_ppm: u32) -> usize {
        let config = NetworkConfig {
            reordering_ppm,
            ..NetworkConfig::default()
        };
        let mut network = Network::new(config, 5);
        let from = Address::Client(ClientId(1));
        let to = Address::Node(NodeId(1));

        let mut newest = Instant::ZERO;
        let mut overtakings = 0;
        for n in 0..100 {
            let body = RequestBody::Read {
                query: Query::Get { key: Bytes::new() },
                consistency: Consistency::Quorum,
            };
            let payload = Payload::Request(Request {
                client: ClientId(1),
                id: n,
                body,
            });
            let sent = network.send((from, to), payload, (Instant(n * 100), n));
            assert!(sent.arrives_at > sent.sent_at);
            overtakings += usize::from(sent.arrives_at < newest);
            newest = newest.max(sent.arrives_at);
        }
        overtakings
    }

    #[test]
    fn messages_of_one_link_keep_their_order_unless_reordering_is_on() {
        assert_eq!(overtakings(0), 0);
        let few = overtakings(100_000);
        let all = overtakings(1_000_000);
        assert!(0 < few && few < all, "{few}, {all}");
    }
}
