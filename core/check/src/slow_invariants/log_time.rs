//! Compares how servers use log time with a simple model of it: between entries, log time goes on
//! with the server's own clock, except while that clock jumped. So a leader must not let keys
//! expire early or late, and no follower may return an expired key. Log time is the cluster's clock
//! for expiry, and this model holds only at feature level 1.

use flotilla_cache::{Found, StampedCommand, VersionedValue};
use flotilla_raft::Entry;
use flotilla_raft::{Payload as EntryPayload, Role};
use flotilla_replica::{Event, Outcome, Replica};
use flotilla_sim::{Action, Address, Cause, Payload, Place, SimEvent, SimEventKind, Step, World};
use flotilla_types::Level;
use flotilla_types::{Index, Instant, LogTime, NodeId, SmallMap};

#[derive(Clone, Debug, Default)]
pub(crate) struct LogTimes {
    servers: SmallMap<NodeId, ServerTime>,
}

/// What is known of a server since its latest step.
#[derive(Clone, Copy, Debug)]
struct ServerTime {
    /// The log time that the server should have.
    time: LogTime,
    /// The same moment on its own clock.
    at: Instant,
    /// The end of its log.
    last: Index,
}

impl LogTimes {
    /// Returns what contradicts the model.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let node = active_server(world, step)?;
        let replica = world.node(node).replica()?;
        if replica.level() > Level::ONE {
            // `expiry.rs` compares with true time instead.
            self.servers.remove(&node);
            return None;
        }

        let now = world.node(node).clock().at(step.time);
        let wrong = self.servers.get_mut(&node).and_then(|model| {
            let jumped = step.events.iter().any(|event| is_clock_jump(&event.kind));
            if !jumped {
                model.time = model.time + now.since(model.at);
            }
            model.at = now;
            model.wrong_proposal(replica)
        });

        for event in &step.events {
            match event.kind {
                SimEventKind::Replica(Event::Started { .. }) => {
                    let time = replica.cache().time();
                    let last = replica.raft().log().last().index;
                    let at = now;
                    self.servers.insert(node, ServerTime { time, at, last });
                }
                // If a step batches inputs and changes the role, it is unknown in which role the
                // server applied an entry. So stop checking that server.
                SimEventKind::Replica(Event::Raft(
                    flotilla_raft::Event::BecameLeader { .. }
                    | flotilla_raft::Event::BecameFollower { .. }
                    | flotilla_raft::Event::SteppedDown { .. },
                )) if world.scenario().network.gather.0 > 0 => {
                    self.servers.remove(&node);
                }
                SimEventKind::Replica(Event::Applied { index, .. }) => {
                    self.on_applied(replica, index);
                }
                _ => {}
            }
        }
        wrong.or_else(|| self.expired_answer(world, replica, step))
    }

    /// Updates the model for an applied entry. A follower takes the time from the entry. A leader's
    /// clock goes on, unless it was behind.
    fn on_applied(&mut self, replica: &Replica, index: Index) {
        let node = replica.id();
        match (stamp(replica, index), self.servers.get_mut(&node)) {
            (Some(time), Some(model)) if !leads(replica) || time > model.time => model.time = time,
            (Some(_), _) => {}
            // A snapshot has replaced the entry.
            (None, _) => {
                self.servers.remove(&node);
            }
        }
    }

    /// Reports a follower that answers with an expired value. The leader may return a key that has
    /// expired since the read arrived, but a follower answers at once.
    fn expired_answer(&self, world: &World, replica: &Replica, step: &Step) -> Option<String> {
        let node = replica.id();
        let model = self.servers.get(&replica.id())?;
        let time = model.rounded(replica, model.time);
        let found = step.events.iter().find_map(|event| {
            let SimEventKind::Sent {
                message,
                to: Address::Client(client),
                ..
            } = event.kind
            else {
                return None;
            };
            let Payload::Response(response) = &world.network().get(message)?.payload else {
                return None;
            };
            let Outcome::Read {
                found,
                staleness: None,
                ..
            } = &response.outcome
            else {
                return None;
            };
            let mut expiries = values(found).filter_map(|value| value.expires);
            let expired = expiries.find(|expires| *expires <= time)?;
            Some((client, expired))
        });

        let (client, expired) = found?;
        if leads(replica) {
            return None;
        }
        Some(format!(
            "{node} answers {client} with a value that expired at log time {expired}, and it is {time}"
        ))
    }
}

impl ServerTime {
    fn rounded(self, replica: &Replica, time: LogTime) -> LogTime {
        let resolution = replica.config().log_time.resolution.as_micros();
        LogTime(time.0 - time.0 % resolution)
    }

