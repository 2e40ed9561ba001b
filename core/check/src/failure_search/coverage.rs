//! Counts the situations that runs came across. If one never occurs, the search does not test it.
//!
//! These commands list the lines that the fixed seeds never execute. Repeat `-p` for each crate of
//! interest.
//!
//! ```text
//! cargo llvm-cov run --no-report --profile quick -p flotilla-tools -- \
//!     sweep --seeds 0..50 --also tests/seeds/rare.txt
//! cargo llvm-cov report --profile quick --show-missing-lines -p flotilla-raft -p flotilla-replica
//! ```
//!
//! The fixed seeds miss RESP3, sharded channels, commands about other connections, the bootstrap of
//! a cluster, invalid input, former formats, the repair of a server that loses acknowledged entries
//! under one leader, and what only large or long runs reach. Other tests must cover these.

use flotilla_cache::{Answer, Apply, Command, Execution, Kind, Operation, Refusal, RemovalReason};
use flotilla_raft::Message;
use flotilla_redis::{Family, Run};
use flotilla_replica::monitoring::AlertKind;
use flotilla_replica::{Event, StopError};
use flotilla_sim::{
    Answered, Client, ClientEvent, LossReason, MessageId, Observer, OperationResult, Payload,
    Place, ReadPath, RetryReason, SimEvent, SimEventKind, Step, World,
};
use flotilla_storage::cases::Case;
use flotilla_types::Index;
use flotilla_types::NodeId;

macro_rules! coverage_marks {
    ($($name:ident = $says:literal),* $(,)?) => {
        /// A situation that the search should come across.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum CoverageMark {
            $(#[doc = $says] $name),*
        }

        impl CoverageMark {
            pub const ALL: &[CoverageMark] = &[$(CoverageMark::$name),*];

            #[must_use]
            pub fn says(self) -> &'static str {
                match self { $(CoverageMark::$name => $says),* }
            }
        }
    };
}

coverage_marks! {
    LeaderElected = "leaders elected",
    VoteSplit = "elections without a winner",
    PreVoteRefused = "pre-votes refused",
    VoteRefusedForLog = "votes refused because of an older log",
    LeaderLostQuorum = "leaders that lost their majority",
    EntriesTruncated = "removals of log entries",
    CommitWithheld = "commits delayed for an entry of an older term",
    MessageLost = "messages lost",
    MessageCut = "messages stopped by a cut link",
    MessageDuplicated = "messages duplicated",
    Crashed = "crashes",
    UnsyncedLost = "crashes that lost unsynced data",
    UnsyncedSurvived = "crashes that unsynced data survived",
    Stopped = "servers stopped by their disk",
    BitFlipped = "bits flipped",
    DiskWiped = "disks wiped",
    DiskRestored = "disks replaced by an old copy",
    LogCut = "logs whose end was cut off",
    CampaignWithheld = "elections not started because of a voter's report",
    Paused = "servers paused",
    Slowed = "servers slowed down",
    TornTail = "torn ends of a log removed",
    DamageFound = "recoveries that found damage",
    VotePutOnHold = "recoveries that put the vote on hold",
    VoteRestored = "votes that count again",
    SnapshotTaken = "snapshots taken",
    SnapshotInstalled = "snapshots installed from a leader",
    SnapshotAbandoned = "snapshots abandoned for one from the leader",
    TransferReplaced = "snapshots replaced in transfer by a newer one",
    SnapshotDuringChange = "snapshots taken during a change of members",
    SuffixKept = "snapshots installed without replacing the log",
    LeaseRead = "lease reads",
    LeaseRefused = "lease reads refused",
    ReadsHeld = "reads delayed until the first commit of the term",
    ClockJumped = "clock jumps noticed",
    JumpDuringLeaseRead = "clocks set during a lease read",
    TransferStarted = "leadership transfers started",
    TransferAborted = "leadership transfers aborted",
    MembershipAdopted = "memberships adopted",
    MembershipReverted = "memberships reverted",
    LearnerCaughtUp = "learners caught up",
    DuplicateAnswered = "repeated requests answered from the session",
    SessionExpired = "sessions that expired while a client used them",
    LeaderBusy = "requests that a busy leader refused",
    FollowerRead = "reads that a follower asked its leader about",
    GivenUp = "requests that clients gave up",
    UnknownOutcome = "writes with an unknown outcome",
    OperationFailed = "operations that failed and changed nothing",
    BatchFailedHalfway = "batches that failed halfway",
    KeysExpired = "removals of expired keys",
    KeysEvicted = "evictions by a policy",
    ModelChose = "evictions that a model chose",
    ModelOfNoUse = "unusable answers from the model",
    ModelPaused = "pauses of the model",
    SnapshotOutdated = "snapshots that were older than what the follower had",
    SeriesApplied = "entries with the writes of several connections",
    LevelRaised = "levels raised in a running cluster",
    SettingChanged = "settings changed through the log",
    SettingDiffers = "starts with another setting than the cluster's",
    LogTimeAhead = "times that log time got ahead of the calendar",
    FilesTakenBack = "starts that took back their files",
    OtherFounding = "servers that refused another founding",
    CommittedConflict = "servers that kept committed entries against a leader",
    HeartbeatConfirmed = "heartbeats answered while the disk was busy",
    OutOfMemory = "writes refused because the cache was full",
    RedisReply = "replies to Redis commands",
    HashWritten = "writes to hashes that succeeded",
    HashRestored = "installed snapshots with hashes",
    ListWritten = "writes to lists that succeeded",
    ListRestored = "installed snapshots with lists",
    SetWritten = "writes to sets that succeeded",
    SetRestored = "installed snapshots with sets",
    SortedSetWritten = "writes to sorted sets that succeeded",
    SortedSetRestored = "installed snapshots with sorted sets",
    StreamWritten = "writes to streams that succeeded",
    StreamRestored = "installed snapshots with streams",
    TieBroken = "pre-votes refused to break a tie",
}

