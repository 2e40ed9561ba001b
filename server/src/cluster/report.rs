//! The report in which a server describes its state to the others and to `flotilla status`.

use super::announce::SentinelReport;
use super::catch_up::CatchUp;
use crate::settings::limits::Limits;
use flotilla_raft::{ReportedEntry, Standing};
use flotilla_replica::PeerReport;
use flotilla_replica::monitoring::{HealthReport, Times};
use flotilla_types::{ClusterId, Index, Level};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A server as it sees itself. `flotilla status --json` prints these.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    pub node: u32,
    /// Where the other servers reach it.
    pub address: String,
    /// Where it listens for clients.
    pub listen: String,
    pub sentinel: Option<SentinelReport>,
    pub version: String,
    pub level: u8,
    /// The highest level that its release can use. `None` for a server that has not reported.
    pub highest_level: Option<u8>,
    /// How many servers founded its cluster.
    pub founders: u32,
    pub role: String,
    /// Whether it is a voter, a learner and so on, in the words of `standing`.
    pub member_as: String,
    pub term: u64,
    pub leader: Option<u32>,
    /// The index of its last log entry.
    pub last: u64,
    pub committed: u64,
    pub applied: u64,
    pub keys: u64,
    /// Why it is not ready.
    pub not_ready: Option<String>,
    /// A committed entry that it lacks, and without which no candidate gets its vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lacked_commit: Option<ReportedEntry>,
    pub disk_used_bytes: u64,
    pub disk_capacity_bytes: u64,
    pub alerts: Vec<AlertReport>,
    pub voters: Vec<u32>,
    pub learners: Vec<u32>,
    /// A change of the members is not complete.
    pub is_changing: bool,
    /// On a leader, how many entries each follower lacks.
    pub lags: BTreeMap<u32, u64>,
    /// On a leader, the followers that are far behind.
    pub catching_up: BTreeMap<u32, CatchUp>,
    pub removed: Vec<u32>,
    /// Why it has no connection to these servers.
    pub unreachable: BTreeMap<u32, String>,
    /// With `bootstrap`: how many servers its settings list.
    pub bootstraps_with: Option<u32>,
    /// An id in hexadecimal, which tells apart clusters that were founded with the same settings.
    pub founding: Option<String>,
    /// When the oldest known directory of that founding was prepared, in seconds since 1970.
    pub founded_at: Option<u64>,
    /// The size of keys and values.
    pub data_bytes: Option<u64>,
    pub limits: Option<Limits>,
    /// When its certificate expires, in seconds since 1970.
    pub certificate_end: Option<u64>,
    /// The longer election timeout that it promised before its restart, while that still binds it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_promise_ms: Option<u64>,
    pub health: Option<HealthReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub times: Option<Times>,
}

impl Report {
    /// Returns a report with only the facts that are known before the replica starts.
    pub(crate) fn of_this_release() -> Report {
        Report {
            version: env!("CARGO_PKG_VERSION").into(),
            highest_level: Some(Level::NEWEST.number()),
            ..Report::default()
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AlertReport {
    pub name: String,
    pub severity: String,
    pub text: String,
}

impl From<&Report> for PeerReport {
    fn from(report: &Report) -> PeerReport {
        let mut peer = PeerReport::default();
        peer.last = Index(report.last);
        peer.commit = Index(report.committed);
        peer.leads = report.leader == Some(report.node);
        peer.has_vote = report.member_as == standing(Standing::Voter);
        peer.is_vote_on_hold = report.member_as == standing(Standing::VoteOnHold);
        peer.lacked_commit = report.lacked_commit;
        peer.founders = report.founders;
        peer.bootstraps_with = report.bootstraps_with;
        let founding = report.founding.as_deref();
        peer.founding = founding.and_then(|id| u64::from_str_radix(id, 16).ok().map(ClusterId));
        peer
    }
}

pub fn standing(standing: Standing) -> &'static str {
    match standing {
        Standing::Voter => "voter",
        Standing::Learner => "learner",
        Standing::NonMember => "non-member",
        // A voter that may have lost data, and whose vote does not count until it has caught up.
        Standing::VoteOnHold => "vote on hold",
    }
}
