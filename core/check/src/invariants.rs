//! The [`Checker`]: it remembers facts about a run and compares new events with them.
//!
//! This file dispatches each event: `raft.rs` has Raft's properties, `clients.rs` the answers of
//! clients, and `restarts.rs` what a server has when it starts. They call on the other files, each
//! of which has one subject.

mod acknowledged;
mod client_replies;
mod clients;
mod commit_durability;
pub(crate) mod leases;
mod members;
mod raft;
pub(crate) mod redis_replies;
mod resource_limits;
mod restarts;

use super::applications::ScenarioApplications;
use super::failure_search::named_checks::NamedChecks;
use super::invariant_list::{CHECKS, Check};
use super::linearizability::{Contradiction, ExpiryBounds, History, Record, Sent};
use acknowledged::Acknowledged;
use client_replies::ClientReplies;
use clients::answer;
pub(crate) use clients::{read_at, sent_answer};
use flotilla_cache::{Command, Execution, Sequence, SessionId};
use flotilla_replica::{AppliedDigest, ClientId, Request, RequestBody, StopError};
use flotilla_sim::{
    Address, Cause, ClientEvent, Observer, Payload, Place, SimEventKind, Step, World,
};
use flotilla_storage::DiskError;
use flotilla_types::{
    Incarnation, Index, Instant, List, Map, NodeId, NumberMap, Position, SmallMap, SmallSet, Term,
};
use leases::Leases;
use members::Members;
use redis_replies::Replies;
use std::sync::Arc;

/// A failed check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub check: Check,
    /// The step after which the check failed.
    pub step: u64,
    pub time: Instant,
    /// The servers involved, if known.
    pub nodes: Vec<NodeId>,
    /// What the check saw, with the numbers.
    pub seen: String,
}

/// Observes a run. Cloning is cheap, so that it can travel in time with the simulation.
#[derive(Clone, Debug, Default)]
pub struct Checker {
    /// The leader of each term.
    leaders: NumberMap<NodeId>,
    /// Votes by incarnation, because a new incarnation does not remember earlier votes.
    votes: Map<(Term, NodeId, Incarnation), NodeId>,
    /// All entries that any log ever had: a digest of the content, and the term of the previous
    /// entry.
    entries: Map<Position, (u64, Term)>,
    /// What is known about each index.
    facts: NumberMap<Facts>,
    /// The newest index that any server ever committed. Its entry may have left the log in the same
    /// step.
    newest_commit: Index,
    /// The index at which each request was applied.
    requests: Map<(SessionId, Sequence), Index>,
    members: Members,
    /// What servers acknowledged to leaders.
    stored: Acknowledged,
    client_replies: ClientReplies,
    /// The newest index that was acknowledged to any client.
    acknowledged: Index,
    /// The value of `acknowledged` when each open operation was invoked, and the number of such
    /// operations. The key is the client and the time; of operations invoked at the same time, the
    /// first one counts.
    invoked: SmallMap<(ClientId, Instant), (Index, u32)>,
    /// The run and commit index of each server after its latest step.
    commits: SmallMap<NodeId, (u64, Index)>,
    /// Servers whose files a fault removed or replaced.
    files_removed: SmallSet<NodeId>,
    /// Servers whose disk may have lost stored data: those in `files_removed`, and those with
    /// flipped bits, torn writes or failed syncs.
    corrupted: SmallSet<NodeId>,
    /// The highest index that each server has acknowledged in a step that its recording lacks.
    unrecorded: SmallMap<NodeId, Index>,
    leases: Leases,
    bounds: resource_limits::Bounds,
    history: History,
    expiry_bounds: ExpiryBounds,
    /// Histories without a linearization with their steps, as many as are kept as violations.
    contradictions: List<(u64, Contradiction)>,
    pub(crate) replies: Replies,
    pub(crate) applications: ScenarioApplications,
    /// Wrong replies to Redis commands with their steps, as many as are kept as violations.
    wrong_replies: List<(u64, Contradiction)>,
    pub(crate) violations: List<Violation>,
    /// Whether only the checks that [survive old disks](Check::survives_old_disks) still apply.
    pub(crate) allows_several_histories: bool,
    /// The number of comparisons of each check, and then of the slow one.
    comparisons: [u64; CHECKS + 1],
    /// What a scenario from the failure search adds to the usual checks.
    named_checks: Option<Arc<NamedChecks>>,
    /// Whether the slow check that the scenario names is left out.
    skips_slow_check: bool,
}

