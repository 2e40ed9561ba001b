//! Starts a server from what recovery finds on its disk.

use super::{Replica, injected_bugs};
use crate::codec;
use crate::config::{Config, Member, Setup};
use crate::consistency_check::ConsistencyCheck;
use crate::consistency_check::confirmation::Confirmation;
use crate::eviction::Eviction;
use crate::io::Effects;
use crate::io::error::StartError;
use crate::io::event::{BugEffect, Event};
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::promise::StoredPromise;
use crate::leadership::stall_detector::StallDetector;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::{FoundingEntry, Foundings};
use crate::log_identity::log_history::LogHistory;
use crate::persistence::replay_from_disk;
use crate::persistence::reported_entry::LackedCommit;
use crate::persistence::snapshots::{RestoredState, Snapshots, restore_file};
use crate::serving::pending_requests::{Proposals, Reads};
use crate::serving::wakeups::Notices;
use crate::shared::Shared;
use crate::shared::log_queue::LogQueue;
use crate::status::Statuses;
use crate::telemetry::Telemetry;
use crate::time::Time;
use flotilla_cache::{Cache, StampedCommand};
use flotilla_raft::{EventLevel, Log, Membership, Output, Raft, Restored, Snapshot};
use flotilla_storage::{Disk, Quarantine, Recovered, RecoveryError};
use flotilla_types::{CalendarTime, Incarnation, Index, InjectedBug, Instant, Position};
use std::sync::Arc;

impl Replica {
    /// Starts a server from its disk, which may be empty. `seed` determines its election timeouts,
    /// so it should differ between servers and between starts. The host must execute the effects,
    /// as after a step.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    pub fn start(
        config: Arc<Config>,
        member: Member,
        seed: u64,
        disk: &dyn Disk,
        (now, out): (Instant, &mut Effects),
    ) -> Result<Replica, StartError> {
        Replica::start_from(Setup::new(config, member, seed), disk, now, out)
    }

    /// Like [`Replica::start`], with the further options of [`Setup`], such as a script engine.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    pub fn start_from(
        setup: Setup,
        disk: &dyn Disk,
        now: Instant,
        out: &mut Effects,
    ) -> Result<Replica, StartError> {
        // Recover the disk, and restore the cache from the snapshot.
        let (mut recovered, unloaded) =
            replay_from_disk::recover(&setup.config, &setup.member, disk)?;
        injected_bugs::ignore_stop_record(&setup, disk, &mut recovered, out);
        let mut base = Base::restore(&setup, &recovered, disk)?;
        report_recovery(&setup, disk, &mut recovered, &mut base, out);

        let raft = start_raft(&setup, &mut recovered, base.snapshot.take(), now)?;
        out.events.push(Event::Started {
            last: raft.log().last(),
            commit: raft.commit(),
        });
        let listed = setup.listed.clone();
        let mut replica = Replica::assemble(setup, raft, recovered, base, disk, now);
        replica.prepare_founding();

        // Apply the committed entries, and begin to write the repairs.
        replica.apply_from_disk(disk, unloaded, now, out)?;
        replica.promise.restore(&mut replica.shared, disk);
        replica
            .reported
            .begin_start_check(&mut replica.shared, disk, &listed, now);
        replica.process_output(now, out);
        replica.measure_writes(now);
        Ok(replica)
    }

    /// Puts a server together from its recovered parts. All others begin empty.
    fn assemble(
        setup: Setup,
        raft: Raft,
        recovered: Recovered,
        base: Base,
        disk: &dyn Disk,
        now: Instant,
    ) -> Replica {
        let Base { state, applied, .. } = base;
        let commit = raft.commit();
        let founding = find_founding(&state, raft.log());
        let quarantined = flotilla_storage::list_quarantine(disk, &recovered.repairs);
        let awaits_repairs = !recovered.repairs.is_empty();

        let mut shared = Shared {
            config: setup.config,
            overrides: setup.overrides.into(),
            member: setup.member,
            raft,
            output: Output::default(),
            log_queue: LogQueue::new(recovered.wal, recovered.repairs, commit),
            cache: state.cache,
            applied,
            digest: state.digest,
            has_more_to_apply: false,
            step_work: 0,
            history: LogHistory::default(),
            bootstrap_state: state.bootstrap_state,
            foundings: Foundings::new(setup.seed, founding),
            last_sender: None,
            called_at: now,
            failed: None,
            superseded: None,
            shutdown: None,
        };
        shared.reset_history();
        Replica {
            time: Time::new(shared.cache.time(), now),
            snapshots: Snapshots::new(&shared, awaits_repairs),
            disk_stall: DiskStall::default(),
            stalls: StallDetector::default(),
            promise: StoredPromise::default(),
            reported: LackedCommit::default(),
            consistency: base.consistency,
            confirmation: Confirmation::at_start(&shared),
            eviction: Eviction::new(setup.seed),
            telemetry: Telemetry::default(),
            status: Statuses::default(),
            proposals: Proposals::default(),
            reads: Reads::default(),
            notices: Notices::default(),
            scripts: setup.scripts,
            quarantine: Quarantine::found(quarantined, now),
            shared,
        }
    }

    /// Gives consensus the entry that bootstraps the cluster, if this server's log is empty. It is
    /// used only if the server becomes the first leader.
    fn prepare_founding(&mut self) {
        let shared = &mut self.shared;
        if shared.raft.log().last() == Position::ZERO {
            let level = shared.config.level_of_new_cluster();
            let founding =
                shared.draw_founding(level, CalendarTime::default(), &shared.config.cache);
            let command = StampedCommand::from(founding).encode();
            shared.raft.set_founding_command(command, level);
        }
    }

    /// Reads the entries up to `last` from the disk, and applies them. It reports no event for
    /// each, because the events would keep the commands in memory.
    fn apply_from_disk(
        &mut self,
        disk: &dyn Disk,
        last: Index,
        now: Instant,
        out: &mut Effects,
    ) -> Result<(), StartError> {
        let level = std::mem::replace(&mut self.shared.output.level, EventLevel::Rare);
        while self.shared.applied.index < last && self.shared.failed.is_none() {
            let entries = replay_from_disk::read_next(&self.shared, disk, last)
                .map_err(|error| StartError::Recovery(RecoveryError::Disk(error)))?;
            for stored in entries {
                let position = stored.position;
                let entry = codec::entry(stored).ok_or(StartError::UnknownEntry { position })?;
                if self.shared.failed.is_none() {
                    self.apply(now, &entry, out);
                    self.note_applied(&entry);
                    self.notices.clear();
                }
            }
        }

        self.shared.output.level = level;
        self.shared.raft.unload_applied(last);
        Ok(())
    }

    /// Builds only the events that the host wants.
    #[must_use]
    pub fn with_event_level(mut self, level: EventLevel) -> Replica {
        self.shared.output.level = level;
        self
    }
}

