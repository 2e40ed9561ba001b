//! What the connections of Redis clients do in a scenario.
//!
//! [`Action`] is closed since release 0.2.0. So an action of this open list travels as data in one of its cases: as a
//! Redis command whose text is the action's row. No command begins with a brace, so no earlier scenario has one.

use super::TimeSpan;
use super::action::{Action, ReadPath};
use super::described::{FieldError, Row, Written, described, table};
use super::model::bounds;
use super::operation::Operation;
use super::validate::check_text;
use super::value::{self, Value};
use flotilla_client::ConnectionsConfig;
use flotilla_redis::split_line;
use flotilla_replica::ClientId;
use flotilla_types::{ConfigError, Duration, NodeId, check_range};
use serde::Serialize;
use strum::{IntoStaticStr, VariantArray, VariantNames};

/// Of one application, and by hand.
pub(crate) const MAX_CONNECTIONS: u32 = 100;

described! {
    /// A client's connections end at one server, which serves them as a real one does.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, IntoStaticStr, VariantNames)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", serde(tag = "do", rename_all = "snake_case"))]
    #[strum(serialize_all = "snake_case")]
    #[non_exhaustive]
    pub enum ConnectionAction {
        /// A client sends Redis commands over a connection, all at once. It connects first if needed. Needs level 2.
        Send {
            client: ClientId,
            /// Each as for redis-cli, like `BLPOP jobs 0`.
            lines: Vec<String>,
            /// Which of the client's connections; 1 if left out.
            connection: u32 = 1,
            /// The client's server, if it has none yet; any that runs if left out.
            node: Option<NodeId> = None,
        },
        /// A client closes a connection.
        Close {
            client: ClientId,
            /// Which of the client's connections; 1 if left out.
            connection: u32 = 1,
            /// Whether it still reads the replies.
            only_sending: bool = false,
        },
        /// A client runs an application, whose connections send commands and act on the replies. Needs level 2.
        RunApplication {
            client: ClientId,
            application: Application,
            duration: TimeSpan,
            /// How many; 1 if left out.
            connections: u32 = 1,
            /// The client's server, if it has none yet; any that runs if left out.
            node: Option<NodeId> = None,
            /// How its server answers reads, if the client has none yet. `log` counts as `quorum`.
            path: ReadPath = ReadPath::default(),
            /// Its server's `request_timeout`, if the client has no server yet; 4 s if left out.
            timeout: TimeSpan = ConnectionsConfig::REQUEST_TIMEOUT,
            /// The longest pause between a reply and the next command; 50 ms if left out.
            pause: TimeSpan = Duration::millis(50),
            /// It alternately works and is silent for this long, counted from the start of the run.
            burst: Option<TimeSpan> = None,
        },
    }
}

/// What the connections of a simulated client are used for. Each has keys of its own.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, IntoStaticStr, VariantArray, VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "snake_case")]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Application {
    /// Appends unique values to lists, alone, in transactions and in scripts, and reads the lists.
    Lists,
    /// Moves amounts between keys of all types under WATCH, and watches keys that come, go and expire.
    Transfers,
    /// Pushes unique jobs, and takes them with blocking commands.
    Jobs,
    /// Adds unique jobs to a stream, and reads, claims and acknowledges them in a consumer group.
    Groups,
    /// Waits for jobs with its first connection. Its other ones push jobs one after the other.
    Workers,
    /// Writes one element to each of six keys with its first connection. Its other ones wait for those of another client.
    Wakeups,
    /// Sends commands whose replies are known, because no other connection uses their keys.
    Dialogues,
    /// Publishes numbered messages, and subscribes to them.
    Messages,
    /// Asks its server for the master, as a client of Sentinel does, and listens for a new one.
    Discovery,
    /// Takes locks that expire, and looks at them.
    Locks,
    /// Adds keys and members, some of them for good, and scans them.
    Scans,
    /// Pipelines writes without a pause, and fills the cache with large values for a while.
    Load,
    /// Sends random commands from the table, in databases 1 and 2.
    Commands,
    /// Reads keys with small and large values, and writes those that are absent.
    CacheAside,
}

