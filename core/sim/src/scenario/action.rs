//! The actions of a scenario.

use super::aliases::plain_fields;
use super::application::Application;
use super::operation::Operation;
use super::schema::{
    self, Field, FieldError, FieldKind, FieldValue, ReadError, Row, Verb, Written, described, table,
};
use super::value::{Table, Value};
use super::workload::Workload;
use super::{Delays, TimeSpan};
use crate::model_service::ServiceMode;
use crate::network::message_kind::MessageKind;
use crate::network::message_name::MessageName;
use crate::network::{Address, Bandwidth, MessageId};
use flotilla_cache::PolicyKind;
use flotilla_client::ConnectionsConfig;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::sync::LazyLock;
use strum::{IntoStaticStr, VariantArray, VariantNames};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TimedAction {
    pub at: Instant,
    pub action: Action,
}

described! {
    /// An action by hand or by a scenario. In a file each is a row, `{ at = "2s", do = "crash",
    /// node = 1 }`. The page and the documents show the comments of its variants and fields.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, IntoStaticStr, VariantNames)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", tsify(rename = "AnyAction"))]
    #[cfg_attr(feature = "typescript", serde(tag = "do", rename_all = "snake_case"))]
    #[strum(serialize_all = "snake_case")]
    pub enum Action {
        /// Crashes a server: it loses its memory and any unsynced data.
        Crash {
            node: NodeId,
            /// Which unsynced data survives. If omitted, the `[disk]` settings decide.
            keep: Keep = Keep::default(),
        },
        /// Kills a server's process. Its files survive, including unsynced data.
        Kill { node: NodeId },
        /// Starts a server that is down.
        Restart { node: NodeId },
        /// Shuts down a server gracefully: it transfers leadership, replies to pending requests and
        /// persists its data.
        ShutDown { node: NodeId },
        /// Pauses a server's process. Incoming messages are queued, and its clock keeps running.
        Pause { node: NodeId },
        /// Resumes a paused server. It handles the waiting messages in order, then its timers.
        Resume { node: NodeId },
        /// Slows down a server's message processing.
        SlowServer {
            node: NodeId,
            /// Milliseconds per message. 1 means normal speed, with no delay.
            factor: u32,
        },
        /// Makes all running election timers expire at the same moment, to cause a split vote.
        AlignTimers {},
        /// Spreads the running election timers evenly, so that one server starts an election first.
        SpreadTimers {},
        /// Cuts all links of a server.
        Isolate { node: NodeId },
        /// Partitions the network into groups. Servers in no group keep their links.
        Partition { groups: Vec<Vec<NodeId>> },
        /// Cuts the link between two servers in one direction.
        Cut { from: NodeId, to: NodeId },
        /// Restores a cut link in one direction.
        Mend { from: NodeId, to: NodeId },
        /// Restores all cut links.
        Heal {},
        /// Drops a message: it never arrives.
        Drop { message: MessageName },
        /// Delays a message.
        Delay { message: MessageName, by: TimeSpan },
        /// Delivers a message now.
        Deliver { message: MessageName },
        /// Duplicates a message: it arrives twice.
        Duplicate { message: MessageName },
        /// A client sets many keys, one after the other.
        Write {
            client: ClientId,
            keys: u64,
            /// The key prefix, to which a number is appended.
            prefix: String,
            /// The first number; 1 if omitted.
            first: u64 = 1,
        },
        /// A client reads many keys, one after the other.
        Read {
            client: ClientId,
            keys: u64,
            /// The key prefix, to which a number is appended.
            prefix: String,
            /// The first number; 1 if omitted.
            first: u64 = 1,
            /// The server to ask; any if omitted.
            node: Option<NodeId> = None,
            path: ReadPath = ReadPath::default(),
        },
        /// Pauses a client until its session has expired.
        PauseClient { client: ClientId },
        /// Starts a workload: clients send many random requests. It replaces their previous
        /// workload.
        Workload(Workload),
        /// Stops the workload of one client or of all, and drops its requests that were not sent
        /// yet.
        StopWorkload {
            /// All clients if omitted.
            client: Option<ClientId> = None,
            /// Whether to send those requests instead.
            drain: bool = false,
        },
        /// The leader changes the cache's settings. All servers apply the change at the same entry.
        ConfigureCache {
            policy: Option<PolicyKind> = None,
            /// The capacity for keys and values, in bytes.
            capacity_bytes: Option<u64> = None,
        },
        /// Breaks or repairs the model service.
        ModelService { mode: ServiceMode },
        /// A server takes a snapshot now.
        TakeSnapshot { node: NodeId },
        /// The leader transfers leadership.
        TransferLeadership {
            /// The next leader; the voter with the most complete log if omitted.
            to: Option<NodeId> = None,
        },
        /// The leader changes the members of the cluster.
        ChangeMembership {
            voters: Vec<NodeId>,
            learners: Vec<NodeId> = Vec::new(),
        },
        /// Makes a server's clock run faster or slower.
        DriftClock {
            node: NodeId,
            /// Microseconds gained per second; negative if lost.
            ppm: i64,
        },
        /// Sets a server's clock forward or back.
        JumpClock {
            node: NodeId,
            forward: Option<TimeSpan> = None,
            /// The clock never goes back past its start.
            back: Option<TimeSpan> = None,
        },
        /// Flips a bit of a file.
        Corrupt {
            node: NodeId,
            file: String,
            /// The zero-based byte offset.
            offset: u64,
            /// The bit within that byte; 0 is the least significant.
            bit: u8 = 0,
        },
        /// Truncates a file. The server must be down.
        Tear {
            node: NodeId,
            file: String,
            /// The number of bytes to remove.
            bytes: u64,
        },
        /// Removes a file. The server must be down.
        RemoveFile { node: NodeId, file: String },
        /// Removes everything from a server's disk. The server must be down.
        WipeDisk { node: NodeId },
        /// Changes the size of a server's disk.
        ResizeDisk {
            node: NodeId,
            /// Unlimited if omitted.
            bytes: Option<u64> = None,
        },
        /// Slows down a server's disk: each fsync takes longer.
        SlowDisk {
            node: NodeId,
            /// The multiplier for the fsync latency in `[disk]`; 1 is normal.
            factor: u32,
        },
        /// The next fsyncs of a server's disk fail. A crash loses the data that they should have
        /// persisted.
        FailSyncs {
            node: NodeId,
            /// The number of fsyncs that fail; 0 for none.
            count: u64,
        },
        /// Saves a copy of a server's disk.
        KeepImage {
            node: NodeId,
            /// A name for the copy.
            image: String,
        },
        /// Replaces a server's disk with a saved copy. The server must be down.
        RestoreImage {
            node: NodeId,
            /// The name of the copy.
            image: String,
        },
        /// Starts a new cluster: every server gets an empty disk.
        RecreateCluster {
            /// Servers that stay down and keep their disks.
            except: Vec<NodeId> = Vec::new(),
        },
        /// A client sends one request, which stands in the same row: `do = "put", client = 1`.
        #[cfg_attr(feature = "typescript", serde(skip))]
        Ask { client: ClientId, operation: Operation },
        /// Puts a snapshot of another cluster on a server's disk, 1000 entries ahead of all logs.
        /// It has another value for the key that was set last. The server must be down.
        AddForeignSnapshot { node: NodeId },
        /// Sets a server's wall clock, which is used for key expiry. Omit both fields to restore
        /// the correct time.
        SetCalendar {
            node: NodeId,
            ahead: Option<TimeSpan> = None,
            behind: Option<TimeSpan> = None,
        },
        /// Changes a setting in one server's configuration file. The change takes effect at its
        /// next startup.
        EditSetting {
            node: NodeId,
            /// As in `[cache]`, or with another table of a server: `raft.election_timeout`.
            name: String,
            value: String,
        },
        /// Mistypes the cluster's id in one server's configuration file. The change takes effect at
        /// its next startup.
        MistypeCluster { node: NodeId },
        /// Corrects the cluster's id in one server's configuration file.
        CorrectCluster { node: NodeId },
        /// Wipes a server's disk, and marks the server as new. It must be down.
        Init { node: NodeId },
        /// Switches from replaying a real cluster's recording to simulating it, as any action does.
        /// It has no other effect.
        Simulate {},
        /// Gives the link between two servers its own delay, bandwidth and loss. Omitted values
        /// come from the connection between their sites, or else from `[network]`.
        SetLink {
            from: NodeId,
            to: NodeId,
            /// Such as "45ms" or "40ms to 50ms".
            latency: Option<Delays> = None,
            /// Such as "8 Mbit/s".
            bandwidth: Option<Bandwidth> = None,
            /// The message loss rate, in parts per million.
            loss_ppm: Option<u32> = None,
            /// Whether to leave the reverse direction unchanged.
            one_way: bool = false,
        },
        /// Gives the connection between two sites its own delay, bandwidth and loss. Their links
        /// share the bandwidth. Omitted values come from `[network]`.
        SetConnection {
            /// A name in `[sites]`.
            from: String,
            to: String,
            /// Such as "45ms" or "40ms to 50ms".
            latency: Option<Delays> = None,
            /// Such as "8 Mbit/s".
            bandwidth: Option<Bandwidth> = None,
            /// The message loss rate, in parts per million.
            loss_ppm: Option<u32> = None,
            /// Whether to leave the reverse direction unchanged.
            one_way: bool = false,
        },
        /// An operator tells the leader to add and remove members, as `flotilla member` does.
        OrderMembers {
            add: Vec<NodeId> = Vec::new(),
            remove: Vec<NodeId> = Vec::new(),
        },
        /// Flips a bit of a string in one server's memory, so that its cache differs from the
        /// others.
        AlterState { node: NodeId, key: String },
        /// A client pipelines Redis commands over a connection. It connects first if needed.
        Send {
            client: ClientId,
            /// The commands in redis-cli syntax, such as `BLPOP jobs 0`.
            lines: Vec<String>,
            /// Which of the client's connections; 1 if omitted.
            connection: u32 = 1,
            /// The client's server, if it has none yet. If omitted, that of its last `connect`, or
            /// else any running server.
            node: Option<NodeId> = None,
        },
        /// A client closes its connections, and opens one to this server, as it will from now on.
        Connect {
            client: ClientId,
            /// If omitted, the leader: whenever the client has no connection, it asks Sentinel
            /// until that names a running server. Its commands wait meanwhile.
            node: Option<NodeId> = None,
        },
        /// A client closes a connection.
        Close {
            client: ClientId,
            /// Which of the client's connections; 1 if omitted.
            connection: u32 = 1,
            /// Whether to half-close the connection and keep reading replies.
            only_sending: bool = false,
        },
        /// A client runs an application, whose connections send commands and act on the replies.
        RunApplication {
            client: ClientId,
            application: Application,
            duration: TimeSpan,
            /// The number of connections; 1 if omitted.
            connections: u32 = 1,
            /// The client's server, if it has none yet; any running server if omitted.
            node: Option<NodeId> = None,
            /// How its server answers reads, if the client has none yet. `log` counts as `quorum`.
            path: ReadPath = ReadPath::default(),
            /// Its server's `request_timeout`, if the client has no server yet; 4 s if omitted.
            timeout: TimeSpan = ConnectionsConfig::REQUEST_TIMEOUT,
            /// The longest pause between a reply and the next command; 50 ms if omitted.
            pause: TimeSpan = Duration::millis(50),
            /// The length of its alternating active and idle periods, measured from the start of
            /// the run.
            burst: Option<TimeSpan> = None,
        },
        /// A server's disk hangs: no fsync returns, and none fails. It still hangs after a restart.
        HangDisk { node: NodeId },
        /// Resumes a hung disk. Pending fsyncs complete.
        ResumeDisk { node: NodeId },
        /// Pauses a server's process periodically, as a CPU limit does. Throttling continues after
        /// a restart.
        Throttle {
            node: NodeId,
            /// How long it runs before each pause; at least 1 ms.
            runs: TimeSpan,
            /// How long each pause lasts; at least 1 ms.
            stands: TimeSpan,
        },
        /// Stops throttling a server.
        StopThrottling { node: NodeId },
        /// Starts a new server with the next number and an empty disk. The leader makes it a voter
        /// once it has caught up.
        AddServer {
            /// A name in `[sites]`; the site of the replaced server if omitted.
            site: Option<String> = None,
            /// The member that leaves when the new one becomes a voter.
            replaces: Option<NodeId> = None,
        },
        /// Creates a site or changes its servers. They leave their previous sites, and empty sites
        /// are removed.
        SetSite { name: String, nodes: Vec<NodeId> },
        /// Limits how fast a server's disk writes: an fsync takes longer the more bytes it stores.
        LimitDisk {
            node: NodeId,
            /// Such as "8 Mbit/s"; unlimited if omitted.
            bandwidth: Option<Bandwidth> = None,
        },
        /// Limits the message size on a server's links in both directions, as a misconfigured MTU
        /// does. A larger message stalls its connection for 10 s.
        LimitMessages {
            node: NodeId,
            /// The other end of the link to limit; all links if omitted.
            to: Option<NodeId> = None,
            /// The largest message that passes, at least 200; unlimited if omitted.
            bytes: Option<u64> = None,
        },
        /// One part of a server's disk hangs until `resume_disk`: the fsyncs of its log or of its
        /// snapshots, or its reads for followers.
        HangDiskPart { node: NodeId, part: DiskPart },
        /// Suspends a client's workload, and holds back its unsent requests.
        RestClient { client: ClientId },
        /// Resumes a client's workload and unsent requests after `rest_client`.
        WakeClient { client: ClientId },
        /// A follower's or candidate's election timer expires now. With `raft.check_quorum`, it
        /// expires only when the server's promise to its leader ends, so that leases stay safe.
        TimeOut { node: NodeId },
        /// Holds all election timers, so that they expire only through `time_out`.
        HoldTimers {},
        /// Resumes the election timers after `hold_timers`.
        ReleaseTimers {},
        /// The other servers can't connect to this one, as while its name doesn't resolve, until
        /// `allow_dialing` or `heal`. Raft's messages use the connections that it opens itself, but
        /// no server can forward a request to it.
        BlockDialing { node: NodeId },
        /// Ends `block_dialing`.
        AllowDialing { node: NodeId },
    }
}

