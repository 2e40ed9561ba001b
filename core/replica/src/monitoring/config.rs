//! The thresholds of alerts.

use flotilla_types::{Duration, settings};

settings! {
    /// When a server raises an alert. Alerts never change what it does.
    pub struct AlertsConfig {
        /// How long a member may have no leader. An election takes a few election timeouts, so a
        /// much lower value raises false alerts.
        leaderless: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How long a follower may send nothing before its leader counts it as unreachable.
        follower_silence: Duration = Duration::millis(500),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How many entries a follower may lack. Once it lacks more, it counts as behind until it
        /// lacks at most half as many.
        follower_lag: u64 = 100, in 1..=100_000_000, "entries";
        /// How long a follower may lack too many entries.
        follower_lag_for: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How long a server may apply nothing although there are committed entries.
        apply_stall: Duration = Duration::secs(1),
            in Duration::millis(1)..=Duration::secs(3_600);
        /// How full the disk may be.
        disk_percent: u64 = 90, in 1..=100, "percent";
        /// How long the alert about a jump of the server's own clock lasts.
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
