//! One judgment of a server's health, for its readiness, its alerts and operators' orders.
//!
//! A server is healthy if its work makes progress. `leadership/stall_detector.rs` measures the work
//! of a leader. This adds what only a host sees: its clients' writes, bytes that move, and the
//! reports of the others. Start with [`Health::update`].

use super::readiness::NotReady;
use super::stalled_writes::StalledWrites;
use crate::io::Input;
use crate::io::progress::{PeerProgress, Work};
use crate::leadership::disk_stall::STALL;
use crate::leadership::stall_detector::{SLOW_WRITE, patience};
use crate::monitoring::peer_report::PeerReport;
use crate::server::Replica;
use crate::telemetry::alert_causes::StallCause;
use crate::telemetry::alert_table::{Alert, BEYOND_PATIENCE, DiskUsage};
use crate::telemetry::impaired_voters::Impaired;
use flotilla_raft::Standing;
use flotilla_types::{Duration, Fingerprint, Index, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The age beyond which a report says nothing about progress.
const RECENT: Duration = PeerReport::PAUSE.times(2);

/// The longest pause between a client's attempts that still counts as one wait.
pub(super) const LONGEST_GAP: Duration = Duration::secs(2);

/// For how long a server whose report says nothing of its progress is assumed to be receiving a
/// large entry.
const UNREPORTED_WORK: Duration = Duration::secs(60);

/// The disk space that a server needs beyond that for its next snapshot.
const SPARE_DISK_BYTES: u64 = 16 << 20;

/// What a host has seen since the last update.
#[derive(Clone, Debug, Default)]
pub struct Connectivity {
    /// The servers to which it has no connection.
    pub unreachable: Vec<NodeId>,
    /// The servers from which bytes of a large message have arrived, or that run a long command.
    pub working: Vec<NodeId>,
    /// The round trip to each server, measured while nothing waits on the link.
    pub round_trips: Vec<(NodeId, Duration)>,
    pub writes: ClientWrites,
}

/// The state of the writes of one server's clients.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClientWrites {
    pub are_waiting: bool,
    /// How many the cluster has answered so far, also with an error such as `OOM`.
    pub answered: u64,
    /// How many admission control has refused so far, because of overload. A transaction is one.
    pub shed: u64,
    /// How many have failed so far with an unknown outcome. A transaction is one.
    pub uncertain: u64,
}

/// What a server tells the others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HealthReport {
    /// The longest time for which any of its work has made no progress.
    pub stalled_for: Duration,
    /// Whether it leads, and works through a queue of writes.
    pub is_busy: bool,
    pub longest_write: Duration,
    /// Its [`Connectivity::working`].
    pub working: Vec<NodeId>,
    pub unreachable: Vec<NodeId>,
    /// Whether its disk may lack the space for more log and the snapshot that this would cause.
    pub is_low_on_disk: bool,
}

/// Measures for how long a server's work has made no progress.
#[derive(Clone, Debug, Default)]
pub struct Health {
    updated_at: Instant,
    peers: BTreeMap<NodeId, Peer>,
    catching_up: Wait,
    writes: Wait,
    stalled_writes: StalledWrites,
    /// The wait since an entry was last applied, whatever the others report.
    any_work: Wait,
    own: HealthReport,
    /// The work that has waited for `limit` or longer, with its time.
    stall: Option<(Work, Duration)>,
    applies_nothing: bool,
    limit: Duration,
    /// What the replica must be told about the progress of other servers.
    inputs: Vec<Input>,
}

#[derive(Clone, Debug)]
struct Peer {
    /// Its latest report. A server that still bootstraps sends none.
    report: Option<HealthReport>,
    commit: Index,
    at: Instant,
    /// Since when its reports have come without a gap.
    since: Instant,
}

/// A stopwatch for work that waits, which each progress resets.
#[derive(Clone, Copy, Debug, Default)]
struct Wait {
    mark: u64,
    lasting: Duration,
    /// The time since there last was work.
    gap: Duration,
}

