//! What a comparison measures, and the words for it.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    Micros,
    Count,
    Ppm,
    /// A rate per second, in thousandths.
    PerSecond,
    Bytes,
}

macro_rules! measures {
    ($($measure:ident $unit:ident $name:literal $about:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Measure { $($measure,)* }

        impl Measure {
            pub const ALL: &[Measure] = &[$(Measure::$measure,)*];

            pub fn unit(self) -> Unit {
                match self { $(Measure::$measure => Unit::$unit,)* }
            }

            pub fn name_and_meaning(self) -> (&'static str, &'static str) {
                match self { $(Measure::$measure => ($name, $about),)* }
            }
        }
    };
}

// Programs find a measure by its index, so a new one goes to the end.
measures! {
    LongestWait Micros "Longest wait of a client" "From sending a command to its answer, for the slowest command of a run.";
    UsualWait Micros "Usual time to answer" "The median: half of a run's commands, reads and writes together, were answered within this time.";
    Elections Count "Elections" "New leaders after the first one.";
    Failed Count "Commands that failed" "They got an error, or never got an answer. A command whose retry succeeds has not failed.";
    CatchUp Micros "Time to catch up" "The longest time that a server was behind after it returned or joined.";
    ReadWait Micros "Usual time of a read" "The median: half of a run's reads were answered within this time.";
    WriteWait Micros "Usual time of a write" "The median: half of a run's writes were answered within this time.";
    Answers PerSecond "Answers per second" "Commands that succeeded, from the first request to the last answer. It can't exceed what the clients send.";
    HitRate Ppm "Hit rate" "The share of reads that found their key, over the whole run. The cache begins empty.";
    OutdatedReads Count "Outdated reads" "They missed a write of their key that was acknowledged before they were sent. Redis commands are not counted.";
    FailedChecks Count "Failed checks" "How many of the checks failed, such as that no acknowledged write is lost.";
    Messages PerSecond "Messages per second" "Between servers, heartbeats included.";
    Cached Bytes "Data in the cache" "The bytes of keys and values at the end of a run.";
    Leaderless Micros "Time without a leader" "The longest time in which no running leader reached a majority.";
    SlowWait Micros "99th percentile" "Of a run's commands, 99% were answered within this time.";
}

/// Formats a number with at most one decimal, and none from 10 on.
fn number(value: f64) -> String {
    let rounded = if value < 10.0 {
        (value * 10.0).round() / 10.0
    } else {
        value.round()
    };
    rounded.to_string()
}

impl Measure {
    /// Formats a value, given in the measure's `Unit`, for display.
    pub fn text(self, value: f64) -> String {
        match (self.unit(), value) {
            (Unit::Ppm, _) => format!("{}%", (value / 1e3).round() / 10.0),
            (_, 0.0) | (Unit::Count, ..1.0) => ((value * 100.0).round() / 100.0).to_string(),
            (Unit::Count, _) => number(value),
            (Unit::PerSecond, _) => number(value / 1e3),
            (Unit::Bytes, ..1_024.0) => format!("{} bytes", number(value)),
            (Unit::Bytes, _) => format!("{} KiB", number(value / 1_024.0)),
            (Unit::Micros, ..999_500.0) => format!("{} ms", number(value / 1e3)),
            (Unit::Micros, _) => format!("{} s", number(value / 1e6)),
        }
    }

    /// Describes the difference between the typical values of A and B:
    /// `the longest wait is 1 s instead of 520 ms`.
    pub fn claim(self, [a, b]: [f64; 2]) -> String {
        let values = format!("{} instead of {}", self.text(b), self.text(a));
        let amount = match b {
            0.0 => "no",
            _ if b < a => "fewer",
            _ if a == 0.0 && self != Measure::Elections => "some",
            _ => "more",
        };
        match self {
            Measure::LongestWait => format!("the longest wait is {values}"),
            Measure::UsualWait => format!("a usual answer takes {values}"),
            Measure::ReadWait => format!("a usual read takes {values}"),
            Measure::WriteWait => format!("a usual write takes {values}"),
            Measure::CatchUp => format!("catching up takes {values}"),
            Measure::Leaderless => format!("the time without a leader is {values}"),
            Measure::SlowWait => format!("the 99th percentile is {values}"),
            Measure::Answers => format!("clients get {values} answers a second"),
            Measure::Messages => format!("servers send {values} messages a second"),
            Measure::HitRate => format!("the hit rate is {values}"),
            Measure::Cached => format!("the cache holds {values}"),
            Measure::Elections => format!("there are {amount} elections"),
            Measure::Failed => format!("{amount} commands fail"),
            Measure::FailedChecks => format!("{amount} checks fail"),
            Measure::OutdatedReads => format!("{amount} reads are outdated"),
        }
    }
}
