//! Brings the records of all servers into one order, on one clock.
//!
//! Each server's records begin with the times of its own calendar. If a message would then arrive
//! before it was sent, its receiver's clock is put forward by as much as that needs, for good. So
//! the common clock follows the one that is most ahead.

mod unwritten;

use bytes::Bytes;
use flotilla_replica::Input;
use flotilla_replica::recording::{Header, MAGIC, Record, encode, frame, message_key};
use flotilla_types::{CalendarTime, Duration, Instant, NodeId};
use std::collections::{BTreeMap, HashMap, VecDeque};

/// Sender, receiver and [`message_key`].
type Key = (NodeId, NodeId, u32);

/// For how long after a checkpoint a server may still resend a message from before its recording.
const AFTER_CHECKPOINT_MICROS: u64 = 200_000;

/// How many microseconds a live recording waits for the step that has sent a message.
const SENDER_TIMEOUT_MICROS: u64 = 2_000_000;

#[derive(Clone, Default)]
pub struct Merger {
    servers: BTreeMap<NodeId, Server>,
    /// What happened to servers, as a process beside them saw it.
    outside: VecDeque<Item>,
    messages: HashMap<Key, Message>,
    ordered: VecDeque<Item>,
    /// How many have left `ordered`.
    written: usize,
    latest: u64,
    /// Bytes at the ends of files that the records leave out.
    pub zeros: u64,
    pub highest_server: u32,
}

#[derive(Clone, Default)]
struct Server {
    items: VecDeque<Item>,
    /// How far its clock is put forward.
    clock_offset: Duration,
    checkpoint: Option<u64>,
    /// It was running when it was read.
    was_running: bool,
}

#[derive(Clone)]
struct Item {
    node: NodeId,
    time: u64,
    record: Bytes,
    kind: RecordKind,
    received: Vec<Key>,
    sent: Vec<Key>,
    /// For each of `sent`, the microseconds until it arrived, if it did.
    delays: Vec<Option<u64>>,
}

/// The kinds of records that merging tells apart.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RecordKind {
    /// The start of a server. A checkpoint doesn't count.
    Start,
    End,
    Kill,
    Gap,
    Other,
}

#[derive(Clone, Default)]
struct Message {
    /// Whether its receiver's record must wait, because the record that first sends it is not
    /// ordered yet.
    is_awaited: bool,
    copies: Vec<InFlight>,
}

/// A copy of a message that was sent, and has not arrived.
#[derive(Clone)]
struct InFlight {
    /// The number of the record that sent it.
    record: usize,
    /// Its index among the messages of that record.
    index: usize,
    sent_at: u64,
}

/// A server's next record. The least one is ordered first, so the order of the fields matters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    /// Whether it receives a message whose sending is not ordered yet.
    awaits_sender: bool,
    time: u64,
    node: NodeId,
}

impl Server {
    /// Returns the time of one of its records on the common clock.
    fn time_of(&self, item: &Item) -> u64 {
        item.time + self.clock_offset.as_micros()
    }

    /// Tells whether the record's messages may be copies of ones sent before the recording began.
    fn may_repeat_unrecorded(&self, time: CalendarTime, record: &Record) -> bool {
        let follows_checkpoint = self
            .checkpoint
            .is_some_and(|began| time.0 <= began + AFTER_CHECKPOINT_MICROS);
        let causes_new_messages =
            |input: &Input| matches!(input, Input::Request(_) | Input::Durable(_));
        let sends_new_messages =
            matches!(record, Record::Step(step) if step.inputs.iter().any(causes_new_messages));
        follows_checkpoint && !sends_new_messages
    }
}

impl Item {
    fn new(node: NodeId, time: CalendarTime, record: &Record) -> Item {
        let step = record.step();
        let received = step
            .iter()
            .flat_map(|step| &step.inputs)
            .filter_map(|input| match input {
                Input::Message(envelope) => Some((envelope.from, node, message_key(envelope))),
                _ => None,
            });
        let sent = Vec::from_iter(
            step.iter()
                .flat_map(|step| &step.sent)
                .map(|(to, key)| (node, *to, *key)),
        );

        let mut bytes = Vec::new();
        encode(record, &mut bytes);
        Item {
            node,
            time: time.0,
            record: bytes.into_boxed_slice().into(),
            kind: match record {
                Record::Begin(begin) if begin.checkpoint.is_none() => RecordKind::Start,
                Record::End => RecordKind::End,
                Record::Killed => RecordKind::Kill,
                Record::Missing => RecordKind::Gap,
                _ => RecordKind::Other,
            },
            received: received.collect(),
            delays: vec![None; sent.len()],
            sent,
        }
    }
}

