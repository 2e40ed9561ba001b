//! How many writes a server may have in flight: its *write window*.
//!
//! A write that was sent can't be taken back or overtaken, and if its time runs out, its server
//! doesn't know its outcome. One that still waits at its server costs the cluster nothing, and can
//! be refused for certain. So a server sends only as much as the cluster commits in a small part of
//! the request timeout, whether a link, a disk or a processor sets the limit.
//!
//! Writes of a similar [cost](super::cost) share a [`Lane`], with its own queue. Each reply shows
//! how much its round trip has carried. The window scales that to the [`allowed_delay`]
//! (Little's law), for the bytes in flight and for the lane's scripts and pops. A lane's *standing
//! delay* is the shorter of two consecutive round trips, so one slow reply doesn't raise it, and
//! one fast reply ends it (CoDel; Nichols and Jacobson, 2012). A queued write is refused once the
//! rest of its timeout is less than a few standing delays. One slow reply alone leaves it at least
//! half of its timeout to wait.
//!
//! A request is *abandoned* if its client no longer waits for the leader's reply, because it has
//! given up or has got the answer from its own server. It keeps its room until that reply arrives,
//! so the replies that are queued at the leader stay bounded.

use super::cost::{Costs, Flow};
use super::lane::{Lane, LaneEstimator, SendState};
use crate::{CallId, Event, RetryReason};
use flotilla_cache::Answer;
use flotilla_types::{Duration, Instant, SmallMap};

/// The window's first size, which takes a quarter of a second at 1 Mbit/s.
pub(super) const FIRST_BYTES: u64 = 32 << 10;
/// The window's smallest size. Only overload shrinks it below its first size.
const MIN_BYTES: u64 = 8 << 10;

/// The most requests of a lane in flight. The client's own limit doesn't count abandoned ones, and
/// thousands of tiny ones would fit into the window's bytes.
const MAX_REQUESTS: usize = 256;

/// An amount of writes, in the two units of the window.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    pub(super) bytes: u64,
    /// The number of operations that are not plain, such as scripts and pops.
    pub(super) operations: u64,
}

/// How many operations that are not plain a lane may send.
#[derive(Clone, Copy, Debug)]
pub(super) struct OperationRoom {
    pub(super) limit: u64,
    pub(super) free: u64,
    /// A series with this many takes no further connection's writes.
    pub(super) longest_series: u64,
}

/// How long the writes in flight should take, if a single one takes `alone`. If that is long, as
/// with slow syncs, a smaller window would not make them faster, so this leaves time for
/// `slow_writes` of them.
fn allowed_delay(request_timeout: Duration, alone: Duration, slow_writes: u64) -> Duration {
    let fifth = request_timeout.0 / 5;
    Duration((slow_writes * alone.0).clamp(fifth, 2 * fifth))
}

#[derive(Clone, Debug)]
pub(super) struct WriteWindow {
    request_timeout: Duration,
    /// The limit on large requests in flight, and on those with scripts or pops. The client's other
    /// requests are for small writes and reads.
    max_slow_requests: usize,
    /// The limit on the bytes in flight.
    bytes: u64,
    estimators: [LaneEstimator; Lane::ALL.len()],
    pub(super) costs: Costs,
    /// How long a write takes that waits for hardly any other.
    shortest_delay: Duration,
    /// Whether large writes go one at a time, because no answer has shown the cluster's speed yet.
    awaits_first_answer: bool,
    /// When the latest write was answered.
    answered_at: Option<Instant>,
    in_flight: SmallMap<CallId, Write>,
}

/// A request in flight, with the state of the window when it was sent.
#[derive(Clone, Debug)]
struct Write {
    lane: Lane,
    load: Load,
    sent_at: Instant,
    /// The writes that were in flight already.
    ahead: Load,
    /// How long the oldest of them had been in flight.
    ahead_for: Duration,
    /// The flow of each operation. It is empty in the lane of small writes, which are all plain.
    flows: Vec<Option<Flow>>,
    send_state: SendState,
    /// The request's number, if it is abandoned. Such a write still uses links and disks.
    abandoned: Option<u64>,
    /// Whether this server has applied the write, so that only the leader's reply is outstanding.
    is_applied: bool,
}

