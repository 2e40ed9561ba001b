//! Servers also compare what their caches contain. The digests of `applied_digest.rs` miss a value
//! that was restored wrongly and is only read, because no entry's result depends on it.
//!
//! The leader begins a round with an entry. Each server freezes its contents where it applies that
//! entry, and reads them over many steps. From then on, each of its answers to the leader has the
//! digest. So the leader judges anew once a second, as it does results, and neither a lost message
//! nor a new leader costs a round.

use super::ConsistencyCheck;
use crate::io::event::{ComparisonReason, Event};
use crate::io::{Discarded, Effects};
use crate::legacy::Rule;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::shared::Shared;
use flotilla_cache::{Cache, FrozenContents};
use flotilla_types::{Duration, Index, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// A server reads this much [work](FrozenContents::work) in each interval, which is 26 MB/s.
const PART_WORK: u64 = 256 << 10;
const PART_INTERVAL: Duration = Duration::millis(10);

/// How many bytes the server also reads for each one that is written. The frozen contents keep the
/// values that writes replace, and so the reading ends before an eighth of the memory is replaced.
const WORK_PER_WRITTEN: u64 = 8;
const MAX_STEP_WORK: u64 = 8 << 20;

/// How many bytes may be written during a round besides that eighth. Beyond them, the server gives
/// the round up.
const MEMORY_ALLOWED: u64 = 16 << 20;

/// The pause between two rounds: the longer of two times.
struct Pause {
    min: Duration,
    /// A multiple of the time that a reading takes.
    readings: u64,
}

const PAUSE: Pause = Pause {
    min: Duration::secs(60),
    readings: 10,
};

/// The shorter pause after a server has restored a snapshot. Verdicts on the last round need two
/// seconds.
const PAUSE_AFTER_RESTORE: Pause = Pause {
    min: Duration::secs(3),
    readings: 1,
};

/// What one server knows of the comparisons of contents.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Contents {
    /// The newest applied entry that began a round.
    round: Index,
    #[serde(skip)]
    reading: Option<Box<Reading>>,
    /// This server's digest of that round. Its `effects` are the digest of the contents.
    pub(super) own: Option<(Index, AppliedDigest)>,
    /// Whether the cache came from a snapshot, and was not read to its end since.
    is_restored: bool,
    /// Since when no round has kept this server busy. `None` until its level has comparisons.
    idle_since: Option<Instant>,
    /// For a leader: whether a member has restored a snapshot that the newest round did not read.
    is_wanted: bool,
    /// The newest round whose agreement this server has reported. It decides only an event.
    #[serde(skip)]
    agreed: Index,
}

/// A pass over the frozen contents that is in progress.
#[derive(Clone, Debug)]
struct Reading {
    contents: FrozenContents,
    /// [`AppliedDigest::entries`] at the round's entry. It lets the leader tell wrong contents,
    /// which a snapshot repairs, from a different log, which stops the server.
    entries: u64,
    /// [`Cache::memory_written`] at that entry, and the value at which the server gives up.
    written_before: u64,
    written_limit: u64,
    /// When it last read a part.
    read_at: Option<Instant>,
}

/// What a member adds to its answers.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct ContentReport {
    digest: Option<(Index, AppliedDigest)>,
    /// What it has applied, if it has restored a snapshot and needs a round.
    unread_at: Option<Index>,
}

impl Contents {
    /// Returns the state for a cache that came from a snapshot.
    pub(super) fn restored(cache: &Cache) -> Contents {
        Contents {
            is_restored: Rule::ContentsCompared.holds_at(cache.level()),
            ..Contents::default()
        }
    }

    fn is_reading(&self) -> bool {
        self.reading.is_some()
    }

    /// Ends the reading, and leaves it to the host to free the frozen contents.
    fn end_reading(&mut self, out: &mut Effects) {
        out.discarded
            .extend(self.reading.take().map(Discarded::new));
    }
}

impl Reading {
    /// The work that the writes so far ask for, and that is not done yet.
    fn owed(&self, cache: &Cache) -> u64 {
        let written = cache.memory_written().saturating_sub(self.written_before);
        (written * WORK_PER_WRITTEN).saturating_sub(self.contents.work())
    }
}

impl ConsistencyCheck {
    pub(crate) fn is_reading_contents(&self) -> bool {
        self.contents.is_reading()
    }

    /// Starts afresh, because a leader's snapshot has replaced the cache.
    pub(crate) fn on_install(&mut self, shared: &Shared, out: &mut Effects) {
        self.contents.end_reading(out);
        self.contents = Contents::restored(&shared.cache);
    }

    pub(crate) fn report_contents(&self, shared: &Shared) -> ContentReport {
        let contents = &self.contents;
        let is_unread = contents.is_restored && !contents.is_reading();
        ContentReport {
            digest: contents.own,
            unread_at: is_unread.then_some(shared.applied.index),
        }
    }

