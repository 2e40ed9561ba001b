//! The encoding of commands in log entries and requests. It never changes, so some newer commands
//! are stored as a special case of an older one. Only this file knows that.

use crate::eviction::Parameters;
use crate::log_command::{LogCommand, Raise, StampedCommand};
use crate::{Apply, Configure, Founding, NamedSettings, Operation, Restarted, SessionId, Victim};
use bytes::Bytes;
use flotilla_types::internal::Convert;
use flotilla_types::{Duration, Level, released};
use serde::{Deserialize, Serialize};

released! {
    /// A command as a request or an entry encodes it.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    pub enum Command from LogCommand;
    to_released {
        LogCommand::Compare => Command::Advance,
        LogCommand::SetParameters(new) => Command::Restarted(Box::new(Restarted::new(Vec::new(), new.named()))),
    }
    to_open {
        Command::Restarted(restarted) => match Parameters::read(&restarted.agreed) {
            Some(new) if restarted.servers.is_empty() => LogCommand::SetParameters(new),
            _ => LogCommand::Restarted(restarted),
        },
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("these {len} bytes are not a command that this version knows")]
pub struct DecodeError {
    pub(crate) len: usize,
}

/// The bytes to reserve for a command besides its keys and values. Few need more.
const COMMAND_METADATA: usize = 32;
/// The bytes to reserve for each operation besides its key and value.
const OPERATION_METADATA: usize = 24;

/// [`LogCommand::Compare`] is stored as [`Command::Advance`], followed by this byte.
const COMPARISON_TAG: u8 = b'c';

/// The names under which parameters, and a level above 2, are stored as settings.
pub(crate) const PARAMETERS_SETTING: &str = "eviction_parameters";
const LEVEL_SETTING: &str = "level";

impl StampedCommand {
    /// Encodes the command as the payload of a log entry, which is never empty.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let data = match &self.command {
            LogCommand::Apply(apply) => {
                apply.operation.size() as usize + apply.operation.count() * OPERATION_METADATA
            }
            _ => 0,
        };
        let mut bytes = Vec::with_capacity(data + COMMAND_METADATA);

        let written = match &self.command {
            LogCommand::Compare | LogCommand::SetParameters(_) => {
                let stored: Command = self
                    .command
                    .clone()
                    .convert()
                    .expect("both have a stored form");
                postcard::to_io(&(self.time, &self.reads, stored), &mut bytes)
            }
            _ => postcard::to_io(self, &mut bytes),
        };
        written.expect("every command can be encoded");

        match &self.command {
            LogCommand::Found(founding) => bytes.extend(founding.suffix()),
            LogCommand::Compare => bytes.push(COMPARISON_TAG),
            _ => {}
        }
        bytes.into()
    }

    /// Reads what [`StampedCommand::encode`] wrote.
    ///
    /// # Errors
    /// The bytes are not a command, or they raise the cluster to a level that this version does not
    /// know.
    pub fn decode(bytes: &[u8]) -> Result<StampedCommand, DecodeError> {
        let error = DecodeError { len: bytes.len() };
        let Ok((mut stamped, rest)) = postcard::take_from_bytes::<StampedCommand>(bytes) else {
            return Err(error);
        };
        let is_fully_read = match &mut stamped.command {
            LogCommand::Found(founding) => founding.read_suffix(rest).is_some(),
            command @ LogCommand::Advance if rest == [COMPARISON_TAG] => {
                *command = LogCommand::Compare;
                true
            }
            _ => rest.is_empty(),
        };
        is_fully_read.then_some(stamped).ok_or(error)
    }
}

impl Parameters {
    /// Encodes the eviction parameters as one pseudo-setting.
    pub(crate) fn named(self) -> NamedSettings {
        let numbers = [
            self.small_percent,
            self.uses_to_stay,
            self.has_ghosts.into(),
            self.ignores_bursts.into(),
            self.prefers_small.into(),
        ];
        let value = numbers.map(|number| number.to_string()).join(" ");
        vec![(PARAMETERS_SETTING.into(), value)]
    }

    pub(crate) fn read(named: &NamedSettings) -> Option<Parameters> {
        let (_, value) = named
            .first()
            .filter(|(name, _)| name == PARAMETERS_SETTING)?;
        let mut numbers = value
            .split(' ')
            .map_while(|number| number.parse::<u8>().ok());
        let read = Parameters {
            small_percent: numbers.next()?,
            uses_to_stay: numbers.next()?,
            has_ghosts: numbers.next()? > 0,
            ignores_bursts: numbers.next()? > 0,
            prefers_small: numbers.next()? > 0,
        };
        read.are_valid().then_some(read)
    }
}

impl From<Raise> for Operation {
    fn from(Raise(level): Raise) -> Operation {
        if level > Level::TWO {
            Operation::Configure(vec![(LEVEL_SETTING.into(), level.to_string())])
        } else {
            Operation::RaiseLevel
        }
    }
}

impl Raise {
    /// Recognizes an operation that raises the level. Returns `None` for any other.
    #[must_use]
    pub fn of(operation: &Operation) -> Option<Raise> {
        let level = match operation {
            Operation::RaiseLevel => Some(Level::TWO),
            Operation::Configure(settings) => match &settings[..] {
                [(name, value)] if name == LEVEL_SETTING => {
                    Level::new(value.parse().ok()?).filter(|level| *level > Level::TWO)
                }
                _ => None,
            },
            _ => None,
        };
        level.map(Raise)
    }
}

#[cfg(test)]
mod tests {
    use crate::eviction::Parameters;
    use crate::log_command::{LogCommand, StampedCommand};

    #[test]
    fn later_commands_have_the_bytes_of_release_0_3_0() {
        let parameters = [
            &[0, 0, 8, 0, 1, 19][..],
            b"eviction_parameters\x0a10 2 1 0 0",
        ]
        .concat();
        for (command, bytes) in [
            (LogCommand::Advance, &[0, 0, 4][..]),
            (LogCommand::Compare, &[0, 0, 4, b'c']),
            (LogCommand::SetParameters(Parameters::USUAL), &parameters),
        ] {
            let stamped = StampedCommand::without_stamp(command);
            assert_eq!(stamped.encode(), bytes);
            assert_eq!(StampedCommand::decode(bytes), Ok(stamped));
        }
        assert!(StampedCommand::decode(&[0, 0, 10]).is_err());
    }
}
