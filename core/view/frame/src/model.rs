//! What the playground gets: plain data, without references into the simulated world.
//!
//! Times are microseconds of simulated time. Addresses are strings: `n1` is a server, `c1` a
//! client. With the feature `typescript`, each type also generates its TypeScript declaration.
//! Start with [`Frame`]: everything on the screen is in it, or is asked for by a method of
//! `Session`.

use flotilla_sim::Expectation;
use serde::Serialize;

mod cache;
mod causes;
mod checks;
mod compare;
mod custom_rules;
mod decision;
mod diagram;
mod disk;
mod editor;
mod event;
mod exercise;
mod failure_search;
mod incidents;
mod library;
mod log_analysis;
mod logs;
mod message;
mod network;
mod prompt;
mod recovery;
mod scenario;
mod series;
mod server;
mod stage;
mod story;
mod time;
mod tour;
mod trace;
mod transcript;
mod walkthrough;

pub use cache::{
    CacheEntryView, CacheRowView, CacheView, CollectionView, HitsView, ItemView, ModelView,
    PolicyView, ServiceModeView, ServiceView, SessionView, ShadowView,
};
pub use causes::{
    CauseView, CommitView, DataLink, Diagnosis, ExportView, Judgment, ReasonKind, ReasonView,
    VoterView, WhyView,
};
pub use checks::{
    CheckInfo, CheckStanding, CheckState, ContradictionView, FateView, HistoryQuery, HistoryView,
    KeyView, LabeledHistory, OperationView, RequestLabel,
};
pub use compare::{
    CompareField, CompareQuestion, CompareReport, CompareSetup, CompareSubject, MeasureLine,
    MeasureRow, Measured, RunDot, RunOutcome,
};
pub use custom_rules::{
    RuleDecisionView, RuleDifference, RuleError, RuleFailureView, RuleInfo, RuleReport,
};
pub use decision::{
    ComparedEntries, ComparedEntry, DecisionView, Evidence, EvidenceCell, EvidenceLook,
    EvidenceRow, QuotedLine,
};
pub use diagram::{ArrowsView, BandRole, BandView, CutSpanView, MarksView, WindowView};
pub use disk::{
    CrashView, DiskView, FileKind, FileSurvivalView, FileView, ManifestView, NameChangeView,
    SavedDiskView, StretchState, StretchView, UnsyncedAppendView,
};
pub use editor::{CheckedText, CompletionView, MarkedText};
pub use event::{EventView, Facts, Marker, MarkerKind, Rule, ViolationView, Weight};
pub use exercise::{ExerciseChoices, ExerciseFiles, ExerciseView, GoalChoice};
pub use failure_search::{
    FailureView, HarmView, InjectedBugInfo, ModeInfo, ScenarioRunReport, SearchReport, ShrinkView,
    ShrunkView, SizeView,
};
pub use flotilla_sim::MessageKind;
pub use incidents::{
    Affected, AlertRow, FailureSpan, Finding, FindingGroup, IncidentStep, IncidentView,
    LatestWrite, Phrase, SentList, SentQuery, SentRow, SummaryBar, SummaryView, Waits,
};
pub use library::CachedKeyView;
pub use log_analysis::{LargerTable, LogAnswerRow, LogAnswers, LogClaim, LogLoss};
pub use logs::{
    BarLook, BarView, EntriesLook, EntriesView, KeyRecovery, LogRow, LogRowKind, LogsView,
    ServerLog, Tone,
};
pub use message::{Field, MessageDetail, MessageView};
pub use network::{
    CatchUpView, LinkEnds, LinkValues, StageLink, StageNetwork, StageServer, StageSide, StageSite,
};
pub use prompt::{ExchangeView, PromptView, RedisCommandInfo};
pub use recovery::{ComparedView, RecoveryPhase, RecoveryStepView, RecoveryView, StartView};
pub use scenario::{
    ActionView, RecordingView, SavedTest, ScenarioChange, ScenarioInfo, ScenarioView,
    SettingChange, SettingRefusal, SettingView, SettingsTable,
};
pub use series::{CellView, ChartSubject, ChartView, ComparisonRow, ComparisonView, SeriesView};
pub use server::{
    AlertView, ClockView, EntryView, LeaseView, MembershipView, MetricGroup, MetricRow, NodeDetail,
    NodeStatus, NodeView, PositionView, ProgressView, SnapshotProgressView, StartCheckView,
    StickinessView, TimerView, VotesView,
};
pub use stage::{
    AppliedBy, ClientKind, EventSubject, FoundKeys, KeyHistory, KeyHistoryRow, KeyName, StageCache,
    StageClient, StageCommit, StageEntry, StageKey, StageSnapshot, StageTable, StageValue,
    StageView, ValueState,
};
pub use story::{LagPoint, LagView, StoryRun, StoryStepView, StoryView};
pub use time::{
    BranchComparison, BranchView, OwnAction, SearchResult, ServerDifference, ServerState, SideView,
};
pub use tour::{TourOffer, TourSubject, TourView};
pub use trace::{
    PrintedView, TraceCheck, TraceFailure, TraceFrame, TraceMessage, TraceMessageDetail,
    TraceNodeDetail, TraceStory, TraceStoryStep, TraceStoryText, TraceUpdate, TraceView,
};
pub use transcript::{
    Awaited, ConnectionsView, ForwardedMessage, OpenCommand, PromptState, TranscriptLine,
};
pub use walkthrough::{
    CarriedSnapshot, CrashMoment, CrashMomentsView, CrashOutcome, MessageState, NeededEntry,
    NextExperiment, OpenedCrash, Pitfall, RecoveryStage, RemovedEntries, RepairView, RetryView,
    SequelView, SnapshotChunk, SnapshotRole, StepMajority, StepMessage, StepSnapshot, StepSubject,
};