impl Application {
    pub const ALL: &[Application] = <Application as VariantArray>::VARIANTS;

    /// Its name in files.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl From<ConnectionAction> for Action {
    fn from(action: ConnectionAction) -> Action {
        let operation = Operation::Redis {
            command: Value::Table(table(action.written())).to_string(),
            database: 0,
            node: None,
            path: ReadPath::default(),
        };
        operation.of(action.client())
    }
}

impl ConnectionAction {
    /// `None` for any other action.
    #[must_use]
    pub fn of(action: &Action) -> Option<ConnectionAction> {
        let Action::Ask {
            operation: Operation::Redis { command, .. },
            ..
        } = action
        else {
            return None;
        };
        let row = command.starts_with('{').then_some(command)?;
        let file = value::parse(&format!("row = {row}")).ok()?;
        ConnectionAction::read(Row::acting(file.get("row")?.as_table()?).ok()?).ok()
    }

    #[must_use]
    pub fn client(&self) -> ClientId {
        let (ConnectionAction::Send { client, .. }
        | ConnectionAction::Close { client, .. }
        | ConnectionAction::RunApplication { client, .. }) = self;
        *client
    }

    pub(super) fn read(row: Row<'_>) -> Result<ConnectionAction, FieldError> {
        ConnectionAction::read_fields(row)
    }

    pub(super) fn written(&self) -> Written {
        let mut fields = vec![("do", <&str>::from(self).into())];
        self.write_fields(&mut fields);
        fields
    }

    /// But for its client.
    pub(super) fn validate(&self, nodes: u32) -> Result<(), ConfigError> {
        let server = |node: &Option<NodeId>| match node {
            Some(node) if !(1..=nodes).contains(&node.0) => {
                let accepted = format!("a server, 1 to {nodes}");
                Err(ConfigError::new("node", node.0, accepted))
            }
            _ => Ok(()),
        };
        match self {
            ConnectionAction::Send {
                lines,
                connection,
                node,
                ..
            } => {
                check_range("connection", *connection, 1, MAX_CONNECTIONS)?;
                check_range("the number of lines", lines.len(), 1, bounds::AT_ONCE)?;
                lines.iter().try_for_each(|line| check_line(line))?;
                server(node)
            }
            ConnectionAction::Close { connection, .. } => {
                check_range("connection", *connection, 1, MAX_CONNECTIONS)
            }
            ConnectionAction::RunApplication {
                duration,
                connections,
                node,
                pause,
                burst,
                timeout,
                ..
            } => {
                let least = Duration::millis(1);
                check_range("connections", *connections, 1, MAX_CONNECTIONS)?;
                check_range("duration", *duration, least, bounds::END)?;
                check_range("timeout", *timeout, least, bounds::END)?;
                check_range("pause", *pause, least, bounds::END)?;
                check_range("burst", burst.unwrap_or(least), least, bounds::END)?;
                server(node)
            }
        }
    }

    /// How many commands it sends, roughly.
    pub(super) fn operations(&self) -> u64 {
        match self {
            ConnectionAction::Send { lines, .. } => lines.len() as u64,
            ConnectionAction::Close { .. } => 0,
            ConnectionAction::RunApplication {
                duration,
                connections,
                pause,
                ..
            } => u64::from(*connections) * (1 + 2 * duration.0 / pause.0.max(1)),
        }
    }
}

fn check_line(line: &str) -> Result<(), ConfigError> {
    check_text("lines", line, 1, bounds::VALUE)?;
    match split_line(line.as_bytes()) {
        Some(words) if !words.is_empty() => Ok(()),
        _ => Err(ConfigError::new(
            "lines",
            line,
            "words, whose quotes are closed",
        )),
    }
}
