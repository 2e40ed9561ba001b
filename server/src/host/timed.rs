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

/// Microseconds since the start of this run. It counts the time in which the machine was suspended, or a lease would
/// outlast it.
#[derive(Clone, Copy, Debug)]
pub struct Clock(time::Duration);

impl Clock {
    #[must_use]
    pub fn start() -> Clock {
        Clock(since_boot())
    }

    #[must_use]
    pub fn now(self) -> Instant {
        let passed = since_boot().saturating_sub(self.0).as_micros();
        Instant(u64::try_from(passed).expect("no process runs for 2^64 microseconds"))
    }

    #[must_use]
    pub fn time_of(self, instant: Instant) -> time::Instant {
        time::Instant::now() + time::Duration::from_micros(instant.since(self.now()).0)
    }
}

/// The standard library's clock stands still during a suspend, on Linux and on macOS.
#[cfg(unix)]
fn since_boot() -> time::Duration {
    #[cfg(target_os = "linux")]
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    #[cfg(not(target_os = "linux"))]
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    time::Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

#[cfg(not(unix))]
use processor_time as since_boot;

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
