//! Finds the periods in which a link between two servers was saturated.
//!
//! A simulation knows each bandwidth. In a recording, a message's time on a full link is estimated
//! as its delay minus that of the link's fastest message.

use super::faults::{Fault, Kind};
use super::snapshot_limit::ChunkDelays;
use flotilla_sim::{Address, Bandwidth, InFlight, MessageKind, SimEventKind, Step, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// A message that takes this long has found its link full, or fills it.
const SLOW_MESSAGE: Duration = Duration::millis(20);
/// Besides a round trip, a sender that fills a link pauses for at most this time.
const MAX_SENDER_PAUSE: Duration = Duration::millis(100);
const MIN_TIME: Duration = Duration::millis(500);
/// The average message size, in bytes, below which late messages in a recording indicate latency
/// and not a lack of bandwidth.
const MIN_AVERAGE_BYTES: u64 = 1 << 10;

/// What a full link carried.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    pub sender: NodeId,
    pub bytes: u64,
    pub took: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Links {
    /// The links, by sender and receiver.
    all: SmallMap<(NodeId, NodeId), Link>,
    pub chunk_delays: ChunkDelays,
}

#[derive(Debug, Default)]
struct Link {
    fastest: Option<Duration>,
    /// The link's busy periods. All but the last one count as full.
    periods: Vec<Period>,
}

/// Slow messages that followed each other closely.
#[derive(Clone, Copy, Debug, Default)]
struct Period {
    from: Instant,
    until: Instant,
    /// How much of the period a slow message was on the link.
    busy: Duration,
    bytes: u64,
    slow_messages: u64,
    /// Whether the times are estimated from a recording.
    is_inferred: bool,
}

impl Transfer {
    /// Returns the transfer's rate, rounded to two significant digits.
    pub fn rate(self) -> Bandwidth {
        // Convert bytes per microsecond to bits per second.
        let exact = (self.bytes * 8_000_000 / self.took.0.max(1)).max(100);
        let unit = 10_u64.pow(exact.ilog10() - 1);
        Bandwidth((exact + unit / 2) / unit * unit)
    }
}

impl Period {
    /// Tells whether the link was busy for at least two thirds of a long enough period.
    fn is_full(&self) -> bool {
        let length = self.until.since(self.from);
        length >= MIN_TIME
            && 3 * self.busy.0 >= 2 * length.0
            && (!self.is_inferred || self.bytes >= MIN_AVERAGE_BYTES * self.slow_messages)
    }
}

impl Link {
    fn continues(&self, period: &Period, now: Instant) -> bool {
        now <= period.until + MAX_SENDER_PAUSE + Duration(2 * self.fastest.unwrap_or_default().0)
    }

    fn record_message(&mut self, world: &World, bytes: u64, took: Duration) {
        let now = world.now();
        let last = self.periods.last();
        if !last.is_some_and(|period| self.continues(period, now)) {
            if took < SLOW_MESSAGE {
                return;
            }
            self.periods.pop_if(|period| !period.is_full());
            self.periods.push(Period {
                from: now,
                until: now,
                is_inferred: world.is_replay(),
                ..Period::default()
            });
        }
        if let Some(period) = self.periods.last_mut() {
            period.bytes += bytes;
            if took >= SLOW_MESSAGE {
                period.busy = period.busy + (now + took).since(period.until.max(now));
                period.until = period.until.max(now + took);
                period.slow_messages += 1;
            }
        }
    }
}

impl Links {
    /// Accounts for the messages that a step has sent. `world` is the state after the step.
    pub fn observe(&mut self, world: &World, step: &Step) {
        for (at, event) in step.events.iter().enumerate() {
            if let SimEventKind::Sent { message, .. } = event.kind
                && let Some(sent) = world.network().get(message)
                && !sent.will_be_lost
            {
                // If a message had to wait for its link, the next event says for how long.
                let wait = match step.events.get(at + 1).map(|event| &event.kind) {
                    Some(SimEventKind::MessageQueued { wait, .. }) => *wait,
                    _ => Duration::ZERO,
                };
                self.on_sent(world, sent, wait);
            }
        }
    }

    fn on_sent(&mut self, world: &World, sent: &InFlight, wait: Duration) {
        let (Address::Node(from), Address::Node(to)) = (sent.from, sent.to) else {
            return;
        };
        self.chunk_delays.on_sent(sent);
        let link = self.all.get_or_default((from, to));
        let delay = sent.arrives_at.since(sent.sent_at);
        let fastest = link.fastest.map_or(delay, |fastest| fastest.min(delay));
        link.fastest = Some(fastest);

        if !matches!(
            sent.payload.kind(),
            MessageKind::Append | MessageKind::Snapshot
        ) {
            return;
        }
        if world.is_replay() {
            link.record_message(world, sent.payload.size(), Duration(delay.0 - fastest.0));
        } else if let Some(bandwidth) = world.network().limits(from, to).bandwidth {
            let bytes = sent.payload.size();
            link.record_message(world, bytes, wait + bandwidth.time_for(bytes));
        }
    }

    /// Returns a fault for each period in which a link was full. In a recording, it skips periods
    /// that a stalled server in `other_faults` explains.
    pub fn found(&self, other_faults: &[Fault], now: Instant) -> Vec<Fault> {
        let mut found = Vec::new();
        for (&(sender, receiver), link) in self.all.iter() {
            for period in link.periods.iter().filter(|period| period.is_full()) {
                // The period may reach into the future, so count only the part until now.
                let took = period.until.min(now).since(period.from);
                let part = u128::from(period.bytes) * u128::from(took.0);
                let bytes = (part / u128::from(period.until.since(period.from).0)) as u64;

                let stalls = other_faults.iter().filter(|fault| match fault.kind {
                    Kind::LongStep => true,
                    kind => {
                        kind.is_outage() && [Some(sender), Some(receiver)].contains(&fault.server)
                    }
                });
                let stalled = stalls.map(|fault| fault.shared_time(period.from, period.until).0);
                if period.is_inferred && 2 * stalled.sum::<u64>() >= took.0 {
                    continue;
                }
                found.push(Fault {
                    until: (!link.continues(period, now)).then_some(period.until),
                    transfer: Some(Transfer {
                        sender,
                        bytes,
                        took,
                    }),
                    ..Fault::new(Kind::FullLink, Some(receiver), period.from)
                });
            }
        }
        found
    }
}
