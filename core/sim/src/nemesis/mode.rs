//! The modes of the nemesis, in one table. A row says which faults, settings and clients the runs
//! of a mode have, and which checks hold there.
//!
//! `generator.rs` draws a run from its row, unless the faults last: `episodes.rs` draws those runs.
//! A new fault, setting or application joins `swarm` by itself, and needs no row.

use super::FaultKind::{self, *};
use super::episodes::Theme;
use crate::scenario::Application;
use flotilla_types::{Duration, Level};
use strum::VariantArray;

/// A probability of one, in millionths.
pub(super) const ALWAYS: u32 = 1_000_000;

/// What the runs of a mode have. A field that ends with `_ppm` is the share of the runs that have
/// its subject, in millionths.
pub(super) struct Row {
    /// The kinds of brief faults. A run has each with one of the probabilities in `shares`, and
    /// then applies the `rules`.
    pub faults: &'static [FaultKind],
    pub shares: &'static [u32],
    pub rules: &'static [Rule],
    /// The possible mean times between two faults, in milliseconds. They vary widely, so that some
    /// runs have many faults at once.
    pub gaps_ms: &'static [u64],
    /// How long faults go on, if all servers have the same timeouts.
    pub duration: Duration,
    /// Every other fault follows the one before it within an election timeout.
    pub bursts_ppm: u32,
    /// Whether the network itself may lose, duplicate and reorder messages.
    pub is_lossy: bool,
    /// One server is away for seconds: see `production::absence`.
    pub absence_ppm: u32,
    /// Bad disks are staged within the guarantee. Of the other runs, `old_disks_ppm` go beyond it.
    pub one_bad_disk_ppm: u32,
    pub old_disks_ppm: u32,
    /// The lasting faults, of which a run has one. A row with themes needs no other fields than
    /// `clients` and `checks`.
    pub themes: &'static [Theme],

    /// The possible numbers of servers.
    pub servers: &'static [u32],
    /// Servers have the settings of real ones, and not limits that a short run reaches.
    pub real_settings_ppm: u32,
    pub own_settings: OwnSettings,
    pub start_check_ppm: u32,
    /// The cluster begins at the oldest level, and is raised to the newest.
    pub upgrade_ppm: u32,

    pub clients: Clients,
    /// The simulator's own clients give up soon, even if no server stays away.
    pub short_deadline_ppm: u32,
    /// Whether they send random Redis commands in every run, and not just in a few.
    pub sends_commands: bool,
    /// Of the applications that suit a run, it has each with the probability `application_ppm`, and
    /// picks `application_picks` at random. It never picks those of the `schedule`.
    pub application_ppm: u32,
    pub application_picks: usize,
    pub schedule: &'static [Scheduled],

    pub checks: Checks,
}

/// An application, and the seeds for which it runs.
type Scheduled = (Application, fn(u64) -> bool);

/// What the first kind of fault does to the second in a run that has the first.
pub(super) enum Rule {
    Adds(FaultKind, FaultKind),
    Removes(FaultKind, FaultKind),
}

/// Which settings differ between the servers of a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OwnSettings {
    None,
    Few,
    All,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Clients {
    /// The simulator's own clients send workloads and random requests.
    Workloads,
    /// Redis applications run on each server, and check themselves.
    Applications,
    Both,
}

/// Which checks hold in a mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checks {
    /// All of them. No disk loses data without its server noticing.
    All,
    /// All of them, although one disk at a time forgets data.
    DespiteOneBadDisk,
    /// All of them until a run exceeds the guarantee for one bad disk, and then those that hold for
    /// several histories.
    UntilDisksExceedGuarantee,
    /// Acknowledged writes may be lost, but not by a server that still has them.
    WithoutDurability,
    /// Lease reads may be stale, but nothing else may go wrong.
    WithoutLeases,
}

