//! Faults under which a server keeps running, such as a wrong clock. Only a simulation has events
//! for them.

use flotilla_frame::explain::span;
use flotilla_sim::SimEventKind;
use flotilla_types::{Duration, NodeId};
use std::mem::discriminant;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Condition {
    /// The calendar clock is ahead by this many microseconds.
    Calendar(i64),
    /// The clock runs fast by this many parts per million.
    Drift(i64),
    /// The clock jumped forward by this many microseconds.
    Jump(i64),
    /// The server pauses regularly, for this long each time.
    Throttled(Duration),
    /// Messages above this size stall the link to the given server, or every link if none is given.
    MessageLimit(Option<NodeId>, Option<u64>),
}

impl Condition {
    pub fn of(event: &SimEventKind) -> Option<Condition> {
        Some(match *event {
            SimEventKind::CalendarSet { offset } => Condition::Calendar(offset),
            SimEventKind::ClockDrifts { ppm } => Condition::Drift(ppm),
            SimEventKind::ClockSet { from, to } => {
                Condition::Jump(to.0.wrapping_sub(from.0) as i64)
            }
            SimEventKind::Throttled { stands, .. } => Condition::Throttled(stands),
            SimEventKind::ThrottlingStopped => Condition::Throttled(Duration::ZERO),
            SimEventKind::MessagesLimited { to, bytes } => Condition::MessageLimit(to, bytes),
            _ => return None,
        })
    }

    /// Tells whether this condition ends an earlier one on the same server.
    pub fn replaces(self, earlier: Condition) -> bool {
        match (self, earlier) {
            (Condition::MessageLimit(to @ Some(_), _), Condition::MessageLimit(other, _)) => {
                to == other
            }
            _ => discriminant(&self) == discriminant(&earlier),
        }
    }

    /// Tells whether this is a fault. A value of zero, or no limit, means that the fault has ended.
    pub fn is_fault(self) -> bool {
        match self {
            Condition::Calendar(by) | Condition::Drift(by) | Condition::Jump(by) => by != 0,
            Condition::Throttled(stands) => stands > Duration::ZERO,
            Condition::MessageLimit(_, bytes) => bytes.is_some(),
        }
    }

    /// Tells whether the condition can explain a wait or an election.
    pub fn delays(self) -> bool {
        matches!(self, Condition::Throttled(_) | Condition::MessageLimit(..))
    }

    /// Returns a title, and the sentences below it. `during` is like "For 2 s".
    pub fn words(self, servers: &str, is_one: bool, during: &str) -> (String, String) {
        let (clock, it, was) = if is_one {
            ("clock", "it", "was")
        } else {
            ("clocks", "they", "were")
        };
        let length = |by: i64| span(Duration(by.unsigned_abs()));
        let way = |by: i64, more, less| if by > 0 { more } else { less };

        match self {
            Condition::Calendar(by) => (
                format!("The calendar {clock} of {servers} {was} wrong"),
                format!(
                    "{during}, {it} {was} {} {}. Keys expire by the time that a majority's clocks have reached, and that time never goes back.",
                    length(by),
                    way(by, "ahead", "behind")
                ),
            ),
            Condition::Drift(ppm) => (
                format!("The {clock} of {servers} ran {}", way(ppm, "fast", "slow")),
                format!(
                    "{during}, {it} {} {} in each second.",
                    way(ppm, "gained", "lost"),
                    length(ppm)
                ),
            ),
            Condition::Jump(by) => (
                format!("The {clock} of {servers} jumped"),
                format!(
                    "The jump was {} {}.",
                    length(by),
                    way(by, "forward", "back")
                ),
            ),
            Condition::Throttled(stands) => (
                format!("{servers} {was} throttled"),
                format!(
                    "{during}, {it} stood still again and again, for {} each time.",
                    span(stands)
                ),
            ),
            Condition::MessageLimit(to, bytes) => (
                match to {
                    Some(to) => format!("Large messages stalled between {servers} and {to}"),
                    None => format!("Large messages stalled at {servers}"),
                },
                format!(
                    "{during}, no message above {} got through.",
                    super::rounded_size(bytes.unwrap_or_default())
                ),
            ),
        }
    }
}