/// What can hang while the rest of a disk works.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "snake_case")]
#[serde(rename_all = "snake_case")]
pub enum DiskPart {
    /// The syncs of the log.
    Log,
    /// The syncs of snapshots.
    Snapshot,
    /// The reads of old entries and of snapshots, which a leader sends to its followers.
    Reads,
}

/// All actions and requests that a file can name in `do`.
static VERBS: LazyLock<Vec<Verb>> = LazyLock::new(|| {
    let mut verbs = Action::verbs();
    verbs.retain(|verb| verb.name != "ask");
    verbs.extend(Operation::file_verbs().into_iter().map(|mut verb| {
        let client = Field {
            name: "client",
            about: String::new(),
            kind: FieldKind::Client,
            optional: false,
        };
        verb.fields.insert(0, client);
        verb
    }));
    verbs
});

impl Serialize for Action {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        schema::serialize(&self.written(), serializer)
    }
}

impl<'de> Deserialize<'de> for Action {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Action, D::Error> {
        let fields = Table::deserialize(deserializer)?;
        Action::read(&fields).map_err(|wrong| de::Error::custom(wrong.message))
    }
}

impl Action {
    /// Lists all actions and requests that a file can name in `do`, with their fields.
    #[must_use]
    pub fn all_verbs() -> &'static [Verb] {
        &VERBS
    }

    pub(crate) fn read(fields: &Table) -> Result<Action, FieldError> {
        let row = Row::acting(fields)?;
        if Operation::NAMES.contains(&row.verb) {
            let client = row.field("client", None)?;
            let mut fields = fields.clone();
            fields.remove("client");
            let operation = Operation::read_fields(Row {
                fields: &fields,
                ..row
            })?;
            return Ok(Action::Ask { client, operation });
        }
        let Some(verb) = VERBS.iter().find(|verb| verb.name == row.verb) else {
            return Err(row.unknown_verb(&Vec::from_iter(VERBS.iter().map(|verb| verb.name))));
        };
        let fields = &plain_fields(
            row,
            &Vec::from_iter(verb.fields.iter().map(|field| field.name)),
        )?;
        Action::read_fields(Row { fields, ..row })
    }

    /// Returns the fields of the action's row in a file. A request and its client share one row.
    pub(crate) fn written(&self) -> Written {
        let mut fields = vec![("do", self.verb().into())];
        if let Action::Ask { client, operation } = self {
            fields.push(("client", Value::Integer(client.0.into())));
            operation.write_fields(&mut fields);
        } else {
            self.write_fields(&mut fields);
        }
        fields
    }

    /// Returns the value of `do`.
    #[must_use]
    pub fn verb(&self) -> &'static str {
        match self {
            Action::Ask { operation, .. } => operation.into(),
            action => action.into(),
        }
    }

    /// Returns the key and the value, if this action is one plain `SET`.
    #[must_use]
    pub fn as_set(&self) -> Option<(String, String)> {
        let words = match self {
            Action::Ask { operation, .. } => match operation {
                Operation::Put { key, value, .. } => return Some((key.clone(), value.clone())),
                Operation::Redis {
                    command,
                    database: 0,
                    ..
                } => command.words().to_vec(),
                _ => return None,
            },
            Action::Send { lines, .. } => flotilla_redis::split_line(lines.last()?.as_bytes())?,
            _ => return None,
        };

        let [name, key, value] = &words[..] else {
            return None;
        };
        let text = |word: &[u8]| String::from_utf8(word.into()).ok();
        let is_set = name.eq_ignore_ascii_case(b"SET");
        is_set.then_some((text(key)?, text(value)?))
    }

    /// Returns the client, if this is an action on its Redis connections.
    #[must_use]
    pub fn connected_client(&self) -> Option<ClientId> {
        match self {
            Action::Send { client, .. }
            | Action::Connect { client, .. }
            | Action::Close { client, .. }
            | Action::RunApplication { client, .. } => Some(*client),
            _ => None,
        }
    }

    /// Returns a crash after which the disk's settings decide what survives.
    #[must_use]
    pub fn crash(node: NodeId) -> Action {
        let keep = Keep::Drawn;
        Action::Crash { node, keep }
    }

    /// Counts the operations that the action gives to a client. For an application, it is an
    /// estimate.
    #[must_use]
    pub fn operations(&self) -> u64 {
        match self {
            Action::Workload(workload) => workload.operations(),
            Action::Write { keys, .. } | Action::Read { keys, .. } => *keys,
            Action::Ask { .. } => 1,
            Action::Send { lines, .. } => lines.len() as u64,
            Action::RunApplication {
                duration,
                connections,
                pause,
                ..
            } => u64::from(*connections) * (1 + 2 * duration.0 / pause.0.max(1)),
            _ => 0,
        }
    }
}