impl WriteWindow {
    pub(super) fn new(config: &crate::Config) -> WriteWindow {
        WriteWindow {
            request_timeout: config.deadline,
            max_slow_requests: config.window as usize * 3 / 4,
            bytes: FIRST_BYTES,
            estimators: Lane::ALL.map(|lane| LaneEstimator::new(lane, config.deadline)),
            costs: Costs::default(),
            shortest_delay: Duration::ZERO,
            awaits_first_answer: true,
            answered_at: None,
            in_flight: SmallMap::new(),
        }
    }

    /// Forgets what old answers have shown.
    pub(super) fn advance(&mut self, now: Instant) {
        for lane in Lane::ALL {
            let is_drained = || self.in_flight.values().all(|write| write.lane != lane);
            self.estimators[lane as usize].advance(now, is_drained);
        }
    }

    fn in_lane(&self, lane: Lane) -> impl Iterator<Item = &Write> {
        self.in_flight
            .values()
            .filter(move |write| write.lane == lane)
    }

    pub(super) fn is_idle(&self, lane: Lane) -> bool {
        self.in_lane(lane).next().is_none()
    }

    /// Tells whether the bytes in flight allow another request. Small writes don't wait for others.
    /// One write of each lane always fits, so none starves.
    pub(super) fn has_room(&self, lane: Lane) -> bool {
        let bytes: u64 = self.in_lane(lane).map(|write| write.load.bytes).sum();
        let has_bytes = bytes < self.bytes;
        match (lane, self.in_lane(lane).count()) {
            (_, 0) => true,
            (_, MAX_REQUESTS..) => false,
            (Lane::Small, _) => has_bytes,
            (Lane::Large, _) if self.awaits_first_answer => false,
            (Lane::Large, count) => {
                count < self.max_slow_requests && self.load().bytes < self.bytes
            }
            (Lane::Cheap | Lane::Untried | Lane::Costly, _) => {
                let writes = Lane::BY_COST.iter().flat_map(|lane| self.in_lane(*lane));
                has_bytes && (!self.is_overloaded(lane) || writes.count() < self.max_slow_requests)
            }
        }
    }

    /// Sums up the writes in flight.
    fn load(&self) -> Load {
        let loads = || self.in_flight.values().map(|write| write.load);
        Load {
            bytes: loads().map(|load| load.bytes).sum(),
            operations: loads().map(|load| load.operations).sum(),
        }
    }

    pub(super) fn byte_limit(&self) -> u64 {
        self.bytes
    }

    pub(super) fn operation_room(&self, lane: Lane) -> OperationRoom {
        let estimator = &self.estimators[lane as usize];
        let in_flight: u64 = self.in_lane(lane).map(|write| write.load.operations).sum();

        let limit = estimator.limit();
        OperationRoom {
            limit,
            free: limit.saturating_sub(in_flight),
            longest_series: limit.div_ceil(2),
        }
    }

    /// The load at which a series takes no further connection's writes. It is only a part of the
    /// window, so that one series travels while the one before it is stored.
    pub(super) fn series_limit(&self, lane: Lane) -> Load {
        Load {
            bytes: self.bytes / 8,
            operations: self.operation_room(lane).longest_series,
        }
    }

    fn standing_delay(&self, lane: Lane) -> Duration {
        self.estimators[lane as usize].standing_delay()
    }

    /// How much time a write must have left to be sent. With less, it would hardly get its answer
    /// in time.
    pub(super) fn reserve(&self, lane: Lane) -> Duration {
        self.estimators[lane as usize].reserve()
    }

    /// Whether writes get their answers, but take about as long as the window allows.
    pub(super) fn is_overloaded(&self, lane: Lane) -> bool {
        self.standing_delay(lane).times(2) >= self.allowed_delay()
    }

    /// Tells whether a write has waited in vain because of other writes, and not of a fault.
    pub(super) fn is_load_to_blame(&self, now: Instant) -> bool {
        let is_recent = |at| now.since(at) < self.allowed_delay();
        Lane::ALL.iter().any(|lane| self.is_overloaded(*lane))
            || self.answered_at.is_some_and(is_recent)
            || self.in_flight.values().any(|write| write.is_applied)
    }

    fn allowed_delay(&self) -> Duration {
        allowed_delay(self.request_timeout, self.shortest_delay, 3)
    }

    /// The allowed delay for scripts and pops, which is lower because their cost is an estimate.
    fn allowed_operation_delay(&self) -> Duration {
        allowed_delay(self.request_timeout, self.shortest_delay, 2)
    }

