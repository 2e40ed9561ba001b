//! Tests of a few servers whose messages are delivered by hand.

use crate::{
    Config, Entry, Event, Membership, Message, Output, Payload, Raft, Restored, Role, Snapshot,
};
use bytes::Bytes;
use flotilla_types::{Duration, Index, InjectedBug, Instant, Mutants, NodeId, Position, Term};
use std::collections::VecDeque;
use std::sync::Arc;

mod busy_peers;
mod clocks;
mod elections;
mod flow_control;
mod histories;
mod leases;
mod membership;
mod old_disk;
mod promises;
mod raft;
mod reads;
mod rejoin;
mod replication;
mod slow_disk;
mod snapshots;
mod start_check;
mod transfer;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);
const N4: NodeId = NodeId(4);
const N5: NodeId = NodeId(5);

fn at(term: u64, index: u64) -> Position {
    Position::new(Term(term), Index(index))
}

fn entries(terms: &[u64]) -> Vec<Entry> {
    let command = |n: u64| Payload::Command(Bytes::from(format!("command {n}")));
    let numbered = terms.iter().zip(1..);
    numbered
        .map(|(term, n)| Entry::new(at(*term, n), command(n)))
        .collect()
}

/// The Raft paper's algorithm, without later additions. Tests jump from one deadline to the next,
/// so no jump of the clock is too long.
fn paper_config() -> Config {
    Config {
        trailing_entries: 0,
        pre_vote: false,
        check_quorum: false,
        clock_jump_bound: Duration::secs(3_600),
        ..Config::default()
    }
}

/// Returns the settings with pre-votes and check-quorum.
fn default_config() -> Config {
    Config {
        trailing_entries: 0,
        ..Config::default()
    }
}

fn snapshot(covers: Position, data: Bytes) -> Snapshot {
    Snapshot::new(covers, Arc::new(Membership::of_voters(&[N1, N2, N3])), data)
}

/// Servers, their outputs, and the messages between them.
struct Cluster {
    servers: Vec<Raft>,
    outputs: Vec<Output>,
    /// Whether records are durable at once.
    fast_disks: bool,
    messages: VecDeque<(NodeId, NodeId, Message)>,
    /// Servers that neither send nor receive messages.
    isolated: Vec<NodeId>,
    now: Instant,
}

impl Cluster {
    /// Servers whose logs have entries of these terms. All servers are in the newest of these
    /// terms.
    fn new(logs: &[&[u64]]) -> Cluster {
        Cluster::configured(logs, paper_config())
    }

    fn configured(logs: &[&[u64]], config: Config) -> Cluster {
        let voters: Vec<NodeId> = (1..=logs.len() as u32).map(NodeId).collect();
        let term = logs
            .iter()
            .filter_map(|log| log.last())
            .max()
            .copied()
            .unwrap_or(0);
        let config = Arc::new(config);

        let server = |(id, terms): (&NodeId, &&[u64])| {
            let restored = Restored {
                bootstrap: Membership::of_voters(&voters),
                term: Term(term),
                entries: entries(terms),
                ..Restored::default()
            };
            Raft::new(*id, (Arc::clone(&config), 7), restored, Instant::ZERO)
        };

        Cluster {
            servers: voters.iter().zip(logs).map(server).collect(),
            outputs: vec![Output::default(); logs.len()],
            fast_disks: true,
            messages: VecDeque::new(),
            isolated: Vec::new(),
            now: Instant::ZERO,
        }
    }

    fn with_bug(mut self, bug: InjectedBug) -> Cluster {
        let mutants = Mutants::named(&[bug.name().into()]).expect("tests have the feature");
        let servers = self.servers.into_iter();
        self.servers = servers.map(|server| server.with_mutants(mutants)).collect();
        self
    }

    fn server(&mut self, id: NodeId) -> &mut Raft {
        &mut self.servers[id.0 as usize - 1]
    }

    fn output(&self, id: NodeId) -> &Output {
        &self.outputs[id.0 as usize - 1]
    }

    fn events(&self, id: NodeId) -> &[Event] {
        &self.output(id).events
    }

    /// Runs `work` on a server and collects its output.
    fn with(&mut self, id: NodeId, work: impl FnOnce(&mut Raft, Instant, &mut Output)) {
        let mut out = Output::default();
        let now = self.now;
        let fast = self.fast_disks;

        let server = self.server(id);
        work(server, now, &mut out);
        if fast {
            let newest = server.records_issued();
            server.on_durable(now, newest, &mut out);
        }

        let messages = out
            .messages
            .drain(..)
            .map(|(to, message)| (id, to, message));
        self.messages.extend(messages);
        let told = &mut self.outputs[id.0 as usize - 1];
        told.records.append(&mut out.records);
        told.reads.append(&mut out.reads);
        told.events.append(&mut out.events);
        told.received = out.received.take().or(told.received.take());
        told.installed = out.installed.or(told.installed);
        told.conflict = out.conflict.take().or(told.conflict.take());
    }

    /// Moves the time to the server's deadline.
    fn wake(&mut self, id: NodeId) {
        let deadline = self.server(id).deadline();
        self.now = self.now.max(deadline.expect("a voter has a deadline"));
        self.with(id, |server, now, out| server.on_deadline(now, out));
    }

    /// Delivers messages until none is in flight.
    fn deliver(&mut self) {
        while let Some((from, to, message)) = self.messages.pop_front() {
            if !self.isolated.contains(&from) && !self.isolated.contains(&to) {
                self.with(to, |server, now, out| {
                    server.on_message(now, from, message, out)
                });
            }
        }
    }

    /// Delivers the messages that are in flight to one server now.
    fn deliver_to(&mut self, id: NodeId) {
        let all: Vec<_> = self.messages.drain(..).collect();
        for (from, to, message) in all {
            if to == id {
                self.with(to, |server, now, out| {
                    server.on_message(now, from, message, out)
                });
            } else {
                self.messages.push_back((from, to, message));
            }
        }
    }

    fn elect(&mut self, id: NodeId) {
        self.wake(id);
        self.deliver();
        assert!(
            matches!(self.server(id).role(), Role::Leader(_)),
            "{id} is elected"
        );
    }

    fn propose(&mut self, id: NodeId, text: &'static str) {
        let command = Bytes::from_static(text.as_bytes());
        self.with(id, |server, now, out| {
            server.propose(now, &[command], out).expect("it leads");
        });
    }

    fn terms(&mut self, id: NodeId) -> Vec<u64> {
        let log = self.server(id).log();
        log.range(Index::ZERO, log.last().index)
            .map(|entry| entry.position.term.0)
            .collect()
    }
}
