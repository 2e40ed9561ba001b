//! The Raft of figures 2 and 13 of the paper, as a subject for `test-raft`. Each planted mistake is
//! one branch.

use crate::mistakes::Mistake;
use crate::{Action, Input, Server};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const HEARTBEAT_INTERVAL: u64 = 50;
const ELECTION_TIMEOUT: f64 = 150.0;
const MAX_ENTRIES: usize = 4;
const SNAPSHOT_INTERVAL: usize = 5;

/// A term and a command.
type Entry = (u64, String);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Stored {
    term: u64,
    vote: Option<String>,
    /// The snapshot's last index and term.
    base: (usize, u64),
    log: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "camelCase")]
enum Body {
    VoteRequest {
        last: usize,
        last_term: u64,
    },
    VoteResponse {
        granted: bool,
    },
    Append {
        prev: usize,
        prev_term: u64,
        entries: Vec<Entry>,
        commit: usize,
    },
    Snapshot {
        base: (usize, u64),
    },
    /// On success, `index` is the last index that matches. Otherwise the leader should try before
    /// it.
    AppendResponse {
        success: bool,
        index: usize,
    },
}

#[derive(Clone, Copy, Default, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Default)]
pub struct Raft {
    mistakes: Vec<Mistake>,
    name: String,
    others: Vec<String>,
    state: Stored,
    on_disk: Stored,
    role: Role,
    commit: usize,
    applied: usize,
    votes: Vec<String>,
    next: BTreeMap<String, usize>,
    matched: BTreeMap<String, usize>,
    now: u64,
    random: f64,
    wake: u64,
    outbox: Vec<Value>,
    apply: Vec<Value>,
}

impl Raft {
    pub fn new(start: &Input, mistakes: &[Mistake]) -> Raft {
        let state = Stored::deserialize(&start.stored).unwrap_or_default();
        Raft {
            mistakes: mistakes.to_vec(),
            name: start.node.clone(),
            others: start
                .nodes
                .iter()
                .filter(|name| **name != start.node)
                .cloned()
                .collect(),
            on_disk: state.clone(),
            commit: state.base.0,
            state,
            ..Raft::default()
        }
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.mistakes.contains(&mistake)
    }

    fn majority(&self) -> usize {
        let servers = self.others.len() + 1;
        servers / 2 + 1
    }

    fn last(&self) -> usize {
        self.state.base.0 + self.state.log.len()
    }

    fn term_at(&self, index: usize) -> Option<u64> {
        match index.checked_sub(self.state.base.0)? {
            0 => Some(self.state.base.1),
            count => self.state.log.get(count - 1).map(|(term, _)| *term),
        }
    }

    fn send(&mut self, to: &str, body: &Body) {
        let mut body = json!(body);
        body["term"] = json!(self.state.term);
        self.outbox
            .push(json!({ "to": to, "kind": body["type"], "body": body }));
    }

    fn reset_election_timer(&mut self) {
        self.wake = self.now + (ELECTION_TIMEOUT * (1.0 + self.random)) as u64;
    }

    fn start_election(&mut self) {
        self.state.term += 1;
        self.state.vote = Some(self.name.clone());
        self.role = Role::Candidate;
        self.votes = vec![self.name.clone()];
        self.reset_election_timer();
        let last = self.last();
        let last_term = self.term_at(self.last()).unwrap_or(0);
        for other in self.others.clone() {
            self.send(&other, &Body::VoteRequest { last, last_term });
        }
    }

    fn receive(&mut self, from: &str, term: u64, body: Body) {
        if term > self.state.term {
            if self.role == Role::Leader {
                self.reset_election_timer();
            }
            self.state.term = term;
            self.state.vote = None;
            self.role = Role::Follower;
        }

        let is_current = term == self.state.term;
        let follows =
            is_current || (self.has(Mistake::FollowsOldLeader) && self.role != Role::Leader);
        match body {
            Body::VoteRequest { last, last_term } => {
                self.on_vote_request(from, is_current, (last_term, last))
            }
            Body::VoteResponse { granted: true }
                if is_current || self.has(Mistake::CountsOldVotes) =>
            {
                self.on_vote(from)
            }
            Body::Append {
                prev,
                prev_term,
                entries,
                commit,
            } if follows => {
                self.follow(entries.is_empty());
                let response = self.on_append(prev, prev_term, entries, commit);
                self.send(from, &response);
            }
            Body::Snapshot { base } if is_current => {
                self.follow(false);
                self.on_snapshot(base);
                self.send(
                    from,
                    &Body::AppendResponse {
                        success: true,
                        index: base.0,
                    },
                );
            }
            Body::Append { .. } | Body::Snapshot { .. } => {
                self.send(
                    from,
                    &Body::AppendResponse {
                        success: false,
                        index: usize::from(u16::MAX),
                    },
                );
            }
            Body::AppendResponse { success, index }
                if is_current || self.has(Mistake::CountsOldResponses) =>
            {
                self.on_append_response(from, success, index);
            }
            Body::VoteResponse { .. } | Body::AppendResponse { .. } => {}
        }
    }

