//! A leader that has work and gets none of it done *makes way*, whatever the cause: it hands over
//! leadership, or steps down.
//!
//! Heartbeats only show that a leader runs. So it looks at each kind of [`Work`] ten times a
//! second. A wait counts against the leader only while the other voters could do better: they
//! answer, their disks work, and they are a majority. Start with
//! [`StallDetector::make_way_if_stalled`].

use super::disk_stall::STALL;
use crate::io::Effects;
use crate::io::event::{BugEffect, Event};
use crate::io::progress::{PeerProgress, Work};
use crate::shared::Shared;
use flotilla_raft::{AppendOutcome, Leader, Message, Progress, ProgressState, Role};
use flotilla_types::{Duration, Fingerprint, Index, InjectedBug, Instant, NodeId, SmallMap, Term};
use serde::{Deserialize, Serialize};

/// How long a leader's work may stall before it makes way. With the election that follows, it fits
/// into the default `request_timeout`.
pub const PATIENCE: Duration = Duration::secs(3);
const CHECK_INTERVAL: Duration = Duration::millis(100);

/// The pause between a change of the leader that has not helped and the next one.
const COOLDOWN: Duration = Duration::secs(60);

/// How long a report of another server is taken to describe the present.
const REPORT_TTL: Duration = Duration::secs(2);

/// A disk that needs this long for a write may be as slow as the leader's.
pub(crate) const SLOW_WRITE: Duration = Duration::millis(500);
/// The longest time for which a follower's slow write excuses the leader, whose own write may have
/// begun just before that one ended. With [`PATIENCE`], this stays below 10 s.
const MAX_GRACE_PERIOD: Duration = Duration::secs(5);

/// The kinds of work by which a leader is judged.
const LEADER_WORK: [Work; 5] = [
    Work::Storing,
    Work::Committing,
    Work::LearningTime,
    Work::HeldWrites,
    Work::Reads,
];

/// What waits in the other parts of the server. Each number changes when its work makes progress,
/// and is `None` if no such work waits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backlog {
    pub(crate) lacks_time: bool,
    pub(crate) held_writes: Option<u64>,
    pub(crate) reads: Option<u64>,
    /// How long the oldest write to the disk has taken.
    pub(crate) longest_write: Option<Duration>,
}

/// How long a leader's work has waited, and how its followers are doing. The times count only while
/// the server runs, so a jump of the clock changes none.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct StallDetector {
    checked_at: Instant,
    term: Term,
    leads: bool,
    /// The wait of each kind of work, in the order of [`LEADER_WORK`].
    all: [Option<Wait>; 5],
    peers: SmallMap<NodeId, Peer>,
    /// A countdown since a leader was seen to stall. A leadership that begins during it starts with
    /// a cooldown.
    stall_seen_for: Duration,
    /// A countdown during which the leader does not make way. It ends as soon as the leader can
    /// serve.
    cooldown: Duration,
    /// Whether the leader is handing over because it stalled. It steps down if that fails.
    is_leaving: bool,
}

/// The wait of one kind of work.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Wait {
    /// A number that changes with each progress.
    mark: u64,
    has_moved: bool,
    /// The last entry that is ahead of this work, or part of it.
    behind: Index,
    age: Duration,
    /// The time since the last progress.
    lasting: Duration,
    /// The part of that in which the others could have done better.
    counted: Duration,
}

/// What this server knows of another one's disk and progress.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Peer {
    /// The time since it first answered that it is storing.
    storing_for: Option<Duration>,
    /// A countdown during which its disk counts as slow.
    slow_for: Duration,
    /// Its slowest write during that countdown.
    slowest_write: Duration,
    /// For so long it has answered this leader and stored. What it could not do before that is not
    /// the leader's fault.
    eligible_for: Duration,
    stall: Option<PeerStall>,
}

/// A stall that another server has reported.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct PeerStall {
    lasting: Duration,
    reported_ago: Duration,
    /// Another leader has been tried, so the fault is probably its own.
    was_tried: bool,
    /// A countdown during which a transfer that has failed is not repeated.
    cooldown: Duration,
}

