//! Combines the queued writes of a lane into one request, as far as the write window allows.

use super::cost::Flow;
use super::writes::{are_subscriptions, bytes_of, ping};
use super::{Batcher, InFlight, Lane, Load, MAX_SERIES_BYTES, Writers};
use crate::Call;
use flotilla_cache::Operation;
use flotilla_redis::{ALL_COMMANDS, operation_level};
use flotilla_types::Instant;

/// The writes that will share one log entry.
struct Series<W> {
    operations: Vec<Operation>,
    /// The flow of each operation. It stays empty in the lane of small writes, which are all plain.
    flows: Vec<Option<Flow>>,
    waiters: Vec<(usize, W)>,
    /// When its oldest submission was made.
    since: Instant,
    /// The number of operations, including those inside transactions.
    count: usize,
    load: Load,
}

impl<W> Batcher<W> {
    /// Sends one series from the queue of this lane. Returns false if that is empty.
    pub(super) fn send_writes(&mut self, now: Instant, lane: Lane) -> bool {
        let mut series = self.take_series(now, lane);
        if series.operations.is_empty() {
            return false;
        }
        if self.needs_probe(lane) {
            self.add_probe(&mut series);
        }

        let is_series = series.operations.len() > 1;
        let operation = if is_series {
            Operation::Series(series.operations)
        } else {
            series.operations.remove(0)
        };
        let call = Call::Write(operation);
        let id = self
            .client
            .call_since((now, series.since), call, &mut self.output);

        let writers = Writers {
            waiters: series.waiters,
            is_series,
        };
        self.in_flight.insert(id, InFlight::Writes(writers));
        if let Some(window) = &mut self.window {
            window.on_sent(now, id, lane, series.load, series.flows);
        }
        true
    }

    /// Takes submissions from the front of a lane's queue, until a series is full.
    fn take_series(&mut self, now: Instant, lane: Lane) -> Series<W> {
        let queue = lane as usize;
        let unlimited = Load {
            bytes: u64::MAX,
            operations: u64::MAX,
        };
        let window = self.window.as_ref();
        let limit = window.map_or(unlimited, |window| window.series_limit(lane));
        let free = window.map_or(u64::MAX, |window| window.operation_room(lane).free);

        let mut series = Series {
            operations: Vec::new(),
            flows: Vec::new(),
            waiters: Vec::new(),
            since: now,
            count: 0,
            load: Load::default(),
        };
        let mut queued_bytes = None;
        while series.load.bytes < limit.bytes
            && series.load.operations < limit.operations
            && !self.writes[queue].is_empty()
        {
            let share = self.share_of_first(lane, &mut queued_bytes);
            queued_bytes = queued_bytes.map(|bytes| bytes - bytes_of(&self.writes[queue][0].parts));
            if let Some(share) = share {
                keep_bytes(&mut self.writes[queue][0].parts, share);
            }

            // A submission that doesn't fit waits for the next series, unless it is the first.
            let parts = &self.writes[queue][0].parts;
            let length = self.admitted(lane, parts, free - series.load.operations);
            let fits = self.fitting(&parts[..length], series.count, series.load.bytes) == length
                && series.operations.len() + length <= self.series_length_in(lane);
            if (!fits || length == 0) && !series.operations.is_empty() {
                break;
            }

            let Some(mut next) = self.writes[queue].pop_front() else {
                break;
            };
            next.parts.truncate(length);
            let added = self.load_of(&next.parts);
            series.load.bytes += added.bytes;
            series.load.operations += added.operations;
            series.count += next.parts.iter().map(Operation::count).sum::<usize>();
            series.since = series.since.min(next.since);
            if lane != Lane::Small
                && let Some(window) = &self.window
            {
                series.flows.extend(next.flows(&window.costs));
            }
            series.waiters.push((next.parts.len(), next.waiter));
            series.operations.extend(next.parts);
            if !fits {
                break;
            }
        }
        series
    }

