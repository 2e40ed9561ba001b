//! Ready-made comparisons, each phrased as a question. Each sets the load and the fault that it
//! needs to show a difference.

use super::measure::Measure;
use super::variant::{BOTH, Pair, Variant, change};
use flotilla_frame::model::{CompareField, CompareQuestion, SettingChange};

pub(super) struct Preset {
    pub text: &'static str,
    /// The changes that both sides get.
    both: &'static str,
    /// The further changes of side B.
    only_b: &'static str,
    /// The measures that concern the question. The first one decides the answer.
    pub measures: &'static [Measure],
    /// The answers if B has clearly less of that measure, about as much, and clearly more.
    pub answers: [&'static str; 3],
}

/// An open question has no answer in words, because the figures answer it.
const OPEN: [&str; 3] = [""; 3];

const PRESETS: [Preset; 8] = [
    Preset {
        text: "What does a crash of the leader cost?",
        both: "fault=none",
        only_b: "fault=crash-leader",
        measures: &[Measure::LongestWait, Measure::Leaderless],
        answers: OPEN,
    },
    Preset {
        text: "Are five servers slower than three?",
        both: "nodes=3",
        only_b: "nodes=5",
        measures: &[Measure::WriteWait, Measure::ReadWait, Measure::Messages],
        answers: ["No.", "Hardly.", "Yes."],
    },
    Preset {
        text: "Do five servers survive two crashes?",
        both: "fault=crash-two nodes=3",
        only_b: "nodes=5",
        measures: &[Measure::LongestWait, Measure::Leaderless],
        answers: ["Yes, the other three are a majority.", "", ""],
    },
    Preset {
        text: "What does a long election timeout cost?",
        both: "fault=crash-leader",
        only_b: "raft.election_timeout=1s",
        measures: &[Measure::LongestWait, Measure::Leaderless],
        answers: OPEN,
    },
    Preset {
        text: "How much faster are lease reads?",
        both: "workload.reads_percent=80% reads=quorum",
        only_b: "reads=lease",
        measures: &[Measure::ReadWait],
        answers: OPEN,
    },
    Preset {
        text: "What if the servers are far apart?",
        both: "",
        only_b: "network.latency=40ms",
        measures: &[Measure::WriteWait, Measure::ReadWait],
        answers: OPEN,
    },
    Preset {
        text: "What if the cache is too small?",
        both: "workload.reads_percent=80%",
        only_b: "cache.capacity_bytes=2kb",
        measures: &[Measure::HitRate],
        answers: OPEN,
    },
    Preset {
        text: "Does LRU find more keys than S3-FIFO?",
        both: "workload.reads_percent=80% cache.capacity_bytes=2kb cache.policy=s3-fifo",
        only_b: "cache.policy=lru",
        measures: &[Measure::HitRate],
        answers: ["No.", "Not clearly.", "Yes."],
    },
];

/// Finds a preset by the text of its question.
pub(super) fn named(text: &str) -> Option<&'static Preset> {
    PRESETS.iter().find(|preset| preset.text == text)
}

fn changes(text: &str) -> impl Iterator<Item = SettingChange> {
    let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
    pairs.map(|(path, value)| change(path, value))
}

impl Preset {
    /// Returns its changes, for a scenario with these fields.
    fn changes(&self, fields: &[CompareField]) -> Vec<SettingChange> {
        let is_new = |change: &SettingChange| {
            !fields
                .iter()
                .any(|field| field.path == change.path && field.value == change.value)
        };
        let shared = changes("load=steady")
            .chain(changes(self.both))
            .filter(is_new)
            .map(|setting| change(&format!("{BOTH}{}", setting.path), &setting.value));
        shared.chain(changes(self.only_b)).collect()
    }
}

/// Finds the preset that consists of these changes.
pub(super) fn asked_by(
    changes: &[SettingChange],
    fields: &[CompareField],
) -> Option<&'static Preset> {
    PRESETS
        .iter()
        .find(|preset| preset.changes(fields) == changes)
}

/// Returns the questions of the presets that apply to this scenario.
pub(super) fn of(base: &Variant, fields: &[CompareField]) -> Vec<CompareQuestion> {
    let mut questions = Vec::new();
    for preset in PRESETS {
        let changes = preset.changes(fields);
        if let Ok(pair) = Pair::new(base, &changes)
            && pair.variants[0] != pair.variants[1]
        {
            questions.push(CompareQuestion {
                text: preset.text.into(),
                changes,
            });
        }
    }
    questions
}
