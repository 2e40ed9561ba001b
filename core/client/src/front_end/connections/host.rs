//! The interface between a connection and its host, which is the real server or the simulator.

use bytes::Bytes;
use flotilla_cache::{ClusterSettings, NamedSettings, Operation, RedisCommand};
use flotilla_redis::{Command, Error, ServerCommand, Value, Version};
use flotilla_types::{Duration, Index, Level, NodeId};

/// A connection's id, as CLIENT ID shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(pub i64);

/// The part of one connection that its host keeps: passwords, names and statistics.
pub trait ConnectionHost {
    /// Runs AUTH, CLIENT, CONFIG, FLOTILLA, HELLO, INFO, MONITOR or SLOWLOG. `args` are the words
    /// behind the name.
    ///
    /// # Errors
    /// The reply, if the command fails.
    fn run(
        &mut self,
        command: ServerCommand,
        args: &[Bytes],
        caller: &mut Caller,
    ) -> Result<Handled, Error>;

    /// Builds the reply to a command that was [handled](Handled::Settings) with these patterns.
    fn settings(&self, patterns: &[Bytes], level: Level, all: &NamedSettings) -> Value;

    /// Tells whether the client has connected to a port that is only a Sentinel. Then the core
    /// refuses all commands about data, and the host says `sentinel` in INFO and HELLO.
    fn is_only_sentinel(&self) -> bool {
        false
    }

    /// Tells whether the client can tell messages from replies even in RESP2, as a simulated one
    /// can.
    fn separates_messages(&self) -> bool {
        false
    }

    /// Decides whether the client may run a command. It is called before each known command.
    ///
    /// # Errors
    /// The reply, if the client may not use it.
    fn admit(&mut self, _row: &'static Command, _command: &RedisCommand) -> Result<(), Error> {
        Ok(())
    }

    /// Reports that a command has got its reply.
    fn finished(&mut self, _finished: Finished<'_>) {}

    /// Reports that the client has sent RESET.
    fn reset(&mut self) {}
}

/// The connection that has sent a command to its host.
#[derive(Debug)]
pub struct Caller {
    /// The command's number, for [`Connections::reply`](super::Connections::reply).
    pub command: CommandNumber,
    pub state: ConnectionState,
    /// The entry of its latest write.
    pub written: Index,
    /// The protocol version. The host may change it, for this reply and all later ones.
    pub version: Version,
    /// The host sets this to close the connection after this command.
    pub closes: bool,
    /// The cluster's level, as far as this server knows it, but at least [`Level::OLDEST`].
    pub level: Level,
    /// The level that this server has applied. The cluster's is at least as high.
    pub applied_level: Level,
    /// The cluster's settings, as this server has applied them.
    pub settings: ClusterSettings,
}

/// One command of one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommandNumber {
    pub(super) connection: ConnectionId,
    pub(super) number: u64,
}

impl CommandNumber {
    #[must_use]
    pub fn connection(self) -> ConnectionId {
        self.connection
    }
}

/// What is left to do for a command that the host has run. In a transaction, `Configure` gets an
/// error.
#[derive(Debug)]
pub enum Handled {
    Reply(Value),
    /// The host will call [`Connections::reply`](super::Connections::reply). Later commands don't
    /// wait for that.
    Later,
    /// The cluster applies this change of its settings or its level.
    Configure(Operation),
    /// The cluster is asked for its settings, and [`ConnectionHost::settings`] gets them with these
    /// patterns.
    Settings(Vec<Bytes>),
}

#[derive(Clone, Copy, Debug)]
pub struct Finished<'a> {
    /// The command's row and words. `None` if the table has no such command.
    pub command: Option<(&'static Command, &'a [Bytes])>,
    /// The first piece of the reply.
    pub reply: &'a [u8],
    /// How long the command took, without the time for which it was blocked.
    pub took: Duration,
}

/// What has changed for one connection.
#[derive(Clone, Debug)]
pub struct ConnectionOutput {
    pub connection: ConnectionId,
    /// The bytes to send to its client, in order.
    pub sent: Vec<Sent>,
    pub state: ConnectionState,
    /// Nothing more follows. The host closes the connection, and
    /// [removes](super::Connections::remove) it.
    pub closing: Option<Closing>,
    /// Set if a write was just refused because the client hung up while this process was paused.
    /// The value is the length of the pause.
    pub late_write: Option<Duration>,
    /// SENTINEL has just named this member as the master, because this server has no leader.
    pub substitute: Option<NodeId>,
}

/// Encoded bytes. A long reply is in pieces, which it shares with the cache.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sent {
    /// A piece of the next reply or message.
    Piece(Bytes),
    /// The reply to the oldest command that has none, or its last piece. Empty if CLIENT REPLY has
    /// turned it off.
    Reply(Bytes),
    /// A message that is no reply, such as one of Pub/Sub, or its last piece.
    Message(Bytes),
}

impl Sent {
    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        let (Sent::Piece(bytes) | Sent::Reply(bytes) | Sent::Message(bytes)) = self;
        bytes
    }
}

/// What CLIENT LIST shows of a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConnectionState {
    pub database: u8,
    pub version: Version,
    /// The number of commands in its open transaction.
    pub queued: Option<usize>,
    pub is_blocked: bool,
    pub no_touch: bool,
    /// Whether CLIENT TRACKING is on.
    pub is_tracking: bool,
    /// Whether it tracks with BCAST.
    pub is_broadcast: bool,
    /// The connection that gets its invalidations.
    pub redirect: Option<ConnectionId>,
    /// Whether an invalidation has found that connection closed.
    pub is_redirect_broken: bool,
    /// The number of its subscriptions, indexed by `Scope`.
    pub subscriptions: [usize; 3],
    /// Bytes for its transaction, subscriptions and prefixes, and output that waits for a reply.
    pub memory: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Closing {
    /// Its last command is done. The host sends all replies first.
    Finished,
    /// CLIENT KILL has closed it. The host need not wait until the client has read its replies.
    Killed,
    /// It is closed like a killed one, for this reason: it would miss messages or invalidations,
    /// or its client must find another server.
    CutOff(&'static str),
}