    /// Tells whether a lane needs to learn its costs. They matter only while writes compete.
    fn needs_probe(&self, lane: Lane) -> bool {
        let Some(window) = &self.window else {
            return false;
        };
        let is_congested = !self.writes[lane as usize].is_empty() || window.is_overloaded(lane);
        let overlaps_untried = lane == Lane::Untried && !window.is_idle(lane);
        (is_congested || overlaps_untried) && Lane::BY_COST.contains(&lane)
    }

    /// Ends a series with a `PING`, if that fits. The cluster skips it if the operation before it
    /// needed much work, which that operation's reply doesn't show.
    fn add_probe(&self, series: &mut Series<W>) {
        series.operations.push(ping());
        if self.fitting(&series.operations, 0, 0) == series.operations.len() {
            series.flows.push(None);
        } else {
            series.operations.pop();
        }
    }

    fn load_of(&self, parts: &[Operation]) -> Load {
        Load {
            bytes: bytes_of(parts),
            operations: parts
                .iter()
                .filter(|operation| self.is_counted(operation))
                .count() as u64,
        }
    }

    /// Returns how many bytes of the first submission in this queue may be sent, or `None` for all.
    /// Pipelines that don't fit into the window get equal shares, so all of them slow down before
    /// one of them fails. `queued` keeps the bytes of the queue once they are counted, because it
    /// may hold thousands of pipelines.
    fn share_of_first(&self, lane: Lane, queued: &mut Option<u64>) -> Option<u64> {
        let window = self.window.as_ref()?;
        let queue = &self.writes[lane as usize];
        let first = queue.front().filter(|first| first.parts.len() > 1)?;
        let limit = window.byte_limit();
        if window.is_overloaded(lane) {
            return Some(limit / self.writers() as u64);
        }
        let share = limit / queue.len() as u64;
        if bytes_of(&first.parts) <= share {
            return None;
        }
        let count_bytes = || {
            queue
                .iter()
                .map(|submission| bytes_of(&submission.parts))
                .sum()
        };
        let is_window_full = *queued.get_or_insert_with(count_bytes) > limit;
        is_window_full.then_some(share)
    }

    /// How many of a submission's first operations may be sent, if `room` more scripts or pops fit.
    /// Under overload, pipelines get equal shares of those too.
    fn admitted(&self, lane: Lane, parts: &[Operation], mut room: u64) -> usize {
        if let Some(window) = &self.window
            && parts.len() > 1
            && window.is_overloaded(lane)
        {
            let limit = window.operation_room(lane).limit;
            room = room.min(limit.div_ceil(self.writers() as u64));
        }
        let mut counted = (0..parts.len()).filter(|at| self.is_counted(&parts[*at]));
        counted.nth(room as usize).unwrap_or(parts.len())
    }

    /// How many operations fit into a series, if that already has `count` operations with `bytes`
    /// bytes.
    pub(super) fn fitting(
        &self,
        operations: &[Operation],
        mut count: usize,
        mut bytes: u64,
    ) -> usize {
        // The cache itself ends a series of subscriptions before its step gets long.
        let max_count = if count == 0 && are_subscriptions(operations) {
            self.limits.batch_operations as usize
        } else {
            self.max_combined()
        };
        let fits = operations.iter().take_while(|operation| {
            count += operation.count();
            bytes += operation.size();
            let needs_own_entry = matches!(
                operation,
                Operation::Configure(_) | Operation::RaiseLevel(_)
            ) || (self.level < ALL_COMMANDS
                && operation_level(operation) > self.level);
            count <= max_count
                && bytes <= self.limits.batch_bytes.min(MAX_SERIES_BYTES)
                && !needs_own_entry
        });
        fits.count()
    }
}

/// Keeps the first operations that have at most `max_bytes` bytes, and at least one. The rest is
/// asked again.
fn keep_bytes(operations: &mut Vec<Operation>, max_bytes: u64) {
    let mut bytes = 0;
    let fitting = operations.iter().take_while(|operation| {
        bytes += operation.size();
        bytes <= max_bytes
    });
    operations.truncate(fitting.count().max(1));
}
