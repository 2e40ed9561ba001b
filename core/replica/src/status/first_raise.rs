//! A cluster below [`Level::OLDEST`], from old directories or a backup, raises itself to that level
//! through its log. No server converts its own files, because it can't know what is committed.
//!
//! 1. The servers open their directories unchanged, and elect a leader.
//! 2. The leader commits and applies the entries of earlier terms, by the rules of their level.
//! 3. Once a majority has told it their calendar times, it proposes the raise, as one entry.
//! 4. Each server serves clients once it has applied that entry.
//!
//! Nothing but the log records the progress. After a crash, the next leader either has the entry
//! and applies it in step 2, or lacks it and proposes its own, which replaces it.

use super::StatusHandler;
use crate::io::Effects;
use crate::io::event::Event;
use crate::legacy::unfounded::{exceeds_maxmemory, settings_that_fit};
use flotilla_cache::Founding;
use flotilla_types::{CalendarTime, Instant, Level};

impl StatusHandler<'_> {
    /// Proposes the raise, if the cluster needs it and this leader can.
    pub(super) fn advance_first_raise(&mut self, now: Instant, out: &mut Effects) {
        let is_proposed = self.status.awaits_own_entry(self.shared);
        if !self.shared.awaits_first_raise()
            || is_proposed
            || !self.status.is_established(self.shared, now)
        {
            return;
        }

        let cache = &self.shared.cache;
        let began = Event::FirstRaiseBegan {
            from: cache.level(),
            to: Level::OLDEST,
            disables_maxmemory: cache.calendar().is_none() && exceeds_maxmemory(cache),
        };
        if self.raise_level(now, Level::OLDEST) {
            out.events.push(began);
        }
    }

    /// Returns the founding for a log that has entries, but no founding yet. It gives the cluster
    /// its settings and its calendar. Keys keep the lifetimes that they have left.
    pub(super) fn late_founding(&self, now: Instant, level: Level) -> Founding {
        let calendar = self
            .time
            .majority_calendar(self.shared, now)
            .or(self.time.own_calendar(now));
        let epoch = calendar
            .unwrap_or_default()
            .0
            .saturating_sub(self.time.exact_log_time(self.shared, now).0);

        let settings = settings_that_fit(&self.shared.cache);
        self.shared
            .draw_founding(level, CalendarTime(epoch), &settings)
    }
}