/// For each type: its commands, and its two marks.
const TYPES: [(Kind, Family, CoverageMark, CoverageMark); 5] = {
    use CoverageMark as M;
    [
        (Kind::Hash, Family::Hash, M::HashWritten, M::HashRestored),
        (Kind::List, Family::List, M::ListWritten, M::ListRestored),
        (Kind::Set, Family::Set, M::SetWritten, M::SetRestored),
        (
            Kind::SortedSet,
            Family::SortedSet,
            M::SortedSetWritten,
            M::SortedSetRestored,
        ),
        (
            Kind::Stream,
            Family::Stream,
            M::StreamWritten,
            M::StreamRestored,
        ),
    ]
};

/// The count of each situation, and then of each alert.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Coverage(Vec<u64>);

impl Default for Coverage {
    fn default() -> Coverage {
        Coverage(vec![0; CoverageMark::ALL.len() + AlertKind::ALL.len()])
    }
}

impl Coverage {
    #[must_use]
    pub fn count(&self, mark: CoverageMark) -> u64 {
        self.0[mark as usize]
    }

    pub fn iter(&self) -> impl Iterator<Item = (CoverageMark, u64)> + '_ {
        CoverageMark::ALL
            .iter()
            .map(|mark| (*mark, self.count(*mark)))
    }

    /// Returns how often each alert was raised. Leaves out those that a correct simulated server
    /// can't have: it has no addresses, certificates or passwords, and applies entries in no time.
    /// And no mode has both a start check and a second history, whose reports would contradict.
    pub fn alerts(&self) -> impl Iterator<Item = (AlertKind, u64)> + '_ {
        use AlertKind::{
            ApplyStalled, CertificateEnded, CertificateEndsSoon, ContradictingReport,
            DuplicateServer, NoCommonPassword, RenewalFailed,
        };
        let counts = self.0[CoverageMark::ALL.len()..].iter().copied();
        AlertKind::ALL
            .iter()
            .copied()
            .zip(counts)
            .filter(|(kind, _)| {
                !matches!(
                    kind,
                    ApplyStalled
                        | DuplicateServer
                        | CertificateEndsSoon
                        | CertificateEnded
                        | RenewalFailed
                        | NoCommonPassword
                        | ContradictingReport
                )
            })
    }

    pub fn add(&mut self, other: &Coverage) {
        for (mine, theirs) in self.0.iter_mut().zip(&other.0) {
            *mine += theirs;
        }
    }

    fn count_one(&mut self, mark: CoverageMark) {
        self.0[mark as usize] += 1;
    }
}

