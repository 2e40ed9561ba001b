//! Settings of storage.

use flotilla_types::{ConfigError, Duration, Settings, settings};

settings! {
    /// The size of log segments, and the retention of quarantined files.
    pub struct Config {
        /// The size at which the write-ahead log starts a new segment file.
        segment_bytes: u64 = 64 << 10, in 256..=1 << 30, "bytes";
        /// The size limit for files that recovery has quarantined. Above it, a voter deletes the
        /// oldest ones.
        quarantine_bytes: u64 = 256 << 20, in 0..=1 << 40, "bytes";
        /// The minimum retention time for quarantined files, measured from startup.
        quarantine_age: Duration = Duration::secs(86_400),
            in Duration::ZERO..=Duration::secs(366 * 86_400);
    }
}

impl Config {
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_ranges()
    }
}
