//! The commands that wait: blocking ones and subscriptions. The rules are in
//! [`Waits`](crate::front_end::blocking::Waits) and
//! [`Subscribers`](crate::front_end::subscribers::Subscribers).

use super::commands::Begun;
use super::connection::{Connection, Pause};
use super::host::{Closing, ConnectionHost, Sent};
use super::pause_recovery::Lateness;
use super::pending_command::{awaits_raise, plain};
use super::{Shared, Waiter};
use crate::Answers;
use crate::front_end::subscribers::{Delivery, Subscribed, Subscribing};
use bytes::Bytes;
use flotilla_cache::{Answer, Found, RedisCommand, Refusal};
use flotilla_redis::{
    Blocking, Command, Error, Flag, Outcome, Run, ServerCommand, Value, Version, blocking, integer,
};
use flotilla_types::{Index, Instant};

pub(super) fn changes_subscriptions(row: &Command) -> bool {
    use ServerCommand::{Subscribe, Unsubscribe};
    matches!(row.run, Run::Server(Subscribe(_) | Unsubscribe(_)))
}

/// Tells whether a command's name ends with SUBSCRIBE, which is cheaper than looking it up.
pub(super) fn may_subscribe(name: &[u8]) -> bool {
    (name.last_chunk::<9>()).is_some_and(|end| end.eq_ignore_ascii_case(b"SUBSCRIBE"))
}

pub(super) fn waits(row: &Command, words: &[Bytes]) -> bool {
    changes_subscriptions(row) || row.flags.contains(&Flag::Blocking) && blocking(words).is_some()
}

/// Limits the number of keys in a wait, or of names in a subscription. The check is here because
/// this server works on them before the cluster sees the command.
fn check_count(count: usize, shared: &Shared) -> Result<(), Error> {
    let given = count as u64;
    let limit = shared.limits.config.batch_operations;
    if given > limit {
        Err(Error::refused(
            Refusal::TooMany { given, limit },
            shared.level,
        ))
    } else {
        Ok(())
    }
}

impl<H: ConnectionHost> Connection<H> {
    pub(super) fn block(
        &mut self,
        number: u64,
        command: RedisCommand,
        blocking: Blocking,
        shared: &mut Shared,
    ) -> Result<Begun, Error> {
        // A wait watches this server's own data, which an old level's rules still govern.
        if shared.batcher.awaits_raise() {
            return Err(awaits_raise());
        }
        check_count(blocking.keys.len(), shared)?;
        if blocking.pops {
            self.check_in_time(shared)?;
        }
        if let Some(tracker) = &mut self.tracker {
            tracker.on_block(number, &command, &blocking, &shared.limits.config);
        }
        self.pause = Pause::Blocked(number);
        self.needs_cluster = true;
        shared.waits.begin(
            shared.now,
            (self.id.0, self.last_write),
            (command, blocking),
            self.id,
        );
        if self.has_input_ended {
            self.end_input(shared);
        }
        Ok(Begun::Later)
    }

    /// Handles the end of the client's input. The client may be gone, so it must not go on waiting.
    pub(super) fn end_input(&mut self, shared: &mut Shared) {
        self.has_input_ended = true;
        self.refuse_overdue_writes(shared);
        let ended_during_pause = self.is_unread();
        if ended_during_pause {
            // The client may have repeated its command at another server (see `pause_recovery.rs`).
            self.lateness = Lateness::Ended;
            self.end_wait(shared);
            return;
        }

        // As in Redis, a blocking command that has just begun still takes what is there.
        let gets_last_try = shared.waits.try_once(self.id.0);
        if gets_last_try {
            shared.last_tries.insert(self.id);
        } else {
            self.end_wait(shared);
        }
    }

    /// Ends the connection's blocking command, its subscriptions and its tracking.
    pub(super) fn leave(&mut self, shared: &mut Shared) {
        self.refuse_overdue_writes(shared);
        self.stop_tracking(shared);
        self.end_wait(shared);
        self.unsubscribe_all(shared);
    }

    pub(super) fn end_wait(&mut self, shared: &mut Shared) {
        shared.last_tries.remove(&self.id);
        shared.unread.forget(self.id);
        if let Some(wait) = shared.waits.leave(self.id.0) {
            let is_attempt =
                |waiter: &_| matches!(waiter, Waiter::Wait(ticket) if ticket.is_of(wait));
            shared.batcher.withdraw(is_attempt);
        }
    }

    pub(super) fn on_unblocked(&mut self, answers: Answers, index: Index, shared: &mut Shared) {
        let Pause::Blocked(number) = self.pause else {
            return;
        };
        self.pause = Pause::None;
        self.last_write = self.last_write.max(index);
        if answers.is_err() {
            // The cluster failed to answer, so `close_if_cut_off` may send the client elsewhere.
            self.leaves_at_cut_off = true;
        }

        let reply = match answers.map(|mut all| all.pop()) {
            Ok(None) => Vec::new(),
            Ok(Some(Answer::Found(Found::Replies(all)))) => all.concat(),
            Ok(Some(answer)) => vec![plain(answer, self.version, shared.level)],
            Err(error) => vec![Value::from(shared.failure(error)).encoded(self.version)],
        };
        // Without a reply, close: the client would take the next reply for this command's.
        if reply.is_empty() {
            self.closing.get_or_insert(Closing::Finished);
        }
        // The time spent blocked does not count as the command's duration.
        self.slot(number).began = shared.now;
        self.finish_in_pieces(number, reply, shared.now);
    }

