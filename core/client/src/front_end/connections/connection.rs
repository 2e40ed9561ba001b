//! One connection: when its commands begin, and the order of its replies.

use super::Shared;
use super::exec::Executing;
use super::host::{
    Closing, ConnectionHost, ConnectionId, ConnectionOutput, ConnectionState, Finished, Sent,
};
use super::modes::Replies;
use super::pause_recovery::{Lateness, too_late};
use super::pending_command::{PendingCommand, Words};
use super::tracking::{Tracker, waits_for_replies};
use super::transaction::Transaction;
use crate::front_end::subscribers::Subscribed;
use bytes::Bytes;
use flotilla_redis::{Command, Error, Run, ServerCommand, Value, Version, find};
use flotilla_types::{Duration, Index, Instant, NodeId};
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub(super) struct Connection<H> {
    pub id: ConnectionId,
    pub host: H,
    pub version: Version,
    pub database: u8,
    pub replies: Replies,
    pub no_touch: bool,
    pub transaction: Transaction,
    /// Set while CLIENT TRACKING is on.
    pub tracker: Option<Box<Tracker>>,
    /// An EXEC that waits for the host's reply to one of its commands.
    pub executing: Option<Box<Executing>>,
    /// Its subscriber id in the cluster, from its first SUBSCRIBE on.
    pub subscriber: Option<u64>,
    pub subscribed: Subscribed,
    /// The entry of its latest write.
    pub last_write: Index,

    /// Commands that have not begun.
    pub received: VecDeque<Result<Vec<Bytes>, Error>>,
    pub pause: Pause,
    /// Commands that have begun, and whose replies are not in `sent` yet. The first one has the
    /// number `first`.
    slots: VecDeque<Slot>,
    first: u64,
    /// How many slots have no reply yet.
    pub unanswered: usize,
    /// The size of the replies in `slots`.
    reply_bytes: usize,
    pub sent: Vec<Sent>,

    /// The commands that need the cluster's answer, oldest first.
    pub pending: VecDeque<PendingCommand>,
    /// When the first of `pending` arrived, or the command before it got its reply. Its deadline
    /// counts from then.
    pub waits_since: Instant,
    /// How many of `pending`, from the front, are in flight.
    pub in_flight: usize,
    /// Whether a WAIT is pausing before it asks again.
    pub awaits_poll_timer: bool,

    /// It has read, written, waited or subscribed, and has sent no FLOTILLA or MONITOR since. Only
    /// such a connection is closed when this server is cut off.
    pub needs_cluster: bool,
    /// Whether it is closed while this server is cut off: it was open when that began, or the
    /// cluster has failed to answer it.
    pub leaves_at_cut_off: bool,
    pub has_input_ended: bool,
    /// Whether its commands are held back or refused after a pause of this process.
    pub lateness: Lateness,
    /// See [`ConnectionOutput::late_write`].
    pub late_write: Option<Duration>,
    /// See [`ConnectionOutput::substitute`].
    pub substitute: Option<NodeId>,
    /// Why it is closing. Once this is set, no further command begins.
    pub closing: Option<Closing>,
    /// The host was told of `closing`.
    is_closed: bool,
    /// What the host was told last.
    reported_state: ConnectionState,
    /// Whether it is in `Connections::touched`, waiting to be advanced.
    pub is_touched: bool,
}

/// What the next commands wait for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Pause {
    None,
    /// The answer to the last pending command, on which they depend.
    Answer,
    /// The end of the blocking command with this number.
    Blocked(u64),
    /// The changes of subscriptions with these numbers. Meanwhile, only further changes of
    /// subscriptions may begin.
    Subscribing(VecDeque<u64>),
}

/// A place in the order of replies, for a command or a message.
#[derive(Clone, Debug)]
pub(super) struct Slot {
    /// The protocol version of the connection when the command came.
    pub version: Version,
    /// The command, until it has a reply.
    command: Option<Words>,
    pub began: Instant,
    /// Whether CLIENT REPLY has turned its reply off.
    pub is_silent: bool,
    /// The last piece of its reply.
    reply: Option<Sent>,
    /// The pieces before that.
    pieces: Vec<Bytes>,
    bytes: usize,
}

