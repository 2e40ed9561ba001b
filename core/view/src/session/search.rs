//! Goes to the next or previous event of a kind, or runs until the cluster is idle.
//!
//! A search works in parts, so that the playground can draw in between: each call simulates or
//! reads a limited number of steps and returns whether the search has ended.
//! [`Session::search_result`] then says how.

mod words;

use super::idle;
use super::{CheckedRun, Session};
use flotilla_frame::explain::explain;
use flotilla_frame::frame::recovery;
use flotilla_frame::model::SearchResult;
use flotilla_frame::observer::RunObserver;
use flotilla_raft::Event as RaftEvent;
use flotilla_sim::{Cause, Place, Replay, SimEventKind, Step};
use flotilla_types::{Duration, Instant, NodeId};
use serde::Deserialize;

/// How long a search runs when no scenario's end lies ahead to stop it. A run never ends by itself.
const MAX_WAIT: Duration = Duration::secs(60);

/// The kind of events to search for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum EventFilter {
    /// Everything that happens on a server.
    Node(u32),
    /// A message is sent or arrives.
    Message,
    /// An election starts or is won.
    Election,
    /// A leader commits an entry.
    Commit,
    /// An invariant is violated.
    Violation,
    /// A server, disk, clock or the network fails. Messages that a cut link drops do not count
    /// again.
    Fault,
    /// An election, fault or violated invariant, or a recovery that quarantines something or holds
    /// the vote.
    KeyEvent,
}

impl EventFilter {
    /// Describes the first such event of the step.
    fn find(self, step: &Step, checks: &CheckedRun) -> Option<String> {
        match self {
            EventFilter::Node(id) => {
                let place = Place::Node(NodeId(id));
                describe_first(step, |at, _| at == place).or_else(|| {
                    let is_its_deadline =
                        matches!(step.cause, Cause::Deadline(node) if node == NodeId(id));
                    is_its_deadline.then(|| words::deadline(NodeId(id)))
                })
            }
            EventFilter::Message => describe_first(step, |_, kind| {
                matches!(
                    kind,
                    SimEventKind::Sent { .. } | SimEventKind::Delivered { .. }
                )
            }),
            EventFilter::Election => describe_raft(step, |event| {
                matches!(
                    event,
                    RaftEvent::BecameCandidate { .. } | RaftEvent::BecameLeader { .. }
                )
            }),
            EventFilter::Commit => describe_raft(step, is_commit),
            EventFilter::Violation => {
                let broken = checks.failed_in(step.number).next_back();
                broken.map(|violation| words::broken(violation.check, &violation.seen))
            }
            EventFilter::Fault if matches!(step.cause, Cause::Throttle(_)) => None,
            EventFilter::Fault => describe_first(step, |_, kind| kind.is_fault()),
            EventFilter::KeyEvent => {
                let kinds = [
                    EventFilter::Violation,
                    EventFilter::Election,
                    EventFilter::Fault,
                ];
                let found = kinds.into_iter().find_map(|kind| kind.find(step, checks));
                found.or_else(|| Some(explain(recovery::key_event(step)?).caption))
            }
        }
    }
}

fn describe_first(step: &Step, matches: impl Fn(Place, &SimEventKind) -> bool) -> Option<String> {
    let mut events = step.events.iter();
    let found = events.find(|event| matches(event.place, &event.kind))?;
    Some(explain(found).caption)
}

fn describe_raft(step: &Step, matches: impl Fn(&RaftEvent) -> bool) -> Option<String> {
    describe_first(step, |_, kind| match kind {
        SimEventKind::Replica(flotilla_replica::Event::Raft(event)) => matches(event),
        _ => false,
    })
}

/// Tells whether a leader commits by majority. A follower that learns of a commit doesn't count.
fn is_commit(event: &RaftEvent) -> bool {
    let RaftEvent::CommitAdvanced { why, .. } = event else {
        return false;
    };
    matches!(why, flotilla_raft::CommitReason::Quorum { .. })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Next(EventFilter),
    Previous(EventFilter),
    Idle,
}

#[derive(Debug)]
pub(super) struct Search {
    goal: Goal,
    began: Instant,
    /// The search ends here.
    until: Instant,
    /// The step that was shown when the last call returned. If the reader has moved since, a new
    /// search starts.
    step: u64,
    /// Where a search backward continues.
    scan: Option<Scan>,
    outcome: Option<SearchResult>,
}

/// Reads the steps from a checkpoint up to a step, and keeps the last match.
#[derive(Debug)]
struct Scan {
    replay: Replay<RunObserver>,
    from: u64,
    upto: u64,
    last_match: Option<Match>,
}

#[derive(Debug)]
struct Match {
    step: u64,
    sentence: String,
}

impl Session {
    /// Goes to the next event of a kind, simulating at most `max_steps` steps in this call. Returns
    /// true when the search has ended: at an event, at the end of the scenario, or a minute after
    /// it.
    pub fn seek_next(&mut self, filter: EventFilter, max_steps: u64) -> bool {
        let until = self.resume_or_start_search(Goal::Next(filter)).until;
        for _ in 0..max_steps {
            let is_out_of_time = self.skip_to_if_no_event(until);
            if is_out_of_time {
                return self.end_not_found(words::none_until(filter, until));
            }
            let Some(step) = self.next_step() else {
                return self.end_not_found(words::END.into());
            };
            if let Some(sentence) = filter.find(&step, &self.log.checks) {
                return self.end_found(sentence);
            }
        }
        self.pause_search()
    }

