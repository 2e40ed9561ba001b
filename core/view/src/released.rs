//! What only callers of earlier releases use.

pub(crate) mod inspection;

use crate::journal::What;
use crate::model::{CacheEntryView, CommandView};
use crate::session::{Session, Stops, redis_keys};
use flotilla_types::Instant;

impl Session {
    /// The newest Redis commands on a key, at most `max`.
    #[must_use]
    pub fn commands_on(&self, key: &str, max: usize) -> Vec<CommandView> {
        let records = self.journal().records.iter().rev();
        let found = records.filter_map(|record| match &record.what {
            What::Asked(_, request) if redis_keys(request).iter().any(|it| it == key) => {
                Some(CommandView {
                    step: record.step(),
                    time: record.time.0,
                    text: request.to_string(),
                })
            }
            _ => None,
        });
        found.take(max).collect()
    }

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