impl Observer for Coverage {
    fn observe(&mut self, world: &World, step: &Step) {
        for SimEvent { place, kind } in &step.events {
            match kind {
                SimEventKind::Replica(event) => {
                    self.on_replica(event);
                    if let (Event::SnapshotTaken { .. }, Place::Node(node)) = (event, place)
                        && is_changing_members(world, *node)
                    {
                        self.count_one(CoverageMark::SnapshotDuringChange);
                    }
                    if let Event::Raft(flotilla_raft::Event::SnapshotInstalled { .. }) = event
                        && let Place::Node(node) = place
                    {
                        self.on_installed(world, *node);
                    }
                }
                SimEventKind::Client(event) => self.on_client(event),
                SimEventKind::AlertRaised { alert } => {
                    self.0[CoverageMark::ALL.len() + alert.kind() as usize] += 1
                }
                SimEventKind::Sent { message, .. } if asks_leader(world, *message) => {
                    self.count_one(CoverageMark::FollowerRead);
                }
                SimEventKind::Sent { message, .. } if is_storing(world, *message) => {
                    self.count_one(CoverageMark::HeartbeatConfirmed);
                }
                SimEventKind::ClockSet { .. } if is_reading_by_lease(world) => {
                    self.count_one(CoverageMark::JumpDuringLeaseRead);
                }
                SimEventKind::MessageLost { why, .. } => self.count_one(match why {
                    LossReason::Cut => CoverageMark::MessageCut,
                    _ => CoverageMark::MessageLost,
                }),
                SimEventKind::MessageDuplicated { .. } => {
                    self.count_one(CoverageMark::MessageDuplicated)
                }
                SimEventKind::Crashed { lost } => {
                    self.count_one(CoverageMark::Crashed);
                    if *lost != Default::default() {
                        self.count_one(CoverageMark::UnsyncedLost);
                    }
                }
                SimEventKind::UnsyncedSurvived { .. } => {
                    self.count_one(CoverageMark::UnsyncedSurvived)
                }
                SimEventKind::Stopped { error } => self.count_one(match error {
                    StopError::OtherFounding { .. } => CoverageMark::OtherFounding,
                    StopError::Disk(_) => CoverageMark::Stopped,
                    _ => CoverageMark::CommittedConflict,
                }),
                SimEventKind::BitFlipped { .. } => self.count_one(CoverageMark::BitFlipped),
                SimEventKind::DiskWiped { .. } => self.count_one(CoverageMark::DiskWiped),
                SimEventKind::DiskRestored { .. } => self.count_one(CoverageMark::DiskRestored),
                SimEventKind::FileTorn { .. } => self.count_one(CoverageMark::LogCut),
                SimEventKind::Paused => self.count_one(CoverageMark::Paused),
                SimEventKind::ServerSlowed { factor: 2.. } => self.count_one(CoverageMark::Slowed),
                _ => {}
            }
        }
    }
}

impl Coverage {
    fn on_client(&mut self, event: &ClientEvent) {
        match event {
            ClientEvent::Retried {
                why: RetryReason::Busy,
                ..
            } => self.count_one(CoverageMark::LeaderBusy),
            ClientEvent::SessionExpired(_) => self.count_one(CoverageMark::SessionExpired),
            ClientEvent::Answered(answered) => {
                self.on_result(&answered.result);
                self.on_command(answered);
            }
            _ => {}
        }
    }

    fn on_command(&mut self, answered: &Answered) {
        if let OperationResult::Applied {
            answer: Answer::Reply(reply),
            ..
        } = &answered.result
            && let Some(row) = answered.operation.redis_command()
            && let Some((.., written, _)) = TYPES.iter().find(|(_, of, ..)| *of == row.family)
            && matches!(row.run, Run::Write(_))
            && !reply.starts_with(b"-")
        {
            self.count_one(*written);
        }
    }