impl FieldValue for MessageName {
    const KIND: FieldKind = FieldKind::Message;

    fn read(value: &Value) -> Result<MessageName, ReadError> {
        let Value::Table(fields) = value else {
            return u64::read(value).map(|id| MessageId(id).into());
        };
        let row = Row::table(fields);
        row.check_names(["from", "to", "kind", "number"])?;
        Ok(MessageName::OnLink {
            from: row.field("from", None)?,
            to: row.field("to", None)?,
            kind: row.field("kind", None)?,
            number: row.field("number", None)?,
        })
    }

    fn write(&self) -> Option<Value> {
        match self {
            MessageName::OnLink {
                from,
                to,
                kind,
                number,
            } => Some(Value::Table(table(vec![
                ("from", from.write()?),
                ("to", to.write()?),
                ("kind", kind.write()?),
                ("number", number.write()?),
            ]))),
            MessageName::Id(id) => id.0.write(),
        }
    }
}

impl FieldValue for Address {
    const KIND: FieldKind = FieldKind::Server;

    fn read(value: &Value) -> Result<Address, ReadError> {
        if value.as_str() == Some("model") {
            return Ok(Address::Model);
        }
        let server = NodeId::read(value).map(Address::Node);
        let address = server.or_else(|_| ClientId::read(value).map(Address::Client));
        address.map_err(|_| {
            let given = schema::shorten(&value.to_string());
            ReadError::Inside(format!(
                "a message's sender or receiver is {given}, but must be a server such as \"n1\", \
                 a client such as \"c1\", or \"model\""
            ))
        })
    }