    pub(super) fn on_sent(
        &mut self,
        now: Instant,
        call: CallId,
        lane: Lane,
        load: Load,
        flows: Vec<Option<Flow>>,
    ) {
        let oldest = self.in_flight.values().map(|write| write.sent_at).min();
        let write = Write {
            lane,
            load,
            sent_at: now,
            ahead: self.load(),
            ahead_for: now.since(oldest.unwrap_or(now)),
            flows,
            send_state: self.estimators[lane as usize].send_state(),
            abandoned: None,
            is_applied: false,
        };
        self.in_flight.insert(call, write);
    }

    /// Restarts the measured time of writes that have waited for a leader or a session, because
    /// that says nothing about the load. A wait for large answers to be acknowledged is caused by
    /// load, so it stays in the measurement.
    pub(super) fn on_held_up(&mut self, now: Instant, event: &Event) {
        match *event {
            Event::Retried {
                call: Some(call),
                why,
                ..
            } if why != RetryReason::Unacknowledged => {
                self.restart(now, call);
            }
            Event::SessionOpened(_) => {
                for write in self.in_flight.values_mut() {
                    write.sent_at = now;
                }
            }
            Event::Retried { .. } | Event::Answered { .. } | Event::SessionExpired(_) => {}
        }
    }

    /// Measures a write as if it had been sent just now.
    fn restart(&mut self, now: Instant, call: CallId) {
        if let Some(write) = self.in_flight.get_mut(&call) {
            write.sent_at = now;
            write.send_state = self.estimators[write.lane as usize].send_state();
        }
    }

    /// Adapts the window to the time of an answer.
    pub(super) fn on_applied(&mut self, now: Instant, call: CallId, answer: &Answer) {
        let Some(write) = self.in_flight.remove(&call) else {
            return;
        };
        let delay = now.since(write.sent_at);
        self.answered_at = Some(now);
        self.awaits_first_answer = false;

        let answers = match answer {
            Answer::Series(all) => &all[..],
            only => std::slice::from_ref(only),
        };
        let lane_before = self.present_lane(&write);
        if write.load.operations > 0 {
            self.costs.learn(now, &write.flows, answers);
        }
        if self.was_misjudged(&write, delay) {
            return;
        }

        self.estimators[write.lane as usize].note_delay(now, write.send_state, delay);
        self.advance(now);

        // The scripts or pops of a series wait for each other, so its delay is only an upper bound.
        if write.load.operations <= 1 || delay < self.shortest_delay {
            self.note_shortest_delay(&write, delay);
        }
        let is_too_slow = self.estimators[write.lane as usize].is_too_slow();
        let min_bytes = if is_too_slow { MIN_BYTES } else { FIRST_BYTES };
        self.bytes = self.fitting_bytes(&write, delay).max(min_bytes);

        // Operations that have moved to another lane say nothing about those that remain.
        let has_stayed = lane_before.is_none_or(|lane| lane == write.lane);
        if write.load.operations > 0 && (write.lane == Lane::Large || has_stayed) {
            let allowed = self.allowed_operation_delay();
            let estimator = &mut self.estimators[write.lane as usize];
            estimator.adapt_limit(write.send_state, write.load.operations, answers, allowed);
        }
    }

    /// Returns the lane that a write's scripts and pops would get now, if it has any.
    fn present_lane(&self, write: &Write) -> Option<Lane> {
        let flows = write.flows.iter().flatten();
        flows.map(|flow| self.costs.lane(*flow)).max()
    }

    /// Tells whether a write has waited among slow ones, but has turned out to be cheap and quick.
    /// Measuring it would admit many of the slow ones at once.
    fn was_misjudged(&self, write: &Write, delay: Duration) -> bool {
        write.lane == Lane::Costly
            && self.present_lane(write) == Some(Lane::Cheap)
            && self.estimators[write.lane as usize].latest_delay() > delay.times(2)
    }

    fn note_shortest_delay(&mut self, write: &Write, delay: Duration) {
        let was_alone = write.ahead.bytes < MIN_BYTES && write.ahead.operations == 0;
        if delay < self.shortest_delay || was_alone {
            self.shortest_delay = delay;
        }
    }

    /// Scales the bytes that were committed during a write's delay to the allowed delay.
    fn fitting_bytes(&self, write: &Write, delay: Duration) -> u64 {
        let committed = write.ahead.bytes + write.load.bytes;
        let allowed = self.allowed_delay();
        // The writes ahead may have been nearly done, so their time counts if it is longer. BBR
        // samples its delivery rate likewise.
        let took = delay.max(write.ahead_for);
        let fitting = committed.saturating_mul(allowed.0) / took.0.max(1);
        // Other servers see the same spare time, and may use it at the same moment. So take only
        // half of what fits, or twice what was committed if that is more.
        let cautious = (fitting / 2).max(2 * committed);
        fitting.min(cautious)
    }

