//! The modes of random runs in release 0.2.0, and the faults in 0.3.0, kept for their callers.

use crate::internal as open;
use crate::nemesis::{FaultyRun, RunMode, mode_named};
use flotilla_types::{Mutants, released};

released! {
    /// A fault that the nemesis can inject.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum FaultKind from open::FaultKind;
}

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

impl FaultyRun {
    /// [`FaultyRun::in_mode`] for a mode of release 0.2.0.
    #[must_use]
    pub fn new(mode: Mode, seed: u64, mutants: Mutants) -> FaultyRun {
        FaultyRun::in_mode(mode.into(), seed, mutants)
    }
}