fn count_down(span: Duration, by: Duration) -> Duration {
    Duration(span.0.saturating_sub(by.0))
}

impl Peer {
    fn on_slow_write(&mut self, lasting: Duration) {
        if lasting >= SLOW_WRITE {
            let grace_period = (lasting + SLOW_WRITE.times(2)).min(MAX_GRACE_PERIOD);
            self.slow_for = self.slow_for.max(grace_period);
            self.slowest_write = self.slowest_write.max(lasting);
        }
    }

    /// Whether its disk does better than the leader's, whose present write has taken `own`.
    fn stores_faster(&self, own: Duration) -> bool {
        self.slow_for == Duration::ZERO || own > (self.slowest_write + SLOW_WRITE).times(2)
    }

    fn advance(&mut self, span: Duration) {
        self.storing_for = self.storing_for.map(|elapsed| elapsed + span);
        self.slow_for = count_down(self.slow_for, span);
        if self.slow_for == Duration::ZERO {
            self.slowest_write = Duration::ZERO;
        }
        if let Some(stall) = &mut self.stall {
            stall.reported_ago = stall.reported_ago + span;
            stall.cooldown = count_down(stall.cooldown, span);
        }
        self.stall.take_if(|stall| stall.reported_ago > COOLDOWN);
    }

    fn present_stall(&self) -> Option<PeerStall> {
        self.stall.filter(|stall| stall.reported_ago < REPORT_TTL)
    }
}

impl StallDetector {
    pub(crate) fn on_progress(&mut self, work: Work) {
        if let Some(wait) = &mut self.all[work as usize] {
            wait.has_moved = true;
        }
    }

    pub(crate) fn on_message(&mut self, from: NodeId, message: &Message) {
        if let Message::AppendResponse(response) = message {
            let peer = self.peers.get_or_default(from);
            let is_storing = response.outcome == AppendOutcome::Storing;
            peer.storing_for = is_storing.then(|| peer.storing_for.unwrap_or_default());
            peer.on_slow_write(peer.storing_for.unwrap_or_default());
        }
    }

    fn longest(&self, by: impl Fn(&Wait) -> Duration) -> Option<(Work, Duration)> {
        let waits = LEADER_WORK.into_iter().zip(&self.all);
        let waits = waits.filter_map(|(work, wait)| Some((work, by(wait.as_ref()?))));
        // Reversed, so that the first of equally long waits wins.
        waits.rev().max_by_key(|(_, time)| *time)
    }

    /// The leader's work that has been without progress for the longest time.
    pub(crate) fn stall(&self) -> Option<(Work, Duration)> {
        self.longest(|wait| wait.lasting)
    }

    /// Whether the leader has a queue of writes, and works through it.
    pub(crate) fn is_busy(&self) -> bool {
        let queues = [Work::Committing, Work::HeldWrites].map(|work| self.all[work as usize]);
        let moves = |wait: &Wait| wait.age >= SLOW_WRITE && wait.lasting < wait.age;
        queues.iter().flatten().any(moves)
            && self
                .stall()
                .is_none_or(|(_, lasting)| lasting < SLOW_WRITE.times(2))
    }

    /// Whether the leader's disk hangs, and those of a majority don't.
    pub(crate) fn has_slowest_disk(&self) -> bool {
        self.all[Work::Storing as usize].is_some_and(|wait| wait.counted >= STALL)
    }

    /// Resets the waits if the term or the role has changed.
    fn follow_role(&mut self, term: Term, leads: bool) {
        if std::mem::replace(&mut self.term, term) != term {
            for peer in self.peers.values_mut() {
                peer.storing_for = None;
                peer.eligible_for = Duration::ZERO;
                if let Some(stall) = &mut peer.stall {
                    stall.was_tried = true;
                }
            }
        } else if self.leads == leads {
            return;
        }

        self.leads = leads;
        self.is_leaving = false;
        self.all = Default::default();
        self.cooldown = match self.stall_seen_for {
            Duration::ZERO => Duration::ZERO,
            _ => COOLDOWN,
        };
    }

