//! A workload: many random requests of a client.

use super::TimeSpan;
use super::action::ReadPath;
use super::model::bounds;
use super::schema::{Row, described};
use super::validate::check_text;
use super::value::Value;
use flotilla_replica::ClientId;
use flotilla_types::{ConfigError, Duration, check_range};
use serde::Serialize;
use strum::{IntoStaticStr, VariantArray, VariantNames};

described! {
    /// Each client draws from a random stream of its own.
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    pub struct Workload {
        /// All clients if omitted.
        pub client: Option<ClientId> = None,
        /// How long it lasts; until it is stopped if omitted.
        pub duration as "for": Option<TimeSpan> = None,
        /// Requests per second per client.
        pub rate: u64,
        /// The distribution of the intervals between requests.
        pub gaps: Gaps = Gaps::default(),
        /// The number of distinct keys.
        pub keys: u64,
        /// The key prefix, to which a number is appended.
        pub prefix: String = "k".into(),
        /// How keys are chosen.
        pub distribution: Distribution = Distribution::default(),
        /// For `zipf` and `shifting`, how much more popular the first keys are, in hundredths: the
        /// n-th key gets the first key's share divided by n to this power. 0 makes all keys equal.
        pub skew: u64 = 100,
        /// For `shifting`, how often another tenth of the keys becomes popular.
        pub shift_every: TimeSpan = Duration::secs(5),
        /// The smallest value, in bytes.
        pub value_least: u64 = 100,
        /// The largest value, in bytes. Each key has its own size.
        pub value_most: u64 = 100,
        /// Most values are near the smallest size and few near the largest. If false, all sizes are
        /// equally frequent.
        pub long_tail: bool = false,
        /// The percentage of requests that are reads. The rest are writes.
        pub reads_percent: u64 = 90,
        pub path: ReadPath = ReadPath::default(),
        /// A client sets a key that it did not find, as with a cache in front of a database.
        pub read_through: bool = false,
        /// When written keys expire; never if omitted.
        pub ttl: Option<TimeSpan> = None,
    }
}

/// The distribution of the intervals between requests.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    Serialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Gaps {
    /// As if many independent people sent them: mostly short, sometimes long.
    #[default]
    Exponential,
    /// Always the same.
    Constant,
}

/// How keys are chosen.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    Serialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Distribution {
    /// All keys are equally popular.
    Uniform,
    /// A few keys are very popular.
    #[default]
    Zipf,
    /// One after the other, then again from the first.
    Scan,
    /// A few keys are popular, and others after a while.
    Shifting,
}

impl Workload {
    /// Creates a workload with the default settings.
    #[must_use]
    pub fn new(rate: u64, keys: u64) -> Workload {
        let given = [("rate", rate), ("keys", keys)];
        let given = given.map(|(name, number)| (name.into(), Value::Integer(number as i64)));
        let workload = Workload::read_fields(Row::table(&given.into_iter().collect()));
        workload.expect("all other fields have defaults")
    }

    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        if let Some(duration) = self.duration {
            check_range("for", duration, Duration::micros(1), bounds::END)?;
        }
        check_range("rate", self.rate, 1, bounds::RATE)?;
        check_range("keys", self.keys, 1, bounds::KEYS)?;
        check_text("prefix", &self.prefix, 1, bounds::NAME)?;
        check_range("skew", self.skew, 0, bounds::SKEW)?;
        check_range(
            "shift_every",
            self.shift_every,
            Duration::millis(1),
            bounds::END,
        )?;
        let max = bounds::VALUE as u64;
        check_range("value_most", self.value_most, 0, max)?;
        check_range("value_least", self.value_least, 0, self.value_most)?;
        check_range("reads_percent", self.reads_percent, 0, 100)?;
        self.ttl.map_or(Ok(()), |ttl| {
            check_range("ttl", ttl, Duration::micros(1), bounds::TTL)
        })
    }

    /// Estimates how many operations one client sends. Returns 0 for a workload without an end,
    /// which the run's length limits.
    pub(super) fn operations(&self) -> u64 {
        let duration = self.duration.unwrap_or_default().as_micros();
        duration.saturating_mul(self.rate) / 1_000_000
    }
}