impl Merger {
    /// Adds a server's next record. [`Record::End`] says that the server is still running.
    pub fn push(&mut self, node: NodeId, time: CalendarTime, record: &Record) {
        if *record == Record::End {
            self.servers.entry(node).or_default().was_running = true;
            return;
        }
        let server = self.servers.entry(node).or_default();
        let item = Item::new(node, time, record);

        if let Record::Begin(begin) = record {
            self.zeros += begin
                .files
                .iter()
                .map(|file| file.len - file.bytes.len() as u64)
                .sum::<u64>();
            self.highest_server = begin
                .voters
                .iter()
                .chain([&node])
                .map(|node| node.0)
                .fold(self.highest_server, u32::max);
            server.checkpoint = begin.checkpoint.as_ref().map(|_| time.0);
        }

        // The receiver of a repeated message must not wait for it: it may have got the first copy.
        let is_awaited = !server.may_repeat_unrecorded(time, record);
        for key in &item.sent {
            self.messages.entry(*key).or_insert(Message {
                is_awaited,
                copies: Vec::new(),
            });
        }
        server.items.push_back(item);
    }

    /// Adds what a supervisor has seen happen to a server. Calls must be in the order of time.
    pub fn push_outside(&mut self, node: NodeId, time: CalendarTime, record: &Record) {
        self.outside.push_back(Item::new(node, time, record));
    }

    /// Puts each clock forward from the beginning by what it will need in the end.
    pub fn align(&mut self) {
        let mut trial = self.clone();
        trial.order(CalendarTime(u64::MAX));
        for (server, tried) in self.servers.values_mut().zip(trial.servers.values()) {
            server.clock_offset = tried.clock_offset;
        }
    }

    /// Chooses time 0 of the recording, no earlier than `wanted`: just before the first record if
    /// that is a start, or else when most servers are recorded. Call it before any record is
    /// ordered.
    pub fn time_zero(&self, wanted: CalendarTime) -> CalendarTime {
        let firsts = self.servers.values().filter_map(|server| {
            server
                .items
                .front()
                .map(|first| (server.time_of(first), first.kind == RecordKind::Start))
        });
        let mut firsts = Vec::from_iter(firsts);
        firsts.sort_unstable();
        let zero = match firsts.first() {
            Some((first, true)) => first.saturating_sub(1_000),
            _ => firsts.get(firsts.len() / 2).map_or(0, |(time, _)| *time),
        };
        wanted.max(CalendarTime(zero))
    }

    /// Orders all remaining records, and adds the end of the recording, nominally as a record of
    /// n1.
    pub fn order_to_end(&mut self) {
        self.order(CalendarTime(u64::MAX));
        self.add(Item::new(
            NodeId(1),
            CalendarTime(self.latest),
            &Record::End,
        ));
    }

    /// Orders the records up to this time. No earlier ones should be pushed afterwards.
    pub fn order(&mut self, until: CalendarTime) {
        loop {
            let Some(Candidate { time, node, .. }) = self.next_candidate(until) else {
                self.add_outside_before(until.0);
                return;
            };
            self.add_outside_before(time);

            let is_recent = until.0 - time < SENDER_TIMEOUT_MICROS;
            let sender_may_follow = is_recent && self.awaits_unwritten(node);
            if self.is_past_end(node) || sender_may_follow {
                return;
            }

            let server = self.servers.entry(node).or_default();
            let Some(mut item) = server.items.pop_front() else {
                return;
            };

            self.match_arrivals(&mut item, time);
            self.add(item);
        }
    }

    /// Returns the earliest record up to `until` whose messages have been sent. If all wait for a
    /// sender, as when two messages have the same key, it returns the earliest of them.
    fn next_candidate(&self, until: CalendarTime) -> Option<Candidate> {
        let is_awaited = |key: &Key| {
            self.messages
                .get(key)
                .is_some_and(|message| message.is_awaited)
        };
        let candidates = self.servers.iter().filter_map(|(node, server)| {
            let item = server.items.front()?;
            Some(Candidate {
                awaits_sender: item.received.iter().any(is_awaited),
                time: server.time_of(item),
                node: *node,
            })
        });
        candidates
            .filter(|candidate| candidate.time <= until.0)
            .min()
    }

    fn add_outside_before(&mut self, time: u64) {
        while self.outside.front().is_some_and(|item| item.time < time)
            && let Some(item) = self.outside.pop_front()
        {
            self.add(item);
        }
    }