    pub(crate) fn on_peer_progress(
        &mut self,
        shared: &Shared,
        from: NodeId,
        progress: PeerProgress,
    ) {
        let raft = &shared.raft;
        let is_awaited = |follower: &Progress| follower.node == from && is_needed(shared, follower);
        if matches!(raft.role(), Role::Leader(leader) if leader.progress.iter().any(is_awaited))
            && progress.is_working
        {
            // The follower's answers wait behind a large message, or for a long command. That is no
            // stall, so it counts as progress of all work that needs those answers.
            for work in [Work::Committing, Work::LearningTime, Work::Reads] {
                self.on_progress(work);
            }
        }

        let peer = self.peers.get_or_default(from);
        peer.on_slow_write(progress.slow_write);
        if progress.stalled_for > Duration::ZERO {
            // The first report after a link was fixed may tell of a stall that is just ending. So
            // it counts as at most `STALL`, and later reports add only the time between them.
            let heard = peer
                .present_stall()
                .map_or(STALL, |stall| stall.lasting + stall.reported_ago);
            let stall = peer.stall.get_or_insert_default();
            stall.lasting = progress.stalled_for.min(peer.eligible_for).min(heard);
            stall.reported_ago = Duration::ZERO;
            if raft.leader() == Some(from) {
                self.note_stalled_leader(shared);
            }
        } else if self.awaits_end_of_stall(from)
            && let Some(stall) = &mut self.peers.get_or_default(from).stall
        {
            // The record stays, because it ranks successors and keeps a transfer from repeating.
            stall.lasting = Duration::ZERO;
        }
    }

    /// Tells whether this server has a report of a stall at `node` that a newer one can withdraw.
    pub(crate) fn awaits_end_of_stall(&self, node: NodeId) -> bool {
        let stall = self.peers.get(&node).and_then(Peer::present_stall);
        stall.is_some_and(|stall| stall.lasting > Duration::ZERO)
    }

    /// Remembers that a leader has stalled, for longer than that leader abstains from elections.
    fn note_stalled_leader(&mut self, shared: &Shared) {
        self.stall_seen_for = patience(shared).times(2);
    }

    /// Measures the waits, and transfers leadership if one is too long. It runs in each step.
    pub(crate) fn make_way_if_stalled(
        &mut self,
        shared: &mut Shared,
        backlog: Backlog,
        now: Instant,
        out: &mut Effects,
    ) {
        let leads = shared.leads_in().is_some() && shared.shutdown.is_none();
        self.follow_role(shared.raft.term(), leads);
        let is_handing_over = shared.raft.handing_over_to().is_some();

        // A leader whose transfer has failed steps down.
        if self.is_leaving && !is_handing_over {
            shared.raft.step_down(now, &mut shared.output);
            return self.follow_role(shared.raft.term(), false);
        }
        if leads && is_handing_over && !self.is_leaving {
            self.prolong_transfer_unless_stalled(shared, now);
        }

        let span = now.since(self.checked_at);
        if span < CHECK_INTERVAL && self.checked_at <= now {
            return;
        }
        self.checked_at = now;

        // Cap the span, so that a pause or a long command does not count as a stall.
        let span = span.min(CHECK_INTERVAL + shared.config.raft.election_timeout_max);

        self.peers.values_mut().for_each(|peer| peer.advance(span));
        self.stall_seen_for = count_down(self.stall_seen_for, span);
        self.cooldown = count_down(self.cooldown, span);
        if !leads {
            return;
        }

        // A wait counts against the leader only while a majority could do without it.
        let eligible = self.eligible_successors(shared, now);
        for node in shared.raft.membership().all_voters() {
            let peer = self.peers.get_or_default(node);
            peer.eligible_for = if eligible.contains(&node) {
                peer.eligible_for + span
            } else {
                Duration::ZERO
            };
        }
        let quorum = shared.raft.membership().quorum();
        let are_majority = quorum.is_quorum(|node| eligible.contains(&node));
        self.measure_waits(shared, backlog, span, are_majority);
        if are_majority && !is_handing_over && self.cooldown == Duration::ZERO {
            self.judge_waits(shared, backlog, now, &eligible, out);
        }
    }

