//! Timeouts and limits, with units, defaults and accepted ranges.

use flotilla_types::{ConfigError, Duration, Settings, settings};

settings! {
    /// Timeouts and limits of one server. Any mixture of values in a cluster is safe, but a
    /// follower stays with a leader only if its election timeout exceeds that leader's heartbeat
    /// interval.
    pub struct Config {
        /// The minimum election timeout: how long a follower waits for a leader's message before it
        /// starts an election. Must be at least twice the heartbeat interval. Each timeout is
        /// random, between this and the maximum (Raft paper, section 5.2).
        election_timeout_min: Duration = Duration::millis(150),
            in Duration::millis(2)..=Duration::secs(60);
        /// The maximum election timeout. Must be greater than the minimum.
        election_timeout_max: Duration = Duration::millis(300),
            in Duration::millis(2)..=Duration::secs(120);
        /// How often an idle leader sends heartbeats.
        heartbeat_interval: Duration = Duration::millis(50),
            in Duration::millis(1)..=Duration::secs(30);
        /// The maximum payload size of an append message. The limit is lower on a slow link. One
        /// entry is always allowed, even if it exceeds the limit.
        append_bytes: u64 = 64 << 10, in 1..=64 << 20, "bytes";
        /// The maximum number of entries in an append message.
        append_entries: u64 = 256, in 1..=65_536, "entries";
        /// How many append messages may be in flight to one follower before the leader waits for an
        /// acknowledgement. The limit grows with the follower's round-trip time: each eighth of
        /// `election_timeout_min` adds this many messages.
        inflight_appends: u64 = 64, in 1..=65_536, "messages";
        /// The maximum payload size in flight to one follower. The limit is lower on a slow link.
        /// One append is always allowed, even if it exceeds the limit.
        inflight_bytes: u64 = 1 << 20, in 1..=1 << 30, "bytes";
        /// The maximum size of uncommitted entries. Beyond it, the leader applies backpressure by
        /// replying that it is busy. One batch is always allowed, even if it exceeds the limit. A
        /// write larger than `append_bytes` or 512 kB is queued.
        uncommitted_bytes: u64 = 16 << 20, in 1..=4 << 30, "bytes";
        /// The payload size of committed entries that a server applies in one step. Each operation,
        /// and each key that it evicts, counts as at least 64 bytes.
        apply_bytes: u64 = 64 << 20, in 1..=4 << 30, "bytes";
        /// The maximum size of a snapshot chunk, which is sent as one message.
        snapshot_chunk_bytes: u64 = 4 << 10, in 1..=64 << 20, "bytes";
        /// The maximum number of snapshot chunks in flight to one follower.
        snapshot_inflight: u64 = 4, in 1..=1_024, "messages";
        /// The rate limit for sending snapshots, shared by all followers.
        snapshot_bytes_per_second: u64 = 16 << 20, in 1_024..=1 << 40, "bytes";
        /// How many entries log compaction retains, so that a slightly lagging follower can catch
        /// up without a snapshot.
        trailing_entries: u64 = 16, in 0..=1_000_000, "entries";
        /// The maximum payload size of applied log entries kept in memory. The leader reads older
        /// entries from disk when a follower needs them.
        memory_bytes: u64 = 1 << 30, in 0..=1 << 40, "bytes";
        /// Whether a server asks for pre-votes before it starts an election in a new term
        /// (dissertation, section 9.6).
        pre_vote: bool = true;
        /// Whether a leader steps down after `election_timeout_max` without a quorum, and servers
        /// refuse to vote for `election_timeout_min` after hearing from a leader (dissertation,
        /// sections 4.2.3 and 6.2). Lease reads require this setting.
        check_quorum: bool = true;
        /// The maximum clock drift: how much faster or slower than true time a server's clock may
        /// run.
        clock_drift_ppm: u64 = 10_000, in 0..=500_000, "ppm";
        /// How late a timer may fire before the server assumes that its clock jumped. Leases are
        /// shortened by this amount. Must be at most half of `election_timeout_min`.
        clock_jump_bound: Duration = Duration::millis(20),
            in Duration::ZERO..=Duration::secs(30);
        /// The minimum interval over which the leader measures a follower's clock drift.
        clock_window: Duration = Duration::secs(5),
            in Duration::millis(100)..=Duration::secs(3_600);
        /// How long a leader waits for a leadership transfer to complete, once earlier writes are
        /// committed. It refuses proposals meanwhile.
        transfer_timeout: Duration = Duration::millis(300),
            in Duration::millis(1)..=Duration::secs(600);
        /// The maximum lag at which a learner counts as caught up. A larger lag is accepted if the
        /// missing entries were appended within the last two round trips.
        promotion_lag: u64 = 16, in 0..=1_000_000, "entries";
        /// Whether to avoid split votes: if two servers with equal logs request pre-votes from each
        /// other at the same time, only the server with the lower id is granted a pre-vote.
        break_ties: bool = false => skip;
        /// Whether a server distrusts its disk after each start, because that may be an old copy.
        /// It first asks the other servers what they have, for up to 2 s or five times
        /// `election_timeout_max`, and supports no candidate that lacks it.
        start_check: bool = false => skip;
    }
}

