//! Whether a server is ready: clients can use it, and a rolling restart may go on to the next
//! server.

use crate::leadership::disk_stall::STALL;
use crate::monitoring::peer_report::PeerReport;
use crate::server::Replica;
use flotilla_raft::{ReportedEntry, Role, Standing};
use flotilla_types::words::list;
use flotilla_types::{Duration, Index, Instant, NodeId, Position};
use std::collections::VecDeque;
use std::fmt;

/// A server has caught up if it has applied what the leader had committed this many reports ago, or
/// in its first one.
const CATCH_UP_REPORTS: usize = 6;

/// If the leader's commits are slow, all disks may be. A follower may then take this many times as
/// long as they did.
const SLACK_FACTOR: usize = 8;
/// The most extra lag that a follower is allowed, in reports: two minutes.
const MAX_SLACK: usize = 240;

/// Why a server is not ready. Its text is the reason that operators see, wherever they look.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NotReady {
    /// It has started, and waits for the reports of these servers: in Raft's start check, in
    /// [`Bootstrap`](crate::Bootstrap), or in a [`RollCall`](crate::RollCall).
    AwaitsReports(Vec<NodeId>),
    /// Its log is behind a report, so it supports only candidates that are not.
    LacksEntry(ReportedEntry),
    VoteOnHold,
    ShutsDown,
    NoMember,
    NoLeader,
    CatchesUp,
    /// Its certificate has ended, which only its host knows.
    CertificateEnded,
    /// Its disk hangs, and those of a majority don't.
    DiskStalled,
    LeaderUnreachable,
    /// Work has waited for 5 s, and none of it has moved.
    NoProgress,
    /// Its history has not matched a leader's since its start, or for an election timeout.
    Unconfirmed,
    /// It has not applied the entry that raises an old cluster's level.
    LevelTooOld,
}

impl fmt::Display for NotReady {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            NotReady::AwaitsReports(servers) => {
                let servers = list(servers);
                return write!(f, "it has started, and waits to hear from {servers}");
            }
            NotReady::LacksEntry(reported) => {
                let Position { term, index } = reported.entry;
                let by = reported.by;
                let (what, how_long) = if reported.is_committed {
                    ("committed", "")
                } else {
                    ("its last", "for now ")
                };
                return write!(
                    f,
                    "it lacks entry {index} of term {term}, which {by} has reported as {what}, \
                     and {how_long}votes only for a server that has it"
                );
            }
            NotReady::VoteOnHold => {
                "it is new or may have lost data, so its vote is on hold until it has caught up"
            }
            NotReady::ShutsDown => "it shuts down",
            NotReady::NoMember => "it is not a member",
            NotReady::NoLeader => "it has no leader",
            NotReady::CatchesUp => "it is catching up",
            NotReady::CertificateEnded => "its certificate has ended",
            NotReady::DiskStalled => "its disk does not finish a write",
            NotReady::LeaderUnreachable => "it can't reach its leader",
            NotReady::NoProgress => "its work makes no progress",
            NotReady::Unconfirmed => "the leader has not confirmed its data yet",
            NotReady::LevelTooOld => "it waits for the cluster to raise its feature level",
        })
    }
}

/// Judges a server's readiness from the reports of leaders. A host begins each run of its server
/// with the default.
#[derive(Clone, Debug, Default)]
pub struct Readiness {
    /// The latest reports of leaders, oldest first.
    reports: VecDeque<PeerReport>,
    /// For how many reports longer than usual a follower may lag. It falls by one with each.
    slack: usize,
    is_reported_removed: bool,
    /// The latest long step.
    long_step: Option<LongStep>,
}

#[derive(Clone, Copy, Debug)]
struct LongStep {
    began: Instant,
    ended: Instant,
}

impl Readiness {
    pub fn on_report(&mut self, report: &PeerReport) {
        self.is_reported_removed |= report.has_removed_receiver;
        if !report.leads {
            return;
        }

        // Count for how many reports the leader's oldest uncommitted entry has waited.
        let is_still_uncommitted =
            |earlier: &&PeerReport| report.commit < earlier.last && earlier.last <= report.last;
        let newest_first = self.reports.iter().rev();
        let needed_slack = match newest_first.take_while(is_still_uncommitted).count() {
            0 => 0,
            waited => SLACK_FACTOR * (waited + 1),
        };
        let remaining_slack = self.slack.saturating_sub(1);
        self.slack = remaining_slack.max(needed_slack).min(MAX_SLACK);

        self.reports.push_back(*report);
        let outdated = self
            .reports
            .len()
            .saturating_sub(CATCH_UP_REPORTS + self.slack);
        self.reports.drain(..outdated);
    }

