//! The [`Checker`]: it remembers facts about a run and compares new events with them.

use super::answers::Answers;
use super::bounds;
use super::checks::{CHECKS, Check};
use super::durable;
use super::leases::{Leases, WrongLease};
use super::linear::{Contradiction, History, Record, Sent, Watch};
use super::members::Members;
use super::restarts::Acknowledged;
use flotilla_cache::{Answer, Command, Execution, Sequence, SessionId};
use flotilla_raft::{Entry, Fit, InstalledLog, Message, Role};
use flotilla_replica::{
    AppliedDigest, ClientId, Outcome, Replica, Request, RequestBody, Response, StopError,
};
use flotilla_sim::{
    Address, Answered, ClientEvent, MessageId, Node, Observer, OperationResult, Payload, Place,
    ReadPath, SimEventKind, Step, World,
};
use flotilla_storage::DiskError;
use flotilla_types::{
    Fingerprint, Incarnation, Index, Instant, Level, List, Map, NodeId, NumberMap, Position,
    SmallMap, SmallSet, Term,
};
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
    /// By term.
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
    answers: Answers,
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
    /// Servers whose disk may have lost stored data: those, and those with flipped bits, torn
    /// writes or failed syncs.
    damaged: SmallSet<NodeId>,
    leases: Leases,
    history: History,
    watch: Watch,
    /// Histories without a linearization, as many as are kept as violations.
    contradictions: List<Contradiction>,
    violations: List<Violation>,
    /// The number of comparisons of each check.
    comparisons: [u64; CHECKS],
}

/// What the first server had at an index.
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
    within: Term,
}

/// Later violations are dropped: the first ones show the cause.
const MAX_VIOLATIONS: usize = 100;
/// The checker remembers this number of the newest facts of each kind, so that a run may last for
/// weeks. Older entries are in snapshots on every server, and all later digests depend on them.
const MAX_FACTS: usize = 1 << 13;

fn forget_oldest<K: Ord + Clone, V: Clone>(facts: &mut Map<K, V>) -> Option<(K, V)> {
    (facts.len() > MAX_FACTS)
        .then(|| facts.pop_first())
        .flatten()
}