impl<H: ConnectionHost> Connection<H> {
    pub fn new(id: ConnectionId, host: H) -> Connection<H> {
        Connection {
            id,
            host,
            version: Version::Resp2,
            database: 0,
            replies: Replies::On,
            no_touch: false,
            transaction: Transaction::default(),
            tracker: None,
            executing: None,
            subscriber: None,
            subscribed: Subscribed::default(),
            last_write: Index::ZERO,
            received: VecDeque::new(),
            pause: Pause::None,
            slots: VecDeque::new(),
            first: 0,
            unanswered: 0,
            reply_bytes: 0,
            sent: Vec::new(),
            pending: VecDeque::new(),
            waits_since: Instant::ZERO,
            in_flight: 0,
            awaits_poll_timer: false,
            needs_cluster: false,
            leaves_at_cut_off: false,
            has_input_ended: false,
            lateness: Lateness::None,
            late_write: None,
            substitute: None,
            closing: None,
            is_closed: false,
            reported_state: ConnectionState::default(),
            is_touched: false,
        }
    }

    /// Begins the commands that can, and asks the cluster. Returns what is new for the host.
    pub fn advance(&mut self, shared: &mut Shared) -> Option<ConnectionOutput> {
        if self.is_closed {
            return None;
        }

        if matches!(self.closing, None | Some(Closing::Finished)) && !self.is_unread() {
            self.refuse_late_commands(shared);
            self.begin_commands(shared);
            self.close_if_cut_off(shared);
            self.ask_next(shared);
        }

        self.release_output(&mut shared.tracking);
        let closing = self
            .closing
            .filter(|closing| *closing != Closing::Finished || self.slots.is_empty());
        if closing.is_some() {
            self.is_closed = true;
            self.leave(shared);
        }

        let state = self.state();
        let has_state_changed = self.reported_state != state;
        self.reported_state = state;
        let has_news = has_state_changed || self.is_closed || self.late_write.is_some();
        if !has_news && self.sent.is_empty() {
            return None;
        }
        Some(ConnectionOutput {
            connection: self.id,
            sent: std::mem::take(&mut self.sent),
            state,
            closing,
            late_write: self.late_write.take(),
            substitute: self.substitute.take(),
        })
    }

    pub fn state(&self) -> ConnectionState {
        let mut state = ConnectionState {
            database: self.database,
            version: self.version,
            no_touch: self.no_touch,
            queued: self.transaction.queued(),
            is_blocked: matches!(self.pause, Pause::Blocked(_)),
            subscriptions: self.subscribed.counts,
            memory: self.transaction.memory()
                + self
                    .executing
                    .as_ref()
                    .map_or(0, |executing| executing.memory())
                + self.subscribed.bytes
                + self.reply_bytes,
            ..ConnectionState::default()
        };
        if let Some(tracker) = &self.tracker {
            tracker.describe(&mut state);
        }
        state
    }

    pub fn close(&mut self, closing: Closing, shared: &mut Shared) {
        self.closing = Some(closing);
        self.leave(shared);
    }

    fn begin_commands(&mut self, shared: &mut Shared) {
        while self.closing.is_none()
            && matches!(self.pause, Pause::None | Pause::Subscribing(_))
            && let Some(next) = self.received.front()
        {
            let row = next.as_deref().map_err(Error::clone).and_then(find);
            let words = next.as_deref().unwrap_or(&[]);
            if !self.may_begin(row.as_ref().ok().copied(), words, shared) {
                return;
            }
            match (self.received.pop_front(), row) {
                (Some(Ok(words)), _) if self.lateness == Lateness::Refusing => {
                    self.refuse(&words, too_late(), shared.now);
                }
                (Some(Ok(words)), Ok(row)) => self.begin(row, words, shared),
                (Some(Ok(words)), Err(error)) => self.refuse(&words, error, shared.now),
                (Some(Err(error)), _) => {
                    self.closing = Some(Closing::Finished);
                    self.refuse(&[], error, shared.now);
                }
                (None, _) => {}
            }
        }
    }

    /// Tells whether the next command may begin. A blocking command, a change of subscriptions and
    /// CLIENT TRACKING begin when all earlier commands have their replies.
    fn may_begin(&self, row: Option<&Command>, words: &[Bytes], shared: &Shared) -> bool {
        match (&self.pause, row) {
            (Pause::Subscribing(_), row) => row.is_some_and(super::waiting::changes_subscriptions),
            (_, Some(row)) if self.unanswered > 0 && self.transaction.queued().is_none() => {
                let is_client = matches!(row.run, Run::Server(ServerCommand::Client));
                !(super::waiting::waits(row, words)
                    || is_client && waits_for_replies(&words[1..], shared))
            }
            _ => true,
        }
    }

