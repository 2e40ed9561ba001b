//! The size of a disk.

use core::fmt;
use core::ops::RangeInclusive;
use flotilla_types::{ConfigError, SettingKind, SettingValue};
use serde::{Deserialize, Serialize};

/// The size of a disk. Scenario files give a number of bytes, or "unlimited".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Capacity {
    #[default]
    Unlimited,
    Bytes(u64),
}

impl Capacity {
    /// Returns `None` if unlimited.
    #[must_use]
    pub fn bytes(self) -> Option<u64> {
        match self {
            Capacity::Unlimited => None,
            Capacity::Bytes(bytes) => Some(bytes),
        }
    }
}

const UNLIMITED: &str = "unlimited";

impl fmt::Display for Capacity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Capacity::Unlimited => f.write_str(UNLIMITED),
            Capacity::Bytes(bytes) => bytes.fmt(f),
        }
    }
}

impl SettingValue for Capacity {
    type Bound = u64;

    fn kind(unit: &str) -> SettingKind {
        SettingKind::of_number(unit)
    }

    fn read(text: &str) -> Result<Capacity, String> {
        if text.trim() == UNLIMITED {
            return Ok(Capacity::Unlimited);
        }
        let bytes = u64::read(text).map_err(|looks| format!("{looks}, or {UNLIMITED}"))?;
        Ok(Capacity::Bytes(bytes))
    }

    fn check(&self, field: &str, accepted: RangeInclusive<u64>) -> Result<(), ConfigError> {
        self.bytes()
            .map_or(Ok(()), |bytes| bytes.check(field, accepted))
    }
}
