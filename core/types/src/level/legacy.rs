//! The levels below [`Level::OLDEST`], which remain only in stored data.
//!
//! Only other modules named `legacy`, tables of declarations and tests name them.

use super::Level;

impl Level {
    /// Release 0.1.0, and a cache that has applied no founding: each server has its own settings.
    pub const ONE: Level = Level(1);
    /// Release 0.2.0: replicated settings, Redis commands, and log time that follows the calendar.
    pub const TWO: Level = Level(2);
    /// Release 0.3.0: further commands and corrected results.
    pub const THREE: Level = Level(3);
    /// Release 0.4.0: the policy `volatile-lru`, and reads that evict nothing.
    pub const FOUR: Level = Level(4);
    /// Release 0.5.0: partial writes count as less work.
    pub const FIVE: Level = Level(5);
    /// Release 0.6.0: `OBJECT`, and times to live above 100 years.
    pub const SIX: Level = Level(6);
    /// Release 0.7.0: keyspace notifications and compact collections.
    pub const SEVEN: Level = Level(7);
    /// Release 0.8.0: small collections count less memory.
    pub const EIGHT: Level = Level(8);
    /// Release 0.9.0: promises for leases, and confirmed followers.
    pub const NINE: Level = Level(9);
}
