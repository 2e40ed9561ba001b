//! The modes of the nemesis (the injector of random faults), and the faults of each.

use flotilla_types::Level;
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

/// A set of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RunMode {
    /// No faults.
    Calm,
    /// Messages are lost, delayed and duplicated, and links are cut.
    FlakyNetwork,
    /// Servers crash, and disks are slow, full, failing and damaged.
    StorageTrouble,
    /// Clocks drift within the bound or jump, and servers pause, which hides time from them too.
    ClockTrouble,
    /// Network, disks and clocks all fail, and operators make changes.
    Storm,
    /// Any number of disks lose everything, get `init` again or an old copy. Acknowledged writes
    /// may be lost, but not by a server that still has them.
    DisksBeyond,
    /// Clocks drift beyond the bound. Lease reads may be stale, but nothing else may go wrong.
    ClocksBeyond,
    /// A storm in which clients send the newest commands, and the cluster rises to the newest
    /// level.
    Upgrade,
    /// Servers have the settings of real ones, and serve applications over connections. Network,
    /// disks and servers fail.
    Shipped,
    /// Like `Shipped` without faults, so every command must get its reply soon.
    ShippedCalm,
    /// A minority stays slow, hung, paused or partitioned, and the majority must keep serving.
    Minority,
    /// Wiped servers catch up over slow links, and writes exceed the links' bandwidth.
    SlowLinks,
    /// Servers pause periodically, while leaders crash and clocks jump.
    Throttled,
    /// An operator adds, removes and replaces members, and some changes are left unfinished.
    Orders,
    /// Many keys expire at once, clients time out on a paused server, and one cache is corrupted.
    Safeguards,
    /// Ten times as many Redis clients write as the links, disks or CPUs can serve.
    Overload,
    /// Any lasting fault hits any server, also with distance and overload. A healthy majority must
    /// serve Redis clients.
    HalfBroken,
    /// Each server has its own timeouts and limits, and changes them at restarts.
    MixedSettings,
    /// Faults, settings and workloads are drawn independently, from all that are declared.
    Swarm,
    /// One disk at a time returns from an old copy or loses the end of its log, and the voters that
    /// have its writes answer in time. No acknowledged write may be lost.
    OneBadDisk,
}