const USUAL: Row = Row {
    faults: &[],
    shares: &[500_000],
    rules: &[
        Rule::Adds(IsolateDuringChange, Membership),
        // A killed server restarts with data that a failed sync gave up, and may lose it later. If
        // that happens to a majority, the cluster stops.
        Rule::Removes(FailSyncs, Kill),
        Rule::Removes(FailSyncs, RestartReader),
        Rule::Removes(FailSyncs, MistypeCluster),
        // How many disks may be lost depends on the members.
        Rule::Removes(Membership, DamageDisk),
        Rule::Removes(Membership, Wipe),
    ],
    gaps_ms: &[15, 30, 60, 120, 240, 480, 960],
    duration: super::FAULTS_LAST,
    bursts_ppm: 0,
    is_lossy: false,
    absence_ppm: 0,
    one_bad_disk_ppm: 0,
    old_disks_ppm: 0,
    themes: &[],

    servers: &[1, 3, 3, 3, 3, 5, 5, 5, 4, 7],
    real_settings_ppm: 0,
    own_settings: OwnSettings::None,
    start_check_ppm: 0,
    upgrade_ppm: 0,

    clients: Clients::Workloads,
    short_deadline_ppm: 300_000,
    sends_commands: false,
    application_ppm: 0,
    application_picks: 0,
    schedule: &[],

    checks: Checks::All,
};

const SHIPPED: Row = Row {
    servers: &[1, 3, 3, 3, 3, 3, 3, 3, 4, 3],
    real_settings_ppm: ALWAYS,
    start_check_ppm: ALWAYS,
    clients: Clients::Applications,
    application_picks: 4,
    // These suit every policy and fault, so they would crowd out the others.
    schedule: &[
        (Application::Notifications, |seed| seed % 4 >= 2),
        (Application::LocalCache, |seed| seed % 4 == 1),
        (Application::LongScripts, |seed| seed % 5 == 3),
        (Application::CacheAside, |_| false),
    ],
    ..USUAL
};

#[rustfmt::skip]
const STORM: &[FaultKind] = &[
    Crash, CrashLeader, CrashVoter, CrashNewLeader, Kill, ShutDown, Partition, PartitionChange,
    OneWay, IsolateLeader, MuteLeader, IsolateOldLeader, Drop, DropSnapshotResponse, Delay,
    Duplicate, SlowDisk, FailSyncs, FullDisk, DamageDisk, Wipe, Drift, Jump, JumpDuringRead,
    SmallJump, Snapshot, NewerSnapshot, SnapshotDuringChange, Transfer, Membership,
    IsolateDuringChange, Configure, Model, Pause, SlowServer, PauseClient, WriteToExpired,
    RestartVoter, RestartReader, LateAnswer, LateAnswerToOldLeader, IsolateSlowLeader,
    AlternateLeaders, IsolateFigure8Leader, WrongCalendar, SetSetting, EditSetting, MistypeCluster,
    LateSnapshot, SnapshotDuringTransfer,
];

/// Declares [`RunMode`]. A mode has its name, its description, and its differences from another
/// row.
macro_rules! modes {
    ($($mode:ident: $name:literal, $description:literal, $fields:tt)+) => {
        /// A kind of random run.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum RunMode {
            $(#[doc = $description] $mode,)+
        }

        impl RunMode {
            pub const ALL: &[RunMode] = &[$(RunMode::$mode),+];

            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(RunMode::$mode => $name,)+ }
            }

            #[must_use]
            pub fn description(self) -> &'static str {
                match self { $(RunMode::$mode => $description,)+ }
            }

            pub(super) fn row(self) -> &'static Row {
                match self { $(RunMode::$mode => &const { Row $fields },)+ }
            }
        }
    };
}

