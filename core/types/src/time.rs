//! Times and durations in microseconds.

use core::fmt;
use core::ops::{Add, Sub};
use core::str::FromStr;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A time of one monotonic clock, in microseconds since its start.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Instant(pub u64);

impl Instant {
    pub const ZERO: Instant = Instant(0);

    /// Returns the time since `earlier`, or zero if that is later.
    #[must_use]
    pub fn since(self, earlier: Instant) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;
    fn add(self, rhs: Duration) -> Instant {
        Instant(self.0.saturating_add(rhs.0))
    }
}

impl Sub<Duration> for Instant {
    type Output = Instant;
    fn sub(self, rhs: Duration) -> Instant {
        Instant(self.0.saturating_sub(rhs.0))
    }
}

/// Written as seconds since the clock's start: `1.234567 s`.
impl fmt::Display for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:06} s", self.0 / 1_000_000, self.0 % 1_000_000)
    }
}

/// What a machine's calendar clock shows, in microseconds since 1970. It may be wrong, and may be
/// set.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[doc(alias = "wall clock")]
pub struct CalendarTime(pub u64);

impl CalendarTime {
    /// Returns the time since `earlier`, or zero if that is later.
    #[must_use]
    pub fn since(self, earlier: CalendarTime) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }
}

/// Stops at zero.
impl Sub<Duration> for CalendarTime {
    type Output = CalendarTime;
    fn sub(self, rhs: Duration) -> CalendarTime {
        CalendarTime(self.0.saturating_sub(rhs.0))
    }
}

impl Add<Duration> for CalendarTime {
    type Output = CalendarTime;
    fn add(self, rhs: Duration) -> CalendarTime {
        CalendarTime(self.0.saturating_add(rhs.0))
    }
}

/// The time by which keys and sessions expire, in microseconds. It comes from the log, never goes
/// back, and is the same on every server that has applied the same entries (dissertation, section
/// 6.3, "cluster time").
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct LogTime(pub u64);

impl LogTime {
    pub const ZERO: LogTime = LogTime(0);

    /// Returns the time since `earlier`, or zero if that is later.
    #[must_use]
    pub fn since(self, earlier: LogTime) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for LogTime {
    type Output = LogTime;
    fn add(self, rhs: Duration) -> LogTime {
        LogTime(self.0.saturating_add(rhs.0))
    }
}

/// Written as seconds: `1.234567 s`.
impl fmt::Display for LogTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&Instant(self.0), f)
    }
}

/// A duration in microseconds. Files name its unit: `"150ms"`, `"2s"`, `"80us"`, `"1.5s"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Duration(pub u64);

impl Duration {
    pub const ZERO: Duration = Duration(0);

    #[must_use]
    pub const fn times(self, factor: u64) -> Duration {
        Duration(self.0.saturating_mul(factor))
    }

    /// What a duration looks like, for error messages.
    pub const FORMAT: &str = "a number and its unit, one of us, ms, s, min: 150ms, 1.5s";

    #[must_use]
    pub const fn micros(n: u64) -> Duration {
        Duration(n)
    }

    #[must_use]
    pub const fn millis(n: u64) -> Duration {
        Duration(n * 1_000)
    }

    #[must_use]
    pub const fn secs(n: u64) -> Duration {
        Duration(n * 1_000_000)
    }

    #[must_use]
    pub const fn as_micros(self) -> u64 {
        self.0
    }
}

impl Add for Duration {
    type Output = Duration;
    fn add(self, rhs: Duration) -> Duration {
        Duration(self.0.saturating_add(rhs.0))
    }
}

/// Written in the largest unit that keeps it exact: `2s`, `150ms`, `1500us`.
impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => f.write_str("0ms"),
            us if us.is_multiple_of(1_000_000) => write!(f, "{}s", us / 1_000_000),
            us if us.is_multiple_of(1_000) => write!(f, "{}ms", us / 1_000),
            us => write!(f, "{us}us"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{given:?} is not a duration: write a number that is not negative and its unit, one of us, ms, s, min (\"150ms\", \"1.5s\")"
)]
pub struct DurationError {
    given: String,
}

impl FromStr for Duration {
    type Err = DurationError;

    fn from_str(text: &str) -> Result<Duration, DurationError> {
        crate::units::time(text).ok_or_else(|| DurationError {
            given: text.chars().take(40).collect(),
        })
    }
}

impl Serialize for Duration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Duration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        struct Visitor;
        impl serde::de::Visitor<'_> for Visitor {
            type Value = Duration;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a duration with its unit, as \"150ms\" or \"2s\"")
            }
            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Duration, E> {
                text.parse().map_err(E::custom)
            }
        }
        deserializer.deserialize_str(Visitor)
    }
}

/// Returns the earlier of two times, where `None` is never.
#[must_use]
pub fn earlier<T: Ord>(one: Option<T>, other: Option<T>) -> Option<T> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.min(other)),
        (one, other) => one.or(other),
    }
}

#[cfg(test)]
mod tests {
    use super::Duration;

    #[test]
    fn durations_read_back_what_they_write() {
        for us in [
            0,
            1,
            999,
            1_000,
            1_500,
            150_000,
            1_500_000,
            2_000_000,
            3_600_000_000,
        ] {
            let text = Duration(us).to_string();
            assert_eq!(text.parse(), Ok(Duration(us)), "{text}");
        }
    }
}