    /// Gives a transfer time for the writes before it. Under overload they take longer than
    /// `transfer_timeout`, but they come to an end, because the leader accepts no others.
    fn prolong_transfer_unless_stalled(&self, shared: &mut Shared, now: Instant) {
        let is_stalled = self.stall().is_some_and(|(_, lasting)| lasting >= STALL);
        if !is_stalled {
            shared.raft.prolong_transfer(now);
        }
    }

    /// Returns the voters that answer and store, and whose votes are not on hold. The best
    /// successor is the last.
    fn eligible_successors(&self, shared: &Shared, now: Instant) -> Vec<NodeId> {
        let raft = &shared.raft;
        let Role::Leader(leader) = raft.role() else {
            return Vec::new();
        };

        let peer = |node| self.peers.get(&node).copied().unwrap_or_default();
        let silence = shared.config.raft.election_timeout_max.times(4);
        let on_hold = raft.votes_on_hold();
        let own_write = self.all[Work::Storing as usize].unwrap_or_default();
        let own_write = own_write.lasting;
        let mut eligible = Vec::from_iter(leader.progress.iter().filter(|follower| {
            now.since(follower.heard_at) < silence
                && peer(follower.node).stores_faster(own_write)
                && raft.membership().is_voter(follower.node)
                && !on_hold.contains(&follower.node)
        }));

        let healthy_for = |node| {
            peer(node)
                .stall
                .map_or(COOLDOWN, |stall| stall.reported_ago)
        };
        eligible
            .sort_by_key(|follower| (healthy_for(follower.node), follower.matched, follower.round));
        eligible.into_iter().map(|follower| follower.node).collect()
    }

    /// Adds `span` to each wait that has made no progress. `is_counted` says whether that time
    /// counts against the leader.
    fn measure_waits(
        &mut self,
        shared: &Shared,
        backlog: Backlog,
        span: Duration,
        is_counted: bool,
    ) {
        let Role::Leader(leader) = shared.raft.role() else {
            return;
        };

        let last = shared.raft.log().last().index;
        let applied = shared.applied.index;
        let done = applied.min(shared.raft.durable_last());
        if done >= leader.first_of_term && !backlog.lacks_time {
            self.cooldown = Duration::ZERO;
        }

        for work in LEADER_WORK {
            let Some(mark) = progress_mark(shared, backlog, leader, work) else {
                self.all[work as usize] = None;
                continue;
            };
            let slot = &mut self.all[work as usize];
            slot.take_if(|wait| work == Work::Committing && applied >= wait.behind);
            let Some(wait) = slot else {
                *slot = Some(Wait {
                    mark,
                    behind: last,
                    ..Wait::default()
                });
                continue;
            };

            wait.age = wait.age + span;
            let has_moved = std::mem::take(&mut wait.has_moved) || wait.mark != mark;
            // A request's wait doesn't count while entries ahead of it are unfinished, because
            // `Storing` and `Committing` measure that time already.
            let is_request = !matches!(work, Work::Storing | Work::Committing);
            if has_moved && is_request {
                wait.behind = last;
            }
            if has_moved || (is_request && done < wait.behind) {
                wait.mark = mark;
                wait.lasting = Duration::ZERO;
                wait.counted = Duration::ZERO;
            } else {
                wait.lasting = wait.lasting + span;
                wait.counted = wait.counted + if is_counted { span } else { Duration::ZERO };
            }
        }
    }

