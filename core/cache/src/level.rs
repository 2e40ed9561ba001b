//! The log entries that set a cluster's feature level, its settings, and how log time relates to
//! the calendar.

use super::cluster_settings::ClusterSettings;
use super::config::Config;
use super::legacy::{self, FOUNDED};
use super::refusal::Refusal;
use core::hash::{Hash, Hasher};
use flotilla_types::{CalendarTime, Duration, Level, LogTime, NodeId, Settings};
use serde::{Deserialize, Serialize};

/// Settings of the cache by their names, with values as a file has them. Unlike the positions of
/// fields, names stay the same when settings are added.
pub type NamedSettings = Vec<(String, String)>;

/// The first entry of a new cluster, or one that raises the level of an older cluster. The first in
/// a log gives the cluster its identity, its epoch and its settings. Of a later one, only the level
/// counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(alias = "bootstrap")]
pub struct Founding {
    /// Drawn by the leader, so that no other founding has it.
    pub id: u64,
    /// The calendar time at which log time was 0.
    pub epoch: CalendarTime,
    pub settings: NamedSettings,
    /// The level, at least [`FOUNDED`]. In a log entry, a higher one follows the encoded command as
    /// one byte, so that a release which lacks the level can't decode the entry, and stops before
    /// it.
    #[serde(skip, default = "legacy::unstated_level")]
    pub level: Level,
}

/// Hashes the level as the entry stores it: only if it is above [`FOUNDED`].
impl Hash for Founding {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.id, self.epoch, &self.settings).hash(state);
        self.suffix().iter().for_each(|level| level.hash(state));
    }
}

/// The settings with which a server was started, as it reports them to the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "NamedSettings", into = "NamedSettings")]
pub struct ReportedSettings {
    /// The latest level that has changed what such a list says, if any has. Without it, the new
    /// defaults of a raised level would look like an operator's edits.
    pub version: Option<Level>,
    pub named: NamedSettings,
}

/// The settings with which a server was started have changed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Restarted {
    /// Each such server, with all its settings.
    pub servers: Vec<(NodeId, ReportedSettings)>,
    /// The new values that all voters name. The cluster uses them from here on.
    pub agreed: NamedSettings,
}

/// How the encoding of a founding begins: no time, no reads, and the number of its variant.
const FOUNDING_PREFIX: [u8; 3] = [0, 0, 7];

impl Founding {
    /// Creates a founding for the lowest level, [`FOUNDED`].
    #[must_use]
    pub fn new(id: u64, epoch: CalendarTime, config: &Config) -> Founding {
        let settings = config.named();
        Founding {
            id,
            epoch,
            settings,
            level: FOUNDED,
        }
    }

    /// Returns the byte that follows the encoded command in its entry, if the level needs one.
    pub(super) fn suffix(&self) -> Option<u8> {
        (self.level > FOUNDED).then_some(self.level.number())
    }

    /// Sets the level from the bytes after the command. Returns `None` if the suffix names no level
    /// that this version knows.
    pub(super) fn read_suffix(&mut self, suffix: &[u8]) -> Option<()> {
        self.level = match suffix {
            [] => FOUNDED,
            [number] => Level::new(*number).filter(|level| *level > FOUNDED)?,
            _ => return None,
        };
        Some(())
    }

    /// Decodes a founding, or returns `None` for the payload of any other entry. A level that this
    /// version does not know reads as [`FOUNDED`]: the server still needs the cluster's `id`, so
    /// that it can follow the leader until it has to apply this entry.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Founding> {
        let rest = bytes.strip_prefix(&FOUNDING_PREFIX)?;
        let (mut founding, suffix): (Founding, _) = postcard::take_from_bytes(rest).ok()?;
        founding.read_suffix(suffix);
        Some(founding)
    }
}

/// How log time relates to the calendar.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Calendar {
    /// The calendar time at which log time was 0.
    pub epoch: CalendarTime,
    /// How far log time has got ahead, because it can't go back when clocks do.
    pub ahead: Duration,
}

