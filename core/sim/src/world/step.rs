//! The types that report one step of the simulation: its cause and its events.

use crate::client::ClientEvent;
use crate::connections::ConnectionEvent;
use crate::disk::LostData;
use crate::model_service::ServiceMode;
use crate::network::message_kind::MessageKind;
use crate::network::message_name::MessageName;
use crate::network::{Address, Bandwidth, LinkLimits, MessageId, Route};
use crate::scenario::{Action, DiskPart};
use flotilla_replica::monitoring::{Alert, AlertKey};
use flotilla_replica::{
    ClientId, DiskQueue, Event as ReplicaEvent, OrderRefusal, StartError, StopError, WriteId,
};
use flotilla_types::{ClusterId, Duration, Fingerprint, Instant, NodeId, Position};
use serde::Serialize;
use std::hash::Hash;

/// One step of a run. Simulated time grows with every step, so a time names a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Step {
    /// The step's number, counted from 1.
    pub number: u64,
    pub time: Instant,
    pub cause: Cause,
    pub events: Vec<SimEvent>,
}

/// What triggered a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Cause {
    /// An action of the scenario or of the user.
    Action(Box<Action>),
    /// The first start of a server.
    Boot(NodeId),
    Arrival(MessageId),
    Deadline(NodeId),
    ClientDeadline(ClientId),
    /// A sync is done.
    Disk(NodeId, DiskQueue),
    /// The model service has an answer.
    Model,
    /// A paused or slow server handled the input that had waited longest.
    QueuedInput {
        node: NodeId,
        /// The step in which the input arrived.
        since: u64,
    },
    /// A recording has this step, but not its cause.
    Recorded(Place),
    /// It is time for a throttled server to pause or to resume.
    Throttle(NodeId),
    /// A server is in a long step, and its relay acts, or that step ends.
    LongStep(NodeId),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct SimEvent {
    pub place: Place,
    pub kind: SimEventKind,
}

impl Step {
    /// Adds the step, with all its events, to the fingerprint of a run.
    pub(crate) fn add_to_fingerprint(&self, fingerprint: &mut Fingerprint) {
        (self.number, self.time, &self.cause, &self.events).hash(fingerprint);
    }

    /// Returns why the step's action was refused, by the simulation or by a server.
    pub(crate) fn refusal(&self) -> Option<String> {
        if !matches!(self.cause, Cause::Action(_)) {
            return None;
        }
        self.events.iter().find_map(|event| match &event.kind {
            SimEventKind::ActionRefused { why } => Some(why.to_string()),
            SimEventKind::Replica(flotilla_replica::Event::OperatorRefused { why }) => {
                Some(why.to_string())
            }
            _ => None,
        })
    }

    /// Returns what happened on the connections of Redis clients.
    pub fn traffic(&self) -> impl Iterator<Item = &ConnectionEvent> {
        self.events.iter().filter_map(|event| match &event.kind {
            SimEventKind::Connection(event) => Some(event),
            _ => None,
        })
    }

    /// Tells whether the event only belongs to one of a throttled server's many pauses.
    #[must_use]
    pub fn is_of_throttle(&self, event: &SimEvent) -> bool {
        use flotilla_raft::Event::{ClockJumped, TimersContinued};
        match event.kind {
            SimEventKind::Paused | SimEventKind::Resumed { .. } => {
                matches!(self.cause, Cause::Throttle(_))
            }
            SimEventKind::Replica(ReplicaEvent::Raft(
                ClockJumped { .. } | TimersContinued { .. },
            )) => self
                .events
                .iter()
                .any(|event| event.kind == SimEventKind::LateByThrottle),
            _ => false,
        }
    }
}

impl SimEvent {
    pub(super) fn names_a_bug(&self) -> bool {
        use flotilla_replica::Event::{ForeignSnapshotTrusted, InjectedBug, Raft};
        matches!(
            self.kind,
            SimEventKind::Replica(
                InjectedBug { .. }
                    | ForeignSnapshotTrusted { .. }
                    | Raft(flotilla_raft::Event::InjectedBug { .. })
            )
        )
    }
}

/// Where an event happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Place {
    Node(NodeId),
    Client(ClientId),
    /// In the network, or by hand.
    World,
    Model,
}

impl core::fmt::Display for Place {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Place::Node(node) => node.fmt(f),
            Place::Client(client) => client.fmt(f),
            Place::World => f.write_str("world"),
            Place::Model => f.write_str("model"),
        }
    }
}

