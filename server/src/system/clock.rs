//! The monotonic clock, the wall clock, and the CPU time of a thread.

use flotilla_types::{CalendarTime, Instant};
use std::time;

/// A clock that counts microseconds since the start of this run. It counts the time in which the
/// machine was suspended, or a lease would outlast it.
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

/// Returns the time since boot, including suspends. The standard library's clock stands still
/// during a suspend, on Linux and on macOS.
#[cfg(unix)]
fn since_boot() -> time::Duration {
    #[cfg(target_os = "linux")]
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    #[cfg(not(target_os = "linux"))]
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    time::Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

#[cfg(not(unix))]
use cpu_time as since_boot;

/// Returns the wall-clock time.
pub fn calendar() -> CalendarTime {
    let since = time::SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    CalendarTime(since.as_micros() as u64)
}

/// Returns the CPU time that this thread has used. Unlike the time that passes, it does not
/// depend on other programs.
#[cfg(unix)]
pub fn cpu_time() -> time::Duration {
    let used = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time::Duration::new(used.tv_sec as u64, used.tv_nsec as u32)
}

#[cfg(not(unix))]
pub fn cpu_time() -> time::Duration {
    static START: std::sync::LazyLock<time::Instant> = std::sync::LazyLock::new(time::Instant::now);
    START.elapsed()
}