    pub(crate) fn hear_contents(&mut self, from: NodeId, report: ContentReport) {
        // A member that has not reached the newest round yet needs no further one.
        let contents = &mut self.contents;
        contents.is_wanted |= report.unread_at.is_some_and(|at| at >= contents.round);
        if let Some(digest) = report.digest {
            self.content_digests.add(from, digest);
        }
    }

    /// Freezes the contents, because the entry that was just applied begins a round.
    pub(crate) fn freeze_contents(&mut self, shared: &Shared, out: &mut Effects) {
        let cache = &shared.cache;
        let contents = &mut self.contents;
        contents.end_reading(out);
        contents.round = shared.applied.index;
        contents.own = None;
        contents.is_wanted = false;

        let written_before = cache.memory_written();
        contents.reading = Some(Box::new(Reading {
            contents: FrozenContents::of(cache),
            entries: shared.digest.entries,
            written_before,
            written_limit: written_before + MEMORY_ALLOWED + cache.memory() / WORK_PER_WRITTEN,
            read_at: None,
        }));
    }

    /// Gives the round up if writes have replaced too much. It runs after each entry, because one
    /// step may apply any number of them.
    pub(crate) fn bound_frozen_contents(&mut self, shared: &Shared, out: &mut Effects) {
        let reading = self.contents.reading.as_ref();
        if reading.is_some_and(|reading| shared.cache.memory_written() > reading.written_limit) {
            self.contents.end_reading(out);
            let index = self.contents.round;
            out.events.push(Event::ComparisonGivenUp { index });
        }
    }

    /// Returns when the next part of the contents must be read.
    pub(crate) fn read_contents_at(&self, shared: &Shared) -> Option<Instant> {
        let reading = self.contents.reading.as_ref()?;
        match reading.read_at {
            Some(last) if reading.owed(&shared.cache) == 0 => Some(last + PART_INTERVAL),
            _ => Some(shared.called_at),
        }
    }

    /// Reads the part of the frozen contents that is due, and keeps the digest after the last one.
    pub(crate) fn read_contents(&mut self, shared: &Shared, now: Instant, out: &mut Effects) {
        if !Rule::ContentsCompared.holds_at(shared.level()) {
            return;
        }

        let contents = &mut self.contents;
        // A repair needs the digests of the last round until its snapshot is written.
        let is_busy = contents.is_reading() || self.results.snapshot_wanted.is_some();
        contents.idle_since = match contents.idle_since {
            Some(since) if !is_busy => Some(since.min(now)),
            _ => Some(now),
        };

        let Some(reading) = &mut contents.reading else {
            return;
        };
        let mut work = reading.owed(&shared.cache).min(MAX_STEP_WORK);
        let is_part_due = reading
            .read_at
            .is_none_or(|last| !(last..last + PART_INTERVAL).contains(&now));
        if is_part_due {
            reading.read_at = Some(now);
            work = work.max(PART_WORK);
        }

        if let Some(effects) = reading.contents.read(work) {
            let entries = reading.entries;
            contents.own = Some((contents.round, AppliedDigest { entries, effects }));
            contents.is_restored = false;
            out.events.push(Event::ContentsRead {
                index: contents.round,
            });
            contents.end_reading(out);
        }
    }

    /// Reports, once for each round, that the digests which the leader has collected agree.
    pub(crate) fn report_agreement(&mut self, shared: &Shared, out: &mut Effects) {
        let digests = &self.content_digests;
        if digests.index > self.contents.agreed
            && let Some(servers) = digests.agreeing(shared.raft.membership().quorum())
        {
            let index = digests.index;
            self.contents.agreed = index;
            out.events.push(Event::ContentsAgree { index, servers });
        }
    }

    /// Returns why the leader should begin a round now, if it should. Entries must have been
    /// applied or a snapshot restored since the last one, so an idle cluster writes nothing.
    pub(crate) fn reason_to_compare(
        &self,
        shared: &Shared,
        now: Instant,
    ) -> Option<ComparisonReason> {
        let contents = &self.contents;
        let follows_restore = contents.is_wanted || contents.is_restored;
        let Pause { min, readings } = if follows_restore {
            PAUSE_AFTER_RESTORE
        } else if shared.applied.index > contents.round {
            PAUSE
        } else {
            return None;
        };

        let parts = FrozenContents::work_for(&shared.cache) / PART_WORK;
        let pause = min.max(Duration(readings * parts * PART_INTERVAL.0));
        let is_due = contents
            .idle_since
            .is_some_and(|since| now.since(since) >= pause);
        let begins =
            is_due && !contents.is_reading() && shared.raft.membership().members().len() > 1;
        if !begins {
            return None;
        }

        Some(if follows_restore {
            ComparisonReason::SnapshotRestored
        } else {
            ComparisonReason::EntriesApplied { pause }
        })
    }
}

#[cfg(test)]
mod tests;
