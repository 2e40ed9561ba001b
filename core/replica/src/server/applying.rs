//! Applies committed entries to the cache, and answers their clients.

use super::Replica;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::io::origin::RequestOrigin;
use crate::io::{Effects, Outcome};
use crate::legacy::Rule;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::BootstrapState;
use crate::serving::injected_bugs;
use crate::serving::redis_commands::requested_keys;
use flotilla_cache::{
    Applied, Cache, Command, NamedSettings, Operation, Removed, SessionId, StampedCommand,
};
use flotilla_raft::{Entry, EventLevel, Payload};
use flotilla_types::{Index, Instant, Level, Position};
use std::sync::Arc;

/// The fewest bytes that an operation counts as, toward [`flotilla_raft::Config::apply_bytes`].
const SMALLEST_OPERATION: u64 = 64;

/// The [work](flotilla_cache::MAX_WORK) of Redis commands that counts as one operation.
const OPERATION_WORK: u64 = 100;

impl Replica {
    /// Applies as many committed entries as one step may. The rest follows with the next step,
    /// which is due at once.
    pub(super) fn apply_committed(&mut self, now: Instant, out: &mut Effects) {
        let commit =
            injected_bugs::overshoot_if_buggy(&self.shared, self.shared.raft.commit(), out);
        let mut room = self.shared.config.raft.apply_bytes;
        let first_notice = self.notices.len();

        while room > 0
            && self.shared.failed.is_none()
            && let Some(entry) = self.shared.next_to_apply(commit)
        {
            let operations = self.apply(now, &entry, out) as u64;
            self.note_applied(&entry);
            let work = entry.payload.len().max(operations * SMALLEST_OPERATION);
            room = room.saturating_sub(work);
        }

        self.shared.has_more_to_apply = room == 0 && self.shared.applied.index < commit;
        self.notices.finish(&mut self.shared, first_notice, out);
    }

    /// Applies one entry, and answers its client if that waits here. Returns the entry's cost, as a
    /// number of operations and removed keys.
    pub(super) fn apply(&mut self, now: Instant, entry: &Entry, out: &mut Effects) -> usize {
        let Position { term, index } = entry.position;
        assert!(
            index == self.shared.applied.index.next() || self.shared.member.mutants.any(),
            "entries are applied in order, and {index} does not follow {}",
            self.shared.applied.index
        );

        // The server that proposed the command still has it, and need not decode it.
        let (origin, proposed) = self.proposals.applied(term, index).unzip();
        let stamped = match &entry.payload {
            Payload::Noop | Payload::Membership(_) => None,
            Payload::Command(bytes) => {
                let Ok(stamped) = proposed.map_or_else(|| StampedCommand::decode(bytes), Ok) else {
                    out.events.push(Event::UnknownCommand { index });
                    self.shared.failed = Some(StopError::UnknownCommand { index });
                    return 0;
                };
                Some(stamped)
            }
        };

        self.advance_applied(entry);
        stamped.map_or(1, |stamped| {
            self.apply_command(now, index, stamped, origin, out)
        })
    }

    /// Counts an entry as applied, even one without a command.
    fn advance_applied(&mut self, entry: &Entry) {
        self.shared.applied = entry.position;
        self.snapshots.count_entry(&self.shared, entry);
        self.time.applied(entry.position.index);
        self.eviction.applied(entry.position.index);
        let level = self.shared.cache.level();
        self.shared.digest.add_entry(entry, level);
    }

    /// Runs an entry's command, and answers `origin`. Returns the cost, as for [`Replica::apply`].
    fn apply_command(
        &mut self,
        now: Instant,
        index: Index,
        stamped: StampedCommand,
        origin: Option<RequestOrigin>,
        out: &mut Effects,
    ) -> usize {
        let operations = match &stamped.command {
            Command::Apply(apply) => apply.operation.count(),
            _ => 1,
        };
        self.observe_command(now, &stamped);
        let stamped =
            injected_bugs::with_mutants(&mut self.shared, &self.time, now, index, stamped, out);
        let level = self.shared.cache.level();
        let settings = changes_settings(&stamped.command)
            .then(|| self.shared.cache.settings().in_force(level));

        let (applied, work, lookups) = self.command_runner().apply(index, &stamped, out);

        self.telemetry.count_removals(&applied.removed);
        self.follow_command(index, level, &stamped.command, &applied, work, out);
        self.report_configuration(index, level, settings, out);
        injected_bugs::forget_if_buggy(&mut self.shared, index, &stamped.command, &applied, out);
        let cost = operations.max((work / OPERATION_WORK) as usize) + applied.removed.len();
        if self.shared.event_level() == EventLevel::All {
            out.events.push(Event::Applied {
                index,
                command: stamped.command,
                taken: applied.execution,
            });
            report_removals(index, applied.removed, applied.sessions_expired, out);
        }

        if let Some(origin) = origin {
            // Only the proposer counts, so the sum over all servers has each lookup once.
            self.telemetry.count_reads(lookups.hits, lookups.misses);
            let outcome = Outcome::Applied {
                index,
                answer: applied.answer,
            };
            out.answers.push(origin.response(outcome));
        }
        cost
    }

