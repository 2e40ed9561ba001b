//! The playground's data for comparing two variants of a scenario, A and B: what can be changed,
//! how each run went, and the result.

use super::{SettingChange, playground_types};
use flotilla_types::Instant;
use serde::{Deserialize, Serialize};

playground_types! {
    /// A run or an incident, and the settings that a comparison of it can change.
    pub struct CompareSubject {
        /// The input for `Experiment::new`. Its format may change between releases.
        pub encoded: String,
        pub fields: Vec<CompareField>,
        /// The paths of the fields that are most likely to matter.
        pub offered: Vec<String>,
        /// The scenario file. An incident of a recording has none.
        pub toml: Option<String>,
        pub questions: Vec<CompareQuestion>,
    }

    /// A comparison that is ready to run.
    pub struct CompareQuestion {
        pub text: String,
        pub changes: Vec<SettingChange>,
    }

    pub struct CompareField {
        /// The field's identifier: `raft.heartbeat_interval`, `link.n1-n2.delay`.
        pub path: String,
        pub name: String,
        pub about: String,
        /// The current value, as one would type it.
        pub value: String,
        /// The accepted values, if they are only a few words. Otherwise empty.
        pub choices: Vec<String>,
        /// The choices in words. Empty if they need none.
        pub labels: Vec<String>,
    }

    /// What is known of a comparison before its runs.
    #[derive(Deserialize)]
    pub struct CompareSetup {
        /// The settings of A and of B, in words.
        pub sides: [String; 2],
        pub has_change: bool,
        pub seeds: u32,
        /// The title of a recording's incident.
        pub incident: Option<String>,
        /// The measures of the real incident, in the order of `RunOutcome::measured`. Empty without
        /// an incident.
        pub real: Vec<Option<Measured>>,
        pub notes: Vec<String>,
        /// The changes to the scenario that A and B share, in words.
        #[serde(default)]
        pub shared: String,
        /// The set-up that A and B have in common, in phrases: `5 servers`, `no fault`.
        #[serde(default)]
        pub common: Vec<String>,
        /// Sentences about changes that are given twice or have no effect.
        #[serde(default)]
        pub warnings: Vec<String>,
        /// The ready-made question that these changes ask, if any.
        #[serde(default)]
        pub question: Option<String>,
        /// The side with lease reads, if the other differs only by asking a majority for its reads.
        #[serde(default)]
        pub lease_side: Option<usize>,
    }

    #[derive(Copy, Deserialize)]
    pub struct Measured {
        /// Microseconds, a count, bytes, a share in millionths, or a rate per second in
        /// thousandths.
        pub value: u64,
        /// The time in the run at which the measured wait or event begins.
        pub moment: u64,
    }

    #[derive(Deserialize)]
    pub struct RunOutcome {
        /// 0 for A, 1 for B.
        pub side: usize,
        pub seed: u32,
        /// The value of each measure, in the order of the report's rows.
        pub measured: Vec<Option<Measured>>,
        /// What was special about the run, each as the end of a sentence.
        pub remarks: Vec<String>,
    }

    pub struct CompareReport {
        pub headline: String,
        pub about: String,
        /// How the simulation differs from the recording, if it does.
        pub mismatch: Option<String>,
        /// What to try if the runs show no difference.
        pub advice: Option<String>,
        pub rows: Vec<MeasureRow>,
        pub notes: Vec<String>,
    }

    pub struct MeasureRow {
        pub name: String,
        pub about: String,
        /// `B is longer in 20 of 20 seeds`. Empty until all runs are done.
        pub verdict: String,
        /// Whether the runs show a difference.
        pub differs: bool,
        /// Whether the row is hidden at first, because it says little.
        pub is_folded: bool,
        /// The axis goes from 0 to this.
        pub scale: u64,
        /// The labels of the axis, at equal distances, from 0 to `scale`.
        pub ticks: Vec<String>,
        pub lines: Vec<MeasureLine>,
    }

    pub struct MeasureLine {
        /// `Real`, `A` or `B`.
        pub label: String,
        /// 0 for A, 1 for B, and none for the real incident.
        pub side: Option<usize>,
        /// The typical value of the runs, formatted: the mean if the measure is a count, or else
        /// the median.
        pub typical: String,
        /// One dot for each run, sorted by value.
        pub dots: Vec<RunDot>,
    }

    pub struct RunDot {
        pub seed: u32,
        pub value: u64,
        pub text: String,
        pub moment: u64,
    }
}

impl CompareField {
    #[must_use]
    pub fn new(path: &str, name: &str, about: &str, value: impl Into<String>) -> CompareField {
        CompareField {
            path: path.into(),
            name: name.into(),
            about: about.into(),
            value: value.into(),
            choices: Vec::new(),
            labels: Vec::new(),
        }
    }

    /// Sets the accepted values from pairs of a value and its label.
    #[must_use]
    pub fn with_choices(
        mut self,
        choices: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> CompareField {
        (self.choices, self.labels) = choices
            .into_iter()
            .map(|(choice, label)| (choice.into(), label.into()))
            .unzip();
        self
    }
}

impl Measured {
    #[must_use]
    pub fn at(moment: Instant, value: u64) -> Measured {
        let moment = moment.0;
        Measured { value, moment }
    }

    /// Returns `count` as a rate per second, in thousandths.
    #[must_use]
    pub fn rate(count: u64, from: Instant, until: Instant) -> Option<Measured> {
        let rate = (count * 1_000_000_000).checked_div(until.0.saturating_sub(from.0))?;
        Some(Measured::at(from, rate))
    }
}
