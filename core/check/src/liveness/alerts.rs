//! Checks that each raised alert agrees with what the simulator knows, and that each lasting fault
//! raises its alert.

use super::health::{
    Health, Link, are_majority, awaits_reports, has_vote, memberships, runs_freely, times,
};
use flotilla_raft::{Message, Role};
use flotilla_replica::monitoring::{Alert, AlertKey, AlertKind};
use flotilla_replica::{DiskQueue, Replica};
use flotilla_sim::{
    DiskPart, MessageId, MessageKind, Node, Payload, Place, SimEventKind, Step, World,
};
use flotilla_types::{Duration, Incarnation, Instant, NodeId, SmallMap, SmallSet, Term};

/// How long a false alert may stay, because its server may not yet have handled the input that ends
/// it.
const CLEARED_WITHIN: Duration = Duration::millis(20);
/// How late an alert may be raised. Servers look at some of their alerts only twice a second.
const RAISED_WITHIN: Duration = Duration::secs(1);
/// A write that takes so long needs an alert, and a disk that syncs in a fiftieth of it must have
/// none.
const DISK_STALLS: Duration = Duration::secs(5);
/// When all servers have been throttled for so long, one must name that.
const THROTTLING_LASTS: Duration = Duration::secs(3);
/// When nothing stops its work any more, a server gets some done, and the others learn of that,
/// within this time.
const RECOVERS_WITHIN: Duration = Duration::secs(3);
/// A disk that needs longer for a sync may rightly count as one that makes no progress.
const SLOWEST_SYNC: Duration = Duration::secs(2);
/// Writes may rightly wait behind a message that takes longer.
const SLOW_TRANSFER: Duration = Duration::secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Alerts {
    /// Appends, pieces of snapshots, and their answers.
    in_flight: SmallMap<MessageId, (NodeId, Incarnation, Term)>,
    /// When a follower last got such a request of its own term from another server, or a leader
    /// such an answer.
    replicated: SmallMap<(NodeId, NodeId), Instant>,
    /// When each server last got any message from each other one.
    heard: SmallMap<(NodeId, NodeId), Instant>,
    roles: SmallMap<NodeId, Tenure>,
    /// When each server was last seen waiting for reports after a start.
    waited_at: SmallMap<NodeId, Instant>,
    /// Since when a write has been stuck on each server's hanging disk.
    stuck: SmallMap<NodeId, Instant>,
    /// Since when a follower that answers has lacked too many of the leader's entries.
    behind: SmallMap<NodeId, Instant>,
    /// Since when each server has been throttled so hard that it misses every timer.
    throttled: SmallMap<NodeId, Instant>,
    /// For each server that only load can hold up: under which leader, and since when.
    unhindered: SmallMap<NodeId, ((NodeId, Term), Instant)>,
    /// When a server that answers its leader may last have been of no use to a majority.
    impaired_at: Option<Instant>,
    /// The servers that were ever paused or slowed down.
    stood_still: SmallSet<NodeId>,
    wiped: SmallSet<NodeId>,
    was_clock_set: bool,
    /// Since when each raised alert has been false.
    false_since: SmallMap<(NodeId, AlertKey), Instant>,
}

/// A period in which a server has run in one role, without a pause.
#[derive(Clone, Copy, Debug)]
struct Tenure {
    /// The term that it leads, if any.
    leads: Option<Term>,
    since: Instant,
}

/// Returns when a server that has had its role `since` then must warn of a lasting fault.
fn warnings_due_at(since: Instant, health: &Health) -> Instant {
    since.max(health.acted_at) + DISK_STALLS + RAISED_WITHIN
}

impl Alerts {
    /// Returns which alert is false or missing.
    pub(super) fn look(&mut self, world: &World, health: &Health) -> Option<String> {
        self.follow_roles(world);
        self.follow_lags(world);
        self.follow_hindrances(world, health);

        let now = world.now();
        let mut false_since = SmallMap::new();
        for node in world
            .nodes()
            .iter()
            .filter(|node| !node.input_queue().is_paused())
        {
            let Some(replica) = node.replica() else {
                continue;
            };
            for raised in node.alerts() {
                if let Some(truth) = self.contradiction(world, health, replica, &raised.alert) {
                    let key = (node.id(), raised.alert.key());
                    let since = self.false_since.get(&key).copied().unwrap_or(now);
                    // The news of what a follower has stored has to arrive first.
                    let history_event = match raised.alert {
                        Alert::FollowerBehind { follower, .. } => {
                            Link::of(world, follower, node.id()).delay
                        }
                        Alert::WritesStalled { .. } => RECOVERS_WITHIN,
                        _ => Duration::ZERO,
                    };
                    if now > since + history_event + CLEARED_WITHIN {
                        return Some(format!(
                            "{} has the alert {}, but {truth}",
                            node.id(),
                            key.1.kind.name()
                        ));
                    }
                    false_since.insert(key, since);
                }
            }
        }
        self.false_since = false_since;

        world
            .nodes()
            .iter()
            .find_map(|node| {
                self.missing(world, node)
                    .or_else(|| self.missing_warning(world, health, node))
            })
            .or_else(|| self.unnamed_throttling(world))
    }

