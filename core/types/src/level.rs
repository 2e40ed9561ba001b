//! The feature level of a cluster, which lets servers of different releases work together.

mod legacy;

use core::fmt;
use serde::{Deserialize, Serialize};

/// Which commands, results, messages and formats a cluster may use. It is replicated state, and
/// only rises. The default is the newest level.
///
/// Servers serve clients from [`Level::OLDEST`] on. The lower levels remain in stored data, whose
/// entries are applied by the rules of their level: see `OldRule` in `flotilla_cache`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Level(u8);

impl Level {
    /// Release 0.10.0: appends prove the leader's history. Its servers can still be members.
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
        if 0 < number && number <= Level::NEWEST.0 {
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