/// The state to which a starting server applies its log: that of its snapshot, or an empty one.
struct Base {
    snapshot: Option<Snapshot>,
    state: RestoredState,
    /// The last entry that `state` contains.
    applied: Position,
    consistency: ConsistencyCheck,
}

impl Base {
    /// Reads the snapshot that recovery has chosen, if there is one.
    fn restore(setup: &Setup, recovered: &Recovered, disk: &dyn Disk) -> Result<Base, StartError> {
        let Setup { config, member, .. } = setup;
        let (snapshot, state) = match &recovered.snapshot_before_repairs() {
            Some(file) => {
                let restored = restore_file(config, member, disk, file)?;
                (Some(restored.snapshot), restored.state)
            }
            None => {
                let empty = RestoredState {
                    cache: Cache::with_secret(config.cache.clone(), config.hash_secret),
                    digest: AppliedDigest::default(),
                    bootstrap_state: None,
                };
                (None, empty)
            }
        };

        let covers = snapshot.as_ref().map(|snapshot| snapshot.covers);
        Ok(Base {
            applied: covers.unwrap_or(Position::ZERO),
            consistency: ConsistencyCheck::new(&state.cache),
            snapshot,
            state,
        })
    }
}

/// Reports what recovery has found. Two injected bugs ignore that, and only they change `recovered`
/// and `base`.
fn report_recovery(
    setup: &Setup,
    disk: &dyn Disk,
    recovered: &mut Recovered,
    base: &mut Base,
    out: &mut Effects,
) {
    let Setup { config, member, .. } = setup;
    let incarnation = &mut recovered.identity.incarnation;
    let bug = InjectedBug::RecoveryClampsCommit;
    if member.mutants.is_on(bug) {
        if *incarnation > Incarnation::FIRST {
            let effect = BugEffect::LostDataIgnored;
            out.events.push(Event::InjectedBug { bug, effect });
        }
        *incarnation = Incarnation::FIRST;
    }

    if let Some(trusted) = injected_bugs::trusted_snapshot(config, member, disk, out) {
        base.state = trusted.state;
        base.applied = trusted.snapshot.covers;
        *incarnation = Incarnation::FIRST;
        injected_bugs::keep_snapshots_in_place(&mut recovered.repairs);
    } else {
        let steps = recovered.report.steps.iter().cloned();
        out.events.extend(steps.map(Event::Recovery));
    }
}

/// Starts consensus with the stored term, vote and log. Takes the entries out of `recovered`.
fn start_raft(
    setup: &Setup,
    recovered: &mut Recovered,
    snapshot: Option<Snapshot>,
    now: Instant,
) -> Result<Raft, StartError> {
    let Setup { config, member, .. } = setup;
    let stored = std::mem::take(&mut recovered.entries);
    let entries = stored.into_iter().map(|stored| {
        let position = stored.position;
        codec::entry(stored).ok_or(StartError::UnknownEntry { position })
    });
    let restored = Restored {
        bootstrap: Membership::of_voters(&member.voters),
        incarnation: recovered.identity.incarnation,
        unsynced: !recovered.repairs.is_empty(),
        term: recovered.hard_state.term,
        vote: recovered.hard_state.vote,
        commit: recovered.commit,
        snapshot,
        entries: entries.collect::<Result<_, _>>()?,
    };

    let settings = (Arc::new(config.raft.clone()), setup.seed);
    let mut raft = Raft::new(member.node, settings, restored, now).with_mutants(member.mutants);
    raft.expect_read_ahead();
    Ok(raft)
}

/// Finds the entry that has bootstrapped the cluster, in the snapshot or else in the log.
fn find_founding(state: &RestoredState, log: &Log) -> Option<FoundingEntry> {
    match &state.bootstrap_state {
        Some(of_snapshot) => Some(of_snapshot.entry),
        None => {
            let mut entries = log.range(log.base().index, log.last().index);
            entries.find_map(FoundingEntry::of)
        }
    }
}