    /// Shows a command's time and keys to the clock and the eviction model, before it runs.
    fn observe_command(&mut self, now: Instant, stamped: &StampedCommand) {
        self.time.observe_stamp(&self.shared, stamped, now);
        if let Command::Apply(apply) = &stamped.command {
            self.eviction
                .record_requested_keys(&self.shared, || requested_keys(&apply.operation));
        }
    }

    /// Updates the other parts of the server after a command has run at `level`.
    fn follow_command(
        &mut self,
        index: Index,
        level: Level,
        command: &Command,
        applied: &Applied,
        work: u64,
        out: &mut Effects,
    ) {
        self.shared.digest.add_effects(applied, level);
        self.snapshots.count_work(work);

        self.apply_beside_cache(index, command, out);
        self.eviction
            .learn_from_entry(&self.shared, command, applied, out);
        self.consistency.bound_frozen_contents(&self.shared, out);
        if *command == Command::Compare && Rule::ContentsCompared.holds_at(level) {
            self.consistency.freeze_contents(&self.shared, out);
        }
    }

    /// Reports how the level and the settings differ from those before a command.
    fn report_configuration(
        &mut self,
        index: Index,
        level_before: Level,
        settings_before: Option<NamedSettings>,
        out: &mut Effects,
    ) {
        let level = self.shared.cache.level();
        if level > level_before {
            self.status.forget_own_settings();
            out.events.push(Event::LevelReached { level, index });
        }
        if let Some(before) = settings_before {
            let settings = self.shared.cache.settings().in_force(level_before);
            let changed = (settings.into_iter()).filter(|setting| !before.contains(setting));
            out.events
                .extend(changed.map(|(name, value)| Event::SettingChanged { name, value }));
        }
    }

    /// Applies the part of a command that concerns the servers, and not the cache.
    fn apply_beside_cache(&mut self, index: Index, command: &Command, out: &mut Effects) {
        match (command, &mut self.shared.bootstrap_state) {
            (Command::Found(founding), None) => {
                self.shared.bootstrap_state = Some(Arc::new(BootstrapState::new(index, founding)));
                self.shared.digest = AppliedDigest::of_founding(founding.id, &self.shared.cache);
                self.time.set_clock_rate(&self.shared);
            }
            (Command::Restarted(restarted), Some(state)) => Arc::make_mut(state).apply(restarted),
            (Command::Ahead(by), _) => out.events.push(Event::LogTimeAhead { by: *by }),
            _ => {}
        }
    }

    /// Records an applied entry in the history of terms, and for the comparison of digests.
    pub(super) fn note_applied(&mut self, entry: &Entry) {
        if self.shared.failed.is_none() && self.shared.bootstrap_state.is_some() {
            self.shared.mark_applied(entry);
            self.consistency.note_applied(&self.shared);
        }
    }

    /// Applies all entries of the log, and returns the cache and the last index. That includes
    /// entries which this server does not know to be committed, because they may have been
    /// acknowledged.
    ///
    /// # Errors
    /// An entry has a command that this release does not know.
    pub fn into_whole_state(mut self) -> Result<(Cache, Index), StopError> {
        let log = self.shared.raft.log().clone();
        let mut effects = Effects::default();
        for entry in log.range(self.shared.applied.index, log.last().index) {
            if self.shared.failed.is_none() {
                self.apply(self.shared.called_at, entry, &mut effects);
                effects.clear();
            }
        }
        self.shared
            .failed
            .map_or(Ok((self.shared.cache, self.shared.applied.index)), Err)
    }
}

fn changes_settings(command: &Command) -> bool {
    match command {
        Command::Apply(apply) => matches!(apply.operation, Operation::Configure(_)),
        command => matches!(command, Command::Restarted(_)),
    }
}

fn report_removals(
    index: Index,
    removed: Vec<Removed>,
    sessions: Vec<SessionId>,
    out: &mut Effects,
) {
    if !removed.is_empty() {
        out.events.push(Event::KeysRemoved { index, removed });
    }
    if !sessions.is_empty() {
        out.events.push(Event::SessionsExpired { sessions });
    }
}