    /// Frees the room of a failed write.
    pub(super) fn on_failed(&mut self, call: CallId) {
        self.in_flight.remove(&call);
    }

    /// Keeps a write's room until the leader's reply to `request` arrives.
    pub(super) fn on_abandoned(&mut self, call: CallId, request: u64, is_applied: bool) {
        if let Some(write) = self.in_flight.get_mut(&call) {
            write.abandoned = Some(request);
            write.is_applied = is_applied;
        }
    }

    /// Returns the abandoned write that has this request number.
    pub(super) fn abandoned(&self, request: u64) -> Option<CallId> {
        let mut writes = self.in_flight.iter();
        writes.find_map(|(call, write)| (write.abandoned == Some(request)).then_some(*call))
    }

    /// Frees the room of the abandoned writes. After a change of the connection or the leader,
    /// their answers may never come.
    pub(super) fn forget_abandoned(&mut self) {
        self.in_flight.retain(|_, write| write.abandoned.is_none());
    }

    /// Frees the room of very old abandoned writes, whose answers may never come.
    pub(super) fn forget_unanswered(&mut self, now: Instant) {
        let longest = self.request_timeout.0.saturating_mul(4);
        self.in_flight
            .retain(|_, write| write.abandoned.is_none() || now.since(write.sent_at).0 < longest);
    }
}

#[cfg(test)]
mod tests {
    use super::{Answer, CallId, Duration, Instant, Lane, Load, WriteWindow};
    use crate::ConnectionId;
    use crate::testing::command;
    use flotilla_cache::Operation;

    fn send_plain(window: &mut WriteWindow, call: CallId, lane: Lane, bytes: u64) {
        let load = Load {
            bytes,
            operations: 0,
        };
        window.on_sent(Instant::ZERO, call, lane, load, Vec::new());
    }

    /// Returns a window with a request timeout of 1 s, after writes of 100 kB have taken these
    /// milliseconds, one after the other.
    fn after(delays: &[u64]) -> WriteWindow {
        let mut window = WriteWindow::new(crate::testing::batcher().client().config());
        for delay in delays {
            send_plain(&mut window, CallId(1), Lane::Large, 100_000);
            window.on_applied(Instant(1_000 * delay), CallId(1), &Answer::Advanced);
        }
        window
    }

    fn fill(window: &mut WriteWindow, lane: Lane, bytes: u64) -> u64 {
        let mut count = 0;
        while window.has_room(lane) {
            count += 1;
            send_plain(window, CallId(bytes + count), lane, bytes);
        }
        count
    }

    #[test]
    fn the_faster_writes_are_committed_the_more_of_them_fit() {
        let fitting = [1, 25, 250, 900].map(|ms| fill(&mut after(&[ms]), Lane::Large, 100_000));
        assert_eq!(fitting, [48, 4, 2, 1]);
    }

    /// A link has become slow, and a small write follows the last bytes of a large one.
    #[test]
    fn a_quick_reply_behind_a_slow_write_does_not_widen_the_window() {
        let mut window = after(&[]);
        send_plain(&mut window, CallId(1), Lane::Large, 500_000);
        let small = Load::default();
        window.on_sent(
            Instant(1_000_000),
            CallId(2),
            Lane::Small,
            small,
            Vec::new(),
        );

        for call in [CallId(1), CallId(2)] {
            window.on_applied(Instant(1_010_000), call, &Answer::Advanced);
            assert!(window.byte_limit() <= 200_000, "{}", window.byte_limit());
        }
    }

    #[test]
    fn the_limit_on_operations_starts_small_and_follows_the_answers() {
        let mut window = after(&[]);
        let mut now = Instant::ZERO;
        let sent = [1, 1, 1, 800, 1].map(|ms| {
            let operations = window.operation_room(Lane::Costly).free;
            window.on_sent(
                now,
                CallId(1),
                Lane::Costly,
                Load {
                    bytes: 1,
                    operations,
                },
                Vec::new(),
            );
            now = now + Duration::millis(ms);
            let replies = vec![Answer::Reply(vec![0; 10_000].into()); operations as usize];
            window.on_applied(now, CallId(1), &Answer::Series(replies));
            operations
        });
        assert_eq!(sent, [1, 4, 16, 64, 16]);

        window.advance(now + Duration::secs(1));
        assert_eq!(window.operation_room(Lane::Costly).free, 1);
    }

