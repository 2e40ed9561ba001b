//! The kinds of faults that the nemesis injects, and when each comes and ends.

use strum::VariantArray;

/// A fault that the nemesis can inject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, VariantArray)]
pub enum FaultKind {
    Crash,
    CrashLeader,
    Kill,
    ShutDown,
    Partition,
    OneWay,
    /// A server can't be dialed, as while its name doesn't resolve.
    BlockDialing,
    IsolateLeader,
    Drop,
    DropSnapshotResponse,
    /// A follower restarts while the answer to one of its reads is in flight.
    RestartReader,
    Delay,
    Duplicate,
    SlowDisk,
    FailSyncs,
    FullDisk,
    DamageDisk,
    Wipe,
    /// A clock drifts within the bound that leases rely on.
    Drift,
    /// A clock drifts beyond the bound that leases rely on.
    DriftBeyond,
    /// A clock jumps by so much that the server notices it, so leases stay safe.
    Jump,
    /// Like `Jump`, at the leader while a client waits for a lease read.
    JumpDuringRead,
    /// A clock jumps by so little that the server may not notice it.
    SmallJump,
    Snapshot,
    /// The leader takes a snapshot while it sends an older one.
    NewerSnapshot,
    /// A server takes a snapshot during a change of members.
    SnapshotDuringChange,
    Transfer,
    Membership,
    /// Isolates a leader that changes the members, before another server knows.
    IsolateDuringChange,
    Configure,
    /// The service that advises the learned eviction policy misbehaves for a while.
    Model,
    /// Crashes a server that has just voted for a candidate, or is about to.
    CrashVoter,
    /// Crashes a leader before it has committed an entry of its own term.
    CrashNewLeader,
    /// Cuts the links to a leader while another server starts an election or takes over.
    IsolateOldLeader,
    /// Partitions the network during a change of members.
    PartitionChange,
    /// No server hears the leader, and the leader hears only one server.
    MuteLeader,
    /// Restarts a voter while a candidate asks it to vote against its leader, and isolates the
    /// leader.
    RestartVoter,
    /// Isolates the leader and slows its clock, while all other clocks run fast, within the
    /// bound.
    IsolateSlowLeader,
    /// Delays a follower's answer, and mutes the leader meanwhile.
    LateAnswer,
    /// Like `LateAnswer`, for a leader that is about to be replaced.
    LateAnswerToOldLeader,
    /// Isolates one leader after the other, each before another server has its newest entry.
    /// The leader before it returns meanwhile.
    AlternateLeaders,
    /// Isolates a leader once a majority has stored entries of an earlier leader, but no other
    /// server has one of its own term (Raft paper, figure 8).
    IsolateFigure8Leader,
    /// Pauses a server: half of the time the leader, otherwise any.
    Pause,
    SlowServer,
    /// Pauses a client until its session has expired.
    PauseClient,
    /// A client writes to a key that has expired and is still there.
    WriteToExpired,
    /// One server's calendar clock is wrong for a while.
    WrongCalendar,
    /// All calendar clocks are ahead for a while, so log time gets ahead of them.
    AllCalendarsAhead,
    RaiseLevel,
    /// A client changes a setting.
    SetSetting,
    /// One server or all of them restart with another setting.
    EditSetting,
    /// Some servers restart with a wrong cluster id, and later with the right one.
    MistypeCluster,
    /// All servers but one get `init` again.
    InitAgain,
    /// A server gets an old copy of its disk while the leader is down and another one lags.
    OldCopy,
    /// Delays the end of a snapshot until the follower has got further.
    LateSnapshot,
    /// A follower takes a snapshot just before it has the whole one of the leader.
    SnapshotDuringTransfer,
    /// A server times out early. Half of the time, it no longer hears its leader.
    TimeOut,
    /// A server restarts with other timeouts and limits.
    Reconfigure,
    /// A majority returns from old copies of its disks, and the other servers come later.
    OldVolumes,
    /// One or two disks return from old copies, in the stages of `bad_disk.rs`.
    ForgetfulDisks,
    /// Like `ForgetfulDisks`, but the end of the log is cut off or damaged.
    DamageTail,
}