impl Wait {
    /// Lets `span` pass, of which only `counted` makes the wait longer. `mark` is any number that
    /// changes with each progress.
    fn advance(&mut self, span: Duration, counted: Duration, has_work: bool, mark: u64) {
        self.gap = if has_work {
            Duration::ZERO
        } else {
            self.gap + span
        };
        if std::mem::replace(&mut self.mark, mark) != mark || self.gap > LONGEST_GAP {
            self.lasting = Duration::ZERO;
        } else if has_work {
            self.lasting = self.lasting + counted;
        }
    }
}

impl Health {
    /// Keeps the report of another server, which must have the same founding.
    pub fn on_report(
        &mut self,
        from: NodeId,
        commit: Index,
        report: Option<HealthReport>,
        now: Instant,
    ) {
        let earlier = self
            .peers
            .get(&from)
            .filter(|peer| now.since(peer.at) <= RECENT);
        let peer = Peer {
            report,
            commit,
            at: now,
            since: earlier.map_or(now, |peer| peer.since),
        };
        self.peers.insert(from, peer);
    }

    /// Tells whether another server has reported for [`PeerReport::LIFE`] without a gap, all of it
    /// after `earliest`.
    pub(super) fn has_run_since(&self, node: NodeId, earliest: Instant) -> bool {
        let has_run = |peer: &Peer| peer.at.since(peer.since.max(earliest)) >= PeerReport::LIFE;
        self.peers.get(&node).is_some_and(has_run)
    }

    /// Returns the commit index that this server should reach. Its leader knows that best: another
    /// server may have a history that the cluster has lost.
    fn commit_to_reach(&self, replica: &Replica) -> Option<Index> {
        let peers = || self.peers_within(PeerReport::LIFE);
        match peers().find(|(node, _)| Some(*node) == replica.raft().leader()) {
            Some((_, leader)) => Some(leader.commit),
            None => peers().map(|(_, peer)| peer.commit).max(),
        }
    }

    fn peers_within(&self, age: Duration) -> impl Iterator<Item = (NodeId, &Peer)> {
        let peers = self.peers.iter().map(|(node, peer)| (*node, peer));
        peers.filter(move |(_, peer)| self.updated_at.since(peer.at) <= age)
    }

    fn reports_within(&self, age: Duration) -> impl Iterator<Item = (NodeId, &HealthReport)> {
        (self.peers_within(age)).filter_map(|(node, peer)| Some((node, peer.report.as_ref()?)))
    }

    fn recent_report(&self, of: NodeId) -> Option<&HealthReport> {
        (self.reports_within(RECENT)).find_map(|(node, report)| (node == of).then_some(report))
    }

    /// Tells whether bytes of a large message from this server, `own`, may be arriving at `other`.
    fn may_receive(&self, other: NodeId, own: NodeId) -> bool {
        let peer = self.peers_within(RECENT).find(|(node, _)| *node == other);
        peer.is_some_and(|(_, peer)| match &peer.report {
            Some(report) => report.working.contains(&own),
            None => self.any_work.lasting < UNREPORTED_WORK,
        })
    }

