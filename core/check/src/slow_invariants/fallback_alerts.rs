//! Checks the alerts about lasting fallbacks against the replies and events of the run. A steady
//! fallback must raise its alert, a brief one must not, and the alert must end after the fallback.

use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event;
use flotilla_replica::monitoring::AlertKind;
use flotilla_sim::{Place, SimEvent, SimEventKind, Step, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap};

/// A fallback that has recurred for less than this is brief. A longer gap separates two episodes.
const BRIEF: Duration = Duration::secs(4);
/// The longest gap in a steady fallback.
const STEADY_GAP: Duration = Duration::secs(2);
const RAISED_WITHIN: Duration = Duration::secs(7);
const CLEARED_WITHIN: Duration = Duration::secs(12);

#[derive(Clone, Debug, Default)]
pub(crate) struct Fallbacks {
    seen: SmallMap<(NodeId, AlertKind), Seen>,
    /// For each server at which a connection has closed, how many writes it has shed. No reply
    /// shows those of a client that has gone.
    shed_counts: SmallMap<NodeId, u64>,
    last_step: Instant,
    /// Whether a clock was changed or a server stood still. Servers then measure other times than
    /// this check, so it only demands that an alert's fallback has happened.
    is_timing_unknown: bool,
    /// The number of overdue fallbacks and raised alerts that were compared with each other.
    pub(crate) compared: u64,
}

/// The latest episode of one fallback on one server.
#[derive(Clone, Copy, Debug)]
struct Seen {
    began: Instant,
    /// Since when it has recurred without a success or a long gap.
    steady_since: Option<Instant>,
    until: Instant,
}

impl Fallbacks {
    /// Returns which alert is false or missing.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        // Simulated servers update their alerts only during steps.
        self.is_timing_unknown |= step.time > self.last_step + Duration::millis(500);
        self.last_step = step.time;

        let mut events = step.events.iter();
        (self.follow_shed_counts(world))
            .or_else(|| events.find_map(|event| self.on_event(world, event)))
            .or_else(|| self.outdated(world))
    }

    fn follow_shed_counts(&mut self, world: &World) -> Option<String> {
        let mut shedding = Vec::new();
        for (node, count) in self.shed_counts.range_mut::<NodeId>(..) {
            let before = std::mem::replace(count, world.client_writes(*node).shed);
            shedding.extend((*count > before).then_some(*node));
        }
        let mut shedding = shedding.into_iter();
        shedding
            .find_map(|node| self.on_fallback(world, node, AlertKind::WritesShed, Duration::ZERO))
    }

    fn on_event(&mut self, world: &World, event: &SimEvent) -> Option<String> {
        match (event.place, &event.kind) {
            (_, SimEventKind::Connection(event)) => {
                if let Traffic::Closed(_) = event.traffic {
                    let node = world.server_of(event.client)?;
                    let count = || world.client_writes(node).shed;
                    self.shed_counts.get_or_insert_with(node, count);
                }
                if let Traffic::Reply(reply) = &event.traffic
                    && reply.starts_with(b"-CLUSTERDOWN the cluster is overloaded")
                {
                    let node = world.server_of(event.client)?;
                    return self.on_fallback(world, node, AlertKind::WritesShed, Duration::ZERO);
                }
            }
            (Place::Node(node), SimEventKind::Replica(event)) => {
                return self.on_replica_event(world, node, event);
            }
            (Place::Node(node), SimEventKind::AlertRaised { alert }) => {
                self.compared += u64::from(is_observable(alert.kind()));
                return self.premature(world, node, alert.kind());
            }
            // An offset from the very start changes no duration.
            (_, SimEventKind::ClockSet { .. }) if world.now() == Instant::ZERO => {}
            (
                _,
                SimEventKind::ClockSet { .. }
                | SimEventKind::ClockDrifts { .. }
                | SimEventKind::Paused
                | SimEventKind::ServerSlowed { .. },
            ) => self.is_timing_unknown = true,
            _ => {}
        }
        None
    }

    fn on_replica_event(&mut self, world: &World, node: NodeId, event: &Event) -> Option<String> {
        use AlertKind::{LeaseIneffective, ModelUnavailable, WritesShed};
        let interrupted: &[AlertKind] = match event {
            Event::Raft(RaftEvent::LeaseReadRefused { .. }) => {
                return self.on_fallback(world, node, LeaseIneffective, Duration::ZERO);
            }
            Event::ModelPaused { pause, .. } => {
                return self.on_fallback(world, node, ModelUnavailable, *pause);
            }
            Event::Raft(RaftEvent::LeaseRead { .. }) => &[LeaseIneffective],
            Event::Raft(RaftEvent::BecameLeader { .. }) => &[LeaseIneffective, ModelUnavailable],
            Event::ModelUsableAgain | Event::SettingChanged { .. } => &[ModelUnavailable],
            Event::Started { .. } => &[WritesShed],
            _ => &[],
        };

        for kind in interrupted {
            if let Some(seen) = self.seen.get_mut(&(node, *kind)) {
                seen.steady_since = None;
            }
        }
        None
    }

    /// Records a fallback that begins now and `lasts` so long. Reports its alert if that is
    /// overdue.
    fn on_fallback(
        &mut self,
        world: &World,
        node: NodeId,
        kind: AlertKind,
        lasts: Duration,
    ) -> Option<String> {
        let now = world.now();
        let earlier = self.seen.get(&(node, kind)).copied();
        let within = |gap: Duration| earlier.filter(|seen| now <= seen.until + gap);
        let steady_since = within(STEADY_GAP).and_then(|seen| seen.steady_since);
        let since = steady_since.unwrap_or(now);
        let seen = Seen {
            began: within(BRIEF).map_or(now, |seen| seen.began),
            steady_since: Some(since),
            until: now + lasts,
        };
        self.seen.insert((node, kind), seen);

        // The server needs a moment to notice this occurrence, so only earlier ones count.
        let is_due = !self.is_timing_unknown && earlier?.until.min(now) > since + RAISED_WITHIN;
        self.compared += u64::from(is_due);
        (is_due && !has_alert(world, node, kind)).then(|| {
            let name = kind.name();
            format!("{node} has fallen back since {since}, and lacks the alert {name}")
        })
    }

    /// Reports an alert that was just raised without a lasting fallback.
    fn premature(&self, world: &World, node: NodeId, kind: AlertKind) -> Option<String> {
        let has_lasted = |seen: &Seen| {
            self.is_timing_unknown || seen.began + BRIEF <= seen.until.min(world.now())
        };
        if !is_observable(kind) || self.seen.get(&(node, kind)).is_some_and(has_lasted) {
            return None;
        }
        let name = kind.name();
        Some(format!(
            "{node} has the alert {name}, but no lasting fallback"
        ))
    }

    /// Reports an alert whose fallback ended long ago.
    fn outdated(&self, world: &World) -> Option<String> {
        if self.is_timing_unknown {
            return None;
        }
        let ((node, kind), seen) = self.seen.iter().find(|((node, kind), seen)| {
            world.now() > seen.until + CLEARED_WITHIN
                && is_observable(*kind)
                && has_alert(world, *node, *kind)
        })?;
        Some(format!(
            "{node} has the alert {}, but its fallback ended at {}",
            kind.name(),
            seen.until
        ))
    }
}