    #[test]
    fn a_quick_call_of_a_slow_script_admits_no_more_slow_ones() {
        let limits = |slow_ms| {
            let mut window = after(&[]);
            let script = Operation::Redis(command("EVAL script 0"));
            let mut now = Instant::ZERO;
            // A slow call ends its series, so the PING after it gets no answer.
            [(slow_ms, 1), (slow_ms, 1), (2, 2), (2, 2)].map(|(ms, answered)| {
                let connection = Some(ConnectionId(now.0 as i64));
                let flow = window.costs.flow(&script, connection);
                let operations = window.operation_room(Lane::Costly).free;
                let load = Load {
                    bytes: 1,
                    operations,
                };
                window.on_sent(now, CallId(1), Lane::Costly, load, vec![flow, None]);
                now = now + Duration::millis(ms);
                let answers = Answer::Series(vec![Answer::Advanced; answered]);
                window.on_applied(now, CallId(1), &answers);
                window.operation_room(Lane::Costly).limit
            })
        };
        assert_eq!(limits(150), [1, 2, 2, 2]);
        assert_eq!(limits(3), [1, 4, 8, 8]);
    }

    #[test]
    fn operations_that_the_cluster_has_skipped_do_not_raise_the_limit() {
        let mut window = after(&[]);
        let load = Load {
            bytes: 1,
            operations: 10,
        };
        window.on_sent(Instant::ZERO, CallId(1), Lane::Costly, load, Vec::new());

        // Two operations have taken half of the allowed delay.
        let answers = Answer::Series(vec![Answer::Advanced; 2]);
        window.on_applied(Instant(100_000), CallId(1), &answers);

        assert_eq!(window.operation_room(Lane::Costly).limit, 4);
    }

    #[test]
    fn a_silent_lane_keeps_its_delay_until_it_has_drained() {
        let mut window = after(&[900, 900]);
        let later = Instant(1_400_000);
        send_plain(&mut window, CallId(1), Lane::Large, 100_000);
        window.advance(later);
        assert!(window.is_overloaded(Lane::Large));

        window.on_failed(CallId(1));
        window.advance(later);
        assert!(!window.is_overloaded(Lane::Large));
    }

    #[test]
    fn the_slow_reply_to_an_applied_write_counts_as_load() {
        for is_applied in [false, true] {
            let mut window = after(&[]);
            send_plain(&mut window, CallId(1), Lane::Costly, 20);
            window.on_abandoned(CallId(1), 7, is_applied);
            assert_eq!(window.is_load_to_blame(Instant(3_000_000)), is_applied);
        }
    }

    #[test]
    fn tiny_requests_are_limited_by_their_number() {
        assert_eq!(fill(&mut after(&[]), Lane::Small, 20), 256);
    }

    #[test]
    fn neither_size_shuts_out_the_other() {
        let mut large_first = after(&[25]);
        let mut small_first = after(&[25]);
        fill(&mut large_first, Lane::Large, 100_000);
        assert_eq!(fill(&mut large_first, Lane::Small, 10_000), 40);
        fill(&mut small_first, Lane::Small, 10_000);
        assert_eq!(fill(&mut small_first, Lane::Large, 100_000), 1);
    }

    #[test]
    fn only_a_standing_delay_cuts_the_wait_below_half_and_only_in_its_lane() {
        for (delays, wait) in [
            (&[1, 600][..], 500),
            (&[1, 600, 1, 600], 500),
            (&[100, 200], 500),
            (&[150, 300], 400),
            (&[900, 900], 333),
            (&[900, 900, 1], 997),
        ] {
            let window = after(delays);
            let left = 1_000_000 - window.reserve(Lane::Large).0;
            assert_eq!(left / 1_000, wait, "{delays:?}");
            assert_eq!(window.reserve(Lane::Cheap), Duration::ZERO);
        }
    }

    #[test]
    fn a_write_that_was_abandoned_keeps_its_room_while_it_is_on_its_way() {
        let mut window = after(&[]);
        send_plain(&mut window, CallId(1), Lane::Large, 100_000);
        window.on_abandoned(CallId(1), 7, false);
        window.forget_unanswered(Instant(3_000_000));
        assert!(!window.has_room(Lane::Large));
        assert_eq!(window.abandoned(7), Some(CallId(1)));
        window.forget_unanswered(Instant(4_000_000));
        assert!(window.has_room(Lane::Large));
    }
}