/// What the first server to reach an index had there. Later servers are compared with it.
#[derive(Clone, Copy, Debug, Default)]
struct Facts {
    committed: Option<Committed>,
    /// The digest of everything applied up to here.
    applied: Option<AppliedDigest>,
    /// The digest of the whole cache.
    cache: Option<u64>,
    /// The request that was applied here.
    request: Option<(SessionId, Sequence)>,
}

/// The entry at a committed index.
#[derive(Clone, Copy, Debug)]
struct Committed {
    term: Term,
    /// The term of the first server that committed it; at least the term of the entry.
    committed_in: Term,
}

/// The most violations that are kept. The first ones show the cause.
const MAX_VIOLATIONS: usize = 100;
/// The checker remembers this number of the newest facts of each kind, so that a run may last for
/// weeks. Older entries are in snapshots on every server, and all later digests depend on them.
const MAX_FACTS: usize = 1 << 13;

fn forget_oldest<K: Ord + Clone, V: Clone>(facts: &mut Map<K, V>) -> Option<(K, V)> {
    if facts.len() <= MAX_FACTS {
        return None;
    }
    facts.pop_first()
}

impl Observer for Checker {
    fn observe(&mut self, world: &World, step: &Step) {
        if step.number == 1 {
            let scenario = world.scenario();
            let slow = Check::slow_of(scenario).filter(|_| !self.skips_slow_check);
            self.named_checks = NamedChecks::of(scenario, slow).map(Arc::new);
        }
        let Some(mut named) = self.named_checks.take() else {
            return self.check_step(world, step);
        };
        Arc::make_mut(&mut named).observe(self, world, step);
        self.named_checks = Some(named);
    }
}

impl Checker {
    /// Makes a checker that judges a run as if its scenario named no slow check.
    #[must_use]
    pub fn without_slow_check() -> Checker {
        Checker {
            skips_slow_check: true,
            ..Checker::default()
        }
    }