    /// Excuses what the server has missed during a long command: the leader's heartbeats until it
    /// has read them, and the leader's entries until it has had time to catch up.
    pub fn on_long_step(&mut self, began: Instant, ended: Instant) {
        self.long_step = Some(LongStep { began, ended });
        // Allow twice the missed reports: they are still queued, and each lowers the slack by one.
        let missed_reports = (ended.since(began).0 / PeerReport::PAUSE.0) as usize;
        self.slack = self.slack.max(2 * missed_reports);
    }

    /// Returns the moment for which the server's health is judged. Just after a long step, that is
    /// its beginning, because the messages that have come since are not handled yet.
    #[must_use]
    pub fn judged_at(&self, now: Instant) -> Instant {
        match self.long_step {
            Some(LongStep { began, ended }) if now.since(ended) < PeerReport::PAUSE => began,
            _ => now,
        }
    }

    /// Tells whether the server was removed from the cluster. A server that was down during its
    /// removal never gets that entry, and learns of it from a report.
    #[must_use]
    pub fn is_removed(&self, replica: &Replica) -> bool {
        self.is_reported_removed || replica.removed_members().contains(&replica.id())
    }

    /// Tells whether this server's disk hangs while those of a majority don't. A leader measures
    /// the other disks, and a follower sees that entries are committed without it.
    fn has_slowest_disk(&self, replica: &Replica, now: Instant) -> bool {
        let raft = replica.raft();
        let lacks_committed =
            !matches!(raft.role(), Role::Leader(_)) && raft.durable_last() < raft.commit();
        let limit = STALL.max(Duration(PeerReport::PAUSE.0 * self.slack as u64));
        let is_stalled_follower = lacks_committed
            && replica
                .longest_write(now)
                .is_some_and(|elapsed| elapsed >= limit);

        replica.stalls().has_slowest_disk() || is_stalled_follower
    }

