//! How many bytes of writes a server may have in flight: its *write window*.
//!
//! A write that was sent can't be taken back or overtaken, and if its time runs out, nobody knows its outcome. One that
//! still waits at its server costs the cluster nothing, and can be refused for certain. So a server sends only as much
//! as the cluster commits in a small part of the request timeout. Each answer tells how much that is, whether a link, a
//! disk or a processor sets the limit.

use crate::CallId;
use flotilla_types::{Duration, Instant, SmallMap};

/// It takes a quarter of a second at 1 Mbit/s.
const MIN_BYTES: u64 = 32 << 10;

const SMALL_BYTES: u64 = 16 << 10;

/// Of the writes that one connection asks for at once. Each size has a queue of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Size {
    Small,
    Large,
}

impl Size {
    pub(super) fn of(bytes: u64) -> Size {
        match bytes {
            ..=SMALL_BYTES => Size::Small,
            _ => Size::Large,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct WriteWindow {
    request_timeout: Duration,
    /// Large writes leave some of the client's requests to small ones and to reads.
    most_large: usize,
    bytes: u64,
    /// How long a write takes that waits for hardly any other.
    shortest_delay: Duration,
    /// How long the latest write took.
    latest_delay: Duration,
    /// The same, unless the write before it was much faster. A single stall delays only one of them, and overload
    /// both (CoDel; Nichols and Jacobson, 2012).
    lasting_delay: Duration,
    in_flight: SmallMap<CallId, Write>,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    size: Size,
    bytes: u64,
    /// Its own, and those that were in flight before it.
    bytes_to_commit: u64,
    sent_at: Instant,
    /// The latest delay at that time.
    delay_before: Duration,
    /// Its request, if the client has given up. It still takes its share of the links and disks.
    given_up: Option<u64>,
}

impl WriteWindow {
    pub(super) fn new(config: &crate::Config) -> WriteWindow {
        WriteWindow {
            request_timeout: config.deadline,
            most_large: config.window as usize * 3 / 4,
            bytes: MIN_BYTES,
            shortest_delay: Duration::ZERO,
            latest_delay: Duration::ZERO,
            lasting_delay: Duration::ZERO,
            in_flight: SmallMap::new(),
        }
    }

    /// Small writes don't wait for large ones. One large write always fits, so they don't starve either.
    pub(super) fn has_room(&self, size: Size) -> bool {
        let alike = self.in_flight.values().filter(|write| write.size == size);
        match size {
            Size::Small => alike.map(|write| write.bytes).sum::<u64>() < self.bytes,
            Size::Large => match alike.count() {
                0 => true,
                count => count < self.most_large && self.bytes_in_flight() < self.bytes,
            },
        }
    }

    fn bytes_in_flight(&self) -> u64 {
        self.in_flight.values().map(|write| write.bytes).sum()
    }

    /// A series of this size takes no further connection's writes. So one travels while the one before it is stored.
    pub(super) fn series_bytes(&self) -> u64 {
        self.bytes / 8
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// How long a write may wait for room. Then it would hardly get its answer in time.
    pub(super) fn longest_wait(&self) -> Duration {
        let timeout = self.request_timeout.0;
        let spare = timeout.saturating_sub(2 * self.lasting_delay.0);
        Duration(spare.max(timeout / 4))
    }

    /// Whether writes get their answers, but take about as long as the window allows.
    pub(super) fn is_overloaded(&self) -> bool {
        2 * self.lasting_delay.0 >= self.allowed_delay().0
    }

    /// How long the writes in flight should take. If even a single one takes long, as with slow syncs, a smaller window
    /// would not make them faster.
    fn allowed_delay(&self) -> Duration {
        let fifth = self.request_timeout.0 / 5;
        Duration((3 * self.shortest_delay.0).clamp(fifth, 2 * fifth))
    }

    pub(super) fn on_sent(&mut self, now: Instant, call: CallId, size: Size, bytes: u64) {
        let write = Write {
            size,
            bytes,
            bytes_to_commit: self.bytes_in_flight() + bytes,
            sent_at: now,
            delay_before: self.latest_delay,
            given_up: None,
        };
        self.in_flight.insert(call, write);
    }

    /// The search for a leader says nothing about the load.
    pub(super) fn on_repeated(&mut self, now: Instant, call: CallId) {
        if let Some(write) = self.in_flight.get_mut(&call) {
            write.sent_at = now;
        }
    }

    pub(super) fn on_applied(&mut self, now: Instant, call: CallId) {
        let Some(write) = self.in_flight.remove(&call) else {
            return;
        };
        let delay = now.since(write.sent_at);
        if delay < self.shortest_delay || write.bytes_to_commit - write.bytes < MIN_BYTES {
            self.shortest_delay = delay;
        }
        let allowed = self.allowed_delay().0;
        let fitting = write.bytes_to_commit.saturating_mul(allowed) / delay.0.max(1);
        // Other servers see the same spare time, and may use it at the same moment.
        let cautious = (fitting / 2).max(2 * write.bytes_to_commit);
        self.bytes = fitting.min(cautious).max(MIN_BYTES);
        self.latest_delay = delay;
        self.lasting_delay = delay.min(Duration(4 * write.delay_before.0));
    }

    /// `request` is `None` unless the write is still on its way.
    pub(super) fn on_failed(&mut self, call: CallId, request: Option<u64>) {
        match self.in_flight.get_mut(&call) {
            Some(write) if request.is_some() => write.given_up = request,
            _ => drop(self.in_flight.remove(&call)),
        }
    }

    /// The write that was given up, if this is its request.
    pub(super) fn given_up(&self, request: u64) -> Option<CallId> {
        let mut all = self.in_flight.iter();
        all.find_map(|(call, write)| (write.given_up == Some(request)).then_some(*call))
    }

    /// The connection or the leader has changed, so their answers may never come.
    pub(super) fn forget_given_up(&mut self) {
        self.in_flight.retain(|_, write| write.given_up.is_none());
    }

    /// A leader of an older release may drop an answer without a word.
    pub(super) fn forget_unanswered(&mut self, now: Instant) {
        let longest = self.request_timeout.0.saturating_mul(4);
        self.in_flight
            .retain(|_, write| now.since(write.sent_at).0 < longest);
    }
}

#[cfg(test)]
mod tests {
    use super::{CallId, Duration, Instant, Size, WriteWindow};

    /// With a request timeout of 1 s. Writes of 100 kB have taken so many milliseconds, one after the other.
    fn after(delays: &[u64]) -> WriteWindow {
        let mut window = WriteWindow::new(crate::testing::calls().client().config());
        for delay in delays {
            window.on_sent(Instant::ZERO, CallId(1), Size::Large, 100_000);
            window.on_applied(Instant(1_000 * delay), CallId(1));
        }
        window
    }

    fn fill(window: &mut WriteWindow, size: Size, bytes: u64) -> u64 {
        let mut count = 0;
        while window.has_room(size) {
            count += 1;
            window.on_sent(Instant::ZERO, CallId(bytes + count), size, bytes);
        }
        count
    }

    #[test]
    fn the_faster_writes_are_committed_the_more_of_them_fit() {
        let fitting = [1, 25, 250, 900].map(|ms| fill(&mut after(&[ms]), Size::Large, 100_000));
        assert_eq!(fitting, [48, 4, 2, 1]);
    }

    #[test]
    fn neither_size_shuts_out_the_other() {
        let (mut large_first, mut small_first) = (after(&[25]), after(&[25]));
        fill(&mut large_first, Size::Large, 100_000);
        assert_eq!(fill(&mut large_first, Size::Small, 10_000), 40);
        fill(&mut small_first, Size::Small, 10_000);
        assert_eq!(fill(&mut small_first, Size::Large, 100_000), 1);
    }

    #[test]
    fn only_a_lasting_delay_shortens_the_wait() {
        let waits = [[1, 600], [200, 300], [900, 900]].map(|all| after(&all).longest_wait());
        assert_eq!(waits, [992, 400, 250].map(Duration::millis));
    }

    #[test]
    fn a_write_that_was_given_up_keeps_its_room_while_it_is_on_its_way() {
        let mut window = after(&[]);
        window.on_sent(Instant::ZERO, CallId(1), Size::Large, 100_000);
        window.on_failed(CallId(1), Some(7));
        window.forget_unanswered(Instant(3_000_000));
        assert!(!window.has_room(Size::Large));
        assert_eq!(window.given_up(7), Some(CallId(1)));
        window.forget_unanswered(Instant(4_000_000));
        assert!(window.has_room(Size::Large));
    }
}