    fn write(&self) -> Option<Value> {
        Some(Value::String(self.to_string()))
    }
}

impl FieldValue for MessageKind {
    const KIND: FieldKind = FieldKind::Text;

    fn read(value: &Value) -> Result<MessageKind, ReadError> {
        // `Payload::kind` counts the answer to a heartbeat as an `AppendResponse`.
        let kinds = || {
            MessageKind::ALL
                .into_iter()
                .filter(|kind| *kind != Self::HeartbeatResponse)
        };
        let named = kinds().find(|kind| value.as_str() == Some(kind.name()));
        named.ok_or_else(|| {
            let given = schema::shorten(&value.to_string());
            let names = Vec::from_iter(kinds().map(MessageKind::name)).join(", ");
            ReadError::Inside(format!(
                "a message's `kind` is {given}, but must be one of {names}"
            ))
        })
    }

    fn write(&self) -> Option<Value> {
        Some(self.name().into())
    }
}

/// What survives a crash of the data that was not stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[cfg_attr(feature = "typescript", serde(rename_all = "snake_case"))]
pub enum Keep {
    /// Drawn by the probabilities in `[disk]`.
    #[default]
    Drawn,
    Nothing,
    Everything,
    /// The oldest bytes and changes of names: a torn write.
    First {
        #[cfg_attr(feature = "typescript", tsify(optional))]
        bytes: u64,
        #[cfg_attr(feature = "typescript", tsify(optional))]
        names: u64,
    },
    /// Only the listed appends and changes of names, counted from 1, the oldest: reordered writes.
    Only {
        #[cfg_attr(feature = "typescript", tsify(optional))]
        appends: Vec<u64>,
        #[cfg_attr(feature = "typescript", tsify(optional))]
        names: Vec<u64>,
    },
}

