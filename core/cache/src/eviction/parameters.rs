//! The parameters of S3-FIFO that the learned policy chooses. In S3-FIFO, a new key enters a small
//! queue. When it reaches the end, it moves to the main queue if it was used often enough, and is
//! evicted otherwise.

use core::fmt;
use serde::{Deserialize, Serialize};

/// The tunable values of S3-FIFO. The default is S3-FIFO as it was published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Parameters {
    /// The small queue's share of the cache.
    pub small_percent: u8,
    /// How many uses move a key from the small queue to the main one.
    pub uses_to_stay: u8,
    /// Whether evicted keys are remembered, so that one that returns enters the main queue at once.
    pub has_ghosts: bool,
    /// Whether uses in the newest quarter of the small queue are ignored. A burst says little about
    /// later use.
    pub ignores_bursts: bool,
    /// Whether small keys stay more easily than large ones. A key of half the mean size gets one
    /// use for free, one of a quarter gets two, and so on. A key of twice the mean size needs one
    /// extra use to stay, one of four times needs two, and so on.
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

    pub(crate) fn are_valid(self) -> bool {
        self.small_percent <= 100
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
