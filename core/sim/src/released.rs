//! Closed types of release 0.2.0 that have an open successor. Only released functions take them.

use crate::nemesis::{RunMode, mode_named};

/// The modes that release 0.2.0 has. [`RunMode`] has all, and describes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Mode {
    Calm,
    FlakyNetwork,
    StorageTrouble,
    ClockTrouble,
    Storm,
    DisksBeyond,
    ClocksBeyond,
}

impl From<Mode> for RunMode {
    fn from(mode: Mode) -> RunMode {
        match mode {
            Mode::Calm => RunMode::Calm,
            Mode::FlakyNetwork => RunMode::FlakyNetwork,
            Mode::StorageTrouble => RunMode::StorageTrouble,
            Mode::ClockTrouble => RunMode::ClockTrouble,
            Mode::Storm => RunMode::Storm,
            Mode::DisksBeyond => RunMode::DisksBeyond,
            Mode::ClocksBeyond => RunMode::ClocksBeyond,
        }
    }
}

impl Mode {
    pub const ALL: [Mode; 7] = [
        Mode::Calm,
        Mode::FlakyNetwork,
        Mode::StorageTrouble,
        Mode::ClockTrouble,
        Mode::Storm,
        Mode::DisksBeyond,
        Mode::ClocksBeyond,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        RunMode::from(self).name()
    }

    /// # Errors
    /// If there is no such mode. The message lists all modes.
    pub fn named(name: &str) -> Result<Mode, String> {
        mode_named(&Mode::ALL, name)
    }

    #[must_use]
    pub fn description(self) -> &'static str {
        RunMode::from(self).description()
    }

    #[must_use]
    pub fn is_survivable(self) -> bool {
        RunMode::from(self).is_survivable()
    }
}
