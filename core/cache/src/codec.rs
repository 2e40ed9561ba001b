//! The encoding of commands in log entries and requests. It never changes, so some newer commands
//! are stored as a special case of an older one. Only this file knows that.

use crate::eviction::Parameters;
use crate::log_command::{Command, StampedCommand};
use crate::{FOUNDED, NamedSettings, Operation, ReportedSettings, Restarted};
use bytes::Bytes;
use core::hash::{Hash, Hasher};
use flotilla_types::Level;
use serde::{Deserialize, Deserializer};
use std::borrow::Cow;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("these {len} bytes are not a command that this version knows")]
pub struct DecodeError {
    pub(crate) len: usize,
}

/// The bytes to reserve for a command besides its keys and values. Few need more.
const COMMAND_METADATA: usize = 32;
/// The bytes to reserve for each operation besides its key and value.
const OPERATION_METADATA: usize = 24;

/// [`Command::Compare`] is stored as [`Command::Advance`], followed by this byte.
const COMPARISON_TAG: u8 = b'c';

/// The name under which a level is stored as a setting.
const LEVEL_SETTING: &str = "level";

fn level_as_setting(level: Level) -> (String, String) {
    (LEVEL_SETTING.into(), level.to_string())
}

/// Reads what [`level_as_setting`] wrote. Returns `None` for any other setting, and for a level
/// that this version does not know.
fn level_in(setting: &(String, String)) -> Option<Level> {
    let (_, value) = setting;
    let level = Level::new(value.parse().ok()?)?;
    (*setting == level_as_setting(level)).then_some(level)
}

impl Command {
    /// Returns the command that stands for this one in a log entry.
    #[must_use]
    pub fn stored(&self) -> Cow<'_, Command> {
        match self {
            Command::Compare => Cow::Owned(Command::Advance),
            Command::SetParameters(new) => {
                let restarted = Restarted {
                    servers: Vec::new(),
                    agreed: new.named(),
                };
                Cow::Owned(Command::Restarted(Box::new(restarted)))
            }
            command => Cow::Borrowed(command),
        }
    }
}

/// Reads the command of a log entry, and recognizes [`Command::SetParameters`] in its stored form.
pub(crate) fn read_command<'de, D: Deserializer<'de>>(from: D) -> Result<Command, D::Error> {
    let command = Command::deserialize(from)?;
    if let Command::Restarted(restarted) = &command
        && restarted.servers.is_empty()
        && let Some(new) = Parameters::read(&restarted.agreed)
    {
        return Ok(Command::SetParameters(new));
    }
    Ok(command)
}

impl StampedCommand {
    /// Encodes the command as the payload of a log entry, which is never empty.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let data = match &self.command {
            Command::Apply(apply) => {
                apply.operation.size() as usize + apply.operation.count() * OPERATION_METADATA
            }
            _ => 0,
        };
        let mut bytes = Vec::with_capacity(data + COMMAND_METADATA);

        let stored = (self.time, &self.reads, self.command.stored());
        postcard::serialize_with_flavor(&stored, &mut bytes).expect("every command can be encoded");

        match &self.command {
            Command::Found(founding) => bytes.extend(founding.suffix()),
            Command::Compare => bytes.push(COMPARISON_TAG),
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
            Command::Found(founding) => founding.read_suffix(rest).is_some(),
            command @ Command::Advance if rest == [COMPARISON_TAG] => {
                *command = Command::Compare;
                true
            }
            _ => rest.is_empty(),
        };
        is_fully_read.then_some(stamped).ok_or(error)
    }
}

