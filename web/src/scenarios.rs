//! The scenarios of the menu: files of `tests/scenarios`, included in the build.

use flotilla_core::sim::{Scenario, ScenarioError};
use flotilla_core::view::ScenarioInfo;

macro_rules! menu {
    ($($group:literal: [$($id:literal),* $(,)?]),* $(,)?) => {
        &[$($(File {
            group: $group,
            id: $id,
            text: include_str!(concat!("../../tests/scenarios/", $id, ".toml")),
        }),*),*]
    };
}

pub(crate) struct File {
    group: &'static str,
    /// Its name in links.
    pub(crate) id: &'static str,
    pub(crate) text: &'static str,
}

/// All scenarios, in the order of the menu.
pub(crate) const ALL: &[File] = menu![
    "Elections": [
        "leader-crash",
        "return-with-pre-vote",
        "return-without-pre-vote",
        "transfer-under-load",
        "late-transfer",
        "leader-failure-under-load",
        "longest-log-wins",
    ],
    "Replication": [
        "follower-recovery",
        "log-conflict",
        "behind-a-compacted-log",
        "snapshot-in-pieces",
        "snapshots-in-turn",
        "concurrent-writes",
        "fifty-writes",
        "retry-storm",
    ],
    "Partitions": ["minority-leader", "symmetric-partition", "one-way-partition", "one-broken-link", "small-messages"],
    "Reads": ["four-ways-to-read", "lease-expiry"],
    "The cache": ["exactly-once", "expiry", "cache-aside", "full-cache-restarts", "job-queue"],
    "Your application": ["counted-twice", "own-lock", "job-disappears", "missed-message"],
    "A model that advises": [
        "model-advises",
        "model-slow",
        "model-silent",
        "model-down",
        "model-partial",
        "model-not-a-number",
        "model-out-of-range",
        "model-repeats",
        "model-invents",
        "model-lies",
    ],
    "Membership": ["growing-and-shrinking", "removing-the-leader", "distant-site", "rolling-restart"],
    "Disks that forget": [
        "wiped-disk",
        "older-disk",
        "one-old-disk",
        "old-disk-old-leader",
        "majority-forgot",
        "old-volumes",
        "log-lost",
        "log-lost-believed",
        "another-life",
        "another-life-believed",
        "both-followers-stale",
    ],
    "Stories": [
        "story-write",
        "story-crash",
        "story-catch-up",
        "story-reconcile",
        "story-conflict",
        "story-figure-7",
        "story-figure-8",
        "story-read",
        "lost-lock",
        "paused-lock-holder",
        "partial-partition",
        "slow-disk-elections",
        "hanging-disk",
        "two-data-centers",
        "never-catches-up",
    ],
    "Everything at once": ["rough-weather"],
];

/// Returns the name and the description of each scenario, for the menu.
pub(crate) fn infos() -> Result<Vec<ScenarioInfo>, ScenarioError> {
    ALL.iter().map(info).collect()
}

fn info(file: &File) -> Result<ScenarioInfo, ScenarioError> {
    let scenario = Scenario::parse(file.text)?;
    Ok(ScenarioInfo {
        group: file.group.into(),
        id: file.id.into(),
        name: scenario.name,
        about: scenario.about,
    })
}
