//! Starts a server from what recovery finds on its disk.

use super::{Replica, mutants};
use crate::bootstrap::bootstrap_id::{FoundingEntry, Foundings};
use crate::config::{Config, Setup};
use crate::consistency_check::ConsistencyCheck;
use crate::consistency_check::applied_digest::AppliedDigest;
use crate::consistency_check::confirmation::Confirmation;
use crate::consistency_check::log_history::LogHistory;
use crate::eviction::Eviction;
use crate::io::Effects;
use crate::io::error::StartError;
use crate::io::event::{BugEffect, Event};
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::StallDetector;
use crate::monitoring::Monitoring;
use crate::persistence::log_queue::LogQueue;
use crate::persistence::snapshots::{RestoredState, Snapshots, restore_file};
use crate::persistence::{codec, replay_from_disk};
use crate::serving::pending_requests::{Proposals, Reads};
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::status::Statuses;
use crate::time::Time;
use flotilla_cache::Cache;
use flotilla_cache::internal::StampedCommand;
use flotilla_raft::internal::Output;
use flotilla_raft::{EventLevel, Membership, Raft, Restored};
use flotilla_storage::{Disk, Quarantine};
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{CalendarTime, Incarnation, Instant, KnownBug, Level, Position};
use std::sync::Arc;

impl Replica {
    /// Starts a server from its disk, which may be empty.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    #[doc(hidden)]
    pub fn start_from(
        setup: Setup,
        disk: &dyn Disk,
        now: Instant,
        out: &mut Effects,
    ) -> Result<Replica, StartError> {
        let Setup {
            config,
            member,
            seed,
            scripts,
            overrides,
            release,
        } = setup;

        // Recover the disk, and restore the cache from the snapshot.
        let (mut recovered, unloaded) = replay_from_disk::recover(&config, &member, release, disk)?;
        let restored = match &recovered.snapshot_before_repairs() {
            Some(file) => Some(restore_file(&config, &member, disk, file)?),
            None => None,
        };
        let empty = || RestoredState {
            cache: Cache::with_secret(config.cache.clone(), config.hash_secret),
            digest: AppliedDigest::default(),
            bootstrap_state: None,
        };
        let (snapshot, mut state) = match restored {
            Some(restored) => (Some(restored.snapshot), restored.state),
            None => (None, empty()),
        };
        let consistency = ConsistencyCheck::new(&state.cache);
        let mut applied = snapshot
            .as_ref()
            .map_or(Position::ZERO, |snapshot| snapshot.covers);

        // Report what recovery found. Two injected bugs ignore it.
        let mut incarnation = recovered.identity.incarnation;
        let mutant = KnownBug::RecoveryClampsCommit;
        if member.mutants.is_on(mutant) {
            if incarnation > Incarnation::FIRST {
                let effect = BugEffect::LostDataIgnored;
                out.events.push(Event::KnownBug { mutant, effect });
            }
            incarnation = Incarnation::FIRST;
        }
        if let Some(trusted) = mutants::trusted_snapshot(&config, &member, disk, out) {
            state = trusted.state;
            applied = trusted.snapshot.covers;
            incarnation = Incarnation::FIRST;
            mutants::keep_snapshots_in_place(&mut recovered.repairs);
        } else {
            let steps = recovered.report.steps.iter().cloned();
            out.events.extend(steps.map(Event::Recovery));
        }

        // Start consensus with the stored term, vote and log.
        let entries = recovered.entries.into_iter().map(|stored| {
            let position = stored.position;
            codec::entry(stored).ok_or(StartError::UnknownEntry { position })
        });
        let restored = Restored {
            bootstrap: Membership::of_voters(&member.voters),
            incarnation,
            unsynced: !recovered.repairs.is_empty(),
            term: recovered.hard_state.term,
            vote: recovered.hard_state.vote,
            commit: recovered.commit,
            snapshot,
            entries: entries.collect::<Result<_, _>>()?,
        };
        let founding = match &state.bootstrap_state {
            Some(of_snapshot) if !release.has(FormerBehavior::FoundingUnknownAtStart) => {
                Some(of_snapshot.entry)
            }
            _ => restored.entries.iter().find_map(FoundingEntry::of),
        };
        let setup = (Arc::new(config.raft.clone()), seed);
        let mut raft = Raft::new(member.node, setup, restored, now).with_mutants(member.mutants);
        raft.set_release(release);
        raft.expect_read_ahead();

        let commit = raft.commit();
        let quarantined = flotilla_storage::list_quarantine(disk, &recovered.repairs);
        let quarantine = Quarantine::found(quarantined, now);
        out.events.push(Event::Started {
            last: raft.log().last(),
            commit,
        });

        let awaits_repairs = !recovered.repairs.is_empty();
        let shared = Shared {
            config,
            overrides: overrides.into(),
            member,
            release,
            raft,
            output: Output::default(),
            log_queue: LogQueue::new(recovered.wal, recovered.repairs, commit),
            cache: state.cache,
            applied,
            digest: state.digest,
            has_more_to_apply: false,
            step_work: 0,
            history: LogHistory::of_state(state.bootstrap_state.as_deref(), applied, state.digest),
            bootstrap_state: state.bootstrap_state,
            foundings: Foundings::new(seed, founding),
            called_at: now,
            failed: None,
            superseded: None,
            shutdown: None,
        };
        let mut replica = Replica {
            time: Time::new(shared.cache.time(), now),
            snapshots: Snapshots::new(&shared, awaits_repairs),
            disk_stall: DiskStall::default(),
            stalls: StallDetector::default(),
            promise: StoredPromise::default(),
            consistency,
            confirmation: Confirmation::at_start(&shared),
            eviction: Eviction::new(seed),
            monitoring: Monitoring::default(),
            status: Statuses::default(),
            proposals: Proposals::default(),
            reads: Reads::default(),
            notices: Notices::default(),
            scripts,
            quarantine,
            shared,
        };

        // A server with an empty log may become the first leader, whose first entry bootstraps the
        // cluster.
        if replica.shared.config.level > Level::ONE
            && replica.shared.raft.log().last() == Position::ZERO
        {
            let Config { level, cache, .. } = &*replica.shared.config;
            let founding = replica
                .shared
                .draw_founding(*level, CalendarTime::default(), cache);
            replica
                .shared
                .raft
                .set_founding_command(StampedCommand::from(founding).encode());
        }

        // Apply the committed entries, and begin to write the repairs.
        replica.apply_from_disk(disk, unloaded, now, out)?;
        replica.restore_promise(disk);
        replica.process_output(now, out);
        replica.measure_writes(now);
        Ok(replica)
    }

    /// Builds only the events that the host wants.
    #[must_use]
    pub fn with_event_level(mut self, level: EventLevel) -> Replica {
        self.shared.output.level = level;
        self
    }
}
