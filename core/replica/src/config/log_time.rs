//! The settings of log time, by which keys and sessions expire.

use flotilla_types::{Duration, settings};

settings! {
    /// How log time advances.
    pub struct LogTimeConfig {
        /// The precision of log time. Keys and sessions expire late by at most this much.
        resolution: Duration = Duration::millis(1),
            in Duration::micros(1)..=Duration::secs(86_400);
        /// The minimum interval between entries that only advance log time. It does not delay a
        /// read of an expired key.
        advance_interval: Duration = Duration::millis(100),
            in Duration::millis(1)..=Duration::secs(3_600);
    }
}
