//! Where the other servers are. A server connects to those that its settings list, and to each that
//! connects to it and tells its address. So a new or moved server needs no change in the settings
//! of the others.

use super::admission::Admission;
use super::older_releases::OlderReleases;
use super::peer::{self, Hello, Traffic};
use crate::inbox::Inbox;
use crate::security::tls::{self, Reader, Tls, Writer};
use crate::settings::ServerSettings;
use crate::system::dns::Lookup;
use crate::system::{accept, lock};
use flotilla_replica::Replica;
use flotilla_types::{ClusterId, Index, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::sync::Notify;

/// How many servers may connect, however few the settings list.
const MIN_SERVERS: usize = 9;

#[derive(Clone)]
pub struct NoConnection {
    pub why: String,
    /// Settings or certificates are wrong, so waiting does not help.
    pub is_refusal: bool,
}

/// A server's address, and a signal that restarts the attempts to connect to it.
type Destination = (Arc<Lookup>, Arc<Notify>);

pub struct Network {
    cluster: ClusterId,
    pub node: NodeId,
    pub tls: Option<Arc<Tls>>,
    pub admission: Admission,
    pub older_releases: OlderReleases,
    addresses: Mutex<BTreeMap<NodeId, Destination>>,
    failures: Mutex<BTreeMap<u32, NoConnection>>,
    /// The version of the protocol that the latest connection to each server has agreed on.
    versions: Mutex<BTreeMap<NodeId, u8>>,
    /// The servers that have shown since `take_working` that they are busy rather than down: they
    /// are sending a large message, or running a long command.
    working: Mutex<BTreeSet<NodeId>>,
    /// When each server has last said that it is in a long step.
    long_steps: Mutex<BTreeMap<NodeId, Instant>>,
}

impl Network {
    /// Connects and accepts until the runtime ends.
    pub fn start(
        settings: &ServerSettings,
        tls: Option<Arc<Tls>>,
        listener: TcpListener,
        inbox: &Inbox,
    ) -> Arc<Network> {
        let admission = Admission::new(settings.passwords.clone());
        let network = Network::new(settings.cluster, settings.node, tls, admission);
        for node in settings.nodes() {
            network.learn(node, &settings.address_of(node), inbox);
        }
        let max_connections = settings.servers.len().max(MIN_SERVERS) * accept::PER_SERVER;
        tokio::spawn(peer::accept(
            max_connections,
            Arc::clone(&network),
            listener,
            inbox.clone(),
        ));
        network
    }

    pub fn new(
        cluster: ClusterId,
        node: NodeId,
        tls: Option<Arc<Tls>>,
        admission: Admission,
    ) -> Arc<Network> {
        Arc::new(Network {
            cluster,
            node,
            tls,
            admission,
            older_releases: OlderReleases::default(),
            addresses: Mutex::default(),
            failures: Mutex::default(),
            versions: Mutex::default(),
            working: Mutex::default(),
            long_steps: Mutex::default(),
        })
    }

    /// Notes this server's level, which decides what its peers must be and prove.
    pub fn follow_level(&self, replica: &Replica) {
        if replica.applied().index > Index::ZERO {
            let level = replica.cache().level();
            self.admission.on_level(level.number());
            self.older_releases.on_applied(level);
        }
    }

    /// Sets a server's address, and returns whether it had one already.
    pub fn set_address(&self, node: NodeId, address: &str) -> bool {
        let mut addresses = lock(&self.addresses);
        let is_known = addresses.contains_key(&node);
        let (known, moved) = addresses
            .entry(node)
            .or_insert_with(|| (Lookup::new(address), Arc::default()));
        if known.address != address {
            *known = Lookup::new(address);
            moved.notify_waiters();
        }
        is_known
    }

    /// Restarts the attempts to reach `node`, which has just connected to this server. They may
    /// still be waiting at its former address.
    pub fn heard_from(&self, node: NodeId) {
        if let Some((_, moved)) = lock(&self.addresses).get(&node) {
            moved.notify_waiters();
        }
    }

    /// Records a server's address, and connects to it if it is new. A connection that works stays.
    pub fn learn(self: &Arc<Network>, node: NodeId, address: &str, inbox: &Inbox) {
        let was_known = self.set_address(node, address);
        if !was_known && node != self.node {
            for traffic in [Traffic::Messages, Traffic::Requests] {
                tokio::spawn(peer::connect(
                    self.hello(node, traffic),
                    Arc::clone(self),
                    inbox.clone(),
                ));
            }
            if self.admission.passwords.are_set() {
                tokio::spawn(peer::compare_passwords(node, Arc::clone(self)));
            }
        }
    }

    pub fn address(&self, node: NodeId) -> String {
        lock(&self.addresses)
            .get(&node)
            .map(|(lookup, _)| lookup.address.clone())
            .unwrap_or_default()
    }

    pub fn set_failure(&self, to: NodeId, why: Option<NoConnection>) {
        match why {
            Some(why) => lock(&self.failures).insert(to.0, why),
            None => lock(&self.failures).remove(&to.0),
        };
    }

    /// Returns the servers that this one can't reach, or that it refuses for their release.
    pub fn failures(&self) -> BTreeMap<u32, NoConnection> {
        let mut all = lock(&self.failures).clone();
        for (node, why) in self.older_releases.refusals() {
            all.entry(node.0).or_insert(NoConnection {
                why,
                is_refusal: true,
            });
        }
        all
    }

    pub fn set_version(&self, to: NodeId, version: u8) {
        lock(&self.versions).insert(to, version);
    }

    pub fn versions(&self) -> BTreeMap<NodeId, u8> {
        lock(&self.versions).clone()
    }

    pub fn note_working(&self, node: NodeId) {
        lock(&self.working).insert(node);
    }

    pub fn note_long_step(&self, node: NodeId) {
        self.note_working(node);
        lock(&self.long_steps).insert(node, Instant::now());
    }

    pub fn was_in_long_step(&self, node: NodeId, within: Duration) -> bool {
        lock(&self.long_steps)
            .get(&node)
            .is_some_and(|at| at.elapsed() < within)
    }

    pub fn take_working(&self) -> Vec<NodeId> {
        Vec::from_iter(std::mem::take(&mut *lock(&self.working)))
    }

    pub fn hello(&self, to: NodeId, traffic: Traffic) -> Hello {
        Hello {
            cluster: self.cluster,
            from: self.node,
            to,
            traffic,
        }
    }

    pub fn on_refused(&self, to: NodeId, address: SocketAddr) {
        if let Some((lookup, _)) = lock(&self.addresses).get(&to) {
            lookup.on_refused(address);
        }
    }

    pub async fn dial(&self, to: NodeId) -> io::Result<(Reader, Writer, SocketAddr)> {
        let known = lock(&self.addresses).get(&to).cloned();
        let (lookup, moved) = known.ok_or(io::ErrorKind::NotFound)?;
        let tls = self.tls.as_ref().map(|tls| tls.to_servers());
        let connect = async {
            let socket = lookup.connect().await?;
            let address = socket.peer_addr()?;
            let begun = tls::begin(socket, &lookup.address, tls).await;
            let (reader, writer) = begun.inspect_err(|_| lookup.on_refused(address))?;
            Ok((reader, writer, address))
        };
        tokio::select! {
            connected = connect => connected,
            () = moved.notified() => Err(io::ErrorKind::Interrupted.into()),
        }
    }
}