modes! {
    Calm: "calm", "Clients send requests, and nothing fails",
    { servers: &[3], short_deadline_ppm: 0, ..USUAL }

    FlakyNetwork: "flaky-network", "Messages are lost, delayed and duplicated, and links are cut", {
        faults: &[
            Partition, OneWay, IsolateLeader, MuteLeader, Drop, DropSnapshotResponse, Delay,
            Duplicate, IsolateOldLeader, LateAnswer, LateAnswerToOldLeader, Transfer,
            IsolateDuringChange, AlternateLeaders, IsolateFigure8Leader, PauseClient,
            WriteToExpired, LateSnapshot,
        ],
        is_lossy: true,
        ..USUAL
    }

    StorageTrouble: "storage-trouble",
    "Servers crash, and disks are slow, full, failing or corrupted", {
        faults: &[
            Crash, CrashLeader, CrashVoter, CrashNewLeader, Kill, RestartReader, SlowDisk,
            FailSyncs, FullDisk, DamageDisk, Wipe, Snapshot, NewerSnapshot, WriteToExpired,
            SnapshotDuringTransfer, MistypeCluster,
        ],
        ..USUAL
    }

    ClockTrouble: "clock-trouble", "Clocks drift within the bound or jump, and servers pause", {
        faults: &[
            Drift, Jump, JumpDuringRead, SmallJump, Crash, CrashVoter, OneWay, IsolateLeader,
            MuteLeader, IsolateOldLeader, Transfer, Pause, RestartVoter, RestartReader, LateAnswer,
            LateAnswerToOldLeader, IsolateSlowLeader, PauseClient, WriteToExpired, WrongCalendar,
            AllCalendarsAhead, TimeOut,
        ],
        ..USUAL
    }

    Storm: "storm", "Network, disk and clock faults combine with operators' changes",
    { faults: STORM, is_lossy: true, ..USUAL }

    DisksBeyond: "disks-beyond",
    "Any number of disks are wiped, which is more than Raft tolerates", {
        faults: &[
            Crash, CrashLeader, Wipe, DamageDisk, Partition, InitAgain, OldCopy, OldVolumes,
            Snapshot,
        ],
        checks: Checks::WithoutDurability,
        ..USUAL
    }

    ClocksBeyond: "clocks-beyond", "Clocks drift beyond the bound that leases rely on", {
        faults: &[DriftBeyond, IsolateLeader, MuteLeader, IsolateOldLeader, Partition, Transfer],
        checks: Checks::WithoutLeases,
        ..USUAL
    }

    Upgrade: "upgrade",
    "Faults of all kinds occur while the cluster is raised to the newest feature level",
    { faults: STORM, is_lossy: true, upgrade_ppm: 700_000, sends_commands: true, ..USUAL }

    Shipped: "shipped",
    "Servers with production settings serve Redis applications, under faults of all kinds", {
        faults: &[
            Crash, CrashLeader, CrashNewLeader, Kill, ShutDown, Partition, OneWay, IsolateLeader,
            MuteLeader, IsolateOldLeader, Drop, DropSnapshotResponse, Delay, Duplicate, SlowDisk,
            DamageDisk, Wipe, Drift, Snapshot, NewerSnapshot, Transfer, Membership, Pause,
            LateAnswer, AlternateLeaders, WrongCalendar,
        ],
        // Applications need longer gaps to get something done.
        gaps_ms: &[60, 120, 240, 480, 960],
        is_lossy: true,
        absence_ppm: 800_000,
        ..SHIPPED
    }

    ShippedCalm: "shipped-calm",
    "Servers with production settings serve Redis applications, without faults",
    { ..SHIPPED }

    Minority: "minority",
    "A minority stays slow, hung, paused or partitioned, and the majority must keep serving", {
        themes: &[
            Theme::Minority, Theme::Minority, Theme::Minority, Theme::Minority, Theme::SlowDisks,
        ],
        ..USUAL
    }

    SlowLinks: "slow-links",
    "Wiped servers catch up over slow links, and writes exceed the links' bandwidth", {
        themes: &[
            Theme::CatchUp, Theme::CatchUp, Theme::Interruption, Theme::Wipes, Theme::LargeWrites,
        ],
        ..USUAL
    }

    Throttled: "throttled", "Servers pause periodically, while leaders crash and clocks jump",
    { themes: &[Theme::Election, Theme::Leases], ..USUAL }

    Orders: "orders",
    "An operator adds, removes and replaces members, and some changes are left unfinished",
    { themes: &[Theme::Orders], ..USUAL }

    Safeguards: "safeguards",
    "Many keys expire at once, clients time out on a paused server, and one cache is corrupted",
    { themes: &[Theme::Safeguards], ..USUAL }

    Overload: "overload",
    "Ten times as many Redis clients write as the links, disks or CPUs can serve",
    { themes: &[Theme::Overload], clients: Clients::Applications, ..USUAL }

    HalfBroken: "half-broken",
    "A partial fault persists on one server, sometimes with high latency or overload, and the majority must keep serving",
    { themes: &[Theme::HalfBroken], clients: Clients::Applications, ..USUAL }

    MixedSettings: "mixed-settings",
    "Each server has its own timeouts and limits, and changes them at restarts", {
        faults: &[
            Crash, ShutDown, Wipe, Partition, OneWay, IsolateLeader, IsolateOldLeader,
            IsolateSlowLeader, MuteLeader, LateAnswer, RestartVoter, Transfer, Drift, Pause,
            TimeOut, EditSetting,
        ],
        own_settings: OwnSettings::Few,
        ..USUAL
    }

    Swarm: "swarm",
    "Any faults, including old disks, combine with any mixture of settings, typed clients and Redis applications", {
        faults: FaultKind::VARIANTS,
        // Some runs have few kinds, and so meet each pair of them often.
        shares: &[100_000, 250_000, 500_000],
        // These wait for a change of members, so the run needs one.
        rules: &[
            Rule::Adds(IsolateDuringChange, Membership),
            Rule::Adds(PartitionChange, Membership),
            Rule::Adds(SnapshotDuringChange, Membership),
        ],
        gaps_ms: &[30, 60, 120, 240, 480],
        duration: Duration::secs(4),
        bursts_ppm: 500_000,
        is_lossy: true,
        one_bad_disk_ppm: 120_000,
        // These suspend most invariants for the rest of their run, so only some runs have them.
        old_disks_ppm: 330_000,
        real_settings_ppm: 500_000,
        own_settings: OwnSettings::All,
        start_check_ppm: 500_000,
        upgrade_ppm: 200_000,
        clients: Clients::Both,
        short_deadline_ppm: ALWAYS,
        application_ppm: 120_000,
        checks: Checks::UntilDisksExceedGuarantee,
        ..USUAL
    }

    OneBadDisk: "one-bad-disk",
    "One disk at a time is rolled back or loses the end of its log, and no acknowledged write may be lost", {
        faults: &[
            Crash, CrashLeader, CrashVoter, Kill, ShutDown, Partition, IsolateLeader,
            AlternateLeaders, Delay, Duplicate, Snapshot, Transfer,
        ],
        one_bad_disk_ppm: ALWAYS,
        servers: &[3, 3, 3, 3, 3, 5, 5, 5, 3, 3],
        checks: Checks::DespiteOneBadDisk,
        ..USUAL
    }
}

