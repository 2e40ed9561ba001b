//! Counts and start times that a server keeps for metrics and alerts.

use super::planned_waits::PlannedWaits;
use crate::config::alerts::AlertsConfig;
use flotilla_raft::{ClockJump, Event, Progress, Raft, Role};
use flotilla_types::{Index, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

/// What a server has observed in this run. It is updated at the end of every step.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Observations {
    pub(super) elections_started: u64,
    pub(super) elections_won: u64,
    /// The leaderships seen: one per term and leader, including this server.
    pub(super) leaders_seen: u64,
    /// The newest of them.
    last_leader: Option<(Term, NodeId)>,
    /// Since when the server has known no leader.
    pub(super) leaderless_since: Option<Instant>,
    pub(super) planned: PlannedWaits,
    pub(super) stall: Stall,
    /// Followers that are far behind, and since when. Empty unless this server leads.
    pub(super) behind: Vec<(NodeId, Instant)>,
    /// The latest jump of this server's clock.
    pub(super) clock_jump: Option<(Instant, ClockJump)>,
}

impl Observations {
    pub(super) fn record_event(&mut self, now: Instant, event: &Event, raft: &Raft) {
        match event {
            Event::BecameCandidate { .. } => self.elections_started += 1,
            Event::BecameLeader { .. } => self.elections_won += 1,
            Event::ClockJumped { jump } => {
                self.clock_jump = Some((now, *jump));
                if !raft.continues_waits_after(*jump) {
                    self.move_beginnings(|_| now);
                }
            }
            Event::TimersContinued { skipped, .. } => {
                self.move_beginnings(|since| since + *skipped);
            }
            _ => {}
        }
    }

    /// Moves the start times of all waits after a jump of the clock. Like the timeouts of Raft,
    /// alerts count only the time for which the server has certainly run.
    fn move_beginnings(&mut self, moved: impl Fn(Instant) -> Instant) {
        self.leaderless_since = self.leaderless_since.map(&moved);
        self.planned.move_times(&moved);
        self.stall.since = self.stall.since.map(&moved);
        for (_, since) in &mut self.behind {
            *since = moved(*since);
        }
    }

    pub(super) fn observe(
        &mut self,
        now: Instant,
        raft: &Raft,
        applied: Index,
        config: &AlertsConfig,
    ) {
        let leader = raft.recent_leader();
        let leadership = leader.map(|leader| (raft.term(), leader));
        if leadership.is_some() && leadership != self.last_leader {
            self.leaders_seen += 1;
            self.last_leader = leadership;
        }

        self.leaderless_since = match leader {
            Some(_) => None,
            None => self.leaderless_since.or(Some(now)),
        };
        if raft.awaits_reports() {
            self.planned.note(now, raft.id(), raft.run());
        }
        self.stall.observe(now, applied, raft.commit());

        match raft.role() {
            Role::Leader(leader) => {
                let last = raft.log().last().index;
                self.observe_followers(now, &leader.progress, last, config.follower_lag);
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => self.behind.clear(),
        }
    }

    /// Updates which followers are behind. A follower is behind from the moment when it lacks more
    /// than `max` entries until it lacks at most half of that. So a follower near the limit does
    /// not raise the alert again and again. A leader does not know what a follower lacks that has
    /// not answered it.
    fn observe_followers(&mut self, now: Instant, all: &[Progress], last: Index, max: u64) {
        for progress in all {
            let lag = last.since(progress.matched);
            let known = self.behind.iter().position(|(id, _)| *id == progress.node);
            match known {
                None if lag > max && progress.has_answered() => {
                    self.behind.push((progress.node, now));
                }
                Some(place) if lag <= max / 2 => {
                    self.behind.remove(place);
                }
                _ => {}
            }
        }

        // Forget followers that left the cluster.
        self.behind
            .retain(|(id, _)| all.iter().any(|progress| progress.node == *id));
    }
}

/// Since when the server has applied nothing although it had committed entries.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Stall {
    applied: Index,
    commit: Index,
    pub(super) since: Option<Instant>,
}

impl Stall {
    /// Begins or ends the stall. The server also stalls if only the commit index moves. With a
    /// snapshot from another cluster, its applied index can be higher than its log, and it skips
    /// every entry.
    pub(super) fn observe(&mut self, now: Instant, applied: Index, commit: Index) {
        let moved = applied != self.applied;
        let owes = commit > applied || (commit != self.commit && commit != applied);
        self.since = if commit == applied {
            None
        } else if moved {
            (commit > applied).then_some(now)
        } else {
            self.since.or(owes.then_some(now))
        };
        self.applied = applied;
        self.commit = commit;
    }
}

#[cfg(test)]
mod tests {
    use super::{Observations, Stall};
    use flotilla_raft::Progress;
    use flotilla_types::{Index, Instant, NodeId};

    /// When the stall began, given applied and commit indexes at times 1, 2, 3, ...
    fn stalled(seen: &[(u64, u64)]) -> Option<u64> {
        let mut stall = Stall::default();
        for ((applied, commit), at) in seen.iter().zip(1..) {
            stall.observe(Instant(at), Index(*applied), Index(*commit));
        }
        stall.since.map(|since| since.0)
    }

    #[test]
    fn applying_stalls_while_only_the_commit_index_moves() {
        assert_eq!(stalled(&[(0, 0), (0, 0)]), None);
        assert_eq!(stalled(&[(3, 3), (4, 4)]), None);
        // It stops applying, then continues.
        assert_eq!(stalled(&[(3, 3), (3, 5), (3, 5), (3, 9)]), Some(2));
        assert_eq!(stalled(&[(3, 3), (3, 5), (4, 5)]), Some(3));
        assert_eq!(stalled(&[(3, 3), (3, 5), (5, 5)]), None);
        // A trusted snapshot of another cluster: 1119 is applied, but the commit index is 287 and
        // moves.
        assert_eq!(stalled(&[(1_119, 287), (1_119, 287)]), None);
        assert_eq!(
            stalled(&[(1_119, 287), (1_119, 288), (1_119, 289)]),
            Some(2)
        );
    }

    #[test]
    fn a_follower_is_behind_until_half_the_limit() {
        let mut observations = Observations::default();
        let mut behind = |at: u64, matched: u64| {
            let mut progress = Progress::new(NodeId(2), Index(1), Instant::ZERO);
            progress.acknowledge(Index(matched), 1);
            observations.observe_followers(Instant(at), &[progress], Index(200), 100);
            observations.behind.first().map(|(_, since)| since.0)
        };

        assert_eq!(behind(1, 100), None);
        assert_eq!(behind(2, 99), Some(2));
        assert_eq!(behind(3, 149), Some(2));
        assert_eq!(behind(4, 150), None);
        assert_eq!(behind(5, 90), Some(5));

        observations.observe_followers(Instant(6), &[], Index(200), 100);
        assert!(observations.behind.is_empty());

        let unknown = Progress::new(NodeId(2), Index(201), Instant::ZERO);
        observations.observe_followers(Instant(7), &[unknown], Index(200), 100);
        assert!(observations.behind.is_empty(), "it has not answered yet");
    }
}