    /// Times a record that is due at `time` so that its messages arrive after they were sent. Puts
    /// its server's clock forward as needed, and stores the delays in the senders' records.
    fn match_arrivals(&mut self, item: &mut Item, time: u64) {
        // Match each arrival with the latest copy sent, because earlier ones were probably lost.
        let copies = Vec::from_iter(
            item.received
                .iter()
                .filter_map(|key| self.messages.get_mut(key)?.copies.pop()),
        );
        let arrived = copies
            .iter()
            .map(|copy| copy.sent_at + 1)
            .fold(time, u64::max);
        let server = self.servers.entry(item.node).or_default();
        server.clock_offset = server.clock_offset + Duration(arrived - time);
        item.time = arrived.max(self.latest);

        for copy in copies {
            // A sender's record that is already written can't be changed.
            if let Some(index) = copy.record.checked_sub(self.written)
                && let Some(sender) = self.ordered.get_mut(index)
            {
                sender.delays[copy.index] = Some(item.time - copy.sent_at);
            }
        }
    }

    /// Tells whether the next record of this server has a message that was sent after its sender
    /// was read. The sender's last record can't end the recording: it may have been idle since,
    /// while others went on.
    fn is_past_end(&self, node: NodeId) -> bool {
        let next = self.servers.get(&node).and_then(|own| own.items.front());
        next.iter().flat_map(|item| &item.received).any(|key| {
            let sender = self.servers.get(&key.0);
            let message = self.messages.get(key);
            sender.is_some_and(|sender| sender.was_running && sender.items.is_empty())
                && message.is_none_or(|message| message.copies.is_empty())
        })
    }

    fn add(&mut self, mut item: Item) {
        item.time = item.time.max(self.latest);
        self.latest = item.time;
        for (index, key) in std::mem::take(&mut item.sent).into_iter().enumerate() {
            let message = self.messages.entry(key).or_default();
            message.is_awaited = false;
            message.copies.push(InFlight {
                record: self.written + self.ordered.len(),
                index,
                sent_at: item.time,
            });
        }
        item.received = Vec::new();
        self.ordered.push_back(item);
    }

    /// Appends the frames of the ordered records up to `until`. Returns the time of the last one.
    pub fn write(
        &mut self,
        (began, until): (CalendarTime, CalendarTime),
        out: &mut Vec<u8>,
    ) -> Instant {
        let mut time = Instant::ZERO;
        while self
            .ordered
            .front()
            .is_some_and(|item| item.time <= until.0)
            && let Some(item) = self.ordered.pop_front()
        {
            self.written += 1;
            // Put the end 5 ms later, to leave time for the last messages.
            let is_end = item.kind == RecordKind::End;
            time = Instant(item.time.saturating_sub(began.0) + if is_end { 5_000 } else { 0 });
            // Encode a `Timed` field by field, because its record is encoded already.
            frame(out, |out| {
                encode(&(time, item.node, &item.delays), out);
                out.extend_from_slice(&item.record);
            });
        }
        time
    }
}

