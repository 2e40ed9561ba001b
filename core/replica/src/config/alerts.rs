//! The thresholds of alerts.

use flotilla_types::{Duration, settings};

settings! {
    /// Alert thresholds. Alerts never change a server's behavior.
    pub struct AlertsConfig {
        /// How long a member may have no leader before `no-leader` is raised. An election takes a
        /// few election timeouts, so a much lower value causes false alerts.
        leaderless: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How long a follower may be silent before the leader considers it unreachable.
        follower_silence: Duration = Duration::millis(500),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// The replication lag above which a follower counts as behind. It has caught up once its
        /// lag falls to half of this.
        follower_lag: u64 = 100, in 1..=100_000_000, "entries";
        /// How long a follower may be behind before `follower-behind` is raised.
        follower_lag_for: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How long committed entries may wait without any being applied before `apply-stalled` is
        /// raised.
        apply_stall: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// The disk usage above which `disk-nearly-full` is raised.
        disk_percent: u64 = 90, in 1..=100, "percent";
        /// How long `clock-jumped` stays raised after the server's clock jumps.
        clock_jump: Duration = Duration::secs(10),
            in Duration::millis(1)..=Duration::secs(3_600);
    }
}

#[cfg(test)]
mod tests {
    use super::AlertsConfig;
    use flotilla_types::{Duration, Settings};

    #[test]
    fn thresholds_have_ranges() {
        let accepts = |change: fn(&mut AlertsConfig)| {
            let mut config = AlertsConfig::default();
            change(&mut config);
            config.check_ranges().is_ok()
        };

        assert!(accepts(|_| {}));
        assert!(accepts(|config| config.disk_percent = 100));
        assert!(!accepts(|config| config.disk_percent = 101));
        assert!(!accepts(|config| config.follower_lag = 0));
        assert!(!accepts(|config| config.leaderless = Duration::ZERO));
        assert!(!accepts(|config| config.follower_silence = Duration::ZERO));
        assert!(!accepts(
            |config| config.follower_lag_for = Duration::secs(3_601)
        ));
        assert!(!accepts(|config| config.apply_stall = Duration::ZERO));
        assert!(!accepts(|config| config.clock_jump = Duration::ZERO));
    }
}