    /// Advances all waits, and judges the server anew. It runs after each [`PeerReport::PAUSE`].
    pub(super) fn update(
        &mut self,
        replica: &Replica,
        now: Instant,
        seen: &Connectivity,
        disk: Option<DiskUsage>,
    ) {
        // Cap the span, so that a pause or a long command does not count as a stall. Neither does
        // the wait after a start.
        let span = now.since(std::mem::replace(&mut self.updated_at, now));
        let span = if replica.is_in_planned_wait(now) {
            Duration::ZERO
        } else {
            span.min(RECENT)
        };

        let id = replica.id();
        let raft = replica.raft();
        let leads = replica.shared().leads_in().is_some();
        let applied = replica.applied().index;
        self.any_work.advance(
            span,
            span,
            seen.writes.are_waiting || replica.stalls().stall().is_some(),
            Fingerprint::of(&(applied, applied < raft.log().last().index)),
        );

        let leader = raft.leader();
        let of_leader = leader.and_then(|leader| self.recent_report(leader));
        let is_leader_working = leader.is_some_and(|leader| seen.working.contains(&leader));
        let is_sending = leader.is_some_and(|leader| self.may_receive(leader, id));
        let is_leader_busy =
            replica.stalls().is_busy() || of_leader.is_some_and(|report| report.is_busy);

        let commit = self.commit_to_reach(replica);
        let is_member = raft.standing() != Standing::NonMember && !replica.shared().has_stopped();
        let is_behind = is_member && !leads && commit > Some(applied);
        self.catching_up
            .advance(span, span, is_behind, catch_up_mark(replica));

        let writes = seen.writes;
        self.stalled_writes.update(replica, span, writes);
        // A queue at the leader explains a wait, but doesn't show that this server's writes reach
        // it. So the wait neither grows nor is reset.
        let waited = if is_leader_busy { Duration::ZERO } else { span };
        self.writes.advance(
            span,
            waited,
            is_member && writes.are_waiting,
            writes.answered,
        );

        // Bytes that move between this server and its leader are progress.
        if is_leader_working || !is_behind {
            self.catching_up.lasting = Duration::ZERO;
        }
        if is_leader_working || is_sending {
            self.writes.lasting = Duration::ZERO;
        }

        let storing = if is_member {
            replica.disk_stall().log_write()
        } else {
            None
        };
        let waits = [
            Some((Work::ClientWrites, self.writes.lasting)),
            Some((Work::CatchingUp, self.catching_up.lasting)),
            storing.map(|lasting| (Work::Storing, lasting)),
            replica.stalls().stall(),
        ];
        let longest = waits
            .into_iter()
            .flatten()
            .max_by_key(|(_, lasting)| *lasting);
        self.limit = patience(replica.shared()) + BEYOND_PATIENCE;
        self.stall = longest.filter(|(_, lasting)| *lasting >= self.limit);
        self.applies_nothing = self.catching_up.lasting >= self.limit;

        self.own = HealthReport {
            stalled_for: longest.map_or(Duration::ZERO, |(_, lasting)| lasting),
            is_busy: replica.stalls().is_busy(),
            longest_write: replica.longest_write(now).unwrap_or_default(),
            working: seen.working.clone(),
            unreachable: seen.unreachable.clone(),
            is_low_on_disk: disk.is_some_and(|usage| is_low(usage, replica)),
        };
        let others = raft.membership().members().into_iter();
        self.inputs = Vec::from_iter(others.filter_map(|from| self.input_about(from, replica)));
        if self.is_any_disk_low() {
            self.inputs.push(Input::LowDiskSpace);
        }
    }

    fn is_any_disk_low(&self) -> bool {
        let mut others = self.reports_within(PeerReport::LIFE);
        self.own.is_low_on_disk || others.any(|(_, report)| report.is_low_on_disk)
    }

    /// Returns what the replica must know of another server's progress, if anything.
    fn input_about(&self, from: NodeId, replica: &Replica) -> Option<Input> {
        let report = self.recent_report(from);
        let at_least = |least, time: Option<Duration>| time.filter(|time| *time >= least);
        let receives = self.may_receive(from, replica.id());
        let progress = PeerProgress {
            is_working: replica.shared().leads_in().is_some()
                && (receives || self.own.working.contains(&from)),
            slow_write: at_least(SLOW_WRITE, report.map(|report| report.longest_write))
                .unwrap_or_default(),
            stalled_for: at_least(STALL, report.map(|report| report.stalled_for))
                .unwrap_or_default(),
        };

        let may_end_stall = report.is_some() && replica.stalls().awaits_end_of_stall(from);
        if progress == PeerProgress::default() && !may_end_stall {
            return None;
        }
        Some(Input::PeerProgress { from, progress })
    }

    /// Takes the inputs that the host must pass to the replica.
    pub fn take_inputs(&mut self) -> Vec<Input> {
        std::mem::take(&mut self.inputs)
    }

    #[must_use]
    pub fn report(&self) -> &HealthReport {
        &self.own
    }

    /// Returns why the server is not ready, beside the reasons of [`Readiness`](crate::Readiness).
    #[must_use]
    pub fn not_ready(&self, replica: &Replica) -> Option<NotReady> {
        let leader = replica.raft().leader();
        let is_cut_off = leader.is_some_and(|leader| self.own.unreachable.contains(&leader));
        if is_cut_off {
            return Some(NotReady::LeaderUnreachable);
        }
        self.stall.map(|_| NotReady::NoProgress)
    }

    /// Tells whether the server is behind, and has not caught up at all for too long. Clients that
    /// wait for elements or messages would miss them here.
    #[must_use]
    pub fn applies_nothing(&self) -> bool {
        self.applies_nothing
    }