impl Parameters {
    /// The name of the parameters in log entries and events. Clients can't set it.
    pub const SETTING: &str = "eviction_parameters";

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
        vec![(Parameters::SETTING.into(), value)]
    }

    pub(crate) fn read(named: &NamedSettings) -> Option<Parameters> {
        let (_, value) = named
            .first()
            .filter(|(name, _)| name == Parameters::SETTING)?;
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

/// The version is stored as the first setting.
impl From<ReportedSettings> for NamedSettings {
    fn from(reported: ReportedSettings) -> NamedSettings {
        let version = reported.version.map(level_as_setting);
        version.into_iter().chain(reported.named).collect()
    }
}

impl From<NamedSettings> for ReportedSettings {
    fn from(mut named: NamedSettings) -> ReportedSettings {
        let version = named.first().and_then(level_in);
        if version.is_some() {
            named.remove(0);
        }
        ReportedSettings { version, named }
    }
}

/// Hashes the stored form, so that digests equal those of earlier releases.
impl Hash for ReportedSettings {
    fn hash<H: Hasher>(&self, state: &mut H) {
        NamedSettings::from(self.clone()).hash(state);
    }
}

impl Operation {
    /// Returns the operation that stands for this one in a request or a log entry.
    ///
    /// The encoding of a raise has no room for its level. So a raise above [`FOUNDED`] is stored as
    /// a change of a setting, which a release without that level refuses.
    #[inline]
    pub(crate) fn stored(&self) -> Cow<'_, Operation> {
        match *self {
            Operation::RaiseLevel(level) if level > FOUNDED => {
                Cow::Owned(Operation::Configure(vec![level_as_setting(level)]))
            }
            _ => Cow::Borrowed(self),
        }
    }

    /// Reads a stored change of settings, which may stand for a raise of the level.
    #[must_use]
    pub fn of_stored_settings(changes: NamedSettings) -> Operation {
        if let [only] = &changes[..]
            && let Some(level) = level_in(only)
            && level > FOUNDED
        {
            return Operation::RaiseLevel(level);
        }
        Operation::Configure(changes)
    }
}

#[cfg(test)]
mod tests {
    use crate::eviction::Parameters;
    use crate::log_command::{Command, StampedCommand};
    use crate::{Operation, ReportedSettings};
    use flotilla_types::Level;

    #[test]
    fn the_version_of_reported_settings_is_stored_as_their_first_setting() {
        for (version, bytes) in [
            (None, &b"\x01\x01a\x01b"[..]),
            (Some(Level::ELEVEN), b"\x02\x05level\x0211\x01a\x01b"),
        ] {
            let named = vec![("a".into(), "b".into())];
            let reported = ReportedSettings { version, named };
            assert_eq!(postcard::to_vec(&reported).unwrap(), bytes);
            assert_eq!(postcard::from_bytes(bytes), Ok(reported));
        }
    }

    #[test]
    fn a_raise_has_the_bytes_of_earlier_releases() {
        let unknown_level = vec![("level".into(), "99".into())];
        for (operation, bytes) in [
            (Operation::RaiseLevel(Level::TWO), &b"\x0d"[..]),
            (
                Operation::RaiseLevel(Level::ELEVEN),
                b"\x0c\x01\x05level\x0211",
            ),
            (
                Operation::Configure(unknown_level),
                b"\x0c\x01\x05level\x0299",
            ),
        ] {
            assert_eq!(postcard::to_vec(&operation).unwrap(), bytes);
            assert_eq!(postcard::from_bytes(bytes), Ok(operation));
        }
    }

    #[test]
    fn later_commands_have_the_bytes_of_release_0_3_0() {
        let parameters = [
            &[0, 0, 8, 0, 1, 19][..],
            b"eviction_parameters\x0a10 2 1 0 0",
        ]
        .concat();
        for (command, bytes) in [
            (Command::Advance, &[0, 0, 4][..]),
            (Command::Compare, &[0, 0, 4, b'c']),
            (Command::SetParameters(Parameters::USUAL), &parameters),
        ] {
            let stamped = StampedCommand::without_stamp(command);
            assert_eq!(stamped.encode(), bytes);
            assert_eq!(StampedCommand::decode(bytes), Ok(stamped));
        }
        assert!(StampedCommand::decode(&[0, 0, 10]).is_err());
    }
}
