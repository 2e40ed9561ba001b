//! The playground's data about sites, links with limits of their own, and each server's machine.
//! They appear on the stage, which is the drawing of the cluster.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct StageNetwork {
        /// The sites, sorted by their first servers.
        pub sites: Vec<StageSite>,
        /// The connection between each two sites, and the links that have limits of their own.
        pub links: Vec<StageLink>,
        /// The defaults from the scenario's `[network]`.
        pub usual: LinkValues,
        /// The sides of a partition, sorted by their first servers. Empty unless all links between
        /// the sides fail, and none within a side.
        pub sides: Vec<StageSide>,
        /// The ids of the messages in flight that are [blocked](super::MessageState::Blocked).
        pub blocked: Vec<u64>,
    }

    pub struct StageSide {
        pub servers: Vec<u32>,
        /// Whether it has a leader that can commit, or will elect one.
        pub majority: bool,
        /// Its share of the voters: `3 of 5`, `2 of 5 running here`.
        pub share: String,
        /// What it can do: `can write`, `no majority`.
        pub can: &'static str,
        /// Whether none of its servers runs.
        pub is_down: bool,
    }

    pub struct StageSite {
        pub name: String,
        pub servers: Vec<u32>,
        /// What it can do in a partition between sites, the longest form first:
        /// `3 of 5, can write`.
        pub labels: Vec<String>,
    }

    pub struct StageLink {
        pub ends: LinkEnds,
        pub own: LinkValues,
        /// The values of `own` in words: `45 ms`, `8 Mbit/s`.
        pub words: Vec<String>,
        /// Whether the opposite direction has other values.
        pub is_one_way: bool,
        /// The used share of its bandwidth, in the busier direction.
        pub busy_percent: u64,
        /// The traffic that saturates the link, if any: `the snapshot for n5`.
        pub filled_by: Option<String>,
        /// What it has carried lately, in sentences. Empty without a bandwidth.
        pub usage: String,
    }

    #[derive(Default)]
    pub struct LinkValues {
        /// The latency as in a scenario file, with a space before each unit: `2 ms to 8 ms`.
        pub latency: Option<String>,
        /// The median latency, in microseconds.
        pub delay: Option<u64>,
        /// In bits per second.
        pub bandwidth: Option<u64>,
        pub loss_ppm: Option<u32>,
    }

    pub struct StageServer {
        pub id: u32,
        pub disk_hangs: bool,
        /// Whether its disk was ever damaged or replaced. The checks of durability excuse that.
        pub was_disk_damaged: bool,
        /// What hangs while the rest of its disk works: `log writes`, `snapshot writes`,
        /// `disk reads`.
        pub hanging_parts: Vec<String>,
        /// The largest message that one of its links passes, in bytes.
        pub message_limit: Option<u64>,
        pub is_throttled: bool,
        pub catch_up: Option<CatchUpView>,
        /// Whether it was told to time out, which it will do as soon as it may.
        pub is_timeout_ordered: bool,
        /// Whether its log is new enough to win, while an election is to be expected.
        pub is_new_enough: Option<bool>,
    }

    /// The progress of a server that is far behind.
    pub struct CatchUpView {
        /// What it receives: `3rd snapshot`; empty while it gets entries, and once it has caught
        /// up.
        pub what: String,
        /// `3.8 of 10 MB`, `123 entries behind`, `caught up in 10.6 s`.
        pub text: String,
        /// Its progress; none once it has caught up.
        pub percent: Option<u64>,
        pub sentence: String,
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(untagged)]
pub enum LinkEnds {
    Servers { from: u32, to: u32 },
    Sites { from: String, to: String },
}