    /// Goes to the previous event of a kind, reading at most `max_steps` steps in this call.
    /// Returns true when the search has ended. It reads from checkpoint to checkpoint, newest
    /// first; the moment shown changes only at the end.
    pub fn seek_previous(&mut self, filter: EventFilter, max_steps: u64) -> bool {
        let shown_step = self.timeline.world().steps();
        let is_between_steps = self.timeline.cursor() > self.timeline.time_of(shown_step);
        let newest_candidate = if is_between_steps {
            shown_step
        } else {
            shown_step.saturating_sub(1)
        };

        let scan = self
            .resume_or_start_search(Goal::Previous(filter))
            .scan
            .take();
        let mut scan = scan.unwrap_or_else(|| self.start_scan(newest_candidate));
        for _ in 0..max_steps {
            if let Some(step) = scan.replay.next(&self.timeline, scan.upto) {
                if let Some(sentence) = filter.find(&step, &self.log.checks) {
                    scan.last_match = Some(Match {
                        step: step.number,
                        sentence,
                    });
                }
            } else if let Some(Match { step, sentence }) = scan.last_match {
                self.go_to_step(step);
                return self.end_found(sentence);
            } else if scan.from == 0 {
                return self.end_not_found(words::none_before(filter));
            } else {
                scan = self.start_scan(scan.from);
            }
        }

        self.resume_or_start_search(Goal::Previous(filter)).scan = Some(scan);
        self.pause_search()
    }

    /// Starts a scan from the checkpoint before step `upto`.
    fn start_scan(&self, upto: u64) -> Scan {
        let from = self.timeline.checkpoint_before(upto);
        Scan {
            replay: self.timeline.replay_from(from),
            from,
            upto,
            last_match: None,
        }
    }

    /// Runs until the cluster is idle, simulating at most `max_steps` steps in this call. Returns
    /// true when the search has ended. The cluster is idle when
    /// - it has one leader, and every running member has applied the leader's whole log;
    /// - only heartbeats and answers to appends are in flight;
    /// - no server waits for its disk;
    /// - no client waits for an answer or has more requests.
    ///
    /// After a simulated minute, the search ends and says what still happens.
    pub fn run_until_idle(&mut self, max_steps: u64) -> bool {
        let search = self.resume_or_start_search(Goal::Idle);
        let began = search.began;
        let until = search.until;
        for _ in 0..max_steps {
            let reasons = idle::reasons(self.timeline.world());
            if reasons.is_empty() {
                let waited = self.timeline.cursor().since(began);
                return self.end_found(words::idle(waited));
            }
            let is_out_of_time = self.skip_to_if_no_event(until);
            let step = if is_out_of_time {
                None
            } else {
                self.next_step()
            };
            if step.is_none() {
                let waited = self.timeline.cursor().since(began);
                return self.end_not_found(words::busy(waited, &reasons));
            }
        }
        self.pause_search()
    }

    /// Returns how far back a backward search has read. The moment shown changes only at its end.
    pub(super) fn searched_to(&self) -> Option<Instant> {
        let scan = self.search.as_ref()?.scan.as_ref()?;
        Some(self.timeline.time_of(scan.from))
    }

    /// Returns the result of the latest search, or `None` while it is in progress.
    #[must_use]
    pub fn search_result(&self) -> Option<SearchResult> {
        self.search.as_ref()?.outcome.clone()
    }

    /// Returns the search in progress if it has this goal, else a new one that starts here.
    fn resume_or_start_search(&mut self, goal: Goal) -> &mut Search {
        let step = self.timeline.world().steps();
        let began = self.timeline.cursor();
        let in_progress = |search: &Search| {
            search.outcome.is_none() && search.goal == goal && search.step == step
        };
        let until = match goal {
            Goal::Next(_) => self.search_end(began),
            Goal::Previous(_) | Goal::Idle => began + MAX_WAIT,
        };
        let search = self.search.take().filter(in_progress);
        self.search.insert(search.unwrap_or(Search {
            goal,
            began,
            until,
            step,
            scan: None,
            outcome: None,
        }))
    }

    /// Returns the time at which a search forward gives up.
    pub(super) fn search_end(&self, began: Instant) -> Instant {
        let end = self.timeline.world().scenario().end;
        if began < end { end } else { began + MAX_WAIT }
    }

    /// If no event is left before `until`, goes there and returns true.
    pub(super) fn skip_to_if_no_event(&mut self, until: Instant) -> bool {
        let next = self.timeline.world().next_time();
        if next.is_some_and(|next| next <= until) {
            return false;
        }
        self.run_until(until, 1)
    }

    /// Remembers where the search continues. Returns false, for "not ended", as `end_search`
    /// returns true.
    fn pause_search(&mut self) -> bool {
        let step = self.timeline.world().steps();
        if let Some(search) = &mut self.search {
            search.step = step;
        }
        false
    }

    fn end_found(&mut self, sentence: String) -> bool {
        self.end_search(SearchResult {
            found: true,
            sentence,
        })
    }

    fn end_not_found(&mut self, sentence: String) -> bool {
        self.end_search(SearchResult {
            found: false,
            sentence,
        })
    }

    fn end_search(&mut self, result: SearchResult) -> bool {
        if let Some(search) = &mut self.search {
            search.outcome = Some(result);
        }
        true
    }
}

#[cfg(test)]
mod tests;
