//! What must hold in every state, and what must happen in at least one.

use super::cluster::{Cluster, State};
use super::server::{Durable, Server, StepOutput};
use super::steps::Step;
use flotilla_core::raft::{
    self, AppendOutcome, CampaignReason, Log, Message, Payload, Role, VoteRefusal, quorum::majority,
};
use flotilla_core::replica::{Event, Outcome};
use flotilla_core::types::{Incarnation, Index, NodeId, Term};
use std::sync::Arc;

/// A set of flags: the discriminants of an enum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Flags(u32);

impl Flags {
    pub fn add(&mut self, flag: u32) {
        self.0 |= 1 << flag;
    }

    pub fn has(self, flag: u32) -> bool {
        self.0 & (1 << flag) != 0
    }

    pub fn keep(&mut self, flags: impl Iterator<Item = u32>) {
        self.0 &= flags.fold(0, |all, flag| all | 1 << flag);
    }

    pub fn join(&mut self, other: Flags) {
        self.0 |= other.0;
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rules(pub Flags);

impl Rules {
    pub fn insert(&mut self, rule: Rule) {
        self.0.add(rule as u32);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    ElectionSafety,
    OneVotePerTerm,
    LeaderAppendOnly,
    LogMatching,
    LeaderCompleteness,
    StateMachineSafety,
    CommitMonotonic,
    CommittedIsOnAMajority,
    AcknowledgedIsCommitted,
    DurableBeforeSent,
    ReadsAreFresh,
    NoAssertionFails,
    NoServerStops,
    LevelIsConfigured,
    DigestIsComplete,
}

/// A situation that a model must reach: without it, a rule may hold only because nothing happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoverageMark {
    LeaderElected,
    EntryCommitted,
    ClientAnswered,
    LeaderDeposed,
    TailTruncated,
    OldTermWithheld,
    SnapshotInstalled,
    LogReplaced,
    LeaseReadServed,
    QuorumReadServed,
    LeaseRefused,
    LearnerPromoted,
    ChangeCommitted,
    HandedOver,
    WriteLost,
    VoteRestored,
    TooManyVotesOnHold,
    JointCommitted,
    Superseded,
    TieBroken,
    AnsweredWhileStoring,
    VoteOnHoldRefused,
    FormerIncarnationRefused,
    ElectedByNewIncarnation,
}

type Condition = fn(&Cluster, &State) -> bool;

impl Rule {
    /// Each rule with its description and its condition.
    pub const ALL: &[(&str, Condition)] = &[
        (
            "at most one leader is elected in a term",
            kept::<{ Rule::ElectionSafety as u32 }>,
        ),
        (
            "a vote is not changed within a term",
            kept::<{ Rule::OneVotePerTerm as u32 }>,
        ),
        (
            "a leader never overwrites its log",
            kept::<{ Rule::LeaderAppendOnly as u32 }>,
        ),
        (
            "logs agree up to an entry of equal index and term",
            kept::<{ Rule::LogMatching as u32 }>,
        ),
        (
            "a leader has all entries that earlier terms have committed",
            kept::<{ Rule::LeaderCompleteness as u32 }>,
        ),
        (
            "no two servers commit different entries at an index",
            kept::<{ Rule::StateMachineSafety as u32 }>,
        ),
        (
            "the commit index never goes back",
            kept::<{ Rule::CommitMonotonic as u32 }>,
        ),
        (
            "a majority has stored every committed entry",
            kept::<{ Rule::CommittedIsOnAMajority as u32 }>,
        ),
        (
            "every acknowledged write is committed",
            kept::<{ Rule::AcknowledgedIsCommitted as u32 }>,
        ),
        (
            "votes and acknowledgements are durable before they are sent",
            kept::<{ Rule::DurableBeforeSent as u32 }>,
        ),
        (
            "a read sees everything that was committed before it",
            kept::<{ Rule::ReadsAreFresh as u32 }>,
        ),
        (
            "no assertion of the core fails",
            kept::<{ Rule::NoAssertionFails as u32 }>,
        ),
        (
            "no server stops with an error",
            kept::<{ Rule::NoServerStops as u32 }>,
        ),
        (
            "the first entry brings the model's level",
            kept::<{ Rule::LevelIsConfigured as u32 }>,
        ),
        (
            "servers with equal digests take equal steps",
            kept::<{ Rule::DigestIsComplete as u32 }>,
        ),
    ];
}

fn kept<const RULE: u32>(_: &Cluster, state: &State) -> bool {
    !state.broken.0.has(RULE)
}

impl CoverageMark {
    /// Each mark with its description and its condition.
    pub const ALL: &[(CoverageMark, &str, Condition)] = &[
        (
            CoverageMark::LeaderElected,
            "a leader is elected",
            reached::<{ CoverageMark::LeaderElected as u32 }>,
        ),
        (
            CoverageMark::EntryCommitted,
            "an entry of a client commits",
            reached::<{ CoverageMark::EntryCommitted as u32 }>,
        ),
        (
            CoverageMark::ClientAnswered,
            "a client is answered",
            reached::<{ CoverageMark::ClientAnswered as u32 }>,
        ),
        (
            CoverageMark::LeaderDeposed,
            "a leader steps down",
            reached::<{ CoverageMark::LeaderDeposed as u32 }>,
        ),
        (
            CoverageMark::TailTruncated,
            "a follower removes conflicting entries",
            reached::<{ CoverageMark::TailTruncated as u32 }>,
        ),
        (
            CoverageMark::OldTermWithheld,
            "an entry of an old term is on a majority and not committed",
            reached::<{ CoverageMark::OldTermWithheld as u32 }>,
        ),
        (
            CoverageMark::SnapshotInstalled,
            "a snapshot is installed, and later entries stay",
            reached::<{ CoverageMark::SnapshotInstalled as u32 }>,
        ),
        (
            CoverageMark::LogReplaced,
            "a snapshot replaces a log",
            reached::<{ CoverageMark::LogReplaced as u32 }>,
        ),
        (
            CoverageMark::LeaseReadServed,
            "a leader answers a read by its lease",
            reached::<{ CoverageMark::LeaseReadServed as u32 }>,
        ),
        (
            CoverageMark::QuorumReadServed,
            "a leader answers a read after asking a majority",
            reached::<{ CoverageMark::QuorumReadServed as u32 }>,
        ),
        (
            CoverageMark::LeaseRefused,
            "a lease has ended when a read arrives",
            reached::<{ CoverageMark::LeaseRefused as u32 }>,
        ),
        (
            CoverageMark::LearnerPromoted,
            "a learner has caught up",
            reached::<{ CoverageMark::LearnerPromoted as u32 }>,
        ),
        (
            CoverageMark::ChangeCommitted,
            "a change of membership commits",
            reached::<{ CoverageMark::ChangeCommitted as u32 }>,
        ),
        (
            CoverageMark::HandedOver,
            "a server starts an election because the leader asked it to",
            reached::<{ CoverageMark::HandedOver as u32 }>,
        ),
        (
            CoverageMark::WriteLost,
            "a crash loses a write",
            reached::<{ CoverageMark::WriteLost as u32 }>,
        ),
        (
            CoverageMark::VoteRestored,
            "the vote of a server that lost its disk counts again",
            reached::<{ CoverageMark::VoteRestored as u32 }>,
        ),
        (
            CoverageMark::TooManyVotesOnHold,
            "so many votes are on hold that no leader can be elected",
            reached::<{ CoverageMark::TooManyVotesOnHold as u32 }>,
        ),
        (
            CoverageMark::JointCommitted,
            "old and new voters commit together",
            reached::<{ CoverageMark::JointCommitted as u32 }>,
        ),
        (
            CoverageMark::Superseded,
            "a server learns that its disk is outdated",
            reached::<{ CoverageMark::Superseded as u32 }>,
        ),
        (
            CoverageMark::TieBroken,
            "one of two equal servers refuses the other its pre-vote",
            reached::<{ CoverageMark::TieBroken as u32 }>,
        ),
        (
            CoverageMark::AnsweredWhileStoring,
            "a follower answers a heartbeat before its log is stored",
            reached::<{ CoverageMark::AnsweredWhileStoring as u32 }>,
        ),
        (
            CoverageMark::VoteOnHoldRefused,
            "a server refuses its vote because that is on hold",
            reached::<{ CoverageMark::VoteOnHoldRefused as u32 }>,
        ),
        (
            CoverageMark::FormerIncarnationRefused,
            "a message from before the loss of a disk is refused",
            reached::<{ CoverageMark::FormerIncarnationRefused as u32 }>,
        ),
        (
            CoverageMark::ElectedByNewIncarnation,
            "a server that lost its disk helps to elect a leader",
            reached::<{ CoverageMark::ElectedByNewIncarnation as u32 }>,
        ),
    ];
}

fn reached<const MARK: u32>(_: &Cluster, state: &State) -> bool {
    state.seen.has(MARK)
}

/// What the whole cluster has decided so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    /// The committed entries, each with the term in which it was committed.
    pub committed: Vec<(raft::Entry, Term)>,
    pub leaders: Vec<(Term, NodeId)>,
}

impl History {
    pub fn commit(&self) -> Index {
        Index(self.committed.len() as u64)
    }