impl Observer for Checker {
    fn observe(&mut self, world: &World, step: &Step) {
        let mut failures = Vec::new();
        for event in &step.events {
            self.watch.observe(world, event);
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
                    self.on_sent(world, (*node, *to), *message, &mut failures);
                }
                (_, SimEventKind::ClusterRecreated { .. }) => self.start_new_cluster(),
                (Place::Client(client), SimEventKind::Sent { message, .. }) => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Request(Request {
                        body: RequestBody::Command(Command::Apply(apply)),
                        ..
                    })) = sent
                    {
                        self.history.on_sent(*client, apply);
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
                    self.damaged.insert(*node);
                }
                (
                    Place::Node(node),
                    SimEventKind::BitFlipped { .. }
                    | SimEventKind::FileTorn { .. }
                    | SimEventKind::SyncsWillFail { .. },
                ) => {
                    self.damaged.insert(*node);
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
                    self.history.follow_servers();
                    self.history
                        .begin(step.time, *client, Arc::clone(operation));
                    let began = (*client, step.time);
                    let known = (self.acknowledged, 0);
                    self.invoked.get_or_insert_with(began, || known).1 += 1;
                }
                (Place::Client(client), SimEventKind::Client(ClientEvent::Answered(answered))) => {
                    let known = self.end_operation((*client, answered.invoked_at));
                    self.on_answered((*client, known), answered, &mut failures);
                    let answer = answer(step);
                    let sent = Sent {
                        step: answer.map(|(_, sent_step)| sent_step),
                        led_since: self.watch.led_since(answer.map(|(node, _)| node)),
                    };
                    self.check_linearizable(step.time, (*client, answered, sent), &mut failures);
                }
                _ => {}
            }
        }
        let moment = (step.time, self.watch.environment());
        let contradiction = self
            .history
            .use_answers(moment, |index| sent_answer(world, step, index));
        self.note_contradiction(contradiction, &mut failures);
        let (answers, wrong) = self.answers.observe(world, step);
        self.comparisons[Check::AnswersUsed as usize] += answers;
        failures.extend(wrong.map(|seen| (Check::AnswersUsed, Vec::new(), seen)));
        self.compare_leases(world, step, &mut failures);
        self.forget();
        for (check, mut nodes, seen) in failures {
            if self.violations.len() < MAX_VIOLATIONS {
                if nodes.is_empty() {
                    nodes.extend(answer(step).map(|(node, _)| node));
                }
                let (step, time) = (step.number, step.time);
                self.violations.push_back(Violation {
                    check,
                    step,
                    time,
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

/// The server whose answer arrived at a client in this step, and the step in which it was sent.
fn answer(step: &Step) -> Option<(NodeId, u64)> {
    let mut events = step.events.iter();
    events.find_map(|event| match (&event.place, &event.kind) {
        (
            Place::Client(_),
            SimEventKind::Delivered {
                from: Address::Node(node),
                sent_step,
                ..
            },
        ) => Some((*node, *sent_step)),
        _ => None,
    })
}

/// What a server has answered in this step for the entry at `index`.
fn sent_answer<'w>(world: &'w World, step: &Step, index: Index) -> Option<&'w Answer> {
    step.events.iter().find_map(|event| {
        let SimEventKind::Sent { message, .. } = event.kind else {
            return None;
        };
        match &world.network().get(message)?.payload {
            Payload::Response(Response {
                outcome: Outcome::Applied { index: of, answer },
                ..
            }) if *of == index => Some(answer),
            _ => None,
        }
    })
}

impl Checker {
    /// In order of time.
    #[must_use]
    pub fn violations(&self) -> &List<Violation> {
        &self.violations
    }

    /// Histories of clients without a linearization, in order of time.
    #[must_use]
    pub fn contradictions(&self) -> &List<Contradiction> {
        &self.contradictions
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
    pub(super) fn is_disk_damaged(&self, node: NodeId) -> bool {
        self.damaged.contains(&node)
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
            check => self.comparisons[check as usize],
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

    fn count(&mut self, check: Check) {
        self.comparisons[check as usize] += 1;
    }

    /// A new cluster owes nothing to the old one. Damage to disks and clocks stays, and so do
    /// violations.
    fn start_new_cluster(&mut self) {
        let before = std::mem::take(self);
        *self = Checker {
            files_removed: before.files_removed,
            damaged: before.damaged,
            leases: before.leases.for_new_cluster(),
            history: before.history.restart(),
            watch: before.watch,
            contradictions: before.contradictions,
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
        let exceeded = bounds::exceeded(world, node, event);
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
                    let known = self.requests.get(&request).copied();
                    let first = known.unwrap_or(*index);
                    match known {
                        Some(_) => self.count(Check::ExactlyOnce),
                        None => {
                            self.requests.insert(request, first);
                            self.history.on_applied(*index, apply);
                        }
                    }
                    self.facts(first).request = Some(request);
                    if first != *index {
                        let (session, number) = (apply.session, apply.sequence.0);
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

    fn on_raft(
        &mut self,
        world: &World,
        node: NodeId,
        event: &flotilla_raft::Event,
        failures: &mut Failures,
    ) {
        match event {
            flotilla_raft::Event::BecameLeader { term, .. } => {
                self.on_leader(world, node, *term, failures);
            }
            // The server's own vote, which counts once it is stored.
            flotilla_raft::Event::VoteCounted {
                from,
                granted: true,
                ..
            } if *from == node => {
                // Another input of the same step may have ended that election.
                let has_counted = |replica: &&Replica| match replica.raft().role() {
                    Role::Candidate(candidate) => candidate.votes.contains(&(node, true)),
                    role => {
                        matches!(role, Role::Leader(_)) || world.scenario().network.gather.0 == 0
                    }
                };
                if let Some(replica) = world.node(node).replica().filter(has_counted) {
                    let voter = (node, replica.raft().incarnation());
                    self.on_vote(voter, replica.raft().term(), node, failures);
                }
            }
            flotilla_raft::Event::EntriesAppended { first, last, .. } => {
                self.on_appended(world, node, first.index, last.index, failures);
            }
            flotilla_raft::Event::SnapshotInstalled { covers, log } => {
                match log {
                    InstalledLog::SuffixKept { last } => {
                        self.on_appended(world, node, covers.index.next(), *last, failures);
                    }
                    InstalledLog::Replaced { .. } => self.stored.on_truncated(node, Index::ZERO),
                }
                self.compare_caches(world, node, failures);
                self.compare_members(world, node, failures);
            }
            flotilla_raft::Event::ClockJumped { .. } => self.leases.on_noticed(node),
            flotilla_raft::Event::MembershipAdopted { index, membership } => {
                if let Some(replica) = world.node(node).replica() {
                    self.members.on_adopted(replica.raft(), *index, membership);
                }
                self.compare_members(world, node, failures);
            }
            flotilla_raft::Event::LogTruncated { first, last, .. } => {
                self.compare_members(world, node, failures);
                self.stored.on_truncated(node, first.index);
                self.count(Check::LeaderAppendOnly);
                if is_leader(world, node) {
                    let seen =
                        format!("{node} leads, and removes {first} to {last} from its own log");
                    failures.push((Check::LeaderAppendOnly, vec![node], seen));
                }
            }
            flotilla_raft::Event::CommitAdvanced { from, to, why } => {
                self.on_commit(world, node, *from, *to, failures);
                if let flotilla_raft::CommitReason::Quorum { .. } = why {
                    self.count(Check::CommittedIsDurable);
                    let missing = durable::missing(world, node, *to, &self.damaged);
                    let failure = |seen| (Check::CommittedIsDurable, vec![node], seen);
                    failures.extend(missing.map(failure));
                }
            }
            _ => {}
        }
    }

    /// A vote counts when it leaves the server. One that a crash deleted before that was never
    /// given.
    fn on_sent(
        &mut self,
        world: &World,
        (from, to): (NodeId, NodeId),
        message: MessageId,
        failures: &mut Failures,
    ) {
        let sent = world.network().get(message).map(|sent| &sent.payload);
        let Some(Payload::Peer(envelope)) = sent else {
            return;
        };
        if let Message::VoteResponse(response) = &envelope.message
            && response.granted
        {
            let voter = (from, envelope.from_incarnation);
            self.on_vote(voter, response.term, to, failures);
        }
        self.stored.on_sent(world, (from, to), &envelope.message);
    }

    fn on_vote(
        &mut self,
        (voter, incarnation): (NodeId, Incarnation),
        term: Term,
        candidate: NodeId,
        failures: &mut Failures,
    ) {
        self.count(Check::OneVotePerTerm);
        let vote = (term, voter, incarnation);
        let first = *self.votes.get_or_insert_with(vote, || candidate);
        if first != candidate {
            let seen = format!("{voter} votes for {candidate} in term {term}, after {first}");
            failures.push((Check::OneVotePerTerm, vec![voter], seen));
        }
    }

    fn on_leader(&mut self, world: &World, node: NodeId, term: Term, failures: &mut Failures) {
        self.count(Check::ElectionSafety);
        let first = *self.leaders.get_or_insert_with(term.0, || node);
        if first != node {
            let seen = format!("{node} leads term {term}, but {first} was elected in it before");
            failures.push((Check::ElectionSafety, vec![first, node], seen));
        }
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        // A server may learn of its election so late that later terms have committed more.
        let all = self.facts.iter().rev();
        let mut committed = all.filter_map(|(index, facts)| Some((index, facts.committed?)));
        let Some((index, committed)) = committed.find(|(_, known)| known.within < term) else {
            return;
        };
        let last = Position::new(committed.term, Index(index));
        self.count(Check::LeaderCompleteness);
        // If the logs agree on the last committed entry, they agree on all entries before it (Log
        // Matching).
        let fit = replica.raft().log().fit(last);
        if !matches!(fit, Fit::Matches | Fit::BelowBase) {
            let end = replica.raft().log().last();
            let seen = format!(
                "{node} leads term {term} with a log that ends with {}, and lacks the committed {}",
                end.in_words(),
                last.in_words()
            );
            failures.push((Check::LeaderCompleteness, vec![node], seen));
        }
        // No event reports a leader's own first entry.
        let end = replica.raft().log().last().index;
        self.on_appended(world, node, end, end, failures);
    }

    fn on_appended(
        &mut self,
        world: &World,
        node: NodeId,
        first: Index,
        last: Index,
        failures: &mut Failures,
    ) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let log = replica.raft().log();
        let before = first.prev().unwrap_or(Index::ZERO);
        let Some(mut previous) = log.term_at(before) else {
            return;
        };
        for entry in log.range(before, last) {
            self.compare(node, entry, previous, failures);
            previous = entry.position.term;
        }
    }

    fn compare(&mut self, node: NodeId, entry: &Entry, previous: Term, failures: &mut Failures) {
        let content = (Fingerprint::of(&entry.payload), previous);
        let Some(first) = self.entries.get(&entry.position) else {
            self.entries.insert(entry.position, content);
            return;
        };
        if *first != content {
            let at = entry.position.in_words();
            let seen = format!("{node} has a different {at}, or a different one before it");
            failures.push((Check::LogMatching, vec![node], seen));
        }
        self.count(Check::LogMatching);
    }

    fn on_commit(
        &mut self,
        world: &World,
        node: NodeId,
        from: Index,
        to: Index,
        failures: &mut Failures,
    ) {
        self.newest_commit = self.newest_commit.max(to);
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        for entry in replica.raft().log().range(from, to) {
            let Position { term, index } = entry.position;
            // No events report a leader's own entries.
            if let Some(previous) = replica.raft().log().term_at(Index(index.0 - 1)) {
                self.compare(node, entry, previous, failures);
            }
            let Some(first) = self.committed(index) else {
                let within = replica.term();
                self.facts(index).committed = Some(Committed { term, within });
                continue;
            };
            if first.term != term {
                let seen = format!(
                    "{node} commits index {index} with term {term}, but it was committed with term {}",
                    first.term
                );
                failures.push((Check::StateMachineSafety, vec![node], seen));
            }
            self.count(Check::StateMachineSafety);
        }
        let run = world.node(node).runs();
        let known = self.commits.insert(node, (run, to));
        self.count(Check::CommitMonotonic);
        if let Some((_, before)) = known.filter(|(earlier, before)| *earlier == run && *before > to)
        {
            let seen = format!("the commit index of {node} goes from {before} to {to}");
            failures.push((Check::CommitMonotonic, vec![node], seen));
        }
    }

    fn on_applied(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let (index, digest) = (replica.applied().index, replica.applied_digest());
        let known = &mut self.facts(index).applied;
        let Some(first) = *known else {
            *known = Some(digest);
            return;
        };
        self.count(Check::StateMachineSafety);
        self.count(Check::ReplicasAgree);
        if first.entries != digest.entries {
            let seen = format!(
                "{node} and another server have applied different entries up to index {index}"
            );
            failures.push((Check::StateMachineSafety, vec![node], seen));
        } else if first.effects != digest.effects {
            let seen = format!(
                "the entries up to index {index} had another effect on {node} than on another server"
            );
            failures.push((Check::ReplicasAgree, vec![node], seen));
        }
    }

    /// Compares the whole cache with another one after the same entry. A snapshot could lose what
    /// has no effect yet.
    fn compare_caches(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let (index, digest) = (replica.applied().index, replica.cache().digest());
        // Before its first entry, a cache has the settings of its server.
        if index == Index::ZERO && world.scenario().server.level > Level::ONE {
            return;
        }
        let known = &mut self.facts(index).cache;
        let Some(first) = *known else {
            *known = Some(digest);
            return;
        };
        self.count(Check::ReplicasAgree);
        if first != digest {
            let seen = format!("after index {index}, the cache of {node} differs from another one");
            failures.push((Check::ReplicasAgree, vec![node], seen));
        }
    }

    fn compare_members(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let committed = |index| self.committed(index).map(|known| known.term);
        let result = self.members.compare(replica.raft(), committed);
        if result.is_some() {
            self.count(Check::MembersFollowLog);
        }
        let failure = |seen| (Check::MembersFollowLog, vec![node], seen);
        failures.extend(result.and_then(Result::err).map(failure));
    }

    /// Ends an operation, and returns the index that was acknowledged before it was invoked.
    fn end_operation(&mut self, operation: (ClientId, Instant)) -> Index {
        let Some((known, open)) = self.invoked.get(&operation).copied() else {
            return Index::ZERO;
        };
        if open > 1 {
            self.invoked.insert(operation, (known, open - 1));
        } else {
            self.invoked.remove(&operation);
        }
        known
    }

    fn on_answered(
        &mut self,
        (client, known): (ClientId, Index),
        Answered {
            operation, result, ..
        }: &Answered,
        failures: &mut Failures,
    ) {
        // The reply to a Redis command names no version.
        let replied = match result {
            OperationResult::Applied {
                index,
                answer: Answer::Reply(_),
            } => Some(Index(*index)),
            _ => None,
        };
        let path = replied.and_then(|_| operation.read()).map(|(_, path)| path);
        if let Some(index) =
            read_at(result).or(replied.filter(|_| path.is_some_and(|path| path != ReadPath::Stale)))
        {
            if known > Index::ZERO {
                self.count(Check::FreshReads);
            }
            if index < known {
                let seen = format!(
                    "{client} reads the state at index {index}, but index {known} was acknowledged \
                     before the read began"
                );
                failures.push((Check::FreshReads, Vec::new(), seen));
            }
        }
        // The answer to a repeated batch names a later index, which is committed too.
        if let OperationResult::Applied { index, answer } = result
            && (answer.version().is_some()
                || matches!(answer, Answer::Batch(_))
                || (replied.is_some() && path.is_none()))
        {
            self.on_acknowledged(Index(*index), failures);
            self.acknowledged = self.acknowledged.max(Index(*index));
        }
    }

    /// Adds an answer to the history, and checks that it still has a linearization.
    fn check_linearizable(
        &mut self,
        now: Instant,
        answered: (ClientId, &Arc<Answered>, Sent),
        failures: &mut Failures,
    ) {
        let environment = self.watch.environment();
        let contradiction = self.history.end(now, answered, environment);
        self.note_contradiction(contradiction, failures);
    }

    fn note_contradiction(
        &mut self,
        contradiction: Option<Contradiction>,
        failures: &mut Failures,
    ) {
        if let Some(contradiction) = contradiction {
            let seen = format!("no order explains these answers: {contradiction}");
            failures.push((Check::Linearizable, Vec::new(), seen));
            if self.contradictions.len() < MAX_VIOLATIONS {
                self.contradictions.push_back(contradiction);
            }
        }
    }

    fn on_acknowledged(&mut self, index: Index, failures: &mut Failures) {
        self.count(Check::AcknowledgedIsCommitted);
        if index > self.newest_commit {
            let seen =
                format!("a write at index {index} is acknowledged, but no server has committed it");
            failures.push((Check::AcknowledgedIsCommitted, Vec::new(), seen));
        }
    }

    /// Checks a lease after each event of its leader, and all leases after an election.
    fn compare_leases(&mut self, world: &World, step: &Step, failures: &mut Failures) {
        let newest = self.leaders.last().map(|(term, node)| (Term(term), *node));
        let is_concerned = |node: &NodeId| {
            step.events.iter().any(|event| match &event.kind {
                SimEventKind::Replica(flotilla_replica::Event::Raft(
                    flotilla_raft::Event::BecameLeader { .. },
                )) => true,
                SimEventKind::Replica(_) => event.place == Place::Node(*node),
                _ => false,
            })
        };
        for node in world.nodes().iter().map(Node::id).filter(is_concerned) {
            let result = self.leases.compare(world, node, newest);
            if result.is_some() {
                self.count(Check::LeaseExcludes);
            }
            let failure = |wrong: WrongLease| (Check::LeaseExcludes, wrong.nodes, wrong.seen);
            failures.extend(result.and_then(Result::err).map(failure));
        }
    }

    /// One look is enough: after its start, a server applies entries in order.
    fn on_started(&mut self, world: &World, node: NodeId, failures: &mut Failures) {
        self.compare_caches(world, node, failures);
        self.compare_members(world, node, failures);
        self.leases.on_noticed(node);
        let stored = self.stored.on_started(world, node);
        if let Some(result) = stored.filter(|_| !self.damaged.contains(&node)) {
            self.count(Check::AcknowledgedSurvives);
            let failure = |seen| (Check::AcknowledgedSurvives, vec![node], seen);
            failures.extend(result.err().map(failure));
        }
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        let (applied, commit) = (replica.applied().index, replica.raft().commit());
        if applied > Index::ZERO {
            self.count(Check::AppliedIsCommitted);
        }
        if applied > commit {
            let seen = format!(
                "{node} starts with a state that has applied index {applied}, but it knows only of commits up \
                 to {commit}: it will skip the entries in between"
            );
            failures.push((Check::AppliedIsCommitted, vec![node], seen));
        }
    }
}

fn is_leader(world: &World, node: NodeId) -> bool {
    let replica = world.node(node).replica();
    replica.is_some_and(|replica| matches!(replica.raft().role(), Role::Leader(_)))
}

/// The index of the state that a linearizable read saw.
pub(crate) fn read_at(result: &OperationResult) -> Option<Index> {
    match result {
        OperationResult::Found {
            index,
            staleness: None,
            ..
        }
        | OperationResult::FoundMany {
            index,
            staleness: None,
            ..
        }
        | OperationResult::Listed {
            index,
            staleness: None,
            ..
        } => Some(Index(*index)),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
