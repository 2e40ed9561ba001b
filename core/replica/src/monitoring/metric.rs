//! The name, unit and meaning of each number of a server. The playground, the comparison of
//! servers, the charts and the documents read these tables.

use crate::telemetry::metrics::{FollowerMetrics, Metrics, RoleKind, Sent};
use flotilla_raft::Standing;
use flotilla_types::Duration;

/// A number or a word, taken from `T`.
pub struct Metric<T> {
    pub name: &'static str,
    /// Empty for words, indexes and plain counts.
    pub unit: &'static str,
    /// A description that is clear without the name.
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

/// Declares metrics. Each has a name for Prometheus, which never changes, and a label for display.
macro_rules! metrics {
    ($list:ident of $of:ty;
        $($id:ident as $exported:literal: $name:literal, $unit:literal, $help:literal, $value:expr;)*
    ) => {
        $(pub const $id: Metric<$of> = Metric {
            name: $name,
            unit: $unit,
            help: $help,
            value: $value,
        };)*

        /// The metrics with their names for Prometheus.
        pub const $list: &[(&str, Metric<$of>)] = &[$(($exported, $id)),*];
    };
}

metrics! { EXPORTED of Metrics;
    TERM as "term": "Term", "",
        "the latest election term that the server knows of",
        |of| Value::Number(of.term.0);
    ROLE as "role": "Role", "",
        "the server's role: follower, pre-candidate, candidate or leader",
        |of| Value::Word(of.role.name());
    STANDING as "member_as": "Member as", "",
        "the server's membership according to its own log, such as voter or learner",
        |of| Value::Word(standing(of.standing));
    LEADER as "leader": "Leader", "",
        "the leader that the server has recently heard from",
        |of| match of.leader {
            Some(leader) => Value::Text(leader.to_string()),
            None => Value::Word("none"),
        };
    ELECTIONS_STARTED as "elections_started_total": "Elections started", "",
        "elections started by this server since startup",
        |of| Value::Number(of.elections_started);
    ELECTIONS_WON as "elections_won_total": "Elections won", "",
        "elections won by this server since startup",
        |of| Value::Number(of.elections_won);
    LEADERS_SEEN as "leaders_seen_total": "Leaders seen", "",
        "leaders seen by this server since startup, one per term",
        |of| Value::Number(of.leaders_seen);
    WITHOUT_LEADER as "without_a_leader_seconds": "Without a leader", "ms",
        "how long the server has had no leader",
        |of| of.leaderless_for.map_or(Value::None, Value::Span);
    LEASE_LEFT as "lease_left_seconds": "Lease left", "ms",
        "time left on the leader's lease, during which it serves reads without contacting a quorum",
        |of| of.lease_left.map_or(Value::None, Value::Span);

    LAST as "last_entry": "Last entry", "",
        "index of the last log entry, whether or not it is on disk",
        |of| Value::Number(of.last.0);
    STORED as "stored": "Stored", "",
        "index of the last log entry fsynced to disk",
        |of| Value::Number(of.durable.0);
    COMMITTED as "committed": "Committed", "",
        "index of the last log entry known to be committed",
        |of| Value::Number(of.commit.0);
    APPLIED as "applied": "Applied", "",
        "index of the last log entry applied to the cache",
        |of| Value::Number(of.applied.0);
    NOT_APPLIED as "not_applied_yet_entries": "Not applied yet", "entries",
        "committed entries that are not applied yet",
        |of| Value::Number(of.apply_lag);
    LOG_ENTRIES as "entries_in_the_log": "Entries in the log", "entries",
        "log entries not yet compacted into a snapshot",
        |of| Value::Number(of.log_entries);
    LOG_BYTES as "log_in_memory_bytes": "Log in memory", "bytes",
        "size of the log entries held in memory",
        |of| Value::Number(of.log_bytes);
    UNCOMMITTED as "not_committed_yet_bytes": "Not committed yet", "bytes",
        "size of the leader's uncommitted entries",
        |of| Value::maybe(of.uncommitted_bytes);
    PROPOSALS as "writes_waiting": "Writes waiting", "",
        "writes waiting to be committed and applied",
        |of| Value::maybe(of.uncommitted_bytes.map(|_| of.proposals));
    READS as "reads_waiting": "Reads waiting", "",
        "reads waiting to be confirmed and served",
        |of| Value::Number(of.reads);
    RECEIVING as "snapshot_received_bytes": "Snapshot received", "bytes",
        "bytes of the leader's snapshot received so far",
        |of| Value::part(of.receiving);

    CACHE_KEYS as "keys": "Keys", "",
        "number of keys in the cache",
        |of| Value::Number(of.cache_keys);
    CACHE_BYTES as "cache_size_bytes": "Cache size", "bytes",
        "total size of all keys and values",
        |of| Value::Number(of.cache_bytes);
    SESSIONS as "sessions": "Sessions", "",
        "client sessions, which cache replies to deduplicate retries",
        |of| Value::Number(of.sessions);

    WAL_BYTES as "write_ahead_log_bytes": "Write-ahead log", "bytes",
        "total size of the write-ahead log's files",
        |of| Value::Number(of.wal_bytes);
    WAL_SEGMENTS as "segments": "Segments", "",
        "number of files in the write-ahead log",
        |of| Value::Number(of.wal_segments);
    LOG_WRITES as "log_writes": "Log writes", "",
        "log writes not yet fsynced to disk",
        |of| Value::Number(of.log_writes);
    LOG_RECORDS as "records_waiting": "Records waiting", "",
        "log records queued behind the write in progress",
        |of| Value::Number(of.log_records);
    SNAPSHOT_WRITES as "snapshot_writes": "Snapshot writes", "",
        "snapshot writes not yet fsynced to disk",
        |of| Value::Number(of.snapshot_writes);
}

metrics! { EXPORTED_PER_FOLLOWER of FollowerMetrics;
    MATCHED as "follower_has_stored": "Has stored", "",
        "index of the last entry that the follower has acknowledged (its match index)",
        |of| Value::maybe(of.matched.map(|at| at.0));
    BEHIND as "follower_behind_entries": "Behind", "entries",
        "the leader's entries that the follower has not acknowledged (its replication lag)",
        |of| Value::maybe(of.lag);
    HEARD as "follower_last_heard_seconds": "Last heard", "ms ago",
        "time since the leader last heard from the follower",
        |of| Value::Span(of.silence);
    APPENDS as "follower_appends_in_flight": "Appends in flight", "",
        "appends sent to the follower and not acknowledged yet",
        |of| Value::Number(of.inflight_appends);
    APPEND_BYTES as "follower_bytes_in_flight": "Bytes in flight", "bytes",
        "bytes sent to the follower and not acknowledged yet",
        |of| Value::Number(of.inflight_bytes);
    CLOCK_RATE as "follower_clock_rate": "Clock rate", "ppm",
        "how much faster the follower's clock runs than the leader's, in parts per million",
        |of| of.clock_rate.map_or(Value::None, |rate| {
            Value::Text(format!("{} to {}", rate.low_ppm, rate.high_ppm))
        });
    SENDING as "follower_snapshot_bytes": "Snapshot", "bytes",
        "bytes of the snapshot that the follower has received so far",
        |of| Value::part(of.sending);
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