impl Calendar {
    /// Returns the log time at which the calendar shows `time`.
    #[must_use]
    pub fn log_time(self, time: CalendarTime) -> LogTime {
        LogTime((time + self.ahead).since(self.epoch).0)
    }

    #[must_use]
    pub fn time(self, time: LogTime) -> CalendarTime {
        CalendarTime(
            (self.epoch + Duration(time.0))
                .0
                .saturating_sub(self.ahead.0),
        )
    }
}

impl Config {
    #[must_use]
    pub fn named(&self) -> NamedSettings {
        let all = self.settings().into_iter();
        all.map(|setting| (setting.name.into(), setting.given))
            .collect()
    }

    /// Returns the settings whose values differ from those of `other`.
    #[must_use]
    pub fn differences(&self, other: &Config) -> NamedSettings {
        if self == other {
            return Vec::new();
        }
        let mut named = self.named();
        let other = other.named();
        named.retain(|setting| !other.contains(setting));
        named
    }

    /// Applies changes as [`ClusterSettings::with`] does at the newest level, and returns the
    /// `Config`.
    ///
    /// # Errors
    /// The first setting that is unknown, can't be read, or is out of its range.
    pub fn with(&self, changes: &[(String, String)]) -> Result<Config, Refusal> {
        let settings = ClusterSettings::from(self.clone());
        Ok(settings.with(Level::NEWEST, changes)?.config)
    }
}

#[cfg(test)]
mod tests {
    use crate::{Cache, Config, Founding, RestoreError, StampedCommand};
    use flotilla_types::{CalendarTime, Index, Level};

    #[test]
    fn an_empty_batch_needs_no_level() {
        assert_eq!(crate::Operation::Batch(Vec::new()).level(), Level::ONE);
    }

    #[test]
    fn an_empty_cache_begins_at_level_one_and_its_snapshot_stays_there() {
        let cache = Cache::new(Config::default());
        assert_eq!(cache.level(), Level::ONE);

        let restored = Cache::restore(Config::default(), &cache.snapshot());
        assert_eq!(restored.map(|cache| cache.level()), Ok(Level::ONE));
    }

    fn founding(level: Level) -> StampedCommand {
        let mut founding = Founding::new(1, CalendarTime(0), &Config::default());
        founding.level = level;
        founding.into()
    }

    #[test]
    fn an_entry_stores_its_level_and_one_of_an_unknown_level_is_not_decoded() {
        let of_level_two = founding(Level::TWO).encode();
        let with = |suffix: &[u8]| [&of_level_two[..], suffix].concat();
        assert_eq!(founding(Level::THREE).encode(), with(&[3]));
        assert_eq!(
            StampedCommand::decode(&with(&[3])),
            Ok(founding(Level::THREE))
        );
        assert_eq!(StampedCommand::decode(&with(&[])), Ok(founding(Level::TWO)));
        for suffix in [&[Level::NEWEST.number() + 1][..], &[2], &[0], &[3, 0]] {
            assert!(StampedCommand::decode(&with(suffix)).is_err(), "{suffix:?}");
        }
    }

    #[test]
    fn a_snapshot_stores_its_level_and_one_of_an_unknown_level_is_refused() {
        let mut cache = Cache::new(Config::default());
        for (level, format) in [
            (Level::TWO, 6),
            (Level::THREE, 7),
            (Level::FOUR, 8),
            (Level::FIVE, 9),
            (Level::SIX, 10),
            (Level::SEVEN, 11),
            (Level::EIGHT, 12),
            (Level::NINE, 13),
            (Level::TEN, 14),
            (Level::ELEVEN, 15),
        ] {
            cache.apply(Index(level.number().into()), &founding(level));
            let snapshot = cache.snapshot();
            assert_eq!(snapshot[..2], [format, 0]);
            let restored = Cache::restore(Config::default(), &snapshot);
            assert_eq!(restored.map(|cache| cache.level()), Ok(level));
        }

        let newer = [&[16, 0], &cache.snapshot()[2..]].concat();
        let restored = Cache::restore(Config::default(), &newer);
        assert_eq!(restored, Err(RestoreError::Format { given: 16 }));
    }
}
