//! A *checkpoint* lets a recording begin while a server runs. It has the whole state of a running
//! replica: role, progress, timers, random generator, and all that waits.
//!
//! It is encoded by position, in the layout of `format.rs`, so a stored struct must keep its fields
//! and their order. A level or a release that stores more does so behind a mark of its own, so
//! earlier checkpoints keep their bytes.

use super::{encode, format, take};
use crate::consistency_check::{self, ConsistencyCheck};
use crate::eviction::Eviction;
use crate::monitoring::Monitoring;
use crate::persistence::snapshots;
use crate::persistence::snapshots::Snapshots;
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::status::{Heard, HeldRequests, Statuses};
use crate::time::Time;
use crate::{Config, DiskQueue, Member, Replica, WriteId, time};
use bytes::Bytes;
use flotilla_cache::{Cache, SnapshotWriter};
use flotilla_raft::Output;
use flotilla_types::{Level, Mutants, Release};
use std::iter;
use std::sync::Arc;

/// The mark before [`format::LevelThree`]. The cache's snapshot may stand at the same place, but it
/// begins with the number of its format, and no format has these bytes.
const LEVEL_THREE: &[u8] = &[0, 0];

/// The mark before [`format::ReleaseFour`]. No snapshot has this format either.
const RELEASE_FOUR: &[u8] = &[0, 4];

/// The mark before [`format::ReleaseFive`].
const RELEASE_FIVE: &[u8] = &[0, 5];

/// The mark before [`format::ReleaseEight`].
const RELEASE_EIGHT: &[u8] = &[0, 8];

/// The mark before [`format::ReleaseNine`].
const RELEASE_NINE: &[u8] = &[0, 9];

/// The mark before [`format::ReleaseTen`].
const RELEASE_TEN: &[u8] = &[0, 10];

/// The size of a piece, small enough to stay in the processor's cache until it is copied.
const PIECE_BYTES: usize = 32 << 10;

impl Replica {
    /// The bytes of [`Replica::checkpoint`], for a host that keeps no whole copy of them.
    #[must_use]
    pub fn checkpoint_pieces(&self) -> Option<impl Iterator<Item = Bytes> + use<>> {
        if !self.has_checkpoint() {
            return None;
        }

        let (stored, level_three) = self.stored();
        let mut head = Vec::new();
        encode(&stored, &mut head);
        if self.level() >= Level::THREE {
            head.extend_from_slice(LEVEL_THREE);
            encode(&level_three, &mut head);
        }
        if self.shared.release >= Release::V0_4 {
            head.extend_from_slice(RELEASE_FOUR);
            encode(&self.release_four(), &mut head);
        }
        if self.shared.release >= Release::V0_5 {
            head.extend_from_slice(RELEASE_FIVE);
            encode(&self.release_five(), &mut head);
        }
        if self.shared.release >= Release::V0_8 {
            head.extend_from_slice(RELEASE_EIGHT);
            encode(&self.release_eight(), &mut head);
        }
        if self.shared.release >= Release::V0_9 {
            head.extend_from_slice(RELEASE_NINE);
            encode(&self.release_nine(), &mut head);
        }
        if self.shared.release >= Release::V0_10 {
            head.extend_from_slice(RELEASE_TEN);
            encode(&self.release_ten(), &mut head);
        }

        let mut writer = SnapshotWriter::new(&self.shared.cache);
        let pieces = iter::from_fn(move || writer.next_piece(PIECE_BYTES));
        Some(iter::once(Bytes::from(head)).chain(pieces))
    }

    /// Encodes the whole state. Returns `None` unless [`Replica::has_checkpoint`]. It takes as long
    /// as a snapshot, so encode a clone in another thread.
    #[must_use]
    pub fn checkpoint(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.checkpoint_pieces()?
            .for_each(|piece| bytes.extend_from_slice(&piece));
        Some(bytes)
    }

    /// Tells whether a checkpoint can be made now. It can't while the server writes or installs a
    /// snapshot, while it reads its contents for a comparison, and once it stops.
    #[must_use]
    pub fn has_checkpoint(&self) -> bool {
        self.snapshots.is_idle()
            && !self.consistency.is_reading_contents()
            && self.shared.shutdown.is_none()
            && !self.shared.has_stopped()
    }

    /// Returns the write to the log that is in progress.
    #[must_use]
    pub fn log_write(&self) -> Option<WriteId> {
        let queue = DiskQueue::Log;
        self.shared
            .log_queue
            .in_progress()
            .map(|number| WriteId { queue, number })
    }

    /// Replaces the settings and the injected bugs, for a simulation that takes over a recorded
    /// server. The cache and the log's files keep their settings.
    pub fn configure(&mut self, config: Arc<Config>, mutants: Mutants) {
        self.shared
            .raft
            .configure(Arc::new(config.raft.clone()), mutants);
        self.shared.config = config;

        // With an injected bug, a server doesn't keep the history of its log.
        if !self.shared.has_guards() {
            self.shared.reset_history();
        }
        self.shared.member.mutants = mutants;
    }