    /// Tells whether all alerts are demanded of some server. False ones are always reported.
    pub(super) fn is_judging(&self, now: Instant, health: &Health) -> bool {
        let mut roles = self.roles.values();
        !self.was_clock_set && roles.any(|tenure| now >= warnings_due_at(tenure.since, health))
    }

    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        let now = step.time;
        for event in &step.events {
            match (event.place, &event.kind) {
                (_, SimEventKind::Sent { message, .. }) => {
                    if let Some(Payload::Peer(envelope)) =
                        world.network().get(*message).map(|sent| &sent.payload)
                        && let Message::AppendRequest(_)
                        | Message::AppendResponse(_)
                        | Message::SnapshotRequest(_)
                        | Message::SnapshotResponse(_) = envelope.message
                    {
                        self.in_flight.insert(
                            *message,
                            (
                                envelope.from,
                                envelope.from_incarnation,
                                envelope.message.term(),
                            ),
                        );
                    }
                }
                (_, SimEventKind::MessageLost { message, .. }) => {
                    self.in_flight.remove(message);
                }
                (
                    Place::Node(to),
                    SimEventKind::Delivered {
                        message,
                        kind,
                        from: flotilla_sim::Address::Node(from),
                        ..
                    },
                ) => {
                    self.heard.insert((to, *from), now);

                    let raft = |node| world.node(node).replica().map(Replica::raft);
                    let current = raft(*from)
                        .zip(raft(to))
                        .map(|(sender, own)| (*from, sender.incarnation(), own.term()));
                    let is_request = matches!(
                        kind,
                        MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot
                    );
                    let leads = raft(to).is_some_and(|own| matches!(own.role(), Role::Leader(_)));
                    if self
                        .in_flight
                        .remove(message)
                        .is_some_and(|sent| Some(sent) == current)
                        && is_request != leads
                        && !awaits_reports(world.node(to))
                    {
                        self.replicated.insert((to, *from), now);
                    }
                }
                (Place::Node(node), SimEventKind::WriteIssued { write, .. })
                    if world.node(node).device().hangs()
                        || (write.queue == DiskQueue::Log
                            && world.node(node).device().hangs_in(DiskPart::Log)) =>
                {
                    self.stuck.get_or_insert_with(node, || now);
                }
                (
                    Place::Node(node),
                    SimEventKind::DiskResumed { .. } | SimEventKind::Started { .. },
                ) => {
                    self.stuck.remove(&node);
                }
                (Place::Node(node), SimEventKind::Paused | SimEventKind::ServerSlowed { .. }) => {
                    self.stood_still.extend([node])
                }
                (Place::Node(node), SimEventKind::Throttled { stands, .. }) => {
                    let raft = &world.scenario().server.raft;
                    if *stands >= raft.election_timeout_max + raft.clock_jump_bound {
                        self.throttled.insert(node, now)
                    } else {
                        self.throttled.remove(&node)
                    };
                }
                (Place::Node(node), SimEventKind::ThrottlingStopped) => {
                    self.throttled.remove(&node);
                }
                (Place::Node(node), SimEventKind::DiskWiped { .. }) => self.wiped.extend([node]),
                (_, SimEventKind::ClockSet { .. }) => self.was_clock_set = true,
                _ => {}
            }
        }
    }

    fn follow_roles(&mut self, world: &World) {
        for node in world.nodes() {
            if awaits_reports(node) {
                self.waited_at.insert(node.id(), world.now());
            }
            let raft = match node.replica() {
                Some(replica) if runs_freely(node) => replica.raft(),
                _ => {
                    self.roles.remove(&node.id());
                    continue;
                }
            };

            let leads = matches!(raft.role(), Role::Leader(_)).then(|| raft.term());
            if self
                .roles
                .get(&node.id())
                .is_none_or(|tenure| tenure.leads != leads)
            {
                let since = world.now();
                self.roles.insert(node.id(), Tenure { leads, since });
            }
        }
    }

    fn follow_lags(&mut self, world: &World) {
        let now = world.now();
        let limits = &world.scenario().server.alerts;
        let raft = |node| world.node(node).replica().map(Replica::raft);
        let since = |follower| {
            let leader = world.leader()?;
            let lacks = raft(leader)?
                .log()
                .last()
                .index
                .since(raft(follower)?.log().last().index);
            let answers =
                now.since(*self.replicated.get(&(leader, follower))?) < limits.follower_silence;
            if !answers || lacks <= limits.follower_lag {
                return None;
            }
            Some((follower, self.behind.get(&follower).copied().unwrap_or(now)))
        };

        self.behind = world
            .nodes()
            .iter()
            .map(Node::id)
            .filter_map(since)
            .collect();
    }

    fn follow_hindrances(&mut self, world: &World, health: &Health) {
        let now = world.now();
        let raft = &world.scenario().server.raft;
        let ids = || world.nodes().iter().map(Node::id);
        let since = |id| {
            let leader = health.leader?;
            let link = |node| Link::round_trip(world, leader.0, node);
            let works = |node| {
                health.well.contains_key(&node)
                    && health.longest_sync(node) < SLOWEST_SYNC
                    && (node == leader.0 || !(link(node).is_cut || link(node).is_lossy))
            };
            let is_near = |node| node == leader.0 || link(node).delay < raft.election_timeout_min;
            let is_unhindered = works(leader.0)
                && works(id)
                && are_majority(world, |node| works(node) && is_near(node));
            let known = self.unhindered.get(&id).filter(|known| known.0 == leader);
            is_unhindered.then(|| (id, known.copied().unwrap_or((leader, now))))
        };
        self.unhindered = ids().filter_map(since).collect();

        if world.network().cuts().next().is_some() || world.nodes().iter().any(is_impaired) {
            self.impaired_at = Some(now);
        }
    }

    /// Returns what is true instead, if the alert is false. The faults of these runs never create a
    /// second cluster, set a calendar, or fill a disk or a cache.
    fn contradiction(
        &self,
        world: &World,
        health: &Health,
        replica: &Replica,
        alert: &Alert,
    ) -> Option<&'static str> {
        let id = replica.id();
        let raft = replica.raft();
        let config = &world.scenario().server;
        let [committed, newest] = memberships(world)?;
        let hears = |other, within: Duration| {
            self.replicated
                .get(&(id, other))
                .is_some_and(|at| world.now().since(*at) < within)
        };
        // After a clock was set, a server may reach its limit early. Then only a message within the
        // last heartbeat interval proves its alert false.
        let surely = |limit: Duration| {
            if self.was_clock_set {
                config.raft.heartbeat_interval
            } else {
                limit
            }
        };
        let answers = |other| hears(other, surely(config.alerts.follower_silence));
        let counts = |other| other == id || (answers(other) && has_vote(world, committed, other));
        let has_leader = health.leader.is_some_and(|(leader, _)| {
            leader == id || hears(leader, config.raft.election_timeout_min)
        });
        let has_recovered = |at: Instant| at + RECOVERS_WITHIN < world.now();
        let is_unhindered = self
            .unhindered
            .get(&id)
            .is_some_and(|(_, since)| has_recovered(*since));

        let (is_false, truth) = match alert {
            Alert::NoLeader { .. } if raft.awaits_reports() => (true, "its wait is planned"),
            Alert::NoLeader { .. } => {
                let had_leader = world
                    .nodes()
                    .iter()
                    .any(|other| hears(other.id(), surely(config.alerts.leaderless)));
                (has_leader || had_leader, "it has had a leader since")
            }
            Alert::QuorumLost(_) => (are_majority(world, counts), "a majority answers"),
            Alert::QuorumAtRisk(_) => (
                newest.all_voters().into_iter().all(counts)
                    && self.impaired_at.is_none_or(has_recovered),
                "all voters answer, store and reach each other",
            ),
            Alert::FollowerSilent { follower, .. } => (answers(*follower), "that follower answers"),
            Alert::FollowerBehind {
                follower, limit, ..
            } => {
                let stored = world
                    .node(*follower)
                    .replica()
                    .map(|replica| replica.raft().durable_last());
                // A follower that still needs a snapshot has not caught up, however few entries it
                // lacks.
                let is_near = stored.is_some_and(|stored| {
                    stored >= raft.log().base().index
                        && raft.log().last().index.since(stored) < limit / 4
                });
                (
                    is_near
                        && health.majority.contains_key(follower)
                        && health.majority.contains_key(&id)
                        && answers(*follower),
                    "that follower has caught up",
                )
            }
            Alert::ApplyStalled { .. } => (
                replica.applied().index >= raft.commit(),
                "it has applied all entries",
            ),
            Alert::ClockJumped { .. } => (
                !self.was_clock_set && !self.stood_still.contains(&id),
                "it has never stood still",
            ),
            Alert::ClockBeyondBound { .. } | Alert::WallClockDiffers { .. } => {
                (!self.was_clock_set, "all clocks are right")
            }
            Alert::VoteOnHold { .. } => (!self.wiped.contains(&id), "it has lost no data"),
            // A server without a leader can't know whose vote counts again, so it may keep this
            // alert.
            Alert::TooManyVotesOnHold { .. } => (
                has_leader && are_majority(world, |_| true),
                "a majority has its votes, and a leader",
            ),
            Alert::EntryMissing { .. } => (
                has_leader && are_majority(world, |_| true) && is_unhindered,
                "it has a leader",
            ),
            Alert::Removed => (committed.members().contains(&id), "it is a member"),
            Alert::DiskStalled { .. } => {
                let is_fast = health.longest_sync(id) < Duration(DISK_STALLS.0 / 50);
                (
                    is_fast
                        && health
                            .well
                            .get(&id)
                            .is_some_and(|since| *since + RAISED_WITHIN < world.now()),
                    "its disk works",
                )
            }
            Alert::NoProgress { .. } => (is_unhindered, "nothing stops its work"),
            Alert::WritesStalled { .. } => {
                let mut messages = world.network().in_flight();
                let is_link_slow =
                    messages.any(|message| message.arrives_at > message.sent_at + SLOW_TRANSFER);
                (
                    is_unhindered && !is_link_slow,
                    "nothing holds up its writes",
                )
            }
            Alert::TooFar { server, .. } => (
                times(4, Link::round_trip(world, id, *server).delay)
                    <= times(3, config.raft.election_timeout_max)
                    && health.acted_at + RAISED_WITHIN < world.now(),
                "that server is near",
            ),
            // `fallback_alerts.rs` checks these in every mode.
            Alert::WritesShed { .. }
            | Alert::LeaseIneffective { .. }
            | Alert::ModelUnavailable { .. } => return None,
            Alert::DiskNearlyFull { .. }
            | Alert::DuplicateServer { .. }
            | Alert::OtherFounding { .. }
            | Alert::HistoryConflict { .. }
            | Alert::TwoLeaders { .. }
            | Alert::ContradictingReport { .. }
            | Alert::BootstrapUnsafe { .. }
            | Alert::CertificateEndsSoon { .. }
            | Alert::CertificateEnded { .. }
            | Alert::RenewalFailed { .. }
            | Alert::NoCommonPassword { .. }
            | Alert::QueueEvicted { .. }
            | Alert::CacheNearlyFull(_) => (true, "no fault of this run causes it"),
        };
        is_false.then_some(truth)
    }

    fn unnamed_throttling(&self, world: &World) -> Option<String> {
        let running = || world.nodes().iter().filter(|node| node.replica().is_some());
        let since =
            running().map(|node| Some(node.last_start()?.at.max(*self.throttled.get(&node.id())?)));
        let since = since.collect::<Option<Vec<Instant>>>()?.into_iter().max()?;
        let mut raised = running().flat_map(Node::alerts);
        if world.now() > since + THROTTLING_LASTS
            && !raised.any(|raised| raised.alert.key().kind == AlertKind::ClockJumped)
        {
            return Some(format!(
                "all servers have been throttled since {since}, and none has an alert for that"
            ));
        }
        None
    }

    /// Reports a missing alert about a distant voter, or about followers that answer their leader
    /// but can't store or can't reach each other.
    fn missing_warning(&self, world: &World, health: &Health, node: &Node) -> Option<String> {
        let id = node.id();
        let members = node.replica()?.raft().membership();
        let Tenure { leads, since } = *self.roles.get(&id)?;
        if world.now() < warnings_due_at(since, health)
            || members.is_joint()
            || !members.is_voter(id)
        {
            return None;
        }

        let has = |kind| {
            node.alerts()
                .iter()
                .any(|raised| raised.alert.kind() == kind)
        };
        let link = |one, other| Link::round_trip(world, one, other);
        let mut others = members.voters.clone();
        others.retain(|other| {
            *other != id
                && runs_freely(world.node(*other))
                && !link(id, *other).is_cut
                && !link(id, *other).is_lossy
        });

        let timeout = world.scenario().server.raft.election_timeout_max;
        let far = others
            .iter()
            .find(|other| link(id, **other).delay > timeout);
        if let Some(far) = far
            && !has(AlertKind::TooFar)
        {
            return Some(format!(
                "{id} is too far from {far}, and has no alert for that"
            ));
        }
        if leads.is_none() || has(AlertKind::QuorumAtRisk) || has(AlertKind::QuorumLost) {
            return None;
        }

        let has_hung = |follower: &&NodeId| {
            self.stuck
                .get(follower)
                .is_some_and(|at| *at + DISK_STALLS < world.now())
        };
        // This many voters may fail without the loss of the majority.
        let spare = (members.voters.len() - 1) / 2;
        let why = match others[..] {
            _ if others.iter().filter(has_hung).count() >= spare.max(1) => "can't store",
            [one, other] if spare == 1 && members.voters.len() == 3 && link(one, other).is_cut => {
                "can't reach each other"
            }
            _ => return None,
        };
        Some(format!(
            "{id} has followers that {why}, and no alert for that"
        ))
    }

    /// Reports an alert that `node` should have raised by now. Only a server that is not paused,
    /// slowed or throttled must raise any.
    fn missing(&self, world: &World, node: &Node) -> Option<String> {
        let id = node.id();
        let raft = node.replica()?.raft();
        let config = &world.scenario().server;
        let Tenure { leads, since } = *self.roles.get(&id)?;
        let lacks = |kind, follower| {
            let mut raised = node.alerts().iter().map(|raised| raised.alert.key());
            !raised.any(|key| key == AlertKey { kind, follower } || key.kind == AlertKind::Removed)
        };
        let has_lasted =
            |from: Instant, limit| world.now() > from.max(since) + limit + RAISED_WITHIN;

        if let Some(stuck) = self
            .stuck
            .get(&id)
            .filter(|at| has_lasted(**at, DISK_STALLS))
            && lacks(AlertKind::DiskStalled, None)
        {
            return Some(format!(
                "a write of {id} has hung since {stuck}, and it has no alert for that"
            ));
        }

        // A jump of its clock restarts what a server measures, so the remaining alerts are not
        // demanded once a clock was set.
        let members = raft.membership();
        let others = world
            .nodes()
            .iter()
            .map(Node::id)
            .filter(|other| *other != id);
        if self.was_clock_set || !members.is_voter(id) {
            return None;
        }
        let heard = |other| self.heard.get(&(id, other)).copied().unwrap_or_default();
        if leads.is_none() {
            let last = others
                .map(heard)
                .chain(self.waited_at.get(&id).copied())
                .max()?;
            let is_due = has_lasted(
                last,
                config.raft.election_timeout_max + config.alerts.leaderless,
            );
            if !is_due || !lacks(AlertKind::NoLeader, None) {
                return None;
            }
            return Some(format!(
                "{id} has heard from no server since {last}, and has no alert for that"
            ));
        }

        let mut voters = others.filter(|other| members.is_voter(*other));
        let is_silent = |other: &NodeId| has_lasted(heard(*other), config.alerts.follower_silence);
        let silent = Vec::from_iter(voters.clone().filter(is_silent));
        if let Some(other) = silent
            .iter()
            .find(|other| lacks(AlertKind::FollowerSilent, Some(**other)))
        {
            return Some(format!(
                "{id} has not heard from {other} since {}, and has no alert for that",
                heard(*other)
            ));
        }

        let is_at_risk = !silent.is_empty()
            && !members.is_joint()
            && silent.len() == (members.voters.len() - 1) / 2;
        if is_at_risk && lacks(AlertKind::QuorumAtRisk, None) && lacks(AlertKind::QuorumLost, None)
        {
            return Some(format!(
                "{id} can't lose another voter, and has no alert for that"
            ));
        }

        if world.leader() != Some(id) {
            return None;
        }
        voters.find_map(|other| {
            let since = *self.behind.get(&other)?;
            if has_lasted(since, config.alerts.follower_lag_for)
                && lacks(AlertKind::FollowerBehind, Some(other))
            {
                return Some(format!(
                    "{other} has been far behind {id} since {since}, which \
                     has no alert for that"
                ));
            }
            None
        })
    }
}

/// Tells whether a server may be of no use to a majority. This relies on alerts, but those are
/// checked too.
fn is_impaired(node: &Node) -> bool {
    let has_alert = node.alerts().iter().any(|raised| {
        matches!(
            raised.alert.kind(),
            AlertKind::NoProgress | AlertKind::NoLeader | AlertKind::DiskStalled
        )
    });
    has_alert || node.device().hangs_anywhere()
}
