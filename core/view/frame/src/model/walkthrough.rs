//! The playground's data for a walkthrough: the steps that explain what followed from a reader's
//! action.

use super::{
    EntriesView, ForwardedMessage, KeyName, MessageView, StoryStepView, TourView, playground_types,
};
use flotilla_sim::Action;
use serde::Serialize;

playground_types! {
    #[doc(alias = "walkthrough")]
    pub struct SequelView {
        /// Names the actions: `You crashed n1`.
        pub title: String,
        /// The steps in order. The last one says how it ended.
        pub steps: Vec<StoryStepView>,
        /// The key of the first request, for the caches to show.
        pub key: Option<String>,
        /// Whether too few servers are left for a majority. If the others never return, an operator
        /// must rescue the cluster from a survivor's data.
        pub needs_rescue: bool,
        /// Whether a request of these actions is still followed at the last step.
        pub has_open_request: bool,
        /// Whether looking ahead has stopped at its bound, while something was still open.
        pub can_continue: bool,
        /// The keys that the caches show throughout, in the order of their rows.
        pub rows: Vec<KeyName>,
        pub tour: TourView,
        /// The repairs of the faults that are active at the last step, the most urgent first.
        pub repairs: Vec<RepairView>,
        /// What the reader might try after the last step.
        pub experiments: Vec<NextExperiment>,
        pub retry: Option<RetryView>,
        pub pitfall: Option<Pitfall>,
        /// The server that these actions have crashed during a command.
        pub crashed: Option<u32>,
    }

    /// The actions with which a client library would try a command or a subscription again.
    pub struct RetryView {
        pub introduction: String,
        pub actions: Vec<Action>,
    }

    /// What has happened to an application, if a story shows its cure.
    #[derive(Copy)]
    pub enum Pitfall {
        CountedTwice,
        OwnLock,
        LostJob,
        MissedMessage,
    }

    /// The outcomes of one crash, just after each step of the command that it has interrupted.
    pub struct CrashMomentsView {
        pub command: String,
        pub server: u32,
        pub rows: Vec<CrashMoment>,
        /// What follows from the rows. It is `None` until all of them have their outcome.
        pub conclusion: Option<String>,
    }

    pub struct CrashMoment {
        /// The step before the crash: `n1 commits it`.
        pub step: String,
        pub outcome: Option<CrashOutcome>,
        /// Whether the current branch has its crash at this moment.
        pub is_shown: bool,
    }

    pub struct CrashOutcome {
        /// Such as `applied, no reply`.
        pub text: String,
        pub has_result: bool,
        /// Whether the client has its result, or could send the command again without harm.
        pub is_harmless: bool,
    }

    /// The run of a [`CrashMoment`], which is now the current branch.
    pub struct OpenedCrash {
        /// The name of the branch that was left, if any was.
        pub former: Option<String>,
        /// The ids of the actions from the command to the crash.
        pub actions: Vec<u32>,
        /// The time of the crash's action.
        pub time: u64,
    }

    /// The actions that end a fault.
    pub struct RepairView {
        /// The label of its button: `Stop throttling n2`.
        pub name: String,
        pub actions: Vec<Action>,
    }

    /// What a step names, for the drawing to show.
    #[derive(Default)]
    pub struct StepSubject {
        pub servers: Vec<u32>,
        pub clients: Vec<u32>,
        pub messages: Vec<StepMessage>,
        /// The indexes of log entries.
        pub entries: Vec<u64>,
        pub keys: Vec<KeyName>,
        pub recovery: Option<RecoveryStage>,
        pub needed: Vec<NeededEntry>,
        pub removed: Vec<RemovedEntries>,
        /// The snapshot at a server. One that travels is part of its message instead.
        pub snapshot: Option<StepSnapshot>,
        /// The clients' commands, as the step's words quote them.
        pub commands: Vec<String>,
        pub majorities: Vec<StepMajority>,
    }

    /// Servers that have decided something together.
    pub struct StepMajority {
        pub servers: Vec<u32>,
        pub term: u64,
        /// The two lines of the label that says what they did.
        pub lines: (String, String),
    }

    /// A server's snapshot that a step is about.
    pub struct StepSnapshot {
        pub server: u32,
        /// The last index that it covers.
        pub last: u64,
        pub role: SnapshotRole,
        pub is_foreign: bool,
        /// The keys that were written last, with their values, the newest first. There are none if
        /// the snapshot is too large to read, or a recording lacks it.
        pub values: Vec<(KeyName, String)>,
        /// How many further keys it has.
        pub more_keys: usize,
    }

    /// What becomes of a snapshot in a step.
    #[derive(Copy)]
    pub enum SnapshotRole {
        /// The server writes its cache into it.
        Taken,
        OnDisk,
        /// The server replaces its cache with the leader's snapshot.
        Installed,
        SetAside,
        /// An injected bug fills the cache from it, without a check.
        Trusted,
    }

    /// A message of a step, with its content. It leaves after the step's moment if it waits for its
    /// sender's disk.
    pub struct StepMessage {
        pub view: MessageView,
        pub entries: Vec<EntriesView>,
        pub snapshot: Option<CarriedSnapshot>,
        pub state: MessageState,
        pub forwarded: Option<ForwardedMessage>,
    }

    /// Where a message is at the moment of its step.
    #[derive(Copy)]
    pub enum MessageState {
        /// It waits for its sender's disk.
        Unsent,
        InFlight,
        /// Its link will lose it, whether or not it has left yet. The simulator decides that on
        /// delivery, so healing a cut in time still lets it arrive.
        Blocked,
        Lost,
        Arrived,
    }

    /// The snapshot that a message carries, whole or in part.
    pub struct CarriedSnapshot {
        /// The last index that it covers.
        pub last: u64,
        pub bytes: u64,
        /// The part that the message carries, unless it has the whole snapshot.
        pub chunk: Option<SnapshotChunk>,
    }

    /// A range of a snapshot's bytes.
    pub struct SnapshotChunk {
        pub offset: u64,
        pub end: u64,
    }

    /// The entry after the end of a follower's log, which the leader's log no longer has.
    pub struct NeededEntry {
        pub server: u32,
        pub index: u64,
    }

    /// The entries that a server removes from its log in a step.
    pub struct RemovedEntries {
        pub server: u32,
        pub entries: Vec<EntriesView>,
    }

    /// A stage of a server's latest recovery, as an index into
    /// [`RecoveryView::phases`](super::RecoveryView::phases).
    pub struct RecoveryStage {
        pub server: u32,
        pub stage: usize,
    }
}