/// Tells whether the alert is about a fallback, and the run shows each occurrence of that.
fn is_observable(kind: AlertKind) -> bool {
    matches!(
        kind,
        AlertKind::LeaseIneffective | AlertKind::ModelUnavailable | AlertKind::WritesShed
    )
}

fn has_alert(world: &World, node: NodeId, kind: AlertKind) -> bool {
    let mut raised = world.node(node).alerts().iter();
    raised.any(|raised| raised.alert.kind() == kind)
}

#[cfg(test)]
mod tests {
    use super::{Event, Fallbacks, RaftEvent, SimEventKind, World};
    use flotilla_raft::LeaseRefusal;
    use flotilla_sim::Scenario;
    use flotilla_types::HEADER;

    /// Runs lease reads, and shows them to the check as refused until `refused_until` seconds,
    /// whatever happened. Returns its first complaint.
    fn complaint(has_lease: bool, refused_until: u64) -> Option<String> {
        let text = format!(
            "{HEADER}\nname = 'leases'
            nodes = 3
            end = '22s'
            raft.check_quorum = {has_lease}
            actions = [{{ at = '1s', do = 'workload', rate = 3, gaps = 'constant', keys = 1, \
                reads_percent = 100, path = 'lease' }}]"
        );
        let mut world = World::new(Scenario::parse(&text).expect("well-formed").into());
        let mut check = Fallbacks::default();

        loop {
            let mut step = world.step().filter(|step| step.time.0 < 22_000_000)?;
            for event in &mut step.events {
                if let SimEventKind::Replica(Event::Raft(read @ RaftEvent::LeaseRead { .. })) =
                    &mut event.kind
                {
                    let why = LeaseRefusal::NotHeld;
                    *read = RaftEvent::LeaseReadRefused { why };
                }
            }
            if step.time.0 >= refused_until * 1_000_000 {
                step.events
                    .retain(|event| !matches!(event.kind, SimEventKind::Replica(_)));
            }
            if let Some(complaint) = check.observe(&world, &step) {
                return Some(complaint);
            }
        }
    }

    #[test]
    fn false_missing_and_outdated_alerts_are_found() {
        assert_eq!(complaint(false, 22), None);
        for (has_lease, refused_until, words) in [
            (false, 0, "no lasting fallback"),
            (false, 2, "no lasting fallback"),
            (true, 22, "lacks the alert"),
            (false, 8, "its fallback ended"),
        ] {
            let complaint = complaint(has_lease, refused_until).unwrap_or_default();
            assert!(complaint.contains(words), "{words}: {complaint}");
        }
    }
}
