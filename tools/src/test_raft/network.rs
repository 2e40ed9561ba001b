//! The simulated network of `test-raft`: whether a message arrives, and when, in milliseconds.
//!
//! Without faults each link keeps its order, so a report can name the reason for every late
//! message.

use super::plan::{Plan, Trigger, rng_for};
use flotilla_core::trace::{FaultKind, MAX_SERVERS, Network as Expected};
use flotilla_core::types::Rng;

const MAX_LATENCY: u64 = 10;

/// What a flaky network does with a message, in parts per million.
const LOSS_PPM: u32 = 200_000;
const DELAY_PPM: u32 = 300_000;
const COPY_PPM: u32 = 100_000;

/// A sender and a receiver.
pub type Link = (usize, usize);

pub struct Arrival {
    pub at: u64,
    /// An event at the receiver that makes a late message arrive early. An answer from an earlier
    /// term does most harm while the receiver awaits those of the new term.
    pub or_after: Option<Trigger>,
}

#[derive(Default)]
pub struct Route {
    pub arrivals: Vec<Arrival>,
    /// The planned delay or copy that hit this message.
    pub fault: Option<FaultKind>,
}

/// A planned delay or copy, which applies to the next message on its link.
struct PendingFault {
    link: Link,
    kind: FaultKind,
    /// How late the message or its copy arrives.
    span: u64,
}

pub struct Network {
    seed: u64,
    /// The time that the program needs to apply its first command without faults. Delays scale with
    /// it.
    unit: u64,
    /// When all faults end.
    until: u64,
    expected: Expected,
    /// By sender and receiver: the last arrival that later messages stay behind.
    last_arrival: [[u64; MAX_SERVERS]; MAX_SERVERS],
    cut_until: [[u64; MAX_SERVERS]; MAX_SERVERS],
    flaky_until: u64,
    pending_faults: Vec<PendingFault>,
}

impl Network {
    pub fn new(plan: &Plan, expected: Expected) -> Network {
        Network {
            seed: plan.seed,
            unit: plan.unit.unwrap_or(0),
            until: plan.until,
            expected,
            last_arrival: Default::default(),
            cut_until: Default::default(),
            flaky_until: 0,
            pending_faults: Vec::new(),
        }
    }

    pub fn cut(&mut self, (from, to): Link, until: u64) {
        self.cut_until[from][to] = self.cut_until[from][to].max(until);
    }

    /// Tells whether the link is cut. It is called on arrival, so a cut also loses messages in
    /// flight.
    pub fn is_cut(&self, (from, to): Link, now: u64) -> bool {
        now < self.cut_until[from][to]
    }

    pub fn make_flaky(&mut self, until: u64) {
        self.flaky_until = self.flaky_until.max(until);
    }

    /// Arranges for the next message on `link` to be delayed or copied.
    pub fn await_message(&mut self, link: Link, kind: FaultKind, span: u64) {
        if kind != FaultKind::Copy || self.expected == Expected::Any {
            self.pending_faults.push(PendingFault { link, kind, span });
        }
    }

    /// Decides when a message and its copy arrive, if at all. `position` is its index among the
    /// messages of one step.
    pub fn route(&mut self, link: Link, now: u64, position: usize) -> Route {
        let (from, to) = link;
        let mut rng = rng_for(self.seed, &[now, from as u64, to as u64, position as u64]);
        let on_time = (now + rng.between(1, MAX_LATENCY)).max(self.last_arrival[from][to]);

        let mut route = Route::default();
        let mut delay = None;
        let mut copy = None;
        let pending = self
            .pending_faults
            .iter()
            .position(|fault| fault.link == link);
        if now < self.until
            && let Some(index) = pending
        {
            let PendingFault { kind, span, .. } = self.pending_faults.remove(index);
            route.fault = Some(kind);
            if kind == FaultKind::Copy {
                copy = Some(span);
            } else {
                delay = Some(span);
            }
        } else if now < self.flaky_until {
            if rng.chance(LOSS_PPM) {
                return route;
            }
            if rng.chance(DELAY_PPM) {
                delay = Some(self.flaky_delay(&mut rng));
            }
            if rng.chance(COPY_PPM) && self.expected == Expected::Any {
                copy = Some(self.flaky_delay(&mut rng));
            }
        }

        let is_ordered = self.expected == Expected::Ordered;
        let triggers = [None, Some(Trigger::Candidacy), Some(Trigger::Election)];
        let trigger = triggers[rng.below(3) as usize];
        let or_after = if is_ordered { None } else { trigger };
        let late = |span: u64| Arrival {
            at: (on_time + span).min(self.until).max(on_time),
            or_after,
        };
        let arrival = delay.map_or(
            Arrival {
                at: on_time,
                or_after: None,
            },
            late,
        );
        self.last_arrival[from][to] = if is_ordered { arrival.at } else { on_time };
        route.arrivals.push(arrival);
        route.arrivals.extend(copy.map(late));
        route
    }

    fn flaky_delay(&self, rng: &mut Rng) -> u64 {
        let longest = if rng.below(2) == 0 {
            self.unit / 3
        } else {
            2 * self.unit
        };
        rng.between(1, longest)
    }
}