    pub(super) fn alerts(&self, replica: &Replica, seen: &Connectivity) -> Vec<Alert> {
        let members = replica.raft().membership().members();
        let timeout = replica.config().raft.election_timeout_max;
        let far = (seen.round_trips.iter()).filter(|(server, round_trip)| {
            members.contains(server) && round_trip.times(4) > timeout.times(3)
        });
        let mut alerts = Vec::from_iter(far.map(|&(server, round_trip)| Alert::TooFar {
            server,
            round_trip,
            timeout,
            // Twice the round trip, rounded up to a multiple of 100 ms.
            advised: Duration::millis(round_trip.times(2).0.div_ceil(100_000) * 100),
        }));

        let has_no_leader = |lasting: Duration| lasting >= replica.config().alerts.leaderless;
        // Stalls are not reported beside the alert `no-leader`, which names their cause.
        let is_leaderless =
            (replica.metrics(self.updated_at).leaderless_for).is_some_and(has_no_leader);
        if is_leaderless {
            return alerts;
        }

        if let Some((work, lasting)) = self.stall {
            let cause = self.cause(replica, !alerts.is_empty());
            alerts.push(Alert::NoProgress {
                work,
                lasting,
                cause,
            });
        }
        alerts.extend(self.stalled_writes.alert());
        alerts
    }

    /// Returns the first cause that can explain a stall.
    fn cause(&self, replica: &Replica, is_far: bool) -> Option<StallCause> {
        let hanging = (self.reports_within(PeerReport::LIFE))
            .filter_map(|(node, report)| (report.longest_write >= STALL).then_some(node));
        let hanging = Vec::from_iter(hanging);
        let jump = replica.telemetry().clock_jump();
        let was_paused = jump.is_some_and(|(at, _)| self.updated_at.since(at) < RECENT);
        let leader = replica.raft().leader();
        let is_stalled = |node: &NodeId| {
            self.recent_report(*node)
                .is_some_and(|report| report.stalled_for >= STALL)
        };

        let causes = [
            (self.own.longest_write >= STALL).then_some(StallCause::OwnDisk),
            was_paused.then_some(StallCause::Pauses),
            leader
                .filter(|leader| self.own.unreachable.contains(leader))
                .map(StallCause::LeaderUnreachable),
            (!hanging.is_empty()).then_some(StallCause::Disks(hanging)),
            is_far.then_some(StallCause::Distance),
            leader.filter(is_stalled).map(StallCause::LeaderStalled),
        ];
        causes.into_iter().flatten().next()
    }

    /// Returns the servers and links that don't work, according to the reports.
    #[must_use]
    pub fn impaired(&self, replica: &Replica) -> Impaired {
        let own = replica.id();
        let reports = Vec::from_iter(self.reports_within(PeerReport::LIFE));
        let is_impaired = |report: &HealthReport| {
            report.longest_write >= STALL || report.stalled_for > self.limit
        };
        let all = reports.iter().copied().chain([(own, &self.own)]);

        // The others may not have connected yet to a server that has just started, so links to it
        // don't count as cut.
        let has_run = |node: &&NodeId| self.has_run_since(**node, Instant::ZERO);
        let cuts = all.clone().flat_map(|(from, report)| {
            let unreachable = report.unreachable.iter().filter(has_run);
            unreachable.map(move |to| (from, *to))
        });

        Impaired {
            servers: all
                .filter_map(|(node, report)| is_impaired(report).then_some(node))
                .collect(),
            cuts: cuts.collect(),
        }
    }
}

/// See [`HealthReport::is_low_on_disk`].
fn is_low(usage: DiskUsage, replica: &Replica) -> bool {
    let free = usage.capacity.saturating_sub(usage.used);
    free < replica.cache().memory() + SPARE_DISK_BYTES
}

/// Returns a number that changes whenever a follower gets, stores or applies something.
fn catch_up_mark(replica: &Replica) -> u64 {
    let raft = replica.raft();
    Fingerprint::of(&(
        replica.applied(),
        raft.log().last(),
        raft.durable_last(),
        raft.incoming().map(|snapshot| snapshot.data.len()),
        replica.snapshots().write_in_progress(),
    ))
}