impl RunMode {
    pub const ALL: &[RunMode] = &[
        RunMode::Calm,
        RunMode::FlakyNetwork,
        RunMode::StorageTrouble,
        RunMode::ClockTrouble,
        RunMode::Storm,
        RunMode::DisksBeyond,
        RunMode::ClocksBeyond,
        RunMode::Upgrade,
        RunMode::Shipped,
        RunMode::ShippedCalm,
        RunMode::Minority,
        RunMode::SlowLinks,
        RunMode::Throttled,
        RunMode::Orders,
        RunMode::Safeguards,
        RunMode::Overload,
        RunMode::HalfBroken,
        RunMode::MixedSettings,
        RunMode::Swarm,
        RunMode::OneBadDisk,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            RunMode::Calm => "calm",
            RunMode::FlakyNetwork => "flaky-network",
            RunMode::StorageTrouble => "storage-trouble",
            RunMode::ClockTrouble => "clock-trouble",
            RunMode::Storm => "storm",
            RunMode::DisksBeyond => "disks-beyond",
            RunMode::ClocksBeyond => "clocks-beyond",
            RunMode::Upgrade => "upgrade",
            RunMode::Shipped => "shipped",
            RunMode::ShippedCalm => "shipped-calm",
            RunMode::Minority => "minority",
            RunMode::SlowLinks => "slow-links",
            RunMode::Throttled => "throttled",
            RunMode::Orders => "orders",
            RunMode::Safeguards => "safeguards",
            RunMode::Overload => "overload",
            RunMode::HalfBroken => "half-broken",
            RunMode::MixedSettings => "mixed-settings",
            RunMode::Swarm => "swarm",
            RunMode::OneBadDisk => "one-bad-disk",
        }
    }

    /// # Errors
    /// If there is no such mode. The message lists all modes.
    pub fn named(name: &str) -> Result<RunMode, String> {
        let found = RunMode::ALL.iter().find(|mode| mode.name() == name);
        found.copied().ok_or_else(|| {
            let all = Vec::from_iter(RunMode::ALL.iter().map(|mode| mode.name())).join(", ");
            format!("there is no mode {name:?}, choose one of {all}")
        })
    }

    #[must_use]
    pub fn description(self) -> &'static str {
        match self {
            RunMode::Calm => "Clients send requests, and nothing fails",
            RunMode::FlakyNetwork => "Messages are lost, delayed and duplicated, and links are cut",
            RunMode::StorageTrouble => {
                "Servers crash, and disks are slow, full, failing or corrupted"
            }
            RunMode::ClockTrouble => "Clocks drift within the bound or jump, and servers pause",
            RunMode::Storm => "Network, disk and clock faults combine with operators' changes",
            RunMode::DisksBeyond => {
                "Any number of disks are wiped, which is more than Raft tolerates"
            }
            RunMode::ClocksBeyond => "Clocks drift beyond the bound that leases rely on",
            RunMode::Upgrade => {
                "Faults of all kinds occur while the cluster is raised to the newest feature level"
            }
            RunMode::Shipped => {
                "Servers with production settings serve Redis applications, under faults of all kinds"
            }
            RunMode::ShippedCalm => {
                "Servers with production settings serve Redis applications, without faults"
            }
            RunMode::Minority => {
                "A minority stays slow, hung, paused or partitioned, and the majority must keep serving"
            }
            RunMode::SlowLinks => {
                "Wiped servers catch up over slow links, and writes exceed the links' bandwidth"
            }
            RunMode::Throttled => "Servers pause periodically, while leaders crash and clocks jump",
            RunMode::Orders => {
                "An operator adds, removes and replaces members, and some changes are left unfinished"
            }
            RunMode::Safeguards => {
                "Many keys expire at once, clients time out on a paused server, and one cache is corrupted"
            }
            RunMode::Overload => {
                "Ten times as many Redis clients write as the links, disks or CPUs can serve"
            }
            RunMode::HalfBroken => {
                "A partial fault persists on one server, sometimes with high latency or overload, and the majority must keep serving"
            }
            RunMode::MixedSettings => {
                "Each server has its own timeouts and limits, and changes them at restarts"
            }
            RunMode::Swarm => {
                "Any faults, including old disks, combine with any mixture of settings, typed clients and Redis applications"
            }
            RunMode::OneBadDisk => {
                "One disk at a time is rolled back or loses the end of its log, and no acknowledged write may be lost"
            }
        }
    }

    /// Tells whether Raft must survive the mode: no check may fail, and the cluster must become
    /// idle afterwards. In `Swarm`, that holds until a disk forgets.
    #[must_use]
    pub fn is_survivable(self) -> bool {
        !matches!(self, RunMode::DisksBeyond | RunMode::ClocksBeyond)
    }

    /// Tells whether servers are as they are shipped, and all clients use connections.
    #[must_use]
    pub fn is_shipped(self) -> bool {
        matches!(self, RunMode::Shipped | RunMode::ShippedCalm)
    }

    /// Tells whether some of its clients are Redis applications, which check themselves.
    #[must_use]
    pub fn runs_applications(self) -> bool {
        self.is_shipped()
            || matches!(
                self,
                RunMode::Overload | RunMode::HalfBroken | RunMode::Swarm
            )
    }

    /// Tells whether its faults last, and the cluster must make progress meanwhile.
    #[must_use]
    pub fn has_lasting_faults(self) -> bool {
        matches!(
            self,
            RunMode::Minority
                | RunMode::SlowLinks
                | RunMode::Throttled
                | RunMode::Orders
                | RunMode::Safeguards
                | RunMode::Overload
                | RunMode::HalfBroken
        )
    }

    /// Returns the highest level of the runs with this seed. Two of three seeds have the newest,
    /// and the others the oldest. `Upgrade` and `Swarm` always reach the newest.
    #[must_use]
    pub fn level_of(self, seed: u64) -> Level {
        let is_always_newest = matches!(self, RunMode::Upgrade | RunMode::Swarm);
        if seed % 3 == 2 && !is_always_newest {
            Level::OLDEST
        } else {
            Level::NEWEST
        }
    }

    pub(super) fn fault_kinds(self) -> &'static [FaultKind] {
        use FaultKind as F;
        match self {
            RunMode::Calm | RunMode::ShippedCalm => &[],
            // These modes draw their lasting faults in `episodes.rs` instead.
            RunMode::Minority
            | RunMode::SlowLinks
            | RunMode::Throttled
            | RunMode::Orders
            | RunMode::Safeguards
            | RunMode::Overload
            | RunMode::HalfBroken => &[],
            // `swarm.rs` has the few that it leaves out.
            RunMode::Swarm => FaultKind::VARIANTS,
            RunMode::Shipped => &[
                F::Crash,
                F::CrashLeader,
                F::CrashNewLeader,
                F::Kill,
                F::ShutDown,
                F::Partition,
                F::OneWay,
                F::IsolateLeader,
                F::MuteLeader,
                F::IsolateOldLeader,
                F::Drop,
                F::DropSnapshotResponse,
                F::Delay,
                F::Duplicate,
                F::SlowDisk,
                F::DamageDisk,
                F::Wipe,
                F::Drift,
                F::Snapshot,
                F::NewerSnapshot,
                F::Transfer,
                F::Membership,
                F::Pause,
                F::LateAnswer,
                F::AlternateLeaders,
                F::WrongCalendar,
            ],
            RunMode::FlakyNetwork => &[
                F::Partition,
                F::OneWay,
                F::IsolateLeader,
                F::MuteLeader,
                F::Drop,
                F::DropSnapshotResponse,
                F::Delay,
                F::Duplicate,
                F::IsolateOldLeader,
                F::LateAnswer,
                F::LateAnswerToOldLeader,
                F::Transfer,
                F::IsolateDuringChange,
                F::AlternateLeaders,
                F::IsolateFigure8Leader,
                F::PauseClient,
                F::WriteToExpired,
                F::LateSnapshot,
            ],
            RunMode::StorageTrouble => &[
                F::Crash,
                F::CrashLeader,
                F::CrashVoter,
                F::CrashNewLeader,
                F::Kill,
                F::RestartReader,
                F::SlowDisk,
                F::FailSyncs,
                F::FullDisk,
                F::DamageDisk,
                F::Wipe,
                F::Snapshot,
                F::NewerSnapshot,
                F::WriteToExpired,
                F::SnapshotDuringTransfer,
                F::MistypeCluster,
            ],
            RunMode::ClockTrouble => &[
                F::Drift,
                F::Jump,
                F::JumpDuringRead,
                F::SmallJump,
                F::Crash,
                F::CrashVoter,
                F::OneWay,
                F::IsolateLeader,
                F::MuteLeader,
                F::IsolateOldLeader,
                F::Transfer,
                F::Pause,
                F::RestartVoter,
                F::RestartReader,
                F::LateAnswer,
                F::LateAnswerToOldLeader,
                F::IsolateSlowLeader,
                F::PauseClient,
                F::WriteToExpired,
                F::WrongCalendar,
                F::AllCalendarsAhead,
                F::TimeOut,
            ],
            RunMode::Storm | RunMode::Upgrade => &[
                F::Crash,
                F::CrashLeader,
                F::CrashVoter,
                F::CrashNewLeader,
                F::Kill,
                F::ShutDown,
                F::Partition,
                F::PartitionChange,
                F::OneWay,
                F::IsolateLeader,
                F::MuteLeader,
                F::IsolateOldLeader,
                F::Drop,
                F::DropSnapshotResponse,
                F::Delay,
                F::Duplicate,
                F::SlowDisk,
                F::FailSyncs,
                F::FullDisk,
                F::DamageDisk,
                F::Wipe,
                F::Drift,
                F::Jump,
                F::JumpDuringRead,
                F::SmallJump,
                F::Snapshot,
                F::NewerSnapshot,
                F::SnapshotDuringChange,
                F::Transfer,
                F::Membership,
                F::IsolateDuringChange,
                F::Configure,
                F::Model,
                F::Pause,
                F::SlowServer,
                F::PauseClient,
                F::WriteToExpired,
                F::RestartVoter,
                F::RestartReader,
                F::LateAnswer,
                F::LateAnswerToOldLeader,
                F::IsolateSlowLeader,
                F::AlternateLeaders,
                F::IsolateFigure8Leader,
                F::WrongCalendar,
                F::SetSetting,
                F::EditSetting,
                F::MistypeCluster,
                F::LateSnapshot,
                F::SnapshotDuringTransfer,
            ],
            RunMode::DisksBeyond => &[
                F::Crash,
                F::CrashLeader,
                F::Wipe,
                F::DamageDisk,
                F::Partition,
                F::InitAgain,
                F::OldCopy,
                F::OldVolumes,
                F::Snapshot,
            ],
            RunMode::MixedSettings => &[
                F::Crash,
                F::ShutDown,
                F::Wipe,
                F::Partition,
                F::OneWay,
                F::IsolateLeader,
                F::IsolateOldLeader,
                F::IsolateSlowLeader,
                F::MuteLeader,
                F::LateAnswer,
                F::RestartVoter,
                F::Transfer,
                F::Drift,
                F::Pause,
                F::TimeOut,
                F::EditSetting,
            ],
            // `cluster.rs` adds the bad disks to every run.
            RunMode::OneBadDisk => &[
                F::Crash,
                F::CrashLeader,
                F::CrashVoter,
                F::Kill,
                F::ShutDown,
                F::Partition,
                F::IsolateLeader,
                F::AlternateLeaders,
                F::Delay,
                F::Duplicate,
                F::Snapshot,
                F::Transfer,
            ],
            RunMode::ClocksBeyond => &[
                F::DriftBeyond,
                F::IsolateLeader,
                F::MuteLeader,
                F::IsolateOldLeader,
                F::Partition,
                F::Transfer,
            ],
        }
    }
}