    /// Begins a transfer if the leader or a follower has stalled for too long. `eligible` are the
    /// possible successors, and a majority.
    fn judge_waits(
        &mut self,
        shared: &mut Shared,
        backlog: Backlog,
        now: Instant,
        eligible: &[NodeId],
        out: &mut Effects,
    ) {
        let patience = patience(shared);
        let own = self.longest(|wait| wait.counted);
        let own = own.filter(|(_, waited)| *waited >= patience);
        let event = match own {
            Some((work, waited)) => Event::MakesWay { work, waited },
            None => match self.take_stalled_follower(patience, eligible) {
                Some((follower, waited)) => Event::MakesWayFor { follower, waited },
                None => return,
            },
        };

        if self.stays_by_injected_bug(shared, backlog, out) {
            return;
        }
        out.events.push(event);
        // A follower's stall may be its own fault, so a transfer that fails then ends no
        // leadership.
        if own.is_some() {
            self.is_leaving = true;
            self.note_stalled_leader(shared);
        }

        let voters = &shared.raft.membership().voters;
        let to = eligible.iter().copied().rfind(|node| voters.contains(node));
        // A refusal needs no handling: with `is_leaving`, the leader steps down in the next step.
        let _ = shared.raft.transfer_leadership(now, to, &mut shared.output);
    }

    /// Returns a follower whose reported stall is worth trying another leader. Its cooldown starts.
    /// Only such a report shows requests that never reach the leader, or entries that never reach a
    /// follower.
    fn take_stalled_follower(
        &mut self,
        patience: Duration,
        eligible: &[NodeId],
    ) -> Option<(NodeId, Duration)> {
        eligible.iter().find_map(|node| {
            let peer = self.peers.get_mut(node)?;
            let stall = peer.present_stall()?;
            let may_try = !stall.was_tried && stall.cooldown == Duration::ZERO;
            if stall.lasting < patience || !may_try {
                return None;
            }
            peer.stall.as_mut()?.cooldown = COOLDOWN;
            Some((*node, stall.lasting))
        })
    }

    fn stays_by_injected_bug(
        &mut self,
        shared: &Shared,
        backlog: Backlog,
        out: &mut Effects,
    ) -> bool {
        let bug = InjectedBug::HangingLeaderStays;
        let stays = shared.has_bug(bug) && backlog.longest_write >= Some(STALL);
        if stays {
            let effect = BugEffect::StalledDiskIgnored;
            out.events.push(Event::InjectedBug { bug, effect });
            // Reset the waits, or the next check would report the bug again.
            for wait in self.all.iter_mut().flatten() {
                wait.counted = Duration::ZERO;
            }
        }
        stays
    }
}

/// Returns how long work may stall. It grows with the election timeout, because long timeouts
/// mean long round trips, and those are no stall.
pub(crate) fn patience(shared: &Shared) -> Duration {
    PATIENCE.max(shared.config.raft.election_timeout_max.times(3))
}

/// Whether a voter lacks the first entry that is not committed.
fn is_needed(shared: &Shared, follower: &Progress) -> bool {
    let raft = &shared.raft;
    follower.matched <= raft.commit() && raft.membership().is_voter(follower.node)
}

/// Returns a number that changes when this work makes progress, or `None` if no such work
/// waits.
fn progress_mark(shared: &Shared, backlog: Backlog, leader: &Leader, work: Work) -> Option<u64> {
    let raft = &shared.raft;
    match work {
        Work::Storing => shared.log_queue.in_progress(),
        Work::Committing => {
            if shared.applied.index >= raft.log().last().index {
                return None;
            }
            let needed = leader
                .progress
                .iter()
                .filter(|follower| is_needed(shared, follower));
            let sent = Vec::from_iter(needed.map(|follower| match &follower.state {
                ProgressState::Snapshot(transfer) => (follower.matched, transfer.acknowledged),
                ProgressState::Probe { .. } | ProgressState::Replicate { .. } => {
                    (follower.matched, 0)
                }
            }));
            Some(Fingerprint::of(&(shared.applied.index, sent)))
        }
        Work::LearningTime => backlog.lacks_time.then_some(0),
        Work::HeldWrites => backlog.held_writes,
        Work::Reads => backlog.reads,
        Work::CatchingUp | Work::ClientWrites => None,
    }
}