impl FieldValue for Keep {
    const KIND: FieldKind = FieldKind::Keep;

    fn read(value: &Value) -> Result<Keep, ReadError> {
        match value {
            Value::String(word) => match word.as_str() {
                "drawn" => Ok(Keep::Drawn),
                "nothing" => Ok(Keep::Nothing),
                "everything" => Ok(Keep::Everything),
                _ => Err(ReadError::OtherKind),
            },
            Value::Table(table) if table.len() == 1 => {
                let parts = |name| table.get(name).and_then(Value::as_table).map(Row::table);
                if let Some(first) = parts("first") {
                    first.check_names(["bytes", "names"])?;
                    let bytes = first.field("bytes", Some(0))?;
                    let names = first.field("names", Some(0))?;
                    return Ok(Keep::First { bytes, names });
                }
                let only = parts("only").ok_or(ReadError::OtherKind)?;
                only.check_names(["appends", "names"])?;
                let appends = only.field("appends", Some(Vec::new()))?;
                let names = only.field("names", Some(Vec::new()))?;
                Ok(Keep::Only { appends, names })
            }
            _ => Err(ReadError::OtherKind),
        }
    }

    fn write(&self) -> Option<Value> {
        let (name, bytes, names) = match self {
            Keep::Drawn => return Some("drawn".into()),
            Keep::Nothing => return Some("nothing".into()),
            Keep::Everything => return Some("everything".into()),
            Keep::First { bytes, names } => ("first", ("bytes", bytes.write()), names.write()),
            Keep::Only { appends, names } => ("only", ("appends", appends.write()), names.write()),
        };
        let parts = [bytes, ("names", names)];
        let parts = parts
            .into_iter()
            .filter_map(|(name, part)| Some((name, part?)));
        let parts = Value::Table(table(parts.collect()));
        Some(Value::Table(table(vec![(name, parts)])))
    }
}

/// How a read is answered.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    Serialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "snake_case")]
#[serde(rename_all = "snake_case")]
pub enum ReadPath {
    /// The leader asks a majority first (ReadIndex).
    #[default]
    Quorum,
    /// The leader answers alone while its lease lasts.
    Lease,
    /// The asked server answers with what it has, maybe outdated.
    Stale,
    /// Like a write, through the log.
    Log,
}

impl ReadPath {
    pub const ALL: &[ReadPath] = <ReadPath as VariantArray>::VARIANTS;

    /// Returns the name that scenario files use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }
}