impl RunMode {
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
    pub fn checks(self) -> Checks {
        self.row().checks
    }

    /// Tells whether Raft must survive the mode: no check may fail, and the cluster must become
    /// idle afterwards. In `Swarm`, that holds until disks exceed the guarantee.
    #[must_use]
    pub fn is_survivable(self) -> bool {
        !matches!(
            self.checks(),
            Checks::WithoutDurability | Checks::WithoutLeases
        )
    }

    #[must_use]
    pub fn has_faults(self) -> bool {
        !self.row().faults.is_empty() || self.has_lasting_faults()
    }

    /// Tells whether its faults last, and the cluster must make progress meanwhile.
    #[must_use]
    pub fn has_lasting_faults(self) -> bool {
        !self.row().themes.is_empty()
    }

    /// Tells whether this kind is among its brief faults.
    #[must_use]
    pub fn injects(self, kind: FaultKind) -> bool {
        self.row().faults.contains(&kind)
    }

    /// Tells whether the simulator's own clients send workloads.
    #[must_use]
    pub fn has_workloads(self) -> bool {
        self.row().clients != Clients::Applications
    }

    /// Tells whether some of its clients are Redis applications, which check themselves.
    #[must_use]
    pub fn runs_applications(self) -> bool {
        self.row().clients != Clients::Workloads
    }

    /// Returns the highest level of the runs with this seed. Two of three seeds have the newest,
    /// and the others the oldest. A mode with upgrades always reaches the newest.
    #[must_use]
    pub fn level_of(self, seed: u64) -> Level {
        if seed % 3 == 2 && self.row().upgrade_ppm == 0 {
            Level::OLDEST
        } else {
            Level::NEWEST
        }
    }
}