    /// Returns why the server is not ready, or `None` if it is.
    #[must_use]
    pub fn not_ready(&self, replica: &Replica, now: Instant) -> Option<NotReady> {
        let metrics = replica.metrics(now);
        // A long step looks like a jump of the clock, after which no heartbeat counts as recent.
        let follows_long_step = self.judged_at(now) < now;
        let lacks_leader = if follows_long_step {
            replica.raft().leader().is_none()
        } else {
            metrics.leader.is_none() || metrics.leaderless_for.is_some()
        };

        let target = match replica.raft().role() {
            // A leader answers no request before it has applied the first entry of its term.
            Role::Leader(leader) => Some(leader.first_of_term),
            _ => self.reports.front().map(|report| report.commit),
        };
        let has_caught_up =
            metrics.applied > Index::ZERO && target.is_some_and(|target| metrics.applied >= target);

        if replica.has_shut_down() {
            Some(NotReady::ShutsDown)
        } else if self.is_reported_removed || metrics.standing == Standing::NonMember {
            Some(NotReady::NoMember)
        } else if self.has_slowest_disk(replica, now) {
            Some(NotReady::DiskStalled)
        } else if replica.raft().awaits_reports() {
            let awaited = replica.raft().awaited_reporters();
            Some(NotReady::AwaitsReports(awaited.into()))
        } else if metrics.standing == Standing::VoteOnHold {
            Some(NotReady::VoteOnHold)
        } else if let Some(reported) = replica.raft().report_ahead() {
            Some(NotReady::LacksEntry(reported))
        } else if lacks_leader {
            Some(NotReady::NoLeader)
        } else if replica.shared().awaits_first_raise() {
            Some(NotReady::LevelTooOld)
        } else if metrics.standing != Standing::Voter || !has_caught_up {
            Some(NotReady::CatchesUp)
        } else {
            let busy_until = self.long_step.map_or(Instant::ZERO, |step| step.ended);
            let confirmation = replica.confirmation();
            let is_overdue = confirmation.is_overdue(replica.shared(), now, busy_until);
            is_overdue.then_some(NotReady::Unconfirmed)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{CATCH_UP_REPORTS, NotReady, PeerReport, Readiness};
    use crate::log_identity::history_name::{HistoryName, Proof};
    use crate::testing::bench::TestBench;
    use crate::testing::host::CLUSTER;
    use crate::{Envelope, Input, OperatorCommand};
    use flotilla_cache::StampedCommand;
    use flotilla_raft::{AppendRequest, Entry, Message, Payload};
    use flotilla_types::{
        CalendarTime, Duration, Incarnation, Index, Level, NodeId, Position, Term,
    };

    /// It has applied the first entry of n2, which a heartbeat has confirmed.
    fn follower() -> TestBench {
        let mut bench = TestBench::new(3, |_| {});
        bench.only_these_respond(&[]);

        let shared = bench.replica.shared();
        let founding = shared.draw_founding(Level::NEWEST, CalendarTime(0), &shared.config.cache);
        let id = founding.id;
        let position = Position::new(Term(1), Index(1));
        let payload = Payload::Command(StampedCommand::from(founding).encode());
        let mut append = |name: HistoryName, previous, entries| {
            bench.step(Input::Message(Envelope {
                history: name.encode(CLUSTER),
                from: NodeId(2),
                from_incarnation: Incarnation::FIRST,
                to: NodeId(1),
                to_incarnation: Incarnation::FIRST,
                message: Message::AppendRequest(AppendRequest {
                    nonce: flotilla_raft::Nonce::None,
                    term: Term(1),
                    previous,
                    entries,
                    to_read: 0,
                    commit: Index(1),
                    round: 0,
                }),
            }));
        };
        let name = HistoryName::Founding { id, binds: true };
        append(name, Position::ZERO, vec![Entry::new(position, payload)]);
        append(HistoryName::Proof(Proof::new(id, id)), position, Vec::new());
        bench
    }

    fn of_leader(commit: u64) -> PeerReport {
        PeerReport {
            commit: Index(commit),
            leads: true,
            ..PeerReport::default()
        }
    }

    #[test]
    fn a_follower_is_ready_while_it_has_what_the_leader_committed_some_reports_ago() {
        let bench = follower();
        let mut readiness = Readiness::default();
        let mut after = |report| {
            readiness.on_report(&report);
            readiness.not_ready(&bench.replica, bench.now)
        };
        let of_follower = PeerReport {
            leads: false,
            ..of_leader(2)
        };

        assert_eq!(after(of_follower), Some(NotReady::CatchesUp));
        assert_eq!(after(of_leader(1)), None);
        for _ in 1..CATCH_UP_REPORTS {
            assert_eq!(after(of_leader(2)), None);
        }
        assert_eq!(after(of_leader(2)), Some(NotReady::CatchesUp));
    }

    #[test]
    fn a_follower_gets_time_for_what_it_has_missed_during_a_long_step() {
        let mut bench = follower();
        let ended = bench.now + PeerReport::PAUSE.times(16);
        let mut readiness = Readiness::default();
        readiness.on_report(&of_leader(1));
        readiness.on_long_step(bench.now, ended);
        bench.now = ended;
        bench.step(Input::Deadline);

        let mut after = |reports, now| {
            (0..reports).for_each(|_| readiness.on_report(&of_leader(2)));
            readiness.not_ready(&bench.replica, now)
        };
        assert_eq!(after(16, ended), None);
        assert_eq!(
            after(0, ended + PeerReport::PAUSE),
            Some(NotReady::NoLeader)
        );
        assert_eq!(after(CATCH_UP_REPORTS, ended), Some(NotReady::CatchesUp));
    }

    #[test]
    fn a_leader_is_not_ready_while_it_applies_entries_of_earlier_terms() {
        let mut bench = follower();
        let readiness = Readiness::default();
        let earlier = bench.replica.shared().applied;
        bench.only_these_respond(&[2, 3]);
        bench.wait(Duration::secs(1));
        assert_eq!(readiness.not_ready(&bench.replica, bench.now), None);
        bench.replica.shared_mut().applied = earlier;
        assert_eq!(
            readiness.not_ready(&bench.replica, bench.now),
            Some(NotReady::CatchesUp)
        );
    }

    #[test]
    fn a_server_is_ready_only_between_an_election_and_its_shutdown() {
        let not_ready =
            |bench: &TestBench| Readiness::default().not_ready(&bench.replica, bench.now);
        let mut bench = TestBench::new(1, |_| {});
        assert_eq!(not_ready(&bench), Some(NotReady::NoLeader));
        bench.wait(Duration::secs(1));
        assert_eq!(not_ready(&bench), None);
        bench.step(Input::Operator(OperatorCommand::ShutDown));
        bench.wait(Duration::secs(1));
        assert_eq!(not_ready(&bench), Some(NotReady::ShutsDown));

        let mut deserted = follower();
        deserted.wait(Duration::secs(1));
        assert_eq!(not_ready(&deserted), Some(NotReady::NoLeader));
        assert_eq!(
            not_ready(&TestBench::new(0, |_| {})),
            Some(NotReady::NoMember)
        );
    }
}