    fn release_four(&self) -> format::ReleaseFour {
        format::ReleaseFour {
            raft: self.shared.raft.release_four(),
            disk_stall: self.disk_stall.clone(),
        }
    }

    fn release_five(&self) -> format::ReleaseFive {
        let slow = self.status.heard.iter().filter(|(_, heard)| heard.was_slow);
        format::ReleaseFive {
            raft: self.shared.raft.release_five(),
            stalls: self.stalls.clone(),
            heard_slowly: slow.map(|(node, _)| *node).collect(),
        }
    }

    fn release_eight(&self) -> format::ReleaseEight {
        format::ReleaseEight {
            flush_budget: self.eviction.flush_budget(),
        }
    }

    fn release_nine(&self) -> format::ReleaseNine {
        format::ReleaseNine {
            raft: self.shared.raft.release_nine(),
            promise: self.promise.clone(),
            confirmation: self.confirmation.clone(),
        }
    }

    fn release_ten(&self) -> format::ReleaseTen {
        format::ReleaseTen {
            history: self.shared.history.clone(),
            match_times: self.confirmation.times,
        }
    }

    /// Gathers the state of all parts into the layout of a checkpoint.
    fn stored(&self) -> (format::Replica, format::LevelThree) {
        let shared = &self.shared;
        let status = self.status.clone();
        let time = self.time.stored();
        let snapshots = self.snapshots.stored();
        let consistency = self.consistency.stored();
        let (read_digest, model_client, shadows) = self.eviction.stored();
        let (observations, key_stats) = self.monitoring.stored();

        let heard = status.heard.into_iter().map(|(node, heard)| {
            let heard = format::Heard {
                at: heard.at,
                highest_level: heard.highest_level,
                reading: time.readings.get(&node).copied(),
                settings: heard.settings,
            };
            (node, heard)
        });
        let status = format::Statuses {
            own_settings: status.own_settings,
            knows_time: time.is_known,
            knew_time: time.was_known,
            report_settings_at: status.report_settings_at,
            leads: status.leads,
            period: status.period,
            next_round: status.next_round,
            heard: heard.collect(),
            has_news: status.has_news,
            proposed: status.proposed,
            held: status.held.into_requests(),
            raising: status.raising,
            digests: consistency.result_digests,
            calendars_disagree: time.calendars_disagree,
        };

        let stored = format::Replica {
            raft: shared.raft.clone(),
            key_stats,
            applied: shared.applied,
            digest: shared.digest,
            bootstrap_state: shared.bootstrap_state.clone(),
            foundings: shared.foundings,
            calendar: time.calendar,
            status,
            consistency: consistency.results,
            has_more_to_apply: shared.has_more_to_apply,
            applied_bytes: snapshots.applied_bytes,
            log_clock: time.log_clock,
            called_at: shared.called_at,
            log_queue: shared.log_queue.clone(),
            snapshot_queue: snapshots.queue,
            backpressure: snapshots.backpressure,
            quarantine: self.quarantine.clone(),
            unnamed: snapshots.unnamed,
            proposals: self.proposals.clone(),
            reads: self.reads.clone(),
            time_advance: time.advance,
            read_digest,
            model_client,
            snapshot_at: snapshots.taken_at,
            snapshot_refusals: snapshots.refusals,
            observations,
        };

        let level_three = format::LevelThree {
            contents: consistency.contents,
            content_digests: consistency.content_digests,
            follower_time: time.follower,
            commit_waits_since: shared.log_queue.commit_waits_since,
            applied_work: snapshots.applied_work,
            shadows,
        };
        (stored, level_three)
    }