    pub(super) fn subscribe(
        &mut self,
        number: u64,
        wanted: Subscribing,
        shared: &mut Shared,
    ) -> Result<Begun, Error> {
        let only_sentinel = self.host.is_only_sentinel();
        let is_for_sentinel = only_sentinel || wanted.adds_only_sentinel();
        if wanted.adds && !is_for_sentinel && shared.batcher.awaits_raise() {
            return Err(awaits_raise());
        }
        check_count(wanted.names.len(), shared)?;

        self.needs_cluster = true;
        shared.sentinel.has_clients |= is_for_sentinel;
        // As in Redis, confirmations count as messages, so CLIENT REPLY does not turn them off.
        self.slot(number).is_silent = false;
        match &mut self.pause {
            Pause::Subscribing(changes) => changes.push_back(number),
            other => *other = Pause::Subscribing([number].into()),
        }
        let subscriber = self
            .subscriber
            .get_or_insert_with(|| shared.rng.below(u64::MAX));
        shared
            .subscribers
            .change(*subscriber, wanted, self.id, only_sentinel);
        Ok(Begun::Later)
    }

    pub(super) fn unsubscribe_all(&mut self, shared: &mut Shared) {
        self.subscribed = Subscribed::default();
        if let Some(subscriber) = self.subscriber.take() {
            shared.subscribers.leave(subscriber);
        }
    }

    pub(super) fn on_delivery(&mut self, delivery: Delivery, shared: &mut Shared) {
        let version = self.version;
        let now = shared.now;
        match delivery {
            // Drop a delivery that was in flight when RESET or a close ended the subscriptions.
            _ if self.subscriber.is_none() => {}
            Delivery::Message(_) if self.closing.is_some() || self.has_input_ended => {}
            // As in Redis, a client that publishes to itself gets the reply first.
            Delivery::Message(array) if self.holds_messages() => {
                let (kind, rest) = as_push(array, version);
                self.push_in_pieces(Vec::from_iter(kind), rest, now);
            }
            // Otherwise the message follows the finished replies, and overtakes the others.
            Delivery::Message(array) => {
                self.release_output(&mut shared.tracking);
                let (kind, rest) = as_push(array, version);
                self.sent.extend(kind.map(Sent::Piece));
                self.sent.push(Sent::Message(rest));
            }
            Delivery::Changed(replies, subscribed) => {
                self.subscribed = subscribed;
                let arrays = replies
                    .iter()
                    .map(|reply| as_push(reply.encoded(version), version));
                let pieces = arrays.flat_map(|(kind, rest)| kind.into_iter().chain([rest]));
                self.finish_change(pieces.collect(), now);
            }
            Delivery::Refused(error) => {
                self.finish_change(vec![Value::from(error).encoded(version)], now);
            }
            // Close without sending an error, because clients expect none between messages.
            Delivery::Closed(why) => {
                self.subscriber = None;
                self.closing = Some(Closing::CutOff(why));
            }
        }
    }

    fn finish_change(&mut self, reply: Vec<Bytes>, now: Instant) {
        if let Pause::Subscribing(changes) = &mut self.pause
            && let Some(number) = changes.pop_front()
        {
            if changes.is_empty() {
                self.pause = Pause::None;
            }
            self.finish_in_pieces(number, reply, now);
        }
    }
}

/// Turns an encoded array into a message. In RESP3 that is a push, which differs only in its first
/// byte, so the rest can be shared.
fn as_push(array: Bytes, version: Version) -> (Option<Bytes>, Bytes) {
    match version {
        Version::Resp2 => (None, array),
        Version::Resp3 => (Some(Bytes::from_static(b">")), array.slice(1..)),
    }
}

/// Returns the reply to a subscriber's command in RESP2, or `None` if the command runs as usual.
/// Few are allowed, because RESP2 can't tell replies from messages.
pub(super) fn reply_to_subscriber(row: &Command, words: &[Bytes]) -> Option<Outcome> {
    use ServerCommand::{Quit, Reset, Subscribe, Unsubscribe};
    match (row.run, row.name, &words[1..]) {
        (Run::Server(Quit | Reset | Subscribe(_) | Unsubscribe(_)), ..)
        | (_, "ping", [_, _, ..]) => None,
        (_, "ping", text) => {
            let words = ["pong".into(), text.first().cloned().unwrap_or_default()];
            Some(Ok(words.into_iter().map(Value::Bulk).collect()))
        }
        (_, name, _) => Some(Err(Error::new(format_args!(
            "Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
        )))),
    }
}

/// Tells whether the arguments of CLIENT begin with UNBLOCK.
pub(super) fn is_unblock(args: &[Bytes]) -> bool {
    args[0].eq_ignore_ascii_case(b"UNBLOCK")
}

pub(super) fn unblock(args: &[Bytes], shared: &mut Shared) -> Outcome {
    let reply = match args {
        [_] => None,
        [_, how] if how.eq_ignore_ascii_case(b"TIMEOUT") => None,
        [_, how] if how.eq_ignore_ascii_case(b"ERROR") => Some(Value::Error(
            "UNBLOCKED client unblocked via CLIENT UNBLOCK".into(),
        )),
        _ => return Err(Error::subcommand("client", b"UNBLOCK")),
    };
    Ok(shared.waits.unblock(integer(&args[0])?, reply).into())
}