    /// Answers a command with an error, without running it.
    fn refuse(&mut self, words: &[Bytes], mut error: Error, now: Instant) {
        if words
            .first()
            .is_some_and(|name| name.eq_ignore_ascii_case(b"EXEC"))
        {
            self.transaction = Transaction::default();
            error.0 = format!("EXECABORT Transaction discarded because of: {}", error.0);
        }
        self.transaction.refused();
        self.end_caching_exception();
        let number = self.open(None, now);
        self.slot(number).is_silent = self.replies.take_skip();
        self.finish_with(number, &error.into(), now);
    }

    /// Adds a command without a reply. Returns its number.
    pub fn open(&mut self, command: Option<Words>, now: Instant) -> u64 {
        self.unanswered += 1;
        self.slots.push_back(Slot {
            version: self.version,
            command,
            began: now,
            is_silent: false,
            reply: None,
            pieces: Vec::new(),
            bytes: 0,
        });
        self.first + self.slots.len() as u64 - 1
    }

    /// Returns the number of the first command whose reply is not in `sent`.
    pub fn first_open(&self) -> u64 {
        self.first
    }

    pub fn slot(&mut self, number: u64) -> &mut Slot {
        &mut self.slots[(number - self.first) as usize]
    }

    pub fn push(&mut self, encoded: Bytes, now: Instant) {
        self.push_in_pieces(Vec::new(), encoded, now);
    }

    pub fn push_in_pieces(&mut self, pieces: Vec<Bytes>, last: Bytes, now: Instant) {
        let number = self.open(None, now);
        self.fill(number, pieces, Sent::Message(last), now);
    }

    /// Tells whether a Pub/Sub message must queue behind the open commands. It must if a write of
    /// this connection is in flight, or an earlier message still waits.
    pub fn holds_messages(&self) -> bool {
        let is_message = |slot: &Slot| matches!(slot.reply, Some(Sent::Message(_)));
        self.pending.front().is_some_and(|first| first.writes)
            || self.slots.iter().rev().any(is_message)
    }

    pub fn finish_with(&mut self, number: u64, reply: &Value, now: Instant) {
        let reply = reply.encoded(self.slot(number).version);
        self.finish(number, reply, now);
    }

    pub fn finish(&mut self, number: u64, reply: Bytes, now: Instant) {
        self.fill(number, Vec::new(), Sent::Reply(reply), now);
    }

    /// Sets a command's reply. Without pieces, the command has no reply.
    pub fn finish_in_pieces(&mut self, number: u64, mut pieces: Vec<Bytes>, now: Instant) {
        let last = pieces.pop().map_or(Sent::Piece(Bytes::new()), Sent::Reply);
        self.fill(number, pieces, last, now);
    }

    fn fill(&mut self, number: u64, mut pieces: Vec<Bytes>, mut last: Sent, now: Instant) {
        let slot = &mut self.slots[(number - self.first) as usize];
        let (Sent::Piece(end) | Sent::Reply(end) | Sent::Message(end)) = &mut last;
        let command = slot.command.take();
        self.host.finished(Finished {
            command: command.as_ref().map(|(row, words)| (*row, &words[..])),
            reply: pieces.first().unwrap_or(end),
            took: now.since(slot.began),
        });
        if slot.is_silent {
            pieces = Vec::new();
            *end = Bytes::new();
        }
        slot.bytes = size_of::<Slot>() + end.len() + pieces.iter().map(Bytes::len).sum::<usize>();
        slot.pieces = pieces;
        slot.reply = Some(last);
        self.reply_bytes += slot.bytes;
        self.unanswered -= 1;
    }

    /// Moves the replies that wait for no earlier one into `sent`, up to that of command `last`.
    pub fn release_replies_up_to(&mut self, last: u64) {
        let numbered = self.slots.iter().zip(self.first..);
        let ready = numbered.take_while(|(slot, number)| *number <= last && slot.reply.is_some());
        let count = ready.count();
        self.sent.reserve(count);
        for slot in self.slots.drain(..count) {
            self.reply_bytes -= slot.bytes;
            self.sent.extend(slot.pieces.into_iter().map(Sent::Piece));
            self.sent.extend(slot.reply);
        }
        self.first += count as u64;
    }
}
