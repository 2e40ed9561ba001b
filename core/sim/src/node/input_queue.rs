//! The inputs that wait for a server because it is paused or slow.
//!
//! Usually a server handles an input when it arrives, and needs no time for it. A slow server
//! handles one input at a time, and each takes it [`TIME_PER_INPUT`] times its factor. A paused
//! server (a stopped process, a virtual machine that is not scheduled, a long garbage collection)
//! handles nothing. Waiting inputs are handled in the order of their arrival. Disk and clock belong
//! to the machine and go on. Timers fire only when no input waits, so a server that was paused or
//! is overloaded finds them overdue.
//!
//! Costly commands keep any server busy for a while, and inputs and timers wait for that too.
//!
//! With `network.gather`, inputs always wait a little, and the server handles all that are there in
//! one step.

use crate::network::InFlight;
use flotilla_replica::Input;
use flotilla_types::{Duration, Instant, List};

/// How long an input takes a slow server, times its factor. With factor 1 it takes no time.
const TIME_PER_INPUT: Duration = Duration::millis(1);

/// The most queued inputs. As with a socket's buffer, further messages are dropped.
const MAX_WAITING: usize = 4_096;

/// A server's queued inputs, and whether it is paused, slow or busy. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct InputQueue {
    pause: Option<Pause>,
    paused_at: Instant,
    /// The latest pause or long step that has ended.
    past_pause: Option<PastPause>,
    slowness: u32,
    gather: Duration,
    waiting: List<QueuedInput>,
    /// When the server has handled the first waiting input. Meaningless while none waits.
    ready_at: Instant,
    /// When the server has finished its costly commands.
    busy_until: Instant,
    is_in_long_step: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pause {
    ByAction,
    ByThrottle,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PastPause {
    pub ended_at: Instant,
    pub lasted: Duration,
}

#[derive(Clone, Debug)]
pub(crate) struct QueuedInput {
    pub input: WaitingInput,
    /// The step in which it arrived.
    pub since: u64,
}

#[derive(Clone, Debug)]
pub(crate) enum WaitingInput {
    /// A message that has reached its receiver.
    Message(Box<InFlight>),
    /// Anything else, such as a finished write or an operator's command.
    Input(Box<Input>),
}

impl Default for InputQueue {
    fn default() -> InputQueue {
        InputQueue {
            pause: None,
            paused_at: Instant::ZERO,
            past_pause: None,
            slowness: 1,
            gather: Duration::ZERO,
            waiting: List::new(),
            ready_at: Instant::ZERO,
            busy_until: Instant::ZERO,
            is_in_long_step: false,
        }
    }
}

impl InputQueue {
    pub(super) fn gathering(gather: Duration) -> InputQueue {
        InputQueue {
            gather,
            ..InputQueue::default()
        }
    }

    /// Tells whether the server handles all waiting inputs in one step.
    pub(super) fn gathers(&self) -> bool {
        self.gather > Duration::ZERO && self.slowness == 1
    }

    #[must_use]
    pub fn is_paused(&self) -> bool {
        self.pause.is_some()
    }

    pub(crate) fn paused_since(&self) -> Option<Instant> {
        self.is_paused().then_some(self.paused_at)
    }

    /// Tells whether the server is in a step that holds up its heartbeats.
    #[must_use]
    pub fn is_in_long_step(&self) -> bool {
        self.is_in_long_step
    }

    /// Tells whether the server's loop handles nothing, because it is paused or in a long step.
    #[must_use]
    pub fn stands_still(&self) -> bool {
        self.is_paused() || self.is_in_long_step
    }

    /// Tells whether CPU throttling has paused the server, which then resumes by itself.
    #[must_use]
    pub fn is_paused_by_throttle(&self) -> bool {
        self.pause == Some(Pause::ByThrottle)
    }

    /// The factor by which the server is slowed down; 1 is normal.
    #[must_use]
    pub fn slowness(&self) -> u32 {
        self.slowness
    }

    #[must_use]
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Tells whether a new input is handled at once.
    pub(crate) fn is_idle(&self, now: Instant) -> bool {
        !self.stands_still()
            && self.slowness == 1
            && self.waiting.is_empty()
            && !self.gathers()
            && self.busy_until <= now
    }

    pub(crate) fn is_full(&self) -> bool {
        self.waiting.len() >= MAX_WAITING
    }

    /// Returns when the server has handled the first waiting input. `None` if it stands still or
    /// none waits.
    pub(super) fn ready_at(&self) -> Option<Instant> {
        if self.stands_still() || self.waiting.is_empty() {
            return None;
        }
        Some(self.ready_at)
    }

    /// Tells whether the server handles a waiting input in the next steps.
    pub(crate) fn is_due(&self, now: Instant) -> bool {
        self.ready_at().is_some_and(|at| at <= now)
    }

    pub(crate) fn pause(&mut self, now: Instant) {
        self.pause = Some(Pause::ByAction);
        self.paused_at = now;
    }

    pub(super) fn pause_by_throttle(&mut self, now: Instant) {
        self.pause = Some(Pause::ByThrottle);
        self.paused_at = now;
    }

    pub(crate) fn past_pause(&self) -> Option<PastPause> {
        self.past_pause
    }

    pub(crate) fn resume(&mut self, now: Instant) {
        self.pause = None;
        self.past_pause = Some(PastPause {
            ended_at: now,
            lasted: now.since(self.paused_at),
        });
        self.start_work(now);
    }

    /// Each input takes `factor` times [`TIME_PER_INPUT`] from now on, including the one in
    /// progress.
    pub(crate) fn slow_down(&mut self, now: Instant, factor: u32) {
        self.slowness = factor;
        self.start_work(now);
    }

    pub(super) fn busy_until(&self) -> Instant {
        self.busy_until
    }

    /// Delays all inputs and timers by `span`.
    pub(super) fn keep_busy(&mut self, now: Instant, span: Duration) {
        self.busy_until = now + span;
        self.start_work(now);
    }

    pub(super) fn begin_long_step(&mut self) {
        self.is_in_long_step = true;
    }

    pub(super) fn end_long_step(&mut self, began: Instant, now: Instant) {
        self.is_in_long_step = false;
        self.past_pause = Some(PastPause {
            ended_at: now,
            lasted: now.since(began),
        });
        self.start_work(now);
    }

    pub(crate) fn push(&mut self, now: Instant, input: QueuedInput) {
        if self.waiting.is_empty() {
            self.start_work(now);
        }
        self.waiting.push_back(input);
    }

    /// Removes the oldest input; the server starts with the next one.
    pub(crate) fn pop(&mut self, now: Instant) -> Option<QueuedInput> {
        let first = self.waiting.pop_front();
        self.start_work(now);
        first
    }

    /// Ends any pause and returns the queued inputs, when the server stops. The machine stays slow.
    pub(crate) fn stop(&mut self) -> List<QueuedInput> {
        self.pause = None;
        self.is_in_long_step = false;
        std::mem::take(&mut self.waiting)
    }

    /// Computes when the next input will have been handled.
    fn start_work(&mut self, now: Instant) {
        let work = match self.slowness {
            1 => self.gather,
            factor => Duration(TIME_PER_INPUT.0 * u64::from(factor)),
        };
        self.ready_at = now.max(self.busy_until) + work;
    }
}
