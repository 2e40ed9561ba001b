//! The interface of release 0.3.0, kept for its callers. Its log entries hold commands in their
//! stored form, and are converted to the current (*open*) types of `log_command.rs`.

use crate::codec::PARAMETERS_SETTING;
use crate::eviction::Parameters;
use crate::internal::{self as open, Raise};
use crate::naive::{Incomparable, NaiveCache};
use crate::{
    Answer, Cache, Command, Command as LogCommand, DecodeError, Execution, Founding, Interpreter,
    Notice, Operation, PolicyKind as EvictionPolicy, ReadCount, SessionId,
};
use bytes::Bytes;
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{Index, Level, LogTime, Mutants, released};
use serde::{Deserialize, Serialize};

released! {
    /// What a log entry contains: a command, and what only the leader knows.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    pub struct StampedCommand from open::StampedCommand;

    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    pub struct Applied from open::Applied;

    /// A key that left the cache although no client deleted it.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub struct Removed from open::Removed;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum RemovalReason from open::RemovalReason;
}

impl StampedCommand {
    /// Creates a command without a stamp: no time passes, and no reads are counted.
    #[must_use]
    pub fn without_stamp(command: Command) -> StampedCommand {
        StampedCommand {
            time: LogTime::ZERO,
            reads: Vec::new(),
            command,
        }
    }

    /// Returns the payload of a log entry; never empty.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        self.to_open().encode()
    }

    /// Returns the payload of an entry at which servers compare their
    /// [contents](crate::FrozenContents). It needs level 3.
    ///
    /// # Panics
    /// The command is not [`Command::Advance`].
    #[must_use]
    pub fn encode_comparison(&self) -> Bytes {
        assert_eq!(self.command, Command::Advance);
        let command = open::LogCommand::Compare;
        open::StampedCommand {
            command,
            ..self.to_open()
        }
        .encode()
    }

    /// Tells whether [`StampedCommand::encode_comparison`] wrote the payload that this was decoded
    /// from.
    #[must_use]
    pub fn is_comparison(&self, payload: &[u8]) -> bool {
        self.command == Command::Advance
            && open::StampedCommand::decode(payload)
                .is_ok_and(|stamped| stamped.command == open::LogCommand::Compare)
    }

    /// Reads what [`StampedCommand::encode`] wrote.
    ///
    /// # Errors
    /// The bytes are not a command, or they raise the cluster to a level that this version does not
    /// know.
    pub fn decode(bytes: &[u8]) -> Result<StampedCommand, DecodeError> {
        let stamped = open::StampedCommand::decode(bytes)?;
        stamped.convert().ok_or(DecodeError { len: bytes.len() })
    }

    fn to_open(&self) -> open::StampedCommand {
        self.clone().into()
    }
}

impl Cache {
    /// Applies the command at `index` of the log. The result depends on the log alone, and every
    /// server refuses the same commands. It refuses Redis commands: see [`Cache::apply_with`].
    pub fn apply(&mut self, index: Index, stamped: &StampedCommand) -> Applied {
        self.apply_with(index, stamped, None).0
    }

    /// Like `apply`, but runs Redis commands with `interpreter`. Also returns the
    /// [work](crate::MAX_WORK) of the entry's Redis commands.
    pub fn apply_with(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        interpreter: Option<Interpreter<'_>>,
    ) -> (Applied, u64) {
        self.apply_with_notices(index, stamped, interpreter, &mut Vec::new())
    }

    /// Like [`Cache::apply_with`], and adds the entry's notices.
    pub fn apply_with_notices(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        interpreter: Option<Interpreter<'_>>,
        notices: &mut Vec<Notice>,
    ) -> (Applied, u64) {
        self.apply_with_bugs(index, stamped, interpreter, notices, Mutants::default())
    }

    /// Like [`Cache::apply_with_notices`], on a server that has these injected bugs.
    pub fn apply_with_bugs(
        &mut self,
        index: Index,
        stamped: &StampedCommand,
        interpreter: Option<Interpreter<'_>>,
        notices: &mut Vec<Notice>,
        mutants: Mutants,
    ) -> (Applied, u64) {
        let mut applier = open::Applier {
            mutants,
            ..open::Applier::new(interpreter, notices)
        };
        let applied = self.apply_entry_with(index, &stamped.to_open(), &mut applier);
        (
            applied.convert().expect("it has no later parts"),
            applier.work,
        )
    }
}

impl NaiveCache {
    /// Applies a command, and returns the answer that the real cache must give. `removed` is what
    /// the real cache removed with this command.
    ///
    /// # Errors
    /// If that was wrong, or if the answer can't be known. Nothing can be compared from then on.
    pub fn apply(
        &mut self,
        index: u64,
        stamped: &StampedCommand,
        removed: &[Removed],
    ) -> Result<Answer, Incomparable> {
        self.apply_entry(index, &stamped.to_open(), &convert_all(removed.to_vec()))
    }
}

impl Founding {
    /// Wraps the founding as a command. It has no stamp, so that [`Founding::decode`] can tell it
    /// from other commands at once.
    #[must_use]
    pub fn stamped(self) -> StampedCommand {
        StampedCommand::without_stamp(Command::Found(Box::new(self)))
    }
}

impl Parameters {
    /// The name of the parameters in log entries and events. Clients can't set it.
    pub const SETTING: &str = PARAMETERS_SETTING;

    /// Returns the command that sets these parameters on all servers, if the policy [has
    /// any](crate::Cache::parameters).
    #[must_use]
    pub fn command(self) -> Command {
        open::LogCommand::SetParameters(self)
            .convert()
            .expect("it has a stored form")
    }

    /// Reads the parameters from a command. Returns `None` unless the command comes from
    /// [`Parameters::command`].
    #[must_use]
    pub fn of(command: &Command) -> Option<Parameters> {
        match command {
            Command::Restarted(restarted) => Parameters::read(&restarted.agreed),
            _ => None,
        }
    }
}

impl Operation {
    /// Asks the leader to raise the cluster to at least `level`, and to at least 2.
    #[must_use]
    pub fn raise_to(level: Level) -> Operation {
        Raise(level).into()
    }

    /// Returns the level that the operation asks for, if it comes from [`Operation::raise_to`].
    #[must_use]
    pub fn raises_to(&self) -> Option<Level> {
        Raise::of(self).map(|Raise(level)| level)
    }
}
