//! Metrics over time for the charts, and all servers side by side.
//!
//! The timeline's checkpoints include the series, so after going back in time it ends at the moment
//! shown. Its size is bounded: when there are too many spans, neighbors are merged in pairs.

mod charts;
mod server_table;
mod waits;

pub use server_table::compare;

use crate::model::SeriesView;
use flotilla_replica::{Replica, WriteId};
use flotilla_sim::{Address, ClientEvent, Node, Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Instant, List, NodeId};
use std::iter::Sum;
use std::sync::Arc;
use waits::Waits;

/// A run that ends with its scenario has this many spans; a longer one at most twice as many.
pub const SPANS: usize = 240;
/// The shortest span. In less time, a server handles at most about one event.
pub const MIN_SPAN: Duration = Duration::millis(10);

/// What each server did in spans of equal length, and its state at the end of each. Cloning is
/// cheap.
#[derive(Clone, Debug, Default)]
pub struct Series {
    /// The length of a span; zero before the first step.
    span: Duration,
    /// The finished spans, oldest first. Each row has one `Span` for each server.
    rows: List<Arc<[Span]>>,
    /// Each server's counts in the current span.
    counts: Vec<Counts>,
    pending_writes: Vec<PendingWrite>,
    waits: Waits,
    /// The longest wait of any client in each finished span.
    longest_waits: List<Duration>,
}

/// A disk write that is not durable yet.
#[derive(Clone, Debug)]
struct PendingWrite {
    node: NodeId,
    id: WriteId,
    began: Instant,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Span {
    counts: Counts,
    /// The state at the end of the span; none while the server is down.
    state: Option<State>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Counts {
    /// The number of messages sent.
    sent: u64,
    received: u64,
    /// Answers that reached their clients.
    answers: u64,
    /// The longest wait for one of them, in microseconds.
    waited: u64,
    /// Keys that reads have found.
    hits: u64,
    misses: u64,
    disk_writes: u64,
    /// Writes that the disk has stored.
    stored: u64,
    /// How long they took, in microseconds.
    disk_time: u64,
}

/// The state of a server at the end of a span.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct State {
    term: u64,
    commit: u64,
    applied: u64,
    cache_bytes: u64,
}

impl Series {
    pub fn observe(&mut self, world: &World, step: &Step) {
        if self.span == Duration::ZERO {
            let wanted = world.scenario().end.0 / SPANS as u64;
            self.span = Duration::micros(wanted).max(MIN_SPAN);
        }
        self.counts.resize(world.nodes().len(), Counts::default());
        // Close every span that has ended by now, before this step is counted.
        while self.ends() <= step.time {
            let longest_wait = self.waits.end_span(self.ends());
            self.longest_waits.push_back(longest_wait);
            let row = world.nodes().iter().zip(&mut self.counts);
            let row = row.map(|(node, counts)| Span::of(node, std::mem::take(counts)));
            self.rows.push_back(row.collect());
            if self.rows.len() == 2 * SPANS {
                self.merge_pairs();
            }
        }
        self.count(step);
        self.waits.observe(world, step);
    }

    fn ends(&self) -> Instant {
        Instant((self.rows.len() as u64 + 1) * self.span.0)
    }