/// Encodes the part of a file before its records.
pub fn beginning(header: &Header) -> Vec<u8> {
    let mut out = MAGIC.to_vec();
    frame(&mut out, |out| encode(header, out));
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use flotilla_raft::{Message, TimeoutNow};
    use flotilla_replica::recording::{Step, Timed, decode, frame_at};
    use flotilla_replica::{DiskQueue, Envelope, HistoryTag, WriteId};
    use flotilla_types::{ClusterId, Incarnation, Term};

    fn envelope(from: u32, to: u32, term: u64) -> Envelope {
        Envelope {
            history: HistoryTag::unfounded(ClusterId(1)),
            from: NodeId(from),
            from_incarnation: Incarnation::FIRST,
            to: NodeId(to),
            to_incarnation: Incarnation::FIRST,
            message: Message::TimeoutNow(TimeoutNow { term: Term(term) }),
        }
    }

    /// n1 and n2 send a message to and fro, which takes 100 µs. n2's clock is wrong by
    /// `skew(time)`.
    fn merged(skew: impl Fn(u64) -> i64) -> Vec<Timed> {
        let mut merger = Merger::default();
        for turn in 0..1_000 {
            let node = turn as u32 % 2 + 1;
            let other = 2 - turn as u32 % 2;
            let time = 10_000_000 + 100 * turn;
            let inputs =
                Vec::from_iter((turn > 0).then(|| Input::Message(envelope(other, node, turn - 1))));
            let sent = vec![(NodeId(other), message_key(&envelope(node, other, turn)))];
            let time = time.saturating_add_signed(if node == 2 { skew(turn) } else { 0 });
            merger.push(
                NodeId(node),
                CalendarTime(time),
                &Record::Step(Step {
                    inputs,
                    sent,
                    ..Step::default()
                }),
            );
        }

        merger.align();
        merger.order(CalendarTime(u64::MAX));

        let mut file = Vec::new();
        let mut offset = 0;
        let mut all = Vec::new();
        merger.write((CalendarTime(0), CalendarTime(u64::MAX)), &mut file);
        while let Ok((frame, next)) = frame_at(&file, offset) {
            all.extend(decode::<Timed>(frame));
            offset = next;
        }
        all
    }

    #[test]
    fn no_message_arrives_before_it_was_sent_whatever_the_clocks_show() {
        let skews: [&dyn Fn(u64) -> i64; 5] = [
            &|_| 0,
            &|_| 5_000_000,
            &|_| -5_000_000,
            &|turn| turn as i64,
            &|turn| -(turn as i64),
        ];
        for skew in skews {
            let all = merged(skew);
            assert_eq!(all.len(), 1_000);
            for pair in all.windows(2) {
                let delay = pair[1].time.0 - pair[0].time.0;
                assert_ne!(pair[0].node, pair[1].node);
                assert_eq!(pair[0].delays, [Some(delay)]);
                assert!((1..2_000).contains(&delay), "{delay}");
            }
        }
    }

    #[test]
    fn an_acknowledgement_right_after_a_checkpoint_is_sent_before_it_arrives() {
        let mut merger = Merger::default();
        let message = envelope(2, 1, 0);
        merger.servers.entry(NodeId(2)).or_default().checkpoint = Some(0);
        let write = WriteId {
            queue: DiskQueue::Log,
            number: 1,
        };
        let sent = vec![(NodeId(1), message_key(&message))];
        let inputs = vec![Input::Durable(write)];
        merger.push(
            NodeId(2),
            CalendarTime(900),
            &Record::Step(Step {
                inputs,
                sent,
                ..Step::default()
            }),
        );

        let inputs = vec![Input::Message(message)];
        merger.push(
            NodeId(1),
            CalendarTime(800),
            &Record::Step(Step {
                inputs,
                ..Step::default()
            }),
        );

        merger.order(CalendarTime(u64::MAX));
        let order = Vec::from_iter(merger.ordered.iter().map(|item| item.node.0));
        assert_eq!(order, [2, 1]);
    }

    fn step(received: Option<Envelope>, sent: Option<Envelope>) -> Record {
        Record::Step(Step {
            inputs: Vec::from_iter(received.map(Input::Message)),
            sent: Vec::from_iter(sent.map(|sent| (sent.to, message_key(&sent)))),
            ..Step::default()
        })
    }

    #[test]
    fn a_live_recording_waits_a_while_for_the_step_that_has_sent_a_message() {
        let mut merger = Merger::default();
        merger.push(NodeId(1), CalendarTime(100), &step(None, None));
        merger.push(
            NodeId(2),
            CalendarTime(200),
            &step(Some(envelope(1, 2, 1)), None),
        );
        for (until, ordered) in [(300, 1), (300 + SENDER_TIMEOUT_MICROS, 2)] {
            merger.order(CalendarTime(until));
            assert_eq!(merger.ordered.len(), ordered);
        }
    }

    #[test]
    fn a_server_whose_messages_arrive_after_its_last_record_has_a_gap() {
        // Its last record, the number of messages, and the microseconds between them.
        for (last, count, pause, has_gap) in [
            (Record::Killed, 20, 50_000, true),
            (Record::Killed, 20, 100, false),
            (Record::Killed, 2, 900_000, false),
            (step(None, None), 1, 100, true),
            (step(None, None), 0, 100, false),
        ] {
            let mut merger = Merger::default();
            merger.push(NodeId(1), CalendarTime(0), &last);
            for number in 1..=count {
                let record = step(Some(envelope(1, 2, number)), None);
                merger.push(NodeId(2), CalendarTime(number * pause), &record);
            }
            merger.mark_unwritten();
            merger.order_to_end();
            let found = merger
                .ordered
                .iter()
                .any(|item| item.kind == RecordKind::Gap);
            assert_eq!(found, has_gap, "{last:?}, {count}, {pause}");
        }
    }

    #[test]
    fn a_recording_ends_before_the_first_message_that_was_sent_after_it_was_read() {
        let mut merger = Merger::default();
        // n1 is idle from 100 until it is read, and sends the second message after that.
        for (node, time, record) in [
            (1, 100, step(None, Some(envelope(1, 2, 1)))),
            (1, 100, Record::End),
            (2, 200, step(Some(envelope(1, 2, 1)), None)),
            (2, 400, step(Some(envelope(1, 2, 2)), None)),
            (2, 400, Record::End),
            (3, 300, step(None, None)),
            (3, 500, step(None, None)),
            (3, 500, Record::End),
        ] {
            merger.push(NodeId(node), CalendarTime(time), &record);
        }

        merger.order_to_end();
        let all = Vec::from_iter(
            merger
                .ordered
                .iter()
                .map(|item| (item.time, item.kind == RecordKind::End)),
        );
        assert_eq!(all, [(100, false), (200, false), (300, false), (300, true)]);
    }

    #[test]
    fn clocks_that_agree_stay_as_they_are() {
        assert!(
            merged(|_| 0)
                .iter()
                .zip(0..)
                .all(|(timed, turn)| timed.time.0 == 10_000_000 + 100 * turn)
        );
    }
}