    fn on_installed(&mut self, world: &World, node: NodeId) {
        let Some(replica) = world.node(node).replica() else {
            return;
        };
        for (kind, .., restored) in TYPES {
            let mut collections = replica
                .cache()
                .iter()
                .filter_map(|(_, cached)| cached.collection());
            if collections.any(|candidate| candidate.kind() == kind) {
                self.count_one(restored);
            }
        }
    }

    fn on_result(&mut self, result: &OperationResult) {
        match result {
            OperationResult::GivenUp {
                may_have_been_applied,
            } => {
                self.count_one(CoverageMark::GivenUp);
                if *may_have_been_applied {
                    self.count_one(CoverageMark::UnknownOutcome);
                }
            }
            OperationResult::Refused(Refusal::SessionExpired { .. }) => {
                self.count_one(CoverageMark::UnknownOutcome);
            }
            OperationResult::Applied { answer, .. } => match answer {
                Answer::BatchNotDone { at, .. } => {
                    self.count_one(CoverageMark::OperationFailed);
                    if *at > 0 {
                        self.count_one(CoverageMark::BatchFailedHalfway);
                    }
                }
                Answer::NotSwapped { .. } => self.count_one(CoverageMark::OperationFailed),
                Answer::Reply(reply) if reply.starts_with(b"-OOM") => {
                    self.count_one(CoverageMark::OutOfMemory)
                }
                Answer::Reply(_) => self.count_one(CoverageMark::RedisReply),
                _ => {}
            },
            OperationResult::Refused(Refusal::OutOfMemory) => {
                self.count_one(CoverageMark::OutOfMemory)
            }
            OperationResult::Refused(_) => self.count_one(CoverageMark::OperationFailed),
            OperationResult::Listed { .. } => {}
        }
    }

    fn on_replica(&mut self, event: &Event) {
        match event {
            Event::Raft(event) => self.on_raft(event),
            Event::Recovery(finding) => match finding.case() {
                Case::TornTail => self.count_one(CoverageMark::TornTail),
                Case::TakenBack => self.count_one(CoverageMark::FilesTakenBack),
                Case::Damage | Case::DamageCovered => self.count_one(CoverageMark::DamageFound),
                Case::DataMissing | Case::LogMissing | Case::SegmentMissing => {
                    self.count_one(CoverageMark::VotePutOnHold);
                }
                _ => {}
            },
            Event::Applied {
                taken: Execution::Duplicate,
                ..
            } => self.count_one(CoverageMark::DuplicateAnswered),
            Event::Applied {
                command:
                    Command::Apply(Apply {
                        operation: Operation::Series(_),
                        ..
                    }),
                ..
            } => self.count_one(CoverageMark::SeriesApplied),
            // A level that is reached at index 1 is the cluster's first, and was not raised.
            Event::LevelReached {
                index: Index(2..), ..
            } => self.count_one(CoverageMark::LevelRaised),
            Event::SettingChanged { .. } => self.count_one(CoverageMark::SettingChanged),
            Event::SettingDiffers { .. } => self.count_one(CoverageMark::SettingDiffers),
            Event::LogTimeAhead { .. } => self.count_one(CoverageMark::LogTimeAhead),
            Event::SnapshotTaken { .. } => self.count_one(CoverageMark::SnapshotTaken),
            Event::SnapshotAbandoned { .. } => self.count_one(CoverageMark::SnapshotAbandoned),
            Event::KeysRemoved { removed, .. } => {
                for removal in removed {
                    self.count_one(match removal.why {
                        RemovalReason::Expired => CoverageMark::KeysExpired,
                        RemovalReason::Evicted(_) => CoverageMark::KeysEvicted,
                        RemovalReason::EvictedByModel => CoverageMark::ModelChose,
                    });
                }
            }
            Event::ModelAnswerUnusable { .. } => self.count_one(CoverageMark::ModelOfNoUse),
            Event::ModelPaused { .. } => self.count_one(CoverageMark::ModelPaused),
            _ => {}
        }
    }