    fn count(&mut self, step: &Step) {
        let mut answering = None;
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Sent { .. }) => self.of(node).sent += 1,
                (Place::Node(node), SimEventKind::Delivered { .. }) => self.of(node).received += 1,
                (Place::Client(_), SimEventKind::Delivered { from, .. }) => answering = Some(*from),
                (Place::Client(_), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    let Some(Address::Node(node)) = answering else {
                        continue;
                    };
                    let (hits, misses) = answered.hits_and_misses();
                    let counts = self.of(node);
                    counts.answers += 1;
                    counts.waited = counts
                        .waited
                        .max(answered.answered_at.since(answered.invoked_at).0);
                    counts.hits += hits;
                    counts.misses += misses;
                }
                (Place::Node(node), SimEventKind::WriteIssued { write, .. }) => {
                    self.of(node).disk_writes += 1;
                    self.pending_writes.push(PendingWrite {
                        node,
                        id: *write,
                        began: step.time,
                    });
                }
                (Place::Node(node), SimEventKind::WriteDurable { write }) => {
                    let mut open = self.pending_writes.iter();
                    if let Some(index) =
                        open.position(|pending| pending.node == node && pending.id == *write)
                    {
                        let began = self.pending_writes.swap_remove(index).began;
                        let counts = self.of(node);
                        counts.stored += 1;
                        counts.disk_time += step.time.since(began).0;
                    }
                }
                // Forget the unfinished writes of a restarted server, because it will reuse their
                // ids.
                (Place::Node(node), SimEventKind::Started { .. }) => {
                    self.pending_writes.retain(|pending| pending.node != node)
                }
                _ => {}
            }
        }
    }

    /// Returns how many messages a server has sent and received since the run began.
    fn messages(&self, node: NodeId) -> (u64, u64) {
        let server_index = node.0 as usize - 1;
        let past = self
            .rows
            .iter()
            .map(|row| Span::at(row, server_index).counts);
        let total: Counts = past.chain(self.counts.get(server_index).copied()).sum();
        (total.sent, total.received)
    }

    fn of(&mut self, node: NodeId) -> &mut Counts {
        &mut self.counts[node.0 as usize - 1]
    }

    /// Halves the number of spans by merging neighbors.
    fn merge_pairs(&mut self) {
        let rows: Vec<Arc<[Span]>> = self.rows.iter().cloned().collect();
        let (pairs, _) = rows.as_chunks::<2>();
        let merged = pairs.iter().map(|[earlier, later]| {
            later
                .iter()
                .enumerate()
                .map(|(server_index, span)| Span::at(earlier, server_index).merge(span))
                .collect()
        });
        self.rows = merged.collect();
        let waits = Vec::from_iter(self.longest_waits.iter().copied());
        let (pairs, _) = waits.as_chunks::<2>();
        self.longest_waits = pairs.iter().map(|&[a, b]| a.max(b)).collect();
        self.span = Duration(self.span.0 * 2);
    }

    /// Returns the series until the moment shown, where the last span ends.
    pub fn view(&self, world: &World, now: Instant) -> SeriesView {
        let rows = 1..=self.rows.len() as u64;
        let mut until: Vec<u64> = rows.map(|row| row * self.span.0).collect();
        until.push(now.0);
        let servers = world
            .nodes()
            .iter()
            .enumerate()
            .map(|(server_index, node)| {
                let past = self.rows.iter().map(|row| Span::at(row, server_index));
                let counts = self.counts.get(server_index).copied().unwrap_or_default();
                past.chain([Span::of(node, counts)]).collect()
            });
        let past_waits = self.longest_waits.iter().copied();
        let mut charts = vec![charts::wait_chart(
            past_waits.chain([self.waits.longest(now)]),
        )];
        charts.extend(charts::charts(&servers.collect::<Vec<_>>(), &until));
        SeriesView {
            charts,
            servers: world.nodes().iter().map(|node| node.id().0).collect(),
            until,
        }
    }
}

impl Span {
    /// Returns a server's span in a row, or an empty span if the server was added later.
    fn at(row: &[Span], server_index: usize) -> Span {
        row.get(server_index).copied().unwrap_or_default()
    }

    fn of(node: &Node, counts: Counts) -> Span {
        let state = node.replica().map(State::of);
        Span { counts, state }
    }

    /// Combines this span with the next.
    fn merge(&self, next: &Span) -> Span {
        Span {
            counts: [self.counts, next.counts].into_iter().sum(),
            state: next.state,
        }
    }
}

impl Sum for Counts {
    fn sum<I: Iterator<Item = Counts>>(all: I) -> Counts {
        all.fold(Counts::default(), |sum, counts| Counts {
            sent: sum.sent + counts.sent,
            received: sum.received + counts.received,
            answers: sum.answers + counts.answers,
            waited: sum.waited.max(counts.waited),
            hits: sum.hits + counts.hits,
            misses: sum.misses + counts.misses,
            disk_writes: sum.disk_writes + counts.disk_writes,
            stored: sum.stored + counts.stored,
            disk_time: sum.disk_time + counts.disk_time,
        })
    }
}

impl State {
    fn of(replica: &Replica) -> State {
        State {
            term: replica.raft().term().0,
            commit: replica.raft().commit().0,
            applied: replica.applied().index.0,
            cache_bytes: replica.cache().bytes(),
        }
    }
}
