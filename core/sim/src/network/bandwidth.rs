//! How fast a link is.

use core::fmt;
use flotilla_types::Duration;
use serde::Serialize;

/// A speed in bits per second. Scenario files give it with a unit: "8 Mbit/s".
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct Bandwidth(#[cfg_attr(feature = "typescript", tsify(type = "string"))] pub u64);

const UNITS: [(&str, u64); 4] = [
    ("Gbit/s", 1_000_000_000),
    ("Mbit/s", 1_000_000),
    ("kbit/s", 1_000),
    ("bit/s", 1),
];

impl Bandwidth {
    pub const MIN: Bandwidth = Bandwidth(1_000);
    pub const MAX: Bandwidth = Bandwidth(1_000_000_000_000);

    /// Returns how long it takes to send `bytes`, rounded up.
    #[must_use]
    pub fn time_for(self, bytes: u64) -> Duration {
        Duration::micros((bytes * 8_000_000).div_ceil(self.0))
    }

    /// Returns how many bytes are sent in `time`, rounded down.
    #[must_use]
    pub(crate) fn bytes_in(self, time: Duration) -> u64 {
        let bytes = u128::from(self.0) * u128::from(time.as_micros()) / 8_000_000;
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }
}

impl fmt::Display for Bandwidth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = UNITS
            .iter()
            .find(|(_, unit)| self.0 >= *unit && self.0.is_multiple_of(*unit));
        let (name, unit) = whole.unwrap_or(&UNITS[3]);
        write!(f, "{} {name}", self.0 / unit)
    }
}

#[cfg(test)]
mod tests {
    use super::Bandwidth;

    #[test]
    fn a_bandwidth_is_written_in_the_largest_whole_unit() {
        let written = [1_500_000_000, 2_000].map(|bits| Bandwidth(bits).to_string());
        assert_eq!(written, ["1500 Mbit/s", "2 kbit/s"]);
    }
}
