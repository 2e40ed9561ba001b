//! Flotilla's side of the consensus benchmark: servers in one thread, with messages in memory and
//! disks without delay.

use bytes::Bytes;
use flotilla_core::raft::{Config, EventLevel, Membership, Message, Output, Raft, Restored, Role};
use flotilla_core::types::{Index, Instant, NodeId};
use std::collections::VecDeque;
use std::sync::Arc;

struct Cluster {
    servers: Vec<Raft>,
    in_flight: VecDeque<(NodeId, NodeId, Message)>,
    out: Output,
    now: Instant,
}

/// Commits `proposals` entries, with `window` of them in flight.
pub(crate) fn run(level: EventLevel, servers: u64, window: u64, proposals: u64) {
    let ids: Vec<NodeId> = (1..=servers as u32).map(NodeId).collect();
    let config = Arc::new(Config::default());
    let start = |id: &NodeId| {
        let setup = (Arc::clone(&config), 1);
        let bootstrap = Membership::of_voters(&ids);
        let restored = Restored {
            bootstrap,
            ..Restored::default()
        };
        Raft::new(*id, setup, restored, Instant::ZERO)
    };
    let servers = ids.iter().map(start).collect();
    let in_flight = VecDeque::new();
    let out = Output {
        level,
        ..Output::default()
    };
    let mut cluster = Cluster {
        servers,
        in_flight,
        out,
        now: Instant::ZERO,
    };
    cluster.elect();

    let payload = Bytes::from(vec![7; 128]);
    let first = cluster.servers[0].commit().0;
    let mut proposed = 0;
    let mut committed = 0;
    while committed < proposals {
        let room = (window - (proposed - committed)).min(proposals - proposed);
        cluster.propose(&payload, room);
        proposed += room;
        cluster.deliver();
        committed = cluster.servers[0].commit().0 - first;
    }
    let log = cluster.servers[0].log();
    assert_eq!(log.last().index, Index(first + proposals));
}

impl Cluster {
    fn elect(&mut self) {
        let deadline = self.servers[0].deadline();
        self.now = deadline.expect("a voter waits for a leader");
        self.servers[0].on_deadline(self.now, &mut self.out);
        self.settle(0);
        self.deliver();
        assert!(
            matches!(self.servers[0].role(), Role::Leader(_)),
            "the first server leads"
        );
    }

    fn propose(&mut self, payload: &Bytes, count: u64) {
        let payloads = vec![payload.clone(); count as usize];
        self.servers[0]
            .propose(self.now, &payloads, &mut self.out)
            .expect("it leads");
        self.settle(0);
    }

    fn deliver(&mut self) {
        while let Some((from, to, message)) = self.in_flight.pop_front() {
            let index = to.0 as usize - 1;
            self.servers[index].on_message(self.now, from, message, &mut self.out);
            self.settle(index);
        }
    }

    /// Finishes disk writes at once and forwards messages.
    fn settle(&mut self, index: usize) {
        let server = &mut self.servers[index];
        if !self.out.records.is_empty() {
            self.out.records.clear();
            server.on_durable(self.now, server.records_issued(), &mut self.out);
            self.out.records.clear();
        }
        let from = server.id();
        let sent = self
            .out
            .messages
            .drain(..)
            .map(|(to, message)| (from, to, message));
        self.in_flight.extend(sent);
        self.out.events.clear();
        self.out.reads.clear();
    }
}