    /// Compares the times of the entries that the server has proposed since its last step.
    fn wrong_proposal(&mut self, replica: &Replica) -> Option<String> {
        let log = replica.raft().log();
        let before = std::mem::replace(&mut self.last, log.last().index);
        let least = self.rounded(replica, self.time);
        let most = self.rounded(replica, self.time.max(replica.cache().time()));
        let new = log.range(before.min(self.last), self.last);
        let mut proposed =
            new.filter(|entry| leads(replica) && entry.position.term == replica.term());
        proposed.find_map(|entry| {
            let node = replica.id();
            let index = entry.position.index;
            let time = stamp(replica, index)?;
            if time < least || most < time {
                return Some(format!(
                    "{node} proposes entry {index} at log time {time}, and it is {least}"
                ));
            }
            None
        })
    }
}

/// The server that handled an input.
fn active_server(world: &World, step: &Step) -> Option<NodeId> {
    if let Cause::Deadline(node) | Cause::QueuedInput { node, .. } = step.cause {
        return Some(node);
    }
    let is_queued = |event: &SimEvent| matches!(event.kind, SimEventKind::InputQueued { .. });
    if step.events.iter().any(is_queued) {
        return None;
    }

    // An operator's command may cause no event, so take the server from the action.
    if let Cause::Action(action) = &step.cause {
        match **action {
            Action::ConfigureCache { .. } => return world.leader(),
            Action::TakeSnapshot { node } => return Some(node),
            _ => {}
        }
    }

    step.events
        .iter()
        .find_map(|event| match (event.place, &event.kind) {
            (
                Place::Node(node),
                SimEventKind::Delivered { .. }
                | SimEventKind::WriteDurable { .. }
                | SimEventKind::WriteIssued { .. }
                | SimEventKind::Sent { .. }
                | SimEventKind::Replica(_),
            ) => Some(node),
            _ => None,
        })
}

fn is_clock_jump(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::Replica(Event::Raft(flotilla_raft::Event::ClockJumped { .. }))
    )
}

fn leads(replica: &Replica) -> bool {
    matches!(replica.raft().role(), Role::Leader(_))
}

/// The log time of an entry. `None` for one without a command.
fn stamp(replica: &Replica, index: Index) -> Option<LogTime> {
    Some(command(replica.raft().log().get(index)?)?.time)
}

pub(super) fn command(entry: &Entry) -> Option<StampedCommand> {
    match &entry.payload {
        EntryPayload::Command(bytes) => StampedCommand::decode(bytes).ok(),
        EntryPayload::Noop | EntryPayload::Membership(_) => None,
    }
}

fn values(found: &Found) -> impl Iterator<Item = &VersionedValue> {
    let (one, many) = match found {
        Found::Value(value) => (value.as_ref(), &[][..]),
        Found::Values(values) => (None, &values[..]),
        _ => (None, &[][..]),
    };
    one.into_iter().chain(many.iter().flatten())
}

#[cfg(test)]
mod tests {
    use super::LogTimes;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Duration, Instant, LogTime};
    use std::sync::Arc;

    /// The model describes only level 1.
    const EXPIRING: &str = "flotilla = 1
        name = \"expiring\"
        end = \"4s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"put\", client = 1, key = \"a\", value = \"1\", ttl = \"2s\" },
            { at = \"2s\", do = \"get\", client = 1, key = \"a\", node = 1 },
            { at = \"2s\", do = \"get\", client = 2, key = \"a\", node = 2 },
            { at = \"2.5s\", do = \"put\", client = 1, key = \"b\", value = \"1\" },
        ]
        clients = { count = 2 }";

    /// What contradicts the model if it is ahead by `more` from this time on.
    fn observe(from: u64, more: u64) -> Option<String> {
        let scenario = Scenario::parse(EXPIRING).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut times = LogTimes::default();
        let mut spoiled = false;

        while let Some(step) = world.step().filter(|step| step.time < Instant(4_000_000)) {
            if step.time.0 >= from && !spoiled {
                spoiled = true;
                for model in times.servers.values_mut() {
                    model.time = model.time + Duration(more);
                }
            }
            let wrong = times.observe(&world, &step);
            if wrong.is_some() {
                return wrong;
            }
        }

        assert!(
            times
                .servers
                .values()
                .all(|model| model.time > LogTime(1_000_000))
        );
        None
    }

    #[test]
    fn log_time_goes_on_with_the_clock() {
        assert_eq!(observe(0, 0), None);
        let late = observe(2_400_000, 5_000).expect("the leader proposes an earlier time");
        assert!(late.contains("proposes entry"), "{late}");
    }

    #[test]
    fn a_follower_must_not_return_an_expired_key() {
        let expired = observe(1_900_000, 1_500_000).expect("the key expires at 3 s");
        assert!(expired.contains("with a value that expired"), "{expired}");
    }
}
