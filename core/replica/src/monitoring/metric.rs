//! The name, unit and meaning of each number of a server. The page, the comparison of servers, the
//! charts and the documents read these tables.

use super::metrics::{FollowerMetrics, Metrics, RoleKind, Sent};
use flotilla_raft::Standing;
use flotilla_types::Duration;

/// A number or a word, taken from `T`.
pub struct Metric<T> {
    pub name: &'static str,
    /// Empty for words, indexes and plain counts.
    pub unit: &'static str,
    /// An explanation that continues the name.
    pub help: &'static str,
    pub value: fn(&T) -> Value,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// It has no meaning now, like a lease without a leader.
    None,
    Word(&'static str),
    Text(String),
    Number(u64),
    /// A time, which is shown in milliseconds.
    Span(Duration),
}

impl Value {
    fn maybe(number: Option<u64>) -> Value {
        number.map_or(Value::None, Value::Number)
    }

    fn part(sent: Option<Sent>) -> Value {
        sent.map_or(Value::None, |sent| {
            Value::Text(format!("{} of {}", sent.bytes, sent.total))
        })
    }
}

macro_rules! metrics {
    ($of:ty; $($id:ident: $name:literal, $unit:literal, $help:literal, $value:expr;)*) => {$(
        pub const $id: Metric<$of> = Metric {
            name: $name,
            unit: $unit,
            help: $help,
            value: $value,
        };
    )*};
}

metrics! { Metrics;
    TERM: "Term", "", "the number of the latest election that it knows of", |of| Value::Number(of.term.0);
    ROLE: "Role", "", "follower, pre-candidate, candidate or leader", |of| Value::Word(of.role.name());
    STANDING: "Member as", "", "according to its own log", |of| Value::Word(standing(of.standing));
    LEADER: "Leader", "", "according to what it has heard recently", |of| match of.leader {
        Some(leader) => Value::Text(leader.to_string()),
        None => Value::Word("none"),
    };
    ELECTIONS_STARTED: "Elections started", "", "since it started", |of| Value::Number(of.elections_started);
    ELECTIONS_WON: "Elections won", "", "since it started", |of| Value::Number(of.elections_won);
    LEADERS_SEEN: "Leaders seen", "", "one for each term, since it started", |of| Value::Number(of.leaders_seen);
    WITHOUT_LEADER: "Without a leader", "ms", "how long it has known of none", |of| of.leaderless_for.map_or(Value::None, Value::Span);
    LEASE_LEFT: "Lease left", "ms", "how long it may answer reads alone", |of| {
        of.lease_left.map_or(Value::None, Value::Span)
    };

    LAST: "Last entry", "", "where its log ends, stored or not", |of| Value::Number(of.last.0);
    STORED: "Stored", "", "up to this entry, its log is on disk", |of| Value::Number(of.durable.0);
    COMMITTED: "Committed", "", "up to this entry, it knows that a majority has stored the log", |of| {
        Value::Number(of.commit.0)
    };
    APPLIED: "Applied", "", "up to this entry, its cache has carried out the log", |of| Value::Number(of.applied.0);
    NOT_APPLIED: "Not applied yet", "entries", "committed ones", |of| Value::Number(of.apply_lag);
    LOG_ENTRIES: "Entries in the log", "entries", "without those that a snapshot has replaced", |of| {
        Value::Number(of.log_entries)
    };
    LOG_BYTES: "Log in memory", "bytes", "the data of its newest entries", |of| Value::Number(of.log_bytes);
    UNCOMMITTED: "Not committed yet", "bytes", "the data of a leader's entries that wait for a majority", |of| Value::maybe(of.uncommitted_bytes);
    PROPOSALS: "Writes waiting", "", "to be committed and applied", |of| {
        Value::maybe(of.uncommitted_bytes.map(|_| of.proposals))
    };
    READS: "Reads waiting", "", "to be confirmed and answered", |of| Value::Number(of.reads);
    RECEIVING: "Snapshot received", "bytes", "the part that has arrived from the leader", |of| Value::part(of.receiving);

    CACHE_KEYS: "Keys", "", "in its cache", |of| Value::Number(of.cache_keys);
    CACHE_BYTES: "Cache size", "bytes", "all keys and values", |of| Value::Number(of.cache_bytes);
    SESSIONS: "Sessions", "", "clients whose answers it remembers", |of| Value::Number(of.sessions);

    WAL_BYTES: "Write-ahead log", "bytes", "the size of the log's files", |of| Value::Number(of.wal_bytes);
    WAL_SEGMENTS: "Segments", "", "files of the write-ahead log", |of| Value::Number(of.wal_segments);
    LOG_WRITES: "Log writes", "", "not stored yet", |of| Value::Number(of.log_writes);
    LOG_RECORDS: "Records waiting", "", "for the write in progress", |of| Value::Number(of.log_records);
    SNAPSHOT_WRITES: "Snapshot writes", "", "not stored yet", |of| Value::Number(of.snapshot_writes);
}

metrics! { FollowerMetrics;
    MATCHED: "Has stored", "", "up to this entry", |of| Value::maybe(of.matched.map(|at| at.0));
    BEHIND: "Behind", "entries", "the leader's entries that it has not confirmed", |of| Value::maybe(of.lag);
    HEARD: "Last heard", "ms ago", "the time since its last message to the leader", |of| Value::Span(of.silence);
    APPENDS: "Appends in flight", "", "sent to it, and not answered yet", |of| Value::Number(of.inflight_appends);
    APPEND_BYTES: "Bytes in flight", "bytes", "the data of its unanswered appends", |of| Value::Number(of.inflight_bytes);
    CLOCK_RATE: "Clock rate", "ppm", "how much faster than the leader's clock it runs", |of| {
        of.clock_rate.map_or(Value::None, |rate| {
            Value::Text(format!("{} to {}", rate.low_ppm, rate.high_ppm))
        })
    };
    SENDING: "Snapshot", "bytes", "how far the transfer to it has come", |of| Value::part(of.sending);
}

/// A server's metrics, under the headings with which they are shown.
pub const GROUPS: [(&str, &[Metric<Metrics>]); 4] = [
    (
        "Leadership",
        &[
            TERM,
            ROLE,
            STANDING,
            LEADER,
            ELECTIONS_STARTED,
            ELECTIONS_WON,
            LEADERS_SEEN,
            WITHOUT_LEADER,
            LEASE_LEFT,
        ],
    ),
    (
        "Log",
        &[
            LAST,
            STORED,
            COMMITTED,
            APPLIED,
            NOT_APPLIED,
            LOG_ENTRIES,
            LOG_BYTES,
            UNCOMMITTED,
            PROPOSALS,
            READS,
            RECEIVING,
        ],
    ),
    ("Cache", &[CACHE_KEYS, CACHE_BYTES, SESSIONS]),
    (
        "Disk",
        &[
            WAL_BYTES,
            WAL_SEGMENTS,
            LOG_WRITES,
            LOG_RECORDS,
            SNAPSHOT_WRITES,
        ],
    ),
];

/// What a leader knows of each follower.
pub const OF_FOLLOWER: &[Metric<FollowerMetrics>] = &[
    MATCHED,
    BEHIND,
    HEARD,
    APPENDS,
    APPEND_BYTES,
    CLOCK_RATE,
    SENDING,
];

impl RoleKind {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            RoleKind::Follower => "follower",
            RoleKind::PreCandidate => "pre-candidate",
            RoleKind::Candidate => "candidate",
            RoleKind::Leader => "leader",
        }
    }
}

fn standing(standing: Standing) -> &'static str {
    match standing {
        Standing::Voter => "voter",
        Standing::Learner => "learner",
        Standing::NonMember => "non-member",
        Standing::VoteOnHold => "voter, its vote on hold",
    }
}
