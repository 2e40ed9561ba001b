//! What only callers of earlier releases use.

pub(crate) mod inspection;

use crate::model::CacheEntryView;
use crate::session::{Session, Stops};
use flotilla_types::Instant;

impl Session {
    /// [`Session::cache_rows`] without databases and members.
    #[must_use]
    pub fn cache_entries(&self, server: u32) -> Vec<CacheEntryView> {
        let rows = self.cache_rows(server).into_iter();
        rows.map(|row| row.entry).collect()
    }

    /// Runs until `time`, but stops when a message is in flight, or after `max_steps`. Returns true
    /// at `time` or a message, so that skipping idle time misses no message.
    pub fn run_until_message(&mut self, time: Instant, max_steps: u64) -> bool {
        let stops = Stops {
            message: true,
            ..Stops::default()
        };
        self.run_until_stop(time, stops, max_steps)
    }
}
