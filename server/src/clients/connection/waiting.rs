//! Blocking commands and subscriptions. Such a command begins when all earlier ones have their replies, and no later
//! one begins before its own reply. Only changes of subscriptions may follow each other at once.

use super::{Connection, Output};
use crate::clients::request::error_of;
use crate::clients::session::plain;
use crate::host::{Event, Interest};
use bytes::Bytes;
use flotilla_cache::{Answer, Found};
use flotilla_client::{Answers, Delivery, Subscribed};
use flotilla_redis::{Run, ServerCommand, Value, Version, find};
use flotilla_types::Index;
use std::collections::VecDeque;

/// The command for which the connection is paused.
pub(super) struct Held {
    slot: u64,
    is_blocking: bool,
    /// Until it is sent to the loop.
    interest: Option<Interest>,
    has_left: bool,
    /// The slots of the changes of subscriptions that have followed it.
    later: VecDeque<u64>,
}

pub(super) fn changes_subscriptions(words: &[Bytes]) -> bool {
    use ServerCommand::{Subscribe, Unsubscribe};
    find(words).is_ok_and(|row| matches!(row.run, Run::Server(Subscribe(_) | Unsubscribe(_))))
}

impl Connection {
    pub(super) fn hold(&mut self, slot: u64, interest: Interest) {
        if let Some(held) = &mut self.held {
            held.later.push_back(slot);
            return self.tell(interest);
        }
        self.is_paused = true;
        self.held = Some(Held {
            slot,
            is_blocking: matches!(interest, Interest::Block { .. }),
            interest: Some(interest),
            has_left: false,
            later: VecDeque::new(),
        });
        self.advance_held();
    }

    /// Whether it is paused for all commands but changes of subscriptions, and has not read another one.
    pub(super) fn takes_changes(&self) -> bool {
        let is_told = |held: &Held| !held.is_blocking && held.interest.is_none();
        self.held.as_ref().is_some_and(is_told) && self.next.is_none()
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.held.as_ref().is_some_and(|held| held.is_blocking)
    }

    /// Begins the held command when it is its turn, and ends a blocking one if the client has left.
    pub(super) fn advance_held(&mut self) {
        let Some(held) = &mut self.held else {
            return;
        };
        if self.closing && held.is_blocking {
            if held.interest.is_some() {
                self.release(Vec::new());
            } else if !std::mem::replace(&mut held.has_left, true) {
                self.tell(Interest::Left(self.session.client.id));
            }
        } else if let Some(mut interest) = held.interest.take_if(|_| self.under_way == 1) {
            if let Interest::Block { after, .. } = &mut interest {
                *after = self.written;
                self.session.client.details().is_blocked = true;
            }
            self.tell(interest);
        }
    }

    pub(super) fn tell(&self, interest: Interest) {
        let answers = self.session.client.answers.clone();
        self.inbox.send(Event::Interest(interest.into(), answers));
    }

    fn release(&mut self, reply: Vec<Bytes>) {
        let Some(mut held) = self.held.take() else {
            return;
        };
        if held.is_blocking {
            // The wait is no slowness of the server.
            self.slots[(held.slot - self.first) as usize].began = self.now;
            self.session.client.details().is_blocked = false;
        }
        self.finish_in_pieces(held.slot, reply);
        self.held = held.later.pop_front().map(|slot| Held { slot, ..held });
        self.is_paused = self.held.is_some();
    }

    pub(super) fn on_unblocked(&mut self, answers: Answers, index: Index) {
        self.written = self.written.max(index);
        let version = self.session.version;
        self.release(match answers.map(|mut all| all.pop()) {
            Ok(None) => Vec::new(),
            Ok(Some(Answer::Found(Found::Replies(all)))) => all.concat(),
            Ok(Some(answer)) => vec![plain(answer, version)],
            Err(error) => vec![Value::from(error_of(error)).encoded(version)],
        });
    }

    pub(super) fn on_delivery(&mut self, delivery: Delivery) {
        let version = self.session.version;
        match delivery {
            // It was in flight at RESET.
            Delivery::Message(_) if self.session.subscribed == Subscribed::default() => {}
            Delivery::Message(_) if self.closing => {}
            Delivery::Message(array) => self.push(array),
            Delivery::Changed(replies, subscribed) => {
                self.session.set_subscribed(subscribed);
                let arrays = replies.iter().map(|reply| reply.encoded(version));
                self.release(arrays.flat_map(|array| as_push(array, version)).collect());
            }
            Delivery::Refused(error) => self.release(vec![Value::from(error).encoded(version)]),
            // Clients expect no error between messages.
            Delivery::Closed(_) => self.is_cut_off = true,
        }
    }

    /// A message follows the replies that are there, and does not wait for the others.
    fn push(&mut self, array: Bytes) {
        while self.slots.front().is_some_and(|slot| slot.reply.is_some())
            && let Some(slot) = self.slots.pop_front()
        {
            (self.first, self.reply_bytes) = (self.first + 1, self.reply_bytes - slot.bytes);
            slot.reply
                .into_iter()
                .chain(slot.rest)
                .for_each(|it| self.push_piece(it));
        }
        as_push(array, self.session.version).for_each(|piece| self.push_piece(piece));
    }

    fn push_piece(&mut self, piece: Bytes) {
        self.reply_bytes += size_of::<Bytes>() + piece.len();
        self.pushed.push_back(piece);
    }

    /// Fills the empty output.
    pub(super) fn write_pushed(&mut self) {
        let (count, bytes) = Output::fitting(self.pushed.iter().map(Bytes::len));
        self.output.extend(self.pushed.drain(..count), bytes);
        self.pushed.shrink_to(2 * self.pushed.len() + 16);
        self.reply_bytes -= bytes + count * size_of::<Bytes>();
        self.output_bytes = bytes;
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        if self.is_blocked() {
            self.tell(Interest::Left(self.session.client.id));
        }
        if let Some(subscriber) = self.session.subscriber {
            self.tell(Interest::Unsubscribe(subscriber));
        }
    }
}

/// RESP3 has a type of its own for messages, which differs from an array only in its first byte.
fn as_push(array: Bytes, version: Version) -> impl Iterator<Item = Bytes> {
    let (kind, rest) = match version {
        Version::Resp2 => (None, array),
        Version::Resp3 => (Some(Bytes::from_static(b">")), array.slice(1..)),
    };
    kind.into_iter().chain([rest])
}