    fn on_vote_request(&mut self, candidate: &str, is_current: bool, theirs: (u64, usize)) {
        let own = (self.term_at(self.last()).unwrap_or(0), self.last());
        let is_up_to_date = if self.has(Mistake::VotesForLongerLog) {
            theirs.1 >= own.1
        } else {
            theirs >= own || self.has(Mistake::VotesForAnyLog)
        };
        let is_free = self
            .state
            .vote
            .as_ref()
            .is_none_or(|vote| vote == candidate)
            || (self.has(Mistake::VotesTwice) && self.role == Role::Follower);
        let granted = is_current && is_free && is_up_to_date;
        if granted {
            self.state.vote = Some(candidate.into());
        }
        if granted || (self.has(Mistake::RefusalResetsTimer) && self.role != Role::Leader) {
            self.reset_election_timer();
        }
        self.send(candidate, &Body::VoteResponse { granted });
    }

    fn on_vote(&mut self, voter: &str) {
        if self.role != Role::Candidate
            || (self.votes.iter().any(|known| known == voter)
                && !self.has(Mistake::CountsVoterTwice))
        {
            return;
        }
        self.votes.push(voter.into());
        if self.votes.len() < self.majority() {
            return;
        }
        self.role = Role::Leader;
        if !self.has(Mistake::MatchNotReset) {
            self.matched.clear();
        }
        for other in self.others.clone() {
            self.matched.entry(other.clone()).or_default();
            self.next.insert(other, self.last() + 1);
        }
        self.send_appends();
    }

    fn follow(&mut self, is_heartbeat: bool) {
        self.role = Role::Follower;
        if self.has(Mistake::AppendClearsVote) {
            self.state.vote = None;
        }
        if !(is_heartbeat && self.has(Mistake::HeartbeatKeepsTimer)) {
            self.reset_election_timer();
        }
    }

    fn on_append(
        &mut self,
        prev: usize,
        prev_term: u64,
        entries: Vec<Entry>,
        commit: usize,
    ) -> Body {
        let base = self.state.base.0;
        let fits = match self.term_at(prev) {
            _ if entries.is_empty() && self.has(Mistake::HeartbeatSkipsCheck) => true,
            Some(term) => term == prev_term || self.has(Mistake::IgnoresPreviousTerm),
            None => prev < base,
        };
        if !fits {
            return Body::AppendResponse {
                success: false,
                index: prev.min(self.last() + 1),
            };
        }

        let last_new = prev + entries.len();
        if self.has(Mistake::AlwaysRemoves) {
            self.state.log.truncate(prev.saturating_sub(base));
        }
        for (index, entry) in (prev + 1..).zip(entries).filter(|(index, _)| *index > base) {
            let place = index - base - 1;
            match self.term_at(index) {
                Some(term) if term == entry.0 => {}
                Some(_) if self.has(Mistake::KeepsAfterConflict) => self.state.log[place] = entry,
                _ => drop(self.state.log.splice(place.., [entry])),
            }
        }

        let limit = if self.has(Mistake::CommitsBeyondAppend) {
            self.last()
        } else {
            last_new
        };
        self.commit = self.commit.max(commit.min(limit));
        Body::AppendResponse {
            success: true,
            index: if self.has(Mistake::AcknowledgesOwnLog) {
                self.last()
            } else {
                last_new
            },
        }
    }

    fn on_snapshot(&mut self, base: (usize, u64)) {
        if base.0 <= self.commit && !self.has(Mistake::InstallsOldSnapshot) {
            return;
        }
        if self.term_at(base.0) == Some(base.1) {
            drop(self.state.log.drain(..base.0 - self.state.base.0))
        } else {
            self.state.log.clear()
        }
        self.state.base = base;
        self.commit = base.0;
        self.applied = base.0;
        self.apply.push(json!([base.0]));
    }