    fn entry(&self, index: Index) -> Option<&raft::Entry> {
        let place = usize::try_from(index.prev()?.0).ok()?;
        self.committed.get(place).map(|(entry, _)| entry)
    }
}

/// Checks one step of one server.
pub fn check(state: &mut State, node: NodeId, before: &Server, step: &Step) {
    let output = &step.output;
    let replica = &step.server.replica;
    if replica.failure().is_some() {
        state.broken.insert(Rule::NoServerStops);
    }
    if replica.superseded().is_some() {
        state.seen.add(CoverageMark::Superseded as u32);
    }
    if replica.applied().index > Index::ZERO && replica.level() != replica.config().level {
        state.broken.insert(Rule::LevelIsConfigured);
    }
    state.broken.0.join(output.broken.0);

    elected(state, node, output);
    if !output.restarted {
        compare(state, before.replica.raft(), replica.raft());
    }
    if output.lost_a_write {
        state.seen.add(CoverageMark::WriteLost as u32);
    }
    logs_match(state, node);
    commits(state, replica.raft());
    leaders_are_complete(state);
    answers(state, output);

    for packet in &step.sent {
        if let Message::AppendResponse(response) = &packet.envelope.message
            && response.outcome == AppendOutcome::Storing
        {
            state.seen.add(CoverageMark::AnsweredWhileStoring as u32);
        }
    }
    for event in &output.events {
        if let Some(mark) = mark(event) {
            state.seen.add(mark as u32);
        }
    }
}

fn elected(state: &mut State, node: NodeId, output: &StepOutput) {
    for event in &output.events {
        let Event::Raft(raft::Event::BecameLeader { term, votes, .. }) = event else {
            continue;
        };
        let other = |(led, who): &(Term, NodeId)| led == term && *who != node;
        if state.history.leaders.iter().any(other) {
            state.broken.insert(Rule::ElectionSafety);
        }
        let membership = state.server(node).replica.raft().membership();
        let is_new = |voter: &NodeId| membership.incarnation(*voter) > Incarnation::FIRST;
        if votes.iter().any(is_new) {
            state.seen.add(CoverageMark::ElectedByNewIncarnation as u32);
        }
        let history = Arc::make_mut(&mut state.history);
        history.leaders.push((*term, node));
        history.leaders.sort_unstable();
        history.leaders.dedup();
    }
}

/// Checks Leader Completeness for every leader, and not only at its election: the leader of an
/// earlier term may still commit.
fn leaders_are_complete(state: &mut State) {
    let rafts = state.servers.iter().map(|server| server.replica.raft());
    for leader in rafts.filter(|raft| matches!(raft.role(), Role::Leader(_))) {
        let log = leader.log();
        let lacks = |(entry, by): &(raft::Entry, Term)| {
            let index = entry.position.index;
            *by < leader.term() && index > log.base().index && log.get(index) != Some(entry)
        };
        if state.history.committed.iter().any(lacks) {
            state.broken.insert(Rule::LeaderCompleteness);
        }
    }
}

fn compare(state: &mut State, old: &raft::Raft, new: &raft::Raft) {
    let same_term = old.term() == new.term();
    if same_term && old.vote().is_some() && old.vote() != new.vote() {
        state.broken.insert(Rule::OneVotePerTerm);
    }
    let leads = |raft: &raft::Raft| matches!(raft.role(), Role::Leader(_));
    if same_term && leads(old) && leads(new) {
        let mut kept = old
            .log()
            .range(new.log().base().index, old.log().last().index);
        if !kept.all(|entry| new.log().get(entry.position.index) == Some(entry)) {
            state.broken.insert(Rule::LeaderAppendOnly);
        }
    }
    if leads(old) && !leads(new) {
        state.seen.add(CoverageMark::LeaderDeposed as u32);
    }
    if new.commit() < old.commit() {
        state.broken.insert(Rule::CommitMonotonic);
    }
}

fn logs_match(state: &mut State, node: NodeId) {
    let own = state.server(node).replica.raft().log();
    let others = state.servers.iter();
    let others = others.filter(|server| server.replica.id() != node);
    if !others
        .map(|server| server.replica.raft().log())
        .all(|log| agree(own, log))
    {
        state.broken.insert(Rule::LogMatching);
    }
}

/// Whether both logs are equal up to the last entry with the same index and term, as far as both
/// have the entries.
fn agree(a: &Log, b: &Log) -> bool {
    let base = a.base().index.max(b.base().index);
    let last = a.last().index.min(b.last().index);
    let pairs = a.range(base, last).zip(b.range(base, last));
    let mut pairs: Vec<_> = pairs.collect();
    while pairs
        .last()
        .is_some_and(|(a, b)| a.position.term != b.position.term)
    {
        pairs.pop();
    }
    pairs.iter().all(|(a, b)| a == b)
}

fn commits(state: &mut State, raft: &raft::Raft) {
    let known = state.history.commit();
    for entry in raft.log().range(raft.log().base().index, raft.commit()) {
        let index = entry.position.index;
        if index == state.history.commit().next() {
            let history = Arc::make_mut(&mut state.history);
            history.committed.push((entry.clone(), raft.term()));
        } else if state.history.entry(index) != Some(entry) {
            state.broken.insert(Rule::StateMachineSafety);
        }
    }

    if state.history.commit() > known {
        // The first entry is the command that founds the cluster.
        let client = |(entry, _): &(raft::Entry, Term)| {
            entry.position.index > Index(1) && matches!(entry.payload, Payload::Command(_))
        };
        if state.history.committed[known.0 as usize..]
            .iter()
            .any(client)
        {
            state.seen.add(CoverageMark::EntryCommitted as u32);
        }
    }

    let has_first_disk =
        |server: &Arc<Server>| server.replica.raft().incarnation() == Incarnation::FIRST;
    if state.voters_are_fixed
        && state.servers.iter().all(has_first_disk)
        && !is_on_a_majority(state)
    {
        state.broken.insert(Rule::CommittedIsOnAMajority);
    }
}

/// Whether a majority would still have the last committed entry if all servers crashed now.
fn is_on_a_majority(state: &State) -> bool {
    let Some((last, _)) = state.history.committed.last() else {
        return true;
    };
    let holds = |durable: &Durable| durable.holds(last.position);
    let holding = state.servers.iter().filter(|server| holds(&server.durable));
    holding.count() >= majority(state.servers.len())
}

fn answers(state: &mut State, output: &StepOutput) {
    for (asked, outcome) in &output.answers {
        match outcome {
            Outcome::Applied { index, .. } => {
                state.seen.add(CoverageMark::ClientAnswered as u32);
                if *index > state.history.commit() {
                    state.broken.insert(Rule::AcknowledgedIsCommitted);
                }
            }
            Outcome::Read { index, .. } => {
                if *index < asked.committed {
                    state.broken.insert(Rule::ReadsAreFresh);
                }
            }
            Outcome::Refused(_)
            | Outcome::NotLeader { .. }
            | Outcome::Busy(_)
            | Outcome::Unknown => {}
        }
    }
}

fn mark(event: &Event) -> Option<CoverageMark> {
    let Event::Raft(event) = event else {
        return None;
    };
    match event {
        raft::Event::BecameLeader { .. } => Some(CoverageMark::LeaderElected),
        raft::Event::BecameCandidate {
            why: CampaignReason::AskedByLeader { .. },
            ..
        } => Some(CoverageMark::HandedOver),
        raft::Event::LogTruncated { .. } => Some(CoverageMark::TailTruncated),
        raft::Event::CommitWithheld { .. } => Some(CoverageMark::OldTermWithheld),
        raft::Event::SnapshotInstalled { log, .. } => Some(match log {
            raft::InstalledLog::SuffixKept { .. } => CoverageMark::SnapshotInstalled,
            raft::InstalledLog::Replaced { .. } => CoverageMark::LogReplaced,
        }),
        raft::Event::LeaseRead { .. } => Some(CoverageMark::LeaseReadServed),
        raft::Event::LeaseReadRefused { .. } => Some(CoverageMark::LeaseRefused),
        raft::Event::ReadsConfirmed { .. } => Some(CoverageMark::QuorumReadServed),
        raft::Event::LearnerCaughtUp { .. } => Some(CoverageMark::LearnerPromoted),
        raft::Event::VoteRestored { .. } => Some(CoverageMark::VoteRestored),
        raft::Event::TooManyVotesOnHold { .. } => Some(CoverageMark::TooManyVotesOnHold),
        raft::Event::MembershipCommitted { membership, .. } if membership.is_joint() => {
            Some(CoverageMark::JointCommitted)
        }
        raft::Event::MembershipCommitted { .. } => Some(CoverageMark::ChangeCommitted),
        raft::Event::PreVoteRefused {
            why: VoteRefusal::WinsTie,
            ..
        } => Some(CoverageMark::TieBroken),
        raft::Event::VoteRefused {
            why: VoteRefusal::VoteOnHold { .. },
            ..
        } => Some(CoverageMark::VoteOnHoldRefused),
        raft::Event::FormerIncarnationRefused { .. } => {
            Some(CoverageMark::FormerIncarnationRefused)
        }
        _ => None,
    }
}
