//! The replica with its clock, its effects and maybe a recording.

use crate::operators::record::{Recorder, Start};
use crate::operators::stats::Stats;
use flotilla_replica::{Effects, Inputs, Replica, StartError};
use flotilla_storage::Disk;
use flotilla_types::{CalendarTime, Duration, Instant};
use std::time;

pub struct TimedReplica {
    replica: Replica,
    clock: Clock,
    recorder: Option<Recorder>,
    /// Of the steps since the host took them.
    pub effects: Effects,
    pub stats: Stats,
}

/// Microseconds since the start of this run.
#[derive(Clone, Copy, Debug)]
pub struct Clock(time::Instant);

impl Clock {
    #[must_use]
    pub fn start() -> Clock {
        Clock(time::Instant::now())
    }

    #[must_use]
    pub fn now(self) -> Instant {
        let passed = self.0.elapsed().as_micros();
        Instant(u64::try_from(passed).expect("no process runs for 2^64 microseconds"))
    }

    #[must_use]
    pub fn time_of(self, instant: Instant) -> time::Instant {
        self.0 + time::Duration::from_micros(instant.0)
    }
}

/// What the machine's calendar clock shows.
pub fn calendar() -> CalendarTime {
    let since = time::SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    CalendarTime(since.as_micros() as u64)
}

/// What this thread has used. Unlike the time that passes, it does not depend on other programs.
#[cfg(unix)]
fn processor_time() -> time::Duration {
    let used = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time::Duration::new(used.tv_sec as u64, used.tv_nsec as u32)
}

#[cfg(not(unix))]
fn processor_time() -> time::Duration {
    static START: std::sync::LazyLock<time::Instant> = std::sync::LazyLock::new(time::Instant::now);
    START.elapsed()
}

impl TimedReplica {
    pub fn start(
        start: &Start,
        disk: &dyn Disk,
        (clock, recorder): (Clock, Option<Recorder>),
    ) -> Result<TimedReplica, StartError> {
        let mut effects = Effects::default();
        let replica = start.replica(disk, &mut effects)?;
        Ok(TimedReplica {
            replica,
            clock,
            recorder,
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

    /// Handles inputs that wait at the same time.
    pub fn step(&mut self, inputs: &mut Inputs) {
        // If the thread is interrupted between the two clocks, the calendar seems late, and never early.
        let (calendar, now, began) = (calendar(), self.now(), processor_time());
        let inputs = inputs.take(&self.replica, now, calendar);
        if let Some(recorder) = &mut self.recorder {
            let mut effects = Effects::default();
            self.replica.step_all(now, inputs.clone(), &mut effects);
            recorder.step(now, &inputs, &effects);
            self.effects.append(&mut effects);
        } else {
            self.replica.step_all(now, inputs, &mut self.effects);
        }
        let took = processor_time().saturating_sub(began);
        let took = Duration::micros(took.as_micros() as u64);
        self.stats.longest_step = self.stats.longest_step.max(took);
    }

    pub fn flush_recording(&mut self) {
        if let Some(recorder) = &mut self.recorder {
            recorder.flush();
        }
    }
}