/// Declares types for the playground: camel case in JSON, and a TypeScript declaration if asked
/// for.
macro_rules! playground_types {
    ($($(#[$meta:meta])* pub $kind:tt $name:ident $body:tt)*) => {$(
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
        #[serde(rename_all = "camelCase")]
        pub $kind $name $body
    )*};
}
use playground_types;

playground_types! {
    /// Everything that changed since the last update.
    pub struct PageUpdate {
        pub frame: Frame,
        /// Changed servers, with everything that an open panel shows.
        pub details: Vec<NodeDetail>,
        /// The open message, while it is in flight.
        pub message: Option<MessageDetail>,
    }

    /// What changed on the screen since the last frame.
    pub struct Frame {
        /// The moment shown: everything due until then has happened.
        pub time: u64,
        /// How many steps have happened until then.
        pub step: u64,
        /// The latest moment simulated so far.
        pub head_time: u64,
        pub head_step: u64,
        pub end_time: u64,
        /// How far a search backward has come. The moment shown changes only when it has ended.
        pub searched_to: Option<u64>,
        /// Seeking to a moment before this time takes longer, because fewer checkpoints are kept
        /// there to save memory.
        pub thinned_before: Option<u64>,
        /// The servers that changed. Likewise, `clients` has only the clients that changed.
        pub nodes: Vec<NodeView>,
        pub clients: Vec<ClientView>,
        pub service: ServiceView,
        pub hits: HitsView,
        /// Messages in flight that are new or changed, oldest first.
        pub messages: Vec<MessageView>,
        /// Numbers of messages that are no longer in flight.
        pub messages_gone: Vec<u64>,
        /// All cut links, each direction by itself.
        pub cuts: Vec<CutView>,
        /// Whether `events` replaces the list of the playground. Otherwise it continues it.
        pub events_replaced: bool,
        /// A limited number of events, oldest first.
        pub events: Vec<EventView>,
        /// Whether `markers` replaces the marks of the playground. Otherwise it continues them.
        pub markers_replaced: bool,
        pub markers: Vec<Marker>,
        /// Invariants that have failed until now.
        pub violations: Vec<ViolationView>,
        /// The state of each invariant, in the order of `checks()`.
        pub checks: Vec<CheckState>,
        /// The results of the scenario's `[expect]` table. Empty until the scenario ends.
        pub expectations: Vec<Expectation>,
    }

    pub struct ClientView {
        pub id: u32,
        pub session: Option<u64>,
        /// The request that it waits for: `put k1 = v1`.
        pub current: Option<String>,
        /// The server that must answer that request, if it names one.
        pub reads_from: Option<u32>,
        /// How often it has sent that request.
        pub attempts: u64,
        /// Requests that it sends after that.
        pub queued: u64,
        pub answered: u64,
        pub last_answer: Option<String>,
        /// The server that it asked last; before its first request, the one that it will ask.
        pub target: u32,
        pub in_flight: u64,
        /// Keys that its reads have found.
        pub hits: u64,
        pub misses: u64,
        pub has_workload: bool,
        pub paused: bool,
    }

    /// A cut link: messages from one server to another are dropped.
    pub struct CutView {
        pub from: u32,
        pub to: u32,
    }
}