impl From<Address> for Place {
    fn from(address: Address) -> Place {
        match address {
            Address::Node(node) => Place::Node(node),
            Address::Client(client) => Place::Client(client),
            Address::Model => Place::Model,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum SimEventKind {
    Replica(ReplicaEvent),
    Client(ClientEvent),
    Sent {
        message: MessageId,
        kind: MessageKind,
        to: Address,
    },
    Delivered {
        message: MessageId,
        kind: MessageKind,
        from: Address,
        /// The step in which it was sent.
        sent_step: u64,
    },
    MessageLost {
        message: MessageId,
        kind: MessageKind,
        from: Address,
        to: Address,
        why: LossReason,
    },
    MessageDelayed {
        message: MessageId,
        /// Its new time of arrival.
        until: Instant,
    },
    WriteIssued {
        write: WriteId,
        /// How many bytes it appends.
        bytes: u64,
    },
    WriteDurable {
        write: WriteId,
    },
    Crashed {
        lost: LostData,
    },
    Started {
        /// Counts the server's starts, from 1.
        run: u64,
    },
    /// Recovery refused to start.
    StartFailed {
        error: StartError,
    },
    /// The server stopped itself.
    Stopped {
        error: StopError,
    },
    AlertRaised {
        alert: Alert,
    },
    AlertCleared {
        alert: AlertKey,
        lasted: Duration,
    },
    /// Links between servers were cut.
    NetworkCut {
        /// Each direction, from and to.
        cuts: Vec<(NodeId, NodeId)>,
    },
    NetworkHealed {
        /// How many directions had been cut.
        cuts: u64,
    },
    ActionRefused {
        why: ActionRefusal,
    },
    /// The server's clock has another rate from now on.
    ClockDrifts {
        /// How much faster than simulated time, in parts per million; negative if slower.
        ppm: i64,
    },
    ClockSet {
        /// The old reading.
        from: Instant,
        /// The new reading.
        to: Instant,
    },
    MessageDuplicated {
        message: MessageId,
        copy: MessageId,
        why: DuplicationReason,
    },
    /// The cut of one direction was undone.
    NetworkMended {
        from: NodeId,
        to: NodeId,
    },
    /// Some of the data that was not synced survived the crash.
    UnsyncedSurvived {
        bytes: u64,
        /// Changes of names.
        names: u64,
        /// Lost bytes that read as zeros, because something behind them survived.
        zeros: u64,
    },
    /// The server's process ended. Its page cache stays.
    Killed {
        /// Bytes in the page cache that a crash would remove.
        unsynced: u64,
    },
    BitFlipped {
        file: String,
        offset: u64,
        bit: u8,
    },
    FileTorn {
        file: String,
        bytes: u64,
    },
    FileRemoved {
        file: String,
    },
    DiskWiped {
        files: u64,
        bytes: u64,
    },
    DiskResized {
        /// In bytes; `None` if unlimited.
        capacity: Option<u64>,
        /// In bytes.
        used: u64,
    },
    DiskSlowed {
        /// How many times as long as configured a sync takes.
        factor: u32,
    },
    SyncsWillFail {
        count: u64,
    },
    DiskSaved {
        image: String,
        files: u64,
        bytes: u64,
    },
    DiskRestored {
        image: String,
        /// The server whose disk was copied.
        of: NodeId,
        saved_at: Instant,
    },
    /// An operator started a new cluster.
    ClusterRecreated {
        cluster: ClusterId,
        /// Servers that stay down and keep their disks.
        except: Vec<NodeId>,
    },
    ModelServiceChanged {
        mode: ServiceMode,
    },
    Paused,
    Resumed {
        /// How many inputs waited.
        waiting: u64,
    },
    ServerSlowed {
        /// Milliseconds for each input; 1 is normal and takes no time.
        factor: u32,
    },
    /// An input arrived at a paused or slow server.
    InputQueued {
        /// `None` for an input that is not a message.
        message: Option<MessageId>,
        /// How many inputs wait before it.
        ahead: u64,
    },
    MessageDeliveredNow {
        message: MessageId,
        /// When it would have arrived.
        instead_of: Instant,
    },
    /// An action set the election timers.
    TimersSet {
        /// Each server, and when its timer fires in simulated time.
        timers: Vec<(NodeId, Instant)>,
    },
    ForeignSnapshotAdded {
        covers: Position,
        cluster: ClusterId,
    },
    CalendarSet {
        /// How far it is ahead of simulated time, in microseconds; negative if behind.
        offset: i64,
    },
    /// A setting was changed in the server's file, for its next start.
    SettingEdited {
        name: String,
        value: String,
    },
    /// The cluster id was changed in the server's file, for its next start.
    ClusterEdited {
        cluster: ClusterId,
        is_mistyped: bool,
    },
    /// The server was told that it never ran.
    Initialized,
    /// The server runs, and what it does is recorded from here on.
    RecordingBegins,
    /// What the server does is not recorded from here on.
    NotRecorded,
    RecordingEnds,
    /// The server has done something else than the real one, so the replay stops.
    ReplayDiffers {
        /// The input that led to the difference, in words.
        input: String,
        /// The release of the real server.
        release: String,
    },
    /// A real server's write to its log took long.
    SyncWasSlow {
        took: Duration,
    },
    /// The simulation takes over from a recording.
    SimulationBegins,
    LinkChanged {
        route: Route,
        limits: Box<LinkLimits>,
        is_one_way: bool,
    },
    /// The message was just sent, and its link still carries earlier ones.
    MessageQueued {
        message: MessageId,
        bytes: u64,
        /// The time until its first byte leaves.
        wait: Duration,
    },
    /// The message was just sent, over a second connection.
    HeartbeatOvertakes {
        message: MessageId,
    },
    /// The sender drops a message, because too many bytes wait for its link.
    SendQueueFull {
        kind: MessageKind,
        to: Address,
        unsent: u64,
    },
    /// The leader passes an operator's order on to consensus, which may still refuse it.
    OrderAccepted {
        add: Vec<NodeId>,
        remove: Vec<NodeId>,
        /// The voters after the change.
        voters: Vec<NodeId>,
    },
    OrderRefused {
        why: OrderRefusal,
    },
    /// A bit of this key's value has flipped in the server's memory.
    StateAltered {
        key: String,
    },
    /// Something happened on a connection of a Redis client.
    Connection(ConnectionEvent),
    DiskHangs,
    DiskResumed {
        /// How many syncs waited.
        syncs: u64,
    },
    /// The server is throttled from now on. Each of its pauses has the events `Paused` and
    /// `Resumed`.
    Throttled {
        runs: Duration,
        stands: Duration,
    },
    ThrottlingStopped,
    /// Follows the event in which a throttled server finds that it woke up late.
    LateByThrottle,
    ServerAdded {
        site: Option<String>,
        replaces: Option<NodeId>,
    },
    SiteChanged {
        name: String,
        nodes: Vec<NodeId>,
    },
    DiskLimited {
        bandwidth: Option<Bandwidth>,
    },
    DiskPartHangs {
        part: DiskPart,
    },
    /// The message for which the server reads its disk is never sent.
    ReadHangs {
        to: NodeId,
    },
    MessagesLimited {
        /// `None` for all links of the server.
        to: Option<NodeId>,
        bytes: Option<u64>,
    },
    /// The server has sent a message that is too large for its link. It is never in flight.
    ConnectionStalled {
        kind: MessageKind,
        to: NodeId,
        bytes: u64,
        limit: u64,
    },
    /// A message of any size is stuck behind the one that stalled its connection.
    MessageStuck {
        kind: MessageKind,
        to: NodeId,
    },
    StalledConnectionClosed {
        to: NodeId,
    },
    ClientRests,
    ClientWakes,
    TimersHeld,
    TimersReleased,
    /// The server is to time out as soon as it may.
    TimeoutOrdered {
        /// How long it has promised to wait. `None` while it stores a vote.
        waits: Option<Duration>,
        leader: Option<NodeId>,
    },
    /// A server of a recording that is not replayed has changed.
    Observed(flotilla_replica::recording::Observation),
    /// The server was prepared for a new cluster, but `peer` has entries. So it discards its unused
    /// log, and starts again as one that has lost its data.
    ClusterFound {
        peer: NodeId,
    },
    DialingBlocked,
    DialingAllowed,
    /// The commands of this step keep the server busy. Its effects leave when it ends.
    LongStepBegan {
        lasts: Duration,
    },
    LongStepEnded,
}

impl SimEventKind {
    #[must_use]
    pub fn is_fault(&self) -> bool {
        match self {
            SimEventKind::MessageLost { why, .. } => {
                matches!(why, LossReason::Network | LossReason::ByHand)
            }
            SimEventKind::NetworkCut { cuts } => !cuts.is_empty(),
            SimEventKind::LinkChanged { limits, .. } => **limits != LinkLimits::default(),
            SimEventKind::MessagesLimited { bytes, .. } => bytes.is_some(),
            SimEventKind::StateAltered { .. } => true,
            _ => matches!(
                self,
                SimEventKind::Crashed { .. }
                    | SimEventKind::Killed { .. }
                    | SimEventKind::StartFailed { .. }
                    | SimEventKind::Stopped { .. }
                    | SimEventKind::MessageDelayed { .. }
                    | SimEventKind::MessageDuplicated { .. }
                    | SimEventKind::ClockDrifts { .. }
                    | SimEventKind::ClockSet { .. }
                    | SimEventKind::BitFlipped { .. }
                    | SimEventKind::FileTorn { .. }
                    | SimEventKind::FileRemoved { .. }
                    | SimEventKind::DiskWiped { .. }
                    | SimEventKind::DiskResized { .. }
                    | SimEventKind::DiskSlowed { .. }
                    | SimEventKind::SyncsWillFail { .. }
                    | SimEventKind::DiskRestored { .. }
                    | SimEventKind::ForeignSnapshotAdded { .. }
                    | SimEventKind::ClusterRecreated { .. }
                    | SimEventKind::ModelServiceChanged { .. }
                    | SimEventKind::Paused
                    | SimEventKind::DialingBlocked
                    | SimEventKind::DiskHangs
                    | SimEventKind::DiskPartHangs { .. }
                    | SimEventKind::DiskLimited { .. }
                    | SimEventKind::Throttled { .. }
                    | SimEventKind::ServerSlowed { .. }
            ),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum DuplicationReason {
    Network,
    ByHand,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum LossReason {
    Network,
    Cut,
    ReceiverDown,
    ByHand,
    /// An operator replaced its cluster.
    ClusterGone,
    /// Too many inputs wait at the receiver.
    ReceiverFull,
    /// The recording lacks its receiver, which may have got it.
    NotRecorded,
    /// It needs a connection to a server that can't be dialed.
    Undialable,
    /// Its receiver doesn't know yet whether the cluster is new.
    RollCall,
}

/// Why an action was not carried out. Each text also says what to do instead.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum ActionRefusal {
    #[error("{node} is already down.")]
    IsDown { node: NodeId },
    #[error("{node} is already running.")]
    IsUp { node: NodeId },
    #[error("Message {message} has arrived or was not sent yet.")]
    NotInFlight { message: MessageName },
    #[error("There is no leader right now.")]
    NoLeader,
    #[error("The link from {from} to {to} is not cut.")]
    NotCut { from: NodeId, to: NodeId },
    #[error("Crash {node} first. You can't change the files of a running server.")]
    MustNotRun { node: NodeId },
    #[error("{node} has no file {file}.")]
    NoSuchFile { node: NodeId, file: String },
    #[error("{file} of {node} has only {len} bytes.")]
    BeyondEnd {
        node: NodeId,
        file: String,
        len: u64,
    },
    #[error("There is no disk copy {image}. Save one first.")]
    NoSuchImage { image: String },
    #[error("{client} has no open session. Send a write first.")]
    NoSession { client: ClientId },
    #[error("{} workload.", client.map_or("No client has a".into(), |client| format!("{client} has no")))]
    NoWorkload {
        /// All clients if `None`.
        client: Option<ClientId>,
    },
    #[error("{node} is already paused.")]
    IsPaused { node: NodeId },
    #[error("{node} is not paused.")]
    NotPaused { node: NodeId },
    #[error("No election timer is running.")]
    NoTimers,
    #[error("{node}'s disk already hangs.")]
    DiskHangs { node: NodeId },
    #[error("{node}'s disk does not hang.")]
    DiskDoesNotHang { node: NodeId },
    #[error("{node} is not throttled.")]
    NotThrottled { node: NodeId },
    #[error("There is no site {site}. Name it in [sites] first.")]
    NoSuchSite { site: String },
    #[error("{node} has no string under the key {key}.")]
    NoSuchString { node: NodeId, key: String },
    #[error("There is no {node} yet. Add a server first.")]
    NotAdded { node: NodeId },
    #[error(
        "A run has at most {} servers, removed ones included.",
        crate::bounds::NODES
    )]
    TooManyServers,
    #[error("{node} is no member, so it can't be replaced.")]
    NoMember { node: NodeId },
    #[error(
        "Servers pass on the commands of Redis clients over connections, which duplicate nothing."
    )]
    InConnection,
    #[error("{client} is already resting.")]
    IsResting { client: ClientId },
    #[error("{client} is not resting.")]
    NotResting { client: ClientId },
    #[error("{client} has nothing left to send.")]
    NothingToSend { client: ClientId },
    #[error("The election timers are already held.")]
    TimersAreHeld,
    #[error("The election timers are not held.")]
    TimersNotHeld,
    #[error("{node} is not running. Restart or resume it first.")]
    NotRunning { node: NodeId },
    #[error("{node} leads, and a leader has no election timer.")]
    Leads { node: NodeId },
    #[error("{node} has no election timer now. Choose a server that may vote.")]
    NoTimer { node: NodeId },
    #[error("{node} could not start with that: {error}.")]
    UnfitSetting { node: NodeId, error: String },
}