impl FaultKind {
    /// Tells whether a server loses data that it has acknowledged, and may not notice.
    pub(super) fn makes_disks_forget(self) -> bool {
        use FaultKind as F;
        matches!(
            self,
            F::OldCopy | F::OldVolumes | F::ForgetfulDisks | F::DamageTail
        )
    }
    pub(super) fn changes_members(self) -> bool {
        matches!(self, FaultKind::Membership | FaultKind::IsolateDuringChange)
    }

    /// Returns the least time until the fault is undone, in microseconds.
    pub(super) fn lasts_for(self) -> u64 {
        match self {
            // The other servers need a leader of their own.
            FaultKind::IsolateDuringChange => 600_000,
            FaultKind::RestartReader => 300_000,
            FaultKind::Model => 600_000,
            FaultKind::InitAgain | FaultKind::OldCopy => 1_500_000,
            FaultKind::OldVolumes => 700_000,
            _ => 0,
        }
    }

    /// Tells whether a new leader may be elected while the old one does not know it.
    pub(super) fn leaves_old_leader(self) -> bool {
        use FaultKind as F;
        matches!(
            self,
            F::IsolateLeader
                | F::IsolateOldLeader
                | F::MuteLeader
                | F::Transfer
                | F::RestartVoter
                | F::LateAnswer
                | F::LateAnswerToOldLeader
                | F::IsolateSlowLeader
                | F::Jump
                | F::TimeOut
                | F::JumpDuringRead
        )
    }

    /// Tells whether the fault needs a rare, short-lived state, and so waits for that once drawn.
    pub(super) fn waits_for_moment(self) -> bool {
        use FaultKind as F;
        matches!(
            self,
            F::CrashVoter
                | F::CrashNewLeader
                | F::IsolateOldLeader
                | F::PartitionChange
                | F::RestartVoter
                | F::LateAnswer
                | F::LateAnswerToOldLeader
                | F::RestartReader
                | F::AlternateLeaders
                | F::IsolateFigure8Leader
                | F::NewerSnapshot
                | F::SnapshotDuringChange
                | F::JumpDuringRead
                | F::IsolateDuringChange
                | F::DropSnapshotResponse
                | F::WriteToExpired
                | F::LateSnapshot
                | F::SnapshotDuringTransfer
                | F::OldCopy
        )
    }

    /// Returns the faults that usually follow. Isolated leaders leave entries that only they have,
    /// and one of them may then become the leader of figure 8 of the Raft paper.
    pub(super) fn follow_ups(self) -> &'static [FaultKind] {
        match self {
            FaultKind::AlternateLeaders => {
                &[FaultKind::AlternateLeaders, FaultKind::IsolateFigure8Leader]
            }
            FaultKind::IsolateFigure8Leader => &[FaultKind::AlternateLeaders],
            FaultKind::RestartReader => &[FaultKind::RestartReader],
            FaultKind::WriteToExpired => &[FaultKind::WriteToExpired],
            FaultKind::NewerSnapshot => &[FaultKind::NewerSnapshot],
            FaultKind::SnapshotDuringTransfer => &[FaultKind::SnapshotDuringTransfer],
            FaultKind::LateSnapshot => &[FaultKind::LateSnapshot],
            FaultKind::Transfer => &[FaultKind::LateAnswerToOldLeader],
            FaultKind::Reconfigure => &[FaultKind::IsolateLeader],
            FaultKind::Membership => &[
                FaultKind::IsolateDuringChange,
                FaultKind::SnapshotDuringChange,
            ],
            FaultKind::Jump | FaultKind::JumpDuringRead => {
                &[FaultKind::IsolateLeader, FaultKind::IsolateSlowLeader]
            }
            _ => &[],
        }
    }
}