    fn send_appends(&mut self) {
        self.wake = self.now + HEARTBEAT_INTERVAL;
        for other in self.others.clone() {
            self.send_append(&other, MAX_ENTRIES);
        }
    }

    fn send_append(&mut self, follower: &str, most: usize) {
        let prev = (self.next[follower] - 1).min(self.last());
        let body = match self.term_at(prev) {
            Some(prev_term) => {
                let entries = self.state.log[prev - self.state.base.0..]
                    .iter()
                    .take(most)
                    .cloned()
                    .collect();
                Body::Append {
                    prev,
                    prev_term,
                    entries,
                    commit: self.commit,
                }
            }
            None => Body::Snapshot {
                base: self.state.base,
            },
        };
        self.send(follower, &body);
    }

    fn on_append_response(&mut self, follower: &str, success: bool, index: usize) {
        if self.role != Role::Leader {
            return;
        }

        let known = self.matched[follower];
        if !success {
            if known < index && index < self.next[follower] && !self.has(Mistake::NeverGoesBack) {
                self.next.insert(follower.into(), index);
                // It sends no entries until it has found where the logs match.
                self.send_append(follower, 0);
            }
            return;
        }

        let matched = if self.has(Mistake::MatchFromOwnLog) {
            self.last()
        } else {
            index.max(known)
        };
        self.matched.insert(follower.into(), matched);
        self.next.insert(follower.into(), matched + 1);

        let mut stored = Vec::from_iter(self.matched.values().copied().chain([self.last()]));
        stored.sort_unstable();
        let index = stored
            [stored.len() - self.majority() + usize::from(self.has(Mistake::CommitsWithMinority))];
        if self.term_at(index) == Some(self.state.term) || self.has(Mistake::CommitsOlderTerm) {
            self.commit = self.commit.max(index);
        }
    }

    fn apply_committed(&mut self) {
        if self.applied < self.state.base.0 {
            self.applied = self.state.base.0;
            self.apply.push(json!([self.applied]));
        }
        while self.applied < self.commit.min(self.last()) {
            self.applied += 1;
            let count = self.applied - self.state.base.0;
            let (term, command) = &self.state.log[count - 1];
            self.apply.push(json!([self.applied, command]));
            if self.applied.is_multiple_of(SNAPSHOT_INTERVAL) {
                self.state.base = (self.applied, *term);
                self.state.log.drain(..count);
            }
        }
    }

    /// Returns the state to store, or `None` if the disk has it already or a mistake skips the
    /// write.
    fn state_to_store(&mut self) -> Option<&Stored> {
        let mut state = self.state.clone();
        if self.has(Mistake::VoteNotStored) {
            state.vote = None;
        }
        let is_skipped = if state.log == self.on_disk.log {
            self.has(Mistake::TermNotStored) && state.vote.is_none()
        } else {
            self.has(Mistake::EntriesNotStored)
                && self.role != Role::Leader
                && state.term == self.on_disk.term
        };
        if state == self.on_disk || is_skipped {
            return None;
        }

        self.on_disk = state;
        Some(&self.on_disk)
    }
}

impl Server for Raft {
    fn step(&mut self, input: &Input) -> Value {
        self.now = input.now;
        self.random = input.random;
        match (input.action, self.role) {
            (Action::Start, _) => self.reset_election_timer(),
            (Action::Wake, _) if self.now < self.wake => {}
            (Action::Wake, Role::Leader) => self.send_appends(),
            (Action::Wake, _) => self.start_election(),
            (Action::Receive, _) => {
                let term = input.body["term"]
                    .as_u64()
                    .expect("each message has a term");
                self.receive(
                    &input.from,
                    term,
                    Body::deserialize(&input.body).expect("it was sent so"),
                );
            }
            (Action::Propose, Role::Leader) => {
                self.state
                    .log
                    .push((self.state.term, input.command.clone()));
                self.send_appends();
            }
            (Action::Propose, _) => {}
        }

        self.apply_committed();
        let mut answer = json!(self.state);
        if let Some(state) = self.state_to_store() {
            answer["store"] = json!(state);
        }
        answer["send"] = std::mem::take(&mut self.outbox).into();
        answer["apply"] = std::mem::take(&mut self.apply).into();
        answer["role"] = json!(self.role);
        answer["commit"] = json!(self.commit);
        answer["wake"] = json!(self.wake);
        answer["match"] = json!(self.matched);
        answer
    }
}
