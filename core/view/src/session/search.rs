//! Goes to the next or previous key event, or runs until the cluster is idle.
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
use flotilla_replica::Event as ReplicaEvent;
use flotilla_sim::{Cause, Replay, SimEvent, SimEventKind, Step};
use flotilla_types::{Duration, Instant};

/// How long a search runs when no scenario's end lies ahead to stop it. A run never ends by itself.
const MAX_WAIT: Duration = Duration::secs(60);

/// Describes the step's key event, if it has one: a violated invariant, an election, a fault, or a
/// recovery that quarantines something or holds the vote.
fn key_event(step: &Step, checks: &CheckedRun) -> Option<String> {
    if let Some(violation) = checks.failed_in(step.number).next_back() {
        return Some(words::broken(violation.check, &violation.seen));
    }

    let is_throttled = matches!(step.cause, Cause::Throttle(_));
    let is_fault = |event: &&SimEvent| event.kind.is_fault() && !is_throttled;
    let event = (step.events.iter().find(|event| is_election(event)))
        .or_else(|| step.events.iter().find(is_fault))
        .or_else(|| recovery::key_event(step))?;
    Some(explain(event).caption)
}

fn is_election(event: &SimEvent) -> bool {
    matches!(
        event.kind,
        SimEventKind::Replica(ReplicaEvent::Raft(
            RaftEvent::BecameCandidate { .. } | RaftEvent::BecameLeader { .. }
        ))
    )
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Next,
    Previous,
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
    /// Goes to the next key event, simulating at most `max_steps` steps in this call. Returns
    /// true when the search has ended: at an event, at the end of the scenario, or a minute after
    /// it.
    pub fn seek_next(&mut self, max_steps: u64) -> bool {
        let until = self.resume_or_start_search(Goal::Next).until;
        for _ in 0..max_steps {
            let is_out_of_time = self.skip_to_if_no_event(until);
            if is_out_of_time {
                return self.end_not_found(words::none_until(until));
            }
            let Some(step) = self.next_step() else {
                return self.end_not_found(words::END.into());
            };
            if let Some(sentence) = key_event(&step, &self.log.checks) {
                return self.end_found(sentence);
            }
        }
        self.pause_search()
    }

    /// Goes to the previous key event, reading at most `max_steps` steps in this call.
    /// Returns true when the search has ended. It reads from checkpoint to checkpoint, newest
    /// first; the moment shown changes only at the end.
    pub fn seek_previous(&mut self, max_steps: u64) -> bool {
        let shown_step = self.timeline.world().steps();
        let is_between_steps = self.timeline.cursor() > self.timeline.time_of(shown_step);
        let newest_candidate = if is_between_steps {
            shown_step
        } else {
            shown_step.saturating_sub(1)
        };

        let scan = self.resume_or_start_search(Goal::Previous).scan.take();
        let mut scan = scan.unwrap_or_else(|| self.start_scan(newest_candidate));
        for _ in 0..max_steps {
            if let Some(step) = scan.replay.next(&self.timeline, scan.upto) {
                if let Some(sentence) = key_event(&step, &self.log.checks) {
                    scan.last_match = Some(Match {
                        step: step.number,
                        sentence,
                    });
                }
            } else if let Some(Match { step, sentence }) = scan.last_match {
                self.go_to_step(step);
                return self.end_found(sentence);
            } else if scan.from == 0 {
                return self.end_not_found(words::NONE_BEFORE.into());
            } else {
                scan = self.start_scan(scan.from);
            }
        }

        self.resume_or_start_search(Goal::Previous).scan = Some(scan);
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
            Goal::Next => self.search_end(began),
            Goal::Previous | Goal::Idle => began + MAX_WAIT,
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
