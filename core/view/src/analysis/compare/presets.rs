//! Ready-made comparisons, each phrased as a question. Each sets the load and the fault that it
//! needs to show a difference.

use super::variant::{BOTH, Pair, Variant, change};
use crate::model::{CompareField, CompareQuestion, SettingChange};

/// Each question, the changes that both sides get, and the further changes of side B.
#[rustfmt::skip]
const QUESTIONS: [(&str, &str, &str); 8] = [
    ("What does a crash of the leader cost?", "fault=none", "fault=crash-leader"),
    ("Are five servers slower than three?", "nodes=3", "nodes=5"),
    ("Do five servers survive two crashes?", "fault=crash-two nodes=3", "nodes=5"),
    ("What does a long election timeout cost?", "fault=crash-leader", "raft.election_timeout=1s"),
    ("How much faster are lease reads?", "workload.reads_percent=80% reads=quorum", "reads=lease"),
    ("What if the servers are far apart?", "", "network.latency=40ms"),
    ("What if the cache is too small?", "workload.reads_percent=80%", "cache.capacity_bytes=2kb"),
    ("Does LRU find more keys than S3-FIFO?", "workload.reads_percent=80% cache.capacity_bytes=2kb cache.policy=s3-fifo", "cache.policy=lru"),
];

fn changes(text: &str) -> impl Iterator<Item = SettingChange> {
    let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
    pairs.map(|(path, value)| change(path, value))
}

/// Returns the questions that apply to this scenario.
pub(super) fn of(base: &Variant, fields: &[CompareField]) -> Vec<CompareQuestion> {
    let is_new = |change: &SettingChange| {
        !fields
            .iter()
            .any(|field| field.path == change.path && field.value == change.value)
    };

    let mut questions = Vec::new();
    for (text, a, b) in QUESTIONS {
        let shared = changes("load=steady").chain(changes(a)).filter(is_new);
        let shared =
            shared.map(|setting| change(&format!("{BOTH}{}", setting.path), &setting.value));
        let changes = Vec::from_iter(shared.chain(changes(b)));
        if let Ok(pair) = Pair::new(base, &changes)
            && pair.variants[0] != pair.variants[1]
        {
            questions.push(CompareQuestion {
                text: text.into(),
                changes,
            });
        }
    }
    questions
}
