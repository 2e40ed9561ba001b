//! The feature level of a cluster, which lets servers of different releases work together.

use core::fmt;
use serde::{Deserialize, Serialize};

/// Which commands, messages and formats a cluster may use. It is replicated state, and only rises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Level(u8);

impl Level {
    /// What release 0.1.0 can do. Its servers can be members.
    pub const ONE: Level = Level(1);
    /// Settings are replicated, log time follows the calendar, and servers compare their state.
    pub const TWO: Level = Level(2);
    /// Further commands and corrected results. Servers of release 0.2.0 can't be members.
    pub const THREE: Level = Level(3);
    /// The policy `volatile-lru`, and reads that evict nothing. Servers of release 0.3.0 can't be
    /// members.
    pub const FOUR: Level = Level(4);
    /// Partial writes count as less work. Servers of release 0.4.0 can't be members.
    pub const FIVE: Level = Level(5);
    /// `OBJECT`, and times to live above 100 years. Servers of release 0.5.0 can't be members.
    pub const SIX: Level = Level(6);
    /// Keyspace notifications and compact collections. Servers of release 0.6.0 can't be members.
    pub const SEVEN: Level = Level(7);
    /// Small collections count less memory. Servers of release 0.7.0 can't be members.
    pub const EIGHT: Level = Level(8);
    /// Promises for leases, and confirmed followers. Servers of release 0.8.0 can't be members.
    pub const NINE: Level = Level(9);
    /// Appends prove the leader's history. Servers of release 0.9.0 can't be members.
    pub const TEN: Level = Level(10);
    /// What release 0.11.0 adds. Servers of release 0.10.0 can't be members.
    pub const ELEVEN: Level = Level(11);
    /// The lowest level at which servers serve clients. A cluster below it raises itself first.
    pub const OLDEST: Level = Level::TEN;
    /// The highest level that this version supports.
    pub const NEWEST: Level = Level::ELEVEN;

    /// Returns the level with this number, or `None` if this version does not know it.
    #[must_use]
    pub const fn new(number: u8) -> Option<Level> {
        if Level::ONE.0 <= number && number <= Level::NEWEST.0 {
            Some(Level(number))
        } else {
            None
        }
    }

    #[must_use]
    pub const fn number(self) -> u8 {
        self.0
    }
}

impl Default for Level {
    fn default() -> Level {
        Level::NEWEST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