impl Config {
    /// Checks the range of each field, and the rules that tie fields together.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_ranges()?;

        let shortest = self.election_timeout_min;
        let longest = self.election_timeout_max;
        let heartbeat = self.heartbeat_interval;
        if shortest.as_micros() < heartbeat.as_micros() * 2 {
            return Err(ConfigError::new(
                "election_timeout_min",
                shortest,
                format!(
                    "at least twice heartbeat_interval ({heartbeat}), or followers start elections against a working leader"
                ),
            ));
        }

        if longest <= shortest {
            return Err(ConfigError::new(
                "election_timeout_max",
                longest,
                format!(
                    "above election_timeout_min ({shortest}), or votes may split again and again"
                ),
            ));
        }

        if self.clock_jump_bound.0 > shortest.0 / 2 {
            return Err(ConfigError::new(
                "clock_jump_bound",
                self.clock_jump_bound,
                format!(
                    "at most half of election_timeout_min ({shortest}), or no lease would be left"
                ),
            ));
        }
        Ok(())
    }

    /// How long a lease lasts, counted from when the leader sent the messages that a quorum
    /// answered. Followers wait `election_timeout_min` before they vote. On a fast clock that is
    /// over sooner than a leader with a slow clock assumes (dissertation, section 6.4.1).
    #[must_use]
    pub fn lease(&self) -> Duration {
        let wait = self.election_timeout_min.0;
        let ppm = self.clock_drift_ppm;
        let shortest_wait = wait.saturating_mul(1_000_000 - ppm) / (1_000_000 + ppm);
        Duration(shortest_wait.saturating_sub(self.clock_jump_bound.0))
    }
}

#[cfg(test)]
mod tests {
    use super::Config;
    use flotilla_types::Duration;

    #[test]
    fn the_defaults_are_accepted() {
        assert_eq!(Config::default().validate(), Ok(()));
    }

    /// A follower's fastest clock has counted `election_timeout_min` no earlier than a leader's
    /// slowest has counted the lease.
    #[test]
    fn the_lease_ends_before_any_follower_may_vote() {
        for ppm in [0, 500, 10_000, 500_000] {
            let config = Config {
                clock_drift_ppm: ppm,
                clock_jump_bound: Duration::ZERO,
                ..Config::default()
            };
            let true_time_of_lease = config.lease().0 as f64 / (1e6 - ppm as f64);
            let true_time_of_wait = 150_000.0 / (1e6 + ppm as f64);
            assert!(true_time_of_lease <= true_time_of_wait, "{ppm} ppm");
        }
        let default = Config::default().lease();
        assert_eq!(default, Duration::micros(127_029));
    }

    #[test]
    fn settings_at_their_bounds_are_accepted() {
        let config = Config {
            heartbeat_interval: Duration::millis(75),
            election_timeout_min: Duration::millis(150),
            election_timeout_max: Duration::micros(150_001),
            clock_jump_bound: Duration::millis(75),
            ..Config::default()
        };
        assert_eq!(config.validate(), Ok(()));
    }

    #[test]
    fn an_error_names_the_impossible_setting() {
        let refused = |change: fn(&mut Config)| {
            let mut config = Config::default();
            change(&mut config);
            config.validate().expect_err("out of range").field
        };

        assert_eq!(
            refused(|config| config.election_timeout_min = Duration::millis(60)),
            "election_timeout_min"
        );
        assert_eq!(
            refused(|config| config.election_timeout_max = Duration::millis(150)),
            "election_timeout_max"
        );
        assert_eq!(
            refused(|config| config.heartbeat_interval = Duration::ZERO),
            "heartbeat_interval"
        );
        assert_eq!(
            refused(|config| config.append_entries = 0),
            "append_entries"
        );
        assert_eq!(
            refused(|config| config.clock_drift_ppm = 600_000),
            "clock_drift_ppm"
        );
        assert_eq!(
            refused(|config| config.clock_jump_bound = Duration::millis(80)),
            "clock_jump_bound"
        );
        assert_eq!(
            refused(|config| config.snapshot_chunk_bytes = 0),
            "snapshot_chunk_bytes"
        );
    }
}