    /// Runs the checks of every run.
    pub(crate) fn check_step(&mut self, world: &World, step: &Step) {
        if world.is_replay() {
            self.history.judge_no_key();
        }

        let mut failures = Vec::new();
        for event in &step.events {
            self.expiry_bounds.observe(world, event);
            if let Place::Node(node) = event.place
                && rolls_back_disk(world, node, &event.kind)
            {
                self.forget_own_votes(node);
            }
            match (&event.place, &event.kind) {
                (Place::Node(node), SimEventKind::Replica(event)) => {
                    self.on_event(world, *node, event, &mut failures);
                }
                (Place::Node(_), SimEventKind::WriteIssued { .. }) => {
                    self.count(Check::KnowsItsFiles)
                }
                (
                    Place::Node(node),
                    SimEventKind::Sent {
                        message,
                        to: Address::Node(to),
                        ..
                    },
                ) => {
                    self.on_sent(world, *node, *to, *message, &mut failures);
                    if matches!(step.cause, Cause::Recorded(_)) {
                        self.on_sent_unrecorded(world, *node, *message);
                    }
                }
                (_, SimEventKind::ClusterRecreated { .. }) => self.start_new_cluster(),
                (Place::Client(client), SimEventKind::Sent { message, .. }) => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Request(Request {
                        id,
                        body: RequestBody::Command(Command::Apply(apply)),
                        ..
                    })) = sent
                    {
                        let began = world.first_attempt_at(*client, *id);
                        self.history.on_sent(*client, began, apply);
                    }
                }
                (
                    Place::Node(node),
                    SimEventKind::ClockDrifts { .. } | SimEventKind::ClockSet { .. },
                ) => {
                    self.leases.on_clock(world, *node, &event.kind);
                }
                (
                    Place::Node(node),
                    SimEventKind::FileRemoved { .. }
                    | SimEventKind::DiskWiped { .. }
                    | SimEventKind::DiskRestored { .. },
                ) => {
                    self.files_removed.insert(*node);
                    self.corrupted.insert(*node);
                }
                (
                    Place::Node(node),
                    SimEventKind::BitFlipped { .. }
                    | SimEventKind::FileTorn { .. }
                    | SimEventKind::SyncsWillFail { .. },
                ) => {
                    self.corrupted.insert(*node);
                }
                (
                    Place::Node(node),
                    SimEventKind::Stopped {
                        error: StopError::Disk(error @ DiskError::NotFound { .. }),
                    },
                ) if !self.files_removed.contains(node) => {
                    let seen = format!("{node} stops: {error}, and no fault removed the file");
                    failures.push((Check::KnowsItsFiles, vec![*node], seen));
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Invoked(operation))) => {
                    if !self.allows_several_histories {
                        self.history.follow_servers();
                        self.history
                            .begin(step.time, *client, Arc::clone(operation));
                    }
                    let began = (*client, step.time);
                    let initial = (self.acknowledged, 0);
                    let (_, open_count) = self.invoked.get_or_insert_with(began, || initial);
                    *open_count += 1;
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    let acknowledged_before = self.end_operation((*client, answered.invoked_at));
                    self.on_answered(*client, acknowledged_before, answered, &mut failures);
                    let answer = answer(step);
                    let sent = Sent {
                        step: answer.map(|(_, sent_step)| sent_step),
                        led_since: self.expiry_bounds.led_since(answer.map(|(node, _)| node)),
                    };
                    if !self.allows_several_histories {
                        let answered = (*client, answered, sent);
                        self.check_linearizable(step, answered, &mut failures);
                    }
                }
                _ => {}
            }
        }

        if !self.allows_several_histories {
            let environment = self.expiry_bounds.environment();
            let contradiction = self.history.use_answers(step.time, environment, |index| {
                sent_answer(world, step, index)
            });
            self.note_contradiction(step, contradiction, &mut failures);
        }

        let (answers, wrong) = self.client_replies.observe(world, step);
        self.comparisons[Check::AnswersUsed.index()] += answers;
        failures.extend(wrong.map(|seen| (Check::AnswersUsed, Vec::new(), seen)));
        if self.allows_several_histories {
            failures.retain(|(check, ..)| check.survives_old_disks());
        } else {
            self.compare_replies(world, step, &mut failures);
            self.compare_leases(world, step, &mut failures);
        }
        self.bounds.after_step(world);
        self.forget();

        for (check, mut nodes, seen) in failures {
            if self.violations.len() < MAX_VIOLATIONS {
                if nodes.is_empty() {
                    nodes.extend(answer(step).map(|(node, _)| node));
                }
                self.violations.push_back(Violation {
                    check,
                    step: step.number,
                    time: step.time,
                    nodes,
                    seen,
                });
            }
        }
    }
}

/// Checks that failed in a step, the servers involved (empty for the server that answered a
/// client), and what was seen.
type Failures = Vec<(Check, Vec<NodeId>, String)>;

impl Checker {
    /// Returns the violations, oldest first.
    #[must_use]
    pub fn violations(&self) -> &List<Violation> {
        &self.violations
    }

    /// Lists the checks that have failed, in the order of [`Check::of`].
    #[must_use]
    pub fn failed_checks(&self) -> Vec<Check> {
        let failed = self.violations.iter().map(|violation| violation.check);
        SmallSet::from_iter(failed).into_iter().collect()
    }

    /// Lists the names of the checks that have failed, as a scenario's `[expect]` has them.
    #[must_use]
    pub fn failed_check_names(&self) -> Vec<String> {
        let failed = self.failed_checks().into_iter();
        failed.map(|check| check.name().into()).collect()
    }

