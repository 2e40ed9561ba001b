//! Wraps the replica: gives each step its time, measures it, and passes it to any recorder.

use crate::disk::DiskThreads;
use crate::flight_recorder::{ClientNotes, FlightRecorder};
use crate::observability::stats::Stats;
use crate::record::{QueuedRecorder, Start};
use crate::system::background_writer::Mark;
use crate::system::clock::{Clock, calendar, cpu_time};
use flotilla_cache::Notice;
use flotilla_replica::{CacheOverrides, Effects, Inputs, Replica, StartError};
use flotilla_storage::Disk;
use flotilla_types::{Duration, Instant};
use std::time;

/// How old the cached CPU time may be at the start of a step, and so the error in its length.
const STEP_PRECISION: Duration = Duration::millis(1);

/// A recording notes a step that used this much CPU time, unless it lasted `MOSTLY_PAUSED`
/// times as long: then the process was paused in it.
const LONG_STEP: Duration = Duration::millis(20);
const MOSTLY_PAUSED: u64 = 32;

pub struct InstrumentedReplica {
    replica: Replica,
    clock: Clock,
    recorder: Option<QueuedRecorder>,
    flight_recorder: Option<FlightRecorder>,
    /// The latest reading of [`cpu_time`], and when it was taken. It is cached, because the
    /// system call takes as long as a small step.
    cpu_sample: time::Duration,
    cpu_sampled_at: Instant,
    /// The effects that the host has not carried out yet.
    pub effects: Effects,
    pub stats: Stats,
}

impl InstrumentedReplica {
    pub fn start(
        start: &Start,
        overrides: &CacheOverrides,
        disk: &dyn Disk,
        clock: Clock,
        recorder: Option<QueuedRecorder>,
        mut flight_recorder: Option<FlightRecorder>,
    ) -> Result<InstrumentedReplica, StartError> {
        let mut effects = Effects::default();
        let mut setup = start.setup(overrides);
        if let Some(recorder) = &flight_recorder {
            setup.scripts = Some(recorder.scripts());
        }

        let replica = start.replica_with(setup, disk, &mut effects)?;
        if let Some(recorder) = &mut flight_recorder {
            recorder.started(&effects);
        }

        Ok(InstrumentedReplica {
            replica,
            clock,
            recorder,
            flight_recorder,
            cpu_sample: cpu_time(),
            cpu_sampled_at: clock.now(),
            effects,
            stats: Stats::default(),
        })
    }

    #[must_use]
    pub fn now(&self) -> Instant {
        self.clock.now()
    }

    #[must_use]
    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    /// Runs one step of the replica with the queued inputs. Returns the time at which it ended.
    pub fn step(&mut self, inputs: &mut Inputs) -> Instant {
        // Read the wall clock first. A delay between the two readings then makes it seem behind
        // rather than ahead, so no key expires early.
        let calendar = calendar();
        let now = self.now();
        if now.since(self.cpu_sampled_at) > STEP_PRECISION {
            self.cpu_sample = cpu_time();
            self.cpu_sampled_at = now;
        }
        let inputs = inputs.take(&self.replica, now, calendar);

        // Recorders need the effects of this step alone, so set earlier ones aside until after it.
        let records = self.recorder.is_some() || self.flight_recorder.is_some();
        let mut earlier = if records && self.effects != Effects::default() {
            Some(std::mem::take(&mut self.effects))
        } else {
            None
        };
        let copy = self.recorder.as_ref().map(|_| inputs.clone());
        match &mut self.flight_recorder {
            Some(recorder) => recorder.step(&mut self.replica, now, inputs, &mut self.effects),
            None => self.replica.step_all(now, inputs, &mut self.effects),
        }
        if let (Some(recorder), Some(inputs)) = (&mut self.recorder, copy) {
            recorder.add_step(now, &inputs, &self.effects, &self.replica);
        }
        if let Some(earlier) = &mut earlier {
            earlier.append(&mut self.effects);
            std::mem::swap(earlier, &mut self.effects);
        }

        let ended = self.now();
        let passed = ended.since(now);
        // Read the CPU time only if this step may be the longest, or long enough to record.
        if passed > self.stats.longest_step.min(LONG_STEP) {
            let used =
                Duration::micros(cpu_time().saturating_sub(self.cpu_sample).as_micros() as u64);
            self.stats.longest_step = self.stats.longest_step.max(used.min(passed));
            if let Some(recorder) = &mut self.flight_recorder
                && used >= LONG_STEP
                && passed.0 < MOSTLY_PAUSED * used.0
            {
                recorder.note_long_step(now, passed);
            }
        }
        ended
    }

    pub fn take_notices(&mut self) -> Vec<Notice> {
        self.replica.take_notices()
    }

    pub fn report_changed_keys(&mut self, are_wanted: bool) {
        self.replica.report_changed_keys(are_wanted);
    }

    /// Marks the present end of the flight recorder's queue, if there is such a recorder.
    pub fn mark_recording(&self) -> Option<Mark> {
        self.flight_recorder.as_ref().map(FlightRecorder::mark)
    }

    pub fn client_notes(&mut self) -> Option<&mut ClientNotes> {
        self.flight_recorder
            .as_mut()
            .map(|recorder| &mut recorder.clients)
    }

    /// Flushes the flight recorder. Call it before replies and messages leave.
    pub fn write_steps(&mut self) {
        if let Some(recorder) = &mut self.flight_recorder {
            recorder.flush();
        }
    }

    /// Lets the flight recorder begin a new part. Call it when all effects are carried out.
    pub fn continue_recording(&mut self, disk: &DiskThreads) {
        if let Some(recorder) = &mut self.flight_recorder {
            recorder.begin_part_if_due(self.clock.now(), &self.replica, disk);
        }
    }

    pub fn flush_recording(&mut self) {
        if let Some(recorder) = &mut self.recorder {
            recorder.flush();
        }
    }
}