    /// Decodes a checkpoint. Returns `None` if this release can't read it.
    pub(crate) fn from_checkpoint(
        config: Arc<Config>,
        member: Member,
        release: Release,
        mut bytes: &[u8],
    ) -> Option<Replica> {
        let mut stored: format::Replica = take(&mut bytes)?;
        let mut level_three = format::LevelThree::default();
        if let Some(rest) = bytes.strip_prefix(LEVEL_THREE) {
            bytes = rest;
            level_three = take(&mut bytes)?;
        }

        stored.raft.set_release(release);
        let mut release_four = format::ReleaseFour::default();
        if let Some(rest) = bytes.strip_prefix(RELEASE_FOUR) {
            bytes = rest;
            release_four = take(&mut bytes)?;
            stored.raft.restore_release_four(release_four.raft);
        }

        let mut release_five = format::ReleaseFive::default();
        if let Some(rest) = bytes.strip_prefix(RELEASE_FIVE) {
            bytes = rest;
            release_five = take(&mut bytes)?;
            stored.raft.restore_release_five(&release_five.raft);
        }

        let mut release_eight = format::ReleaseEight::default();
        if let Some(rest) = bytes.strip_prefix(RELEASE_EIGHT) {
            bytes = rest;
            release_eight = take(&mut bytes)?;
        }

        let mut release_nine = format::ReleaseNine::default();
        if let Some(rest) = bytes.strip_prefix(RELEASE_NINE) {
            bytes = rest;
            release_nine = take(&mut bytes)?;
            stored.raft.restore_release_nine(release_nine.raft);
        }

        let mut release_ten = format::ReleaseTen::default();
        if let Some(rest) = bytes.strip_prefix(RELEASE_TEN) {
            bytes = rest;
            release_ten = take(&mut bytes)?;
        }

        // Hand the stored fields back to the parts that own them.
        release_nine.confirmation.times = release_ten.match_times;
        stored.log_queue.commit_waits_since = level_three.commit_waits_since;
        let status = stored.status;
        let readings = status
            .heard
            .iter()
            .filter_map(|(node, heard)| Some((*node, heard.reading?)));
        let time = time::Stored {
            log_clock: stored.log_clock,
            calendar: stored.calendar,
            readings: readings.collect(),
            calendars_disagree: status.calendars_disagree,
            is_known: status.knows_time,
            was_known: status.knew_time,
            follower: level_three.follower_time,
            advance: stored.time_advance,
        };
        let heard = status.heard.into_iter().map(|(node, heard)| {
            let heard = Heard {
                at: heard.at,
                was_slow: release_five.heard_slowly.contains(&node),
                highest_level: heard.highest_level,
                settings: heard.settings,
            };
            (node, heard)
        });

        let mut replica = Replica {
            shared: Shared {
                config: Arc::clone(&config),
                overrides: Arc::default(),
                member,
                release,
                raft: stored.raft,
                output: Output::default(),
                log_queue: stored.log_queue,
                cache: Cache::restore(config.cache.clone(), bytes).ok()?,
                applied: stored.applied,
                digest: stored.digest,
                has_more_to_apply: stored.has_more_to_apply,
                step_work: 0,
                bootstrap_state: stored.bootstrap_state,
                foundings: stored.foundings,
                history: release_ten.history,
                called_at: stored.called_at,
                failed: None,
                superseded: None,
                shutdown: None,
            },
            time: Time::restored(time, status.leads.is_some()),
            snapshots: Snapshots::restored(snapshots::Stored {
                taken_at: stored.snapshot_at,
                applied_bytes: stored.applied_bytes,
                applied_work: level_three.applied_work,
                queue: stored.snapshot_queue,
                unnamed: stored.unnamed,
                backpressure: stored.backpressure,
                refusals: stored.snapshot_refusals,
            }),
            disk_stall: release_four.disk_stall,
            stalls: release_five.stalls,
            promise: release_nine.promise,
            confirmation: release_nine.confirmation,
            consistency: ConsistencyCheck::restored(consistency_check::Stored {
                results: stored.consistency,
                contents: level_three.contents,
                result_digests: status.digests,
                content_digests: level_three.content_digests,
            }),
            eviction: Eviction::restored(
                (stored.read_digest, stored.model_client, level_three.shadows),
                release_eight.flush_budget,
            ),
            monitoring: Monitoring::restored((stored.observations, stored.key_stats)),
            status: Statuses {
                own_settings: status.own_settings,
                report_settings_at: status.report_settings_at,
                leads: status.leads,
                period: status.period,
                next_round: status.next_round,
                heard: heard.collect(),
                has_news: status.has_news,
                proposed: status.proposed,
                held: HeldRequests::of(status.held),
                raising: status.raising,
            },
            proposals: stored.proposals,
            reads: stored.reads,
            notices: Notices::default(),
            scripts: None,
            quarantine: stored.quarantine,
        };
        replica.configure(config, Mutants::default());
        Some(replica)
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::bench::TestBench;
    use crate::{Event, Input, Replica};
    use flotilla_types::Duration;

    #[test]
    fn a_checkpoint_has_the_windows_the_short_timers_and_the_age_of_a_write() {
        let mut bench = TestBench::new(3, |_| {});
        bench.wait(Duration::secs(1));
        bench.stalled_log = Some(Vec::new());
        bench.write(1);
        bench.wait(Duration::millis(1_500));
        bench.now = bench.now + Duration::millis(100);
        bench.step(Input::Deadline);

        let shared = bench.replica.shared.clone();
        let deadline = bench.replica.deadline();
        let bytes = bench.replica.checkpoint().expect("it writes no snapshot");
        let restored =
            Replica::from_checkpoint(shared.config, shared.member, shared.release, &bytes);
        bench.replica = restored.expect("it was just written");
        assert_eq!(bench.replica.deadline(), deadline);
        assert_eq!(bench.replica.raft(), &shared.raft);
        let makes_way = |event: &Event| matches!(event, Event::MakesWay { .. });
        bench.wait(Duration::millis(1_800));
        assert!(bench.output.events.iter().any(makes_way));
    }
}