    fn on_raft(&mut self, event: &flotilla_raft::Event) {
        use flotilla_raft::Event as E;
        let mark = match event {
            E::BecameLeader { .. } => CoverageMark::LeaderElected,
            E::BecamePreCandidate {
                why: flotilla_raft::CampaignReason::NoMajority { .. },
                ..
            } => CoverageMark::VoteSplit,
            E::PreVoteRefused { why, .. } => {
                if *why == flotilla_raft::VoteRefusal::WinsTie {
                    self.count_one(CoverageMark::TieBroken);
                }
                CoverageMark::PreVoteRefused
            }
            E::VoteRefused {
                why: flotilla_raft::VoteRefusal::LogBehind { .. },
                ..
            } => CoverageMark::VoteRefusedForLog,
            E::BecameFollower {
                why: flotilla_raft::FollowReason::QuorumLost { .. },
                ..
            } => CoverageMark::LeaderLostQuorum,
            E::LogTruncated { .. } => CoverageMark::EntriesTruncated,
            E::CommitWithheld { .. } => CoverageMark::CommitWithheld,
            E::CampaignWithheld { .. } => CoverageMark::CampaignWithheld,
            E::VoteRestored { .. } => CoverageMark::VoteRestored,
            E::SnapshotInstalled {
                log: flotilla_raft::InstalledLog::SuffixKept { .. },
                ..
            } => CoverageMark::SuffixKept,
            E::SnapshotInstalled { .. } => CoverageMark::SnapshotInstalled,
            E::SnapshotIgnored { covers, commit } if covers.index < *commit => {
                CoverageMark::SnapshotOutdated
            }
            E::LeaseRead { .. } => CoverageMark::LeaseRead,
            E::LeaseReadRefused { .. } => CoverageMark::LeaseRefused,
            E::ReadsDelayed { .. } => CoverageMark::ReadsHeld,
            E::ClockJumped { .. } => CoverageMark::ClockJumped,
            E::TransferStarted { .. } => CoverageMark::TransferStarted,
            E::TransferAborted { .. } => CoverageMark::TransferAborted,
            E::MembershipAdopted { .. } => CoverageMark::MembershipAdopted,
            E::MembershipReverted { .. } => CoverageMark::MembershipReverted,
            E::LearnerCaughtUp { .. } => CoverageMark::LearnerCaughtUp,
            E::SnapshotReceiveStarted {
                replaces: Some(_), ..
            } => CoverageMark::TransferReplaced,
            _ => return,
        };
        self.count_one(mark);
    }
}

/// Whether a follower asks for the index of a read.
fn asks_leader(world: &World, message: MessageId) -> bool {
    let sent = world.network().get(message).map(|sent| &sent.payload);
    matches!(sent, Some(Payload::Peer(envelope)) if matches!(envelope.message, Message::ReadIndexRequest(_)))
}

/// Tells whether a follower answers an append only to say that its disk is still busy.
fn is_storing(world: &World, message: MessageId) -> bool {
    let Some(Payload::Peer(envelope)) = world.network().get(message).map(|sent| &sent.payload)
    else {
        return false;
    };
    matches!(&envelope.message, Message::AppendResponse(response) if response.outcome == flotilla_raft::AppendOutcome::Storing)
}

/// Whether this server knows of a change that is not complete.
fn is_changing_members(world: &World, node: NodeId) -> bool {
    world.node(node).replica().is_some_and(|replica| {
        let raft = replica.raft();
        let membership = raft.membership();
        raft.membership_index() > raft.commit()
            || membership.is_joint()
            || membership.wanted.is_some()
    })
}

fn is_reading_by_lease(world: &World) -> bool {
    let active = |client: &&Client| client.paused_until().is_none();
    world.clients().iter().filter(active).any(|client| {
        let read = client.current().and_then(|(operation, _)| operation.read());
        read.is_some_and(|(_, path)| path == ReadPath::Lease)
    })
}
