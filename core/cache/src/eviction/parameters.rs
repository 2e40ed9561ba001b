//! The parameters of S3-FIFO that the learned policy chooses, and the entry that carries them.

use crate::{Command, Restarted};
use core::fmt;
use serde::{Deserialize, Serialize};

/// The default is S3-FIFO as it was published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Parameters {
    /// The small queue's share of the cache.
    pub small_percent: u8,
    /// With so many uses, a key moves from the small queue to the main one.
    pub uses_to_stay: u8,
    /// Whether evicted keys are remembered.
    pub has_ghosts: bool,
    /// Uses don't count in the newest quarter of the small queue: a burst says little about later.
    pub ignores_bursts: bool,
    /// A key gets one use for each halving of the mean size, and needs one more for each doubling.
    pub prefers_small: bool,
}

impl Default for Parameters {
    fn default() -> Parameters {
        Parameters::USUAL
    }
}

impl Parameters {
    pub const USUAL: Parameters = Parameters {
        small_percent: 10,
        uses_to_stay: 2,
        has_ghosts: true,
        ignores_bursts: false,
        prefers_small: false,
    };

    /// Their name in an entry and in events. It is no setting that clients can change.
    pub const SETTING: &str = "eviction_parameters";

    pub(super) fn are_possible(self) -> bool {
        self.small_percent <= 100
    }

    /// Makes all servers evict by them, if the policy [has parameters](crate::Cache::parameters) then.
    #[must_use]
    pub fn command(self) -> Command {
        let numbers = [
            self.small_percent,
            self.uses_to_stay,
            self.has_ghosts.into(),
            self.ignores_bursts.into(),
            self.prefers_small.into(),
        ];
        let value = numbers.map(|number| number.to_string()).join(" ");
        let agreed = vec![(Parameters::SETTING.into(), value)];
        Command::Restarted(Box::new(Restarted::new(Vec::new(), agreed)))
    }

    /// `None` unless the command comes from [`Parameters::command`].
    #[must_use]
    pub fn of(command: &Command) -> Option<Parameters> {
        let Command::Restarted(restarted) = command else {
            return None;
        };
        let (_, value) = restarted
            .agreed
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
        read.are_possible().then_some(read)
    }
}

impl fmt::Display for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Parameters::USUAL {
            return f.write_str("plain S3-FIFO");
        }
        write!(f, "{}% for new keys", self.small_percent)?;
        let switches = [
            (!self.has_ghosts, "forgets evicted keys"),
            (self.ignores_bursts, "ignores bursts"),
            (self.prefers_small, "keeps small keys"),
        ];
        let mut set = switches.into_iter().filter(|(is_set, _)| *is_set);
        set.try_for_each(|(_, text)| write!(f, ", {text}"))
    }
}
