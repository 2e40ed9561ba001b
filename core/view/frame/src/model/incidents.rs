//! The summary of a run, the commands that its clients sent, and an estimate for other settings.

use super::{Diagnosis, KeyName, Tone, playground_types};
use serde::{Deserialize, Serialize};

playground_types! {
    pub struct SummaryView {
        pub title: String,
        pub about: String,
        /// What the recording does not have.
        pub lacks: Vec<String>,
        pub end: u64,
        /// The bars of the chart, for equal parts of the time until `end`.
        pub bars: Vec<SummaryBar>,
        /// The wrong replies and then the failed checks, if there are any.
        pub findings: Vec<FindingGroup>,
        /// The alerts that servers raised, oldest first.
        pub alerts: Vec<AlertRow>,
        /// The incidents, the worst first.
        pub incidents: Vec<IncidentView>,
        /// How many smaller incidents are left out.
        pub more: usize,
        /// For the timeline: when commands failed or lost their replies.
        pub failures: Vec<FailureSpan>,
    }

    pub struct FindingGroup {
        /// `20 wrong replies`, `2 failed checks`.
        pub title: String,
        /// The oldest findings.
        pub findings: Vec<Finding>,
        /// How many later ones are left out.
        pub more: usize,
    }

    /// A wrong reply, or the first failure of a check.
    pub struct Finding {
        /// The event to ask Why? about.
        pub event: u64,
        pub time: u64,
        /// `c2 got nil for GET pet`, `Leader Completeness`.
        pub title: String,
        pub diagnosis: Diagnosis,
    }

    pub struct AlertRow {
        /// When it was first raised.
        pub time: u64,
        pub caption: String,
        pub times: usize,
    }

    pub struct FailureSpan {
        pub from: u64,
        pub until: u64,
        /// `547 errors`, `1 lost reply`.
        pub label: String,
    }

    #[derive(Default)]
    pub struct SummaryBar {
        /// The longest wait of the commands that were sent in this part.
        pub slowest: u64,
        /// The incident that made that command wait.
        pub incident: Option<usize>,
        /// How many commands ended in this part with an error, or lost their reply.
        pub failed: usize,
        /// The worst incident among those that made these commands fail.
        pub failed_by: Option<usize>,
    }

    pub struct IncidentView {
        pub title: String,
        /// How often the incident happened. `time`, the first line and the steps describe the worst
        /// occurrence.
        pub times: usize,
        pub time: u64,
        pub lines: Vec<Vec<Phrase>>,
        /// The steps of the incident, sorted by time.
        pub steps: Vec<IncidentStep>,
        /// The title and the steps' texts as phrases, where they quote users' data.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub marked: Vec<Vec<Phrase>>,
    }

    pub struct Phrase {
        pub text: String,
        /// The group of the incident's commands that the phrase links to, if any.
        pub commands: Option<Affected>,
        /// Whether it is a client's own text: a command, a reply or a name.
        pub is_code: bool,
    }

    #[derive(Copy, Deserialize)]
    pub enum Affected {
        Waited,
        AppliedWithoutReply,
        NotApplied,
        /// The reply was an error.
        Failed,
    }

    pub struct IncidentStep {
        pub time: u64,
        pub title: String,
        pub text: String,
        pub server: Option<u32>,
    }

    #[derive(Default, Deserialize)]
    pub struct SentQuery {
        /// The search text. Each of its words must be in the arguments, the reply, a script's calls
        /// or the connection's name.
        pub text: String,
        pub connection: Option<usize>,
        /// Selects the commands that an incident affected. The number is the incident's index in
        /// the latest summary.
        pub incident: Option<(usize, Affected)>,
        pub slowest_first: bool,
        /// How many rows to skip. Without it, the list has the rows around the moment shown, or the
        /// slowest.
        pub skip: Option<usize>,
        pub limit: usize,
    }

    pub struct SentList {
        pub rows: Vec<SentRow>,
        pub skipped: usize,
        pub total: usize,
        /// For a value that was searched: `At the end, job:17 is in the list mail.`
        pub whereabouts: Vec<Phrase>,
    }

    /// A command, with all that is known of it by the end of the run.
    pub struct SentRow {
        pub id: usize,
        pub time: u64,
        pub took: u64,
        pub connection: usize,
        /// The connection's name, or else its address.
        pub sender: String,
        pub server: Option<u32>,
        pub command: String,
        pub key: Option<KeyName>,
        /// The commands that a script has called.
        pub calls: Vec<String>,
        pub reply: String,
        /// `entry 13`, `never applied`.
        pub outcome: String,
        pub tone: Tone,
        /// Whether its time includes a wait that its client has asked for.
        pub blocks: bool,
    }

    pub struct LatestWrite {
        pub row: SentRow,
        /// When the last server so far applied it.
        pub applied_at: u64,
    }

    pub struct Waits {
        pub longest: u64,
        /// How many commands count as having waited.
        pub waited: usize,
        pub elections: u64,
    }
}