    /// Whether the checker has found so many violations that it keeps no further ones.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.violations.len() >= MAX_VIOLATIONS
    }

    /// Histories of clients without a linearization, with the step that has shown it, in order of
    /// time.
    #[must_use]
    pub fn contradictions(&self) -> &List<(u64, Contradiction)> {
        &self.contradictions
    }

    /// Redis commands whose replies contradict each other, with the step that has shown it, in
    /// order of time.
    #[must_use]
    pub fn wrong_replies(&self) -> &List<(u64, Contradiction)> {
        &self.wrong_replies
    }

    /// How often the search for a linearization was given up. The checker claims nothing about
    /// those operations.
    #[must_use]
    pub fn undecided(&self) -> u64 {
        self.history.undecided()
    }

    /// See [`History::undecided_answers`].
    #[must_use]
    pub fn undecided_answers(&self) -> u64 {
        self.history.undecided_answers()
    }

    /// Whether the server's disk may have lost stored data.
    #[must_use]
    pub fn is_disk_damaged(&self, node: NodeId) -> bool {
        self.corrupted.contains(&node)
    }

    fn forget(&mut self) {
        if self.leaders.len() > MAX_FACTS {
            self.leaders.pop_first();
        }
        forget_oldest(&mut self.votes);
        while forget_oldest(&mut self.entries).is_some() {}
        while self.facts.len() > MAX_FACTS
            && let Some(facts) = self.facts.pop_first()
        {
            if let Some(request) = facts.request {
                self.requests.remove(&request);
            }
        }
    }

    /// How often this check has compared something. At 0, it passes but says nothing.
    #[must_use]
    pub fn compared(&self, check: Check) -> u64 {
        match check {
            Check::Linearizable => self.history.checked(),
            check => self.comparisons[check.index()],
        }
    }

    /// The latest operations of clients, with their linearization points.
    #[must_use]
    pub fn record(&self) -> &Record {
        self.history.record()
    }

    fn facts(&mut self, index: Index) -> &mut Facts {
        self.facts.get_or_insert_with(index.0, Facts::default)
    }

    fn committed(&self, index: Index) -> Option<Committed> {
        self.facts.get(index.0)?.committed
    }

    pub(crate) fn count(&mut self, check: Check) {
        let is_suspended = self.allows_several_histories
            && !check.survives_old_disks()
            && !matches!(check, Check::Slow(_));
        self.comparisons[check.index()] += u64::from(!is_suspended);
    }

    /// Forgets all facts about the old cluster when a new one replaces it. Faults of disks and
    /// clocks stay, and so do violations.
    fn start_new_cluster(&mut self) {
        let before = std::mem::take(self);
        *self = Checker {
            files_removed: before.files_removed,
            corrupted: before.corrupted,
            leases: before.leases.for_new_cluster(),
            history: before.history.restart(),
            expiry_bounds: before.expiry_bounds,
            contradictions: before.contradictions,
            applications: before.applications,
            wrong_replies: before.wrong_replies,
            violations: before.violations,
            comparisons: before.comparisons,
            ..Checker::default()
        };
    }

    fn on_event(
        &mut self,
        world: &World,
        node: NodeId,
        event: &flotilla_replica::Event,
        failures: &mut Failures,
    ) {
        let exceeded = self.bounds.exceeded(world, node, event);
        failures.extend(exceeded.map(|seen| (Check::WithinBounds, vec![node], seen)));
        if matches!(event, flotilla_replica::Event::Applied { .. }) {
            self.count(Check::WithinBounds);
        }

        match event {
            flotilla_replica::Event::Raft(event) => self.on_raft(world, node, event, failures),
            flotilla_replica::Event::Started { .. } => self.on_started(world, node, failures),
            flotilla_replica::Event::Applied {
                index,
                command: Command::Apply(apply),
                taken,
            } => {
                if *taken == Execution::Done {
                    let request = (apply.session, apply.sequence);
                    let applied_at = self.requests.get(&request).copied();
                    let first = applied_at.unwrap_or(*index);
                    match applied_at {
                        Some(_) => self.count(Check::ExactlyOnce),
                        None => {
                            self.requests.insert(request, first);
                            self.history.on_applied(*index, apply);
                        }
                    }
                    self.facts(first).request = Some(request);
                    if first != *index {
                        let session = apply.session;
                        let number = apply.sequence.0;
                        failures.push((
                            Check::ExactlyOnce,
                            vec![node],
                            format!(
                                "{node} applies request {number} of session {session} at index \
                                 {index}, and it was applied at index {first} already"
                            ),
                        ));
                    }
                }
                self.on_applied(world, node, failures);
            }
            flotilla_replica::Event::Applied { .. } => self.on_applied(world, node, failures),
            flotilla_replica::Event::SnapshotTaken { .. } => {
                self.compare_caches(world, node, failures);
            }
            _ => {}
        }
    }
}

/// Tells whether a fault leaves a server's disk as it might have been earlier.
pub(crate) fn rolls_back_disk(world: &World, node: NodeId, event: &SimEventKind) -> bool {
    match event {
        SimEventKind::DiskRestored { .. } | SimEventKind::FileTorn { .. } => true,
        // A flipped bit in the last write of the log looks like an interrupted write.
        SimEventKind::BitFlipped { file, offset, .. } => {
            let mut files = world.node(node).device().disk().files();
            flotilla_storage::segment_sequence(file).is_some()
                && files.any(|state| state.info.name == *file && state.last_append <= *offset)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests;