/// Something to try at the end of a walkthrough.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(tag = "is", rename_all = "camelCase")]
pub enum NextExperiment {
    Write,
    CrashLeader {
        server: u32,
    },
    Restart {
        server: u32,
    },
    /// The leader first takes a snapshot, and so drops entries that the server needs.
    RestartAfterSnapshot {
        server: u32,
        leader: u32,
    },
    /// The server restarts with a snapshot of another cluster on its disk.
    ForeignSnapshot {
        server: u32,
    },
    Resume {
        server: u32,
    },
    ResumeDisk {
        server: u32,
    },
    Heal,
    /// Any other repair, as an index into [`SequelView::repairs`].
    Repair {
        index: usize,
    },
    /// The server misses some writes, and then restarts.
    #[serde(rename_all = "camelCase")]
    CatchUp {
        server: u32,
        /// Whether it is running, and must be crashed first.
        crashes: bool,
        writes: u64,
        /// The leader, if it takes a snapshot before the restart.
        snapshot_on: Option<u32>,
    },
    /// The server's restart at `time` is repeated with the injected bug that trusts any snapshot,
    /// and a write follows.
    TrustSnapshot {
        server: u32,
        time: u64,
    },
    /// The leader crashes after a write that `lagging` has missed. That follower then times out
    /// first, and `successor` second.
    CrashAfterWrite {
        server: u32,
        lagging: u32,
        successor: u32,
        /// How long the followers may still trust their leader, in microseconds.
        promise: u64,
    },
}
