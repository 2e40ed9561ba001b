//! Measures for how long the process has stood still: stopped, suspended or not scheduled.
//!
//! The loop alone can't tell that from a long step. So a thread that has no other work looks at the clock too.

use super::timed::Clock;
use crate::clients::registry::lock;
use flotilla_types::{Duration, Instant};
use std::sync::{Arc, Mutex};
use std::{io, thread, time};

/// A standstill may seem longer by this much.
const PRECISION: time::Duration = time::Duration::from_millis(50);

/// Its thread ends with it.
pub struct Standstills(Arc<Mutex<Gaps>>);

struct Gaps {
    /// When either thread has run last.
    ran_at: Instant,
    /// Since the loop has asked.
    longest: Duration,
}

impl Gaps {
    fn note(&mut self, now: Instant) {
        self.longest = self.longest.max(now.since(self.ran_at));
        self.ran_at = self.ran_at.max(now);
    }
}

impl Standstills {
    pub fn start(clock: Clock) -> io::Result<Standstills> {
        let gaps = Arc::new(Mutex::new(Gaps {
            ran_at: clock.now(),
            longest: Duration::ZERO,
        }));
        let shared = Arc::downgrade(&gaps);
        let watch = move || {
            while let Some(gaps) = shared.upgrade() {
                lock(&gaps).note(clock.now());
                thread::sleep(PRECISION);
            }
        };
        let thread = thread::Builder::new().name("standstills".into());
        thread.spawn(watch)?;
        Ok(Standstills(gaps))
    }

    /// The longest since the last call.
    pub fn take(&self, now: Instant) -> Duration {
        let mut gaps = lock(&self.0);
        gaps.note(now);
        std::mem::take(&mut gaps.longest)
    }
}
